package server

import "github.com/mqttcheck/mqttcheck/reference/packet"

// A Will is a Will Message as it stood in CONNECT.
type Will struct {
	Message *Message
	Delay   uint32 // seconds
}

// willOf makes the will of a CONNECT, nil where it has none.
// [v311/MQTT-3.1.2-9] [v311/MQTT-3.1.2-12] [v311/MQTT-3.1.3-1] [v5/MQTT-3.1.2-9] [v5/MQTT-3.1.3-1]
func (s *Server) willOf(se *Session, p *packet.Connect) *Will {
	w := p.Will
	if w == nil {
		return s.faults.Will.Of(se, p, nil)
	}
	m := &Message{
		Topic: w.Topic, Payload: w.Payload, QoS: w.QoS,
		Retain:    w.Retain, // [v311/MQTT-3.1.2-16] [v311/MQTT-3.1.2-17] [v5/MQTT-3.1.2-14] [v5/MQTT-3.1.2-15]
		Publisher: p.ClientID,
		// [v5/3.1.3.2-will-properties-forwarded] [v5/MQTT-3.1.3-10]
		Properties: ForwardedProperties(&w.Properties),
		Expiry:     w.Properties.MessageExpiryInterval, // [v5/3.1.3.2.4-will-expiry-absent]
	}
	var delay uint32 // [v5/3.1.3.2.2-will-delay-default]
	if d := w.Properties.WillDelayInterval; d != nil {
		delay = *d
	}
	return s.faults.Will.Of(se, p, &Will{Message: m, Delay: delay})
}

// scheduleWill publishes the will of a connection that has ended, or keeps it
// until its delay is over or the Session ends.
// [v311/MQTT-3.1.2-8] [v311/3.1.2.5-will-promptly] [v311/3.1.2.5-will-on-network-drop]
// [v311/3.1.2.5-will-on-protocol-error] [v5/MQTT-3.1.2-8] [v5/3.1.2.5-will-promptly]
// [v5/3.1.2.5-will-on-network-drop] [v5/3.1.2.5-will-on-server-close] [v5/3.1.3.2.2-will-on-takeover-no-delay]
func (s *Server) scheduleWill(se *Session, c *Conn) {
	se.Will = c.Will
	delay := s.willDelay(se)
	if delay == 0 {
		s.PublishWill(se)
		return
	}
	s.Timers.Set(TimerKey{Kind: willTimer, ID: se.ID}, s.IntervalEnd(delay))
}

// willDelay returns the seconds that the will of a Session waits: its Will Delay Interval, or
// until the Session ends. [v5/MQTT-3.1.2-8] [v5/3.1.3.2.2-will-at-session-end]
func (s *Server) willDelay(se *Session) uint32 {
	return s.faults.WillDelay.Of(se.Will.Delay, se.Expiry, min(se.Will.Delay, se.Expiry))
}

// PublishWill publishes a will as any message, once.
// [v311/MQTT-3.1.2-8] [v311/MQTT-3.1.2-10] [v5/MQTT-3.1.2-8] [v5/MQTT-3.1.2-10] [v5/3.1.3.2.4-will-expiry-sent]
func (s *Server) PublishWill(se *Session) {
	w := se.Will
	if w == nil {
		return
	}
	se.Will = nil
	s.ledger.session(se)
	m := *w.Message
	m.Arrived = s.Now
	if s.DeniedPublish(se.User, m.Topic) {
		return
	}
	if !s.sweeps(m) {
		s.routeWill(m)
	}
}

func (s *Server) routeWill(m Message) {
	if s.faults.DuplicatesWill {
		copied := m
		s.Route(&copied)
	}
	s.Route(&m)
}
