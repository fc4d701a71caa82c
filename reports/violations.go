package reports

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/findings"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// failedCheck is a check that failed or warned for a statement.
type failedCheck struct {
	statement *Statement
	check     *Check
}

// violations returns the findings that sum up the failed checks and the warnings.
func (r Result) violations() (list []Finding) {
	checks, violations := r.failedChecks()
	for _, found := range findings.Group(violations) {
		list = append(list, r.finding(found, pick(checks, found.Members)))
	}
	return list
}

// failedChecks returns the checks that failed or warned, and their violations in the same order.
func (r Result) failedChecks() (checks []failedCheck, violations []findings.Violation) {
	for i := range r.Statements {
		s := &r.Statements[i]
		for j := range s.Checks {
			if c := &s.Checks[j]; c.Verdict.accuses() && !c.Elsewhere {
				checks = append(checks, failedCheck{s, c})
				violations = append(violations, r.violationOf(s, c))
			}
		}
	}
	return checks, violations
}

func (r Result) violationOf(s *Statement, c *Check) findings.Violation {
	v := findings.Violation{
		ByClient: r.subject().IsClient(), Statement: Visible(s.ID), Section: Visible(clip(s.Title, maxKeyBytes)),
		Check: cmp.Or(c.SeenIn, c.ID), AcrossNodes: strings.HasSuffix(c.ID, "-across-nodes"),
		Identity: c.identity(), Fails: c.Verdict == Fail, Known: c.Known, FollowsFrom: c.FollowsFrom,
		MayFollowFrom: c.MayFollowFrom, Intermittent: c.Confirmation == intermittent, Trace: typedEvents(c.Trace),
	}
	if c.Confirmation == late {
		v.LateBy = duration(c.LateMs)
	}
	if c.Reduction.succeeded() {
		v.Reduced = typedEvents(c.Reduction.Trace)
		v.Signature = c.Reduction.Signature
	}
	return v
}

// identity returns the identity of a check. A result file is not trusted, so the texts are bounded.
func (c Check) identity() record.Identity {
	id := record.Identity{Rule: c.Identity.Rule, Act: record.Act(c.Identity.Act), Packet: c.Identity.Packet}
	if id.Rule == "" {
		id = formerIdentity(c)
	}
	id.Rule = clip(id.Rule, maxKeyBytes)
	if !slices.Contains(record.Acts, id.Act) {
		id.Act = ""
	}
	return id
}

func pick(checks []failedCheck, indexes []int) (picked []failedCheck) {
	for _, i := range indexes {
		picked = append(picked, checks[i])
	}
	return picked
}

// finding completes a finding with the texts and the trace of its first member.
func (r Result) finding(found findings.Finding, members []failedCheck) Finding {
	c := members[0].check
	f := Finding{
		ID: found.ID, Kind: Violation, Severity: Warning,
		Title: found.Title, Category: Category(found.Category), Hint: found.Hint,
		Expected: r.inWords(c.Expected, c.Trace), Observed: r.inWords(cmp.Or(c.Observed, c.Reason), c.Trace),
		Confirmation: c.Confirmation, Trace: c.Trace, Known: true,
	}
	f.setImpact(found.Impact)
	listed := map[string]bool{"": true}
	addOnce := func(list *[]string, id string) {
		if !listed[id] {
			listed[id] = true
			*list = append(*list, id)
		}
	}
	for _, m := range members {
		addOnce(&f.Statements, m.statement.ID)
		addOnce(&f.Checks, cmp.Or(m.check.SeenIn, m.check.ID))
		if m.check.Verdict == Fail {
			f.Severity = Failure
			f.Known = f.Known && m.check.Known
			f.KnownReason = cmp.Or(f.KnownReason, m.check.KnownReason)
		}
	}
	f.Statements = r.withRestatements(f.Statements, members)
	r.apply(c.Reduction, &f)
	f.Trace = withTriggers(f.Trace, found.Triggers)
	for _, line := range found.Further {
		f.Observed += "\n" + line
	}
	f.Known = f.Known && f.Severity == Failure
	if !f.Known {
		f.KnownReason = ""
	}
	return f
}
