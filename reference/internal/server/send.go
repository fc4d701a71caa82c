package server

import "github.com/mqttcheck/mqttcheck/reference/packet"

// Send encodes a packet for the client, unless it is larger than the client
// takes; it reports whether it went out.
func (s *Server) Send(c *Conn, p packet.Packet) bool { return s.sendIn(c, p, s.answerStream(p)) }

// sendIn is send for a packet that keeps its place in a stream only.
func (s *Server) sendIn(c *Conn, p packet.Packet, stream string) bool {
	if c.Ended {
		return c.leaving // lost on the way
	}
	for _, q := range s.faults.Outgoing.Of(s, c, p) {
		s.generalize(q)
		s.explain(c, q)
		s.trim(c, q)
		b := s.longForm(c, q, packet.Append(nil, c.WireVersion(), q))
		if s.tooLarge(c, q) && !s.faults.SendsOversized.For(q) {
			return false // [v5/MQTT-3.1.2-24] [v5/MQTT-3.1.2-25]
		}
		s.out = append(s.out, Send{Conn: c.ID, Bytes: s.faults.Encoded.Of(c, q, b), Stream: stream})
		s.sentBytes(c, len(b))
	}
	return true
}

// tooLarge tells whether a packet is larger than the client takes.
func (s *Server) tooLarge(c *Conn, p packet.Packet) bool {
	return c.MaxPacket > 0 && s.faults.CountedSize.Of(p, packet.Size(c.WireVersion(), p)) > int(c.MaxPacket)
}

// Ack returns a PUBACK, PUBREC, PUBREL or PUBCOMP with the Packet Identifier of its PUBLISH.
// [v311/MQTT-2.3.1-6] [v5/MQTT-2.2.1-5]
func (s *Server) Ack(kind packet.Type, id uint16) *packet.Ack {
	return &packet.Ack{Kind: kind, ID: s.faults.PacketID.Of(kind, id)}
}
