package reports

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/capture"
	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// capturedAfterFault is the number of events that a capture has after the last marked one.
const capturedAfterFault = 10

// pcapng writes the trace of a finding for Wireshark. Marked packets have a comment, and so
// has the packet before a missing one.
func (r Result) pcapng(w io.Writer, f Finding) error {
	var segments []capture.Segment
	var early []string // comments that no packet precedes
	named := map[int]bool{}
	trace := f.Trace[:min(len(f.Trace), len(untilFault(f.Trace))+capturedAfterFault)]
	for _, row := range newView(trace, f.statement(), r.names(), "").Rows {
		comment := captureComment(row, f, r.subject())
		s, ok := segmentOf(row, r.Run.Started)
		switch {
		case ok:
			if !named[row.Conn] {
				named[row.Conn], s.Comments = true, []string{"Connection: " + row.Client}
			}
			if comment != "" {
				s.Comments = append(s.Comments, comment)
			}
			segments = append(segments, s)
		case len(segments) == 0:
			early = append(early, comment)
		default:
			last := &segments[len(segments)-1]
			last.Comments = append(last.Comments, comment)
		}
	}
	about := append([]string{
		clip(oneLine(f.Title), maxTitle), "Expected: " + clip(oneLine(f.Expected), 500), "Observed: " + clip(oneLine(f.Observed), 500),
		"Made by mqttcheck from the recorded MQTT bytes, with credentials masked. IP and TCP headers are made up. Filter: frame.comment",
	}, early...)
	return capture.Write(w, clip(strings.Join(about, "\n"), 4000), segments)
}

// captureComment returns what a capture says about a marked event or a note.
func captureComment(row dissect.Row, f Finding, s subject) string {
	switch {
	case row.Role == wire.RoleViolation:
		return "VIOLATION: " + clip(oneLine(f.Title), maxTitle)
	case row.Role == wire.RoleTrigger:
		return "TRIGGER: the " + s.Noun() + " must react to this"
	case row.Role == wire.RoleMissing:
		return fmt.Sprintf("MISSING after this packet, on %s: %s", row.Client, row.Label)
	case row.Dir == "note" && !row.Ends():
		return strings.TrimSpace("After this packet: " + row.Client + " " + row.Label)
	}
	return ""
}

// segmentOf returns the event as TCP carried it, if it is a packet or a close.
func segmentOf(row dissect.Row, start time.Time) (capture.Segment, bool) {
	s := capture.Segment{
		At: start.Add(time.Duration(row.Ms * float64(time.Millisecond))), Connection: row.Conn,
		FromBroker: row.Dir == "recv", Bytes: row.Bytes, Size: row.Size,
	}
	if row.Ends() && row.Conn >= 0 {
		s.FromBroker = row.EndedByServer()
		s.RST = row.Note == wire.NoteClientReset || row.Note == wire.NoteServerReset
		s.FIN = !s.RST
		return s, true
	}
	return s, row.Dir != "note" && row.Conn >= 0
}
