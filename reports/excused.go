package reports

import (
	"cmp"
	"fmt"

	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
)

// Excused is a violation, an outage of the broker or an exit of the client that the run saw and did not count.
type Excused struct {
	Statement string   `json:"statement,omitempty"` // the key of the statement, if it is a violation
	Cause     string   `json:"cause"`               // the violated rule or assertion, the kind of outage, or "exited"
	Rule      string   `json:"rule"`                // the grading rule that excuses it
	Reason    string   `json:"reason"`              // why that rule applies to the first check
	Observed  string   `json:"observed,omitempty"`  // what the first check saw
	Checks    []string `json:"checks,omitempty"`    // the ids of the checks that saw it; at most 10
	Times     int      `json:"times"`               // how many checks saw it
}

const maxExcusedChecks = 10

func excused(graded []grade.Excused) (list []Excused) {
	for _, e := range graded {
		list = append(list, Excused{
			Statement: e.Statement, Cause: e.Cause, Rule: string(e.Rule),
			Reason: visibleLines(e.Why), Observed: visibleLines(e.Observed),
			Checks: e.Checks[:min(len(e.Checks), maxExcusedChecks)], Times: len(e.Checks),
		})
	}
	return list
}

// excusedHeading introduces the list in a report.
const excusedHeading = "Seen, but not counted"

// excusedItems returns a line for each entry of Result.Excused.
func (r Result) excusedItems() (items []item) {
	for _, e := range r.Excused {
		text := cmp.Or(e.Statement, e.Cause)
		if len(e.Checks) > 0 {
			text += " in " + e.Checks[0]
		}
		if e.Times > 1 {
			text += fmt.Sprintf(" and %d more", e.Times-1)
		}
		if e.Observed != "" {
			text += ": " + withoutRun(clip(e.Observed, maxTitle), r.names())
		}
		note := clip(e.Rule+": "+e.Reason, maxTitle)
		items = append(items, item{verdict: Info, text: oneLine(clip(text, maxNameBytes)), note: oneLine(note)})
	}
	return items
}

func (r Result) excusedLines() (lines []string) {
	for _, it := range r.excusedItems() {
		lines = append(lines, it.text+" ("+it.note+")")
	}
	return lines
}
