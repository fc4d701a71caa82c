package scheduler

import (
	"context"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/incident"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// halted is the coordinator as an incident.Scheduler. No check is running when its methods are called,
// except for End and Ended.
type halted struct {
	c     *coordinator
	kinds map[string]kind // of the latest void attempt of each check
}

// outage ends all children, and has the broker examined if a control round trip has failed.
// Otherwise it returns nil.
func (h halted) outage(ctx context.Context) *incident.Outage {
	c := h.c
	c.closeAll()
	fault := c.watch.fault
	if fault == nil {
		return nil
	}
	var void []incident.Suspect
	for _, a := range c.watch.void() {
		h.kinds[a.Name] = a.kind
		void = append(void, c.isolation.suspect(a))
	}
	if h.Ended() != "" {
		return c.Investigator.Unexamined(fault, void)
	}
	o := c.Investigator.Examine(ctx, fault, void)
	if o.Failed() || o.Fault.State == supervisor.Dead {
		c.capacity.forgetRefusals()
	}
	if o.Course == incident.Recovered {
		c.capacity.slowDown(min(len(void), c.queues.slots()))
	}
	return o
}

func (h halted) attempt(s incident.Suspect) attempt {
	return attempt{Check: h.c.ledger.checks[s.Name], facts: s.Facts, kind: h.kinds[s.Name], began: s.Began, shared: s.Shared}
}

func (h halted) SetAside(s incident.Suspect, obstacle record.Obstacle, why string) {
	h.c.ledger.setAside(h.attempt(s), obstacle, why)
}

func (h halted) GiveUp(s incident.Suspect, obstacle record.Obstacle, why string) {
	h.c.ledger.giveUp(h.attempt(s), obstacle, why)
}

func (h halted) Doubt(s incident.Suspect, why string) {
	if r := h.c.ledger.results[s.Name]; r != nil {
		a := r.attempt
		a.facts.Conditions = record.Conditions{Obstacle: record.LaterIncident, Why: why}
		h.c.ledger.enter(a)
	}
}

func (h halted) Requeue(list []incident.Suspect, least incident.Isolation) {
	for _, s := range slices.Backward(list) {
		a := h.attempt(s)
		if h.Ended() != "" && !h.c.stoppedOnRequest() {
			h.c.ledger.giveUp(a.traceOnly(), record.RunEnded, h.c.stop)
			continue
		}
		if least > incident.Together {
			a.kind = h.c.isolation.raise(a.Name, a.kind, least)
		}
		h.c.requeue(a)
	}
}

func (h halted) Try(ctx context.Context, list []incident.Suspect, watch time.Duration, forVerdict bool) *incident.Outage {
	c := h.c
	queued := c.queues.waiting
	c.queues.waiting = map[kind][]Check{}
	c.ledger.purpose = experiment
	if forVerdict {
		c.ledger.purpose = retrial
	}
	for _, s := range list {
		c.queues.again(last, c.ledger.checks[s.Name])
	}
	c.drive()
	c.linger(time.Now().Add(watch))
	o := h.outage(ctx)
	unfinished := c.queues.waiting[last]
	c.queues.waiting = queued
	c.ledger.purpose = regular
	if forVerdict {
		c.queues.first(last, unfinished...)
	}
	return o
}

func (h halted) Verdicts() int { return len(h.c.ledger.results) }

func (h halted) End(why string) { h.c.end(why) }

func (h halted) Ended() string {
	select {
	case <-h.c.interrupt:
		h.c.end(h.c.whyInterrupted())
	default:
	}
	return h.c.stop
}
