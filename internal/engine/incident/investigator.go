// Package incident examines the outages of the broker in a run of the suite. It records each outage, decides
// whether that is a fault of the broker, and searches for the check that causes it.
package incident

import (
	"context"
	"errors"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// Why the broker ends a run.
const (
	StopNoRestart  = "the broker could not be restarted" // package reports knows these words
	StopGone       = "the broker is gone"
	StopNotRouting = "the broker has stopped routing messages"
	StopRefusing   = "the broker refuses every client"
	StopUnsteady   = "the broker stops serving again and again"
)

// Investigator follows one broker from the profile to the end of the run. It is for one goroutine at a time.
type Investigator struct {
	Broker *supervisor.Broker
	Target probe.Target
	// OnlyFeatures is that of preflight.Observer.
	OnlyFeatures []probe.Feature
	// Idle is how long a control round trip takes on the idle broker.
	Idle time.Duration
	// Say passes on a remark for the user.
	Say func(format string, args ...any)
	// Status, if set, says what a long search is doing.
	Status func(format string, args ...any)
	// Hazards is what is known about input that crashes the broker.
	Hazards hazard.Learner
	Log

	recent        recent
	down          bool // a restart has failed
	interruptions int
}

// CanRestart tells whether the run may restart the broker.
func (v *Investigator) CanRestart() bool { return v.Broker.CanRestart() && !v.Target.Rules.Safe }

func (v *Investigator) status(format string, args ...any) {
	if v.Status != nil {
		v.Status(format, args...)
	}
}

// Patience is how long a control round trip may take on a broker that is slow for a moment, or under load.
func (v *Investigator) Patience() time.Duration { return 5*max(v.Target.Timeout, time.Second) + v.Idle }

// restart restarts the broker, and records a failed start with the checks that have asked for the restart.
// After a *supervisor.Setback the broker serves all the same.
func (v *Investigator) restart(ctx context.Context, kill bool, askedBy ...string) error {
	v.recent = recent{}
	v.ongoing = false
	err := v.Broker.Renew(ctx, kill, v.Say)
	var setback *supervisor.Setback
	v.down = err != nil && !errors.As(err, &setback)
	if setback == nil || setback.Fault == nil {
		return err
	}
	in := v.open(setback.Fault, named(askedBy...))
	in.Restarted = true
	in.Phase = reports.Starting
	if setback.LostFiles {
		in.Phase = reports.Restoring
		in.Site = "files"
	}
	return err
}

// mostInterruptions shows that a broker closes idle connections as a habit, so that a close tells nothing.
const mostInterruptions = 4

// Interrupted records a fault with the state supervisor.Interrupted.
func (v *Investigator) Interrupted(fault *supervisor.Fault, checks []string) {
	v.Excuse(fault, checks, record.UnprovedRestart)
	v.interruptions++
	if v.interruptions == 1 {
		v.Say("the broker may have been restarted (%s)", fault.Seen)
	}
	if v.interruptions == mostInterruptions {
		v.Broker.StopWatching()
	}
}

// lookAlone tests the broker while no check runs. It returns a death or a stall, and records any lesser fault.
func (v *Investigator) lookAlone(ctx context.Context) *supervisor.Fault {
	fault := v.Broker.Look(ctx, v.Patience())
	switch {
	case ctx.Err() != nil:
		return nil
	case fault == nil:
	case fault.State == supervisor.Interrupted:
		v.Interrupted(fault, nil)
	case fault.Full():
		v.Rejected(fault, nil)
	default:
		return fault
	}
	return v.Broker.Death()
}
