package runner

import (
	"context"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/control"
	"github.com/mqttcheck/mqttcheck/internal/engine/reduce"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// checked is what the checks of a run leave for its replays and reductions.
type checked struct {
	scheduler.Outcome
	took    time.Duration
	replays *brokerReplays
	reducer *reduce.Reducer // nil if the run reduces nothing
}

// runChecks runs the checks, and leaves the broker watched. If a check has stopped at a feature that the profile has
// deferred, it measures that feature and begins again.
func (p plan) runChecks(
	ctx context.Context, b *broker, prepared probe.Target, checks []scheduler.Check, started time.Time, show *progress,
) (checked, error) {
	unmeasured := b.Target
	var leftovers []record.Leftover
	for batches := 0; ; {
		o := scheduler.Options{
			Target: b.Apply(prepared), Procs: p.Procs, Seed: p.Seed, Shuffle: p.Shuffle,
			Deadline: started.Add(p.maxTime()), FailFast: p.FailFast, Batches: batches,
			Investigator: &b.Investigator, Abort: p.Abort, Progress: show, LateDeaths: p.lateDeaths,
		}
		watched, err := limit(ctx, &o)
		if err != nil {
			return checked{}, err
		}
		trips := control.Calibrate(ctx, watched)
		c := checked{replays: &brokerReplays{plan: p, broker: b, options: o, checks: checks, trips: trips, unmeasured: unmeasured, show: show}}
		b.Target = o.Target
		b.Idle = trips.Idle
		b.watch(ctx, trips)
		c.reducer = p.newReducer(ctx, b, &o, show)
		o.Interim = p.follower(b.Profile, c.reducer, show)
		show.begin(len(checks))
		began := time.Now()
		c.Outcome = scheduler.Run(ctx, o, checks)
		c.took = time.Since(began)
		c.Record.Leftovers = append(c.Record.Leftovers, leftovers...)

		if len(c.Awaited) == 0 || c.Stopped != "" {
			show.finish()
			return c, nil
		}
		leftovers = slices.Concat(c.Record.Leftovers, b.Leftovers)
		if c.reducer != nil {
			leftovers = append(leftovers, c.reducer.Close()...)
		}
		batches = c.Batches
		b.Target = unmeasured
		b.OnlyFeatures = append(b.OnlyFeatures, c.Awaited...)
		if b.Profile, err = b.Measure(ctx, p.selection.Versions); err != nil {
			return checked{}, runError{ErrNoBroker, err}
		}
	}
}
