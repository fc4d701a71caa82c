package runner

import (
	"context"
	"errors"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/engine/control"
	"github.com/mqttcheck/mqttcheck/internal/engine/reduce"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/verdict/evidence"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// reduces tells whether the run reduces its new failures. A quick run does so only to write reproducers.
func (p plan) reduces() bool {
	return !p.NoReduce && (p.Depth != probe.DepthQuick || p.Reports.Reproducers != "")
}

// newReducer returns nil if the run reduces nothing. Otherwise the checks get the means to make it yield.
func (p plan) newReducer(ctx context.Context, b *broker, o *scheduler.Options, show *progress) *reduce.Reducer {
	if !p.reduces() {
		return nil
	}
	options := reduce.Options{
		Target: o.Target, Evidence: evidence.Of(&o.Target), Avoid: b.Hazards.Avoid(), Idle: o.Idle,
		References: reduce.ReferencesOf(&p), Disturbs: p.disturbs, Say: show.Say,
	}
	if b.CanRestart() {
		options.Revive = func(ctx context.Context) bool {
			fault := b.lastingFault(ctx)
			if fault != nil {
				_ = b.Restart(ctx, true) // a broker that stays away fails the round trip at the end
			}
			return fault != nil
		}
	}
	reducer := reduce.New(ctx, options)
	o.Claim = reducer.Yield
	return reducer
}

// disturbs tells whether a check, or the family of a scenario, is one of those that run last.
func (p plan) disturbs(id string) bool {
	if family, generated := checkid.FamilySpec(id); generated {
		id = family
	}
	return slices.ContainsFunc(p.all, func(c scheduler.Check) bool { return c.ID == id && (c.Serial || c.Disruptive) })
}

// finishReducing adds the reductions to the record of a run. If the broker does not survive them, that is an incident.
func finishReducing(
	ctx context.Context, reducer *reduce.Reducer, b *broker, o scheduler.Options, out scheduler.Outcome, info *reports.RunInfo, show *progress,
) {
	end := reduce.End{Disturbed: len(out.Incidents) > 0, Crowded: out.Crowded, Avoid: out.Avoid, Permits: o.Target.Permits}
	if out.Stopped != "" && out.Stopped != scheduler.StopFailFast {
		end.Obstacle = errors.New("the run ended early")
	}
	run := record.In(info)
	run.Reductions = reducer.Finish(reports.Build(*info, nil), end)
	run.Leftovers = append(run.Leftovers, reducer.Close()...)
	if len(run.Reductions) == 0 || end.Obstacle != nil {
		return
	}
	if fault := b.lastingFault(ctx); fault != nil {
		incident := supervisor.Incident(fault)
		incident.Observed += ", while failures were being reduced"
		info.Incidents = append(info.Incidents, incident)
		show.Say("%s while failures were being reduced; --no-reduce leaves that out", supervisor.Deed(incident.Kind))
	}
}

// lastingFault returns why the broker does not serve. A broker that is only full has no fault.
func (b *broker) lastingFault(ctx context.Context) *control.Fault {
	fault := b.Broker.RoundTrip(ctx, 4*b.Target.Timeout)
	if fault == nil || fault.Full() || fault.State == control.Refusing || ctx.Err() != nil {
		return nil
	}
	return fault
}
