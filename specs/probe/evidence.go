package probe

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// read is a packet that the check has looked at, a wait that brought none, or a wait for
// a close that did not come.
type read struct {
	client *Client
	packet wire.Received
	missed *Answer
	open   bool
}

func (s *spec) noteRead(r read) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reads = append(s.reads, r)
}

// Recall reads again the first packet of a type that the client got. An assertion on a value
// that the check has derived marks the packet that was read last.
func (c *Client) Recall(t wire.Type) {
	if r, found := c.conn.Find(func(r wire.Received) bool { return r.Type == t }); found {
		c.b.spec.noteRead(read{client: c, packet: r})
	}
}

// evidence is what a check has done and read up to a failed assertion. It finds the events
// to mark.
type evidence struct {
	steps   []wire.Step
	reads   []read
	clients []*Client
}

func (s *spec) evidence() evidence {
	steps := s.trace.History().Steps
	s.mu.Lock()
	defer s.mu.Unlock()
	return evidence{steps, slices.Clone(s.reads), slices.Clone(s.clients)}
}

// proof is what was observed, and where the trace shows it.
type proof struct {
	observed string
	marks    []wire.Mark
	absence  bool
	awaited  bool // what is absent was given all the time that the broker is due
	served   bool // only a close is absent, and the broker has answered instead

	rule string // the kind of assertion, if it is not record.Assertion
	// lacksMessage tells that one particular message is missing, whichever others have arrived.
	lacksMessage bool
}

// identity returns the identity of the violation that a proof shows.
func (e evidence) identity(p proof) record.Identity {
	signs := record.SignsAt(p.marks, e.steps)
	if p.lacksMessage && !signs.Refusal {
		signs.Sent = ""
	}
	return signs.Identity(cmp.Or(p.rule, record.Assertion))
}

// violation is the proof by packets that the broker should not have sent so.
func (e evidence) violation(reads ...read) proof {
	first := reads[0]
	message, _ := first.packet.Packet.(wire.Publish)
	p := proof{marks: e.trigger(first.client, first.packet.Type, message, e.afterRequest(first))}
	var packets []any
	for _, r := range reads {
		p.marks = append(p.marks, wire.Mark{Event: r.packet.Event, Role: wire.RoleViolation})
		packets = append(packets, r.packet)
	}
	p.observed = first.client.name + " received " + phrases(packets, "", "; ")
	return p
}

// afterRequest returns the event after the request with the Packet Identifier of a SUBACK or
// UNSUBACK, which need not be the latest request. Of any other packet it returns the event.
func (e evidence) afterRequest(r read) wire.EventID {
	if t := r.packet.Type; t == wire.SUBACK || t == wire.UNSUBACK {
		id := wire.Body(r.packet.Raw)
		if s, ok := e.last(r.packet.Event, func(s wire.Step) bool {
			return s.Kind == wire.StepSent && s.Conn == r.client.conn.Index() && len(s.Bytes) > 2 && len(id) > 1 &&
				wire.Type(s.Bytes[0]>>4) == requests[t] && bytes.HasPrefix(wire.Body(s.Bytes), id[:2])
		}); ok {
			return s.Event + 1
		}
	}
	return r.packet.Event
}

// missing is the proof that a packet has not come to a client. payload is that of a
// message, where it is known.
func (e evidence) missing(c *Client, kinds []wire.Type, payload string) proof {
	what := kindNames(kinds)
	if payload != "" {
		what += " with payload " + show(payload)
	}
	p := proof{observed: fmt.Sprintf("%s received no %s", c.name, what), absence: true, lacksMessage: payload != ""}
	at := e.now()
	if end, ok := e.closedByBroker(c); ok {
		p.observed = fmt.Sprintf("the broker closed the connection of %s without %s", c.name, what)
		p.marks, at = append(p.marks, wire.Mark{Event: end.Event, Role: wire.RoleViolation}), end.Event
	}
	gap := wire.Mark{Event: at, Role: wire.RoleMissing, Client: c.name, Text: what}
	if len(kinds) > 0 {
		gap.Awaited = kinds[0]
		p.marks = append(e.trigger(c, kinds[0], wire.Publish{Payload: payload}, at+1), p.marks...)
	}
	p.marks = append(p.marks, gap)
	return p
}

// closedByBroker returns the end of a connection, unless the client began to end it.
func (e evidence) closedByBroker(c *Client) (wire.Step, bool) {
	i := slices.IndexFunc(e.steps, func(s wire.Step) bool {
		return s.Conn == c.conn.Index() && (s.Kind == wire.StepEnded || s.Kind == wire.StepHalfClosed)
	})
	if i < 0 || e.steps[i].Kind != wire.StepEnded {
		return wire.Step{}, false
	}
	return e.steps[i], true
}

// stillOpen is the proof that the broker has not closed a connection.
func (e evidence) stillOpen(c *Client) proof {
	p := proof{observed: "the connection of " + c.name + " stays open", absence: true, awaited: true}
	p.marks = e.trigger(c, wire.DISCONNECT, wire.Publish{}, e.now()+1)
	answer, answered := e.last(e.now()+1, func(s wire.Step) bool { return s.Kind == wire.StepReceived && s.Conn == c.conn.Index() })
	if answered && len(p.marks) > 0 && answer.Event > p.marks[0].Event {
		p.observed += " after the broker has sent " + answer.Packet.GomegaString()
		if !e.isDue(c, answer) {
			p.marks = append(p.marks, wire.Mark{Event: answer.Event, Role: wire.RoleViolation})
		}
		p.served = true
	}
	p.marks = append(p.marks, wire.Mark{
		Event: e.now(), Role: wire.RoleMissing, Client: c.name, Text: "the broker closes the connection", AwaitsClose: true,
	})
	return p
}

// isDue tells whether a packet on a connection that stays open is not wrong in itself: a PINGRESP, or the CONNACK for
// a valid CONNECT, such as one whose Keep Alive runs out later.
func (e evidence) isDue(c *Client, answer wire.Step) bool {
	if answer.Packet.Type != wire.CONNACK {
		return answer.Packet.Type == wire.PINGRESP
	}
	var sent [][]byte
	for _, s := range e.steps {
		if s.Kind == wire.StepSent && s.Conn == answer.Conn && s.Event < answer.Event && len(s.Bytes) > 0 {
			sent = append(sent, s.Bytes)
		}
	}
	if len(sent) != 1 || wire.Type(sent[0][0]>>4) != wire.CONNECT {
		return false
	}
	size, whole := wire.FrameSize(sent[0])
	if !whole || size != len(sent[0]) {
		return false
	}
	_, legal := transcript.Legal(sent[0], c.b.Version, c.b.TopicRoot())
	return legal
}

// latest is the proof by what the check has read last, sentinels and round trips apart.
func (e evidence) latest() proof {
	for _, r := range slices.Backward(e.reads) {
		if r.open {
			return e.stillOpen(r.client)
		}
		if a := r.missed; a != nil && a.waited > 0 && len(a.kinds) > 0 {
			p := e.missing(r.client, a.kinds, "")
			p.awaited = a.full
			return p
		}
		if r.missed == nil && !e.incidental(r) {
			p := e.violation(r)
			p.absence = true
			return p
		}
	}
	p := proof{observed: "the broker sent nothing", absence: true}
	if len(e.clients) > 0 {
		c := e.clients[len(e.clients)-1]
		p.marks = append(e.trigger(c, wire.DISCONNECT, wire.Publish{}, e.now()+1), wire.Mark{Event: e.now(), Role: wire.RoleMissing, Client: c.name, Text: "an answer"})
	}
	return p
}

// incidental tells whether a packet only serves the check to go on: a PINGRESP, a
// sentinel, or the answer to one.
func (e evidence) incidental(r read) bool {
	switch p := r.packet.Packet.(type) {
	case wire.Pingresp:
		return true
	case wire.Publish:
		return isSentinel(p)
	case wire.Suback:
		return p.ID > asideIdentifiers && p.ID <= asideIdentifiers+r.client.asides
	case wire.Ack:
		return p.Type == wire.PUBREL || slices.Contains(r.client.sentinels, p.ID)
	}
	return false
}

// lastReceiver returns the client that has looked for messages last.
func (e evidence) lastReceiver() *Client {
	for _, r := range slices.Backward(e.reads) {
		if r.packet.Type == wire.PUBLISH || r.missed != nil && slices.Contains(r.missed.kinds, wire.PUBLISH) {
			return r.client
		}
	}
	return nil
}

// holdsBack tells whether the broker is known to deliver late what the check may miss: to
// a Session that a client has resumed, or at QoS 0.
func (e evidence) holdsBack() bool {
	return slices.ContainsFunc(e.clients, func(c *Client) bool {
		return c.resumed && c.b.ResumeDelay > c.b.Timeout/2 || c.b.QoS0Delay > 0
	})
}

// requests are the packets that oblige a server to send one of another type.
var requests = map[wire.Type]wire.Type{
	wire.CONNACK: wire.CONNECT, wire.PUBACK: wire.PUBLISH, wire.PUBREC: wire.PUBLISH, wire.PUBREL: wire.PUBREC,
	wire.PUBCOMP: wire.PUBREL, wire.SUBACK: wire.SUBSCRIBE, wire.UNSUBACK: wire.UNSUBSCRIBE, wire.PINGRESP: wire.PINGREQ,
}

// trigger marks what a client sent before an event to bring about a packet of a type: the
// request; for a message its publication, by any client; otherwise the latest packet of c.
func (e evidence) trigger(c *Client, kind wire.Type, message wire.Publish, before wire.EventID) []wire.Mark {
	own := func(s wire.Step) bool { return s.Conn == c.conn.Index() }
	is := func(s wire.Step, t wire.Type) bool { return wire.Type(s.Bytes[0]>>4) == t }
	carries := func(s wire.Step) bool {
		return kind == wire.PUBLISH && message.Payload != "" && (is(s, wire.PUBLISH) || is(s, wire.CONNECT)) && bytes.Contains(s.Bytes, []byte(message.Payload))
	}
	topic := append(binary.BigEndian.AppendUint16(nil, uint16(len(message.Topic))), message.Topic...)
	tries := []func(wire.Step) bool{
		func(s wire.Step) bool { return message.Topic != "" && carries(s) && bytes.Contains(s.Bytes, topic) },
		carries,
		func(s wire.Step) bool { return kind == wire.PUBLISH && is(s, wire.PUBLISH) && !c.isAid(s.Bytes) },
		func(s wire.Step) bool {
			return own(s) && requests[kind] != 0 && is(s, requests[kind]) && !c.isAid(s.Bytes)
		},
		func(s wire.Step) bool { return own(s) && !c.isAid(s.Bytes) },
	}
	for _, try := range tries {
		if s, ok := e.last(before, func(s wire.Step) bool { return s.Kind == wire.StepSent && len(s.Bytes) > 0 && try(s) }); ok {
			return []wire.Mark{{Event: s.Event, Role: wire.RoleTrigger}}
		}
	}
	return nil
}

// isAid tells whether bytes were sent only to see what the broker does next.
func (c *Client) isAid(sent []byte) bool {
	has := func(text string) bool {
		return text != "" && bytes.Contains(sent[:min(len(sent), 1<<10)], []byte(text))
	}
	return bytes.Equal(sent, wire.Bytes(c.b.Version, wire.Pingreq{})) || has(sentinelPayload) || has(c.fillerTopic()) || has(c.second.ClientID)
}

func isSentinel(p wire.Publish) bool { return strings.HasPrefix(p.Payload, sentinelPayload) }

// last returns the latest step before an event of which something is true.
func (e evidence) last(before wire.EventID, is func(wire.Step) bool) (wire.Step, bool) {
	for _, s := range slices.Backward(e.steps) {
		if s.Event < before && is(s) {
			return s, true
		}
	}
	return wire.Step{}, false
}

// now is the latest event.
func (e evidence) now() (latest wire.EventID) {
	for _, s := range e.steps {
		latest = max(latest, s.Event)
	}
	return latest
}
