// Package hazard keeps a run away from input that crashes the broker. It records what clients send,
// describes that by features, and learns which features the fatal exchanges have in common.
package hazard

import (
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Exchange is what the clients of one check, scenario or trial did, in a form that can be replayed.
// It contains credentials, so it must stay out of records and reports.
type Exchange struct {
	ID    string          `json:"id,omitempty"` // empty for a hand-written check
	Conns []wire.ConnInfo `json:"conns"`
	Steps []Step          `json:"steps"`
	// Answered is when the last packet of the broker arrived, or zero.
	Answered time.Time `json:"answered,omitzero"`
}

// Step is a wire.Step without the content of the broker's packets.
type Step struct {
	Kind  wire.StepKind `json:"k"`
	Conn  int           `json:"c,omitempty"`
	Pause time.Duration `json:"p,omitempty"` // since the step before
	Bytes []byte        `json:"b,omitempty"`
}

// Record joins the histories of traces that followed one another. It skips a nil trace.
func Record(id string, traces ...*wire.Trace) Exchange {
	e := Exchange{ID: id}
	for _, trace := range traces {
		if trace == nil {
			continue
		}
		h, before := trace.History(), time.Duration(0)
		e.Steps = slices.Grow(e.Steps, len(h.Steps))
		for _, s := range h.Steps {
			e.Steps = append(e.Steps, Step{Kind: s.Kind, Conn: len(e.Conns) + s.Conn, Pause: s.At - before, Bytes: s.Bytes})
			if before = s.At; s.Kind == wire.StepReceived {
				e.Answered = s.Packet.At
			}
		}
		e.Conns = append(e.Conns, h.Conns...)
	}
	return e
}

// Features describes all that the clients sent.
func (e Exchange) Features() Features {
	var in Input
	for _, s := range e.Steps {
		if s.Kind == wire.StepSent {
			in.features = in.with(s.Conn, e.Conns[s.Conn].Version, s.Bytes)
		}
	}
	return in.features
}

// replayable tells whether the exchange sends something, is of a modest size and needs no restart.
func (e Exchange) replayable() bool {
	const mostSteps, mostBytes = 2000, 512 << 10
	size := 0
	for _, s := range e.Steps {
		if size += len(s.Bytes); s.Kind == wire.StepRestarted {
			return false
		}
	}
	return size > 0 && size <= mostBytes && len(e.Steps) <= mostSteps
}
