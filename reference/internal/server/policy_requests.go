package server

import (
	"encoding/binary"
	"errors"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// requestDelay is how long SUBSCRIBE and UNSUBSCRIBE wait by policy.
const requestDelay = 10 * time.Millisecond

// One request of so many takes so long where the policy is uneven.
const (
	slowRequestEvery   = 500
	slowRequestSeconds = 7
)

// request processes a SUBSCRIBE or UNSUBSCRIBE, in turn or later: the order of
// messages is all that binds a server.
func (s *Server) request(c *Conn, p packet.Packet) {
	s.requested++
	timer := TimerKey{Kind: requestTimer, Conn: c.ID}
	switch {
	case s.Policy.Requests == policy.RequestsLater:
		s.Timers.Set(timer, s.Now.Add(requestDelay))
	case len(c.requests) > 0:
	case s.Policy.Requests == policy.RequestsUneven && s.requested%slowRequestEvery == 0:
		s.Timers.Set(timer, s.Now.Add(s.Seconds(slowRequestSeconds)))
	default:
		s.requestNow(c, p)
		return
	}
	c.requests = append(c.requests, p)
}

func (s *Server) requestNow(c *Conn, p packet.Packet) {
	switch p := p.(type) {
	case *packet.Subscribe:
		s.subscribe(c, p)
	case *packet.Unsubscribe:
		s.unsubscribe(c, p)
	}
}

// requestsDue processes what has waited, as long as the client is there.
func (s *Server) requestsDue(c *Conn) {
	waiting := c.requests
	c.requests = nil
	for _, p := range waiting {
		if !c.Ended {
			s.requestNow(c, p)
		}
	}
}

// answerEmptySubscribe acknowledges a SUBSCRIBE without a Topic Filter, where the policy
// does so before the close.
func (s *Server) answerEmptySubscribe(c *Conn, body []byte, err error) {
	var broken *packet.Error
	if s.Policy.EmptySubscribe == policy.EmptySubscribeSuback && c.State == Established &&
		errors.As(err, &broken) && broken.Rule == packet.RuleSubscribeEmpty && len(body) >= 2 {
		s.Send(c, &packet.Suback{ID: binary.BigEndian.Uint16(body)})
	}
}
