package reports

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
)

const (
	maxClientColumns = 16
	maxDumped        = 96  // bytes of a packet
	pauseMs          = 300 // a longer time between two events is worth mentioning
)

// trace prints an event a line, with the role of a marked one in the margin.
func (t *textReport) trace(v traceView, d density) {
	rows := thinned(v.Rows, d.marks)
	if len(rows) == 0 {
		return
	}
	clients := 0
	for _, row := range rows {
		clients = min(max(clients, layout.Columns(row.Client)), maxClientColumns)
	}
	for i, row := range rows {
		if i == 0 && !d.verbose {
			row.Gap = 0
		}
		if row.Gap > 0 && d.roomy {
			t.gap(row.Gap)
			row.Gap = 0
		}
		head := layout.Pad(clipName(row.Client, clients), clients) + " " + ways[row.Dir] + "  "
		text := row.line()
		if d.verbose {
			head = fmt.Sprintf("%7.1f ms  ", row.Ms) + head
		} else if pause := row.Ms - rows[max(i-1, 0)].Ms; pause > pauseMs {
			text += " (" + duration(pause) + " later)"
		}
		t.row(head, text, row, d)
	}
	if n := v.GapAfter + v.Routine; n > 0 && d.verbose {
		t.printf("%s%s\n", label(""), t.paint(layout.Dim, plural(n, "more event", "more events")+" in the JSON result"))
	}
}

var ways = map[string]string{"send": "→ broker", "recv": "← broker", "note": "        "}

// clipName shortens the name of a connection, and keeps its end, where its number is.
func clipName(name string, width int) string {
	if letters := []rune(name); layout.Columns(name) > width && len(letters) > 3 {
		end := string(letters[len(letters)-3:])
		return layout.Clip(name, width-layout.Columns(end)) + end
	}
	return name
}

// thinned keeps at most most rows of each role. The last triggers and the first violations
// stay, which are next to each other.
func thinned(rows []traceRow, most int) (kept []traceRow) {
	seen := map[Role]int{}
	for _, row := range rows {
		if row.Role == RoleViolation || row.Role == RoleMissing {
			break
		}
		if row.Role == RoleTrigger {
			seen[RoleTrigger]--
		}
	}
	seen[RoleTrigger] = min(0, seen[RoleTrigger]+most)
	gap := 0
	for _, row := range rows {
		if seen[row.Role]++; row.Role != "" && (seen[row.Role] < 1 || seen[row.Role] > most) {
			gap += row.Gap + 1
			continue
		}
		row.Gap, gap = row.Gap+gap, 0
		kept = append(kept, row)
	}
	return kept
}

func (t *textReport) gap(n int) {
	t.printf("%s%s\n", label(""), t.paint(layout.Dim, "⋮ "+plural(n, "event", "events")+" left out"))
}

// row prints one event, with a sign in the margin if it follows a gap. Only one that is
// there for context is ever cut short.
func (t *textReport) row(head, text string, row traceRow, d density) {
	margin, style := label(""), layout.Style(nil)
	if row.Role != "" {
		if margin, style = ">"+label(string(row.Role))[1:], layout.Red.Bold(); row.Role == RoleTrigger {
			style = layout.Bold
		}
	}
	if row.Gap > 0 {
		margin = margin[:len(margin)-2] + "⋮ "
	}
	if row.Role == "" && !d.verbose {
		t.printf("%s\n", t.paint(layout.Dim, noCommand(layout.Clip(margin+head+text, t.width))))
		return
	}
	if layout.Columns(margin+head) > t.width*2/3 { // no room beside it
		t.hang(t.paint(style, margin), head+text, style)
	} else {
		t.hang(t.paint(style, noCommand(margin+head)), text, style)
	}
	switch malformed := len(row.Fields) == 0 || slices.ContainsFunc(row.Fields, func(f packetField) bool { return f.illegal }); {
	case d.verbose && (malformed || row.Role != ""):
		t.dump(row)
	case malformed && len(row.Bytes) > 0:
		t.printf("%s\n", t.paint(layout.Dim, layout.Clip(fmt.Sprintf("%sbytes % x", label(""), row.Bytes), t.width)))
	}
}

// dump prints the bytes of a packet in rows of 16.
func (t *textReport) dump(row traceRow) {
	shown := row.Bytes[:min(len(row.Bytes), maxDumped)]
	for line := range strings.Lines(hex.Dump(shown)) {
		line = label("") + Visible(strings.TrimSpace(line[4:]))
		if layout.Columns(line) > t.width {
			line, _, _ = strings.Cut(line, "|")
		}
		t.printf("%s\n", t.paint(layout.Dim, strings.TrimRight(line, " ")))
	}
	if len(shown) > 0 && len(shown) < row.Size {
		t.printf("%s%s\n", label(""), t.paint(layout.Dim, fmt.Sprintf("… the first %d of %d bytes", len(shown), row.Size)))
	}
}
