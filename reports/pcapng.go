package reports

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/capture"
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
		comment := row.comment(f, r.subject())
		s, ok := row.segment(r.Run.Started)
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

// comment returns what a capture says about a marked event or a note.
func (row traceRow) comment(f Finding, s subject) string {
	switch _, closes := row.closes(); {
	case row.Role == RoleViolation:
		return "VIOLATION: " + clip(oneLine(f.Title), maxTitle)
	case row.Role == RoleTrigger:
		return "TRIGGER: the " + s.Noun() + " must react to this"
	case row.Role == RoleMissing:
		return fmt.Sprintf("MISSING after this packet, on %s: %s", row.Client, row.Label)
	case row.Dir == "note" && !closes:
		return strings.TrimSpace("After this packet: " + row.Client + " " + row.Label)
	}
	return ""
}

// segment returns the event as TCP carried it, if it is a packet or a close.
func (row traceRow) segment(start time.Time) (capture.Segment, bool) {
	s := capture.Segment{
		At: start.Add(time.Duration(row.Ms * float64(time.Millisecond))), Connection: row.Conn,
		FromBroker: row.Dir == "recv", Bytes: row.Bytes, Size: row.Size,
	}
	if byBroker, ok := row.closes(); ok {
		s.FromBroker, s.RST = byBroker, strings.Contains(row.Label, "reset")
		s.FIN = !s.RST
		return s, true
	}
	return s, row.Dir != "note" && row.Conn >= 0
}

// closes tells whether the event is the end of a connection, and who ended it. A trace
// has that only as the text of a note.
func (row traceRow) closes() (byBroker, ok bool) {
	if row.Dir != "note" || row.Role == RoleMissing || row.Conn < 0 {
		return false, false
	}
	for _, verb := range []string{"close", "reset", "ends its half"} {
		if strings.HasPrefix(row.Label, "the broker "+verb) || strings.HasPrefix(row.Label, "the server "+verb) {
			return true, true
		}
		if strings.HasPrefix(row.Label, "the client "+verb) {
			return false, true
		}
	}
	return false, false
}
