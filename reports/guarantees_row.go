package reports

// This file has the words and signs with which every format shows a row of the guarantees.

import (
	"fmt"
	"slices"
)

// OfConforming returns the findings of the row that need no violation by the peer.
func (row guaranteeRow) OfConforming() []Finding {
	return row.Findings[:len(row.Findings)-len(row.OfViolating())]
}

// OfViolating returns the other findings.
func (row guaranteeRow) OfViolating() []Finding {
	if i := slices.IndexFunc(row.Findings, func(f Finding) bool { return f.Peer == violating }); i >= 0 {
		return row.Findings[i:]
	}
	return nil
}

// decisive returns the findings by which a row is marked: the failures or else the warnings, of conforming peers
// if there are any.
func (row guaranteeRow) decisive() []Finding {
	list := row.OfConforming()
	if len(list) == 0 {
		list = row.Findings
	}
	if failures := slices.DeleteFunc(slices.Clone(list), func(f Finding) bool { return f.verdict() != Fail }); len(failures) > 0 {
		return failures
	}
	return list
}

// Verdict returns the verdict whose sign and colour the row is shown with.
func (row guaranteeRow) Verdict() Verdict {
	switch row.State {
	case hasFindings:
		return row.decisive()[0].verdict()
	case noFaultFound:
		return Pass
	case partlyTested:
		return Inconclusive
	case notOffered:
		return Unsupported
	}
	return Untested
}

// NeedsViolation tells whether the row has findings, and none that conforming peers can meet.
func (row guaranteeRow) NeedsViolation() bool {
	return row.State == hasFindings && len(row.OfConforming()) == 0
}

// Words returns the state of the row, such as "2 failures, 1 warning" or "not offered".
func (row guaranteeRow) Words() string {
	switch {
	case len(row.OfConforming()) > 0 && len(row.OfViolating()) > 0:
		return fmt.Sprintf("%s, and %d more after a violation", countFindings(row.OfConforming()), len(row.OfViolating()))
	case row.State == hasFindings:
		return countFindings(row.Findings)
	case row.Note != "":
		return string(row.State) + ": " + row.Note
	}
	return string(row.State)
}

func countFindings(list []Finding) string {
	failures := 0
	for _, f := range list {
		if f.verdict() == Fail {
			failures++
		}
	}
	failed, warned := plural(failures, "failure", "failures"), plural(len(list)-failures, "warning", "warnings")
	switch failures {
	case 0:
		return warned
	case len(list):
		return failed
	}
	return failed + ", " + warned
}

// Sign returns the row as a cell of a comparison, such as "✗ 2". [subject.SignLegend] explains it.
func (row guaranteeRow) Sign() string {
	switch {
	case row.NeedsViolation():
		return fmt.Sprintf("(%s %d)", row.Verdict().glyph(), len(row.decisive()))
	case row.State == hasFindings:
		return fmt.Sprintf("%s %d", row.Verdict().glyph(), len(row.decisive()))
	case row.State == notPublished:
		return "n/p"
	}
	return row.Verdict().glyph()
}

// SignLegend explains the cells of a comparison.
func (s subject) SignLegend() string {
	return "✗ counts the failures that occur " + s.Occurs(conforming) + ", and ! counts the warnings if there is no such failure. " +
		"A count in parentheses is of findings that occur " + s.Occurs(violating) + ". " +
		"✓ no fault found, ? partly tested, – not offered, · not tested, n/p not published."
}
