package wire

import (
	"bytes"
	"slices"
	"time"
)

// Limits of a History. What a connection reads has limits of its own.
const (
	maxSteps     = 100_000
	maxSentBytes = 64 << 20
)

// usualSteps is enough for half of all histories.
const usualSteps = 48

// EventID is the number of an event in its Trace, from 1. Zero stands for none.
type EventID int

// Role is what an event has to do with a violation.
type Role string

// The roles of marked events.
const (
	RoleTrigger   Role = "trigger"   // it obliged the server
	RoleViolation Role = "violation" // the server should not have done it
	RoleMissing   Role = "missing"   // after it, something did not come
)

// Mark points at an event of a Trace.
type Mark struct {
	Event EventID `json:"event"`
	Role  Role    `json:"role"`
	// Client and Text say, for RoleMissing, where what did not come.
	Client string `json:"client,omitempty"`
	Text   string `json:"text,omitempty"`
	// Awaited is the type of the missing packet.
	Awaited Type `json:"awaited,omitempty"`
	// AwaitsClose tells that the close of the connection is missing, and not a packet.
	AwaitsClose bool `json:"awaitsClose,omitempty"`
}

// History is all that happened on the connections of a Trace, in the order in which the
// tester saw it. Unlike the events of the Trace it is not redacted.
type History struct {
	Conns []ConnInfo
	Steps []Step
	// Truncated tells that more happened than is kept: Steps is only the beginning.
	Truncated bool
}

// ConnInfo describes one connection of a History.
type ConnInfo struct {
	Name    string
	Version Version
	URL     string
}

// StepKind is what happened in a Step.
type StepKind byte

// The kinds of steps.
const (
	StepOpened     StepKind = iota + 1
	StepSent                // the client began to write Bytes, which need not be a whole packet
	StepReceived            // the server's Packet was read
	StepWaited              // the client waited for Wait, and none of Awaited came
	StepHalfClosed          // the client ended its sending half and reads on
	StepCut                 // the client closed or reset the connection
	StepEnded               // the server closed the connection, or it broke
	StepRestarted           // the server was restarted; Conn means nothing
	StepStalled             // the client stopped reading for a time
)

// Step is one thing that happened on a connection.
type Step struct {
	Kind StepKind
	Conn int           // index in History.Conns
	At   time.Duration // since the Trace began
	// Event shows the step in the Trace. Where the Trace does not show it, it is the
	// latest event before it.
	Event   EventID
	Bytes   []byte
	Packet  Received
	Awaited []Type
	Wait    time.Duration
	// Misframed tells that a server need not read Bytes from the WebSocket frames that they were in.
	Misframed bool
	// Durable tells of a restart that a Session which is present afterwards has all its state.
	Durable bool
}

// History returns what has happened so far.
func (t *Trace) History() History {
	t.mu.Lock()
	defer t.mu.Unlock()
	h := t.history
	h.Conns, h.Steps = slices.Clip(h.Conns), slices.Clip(h.Steps) // both only grow
	return h
}

// Endure raises the limits on the number of packets, for a history in which Packet
// Identifiers wrap around.
func (t *Trace) Endure() { t.enduring.Store(true) }

func (t *Trace) scaled(limit int) int {
	if t != nil && t.enduring.Load() {
		return 8 * limit
	}
	return limit
}

// Restarted records that the server was stopped and started again.
func (t *Trace) Restarted() {
	t.step(Step{Kind: StepRestarted, Event: t.note(NoteRestart, "", "the broker is restarted")})
}

// RestartedDurably is Restarted for a restart after which a Session that is present has all
// its state. It returns the event, which has the text.
func (t *Trace) RestartedDurably(text string) EventID {
	event := t.note(NoteRestart, "", "%s", text)
	t.step(Step{Kind: StepRestarted, Event: event, Durable: true})
	return event
}

// Waited records that the client waited in vain for a packet of one of the types.
func (c *Conn) Waited(wait time.Duration, types ...Type) {
	c.trace.step(Step{Kind: StepWaited, Conn: c.index, Wait: wait, Awaited: types})
}

// Index returns the place of the connection in History.Conns.
func (c *Conn) Index() int { return c.index }

// opened enters a connection and returns its index.
func (t *Trace) opened(info ConnInfo) int {
	if t == nil {
		return 0
	}
	t.mu.Lock()
	index := len(t.history.Conns)
	t.history.Conns = append(t.history.Conns, info)
	t.mu.Unlock()
	t.step(Step{Kind: StepOpened, Conn: index})
	return index
}

func (t *Trace) step(s Step) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sentBytes += len(s.Bytes)
	if len(t.history.Steps) >= t.scaled(maxSteps) || t.sentBytes > maxSentBytes {
		t.history.Truncated = true
		return
	}
	s.At, s.Bytes = time.Since(t.start), bytes.Clone(s.Bytes)
	if s.Event == 0 {
		s.Event = t.last
	}
	if t.history.Steps == nil {
		t.history.Steps = make([]Step, 0, usualSteps)
	}
	t.history.Steps = append(t.history.Steps, s)
}
