package server

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
)

// Share is a Shared Subscription: a ShareName together with a Topic Filter.
// Its members are Sessions, each with its own granted QoS. It is there from
// the first member to the last. [v5/MQTT-4.8.2-1] [v5/4.8.2-survives-creator]
// [v5/4.8.2-ends-with-last] [v5/4.8.2-different-qos]
type Share struct {
	ID      string // ShareName/filter
	Match   string // [v5/4.8.2-share-prefix-not-matched]
	Members []*Subscription
	Next    int // whose turn it is
}

// shareKey keeps shares apart from Sessions in the trie.
func shareKey(id string) string { return "\x00" + id }

// join makes a Session a member of a share, which the first member creates.
func (s *Server) join(sub *Subscription, id string) {
	sh := s.Shares[id]
	if sh == nil {
		sh = &Share{ID: id, Match: sub.Match}
		s.Shares[id] = sh
		s.subscriptions.Add(sub.Match, shareKey(id), &Subscription{Share: sh})
	}
	sub.Share = sh
	sh.Members = append(sh.Members, sub)
	s.handToJoining(sub)
	s.faults.ShareJoined.On(s, sub)
}

// handToJoining gives, by policy, a new member what waits for members that are
// offline. [v5/4.8.2-offline-member]
func (s *Server) handToJoining(sub *Subscription) {
	for _, m := range sub.Share.Members {
		if s.Policy.ShareJoining != policy.ShareJoiningWaiting || m.Session.Conn != nil {
			continue
		}
		for _, d := range slices.Clone(m.Session.Queue) {
			if d.Share == sub.Share {
				m.Session.remove(slices.Index(m.Session.Queue, d))
				s.EnqueueShared(sub, d.Message)
			}
		}
	}
}

// keepsOut tells whether a user may, by policy, not join a share: it has members, and
// they are of another user.
func (s *Server) keepsOut(u *User, id string) bool {
	sh := s.Shares[id]
	return sh != nil && s.Policy.ShareStrangers == policy.ShareStrangersRefused && sh.Members[0].Session.User != u
}

// Leave ends a membership; the last member takes the share with it.
// [v5/3.10.4-shared-detach] [v5/4.8.2-unsubscribe-full-filter]
func (s *Server) Leave(sub *Subscription) {
	sh := sub.Share
	sh.Members = slices.DeleteFunc(sh.Members, func(m *Subscription) bool { return m == sub })
	if len(sh.Members) == 0 {
		delete(s.Shares, sh.ID)
		s.subscriptions.Remove(sh.Match, shareKey(sh.ID))
	}
	s.faults.ShareLeft.On(s, sh, sub)
}

// DeliverShared gives a message to one member. [v5/4.8.2-one-member-gets-it]
func (s *Server) DeliverShared(sh *Share, m *Message) bool {
	var members []*Subscription
	if sub := s.choose(sh, m); sub != nil {
		members = append(members, sub)
		if other := s.inOtherVersion(sh, sub); other != nil {
			members = append(members, other)
		}
	}
	members = s.faults.ShareRecipients.Of(s, sh, m, members)
	for _, sub := range members {
		s.EnqueueShared(sub, m)
	}
	return len(members) > 0
}

// inOtherVersion returns a connected member that speaks the other version of MQTT than the
// chosen one, where by policy each version forms a group of its own; otherwise nil.
func (s *Server) inOtherVersion(sh *Share, chosen *Subscription) *Subscription {
	if s.Policy.ShareVersions != policy.ShareVersionsApart || chosen.Session.Conn == nil {
		return nil
	}
	for _, sub := range sh.Members {
		if c := sub.Session.Conn; c != nil && c.IsV5() != chosen.Session.Conn.IsV5() {
			return sub
		}
	}
	return nil
}

// EnqueueShared gives a message to a member within its granted QoS, with its
// Subscription Identifier. [v5/MQTT-4.8.2-3] [v5/3.3.4-subscription-id-shared]
func (s *Server) EnqueueShared(sub *Subscription, m *Message) {
	s.enqueue(sub.Session, s.sharedDelivery(sub, m))
}

func (s *Server) sharedDelivery(sub *Subscription, m *Message) *Delivery {
	d := liveDelivery(m, []*Subscription{sub})
	d.Share = sub.Share
	s.faults.Delivery.On(d, d.Subs)
	return d
}

// choose returns the member that gets a message, nil where there is none. Whom
// the server chooses is its own affair: by turns, or by another policy, those
// first that can get it now. [v5/4.8.2-offline-member]
func (s *Server) choose(sh *Share, m *Message) *Subscription {
	n := len(sh.Members)
	if n == 0 {
		return nil
	}
	able := slices.DeleteFunc(slices.Clone(sh.Members), func(sub *Subscription) bool {
		return s.withholds(sub.Session.User, m.Topic)
	})
	if len(able) == 0 {
		return nil
	}
	if s.Policy.ShareAway == policy.ShareAwayLast {
		able = prefer(able, func(sub *Subscription) bool { return sub.Session.Conn != nil })
	}
	if s.Policy.ShareTooLarge == policy.ShareTooLargeOthers {
		able = prefer(able, func(sub *Subscription) bool { return s.fits(sub, m) })
	}
	if s.Policy.ShareBusy == policy.ShareBusyOthers {
		able = prefer(able, func(sub *Subscription) bool { return sub.Session.Conn == nil || sub.Session.ready() })
	}
	switch s.Policy.ShareDispatch {
	case policy.ShareDispatchRandom:
		return able[scatter(m.Serial)%uint64(len(able))]
	case policy.ShareDispatchPublisher:
		return able[scatter(sum(m.Publisher))%uint64(len(able))]
	case policy.ShareDispatchSticky:
		return able[0]
	}
	for !slices.Contains(able, sh.Members[sh.Next%n]) {
		sh.Next++
	}
	sub := sh.Members[sh.Next%n]
	sh.Next = (sh.Next + 1) % n
	return sub
}

// prefer returns the members that satisfy a condition, or all if none does.
func prefer(members []*Subscription, good func(*Subscription) bool) []*Subscription {
	var list []*Subscription
	for _, sub := range members {
		if good(sub) {
			list = append(list, sub)
		}
	}
	if len(list) == 0 {
		return members
	}
	return list
}

// fits tells whether a member can be sent a message as far as its size goes.
// [v5/3.1.2.11.4-shared-too-large]
func (s *Server) fits(sub *Subscription, m *Message) bool {
	c := sub.Session.Conn
	return c == nil || !s.tooLarge(c, s.Publication(c, s.sharedDelivery(sub, m)))
}

// ready tells whether a connected client takes one more delivery at once.
func (se *Session) ready() bool {
	return !se.Conn.slow && se.Conn.InFlight+len(se.Queue) < se.Conn.Quota
}

// scatter makes a number that follows no pattern out of one that does.
func scatter(n uint64) uint64 {
	n = (n ^ n>>30) * 0xbf58476d1ce4e5b9
	n = (n ^ n>>27) * 0x94d049bb133111eb
	return n ^ n>>31
}

// sum makes a number of a text.
func sum(text string) (n uint64) {
	for _, b := range []byte(text) {
		n = n*31 + uint64(b)
	}
	return n
}

// redeliverable tells whether another member may get a delivery: not once its QoS 2
// exchange has begun, which waits for the client while its Session is stored.
// [v5/MQTT-4.8.2-4] [v5/MQTT-4.8.2-5]
func (s *Server) redeliverable(d *Delivery) bool {
	return s.faults.Redelivers.Of(d, d.QoS != 2 || !d.Sent)
}

// redeliverShared gives what a Session that has ended held for shares to their other members.
// [v5/4.8.2-qos1-redelivery-after-session-end]
func (s *Server) redeliverShared(se *Session) {
	if s.Policy.ShareRedelivery == policy.ShareRedeliveryNever {
		return
	}
	for _, d := range append(slices.Clone(se.Unacked), se.Queue...) {
		if d.Share == nil || d.Finished || s.Expired(d.Message) || !s.redeliverable(d) {
			continue
		}
		if sh := s.Shares[d.Share.ID]; sh != nil {
			s.DeliverShared(sh, d.Message)
		}
	}
}

// redeliverSharedEarly is redeliverShared for a client that is only offline, by policy: what another
// member can get now does not wait for it. [v5/4.8.2-qos1-redelivery-early]
func (s *Server) redeliverSharedEarly(c *Conn, se *Session, why Ending) {
	if d := c.lastShared; d != nil && why == Dropped && s.Policy.ShareQoS0Sent == policy.ShareQoS0SentRepeated {
		if sub := s.choose(d.Share, d.Message); sub != nil && sub.Session != se {
			s.EnqueueShared(sub, d.Message)
		}
	}
	if s.Policy.ShareRedelivery != policy.ShareRedeliveryAtOnce {
		return
	}
	for _, d := range append(slices.Clone(se.Unacked), se.Queue...) {
		if d.Share == nil || d.Finished || !s.redeliverable(d) {
			continue
		}
		sub := s.choose(d.Share, d.Message)
		if sub == nil || sub.Session.Conn == nil {
			continue
		}
		if d.ID != 0 {
			se.Finish(d)
		} else {
			se.remove(slices.Index(se.Queue, d))
		}
		s.EnqueueShared(sub, d.Message)
	}
}

// proposedForm takes apart a filter of one of the forms that were proposed for
// shared subscriptions before $share was settled on. They mean nothing in
// either version; by policy they are refused or work as $share does.
func proposedForm(filter string) (inner string, ok bool) {
	for _, prefix := range []string{"$queue/", "$$share/", "$share:", "$$:", "$$"} {
		rest, found := strings.CutPrefix(filter, prefix)
		if !found {
			continue
		}
		switch prefix {
		case "$queue/":
			return rest, rest != ""
		case "$$share/":
			_, rest, found = strings.Cut(rest, "/")
		default:
			_, rest, found = strings.Cut(rest, ":")
		}
		return rest, found && rest != ""
	}
	return filter, strings.HasPrefix(filter, "$shared/")
}
