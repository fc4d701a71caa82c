package server

import (
	"cmp"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/topic"
)

// retainedStore holds the last retained message of each topic. Messages stay
// until a client deletes them or they expire. [v311/4.1-retained-until-deleted]
type retainedStore struct {
	ByTopic map[string]*Message
	Bytes   int
	note    func(topic string) // of what has changed, or nil
}

func newRetainedStore() retainedStore { return retainedStore{ByTopic: map[string]*Message{}} }

// Set replaces what a topic has, with all properties; a store that is full
// takes no new one. [v5/3.3.1.3-retained-properties-kept]
func (r *retainedStore) Set(m *Message) {
	old := r.ByTopic[m.Topic]
	if old == nil && (len(r.ByTopic) >= maxRetained || r.Bytes+len(m.Payload) > maxRetainedBytes) {
		return
	}
	r.Delete(m.Topic)
	r.ByTopic[m.Topic] = m
	r.Bytes += len(m.Payload)
	if r.note != nil {
		r.note(m.Topic)
	}
}

// Delete removes the retained message of a topic.
func (r *retainedStore) Delete(name string) {
	if old := r.ByTopic[name]; old != nil {
		r.Bytes -= len(old.Payload)
		delete(r.ByTopic, name)
		if r.note != nil {
			r.note(name)
		}
	}
}

// updateRetained updates the retained message of a topic.
func (s *Server) updateRetained(m *Message) {
	switch {
	case s.faults.Retain.For(s, m):
	case !m.Retain:
		// It stays as it is. [v311/MQTT-3.3.1-12] [v311/MQTT-3.1.2-16] [v5/MQTT-3.3.1-8] [v5/MQTT-3.1.2-14]
	case len(m.Payload) == 0:
		// [v311/MQTT-3.3.1-10] [v311/MQTT-3.3.1-11] [v5/MQTT-3.3.1-6] [v5/MQTT-3.3.1-7]
		s.Retained.Delete(m.Topic)
	case m.QoS == 0 && s.Policy.RetainQoS0 == policy.RetainQoS0Drop:
		s.Retained.Delete(m.Topic) // [v311/MQTT-3.3.1-7] [v5/3.3.1.3-retained-qos0-stored]
	case s.retainedFull(m):
	default:
		// [v311/MQTT-3.3.1-5] [v311/MQTT-3.3.1-7] [v311/MQTT-3.1.2-17] [v311/3.3.1.3-qos0-retained-stored]
		// [v5/MQTT-3.3.1-5] [v5/MQTT-3.1.2-15]
		s.Retained.Set(m)
	}
}

// retainedDue returns a subscription if it gets retained messages because of the
// SUBSCRIBE.
func (s *Server) retainedDue(sub *Subscription, handling byte, existed bool) *Subscription {
	// Retain Handling: always, for a new subscription only, or never.
	// [v5/MQTT-3.3.1-9] [v5/MQTT-3.3.1-10] [v5/MQTT-3.3.1-11] [v5/MQTT-3.8.4-4]
	wanted := handling == 0 || handling == 1 && !existed
	// MQTT 3.1.1 has no server without retained messages.
	if !s.Policy.Retain && sub.Session.Conn.IsV5() || !s.faults.SendsRetained.Of(handling, existed, wanted) {
		return nil
	}
	return sub
}

// retainedDue311 is due for a member of a share of MQTT 3.1.1, which knows no rule for
// it.
func (s *Server) retainedDue311(sub *Subscription) *Subscription {
	if s.Policy.Share311Retained == policy.Share311RetainedEach ||
		s.Policy.Share311Retained == policy.Share311RetainedCreator && len(sub.Share.Members) == 1 {
		return s.retainedDue(sub, 0, false)
	}
	return nil
}

// sendRetained sends their retained messages to subscriptions.
func (s *Server) sendRetained(se *Session, fresh []*Subscription) {
	var found []*Delivery
	for _, sub := range fresh {
		found = append(found, s.RetainedFor(sub)...)
	}
	if s.Policy.RetainedOrder == policy.RetainedOrderNewestFirst {
		slices.Reverse(found)
	}
	for _, d := range found {
		s.enqueue(se, d)
	}
}

// retainedDelay is how long subscriptions wait for the retained messages that a
// policy has looked up later: much goes on meanwhile.
const retainedDelay = 5 * time.Millisecond

// sendRetainedLater sends the retained messages when the delay is over.
func (s *Server) sendRetainedLater(c *Conn, fresh []*Subscription) {
	if len(c.awaitingRetained) == 0 && len(fresh) > 0 {
		s.Timers.Set(TimerKey{Kind: retainedTimer, Conn: c.ID}, s.Now.Add(retainedDelay))
	}
	c.awaitingRetained = append(c.awaitingRetained, fresh...)
}

// finishLookUp ends the wait before a filter is subscribed again. The subscription that is
// replaced or was removed must not bring a message that is published afterwards.
// [v311/MQTT-3.8.4-3] [v311/MQTT-3.10.4-2] [v5/MQTT-3.8.4-3] [v5/MQTT-3.10.4-2]
func (s *Server) finishLookUp(c *Conn, filter string) {
	if slices.ContainsFunc(c.awaitingRetained, func(sub *Subscription) bool { return sub.Filter == filter }) {
		s.sendRetainedNow(c)
	}
}

// sendRetainedNow ends the wait of the subscriptions that a connection has made and not
// taken back.
func (s *Server) sendRetainedNow(c *Conn) {
	s.Timers.Stop(TimerKey{Kind: retainedTimer, Conn: c.ID})
	se, waiting := c.Session, c.awaitingRetained
	c.awaitingRetained = nil
	s.sendRetained(se, slices.DeleteFunc(waiting, func(sub *Subscription) bool { return se.Subs[sub.Filter] == nil }))
}

// RetainedFor returns the retained messages for a subscription: all that match.
// [v311/MQTT-3.3.1-6] [v311/3.8.4-new-subscription-retained] [v5/MQTT-3.3.1-9]
// [v5/3.8.4-retained-for-new-subscription] [v5/3.8.3.1-retain-handling-only-at-subscribe]
func (s *Server) RetainedFor(sub *Subscription) []*Delivery {
	var found []*Message
	keepsExpired := s.Policy.ExpiredRetained311 == policy.ExpiredRetained311Sent
	for name, m := range s.Retained.ByTopic {
		switch {
		case !s.faults.RetainedMatches.Of(sub.Match, name, topic.Match(sub.Match, name)):
		case s.Expired(m) && keepsExpired && (sub.Session.Conn == nil || sub.Session.Conn.IsV5()):
		case s.Expired(m) && !keepsExpired:
			s.Retained.Delete(name) // [v5/3.3.1.3-retained-message-expiry]
		case (s.Policy.NoLocalRetained == policy.NoLocalRetainedSent || !s.noLocalWithholds(sub, m)) &&
			!s.withholds(sub.Session.User, name):
			found = append(found, m)
		}
	}
	slices.SortFunc(found, func(a, b *Message) int { return cmp.Compare(a.Serial, b.Serial) })
	if s.Policy.Welcome == policy.WelcomeLater {
		slices.Reverse(found)
	}
	var list []*Delivery
	for _, m := range s.faults.RetainedFound.Of(found) {
		if keepsExpired && s.Expired(m) {
			m = withoutExpiry(m)
		}
		d := &Delivery{Message: m, Subs: []*Subscription{sub}, OnSubscribe: true}
		d.Retain = true                // [v311/MQTT-3.3.1-8] [v5/3.3.1.3-retained-flag-on-subscribe]
		d.QoS = min(m.QoS, sub.QoS)    // [v311/MQTT-3.8.4-6] [v5/MQTT-3.8.4-8] [v5/3.3.1.3-retained-qos-minimum]
		d.SubIDs = Identifiers(d.Subs) // [v5/MQTT-3.3.4-3]
		s.faults.Delivery.On(d, d.Subs)
		list = append(list, d)
	}
	return list
}
