package defects

import (
	"maps"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
	"github.com/mqttcheck/mqttcheck/reference/topic"
)

// retainDefects break section 3.3.1.3, RETAIN.
var retainDefects = []Defect{
	{
		Name: "retain-qos-lost", Shows: Run,
		About:  "A retained message is stored at QoS 0.",
		Breaks: []string{"v311/MQTT-3.3.1-5", "v5/MQTT-3.8.4-8", "v311/MQTT-3.8.4-6"},
		apply: func(f *faults) {
			f.store = func(s *server.Server, m *server.Message) { kept := *m; kept.QoS = 0; s.Retained.Set(&kept) }
		},
	},
	{
		Name: "retain-qos2-not-stored", Shows: Run,
		About:  "A message at QoS 2 is not retained.",
		Breaks: []string{"v311/MQTT-3.3.1-5", "v5/MQTT-3.3.1-5"},
		apply: func(f *faults) {
			f.store = func(s *server.Server, m *server.Message) {
				if m.QoS < 2 {
					s.Retained.Set(m)
				}
			}
		},
	},
	{
		Name: "retain-first-kept", Shows: Run,
		About:  "The first retained message of a topic is never replaced.",
		Breaks: []string{"v311/MQTT-3.3.1-6", "v311/MQTT-3.3.1-5", "v311/MQTT-3.3.1-7", "v5/MQTT-3.3.1-5"},
		apply: func(f *faults) {
			f.store = func(s *server.Server, m *server.Message) {
				if s.Retained.ByTopic[m.Topic] == nil {
					s.Retained.Set(m)
				}
			}
		},
	},
	{
		Name: "retain-same-payload-ignored", Shows: Run,
		About:  "A retained message does not replace one with the same payload.",
		Breaks: []string{"v311/MQTT-3.3.1-5", "v5/MQTT-3.3.1-5"},
		apply: func(f *faults) {
			f.store = func(s *server.Server, m *server.Message) {
				if old := s.Retained.ByTopic[m.Topic]; old == nil || string(old.Payload) != string(m.Payload) {
					s.Retained.Set(m)
				}
			}
		},
	},
	{
		Name: "retain-qos0-ignored", Shows: Run,
		About:  "A retained message at QoS 0 leaves the old one in place.",
		Breaks: []string{"v311/MQTT-3.3.1-7"},
		apply: func(f *faults) {
			f.store = func(s *server.Server, m *server.Message) {
				if m.QoS > 0 {
					s.Retained.Set(m)
				}
			}
		},
	},
	{
		Name: "retain-one-of-many", Shows: Run,
		About: "A wildcard subscription receives only one retained message.",
		Breaks: []string{
			"v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9",
			"v5/MQTT-3.3.1-10", "v311/3.8.4-new-subscription-retained",
		},
		apply: func(f *faults) {
			f.RetainedFound = func(found []*server.Message) []*server.Message { return found[:min(1, len(found))] }
		},
	},
	{
		Name: "retain-flag-0-on-subscribe", Shows: Run,
		About:  "Retained messages are sent with RETAIN 0.",
		Breaks: []string{"v311/MQTT-3.3.1-8", "v5/3.3.1.3-retained-flag-on-subscribe"},
		apply:  func(f *faults) { f.retainedFlag = func(*server.Subscription) bool { return false } },
	},
	{
		Name: "retain-flag-1-live", Shows: Run,
		About:  "An existing subscription gets the publisher's RETAIN flag.",
		Breaks: []string{"v311/MQTT-3.3.1-9", "v5/MQTT-3.3.1-12"},
		apply:  func(f *faults) { f.liveRetain = func(m *server.Message, _ bool) bool { return m.Retain } },
	},
	{
		Name: "retain-empty-stored", Shows: Run,
		About:  "An empty payload replaces the retained message instead of deleting it.",
		Breaks: []string{"v311/MQTT-3.3.1-10", "v311/MQTT-3.3.1-11", "v5/MQTT-3.3.1-6", "v5/MQTT-3.3.1-7"},
		apply:  func(f *faults) { f.seesEmpty = func(s *server.Server, m *server.Message) { s.Retained.Set(m) } },
	},
	{
		Name: "retain-not-forwarded", Shows: Run,
		About:  "A message with RETAIN 1 is stored and not forwarded.",
		Breaks: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			f.withholds = func(_ *server.Server, m *server.Message) bool { return m.Retain }
		},
	},
	{
		Name: "retain-empty-not-forwarded", Shows: Run,
		About:  "An empty retained message is not forwarded.",
		Breaks: []string{"v311/MQTT-3.3.1-10", "v5/MQTT-3.3.1-6"},
		apply: func(f *faults) {
			f.withholds = func(_ *server.Server, m *server.Message) bool { return m.Retain && len(m.Payload) <= 0 }
		},
	},
	{
		Name: "retain-plain-stored", Shows: Run,
		About:  "A message with RETAIN 0 replaces the retained one.",
		Breaks: []string{"v311/MQTT-3.3.1-12", "v311/MQTT-3.1.2-16", "v5/MQTT-3.1.2-14", "v5/MQTT-3.3.1-8"},
		apply: func(f *faults) {
			f.seesPlain = func(s *server.Server, m *server.Message) {
				if s.Retained.ByTopic[m.Topic] != nil {
					s.Retained.Set(m)
				}
			}
		},
	},
	{
		Name: "every-message-retained", Shows: Run,
		About:  "A message with RETAIN 0 is stored as the retained message of its topic.",
		Breaks: []string{"v311/MQTT-3.3.1-12", "v311/MQTT-3.1.2-16", "v5/MQTT-3.1.2-14", "v5/MQTT-3.3.1-8"},
		apply: func(f *faults) {
			f.seesPlain = func(s *server.Server, m *server.Message) {
				if len(m.Payload) > 0 {
					s.Retained.Set(m)
				}
			}
		},
	},
	{
		Name: "retain-plain-empty-deletes", Shows: Run,
		About:  "An empty message with RETAIN 0 deletes the retained one.",
		Breaks: []string{"v311/MQTT-3.3.1-12", "v5/MQTT-3.3.1-8"},
		apply: func(f *faults) {
			f.seesPlain = func(s *server.Server, m *server.Message) {
				if len(m.Payload) == 0 {
					s.Retained.Delete(m.Topic)
				}
			}
		},
	},
	{
		Name: "retain-empty-stored-anew", Shows: Run,
		About:  "An empty payload is retained if the topic had no retained message.",
		Breaks: []string{"v311/MQTT-3.3.1-11", "v5/MQTT-3.3.1-7"},
		apply: func(f *faults) {
			f.seesEmpty = func(s *server.Server, m *server.Message) {
				if s.Retained.ByTopic[m.Topic] != nil {
					s.Retained.Delete(m.Topic)
					return
				}
				s.Retained.Set(m)
			}
		},
	},
	{
		Name: "resume-sends-retained", Shows: Run,
		About: "A Session that is resumed gets the retained messages again.",
		Breaks: []string{
			"v311/MQTT-3.3.1-9", "v5/3.8.3.1-retain-handling-only-at-subscribe", "v311/MQTT-3.8.4-6",
			"v5/MQTT-3.8.4-8",
		},
		apply: func(f *faults) {
			f.Outgoing = func(s *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				list := []packet.Packet{p}
				if ack, ok := p.(*packet.Connack); ok && ack.SessionPresent {
					for _, sub := range c.Session.Subs {
						for _, d := range s.RetainedFor(sub) {
							again := s.Publication(c, d)
							again.QoS = 0
							list = append(list, again)
						}
					}
				}
				return list
			}
		},
	},
	{
		Name: "sys-updates-retained", Shows: Run,
		About:  "Updates of the server's $SYS topics are forwarded with RETAIN 1.",
		Breaks: []string{"v311/MQTT-3.3.1-9", "v5/MQTT-3.3.1-12"},
		apply: func(f *faults) {
			f.liveRetain = func(m *server.Message, asPublished bool) bool {
				return asPublished || m.Retain && strings.HasPrefix(m.Topic, "$SYS/")
			}
		},
	},
	{
		Name: "retained-properties-lost", Shows: Run,
		About: "A retained message is stored without its properties.",
		Breaks: []string{
			"v5/3.3.1.3-retained-properties-kept", "v5/MQTT-3.3.2-4", "v5/MQTT-3.3.2-15", "v5/MQTT-3.3.2-16",
			"v5/MQTT-3.3.2-17", "v5/MQTT-3.3.2-20",
		},
		apply: func(f *faults) { f.store = func(s *server.Server, m *server.Message) { s.Retained.Set(bare(m)) } },
	},
	{
		Name: "retained-by-exact-filter-only", Shows: Run,
		About: "A filter with wildcards receives no retained messages.",
		Breaks: []string{
			"v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9", "v311/3.8.4-new-subscription-retained", "v5/MQTT-3.3.1-10",
		},
		apply: retainedMatching(func(filter, name string) bool { return filter == name }),
	},
	{
		Name: "retained-not-by-hash-alone", Shows: Run,
		About:  "The filter # receives no retained messages.",
		Breaks: []string{"v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9"},
		apply:  retainedMatching(func(filter, name string) bool { return filter != "#" && topic.Match(filter, name) }),
	},
	{
		Name: "retained-not-by-both-wildcards", Shows: Run,
		About:  "A filter with both wildcards receives no retained messages.",
		Breaks: []string{"v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9"},
		apply: retainedMatching(func(filter, name string) bool {
			return !(strings.Contains(filter, "+") && strings.Contains(filter, "#")) && topic.Match(filter, name)
		}),
	},
	{
		Name: "retained-of-first-branch", Shows: Run,
		About:  "If + is followed by more levels, only the retained messages of one branch are found.",
		Breaks: []string{"v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9"},
		apply: func(f *faults) {
			var filter string // of the lookup that is under way
			f.RetainedMatches = func(asked, _ string, matches bool) bool { filter = asked; return matches }
			f.RetainedFound = func(found []*server.Message) []*server.Message {
				before, after, continues := strings.Cut(filter, "+/")
				if !continues || !wild(after) || len(found) == 0 {
					return found
				}
				branch := func(m *server.Message) string {
					level, _, _ := strings.Cut(strings.TrimPrefix(m.Topic, before), "/")
					return level
				}
				first := branch(found[0])
				return slices.DeleteFunc(found, func(m *server.Message) bool { return branch(m) != first })
			}
		},
	},
	{
		Name: "retained-at-qos-1-not-sent", Shows: Run,
		About:  "Messages that were retained at QoS 1 are not sent to new subscriptions.",
		Breaks: []string{"v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9", "v311/MQTT-3.3.1-5", "v5/MQTT-3.3.1-5"},
		apply: func(f *faults) {
			f.RetainedFound = func(found []*server.Message) []*server.Message {
				return slices.DeleteFunc(found, func(m *server.Message) bool { return m.QoS == 1 })
			}
		},
	},
	{
		Name: "retained-burst-cut", Shows: Warn,
		About:  "A SUBSCRIBE receives at most 50 retained messages.",
		Breaks: []string{"v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9"},
		apply: func(f *faults) {
			f.RetainedFound = func(found []*server.Message) []*server.Message { return found[:min(len(found), 50)] }
		},
	},
	{
		Name: "retain-flag-1-by-wildcard", Shows: Run,
		About:  "An existing subscription with wildcards gets the publisher's RETAIN flag.",
		Breaks: []string{"v311/MQTT-3.3.1-9", "v5/MQTT-3.3.1-12"},
		apply: func(f *faults) {
			f.Subscriptions = func(asked []packet.Subscription) []packet.Subscription {
				list := slices.Clone(asked)
				for i, sub := range list {
					list[i].RetainAsPublished = sub.RetainAsPublished || wild(sub.Filter)
				}
				return list
			}
		},
	},
	{
		Name: "alias-deletes-nothing", Shows: Run,
		About:  "An empty message with RETAIN 1 deletes nothing if it uses a Topic Alias instead of a Topic Name.",
		Breaks: []string{"v5/MQTT-3.3.1-6"},
		apply: func(f *faults) {
			aliased := false
			f.Incoming = func(_ *server.Server, _ *server.Conn, p packet.Packet) packet.Packet {
				m, ok := p.(*packet.Publish)
				aliased = ok && m.Topic == ""
				return p
			}
			f.seesEmpty = func(s *server.Server, m *server.Message) {
				if !aliased {
					s.Retained.Delete(m.Topic)
				}
			}
		},
	},
	{
		Name: "retained-flag-within-window", Shows: Run,
		About:  "Retained messages that have to be queued, or that follow ten others, are sent with RETAIN 0.",
		Breaks: []string{"v311/MQTT-3.3.1-8", "v5/3.3.1.3-retained-flag-on-subscribe"},
		apply: func(f *faults) {
			sent := map[*server.Subscription]int{}
			f.retainedFlag = func(sub *server.Subscription) bool {
				sent[sub]++
				c := sub.Session.Conn
				return sub.QoS == 0 || c == nil || sent[sub] <= min(10, c.Quota)
			}
		},
	},
	{
		Name: "retained-will-expires-late", Shows: Run,
		About:  "A will is retained for at least a minute, regardless of its Message Expiry Interval.",
		Breaks: []string{"v5/3.3.1.3-retained-message-expiry"},
		apply: func(f *faults) {
			will := leftAsWill(f)
			f.store = func(s *server.Server, m *server.Message) {
				if will(m) && m.Expiry != nil {
					longer, seconds := *m, max(*m.Expiry, 60)
					longer.Expiry = &seconds
					m = &longer
				}
				s.Retained.Set(m)
			}
		},
	},
	{
		Name: "empty-will-deletes-nothing", Shows: Run,
		About:  "A will with Will Retain 1 and no payload leaves the retained message in place.",
		Breaks: []string{"v311/MQTT-3.3.1-10", "v5/MQTT-3.3.1-6"},
		apply: func(f *faults) {
			will := leftAsWill(f)
			f.seesEmpty = func(s *server.Server, m *server.Message) {
				if !will(m) {
					s.Retained.Delete(m.Topic)
				}
			}
		},
	},
	{
		Name: "retained-largest-dropped", Shows: Run,
		About:  "A retained message of exactly the client's Maximum Packet Size is not sent.",
		Breaks: []string{"v5/MQTT-3.3.1-9"},
		apply:  miscountedAlong(retainedPath, 1),
	},
	{
		Name: "queued-retain-kept", Shows: Run,
		About:  "A queued message keeps the RETAIN flag that it was published with.",
		Breaks: []string{"v311/MQTT-3.3.1-9", "v5/MQTT-3.3.1-12"},
		apply:  along(queuedPath, func(m *server.Message, p *packet.Publish) { p.Retain = m.Retain }),
	},
	{
		Name: "expiry-for-5-only", Shows: Warn,
		About:  "Messages do not expire for MQTT 3.1.1 clients.",
		Breaks: []string{"v5/3.3.1.3-retained-message-expiry", "v5/MQTT-3.3.2-5"},
		apply: func(f *faults) {
			v311 := false // the client that is being served
			f.IgnoresExpiry = func(*server.Message) bool { return v311 }
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) { v311 = !se.Conn.IsV5() }
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				v311 = !c.IsV5()
				return p
			}
		},
	},
	{
		Name: "retained-as-text", Shows: Run,
		About:  "In a retained payload, bytes that are not valid UTF-8 become question marks.",
		Breaks: []string{"v311/MQTT-3.3.1-5", "v5/MQTT-3.3.1-5"},
		apply:  along(retainedPath, asText),
	},
	{
		Name: "retained-local-to-node", Shows: Run,
		About: "Connections alternate between two nodes, which forward messages to each other but do not share retained " +
			"messages.",
		Breaks: []string{"v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9"},
		apply: func(f *faults) {
			var nodes []map[string]*server.Message
			f.Event = func(s *server.Server, ev server.Event) bool {
				if nodes == nil {
					nodes = append(nodes, s.Retained.ByTopic, maps.Clone(s.Retained.ByTopic))
				}
				if id, read := readFrom(ev); read {
					s.Retained.ByTopic = nodes[id%2]
				}
				return false
			}
		},
	},
	{
		Name: "replaced-retained-returns", Shows: Run,
		About:  "A retained message at QoS 1 or 2 that one at QoS 0 has replaced is back when that is deleted.",
		Breaks: []string{"v311/MQTT-3.3.1-10", "v5/MQTT-3.3.1-6"},
		apply: func(f *faults) {
			replaced := map[string]*server.Message{}
			f.store = func(s *server.Server, m *server.Message) {
				if old := s.Retained.ByTopic[m.Topic]; m.QoS > 0 {
					delete(replaced, m.Topic)
				} else if old != nil && old.QoS > 0 {
					replaced[m.Topic] = old
				}
				s.Retained.Set(m)
			}
			f.seesEmpty = func(s *server.Server, m *server.Message) {
				s.Retained.Delete(m.Topic)
				if old := replaced[m.Topic]; old != nil {
					s.Retained.Set(old)
					delete(replaced, m.Topic)
				}
			}
		},
	},
	{
		Name: "retained-parent-deleted", Shows: Run,
		About:  "Deleting the retained message of a/b deletes that of a as well.",
		Breaks: []string{"v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9"},
		apply: func(f *faults) {
			f.seesEmpty = func(s *server.Server, m *server.Message) {
				if last := strings.LastIndexByte(m.Topic, '/'); last > 0 && s.Retained.ByTopic[m.Topic] != nil {
					s.Retained.Delete(m.Topic[:last])
				}
				s.Retained.Delete(m.Topic)
			}
		},
	},
	{
		Name: "retained-plus-matches-parent", Shows: Run,
		About:  "A subscription to t/+ receives the retained message of the topic t.",
		Breaks: []string{"v311/MQTT-3.3.2-3", "v5/MQTT-3.3.2-3"},
		apply: func(f *faults) {
			f.RetainedMatches = func(filter, name string, matches bool) bool { return matches || filter == name+"/+" }
		},
	},
	{
		Name: "many-retained-close", Shows: Warn,
		About:  "A SUBSCRIBE that matches more than 100 retained messages closes the connection without SUBACK.",
		Breaks: []string{"v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9"},
		apply: closesOnFilter(func(s *server.Server, c *server.Conn, filter string) bool {
			return len(s.RetainedFor(&server.Subscription{Session: c.Session, Match: filter})) > 100
		}),
	},
}

// retainedMatching makes a defect of how retained messages are looked up.
func retainedMatching(match func(filter, name string) bool) func(*faults) {
	return func(f *faults) {
		f.RetainedMatches = func(filter, name string, _ bool) bool { return match(filter, name) }
	}
}
