package reports

// This file has the meaning of the baselines that releases up to 94d49c97 wrote. They list failures, and guess
// whether a later failure is the same. Package gate decides for all baselines that a run writes today.

import (
	"cmp"
	_ "embed"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/findings"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
)

// id returns the id of the check that the line is about, or "" when it is about
// every check of the statement.
func (k Known) id() string {
	if k.ofCampaign() {
		return k.Check
	}
	if id, released := successor(versionOf(k.Statement), k.Check); released {
		return checkid.ForStatement(k.Statement, id)
	}
	return checkid.ForStatement(k.Statement, k.Check)
}

// inBaseline returns how a broad line names a check. Of a scenario it has only the family:
// which is the smallest that fails may change from run to run.
func (c Check) inBaseline() string {
	if family, ok := checkid.FamilySpec(c.ID); ok {
		return family + "/*"
	}
	return cmp.Or(c.ID, c.Name)
}

// covered returns the checks that the line is about, whatever came of them, of
// those of its statement as [checksByKey] has them.
func (k Known) covered(checks map[string][]*Check) []*Check {
	if list := checks[k.id()]; list != nil {
		return list
	}
	// A check without an id is known by its name, which a comment may follow.
	if _, released := successor(versionOf(k.Statement), k.Check); released || checks[k.Check] != nil {
		return checks[k.Check]
	}
	if name, _, _ := strings.Cut(k.Check, " #"); name != "" {
		return checks[name]
	}
	return nil
}

// checksByKey indexes the checks of a statement by id and by name; "" has all.
func checksByKey(s Statement) map[string][]*Check {
	index := map[string][]*Check{}
	for i, c := range s.Checks {
		if c.Elsewhere {
			continue
		}
		for _, key := range []string{"", c.ID, oneLine(c.Name)} {
			index[key] = append(index[key], &s.Checks[i])
		}
	}
	return index
}

// expects tells whether the line accepts what came of a check that it covers.
func (k Known) expects(v Verdict) bool {
	return v == k.Verdict || v == Inconclusive
}

// compareWith marks the checks whose outcome was known, and finds the lines
// that are of no use any more.
func (r *Result) compareWith(file string, list []Known) {
	r.Baseline = &Baseline{File: file, Fixed: []string{}}
	broad, exact := map[string][]Known{}, map[string][]Known{}
	seen := map[string]bool{}
	for _, k := range list {
		of := broad
		if k.Exact {
			of = exact
		}
		if line := k.String(); !seen[line] {
			seen[line] = true
			of[k.Statement] = append(of[k.Statement], k)
		}
	}
	whole := r.whole()
	if !r.subject().IsClient() { // only a broker has such findings
		for _, kind := range acceptable {
			r.compareFindings(broad[kind], whole)
		}
	}
	for _, s := range r.Statements {
		r.compareChecks(s, broad[s.ID], whole)
	}
	if len(broad) > 0 { // before the exact lines, which do not extend to related checks
		r.acceptRelated()
	}
	tested := evidenceOf(*r)
	for _, s := range r.Statements {
		r.compareExactly(s, exact[s.ID], tested)
	}
	r.acceptLaterChecks(list)
	r.acceptAddedToQuick()
	if !r.subject().IsClient() { // each cause of a client is a fault of its own
		r.acceptReattributed(list)
		r.acceptConsequences()
	}
	r.compareBreakdowns(list)
	r.markRestatements()
}

// compareFindings is compareWith for the lines on one kind of finding.
func (r *Result) compareFindings(lines []Known, whole bool) {
	for _, k := range lines {
		recurred := false
		for i, f := range r.Findings {
			// Earlier releases blamed the last check for a stall that needs state from other checks.
			if f.Kind == k.Statement && (k.Check == "" || len(f.Checks) == 0 || slices.Contains(f.Checks, k.Check)) {
				r.Findings[i].Known, recurred = true, true
				r.Findings[i].KnownReason = cmp.Or(f.KnownReason, k.Reason)
			}
		}
		if recurred && k.Check != "" {
			r.acceptCulprit(k)
		}
		otherVersion := strings.Contains(k.Check, "/") && !slices.Contains(r.Run.Versions, versionOf(k.Check))
		if whole && !recurred && !otherVersion {
			r.Baseline.Fixed = append(r.Baseline.Fixed, k.String())
		}
	}
}

// acceptCulprit accepts what came of the check that a line on an incident names. Whether the
// check sees the harm before the run ends it is a matter of chance.
func (r *Result) acceptCulprit(k Known) {
	for _, s := range r.Statements {
		for i, c := range s.Checks {
			if c.ID == k.Check && (c.Verdict == Fail || c.Verdict == Inconclusive) {
				s.Checks[i].Known = true
			}
		}
	}
}

// acceptFor marks a check as known. The reason of its own line goes before any other.
func (c *Check) acceptFor(k Known) {
	c.Known = true
	if c.KnownReason == "" || k.Reason != "" && k.id() == c.ID {
		c.KnownReason = k.Reason
	}
}

// markRestatements makes a failure that is known under its subject known wherever
// else it shows.
func (r *Result) markRestatements() {
	known := map[[2]string]bool{}
	for _, s := range r.Statements {
		for _, c := range s.Checks {
			known[[2]string{s.ID, c.ID}] = c.Known
		}
	}
	for _, s := range r.Statements {
		for i, c := range s.Checks {
			if c.Elsewhere && c.Verdict == Fail {
				s.Checks[i].Known = known[[2]string{c.Subject, c.ID}]
			}
		}
	}
}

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
		isAdded := func(m failedCheck) bool { return r.addedToQuick(*m.check) }
		acceptScenarios(slices.DeleteFunc(pick(checks, members), isAdded))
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

// acceptConsequences accepts each failure that follows from a statement whose own failures are all
// known. The consequences of a fault come and go.
func (r *Result) acceptConsequences() {
	accepted, reasons := map[string]bool{}, map[string]string{}
	for _, s := range r.Statements {
		own := slices.DeleteFunc(slices.Clone(s.Checks), func(c Check) bool {
			return c.Verdict != Fail || c.Elsewhere || c.FollowsFrom != ""
		})
		if len(own) > 0 && !slices.ContainsFunc(own, func(c Check) bool { return !c.Known }) {
			accepted[s.ID], reasons[s.ID] = true, own[0].KnownReason
		}
	}
	for _, s := range r.Statements {
		for i, c := range s.Checks {
			if c.Verdict == Fail && accepted[c.FollowsFrom] {
				s.Checks[i].Known, s.Checks[i].KnownReason = true, cmp.Or(c.KnownReason, reasons[c.FollowsFrom])
			}
		}
	}
}

// compareBreakdowns is compareWith for the breakdowns of a client. It runs after the checks have been compared.
func (r *Result) compareBreakdowns(known []Known) {
	for i, f := range r.Findings {
		if isBreakdown(f.Kind) {
			r.acceptBreakdown(&r.Findings[i], known)
		}
	}
	tested := evidenceOf(*r)
	for _, k := range known {
		if isBreakdown(k.Statement) && tested.incidentFixed(k) {
			r.Baseline.Fixed = append(r.Baseline.Fixed, k.String())
		}
	}
}

// acceptBreakdown marks a finding as known if the baseline accepts it in each of its checks. Baselines of release
// 94d49c97 have no lines for breakdowns, and accept the check that a breakdown has made inconclusive.
func (r *Result) acceptBreakdown(f *Finding, known []Known) {
	released := !slices.ContainsFunc(known, func(k Known) bool { return isBreakdown(k.Statement) })
	accepted := 0
	reason := ""
	for _, id := range f.Checks {
		cutShort := r.cutShortByClient(id)
		i := slices.IndexFunc(known, func(k Known) bool { return k.Statement == f.Kind && (k.Check == "" || k.Check == id) })
		if i >= 0 {
			accepted++
			reason = cmp.Or(reason, known[i].Reason)
			for _, c := range cutShort {
				c.acceptFor(known[i])
			}
		} else if released && slices.ContainsFunc(cutShort, func(c *Check) bool { return c.Known }) {
			accepted++
		}
	}
	if accepted == len(f.Checks) && f.Severity == Failure {
		f.Known = true
		f.KnownReason = reason
	}
}

// cutShortByClient returns the results of a check that are inconclusive because of a breakdown.
func (r *Result) cutShortByClient(id string) (list []*Check) {
	for _, s := range r.Statements {
		for i, c := range s.Checks {
			if c.ID == id && c.Cause == record.ClientGone {
				list = append(list, &s.Checks[i])
			}
		}
	}
	return list
}

// laterChecks has a line for each check that some release lacks: its id, and the last such release.
//
//go:embed later_checks.tsv
var laterChecks string

// isLater tells whether a check did not exist in the release that wrote an entry. Only 94d49c97 wrote exact entries.
func (k Known) isLater(id string) bool {
	lacking := func(release string) bool { return strings.Contains("\n"+laterChecks, "\n"+id+"\t"+release) }
	return lacking("94d49c97") || !k.Exact && lacking("868fd5c5")
}

// acceptLaterChecks accepts a check that is newer than the baseline, if it shows a fault that the baseline lists.
func (r *Result) acceptLaterChecks(list []Known) {
	entries := map[string]Known{}
	for _, k := range list {
		if k.Verdict == Fail {
			entries[k.Statement] = k
		}
	}
	checks, violations := r.failedChecks()
	for _, members := range findings.Related(violations) {
		group := pick(checks, members)
		i := slices.IndexFunc(group, func(m failedCheck) bool { return m.check.Known && entries[m.statement.ID].Verdict == Fail })
		if i < 0 {
			continue
		}
		k := entries[group[i].statement.ID]
		for _, m := range group {
			if m.check.Verdict == Fail && k.isLater(cmp.Or(m.check.SeenIn, m.check.ID)) {
				m.check.acceptFor(k)
			}
		}
	}
}
