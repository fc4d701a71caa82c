package reports

import (
	"fmt"
	"slices"
	"strings"
)

// maxEvents bounds the packets of one check in JUnit and Markdown.
const maxEvents = 60

// evidence is everything that proves a failure, as plain text.
func evidence(st Statement, c Check) string {
	fields := []pair{
		{"check id", c.ID}, {"requirement", st.Summary}, {"reason", c.ownReason()}, {"expected", c.Expected}, {"observed", c.Observed},
	}
	return "\n" + plainFields(slices.Concat(fields, c.details(), []pair{{"source", c.Source}})) + packets(c.Trace)
}

// evidence is the same for a finding.
func (f Finding) evidence() string { return plainFields(f.details()) + packets(f.Trace) }

func plainFields(fields []pair) string {
	var b strings.Builder
	for _, p := range fields {
		if p.Value != "" {
			fmt.Fprintf(&b, "%s: %s\n", strings.ToLower(p.Name), strings.ReplaceAll(clip(visibleLines(p.Value), 4000), "\n", "\n  "))
		}
	}
	return b.String()
}

// packets is a trace as plain text, one line a packet with its bytes beneath.
func packets(events []Event) string {
	var b strings.Builder
	for gap, e := range excerpt(events, maxEvents) {
		if gap > 0 {
			fmt.Fprintf(&b, "            … %s left out …\n", plural(gap, "event", "events"))
		}
		if e == nil {
			break
		}
		arrow := map[string]string{"send": "──▶ broker ", "recv": "◀── broker "}[e.Dir]
		if arrow == "" {
			arrow = "┈┈"
		}
		margin := " "
		if e.marked() {
			margin = ">"
		}
		fmt.Fprintf(&b, "%s%7.1f ms  %s %s %s%s\n", margin, e.Ms, Visible(e.Client), arrow, e.label(), clip(eventText(*e), 400))
		for _, line := range e.hexdump(256) {
			fmt.Fprintf(&b, "              %s\n", line)
		}
	}
	return b.String()
}
