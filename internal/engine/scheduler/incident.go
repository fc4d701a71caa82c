package scheduler

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/control"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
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
	fruitless map[string]int  // searches in a row that found no culprit, by kind and site
	culprits  map[string]int  // fatal exchanges, by the name of their check
}

func newIncidents() incidents {
	return incidents{
		isolation: map[string]isolation{}, voided: map[string]bool{}, fruitless: map[string]int{}, culprits: map[string]int{},
	}
}

// incident is a broker that died, stalled or stopped routing.
type incident struct {
	reports.Incident // without its Checks
	at               time.Time
	suspects         []attempt // one, if the culprit is known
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
		c.failed(ctx, lasting, at, void)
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
	if fault.State == control.Dead {
		c.forgetRefusals()
	}
	if len(void) != 1 || c.incidents.isolation[void[0].Name] < solitary || !c.incidents.voided[void[0].Name] {
		if len(void) > 1 {
			c.slowDown(min(len(void), c.queues.slots()))
		}
		c.isolate(void, suspected)
		return
	}
	if fault.Full() {
		c.giveUp(void[0], record.BrokerFull, noRoom)
		return
	}
	in := &incident{Incident: reports.Incident{Kind: reports.Stalled, Observed: fault.Seen}, at: at, suspects: void}
	if fault.State == control.Dead { // something else restarts it
		in.Incident = supervisor.Incident(fault)
		in.Restarted = true
	}
	c.record(in)
	c.convict(in, void[0])
}

// refused deals with a broker that goes on refusing clients. A limit or a ban is no incident.
func (c *coordinator) refused(fault *control.Fault, void []attempt) {
	c.Progress.Say("%s (%s): raise its limits on connections, or lift its ban of this client", StopRefusing, fault.Seen)
	if !c.revive() {
		c.end(StopRefusing)
		c.abandon(void)
		return
	}
	c.Progress.Say("the broker was restarted")
	c.isolate(void, apart)
}

// revive restarts the broker if that is possible, and tells whether it serves again.
func (c *coordinator) revive() bool {
	if c.Restart == nil || c.incidents.faults > maxFaults || c.stop != "" {
		return false
	}
	_ = c.restart(true, false) // a failure ends the run
	return c.stop == ""
}

// abandon makes the checks inconclusive that the end of the run leaves without a verdict.
func (c *coordinator) abandon(void []attempt) {
	for _, a := range void {
		c.giveUp(a, record.RunEnded, c.stop)
	}
}

// failed deals with a broker that does not serve although it is left alone.
func (c *coordinator) failed(ctx context.Context, fault *control.Fault, at time.Time, void []attempt) {
	c.forgetRefusals()
	in := &incident{Incident: supervisor.Incident(fault), at: at}
	in.suspects = c.incidents.suspects(in, void)
	ranAlone := len(void) == 1 && void[0].kind == last && !void[0].shared
	in.Likely = ranAlone || len(in.suspects) > 0 && in.suspects[0].facts.Waits.Aftermath > 0
	c.incidents.list = append(c.incidents.list, in)
	if c.Restart != nil {
		c.Progress.Say("%s (%s)", supervisor.Deed(in.Kind), in.Observed)
	}
	found := false
	if in.Restarted = c.revive(); in.Restarted {
		c.Progress.Say("the broker was restarted")
		void, found = c.findCulprit(ctx, in, void)
	}
	if !found && len(in.suspects) == 1 {
		c.record(in)
		if len(void) == 1 {
			c.convictAlone(in, void[0])
			void = nil
		}
	}
	switch {
	case c.stop != "":
		c.abandon(void)
	case found && c.FailFast && in.Kind == reports.Died: // no baseline accepts a death
		c.end(StopFailFast)
	case found: // the others are cleared, and the fault does not count towards maxFaults
		c.incidents.faults--
		for _, a := range slices.Backward(void) {
			c.requeue(a)
		}
	case in.Restarted:
		c.isolate(void, apart)
	default:
		if in.EndedRun = true; in.Kind == reports.StoppedRouting {
			c.end(StopNotRouting)
		} else {
			c.gone(fault.Seen)
		}
		c.abandon(void)
	}
}

// convictAlone convicts the only suspect of an incident that no replay has repeated.
func (c *coordinator) convictAlone(in *incident, a attempt) {
	if c.convict(in, a); len(a.exchanges) == 1 {
		fatal := a.exchanges[0]
		fatal.ID = a.ID
		c.learn(in, fatal)
	}
}

// gone ends the run because the broker has died.
func (c *coordinator) gone(cause string) {
	if c.stop == "" {
		c.Progress.Say("%s: %s", StopGone, cause)
		c.end(StopGone)
	}
}

// restart restarts the broker, and ends the run if it does not come back. A check asks for
// a planned restart.
func (c *coordinator) restart(kill, planned bool) error {
	c.claim()
	c.watch.forget()
	c.incidents.recent, c.incidents.aftermath = nil, time.Time{}
	err := c.Restart(kill)
	var setback *supervisor.Setback
	switch {
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		c.end(c.whyInterrupted())
	case errors.As(err, &setback):
		if setback.Incident != nil {
			c.recordFailedStart(*setback.Incident)
		}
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

// suspects returns who may have caused an incident, in the order of the search: the checks
// without a verdict, and for a death, which may come late, those that ran shortly before.
func (in *incidents) suspects(of *incident, void []attempt) []attempt {
	// A check that got no packet probably began too late, unless it was the first such.
	list := slices.Clone(void)
	for i := range list {
		list[i].exchanges = nil // the incident outlasts them
	}
	slices.SortStableFunc(list, func(a, b attempt) int {
		if len(a.facts.Waits.Seen) == 0 || len(b.facts.Waits.Seen) == 0 {
			return cmp.Or(cmp.Compare(len(b.facts.Waits.Seen), len(a.facts.Waits.Seen)), a.began.Compare(b.began))
		}
		return b.began.Compare(a.began)
	})
	if of.Kind != reports.Died && len(void) > 0 {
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

// record adds an incident whose culprit is known. It replaces the earlier incidents of the same kind and
// site in which the culprit was only a suspect.
func (c *coordinator) record(in *incident) {
	culprit := in.suspects[0]
	c.incidents.list = slices.DeleteFunc(c.incidents.list, func(old *incident) bool {
		proved := len(record.In(&old.Incident).Attempts) > 0
		return old.Kind == in.Kind && old.Site == in.Site && !proved && among(old.suspects, culprit.Name)
	})
	c.incidents.list = append(c.incidents.list, in)
	if r := c.results[culprit.Name]; r != nil {
		a := r.attempt
		a.facts.Conditions = record.Conditions{Obstacle: record.LaterIncident, Why: supervisor.Deed(in.Kind) + " after this check"}
		c.enter(a)
	}
	c.Progress.Say("%s after the check %s", supervisor.Deed(in.Kind), culprit.ID)
}

// recordFailedStart adds the incident of a restart, with the check that has asked for the restart.
func (c *coordinator) recordFailedStart(failure reports.Incident) {
	in := &incident{Incident: failure, at: time.Now()}
	for w := range c.workers {
		if ch := c.checks[w.current]; w.busy && ch.Serial {
			in.suspects = []attempt{unreported(ch)}
		}
	}
	c.incidents.list = append(c.incidents.list, in)
}

// convict records that a check is the culprit of an incident.
func (c *coordinator) convict(in *incident, a attempt) {
	obstacle := record.BrokerStalled
	if in.Kind == reports.Died {
		obstacle = record.BrokerDied
	}
	c.giveUp(a, obstacle, supervisor.Deed(in.Kind)+" while this check ran")
}

// report returns the incidents as a result has them.
func (in *incidents) report() []reports.Incident {
	var list []reports.Incident
	for _, i := range in.list {
		out := i.Incident
		for _, a := range i.suspects {
			out.Checks = append(out.Checks, a.ID)
		}
		list = append(list, out)
	}
	return list
}
