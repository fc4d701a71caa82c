package campaign

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	recorded "github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Event is one packet or remark in the trace of a finding, as result.json has them.
type Event struct {
	Ms     float64 `json:"ms"`
	Client string  `json:"client"`
	Dir    string  `json:"dir"` // "send", "recv" or "note"
	Type   string  `json:"type"`
	Text   string  `json:"text"`
	Hex    string  `json:"hex"`
	Size   int     `json:"size"`
	Role   string  `json:"role,omitempty"` // "trigger", "violation" or "missing"

	Note    wire.NoteKind `json:"note,omitempty"`
	Awaited string        `json:"awaited,omitempty"` // of a missing event: a packet type, or "close"
}

// Bounds of a trace.
const (
	mostEvents     = 300 // beside the marked ones
	mostEventBytes = 1024
)

// text returns a text about a play with the prefix of the saved script, and without secrets.
func (c *campaign) text(s sighting, text string) string {
	if s.as != "" {
		text = strings.ReplaceAll(text, s.as, s.Prefix)
	}
	return c.hide(text)
}

// describe says what a sighting shows.
func (c *campaign) describe(s sighting) Found {
	f := Found{
		Oracle: s.f.Oracle, Key: s.f.Key, About: c.text(s, s.f.Text), Seed: s.Name(c.o.Seed), Warning: isWarning(s.f.Key),
		Evidence: &Evidence{Trace: c.trace(s), Output: c.hide(s.output)},
	}
	if v := s.f.Violation; v != nil {
		f.Statement, f.Cause, f.Expected, f.Observed = v.Statement, v.Cause, c.text(s, v.Expected), c.text(s, v.Observed)
	}
	return f
}

// marks returns those of the violation. Where there is none, the last step that was sent is the trigger.
func (s sighting) marks() []wire.Mark {
	if s.f.Violation != nil {
		return s.f.Violation.Marks
	}
	for i, e := range slices.Backward(s.log.Events) {
		if s.key.fatal() && e.Kind == play.Sent && !e.Auto {
			return []wire.Mark{{Event: wire.EventID(i + 1), Role: wire.RoleTrigger}}
		}
	}
	return nil
}

// trace returns the marked events of a sighting, with those before and shortly after the last.
func (c *campaign) trace(s sighting) (trace []Event) {
	if s.log == nil {
		return nil
	}
	names, opened := make([]string, len(s.log.Conns)), map[int]int{}
	for i, conn := range s.log.Conns {
		names[i] = script.Name(conn.Client)
		if opened[conn.Client]++; opened[conn.Client] > 1 {
			names[i] += fmt.Sprintf(" #%d", opened[conn.Client])
		}
	}
	marks, end := s.marks(), len(s.log.Events)
	if len(marks) > 0 {
		end = int(marks[len(marks)-1].Event) + mostEvents/10
	}
	cut := map[int]bool{}
	order, at := inOrder(s.log)
	for _, i := range order {
		e := s.log.Events[i]
		event, shown := c.event(s, e)
		if event.Ms = float64(at[i].Microseconds()) / 1000; e.Kind != play.Restarted {
			event.Client = names[e.Conn]
		}
		shown = shown && i < end && i >= end-mostEvents && !(e.Kind == play.Ended && cut[e.Conn])
		cut[e.Conn] = cut[e.Conn] || e.Kind == play.Cut
		var missing []Event
		for _, m := range marks {
			switch {
			case int(m.Event) != i+1:
			case m.Role == wire.RoleMissing:
				missing = append(missing, Event{
					Ms: event.Ms, Client: event.Client, Dir: "note", Text: c.text(s, m.Text), Role: string(m.Role),
					Awaited: recorded.Awaited(m),
				})
			case event.Text != "":
				event.Role, shown = string(m.Role), true
			}
		}
		if shown {
			trace = append(trace, event)
		}
		trace = append(trace, missing...)
	}
	return trace
}

// inOrder returns the indexes of the events by their times, and those. The player takes up packets
// one by one and acknowledges each, so in the log a packet may follow an acknowledgement that was
// sent after it had arrived.
func inOrder(log *play.Log) (order []int, at []time.Duration) {
	var begun time.Time // at the earliest
	for _, e := range log.Events {
		if t := e.Packet.At.Add(-e.At); e.Kind == play.Received && t.After(begun) {
			begun = t
		}
	}
	for i, e := range log.Events {
		if order, at = append(order, i), append(at, e.At); e.Kind == play.Received {
			at[i] = e.Packet.At.Sub(begun)
		}
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(at[a], at[b]) })
	return order, at
}

// event restates one event of a log, and tells whether it is worth showing.
func (c *campaign) event(s sighting, e play.Event) (Event, bool) {
	event, raw := Event{Dir: "note"}, e.Bytes
	switch e.Kind {
	case play.Sent:
		event.Dir = "send"
	case play.Received:
		event.Dir, raw = "recv", e.Packet.Raw
	case play.Refused:
		event.Text = "no connection could be made"
		event.Note = wire.NoteRemark
	case play.Restarted:
		event.Text = "the broker is restarted"
		event.Note = wire.NoteRestart
	case play.Stuck:
		event.Text = "PINGREQ was not answered"
		event.Note = wire.NoteRemark
	case play.Cut:
		event.Text = "the client closed the connection"
		event.Note = wire.NoteClientClose
		if e.Step < len(s.log.Script) && s.log.Script[e.Step].Op == script.Reset {
			event.Text = "the client resets the connection (RST)"
			event.Note = wire.NoteClientReset
		}
	case play.Ended:
		event.Text = "the broker closed the connection"
		event.Note = wire.NoteServerClose
	}
	if event.Dir == "note" || len(raw) == 0 {
		return event, event.Text != ""
	}
	if s.as != "" {
		raw = bytes.ReplaceAll(raw, []byte(s.as), []byte(s.Prefix))
	}
	raw = c.mask(raw)
	if size, ok := wire.FrameSize(raw); ok && size == len(raw) {
		event.Type = wire.Type(raw[0] >> 4).String()
	}
	event.Text = c.hide(script.Describe(raw, s.log.Conns[e.Conn].Version))
	event.Hex, event.Size = hex.EncodeToString(raw[:min(len(raw), mostEventBytes)]), len(raw)
	return event, true
}

// observed is what the file of a finding shows its reader: the trace with its marks, and the
// output of the broker.
func (c *campaign) observed(s sighting) string {
	var b strings.Builder
	for _, e := range c.trace(s) {
		if e.Role != "" {
			b.WriteString("[" + e.Role + "] ")
		}
		fmt.Fprintf(&b, "%s %s %s", e.Client, map[string]string{"send": ">", "recv": "<", "note": " "}[e.Dir], printable(e.Text))
		if raw, _ := hex.DecodeString(e.Hex); e.Dir == "recv" {
			fmt.Fprintf(&b, "  # % x", raw[:min(len(raw), 64)])
		}
		b.WriteByte('\n')
	}
	for line := range strings.Lines(c.hide(s.output)) {
		b.WriteString("broker: " + printable(strings.TrimRight(line, "\r\n")) + "\n")
	}
	return b.String()
}

// printable makes a line of the broker harmless for a terminal.
func printable(line string) string {
	return strings.Map(func(r rune) rune {
		if r != '\t' && !unicode.IsPrint(r) {
			return '?'
		}
		return r
	}, line)
}
