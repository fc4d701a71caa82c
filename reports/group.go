package reports

import (
	"cmp"
	"slices"
	"strings"
)

// violations groups the failed checks and the warnings by their cause.
func (r Result) violations() []Finding {
	var list []Finding
	for _, s := range r.Statements {
		f := Finding{Kind: Violation, Severity: Warning, Category: wrongResponse, Statements: []string{s.ID}, Known: true}
		for _, c := range s.Checks {
			if !c.Verdict.accuses() || c.Elsewhere {
				continue
			}
			if c.Verdict == Fail {
				f.Severity, f.Known = Failure, f.Known && c.Known
			}
			if f.Checks == nil {
				f.ID, f.Expected, f.Observed, f.Trace = strings.ReplaceAll(s.ID, "/", "-"), withoutRun(c.Expected, r.Run.ID), withoutRun(c.Observed, r.Run.ID), c.Trace
				f.Title, _, _ = strings.Cut(f.Observed, "\n")
			}
			if id := cmp.Or(c.SeenIn, c.ID, s.ID); !slices.Contains(f.Checks, id) {
				f.Checks = append(f.Checks, id)
			}
		}
		if f.Known = f.Known && f.Severity == Failure; f.Checks != nil {
			list = append(list, f)
		}
	}
	return list
}
