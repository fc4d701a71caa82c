package reports

import (
	"fmt"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
)

const (
	guaranteesHeading = "Guarantees"
	// guaranteeColumns is the width of the longest title of a guarantee.
	guaranteeColumns = 28
	// maxUntestedRows is how many guarantees that were not tested get a line each.
	maxUntestedRows = 3
)

// guarantees prints the summary. It serves as the table of contents of some findings, which it numbers.
func (t *textReport) guarantees(numbered []Finding) {
	rows := t.r.guarantees()
	saysSomething := func(row guaranteeRow) bool { return row.State != notTested && row.State != partlyTested }
	if !slices.ContainsFunc(rows, saysSomething) {
		return
	}
	t.hang("", guaranteesHeading, layout.Bold)
	tested := slices.DeleteFunc(slices.Clone(rows), func(row guaranteeRow) bool { return row.State == notTested })
	untested := len(rows) - len(tested)
	if untested > maxUntestedRows {
		rows = tested
	}
	numbers := numbersOf(numbered)
	for _, row := range rows {
		afterViolation := countFindings(row.OfViolating()) + " " + t.r.subject().Occurs(violating)
		if row.NeedsViolation() {
			t.guaranteeLine(row.Verdict(), row.Title, afterViolation)
			t.findingsOfRow(row.Findings, numbers)
			continue
		}
		t.guaranteeLine(row.Verdict(), row.Title, row.Words())
		t.findingsOfRow(row.OfConforming(), numbers)
		if len(row.OfViolating()) > 0 {
			t.hang("      ", afterViolation, layout.Dim)
			t.findingsOfRow(row.OfViolating(), numbers)
		}
	}
	if untested > maxUntestedRows {
		t.guaranteeLine(Untested, fmt.Sprint(untested, " others"), string(notTested))
	}
	t.printf("\n")
}

func (t *textReport) guaranteeLine(v Verdict, title, state string) {
	head := "  " + t.verdict(v, v.glyph()) + " "
	if t.width < 2*guaranteeColumns+10 {
		t.hang(head, title+": "+state, nil)
		return
	}
	t.hang(head+layout.Pad(title, guaranteeColumns+2), state, styleOf(v))
}

// findingsOfRow prints the titles of the findings that have a number, and of new warnings for conforming peers.
func (t *textReport) findingsOfRow(list []Finding, numbers map[findingKey]int) {
	for _, f := range list {
		head := "      " + t.verdict(f.verdict(), f.verdict().glyph()) + " "
		if n := numbers[f.key()]; n > 0 {
			t.hang(head+fmt.Sprint(n, ". "), f.title(), nil)
		} else if f.Peer != violating && t.r.Baseline == nil {
			t.hang(head, f.title(), nil)
		}
	}
}

// numbersOf returns the place of each finding in a list, from 1.
func numbersOf(list []Finding) map[findingKey]int {
	numbers := map[findingKey]int{}
	for i, f := range list {
		numbers[f.key()] = i + 1
	}
	return numbers
}
