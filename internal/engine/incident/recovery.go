package incident

import (
	"context"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
)

// Scheduler runs the checks, and records their attempts.
type Scheduler interface {
	// SetAside records an attempt that gives its check no verdict.
	SetAside(s Suspect, obstacle record.Obstacle, why string)
	// GiveUp records an attempt as the last of its check.
	GiveUp(s Suspect, obstacle record.Obstacle, why string)
	// Doubt records that the broker has failed because of a check, if the check has its verdict already.
	Doubt(s Suspect, why string)
	// Requeue has checks run again. Above Together, each check is also isolated more than it was.
	Requeue(list []Suspect, least Isolation)
	// Try runs only these checks, and then watches the broker for a time. It returns nil if there is no outage.
	// With forVerdict the attempts count like any other.
	Try(ctx context.Context, list []Suspect, watch time.Duration, forVerdict bool) *Outage
	// Verdicts is the number of checks that have a verdict.
	Verdicts() int
	// End ends the run early. Ended returns the first reason for that, or "".
	End(why string)
	Ended() string
}

// Isolation is how far a check is kept from the others.
type Isolation int

// The levels of isolation.
const (
	Together  Isolation = iota
	Suspected           // it runs as before, because the load may have caused the outage
	Apart               // it runs among the last checks
	Solitary            // it runs strictly alone
)

// mostOutages ends a run on a broker that fails whatever runs. If the broker can be restarted,
// only the outages since the last verdict count.
const mostOutages = 64

// Recovery gets a run going again after each outage during the checks.
type Recovery struct {
	*Investigator
	run Scheduler

	strikes   int            // outages that count towards mostOutages
	verdicts  int            // at the last outage
	brief     int            // outages that have ended by themselves
	wearsOut  bool           // a restart has cured an outage that kept recurring
	fruitless map[string]int // searches in a row that found no culprit, by kind and site
	culprits  map[string]int // fatal exchanges, by the name of their check
}

// NewRecovery returns the recovery for the checks of a scheduler.
func NewRecovery(v *Investigator, run Scheduler) *Recovery {
	return &Recovery{Investigator: v, run: run, fruitless: map[string]int{}, culprits: map[string]int{}}
}

// Resolve records an outage and its void attempts. It leaves a broker that serves, or ends the run.
func (r *Recovery) Resolve(ctx context.Context, o *Outage) {
	if r.CanRestart() && r.run.Verdicts() > r.verdicts {
		r.strikes = 0
	}
	r.verdicts = r.run.Verdicts()
	r.strikes++
	switch {
	case o.Failed():
		r.failed(ctx, o)
	case o.Course == Banned:
		r.banned(ctx, o)
	case o.Course == Recovered && o.recursAlone() && !o.Fault.Full():
		r.recurred(ctx, o)
	default:
		r.passed(ctx, o)
	}
	if r.strikes > mostOutages {
		r.run.End(StopUnsteady)
	}
}

// recursAlone tells whether the outage is at least the second of a check, which now had the broker to itself.
func (o *Outage) recursAlone() bool { return len(o.Void) == 1 && o.Void[0].Isolated }

// passed deals with an outage that the load or a limit may explain.
func (r *Recovery) passed(ctx context.Context, o *Outage) {
	r.excuse(o)
	r.brief++
	if r.wearsOut || r.brief > mostOutages {
		r.revive(ctx)
	}
	r.runAgain(o, Suspected)
}

// banned deals with a broker that goes on refusing clients. A limit or a ban is no incident.
func (r *Recovery) banned(ctx context.Context, o *Outage) {
	r.excuse(o)
	r.Say("%s (%s): raise its limits on connections, or lift its ban of this client", StopRefusing, o.Fault.Seen)
	revived := r.revive(ctx)
	if revived {
		r.Say("the broker was restarted")
	} else {
		r.run.End(StopRefusing)
	}
	r.runAgain(o, Apart)
}

// recurred deals with a brief outage that the load cannot explain.
func (r *Recovery) recurred(ctx context.Context, o *Outage) {
	in := r.openOutage(o)
	r.withdrawExcuses(o.Void[0].Facts.ID, in)
	revived := r.revive(ctx)
	if revived {
		r.tryOnFreshBroker(ctx, in, o)
		return
	}
	r.blame(in)
	r.convict(in, o.Void[0])
}

// failed deals with a broker that has died, or does not serve although it is left alone.
func (r *Recovery) failed(ctx context.Context, o *Outage) {
	in := r.openOutage(o)
	in.suspects = r.recent.suspects(o)
	ranAlone := len(o.Void) == 1 && o.Void[0].Last && !o.Void[0].Shared
	in.Likely = ranAlone || len(in.suspects) > 0 && in.suspects[0].killsLate()
	switch {
	case r.CanRestart():
		r.Say("%s (%s)", in.deed(), in.Observed)
		in.Restarted = r.revive(ctx)
		if in.Restarted {
			r.Say("the broker was restarted")
			r.search(ctx, in, o)
			return
		}
	case o.Course == Restarted:
		r.Say("%s (%s), and something else has restarted it", in.deed(), in.Observed)
		r.recent = recent{}
		if !o.recursAlone() || len(in.suspects) > 1 {
			r.runAgain(o, Suspected)
			return
		}
	}
	if len(in.suspects) == 1 {
		r.blame(in)
	}
	if !in.Restarted && r.run.Ended() == "" {
		in.EndedRun = true
		if in.Kind == reports.StoppedRouting {
			r.run.End(StopNotRouting)
		} else {
			r.end(StopGone, o.Fault.Seen)
		}
	}
	if len(in.suspects) == 1 && len(o.Void) == 1 {
		r.convict(in, o.Void[0])
		return
	}
	r.runAgain(o, Together)
}

// openOutage records an outage as an incident. A broker that routes again by itself has only stalled.
func (r *Recovery) openOutage(o *Outage) *incident {
	fault := *o.Fault
	if o.Course == Recovered && fault.State == supervisor.NotRouting {
		fault.State = supervisor.Stalled
	}
	in := r.open(&fault, o.Void)
	in.at = o.at
	in.Restarted = o.Course != Lasting && in.Kind == reports.Died
	return in
}

// setAside records the void attempts of an outage.
func (r *Recovery) setAside(o *Outage) {
	obstacle, why := o.obstacle()
	for _, s := range o.Void {
		r.run.SetAside(s, obstacle, why)
	}
}

// runAgain records the void attempts of an outage, and queues their checks. It gives up a check for which the
// broker lacks the capacity even alone.
func (r *Recovery) runAgain(o *Outage, least Isolation) {
	if o.Fault.Full() && !o.Failed() && o.recursAlone() {
		obstacle, why := o.obstacle()
		r.run.GiveUp(o.Void[0], obstacle, why)
		return
	}
	r.setAside(o)
	r.run.Requeue(o.Void, least)
}

// revive restarts the broker if that is possible, and tells whether the run goes on with a fresh broker.
func (r *Recovery) revive(ctx context.Context) bool {
	if !r.CanRestart() || r.run.Ended() != "" {
		return false
	}
	err := r.restart(ctx, true)
	if r.down {
		r.end(StopGone, "it did not start again: "+err.Error())
	}
	return r.run.Ended() == ""
}

// RestartFor restarts the broker for a check that asks for it, and ends the run if the broker does not come back.
func (r *Recovery) RestartFor(ctx context.Context, check string, kill bool) error {
	err := r.restart(ctx, kill, check)
	if r.down {
		r.end(StopNoRestart, err.Error())
	}
	return err
}

func (r *Recovery) end(why, cause string) {
	if r.run.Ended() == "" {
		r.Say("%s: %s", why, cause)
		r.run.End(why)
	}
}
