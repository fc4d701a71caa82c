package reports

import (
	"fmt"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/guarantee"
)

// maxCellBytes bounds the titles in one row of the Markdown summary.
const maxCellBytes = 1_200

// markdownGuarantees returns the summary as a table. New failures have their numbers.
func markdownGuarantees(r Result, failures []Finding) string {
	rows := r.guarantees()
	if len(rows) == 0 {
		return ""
	}
	numbers := numbersOf(failures)
	table := "| Guarantee | Result |\n|---|---|\n"
	for _, row := range rows {
		lines := []string{row.Words()}
		if row.State == hasFindings {
			lines = markdownTitles(row.OfConforming(), numbers)
		}
		if violated := row.OfViolating(); len(violated) > 0 {
			lines = append(lines, "*"+countFindings(violated)+" "+r.subject().Occurs(violating)+"*")
			if row.ID != guarantee.Validation {
				lines = append(lines, markdownTitles(violated, numbers)...)
			}
		}
		table += tableRow(row.Verdict().glyph()+" "+markdownText(row.Title), strings.Join(lines, "<br>"))
	}
	return table + "\n"
}

func markdownTitles(list []Finding, numbers map[findingKey]int) (lines []string) {
	size := 0
	for i, f := range list {
		title := f.title()
		if n := numbers[f.key()]; n > 0 {
			title = fmt.Sprint(n, ". ", title)
		}
		line := f.verdict().glyph() + " " + markdownText(title)
		if size += len(line); size > maxCellBytes {
			return append(lines, fmt.Sprint("and ", len(list)-i, " more"))
		}
		lines = append(lines, line)
	}
	return lines
}
