package scheduler

import (
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// earlyRuns are second runs that begin beside the ordinary checks and scenarios, so that their waits overlap
// with that work. Our own load must not confirm that a packet is missing. So these runs count only once the load
// is over, and only if nothing suggests that it made the broker lose packets. Otherwise they are repeated then.
type earlyRuns struct {
	held    []attempt
	planned time.Time
	// doubted tells that a missing packet has arrived in one of them. The load may cause losses at random then.
	doubted bool
}

// planPause is the time between two searches for early runs.
const planPause = 250 * time.Millisecond

// bearsLoad tells whether the broker has shown no sign of a limit, an outage or random losses.
func (p *repeats) bearsLoad() bool {
	c := p.capacity
	return !p.early.doubted && !c.crowded && !c.slow && !c.Investigator.Frail()
}

// planEarly queues the second runs that may begin beside the ordinary checks.
func (p *repeats) planEarly(now time.Time) {
	if !p.queues.roomy() || !p.bearsLoad() {
		p.queues.move(early, second)
		return
	}
	if !p.ledger.changed || p.ledger.purpose != regular || now.Sub(p.early.planned) < planPause {
		return
	}
	p.early.planned = now
	// Other checks may fill a small store of retained messages, and a limit or a disturbance needs a quiet broker.
	mayShare := func(r *result) bool {
		return r.kind.ordinary() && !r.repeated && !r.facts.Waits.Retained && !r.unfair() && !p.capacity.limited(r)
	}
	for _, r := range p.due(mayShare) {
		r.pending = true
		p.queues.first(early, r.Check)
	}
}

// holdEarly takes in an early run.
func (p *repeats) holdEarly(a attempt) {
	p.early.held = append(p.early.held, a)
	arrived := len(grade.Absences(a.facts)) == 0
	if arrived && !a.Timing { // a broker's coarse clock makes timed checks vary without any load
		p.early.doubted = true
	}
}

// settleEarly records the early runs when the load is over, or queues those that do not count.
func (p *repeats) settleEarly() {
	p.queues.move(early, second)
	for _, a := range p.early.held {
		passed := len(grade.Absences(a.facts)) == 0 && a.verdict() != record.Inconclusive
		if passed || p.bearsLoad() && !a.strained {
			p.ledger.enter(a)
			continue
		}
		p.ledger.setAside(a, record.BrokerSlow, "the load of other checks may have kept a packet from arriving")
		p.queues.again(second, a.Check)
	}
	p.early.held = nil
}
