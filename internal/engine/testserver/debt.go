package testserver

import (
	"fmt"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Debt is a packet that the client has to send.
type Debt struct {
	Rule     clientjudge.Rule
	Expected string // the duty, as a sentence
	Packet   Awaited
	Match    Match
	// Triggers have obliged the client. The packet is looked for after the last one, or after the CONNECT if that is
	// a CONNACK: a client need not wait for it.
	Triggers []Event
	// Wait replaces the timeout.
	Wait time.Duration
	// Timed tells that the specification sets a time for the packet. Any other packet that is merely late gets a warning.
	Timed bool
}

// Awaited describes a packet that may not arrive.
type Awaited struct {
	Type   wire.Type
	Detail string // follows the type, such as "for id 3"
}

// Two things that checks often wait for.
var (
	TheEcho  = Awaited{Type: wire.PUBLISH, Detail: "with the echo"}
	theClose = Awaited{Detail: "the close of the connection"}
)

// ForID returns the description with a Packet Identifier.
func (a Awaited) ForID(id uint16) Awaited {
	a.Detail = strings.TrimSpace(fmt.Sprintf("%s for id %d", a.Detail, id))
	return a
}

func (a Awaited) String() string { return strings.TrimSpace(record.TypeName(a.Type) + " " + a.Detail) }

// Collect returns the packet that the client owes, or ends the check. A missing packet is a violation only if the
// client still reacts to others: a program that hangs, exits or disconnects may be the application's doing.
func (s *Server) Collect(d Debt) Event {
	if d.Wait == 0 {
		d.Wait = s.Timeout
	}
	trigger := d.Triggers[len(d.Triggers)-1]
	if trigger.Type() == wire.CONNACK {
		trigger = s.opened
	}
	if e, ok := s.Await(trigger, d.Wait, d.Match); ok {
		if took := e.At - trigger.At; took > s.attempt.Waits.Longest && d.Wait == s.Timeout {
			s.attempt.Waits.Longest = took
		}
		return e
	}
	s.NeedConnection()
	missing := s.Missing(d.Rule, d.Expected, d.Packet, d.Wait, d.Triggers...)
	if !s.mustRead {
		s.probeFurther(d, trigger, &missing)
	}
	s.Violate(missing)
	return Event{}
}

// answersLate is for a packet that comes only once the server has sent more.
var answersLate = clientjudge.Should("answers-late", "", "")

// probeFurther adds to the violation of a debt what the client does after a further message.
func (s *Server) probeFurther(d Debt, trigger Event, missing *clientjudge.Violation) {
	s.needResponse(trigger, d.Packet.String())
	if s.Pause(); d.Timed || len(s.Sent(trigger, d.Match)) == 0 {
		missing.Observed += ", although the client responded to a further message"
		return
	}
	missing.Rule = answersLate.And(missing.Rule)
	missing.Observed += "; it came after a further message of the server"
}

// showsReading tells whether a packet may be a reaction to the server. A client that reads nothing can still ping
// and publish messages of its own.
func (s *Server) showsReading(e Event) bool {
	return s.IsEcho(e) || !Is(wire.PUBLISH, wire.PINGREQ)(e)
}

// responds tells whether the client reacts to any further message.
func (s *Server) responds() bool {
	before := s.Latest()
	for qos := byte(1); qos <= max(1, s.granted()) && s.Connected(); qos++ {
		m := s.sentinel(qos)
		if qos > s.granted() {
			m.Topic = OtherTopic
		}
		s.write(m)
		if _, ok := s.Await(before, s.Timeout, s.showsReading); ok {
			return true
		}
	}
	return false
}
