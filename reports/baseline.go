package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/checkid"
)

// Known is one line of a baseline: what a check may say of a statement without
// a run failing for it.
type Known struct {
	Verdict   Verdict // Fail, which covers Inconclusive, or Inconclusive alone
	Statement string  // or the kind of a [Finding] or a [Campaign]
	Check     string  // its id, or its name in a released version; "": every check of the statement
	Reason    string  // why it is accepted: the comment at the end of the line
	// Exact tells that the line accepts one fault. Otherwise it is broad: it also accepts all that
	// the judge finds of the statement.
	Exact bool
	Cause string // of an exact line: the rule of the judge that is violated, if the check is not hand-written
}

// String returns the line without its reason.
func (k Known) String() string {
	if k.Exact {
		return strings.TrimSpace(fmt.Sprintf("%s %s %s %s %s", k.Verdict, k.Statement, exactWord, k.Check, k.Cause))
	}
	return strings.TrimSpace(fmt.Sprintf("%s %s %s", k.Verdict, k.Statement, k.Check))
}

// withReason returns the whole line.
func (k Known) withReason() string {
	if k.Reason == "" {
		return k.String()
	}
	return k.String() + "  # " + oneLine(k.Reason)
}

// ofCampaign tells whether the line is about a finding of fuzz or soak.
func (k Known) ofCampaign() bool { return slices.Contains(campaignKinds, k.Statement) }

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

// Baseline is how a result stands to the baseline that the run was given.
type Baseline struct {
	File  string   `json:"file"`  // as it was named
	Fixed []string `json:"fixed"` // its entries whose checks no longer fail
}

// WithBaseline returns the result as it would be had the run been given that baseline,
// in place of the one that it had, if any. The name of the file is only shown.
func (r Result) WithBaseline(file string, known []Known) Result {
	if r.Campaign != nil {
		r.Findings = slices.Clone(r.Findings)
		r.compareCampaign(file, known)
		r.Run.ExitCode = r.ExitCode()
		return r
	}
	r.Findings, r.Statements = r.incidents(), slices.Clone(r.Statements)
	for i := range r.Findings {
		r.Findings[i].Known, r.Findings[i].KnownReason = false, ""
	}
	for i, s := range r.Statements {
		checks := slices.Clone(s.Checks)
		for j := range checks {
			checks[j].Known, checks[j].KnownReason = false, ""
		}
		r.Statements[i].Checks = checks
	}
	r.compareWith(file, known)
	r.addViolations()
	r.Run.ExitCode = r.ExitCode()
	return r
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

// since tells how a statement stands to the baseline: "new", "known", or "" when
// nothing is held against it or there was no baseline.
func (r Result) since(s Statement) string {
	held := func(c Check) bool { return s.counts(c) || c.Verdict == Fail }
	switch {
	case r.Baseline == nil || !slices.ContainsFunc(s.Checks, held):
		return ""
	case slices.ContainsFunc(s.Checks, func(c Check) bool { return held(c) && !c.Known }):
		return "new"
	}
	return "known"
}

// sinceFinding is since for a finding.
func (r Result) sinceFinding(f Finding) string {
	switch {
	case r.Baseline == nil || f.verdict() != Fail:
		return ""
	case f.Known:
		return "known"
	}
	return "new"
}
