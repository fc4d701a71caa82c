package reduce

import (
	"maps"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// connSet has indexes into the connections of a history.
type connSet map[int]bool

// focused returns the parts of a history that may show a violation by themselves, the smallest first: the
// connections that its marks are on, and those with the connections that are related to them.
func focused(h wire.History, marks []wire.Mark) (parts []wire.History) {
	marked := markedConns(h, marks)
	if len(marked) == 0 {
		return nil
	}
	related := withRelated(h, marked)
	// The marked connections often need another one, and a play in vain lasts as long as the timers of the check.
	// Shrinking removes a few surplus connections at no further cost.
	const few = 2
	if surplus := len(related) - len(marked); surplus > few && surplus >= len(marked) {
		parts = append(parts, restricted(h, marked))
	}
	if len(related) < len(h.Conns) {
		parts = append(parts, restricted(h, related))
	}
	return parts
}

func markedConns(h wire.History, marks []wire.Mark) connSet {
	marked := connSet{}
	for _, m := range marks {
		if m.Role == wire.RoleMissing { // its event only tells the time
			for i, c := range h.Conns {
				if c.Name == m.Client {
					marked[i] = true
				}
			}
			continue
		}
		at := slices.IndexFunc(h.Steps, func(s wire.Step) bool { return s.Event == m.Event })
		if at >= 0 && h.Steps[at].Kind != wire.StepRestarted {
			marked[h.Steps[at].Conn] = true
		}
	}
	return marked
}

// withRelated adds to some connections all that share a Client Identifier or a topic with them, also by way of others.
func withRelated(h wire.History, conns connSet) connSet {
	groups := groupsOf(transcript.Read(h, func(string) string { return "" }))
	related := maps.Clone(conns)
	for size := 0; size < len(related); {
		size = len(related)
		for _, group := range groups {
			if !slices.ContainsFunc(group, func(c *transcript.Conn) bool { return related[c.Index] }) {
				continue
			}
			for _, c := range group {
				related[c.Index] = true
			}
		}
	}
	return related
}

// groupsOf returns the successive connections of each Client Identifier, and the publishers and subscribers of each topic.
func groupsOf(t *transcript.Transcript) (groups [][]*transcript.Conn) {
	for _, c := range t.Conns {
		if c.Before != nil {
			groups = append(groups, []*transcript.Conn{c.Before, c})
		}
	}
	users := map[*transcript.Topic][]*transcript.Conn{}
	for _, m := range t.Messages {
		users[m.Topic] = append(users[m.Topic], m.Conn)
	}
	for _, d := range t.Deliveries {
		users[d.Topic] = append(users[d.Topic], d.Conn)
	}
	for topic, group := range users {
		for _, session := range topic.Audience {
			group = append(group, session.Conns...)
		}
		groups = append(groups, group)
	}
	return groups
}

// restricted returns a history with only some of its connections. Events and times stay as they are.
func restricted(h wire.History, conns connSet) (part wire.History) {
	places := map[int]int{}
	for i, c := range h.Conns {
		if conns[i] {
			places[i] = len(part.Conns)
			part.Conns = append(part.Conns, c)
		}
	}
	for _, s := range h.Steps {
		if conns[s.Conn] || s.Kind == wire.StepRestarted {
			s.Conn = places[s.Conn]
			part.Steps = append(part.Steps, s)
		}
	}
	return part
}
