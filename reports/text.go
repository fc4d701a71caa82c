package reports

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"slices"
	"sort"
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

// maxLines is the length that the text report keeps to, unless the marked packets of
// its failures alone need more.
const maxLines = 290

// Text writes the report for a terminal: the failures that the baseline does not
// have with their packets, a line for each other finding, and the verdict.
func Text(w io.Writer, r Result, o TextOptions) error {
	t := newText(w, r, o)
	switch {
	case o.Quiet:
		t.printf("%s\n", t.sentence())
	case o.Verbose:
		t.everything()
	default:
		t.brief(t.fitting(o))
	}
	return t.b.Flush()
}

// fitting returns the first of the densities at which the report keeps to maxLines, and
// how many findings then have room for the one before it.
func (t *textReport) fitting(o TextOptions) (level, favoured int) {
	fits := func(level, favoured int) bool {
		return t.height(textOf(t.r, o, func(t *textReport) { t.brief(level, favoured) })) <= maxLines
	}
	for level := range densities {
		if fits(level, 0) {
			return level, sort.Search(len(t.r.Findings), func(n int) bool { return level == 0 || !fits(level, n+1) })
		}
	}
	return len(densities) - 1, maxFewFindings // it is too long anyway
}

// brief prints the default report.
func (t *textReport) brief(level, favoured int) {
	d := densities[level]
	t.header()
	failures, known, warnings := t.r.triage()
	inFull := failures
	if len(failures)+len(warnings) <= maxFewFindings {
		inFull, warnings = slices.Concat(failures, warnings), nil
	}
	for i, f := range inFull {
		if i < favoured {
			t.finding(i+1, f, densities[level-1])
		} else {
			t.finding(i+1, f, d)
		}
	}
	t.list("Warnings", findingItems(warnings), d)
	t.list("Known failures", findingItems(known), d)
	aside := d
	aside.items /= 4
	t.list("Undecided", t.r.undecided(), aside)
	t.list("Skipped", t.r.reasons(Skip), aside)
	if len(t.r.Run.Selectors) > 0 && len(failures) == 0 {
		t.list("Not supported by the broker", t.r.reasons(Unsupported), aside)
	}
	t.fixed(d)
	t.leftovers()
	t.campaign()
	if len(failures) > 1 { // they have scrolled off by now
		t.list("Failures", numbered(failures), d)
	}
	t.conclusion()
}

// maxFewFindings is the number of findings up to which warnings show their packets too.
const maxFewFindings = 5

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
	parts := []string{t.paint(layout.Bold, "mqttcheck") + " " + Visible(clip(t.r.Tool.Version, 80)), t.r.broker()}
	if t.r.Broker.Name != "" && !t.r.Target.Embedded && t.r.Target.URL != "" {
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
	t.hang("", strings.TrimSpace(t.r.footer()+". "+t.r.headline().Rest), layout.Dim)
	t.hang("", t.sentence(), nil)
}

func (t *textReport) sentence() string {
	h := t.r.headline()
	if t.r.Target.Embedded {
		h.Detail += " This is " + embeddedName + "."
	}
	return t.paint(styleOf(h.verdict()).Bold(), strings.ToUpper(h.Head)) + ": " + h.Detail
}

// textReport is a text report in the making.
type textReport struct {
	b     *bufio.Writer
	r     Result
	width int
	color bool
}

// minWidth is the least width that leaves room beside the labels.
const minWidth = 50

func newText(w io.Writer, r Result, o TextOptions) *textReport {
	return &textReport{b: bufio.NewWriter(w), r: r, width: max(cmp.Or(o.Width, layout.DefaultWidth), minWidth), color: o.Color}
}

// textOf returns what print prints. The other formats quote packets with it.
func textOf(r Result, o TextOptions, print func(*textReport)) string {
	var s strings.Builder
	t := newText(&s, r, o)
	print(t)
	_ = t.b.Flush() // a Builder does not fail
	return s.String()
}

// height returns the rows that a text takes on the terminal, which breaks long commands.
func (t *textReport) height(text string) (rows int) {
	for line := range strings.Lines(text) {
		rows += 1 + max(0, layout.Columns(line)-1)/t.width
	}
	return rows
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
