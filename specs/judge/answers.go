package judge

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// unanswered has the rule for each answer that a server owes [sections 3.1.4, 3.8.4,
// 3.10.4, 3.12.4 and 4.3].
var unanswered = map[wire.Type]rule{
	wire.CONNACK:  {"unanswered-connack", "MQTT-3.1.4-4", "MQTT-3.1.4-5"},
	wire.PUBACK:   {"unanswered-puback", "MQTT-3.3.4-1", "MQTT-3.3.4-1"},
	wire.PUBREC:   {"unanswered-pubrec", "MQTT-3.3.4-1", "MQTT-3.3.4-1"},
	wire.PUBREL:   {"unanswered-pubrel", "MQTT-4.3.3-1", "MQTT-4.3.3-4"},
	wire.PUBCOMP:  {"unanswered-pubcomp", "MQTT-4.3.3-2", "MQTT-4.3.3-11"},
	wire.SUBACK:   {"unanswered-suback", "MQTT-3.8.4-1", "MQTT-3.8.4-1"},
	wire.UNSUBACK: {"unanswered-unsuback", "MQTT-3.10.4-4", "MQTT-3.10.4-4"},
	wire.PINGRESP: {"unanswered-pingresp", "MQTT-3.12.4-1", "MQTT-3.12.4-1"},
}

var (
	unsubackForNothing = rule{"unanswered-unsuback", "MQTT-3.10.4-5", "MQTT-3.10.4-5"}
	repeatRefused      = rule{"retransmission-refused", "", "MQTT-4.3.3-10"}
	keptAfterRefusal   = rule{"identifier-not-freed", "", "MQTT-4.3.3-9"}
	keptAfterPubcomp   = rule{"identifier-not-freed", "", "MQTT-4.3.3-12"}
	keptAfterPuback    = rule{"identifier-not-freed", "", "MQTT-4.3.2-5"}
	closedWithoutNeed  = rule{"closed-for-nothing", "MQTT-4.1.0-2", "MQTT-4.1.0-1"}
)

const identifierInUse = 0x91

// answers judges that each request is answered, and as it has to be. Only the first that
// is not counts: a server may deal with packets in turn.
func (j *judge) answers(c *conn) {
	for _, r := range c.Requests {
		if r.At >= c.Doubt || r.Type != wire.CONNECT && c.Accepted == never {
			return
		}
		if ack, ok := r.Answer.(wire.Ack); ok && r.Answered <= c.Garbled {
			j.acknowledgement(c, r, ack)
		}
		if r.Answered == never {
			j.missingAnswer(c, r)
			return
		}
	}
	j.missingPubrel(c)
}

func (j *judge) acknowledgement(c *conn, r *request, ack wire.Ack) {
	f := finding{on: c, triggers: []place{r.At}, at: r.Answered}
	if ack.Type != r.Awaits {
		f.rule = unanswered[r.Awaits]
		f.cause = "wrong-acknowledgement"
		f.expected = say("a PUBLISH at QoS %d is answered with %s", r.Publication.Packet.QoS, r.Awaits)
		f.observed = say("the server sent %s for Packet Identifier %d", ack.Type, ack.ID)
		j.report(f)
		return
	}
	if ack.Code != identifierInUse || r.Type != wire.PUBLISH || r.Answered > min(c.Session.Doubt, c.Excuse) {
		return
	}
	f.observed = say("%s has Reason Code 0x91, Packet Identifier in use", ack.Type)
	switch before := r.Publication.Before; {
	case r.Repeat && r.Publication.Conn != c:
		f.rule, f.triggers = repeatRefused, append(f.triggers, r.Publication.At)
		f.expected = say("a retransmitted PUBLISH with Packet Identifier %d is acknowledged like the first", r.ID)
	case r.Repeat || before == nil || before.Over > r.At:
		return
	default:
		f.rule, f.triggers = keptAfterPubcomp, append(f.triggers, before.Over)
		if before.Packet.QoS == 1 {
			f.rule = keptAfterPuback
		} else if before.Released == never {
			f.rule = keptAfterRefusal
		}
		f.expected = say("a PUBLISH with Packet Identifier %d is a new message, since the exchange before it is over", r.ID)
	}
	j.report(f)
}

func (j *judge) missingAnswer(c *conn, r *request) {
	w, waited := c.Waited(r.Awaits)
	if !waited || !j.overdue(r.At, w.At, 0) || c.Garbled < never || c.Excuse < w.At && j.Second > 0 || framed(c) || j.discarded(c, r) {
		return
	}
	if c.Ended < c.Cut && c.Doubt < c.Ended {
		return // the server may have closed before an answer that takes it longer
	}
	owed := unanswered[r.Awaits]
	if r.Type == wire.UNSUBSCRIBE && !r.Removes {
		owed = unsubackForNothing
	}
	j.starved[c.Session] = true
	j.report(finding{
		rule: owed, on: c, triggers: []place{r.At}, at: w.At, missing: answerTo(r),
		// A full server may leave a CONNECT waiting. Flow control has statements of its own, and
		// an unanswered PINGREQ shows whatever has stalled the connection.
		general:  r.Type == wire.CONNECT || r.Unacked > 0 || r.Repeat || r.At < c.Accepted || !j.onlySuspect(c, r, w.At),
		expected: say("%s is answered with %s", r.Type, answerTo(r)), observed: j.nothingCame(r.At, w.At),
	})
}

// discarded tells whether the answer may be too large for the client [v5/MQTT-3.1.2-25].
func (j *judge) discarded(c *conn, r *request) bool {
	const roomy = 64 // bytes: no answer needs more, but for CONNACK and many filters
	return hasPacketLimit(c) && (r.Type == wire.CONNECT || !c.Takes(roomy+r.Filters()))
}

func answerTo(r *request) string {
	if r.ID == 0 {
		return r.Awaits.String()
	}
	return say("%s with Packet Identifier %d", r.Awaits, r.ID)
}

// framed tells whether the connection is a WebSocket. A history does not show its frames,
// which may have violated a rule.
func framed(c *conn) bool { return strings.HasPrefix(c.URL, "ws") }

// onlySuspect tells whether nothing but a request can have made the server stop serving a
// connection: it had answered the packet before, and no client had violated a rule.
func (j *judge) onlySuspect(c *conn, r *request, at place) bool {
	i := slices.Index(c.Requests, r)
	return i > 0 && c.Requests[i-1].Nth == r.Nth-1 && c.Requests[i-1].Answered < never && c.Server.Doubt > at
}

func (j *judge) missingPubrel(c *conn) {
	w, waited := c.Waited(wire.PUBREL)
	for _, f := range c.Flights {
		if waited && f.First.Packet.QoS == 2 && !f.Rejected && f.Released == never && j.overdue(f.Acked, w.At, 0) && w.At < c.Session.Doubt && !framed(c) {
			answer := say("PUBREL with Packet Identifier %d", f.First.Packet.ID)
			j.starved[c.Session] = true
			j.report(finding{
				rule: unanswered[wire.PUBREL], on: c, triggers: []place{f.Acked}, at: w.At, missing: answer,
				expected: "PUBREC is answered with " + answer, observed: j.nothingCame(f.Acked, w.At),
			})
			return
		}
	}
}

// closed judges a server that closes the connection of a client which has kept to the
// rules and asked for nothing unusual, unless it gives a reason of its own.
func (j *judge) closed(c *conn) {
	end := min(c.Dismissed, c.Ended)
	if end == never || end != c.Closing() || c.Accepted > end || min(c.Session.Doubt, c.Excuse) < end || c.Doubt < never || j.Restarted < never ||
		c.Dismissed < never && !blamesClient(c.DismissCode) || framed(c) || hasPacketLimit(c) || j.fellSilent(c, end) || j.trespassed[c] {
		return
	}
	if c.Next != nil && c.Next.Asked < c.Ended || !j.fresh(c) && c.ClientID() != "" {
		return // another connection may have taken over
	}
	f := finding{
		rule: closedWithoutNeed, on: c, triggers: []place{c.Asked}, at: end, absence: true, general: true,
		expected: "the connection stays open, since the client has kept to the rules", observed: "the server closed it",
	}
	if c.Dismissed < never {
		f.observed = say("the server sent DISCONNECT 0x%02x, which says that the client has violated a rule", c.DismissCode)
	}
	i := slices.IndexFunc(c.Requests, func(r *request) bool { return r.Answered == never })
	if !c.V5() && unconfirmedPublish(c, i) {
		return // MQTT 3.1.1 has no other way to refuse a message [v311/MQTT-3.3.5-2]
	}
	if i >= 0 && c.Requests[i].At < end && c.Requests[i].Type != wire.PINGREQ {
		r := c.Requests[i]
		f.v311, f.v5, f.triggers = unanswered[r.Awaits].v311, unanswered[r.Awaits].v5, []place{r.At}
		f.expected = say("a valid %s is answered with %s", r.Type, answerTo(r))
		f.general = r.Repeat || r.At < c.Accepted || !j.onlySuspect(c, r, end) ||
			slices.ContainsFunc(c.Sent[r.Nth+1:], func(p sent) bool { return p.At < end && p.Type != wire.PINGREQ })
		if c.Dismissed == never {
			f.observed = "the server closed the connection"
		}
	}
	j.report(f)
}

// unconfirmedPublish tells whether the client has sent a PUBLISH since the last request that was
// answered; i is the first that was not, or -1.
func unconfirmedPublish(c *conn, i int) bool {
	if i < 0 {
		i = len(c.Requests)
	}
	return i == 0 || slices.ContainsFunc(c.Sent[c.Requests[i-1].Nth+1:], func(p sent) bool { return p.Type == wire.PUBLISH })
}
