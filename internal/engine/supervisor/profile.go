package supervisor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/waitlock"
	"github.com/mqttcheck/mqttcheck/internal/engine/control"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/verdict/evidence"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Measure runs the preflight and returns its error. If the broker does not survive that, Measure
// adds to Incidents. Where it can restart the broker, it then measures again, one trial at a time.
func (b *Broker) Measure(ctx context.Context, versions []string) (p preflight.Profile, err error) {
	var trials *trialLog
	var fault *control.Fault
	ask := func() error {
		trials = &trialLog{examine: func(v wire.Version) *control.Fault {
			b.Control = control.Connecting(b.Target, map[string]bool{probe.Prefix(v): true})
			return b.ailment(ctx)
		}}
		p, err = preflight.Observe(ctx, b.Target, versions, preflight.Observer{Ended: trials.add})
		b.Control = control.Connecting(b.Target, p.Offered)
		if fault = b.ailment(ctx); fault != nil {
			return nil // waiting does not help
		}
		if trials.harm != "" { // it has recovered, and the trials that were left out are still due
			p, err = preflight.Run(ctx, b.Target, versions)
		}
		return err
	}
	if b.Process != nil {
		_ = b.AwaitLoaded(ctx, ask) // err has the result
	} else {
		_ = ask()
	}
	if fault == nil {
		b.Hazards.Survived(trials.exchanges...)
		return p, err
	}
	in := Incident(fault)
	in.Phase, in.Checks = reports.Profiling, trials.unfinished()
	if b.revive(ctx, in) {
		b.Say("measuring the profile again, one trial at a time")
		p, err = b.measureSingly(ctx, versions)
	}
	if err != nil && ctx.Err() == nil { // the diagnosis of the preflight assumes a broker that runs
		err = errors.New(describe(b.Incidents[len(b.Incidents)-1]))
	}
	return p, err
}

// Gone tells whether Measure has left the broker dead or stalled.
func (b *Broker) Gone() bool {
	return slices.ContainsFunc(b.Incidents, func(in reports.Incident) bool { return in.EndedRun })
}

// ailment returns the fault of a broker that has died or answers no CONNECT.
func (b *Broker) ailment(ctx context.Context) *control.Fault {
	fault := b.RoundTrip(ctx, 5*max(b.Target.Timeout, time.Second))
	switch {
	case ctx.Err() != nil:
		return nil
	case fault == nil || fault.Full():
		return b.death()
	}
	return fault
}

// revive records an incident, and tells whether the broker could be restarted.
func (b *Broker) revive(ctx context.Context, in reports.Incident) bool {
	b.Say("%s", describe(in))
	var setback *Setback
	if b.CanRestart() {
		err := b.Restart(ctx, true)
		if in.Restarted = err == nil || errors.As(err, &setback); !in.Restarted && ctx.Err() == nil {
			b.Say("the broker did not start again: %v", err)
		}
	}
	in.EndedRun = !in.Restarted
	b.Incidents = append(b.Incidents, in)
	if setback != nil && setback.Incident != nil {
		b.Incidents = append(b.Incidents, *setback.Incident)
	}
	return in.Restarted
}

// measureSingly tests the broker after each trial, and restarts it where needed.
func (b *Broker) measureSingly(ctx context.Context, versions []string) (preflight.Profile, error) {
	ended := func(t preflight.Trial) (harm string) {
		if b.Gone() {
			return "the broker is gone"
		}
		fault, exchange := b.ailment(ctx), hazard.Record(t.ID, t.Trace)
		if fault == nil {
			b.Hazards.Survived(exchange)
			return ""
		}
		in := Incident(fault)
		in.Phase, in.Checks = reports.Profiling, []string{t.ID}
		if t.Trace != nil {
			Attach(&in, record.Check{ID: t.ID}, t.Trace)
			evidence.Of(&b.Target).Add(evidence.New(t.ID, t.Trace, nil))
		}
		Learn(&b.Hazards, &in, exchange)
		if first := &b.Incidents[0]; first.Site == "" && first.Kind == in.Kind {
			first.Site = in.Site // this trial explains the stall of the first measurement
		}
		b.revive(ctx, in)
		return Deed(in.Kind) + " in this trial"
	}
	return preflight.Observe(ctx, b.Target, versions, preflight.Observer{Ended: ended, Singly: true})
}

// Attach gives an incident the trace of the check that has caused it.
func Attach(in *reports.Incident, check record.Check, trace *wire.Trace) {
	record.In(in).Attempts = []record.Attempt{{Check: check, Trace: record.Events(trace)}}
}

// describe says in one line what has happened in an incident of Measure.
func describe(in reports.Incident) string {
	when := "during the profile"
	switch {
	case in.Phase != reports.Profiling:
		when = "while it was starting"
	case len(in.Checks) == 1:
		when = "in the trial " + in.Checks[0]
	case len(in.Checks) > 1:
		when = fmt.Sprintf("in one of %d trials of the profile", len(in.Checks))
	}
	return fmt.Sprintf("%s %s (%s)", Deed(in.Kind), when, in.Observed)
}

// trialLog collects trials that run at the same time. It ends them once the broker has stopped serving,
// because each further trial would only wait for its timeouts.
type trialLog struct {
	examine func(wire.Version) *control.Fault

	mu        waitlock.Mutex
	exchanges []hazard.Exchange
	failed    []string
	harm      string
}

func (l *trialLog) add(t preflight.Trial) (harm string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e := hazard.Record(t.ID, t.Trace)
	l.exchanges = append(l.exchanges, e)
	switch {
	case t.Worked:
		return ""
	case !e.Answered.IsZero():
		l.failed = append(l.failed, t.ID)
	case l.harm == "" && t.ShutOut:
		if fault := l.examine(t.Version); fault != nil {
			l.harm = Deed(Incident(fault).Kind)
		}
	}
	return l.harm
}

// unfinished returns the trials that the broker began to serve, and that did not succeed.
func (l *trialLog) unfinished() []string {
	return slices.Compact(slices.Sorted(slices.Values(l.failed)))
}
