package reports

import (
	"fmt"
	"strings"
)

// summary prints the table of verdicts by level, a line for each statement that
// needs attention, and the verdict in a sentence.
func (t *textReport) summary() {
	t.line()
	columnsOf := []Verdict{Pass, Fail, Error, Warn, Inconclusive, Unsupported, Info, Skip, Untested}
	t.printf("  %-10s", "")
	for _, v := range columnsOf {
		t.printf(" %*s", cellWidth(v), v)
	}
	t.printf("  %6s\n", "of")
	for _, level := range levels(t.r.Summary) {
		t.counts(level, t.r.Summary.ByLevel[level], columnsOf)
	}
	t.counts("all", t.r.Summary.ByVerdict, columnsOf)
	t.line()
	for _, f := range t.r.incidents() {
		line := oneLine(clip(f.Title, maxTitle))
		if since := t.r.sinceFinding(f); since != "" {
			line = since + ": " + line
		}
		t.printf("  %s %s\n", t.verdict(f.verdict(), f.verdict().glyph()), clipColumns(line, t.width-4))
	}
	for _, s := range attention(t.r) {
		line := firstLine(s)
		if s.Verdict.accuses() {
			line = s.decisive().qualified(oneLine(s.Summary)) // there is no room for what was expected and observed
		}
		if since := t.r.since(s); since != "" {
			line = since + ": " + line
		}
		t.printf("  %s %-30s %s\n", t.verdict(s.Verdict, s.Verdict.glyph()), Visible(s.ID), clipColumns(line, t.width-36))
	}
	t.fixed()
	t.grouped(Skip)
	t.grouped(Unsupported)
	t.printf("\n")
	t.leftovers()
	h := t.r.headline()
	sgr := map[string]string{"good": green, "bad": red, "open": purple}[h.Mood]
	t.field("", 0, t.paint(bold+";"+sgr, strings.ToUpper(h.Head))+": "+h.Detail, "")
	if h.Rest != "" {
		t.field("", 0, h.Rest, "")
	}
	t.printf("%s\n", t.paint(dim, t.r.footer()))
}

// fixed prints the lines of the baseline that can go.
func (t *textReport) fixed() {
	if t.r.Baseline == nil || len(t.r.Baseline.Fixed) == 0 {
		return
	}
	t.printf("\n  Fixed since: take out of %s\n", Visible(t.r.Baseline.File))
	for _, line := range t.r.Baseline.Fixed {
		t.printf("  %s %s\n", t.verdict(Pass, Pass.glyph()), Visible(line))
	}
}

// leftovers prints what the run left on the broker.
func (t *textReport) leftovers() {
	note := t.r.leftoverNote()
	if note == nil {
		return
	}
	t.printf("  %s:\n", t.paint(yellow, note.Head))
	for _, item := range note.Items {
		t.printf("%s\n", noCommand("    "+item))
	}
	t.field("  ", 2, note.Remedy, "")
	t.printf("\n")
}

func cellWidth(v Verdict) int { return max(5, len(v)) }

func (t *textReport) counts(name string, c Counts, columns []Verdict) {
	t.printf("  %-10s", Visible(name))
	for _, v := range columns {
		cell := fmt.Sprintf("%*s", cellWidth(v), "–")
		if n := c.Of(v); n > 0 {
			cell = t.verdict(v, fmt.Sprintf("%*d", cellWidth(v), n))
		}
		t.printf(" %s", cell)
	}
	t.printf("  %6d\n", c.Total())
}

// grouped prints a line for each reason why statements have the verdict.
func (t *textReport) grouped(v Verdict) {
	var order []string
	ids := map[string][]string{}
	for _, s := range t.r.Statements {
		if s.Verdict != v {
			continue
		}
		reason := oneLine(s.Reason)
		if ids[reason] == nil {
			order = append(order, reason)
		}
		ids[reason] = append(ids[reason], s.ID)
	}
	for _, reason := range order {
		name := Visible(ids[reason][0])
		if n := len(ids[reason]); n > 1 {
			name = fmt.Sprintf("%s +%d", name, n-1)
		}
		t.printf("  %s %-30s %s\n", t.verdict(v, v.glyph()), name, t.paint(dim, clipColumns(reason, t.width-36)))
	}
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
	if s.Reason != "" {
		return oneLine(s.Reason)
	}
	return oneLine(s.Summary)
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

// oneLine returns text of several lines as one.
func oneLine(s string) string {
	return Visible(strings.Join(strings.Fields(visibleLines(s)), " "))
}
