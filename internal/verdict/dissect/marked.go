package dissect

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Marked returns the events of a trace with their roles. Each mark for something missing adds an event.
func Marked(trace []record.Event, marks []wire.Mark) []Event {
	roles := map[wire.EventID]wire.Role{}
	var missing []wire.Mark
	for _, m := range marks {
		switch {
		case m.Role == wire.RoleMissing && !slices.Contains(missing, m):
			missing = append(missing, m)
		case m.Role != wire.RoleMissing && m.Event > 0 && roles[m.Event] != wire.RoleViolation:
			roles[m.Event] = m.Role
		}
	}
	events := make([]Event, 0, len(trace)+len(missing))
	var previous record.Event
	place := func(due func(wire.Mark) bool) {
		missing = slices.DeleteFunc(missing, func(m wire.Mark) bool {
			if due(m) {
				note := record.Event{Ms: previous.Ms, Client: m.Client, Dir: "note", Text: m.Text}
				events = append(events, Event{Event: note, Role: wire.RoleMissing, Awaited: record.Awaited(m)})
			}
			return due(m)
		})
	}
	for _, e := range trace {
		place(func(m wire.Mark) bool { return m.Event > 0 && (m.Event < e.N || m.Event == previous.N) })
		previous = e
		events = append(events, Event{Event: e, Role: roles[e.N]})
	}
	place(func(wire.Mark) bool { return true })
	return events
}
