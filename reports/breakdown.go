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
		f.Site = b.Attempt.Exit.Status
	}
	if b.Verdict == record.Fail {
		f.Severity = Failure
	}
	return f
}
