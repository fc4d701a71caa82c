package defects

import (
	"maps"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
	"github.com/mqttcheck/mqttcheck/reference/topic"
)

// unsubscribeDefects break section 3.10, UNSUBSCRIBE.
var unsubscribeDefects = []Defect{
	{
		Name: "unsubscribe-user-property-once", Shows: Run,
		About:  "An UNSUBSCRIBE with several User Properties is refused.",
		Breaks: []string{"v5/3.10.2.1.2-user-property-repeats"},
		apply: userPropertyOnce(func(p packet.Packet) []packet.UserProperty {
			if unsub, ok := p.(*packet.Unsubscribe); ok {
				return unsub.Properties.UserProperties
			}
			return nil
		}),
	},
	{
		Name: "share-ends-with-creator", Shows: Run,
		About:  "A Shared Subscription ends when its first member leaves by UNSUBSCRIBE.",
		Breaks: []string{"v5/3.10.4-shared-detach", "v5/4.8.2-one-member-gets-it"},
		apply: func(f *faults) {
			creators := map[string]*server.Session{}
			f.ShareJoined = func(_ *server.Server, sub *server.Subscription) {
				if len(sub.Share.Members) == 1 {
					creators[sub.Share.ID] = sub.Session
				}
			}
			f.Unsubscribed = func(se *server.Session, sub *server.Subscription) {
				if sub.Share != nil && creators[sub.Share.ID] == se {
					sub.Share.Members = nil
				}
			}
		},
	},
	{
		Name: "unsubscribe-flags-ignored", Shows: Run,
		About:  "The flag bits of UNSUBSCRIBE are not checked.",
		Breaks: []string{"v311/MQTT-3.10.1-1", "v5/MQTT-3.10.1-1"},
		apply:  tolerate(packet.RuleUnsubscribeFlags),
	},
	{
		Name: "unsubscribe-utf8-unchecked", Shows: Run,
		About:  "An ill-formed Topic Filter in UNSUBSCRIBE is accepted.",
		Breaks: []string{"v311/MQTT-3.10.3-1", "v5/MQTT-3.10.3-1"},
		apply:  tolerate(packet.RuleUnsubscribeUTF8),
	},
	{
		Name: "unsubscribe-empty-accepted", Shows: Run,
		About:  "An UNSUBSCRIBE without a Topic Filter is answered.",
		Breaks: []string{"v311/MQTT-3.10.3-2", "v5/MQTT-3.10.3-2"},
		apply:  tolerate(packet.RuleUnsubscribeEmpty),
	},
	{
		Name: "unsuback-id-swapped", Shows: Run,
		About:  "UNSUBACK has the bytes of its identifier swapped.",
		Breaks: []string{"v311/MQTT-3.10.4-4", "v311/MQTT-2.3.1-7", "v5/MQTT-2.2.1-6", "v5/MQTT-3.10.4-5"},
		apply:  func(f *faults) { f.unsubackID = swapBytes },
	},
	{
		Name: "unsuback-only-if-removed", Shows: Run,
		About:  "An UNSUBSCRIBE that removes nothing gets no UNSUBACK.",
		Breaks: []string{"v311/MQTT-3.10.4-5", "v5/MQTT-3.10.4-5"},
		apply:  func(f *faults) { f.OmitsIdleUnsuback = true },
	},
	{
		Name: "unsubscribe-first-only", Shows: Run,
		About:  "Only the first filter of an UNSUBSCRIBE is removed.",
		Breaks: []string{"v311/MQTT-3.10.4-6", "v5/MQTT-3.10.4-6", "v5/MQTT-3.11.3-2"},
		apply: func(f *faults) {
			f.UnsubscribeFilters = func(filters []string) []string { return filters[:min(1, len(filters))] }
		},
	},
	{
		Name: "unsubscribe-ignored", Shows: Run,
		About: "UNSUBSCRIBE is answered and removes nothing.",
		Breaks: []string{
			"v311/MQTT-3.10.4-1", "v311/MQTT-3.10.4-2", "v5/MQTT-3.10.4-1", "v5/MQTT-3.10.4-2",
			"v5/3.10.4-shared-detach", "v5/3.11.3-unsuback-code-11", "v5/4.8.2-unsubscribe-full-filter",
		},
		apply: func(f *faults) {
			f.UnsubscribeFinds = func(*server.Session, string, []*server.Subscription) []*server.Subscription { return nil }
		},
	},
	{
		Name: "unsubscribe-removes-all", Shows: Run,
		About:  "UNSUBSCRIBE removes every subscription of the client.",
		Breaks: []string{"v311/MQTT-3.10.4-1", "v5/MQTT-3.10.4-1"},
		apply: func(f *faults) {
			f.UnsubscribeFinds = func(se *server.Session, _ string, _ []*server.Subscription) []*server.Subscription {
				return slices.Collect(maps.Values(se.Subs))
			}
		},
	},
	{
		Name: "unsubscribe-by-match", Shows: Run,
		About:  "UNSUBSCRIBE removes every subscription that its filter covers.",
		Breaks: []string{"v311/MQTT-3.10.4-1", "v5/MQTT-3.10.4-1", "v5/4.8.2-unsubscribe-full-filter"},
		apply: func(f *faults) {
			f.UnsubscribeFinds = func(se *server.Session, filter string, _ []*server.Subscription) []*server.Subscription {
				var list []*server.Subscription
				for _, sub := range se.Subs {
					if sub.Filter == filter || topic.Match(filter, sub.Filter) {
						list = append(list, sub)
					}
				}
				return list
			}
		},
	},
	{
		Name: "unsubscribe-case-blind", Shows: Run,
		About:  "UNSUBSCRIBE compares filters case-insensitively.",
		Breaks: []string{"v311/MQTT-3.10.4-1", "v5/MQTT-3.10.4-1", "v5/4.8.2-unsubscribe-full-filter"},
		apply: func(f *faults) {
			f.UnsubscribeFinds = func(se *server.Session, filter string, _ []*server.Subscription) []*server.Subscription {
				var list []*server.Subscription
				for _, sub := range se.Subs {
					if strings.EqualFold(sub.Filter, filter) {
						list = append(list, sub)
					}
				}
				return list
			}
		},
	},
	{
		Name: "unsubscribe-forgotten-on-resume", Shows: Run,
		About:  "A Session still queues for a filter after UNSUBSCRIBE.",
		Breaks: []string{"v311/MQTT-3.10.4-2", "v5/MQTT-3.10.4-2"},
		apply: func(f *faults) {
			gone := map[*server.Session][]*server.Subscription{}
			f.Unsubscribed = func(se *server.Session, sub *server.Subscription) { gone[se] = append(gone[se], sub) }
			f.Detached = func(s *server.Server, se *server.Session, _ server.Ending) {
				for _, sub := range gone[se] {
					s.AddSubscription(se, sub, "")
				}
			}
		},
	},
	{
		Name: "unsubscribe-drops-in-flight", Shows: Run,
		About:  "UNSUBSCRIBE discards the messages in flight.",
		Breaks: []string{"v311/MQTT-3.10.4-3", "v5/MQTT-3.10.4-3"},
		apply: func(f *faults) {
			f.Unsubscribed = func(se *server.Session, sub *server.Subscription) {
				for _, d := range slices.Clone(se.Unacked) {
					if topic.Match(sub.Match, d.Message.Topic) {
						se.Finish(d)
					}
				}
			}
		},
	},
	{
		Name: "unsubscribe-surrogate-accepted", Shows: Run,
		About:  "A surrogate in a Topic Filter of UNSUBSCRIBE is accepted.",
		Breaks: []string{"v311/MQTT-3.10.3-1", "v5/MQTT-3.10.3-1"},
		apply:  tolerate(packet.RuleUnsubscribeSurrogate),
	},
	{
		Name: "unsubscribe-ends-qos2", Shows: Run,
		About:  "UNSUBSCRIBE discards QoS 2 messages in flight, and their PUBREC gets no answer.",
		Breaks: []string{"v311/MQTT-3.10.4-3", "v5/MQTT-3.10.4-3"},
		apply: func(f *faults) {
			f.Unsubscribed = func(se *server.Session, sub *server.Subscription) {
				for _, d := range slices.Clone(se.Unacked) {
					if d.QoS == 2 && topic.Match(sub.Match, d.Message.Topic) {
						se.Finish(d)
					}
				}
			}
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if a, ok := p.(*packet.Ack); ok && a.Kind == packet.PUBREL && c.Session.ByID[a.ID] == nil {
					return nil
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "unsubscribe-closes", Shows: Run,
		About:  "UNSUBSCRIBE closes the connection in MQTT 3.1.1.",
		Breaks: []string{"v311/MQTT-3.10.4-4", "v311/MQTT-3.10.4-5"},
		apply: func(f *faults) {
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if p.Type() == packet.UNSUBSCRIBE && !c.IsV5() {
					s.Close(c, server.Failed)
					return nil
				}
				return p
			}
		},
	},
	{
		Name: "replaced-survives-removal", Shows: Run,
		About:  "UNSUBSCRIBE removes a subscription, but restores the higher-QoS one that it had replaced.",
		Breaks: []string{"v311/MQTT-3.10.4-2", "v5/MQTT-3.10.4-2"},
		apply: func(f *faults) {
			higher, left := map[*server.Subscription]*server.Subscription{}, []*server.Subscription{}
			f.KeepsOldSubscription = func(_ *server.Server, old, sub *server.Subscription) bool {
				if old.QoS > sub.QoS && old.Share == nil {
					higher[sub] = old
				}
				return false
			}
			f.Unsubscribed = func(_ *server.Session, sub *server.Subscription) {
				if old := higher[sub]; old != nil {
					left = append(left, old)
				}
			}
			f.matched = func(s *server.Server, m *server.Message, found map[*server.Session]*server.Match) {
				for _, sub := range left {
					if s.Sessions[sub.Session.ID] == sub.Session && topic.Match(sub.Match, m.Topic) {
						server.AddMatch(found, sub)
					}
				}
			}
		},
	},
	{
		Name: "leak-unsubscribed", Shows: Fuzz,
		About:  "The memory of a subscription is not freed on UNSUBSCRIBE.",
		Breaks: []string{"v311/MQTT-3.10.4-2", "v5/MQTT-3.10.4-2"},
		apply: func(f *faults) {
			keep := leak(128 << 10)
			f.Unsubscribed = func(*server.Session, *server.Subscription) { keep() }
		},
	},
	{
		Name: "unsubscribe-undone-by-resume", Shows: Run,
		About:  "A subscription that UNSUBSCRIBE has removed is back when the Session is resumed.",
		Breaks: []string{"v311/MQTT-3.10.4-2", "v5/MQTT-3.10.4-2"},
		apply: func(f *faults) {
			gone := map[*server.Session][]*server.Subscription{}
			f.Unsubscribed = func(se *server.Session, sub *server.Subscription) { gone[se] = append(gone[se], sub) }
			f.Attached = func(s *server.Server, se *server.Session, _ bool) {
				for _, sub := range gone[se] {
					if sub.Share == nil && se.Subs[sub.Filter] == nil {
						s.AddSubscription(se, sub, "")
					}
				}
				delete(gone, se)
			}
		},
	},
	{
		Name: "unsubscribe-stops-at-unknown", Shows: Run,
		About:  "An UNSUBSCRIBE removes nothing after the first filter that has no subscription.",
		Breaks: []string{"v311/MQTT-3.10.4-6", "v5/MQTT-3.10.4-6", "v311/MQTT-3.10.4-2", "v5/MQTT-3.10.4-2"},
		apply: func(f *faults) {
			stopped := false
			f.UnsubscribeFilters = func(filters []string) []string {
				stopped = false
				return filters
			}
			f.UnsubscribeFinds = func(_ *server.Session, _ string, named []*server.Subscription) []*server.Subscription {
				if stopped = stopped || len(named) == 0; stopped {
					return nil
				}
				return named
			}
		},
	},
}
