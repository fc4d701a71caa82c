// Package scheduler runs checks in parallel. Ginkgo runs one spec at a time in a
// process, so the checks go in batches to child processes.
package scheduler

import (
	"context"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/incident"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// Options say how checks are run.
type Options struct {
	Target  probe.Target
	Procs   int // the most children at a time; 0 suits the number to the machine
	Seed    int64
	Shuffle bool
	// Deadline is when the context of the run ends, with the cause ErrTimeUp.
	Deadline time.Time
	// Reserve, if set, returns how long before the Deadline the checks should end, to leave time for other work.
	Reserve func() time.Duration
	// Interim, if set, is called as violations are found and confirmed, and tells whether they fail the run.
	// FailFast then ends it.
	Interim  func(Interim) (failed bool)
	FailFast bool
	// Claim, if set, is called whenever the checks need the broker to themselves for the rest of the run:
	// before one that can hurt others, and once the broker is full or has stopped serving.
	Claim func()
	// Investigator has the broker, and takes over when a control round trip fails.
	Investigator *incident.Investigator
	// ControlPermits are those of the control round trips. The checks share Target.Permits.
	ControlPermits *permit.Pool
	// Abort, once closed, kills children that are still cleaning up.
	Abort      <-chan struct{}
	Progress   Progress
	LateDeaths LateDeaths
	// Batches is how many batches earlier runs with the same target have had. Each batch has topics of its own.
	Batches int
}

// LateDeaths says whether a broker can die some seconds after the check that causes it. By default
// it can, and a run with such a check watches the broker for that long before it ends.
type LateDeaths struct{ ruledOut bool }

func (l *LateDeaths) ruleOut() { l.ruledOut = true }

// RuleOutLateDeaths is for the settings of a run on the reference broker without defects. They
// embed a LateDeaths.
func RuleOutLateDeaths(settings interface{ ruleOut() }) { settings.ruleOut() }

// Progress is told how a run goes, always from the goroutine that called Run.
type Progress interface {
	// Done counts a check that has had its first attempt.
	Done()
	// Found adds one to the number of checks: a family has reported a scenario.
	Found()
	// Say passes on a remark for the user.
	Say(format string, args ...any)
}

// Outcome is what came of a run.
type Outcome struct {
	Record  record.Run
	Stopped string // why the run ended early; empty if it did not
	// Crowded tells that the broker has run out of connections.
	Crowded bool
	// Awaited are the features at which checks have stopped, because the profile has deferred them.
	Awaited []probe.Feature
	// Batches is Options.Batches for a further run.
	Batches int
}

// Run runs the checks. When ctx ends, the children clean up and stop.
func Run(ctx context.Context, o Options, checks []Check) Outcome {
	return (&coordinator{Options: o}).run(ctx, checks)
}

// virtual tells whether the run is in virtual time, where there is one child at a time.
func (o *Options) virtual() bool { return network.Of(&o.Target) != network.System }
