package shard

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/control"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
)

// incidents is what is known of the times that the broker stopped serving.
type incidents struct {
	list      []*incident
	faults    int       // control round trips that stopped the checks
	recent    []attempt // the last checks that have run since the broker started
	aftermath time.Time // until when the broker may yet die of one of them
	isolation map[string]isolation
	voided    map[string]bool // checks that a failed control round trip has left without a verdict
	hunting   bool            // checks run only to see whether the broker survives them
}

// incident is a broker that died, stalled or stopped routing.
type incident struct {
	kind      reports.IncidentKind
	observed  string
	at        time.Time
	suspects  []attempt // the most likely first; one, if the culprit is known
	restarted bool
	endedRun  bool
}

// isolation is how far a check is kept from the others, because it was running when the
// broker stopped serving.
type isolation int

const (
	suspected isolation = iota + 1 // it runs as before: the load may have been the cause
	apart                          // it runs among the last checks
	solitary                       // it runs strictly alone
)

const (
	// maxFaults ends a run on a broker that fails whatever runs.
	maxFaults = 64
	// suspectFor is how long after a check a death may still be its doing.
	suspectFor = 15 * time.Second
	// probePause is the first pause between two control round trips on the idle broker.
	probePause = 200 * time.Millisecond
	// fullFor is for how many timeouts a broker may turn clients away when the run has
	// none: it may limit their rate, or notice late that connections have ended.
	fullFor = 15
)

// ran notes a check that the broker has survived so far.
func (in *incidents) ran(a attempt) {
	if a.kind == last && a.verdict() != record.Skip || a.facts.Waits.Aftermath > 0 {
		in.recent = append(in.recent, a)
	}
	if until := a.began.Add(a.facts.Duration + a.facts.Waits.Aftermath); a.facts.Waits.Aftermath > 0 && until.After(in.aftermath) {
		in.aftermath = until
	}
}

// recover deals with a failed control round trip. No report since the last good one
// counts: those checks run again, further apart each time, until the culprit is alone.
func (c *coordinator) recover(ctx context.Context) {
	first, at := c.watch.fault, time.Now()
	c.closeAll()
	void, lasting := c.watch.void(), c.probe(ctx)
	if ctx.Err() != nil {
		c.end(c.whyInterrupted())
	}
	c.incidents.faults++
	switch {
	case c.stop != "":
	case lasting != nil && lasting.State == control.Refusing:
		c.refused(lasting, void)
	case lasting != nil:
		c.failed(lasting, at, void)
	case c.incidents.faults > maxFaults:
		c.end("the broker stops serving again and again")
	default:
		c.recovered(first, at, void)
	}
}

// probe makes control round trips while the run has no other connection, and returns the
// fault that lasts.
func (c *coordinator) probe(ctx context.Context) *control.Fault {
	// The pauses grow, since a refused CONNECT may count towards a limit too.
	for start, pause := time.Now(), probePause; ; pause = 2 * min(pause, max(c.Target.Timeout, probePause)) {
		fault := c.Control(ctx, c.patience())
		if fault == nil || pause > probePause && time.Since(start) >= c.grace(fault) {
			return fault
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return fault
		}
	}
}

// grace is how long a fault has to last on the idle broker.
func (c *coordinator) grace(fault *control.Fault) time.Duration {
	switch {
	case fault.Full():
		return fullFor * c.Target.Timeout
	case fault.State == control.Dead:
		return 0
	}
	return c.Target.Timeout
}

// recovered deals with a broker that serves again now that the run's connections are
// closed. That is an incident only when it recurs with one check alone.
func (c *coordinator) recovered(fault *control.Fault, at time.Time, void []attempt) {
	if len(void) != 1 || c.incidents.isolation[void[0].Name] < solitary || !c.incidents.voided[void[0].Name] {
		if len(void) > 1 {
			c.slowDown(min(len(void), c.scheduler.slots()))
		}
		c.isolate(void, suspected)
		return
	}
	if fault.Full() {
		c.giveUp(void[0], record.BrokerFull, noRoom)
		return
	}
	in := &incident{kind: reports.Stalled, observed: fault.Seen, at: at, suspects: void}
	if fault.State == control.Dead { // something else restarts it
		in.kind, in.restarted = reports.Died, true
	}
	c.record(in)
	c.convict(in, void[0])
}

// refused deals with a broker that goes on refusing clients. A limit or a ban is no incident.
func (c *coordinator) refused(fault *control.Fault, void []attempt) {
	c.Progress.Say("%s (%s): raise its limits on connections, or lift its ban of this client", StopRefusing, fault.Seen)
	if !c.resume(void) {
		c.end(StopRefusing)
		c.abandon(void)
	}
}

// resume restarts the broker if that is possible, and has the checks without a verdict run again.
func (c *coordinator) resume(void []attempt) bool {
	if c.Restart == nil || c.incidents.faults > maxFaults || c.restart(true, false) != nil {
		return false
	}
	c.Progress.Say("the broker was restarted")
	c.isolate(void, apart)
	return true
}

// abandon makes the checks inconclusive that the end of the run leaves without a verdict.
func (c *coordinator) abandon(void []attempt) {
	for _, a := range void {
		c.giveUp(a, record.RunEnded, c.stop)
	}
}

// failed deals with a broker that does not serve although it is left alone.
func (c *coordinator) failed(fault *control.Fault, at time.Time, void []attempt) {
	c.scheduler.room, c.capacity.crowded = c.capacity.lastRoom, c.capacity.lastCrowded
	in := &incident{kind: kindOf(fault), observed: fault.Seen, at: at}
	in.suspects = c.incidents.suspects(in, void)
	c.record(in)
	if len(in.suspects) == 1 && len(void) == 1 {
		c.convict(in, void[0])
		void = nil
	}
	if in.restarted = c.resume(void); in.restarted {
		return
	}
	in.endedRun = c.stop == "" // else the restart has
	if in.kind == reports.StoppedRouting {
		c.end(StopNotRouting)
	} else {
		c.gone(fault.Seen)
	}
	c.abandon(void)
}

func kindOf(fault *control.Fault) reports.IncidentKind {
	switch fault.State {
	case control.Stalled:
		return reports.Stalled
	case control.NotRouting:
		return reports.StoppedRouting
	}
	return reports.Died
}

// deeds say what the broker did.
var deeds = map[reports.IncidentKind]string{
	reports.Died:           "the broker died",
	reports.Stalled:        "the broker stopped answering its clients",
	reports.StoppedRouting: "the broker stopped routing messages",
}

// gone ends the run because the broker has died.
func (c *coordinator) gone(cause string) {
	if c.stop == "" {
		c.Progress.Say("%s: %s", StopGone, cause)
		c.end(StopGone)
	}
}

// ErrKilled is the error of Options.Restart for a broker that runs again, but may not have
// stopped in an orderly way as it was asked to.
var ErrKilled = errors.New("it took ten seconds or more to stop, and may have been killed")

// restart restarts the broker, and ends the run if it does not come back. A check asks for
// a planned restart.
func (c *coordinator) restart(kill, planned bool) error {
	c.watch.forget()
	c.incidents.recent, c.incidents.aftermath = nil, time.Time{}
	err := c.Restart(kill)
	switch {
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		c.end(c.whyInterrupted())
	case errors.Is(err, ErrKilled):
	case err != nil && planned && c.stop == "":
		c.Progress.Say("%s: %v", StopNoRestart, err)
		c.end(StopNoRestart)
	case err != nil:
		c.gone("it did not start again: " + err.Error())
	}
	return err
}

// isolate has checks run again, each further from the others than it was.
func (c *coordinator) isolate(void []attempt, least isolation) {
	for _, a := range slices.Backward(void) {
		c.incidents.voided[a.Name] = true
		level := max(c.incidents.isolation[a.Name]+1, least)
		if a.kind == last {
			level = solitary
		}
		if c.incidents.isolation[a.Name] = level; level >= apart {
			a.kind = last
		}
		c.requeue(a)
	}
}

// suspects returns who may have caused an incident, the most likely first: the checks
// without a verdict, and for a death, which may come late, those that ran shortly before.
func (in *incidents) suspects(of *incident, void []attempt) []attempt {
	// A check that got no packet probably began too late, unless it was the first such.
	list := slices.Clone(void)
	slices.SortStableFunc(list, func(a, b attempt) int {
		if len(a.facts.Waits.Seen) == 0 || len(b.facts.Waits.Seen) == 0 {
			return cmp.Or(cmp.Compare(len(b.facts.Waits.Seen), len(a.facts.Waits.Seen)), a.began.Compare(b.began))
		}
		return b.began.Compare(a.began)
	})
	if of.kind != reports.Died && len(void) > 0 {
		return list
	}
	recent := slices.DeleteFunc(slices.Clone(in.recent), func(a attempt) bool {
		return of.at.Sub(a.began) > suspectFor+a.facts.Duration
	})
	passed := func(a attempt) int {
		if a.verdict() == record.Pass {
			return 1
		}
		return 0
	}
	slices.SortFunc(recent, func(a, b attempt) int {
		if a.facts.Waits.Aftermath > 0 && b.facts.Waits.Aftermath > 0 {
			return a.began.Compare(b.began) // the first cause takes effect first
		}
		return cmp.Or(cmp.Compare(b.facts.Waits.Aftermath, a.facts.Waits.Aftermath), passed(a)-passed(b), b.began.Compare(a.began))
	})
	for _, a := range recent {
		if !among(list, a.Name) {
			list = append(list, a)
		}
	}
	return list
}

func among(list []attempt, name string) bool {
	return slices.ContainsFunc(list, func(a attempt) bool { return a.Name == name })
}

// record adds an incident. One whose culprit is known explains the earlier ones of which
// that was a suspect.
func (c *coordinator) record(in *incident) {
	if len(in.suspects) == 1 {
		c.incidents.list = slices.DeleteFunc(c.incidents.list, func(old *incident) bool {
			return old.kind == in.kind && among(old.suspects, in.suspects[0].Name)
		})
		if r := c.results[in.suspects[0].Name]; r != nil {
			a := r.attempt
			a.facts.Conditions = record.Conditions{Obstacle: record.LaterIncident, Why: deeds[in.kind] + " after this check"}
			c.enter(a)
		}
		c.Progress.Say("%s after the check %s (%s)", deeds[in.kind], in.suspects[0].ID, in.observed)
	} else if c.Restart != nil {
		c.Progress.Say("%s (%s)", deeds[in.kind], in.observed)
	}
	c.incidents.list = append(c.incidents.list, in)
}

// convict records that a check is the culprit of an incident.
func (c *coordinator) convict(in *incident, a attempt) {
	obstacle := record.BrokerStalled
	if in.kind == reports.Died {
		obstacle = record.BrokerDied
	}
	c.giveUp(a, obstacle, deeds[in.kind]+" while this check ran")
}

// report returns the incidents as a result has them.
func (in *incidents) report() []reports.Incident {
	var list []reports.Incident
	for _, i := range in.list {
		out := reports.Incident{Kind: i.kind, Observed: i.observed, Restarted: i.restarted, EndedRun: i.endedRun}
		for _, a := range i.suspects {
			out.Checks = append(out.Checks, a.ID)
		}
		list = append(list, out)
	}
	return list
}
