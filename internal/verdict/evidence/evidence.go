// Package evidence keeps the whole history of each check that has found a violation, so that the run
// can reduce it. A history has credentials: it must stay out of records and reports.
package evidence

import (
	"slices"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Case is a history with its violations, in a form that a child process can send.
type Case struct {
	// ID is that of the check, scenario or trial.
	ID    string          `json:"id"`
	Conns []wire.ConnInfo `json:"conns"`
	Steps []Step          `json:"steps"`
	// TooLong tells that the history is beyond the limits. Steps is empty then.
	TooLong bool `json:"tooLong,omitempty"`
	// Violations is empty for a history that has crashed the broker.
	Violations []record.Outcome `json:"violations"`
}

// Step is a wire.Step in which a received packet is only its bytes.
type Step struct {
	Kind      wire.StepKind `json:"k"`
	Conn      int           `json:"c,omitempty"`
	At        time.Duration `json:"t,omitempty"`
	Event     wire.EventID  `json:"e,omitempty"`
	Bytes     []byte        `json:"b,omitempty"`
	Topic     string        `json:"o,omitempty"`
	Misframed bool          `json:"m,omitempty"`
}

// The limits of a history that is worth reducing.
const (
	mostSteps = 1500
	mostBytes = 512 << 10
)

// New returns the case of a trace.
func New(id string, trace *wire.Trace, violations []record.Outcome) Case {
	h := trace.History()
	c := Case{ID: id, Conns: h.Conns, Violations: violations}
	size := 0
	for _, s := range h.Steps {
		step := Step{Kind: s.Kind, Conn: s.Conn, At: s.At, Event: s.Event, Bytes: s.Bytes, Misframed: s.Misframed}
		if s.Kind == wire.StepReceived {
			step.Bytes, step.Topic = s.Packet.Raw, s.Packet.Topic
		}
		if size += len(step.Bytes); size > mostBytes || len(c.Steps) == mostSteps {
			c.Steps, c.TooLong = nil, true
			break
		}
		c.Steps = append(c.Steps, step)
	}
	return c
}

// History returns the history of the case.
func (c Case) History() wire.History {
	h := wire.History{Conns: c.Conns}
	for _, s := range c.Steps {
		step := wire.Step{Kind: s.Kind, Conn: s.Conn, At: s.At, Event: s.Event, Bytes: s.Bytes, Misframed: s.Misframed}
		if raw := s.Bytes; s.Kind == wire.StepReceived {
			step.Bytes = nil
			step.Packet = wire.Received{Type: wire.Type(raw[0] >> 4), Flags: raw[0] & 0x0f, Raw: raw, Topic: s.Topic, Event: s.Event}
			step.Packet.Packet, step.Packet.Err = wire.Parse(raw[0], wire.Body(raw), c.Conns[s.Conn].Version)
		}
		h.Steps = append(h.Steps, step)
	}
	return h
}

// Store has the latest case of each id. It is safe for concurrent use, and a nil Store keeps nothing.
type Store struct {
	mu    sync.Mutex
	cases map[string]Case
}

// Keep stores the history of a trace if one of the outcomes is a violation.
func (s *Store) Keep(id string, trace *wire.Trace, outcomes []record.Outcome) {
	violations := slices.DeleteFunc(slices.Clone(outcomes), func(o record.Outcome) bool { return !o.Accuses() })
	if s != nil && len(violations) > 0 {
		s.Add(New(id, trace, violations))
	}
}

// Add stores cases.
func (s *Store) Add(cases ...Case) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cases == nil {
		s.cases = map[string]Case{}
	}
	for _, c := range cases {
		s.cases[c.ID] = c
	}
}

// Get returns the case with an id.
func (s *Store) Get(id string) (c Case, found bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c, found = s.cases[id]
	return c, found
}

// Take returns the cases of an attempt and of the scenarios that it reports, and forgets all. A check
// stores its case under the empty id.
func (s *Store) Take(a record.Attempt) (cases []Case) {
	if s == nil {
		return nil
	}
	if c, found := s.Get(""); found {
		c.ID = a.ID
		cases = append(cases, c)
	}
	for _, scenario := range a.Scenarios {
		if c, found := s.Get(scenario.ID); found {
			cases = append(cases, c)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cases = nil
	return cases
}

// Setting lets a public struct hold a Store without exporting anything. The struct embeds it.
type Setting struct{ store *Store }

func (s *Setting) evidence() *Setting { return s }

type holder interface{ evidence() *Setting }

// Set puts a Store into a struct that embeds a Setting.
func Set(h holder, s *Store) { h.evidence().store = s }

// Of returns the Store in a struct that embeds a Setting, or nil.
func Of(h holder) *Store { return h.evidence().store }
