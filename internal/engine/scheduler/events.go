package scheduler

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/child"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/internal/verdict/evidence"
	"github.com/mqttcheck/mqttcheck/internal/verdict/profile"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// handle takes in what a child sent.
func (c *coordinator) handle(ev event) {
	w := ev.w
	w.heard = time.Now()
	switch {
	case ev.exited:
		c.exited(w, ev.err)
	case ev.line.Attempt != nil:
		evidence.Of(&c.Target).Add(ev.line.Evidence...)
		c.reported(w, w.checkOf(ev.line.End), *ev.line.Attempt, ev.line.Exchanges)
	case ev.line.Start != "":
		if w.stopped.IsZero() { // else it is left out
			w.current = w.checkOf(ev.line.Start)
		}
	case ev.line.Gave != 0:
		if ev.line.Gave == w.shard {
			c.takeBack(w, w.current)
		}
	case ev.line.Restart:
		w.Send(child.Order{Answer: c.restart(w, ev.line.Kill)})
		w.heard = time.Now() // a restart may have taken minutes
	case ev.line.Fault != "":
		w.cause = ev.line.Fault
	}
	if ev.line.Done {
		c.permits.collect(w, ev.line.Permits)
		if w.asked && c.proceeds() {
			c.takeBack(w, "")
		}
		c.release(w, "the process ended without running it")
	}
}

// restart restarts the broker for a check, which runs alone. The restart must not hide an outage.
func (c *coordinator) restart(w *worker, kill bool) *child.Answer {
	c.claim()
	if c.watch.looking {
		c.looked(<-c.watch.trips)
	}
	if c.proceeds() {
		c.watch.fault = c.Investigator.Broker.Death()
	}
	if !c.proceeds() {
		c.workers.interruptAll()
		return &child.Answer{Error: "the checks are being stopped"}
	}
	if err := c.restartFor(c.ledger.checks[w.current].ID, kill); err != nil {
		return &child.Answer{Error: err.Error()}
	}
	return &child.Answer{}
}

// reported takes in the report of a check, which counts only after a control round trip.
func (c *coordinator) reported(w *worker, name string, r record.Attempt, exchanges []hazard.Exchange) {
	if !w.pending[name] {
		return
	}
	began := time.Now().Add(-r.Duration)
	c.ledger.recorded.Leftovers = append(c.ledger.recorded.Leftovers, r.Leftovers...)
	r.Leftovers = nil
	for _, o := range r.Outcomes {
		if feature, awaited := strings.CutPrefix(o.Cause, profile.AwaitsFeature); awaited {
			c.awaited = append(c.awaited, probe.Feature(feature))
		}
	}
	if w.scenario != "" {
		r = c.ledger.scenarioReport(c.ledger.checks[name], r)
	}
	c.ledger.recorded.Received++
	r.Number = c.ledger.recorded.Received
	delete(w.pending, name)
	w.current = ""
	if r.Played.Unplayed > 0 && w.plays > 0 && time.Since(w.began) >= w.plays {
		c.timetable.omitted = true
	}
	c.queues.took(w.kind, r.Duration)
	a := attemptOf(c.ledger.checks[name], r)
	a.kind = w.kind
	a.unseen = w.unseen
	a.began = began
	a.exchanges = exchanges
	a.dealt = w.began
	a.shared = c.shared.After(a.began)
	switch cut := r.Interrupted; {
	case c.stop != "" && c.watch.fault != nil: // the outage is the true obstacle
		c.watch.held = append(c.watch.held, a)
	case c.stoppedOnRequest() && cut:
		c.ledger.setAside(a, record.RunEnded, c.stop)
	case c.stop != "" && cut:
		c.ledger.giveUp(a, record.RunEnded, c.stop)
	case w.cause != "" && cut:
		c.ledger.giveUp(a, record.ChildFailed, w.cause)
	default:
		if a.facts.Waits.TurnedAway && c.proceeds() && (a.shared || !c.capacity.crowded) {
			c.capacity.throttle(a.began)
		}
		c.watch.held = append(c.watch.held, a)
	}
}

// release ends the batch of a worker. What it has not reported is run again,
// one by one, and what ends its child then as well is an error.
func (c *coordinator) release(w *worker, how string) {
	if !w.busy {
		return
	}
	w.busy = false
	c.queues.running[w.kind]--
	for _, name := range slices.Sorted(maps.Keys(w.pending)) {
		a := unreported(c.ledger.checks[name])
		a.kind = w.kind
		a.began = w.began
		switch {
		case c.stop != "" && name == w.current:
			c.ledger.setAside(a, record.RunEnded, c.stop)
		case c.stop != "": // accounted for at the end
		case w.cause != "" && name == w.current:
			c.ledger.giveUp(a, record.ChildFailed, w.cause)
		case c.watch.fault != nil && name == w.current:
			c.watch.held = append(c.watch.held, a)
		case c.watch.fault != nil:
			c.requeue(a)
		case c.died[name]:
			c.ledger.giveUp(a, record.ChildFailed, how)
		default:
			if name == w.current {
				c.ledger.setAside(a, record.ChildFailed, how)
			}
			c.died[name] = true
			if a.kind.ordinary() {
				a.kind = lone
			}
			c.requeue(a)
		}
	}
	w.pending = nil
	w.current = ""
}

// requeue has a check whose run does not count run again, before the others of its kind.
func (c *coordinator) requeue(a attempt) { c.queues.first(a.kind, a.Check) }

// takeBack puts what a worker has not begun into the queue again, all but the check
// that it may be running.
func (c *coordinator) takeBack(w *worker, running string) {
	if c.stop != "" || w.cause != "" {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(w.pending)) {
		if name != running {
			c.queues.again(w.kind, c.ledger.checks[name])
			delete(w.pending, name)
		}
	}
}

// exited takes in that a child has ended.
func (c *coordinator) exited(w *worker, err error) {
	how := "the check ended its process"
	if err != nil {
		how += ": " + err.Error()
	}
	if log := w.Stderr(); log != "" {
		how += "\n" + log
	}
	c.release(w, how)
	if w.permits != (permit.Size{}) {
		c.Target.Permits.Reclaim(w.permits)
	}
	delete(c.workers, w)
}
