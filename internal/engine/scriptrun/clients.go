package scriptrun

import (
	"fmt"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// client is one connection of a play, with its part of the script.
type client struct {
	*transcript.Conn // nil if the connection could not be made
	steps            script.Script
	// unsent tells that the connection had ended before one of its packets.
	unsent bool
}

// sentSteps returns the indexes of the steps whose packets were sent.
func (p *played) sentSteps() map[int]bool {
	sent := map[int]bool{}
	for _, e := range p.Log.Events {
		if e.Kind == play.Sent && !e.Auto {
			sent[e.Step] = true
		}
	}
	return sent
}

func (p *played) clients() (list []*client) {
	sent := p.sentSteps()
	latest := map[int]*client{}
	for i, st := range p.Script[:len(p.Log.Began)] {
		if st.Op == script.Open {
			latest[st.Client] = &client{Conn: p.connAt(i)}
			list = append(list, latest[st.Client])
		}
		c := latest[st.Client]
		if c == nil || !st.OfClient() {
			continue
		}
		if st.Op == script.Send && !sent[i] && !slices.ContainsFunc(c.steps, awaitsEnd) {
			c.unsent = true
		}
		c.steps = append(c.steps, st)
	}
	return list
}

// afterRefusal are the statements about what a server may do after it has refused a CONNECT. A script
// whose header names such a statement expects a refusal.
var afterRefusal = []string{
	"v311/MQTT-3.1.4-5", "v311/MQTT-3.2.2-5", "v5/MQTT-3.1.4-6", "v5/MQTT-3.2.0-1", "v5/MQTT-3.2.2-7", "v5/MQTT-3.14.0-1",
	"v5/MQTT-4.12.0-1",
}

// lostClients returns the clients that the broker has refused or disconnected, although the script did
// not expect that. The assertions of other clients may depend on them too.
func (t *test) lostClients(p *played) (list []gap) {
	for _, c := range p.clients() {
		open := c.steps[0]
		switch {
		case c.Conn == nil:
			list = append(list, gap{open.Line, open.ClientName() + " could not connect", true})
		case slices.ContainsFunc(c.steps, script.Step.Misframed):
		case c.Accepted < transcript.Never:
			list = append(list, p.unexpectedClose(c)...)
		case !slices.Contains(afterRefusal, t.file.Statement):
			list = append(list, p.unexpectedRefusal(c)...)
		}
	}
	return list
}

func (p *played) unexpectedRefusal(c *client) []gap {
	provoked := c.Connect == nil || c.Doubt <= c.Asked
	if provoked || c.expectsRefusal() {
		return nil
	}
	if c.Answered == transcript.Never {
		list := p.unexpectedClose(c)
		if len(list) == 0 && c.Ended < min(c.Cut, c.Disconnected) {
			why := c.Name + " got no CONNACK, so the close may be a refusal: wait for CONNACK before the next packet"
			list = append(list, gap{line: p.lineAt(c.Asked), why: why})
		}
		return list
	}
	open := c.steps[0]
	why := fmt.Sprintf("the broker refused %s with code 0x%02x: check its CONNECT and login, "+
		"or expect the refusal with \"%s < CONNACK code=0x%02[2]x\"", c.Name, c.Connack.Code, open.ClientName())
	return []gap{{p.lineAt(c.Asked), why, true}}
}

// expectsRefusal tells whether the script tests the answer to CONNECT, or waits for a close that only
// the CONNECT can cause.
func (c *client) expectsRefusal() bool {
	onlyConnect := len(c.Sent) == 1 && !c.unsent
	for _, st := range c.steps {
		if st.Want == nil {
			continue
		}
		if st.Want.Type == wire.CONNACK && st.Want.Fields.Has("code") {
			return true
		}
		if awaitsEnd(st) && onlyConnect && !c.timesOutWithin(st.Want.Within) {
			return true
		}
	}
	last := c.steps[len(c.steps)-1]
	return isAssertion(last) && last.Want.Type == wire.CONNACK
}

// timesOutWithin tells whether the Keep Alive runs out in a silence of this length.
func (c *client) timesOutWithin(silence time.Duration) bool {
	seconds := c.Limit(wire.ServerKeepAlive, uint32(c.Connect.KeepAlive))
	return seconds > 0 && silence >= time.Duration(seconds)*time.Second
}

func awaitsEnd(st script.Step) bool {
	waits := st.Op == script.Expect || st.Op == script.Must
	return waits && (st.Want.Type == fields.Close || st.Want.Type == wire.DISCONNECT)
}

func (p *played) unexpectedClose(c *client) []gap {
	end := min(c.Dismissed, c.Ended)
	if end == transcript.Never || c.Connect == nil {
		return nil
	}
	last := c.Asked
	for _, sent := range c.Sent {
		if sent.At < end {
			last = sent.At
		}
	}
	byClient := min(c.Cut, c.Disconnected, c.Doubt) < end || c.timesOutWithin(p.read.Elapsed(last, end))
	takenOver := c.Next != nil && c.Next.Asked < end
	awaited := slices.ContainsFunc(c.steps, awaitsEnd) && !c.unsent
	if byClient || takenOver || awaited || p.restartsBetween(c.Asked, end) {
		return nil
	}
	why := "the broker closed the connection of " + c.Name
	if c.Dismissed < transcript.Never {
		why += fmt.Sprintf(" with code 0x%02x", c.DismissCode)
	}
	i := slices.IndexFunc(c.Requests, func(r *transcript.Request) bool { return r.Answered == transcript.Never })
	if i >= 0 {
		last = c.Requests[i].At
		why += fmt.Sprintf(", and did not answer this %s", c.Requests[i].Type)
	}
	why += fmt.Sprintf(`: write "%s never close" to forbid that, or "%[1]s < close" to expect it`, c.steps[0].ClientName())
	// A script may offer a message that a broker is free to refuse, and assert that the message has no effect.
	refusable := slices.ContainsFunc(c.Messages, func(m *transcript.Message) bool { return m.Droppable })
	// A broker may also close rather than exceed the client's Maximum Packet Size.
	_, limited := c.Connect.Properties.First(wire.MaximumPacketSize)
	stillTests := (limited || refusable && c.Accepted < end) && slices.ContainsFunc(p.Script, isAssertion)
	return []gap{{p.lineAt(last), why, !stillTests}}
}

// restartsBetween tells whether the script has begun to restart the broker between two places.
func (p *played) restartsBetween(from, to transcript.Place) bool {
	return slices.ContainsFunc(p.read.Steps[min(from, to):to], func(s wire.Step) bool { return s.Kind == wire.StepRestarted })
}
