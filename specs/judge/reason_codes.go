package judge

import (
	"math"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Reason Codes that state a fact which the history contradicts. No statement forbids a wrong choice among the
// defined codes, so each is a warning. Where a false code also shows that a statement is violated, the rule
// is in answers.go or close.go.
var (
	subscribersDenied = rule{"false-no-matching-subscribers", "", "3.4.2.1-puback-pubrec-code-10"}
	deliveryDenied    = rule{"false-identifier-not-found", "", "3.6.2.1-pubrel-pubcomp-code-92"}
	quotaWithinWindow = rule{"false-quota-exceeded", "", "3.2.2.3.3-receive-maximum-offered"}
	sizeWithinLimit   = rule{"false-packet-too-large", "", "3.14.2.1-disconnect-code-95"}
	freeIdentifier    = map[wire.Type]rule{
		wire.PUBLISH:     {"false-identifier-in-use", "", "3.4.2.1-puback-pubrec-code-91"},
		wire.SUBSCRIBE:   {"false-identifier-in-use", "", "3.9.3-suback-code-91"},
		wire.UNSUBSCRIBE: {"false-identifier-in-use", "", "3.11.3-unsuback-code-91"},
	}
)

const (
	noMatchingSubscribers = 0x10
	packetTooLarge        = 0x95
	quotaExceeded         = 0x97
)

// reasonCodes compares the Reason Codes that a connection has received with the history.
func (j *judge) reasonCodes(c *conn) {
	if !c.V5() || c.Accepted == never || c.Session.Conns[0].Resumed() {
		return
	}
	known := min(c.Session.Doubt, c.Closing(), j.Restarted)
	for _, r := range c.Requests {
		if r.Answered >= known {
			continue
		}
		codes := wire.Codes(r.Answer)
		switch {
		case slices.Contains(codes, identifierInUse):
			j.identifierSaidInUse(c, r)
		case r.Type != wire.PUBLISH || r.Repeat:
		case slices.Contains(codes, noMatchingSubscribers):
			j.subscribersSaidAbsent(c, r)
		case slices.Contains(codes, quotaExceeded):
			j.quotaSaidExceeded(c, r)
		}
	}
	j.deliverySaidUnknown(c, known)
	j.packetSaidTooLarge(c)
}

// subscribersSaidAbsent judges 0x10 for a message that was delivered. If a message with a matching
// subscription is not delivered, the code is true of the server, and the loss is the violation.
func (j *judge) subscribersSaidAbsent(c *conn, r *request) {
	m := r.Publication.Message
	if !j.own(m.Topic.Name) || len(m.Content.Messages) > 1 || len(m.Topic.Audience) > mostListeners {
		return
	}
	existedThroughout := func(s *subscription) bool { return s.Granted < r.At && s.Ending > r.Answered }
	for _, to := range m.Topic.Audience {
		d := to.Received(m.Content)
		if d == nil || d.At > to.Doubt || to.Conns[0].Resumed() {
			continue
		}
		subs, sure := during(d, m.At)
		if sure && len(subs) > 0 && all(subs, existedThroughout) {
			j.report(finding{
				rule: subscribersDenied, on: c, triggers: []place{subs[0].Asked, r.At, d.At}, at: r.Answered, warning: true,
				expected: say("%s has Reason Code 0x10 only if no subscription matches", r.Awaits),
				observed: say("it has that code for %s, which the subscription %s receives", named(m.Content), quote(subs[0].Filter)),
			})
			return
		}
	}
}

// identifierSaidInUse judges 0x91. The transcript has a Doubt where a client does reuse an identifier too
// early. A PUBLISH with the identifier of an earlier one has statements of its own.
func (j *judge) identifierSaidInUse(c *conn, r *request) {
	owed, isRequest := freeIdentifier[r.Type]
	if !isRequest || r.Type == wire.PUBLISH && (r.Repeat || r.Publication.Before != nil) {
		return
	}
	// An earlier connection may have left a packet with the identifier that the server has not finished.
	leftOpen := func(old *request) bool { return old.ID == r.ID && old.At < r.At && old.Answered > r.At }
	if slices.ContainsFunc(c.Session.Conns, func(other *conn) bool { return slices.ContainsFunc(other.Requests, leftOpen) }) {
		return
	}
	j.report(finding{
		rule: owed, on: c, triggers: []place{r.At}, at: r.Answered, warning: true,
		expected: say("Packet Identifier %d is free, since the client has no other packet with it in flight", r.ID),
		observed: say("%s has Reason Code 0x91, Packet Identifier in use", r.Awaits),
	})
}

// quotaSaidExceeded judges 0x97 where only the number of messages in flight can explain it: the history is
// too short to fill a queue or a store, and the server has accepted as large a message on the same topic.
func (j *judge) quotaSaidExceeded(c *conn, r *request) {
	m := r.Publication.Message
	if m.Nth >= j.queueRoom() || m.Droppable || m.Packet.Retain || !j.own(m.Topic.Name) {
		return
	}
	inFlight := unreleasedAt(c.Session, r)
	most := c.Limit(wire.ReceiveMaximum, math.MaxUint16)
	// Payloads that are numbered differ in a few bytes.
	const alike = 8
	i := slices.IndexFunc(inFlight, func(p *transcript.Publication) bool { return p.Topic == m.Topic && p.Size+alike >= m.Size })
	if i < 0 || uint32(len(inFlight)) >= most {
		return
	}
	j.report(finding{
		rule: quotaWithinWindow, on: c, triggers: []place{c.Accepted, inFlight[i].At, r.At}, at: r.Answered, warning: true,
		expected: say("the server accepts as many messages in flight as its Receive Maximum of %d", most),
		observed: say("%s has Reason Code 0x97, Quota exceeded, with %d other message(s) in flight", r.Awaits, len(inFlight)),
	})
}

// unreleasedAt returns the accepted QoS 2 messages of a Session that awaited PUBREL when a request was sent.
func unreleasedAt(s *session, r *request) (list []*transcript.Publication) {
	for _, c := range s.Conns {
		for _, earlier := range c.Requests {
			if earlier.At > r.At || earlier == r {
				break
			}
			if p := earlier.Publication; earlier.Type == wire.PUBLISH && !earlier.Repeat && p.Received < never && p.Over > r.At {
				list = append(list, p)
			}
		}
	}
	return list
}

// deliverySaidUnknown judges 0x92 in the PUBREL of a message that the server has sent on the same connection.
func (j *judge) deliverySaidUnknown(c *conn, known place) {
	latest := map[uint16]*transcript.Flight{}
	for _, d := range c.Deliveries {
		f, before := d.Flight, latest[d.Packet.ID]
		latest[d.Packet.ID] = f
		if f == nil || f.Released >= known || f.Acked < d.At || f.Rejected || !j.own(d.Topic.Name) || !plainFlight(d) {
			continue
		}
		if before != nil && before.Rejected && c.RoundTrip(before.Acked) > d.At {
			continue // a server that reuses the identifier too early takes that refusal for this message's
		}
		if slices.Contains(wire.Codes(j.Steps[f.Released].Packet.Packet), identifierNotFound) {
			j.report(finding{
				rule: deliveryDenied, on: c, triggers: []place{d.At, f.Acked}, at: f.Released, warning: true,
				expected: say("the server knows Packet Identifier %d from its PUBLISH until the client's PUBCOMP", d.Packet.ID),
				observed: "PUBREL has Reason Code 0x92, Packet Identifier not found",
			})
			return
		}
	}
}

// packetSaidTooLarge judges DISCONNECT 0x95. The transcript has a Doubt where a packet exceeds the announced
// size. A server that announces none may still have a limit, but is taken to accept ordinary packets.
func (j *judge) packetSaidTooLarge(c *conn) {
	if c.Dismissed == never || c.DismissCode != packetTooLarge || c.Doubt < never || hasPacketLimit(c) || j.framed(c) {
		return
	}
	largest := slices.MaxFunc(c.Sent, func(a, b sent) int { return a.Size - b.Size })
	limit, announced := c.Connack.Properties.First(wire.MaximumPacketSize)
	if largest.At > c.Dismissed || !announced && c.Excuse < never {
		return
	}
	f := finding{
		rule: sizeWithinLimit, on: c, triggers: []place{c.Accepted, largest.At}, at: c.Dismissed, warning: true, general: true,
		expected: "the server accepts ordinary packets, since it announces no Maximum Packet Size",
		observed: say("DISCONNECT has Reason Code 0x95, Packet too large, and the largest packet had %d bytes", largest.Size),
	}
	if announced {
		f.expected = say("the server accepts packets up to its Maximum Packet Size of %d bytes", limit.Int)
	}
	j.report(f)
}
