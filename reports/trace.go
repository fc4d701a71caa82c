package reports

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Role is what a marked event has to do with a violation.
type Role string

// The roles of marked events.
const (
	RoleTrigger   Role = "trigger"   // it obliged the program under test
	RoleViolation Role = "violation" // that program should not have done it
	RoleMissing   Role = "missing"   // it stands in the place of what did not come
)

// marked tells whether the event has a role that this version knows. Only such a
// role is ever shown.
func (e Event) marked() bool {
	return e.Role == RoleTrigger || e.Role == RoleViolation || e.Role == RoleMissing
}

// applyMarks returns a copy of the trace with the roles of the marks. What is missing
// becomes an event of its own after the marked one, or at the end.
func applyMarks(trace []record.Event, marks []wire.Mark) []Event {
	events := make([]Event, 0, len(trace)+1)
	for _, e := range dissect.Marked(trace, marks) {
		events = append(events, Event{
			Ms: e.Ms, Client: e.Client, Node: e.Node, Dir: e.Dir, Type: e.Type, Text: e.Text, Hex: e.Hex, Size: e.Size,
			Role: Role(e.Role), Note: string(e.Note), Awaited: e.Awaited,
		})
	}
	return events
}

// typedEvents returns a trace as package dissect reads it.
func typedEvents(trace []Event) []dissect.Event {
	list := make([]dissect.Event, len(trace))
	for i, e := range trace {
		e = e.withKind()
		list[i].Event = record.Event{
			Ms: e.Ms, Client: e.Client, Dir: e.Dir, Type: e.Type, Text: e.Text, Hex: e.Hex, Size: e.Size,
			Note: wire.NoteKind(e.Note),
		}
		if e.marked() {
			list[i].Role = wire.Role(e.Role)
		}
		if e.Role == RoleMissing && (e.Awaited == record.Close || isPacketType(e.Awaited)) {
			list[i].Awaited = e.Awaited
		}
	}
	return list
}

func isPacketType(word string) bool {
	for t := wire.CONNECT; t <= wire.AUTH; t++ {
		if word == t.String() {
			return true
		}
	}
	return false
}

// withTriggers returns a trace in which only the events at some places are marked as triggers, if there are any.
func withTriggers(trace []Event, places []int) []Event {
	if len(places) == 0 {
		return trace
	}
	trace = slices.Clone(trace)
	for i, e := range trace {
		switch {
		case slices.Contains(places, i):
			trace[i].Role = RoleTrigger
		case e.Role == RoleTrigger:
			trace[i].Role = ""
		}
	}
	return trace
}
