package reports

import (
	"fmt"
	"io"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
)

// CompareText writes the guarantees and numbers of each result, the features, statements and behaviour
// on which they differ, and what changed between two results.
func CompareText(w io.Writer, results []Named, o TextOptions) error {
	c, err := compare(results)
	if err != nil {
		return err
	}
	t := &comparisonText{comparison: c, textReport: newText(w, Result{}, o)}
	t.layOut()
	t.guaranteeTable()
	t.guaranteeFindings()
	t.facts("Features that differ", c.Features)
	t.facts(c.Subject.Greeting()+" properties that differ", c.Announced)
	t.behaviours()
	t.statements()
	if c.Changes != nil {
		t.changes()
	}
	t.overview()
	return t.b.Flush()
}

// comparisonText is a comparison for a terminal in the making.
type comparisonText struct {
	comparison
	*textReport

	first, cell int  // columns of the first cell of a row, and of the others
	numbered    bool // there is no room for names and words: columns have numbers and signs
}

func (t *comparisonText) layOut() {
	const longestVerdict, longestName, longestLabel = len("- inconclusive"), 20, 38
	t.cell = longestVerdict
	for _, r := range t.Results {
		t.cell = max(t.cell, min(layout.Columns(r.Name), longestName))
	}
	n := len(t.Results)
	if t.numbered = 2+longestLabel+n*(t.cell+1) > t.width; t.numbered {
		t.cell = min(max((t.width-2-longestLabel)/n-1, 2), longestVerdict)
	}
	t.first = min(max(t.width-2-n*(t.cell+1), 18), 90)
}

func (t *comparisonText) heading(text string) { t.hang("", text, layout.Bold) }

func (t *comparisonText) row(label string, cell func(i int) (string, layout.Style)) {
	line := "  " + layout.Pad(layout.Clip(label, t.first), t.first)
	for i := range t.Results {
		text, style := cell(i)
		line += " " + layout.Pad(t.paint(style, layout.Clip(text, t.cell)), t.cell)
	}
	t.printf("%s\n", noCommand(strings.TrimRight(line, " ")))
}

func (t *comparisonText) tableHead(title string) {
	t.heading(title)
	t.row("", func(i int) (string, layout.Style) {
		if t.numbered {
			return fmt.Sprint(i + 1), layout.Bold
		}
		return t.Results[i].Name, layout.Bold
	})
}

func (t *comparisonText) facts(title string, facts []comparedFact) {
	rows := 0
	for _, f := range facts {
		if !f.Differs {
			continue
		}
		if rows++; rows == 1 {
			t.tableHead(title)
		}
		t.row(f.Name, func(i int) (string, layout.Style) {
			c := f.Cells[i]
			if c.Text == "" || c.Verdict != "" && layout.Columns(c.Text) > t.cell {
				return c.Verdict.glyph(), styleOf(c.Verdict)
			}
			return c.Text, styleOf(c.Verdict)
		})
	}
	if rows > 0 {
		t.printf("\n")
	}
}

func (t *comparisonText) statements() {
	for _, s := range t.Sections {
		if !s.Differs {
			continue
		}
		t.tableHead(s.Name())
		for _, r := range s.Rows {
			if r.Agreement != differ {
				continue
			}
			t.row(Visible(r.ID)+"  "+oneLine(r.Summary), func(i int) (string, layout.Style) {
				v := r.Cells[i].Verdict
				if t.numbered {
					return v.glyph(), styleOf(v)
				}
				return v.glyph() + " " + string(v), styleOf(v)
			})
		}
		t.printf("\n")
	}
}

func (t *comparisonText) behaviours() {
	rows := 0
	for _, b := range t.Behaviours {
		if !b.Differs() {
			continue
		}
		if rows++; rows == 1 {
			t.heading("Implementation-defined behaviour that differs")
		}
		t.hang("  ", Visible(b.Key), layout.Dim)
		for _, v := range b.Variants {
			t.hang("  - ", strings.Join(v.Results, ", ")+": "+v.Text, nil)
		}
	}
	if rows > 0 {
		t.printf("\n")
	}
}

func (t *comparisonText) changes() {
	for _, list := range t.Changes.Lists() {
		t.heading(list.Heading)
		for _, c := range list.Changes {
			t.hang("  "+t.verdict(list.Verdict, list.Verdict.glyph())+" ", strings.TrimSpace(c.ID+"  "+c.Rule), nil)
			if c.Note != "" {
				t.hang("    ", c.Note, layout.Dim)
			}
		}
		t.printf("\n")
	}
}

// overview stands last, where the terminal leaves it in view.
func (t *comparisonText) overview() {
	name := 0
	for _, r := range t.Results {
		name = max(name, min(layout.Columns(r.Name), t.width-40))
	}
	t.hang(layout.Pad("", 4+name+2), "violated  warnings  passed  other", layout.Bold)
	for i, r := range t.Results {
		t.printf("%2d  %s  %8d  %8d  %6d  %5d\n", i+1, layout.Pad(layout.Clip(r.Name, name), name),
			r.Counts.Fail, r.Counts.Warn, r.Counts.Pass, r.Counts.Total()-r.Counts.Judged())
		for _, caveat := range r.Caveats {
			t.hang("    ", caveat, layout.Yellow)
		}
	}
	t.printf("\n")
	if t.numbered {
		t.hang("", legend(), layout.Dim)
	}
	t.hang("", t.Sentence(), nil)
	if t.Changes != nil {
		t.heading(t.ChangeSentence())
	}
}
