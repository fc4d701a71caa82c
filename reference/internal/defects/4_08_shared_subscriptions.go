package defects

import (
	"maps"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
	"github.com/mqttcheck/mqttcheck/reference/topic"
)

// sharedDefects break section 4.8.2, Shared Subscriptions: who gets a message.
var sharedDefects = []Defect{
	{
		Name: "share-to-all", Shows: Run,
		About:  "A message of a Shared Subscription goes to all members.",
		Breaks: []string{"v5/4.8.2-one-member-gets-it"},
		apply: recipientsWith(func(_ *server.Server, sh *server.Share, _ *server.Message,
			chosen []*server.Subscription) []*server.Subscription {
			return everyMember(sh, chosen)
		}),
	},
	{
		Name: "share-qos0-to-all", Shows: Run,
		About:  "A QoS 0 message of a Shared Subscription goes to all members.",
		Breaks: []string{"v5/4.8.2-one-member-gets-it"},
		apply: recipientsWith(func(_ *server.Server, sh *server.Share, m *server.Message,
			chosen []*server.Subscription) []*server.Subscription {
			if m.QoS == 0 {
				return everyMember(sh, chosen)
			}
			return chosen
		}),
	},
	{
		Name: "share-name-ignored", Shows: Run,
		About:  "Shared Subscriptions with the same filter are merged, regardless of their ShareName.",
		Breaks: []string{"v5/4.8.2-groups-independent"},
		apply:  func(f *faults) { f.ShareID = func(_, inner, _ string) string { return inner } },
	},
	{
		Name: "share-name-case-blind", Shows: Run,
		About:  "ShareNames are compared case-insensitively.",
		Breaks: []string{"v5/4.8.2-groups-independent"},
		apply: func(f *faults) {
			f.ShareID = func(name, inner, _ string) string { return strings.ToLower(name) + "/" + inner }
		},
	},
	{
		Name: "share-filter-ignored", Shows: Run,
		About:  "Shared Subscriptions with the same ShareName are merged and use the first filter.",
		Breaks: []string{"v5/4.8.2-groups-independent"},
		apply:  func(f *faults) { f.ShareID = func(name, _, _ string) string { return name } },
	},
	{
		Name: "share-name-odd", Shows: Run,
		About:  "A ShareName that is not just a few letters creates no group, so each member gets every message.",
		Breaks: []string{"v5/4.8.2-one-member-gets-it"},
		apply: recipientsWith(func(_ *server.Server, sh *server.Share, _ *server.Message,
			chosen []*server.Subscription) []*server.Subscription {
			name, _, _ := strings.Cut(sh.ID, "/")
			odd := func(r rune) bool { return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') }
			if len(name) > 64 || strings.ContainsFunc(name, odd) {
				return everyMember(sh, chosen)
			}
			return chosen
		}),
	},
	{
		Name: "share-once-per-client", Shows: Run,
		About:  "A client that gets a message from one Shared Subscription gets no copy from another.",
		Breaks: []string{"v5/4.8.2-groups-independent"},
		apply: func(f *faults) {
			given := map[*server.Session]uint64{}
			f.ShareRecipients = func(_ *server.Server, _ *server.Share, m *server.Message,
				chosen []*server.Subscription) []*server.Subscription {
				return slices.DeleteFunc(chosen, func(sub *server.Subscription) bool {
					again := given[sub.Session] == m.Serial
					given[sub.Session] = m.Serial
					return again
				})
			}
		},
	},
	{
		Name: "share-takes-plain-of-members", Shows: Run,
		About:  "A message for the non-shared subscriptions of a group's members goes to only one of them.",
		Breaks: []string{"v5/4.8.2-shared-and-plain", "v311/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			f.matched = func(_ *server.Server, _ *server.Message, found map[*server.Session]*server.Match) {
				kept := false
				for se := range found {
					if !slices.ContainsFunc(slices.Collect(maps.Values(se.Subs)), func(sub *server.Subscription) bool {
						return sub.Share != nil
					}) {
						continue
					}
					if kept {
						delete(found, se)
					}
					kept = true
				}
			}
		},
	},
	{
		Name: "share-not-beside-plain", Shows: Run,
		About:  "A client with a non-shared subscription gets no copy as a member.",
		Breaks: []string{"v5/4.8.2-shared-and-plain"},
		apply: recipientsWith(func(_ *server.Server, _ *server.Share, m *server.Message,
			chosen []*server.Subscription) []*server.Subscription {
			return slices.DeleteFunc(chosen, func(sub *server.Subscription) bool { return hasPlain(sub.Session, m) })
		}),
	},
	{
		Name: "share-takes-from-plain", Shows: Run,
		About:  "A message that goes to a Shared Subscription is not delivered to non-shared subscriptions.",
		Breaks: []string{"v5/4.8.2-shared-and-plain"},
		apply: func(f *faults) {
			f.matched = func(s *server.Server, m *server.Message, found map[*server.Session]*server.Match) {
				for _, sh := range s.Shares {
					if topic.Match(sh.Match, m.Topic) {
						clear(found)
					}
				}
			}
		},
	},
	{
		Name: "share-left-with-plain", Shows: Run,
		About:  "UNSUBSCRIBE removes shared and non-shared subscriptions of one filter together.",
		Breaks: []string{"v5/4.8.2-shared-and-plain", "v5/4.8.2-unsubscribe-full-filter"},
		apply: func(f *faults) {
			f.UnsubscribeFinds = func(se *server.Session, filter string, _ []*server.Subscription) []*server.Subscription {
				_, inner, _, err := topic.ParseShared(filter)
				var list []*server.Subscription
				for _, sub := range se.Subs {
					if err == nil && sub.Match == inner {
						list = append(list, sub)
					}
				}
				return list
			}
		},
	},
	{
		Name: "share-remembers-leaver", Shows: Run,
		About:  "A member that left by UNSUBSCRIBE is selected once more, so the second message after that is lost.",
		Breaks: []string{"v5/4.8.2-one-member-gets-it", "v5/3.10.4-shared-detach"},
		apply:  recipientsWithLeavers(func(sub *server.Subscription) bool { return sub.Session.Conn != nil }),
	},
	{
		Name: "share-remembers-session", Shows: Run,
		About:  "A member whose Session has ended is selected once more, so the second message after that is lost.",
		Breaks: []string{"v5/4.8.2-leave-on-session-end"},
		apply:  recipientsWithLeavers(func(sub *server.Subscription) bool { return sub.Session.Conn == nil }),
	},
	{
		Name: "share-counts-twice", Shows: Run,
		About:  "A member that subscribes again is in the group twice.",
		Breaks: []string{"v5/4.8.2-resubscribe-no-double", "v5/MQTT-4.8.2-3"},
		apply: func(f *faults) {
			f.KeepsOldSubscription = func(_ *server.Server, old, _ *server.Subscription) bool {
				if old.Share != nil {
					ghost := *old
					old.Share.Members = append(old.Share.Members, &ghost)
				}
				return false
			}
		},
	},
	{
		Name: "share-survives-members", Shows: Run,
		About: "Messages for a Shared Subscription without members, and those queued for its last member, are kept for " +
			"the next.",
		Breaks: []string{"v5/4.8.2-ends-with-last"},
		apply:  keepForNext,
	},
	{
		Name: "share-offline-loses", Shows: Run,
		About:  "A message for a member that is offline is lost.",
		Breaks: []string{"v5/4.8.2-one-member-gets-it", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			f.ShareRecipients = func(_ *server.Server, sh *server.Share, m *server.Message,
				chosen []*server.Subscription) []*server.Subscription {
				for _, sub := range sh.Members {
					if sub.Session.Conn == nil && m.Serial%2 == 0 {
						return []*server.Subscription{sub}
					}
				}
				return chosen
			}
			f.DropsOffline = func(d *server.Delivery) bool { return d.Share != nil }
		},
	},
	{
		Name: "share-listeners-apart", Shows: Run,
		About:  "The clients of each listener form separate groups, and each group gets every message.",
		Breaks: []string{"v5/4.8.2-one-member-gets-it"},
		apply:  splitGroups(func(one, other *server.Conn) bool { return one.Address != other.Address }),
	},
	{
		Name: "share-one-of-all", Shows: Run,
		About:  "Only one of the matching Shared Subscriptions gets a message.",
		Breaks: []string{"v5/4.8.2-groups-independent"},
		apply: func(f *faults) {
			served := map[uint64]*server.Share{}
			f.ShareRecipients = func(_ *server.Server, sh *server.Share, m *server.Message,
				chosen []*server.Subscription) []*server.Subscription {
				if by := served[m.Serial]; by != nil && by != sh {
					return nil
				}
				if len(chosen) > 0 {
					served[m.Serial] = sh
				}
				return chosen
			}
		},
	},
	{
		Name: "share-left-by-stranger", Shows: Run,
		About:  "An UNSUBSCRIBE from a Shared Subscription by a Session that is no member removes the members.",
		Breaks: []string{"v5/4.8.2-one-member-gets-it"},
		apply: func(f *faults) {
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				request, ok := p.(*packet.Unsubscribe)
				if !ok || !c.IsV5() || c.Session == nil || len(request.Filters) == 0 || c.Session.Subs[request.Filters[0]] != nil {
					return p
				}
				for _, se := range s.Sessions {
					if sub := se.Subs[request.Filters[0]]; sub != nil && sub.Share != nil {
						s.RemoveSubscription(se, sub)
					}
				}
				return p
			}
		},
	},
}

// splitGroups gives a message to one more member of a group, from which something parts
// the one that was chosen.
func splitGroups(apart func(one, other *server.Conn) bool) func(*faults) {
	return recipientsWith(func(_ *server.Server, sh *server.Share, _ *server.Message,
		chosen []*server.Subscription) []*server.Subscription {
		if len(chosen) != 1 || chosen[0].Session.Conn == nil {
			return chosen
		}
		for _, sub := range sh.Members {
			if sub.Session.Conn != nil && apart(sub.Session.Conn, chosen[0].Session.Conn) {
				return []*server.Subscription{chosen[0], sub}
			}
		}
		return chosen
	})
}

// recipientsWith makes a defect of who gets the messages of a share.
func recipientsWith(change func(s *server.Server, sh *server.Share, m *server.Message,
	chosen []*server.Subscription) []*server.Subscription) func(*faults) {
	return func(f *faults) { f.ShareRecipients = change }
}

// everyMember returns all members of a share, unless none of them may receive the message.
func everyMember(sh *server.Share, chosen []*server.Subscription) []*server.Subscription {
	if len(chosen) == 0 {
		return nil
	}
	return sh.Members
}

// recipientsWithLeavers makes a defect that loses the second message after a
// member of a certain kind has left while others stay.
func recipientsWithLeavers(counts func(sub *server.Subscription) bool) func(*faults) {
	return func(f *faults) {
		messages := map[*server.Share]int{}
		f.ShareLeft = func(_ *server.Server, sh *server.Share, sub *server.Subscription) {
			if counts(sub) {
				messages[sh] = 1
			}
		}
		f.ShareRecipients = func(_ *server.Server, sh *server.Share, _ *server.Message,
			chosen []*server.Subscription) []*server.Subscription {
			n, gone := messages[sh]
			if gone {
				messages[sh] = n + 1
			}
			if gone && n == 2 {
				return nil
			}
			return chosen
		}
	}
}

// keepForNext collects for shares that have no member any more.
func keepForNext(f *faults) {
	kept, filters := map[string][]*server.Message{}, map[string]string{}
	f.ShareLeft = func(_ *server.Server, sh *server.Share, _ *server.Subscription) {
		if len(sh.Members) == 0 {
			filters[sh.ID] = sh.Match
		}
	}
	f.matched = func(s *server.Server, m *server.Message, _ map[*server.Session]*server.Match) {
		for id, filter := range filters {
			if s.Shares[id] == nil && topic.Match(filter, m.Topic) {
				kept[id] = append(kept[id], m)
			}
		}
	}
	f.SessionEnded = func(s *server.Server, se *server.Session) {
		for _, d := range se.Queue {
			if d.Share != nil && s.Shares[d.Share.ID] == nil {
				kept[d.Share.ID] = append(kept[d.Share.ID], d.Message)
			}
		}
	}
	f.ShareJoined = func(s *server.Server, sub *server.Subscription) {
		for _, m := range kept[sub.Share.ID] {
			s.EnqueueShared(sub, m)
		}
		delete(kept, sub.Share.ID)
	}
}
