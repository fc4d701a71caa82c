package core

import (
	"math"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// connectionPolicy holds the freedoms that are about how a server answers on a
// network connection and ends it.
type connectionPolicy struct {
	Answers     string // in-turn, freely
	AnswerForms string // short, long
	ReasonCodes string // exact, general
	Pings       string // in-turn, at-once
	Reminders   string // none, 3.1.1
	Departures  string // at-once, later
	Closes      string // orderly, late, put-off, reset
	HalfClose   string // answered, ends
	Connections int    // 0: no limit
	Refusals    string // connack, close
	Requests    string // in-turn, later
	Rigor       string // full, lenient

	ConnectTimeout int // seconds
}

// connectionPolicies are the freedoms that are about network connections.
var connectionPolicies = []PolicyInfo{
	{"answers", []string{"in-turn", "freely"}, "3.1.1:4.6,5.0:4.6", "Whether a client gets its answers in the order of what it sent, or each but PINGRESP after a time of its own.",
		choice(func(p *Policy) *string { return &p.Answers })},
	{"answer-forms", []string{"short", "long"}, "5.0:3.4.2.1,5.0:3.4.2.2.1,5.0:3.14.2.1", "Whether acknowledgements and DISCONNECT leave out a Reason Code of 0 and a Property Length of 0.",
		choice(func(p *Policy) *string { return &p.AnswerForms })},
	{"reason-codes", []string{"exact", "general"}, "5.0:3.2.2.2,5.0:3.4.2.1,5.0:3.14.2.1", "Whether CONNACK, PUBACK, PUBREC and DISCONNECT say what is wrong, or 0x80 whatever it is.",
		choice(func(p *Policy) *string { return &p.ReasonCodes })},
	{"pings", []string{"in-turn", "at-once"}, "3.1.1:3.12.4,5.0:3.12.4", "Whether PINGREQ is answered when all that came before it is carried out, or some milliseconds ahead of that.",
		choice(func(p *Policy) *string { return &p.Pings })},
	{"reminders", []string{"none", "3.1.1"}, "3.1.1:4.4", "Whether a client of MQTT 3.1.1 that stays connected is sent again, every other second, what it has not acknowledged.",
		choice(func(p *Policy) *string { return &p.Reminders })},
	{"departures", []string{"at-once", "later"}, "3.1.1:3.1.2.5,3.1.1:4.1,5.0:3.1.2.5,5.0:4.1", "Whether a server knows that a client has gone when the connection is closed, or some milliseconds later, in which it still sends to it (not on a durable server).",
		choice(func(p *Policy) *string { return &p.Departures })},
	{"closes", []string{"orderly", "late", "put-off", "reset"}, "3.1.1:3.1.4,3.1.1:4.8,5.0:3.1.4,5.0:4.13", "Whether a connection is closed as soon as the last packet is written, a quarter of a second later, or with a reset; or, for an error, after two and a half seconds in which the server hears and answers nothing on it.",
		choice(func(p *Policy) *string { return &p.Closes })},
	{"half-close", []string{"answered", "ends"}, "3.1.1:4.2,5.0:4.2", "Whether a client that has ended its half of the connection still gets answers.",
		choice(func(p *Policy) *string { return &p.HalfClose })},
	{"refusals", []string{"connack", "close"}, "5.0:3.1.3.1,5.0:3.1.4", "Whether a client of MQTT 5.0 that is not let in gets a CONNACK before the close.",
		choice(func(p *Policy) *string { return &p.Refusals })},
	{"requests", []string{"in-turn", "later"}, "3.1.1:4.6,5.0:4.6", "Whether SUBSCRIBE and UNSUBSCRIBE are carried out before what the client sends behind them, or some milliseconds later.",
		choice(func(p *Policy) *string { return &p.Requests })},
	{"connections", []string{"0", "100"}, "3.1.1:3.2.2.3,5.0:3.2.2.2", "How many clients may be connected; 0 sets no limit.",
		number(0, math.MaxInt32, func(p *Policy) *int { return &p.Connections })},
	{"connect-timeout", []string{"30", "60"}, "3.1.1:3.1.4,5.0:3.1.4", "How many seconds a connection may take to be accepted; 0 for any time.",
		number(0, 65535, func(p *Policy) *int { return &p.ConnectTimeout })},
	{"rigor", []string{"full", "lenient"}, "5.0:4.13.1", "Whether every rule for packets of MQTT 5.0 is checked, or only those whose neglect is a violation.",
		choice(func(p *Policy) *string { return &p.Rigor })},
}

// requestDelay is how long SUBSCRIBE and UNSUBSCRIBE wait by policy.
const requestDelay = 10 * time.Millisecond

// request carries a SUBSCRIBE or UNSUBSCRIBE out, in turn or later: the order of
// messages is all that binds a server.
func (s *Server) request(c *conn, p packet.Packet) {
	if s.policy.Requests == "later" {
		c.requests = append(c.requests, p)
		s.timers.set(timerKey{kind: requestTimer, conn: c.id}, s.now.Add(requestDelay))
		return
	}
	s.requestNow(c, p)
}

func (s *Server) requestNow(c *conn, p packet.Packet) {
	switch p := p.(type) {
	case *packet.Subscribe:
		s.subscribe(c, p)
	case *packet.Unsubscribe:
		s.unsubscribe(c, p)
	}
}

// requestsDue carries out what has waited, as long as the client is there.
func (s *Server) requestsDue(c *conn) {
	waiting := c.requests
	c.requests = nil
	for _, p := range waiting {
		if !c.ended {
			s.requestNow(c, p)
		}
	}
}
