package transcript

import "strings"

// Topic is a Topic Name that was published to or delivered.
type Topic struct {
	Name     string
	Messages []*Message
	// Retained are those of the messages that have RETAIN 1.
	Retained []*Message
	// Audience has the Sessions with a filter that matches, in a fixed order.
	Audience []*Session

	contents map[string]*Content
	filters  map[*Session][]*Filter
}

// Filters returns the filters of a Session that match the topic.
func (t *Topic) Filters(s *Session) []*Filter { return t.filters[s] }

func (s *Server) topic(name string) *Topic {
	if s.topics[name] == nil {
		s.topics[name] = &Topic{Name: name, contents: map[string]*Content{}}
	}
	return s.topics[name]
}

// index matches each topic once, when all filters are known.
func (s *Server) index() {
	s.filters.each((*Filter).index)
	for _, t := range s.topics {
		s.filters.match(t.Name, !strings.HasPrefix(t.Name, "$"), func(f *Filter) {
			if t.filters == nil {
				t.filters = map[*Session][]*Filter{}
			}
			if t.filters[f.Session] == nil {
				t.Audience = append(t.Audience, f.Session)
			}
			t.filters[f.Session] = append(t.filters[f.Session], f)
		})
	}
}

// MatchesButForDollar tells whether a filter of the Session would match the topic if
// leading wildcards matched a $.
func (s *Server) MatchesButForDollar(t *Topic, session *Session) (found bool) {
	if strings.HasPrefix(t.Name, "$") {
		s.filters.match(t.Name, true, func(f *Filter) {
			found = found || f.Session == session && !strings.HasPrefix(f.Pattern, "$")
		})
	}
	return found
}

// node is a level in the tree of Topic Filters [section 4.7]. Its depth is bounded, since
// parseFilter refuses deep filters.
type node struct {
	below   map[string]*node
	filters []*Filter
}

func (n *node) insert(f *Filter) {
	for level := range strings.SplitSeq(f.Pattern, "/") {
		if n.below == nil {
			n.below = map[string]*node{}
		}
		if n.below[level] == nil {
			n.below[level] = &node{}
		}
		n = n.below[level]
	}
	n.filters = append(n.filters, f)
}

func (n *node) each(visit func(*Filter)) {
	n.here(visit)
	for _, child := range n.below {
		child.each(visit)
	}
}

func (n *node) here(visit func(*Filter)) {
	if n == nil {
		return
	}
	for _, f := range n.filters {
		visit(f)
	}
}

// match visits the filters that match the levels of a name; wild tells whether a
// wildcard may stand for the first.
func (n *node) match(name string, wild bool, visit func(*Filter)) {
	level, rest, more := strings.Cut(name, "/")
	var next [2]*node
	if level != "+" && level != "#" {
		next[0] = n.below[level]
	}
	if wild {
		n.below["#"].here(visit)
		next[1] = n.below["+"]
	}
	for _, child := range next {
		switch {
		case child == nil:
		case more:
			child.match(rest, true, visit)
		default:
			child.here(visit)
			child.below["#"].here(visit) // # includes the parent level
		}
	}
}
