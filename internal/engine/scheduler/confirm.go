package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// doubts decides which checks get a second run: to confirm what rests on absence, or
// because the first run was not a fair one.
type doubts struct {
	changed bool // since the last plan
}

// secondTimeout is the timeout of a second run. A quick run has half the usual one, and
// accuses no broker for less than a default run waits at first.
func secondTimeout(t probe.Target, first attempt) time.Duration {
	switch {
	case first.facts.Waits.Expired[wire.SUBACK.String()]+first.facts.Waits.Expired[wire.UNSUBACK.String()] > 0:
		// Some brokers take many seconds for one in hundreds, and a second run may meet another.
		return 4 * t.Timeout
	case t.Depth == probe.DepthQuick:
		return 2 * t.Timeout
	}
	return t.Timeout * 3 / 2
}

// unfair tells whether a check may have been inconclusive because of the other checks: they
// load the broker, and may fill a small store of retained messages.
func (c *coordinator) unfair(r *result) bool {
	if r.repeated || r.verdict != record.Inconclusive {
		return false
	}
	blocked := slices.ContainsFunc(r.facts.Outcomes, func(o record.Outcome) bool { return o.BlockedBy != "" || o.Excuse.BlockedBy != "" })
	unexplained := len(r.facts.Violations()) == 0 && len(r.unseen) == 0
	disturbed := r.shared && (r.strained || r.facts.Waits.Retained || r.kind == last && unexplained)
	return r.shortened || disturbed && !blocked
}

// plan queues the second runs that are due. The quickest check with an absence confirms it.
func (c *coordinator) plan() {
	if !c.doubts.changed || c.purpose != regular {
		return
	}
	c.doubts.changed = false
	var open, due []*result
	taken := map[grade.Absence]bool{}
	for _, r := range c.results {
		if r.pending {
			for _, absence := range c.log.Open(r.ID) {
				taken[absence] = true
			}
		} else if len(c.log.Open(r.ID)) > 0 || c.unfair(r) || c.limited(r) {
			open = append(open, r)
		}
	}
	slices.SortFunc(open, func(a, b *result) int {
		return cmp.Or(cmp.Compare(a.facts.Duration, b.facts.Duration), cmp.Compare(a.Name, b.Name))
	})
	for _, r := range open {
		needed := slices.ContainsFunc(c.log.Open(r.ID), func(absence grade.Absence) bool { return !taken[absence] || c.log.Tried(absence) })
		if needed || c.unfair(r) || c.limited(r) {
			due = append(due, r)
			for _, absence := range c.log.Open(r.ID) {
				taken[absence] = true
			}
		}
	}
	// The longest ends up first. A last check goes ahead of those that have not run yet,
	// one of which the broker may not survive.
	for _, r := range due {
		r.pending = true
		if r.kind == last {
			c.queues.first(last, r.Check)
		} else {
			c.queues.first(second, r.Check)
		}
	}
}

// dropOptional takes out of the queues what the run has no more time for: all but the
// first confirmation of each absence, and results that a limit of the broker may explain.
func (c *coordinator) dropOptional() {
	if c.purpose != regular {
		return
	}
	for _, k := range []kind{second, last} {
		c.queues.waiting[k] = slices.DeleteFunc(c.queues.waiting[k], func(ch Check) bool {
			r := c.results[ch.Name]
			return r != nil && !c.limited(r) && !slices.ContainsFunc(c.log.Open(r.ID), func(absence grade.Absence) bool { return !c.log.Tried(absence) })
		})
	}
}

// secondRun takes in what a check showed when it ran again.
func (c *coordinator) secondRun(first *result, a attempt) {
	if c.capacity.crowded && c.crowdedOut(a) && !c.isolation.solitary(a.Name) {
		c.isolation.makeSolitary(a.Name)
		c.setAside(a, record.BrokerFull, noRoom)
		c.queues.again(last, a.Check)
		return
	}
	a.facts.AfterLimit = c.limited(first)
	underLoad := a.strained && a.shared && len(grade.Absences(a.facts)) > 0
	provesMore := grade.ProvesFailure(a.facts) && !grade.ProvesFailure(first.facts)
	if underLoad && !first.repeated && !a.facts.AfterLimit && !provesMore {
		first.repeated = true // once more, with fewer checks beside it
		c.setAside(a, record.BrokerSlow, "the broker was slow under the load of other checks")
		c.queues.again(a.kind, a.Check)
		return
	}
	c.enter(a)
}
