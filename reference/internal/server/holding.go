package server

import (
	"maps"
	"slices"
	"strings"
)

// Holding is what a server keeps on behalf of its clients, by name and in
// order.
type Holding struct {
	Connections   int
	Sessions      []string // Client Identifiers, of those who are connected too
	Subscriptions []string // Client Identifier, a space and the Topic Filter
	Retained      []string // Topic Names, but those of $SYS
}

// Connections returns how many connections there are.
func (s *Server) Connections() int { return len(s.Conns) }

// Holding returns what the server keeps at the moment.
func (s *Server) Holding() Holding {
	h := Holding{Connections: len(s.Conns), Sessions: slices.Sorted(maps.Keys(s.Sessions))}
	for _, id := range h.Sessions {
		for _, filter := range slices.Sorted(maps.Keys(s.Sessions[id].Subs)) {
			h.Subscriptions = append(h.Subscriptions, id+" "+filter)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.Retained.ByTopic)) {
		if !strings.HasPrefix(name, "$SYS/") {
			h.Retained = append(h.Retained, name)
		}
	}
	return h
}
