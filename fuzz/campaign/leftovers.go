package campaign

import "slices"

// Leftover is something that a test case has stored on the broker, and that the clean-up could not remove.
type Leftover struct {
	Kind string `json:"kind"` // "session" or "retained"
	Name string `json:"name"` // the Client Identifier or Topic Name
}

const mostLeftovers = 1000

// tidied keeps the list of leftovers. A later clean-up may remove what an earlier one has left.
func (c *campaign) tidied(kind, name string, removed bool) {
	item := Leftover{Kind: kind, Name: c.hide(name)}
	c.mu.Lock()
	defer c.mu.Unlock()
	list := c.summary.Leftovers
	switch i := slices.Index(list, item); {
	case removed && i >= 0:
		c.summary.Leftovers = slices.Concat(list[:i], list[i+1:]) // a snapshot may share the old list
	case !removed && i < 0 && len(list) < mostLeftovers:
		c.summary.Leftovers = append(list, item)
	}
}
