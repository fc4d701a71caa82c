package shard

import (
	"cmp"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// doubts decides which checks get a second run: to confirm what rests on absence, or
// because the first run was not a fair one.
type doubts struct {
	known   map[claim]belief
	changed bool      // since the last plan
	since   time.Time // when the first second run was planned
}

// claim is what one confirmation is for: a statement and a cause.
type claim struct {
	statement, cause string
	check            string // where there is no cause: it is of this check alone
}

// belief is what second runs have shown of a claim.
type belief int

const (
	untried  belief = iota
	upheld          // it holds for every check that has it
	disputed        // each check that has it needs a second run of its own
)

// optionalLimit is for how many timeouts second runs begin that no failure depends on alone.
const optionalLimit = 20

// secondTimeout is the timeout of a second run. A quick run has half the usual one, and
// accuses no broker for less than a default run waits at first.
func secondTimeout(t probe.Target, first attempt) time.Duration {
	switch {
	case first.waits.Expired[wire.SUBACK.String()]+first.waits.Expired[wire.UNSUBACK.String()] > 0:
		// Some brokers take many seconds for one in hundreds, and a second run may meet another.
		return 4 * t.Timeout
	case t.Depth == probe.DepthQuick:
		return 2 * t.Timeout
	}
	return t.Timeout * 3 / 2
}

func claimsOf(a attempt) []claim {
	var claims []claim
	for _, o := range a.accusations() {
		cl := claim{statement: o.Statement, cause: o.Cause}
		if o.Cause == "" {
			cl.check = a.Name
		}
		if o.Absence && !slices.Contains(claims, cl) {
			claims = append(claims, cl)
		}
	}
	return claims
}

// unfair tells whether a check may have been inconclusive because of the other checks: they
// load the broker, and may fill a small store of retained messages.
func (c *coordinator) unfair(r *result) bool {
	blocked := slices.ContainsFunc(r.outcomes, func(o probe.Outcome) bool { return o.BlockedBy != "" })
	disturbed := r.shared && (r.strained || r.waits.Retained || r.kind == last && len(r.claims) == 0 && len(r.judged) == 0 && len(r.unseen) == 0)
	return !r.repeated && r.verdict == reports.Inconclusive && (r.shortened || disturbed && !blocked)
}

// plan queues the second runs that are due. The quickest check with a claim confirms it.
func (c *coordinator) plan() {
	if !c.doubts.changed || c.incidents.hunting {
		return
	}
	c.doubts.changed = false
	var open, due []*result
	taken := map[claim]bool{}
	for _, r := range c.results {
		if r.pending {
			for _, cl := range r.claims {
				taken[cl] = true
			}
		} else if c.cover(r); len(r.claims) > 0 || c.unfair(r) || c.limited(r) {
			open = append(open, r)
		}
	}
	slices.SortFunc(open, func(a, b *result) int {
		return cmp.Or(cmp.Compare(a.report.RunTime, b.report.RunTime), cmp.Compare(a.Name, b.Name))
	})
	for _, r := range open {
		needed := slices.ContainsFunc(r.claims, func(cl claim) bool { return !taken[cl] || c.doubts.known[cl] == disputed })
		if needed || c.unfair(r) || c.limited(r) {
			due = append(due, r)
			for _, cl := range r.claims {
				taken[cl] = true
			}
		}
	}
	// The longest ends up first. A last check goes ahead of those that have not run yet,
	// one of which the broker may not survive.
	for _, r := range due {
		r.pending = true
		if c.doubts.since.IsZero() {
			c.doubts.since = time.Now()
		}
		if r.kind == last {
			c.scheduler.first(last, r.Check)
		} else {
			c.scheduler.first(second, r.Check)
		}
	}
}

// dropOptional takes out of the queues what the run has no more time for: all but the
// first confirmation of each claim, and results that a limit of the broker may explain.
func (c *coordinator) dropOptional(now time.Time) {
	inTime := c.virtual() || c.doubts.since.IsZero() || now.Sub(c.doubts.since) < optionalLimit*c.Target.Timeout
	if inTime || c.incidents.hunting {
		return
	}
	for _, k := range []kind{second, last} {
		c.scheduler.queues[k] = slices.DeleteFunc(c.scheduler.queues[k], func(ch Check) bool {
			r := c.results[ch.Name]
			return r != nil && !c.limited(r) && !slices.ContainsFunc(r.claims, func(cl claim) bool { return c.doubts.known[cl] == untried })
		})
	}
}

// cover settles the claims of a result that another check has confirmed.
func (c *coordinator) cover(r *result) {
	for _, cl := range slices.Clone(r.claims) {
		if c.doubts.known[cl] == upheld {
			c.settle(r, cl, probe.Confirmation{Result: probe.Confirmed})
		}
	}
}

// secondRun takes in what a check showed when it ran again.
func (c *coordinator) secondRun(first *result, a attempt) {
	if c.capacity.crowded && c.crowdedOut(a) && c.incidents.isolation[a.Name] < solitary {
		c.incidents.isolation[a.Name] = solitary
		c.scheduler.again(last, a.Check)
		return
	}
	if c.limited(first) || a.provesFailure() && !first.provesFailure() {
		c.keep(a)
		return
	}
	if a.strained && a.shared && !first.repeated && len(claimsOf(a)) > 0 {
		first.repeated = true // the broker was not idle: once more, with fewer beside it
		c.scheduler.again(a.kind, a.Check)
		return
	}
	first.pending, first.repeated, c.doubts.changed = false, true, true
	doubted := len(first.claims) > 0
	for _, cl := range slices.Clone(first.claims) {
		c.settle(first, cl, c.confirmation(cl, first.attempt, a))
	}
	if first.verdict != reports.Inconclusive || a.verdict == reports.Inconclusive || a.verdict == reports.Error {
		return
	}
	// The check has got further than its set-up now.
	if doubted && len(a.accusations()) == 0 {
		// What the judge found in the first run stays, with its trace.
		a.report.ReportEntries = slices.Concat(entriesNamed(a.report, "verdict", "observation"),
			entriesNamed(first.report, "standing", "traits", "trace", "confirmation"))
	}
	c.keep(a)
}

// confirmation tells what a second run says of a claim of the first.
func (c *coordinator) confirmation(cl claim, first, again attempt) probe.Confirmation {
	if slices.ContainsFunc(again.accusations(), func(o probe.Outcome) bool { return o.Statement == cl.statement }) {
		return probe.Confirmation{Result: probe.Confirmed}
	}
	for _, o := range again.outcomes {
		same := func(f probe.Outcome) bool { return f.Verdict == o.Verdict && f.Statement == o.Statement }
		if v := reports.Verdict(o.Verdict); v != reports.Info && !(accuses(v) && slices.ContainsFunc(first.outcomes, same)) {
			return probe.Confirmation{Result: probe.Unconfirmed, Reason: "the second run did not get as far: " + cmp.Or(o.Reason, o.Observed)}
		}
	}
	if again.verdict == reports.Error {
		return probe.Confirmation{Result: probe.Unconfirmed, Reason: "the second run ended in an error"}
	}
	if took := again.waits.Longest; took > c.Target.Timeout && took > first.waits.Longest {
		return probe.Confirmation{Result: probe.Late, After: took}
	}
	return probe.Confirmation{Result: probe.Intermittent}
}

// settle adds the Confirmation of a claim to the report of a result.
func (c *coordinator) settle(r *result, cl claim, found probe.Confirmation) {
	found.Statement, found.Cause = cl.statement, cl.cause
	r.report.ReportEntries = append(r.report.ReportEntries, entry("confirmation", found))
	r.claims = slices.DeleteFunc(r.claims, func(other claim) bool { return other == cl })
	if c.doubts.known[cl] == untried {
		c.doubts.known[cl], c.doubts.changed = disputed, true
		if found.Result == probe.Confirmed {
			c.doubts.known[cl] = upheld
		}
	}
	if v := reports.Judge(r.report, c.Strict); v != r.counted {
		c.Progress.Undone(r.Check, r.counted)
		c.Progress.Done(r.Check, v)
		r.counted = v
	}
}

func (c *coordinator) settleAll(r *result, found probe.Confirmation) {
	for _, cl := range slices.Clone(r.claims) {
		c.settle(r, cl, found)
	}
}
