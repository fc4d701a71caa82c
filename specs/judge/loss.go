package judge

import (
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Sections 3.1.2.4, 3.3.4 and 4.5: a message that the server has taken reaches every matching
// subscription. Only QoS 1 and 2 can be demanded.
var (
	lostMessage       = rule{causes.LostMessage, "MQTT-4.5.0-1", "MQTT-4.5.0-1"}
	lostOffline       = rule{causes.LostOnResume, "MQTT-3.1.2-5", "MQTT-4.5.0-1"}
	overlapQoS        = rule{causes.OverlapQoS, "MQTT-3.3.5-1", "MQTT-3.3.4-2"}
	overlapIdentifier = rule{causes.OverlapIdentifier, "", "MQTT-3.3.4-4"}
	copyIdentifier    = rule{causes.OverlapIdentifier, "", "MQTT-3.3.4-5"}
)

const (
	// mostListeners bounds the Sessions that a topic is judged for, which keeps the work linear.
	mostListeners = 64
	// growth bounds the bytes that a server adds to a message, such as Subscription Identifiers.
	growth = 64
)

func (j *judge) losses() {
	for _, m := range j.Messages {
		if len(m.Topic.Audience) > mostListeners || !j.hasToArrive(m) {
			continue
		}
		from, taken := m.At, m.Taken
		if m.Will {
			from, taken = j.willFrom(m.Conn), j.willDue(m)
		}
		if taken == never {
			continue
		}
		for _, to := range m.Topic.Audience {
			for _, f := range m.Topic.Filters(to) {
				s := f.Sure(from)
				if s == nil || s.QoS == 0 || f.Shared || j.starved[to] || !j.fits(m, s) {
					continue
				}
				if last := to.Received(m.Content); last != nil {
					j.overlap(m, taken, s, last)
				} else if !j.keptOut(m, to) && !j.crowded(to, m) {
					j.lost(m, taken, s)
				}
			}
		}
		j.groupLosses(m, from, taken)
	}
}

func (j *judge) hasToArrive(m *message) bool {
	return m.Packet.QoS > 0 && j.own(m.Topic.Name) && !m.Doubtful() && !m.Droppable && m.Conn.Session.Doubt > m.At &&
		(j.Drops == nil || !j.Drops(m.Conn.Version, m.Packet, m.Size))
}

// fits tells whether a message is within every Maximum Packet Size that a subscriber has had.
// Close to the limit that is known only of a server that adds nothing to messages.
func (j *judge) fits(m *message, s *subscription) bool {
	narrowest := j.narrowest[s.Conn.Run]
	switch {
	case narrowest == nil:
		return false
	case narrowest.Takes(m.Size + growth):
		return true
	case !j.lean || s.Conn != narrowest || s.Conn.Next != nil || len(m.Topic.Filters(s.Conn.Session)) > 1 || s.Ending < never ||
		narrowest.Connect.Properties.Number(wire.TopicAliasMaximum, 0) > 0:
		return false
	}
	p := m.Packet
	p.Properties = slices.DeleteFunc(slices.Clone(p.Properties), func(p wire.Property) bool { return p.ID == wire.TopicAlias })
	if s.Identifier != 0 {
		p.Properties = append(p.Properties, wire.Property{ID: wire.SubscriptionIdentifier, Int: s.Identifier})
	}
	return narrowest.Takes(len(p.Append(nil, wire.V5)))
}

// keptOut tells whether No Local may withhold a message. By the words of section 3.8.3.1 it
// may do so although another subscription matches too.
func (j *judge) keptOut(m *message, to *session) bool {
	if m.Conn.ClientID() != to.Conns[0].ClientID() {
		return false
	}
	subs, ok := transcript.During(m.Topic.Filters(to), m.At, never)
	return !ok || slices.ContainsFunc(subs, func(s *subscription) bool { return s.NoLocal })
}

// waitedFor returns the last wait before a place by whose end a subscription had to bring a
// message that it was owed since taken.
func (j *judge) waitedFor(m *message, taken place, s *subscription, before place) (transcript.Wait, bool) {
	const looked = 8 // waits: later ones may be too short
	waits := s.Conn.IdleWaits(min(before, s.Conn.Session.Doubt, j.Failed))
	for _, w := range slices.Backward(waits[max(0, len(waits)-looked):]) {
		since := max(taken, w.Since)
		more := j.leisure(m, w.On, since)
		if j.overdue(since, w.At, more) && j.lives(m, since, j.Patience+more) {
			return w, true
		}
	}
	return transcript.Wait{}, false
}

// leisure is how much longer than other packets a message may take from a place on.
func (j *judge) leisure(m *message, c *conn, since place) (more time.Duration) {
	if m.Will && !j.settledAt(m.Seen, since) {
		more += j.willLeisure(m)
	}
	if c.Resumed() {
		more += j.ResumeDelay
	}
	return more
}

// publishOn describes the missing delivery of a message. The detail follows its topic.
func publishOn(m *message, detail string) gap {
	return gap{wire.PUBLISH, "PUBLISH on " + quote(m.Topic.Name) + detail}
}

// lost reports a message that a subscription had to bring, if the history shows that it
// will not come any more.
func (j *judge) lost(m *message, taken place, s *subscription) {
	f := finding{rule: lostMessage, triggers: []place{s.Asked, m.At, taken}}
	later := j.furthest[filterSource{sourceOf(m), s.Of}]
	overtaken := later != nil && later.m.Nth > m.Nth && !m.Will && later.Packet.QoS > 0 && later.Conn.Run == s.Conn.Run &&
		later.At < min(s.Until, s.Conn.Session.Doubt, j.Failed) && j.lives(m, later.At, 0) &&
		!slices.ContainsFunc(j.found, func(v Violation) bool { return v.Cause == outOfOrder.cause }) // then it may still arrive
	w, waited := j.waitedFor(m, taken, s, s.Until)
	switch {
	case waited:
		f.on, f.at, f.observed = w.On, w.At, j.nothingCame(max(taken, w.Since), w.At)
	case overtaken:
		f.on, f.at, f.observed = later.Conn, later.At, say("it did not arrive, and %s did, which was published after it", quote(later.Payload))
	default:
		return
	}
	f.missing = publishOn(m, "")
	f.expected = say("%s, published at QoS %d, reaches the subscription %s", named(m.Content), m.Packet.QoS, quote(s.Filter))
	f.general = !j.plain(m, s) || s.Ending < f.at
	switch c := f.on; {
	case m.Will && m.Seen < never && c != s.Conn:
		// Another subscriber has the will, so the server has published it and then not queued it.
		f.rule, f.general = lostOffline, true
	case m.Will:
		// For a subscriber that was offline, the will may have been published and then not queued.
		f.rule, f.general = willMissing, f.general || c != s.Conn
	case c != s.Conn:
		// Without a later message the subscription may be what was lost. Without a wait the
		// queue may only be late. If the client was still connected, it is a retransmission.
		f.rule, f.general = lostOffline, f.general || !overtaken || !waited || c.Before != s.Conn || s.Conn.Ended > m.At || m.Taken > c.Asked
	}
	switch {
	case oldNoLocalApplies(m, s):
		f.rule = f.under(notReplaced)
	case !m.Will && afterLarge(m, s.Conn.Session):
		f.rule, f.general = lostMessage, true
	case f.general:
		f.rule = f.under(j.suspect(m, s, f.on, f.at))
	}
	j.blameEnding(&f, m)
	j.starved[s.Conn.Session] = true
	j.report(f)
}

// oldNoLocalApplies tells whether a subscription that s has replaced would have withheld a message.
func oldNoLocalApplies(m *message, s *subscription) bool {
	if m.Conn.ClientID() != s.Conn.ClientID() {
		return false
	}
	for s != nil && s.Replaces {
		if s = s.Of.Latest(s.Asked); s != nil && s.NoLocal {
			return true
		}
	}
	return false
}

// afterLarge tells whether a Session had many bytes queued or in flight when a message was published.
// A limit on those explains a loss as well as anything else on the way of the message does.
func afterLarge(m *message, to *session) bool {
	const many = 32 << 10
	pending := 0
	for _, c := range to.Conns {
		for _, f := range c.Flights {
			if len(f.First.Content.Before(m.At)) > 0 && f.Over > m.At {
				pending += len(f.First.Payload)
			}
		}
	}
	return pending >= many
}

// blameEnding names the way in which a connection ended, if nobody has got its will and that
// way has a statement of its own.
func (j *judge) blameEnding(f *finding, m *message) {
	if f.rule == willMissing {
		f.owner = m.Conn
	}
	switch owner := m.Conn; {
	case !m.Will || m.Seen < never:
	case j.mayBeTakenOver(owner):
		// MQTT 5.0 can be read so that the new connection cancels even a will without delay.
		f.rule, f.warning = f.under(willOnTakeOver), owner.V5()
	case f.general && owner.Doubt < never && !owner.Torn && owner.Disconnected == never:
		f.rule = f.under(willOnError)
	}
}

// overlap judges that one of the copies which a Session has got of a message does justice to
// a subscription: it has at least its QoS, and one has its Subscription Identifier.
func (j *judge) overlap(m *message, taken place, s *subscription, last *delivery) {
	to := s.Conn.Session
	if len(m.Topic.Filters(to)) == 1 || len(m.Content.Messages) > 1 {
		return
	}
	want, best, copies, identified := min(m.Packet.QoS, s.QoS), byte(0), 0, s.Identifier == 0
	for d := last; d != nil; d = d.Earlier {
		best = max(best, d.Packet.QoS)
		identified = identified || slices.ContainsFunc(d.Packet.Properties, func(p wire.Property) bool {
			return p.ID == wire.SubscriptionIdentifier && p.Int == s.Identifier
		})
		if !d.Repeat {
			copies++
		}
		if best >= want && identified || copies > mostListeners {
			return
		}
	}
	w, waited := j.waitedFor(m, taken, s, s.Ending)
	if subs, _ := during(last, m.At); len(subs) < 2 || !waited || j.keptOut(m, to) || j.crowded(to, m) {
		return
	}
	f := finding{rule: overlapQoS, on: w.On, triggers: []place{s.Asked, m.At, last.At}, at: w.At, general: true}
	if best < want {
		f.missing = publishOn(m, say(" at QoS %d", want))
		f.expected = say("%s arrives at QoS %d, since the subscription %s is among those that match", named(m.Content), want, quote(s.Filter))
		f.observed = say("it arrives only at QoS %d", best)
	} else {
		if f.rule = overlapIdentifier; copies > 1 {
			f.rule = copyIdentifier
		}
		f.missing = publishOn(m, say(" with Subscription Identifier %d", s.Identifier))
		f.expected = say("%s arrives with Subscription Identifier %d, since the subscription %s is among those that match", named(m.Content), s.Identifier, quote(s.Filter))
		f.observed = say("it arrives %d time(s), and never with that identifier", copies)
	}
	if slices.ContainsFunc(m.Topic.Filters(to), func(f *filter) bool { return f.Shared }) {
		f.rule = f.under(sharedLostToPlain)
	}
	j.starved[to] = true
	j.report(f)
}
