package record

import (
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Identity says which kind of violation an outcome is. It has no value, time or place in the source code, so the
// same fault has the same identity in every run and release.
type Identity struct {
	// Rule is the cause that a judge names, [PacketFormat], [BrokenFeature] or a kind of assertion.
	Rule string `json:"rule"`
	// Act is empty if the marks show neither a packet nor a close.
	Act Act `json:"act,omitempty"`
	// Packet is a packet type, such as "PUBLISH". The act says of which packet.
	Packet string `json:"packet,omitempty"`
}

// Act is what the program under test did wrong.
type Act string

// The acts.
const (
	Accepts Act = "accepts" // it left the connection open after the packet
	Closes  Act = "closes"  // it closed the connection after the packet
	Refuses Act = "refuses" // it sent the packet with a code that reports a failure
	Sends   Act = "sends"   // it sent the packet, which is wrong or was not due
	Omits   Act = "omits"   // it did not send the packet
)

// Acts lists all acts.
var Acts = []Act{Accepts, Closes, Refuses, Sends, Omits}

// The rules of hand-written assertions. They differ in how exactly the marks show the fault.
const (
	// Assertion is about the marked packet or close.
	Assertion = "assertion"
	// ValueAssertion is about a value that the check has derived from the marked packet, such as a delay.
	ValueAssertion = "assertion-on-value"
	// ListAssertion is about a list of values. It marks the packet that was read last, which may be correct.
	ListAssertion = "assertion-on-list"
)

// BrokenFeature returns the rule that the profile's trial of a feature tests.
func BrokenFeature(feature string) string { return "broken-" + feature }

// Signs are the facts at the marks of a violation.
type Signs struct {
	Trigger string // the type of the last packet that obliged the program

	Sent    string // the type of the first packet that is marked as a violation
	Refusal bool   // that packet reports a failure
	Closed  bool   // the end of a connection is marked as a violation

	Missing  bool   // a packet did not arrive
	Awaited  string // the type of that packet, if it is known
	LeftOpen bool   // a connection was not closed
}

// Identity returns the identity of a violation of the rule that has these signs.
func (s Signs) Identity(rule string) Identity {
	cameInstead := s.Sent != "" && s.Sent == s.Awaited
	switch {
	case rule == PacketFormat:
		return Identity{rule, Sends, s.Sent}
	case s.LeftOpen:
		return Identity{rule, Accepts, s.Trigger}
	case s.Closed && s.Awaited != wire.PUBLISH.String():
		return Identity{rule, Closes, s.Trigger}
	case s.Refusal:
		return Identity{rule, Refuses, s.Sent}
	case s.Missing && !cameInstead:
		return Identity{rule, Omits, s.Awaited}
	case s.Sent != "":
		return Identity{rule, Sends, s.Sent}
	}
	return Identity{Rule: rule}
}

// Miss adds a mark that has the role wire.RoleMissing.
func (s *Signs) Miss(m wire.Mark) {
	s.LeftOpen = m.AwaitsClose
	s.Missing = !m.AwaitsClose
	s.Awaited = TypeName(m.Awaited)
}

// TypeName returns the name of a packet type, or "" for zero, which stands for no packet.
func TypeName(t wire.Type) string {
	if t == 0 {
		return ""
	}
	return t.String()
}

// SignsAt reads the marked steps in the history of a broker.
func SignsAt(marks []wire.Mark, steps []wire.Step) (s Signs) {
	for _, m := range marks {
		if m.Role == wire.RoleMissing {
			s.Miss(m)
			continue
		}
		step := stepOf(m.Event, steps)
		switch {
		case m.Role == wire.RoleTrigger && len(step.Bytes) > 0:
			s.Trigger = wire.Type(step.Bytes[0] >> 4).String()
		case m.Role == wire.RoleTrigger, s.Sent != "", s.Closed:
		case step.Kind == wire.StepReceived:
			s.Sent = step.Packet.Type.String()
			s.Refusal = reportsFailure(step.Packet.Packet, step.Packet.Raw)
		default:
			s.Closed = step.Kind == wire.StepEnded
		}
	}
	return s
}

// stepOf returns the packet or the close that an event shows, or the zero step.
func stepOf(event wire.EventID, steps []wire.Step) wire.Step {
	for i := range steps {
		kind := steps[i].Kind
		if steps[i].Event == event && (kind == wire.StepSent || kind == wire.StepReceived || kind == wire.StepEnded) {
			return steps[i]
		}
	}
	return wire.Step{}
}

// MalformedIdentity returns the identity of a violation of the packet rules.
func MalformedIdentity(v wire.Violation) Identity {
	return Identity{Rule: PacketFormat, Act: Sends, Packet: TypeName(v.Packet)}
}
