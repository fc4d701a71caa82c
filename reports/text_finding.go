package reports

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
)

// Bounds of what is shown of a finding.
const (
	maxSentence    = 4000 // bytes
	maxKeys        = 12   // statements or checks
	maxVerboseKeys = 100
	maxOutputLines = 80 // of what the broker wrote
)

// sentence returns a text of the result as visible lines.
func sentence(s string) string { return visibleLines(clip(s, maxSentence)) }

// finding prints a finding in full, after its number.
func (t *textReport) finding(number string, f Finding) {
	head := t.verdict(f.verdict(), f.verdict().glyph()+" "+number)
	t.hang(head, t.paint(layout.Bold, f.title())+" "+t.paint(layout.Dim, "("+t.r.tags(f)+")"), nil)
	t.findingBody(f)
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
func (t *textReport) findingBody(f Finding) {
	t.evidence(f)
	t.field("Occurs", t.r.subject().Occurs(f.Peer))
	t.violated(f)
	t.output(f.Output)
	for _, p := range shownFacts(f.Facts) {
		t.field(p.Name, p.Value)
	}
	if t.r.Campaign != nil {
		t.baselineKeys(f.Checks)
	} else if isBreakdown(f.Kind) {
		t.keys("Checks", f.Checks)
	} else if f.Kind != Violation && len(f.Checks) > 1 {
		t.keys("Suspects", f.Checks)
	} else if t.verbose {
		t.keys("Checks", f.Checks)
	}
	t.field("Hint", sentence(f.Hint))
	t.field("Known", sentence(f.KnownReason))
	t.verbatim("Run it", f.command())
	if names := commandVariable.FindAllString(f.command(), -1); names != nil && !t.explainedVariables {
		t.explainedVariables = true
		t.field("Before that", "Set "+strings.Join(names, " and ")+". Reports leave out such values, which may contain credentials.")
	}
}

var commandVariable = regexp.MustCompile(`\bMQTTCHECK_[A-Z0-9_]+`)

func (f Finding) command() string { return Visible(clip(f.Command, maxRerun+maxKeyBytes)) }

// evidence prints what was expected and observed, the exchange, and the control.
func (t *textReport) evidence(f Finding) {
	t.field("Expected", sentence(f.Expected))
	if !strings.EqualFold(strings.TrimSuffix(f.Observed, "."), f.Title) {
		t.field("Observed", sentence(f.Observed))
	}
	t.trace(t.r.view(f))
	t.field("Control", sentence(f.Control))
	t.field("Not reduced", sentence(f.NotReduced))
	t.field("Second run", secondRuns[f.Confirmation])
}

func (t *textReport) keys(name string, keys []string) {
	if t.verbose {
		t.field(name, some(keys, maxVerboseKeys))
	} else {
		t.field(name, some(keys, maxKeys))
	}
}

// baselineKeys prints each key whole on a line of its own, to be copied.
func (t *textReport) baselineKeys(keys []string) {
	name := "Key"
	for _, key := range keys[:min(len(keys), maxVerboseKeys)] {
		t.verbatim(name, oneLine(clip(key, maxKeyBytes)))
		name = ""
	}
}

// output prints the first lines of what the broker wrote.
func (t *textReport) output(text string) {
	name, left := "Output", maxOutputLines
	for line := range strings.Lines(text) {
		if left--; left < 0 {
			t.verbatim("", "…")
			return
		}
		t.verbatim(name, Visible(clip(strings.TrimRight(strings.ReplaceAll(line, "\t", "  "), "\r\n"), maxTitle)))
		name = ""
	}
}

// secondRuns say what running a check again has shown.
var secondRuns = map[string]string{
	confirmed:    "the same result, with a longer wait",
	intermittent: "intermittent: it did not recur when the check ran alone",
	late:         "late, not lost",
}

// violated prints the statements of a finding.
func (t *textReport) violated(f Finding) {
	if len(f.Statements) == 0 {
		return
	}
	violated, others := t.r.splitStatements(f)
	t.keys("Violates", violated)
	t.keys("Concerns", others)
	t.field("Rule", sentence(t.r.rule(f)))
	if t.verbose {
		t.verbatim("Read", specLink(f.Statements[0]))
	}
}

// rule returns the summary of the statement that the trace of a finding violates, or "".
func (r Result) rule(f Finding) string {
	i := slices.IndexFunc(r.Statements, func(s Statement) bool { return s.ID == f.statement() })
	if i < 0 || f.Kind != Violation {
		return ""
	}
	return r.Statements[i].Summary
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
	if withTrace {
		c = c.reduced()
	}
	said := func(text string) string { return sentence(t.r.inWords(text, c.Trace)) }
	t.field("Check", sentence(c.Name)+" ("+string(c.Verdict)+")")
	t.verbatim("Check id", Visible(clip(c.ID, maxKeyBytes)))
	t.field("Reason", said(c.ownReason()))
	t.field("Expected", said(c.Expected))
	t.field("Observed", said(c.Observed))
	t.field(nodesFact, t.r.nodesOf(c.Trace))
	if withTrace {
		t.trace(t.r.viewOfCheck(s, c))
		if c.Reduction != nil {
			t.field("Control", said(c.Reduction.Control))
		}
	}
	for _, p := range c.details() {
		t.field(p.Name, p.Value)
	}
	t.field("Known", sentence(c.KnownReason))
	t.field("Source", Visible(clip(c.Source, maxKeyBytes)))
}
