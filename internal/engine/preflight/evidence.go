package preflight

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/base/words"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A fault is the violation of a statement that makes a feature broken.
type fault struct {
	statement          string
	expected, observed string
	triggers           []request
}

// A request is a packet that a client of a trial has sent.
type request struct {
	event wire.EventID
	// qos is that of a message or will, or the QoS that was granted to a subscription.
	qos byte
	// refused tells that the answer has a code of failure, or that a SUBSCRIBE has no answer.
	refused bool
}

// requests returns the packets of a type that a client has sent and that contain a text.
func (t *trial) requests(c *client, kind wire.Type, text string) (list []request) {
	for _, s := range t.trace.History().Steps {
		own := s.Kind == wire.StepSent && s.Conn == c.conn.Index()
		if !own || wire.Type(s.Bytes[0]>>4) != kind || !bytes.Contains(s.Bytes, []byte(text)) {
			continue
		}
		r := request{event: s.Event}
		packet, _ := wire.Parse(s.Bytes[0], wire.Body(s.Bytes), t.version) // the trial has encoded it
		switch p := packet.(type) {
		case wire.Connect:
			r.qos = cmp.Or(p.Will, &wire.Will{}).QoS
		case wire.Publish:
			code, _ := c.answerTo(p.ID)
			r.qos, r.refused = p.QoS, code >= 0x80
		case wire.Subscribe:
			code, answered := c.answerTo(p.ID)
			r.qos, r.refused = code, !answered || code >= 0x80
		}
		list = append(list, r)
	}
	return list
}

// sent returns the first of those requests. One that the limits of the run kept back counts as refused.
func (t *trial) sent(c *client, kind wire.Type, text string) request {
	if list := t.requests(c, kind, text); len(list) > 0 {
		return list[0]
	}
	return request{refused: true}
}

// answerTo returns the first code of the SUBACK, PUBACK or PUBREC with a Packet Identifier.
func (c *client) answerTo(id uint16) (code byte, answered bool) {
	for _, r := range c.conn.All() {
		switch p := r.Packet.(type) {
		case wire.Suback:
			if p.ID == id && len(p.Codes) > 0 {
				return p.Codes[0], true
			}
		case wire.Ack:
			if p.ID == id && acknowledges(r) {
				return p.Code, true
			}
		}
	}
	return 0, false
}

// wrongPacket reports a fault that a packet of the broker proves.
func (t *trial) wrongPacket(c *client, r wire.Received, f fault) probe.Support {
	return t.broken(c, f, wire.Mark{Event: r.Event, Role: wire.RoleViolation})
}

// wrongClose reports the fault that the broker has disconnected a client.
func (t *trial) wrongClose(c *client, f fault) probe.Support {
	for _, s := range t.trace.History().Steps {
		if s.Conn == c.conn.Index() && (s.Kind == wire.StepEnded || s.Packet.Type == wire.DISCONNECT) {
			return t.broken(c, f, wire.Mark{Event: s.Event, Role: wire.RoleViolation})
		}
	}
	return unknown("the client cannot read what the broker sends")
}

// missing reports the fault that a packet has not arrived by now. The detail follows its type in the trace.
func (t *trial) missing(c *client, packet wire.Type, detail string, f fault) probe.Support {
	if slices.ContainsFunc(t.clients, (*client).overloaded) {
		return disconnected
	}
	steps := t.trace.History().Steps
	return t.broken(c, f, wire.Mark{
		Event: steps[len(steps)-1].Event, Role: wire.RoleMissing, Client: c.name, Text: packet.String() + detail, Awaited: packet,
	})
}

// A route is a message and the subscription that has to deliver it.
type route struct {
	topic                 string
	subscription, message request
}

// routeOf returns the route of the first message on a topic from one client to another.
func (t *trial) routeOf(pub, sub *client, topic string) route {
	return route{topic, t.sent(sub, wire.SUBSCRIBE, topic), t.sent(pub, wire.PUBLISH, topic)}
}

// lost reports the fault that a message has not arrived. The broker owes it only if it has accepted
// both the message and the subscription. A loss at QoS 0 is permitted, and so leaves no evidence.
func (t *trial) lost(c *client, r route, f fault) probe.Support {
	switch {
	case r.subscription.refused:
		return notGranted
	case r.message.refused:
		return unknown("the broker refuses the message")
	}
	f.triggers = append(f.triggers, r.subscription, r.message)
	support := t.missing(c, wire.PUBLISH, " on "+words.Quote(r.topic), f)
	if min(r.subscription.qos, r.message.qos) == 0 {
		t.evidence = nil
	}
	return support
}

// broken keeps the evidence of a fault that showed on a client. The last mark is the violation.
func (t *trial) broken(c *client, f fault, last wire.Mark) probe.Support {
	var marks []wire.Mark
	for _, r := range f.triggers {
		marks = append(marks, wire.Mark{Event: r.event, Role: wire.RoleTrigger})
	}
	slices.SortFunc(marks, func(a, b wire.Mark) int { return cmp.Compare(a.Event, b.Event) })
	last.Text = t.trace.Redact(last.Text)
	marks = append(marks, last)
	t.trace.Keep(marks...)
	t.evidence = &record.Trial{
		Version: probe.Prefix(t.version), Statement: f.statement, Expected: f.expected, Observed: c.name + ": " + f.observed,
		Marks: marks, Trace: record.Events(t.trace),
		Identity: record.SignsAt(marks, t.trace.History().Steps).Identity(""), // addTrial knows the rule
	}
	return probe.Support{State: probe.Broken, Statement: f.statement, Seen: f.observed}
}

// addTrial keeps the evidence for a broken feature.
func (o *Profile) addTrial(f probe.Feature, evidence record.Trial) {
	evidence.Feature = string(f)
	evidence.Identity.Rule = record.BrokenFeature(evidence.Feature)
	o.Trials = append(o.Trials, evidence)
	slices.SortFunc(o.Trials, func(a, b record.Trial) int {
		return cmp.Or(cmp.Compare(a.Version, b.Version), cmp.Compare(a.Feature, b.Feature))
	})
}
