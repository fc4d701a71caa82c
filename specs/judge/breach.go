package judge

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Breach is a packet by which a client violates a statement on purpose. The server has to close
// the connection [v311/MQTT-4.8.0-1] [v5/MQTT-4.13.1-1].
type Breach struct {
	// Statement is the key of the statement that the packet violates.
	Statement string
	// Kind names the class of error, and is part of the Cause.
	Kind string
	// Packet describes it, such as "a SUBSCRIBE with Packet Identifier 0".
	Packet string
	// Refusable tells that a failure code in the answer is as good as a close.
	Refusable bool
	// Filter is the index of the invalid Topic Filter in a SUBSCRIBE or UNSUBSCRIBE.
	Filter int
	// Unanswered tells that MQTT 3.1.1 permits no CONNACK at all [v311/MQTT-3.1.4-1].
	Unanswered bool
	// Ignorable tells that the packet is an acknowledgement with Packet Identifier 0. The server may
	// ignore it like any unknown one, so only an answer with that identifier shows that it was accepted.
	Ignorable bool
}

// closesAfterRefusal is the statement on the protocol level. It demands the close after CONNACK itself.
const closesAfterRefusal = "v5/MQTT-3.1.2-2"

// Close stands for the end of the connection among the packets that a client has waited for.
const Close = wire.DISCONNECT

// Undetected returns the violation of a server that lets a breach pass. The breach is the first
// packet that a connection sends from a step of the history on.
//
// A CONNACK or SUBACK that grants it is proof at once. Otherwise the client has to have waited
// for the close, since a server may answer some more packets first. A PINGRESP may also overtake
// the answer to the breach, so a breach that is still unanswered only counts as an absence.
func (b Breach) Undetected(h wire.History, conn, from int) (Violation, bool) {
	v, found := b.undetected(h, conn, from)
	return v.identified(h.Steps), found
}

func (b Breach) undetected(h wire.History, conn, from int) (Violation, bool) {
	var sent, served *wire.Step
	var client string
	var answered bool
	found := func(at *wire.Step, observed string) Violation {
		return Violation{
			Statement: b.Statement, Cause: "undetected-" + b.Kind, Client: client, Expected: b.expected(), Observed: observed,
			Marks: []wire.Mark{{Event: sent.Event, Role: wire.RoleTrigger}, {Event: at.Event, Role: wire.RoleViolation}},
		}
	}
	for i := from; i < len(h.Steps); i++ {
		switch s := &h.Steps[i]; {
		case s.Conn != conn:
		case sent == nil && s.Kind == wire.StepSent:
			sent, client = s, h.Conns[conn].Name
		case sent == nil:
		case s.Kind == wire.StepEnded, s.Kind == wire.StepReceived && b.RefusedBy(s.Packet.Packet):
			return Violation{}, false
		case s.Kind == wire.StepReceived && b.GrantedBy(s.Packet.Packet):
			return found(s, say("the server accepted it with %s", s.Packet.Type)), true
		case s.Packet.Type == wire.CONNACK && b.Unanswered && h.Conns[conn].Version == wire.V311:
			v := found(s, "the server sent a CONNACK")
			v.Statement, v.Cause = "v311/MQTT-3.1.4-1", "malformed-connect-answered"
			v.Expected = "the server closes the connection without CONNACK on " + b.Packet
			return v, true
		case s.Packet.Type == wire.CONNACK && h.Conns[conn].Version == wire.V5 && b.Statement != closesAfterRefusal:
			// The server has detected the error, so it can only violate the duty to close.
			b.Statement = "v5/MQTT-3.1.4-1"
		case s.Packet.Type == wire.PINGRESP:
			served = s
		case s.Kind == wire.StepReceived:
			answered = true
		case s.Kind != wire.StepWaited || !slices.Contains(s.Awaited, Close):
		case served != nil:
			v := found(served, "the server kept the connection open and answered a later PINGREQ")
			v.Absence = !answered && b.hasAnswer(sent.Bytes)
			return v, true
		default:
			v := found(s, say("the connection was still open after %s", s.Wait))
			v.Absence = true
			v.Marks[1] = wire.Mark{
				Event: s.Event, Role: wire.RoleMissing, Client: client, Text: "the close of the connection", AwaitsClose: true,
			}
			return v, true
		}
	}
	return Violation{}, false
}

// hasAnswer tells whether the server may find the error only when it prepares its answer.
func (b Breach) hasAnswer(sent []byte) bool {
	is := func(t wire.Type) bool { return len(sent) > 0 && wire.Type(sent[0]>>4) == t }
	return b.Refusable || is(wire.SUBSCRIBE) || is(wire.UNSUBSCRIBE)
}

func (b Breach) expected() string {
	if b.Ignorable {
		return "the server closes the connection or sends no answer on " + b.Packet
	}
	if b.Refusable {
		return "the server sends a failure code or closes the connection on " + b.Packet
	}
	return "the server closes the connection on " + b.Packet
}

// RefusedBy tells whether a packet of the server is all the reaction that the breach needs.
func (b Breach) RefusedBy(answer wire.Packet) bool {
	var codes []byte
	switch p := answer.(type) {
	case wire.Ack:
		codes = []byte{p.Code}
	case wire.Suback:
		codes = p.Codes
	case wire.Unsuback:
		codes = p.Codes
	}
	// Too few codes violate a statement of their own.
	return b.Refusable && len(codes) > 0 && codes[min(b.Filter, len(codes)-1)] >= 0x80
}

// GrantedBy tells whether a packet of the server accepts the breach.
func (b Breach) GrantedBy(answer wire.Packet) bool {
	switch p := answer.(type) {
	case wire.Connack:
		return p.Code == 0
	case wire.Suback:
		return b.Filter < len(p.Codes) && p.Codes[b.Filter] < 0x80
	case wire.Ack:
		return b.Ignorable && p.ID == 0
	}
	return false
}
