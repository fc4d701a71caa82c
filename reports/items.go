package reports

import (
	"cmp"
	"slices"
	"strings"
)

// item is one line of a list in a report. Its texts are visible.
type item struct {
	verdict            Verdict
	number, text, note string
	output             string // of a client under test, on lines of its own
}

// maxOutputBytes bounds the output that an item shows.
const maxOutputBytes = 1200

// findingItems returns a line for each finding.
func findingItems(findings []Finding) []item {
	items := make([]item, len(findings))
	for i, f := range findings {
		items[i] = item{verdict: f.verdict(), text: f.title(), note: some(f.Statements, 1)}
		if f.KnownReason != "" {
			items[i].note = strings.TrimPrefix(items[i].note+"; "+oneLine(clip(f.KnownReason, maxTitle)), "; ")
		}
	}
	return items
}

// fixedItems returns a line for each entry of the baseline that can go.
func (r Result) fixedItems() (items []item) {
	if r.Baseline != nil && r.gate() == nil { // the gate lists its fixes among the changes
		for _, line := range r.Baseline.Fixed {
			items = append(items, item{verdict: Pass, text: oneLine(clip(line, maxNameBytes))})
		}
	}
	return items
}

// undecided returns the reasons why statements that the baseline does not have got no verdict.
func (r Result) undecided() []item {
	return slices.Concat(r.reasons(Error), r.reasons(Inconclusive))
}

// reasons returns a line for each reason why statements have the verdict, the most
// frequent first.
func (r Result) reasons(v Verdict) []item {
	var order []string
	keys, outputs := map[string][]string{}, map[string]string{}
	for _, s := range r.Statements {
		if s.Verdict != v || r.since(s) == "known" {
			continue
		}
		output := ""
		if r.subject().IsClient() {
			s.Reason, output, _ = strings.Cut(s.Reason, "\n")
		}
		reason := clip(withoutRun(firstLine(s), r.names()), maxTitle)
		by := s.decisive().BlockedBy
		if i := slices.IndexFunc(s.Checks, func(c Check) bool { return c.Elsewhere }); i >= 0 && v == Inconclusive {
			by = cmp.Or(by, s.Checks[i].Subject)
		}
		if by != "" {
			reason = "blocked by the violation of " + oneLine(clip(by, maxKeyBytes))
		}
		if keys[reason] == nil {
			order, outputs[reason] = append(order, reason), visibleLines(clip(output, maxOutputBytes))
		}
		keys[reason] = append(keys[reason], s.ID)
	}
	slices.SortStableFunc(order, func(a, b string) int { return cmp.Compare(len(keys[b]), len(keys[a])) })
	items := make([]item, len(order))
	for i, reason := range order {
		items[i] = item{verdict: v, text: reason, note: some(keys[reason], 1), output: outputs[reason]}
	}
	return items
}

// attention returns the statements that did not come out well, worst first, and
// those that the baseline has after all others.
func attention(r Result) []Statement {
	var list, known []Statement
	for _, v := range []Verdict{Fail, Error, Inconclusive, Warn} {
		for _, s := range r.Statements {
			switch {
			case s.Verdict != v:
			case r.since(s) == "known":
				known = append(known, s)
			default:
				list = append(list, s)
			}
		}
	}
	return append(list, known...)
}

// decisive returns the first check that has the verdict of the statement.
func (s Statement) decisive() Check {
	for _, c := range s.Checks {
		if c.Verdict == s.Verdict {
			return c
		}
	}
	return Check{}
}

// firstLine says in one line what happened to a statement.
func firstLine(s Statement) string {
	for _, c := range s.Checks {
		if c.Verdict == s.Verdict && c.Observed != "" {
			return c.line()
		}
	}
	return oneLine(cmp.Or(s.Reason, s.Summary))
}

// checkLine is the line of a check in the words of a report.
func (r Result) checkLine(c Check) string {
	c = c.reduced()
	c.Observed = r.inWords(c.Observed, c.Trace)
	return withoutRun(c.line(), r.names())
}

// line says in one line what came of a check.
func (c Check) line() string {
	switch {
	case c.Observed == "" || c.Confirmation == unconfirmed:
		return c.qualified(oneLine(c.Reason))
	case c.Expected == "":
		return c.qualified(oneLine(c.Observed))
	}
	return c.qualified("expected: " + oneLine(c.Expected) + "; observed: " + oneLine(c.Observed))
}
