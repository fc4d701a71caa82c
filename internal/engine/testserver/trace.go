package testserver

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A trace of up to wholeTrace events is shown whole. Of a longer one, the exchanges with a marked packet are
// shown, and the events within nearMark of a mark or of the end.
const (
	wholeTrace = 30
	nearMark   = 3
	maxTrace   = 200
)

// exchange identifies the packets of one message.
type exchange struct {
	began wire.EventID // its first PUBLISH; 0 for a packet of no message
	aid   bool         // it is a sentinel, or the echo of one
}

// exchanges returns the exchange of each event.
func exchanges(events []Event) []exchange {
	type key struct {
		fromClient bool
		id         uint16
	}
	latest, payloads := map[key]exchange{}, map[key]string{}
	list := make([]exchange, len(events))
	for i, e := range events {
		fromClient := e.Kind == clientjudge.FromClient
		switch p := e.Packet.(type) {
		case wire.Publish:
			k := key{fromClient, p.ID}
			if payloads[k] != p.Payload || p.QoS == 0 {
				latest[k], payloads[k] = exchange{e.ID, strings.HasPrefix(p.Payload, sentinelPrefix)}, p.Payload
			}
			list[i] = latest[k]
		case wire.Ack:
			list[i] = latest[key{fromClient == (p.Type == wire.PUBREL), p.ID}]
		}
	}
	return list
}

// trace returns the redacted events that a reader needs. Notes count the others.
func (s *Server) trace() (trace []record.Event) {
	events := s.history.Events
	of := exchanges(events)
	var marked []int
	markedExchanges := map[exchange]bool{}
	for _, m := range s.marks() {
		if i := int(m.Event) - 1; i >= 0 {
			marked = append(marked, i)
			markedExchanges[of[i]] = markedExchanges[of[i]] || m.Role != wire.RoleMissing && of[i].began != 0
		}
	}
	long := len(slices.DeleteFunc(slices.Clone(of), func(x exchange) bool { return x.aid })) > wholeTrace
	anchors := marked
	if len(marked) == 0 {
		anchors = []int{len(events) - 1}
	}
	r, show := s.redactor(), wire.NewTrace()
	var left gap
	for i, e := range events {
		near := slices.ContainsFunc(anchors, func(at int) bool { return at-nearMark <= i && i <= at })
		explainsEnd := near && len(marked) == 0 // even a sentinel may be why a check got no further
		needed := explainsEnd || markedExchanges[of[i]] || !of[i].aid && (!long || near || of[i].began == 0)
		switch {
		case e.Kind == clientjudge.Opened && !e.WebSocket:
		case needed && len(trace) < maxTrace, slices.Contains(marked, i) && !of[i].aid:
			trace = append(left.flush(trace), r.event(show, e))
		default:
			left.add(e, of[i].aid)
		}
	}
	return left.flush(trace)
}

// gap is a run of events that a trace leaves out.
type gap struct {
	last      Event
	all, aids int
}

func (g *gap) add(e Event, aid bool) {
	if g.last, g.all = e, g.all+1; aid {
		g.aids++
	}
}

// flush appends the note that stands for the gap, if there is one.
func (g *gap) flush(trace []record.Event) []record.Event {
	if g.all == 0 {
		return trace
	}
	text := fmt.Sprintf("(%d packets of other messages)", g.all)
	switch {
	case g.all == 1:
		text = "(1 packet of another message)"
	case g.all == g.aids:
		text = fmt.Sprintf("(%d packets of a sentinel message, which shows how far the client has read)", g.all)
	}
	note := noteAt(g.last, text)
	*g = gap{}
	return append(trace, note)
}

func noteAt(e Event, text string) record.Event {
	return record.Event{N: e.ID, Ms: float64(e.At.Microseconds()) / 1000, Client: clientjudge.Name(e.Conn), Dir: "note",
		Text: text, Note: wire.NoteRemark}
}

// event returns what is shown of one event. Its direction is that of MQTT: "send" is from client to server.
func (r redactor) event(show *wire.Trace, e Event) record.Event {
	shown := noteAt(e, e.Text)
	switch {
	case e.Kind == clientjudge.ClientClosed:
		shown.Note = wire.NoteClientClose
	case e.Kind == clientjudge.ServerClosed:
		shown.Note = wire.NoteServerClose
	case e.Kind == clientjudge.Opened && slices.Contains(e.Subprotocols, wire.Subprotocol):
		shown.Text = `WebSocket handshake with the subprotocol "mqtt"`
	case e.Kind == clientjudge.Opened:
		shown.Text = `WebSocket handshake without the subprotocol "mqtt"`
	case e.Err != nil:
		shown.Dir, shown.Type, shown.Text = "send", e.Type().String(),
			fmt.Sprintf("%s that does not parse (%v)", e.Type(), e.Err)
		shown.Hex, shown.Size = hex.EncodeToString(r.unreadable(e)), len(e.Raw)
	case e.Raw != nil:
		// Described as the client's, a packet of either side has its unusual flags named.
		described := show.Show(shown.Client, r.version, false, r.packet(e))
		shown.Dir, shown.Type, shown.Text = "send", described.Type, described.Text
		shown.Hex, shown.Size = hex.EncodeToString(described.Bytes), described.Size
		if e.Kind == clientjudge.FromServer {
			shown.Dir = "recv"
		}
	}
	if shown.Dir != "note" {
		shown.Note = ""
	}
	return shown
}
