package reports

import "slices"

// Role is what a marked event has to do with a violation.
type Role string

// The roles of marked events.
const (
	RoleTrigger   Role = "trigger"   // it obliged the broker
	RoleViolation Role = "violation" // the broker should not have done it
	RoleMissing   Role = "missing"   // it stands in the place of what did not come
)

// marked tells whether the event has a role that this version knows. Only such a
// role is ever shown.
func (e Event) marked() bool {
	return e.Role == RoleTrigger || e.Role == RoleViolation || e.Role == RoleMissing
}

// mark points at an event of the report entry "trace" by its number.
type mark struct {
	Event  int    `json:"event"`
	Role   Role   `json:"role"`
	Client string `json:"client"` // for RoleMissing: who did not get what
	Text   string `json:"text"`
}

// numberedEvent is an element of the report entry "trace". Numbers begin at 1.
type numberedEvent struct {
	Event
	N int `json:"n"`
}

// applyMarks returns a copy of the trace with the roles of the marks. What is missing
// becomes an event of its own after the marked one, or at the end.
func applyMarks(trace []numberedEvent, marks []mark) []Event {
	roles := map[int]Role{}
	var missing []mark
	for _, m := range marks {
		switch {
		case m.Role == RoleMissing && !slices.Contains(missing, m):
			missing = append(missing, m)
		case m.Role != RoleMissing && m.Event > 0 && roles[m.Event] != RoleViolation:
			roles[m.Event] = m.Role
		}
	}
	events := make([]Event, 0, len(trace)+len(missing))
	ms, previous := 0.0, 0
	place := func(due func(mark) bool) {
		missing = slices.DeleteFunc(missing, func(m mark) bool {
			if due(m) {
				events = append(events, Event{Ms: ms, Client: m.Client, Dir: "note", Text: m.Text, Role: RoleMissing})
			}
			return due(m)
		})
	}
	for _, e := range trace {
		place(func(m mark) bool { return m.Event > 0 && (m.Event < e.N || m.Event == previous) })
		e.Role, ms, previous = roles[e.N], e.Ms, e.N
		events = append(events, e.Event)
	}
	place(func(mark) bool { return true })
	return events
}
