package reports

import (
	"cmp"
	"fmt"
	"io"
	"strings"
)

// maxComment is what GitHub takes in a comment.
const maxComment = 65_536

// CompareMarkdown writes the results side by side for a comment or a job summary: their guarantees with
// the findings, their numbers, what changed between two, and the rows on which they differ, as far as a
// comment on GitHub has room for them.
func CompareMarkdown(w io.Writer, results []Named) error {
	c, err := compare(results)
	if err != nil {
		return err
	}
	var m comparisonMarkdown
	for _, r := range c.Results {
		m.names = append(m.names, markdownText(r.Name))
	}
	fmt.Fprintf(&m.b, "### MQTT conformance: %d results compared\n\n", len(c.Results))
	m.guarantees(c)
	m.overview(c)
	if c.Changes != nil {
		m.changes(c)
	}
	m.guaranteeFindings(c)
	m.facts("Features that differ", "Feature", c.Features)
	m.facts(c.Subject.Greeting()+" properties that differ", "Property", c.Announced)
	m.sections(c)
	m.statements(c)
	m.behaviours(c)
	if m.leftOut > 0 {
		fmt.Fprintf(&m.b, "%s left out here; `mqttcheck compare --html` has all.\n", plural(m.leftOut, "row is", "rows are"))
	}
	_, err = io.WriteString(w, m.b.String())
	return err
}

// comparisonMarkdown is a comparison in the making.
type comparisonMarkdown struct {
	b       strings.Builder
	names   []string
	leftOut int // rows
}

// block writes as many rows as there is room for between head and foot, and nothing
// without a row.
func (m *comparisonMarkdown) block(head string, rows []string, foot string) {
	const closingNote = 100
	room, n := maxComment-closingNote-m.b.Len()-len(head)-len(foot), 0
	for ; n < len(rows) && len(rows[n]) <= room; n++ {
		room -= len(rows[n])
	}
	if m.leftOut += len(rows) - n; n > 0 {
		m.b.WriteString(head + strings.Join(rows[:n], "") + foot)
	}
}

// table writes a folded table with a column for each result.
func (m *comparisonMarkdown) table(title, first string, rows []string) {
	head := fmt.Sprintf("<details><summary>%s (%d)</summary>\n\n%s|---|%s\n", title, len(rows), tableRow(first, m.names...), strings.Repeat(":-:|", len(m.names)))
	m.block(head, rows, "\n</details>\n\n")
}

func tableRow(first string, cells ...string) string {
	return "| " + first + " | " + strings.Join(cells, " | ") + " |\n"
}

func (m *comparisonMarkdown) overview(c comparison) {
	var rows []string
	for i, r := range c.Results {
		other := r.Counts.Total() - r.Counts.Judged() - r.Counts.Unsupported
		rows = append(rows, tableRow(m.names[i], markdownCode(r.Broker), fmt.Sprint(r.Counts.Fail), fmt.Sprint(r.Counts.Warn),
			fmt.Sprint(r.Counts.Pass), fmt.Sprint(r.Counts.Unsupported), fmt.Sprint(other), markdownText(strings.Join(r.Caveats, "; "))))
	}
	m.block("| Result | "+c.Subject.Heading()+" | Violated statements | Warnings | Passed | Unsupported | Other | Note |\n"+
		"|---|---|--:|--:|--:|--:|--:|---|\n",
		rows, "\n"+c.Sentence()+"\n\n")
}

func (m *comparisonMarkdown) changes(c comparison) {
	m.block("", []string{"**" + markdownText(c.ChangeSentence()) + "**\n"}, "\n")
	for _, list := range c.Changes.Lists() {
		var rows []string
		for _, change := range list.Changes {
			row := "- " + list.Verdict.glyph() + " "
			if change.ID != "" {
				row += markdownCode(change.ID) + " "
			}
			if row += markdownText(change.Rule); change.Note != "" {
				row += "<br>" + markdownCode(change.Note)
			}
			rows = append(rows, row+"\n")
		}
		m.block("#### "+list.Heading+"\n\n", rows, "\n")
	}
}

func (m *comparisonMarkdown) facts(title, first string, facts []comparedFact) {
	var rows []string
	for _, f := range facts {
		if !f.Differs {
			continue
		}
		var cells []string
		for _, cell := range f.Cells {
			cells = append(cells, cmp.Or(markdownText(cell.Text), Untested.glyph()))
		}
		rows = append(rows, tableRow(markdownText(f.Name), cells...))
	}
	m.table(title, first, rows)
}

func (m *comparisonMarkdown) sections(c comparison) {
	var rows []string
	for _, s := range c.Sections {
		if !s.Differs {
			continue
		}
		var cells []string
		for _, counts := range s.Counts {
			_, text := heat(counts)
			cells = append(cells, text)
		}
		rows = append(rows, tableRow(markdownText(s.Name()), cells...))
	}
	if len(rows) > 0 {
		m.block("", []string{legend() + "\n"}, "\n")
	}
	m.table("Sections that differ", "Section", rows)
}

// legend explains the signs of the verdicts.
func legend() string {
	var parts []string
	for _, v := range Verdicts {
		parts = append(parts, v.glyph()+" "+string(v))
	}
	return strings.Join(parts, ", ")
}

// statements lists first those that some result violates: the end may be cut.
func (m *comparisonMarkdown) statements(c comparison) {
	var violated, others []string
	for _, s := range c.Sections {
		for _, r := range s.Rows {
			if r.Agreement != differ {
				continue
			}
			var cells []string
			for _, cell := range r.Cells {
				cells = append(cells, cell.Verdict.glyph())
			}
			row := tableRow(markdownCode(r.ID)+" "+markdownText(clip(r.Summary, 120)), cells...)
			if r.Violated() {
				violated = append(violated, row)
			} else {
				others = append(others, row)
			}
		}
	}
	m.table("Statements that only some violate", "Statement", violated)
	m.table("Other statements that differ", "Statement", others)
}

func (m *comparisonMarkdown) behaviours(c comparison) {
	var rows []string
	for _, b := range c.Behaviours {
		if !b.Differs() {
			continue
		}
		row := "- " + markdownCode(b.Key) + "\n"
		for _, v := range b.Variants {
			row += "  - **" + markdownText(strings.Join(v.Results, ", ")) + "**: " + markdownCode(clip(v.Text, 300)) + "\n"
		}
		rows = append(rows, row)
	}
	m.block(fmt.Sprintf("<details><summary>Implementation-defined behaviour that differs (%d)</summary>\n\n", len(rows)), rows, "\n</details>\n\n")
}
