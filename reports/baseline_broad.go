package reports

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/findings"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
)

// compareChecks is compareWith for the broad lines on one statement. Any of them accepts what
// the judge or the profile finds of it: in which check or scenario a violation shows is a matter of chance.
func (r *Result) compareChecks(s Statement, lines []Known, whole bool) {
	checks := checksByKey(s)
	historyID := checkid.History(s.Version())
	history := slices.DeleteFunc(slices.Clone(checks[""]), func(c *Check) bool {
		return c.ID != historyID && !isTrial(c.ID) && !(c.generated() && c.Verdict != Pass)
	})
	var fixed []string
	for _, k := range lines {
		for _, c := range history {
			if c.Verdict != Warn && (!c.generated() || k.expects(c.Verdict)) {
				c.acceptFor(k)
			}
		}
		// What the packets of all checks show may not have been asked for in a part of them.
		_, scenario := checkid.FamilySpec(k.id())
		ran, well := (k.id() == historyID || scenario && r.Run.Scenarios.Unplayed+r.Run.Scenarios.Skipped == 0) && whole && !s.Verdict.accuses(), true
		for _, c := range k.covered(checks) {
			bad := c.Verdict == Fail || c.Verdict == Inconclusive
			ran, well = true, well && !bad && c.Verdict != Error && c.Verdict != Skip && c.Confirmation != intermittent && (whole || !c.sumsUp())
			if bad && k.expects(c.Verdict) {
				c.acceptFor(k)
			}
		}
		if ran && well {
			fixed = append(fixed, k.String())
		}
	}
	if stillNeeded := slices.ContainsFunc(history, func(c *Check) bool { return c.Known }) && len(fixed) == len(lines); !stillNeeded {
		r.Baseline.Fixed = append(r.Baseline.Fixed, fixed...)
	}
}

// acceptRelated extends the broad lines to the checks that probably show the same faults.
func (r *Result) acceptRelated() {
	checks, violations := r.failedChecks()
	for _, members := range findings.Related(violations) {
		acceptScenarios(pick(checks, members))
	}
}

// acceptScenarios accepts all failures of a group if broad lines accept those of its hand-written
// checks, or without such checks all but its scenarios. The judge may charge the same fault to a more
// general statement.
func acceptScenarios(group []failedCheck) {
	var written, others []*Check
	for _, o := range group {
		switch c := o.check; {
		case c.Verdict != Fail || c.generated():
		case c.ID == checkid.History(o.statement.Version()) || isTrial(c.ID):
			others = append(others, c)
		default:
			written = append(written, c)
		}
	}
	if len(written) == 0 {
		written = others
	}
	if len(written) == 0 || slices.ContainsFunc(written, func(c *Check) bool { return !c.Known }) {
		return
	}
	for _, o := range group {
		o.check.Known = o.check.Verdict == Fail
	}
}
