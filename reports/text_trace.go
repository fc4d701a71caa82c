package reports

import (
	"fmt"
	"strings"
)

// Limits of what the text report shows of one trace; the other formats show
// more.
const (
	textEvents = 32
	textBytes  = 96 // bytes of a packet
)

// trace prints the packets of all clients of a check with their bytes, as a
// table that a broker's text cannot break.
func (t *textReport) trace(events []Event) {
	if len(events) == 0 {
		return
	}
	width := 6
	for _, e := range events {
		width = min(max(width, columns(Visible(e.Client))), 16)
	}
	for gap, e := range excerpt(events, textEvents) {
		if gap > 0 {
			t.printf("            %s\n", t.paint(dim, fmt.Sprintf("… %s left out; the JSON report has all …", plural(gap, "event", "events"))))
		}
		if e != nil {
			t.event(*e, width)
		}
	}
	t.printf("\n")
}

// event prints one event. A marked one has a sign in the margin, and is not cut short.
func (t *textReport) event(e Event, width int) {
	way, sgr, indent := "┈┈ ", dim, width+16
	switch e.Dir {
	case "send":
		way, sgr, indent = t.paint(blue, "──▶")+" broker  ", "", width+25
	case "recv":
		way, sgr, indent = t.paint(purple, "◀──")+" broker  ", "", width+25
	}
	head := fmt.Sprintf(" %8.1f  %-*s %s", e.Ms, width, Visible(e.Client), way)
	if e.marked() {
		if sgr = bold + ";" + red; e.Role == RoleTrigger {
			sgr = bold
		}
		t.field(t.paint(sgr, ">")+head, indent, e.label()+eventText(e), sgr)
	} else {
		t.printf(" %s%s\n", head, t.paint(sgr, clipColumns(eventText(e), t.width-indent)))
	}
	for _, line := range e.hexdump(textBytes) {
		t.printf("  %8s  %s\n", "", t.paint(dim, "    "+clipColumns(line, t.width-16)))
	}
}

// label stands before the text of a marked event in plain text.
func (e Event) label() string {
	if !e.marked() {
		return ""
	}
	return "[" + strings.ToUpper(string(e.Role)) + "] "
}

// maxText bounds what is shown of the text of one event, in bytes.
const maxText = 1000

// eventText is the packet in one line: its type once, then what was decoded.
func eventText(e Event) string {
	kind, body := Visible(e.Type), Visible(clip(e.Text, maxText))
	switch {
	case kind == "" || strings.HasPrefix(body, kind):
		return body
	case body == "":
		return kind
	}
	return kind + " " + body
}

func clipColumns(s string, n int) string {
	if r := []rune(s); len(r) > n && n > 1 {
		return string(r[:n-1]) + "…"
	}
	return s
}
