package runner

import (
	"context"
	"maps"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/engine/control"
	"github.com/mqttcheck/mqttcheck/internal/engine/incident"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/verdict/evidence"
	"github.com/mqttcheck/mqttcheck/internal/verdict/gate"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// brokerReplays plays cases of a run again on its broker.
type brokerReplays struct {
	plan
	broker  *broker
	options scheduler.Options // of the run
	checks  []scheduler.Check
	trips   *control.Control
	// unmeasured is the target as it was before the profile.
	unmeasured probe.Target
	show       *progress
	// stopped is why a replay has ended early, if one has.
	stopped string
}

// replay is a replayer.
func (r *brokerReplays) replay(ctx context.Context, ids []string, recording bool) (_ record.Run, more bool) {
	var profile record.Run
	if slices.ContainsFunc(ids, gate.InProfile) {
		profile = r.measure(ctx)
	}
	checks := among(r.checks, ids)
	switch {
	case ctx.Err() != nil:
		r.stopped = scheduler.StopOf(ctx)
	case r.broker.Gone():
		r.stopped = incident.StopGone
	}
	if r.stopped != "" || len(checks) == 0 {
		return profile, r.stopped == ""
	}
	o := r.options
	o.Interim = nil
	o.Reserve = nil
	o.FailFast = false
	evidence.Set(&o.Target, nil)
	if recording {
		r.show.begin(len(checks))
		defer r.show.finish()
	} else {
		o.Progress = remarksOnly{r.show}
		// The run may have left out a case for its resemblance to the input of a crash. Only a try can tell.
		defer func(learned hazard.Learner) { r.broker.Hazards = learned }(r.broker.Hazards)
		r.broker.Hazards = hazard.Learner{}
	}
	out := scheduler.Run(ctx, o, checks)
	r.options.Batches = out.Batches
	r.stopped = out.Stopped
	out.Record.Profile = profile.Profile
	out.Record.Leftovers = append(out.Record.Leftovers, profile.Leftovers...)
	return out.Record, out.Stopped == ""
}

// measure measures the profile again. Later replays use that profile, because a wrong one would
// make the same checks unsupported each time.
func (r *brokerReplays) measure(ctx context.Context) record.Run {
	b := r.broker
	b.Target = r.unmeasured
	b.Target.Permits = r.options.Target.Permits
	evidence.Set(&b.Target, nil)
	profile, err := b.Measure(ctx, r.selection.Versions)
	if err == nil && maps.Equal(profile.Offered, b.Offered) {
		r.options.Target = profile.Apply(r.options.Target)
	}
	b.Target = r.options.Target
	b.watch(ctx, r.trips)
	if err != nil {
		return record.Run{Leftovers: profile.Leftovers}
	}
	return record.Run{Profile: r.profileCases(profile), Leftovers: profile.Leftovers}
}

// among returns the checks that play the cases with some ids. The scenarios of a family are played side by side.
func among(checks []scheduler.Check, ids []string) (chosen []scheduler.Check) {
	asked := map[string]bool{}
	scenarios := map[string][]string{}
	for _, id := range ids {
		asked[id] = true
		if family, exists := specs.Scenario(id); exists {
			scenarios[family] = append(scenarios[family], id)
		}
	}
	for _, c := range checks {
		if asked[c.ID] {
			chosen = append(chosen, c)
		} else if len(scenarios[c.ID]) > 0 {
			chosen = append(chosen, c.Only(scenarios[c.ID]))
		}
	}
	return chosen
}

// remarksOnly is the progress of a replay, which is too short for a count of its own.
type remarksOnly struct{ *progress }

func (remarksOnly) Begin(int)               {}
func (remarksOnly) Done()                   {}
func (remarksOnly) Found()                  {}
func (remarksOnly) Awaiting(string, string) {}
func (remarksOnly) Remark(string, string)   {}
