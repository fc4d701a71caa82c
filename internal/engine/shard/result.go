package shard

import (
	"slices"
	"time"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// result is the attempt that counts for a check.
type result struct {
	attempt
	counted   reports.Verdict // as Progress was told
	claims    []claim         // what it rests on absence for, without a Confirmation yet
	shortened bool            // it waited only briefly for a kind of packet that came later
	pending   bool            // a second run is queued or under way
	repeated  bool            // it has had a second run, or is one
}

// accept takes in an attempt after which the broker has passed a control round trip.
func (c *coordinator) accept(a attempt) {
	c.incidents.ran(a)
	if a.Name == c.turns.whose {
		c.turns.ends = time.Time{}
	}
	switch first := c.results[a.Name]; {
	case c.incidents.hunting:
	case a.waits.TurnedAway:
		c.turnedAway(a)
	case c.outgrew(a):
	case first != nil:
		c.secondRun(first, a)
	default:
		c.keep(a)
		for _, name := range c.seenTypes.add(a.Name, a.waits, a.unseen) {
			c.results[name].shortened = true
		}
	}
}

// keep makes an attempt the result of its check.
func (c *coordinator) keep(a attempt) {
	if a.Family {
		a = c.adopt(a)
	}
	r := &result{attempt: a, claims: claimsOf(a)}
	if old := c.results[a.Name]; old != nil {
		c.Progress.Undone(a.Check, old.counted)
		r.repeated = true
	}
	r.counted = reports.Judge(a.report, c.Strict)
	c.Progress.Done(a.Check, r.counted)
	c.results[a.Name], c.doubts.changed = r, true
}

// giveUp ends the tries to run a check fairly. If they were for a second run, the first
// one stays, unconfirmed.
func (c *coordinator) giveUp(a attempt, v reports.Verdict, reason string) {
	switch first := c.results[a.Name]; {
	case c.incidents.hunting:
	case first == nil || c.limited(first):
		c.keep(a.with(probe.Outcome{Verdict: string(v), Reason: reason}))
	default:
		first.pending, first.repeated = false, true
		c.settleAll(first, probe.Confirmation{Result: probe.Unconfirmed, Reason: reason})
	}
}

// finalReport is the report of a check with all that its runs have left on the broker. One
// without a result has a report only for that, as a check that did not run.
func (c *coordinator) finalReport(ch Check) (types.SpecReport, bool) {
	left := c.leftovers[ch.Name]
	if r := c.results[ch.Name]; r != nil {
		report := r.report
		report.ReportEntries = slices.Concat(report.ReportEntries, left)
		return report, true
	}
	report := ch.blank()
	report.State, report.ReportEntries = types.SpecStateSkipped, left
	return report, len(left) > 0
}
