package reports

import (
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

const (
	maxClientColumns = 16  // a longer name gets a line of its own
	maxDumped        = 256 // bytes of a packet
)

// trace prints each event with all its fields, and with the role of a marked one in the margin.
func (t *textReport) trace(v traceView) {
	clients := clientColumns(v.Rows)
	for _, row := range v.Rows {
		margin, style := t.margin(row)
		if row.PauseMs > 0 {
			t.printf("%s%s\n", label(""), t.paint(layout.Dim, "… "+duration(row.PauseMs)+" later"))
		}
		t.event(margin, row, clients, style)
		switch {
		case t.verbose && (row.Malformed() || row.Role != ""):
			t.dump(row)
		case row.Malformed():
			t.bytes(row)
		}
	}
}

// margin returns what stands to the left of an event, and the style of its line.
func (t *textReport) margin(row dissect.Row) (margin string, style layout.Style) {
	margin = label("")
	if row.Role != "" {
		margin, style = ">"+label(string(row.Role))[1:], layout.Red.Bold()
	}
	if row.Role == wire.RoleTrigger {
		style = layout.Bold
	}
	switch {
	case !t.verbose:
	case row.Role == wire.RoleMissing:
		margin += strings.Repeat(" ", len("00000.0 ms  "))
	default:
		margin += fmt.Sprintf("%7.1f ms  ", row.Ms)
	}
	return margin, style
}

// clientColumns returns the width of the column of names.
func clientColumns(rows []dissect.Row) (width int) {
	for _, row := range rows {
		if n := layout.Columns(row.Client); n <= maxClientColumns {
			width = max(width, n)
		}
	}
	return width
}

// way returns the direction of an event as an arrow to or from the server, and as many spaces for a note.
func (t *textReport) way(row dissect.Row) string {
	server := t.r.subject().Server()
	switch row.Dir {
	case "send":
		return "→ " + server
	case "recv":
		return "← " + server
	}
	return strings.Repeat(" ", 2+len(server))
}

// event prints the client, the direction and the text of an event, wrapped.
func (t *textReport) event(margin string, row dissect.Row, clients int, style layout.Style) {
	name := row.Client
	if layout.Columns(name) > clients {
		t.hang(t.paint(style, margin), name, style)
		margin, name = strings.Repeat(" ", layout.Columns(margin)), ""
	}
	head := layout.Pad(name, clients) + " " + t.way(row) + "  "
	if layout.Columns(margin+head) > t.width*2/3 { // no room beside it
		t.hang(t.paint(style, margin), head+row.Line(), style)
	} else {
		t.hang(t.paint(style, noCommand(margin+head)), row.Line(), style)
	}
}

// bytes prints the bytes of a packet in hexadecimal, wrapped.
func (t *textReport) bytes(row dissect.Row) {
	if shown := row.Bytes[:min(len(row.Bytes), maxDumped)]; len(shown) > 0 {
		t.hang(t.paint(layout.Dim, label("")+"bytes "), fmt.Sprintf("% x", shown), layout.Dim)
		t.bytesLeftOut(len(shown), row.Size)
	}
}

// dump prints the bytes of a packet in rows of 16.
func (t *textReport) dump(row dissect.Row) {
	shown := row.Bytes[:min(len(row.Bytes), maxDumped)]
	for line := range strings.Lines(hex.Dump(shown)) {
		line = label("") + Visible(strings.TrimSpace(line[4:]))
		if layout.Columns(line) > t.width {
			line, _, _ = strings.Cut(line, "|")
		}
		t.printf("%s\n", t.paint(layout.Dim, strings.TrimRight(line, " ")))
	}
	t.bytesLeftOut(len(shown), row.Size)
}

func (t *textReport) bytesLeftOut(shown, size int) {
	if shown > 0 && shown < size {
		t.printf("%s%s\n", label(""), t.paint(layout.Dim, fmt.Sprintf("… the first %d of %d bytes", shown, size)))
	}
}
