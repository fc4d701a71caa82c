package reports

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// breakdownTitles has the kinds of the findings about a client that has stopped working.
var breakdownTitles = map[record.BreakdownKind]string{
	record.ClientCrashed: "The client crashes",
	record.ClientExited:  "The client exits during a check",
	record.ClientHung:    "The client stops responding",
	record.ClientFlooded: "The client floods the server",
}

func isBreakdown(kind string) bool { return breakdownTitles[record.BreakdownKind(kind)] != "" }

// isAcceptable tells whether a baseline may name a kind of finding, of a broker or of a client.
func isAcceptable(kind string) bool { return slices.Contains(acceptable, kind) || isBreakdown(kind) }

// breakdownFindings returns a finding for each kind, exit status and verdict. It shows the shortest trace.
func breakdownFindings(list []grade.Breakdown) (findings []Finding) {
	slices.SortStableFunc(list, func(a, b grade.Breakdown) int {
		return cmp.Or(cmp.Compare(len(a.Attempt.Trace), len(b.Attempt.Trace)), cmp.Compare(a.Attempt.ID, b.Attempt.ID))
	})
	times := map[int]int{}
	for _, b := range list {
		f := breakdownFinding(b)
		i := slices.IndexFunc(findings, func(other Finding) bool {
			return other.Title == f.Title && other.Severity == f.Severity
		})
		if i < 0 {
			i = len(findings)
			findings = append(findings, f)
		}
		if !slices.Contains(findings[i].Checks, b.Attempt.ID) {
			findings[i].Checks = append(findings[i].Checks, b.Attempt.ID)
		}
		times[i]++
	}
	for i, f := range findings {
		seen := plural(times[i], "time", "times") + " in " + plural(len(f.Checks), "check", "checks")
		findings[i].Facts = []Fact{{"Seen", seen}}
	}
	return findings
}

func breakdownFinding(b grade.Breakdown) Finding {
	f := Finding{
		Kind: string(b.Kind), Title: breakdownTitles[b.Kind], Category: crash, Severity: Warning,
		Observed: visibleLines(b.Observed), Output: b.Output, Trace: applyMarks(b.Attempt.Trace, b.Marks),
	}
	if b.Kind == record.ClientCrashed || b.Kind == record.ClientExited {
		f.Title += " (" + b.Attempt.Exit.Status + ")"
	}
	if b.Verdict == record.Fail {
		f.Severity = Failure
	}
	return f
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
