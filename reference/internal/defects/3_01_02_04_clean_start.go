package defects

import (
	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// cleanStartDefects break section 3.1.2.4, Clean Start (Clean Session in MQTT 3.1.1).
var cleanStartDefects = []Defect{
	{
		Name: "session-not-stored", Shows: Run,
		About:  "Every Session ends with its connection.",
		Breaks: []string{"v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-5"},
		apply:  func(f *faults) { f.SessionExpiry = func(*server.Conn, uint32) uint32 { return 0 } },
	},
	{
		Name: "clean-session-stored", Shows: Run,
		About:  "A clean Session survives its connection.",
		Breaks: []string{"v311/MQTT-3.1.2-6"},
		apply: func(f *faults) {
			f.SessionExpiry = func(c *server.Conn, seconds uint32) uint32 {
				if !c.IsV5() {
					return server.NeverExpires
				}
				return seconds
			}
		},
	},
	{
		Name: "clean-start-ignored", Shows: Run,
		About: "A clean start resumes the stored Session.",
		Breaks: []string{
			"v311/MQTT-3.1.2-6", "v311/MQTT-3.1.4-3", "v311/MQTT-3.2.2-1", "v5/MQTT-3.1.2-4", "v5/MQTT-3.1.4-4",
			"v5/MQTT-3.2.2-2", "v5/MQTT-2.2.1-5", "v5/MQTT-4.4.0-1",
		},
		apply: func(f *faults) { f.StartsClean = func(*packet.Connect, bool, bool) bool { return false } },
	},
	{
		Name: "always-clean", Shows: Run,
		About:  "A stored Session is never resumed.",
		Breaks: []string{"v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-5"},
		apply:  func(f *faults) { f.StartsClean = func(*packet.Connect, bool, bool) bool { return true } },
	},
	{
		Name: "clean-session-takes-retained", Shows: Run,
		About:  "When a Session ends, the retained messages that its client published are deleted.",
		Breaks: []string{"v311/MQTT-3.1.2-7", "v5/4.1-retained-not-session", "v311/MQTT-3.1.2-17", "v5/MQTT-3.1.2-15"},
		apply: func(f *faults) {
			f.SessionEnded = func(s *server.Server, se *server.Session) {
				for _, m := range s.Retained.ByTopic {
					if m.Publisher == se.ID {
						s.Retained.Delete(m.Topic)
					}
				}
			}
		},
	},
	{
		Name: "offline-not-queued", Shows: Run,
		About:  "No message is queued for an offline client.",
		Breaks: []string{"v311/MQTT-3.1.2-5", "v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1", "v5/4.8.2-one-member-gets-it"},
		apply:  func(f *faults) { f.DropsOffline = func(*server.Delivery) bool { return true } },
	},
	{
		Name: "offline-qos2-not-queued", Shows: Run,
		About:  "QoS 2 messages are not queued for an offline client.",
		Breaks: []string{"v311/MQTT-3.1.2-5", "v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply:  func(f *faults) { f.DropsOffline = func(d *server.Delivery) bool { return d.QoS == 2 } },
	},
	{
		Name: "offline-queue-of-one", Shows: Run,
		About:  "Only the first message for an offline client is queued.",
		Breaks: []string{"v311/MQTT-3.1.2-5", "v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			f.DropsOffline = func(d *server.Delivery) bool { return len(d.Subs[0].Session.Queue) > 0 }
		},
	},
	{
		Name: "qos2-subscriptions-lost", Shows: Run,
		About: "A stored Session loses its subscriptions at QoS 2.",
		Breaks: []string{
			"v311/MQTT-3.1.2-5", "v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1", "v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-5",
		},
		apply: func(f *faults) {
			f.Detached = func(s *server.Server, se *server.Session, _ server.Ending) {
				for _, sub := range se.Subs {
					if sub.QoS == 2 {
						s.RemoveSubscription(se, sub)
					}
				}
			}
		},
	},
	{
		Name: "qos0-subscriptions-lost", Shows: Run,
		About:  "A stored Session loses its subscriptions at QoS 0.",
		Breaks: []string{"v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-5"},
		apply: func(f *faults) {
			f.Detached = func(s *server.Server, se *server.Session, _ server.Ending) {
				for _, sub := range se.Subs {
					if sub.QoS == 0 {
						s.RemoveSubscription(se, sub)
					}
				}
			}
		},
	},
	{
		Name: "disconnect-ends-session", Shows: Run,
		About: "DISCONNECT ends the Session too.",
		Breaks: []string{
			"v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-5", "v5/MQTT-3.1.2-23", "v5/3.14.2.2.2-session-expiry-changed",
			"v5/3.14.2.2.2-session-expiry-kept",
		},
		apply: func(f *faults) {
			f.Detached = func(_ *server.Server, se *server.Session, why server.Ending) {
				if why == server.Disconnected {
					se.Expiry = 0
				}
			}
		},
	},
	{
		Name: "unknown-session-refused", Shows: Run,
		About:  "A client that does not request a clean start is refused if it has no Session.",
		Breaks: []string{"v5/MQTT-3.1.2-6", "v311/MQTT-3.1.2-4"},
		apply: func(f *faults) {
			f.Admission = refusing(func(s *server.Server, _ *server.Conn, p *packet.Connect) (server.Refusal, bool) {
				return server.IdentifierRejected, !p.CleanStart && s.Sessions[p.ClientID] == nil
			})
		},
	},
	{
		Name: "session-resumed-once", Shows: Run,
		About:  "A Session can be resumed only once.",
		Breaks: []string{"v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-5"},
		apply: func(f *faults) {
			resumed := map[*server.Session]bool{}
			worn := map[string]bool{}
			f.Attached = func(_ *server.Server, se *server.Session, again bool) {
				worn[se.ID] = again && resumed[se]
				resumed[se] = again
			}
			f.StartsClean = func(p *packet.Connect, _, _ bool) bool { return p.CleanStart || worn[p.ClientID] }
		},
	},
	{
		Name: "empty-session-not-stored", Shows: Run,
		About:  "A Session without subscriptions or messages ends with its connection.",
		Breaks: []string{"v311/3.1.2.4-session-without-content", "v5/MQTT-3.2.2-3"},
		apply: func(f *faults) {
			f.Detached = func(_ *server.Server, se *server.Session, _ server.Ending) {
				if len(se.Subs)+len(se.Queue)+len(se.Unacked)+len(se.Inbox.Pending) == 0 {
					se.Expiry = 0
				}
			}
		},
	},
	{
		Name: "inbound-qos2-forgotten", Shows: Run,
		About: "QoS 2 messages that await PUBREL are lost when the connection closes.",
		Breaks: []string{
			"v311/3.1.2.4-inbound-qos2-in-session", "v311/MQTT-4.3.3-2", "v5/4.1-qos2-receiver-state",
			"v5/MQTT-4.3.3-10",
		},
		apply: func(f *faults) {
			f.Detached = func(_ *server.Server, se *server.Session, _ server.Ending) { se.Inbox = server.NewInbox() }
		},
	},
	{
		Name: "inbound-qos2-survives-clean", Shows: Run,
		About:  "A clean start keeps the QoS 2 messages that await PUBREL.",
		Breaks: []string{"v311/MQTT-3.1.2-6", "v5/MQTT-3.1.2-4"},
		apply: func(f *faults) {
			old := map[string]server.Inbox{}
			f.Detached = func(_ *server.Server, se *server.Session, _ server.Ending) { old[se.ID] = se.Inbox }
			f.Attached = func(_ *server.Server, se *server.Session, resumed bool) {
				if in, known := old[se.ID]; known && !resumed {
					se.Inbox = in
				}
			}
		},
	},
	{
		Name: "inbound-qos2-lost", Shows: Run,
		About: "A QoS 2 message that awaits PUBREL when the connection closes is lost, and its PUBREL is not answered.",
		Breaks: []string{
			"v311/3.1.2.4-inbound-qos2-in-session", "v311/MQTT-4.3.3-2", "v5/4.1-qos2-receiver-state",
			"v5/MQTT-4.3.3-11", "v5/MQTT-4.3.3-10",
		},
		apply: func(f *faults) {
			f.Detached = func(_ *server.Server, se *server.Session, _ server.Ending) { se.Inbox = server.NewInbox() }
			f.OmitsUnknownPubcomp = true
		},
	},
	{
		Name: "takeover-drops-queue", Shows: Run,
		About:  "Queued messages and messages in flight are discarded when a connection is taken over.",
		Breaks: []string{"v5/MQTT-4.4.0-1", "v311/MQTT-4.4.0-1"},
		apply: func(f *faults) {
			f.Detached = func(_ *server.Server, se *server.Session, why server.Ending) {
				if why == server.TakenOver {
					se.Outbox = server.NewOutbox()
				}
			}
		},
	},
	{
		Name: "qos2-queue-refuses", Shows: Run,
		About:  "A client with queued QoS 2 messages is refused.",
		Breaks: []string{"v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-5"},
		apply: func(f *faults) {
			broken := server.Refusal{V311: 5, V5: packet.NotAuthorized, Text: "the queue cannot be read"}
			f.Admission = refusing(func(s *server.Server, _ *server.Conn, p *packet.Connect) (server.Refusal, bool) {
				se := s.Sessions[p.ClientID]
				if se == nil || p.CleanStart {
					return server.Refusal{}, false
				}
				for _, d := range se.Queue {
					if d.QoS == 2 {
						return broken, true
					}
				}
				return server.Refusal{}, false
			})
		},
	},
	{
		Name: "takeover-keeps-writer", Shows: Run,
		About:  "After a take-over, the Session's messages are written to the old connection and lost.",
		Breaks: []string{"v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-5", "v311/MQTT-3.1.4-3", "v5/MQTT-3.1.4-4"},
		apply: func(f *faults) {
			old := map[*server.Session]bool{}
			f.Detached = func(_ *server.Server, se *server.Session, why server.Ending) { old[se] = why == server.TakenOver }
			f.matched = func(_ *server.Server, _ *server.Message, found map[*server.Session]*server.Match) {
				for se := range found {
					if old[se] {
						delete(found, se)
					}
				}
			}
		},
	},
	{
		Name: "retained-not-queued", Shows: Run,
		About:  "A message with RETAIN 1 is not queued for an offline client.",
		Breaks: []string{"v311/MQTT-3.1.2-5", "v5/MQTT-4.5.0-1"},
		apply:  func(f *faults) { f.DropsOffline = func(d *server.Delivery) bool { return d.Message.Retain } },
	},
	{
		Name: "share-lost-on-resume", Shows: Run,
		About:  "A member that resumes its Session is no longer in its Shared Subscription.",
		Breaks: []string{"v5/MQTT-3.1.2-5"},
		apply: func(f *faults) {
			f.Attached = func(s *server.Server, se *server.Session, resumed bool) {
				for _, sub := range se.Subs {
					if resumed && sub.Share != nil {
						s.Leave(sub)
					}
				}
			}
		},
	},
	{
		Name: "takeover-keeps-clean-session", Shows: Run,
		About:  "A Session that should end with its connection survives a take-over.",
		Breaks: []string{"v311/MQTT-3.1.2-6", "v5/MQTT-4.1.0-2"},
		apply: func(f *faults) {
			f.SkipsTakeover = func(old *server.Conn) bool {
				if old.Session.Expiry == 0 {
					old.Session.Expiry = server.NeverExpires
				}
				return false
			}
		},
	},
	{
		Name: "clean-session-kept-on-drop", Shows: Run,
		About:  "A clean Session of MQTT 3.1.1 survives a connection that is dropped.",
		Breaks: []string{"v311/MQTT-3.1.2-6"},
		apply: func(f *faults) {
			old := map[*server.Session]bool{}
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) { old[se] = !se.Conn.IsV5() }
			f.Detached = func(_ *server.Server, se *server.Session, why server.Ending) {
				if why == server.Dropped && se.Expiry == 0 && old[se] {
					se.Expiry = server.NeverExpires
				}
			}
		},
	},
}
