package judge

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Sections 3.1.2.10 and 4.1: when a server may not close a connection.
var (
	closedForErrorAck = rule{v5: "4.13.2-error-acks-harmless"}
	closedWithoutNeed = rule{"closed-for-nothing", "MQTT-4.1.0-2", "MQTT-4.1.0-1"}
	closedAsTakenOver = rule{v5: "MQTT-3.1.3-2"}
	closedAsSilent    = rule{v311: "MQTT-3.1.2-24", v5: "3.1.2.10-other-packets-count"}
)

const (
	keepAliveTimeout       = 0x8d
	sessionTakenOver       = 0x8e
	receiveMaximumExceeded = 0x93
	topicAliasInvalid      = 0x94
)

// falseReason tells whether the server's DISCONNECT names a rule whose observance the history
// shows. No limit of the server excuses that.
func falseReason(c *conn) bool {
	code := c.DismissCode
	return c.Dismissed < never && (code == keepAliveTimeout || code == sessionTakenOver || code == topicAliasInvalid || code == receiveMaximumExceeded && !c.Resumed())
}

// closed judges a server that closes the connection of a client which has kept to the
// rules and asked for nothing unusual, unless it gives a reason of its own.
func (j *judge) closed(c *conn) {
	end := min(c.Dismissed, c.Ended)
	if end == never || end != c.Closing() || c.Accepted > end || c.Session.Doubt < end || c.Doubt < never || j.Restarted < never ||
		j.framed(c) || j.fellSilent(c, end) || j.trespassed[c] && !callsFilterInvalid(c) {
		return
	}
	if !falseReason(c) && (c.Excuse < end || c.Dismissed < never && !blamesClient(c.DismissCode) || hasPacketLimit(c)) {
		return
	}
	if !falseReason(c) && (j.keptWaiting(c, end) || j.overrun(c, end)) {
		return
	}
	if c.Next != nil && c.Next.Asked < c.Ended || !j.fresh(c) && c.ClientID() != "" {
		return // another connection may have taken over
	}
	f := finding{
		rule: closedWithoutNeed, on: c, triggers: []place{c.Asked}, at: end, absence: true, general: true,
		expected: "the connection stays open, since the client has followed the protocol", observed: "the server closed it",
	}
	if c.Dismissed < never {
		f.observed = say("the server sent DISCONNECT 0x%02x, which says that the client has violated a rule", c.DismissCode)
	}
	i := slices.IndexFunc(c.Requests, func(r *request) bool { return r.Answered == never })
	if !c.V5() && j.unconfirmedPublish(c, i) {
		return // MQTT 3.1.1 has no other way to refuse a message [v311/MQTT-3.3.5-2]
	}
	longAck := longAckBefore(c, i)
	if longAck < end {
		f.triggers = append(f.triggers, longAck)
	}
	if limit := keepAliveOf(c); c.DismissCode == keepAliveTimeout || c.Dismissed == never && limit > 0 && j.seconds(c.Asked, end) > limit {
		f.rule = f.under(closedAsSilent)
		f.expected = say("the connection stays open, since the client has never been silent for its Keep Alive of %.0f s", limit)
	} else if c.DismissCode == sessionTakenOver {
		f.rule = f.under(closedAsTakenOver)
		f.observed = "the server sent DISCONNECT 0x8e, Session taken over, although no other connection has its Client Identifier"
	} else if c.DismissCode == topicAliasInvalid {
		f.rule = f.under(aliasNotTaken)
	} else if i >= 0 && c.Requests[i].At < end && c.Requests[i].Type != wire.PINGREQ && longAck == never {
		r := c.Requests[i]
		f.rule, f.triggers = f.under(unanswered[r.Awaits]), []place{r.At}
		f.expected = say("a valid %s is answered with %s", r.Type, answerTo(r))
		f.general = falseReason(c) || r.Repeat || r.At < c.Accepted || !j.onlySuspect(c, r, end) ||
			slices.ContainsFunc(r.Subscriptions, func(s *subscription) bool { return s.Identifier != 0 }) ||
			slices.ContainsFunc(c.Sent[r.Nth+1:], func(p sent) bool { return p.At < end && p.Type != wire.PINGREQ })
		if p := r.Publication; r.Type == wire.PUBLISH && p != nil && byAlias(p.Message) != (rule{}) {
			f.rule, f.general = f.under(byAlias(p.Message)), true
		}
		if c.Dismissed == never {
			f.observed = "the server closed the connection"
		}
	} else if rejected(c, 1, end) || rejected(c, 2, end) {
		f.rule = f.under(closedForErrorAck)
	}
	j.report(f)
}

// keptWaiting tells whether a client has left an exchange unfinished for so long before a place that the
// server may take it for unresponsive [section 5.4.8].
func (j *judge) keptWaiting(c *conn, at place) bool {
	const patience = 4 // seconds
	for _, d := range c.Deliveries {
		if d.Flight != nil && j.seconds(d.At, min(d.Flight.Over, at)) > patience {
			return true
		}
	}
	return slices.ContainsFunc(c.Requests, func(r *request) bool {
		p := r.Publication
		return p != nil && p.Received < at && j.seconds(p.Received, min(p.Released, at)) > patience
	})
}

// overrun tells whether a client has so many messages outstanding at a place that its queue may be full. The
// server may then end the connection instead of discarding them [section 4.1.1].
func (j *judge) overrun(c *conn, at place) bool {
	outstanding := 0
	for _, m := range transcript.Before(j.Messages, at) {
		if d := c.Session.Received(m.Content); len(m.Topic.Filters(c.Session)) > 0 && (d == nil || d.Flight != nil && d.Flight.Over > at) {
			outstanding++
		}
	}
	return outstanding >= j.queueRoom()
}

// longAckBefore returns an acknowledgement with a Reason Code or properties between the i-th request and
// the one before it, or never. The server may have closed because of it, and never read the request.
func longAckBefore(c *conn, i int) place {
	const shortAck = 4 // bytes
	if i <= 0 {
		return never
	}
	for _, p := range c.Sent[c.Requests[i-1].Nth+1 : c.Requests[i].Nth] {
		if wire.PUBACK <= p.Type && p.Type <= wire.PUBCOMP && p.Size > shortAck {
			return p.At
		}
	}
	return never
}

// callsFilterInvalid tells whether the server answers a client that has only subscribed with the
// Reason Code of an invalid packet. Access rules are no excuse for that.
func callsFilterInvalid(c *conn) bool {
	return len(c.Messages) == 0 && c.Dismissed < never && blamesClient(c.DismissCode)
}

// unconfirmedPublish tells whether the client has sent a PUBLISH since the last request that was
// answered, and may not publish to its topic; i is the first request that was not, or -1.
func (j *judge) unconfirmedPublish(c *conn, i int) bool {
	if i < 0 {
		i = len(c.Requests)
	}
	if i == 0 {
		return true
	}
	permitted := map[*transcript.Topic]bool{}
	for _, m := range c.Messages {
		permitted[m.Topic] = permitted[m.Topic] || !m.Packet.Retain && m.Seen < never
	}
	return slices.ContainsFunc(c.Messages, func(m *message) bool {
		return m.At >= c.Requests[i-1].At && (!permitted[m.Topic] || m.Packet.Retain) && m.Taken == never
	})
}
