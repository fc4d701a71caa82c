package server

import (
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// requestDelay is how long SUBSCRIBE and UNSUBSCRIBE wait by policy.
const requestDelay = 10 * time.Millisecond

// request processes a SUBSCRIBE or UNSUBSCRIBE, in turn or later: the order of
// messages is all that binds a server.
func (s *Server) request(c *Conn, p packet.Packet) {
	if s.Policy.Requests == policy.RequestsLater {
		c.requests = append(c.requests, p)
		s.Timers.Set(TimerKey{Kind: requestTimer, Conn: c.ID}, s.Now.Add(requestDelay))
		return
	}
	s.requestNow(c, p)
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
