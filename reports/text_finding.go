package reports

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
)

// density is how much is shown of a finding. Its title, what was expected and
// observed, its marked packets and its command always are.
type density struct {
	rows       int  // of the trace, marked ones included
	marks      int  // rows of one role
	text       int  // bytes of a sentence
	keys       int  // statements
	items      int  // of a list of findings
	rule, hint bool // the summary of its first statement; its hint
	roomy      bool // gaps in a trace and second runs have a line, and the items of lists all have their note
	verbose    bool // the time of every event, the bytes of marked ones, all checks, and a link
}

// densities are tried in turn until a report is short enough.
var densities = []density{
	{rows: 12, marks: 4, text: 1000, keys: 12, items: 20, rule: true, hint: true, roomy: true},
	{rows: 7, marks: 3, text: 500, keys: 6, items: 20, rule: true, hint: true},
	{rows: 6, marks: 2, text: 400, keys: 4, items: 20, hint: true},
	{rows: 4, marks: 2, text: 300, keys: 2, items: 15, hint: true},
	{rows: 2, marks: 1, text: 200, keys: 2, items: 15},
}

// complete is the density of a verbose report, and of JUnit.
var complete = density{rows: 40, marks: 40, text: 4000, keys: 100, items: maxEntries, rule: true, hint: true, roomy: true, verbose: true}

// sentence returns a text of the result as visible lines.
func (d density) sentence(s string) string { return visibleLines(clip(s, d.text)) }

// finding prints the nth finding in full.
func (t *textReport) finding(n int, f Finding, d density) {
	t.hang(t.verdict(f.verdict(), fmt.Sprintf("%s %d. ", f.verdict().glyph(), n)), t.paint(layout.Bold, f.title())+" "+t.paint(layout.Dim, "("+t.r.tags(f)+")"), nil)
	t.findingBody(f, d)
	t.printf("\n")
}

func (f Finding) title() string { return oneLine(clip(f.Title, maxTitle)) }

// tags classifies a finding: "new failure, loss".
func (r Result) tags(f Finding) string {
	tags := strings.TrimSpace(r.sinceFinding(f) + " " + Visible(clip(string(f.Severity), 12)))
	if f.Category != "" {
		tags += ", " + f.Category.words()
	}
	return tags
}

// findingBody prints what stands beneath the title of a finding.
func (t *textReport) findingBody(f Finding, d density) {
	t.field("Expected", d.sentence(f.Expected))
	if !strings.EqualFold(strings.TrimSuffix(f.Observed, "."), f.Title) {
		t.field("Observed", d.sentence(f.Observed))
	}
	rows := d.rows
	if !slices.ContainsFunc(f.Trace, Event.marked) { // as after a crash: its end is all there is to go on
		rows = max(rows, densities[0].rows)
	}
	t.trace(t.r.view(f, rows), d)
	t.field("Second run", secondRun(f.Confirmation, d))
	t.violated(f, d)
	t.output(f.Output, d)
	for _, p := range shownFacts(f.Facts) {
		t.field(p.Name, p.Value)
	}
	if t.r.Campaign != nil {
		t.baselineKeys(f.Checks)
	} else if f.Kind != Violation && len(f.Checks) > 1 {
		t.field("Suspects", some(f.Checks, d.keys))
	} else if d.verbose {
		t.field("Checks", some(f.Checks, d.keys))
	}
	if d.hint {
		t.field("Hint", d.sentence(f.Hint))
	}
	t.field("Known", d.sentence(f.KnownReason))
	t.verbatim("Run it", Visible(clip(f.Command, maxRerun+maxKeyBytes)))
}

// baselineKeys prints each key whole on a line of its own, to be copied.
func (t *textReport) baselineKeys(keys []string) {
	name := "Key"
	for _, key := range keys[:min(len(keys), complete.keys)] {
		t.verbatim(name, oneLine(clip(key, maxKeyBytes)))
		name = ""
	}
}

// output prints the first lines of what the broker wrote.
func (t *textReport) output(text string, d density) {
	name, left := "Output", 2*d.rows
	for line := range strings.Lines(text) {
		if left--; left < 0 {
			t.verbatim("", "…")
			return
		}
		t.verbatim(name, Visible(clip(strings.TrimRight(strings.ReplaceAll(line, "\t", "  "), "\r\n"), maxTitle)))
		name = ""
	}
}

// secondRun says what running a check again has shown.
func secondRun(confirmation string, d density) string {
	switch {
	case confirmation == confirmed && d.roomy:
		return "the same result, with a longer wait"
	case confirmation == intermittent:
		return "intermittent: it did not recur when the check ran alone"
	case confirmation == late:
		return "late, not lost"
	}
	return ""
}

// violated prints the statements of a finding.
func (t *textReport) violated(f Finding, d density) {
	if len(f.Statements) == 0 {
		return
	}
	violated, others := t.r.splitStatements(f)
	t.field("Violates", some(violated, d.keys))
	t.field("Concerns", some(others, d.keys))
	if f.Kind == Violation && d.rule {
		if i := slices.IndexFunc(t.r.Statements, func(s Statement) bool { return s.ID == f.Statements[0] }); i >= 0 {
			t.field("Rule", d.sentence(t.r.Statements[i].Summary))
		}
	}
	if d.verbose {
		t.verbatim("Read", specLink(f.Statements[0]))
	}
}

// some names the first of a list of keys, and counts the others.
func some(keys []string, most int) string {
	var names []string
	for _, key := range keys[:min(len(keys), most)] {
		names = append(names, oneLine(clip(key, maxKeyBytes)))
	}
	if len(keys) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names, ", "), len(keys)-most)
	}
	return strings.Join(names, ", ")
}

// checkBody prints what one check says of a statement.
func (t *textReport) checkBody(s Statement, c Check, withTrace bool) {
	d := complete
	said := func(text string) string { return d.sentence(withoutRun(text, t.r.names())) }
	t.field("Check", d.sentence(c.Name)+" ("+string(c.Verdict)+")")
	t.verbatim("Check id", Visible(clip(c.ID, maxKeyBytes)))
	t.field("Reason", said(c.ownReason()))
	t.field("Expected", said(c.Expected))
	t.field("Observed", said(c.Observed))
	t.field(nodesFact, t.r.nodesOf(c.Trace))
	if withTrace {
		t.trace(t.r.viewOfCheck(s, c, d.rows), d)
	}
	for _, p := range c.details() {
		t.field(p.Name, p.Value)
	}
	t.field("Known", d.sentence(c.KnownReason))
	t.field("Source", Visible(clip(c.Source, maxKeyBytes)))
}
