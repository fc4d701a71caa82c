// Package record holds the facts of a run as plain, redacted data. A child process makes an Attempt
// of each check, the scheduler appends it to the Run, and package grade turns the Run into verdicts.
package record

import (
	"context"
	"time"
)

// Run is all that a run has seen of a broker.
type Run struct {
	// Timeout is how long a first attempt waited for a packet.
	Timeout time.Duration `json:"timeout"`
	// Attempts are in the order in which they ended. None is left out.
	Attempts []Attempt `json:"attempts"`
	Outages  []Outage  `json:"outages,omitempty"`
	// Received is how many attempts the child processes have sent. See Attempt.Number.
	Received int     `json:"received,omitempty"`
	Trials   []Trial `json:"trials,omitempty"`
	// Reductions are those of the checks that lead the new failures.
	Reductions []Reduction `json:"reductions,omitempty"`
	// Leftovers are those of all attempts and trials.
	Leftovers []Leftover `json:"leftovers,omitempty"`
	// Phases change no verdict.
	Phases []Phase `json:"phases,omitempty"`

	// The remaining fields are for the gate, and change no verdict.

	// Planned has the ids of the checks and features that the run was to test.
	Planned []string `json:"planned,omitempty"`
	// Profile has an attempt for each feature and for the limits.
	Profile []Attempt `json:"profile,omitempty"`
	// Replays have played cases again, to record or to confirm them.
	Replays []Run `json:"replays,omitempty"`
	// Recording tells that a replay went through all cases of its run.
	Recording bool `json:"recording,omitempty"`
}

// Carrier lets a public struct hold a Run without exporting anything. The struct embeds it.
type Carrier struct{ run Run }

func (c *Carrier) carried() *Run { return &c.run }

// In returns the Run in a struct that embeds a Carrier.
func In(holder interface{ carried() *Run }) *Run { return holder.carried() }

type observerKey struct{}

// WithObserver returns a context whose runs pass their records to observe. The proofs use it.
func WithObserver(ctx context.Context, observe func(Run)) context.Context {
	return context.WithValue(ctx, observerKey{}, observe)
}

// Publish passes a finished run to the observer of the context, if it has one.
func Publish(ctx context.Context, r Run) {
	if observe, ok := ctx.Value(observerKey{}).(func(Run)); ok {
		observe(r)
	}
}
