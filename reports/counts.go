package reports

import (
	"fmt"
	"slices"
	"strings"
)

// Each statement is tested, undecided or not tested.
func (c Counts) tested() int    { return c.Judged() + c.Info }
func (c Counts) undecided() int { return c.Inconclusive + c.Error }
func (c Counts) notTested() int { return c.Unsupported + c.Skip + c.Untested }

// inWords is the sentence in which every format counts each statement once.
func (c Counts) inWords(s subject) string {
	var parts []string
	for _, part := range []struct {
		n    int
		what string
	}{
		{c.Fail, "violated"}, {c.Warn, "with warnings"}, {c.Pass, "passed"}, {c.Info, "implementation-defined"},
		{c.undecided(), "undecided"},
		{c.Skip, "skipped"}, {c.Unsupported, "not supported by the " + s.Noun()},
		{c.Untested, "without a check that ran"},
	} {
		if part.n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", part.n, part.what))
		}
	}
	if len(parts) == 0 {
		return "No statements."
	}
	return plural(c.Total(), "statement", "statements") + ": " + strings.Join(parts, ", ") + "."
}

// withRestatements adds to the statements of a finding those that restate one of its checks.
// They have that verdict too, and no violation of their own.
func (r Result) withRestatements(keys []string, members []failedCheck) []string {
	type origin struct{ statement, check string }
	origins := map[origin]bool{}
	for _, o := range members {
		origins[origin{o.statement.ID, o.check.ID}] = true
	}
	restates := func(c Check) bool { return c.Elsewhere && c.Verdict.accuses() && origins[origin{c.Subject, c.ID}] }
	for _, s := range r.Statements {
		if slices.ContainsFunc(s.Checks, restates) && !slices.Contains(keys, s.ID) {
			keys = append(keys, s.ID)
		}
	}
	return keys
}

// splitStatements separates the statements of a finding that the verdict counts as violated from the others.
func (r Result) splitStatements(f Finding) (violated, others []string) {
	if f.Kind != Violation || f.Severity != Failure {
		return nil, f.Statements
	}
	warned := map[string]bool{}
	for i := range r.Statements {
		if s := &r.Statements[i]; s.Verdict == Warn {
			warned[s.ID] = true
		}
	}
	for _, key := range f.Statements {
		if warned[key] {
			others = append(others, key)
		} else {
			violated = append(violated, key)
		}
	}
	return violated, others
}
