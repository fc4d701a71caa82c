package server

import (
	"cmp"
	"maps"
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// Recipients are the subscriptions that match a message.
type Recipients struct {
	Sessions map[*Session]*Match
	Shares   []*Share
}

// Match is the subscriptions of one Session that match a message.
type Match struct {
	Session *Session
	Subs    []*Subscription
}

// RecipientsOf finds the subscriptions that match a Topic Name. [v311/MQTT-3.3.2-3] [v5/MQTT-3.3.2-3]
func (s *Server) RecipientsOf(name string) Recipients {
	found := Recipients{Sessions: map[*Session]*Match{}}
	s.subscriptions.Match(name, func(_, _ string, sub *Subscription) {
		if sub.Session == nil {
			found.Shares = append(found.Shares, sub.Share)
			return
		}
		AddMatch(found.Sessions, sub)
	})
	return found
}

// AddMatch enters a subscription among those of its Session.
func AddMatch(found map[*Session]*Match, sub *Subscription) {
	x := found[sub.Session]
	if x == nil {
		x = &Match{Session: sub.Session}
		found[sub.Session] = x
	}
	x.Subs = append(x.Subs, sub)
}

// DeliverAll adds a message to each Session with a matching subscription,
// connected or not, and returns how many there are.
func (s *Server) DeliverAll(m *Message) (count int) {
	found := s.RecipientsOf(m.Topic)
	s.faults.Recipients.On(s, m, &found)

	// Each Session gets its own copy.
	// [v311/MQTT-4.5.0-1] [v5/MQTT-4.5.0-1] [v5/3.3.4-many-subscribers] [v5/4.8.1-own-copy]
	byClient := func(a, b *Match) int { return cmp.Compare(a.Session.ID, b.Session.ID) }
	for _, x := range slices.SortedFunc(maps.Values(found.Sessions), byClient) {
		if s.deliverTo(x, m) {
			count++
		}
	}
	// So does each Shared Subscription. [v5/4.8.2-shared-and-plain] [v5/4.8.2-groups-independent]
	slices.SortFunc(found.Shares, func(a, b *Share) int { return cmp.Compare(a.ID, b.ID) })
	for _, sh := range slices.Compact(found.Shares) {
		if s.DeliverShared(sh, m) {
			count++
		}
	}
	return count
}

// deliverTo adds a message to one Session and reports whether the Session gets it.
func (s *Server) deliverTo(x *Match, m *Message) bool {
	matching := len(x.Subs)
	subs := slices.DeleteFunc(x.Subs, func(sub *Subscription) bool { return s.noLocalWithholds(sub, m) })
	if len(subs) == 0 || s.withholds(x.Session.User, m.Topic) ||
		len(subs) < matching && s.Policy.NoLocalOverlap == policy.NoLocalOverlapAny {
		return false
	}
	slices.SortFunc(subs, func(a, b *Subscription) int { return cmp.Compare(a.Filter, b.Filter) })

	// Overlapping subscriptions get one copy together, or one each.
	// [v311/3.3.5-extra-copies] [v5/3.3.4-extra-copies]
	perCopy := len(subs)
	if len(subs) > 1 && (s.Policy.Overlap == policy.OverlapEach || s.faults.SplitsOverlap.For(subs)) {
		perCopy = 1
	}
	for some := range slices.Chunk(subs, perCopy) {
		d := liveDelivery(m, some)
		s.faults.Delivery.On(d, subs)
		s.enqueue(x.Session, d)
		if m.QoS == 1 && d.QoS == 0 && s.Policy.DowngradedDuplicates == policy.DowngradedDuplicatesYes {
			s.enqueue(x.Session, d) // [v311/3.8.4-duplicates-when-downgraded] [v5/3.8.4-duplicates-when-downgraded]
		}
	}
	return true
}

// noLocalWithholds tells whether No Local keeps a message from a subscription: it
// compares Client Identifiers, not connections.
// [v5/MQTT-3.8.3-3] [v5/3.8.3.1-no-local-client-id-not-connection]
func (s *Server) noLocalWithholds(sub *Subscription, m *Message) bool {
	return sub.NoLocal && s.faults.NoLocal.Of(sub, m, m.Publisher == sub.Session.ID)
}

// liveDelivery makes one copy of a message that has just been published, for
// subscriptions of one Session.
func liveDelivery(m *Message, subs []*Subscription) *Delivery {
	d := &Delivery{Message: m, Subs: subs}
	d.SubIDs = Identifiers(subs) // [v5/MQTT-3.3.4-3] [v5/MQTT-3.3.4-4] [v5/MQTT-3.3.4-5]
	var granted byte
	for _, sub := range subs {
		granted = max(granted, sub.QoS) // [v311/MQTT-3.3.5-1] [v5/MQTT-3.3.4-2]
		if sub.RetainAsPublished {
			d.Retain = m.Retain // otherwise 0 [v311/MQTT-3.3.1-9] [v5/MQTT-3.3.1-12] [v5/MQTT-3.3.1-13]
		}
	}
	d.QoS = min(m.QoS, granted) // [v311/MQTT-3.8.4-6] [v5/MQTT-3.8.4-8]
	return d
}

// Identifiers returns the Subscription Identifiers of subscriptions. Equal ones
// appear several times. [v5/3.3.4-subscription-id-same-value]
func Identifiers(subs []*Subscription) []uint32 {
	var ids []uint32
	for _, sub := range subs {
		if sub.Identifier != 0 {
			ids = append(ids, sub.Identifier)
		}
	}
	return ids
}

// enqueue adds a delivery to a Session and sends what may be sent.
// [v311/MQTT-3.1.2-5] [v5/MQTT-4.5.0-1]
func (s *Server) enqueue(se *Session, d *Delivery) {
	c := se.Conn
	if c == nil && (d.QoS == 0 && s.Policy.QoS0Offline == policy.QoS0OfflineDrop || s.faults.DropsOffline.For(d)) {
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
		s.discard(c, d)
	}
}

// WindowOpen tells whether the send quota of a connection is not used up.
func (c *Conn) WindowOpen() bool { return c.InFlight < c.Quota }

// holdsQoS0 tells whether messages at QoS 0, which need no quota, wait for it
// all the same. [v5/4.9-qos0-while-blocked]
func (s *Server) holdsQoS0(c *Conn) bool {
	return c.IsV5() && !c.WindowOpen() && s.Policy.QoS0WhileBlocked == policy.QoS0WhileBlockedHold
}

// flush sends what a Session has to retransmit and what it has queued, in its
// order, as far as the client's window is open. Only PUBLISH waits for the
// window. [v5/MQTT-3.3.4-10] [v5/MQTT-4.9.0-3]
func (s *Server) flush(se *Session) {
	c := se.Conn
	if c != nil && len(c.backlog) > 0 {
		s.flushBesideBacklog(c)
		return
	}
	for c != nil && c.State == Established && !c.Ended && !c.slow && !c.resuming && se.Conn == c {
		open := c.WindowOpen()
		if len(se.Resend) > 0 {
			d := se.Resend[0]
			if !open && !s.faults.RetransmitsBeyondQuota && !s.faults.ExceedsQuota.For(d) {
				return // [v5/MQTT-3.3.4-9]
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
		i := s.nextInQueue(se.Queue)
		d := se.Queue[i]
		if d.QoS > 0 && !open && !s.faults.ExceedsQuota.For(d) {
			return // [v5/MQTT-3.3.4-9] [v5/MQTT-4.9.0-1] [v5/MQTT-4.9.0-2]
		}
		se.remove(i)
		s.sendFirst(c, se, d)
	}
}

// nextInQueue returns the index of the delivery that is sent next.
func (s *Server) nextInQueue(queue []*Delivery) int {
	switch last := len(queue) - 1; {
	case last == 0:
		return 0
	case s.Policy.ShareOrder == policy.ShareOrderLatestFirst && queue[last].Share != nil:
		return last // [v5/4.6-shared-order]
	}
	// The oldest. [v311/MQTT-4.6.0-5] [v311/MQTT-4.6.0-6] [v5/MQTT-4.6.0-5] [v5/MQTT-4.6.0-6]
	return s.faults.NextInQueue.Of(queue, 0)
}

// sendFirst sends a delivery for the first time, unless it has expired.
func (s *Server) sendFirst(c *Conn, se *Session, d *Delivery) {
	if s.Expired(d.Message) {
		return // [v5/MQTT-3.3.2-5]
	}
	if s.Policy.PacketIDs == policy.PacketIDsLowest {
		se.NextID = 0
	}
	if d.QoS > 0 && !se.start(d, c, &s.faults) {
		return
	}
	if !s.transmit(c, d) {
		s.discard(c, d)
	}
	s.scheduleRetransmission(c, d)
}

// discard treats a delivery that is too large for the client as sent and done. [v5/MQTT-3.1.2-25]
func (s *Server) discard(c *Conn, d *Delivery) {
	if !s.faults.Discarded.Instead(s, c, d) {
		c.Session.Done(d)
	}
}

// transmit sends the PUBLISH of a delivery and reports whether it went out.
func (s *Server) transmit(c *Conn, d *Delivery) bool {
	return s.delaysQoS0(c, d) || s.transmitNow(c, d)
}

func (s *Server) transmitNow(c *Conn, d *Delivery) bool {
	p := s.Publication(c, d)
	if c.IsV5() {
		s.applyAlias(c, p)
	}
	stream := s.stream(d)
	d.Sent = true
	return s.sendIn(c, p, stream)
}

// Publication is the PUBLISH of a delivery as the client gets it.
func (s *Server) Publication(c *Conn, d *Delivery) *packet.Publish {
	m := d.Message
	p := &packet.Publish{Topic: m.Topic, Payload: m.Payload, QoS: d.QoS, Retain: d.Retain, ID: d.ID}
	// DUP marks the server's own retransmission, whatever the publisher sent; never at QoS 0.
	// [v311/MQTT-3.3.1-1] [v311/MQTT-3.3.1-2] [v311/MQTT-3.3.1-3] [v311/MQTT-4.3.1-1]
	// [v5/MQTT-3.3.1-1] [v5/MQTT-3.3.1-2] [v5/MQTT-3.3.1-3] [v5/MQTT-4.3.1-1] [v5/MQTT-4.3.2-2] [v5/MQTT-4.3.3-2]
	p.Dup = d.Sent && d.QoS > 0
	if c.IsV5() {
		p.Properties = s.PropertiesOf(d)
	}
	s.faults.Publication.On(s, d, p)
	return p
}

// PropertiesOf returns the properties of a delivery at this moment.
func (s *Server) PropertiesOf(d *Delivery) packet.Properties {
	m := d.Message
	ps := m.Properties
	ps.SubscriptionIdentifiers = d.SubIDs
	if m.Expiry != nil {
		waited := uint32(s.waited(m) / s.Config.Second)
		left := *m.Expiry - min(waited, *m.Expiry) // [v5/MQTT-3.3.2-6]
		ps.MessageExpiryInterval = &left
	}
	return ps
}

// applyAlias replaces a Topic Name that the client has seen by a Topic Alias,
// within the client's maximum. An alias is known to the client once the
// packet with both has gone out.
func (s *Server) applyAlias(c *Conn, p *packet.Publish) {
	if c.AliasMax == 0 || s.Policy.OutgoingAliases == policy.OutgoingAliasesNever ||
		s.Policy.Overtaking != policy.OvertakingNever {
		return // [v5/MQTT-3.1.2-27]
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
	if len(c.AliasesOut) >= int(c.AliasMax) {
		return // [v5/MQTT-3.1.2-26] [v5/MQTT-3.3.2-11]
	}
	alias = s.faults.NextAlias.Of(uint16(len(c.AliasesOut) + 1)) // never 0 [v5/MQTT-3.3.2-8]
	p.Properties.TopicAlias = &alias
	if s.tooLarge(c, p) && !s.faults.SetsUnsentAlias {
		p.Properties.TopicAlias = nil
		return
	}
	c.AliasesOut[p.Topic] = alias
	s.faults.AliasSet.On(c, alias, p.Topic)
}
