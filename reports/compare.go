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

	"github.com/mqttcheck/mqttcheck/internal/layout"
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

func compare(results []Named) (comparison, error) {
	if err := checkRows(results); err != nil {
		return comparison{}, err
	}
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
	return c, nil
}

// checkRows bounds a comparison. Results of one suite have the same rows; unrelated
// ones would make the table grow with the square of their number.
func checkRows(results []Named) error {
	rows := map[[2]string]bool{}
	for _, r := range results {
		for _, s := range r.Statements {
			rows[[2]string{"statement", s.ID}] = true
		}
		for _, o := range r.Observations {
			rows[[2]string{"observation", o.Key}] = true
		}
		for name := range r.Broker.Announced {
			rows[[2]string{"property", name}] = true
		}
		if len(rows) > maxComparedRows {
			return fmt.Errorf("reports: the results have more than %d different statements, observations and properties: compare only results of mqttcheck run", maxComparedRows)
		}
	}
	return nil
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
	byKey := map[string][][]Observation{} // for each result
	var seen []Observation
	for i, r := range results {
		for _, o := range r.Observations {
			if byKey[o.Key] == nil {
				byKey[o.Key] = make([][]Observation, len(results))
				seen = append(seen, o)
			}
			byKey[o.Key][i] = append(byKey[o.Key][i], o)
		}
	}
	slices.SortStableFunc(seen, func(a, b Observation) int {
		return CompareSections(versionOf(a.Key)+"/"+a.Section, versionOf(b.Key)+"/"+b.Section)
	})
	var list []comparedFact
	for _, o := range seen {
		list = append(list, comparedObservation(o, byKey[o.Key]))
	}
	return list
}

// comparedObservation is the row of one key. Two results agree when their choices
// are equal or, if one of them has none, their wording.
func comparedObservation(first Observation, byResult [][]Observation) comparedFact {
	f := comparedFact{Name: first.Check, Key: first.Key}
	var chosen [][]string // of the results that have choices
	for _, list := range byResult {
		var values, choices []string
		for _, o := range list {
			values, choices = append(values, o.Value), append(choices, o.Choice)
		}
		f.Values = append(f.Values, strings.Join(values, "; "))
		if len(choices) > 0 && !slices.Contains(choices, "") {
			slices.Sort(choices)
			chosen = append(chosen, slices.Compact(choices))
		}
	}
	sameChoices := !slices.ContainsFunc(chosen, func(c []string) bool { return !slices.Equal(c, chosen[0]) })
	f.Same = sameChoices && (len(chosen) == len(byResult) || f.settled().Same)
	return f
}

func (f comparedFact) settled() comparedFact {
	f.Same = !slices.ContainsFunc(f.Values, func(v string) bool { return v != f.Values[0] })
	return f
}

// CompareHTML writes the results side by side as one file that asks for nothing
// from outside and runs no script.
func CompareHTML(w io.Writer, results []Named) error {
	c, err := compare(results)
	if err != nil {
		return err
	}
	var b bytes.Buffer
	if err := comparePage().Execute(&b, c); err != nil {
		return fmt.Errorf("reports: render HTML: %w", err)
	}
	_, err = w.Write(b.Bytes())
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
	c, err := compare(results)
	if err != nil {
		return err
	}
	width := 14
	for _, r := range results {
		width = max(width, min(layout.Columns(oneLine(r.Name)), 24))
	}
	wide := 0
	for _, g := range c.Groups {
		for _, r := range g.Rows {
			if !r.Same {
				wide = max(wide, layout.Columns(Visible(r.ID)))
			}
		}
	}
	row := func(name string, value func(Named) string) {
		t.printf("  %-*s", wide, name)
		for _, r := range results {
			t.printf("  %-*s", width, layout.Clip(value(r), width))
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
			t.printf("\n%s\n", t.paint(layout.Bold, g.Name))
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
				t.printf("  %s%s", t.verdict(cell.Verdict, text), strings.Repeat(" ", width-layout.Columns(text)))
			}
			t.printf("  %s\n", layout.Clip(oneLine(r.Summary), 60))
		}
	}
	t.printf("\nThey do not differ on %s.\n", plural(same, "statement", "statements"))
	return t.b.Flush()
}
