package scriptrun

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// instead says what happened in a wait whose packets did not arrive.
func (p *played) instead(w play.Wait) string {
	c, want := p.connAt(w.Step), p.Script[w.Step].Want
	if c == nil {
		return "the connection could not be made"
	}
	if nearest, found := p.nearMiss(w); found {
		p.Trace.Keep(wire.Mark{Event: nearest.Event})
		for _, e := range p.Trace.Events() {
			if e.ID == nearest.Event {
				return "no packet matched; the last of that type was " + e.Text
			}
		}
	}
	switch waited := w.Took.Round(10 * time.Millisecond); {
	case c.Answered < transcript.Never && c.Accepted == transcript.Never:
		return fmt.Sprintf("the broker had refused the connection with code 0x%02x", c.Connack.Code)
	case c.Cut < c.Ended && w.Closed:
		return "the script had ended the connection"
	case w.Closed:
		return "the broker closed the connection"
	case want != nil && want.Type == fields.Close:
		return fmt.Sprintf("the connection was still open after %s", waited)
	case want != nil && want.Times > 1:
		return fmt.Sprintf("fewer than %d arrived within %s", want.Times, waited)
	default:
		return fmt.Sprintf("none arrived within %s", waited)
	}
}

// nearMiss returns the last packet that has the type of a failed wait, and that no earlier wait has ended with.
func (p *played) nearMiss(w play.Wait) (wire.Received, bool) {
	st, c := p.Script[w.Step], p.connAt(w.Step)
	if c == nil || st.Op == script.Answer || st.Want.Type == fields.Close || st.Want.Times > 1 {
		return wire.Received{}, false
	}
	taken := map[wire.EventID]bool{}
	for _, earlier := range p.Log.Waits {
		taken[earlier.Event] = taken[earlier.Event] || earlier.Met
	}
	for _, s := range slices.Backward(p.read.Steps) {
		if s.Conn != c.Index || s.Kind != wire.StepReceived || s.Event > w.Event || s.Packet.Type != st.Want.Type {
			continue
		}
		payload := strings.ReplaceAll(st.Want.Fields.Get("payload"), fields.Run, p.Run)
		otherMessage := st.Want.Fields.Has("payload") && fields.Received(s.Packet).Payload() != payload
		if !taken[s.Event] && !otherMessage {
			return s.Packet, true
		}
	}
	return wire.Received{}, false
}

// arrivedWrong tells whether the packet of a failed wait has arrived with other fields, and no further one
// is to be expected. A longer wait would not help then.
func (p *played) arrivedWrong(w play.Wait) bool {
	nearest, found := p.nearMiss(w)
	if !found {
		return false
	}
	c := p.connAt(w.Step)
	want := p.Script[w.Step].Want
	switch want.Type {
	case wire.CONNACK, wire.DISCONNECT:
		return true
	case wire.PUBREL, wire.AUTH:
		return false
	case wire.PUBLISH:
		awaitsRetransmission := want.Fields.Get("dup") == "1"
		return want.Fields.Has("payload") && !awaitsRetransmission && p.copies(c, fields.Received(nearest).Payload()) == 1
	}
	return !slices.ContainsFunc(c.Requests, func(r *transcript.Request) bool {
		return r.Awaits == want.Type && (r.Answered == transcript.Never || p.read.Steps[r.Answered].Event > w.Event)
	})
}

// copies returns how many messages with a payload the subscriptions of a client may deliver.
func (p *played) copies(c *transcript.Conn, payload string) (n int) {
	for _, m := range p.read.Messages {
		if m.Payload != payload {
			continue
		}
		for _, f := range m.Topic.Filters(c.Session) {
			n += len(f.History())
		}
	}
	return n
}
