package incident

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/waitlock"
	"github.com/mqttcheck/mqttcheck/internal/engine/control"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/verdict/evidence"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// Measure runs the preflight and returns its error. If the broker does not survive the preflight but
// is restarted, Measure measures again, one trial at a time.
func (v *Investigator) Measure(ctx context.Context, versions []string) (p preflight.Profile, err error) {
	defer v.Broker.StopWatching()
	defer func(first time.Time) { v.first = first }(v.first) // the incidents of the profile do not count
	var trials *trialLog
	var fault *supervisor.Fault
	ask := func() error {
		trials = &trialLog{v: v}
		ended := func(t preflight.Trial) string {
			if t.Worked { // before that, the address may be no broker, which gets only an error
				v.status("measuring the profile")
			}
			return trials.add(ctx, t)
		}
		p, err = preflight.Observe(ctx, v.Target, versions, preflight.Observer{Ended: ended, OnlyFeatures: v.OnlyFeatures})
		v.Broker.Control = control.Connecting(v.Target, p.Offered).RoundTrip
		fault = v.lookAlone(ctx)
		if fault == nil && trials.fault != nil && trials.fault.Certain {
			fault = trials.fault
		}
		if fault != nil {
			return nil // waiting does not help
		}
		if trials.fault != nil {
			v.Excuse(trials.fault, trials.unfinished(), record.BriefOutage)
		}
		if trials.fault != nil || v.interruptions > 0 { // trials were left out, or may have met a restart
			v.Broker.StopWatching()
			p, err = preflight.Observe(ctx, v.Target, versions, preflight.Observer{OnlyFeatures: v.OnlyFeatures})
		}
		return err
	}
	if v.Broker.Process != nil {
		_ = v.Broker.AwaitLoaded(ctx, ask) // err has the result
	} else {
		_ = ask()
	}
	if fault == nil {
		v.Hazards.Survived(trials.exchanges...)
		return p, err
	}
	first := v.open(fault, named(trials.unfinished()...))
	v.reviveInProfile(ctx, first)
	if first.Restarted {
		v.Say("measuring the profile again, one trial at a time")
		ended := func(t preflight.Trial) string { return v.afterSingleTrial(ctx, t, first) }
		p, err = preflight.Observe(ctx, v.Target, versions, preflight.Observer{Ended: ended, Singly: true, OnlyFeatures: v.OnlyFeatures})
	}
	if err != nil && ctx.Err() == nil { // the diagnosis of the preflight assumes a broker that runs
		err = errors.New(describe(v.incidents[len(v.incidents)-1]))
	}
	return p, err
}

// reviveInProfile restarts the broker after an incident, or waits for something else to restart it.
func (v *Investigator) reviveInProfile(ctx context.Context, in *incident) {
	in.Phase = reports.Profiling
	v.Say("%s", describe(in))
	if v.CanRestart() {
		err := v.restart(ctx, true)
		in.Restarted = !v.down
		if v.down && ctx.Err() == nil {
			v.Say("the broker did not start again: %v", err)
		}
	} else if in.Kind == reports.Died && !v.Broker.Exited() {
		lasting, _ := v.Broker.Settle(ctx, v.Patience(), v.Target.Timeout)
		in.Restarted = lasting == nil
	}
	in.EndedRun = !in.Restarted
}

// afterSingleTrial tests the broker, and restarts it where needed. The first incident is that of the
// first measurement, whose trials ran at the same time.
func (v *Investigator) afterSingleTrial(ctx context.Context, t preflight.Trial, first *incident) (harm string) {
	if v.Gone() {
		return StopGone
	}
	exchange := hazard.Record(t.ID, t.Trace)
	fault := v.lookAlone(ctx)
	if fault == nil {
		v.Hazards.Survived(exchange)
		return ""
	}
	in := v.open(fault, named(t.ID))
	if t.Trace != nil {
		in.attach(record.Check{ID: t.ID}, t.Trace)
		evidence.Of(&v.Target).Add(evidence.New(t.ID, t.Trace, nil))
	}
	in.setFatalPacket(exchange.FirstUnanswered())
	in.learn(&v.Hazards, exchange)
	if first.input == "" && first.resembles(in) {
		first.input = in.input // this trial explains it
	}
	v.reviveInProfile(ctx, in)
	return in.deed() + " in this trial"
}

// describe says in one line what has happened in an incident of Measure.
func describe(in *incident) string {
	when := "during the profile"
	switch {
	case in.Phase != reports.Profiling:
		when = "while it was starting"
	case len(in.suspects) == 1:
		when = "in the trial " + in.suspects[0].Name
	case len(in.suspects) > 1:
		when = fmt.Sprintf("in one of %d trials of the profile", len(in.suspects))
	}
	return fmt.Sprintf("%s %s (%s)", in.deed(), when, in.Observed)
}

// trialLog collects trials that run at the same time. It ends them once the broker has stopped serving,
// because each further trial would only wait for its timeouts.
type trialLog struct {
	v *Investigator

	mu        waitlock.Mutex
	exchanges []hazard.Exchange
	failed    []string
	fault     *supervisor.Fault
	decided   bool // whether the broker is watched
}

func (l *trialLog) add(ctx context.Context, t preflight.Trial) (harm string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	broker := l.v.Broker
	connecting := control.Connecting(l.v.Target, map[string]bool{probe.Prefix(t.Version): true})
	if t.TurnedAway {
		broker.MakeRoom()
	} else if t.Worked && !l.decided { // the login and the version are now known to work
		broker.Watch(ctx, connecting.Connectors())
	}
	l.decided = l.decided || t.TurnedAway || t.Worked

	e := hazard.Record(t.ID, t.Trace)
	l.exchanges = append(l.exchanges, e)
	switch {
	case t.Worked:
		return ""
	case !e.Answered.IsZero():
		l.failed = append(l.failed, t.ID)
	case l.fault == nil && t.ShutOut:
		broker.Control = connecting.RoundTrip
		l.fault = l.v.lookAlone(ctx)
	}
	if l.fault == nil {
		return ""
	}
	return newIncident(l.fault, nil).deed()
}

// unfinished returns the trials that the broker began to serve, and that did not succeed.
func (l *trialLog) unfinished() []string {
	return slices.Compact(slices.Sorted(slices.Values(l.failed)))
}
