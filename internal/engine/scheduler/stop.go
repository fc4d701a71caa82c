package scheduler

import (
	"cmp"
	"fmt"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/child"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// Why a run ends before its checks do. Package incident has further reasons.
const (
	StopTimeUp      = "the time of --max-time was up"
	StopFailFast    = "--fail-fast stopped it at the first failure"
	StopInterrupted = "interrupted"
)

// specLimit is how long one check may go without a sign of life before its
// child is ended: more than any check takes that only waits for the broker.
const specLimit = 90 * time.Second

// slowLimit is specLimit for checks that are labelled slow.
const slowLimit = 15 * time.Minute

// cleanUpLimit is how long a child that is being stopped may go without a report before it is killed.
const cleanUpLimit = 10 * time.Second

// supervise takes batches back that take too long, and ends children that give
// no sign of life.
func (c *coordinator) supervise(now time.Time) {
	for w := range c.workers {
		if !w.stopped.IsZero() && min(now.Sub(w.stopped), now.Sub(w.heard)) > cleanUpLimit {
			w.Kill()
		}
	}
	for b := range c.workers.batches() {
		switch limit := c.limitOf(b); {
		case !b.worker.stopped.IsZero():
		case !b.asked && b.kind == plain && len(b.pending) > 1 && c.tooLong(b, now):
			b.asked = true
			b.worker.Send(child.Order{GiveBack: b.shard})
		case min(now.Sub(b.heard), now.Sub(c.capacity.lacked)) > limit:
			b.cause = fmt.Sprintf("the check gave no sign of life for %s", limit)
			b.worker.stop()
		}
	}
	if c.Investigator.Broker.AwaitsPorts() {
		c.capacity.lacksPorts()
		if c.stop != "" {
			c.watch.abandon()
		}
	}
}

// limitOf is how long a batch may go without a sign of life.
func (c *coordinator) limitOf(b *batch) time.Duration {
	if c.ledger.checks[b.current].Slow {
		return slowLimit
	}
	limit := cmp.Or(c.limit, specLimit) + b.plays
	if c.Target.Permits != nil || c.Target.ReconnectGap > 0 { // it also waits to connect, and so does its clean-up
		limit *= 3
	}
	return limit
}

// tooLong tells whether others should have what a worker has not begun of its batch:
// it takes longer than planned, and the run may know more by now of what it has not
// seen, or it waits while others have nothing to do.
func (c *coordinator) tooLong(b *batch, now time.Time) bool {
	if c.virtual() { // there are no others
		return false
	}
	return now.Sub(b.began) > 3*batchAim+10*c.Investigator.Idle || b.current != "" && c.queues.idle() && now.Sub(b.heard) > silentAfter
}

// end makes the run end early: nothing more is dispatched, and the children
// clean up.
func (c *coordinator) end(why string) {
	if c.stop != "" {
		return
	}
	c.stop = why
	c.workers.stopAll()
}

// leaveTime ends the checks when only the reserve is left. An outage is resolved first, so that it gets its culprit.
func (c *coordinator) leaveTime(now time.Time) {
	if c.Reserve == nil {
		return
	}
	c.timetable.reserve(c.Reserve())
	if c.proceeds() && now.After(c.timetable.deadline) {
		c.end(StopTimeUp)
	}
}

// closeAll returns when every child has ended, and with it every connection of the run.
func (c *coordinator) closeAll() {
	c.workers.stopAll()
	for len(c.workers) > 0 || c.watch.looking {
		c.wait()
	}
}

// account records why checks have not had the attempts that they needed. A run that was
// stopped on request leaves out the checks that have not run.
func (c *coordinator) account() {
	if c.stop == "" && c.timetable.omitted {
		c.stop = StopTimeUp
	}
	c.repeats.settleEarly()
	for _, a := range c.watch.void() {
		c.ledger.setAside(a, record.RunEnded, c.stop)
	}
	for name, ch := range c.ledger.checks {
		_, ran := c.ledger.results[name]
		if ran && len(c.ledger.log.Open(ch.ID)) > 0 || !ran && c.stop != "" && !c.stoppedOnRequest() {
			c.ledger.giveUp(unreported(ch), record.RunEnded, cmp.Or(c.stop, "it has had its second run"))
		}
	}
}

func (c *coordinator) stoppedOnRequest() bool {
	return c.stop == StopInterrupted || c.stop == StopFailFast
}

// reportInterim passes on what the run has found so far, and ends the run under --fail-fast.
func (c *coordinator) reportInterim(now time.Time) {
	if c.stop != "" {
		return
	}
	failed := c.ledger.announce(now, c.turns.quiet(now))
	if failed && c.FailFast {
		c.end(StopFailFast)
	}
}
