package judge

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// unanswered has the rule for each answer that a server owes [sections 3.1.4, 3.8.4,
// 3.10.4, 3.12.4 and 4.3].
var unanswered = map[wire.Type]rule{
	wire.CONNACK:  {"unanswered-connack", "MQTT-3.1.4-4", "MQTT-3.1.4-5"},
	wire.PUBACK:   {causes.UnansweredPuback, "MQTT-3.3.4-1", "MQTT-3.3.4-1"},
	wire.PUBREC:   {causes.UnansweredPubrec, "MQTT-3.3.4-1", "MQTT-3.3.4-1"},
	wire.PUBREL:   {causes.UnansweredPubrel, "MQTT-4.3.3-1", "MQTT-4.3.3-4"},
	wire.PUBCOMP:  {causes.UnansweredPubcomp, "MQTT-4.3.3-2", "MQTT-4.3.3-11"},
	wire.SUBACK:   {"unanswered-suback", "MQTT-3.8.4-1", "MQTT-3.8.4-1"},
	wire.UNSUBACK: {"unanswered-unsuback", "MQTT-3.10.4-4", "MQTT-3.10.4-4"},
	wire.PINGRESP: {"unanswered-pingresp", "MQTT-3.12.4-1", "MQTT-3.12.4-1"},
}

var (
	unsubackForNothing  = rule{"unanswered-unsuback", "MQTT-3.10.4-5", "MQTT-3.10.4-5"}
	repeatRefused       = rule{causes.RetransmissionRefused, "", "MQTT-4.3.3-10"}
	keptAfterRefusal    = rule{"identifier-not-freed", "", "MQTT-4.3.3-9"}
	keptAfterPubcomp    = rule{"identifier-not-freed", "", "MQTT-4.3.3-12"}
	keptAfterPuback     = rule{"identifier-not-freed", "", "MQTT-4.3.2-5"}
	identifierForgotten = rule{"identifier-forgotten", "", "MQTT-4.3.3-10"}
	expiredUnreleased   = rule{v5: "MQTT-4.3.3-13"}
	pubrelUnasked       = rule{"pubrel-without-pubrec", "MQTT-4.3.3-1", "MQTT-4.3.3-3"}
	pubrelAfterRefusal  = rule{"pubrel-without-pubrec", "", "MQTT-4.3.3-4"}
	grantedTooMuch      = rule{"granted-above-request", "MQTT-3.8.4-5", "MQTT-3.8.4-7"}
	subscriptionDenied  = rule{"unsuback-denies-subscription", "", "MQTT-3.10.4-1"}
	subackOrder         = rule{v311: "MQTT-3.9.3-1", v5: "MQTT-3.9.3-1"}
	unsubackOrder       = rule{v5: "MQTT-3.11.3-1"}
)

// Reason Codes.
const (
	noSubscription     = 0x11
	identifierInUse    = 0x91
	identifierNotFound = 0x92
)

// answers judges that each request is answered, and as it has to be. Only the first that
// is not counts: a server may deal with packets in turn.
func (j *judge) answers(c *conn) {
	for _, r := range c.Requests {
		if r.At >= c.Doubt || r.Type != wire.CONNECT && c.Accepted == never {
			return
		}
		if ack, ok := r.Answer.(wire.Ack); ok && r.Answered <= c.Garbled {
			j.acknowledgement(c, r, ack)
		} else if r.Answered < min(c.Session.Doubt, j.Failed) {
			j.subscriptionCodes(c, r)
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
		f.cause = causes.WrongAcknowledgement
		f.expected = say("a PUBLISH at QoS %d is answered with %s", r.Publication.Packet.QoS, r.Awaits)
		f.observed = say("the server sent %s for Packet Identifier %d", ack.Type, ack.ID)
		j.report(f)
		return
	}
	if pub := r.Publication; ack.Code == identifierNotFound && ack.Type == wire.PUBCOMP && pub != nil && pub.Released == r.At &&
		r.Answered < min(c.Session.Doubt, j.Failed) && !pub.Expires() {
		f.rule, f.general, f.triggers = identifierForgotten, true, append(f.triggers, pub.Received)
		f.expected = say("the server knows Packet Identifier %d from its PUBREC until the client's PUBREL", r.ID)
		f.observed = "PUBCOMP has Reason Code 0x92, Packet Identifier not found"
		j.report(f)
	}
	if ack.Code != identifierInUse || r.Type != wire.PUBLISH || r.Answered > min(c.Session.Doubt, c.Excuse) {
		return
	}
	f.observed = say("%s has Reason Code 0x91, Packet Identifier in use", ack.Type)
	switch before := r.Publication.Before; {
	case r.Repeat && r.Publication.Conn != c:
		// The statement demands a PUBREC, and names no Reason Code.
		f.rule, f.triggers, f.warning = repeatRefused, append(f.triggers, r.Publication.At), true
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

// subscriptionCodes judges the values in SUBACK and UNSUBACK. Package wire judges their number.
func (j *judge) subscriptionCodes(c *conn, r *request) {
	for i, s := range r.Subscriptions {
		if s.Granted < never && s.QoS > s.Requested {
			f := finding{
				rule: grantedTooMuch, on: c, triggers: []place{r.At}, at: r.Answered, general: true,
				expected: say("the subscription %s is granted at most QoS %d, which it asks for", quote(s.Filter), s.Requested),
				observed: say("code %d of SUBACK grants QoS %d", i+1, s.QoS),
			}
			gotLess := func(other *subscription) bool { return other.Granted == never || other.QoS < other.Requested }
			switch {
			case s.Replaces && s.Of.Shared: // the statement on replacing is about other subscriptions
			case s.Replaces:
				f.rule = f.under(notReplaced)
			case slices.ContainsFunc(r.Subscriptions, gotLess):
				f.rule = f.under(subackOrder)
			case s.Several:
				f.rule = f.under(oneOfSeveral)
			}
			j.report(f)
		}
	}
	unsuback, _ := r.Answer.(wire.Unsuback)
	misplaced := false // a filter without a subscription has another code
	for i, s := range r.Removed {
		misplaced = misplaced || s == nil && i < len(unsuback.Codes) && unsuback.Codes[i] != noSubscription
	}
	for i, s := range r.Removed {
		if s != nil && i < len(unsuback.Codes) && unsuback.Codes[i] == noSubscription {
			f := finding{
				rule: subscriptionDenied, on: c, triggers: []place{s.Asked, r.At}, at: r.Answered, general: true,
				expected: say("UNSUBSCRIBE removes the subscription %s", quote(s.Filter)),
				observed: say("code %d of UNSUBACK is 0x11, No subscription existed", i+1),
			}
			if misplaced {
				f.rule = f.under(unsubackOrder)
			}
			j.report(f)
		}
	}
}

func (j *judge) prematurePubrel(c *conn) {
	early := c.Premature
	if early == nil || c.Garbled > j.Failed || !j.own(early.First.Topic.Name) {
		return
	}
	f := finding{
		rule: pubrelUnasked, on: c, triggers: []place{early.First.At}, at: c.Garbled, general: true,
		expected: "PUBREL follows only a successful PUBREC", observed: say("it arrives for Packet Identifier %d, which has had none", early.First.Packet.ID),
	}
	if early.Rejected {
		f.rule, f.triggers = pubrelAfterRefusal, append(f.triggers, early.Acked)
	}
	j.report(f)
}

func (j *judge) missingAnswer(c *conn, r *request) {
	w, waited := c.Waited(r.Awaits)
	if !waited || !j.overdue(r.At, w.At, 0) || c.Garbled < never || j.framed(c) || j.discarded(c, r) {
		return
	}
	if c.Excuse < w.At && j.Second > 0 && c.LastServed() < w.At {
		return // the server may be about to close
	}
	if c.Ended < c.Cut && c.Doubt < c.Ended {
		return // the server may have closed before an answer that takes it longer
	}
	owed := unanswered[r.Awaits]
	if r.Type == wire.UNSUBSCRIBE && !r.Removes {
		owed = unsubackForNothing
	}
	if r.Type == wire.PUBREL && r.Publication != nil && j.outlived(r.Publication.Message, r.At) {
		owed = owed.under(expiredUnreleased)
	}
	if r.Type != wire.CONNECT && r.At < c.Accepted && c.Accepted < never {
		owed = owed.under(sentBeforeConnack)
	}
	j.starved[c.Session] = true
	j.report(finding{
		rule: owed, on: c, triggers: []place{r.At}, at: w.At, missing: gap{r.Awaits, answerTo(r)},
		// A full server may leave a CONNECT waiting. Flow control has statements of its own, and
		// an unanswered PINGREQ shows whatever has stalled the connection.
		general:  r.Type == wire.CONNECT || c.Excuse < w.At || r.Unacked > 0 || r.Repeat || r.At < c.Accepted || !j.onlySuspect(c, r, w.At),
		expected: say("%s is answered with %s", r.Type, answerTo(r)), observed: j.nothingCame(r.At, w.At),
	})
}

// outlived tells whether the Message Expiry Interval of a message has passed at a place.
func (j *judge) outlived(m *message, at place) bool {
	return m.Expires() && j.seconds(m.At, at) > float64(m.Packet.Properties.Number(wire.MessageExpiryInterval, 0))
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
func (j *judge) framed(c *conn) bool { return !j.ValidFrames && strings.HasPrefix(c.URL, "ws") }

// onlySuspect tells whether nothing but a request can have made the server stop serving a
// connection: it had answered the packet before, and no client had violated a rule.
func (j *judge) onlySuspect(c *conn, r *request, at place) bool {
	i := slices.Index(c.Requests, r)
	return i > 0 && c.Requests[i-1].Nth == r.Nth-1 && c.Requests[i-1].Answered < never && c.Server.Doubt > at
}

func (j *judge) missingPubrel(c *conn) {
	w, waited := c.Waited(wire.PUBREL)
	for _, d := range c.Deliveries {
		if f := d.Flight; waited && f != nil && f.Acked > d.At && f.First.Packet.QoS == 2 && !f.Rejected && f.Released == never && j.overdue(f.Acked, w.At, 0) && w.At < c.Session.Doubt && !j.framed(c) {
			answer := say("PUBREL with Packet Identifier %d", f.First.Packet.ID)
			j.starved[c.Session] = true
			j.report(finding{
				rule: unanswered[wire.PUBREL], on: c, triggers: []place{f.Acked}, at: w.At, missing: gap{wire.PUBREL, answer},
				general:  f.First.Conn != c,
				expected: "PUBREC is answered with " + answer, observed: j.nothingCame(f.Acked, w.At),
			})
			return
		}
	}
}
