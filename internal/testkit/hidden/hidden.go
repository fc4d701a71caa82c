// Package hidden finds what a run has recorded and its result does not show. It knows none of the grader's rules:
// everything in the record has to be in a finding, or in the list of what was excused.
package hidden

import (
	"fmt"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
)

// In returns a line for each violation, outage, exit or other breakdown in a record that the result hides.
func In(run record.Run, result reports.Result) []string {
	s := search{result: result, shown: map[string]bool{}}
	for _, f := range result.Findings {
		s.shown[f.Kind] = true
		for _, key := range f.Statements {
			s.shown[key] = s.shown[key] || f.Kind == reports.Violation
		}
	}
	for _, st := range result.Statements {
		if st.Verdict == reports.Fail && !s.shown[st.ID] || st.Verdict == reports.Pass && s.shown[st.ID] {
			s.report("%s is %s, which does not agree with the findings", st.ID, st.Verdict)
		}
	}
	for _, t := range run.Trials {
		s.violation("the profile", record.Outcome{Statement: t.Statement})
	}
	for _, a := range run.Attempts {
		s.attempt(a)
	}
	for _, o := range run.Outages {
		if !s.shown[o.Kind] && !s.excused("", o.Kind) {
			s.report("the broker had an outage (%s: %s)", o.Kind, o.Observed)
		}
	}
	return append(s.problems, Dropped(run)...)
}

// Dropped returns a line for each attempt that the scheduler has received and has not recorded.
func Dropped(run record.Run) (problems []string) {
	recorded := map[int]bool{}
	for _, a := range run.Attempts {
		recorded[a.Number] = true
	}
	for n := 1; n <= run.Received; n++ {
		if !recorded[n] {
			problems = append(problems, fmt.Sprintf("hidden: attempt %d of %d is not in the record", n, run.Received))
		}
	}
	return problems
}

type search struct {
	result   reports.Result
	shown    map[string]bool // the kinds of the findings, and the statements that they violate
	problems []string
}

func (s *search) attempt(a record.Attempt) {
	if a.Exit != nil && !s.hasFinding(a.Exit.Kind, a.ID) && !s.excusedExit(a.ID) {
		s.report("the client exited in %s (%s)", a.ID, a.Exit.Status)
	}
	if a.Breakdown != nil && !s.hasFinding(a.Breakdown.Kind, a.ID) {
		s.report("%s has seen that %s", a.ID, a.Breakdown.Observed)
	}
	for _, v := range a.Validation.Malformed {
		s.violation(a.ID, record.Outcome{Statement: v.Key})
	}
	for _, o := range slices.Concat(a.Outcomes, a.Validation.Judged) {
		if o.Verdict.IsViolation() {
			o.Statement = a.StatementOf(o)
			s.violation(a.ID, o)
		}
	}
	for _, c := range a.Cases {
		for _, o := range c.Violations {
			s.violation(c.ID, o)
		}
	}
	for _, scenario := range a.Scenarios {
		s.attempt(scenario)
	}
}

func (s *search) violation(seenIn string, o record.Outcome) {
	if !s.shown[o.Statement] && !s.shown[o.Broad] && !s.excused(o.Statement, o.Cause) {
		s.report("%s has seen %s violated (%s)", seenIn, o.Statement, o.Cause)
	}
}

func (s *search) excused(statement, cause string) bool {
	return slices.ContainsFunc(s.result.Excused, func(e reports.Excused) bool {
		return e.Statement == statement && (cause == "" || e.Cause == cause) && e.Rule != "" && e.Reason != ""
	})
}

func (s *search) hasFinding(kind record.BreakdownKind, check string) bool {
	return slices.ContainsFunc(s.result.Findings, func(f reports.Finding) bool {
		return f.Kind == string(kind) && slices.Contains(f.Checks, check)
	})
}

func (s *search) excusedExit(check string) bool {
	return slices.ContainsFunc(s.result.Excused, func(e reports.Excused) bool {
		listed := slices.Contains(e.Checks, check) || e.Times > len(e.Checks)
		return e.Cause == "exited" && listed && e.Rule != "" && e.Reason != ""
	})
}

func (s *search) report(format string, args ...any) {
	s.problems = append(s.problems, "hidden: "+fmt.Sprintf(format, args...))
}
