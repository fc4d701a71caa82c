package reports

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
)

// TextOptions are how the text report looks.
type TextOptions struct {
	Color   bool
	Width   int  // columns; 0 means 100
	Verbose bool // every finding, statement and observation in full
	Quiet   bool // only the verdict, on one line; it overrides Verbose
}

// IsTerminal tells whether w is a terminal that can show colour and whose lines
// can be written over.
func IsTerminal(w io.Writer) bool { return layout.IsTerminal(w) }

// Text writes the report for a terminal: the failures that the baseline does not
// have with their packets, a line for each other finding, the guarantees, and the verdict.
func Text(w io.Writer, r Result, o TextOptions) error {
	t := newText(w, r, o)
	switch {
	case o.Quiet:
		line := t.sentence()
		if v := r.gateView(o); v != nil {
			line += " " + t.announcement(v.Answer)
		}
		t.printf("%s\n", line)
	case o.Verbose:
		t.everything()
	default:
		t.brief()
	}
	return t.b.Flush()
}

// FindingText writes one finding of a result as [Text] does, without a number.
func FindingText(w io.Writer, r Result, f Finding, o TextOptions) error {
	t := newText(w, r, o)
	t.finding("", f)
	return t.b.Flush()
}

// brief prints the default report.
func (t *textReport) brief() {
	t.header()
	t.changes(maxItems)
	failures, known, warnings := t.r.triage()
	inFull := failures[:min(len(failures), maxWholeFindings)]
	if len(failures)+len(warnings) <= maxFewFindings && t.r.gate() == nil { // a new warning is among the changes
		inFull, warnings = slices.Concat(failures, warnings), nil
	}
	for i, f := range inFull {
		t.finding(fmt.Sprint(i+1, ". "), f)
	}
	t.list("Warnings", findingItems(warnings), maxItems)
	t.list("Known failures", findingItems(known), maxItems)
	t.list("Undecided", t.r.undecided(), maxAsideItems)
	t.list("Skipped", t.r.reasons(Skip), maxAsideItems)
	if len(t.r.Run.Selectors) > 0 && len(failures) == 0 {
		t.list(t.r.subject().unsupported(), t.r.reasons(Unsupported), maxAsideItems)
	}
	if observed := t.r.observationItems(); len(t.r.Run.Selectors) > 0 && len(observed) <= maxObservedItems {
		t.list(observedHeading, observed, maxObservedItems)
	}
	t.fixed(maxItems)
	t.leftovers()
	t.campaign()
	if len(failures) > maxWholeFindings {
		t.hang("", fmt.Sprintf("The first %d failures are shown above; --verbose shows all.", maxWholeFindings), layout.Dim)
		t.printf("\n")
	}
	if t.r.Campaign == nil {
		t.guarantees(slices.Concat(inFull, failures[min(len(failures), len(inFull)):]))
	} else if len(failures) > 1 { // they have scrolled off by now
		t.list("Failures", numbered(failures), maxEntries)
	}
	t.conclusion()
}

// Bounds of the default report.
const (
	maxWholeFindings = 36 // failures with their packets; further ones have only a title
	maxFewFindings   = 5  // up to so many findings, warnings show their packets too
	maxItems         = 20 // of a list of findings
	maxAsideItems    = 5  // of a list of reasons
	maxObservedItems = 40 // a selection with more observations is too wide to be about them
)

const observedHeading = "Implementation-defined behaviour"

// triage returns the findings by what a reader has to do about them.
func (r Result) triage() (failures, known, warnings []Finding) {
	for _, f := range r.Findings {
		switch {
		case f.verdict() != Fail:
			warnings = append(warnings, f)
		case f.Known:
			known = append(known, f)
		default:
			failures = append(failures, f)
		}
	}
	return failures, known, warnings
}

func (t *textReport) header() {
	parts := []string{t.paint(layout.Bold, "mqttcheck") + " " + Visible(clip(t.r.Tool.Version, 80)), t.r.programName()}
	nameIsAddress := t.r.Broker.Name == "" && !t.r.subject().IsClient()
	if !nameIsAddress && !t.r.Target.Embedded && t.r.Target.URL != "" {
		parts = append(parts, Visible(clip(MaskURL(t.r.Target.URL), 200)))
	}
	selection := oneLine(clip(strings.Join(t.r.Run.Selectors, " "), maxTitle))
	if t.r.Campaign != nil {
		selection = oneLine(clip(t.r.Campaign.Kind, 20))
	}
	t.hang("", strings.Join(append(parts, cmp.Or(selection, t.r.versions(" and "))), " · "), nil)
	t.printf("\n")
}

// conclusion prints what was done, and as the last words the verdict.
func (t *textReport) conclusion() {
	if output := t.r.lastOutput(); output != "" {
		t.hang("", lastOutputHeading, layout.Bold)
		for line := range strings.SplitSeq(output, "\n") {
			t.printf("%s\n", strings.TrimRight("  "+line, " "))
		}
		t.printf("\n")
	}
	t.hang("", strings.TrimSpace(t.r.footer()+". "+t.r.headline().Rest), layout.Dim)
	t.hang("", t.sentence(), nil)
	t.gateConclusion()
}

func (t *textReport) sentence() string {
	h := t.r.headline()
	if t.r.Target.Embedded {
		h.Detail += " This is " + t.r.subject().Embedded() + "."
	}
	return t.announcement(h)
}

func (t *textReport) announcement(h headline) string {
	return t.paint(styleOf(h.verdict()).Bold(), strings.ToUpper(h.Head)) + ": " + h.Detail
}

// textReport is a text report in the making.
type textReport struct {
	b     *bufio.Writer
	r     Result
	width int
	color bool
	// verbose adds the time of every event, the bytes of marked packets, all checks, and a link.
	verbose bool

	explainedVariables bool // a finding has said which variables its command needs
}

// minWidth is the least width that leaves room beside the labels.
const minWidth = 50

func newText(w io.Writer, r Result, o TextOptions) *textReport {
	width := max(cmp.Or(o.Width, layout.DefaultWidth), minWidth)
	return &textReport{b: bufio.NewWriter(w), r: r, width: width, color: o.Color, verbose: o.Verbose}
}

// textOf returns what print prints. The other formats quote packets with it.
func textOf(r Result, o TextOptions, print func(*textReport)) string {
	var s strings.Builder
	t := newText(&s, r, o)
	print(t)
	_ = t.b.Flush() // a Builder does not fail
	return s.String()
}

func (t *textReport) printf(format string, args ...any) { fmt.Fprintf(t.b, format, args...) }

func (t *textReport) paint(style layout.Style, s string) string {
	if !t.color {
		return s
	}
	return layout.Paint(style, s)
}

func (t *textReport) verdict(v Verdict, s string) string { return t.paint(styleOf(v), s) }

func styleOf(v Verdict) layout.Style {
	switch v {
	case Pass:
		return layout.Green
	case Fail, Error:
		return layout.Red
	case Warn:
		return layout.Yellow
	case Inconclusive:
		return layout.Purple
	case Info:
		return layout.Blue
	}
	return layout.Dim
}

// hang prints a visible text after its head, wrapped and indented to stay beside it.
func (t *textReport) hang(head, text string, style layout.Style) {
	indent := layout.Columns(head)
	for _, line := range layout.Wrap(text, t.width-indent) {
		t.printf("%s%s\n", head, t.paint(style, noCommand(line)))
		head = strings.Repeat(" ", indent)
	}
}

// label returns the left column of a field.
func label(name string) string { return layout.Pad("  "+name, 14) }

// field prints a visible text under a name, unless it is empty.
func (t *textReport) field(name, text string) {
	if text != "" {
		t.hang(t.paint(layout.Dim, label(name)), text, nil)
	}
}

// verbatim is field for what is to be copied, and so is not wrapped.
func (t *textReport) verbatim(name, text string) {
	if text != "" {
		t.printf("%s%s\n", t.paint(layout.Dim, label(name)), noCommand(text))
	}
}
