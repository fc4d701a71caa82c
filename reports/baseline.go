package reports

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/gate"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// Known is one line of a baseline: what a check may say of a statement without
// a run failing for it. The recorded behaviour in a baseline is one Known, without any exported field.
type Known struct {
	Verdict   Verdict // Fail, which covers Inconclusive, or Inconclusive alone
	Statement string  // or the kind of a [Finding] or a [Campaign]
	Check     string  // its id, or its name in a released version; "": every check of the statement
	Reason    string  // why it is accepted: the comment at the end of the line
	// Exact tells that the line accepts one fault. Otherwise it is broad: it also accepts all that
	// the judge finds of the statement.
	Exact bool
	Cause string // of an exact line: the rule of the judge that is violated, if the check is not hand-written

	recordedBehaviour
}

// recordedBehaviour is embedded so that a list of Known can hold any baseline. It exports nothing.
type recordedBehaviour = gate.Carrier

// acceptsStatement tells whether the line accepts every violation of a statement.
func (k Known) acceptsStatement() bool {
	return k.Verdict == Fail && k.Check == "" && !isAcceptable(k.Statement)
}

// String returns the line without its reason.
func (k Known) String() string {
	if gate.Among([]Known{k}) != nil {
		return gate.Header
	}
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

// Baseline is how a result stands to the baseline that the run was given.
type Baseline struct {
	File  string   `json:"file"`  // as it was named
	Fixed []string `json:"fixed"` // its entries whose checks no longer fail
	// Gate is absent for a baseline of an earlier release, and for fuzz, soak and replay.
	Gate *Gate `json:"gate,omitempty"`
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
	r.holdAgainst(file, known, nil)
	r.Run.ExitCode = r.ExitCode()
	return r
}

// holdAgainst applies a baseline, and adds the findings that sum up the checks.
func (r *Result) holdAgainst(file string, known []Known, replays []record.Run) {
	if b := gate.Among(known); b != nil {
		r.applyGate(file, b, replays)
		return
	}
	r.compareWith(file, known)
	r.addViolations()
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
