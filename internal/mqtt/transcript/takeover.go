package transcript

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The tester reads each connection in the order in which the server wrote to it, but not
// two connections. That matters where both serve one Session: a server stops sending on a
// connection before it accepts the one that takes over.

// lateStep is a packet that was read after the CONNACK that it was sent before.
type lateStep struct{ at, connack Place }

// noteLate looks at a PUBLISH or PUBREL that the server cannot have sent before cause.
func (t *Transcript) noteLate(c *Conn, at, cause Place) {
	switch {
	case c.Next == nil || at < c.Next.Accepted:
	case max(cause, c.Accepted) < c.Next.Accepted:
		t.late = append(t.late, lateStep{at, c.Next.Accepted})
	default: // both connections are served at once
		c.Session.Doubt = min(c.Session.Doubt, at)
	}
}

// inServerOrder returns the steps with each late one just before its CONNACK.
func (t *Transcript) inServerOrder() []wire.Step {
	moved := make([]bool, len(t.Steps))
	for _, l := range t.late {
		moved[l.at] = true
	}
	late := t.late
	slices.SortStableFunc(late, func(a, b lateStep) int { return cmp.Compare(a.connack, b.connack) })
	steps := make([]wire.Step, 0, len(t.Steps))
	for i, s := range t.Steps {
		for ; len(late) > 0 && late[0].connack == Place(i); late = late[1:] {
			steps = append(steps, t.Steps[late[0].at])
		}
		if !moved[i] {
			steps = append(steps, s)
		}
	}
	return steps
}
