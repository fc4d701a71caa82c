// Package shard runs checks in parallel. Ginkgo runs one spec at a time in a
// process, so the checks go in batches to child processes.
//
// A child is the running executable, started again with an argument that this
// package answers while it is initialised. Any program or test binary that
// imports it can therefore be its own children, without a line in main.
package shard

import (
	"context"
	"time"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// Options say how checks are run.
type Options struct {
	Target  probe.Target
	Procs   int // the most children at a time; 0 suits the number to the machine
	Seed    int64
	Shuffle bool
	Strict  bool
	// Bound ends the whole run.
	Bound time.Duration
	// Alive returns an error when the broker gives no sign of life.
	Alive func(context.Context) error
	// Restart stops or kills the broker and starts it again; nil if it cannot.
	Restart func(kill bool) error
	// Abort, once closed, kills children that are still cleaning up.
	Abort    <-chan struct{}
	Progress Progress
}

// Progress is told how a run goes, always from the goroutine that called Run.
type Progress interface {
	// Done counts a check that has its verdict.
	Done(Check, reports.Verdict)
	// Undone takes a verdict back: the check runs again.
	Undone(Check, reports.Verdict)
	// Say passes on a remark for the user.
	Say(format string, args ...any)
}

// Run runs the checks and returns their reports in the order given. When ctx
// ends, the children clean up and stop. stopped says why the run ended early,
// and is empty if it did not.
func Run(ctx context.Context, o Options, checks []Check) (specs []types.SpecReport, stopped string) {
	c := &coordinator{Options: o}
	specs = c.run(ctx, checks)
	return specs, c.stop
}
