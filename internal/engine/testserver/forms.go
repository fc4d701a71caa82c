package testserver

import "github.com/mqttcheck/mqttcheck/specs/wire"

// Form is one of the ways in which MQTT 5.0 lets a server write an acknowledgement.
type Form byte

// The forms, from the shortest to the longest.
const (
	Shortest       Form = iota
	WithCode            // it has a Reason Code, even if that is 0
	WithLength          // it also has a Property Length, which is 0
	WithProperties      // it has a Reason String and two equal User Properties
)

func (f Form) String() string {
	return [...]string{"in its shortest form", "with a Reason Code", "with a Property Length of 0", "with properties"}[f]
}

var explanation = wire.Properties{
	{ID: wire.UserProperty, Pair: [2]string{"k", "v"}},
	{ID: wire.ReasonString, Str: "fine"},
	{ID: wire.UserProperty, Pair: [2]string{"k", "v"}},
}

// UseForm makes the server write its packets of one type in a form, for the rest of the check. The type is PUBACK,
// PUBREC, PUBREL, PUBCOMP or SUBACK. It tells whether the client's CONNECT allows the form.
func (s *Server) UseForm(t wire.Type, f Form) bool {
	wantsProblems := s.asked.Properties.Number(wire.RequestProblemInformation, 1) == 1 // [v5/MQTT-3.1.2-29]
	const filters = 16                                                                 // that a SUBACK has room for
	if f == WithProperties && !(wantsProblems && s.Fits(wire.Suback{Properties: explanation, Codes: make([]byte, filters)})) {
		return false
	}
	if s.forms == nil {
		s.forms = map[wire.Type]Form{}
	}
	s.forms[t] = f
	return true
}

// Fits tells whether the client's Maximum Packet Size allows a packet.
func (s *Server) Fits(p wire.Packet) bool {
	limit, limited := s.asked.Properties.First(wire.MaximumPacketSize)
	return !limited || len(p.Append(nil, s.Version)) <= int(limit.Int)
}

// encode returns the bytes of a packet, and tells whether UseForm has changed them.
func (s *Server) encode(packet wire.Packet) (raw []byte, varied bool) {
	switch p := packet.(type) {
	case wire.Ack:
		if f := s.forms[p.Type]; f != Shortest {
			return f.encode(p), true
		}
	case wire.Suback:
		if s.forms[wire.SUBACK] == WithProperties {
			p.Properties = explanation
			return p.Append(nil, s.Version), true
		}
	}
	return packet.Append(nil, s.Version), false
}

func (f Form) encode(p wire.Ack) []byte {
	p.Properties = wire.Properties{}
	if f == WithProperties {
		p.Properties = explanation
	}
	raw := p.Append(nil, wire.V5)
	if f == WithCode {
		const identifierAndCode = 3
		return wire.WithBody(raw, wire.Body(raw)[:identifierAndCode])
	}
	return raw
}
