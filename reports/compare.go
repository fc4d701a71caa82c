package reports

import (
	"bufio"
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"maps"
	"slices"
	"strings"
)

//go:embed compare.gohtml
var compareTemplate string

// Named is a result with the name that it has in a comparison.
type Named struct {
	Name string
	Result
}

// comparison is several results side by side: every list of cells has one for
// each result.
type comparison struct {
	Results   []Named
	Groups    []comparedGroup
	Announced []comparedFact
	Freedoms  []comparedFact
	Columns   int // of the table, with that of the statements
	CSS       template.CSS
	CSP       string
}

// comparedGroup is the statements of one chapter of one version.
type comparedGroup struct {
	Name string
	Rows []comparedRow
	Same bool // in every row
}

// comparedRow is one statement.
type comparedRow struct {
	ID, Level, Summary string
	Cells              []comparedCell
	Same               bool // see agree
	Bad                bool // one of them has something to say
}

type comparedCell struct {
	Verdict Verdict // "": the result does not have the statement
	Line    string  // what happened, where it did not come out well
}

// comparedFact is what was seen or announced, and what no verdict is about.
type comparedFact struct {
	Name, Key string
	Values    []string
	Same      bool
}

// Violated returns how many statements the broker breaks.
func (n Named) Violated() int { return n.Summary.ByVerdict.Fail }

// Of returns the name of the broker.
func (n Named) Of() string { return n.broker() }

func compare(results []Named) comparison {
	c := comparison{Results: results, Columns: 1 + len(results), CSS: template.CSS(pageCSS), CSP: contentPolicy()}
	all := Result{}
	cells := map[string][]comparedCell{}
	for i, r := range results {
		for _, s := range r.Statements {
			if cells[s.ID] == nil {
				cells[s.ID] = make([]comparedCell, len(results))
				all.Statements = append(all.Statements, s)
			}
			cell := comparedCell{Verdict: s.Verdict}
			if s.Verdict != Pass {
				cell.Line = firstLine(s)
			}
			cells[s.ID][i] = cell
		}
	}
	for _, g := range groups(all) {
		group := comparedGroup{Name: VersionName(g.Version) + " · " + g.Number + " " + g.Title, Same: true}
		for _, s := range g.Statements {
			row := comparedRow{ID: s.ID, Level: s.Level, Summary: s.Summary, Cells: cells[s.ID]}
			row.Same = agree(row.Cells)
			row.Bad = slices.ContainsFunc(row.Cells, func(x comparedCell) bool { return x.Line != "" && x.Verdict != Untested })
			group.Rows = append(group.Rows, row)
			group.Same = group.Same && row.Same
		}
		c.Groups = append(c.Groups, group)
	}
	c.Announced, c.Freedoms = comparedAnnounced(results), comparedFreedoms(results)
	return c
}

// agree tells whether all results that say something of a statement say the same:
// one that was skipped or not tested there differs from none.
func agree(cells []comparedCell) bool {
	var said Verdict
	for _, c := range cells {
		switch c.Verdict {
		case "", Skip, Untested, said:
		default:
			if said != "" {
				return false
			}
			said = c.Verdict
		}
	}
	return true
}

func comparedAnnounced(results []Named) []comparedFact {
	names := map[string]bool{}
	for _, r := range results {
		for name := range r.Broker.Announced {
			names[name] = true
		}
	}
	var list []comparedFact
	for _, name := range slices.Sorted(maps.Keys(names)) {
		f := comparedFact{Name: name}
		for _, r := range results {
			f.Values = append(f.Values, r.Broker.Announced[name])
		}
		list = append(list, f.settled())
	}
	return list
}

func comparedFreedoms(results []Named) []comparedFact {
	values := map[string][]string{}
	var seen []Observation
	for i, r := range results {
		for _, o := range r.Observations {
			if values[o.Key] == nil {
				values[o.Key] = make([]string, len(results))
				seen = append(seen, o)
			}
			if v := &values[o.Key][i]; *v == "" {
				*v = o.Value
			} else {
				*v += "; " + o.Value
			}
		}
	}
	slices.SortStableFunc(seen, func(a, b Observation) int {
		return CompareSections(versionOf(a.Key)+"/"+a.Section, versionOf(b.Key)+"/"+b.Section)
	})
	var list []comparedFact
	for _, o := range seen {
		list = append(list, comparedFact{Name: o.Check, Key: o.Key, Values: values[o.Key]}.settled())
	}
	return list
}

func (f comparedFact) settled() comparedFact {
	f.Same = !slices.ContainsFunc(f.Values, func(v string) bool { return v != f.Values[0] })
	return f
}

// CompareHTML writes the results side by side as one file that asks for nothing
// from outside and runs no script.
func CompareHTML(w io.Writer, results []Named) error {
	var b bytes.Buffer
	if err := comparePage().Execute(&b, compare(results)); err != nil {
		return fmt.Errorf("reports: render HTML: %w", err)
	}
	_, err := w.Write(b.Bytes())
	return err
}

var comparePage = parsedOnDemand("compare", compareTemplate, template.FuncMap{
	"see":   Visible,
	"clip":  func(n int, s string) string { return clip(s, n) },
	"one":   oneLine,
	"glyph": func(v Verdict) string { return v.glyph() },
	"bar":   bar,
})

// CompareText writes the statements on which the results differ, and what each
// broker breaks in numbers.
func CompareText(w io.Writer, results []Named, o TextOptions) error {
	t := &textReport{b: bufio.NewWriter(w), color: o.Color}
	c := compare(results)
	width := 14
	for _, r := range results {
		width = max(width, min(columns(oneLine(r.Name)), 24))
	}
	wide := 0
	for _, g := range c.Groups {
		for _, r := range g.Rows {
			if !r.Same {
				wide = max(wide, columns(Visible(r.ID)))
			}
		}
	}
	row := func(name string, value func(Named) string) {
		t.printf("  %-*s", wide, name)
		for _, r := range results {
			t.printf("  %-*s", width, clipColumns(value(r), width))
		}
		t.printf("\n")
	}
	row("", func(r Named) string { return oneLine(r.Name) })
	row("violated", func(r Named) string { return fmt.Sprint(r.Violated()) })
	row("passed", func(r Named) string {
		return fmt.Sprintf("%d of %d", r.Summary.ByVerdict.Pass, r.Summary.ByVerdict.Judged())
	})
	same := 0
	for _, g := range c.Groups {
		if !g.Same {
			t.printf("\n%s\n", t.paint(bold, g.Name))
		}
		for _, r := range g.Rows {
			if r.Same {
				same++
				continue
			}
			t.printf("  %-*s", wide, Visible(r.ID))
			for _, cell := range r.Cells {
				text := "·"
				if cell.Verdict != "" {
					text = cell.Verdict.glyph() + " " + string(cell.Verdict)
				}
				t.printf("  %s%s", t.verdict(cell.Verdict, text), strings.Repeat(" ", width-columns(text)))
			}
			t.printf("  %s\n", clipColumns(oneLine(r.Summary), 60))
		}
	}
	t.printf("\nThey do not differ on %s.\n", plural(same, "statement", "statements"))
	return t.b.Flush()
}
