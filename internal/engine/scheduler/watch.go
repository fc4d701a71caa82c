package scheduler

import (
	"context"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// watch holds every report back until the broker has passed a control round trip that
// began after it: a broker that is dying fails checks, and passes those that expect a close.
type watch struct {
	held    []attempt
	results chan look

	looking bool // a round trip is under way
	began   time.Time
	waited  time.Duration // by all round trips for permits, when it began
	covers  int           // how many of the held attempts it is for
	cancel  context.CancelFunc
	ended   bool // no more are made

	full        bool              // the last one was turned away
	interrupted time.Time         // when a round trip last showed that the broker may have been restarted
	strained    time.Time         // when one was last slow or turned away
	fault       *supervisor.Fault // one has failed: the checks are being stopped
}

// look is how a control round trip went.
type look struct {
	fault *supervisor.Fault
	took  time.Duration
}

// lookPause is the time from one control round trip to the next while checks run.
const lookPause = 100 * time.Millisecond

// look begins a control round trip when one is due.
func (c *coordinator) look(now time.Time) {
	w, busy := &c.watch, c.queues.busy()
	due := len(w.held) > 0 || w.full
	switch {
	case w.looking || w.ended || w.fault != nil:
		return
	case busy > 0 && c.capacity.crowded && c.queues.slots() == 1: // it would take a check's place
		return
	case busy > 0:
		due = now.Sub(w.began) >= lookPause || !w.full && len(w.held) > 0 && w.held[len(w.held)-1].kind == last
	}
	if due {
		c.beginLook(now)
	}
}

func (c *coordinator) beginLook(now time.Time) {
	w, wait := &c.watch, c.Investigator.Patience()
	if c.queues.running[last] > 0 && !c.turns.loaded { // a stall ends with its check
		wait = max(c.Target.Timeout, time.Second)*3/2 + 2*c.Investigator.Idle
	}
	ctx, cancel := context.WithCancel(context.Background())
	w.looking, w.began, w.covers, w.cancel = true, now, len(w.held), cancel
	w.waited = c.ControlPermits.Waited()
	go func() {
		start, waited := time.Now(), c.ControlPermits.Waited()
		fault := c.Investigator.Broker.Look(ctx, wait)
		w.results <- look{fault, time.Since(start) - (c.ControlPermits.Waited() - waited)}
	}()
}

// linger goes on making control round trips until a time, or until one fails.
func (c *coordinator) linger(until time.Time) {
	for ; c.proceeds() && (time.Now().Before(until) || c.watch.looking); c.wait() {
		if now := time.Now(); !c.watch.looking && now.Sub(c.watch.began) >= lookPause {
			c.beginLook(now)
		}
	}
}

// looked takes in a control round trip.
func (c *coordinator) looked(l look) {
	w := &c.watch
	w.cancel()
	wasFull := w.full
	w.looking = false
	w.full = false
	if l.fault != nil && l.fault.State == supervisor.Interrupted {
		c.Investigator.Interrupted(l.fault, c.unconfirmed())
		c.claim()
		c.forgetRefusals()
		w.interrupted = time.Now()
		l.fault = nil
	}
	lag := l.took - c.Investigator.Idle
	bearable := c.Target.Timeout / 4
	if c.queues.running[second] > 0 { // they wait longer
		bearable *= 2
	}
	if l.fault != nil || lag > bearable {
		w.strained = time.Now()
	}
	switch {
	case l.fault == nil:
		c.confirmCapacity(w.began)
		if c.capacity.lastCrowded {
			c.Investigator.Broker.MakeRoom()
		}
		c.adapt(lag)
		passed := w.held[:w.covers]
		w.held = w.held[w.covers:]
		for _, a := range passed {
			a.strained = w.strained.After(a.began)
			c.Investigator.Survived(c.isolation.suspect(a))
			a.exchanges = nil
			c.accept(a)
		}
	case l.fault.State == supervisor.NotRouting && c.stop == "" && c.overheard(w.began):
		c.Investigator.Excuse(l.fault, c.unconfirmed(), record.MessageDiverted)
	case l.fault.Full() && c.stop == "" && c.shared.After(w.began):
		w.full = true
		c.throttle(w.began)
	case l.fault.Full() && c.stop == "" && c.queues.busy() > 0:
		w.full = true // it is asked again when the check has ended
	default:
		w.fault = l.fault
		c.interruptAll()
	}
	if w.full && !wasFull {
		c.Investigator.Excuse(l.fault, c.unconfirmed(), record.ConnectionLimit)
	}
}

// unconfirmed returns the ids of the checks that are running, or wait for a control round trip.
func (c *coordinator) unconfirmed() (ids []string) {
	for _, a := range c.watch.held {
		ids = append(ids, a.ID)
	}
	for w := range c.workers {
		if w.current != "" {
			ids = append(ids, c.checks[w.current].ID)
		}
	}
	slices.Sort(ids)
	return ids
}

// overheard tells whether a check that may subscribe to every topic has run since a time.
// A broker may give it the control message instead, which is that check's matter.
func (c *coordinator) overheard(since time.Time) bool {
	for w := range c.workers {
		if w.busy && c.checks[w.current].SubscribesToAll {
			return true
		}
	}
	return slices.ContainsFunc(c.watch.held, func(a attempt) bool {
		return a.SubscribesToAll && a.began.Add(a.facts.Duration).After(since)
	})
}

// lag is by how much the control round trip that is under way is later than an idle one.
func (c *coordinator) lag(now time.Time) time.Duration {
	if !c.watch.looking {
		return 0
	}
	return now.Sub(c.watch.began) - c.Investigator.Idle - (c.ControlPermits.Waited() - c.watch.waited)
}

// abandon ends the round trips.
func (w *watch) abandon() {
	if w.looking {
		w.cancel()
		<-w.results
		w.looking = false
	}
	w.ended = true
}

// void returns the attempts that a fault leaves without a verdict, and ends the fault.
func (w *watch) void() []attempt {
	held := w.held
	w.held, w.fault = nil, nil
	return held
}
