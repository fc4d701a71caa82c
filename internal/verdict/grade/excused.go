package grade

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// Excused is a violation, an outage or an exit of a client that no finding reports, with the rule that says why.
type Excused struct {
	// Statement is empty for an outage or an exit.
	Statement string
	// Cause is that of the violation, the kind of the outage, or ClientExit.
	Cause string
	Rule  record.Rule
	// Observed and Why are those of the first check.
	Observed, Why string
	Checks        []string
}

// ClientExit is the cause of an excused exit.
const ClientExit = "exited"

// excuses collects an entry for each statement, cause and rule.
type excuses []Excused

func (list *excuses) add(o record.Outcome, by record.Excuse, checks ...string) {
	i := slices.IndexFunc(*list, func(e Excused) bool {
		return e.Statement == o.Statement && e.Cause == o.Cause && e.Rule == by.Rule
	})
	if i < 0 {
		i = len(*list)
		*list = append(*list, Excused{
			Statement: o.Statement, Cause: o.Cause, Rule: by.Rule, Observed: cmp.Or(o.Observed, o.Reason), Why: by.Why,
		})
	}
	(*list)[i].Checks = append((*list)[i].Checks, checks...)
}

// listExcused returns what the rules have withdrawn, given the graded statements.
func listExcused(r record.Run, sheets []*sheet, statements []Statement) []Excused {
	verdicts := map[string]record.Verdict{}
	for _, s := range statements {
		verdicts[s.Key] = s.Verdict
	}
	var list excuses
	for _, s := range sheets {
		list.addViolations(s, verdicts)
		list.addCases(s, verdicts)
		if s.Exit != nil && s.Exit.Excuse.Given() {
			list.add(record.Outcome{Cause: ClientExit, Observed: s.Exit.Status}, s.Exit.Excuse, s.ID)
		}
	}
	for _, o := range r.Outages {
		if o.Excuse.Given() {
			list.add(record.Outcome{Cause: o.Kind, Observed: o.Observed}, o.Excuse, o.Checks...)
		}
	}
	for i := range list {
		list[i].Checks = slices.Compact(list[i].Checks)
	}
	return list
}

func (list *excuses) addViolations(s *sheet, verdicts map[string]record.Verdict) {
	for _, o := range s.tagged {
		o.Statement = s.StatementOf(o)
		reportedAnyway := o.Excuse.Rule == record.SameBehaviour && verdicts[o.Statement].IsViolation()
		if !reportedAnyway {
			list.add(o, o.Excuse, s.ID)
		}
	}
	for _, d := range s.decisions() {
		_, graded := verdicts[d.Statement]
		switch {
		case !d.seen.Verdict.IsViolation():
		case !graded:
			list.add(d.seen, record.Unselected, s.ID)
		case !d.Verdict.IsViolation():
			list.add(d.seen, record.Excuse{Rule: d.Rules[len(d.Rules)-1], Why: d.Reason}, s.ID)
		case slices.Contains(d.Rules, CommonCause):
			why := "it counts under " + d.Statement + ", whose violation explains it"
			list.add(d.seen, record.Excuse{Rule: CommonCause, Why: why}, s.ID)
		}
	}
}

// addCases adds the violations of a family's scenarios that the reported scenarios do not account for.
func (list *excuses) addCases(s *sheet, verdicts map[string]record.Verdict) {
	fallback := record.Excuse{Rule: record.SmallerScenario, Why: "the smallest scenario with this fault decides the verdict"}
	if s.Obstacle != "" {
		fallback = record.Excuse{Rule: NoFairAttempt, Why: s.Why}
	}
	for _, c := range s.Cases {
		for _, o := range c.Violations {
			reported := verdicts[o.Statement].IsViolation() || verdicts[o.Broad].IsViolation()
			if o.Excuse.Given() || !reported {
				list.add(o, cmp.Or(o.Excuse, fallback), c.ID)
			}
		}
	}
}
