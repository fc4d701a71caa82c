package server

import (
	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// acknowledge processes PUBACK, PUBREC, PUBREL and PUBCOMP.
func (s *Server) acknowledge(c *Conn, p *packet.Ack) {
	if s.hasNoQoS2(c, p) {
		s.Fail(c, packet.ProtocolError, "there is no QoS 2 exchange below a Maximum QoS of 2") // [v5/MQTT-4.13.1-1]
		return
	}
	if p.Kind == packet.PUBREL {
		s.release(c, p.ID)
		return
	}
	se := c.Session
	d := se.ByID[p.ID]
	switch {
	case d == nil:
		switch {
		// a client that gets retransmissions may answer twice
		case s.Policy.UnknownAcks == policy.UnknownAcksClose && (c.IsV5() || s.Policy.Reminders != policy.Reminders311):
			s.Fail(c, packet.ProtocolError, "nothing is in flight with this Packet Identifier")
		case p.Kind == packet.PUBREC:
			s.unknownPubrec(c, p)
		case s.faults.RaisesQuota:
			c.InFlight--
		} // else nothing [v5/3.4-ack-unknown-identifier]
	case p.Kind == packet.PUBACK && d.QoS == 1, p.Kind == packet.PUBCOMP && d.Released > 0:
		// A code of 0x80 or above settles the message as well, and it is offered
		// to nobody else. [v311/MQTT-4.3.2-1] [v311/MQTT-4.3.3-1] [v5/MQTT-4.3.2-3]
		// [v5/MQTT-4.3.3-5] [v5/MQTT-4.4.0-2] [v5/MQTT-4.8.2-6] [v5/4.9-quota-puback-error]
		s.finish(se, d, p)
	case p.Kind == packet.PUBREC && d.QoS == 2 && p.Code >= 0x80 && !s.faults.IgnoresPubrecCode:
		s.finish(se, d, p) // [v5/MQTT-4.3.3-3] [v5/MQTT-4.4.0-2] [v5/MQTT-4.8.2-6] [v5/4.9-quota-pubrec-error]
	case p.Kind == packet.PUBREC && d.QoS == 2:
		s.pubrec(c, d)
	case s.faults.AcceptsAnyAck:
		s.finish(se, d, p)
	default:
		// [v5/4.3-wrong-ack-type]
		s.Fail(c, packet.ProtocolError, "this is not the acknowledgement that the exchange asks for")
	}
}

// hasNoQoS2 tells whether a packet belongs to an exchange at a QoS that CONNACK has ruled out.
// One that the Session began on an earlier connection is completed.
func (s *Server) hasNoQoS2(c *Conn, p *packet.Ack) bool {
	if !c.IsV5() || s.Policy.MaximumQoS == 2 || p.Kind == packet.PUBACK || s.faults.IgnoresMaximumQoS {
		return false
	}
	if p.Kind == packet.PUBREL {
		return !c.Session.Pending[p.ID]
	}
	return c.Session.ByID[p.ID] == nil
}

// pubrec answers PUBREC with PUBREL, in the order of their coming.
// [v311/MQTT-4.3.3-1] [v311/MQTT-4.6.0-4] [v311/MQTT-4.6.0-6] [v5/MQTT-4.3.3-4] [v5/MQTT-4.6.0-4]
func (s *Server) pubrec(c *Conn, d *Delivery) {
	if d.Released == 0 && !s.faults.ForgetsPubrec {
		c.Session.releases++
		d.Released = c.Session.releases // [v5/MQTT-4.3.3-6]
		c.Session.changed(d)
	}
	if s.faults.ReturnsQuotaAtPubrec {
		d.returnQuota()
		defer s.flush(c.Session)
	}
	if !s.faults.OmitsPubrel.For(c) {
		s.Send(c, s.Ack(packet.PUBREL, d.ID))
	}
}

// unknownPubrec answers a PUBREC whose delivery is not known.
// [v5/4.4-pubrec-for-unknown] [v5/MQTT-3.6.2-1]
func (s *Server) unknownPubrec(c *Conn, p *packet.Ack) {
	if p.Code >= 0x80 {
		return
	}
	rel := &packet.Ack{Kind: packet.PUBREL, ID: p.ID}
	if c.IsV5() {
		rel.Code = packet.PacketIdentifierNotFound
	}
	s.Send(c, rel)
}

// finish ends an exchange and gives its place to what waits. The send quota
// rises with any code, and never above its first value: a PUBCOMP for a PUBREL
// of an earlier connection gives back nothing.
// [v5/4.9-quota-not-above-initial] [v5/4.9-quota-puback-error]
func (s *Server) finish(se *Session, d *Delivery, p *packet.Ack) {
	if s.faults.IgnoresAck.For(d) {
		return
	}
	switch {
	case s.faults.KeepsQuota.For(p):
		d.On = nil
	case s.faults.RaisesQuota && d.On == nil:
		se.Conn.InFlight--
	}
	se.Finish(d)
	s.flush(se)
}
