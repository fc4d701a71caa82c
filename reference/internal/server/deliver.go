package server

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// Match is what the subscriptions of one Session say of one message.
type Match struct {
	Session *Session
	Subs    []*Subscription
}

// DeliverAll adds a message to each Session with a matching subscription,
// connected or not, and returns how many there are.
// [v311/MQTT-3.3.2-3] [v311/MQTT-4.5.0-1] [v5/MQTT-3.3.2-3] [v5/MQTT-4.5.0-1]
// [v5/3.3.4-many-subscribers] [v5/4.8.1-own-copy] [v5/4.8.2-shared-and-plain] [v5/4.8.2-groups-independent]
func (s *Server) DeliverAll(m *Message) int {
	found := map[*Session]*Match{}
	var shared []*Share
	s.subscriptions.Match(s.rules.RoutedTopic(m.Topic), func(_, _ string, sub *Subscription) {
		if sub.Session == nil {
			shared = append(shared, sub.Share)
			return
		}
		AddMatch(found, sub)
	})
	s.rules.Matched(s, m, found)
	matches := make([]*Match, 0, len(found))
	for _, x := range found {
		matches = append(matches, x)
	}
	slices.SortFunc(matches, func(a, b *Match) int { return cmp.Compare(a.Session.ID, b.Session.ID) })
	takers := 0
	for _, x := range matches {
		if s.deliverTo(x, m) {
			takers++
		}
	}
	slices.SortFunc(shared, func(a, b *Share) int { return cmp.Compare(a.ID, b.ID) })
	for _, sh := range slices.Compact(shared) {
		if s.DeliverShared(sh, m) {
			takers++
		}
	}
	return takers
}

func AddMatch(found map[*Session]*Match, sub *Subscription) {
	x := found[sub.Session]
	if x == nil {
		x = &Match{Session: sub.Session}
		found[sub.Session] = x
	}
	x.Subs = append(x.Subs, sub)
}

// deliverTo adds a message to one Session: one copy at the highest QoS of the
// matching subscriptions with all their identifiers, or by policy a copy for
// each. [v311/MQTT-3.3.5-1] [v311/3.3.5-extra-copies] [v5/MQTT-3.3.4-2] [v5/MQTT-3.3.4-3]
// [v5/MQTT-3.3.4-4] [v5/MQTT-3.3.4-5] [v5/3.3.4-extra-copies]
func (s *Server) deliverTo(x *Match, m *Message) bool {
	matching := len(x.Subs)
	subs := slices.DeleteFunc(x.Subs, func(sub *Subscription) bool { return s.rules.Local(sub, m) })
	if len(subs) == 0 || s.deniedTopic(x.Session.User, m.Topic) ||
		len(subs) < matching && s.Policy.NoLocalOverlap == policy.NoLocalOverlapAny {
		return false
	}
	slices.SortFunc(subs, func(a, b *Subscription) int { return cmp.Compare(a.Filter, b.Filter) })
	for _, some := range s.rules.OverlapCopies(s.Policy.Overlap == policy.OverlapEach, subs) {
		qos := some[0].QoS
		for _, sub := range some[1:] {
			qos = s.rules.OverlapQoS(qos, sub.QoS)
		}
		for range s.rules.copies(m) {
			d := s.liveDelivery(m, qos, some, subs)
			s.enqueue(x.Session, d)
			if m.QoS == 1 && d.QoS == 0 && s.Policy.DowngradedDuplicates == policy.DowngradedDuplicatesYes {
				s.enqueue(x.Session, d) // [v311/3.8.4-duplicates-when-downgraded] [v5/3.8.4-duplicates-when-downgraded]
			}
		}
	}
	return true
}

// OverlapCopies shares the matching subscriptions of a Session out among the
// copies of a message: one copy for all, or one for each.
func OverlapCopies(each bool, subs []*Subscription) [][]*Subscription {
	if !each {
		return [][]*Subscription{subs}
	}
	var copies [][]*Subscription
	for i := range subs {
		copies = append(copies, subs[i:i+1])
	}
	return copies
}

// Identifiers returns the Subscription Identifiers of subscriptions. Equal ones
// stand several times. [v5/3.3.4-subscription-id-same-value]
func Identifiers(subs []*Subscription) []uint32 {
	var ids []uint32
	for _, sub := range subs {
		if sub.Identifier != 0 {
			ids = append(ids, sub.Identifier)
		}
	}
	return ids
}

// NoLocal tells whether No Local keeps a message from a subscription: it
// compares Client Identifiers, not connections.
// [v5/MQTT-3.8.3-3] [v5/3.8.3.1-no-local-client-id-not-connection]
func NoLocal(sub *Subscription, m *Message) bool {
	return sub.NoLocal && m.Publisher == sub.Session.ID
}

// liveDelivery makes the delivery of a message that has just been published,
// because of some of all subscriptions of the client that match.
func (s *Server) liveDelivery(m *Message, granted byte, subs, all []*Subscription) *Delivery {
	d := &Delivery{Message: m, Subs: subs, SubIDs: s.rules.Identifiers(m, subs, all), QoS: s.rules.DeliveredQoS(m, granted)}
	for _, sub := range subs {
		// RETAIN is kept if one of the subscriptions wants it so.
		// [v311/MQTT-3.3.1-9] [v5/MQTT-3.3.1-12] [v5/MQTT-3.3.1-13]
		if sub.RetainAsPublished && m.Retain && s.rules.HonoursRetainAsPublished {
			d.Retain = true
		}
	}
	d.Retain = s.rules.LiveRetain(m, d.Retain)
	return d
}

// enqueue adds a delivery to a Session and sends what may be sent.
// [v311/MQTT-3.1.2-5] [v5/MQTT-4.5.0-1]
func (s *Server) enqueue(se *Session, d *Delivery) {
	c := se.Conn
	if c == nil && (d.QoS == 0 && s.Policy.QoS0Offline == policy.QoS0OfflineDrop || !s.rules.StoresOffline(d)) {
		return // [v311/3.1.2.4-qos0-offline] [v5/4.1-qos0-offline-optional]
	}
	if d.QoS == 0 && c != nil && c.State == Established && se.Queued0 == 0 && !s.holdsQoS0(c) {
		if d.Share != nil {
			c.lastShared = d
		}
		s.sendAtMostOnce(c, d)
		return
	}
	if len(se.Queue) < s.limits.Queue && se.Push(d) {
		s.flush(se)
	}
}

// sendAtMostOnce sends a delivery at QoS 0. A client that reads slowly does not get it,
// unless it is a retained message, which has to be sent: these wait outside the queue,
// since one SUBSCRIBE may find more than that holds. [v311/MQTT-3.3.1-6] [v5/MQTT-3.3.1-9]
func (s *Server) sendAtMostOnce(c *Conn, d *Delivery) {
	switch {
	case c.slow && d.OnSubscribe && len(c.retainedQueue) < maxRetained:
		c.retainedQueue = append(c.retainedQueue, d)
	case !c.slow && !s.transmit(c, d):
		s.rules.Discarded(s, c, d)
	}
}

// WindowOpen tells whether the send quota of a connection is not used up.
func (c *Conn) WindowOpen() bool { return c.InFlight < c.Quota }

// holdsQoS0 tells whether messages at QoS 0, which need no quota, wait for it
// all the same. [v5/4.9-qos0-while-blocked]
func (s *Server) holdsQoS0(c *Conn) bool {
	return c.IsV5() && !c.WindowOpen() && s.Policy.QoS0WhileBlocked == policy.QoS0WhileBlockedHold
}

// flush sends what a Session has to send again and what it has queued, in its
// order, as far as the client's window is open. Only PUBLISH waits for the
// window. [v5/MQTT-3.3.4-10] [v5/MQTT-4.9.0-3]
// [v5/MQTT-3.3.4-9] [v5/MQTT-4.9.0-1] [v5/MQTT-4.9.0-2] [v311/MQTT-4.6.0-5] [v311/MQTT-4.6.0-6]
// [v5/MQTT-4.6.0-5] [v5/MQTT-4.6.0-6]
func (s *Server) flush(se *Session) {
	c := se.Conn
	for c != nil && c.State == Established && !c.Ended && !c.slow && !c.resuming && se.Conn == c {
		open := c.WindowOpen()
		if len(se.Resend) > 0 {
			d := se.Resend[0]
			if !open && s.rules.LimitsResends && s.rules.HonoursReceiveMaximum(d) {
				return
			}
			se.Resend = se.Resend[1:]
			// The client may have answered while it waited for the window.
			if !d.Finished && d.Released == 0 { // [v5/MQTT-4.3.3-6]
				s.retransmit(c, se, d)
			}
			continue
		}
		if len(se.Queue) == 0 {
			return
		}
		i := s.rules.NextInQueue(se.Queue)
		if last := len(se.Queue) - 1; s.Policy.ShareOrder == policy.ShareOrderLatestFirst && se.Queue[last].Share != nil {
			i = last // [v5/4.6-shared-order]
		}
		d := se.Queue[i]
		if d.QoS > 0 && !open && s.rules.HonoursReceiveMaximum(d) {
			return
		}
		se.remove(i)
		s.sendFirst(c, se, d)
	}
}

// sendFirst sends a delivery for the first time, if it is still wanted. One
// that is too large for the client counts as sent and done. [v5/MQTT-3.1.2-25]
func (s *Server) sendFirst(c *Conn, se *Session, d *Delivery) {
	if s.Expired(d.Message) {
		return // [v5/MQTT-3.3.2-5]
	}
	if s.Policy.PacketIDs == policy.PacketIDsLowest {
		se.NextID = 0
	}
	if d.QoS > 0 && !se.start(d, c, s.rules) {
		return
	}
	if !s.transmit(c, d) {
		s.rules.Discarded(s, c, d)
	}
	s.scheduleRetransmission(c, d)
}

// retransmit repeats a PUBLISH under its Packet Identifier.
// [v311/MQTT-4.4.0-1] [v5/MQTT-4.4.0-1]
func (s *Server) retransmit(c *Conn, se *Session, d *Delivery) {
	d.takeQuota(c)
	s.rules.Renumbers(&se.Outbox, d)
	d.SubIDs = s.resentIdentifiers(se, d)
	if !s.transmit(c, d) {
		s.rules.Discarded(s, c, d)
	}
}

// transmit sends the PUBLISH of a delivery and reports whether it went out.
func (s *Server) transmit(c *Conn, d *Delivery) bool {
	p := s.Publication(c, d)
	if c.IsV5() {
		s.applyAlias(c, p)
	}
	stream := s.stream(d)
	d.Sent = true
	return s.sendIn(c, p, stream)
}

// stream names the messages among which one keeps its place; without a name it is
// sent at once. At least those of one publisher on one topic at one QoS come in
// order, and so does what is sent again. [v311/MQTT-4.6.0-1] [v311/MQTT-4.6.0-6]
// [v5/MQTT-4.6.0-5]
func (s *Server) stream(d *Delivery) string {
	switch m := d.Message; {
	case d.Sent, d.OnSubscribe && s.Policy.Welcome == policy.WelcomeLater:
		return ""
	case s.Policy.Overtaking == policy.OvertakingByTopic:
		return m.Topic
	case s.Policy.Overtaking == policy.OvertakingFreely:
		return fmt.Sprintf("%s %d %s", m.Topic, m.QoS, m.Publisher)
	}
	return ""
}

// Publication is the PUBLISH of a delivery as the client gets it.
func (s *Server) Publication(c *Conn, d *Delivery) *packet.Publish {
	m := d.Message
	p := &packet.Publish{
		// [v311/MQTT-3.3.1-1] [v311/MQTT-3.3.1-2] [v311/MQTT-3.3.1-3] [v311/MQTT-4.3.1-1]
		// [v5/MQTT-3.3.1-1] [v5/MQTT-3.3.1-2] [v5/MQTT-3.3.1-3] [v5/MQTT-4.3.1-1]
		// [v5/MQTT-4.3.2-2] [v5/MQTT-4.3.3-2]
		Dup: s.rules.Dup(d), QoS: d.QoS, Retain: d.Retain,
		Topic: s.rules.DeliveredTopic(m.Topic), ID: d.ID, Payload: s.rules.deliveredPayload(m.Payload),
	}
	if s.rules.HasProperties(c) {
		p.Properties = m.Properties
		p.Properties.SubscriptionIdentifiers = d.SubIDs
		if m.Expiry != nil {
			// [v5/MQTT-3.3.2-6]
			left := s.rules.ExpiryLeft(*m.Expiry, uint32(s.waited(m)/s.Config.Second))
			p.Properties.MessageExpiryInterval = &left
		}
	}
	s.rules.Formed(d, p)
	return p
}

// applyAlias replaces a Topic Name that the client has seen by a Topic Alias,
// within the client's maximum. An alias is known to the client once the
// packet with both has gone out.
// [v5/MQTT-3.1.2-26] [v5/MQTT-3.1.2-27] [v5/MQTT-3.3.2-8] [v5/MQTT-3.3.2-11]
func (s *Server) applyAlias(c *Conn, p *packet.Publish) {
	most := s.rules.AliasesGiven(c.AliasMax)
	if most == 0 || s.Policy.OutgoingAliases == policy.OutgoingAliasesNever ||
		s.Policy.Overtaking != policy.OvertakingNever {
		return
	}
	alias, known := c.AliasesOut[p.Topic]
	if known {
		short := *p
		short.Topic, short.Properties.TopicAlias = "", &alias
		if !s.tooLarge(c, &short) { // an alias is longer than the shortest names
			*p = short
		}
		return
	}
	if len(c.AliasesOut) >= int(most) {
		return
	}
	alias = s.rules.NextAlias(len(c.AliasesOut))
	p.Properties.TopicAlias = &alias
	if s.tooLarge(c, p) && s.rules.AliasesOnlySent {
		p.Properties.TopicAlias = nil
		return
	}
	c.AliasesOut[p.Topic] = alias
	s.rules.AliasGiven(c, alias, p.Topic)
}

// resentIdentifiers returns the Subscription Identifiers of a message that is
// sent again: those that it had, or by policy those that its subscriptions have
// by now. [v5/3.8.4-subscription-id-no-revert]
func (s *Server) resentIdentifiers(se *Session, d *Delivery) []uint32 {
	if s.Policy.ResentIdentifiers == policy.ResentIdentifiersCurrent {
		d.SubIDs = CurrentIdentifiers(se, d)
	}
	return s.rules.ResentIdentifiers(se, d)
}

// CurrentIdentifiers returns the identifiers that the subscriptions of a delivery have by now.
func CurrentIdentifiers(se *Session, d *Delivery) []uint32 {
	var now []*Subscription
	for _, sub := range d.Subs {
		if sub = se.Subs[sub.Filter]; sub != nil {
			now = append(now, sub)
		}
	}
	return Identifiers(now)
}
