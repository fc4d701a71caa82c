package testserver

import (
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Send sends a packet.
func (s *Server) Send(p wire.Packet) Event { return s.SendJoined(p)[0] }

// SendJoined sends packets in one write, and over WebSocket in one frame.
func (s *Server) SendJoined(packets ...wire.Packet) []Event {
	s.beforeSending()
	return s.write(packets...)
}

// beforeSending records what has arrived, so that it is not taken for an answer.
func (s *Server) beforeSending() {
	s.catchUp()
	s.NeedConnection()
}

// write needs no error: the reader reports the end of a connection, and a client that does not read gets no
// further in its check.
func (s *Server) write(packets ...wire.Packet) (events []Event) {
	var raw []byte
	for _, p := range packets {
		e := s.recordSent(p, false)
		events = append(events, e)
		raw = append(raw, e.Raw...)
	}
	if s.conn.Write(raw) != nil {
		s.conn.deaf = true
	}
	return events
}

func (s *Server) recordSent(p wire.Packet, invalid bool) Event {
	if message, ok := p.(wire.Publish); ok && message.QoS > 0 && !invalid {
		s.conn.incoming[message.ID] = true
	}
	s.provocation.invalid = s.provocation.invalid || invalid
	raw, varied := s.encode(p)
	s.lastSent = s.record(Event{Kind: clientjudge.FromServer, Raw: raw, Packet: p, Invalid: invalid})
	if varied {
		s.varied = s.lastSent
	}
	return s.lastSent
}

// SendSplit sends a packet one byte at a time, and over WebSocket each in a frame of its own.
func (s *Server) SendSplit(p wire.Packet) Event {
	s.beforeSending()
	s.Note("the next packet goes out one byte at a time")
	e := s.recordSent(p, false)
	for part := range slices.Chunk(e.Raw, 1) {
		time.Sleep(5 * time.Millisecond) // keeps the network from joining the parts
		if s.conn.Write(part) != nil {
			break
		}
	}
	return e
}

// SendHalf sends the first half of a packet.
func (s *Server) SendHalf(p wire.Packet) Event {
	s.beforeSending()
	raw := p.Append(nil, s.Version)
	_ = s.conn.Write(raw[:len(raw)/2]) // as in write
	return s.Note("the server sends the first %d of the %d bytes of a %s", len(raw)/2, len(raw), wire.Type(raw[0]>>4))
}

// SendInvalid sends a packet that violates the specification.
func (s *Server) SendInvalid(p wire.Packet) Event {
	s.beforeSending()
	e := s.recordSent(p, true)
	_ = s.conn.Write(e.Raw) // as in write
	return e
}

// SendAsText is SendInvalid for a valid packet in a WebSocket text frame.
func (s *Server) SendAsText(p wire.Packet) Event {
	s.beforeSending()
	s.Note("the next packet goes out in a WebSocket text frame")
	e := s.recordSent(p, true)
	_ = s.conn.WriteText(e.Raw) // as in write
	return e
}

// SendLast sends a packet after which the server sends nothing, but leaves the connection open.
func (s *Server) SendLast(p wire.Packet) Event {
	e := s.Send(p)
	s.conn.deaf = true
	return e
}
