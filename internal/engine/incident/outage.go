package incident

import (
	"context"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
)

// Outage is a failed control round trip, and what has become of the broker.
type Outage struct {
	Fault  *supervisor.Fault
	Course Course
	// Void are the attempts since the last good round trip.
	Void []Suspect

	at          time.Time
	interrupted bool // the broker has also closed an idle connection
}

// Course is how an outage went on when the run had closed its connections.
type Course int

// The courses of an outage.
const (
	Unknown   Course = iota // the run has ended first
	Recovered               // the broker serves again, and is not known to have died
	Restarted               // it has died, and something else has started it again
	Banned                  // it goes on refusing clients
	Lasting                 // it is dead, stalled or routes no messages
)

// Examine follows a failed control round trip. The run has closed its connections.
func (v *Investigator) Examine(ctx context.Context, first *supervisor.Fault, void []Suspect) *Outage {
	o := &Outage{Fault: first, Void: void, at: time.Now()}
	watched := v.Broker.Watching()
	lasting, meanwhile := v.Broker.Settle(ctx, v.Patience(), v.Target.Timeout)
	o.interrupted = meanwhile != nil
	if o.interrupted && meanwhile.Certain {
		o.Fault = meanwhile
	}
	if onlyRefused := first.State == supervisor.Dead && !first.Certain && watched && !o.interrupted; onlyRefused {
		o.Fault = &supervisor.Fault{State: supervisor.Refusing, Seen: first.Seen} // the idle client is still connected
	}
	switch {
	case ctx.Err() != nil:
		return v.Unexamined(o.Fault, void)
	case lasting == nil && o.Fault.Certain:
		o.Course = Restarted
	case lasting == nil:
		o.Course = Recovered
	case o.Fault.Certain:
		o.Course = Lasting
	case lasting.State == supervisor.Refusing:
		o.Fault = lasting
		o.Course = Banned
	default:
		o.Fault = lasting
		o.Course = Lasting
	}
	return o
}

// Unexamined is Examine for a run that has ended. Only a certain death counts against the broker then.
func (v *Investigator) Unexamined(fault *supervisor.Fault, void []Suspect) *Outage {
	o := &Outage{Fault: fault, Void: void, at: time.Now()}
	if fault.Certain && !v.down {
		o.Course = Lasting
	}
	return o
}

// Failed tells whether the outage is a fault of the broker even if it never recurs.
func (o *Outage) Failed() bool { return o.Course == Lasting || o.Course == Restarted }

// obstacle says why the attempts of the outage are void.
func (o *Outage) obstacle() (record.Obstacle, string) {
	switch {
	case o.Course == Restarted:
		return record.BrokerRestarted, "the broker died while this check ran, and something else restarted it"
	case o.Course == Lasting && kindOf(o.Fault) == reports.Died:
		return record.BrokerDied, "the broker died while this check ran"
	case o.Fault.State == supervisor.Dead, o.interrupted:
		return record.BrokerRestarted, "the broker may have been restarted while this check ran"
	case o.Fault.Full():
		return record.BrokerFull, "the broker rejected new clients while this check ran"
	}
	return record.BrokerSlow, "the broker served no new client for a time while this check ran"
}
