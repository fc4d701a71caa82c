package defects

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
	"github.com/mqttcheck/mqttcheck/reference/topic"
)

// sharedFlowDefects break section 4.8.2, Shared Subscriptions: their filters and QoS flows.
var sharedFlowDefects = []Defect{
	{
		Name: "share-prefix-matched", Shows: Run,
		About:  "A message that is published to $share/ShareName/topic reaches the topic.",
		Breaks: []string{"v5/4.8.2-share-prefix-not-matched", "v311/MQTT-4.7.2-1", "v5/MQTT-4.7.2-1"},
		apply: func(f *faults) {
			f.routedTopic = func(name string) string {
				if _, inner, shared, err := topic.ParseShared(name); shared && err == nil {
					return inner
				}
				return name
			}
		},
	},
	{
		Name: "share-topic-rewritten", Shows: Run,
		About:  "Members get the message with the filter as its Topic Name.",
		Breaks: []string{"v5/4.8.2-share-prefix-not-matched"},
		apply: func(f *faults) {
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if p, ok := p.(*packet.Publish); ok && c.Session != nil {
					for _, sub := range c.Session.Subs {
						if sub.Share != nil && !strings.ContainsAny(sub.Match, "#+") && sub.Match == p.Topic &&
							strings.HasSuffix(p.Topic, "/a") {
							p.Topic = sub.Filter
						}
					}
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "share-first-level-lost", Shows: Run,
		About:  "In a shared filter with more than five levels, the first level is treated as part of the ShareName.",
		Breaks: []string{"v5/4.8.2-share-prefix-not-matched"},
		apply: func(f *faults) {
			f.ParseShared = func(filter string) (name, inner string, shared bool, err error) {
				name, inner, shared, err = topic.ParseShared(filter)
				if first, rest, _ := strings.Cut(inner, "/"); shared && strings.Count(rest, "/") > 3 && first != "" {
					return name + "/" + first, rest, shared, err
				}
				return name, inner, shared, err
			}
		},
	},
	{
		Name: "share-leading-slash-lost", Shows: Run,
		About:  "A leading slash in the filter of a Shared Subscription is dropped.",
		Breaks: []string{"v5/4.8.2-empty-first-level"},
		apply: func(f *faults) {
			f.ParseShared = func(filter string) (name, inner string, shared bool, err error) {
				name, inner, shared, err = topic.ParseShared(filter)
				if shared && len(inner) > 1 {
					inner = strings.TrimPrefix(inner, "/")
				}
				return name, inner, shared, err
			}
		},
	},
	{
		Name: "share-filter-malformed-granted", Shows: Warn,
		About:  "A $share filter whose ShareName is missing or has wildcards is treated as an ordinary filter.",
		Breaks: []string{"v5/MQTT-4.8.2-1", "v5/MQTT-4.8.2-2"},
		apply:  takeFilters(topic.ErrShare),
	},
	{
		Name: "share-at-highest-grant", Shows: Run,
		About:  "A message is delivered within the highest QoS granted to any member.",
		Breaks: []string{"v5/MQTT-4.8.2-3"},
		apply: func(f *faults) {
			f.sharedGrant = func(sub *server.Subscription) (most byte) {
				for _, m := range sub.Share.Members {
					most = max(most, m.QoS)
				}
				return most
			}
		},
	},
	{
		Name: "share-keeps-first-grant", Shows: Run,
		About:  "A member that subscribes again keeps its first QoS.",
		Breaks: []string{"v5/MQTT-4.8.2-3"},
		apply: replaceWith(func(old, sub *server.Subscription) {
			if old.Share != nil {
				sub.QoS = old.QoS
			}
		}),
	},
	{
		Name: "share-qos2-not-finished", Shows: Run,
		About:  "A QoS 2 message in flight goes to another member when the connection breaks.",
		Breaks: []string{"v5/MQTT-4.8.2-4", "v5/MQTT-4.8.2-5"},
		apply: func(f *faults) {
			f.Detached = func(s *server.Server, se *server.Session, _ server.Ending) {
				for _, d := range slices.Clone(se.Unacked) {
					if d.Share == nil || d.QoS != 2 || d.Finished || se.Expiry == 0 {
						continue
					}
					if sub := otherMember(d.Share, se); sub != nil {
						se.Finish(d)
						s.EnqueueShared(sub, d.Message)
					}
				}
			}
		},
	},
	{
		Name: "share-qos2-redelivered", Shows: Run,
		About:  "A QoS 2 message in flight goes to another member when the Session ends.",
		Breaks: []string{"v5/MQTT-4.8.2-5"},
		apply:  func(f *faults) { f.Redelivers = func(*server.Delivery, bool) bool { return true } },
	},
	{
		Name: "share-refused-redelivered", Shows: Run,
		About:  "A message that a member refuses goes to another.",
		Breaks: []string{"v5/MQTT-4.8.2-6"},
		apply: onRefusal(func(s *server.Server, se *server.Session, d *server.Delivery) bool {
			if sub := otherMember(d.Share, se); sub != nil {
				s.EnqueueShared(sub, d.Message)
			}
			return true
		}),
	},
	{
		Name: "share-refused-kept", Shows: Run,
		About:  "A message that a member refuses is sent to it again.",
		Breaks: []string{"v5/MQTT-4.8.2-6"},
		apply:  onRefusal(func(*server.Server, *server.Session, *server.Delivery) bool { return false }),
	},
	{
		Name: "share-not-redelivered", Shows: Warn,
		About:  "A QoS 1 message that a member has not acknowledged is discarded with its Session.",
		Breaks: []string{"v5/4.8.2-qos1-redelivery-after-session-end"},
		apply:  func(f *faults) { f.Redelivers = func(*server.Delivery, bool) bool { return false } },
	},
	{
		Name: "share-of-empty-filter-granted", Shows: Warn,
		About:  "A Shared Subscription with an empty filter is granted.",
		Breaks: []string{"v5/MQTT-4.8.2-2", "v5/MQTT-4.8.2-1"},
		apply: func(f *faults) {
			f.ParseShared = func(filter string) (name, inner string, shared bool, err error) {
				if strings.HasPrefix(filter, "$share/") && strings.Count(filter, "/") == 2 &&
					strings.HasSuffix(filter, "/") {
					return filter[7 : len(filter)-1], filter, true, nil
				}
				return topic.ParseShared(filter)
			}
		},
	},
	{
		Name: "share-is-plain", Shows: Run,
		About:  "A filter that begins with $share is granted but treated as an ordinary filter.",
		Breaks: []string{"v5/3.2.2.3.13-shared-available-value"},
		apply: func(f *faults) {
			f.ParseShared = func(filter string) (name, inner string, shared bool, err error) {
				return "", filter, false, nil
			}
		},
	},
	{
		Name: "share-leading-slash-closes", Shows: Run,
		About:  "A SUBSCRIBE to a Shared Subscription whose filter begins with a slash closes the connection.",
		Breaks: []string{"v5/MQTT-3.8.4-1"},
		apply: func(f *faults) {
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if m, ok := p.(*packet.Subscribe); ok && c.IsV5() {
					for _, asked := range m.Subscriptions {
						if _, inner, shared, err := topic.ParseShared(asked.Filter); shared && err == nil && strings.HasPrefix(inner, "/") {
							s.Fail(c, packet.TopicFilterInvalid, "the filter begins with a slash")
							return nil
						}
					}
				}
				return p
			}
		},
	},
	{
		Name: "share-keeps-ended-session", Shows: Run,
		About:  "A Session that has ended is still selected in a Shared Subscription, and its messages are lost.",
		Breaks: []string{"v5/4.8.2-leave-on-session-end"},
		apply: func(f *faults) {
			turns := map[*server.Share]int{} // of the shares that have such a member
			f.ShareLeft = func(s *server.Server, sh *server.Share, sub *server.Subscription) {
				if len(sh.Members) == 0 {
					delete(turns, sh)
				} else if s.Sessions[sub.Session.ID] != sub.Session {
					turns[sh] = 0
				}
			}
			f.ShareRecipients = func(_ *server.Server, sh *server.Share, _ *server.Message, chosen []*server.Subscription) []*server.Subscription {
				if n, has := turns[sh]; has {
					if turns[sh]++; n%4 == 3 {
						return nil
					}
				}
				return chosen
			}
		},
	},
	{
		Name: "hang-share-without-member", Shows: Fuzz,
		About:  "The server hangs when it looks for a connected member of a Shared Subscription that has none.",
		Breaks: []string{"v5/MQTT-4.8.2-3"},
		apply: func(f *faults) {
			f.ShareRecipients = func(_ *server.Server, sh *server.Share, _ *server.Message,
				chosen []*server.Subscription) []*server.Subscription {
				for i := 0; len(sh.Members) > 0 && sh.Members[i%len(sh.Members)].Session.Conn == nil; i++ {
				}
				return chosen
			}
		},
	},
}

// otherMember returns a member other than a Session, nil where there is none.
func otherMember(sh *server.Share, se *server.Session) *server.Subscription {
	i := slices.IndexFunc(sh.Members, func(sub *server.Subscription) bool {
		return sub.Session != se && sub.Session.Conn != nil
	})
	if i < 0 {
		return nil
	}
	return sh.Members[i]
}

// onRefusal makes a defect of what becomes of a message that a member refuses;
// do tells whether the exchange ends.
func onRefusal(do func(s *server.Server, se *server.Session, d *server.Delivery) bool) func(*faults) {
	return func(f *faults) {
		f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
			ack, ok := p.(*packet.Ack)
			if !ok || ack.Code < packet.UnspecifiedError || c.Session == nil {
				return p
			}
			if d := c.Session.ByID[ack.ID]; d != nil && d.Share != nil && !do(s, c.Session, d) {
				return nil
			}
			return p
		}
	}
}
