package reports

import (
	"fmt"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
)

// list prints the first items under a heading, unless there are none.
func (t *textReport) list(heading string, items []item, most int) {
	if len(items) == 0 {
		return
	}
	t.hang("", heading, layout.Bold)
	for _, it := range items[:min(len(items), most)] {
		head, text := "  "+t.verdict(it.verdict, it.verdict.glyph()+" "+it.number), it.text
		if it.note != "" {
			text += " " + t.paint(layout.Dim, "("+it.note+")")
		}
		t.hang(head, text, nil)
		for line := range strings.Lines(it.output) {
			t.hang("      ", strings.TrimSpace(line), layout.Dim)
		}
	}
	if len(items) > most {
		t.printf("    %s\n", t.paint(layout.Dim, fmt.Sprintf("and %d more; --verbose shows all", len(items)-most)))
	}
	t.printf("\n")
}

// numbered is the table of contents of the findings.
func numbered(findings []Finding) []item {
	items := make([]item, len(findings))
	for i, f := range findings {
		items[i] = item{verdict: f.verdict(), number: fmt.Sprintf("%*d. ", len(fmt.Sprint(len(findings))), i+1), text: f.title()}
	}
	return items
}

// fixed prints the entries of the baseline that can go.
func (t *textReport) fixed(most int) {
	if t.r.Baseline != nil {
		t.list("Fixed: remove from "+Visible(clip(t.r.Baseline.File, maxKeyBytes)), t.r.fixedItems(), most)
	}
}

// leftovers prints what the run left on the broker.
func (t *textReport) leftovers() {
	note := t.r.leftoverNote()
	if note == nil {
		return
	}
	t.hang("", note.Head, layout.Yellow)
	for _, name := range note.Items {
		t.hang("    ", name, nil)
	}
	t.hang("  ", note.Remedy, nil)
	t.printf("\n")
}
