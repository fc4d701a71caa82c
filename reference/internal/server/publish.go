package server

import (
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// publish processes a PUBLISH from a client. The message goes on through route to
// deliver.go, which ends with the PUBLISH to each subscriber.
func (s *Server) publish(c *Conn, p *packet.Publish) {
	if !s.ResolveAlias(c, p) || !s.WithinAnnounced(c, p) {
		return
	}
	s.received++
	if !s.admits(c, p) {
		return
	}
	m := &Message{
		Topic: p.Topic, Payload: p.Payload, QoS: p.QoS, Retain: p.Retain, Dup: p.Dup, Publisher: c.Session.ID,
		Properties: ForwardedProperties(&p.Properties), Expiry: p.Properties.MessageExpiryInterval, Arrived: s.Now,
	}
	if s.faults.Publish.For(s, c, p, m) {
		return
	}
	// The QoS decides on the answer: none, PUBACK or PUBREC. [v311/MQTT-3.3.4-1] [v5/MQTT-3.3.4-1]
	switch {
	case p.QoS == 0:
		s.Route(m)
	case !s.WithinReceiveMaximum(c, p):
	case p.QoS == 1:
		s.publishAtLeastOnce(c, p, m)
	default:
		s.publishExactlyOnce(c, p, m)
	}
}

// publishAtLeastOnce is the receiving half of the QoS 1 exchange.
func (s *Server) publishAtLeastOnce(c *Conn, p *packet.Publish, m *Message) {
	ack := s.Ack(packet.PUBACK, p.ID) // [v311/MQTT-4.3.2-2] [v5/MQTT-4.3.2-4] [v5/4.3.2-ownership]
	s.acknowledging(c, ack, func() {
		// Each PUBLISH is a new message, whatever its DUP and Packet Identifier. [v5/MQTT-4.3.2-5]
		ack.Code = s.resultCode(c, s.Route(m))
	})
}

// publishExactlyOnce is the receiving half of the QoS 2 exchange.
func (s *Server) publishExactlyOnce(c *Conn, p *packet.Publish, m *Message) {
	se := c.Session
	c.Incoming[p.ID] = true
	ack := s.Ack(packet.PUBREC, p.ID) // [v311/MQTT-4.3.3-2] [v5/MQTT-4.3.3-8]
	s.acknowledging(c, ack, func() {
		switch {
		case se.Pending[p.ID] && !s.faults.ForwardsQoS2Duplicates:
			// Until PUBREL it is a duplicate: answered, not forwarded. [v311/MQTT-4.3.3-2] [v5/MQTT-4.3.3-10]
		case s.Policy.QoS2Onward == policy.QoS2OnwardPubrel:
			se.await(p.ID, m) // [v311/4.3.3-onward-moment]
		default:
			se.await(p.ID, nil)
			ack.Code = s.resultCode(c, s.Route(m))
		}
	})
}

// release answers PUBREL, also when the message has expired. [v5/MQTT-4.3.3-13]
func (s *Server) release(c *Conn, id uint16) {
	se := c.Session
	known := se.Pending[id]
	if m := se.Held[id]; m != nil {
		delete(se.Held, id)
		s.Route(m)
	}
	delete(c.Incoming, id)
	if !s.faults.KeepsReleasedID {
		se.settle(id) // from now on it marks a new message [v311/MQTT-4.3.3-2] [v5/MQTT-4.3.3-12]
	}
	if !known && s.faults.OmitsUnknownPubcomp {
		return
	}
	ack := s.Ack(packet.PUBCOMP, id) // [v311/MQTT-4.3.3-2] [v5/MQTT-4.3.3-11]
	if c.IsV5() && !known {
		ack.Code = packet.PacketIdentifierNotFound // [v5/4.4-pubrel-for-unknown] [v5/MQTT-3.7.2-1]
	}
	s.Send(c, ack)
}

// acknowledging forwards a message and acknowledges it, by policy in the other
// order.
func (s *Server) acknowledging(c *Conn, ack *packet.Ack, forward func()) {
	if s.Policy.Acknowledges == policy.AcknowledgesFirst {
		s.Send(c, ack)
		forward()
		return
	}
	forward()
	s.Send(c, ack)
}

// resultCode tells a publisher of MQTT 5.0 that nobody was there to get the
// message, where that is known. [v5/3.4.2.1-puback-pubrec-code-10]
func (s *Server) resultCode(c *Conn, count int) packet.ReasonCode {
	if count == 0 && !s.routesLater() && c.IsV5() && s.Policy.NoMatchingSubscribers == policy.NoMatchingSubscribersReport {
		return packet.NoMatchingSubscribers
	}
	return packet.Success
}

// Route takes a message over: it updates the retained message of the topic
// and adds the message to every Session with a matching subscription. It
// returns how many get it. [v311/MQTT-4.5.0-1] [v5/MQTT-4.5.0-1]
func (s *Server) Route(m *Message) (count int) {
	s.serial++
	m.Serial = s.serial
	if s.faults.DropsMessage.For(m) || m.Publisher != "" && (s.reserved(m.Topic) || s.inaccessible(m.Topic)) {
		return 0
	}
	if s.routesLater() && m.Publisher != "" {
		s.ForwardLater(m)
		return 0
	}
	s.updateRetained(m)
	return s.DeliverAll(m)
}

// reserved tells whether clients may not exchange messages on a topic: by policy
// none, the topics of the server, or all that begin with $.
// [v311/4.7.2-dollar-exchange] [v5/4.7.2-dollar-exchange]
func (s *Server) reserved(name string) bool {
	switch s.Policy.DollarTopics {
	case policy.DollarTopicsOpen:
		return false
	case policy.DollarTopicsReserved, policy.DollarTopicsRefused:
		return strings.HasPrefix(name, "$")
	}
	return strings.HasPrefix(name, "$SYS/")
}
