package ledger

import (
	"fmt"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/base/words"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Deliver judges a PUBLISH that a member has accepted, which is on a topic of the ledger
// or on another of the same run. It returns the message, or the zero ID.
func (t *Topic) Deliver(s Seat, p wire.Publish, e Event) ID {
	to := t.member(s)
	id, claimed := t.claimed(p.Payload)
	var m *message
	if claimed {
		m = t.find(id)
	}
	genuine := m != nil && p.Payload == m.payload || m == nil && claimed && p.Payload == t.payload(id)
	switch {
	case !genuine && !slices.Contains(t.names, p.Topic):
		t.stray(to, p, e)
		return ID{}
	case !genuine:
		t.unpublished(s, m, p, e)
		return ID{}
	case p.Topic != t.names[t.streams[id.Stream].topic]:
		t.report(wrongTopic, to.Version, func(v *Violation) {
			v.Expected, v.Observed = t.named(id)+" keeps its Topic Name", "it arrives on "+words.Quote(p.Topic)
			v.Trace = t.evidence(m, []*member{to}, e.At, e.as(wire.RoleViolation))
		})
	}
	m.record(e)
	if p.QoS == 2 {
		if to.pending[p.ID] == id {
			return id // a retransmission before PUBREL, which a client does not process again
		}
		to.pending[p.ID] = id
	}
	a := arrival{Event: e, n: id.N, member: to, qos: p.QoS, dup: p.Dup, packetID: p.ID}
	if bit := mask(1) << s.Audience; m == nil || m.got&bit != 0 {
		t.again(s.Audience, id, m, a)
	} else {
		t.Delivered++
		if since := &t.audiences[s.Audience].silentSince[t.streams[id.Stream].topic]; m.at > since.At {
			*since = Event{}
		}
		t.order(s.Audience, m, a)
		m.got, m.owed, m.first[s.Audience] = m.got|bit, m.owed&^bit, a
		t.retire(m)
	}
	return id
}

// Released takes note of a PUBREL that a member has got, and returns its message or the zero ID.
func (t *Topic) Released(s Seat, packetID uint16, e Event) ID {
	to := t.member(s)
	id := to.pending[packetID]
	delete(to.pending, packetID)
	t.Record(id, e)
	return id
}

func (t *Topic) stray(to *member, p wire.Publish, e Event) {
	t.report(strayDelivery, to.Version, func(v *Violation) {
		v.Expected = "the client gets only messages that match its subscriptions"
		v.Observed = fmt.Sprintf("it gets one on %s, which matches none", words.Quote(p.Topic))
		v.Trace = t.evidence(nil, []*member{to}, e.At, e.as(wire.RoleViolation))
	})
}

// unpublished reports a payload that nobody has sent. The message that it begins like has
// probably been altered, and is not reported as lost as well.
func (t *Topic) unpublished(s Seat, like *message, p wire.Publish, e Event) {
	to := t.member(s)
	t.report(unknownMessage, to.Version, func(v *Violation) {
		v.Expected, v.Observed = "the client gets messages as they were published", "nobody has published "+words.Quote(p.Payload)
		v.Trace = t.evidence(like, []*member{to}, e.At, e.as(wire.RoleViolation))
	})
	if like != nil {
		t.waive(s.Audience, like) // it may yet be retransmitted unaltered
	}
}

// judged reports whether no failure can have duplicated or reordered a message.
func (t *Topic) judged(id ID) bool { return !t.unsure && id.N >= t.streams[id.Stream].doubted }

// again judges a further delivery of a message to an audience. m is nil if the message is
// too old to have its packets. What was published or is delivered at QoS 1 may be duplicated.
func (t *Topic) again(audience int, id ID, m *message, a arrival) {
	s, to := t.streams[id.Stream], t.audiences[audience]
	var first arrival
	if m != nil {
		first = m.first[audience]
	}
	if !t.judged(id) || s.qos < 2 || a.qos < 2 || to.granted() < 2 || m != nil && first.qos < 2 || m == nil && id.N < s.unsettled {
		t.Repeated++
		return
	}
	r, version := tooManyCopies, a.member.Version
	expected, observed := t.named(id)+", published at QoS 2, arrives once", "it arrives again"
	involved, marks := []*member{a.member}, []Event{a.as(wire.RoleViolation)}
	if m != nil {
		involved, marks = append(involved, first.member), append(marks, first.as(wire.RoleTrigger))
	}
	switch {
	case m == nil:
		observed += fmt.Sprintf(", after %d later messages were published", s.next-id.N-1)
	case first.member == a.member && first.packetID == a.packetID && (a.dup || first.Conn != a.Conn && m.retransmissions == 0):
		r, expected = qos2Again, "after PUBREL the PUBLISH is not retransmitted"
		marks = append(marks, m.release(a.Conn))
		observed = fmt.Sprintf("%s is retransmitted with Packet Identifier %d", t.named(id), a.packetID)
	case m.retransmissions > 0:
		version, observed = m.version, observed+", after its publisher has retransmitted it"
	case first.member != a.member:
		r, expected = sharedTwice, fmt.Sprintf("%s goes to one member of %s", t.named(id), words.Quote(t.filter(audience, id)))
		observed = fmt.Sprintf("%s and %s both get it at QoS 2", first.member.Name, a.member.Name)
		if m.interrupted(first.Conn) {
			r = sharedQoS2Moved
		}
	case first.Conn != a.Conn && first.packetID != a.packetID && first.member.pending[first.packetID] == id:
		r, expected = identifierChanged, fmt.Sprintf("%s is retransmitted with its Packet Identifier %d", t.named(id), first.packetID)
		observed = fmt.Sprintf("it arrives with Packet Identifier %d, so the client gets it twice", a.packetID)
	}
	t.report(r, version, func(v *Violation) {
		v.Expected, v.Observed, v.Trace = expected, observed, t.evidence(m, involved, a.At, marks...)
	})
}

// order judges the first delivery of a message by those before it [section 4.6].
func (t *Topic) order(audience int, m *message, a arrival) {
	s := t.streams[m.Stream]
	before, shared := s.furthest[audience], Shared(t.filter(audience, m.ID))
	switch {
	case m.awaited&m.owed&(1<<audience) != 0 && (before.n < m.N || shared):
		t.report(lateMessage, a.member.Version, func(v *Violation) {
			v.Expected = t.named(m.ID) + " arrives while its subscriber is connected and idle"
			v.Observed = fmt.Sprintf("it arrives only after %s", rounded(a.At-m.at))
			v.Trace = t.evidence(m, []*member{a.member}, a.At, a.as(wire.RoleViolation))
		})
	case before.n < m.N, shared, !t.judged(m.ID), m.unordered, a.qos == 0, a.qos != before.qos:
	default:
		later := ID{m.Stream, before.n}
		r := outOfOrder
		if a.dup { // its first attempt may have been in order. MQTT 5.0 asks only clients to keep that.
			r = retransmittedOutOfTurn
		}
		r.warning = a.dup && (a.member.Version == wire.V5 || !before.dup)
		t.report(r, a.member.Version, func(v *Violation) {
			v.Expected = fmt.Sprintf("%s arrives before message %d, which was published after it", t.named(m.ID), later.N)
			v.Observed = fmt.Sprintf("message %d arrives first", later.N)
			marks := append(t.find(later).publication(), before.as(wire.RoleTrigger), a.as(wire.RoleViolation))
			v.Trace = t.evidence(m, []*member{a.member}, a.At, marks...)
		})
	}
	if before.n > m.N {
		return
	}
	s.furthest[audience] = a
	for _, skipped := range s.open {
		if skipped.N >= m.N {
			break
		}
		if next := &skipped.first[audience]; skipped.got&(1<<audience) == 0 && next.n == 0 {
			*next = a
		}
	}
}
