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
