package reports

import (
	"fmt"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
	"github.com/mqttcheck/mqttcheck/internal/verdict/guarantee"
)

// comparedGuarantee is one guarantee, with a cell for each result.
type comparedGuarantee struct {
	guarantee.Guarantee
	Cells []guaranteeCell
}

type guaranteeCell struct {
	guaranteeRow
	Name string // of the result
	// Anchor is the id of the cell's findings or note on the page, or "" if it has neither.
	Anchor string
}

// comparedGuarantees returns nothing if a result has no summary.
func comparedGuarantees(results []Named) (list []comparedGuarantee) {
	for column, r := range results {
		rows := r.guarantees()
		if len(rows) == 0 {
			return nil
		}
		for i, row := range rows {
			if column == 0 {
				list = append(list, comparedGuarantee{Guarantee: row.Guarantee})
			}
			cell := guaranteeCell{guaranteeRow: row, Name: clip(oneLine(r.Name), 60)}
			if row.State == hasFindings || row.Note != "" {
				cell.Anchor = fmt.Sprint(row.ID, "-", column+1)
			}
			list[i].Cells = append(list[i].Cells, cell)
		}
	}
	return list
}

// Explained returns the cells that have findings or a note.
func (g comparedGuarantee) Explained() (cells []guaranteeCell) {
	for _, cell := range g.Cells {
		if cell.Anchor != "" {
			cells = append(cells, cell)
		}
	}
	return cells
}

func (m *comparisonMarkdown) guarantees(c comparison) {
	var rows []string
	for _, g := range c.Guarantees {
		var cells []string
		for _, cell := range g.Cells {
			sign := strings.ReplaceAll(cell.Sign(), " ", "") // a narrow column must not break it
			if cell.Anchor != "" {
				sign = "[" + sign + "](#" + cell.Anchor + ")"
			}
			cells = append(cells, sign)
		}
		rows = append(rows, tableRow(strings.ReplaceAll(g.Title, "$", "`$`"), cells...))
	}
	head := tableRow("Guarantee", m.names...) + "|---|" + strings.Repeat(":-:|", len(m.names)) + "\n"
	m.block(head, rows, "\n"+c.Subject.SignLegend()+"\n\n")
}

// maxValidationTitles is how many titles a comparison in Markdown shows of a result's missing validation.
const maxValidationTitles = 3

// guaranteeFindings writes what the cells of the table lead to.
func (m *comparisonMarkdown) guaranteeFindings(c comparison) {
	for _, g := range c.Guarantees {
		var rows []string
		for _, cell := range g.Explained() {
			row := fmt.Sprintf("- <a name=%q></a>**%s**: %s\n", cell.Anchor, markdownText(cell.Name), cell.Words())
			for i, f := range cell.Findings {
				if g.ID == guarantee.Validation && i == maxValidationTitles {
					row += fmt.Sprintf("  - and %d more\n", len(cell.Findings)-i)
					break
				}
				row += "  - " + f.verdict().glyph() + " " + markdownText(f.title())
				if f.Peer == violating && g.ID != guarantee.Validation {
					row += " (*" + c.Subject.Occurs(violating) + "*)"
				}
				row += "\n"
			}
			rows = append(rows, row)
		}
		m.block("#### "+markdownText(g.Title)+"\n\n", rows, "\n")
	}
}

func (t *comparisonText) guaranteeTable() {
	if len(t.Guarantees) == 0 {
		return
	}
	const widestSign = len("(x 99)")
	table := *t
	table.first = min(t.first, guaranteeColumns)
	if t.numbered {
		table.cell = max(t.cell, min(widestSign, (t.width-2-table.first)/len(t.Results)-1))
	}
	table.tableHead(guaranteesHeading)
	for _, g := range t.Guarantees {
		table.row(g.Title, func(i int) (string, layout.Style) {
			return g.Cells[i].signWithin(table.cell), styleOf(g.Cells[i].Verdict())
		})
	}
	if t.numbered {
		var names []string
		for i, r := range t.Results {
			names = append(names, fmt.Sprint(i+1, " ", r.Name))
		}
		t.hang("  ", strings.Join(names, ", "), nil)
	}
	t.hang("  ", t.Subject.SignLegend(), layout.Dim)
	t.printf("\n")
}

// signWithin returns the sign of a cell without its count, if that does not fit.
func (cell guaranteeCell) signWithin(columns int) string {
	switch {
	case layout.Columns(cell.Sign()) <= columns:
		return cell.Sign()
	case cell.NeedsViolation():
		return "()"
	}
	return cell.Verdict().glyph()
}

// guaranteeFindings prints the titles behind the table. Missing validation is only counted.
func (t *comparisonText) guaranteeFindings() {
	for _, g := range t.Guarantees {
		cells := g.Explained()
		if len(cells) == 0 {
			continue
		}
		t.heading(g.Title)
		for _, cell := range cells {
			t.hang("  ", cell.Name+": "+cell.Words(), nil)
			for _, f := range cell.Findings {
				title := f.title()
				if f.Peer == violating {
					title += " (" + t.Subject.Occurs(violating) + ")"
				}
				if g.ID != guarantee.Validation {
					t.hang("    "+t.verdict(f.verdict(), f.verdict().glyph())+" ", title, nil)
				}
			}
		}
		t.printf("\n")
	}
}
