package defects

import (
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// willDefects break sections 3.1.2.5 to 3.1.2.7, the Will Flag, Will QoS and Will Retain.
var willDefects = []Defect{
	{
		Name: "will-qos-without-will", Shows: Run,
		About:  "A Will QoS above 0 is accepted without the Will Flag.",
		Breaks: []string{"v311/MQTT-3.1.2-13", "v5/MQTT-3.1.2-11"},
		apply:  tolerate(packet.RuleWillQoSNoWill),
	},
	{
		Name: "will-retain-without-will", Shows: Run,
		About:  "Will Retain 1 is accepted without the Will Flag.",
		Breaks: []string{"v311/MQTT-3.1.2-15", "v5/MQTT-3.1.2-13"},
		apply:  tolerate(packet.RuleWillRetainNoWill),
	},
	{
		Name: "will-qos-3-accepted", Shows: Run,
		About:  "Will QoS 3 is treated as 2.",
		Breaks: []string{"v311/MQTT-3.1.2-14", "v5/MQTT-3.1.2-12"},
		apply:  tolerate(packet.RuleWillQoS3),
	},
	{
		Name: "missing-will-accepted", Shows: Run,
		About:  "A CONNECT with the Will Flag set but no will fields is accepted.",
		Breaks: []string{"v311/MQTT-3.1.2-9", "v5/MQTT-3.1.2-9"},
		apply:  tolerate(packet.RuleNoWillFields),
	},
	{
		Name: "will-never-published", Shows: Run,
		About:  "No will is published.",
		Breaks: []string{"v311/MQTT-3.1.2-8", "v5/MQTT-3.1.2-8"},
		apply:  func(f *faults) { f.PublishesWill = func(*server.Conn, server.Ending, bool) bool { return false } },
	},
	{
		Name: "will-not-on-drop", Shows: Run,
		About:  "A will is not published when the network connection breaks.",
		Breaks: []string{"v311/MQTT-3.1.2-8", "v5/MQTT-3.1.2-8", "v5/3.1.3.2.2-will-at-session-end", "v5/3.1.3.2.2-will-on-takeover-clean-start"},
		apply: func(f *faults) {
			f.PublishesWill = func(_ *server.Conn, why server.Ending, _ bool) bool {
				return why != server.Disconnected && why != server.Dropped
			}
		},
	},
	{
		Name: "will-not-on-error", Shows: Run,
		About: "A will is not published when the client violates the protocol.",
		Breaks: []string{
			"v311/MQTT-3.1.2-8", "v5/MQTT-3.1.2-8", "v311/3.1.2.5-will-on-protocol-error",
			"v5/3.1.2.5-will-on-server-close",
		},
		apply: func(f *faults) {
			f.PublishesWill = func(_ *server.Conn, why server.Ending, _ bool) bool {
				return why != server.Disconnected && why != server.Failed
			}
		},
	},
	{
		Name: "will-not-on-keep-alive", Shows: Run,
		About:  "A will is not published after a Keep Alive timeout.",
		Breaks: []string{"v311/3.1.2.5-will-on-keep-alive", "v5/3.1.2.5-will-on-keep-alive-timeout"},
		apply: func(f *faults) {
			f.PublishesWill = func(_ *server.Conn, why server.Ending, _ bool) bool {
				return why != server.Disconnected && why != server.TimedOut
			}
		},
	},
	{
		Name: "will-qos-0", Shows: Run,
		About:  "Every will is published at QoS 0.",
		Breaks: []string{"v311/MQTT-3.1.2-9", "v5/MQTT-3.1.2-9", "v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"},
		apply: func(f *faults) {
			f.storedWill = func(_ *server.Session, w *server.Will) *server.Will { w.Message.QoS = 0; return w }
		},
	},
	{
		Name: "will-qos-at-least-1", Shows: Run,
		About:  "A will with Will QoS 0 is published at QoS 1.",
		Breaks: []string{"v311/MQTT-3.1.2-9", "v5/MQTT-3.1.2-9", "v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"},
		apply: func(f *faults) {
			f.storedWill = func(_ *server.Session, w *server.Will) *server.Will { w.Message.QoS = max(w.Message.QoS, 1); return w }
		},
	},
	{
		Name: "will-always-retained", Shows: Run,
		About:  "A will is retained even with Will Retain 0.",
		Breaks: []string{"v311/MQTT-3.1.2-16", "v5/MQTT-3.1.2-14"},
		apply: func(f *faults) {
			f.storedWill = func(_ *server.Session, w *server.Will) *server.Will { w.Message.Retain = true; return w }
		},
	},
	{
		Name: "will-never-retained", Shows: Run,
		About:  "A will is not retained even with Will Retain 1.",
		Breaks: []string{"v311/MQTT-3.1.2-17", "v5/MQTT-3.1.2-15"},
		apply: func(f *faults) {
			f.storedWill = func(_ *server.Session, w *server.Will) *server.Will { w.Message.Retain = false; return w }
		},
	},
	{
		Name: "will-twice", Shows: Run,
		About:  "A will is published twice.",
		Breaks: []string{"v311/MQTT-3.1.2-10", "v5/MQTT-3.1.2-10"},
		apply:  func(f *faults) { f.DuplicatesWill = true },
	},
	{
		Name: "will-inherited", Shows: Run,
		About:  "A connection without a will inherits the will of the client's previous connection.",
		Breaks: []string{"v311/MQTT-3.1.2-10", "v5/MQTT-3.1.2-10"},
		apply: func(f *faults) {
			last := map[string]*server.Will{}
			f.storedWill = func(se *server.Session, w *server.Will) *server.Will { last[se.ID] = w; return w }
			f.missingWill = func(se *server.Session) *server.Will { return last[se.ID] }
		},
	},
	{
		Name: "will-of-another", Shows: Run, HarmsOthers: true,
		About:  "A client without a will inherits the latest will of another client.",
		Breaks: []string{"v311/MQTT-3.1.2-12"},
		apply: func(f *faults) {
			var last *server.Will
			owner := ""
			f.storedWill = func(se *server.Session, w *server.Will) *server.Will { last, owner = w, se.ID; return w }
			f.missingWill = func(se *server.Session) *server.Will {
				if se.ID == owner {
					return nil
				}
				return last
			}
		},
	},
	{
		Name: "will-invented", Shows: Run,
		About:  "When a client without a will disconnects, its last message is published again.",
		Breaks: []string{"v311/MQTT-3.1.2-12"},
		apply: func(f *faults) {
			with, last := map[*server.Session]bool{}, map[string]*server.Message{}
			f.storedWill = func(se *server.Session, w *server.Will) *server.Will { with[se] = true; return w }
			f.missingWill = func(se *server.Session) *server.Will { delete(last, se.ID); return nil }
			f.DropsMessage = func(m *server.Message) bool { last[m.Publisher] = m; return false }
			f.Detached = func(s *server.Server, se *server.Session, why server.Ending) {
				if m := last[se.ID]; m != nil && why == server.Dropped && se.Expiry == 0 && !with[se] {
					delete(last, se.ID)
					again := *m
					s.DeliverAll(&again)
				}
			}
		},
	},
	{
		Name: "disconnect-code-undefined", Shows: Run,
		About:  "A DISCONNECT with an undefined Reason Code below 0x80 is treated as a normal disconnection.",
		Breaks: []string{"v5/MQTT-3.1.2-8", "v5/MQTT-3.14.2-1"},
		apply: func(f *faults) {
			f.Tolerated[packet.RuleDisconnectCode] = true
			f.LeavesWill = func(code packet.ReasonCode, _ bool) bool {
				return code == packet.DisconnectWithWill || code >= 0x80
			}
		},
	},
	{
		Name: "will-of-the-last", Shows: Run, HarmsOthers: true,
		About:  "The server stores only one will: that of the latest CONNECT is published for every client.",
		Breaks: []string{"v5/MQTT-3.1.2-7", "v311/MQTT-3.1.2-8"},
		apply: func(f *faults) {
			var last *server.Will
			f.storedWill = func(_ *server.Session, w *server.Will) *server.Will {
				if last == nil {
					last = w
				}
				*last = *w
				return last
			}
		},
	},
	{
		Name: "will-not-on-takeover", Shows: Run,
		About: "A will is not published when its connection is taken over.",
		Breaks: []string{
			"v311/3.1.2.5-will-on-takeover", "v5/3.1.4-takeover-will", "v5/3.1.3.2.2-will-on-takeover-clean-start",
		},
		apply: func(f *faults) {
			f.PublishesWill = func(_ *server.Conn, why server.Ending, _ bool) bool {
				return why != server.Disconnected && why != server.TakenOver
			}
		},
	},
	{
		Name: "will-not-promptly", Shows: Warn,
		About:  "A will without a delay is published seven seconds late if the Session continues.",
		Breaks: []string{"v311/3.1.2.5-will-promptly", "v5/3.1.2.5-will-promptly"},
		apply: delaysWill(func(delay, expiry uint32, taken bool) uint32 {
			if delay == 0 && !taken {
				delay = 7
			}
			return min(delay, expiry)
		}),
	},
	{
		Name: "will-delay-ignored", Shows: Run,
		About:  "The Will Delay Interval is ignored.",
		Breaks: []string{"v5/MQTT-3.1.2-8", "v5/MQTT-3.1.3-9", "v5/3.1.3.2.2-no-will-on-takeover-with-delay"},
		apply:  func(f *faults) { f.WillDelay = func(uint32, uint32, uint32) uint32 { return 0 } },
	},
	{
		Name: "will-once-per-session", Shows: Run,
		About:  "Only the first will of a Session is published, none for its later connections.",
		Breaks: []string{"v311/MQTT-3.1.2-8", "v5/MQTT-3.1.2-8"},
		apply: func(f *faults) {
			spent := map[*server.Session]bool{}
			f.PublishesWill = func(c *server.Conn, why server.Ending, _ bool) bool {
				first := !spent[c.Session]
				if why == server.Disconnected || why == server.Stopping {
					return false
				}
				spent[c.Session] = true
				return first
			}
		},
	},
	{
		Name: "will-at-next-connect", Shows: Run,
		About:  "DISCONNECT leaves the will in a stored Session, and it is published when the client reconnects.",
		Breaks: []string{"v311/MQTT-3.1.2-10", "v5/MQTT-3.1.2-10"},
		apply: func(f *faults) {
			kept := map[*server.Session]*server.Will{}
			f.PublishesWill = func(c *server.Conn, why server.Ending, _ bool) bool {
				if why == server.Disconnected && c.Session.Expiry > 0 {
					kept[c.Session] = c.Will
				}
				return why != server.Disconnected && why != server.Stopping
			}
			f.Attached = func(s *server.Server, se *server.Session, _ bool) {
				if w := kept[se]; w != nil {
					delete(kept, se)
					m := *w.Message
					s.DeliverAll(&m)
				}
			}
		},
	},
	{
		Name: "refused-will-published", Shows: Run,
		About:  "The will of a CONNECT that is refused is published.",
		Breaks: []string{"v311/MQTT-3.1.2-8", "v5/MQTT-3.1.2-8"},
		apply: func(f *faults) {
			var last *packet.Will
			f.Connect = func(p *packet.Connect) *packet.Connect {
				last = p.Will
				return p
			}
			f.Attached = func(*server.Server, *server.Session, bool) { last = nil }
			f.AfterRefusal = func(s *server.Server, c *server.Conn) {
				s.Close(c, server.Failed)
				if w := last; w != nil {
					last = nil
					s.DeliverAll(&server.Message{Topic: w.Topic, Payload: w.Payload, QoS: w.QoS, Arrived: s.Now})
				}
			}
		},
	},
	{
		Name: "stored-will-lost", Shows: Run,
		About:  "The will of an MQTT 3.1.1 client with a stored Session is lost when its connection breaks.",
		Breaks: []string{"v311/MQTT-3.1.2-8"},
		apply: func(f *faults) {
			f.PublishesWill = func(c *server.Conn, why server.Ending, due bool) bool {
				return due && (why != server.Dropped || c.IsV5() || c.Expiry == 0)
			}
		},
	},
	{
		Name: "undefined-disconnect-is-normal", Shows: Run,
		About:  "A DISCONNECT with an undefined Reason Code discards the will.",
		Breaks: []string{"v5/MQTT-3.1.2-8", "v5/MQTT-3.14.2-1"},
		apply: func(f *faults) {
			f.Tolerated[packet.RuleDisconnectCode] = true
			f.LeavesWill = func(code packet.ReasonCode, _ bool) bool {
				switch code {
				case 0x04, 0x80, 0x81, 0x82, 0x83, 0x90, 0x93, 0x94, 0x95, 0x96, 0x97, 0x98, 0x99:
					return true
				}
				return false
			}
		},
	},
	{
		Name: "delayed-will-twice", Shows: Run,
		About:  "A delayed will that was published is published again when the client reconnects.",
		Breaks: []string{"v5/MQTT-3.1.2-10"},
		apply: func(f *faults) {
			lost, last := map[*server.Session]time.Time{}, map[*server.Session]*server.Will{}
			f.Detached = func(s *server.Server, se *server.Session, _ server.Ending) { lost[se] = s.Now }
			f.PublishesWill = func(c *server.Conn, why server.Ending, _ bool) bool {
				last[c.Session] = nil
				if why == server.Disconnected || why == server.Stopping {
					return false
				}
				last[c.Session] = c.Will
				return true
			}
			f.Attached = func(s *server.Server, se *server.Session, resumed bool) {
				if w := last[se]; resumed && w != nil && w.Delay > 0 && s.Now.Sub(lost[se]) >= s.Seconds(float64(w.Delay)) {
					m := *w.Message
					m.Arrived = s.Now
					s.Route(&m)
				}
			}
		},
	},
	{
		Name: "delayed-will-not-retained", Shows: Run,
		About:  "A delayed will is not retained.",
		Breaks: []string{"v5/MQTT-3.1.2-15"},
		apply: func(f *faults) {
			f.storedWill = func(_ *server.Session, w *server.Will) *server.Will {
				w.Message.Retain = w.Message.Retain && w.Delay == 0
				return w
			}
		},
	},
	{
		Name: "will-lost-by-session-error", Shows: Run,
		About:  "A client that uses an invalid Topic Alias, or exceeds the Receive Maximum, loses its will.",
		Breaks: []string{"v5/3.1.2.5-will-on-server-close"},
		apply: func(f *faults) {
			erred := map[*server.Conn]bool{}
			f.SurvivesError = func(c *server.Conn, code packet.ReasonCode) bool {
				erred[c] = code == packet.TopicAliasInvalid || code == packet.ReceiveMaximumExceeded
				return false
			}
			f.PublishesWill = func(c *server.Conn, _ server.Ending, due bool) bool { return due && !erred[c] }
		},
	},
	{
		Name: "leak-will", Shows: Fuzz,
		About:  "The memory of a published will is never freed.",
		Breaks: []string{"v311/MQTT-3.1.2-8", "v5/MQTT-3.1.2-8"},
		apply: func(f *faults) {
			keep, earlier := leak(128<<10), f.PublishesWill
			f.PublishesWill = func(c *server.Conn, why server.Ending, due bool) bool {
				keep()
				return earlier.Of(c, why, due)
			}
		},
	},
	{
		Name: "will-not-with-stored-session", Shows: Run,
		About:  "In MQTT 3.1.1 the will of a client with Clean Session 0 is not published when the network connection breaks.",
		Breaks: []string{"v311/MQTT-3.1.2-8"},
		apply: func(f *faults) {
			f.PublishesWill = func(c *server.Conn, why server.Ending, due bool) bool {
				return due && (c.IsV5() || c.Expiry == 0 || why != server.Dropped)
			}
		},
	},
	{
		Name: "takeover-will-not-retained", Shows: Run,
		About:  "A will with Will Retain 1 is not retained when a take-over causes it.",
		Breaks: []string{"v311/MQTT-3.1.2-17", "v5/MQTT-3.1.2-15"},
		apply: func(f *faults) {
			f.PublishesWill = func(c *server.Conn, why server.Ending, due bool) bool {
				c.Will.Message.Retain = c.Will.Message.Retain && why != server.TakenOver
				return due
			}
		},
	},
	{
		Name: "will-unheard-not-retained", Shows: Run,
		About:  "A will with Will Retain 1 is discarded if nobody is subscribed to its topic.",
		Breaks: []string{"v311/MQTT-3.1.2-17", "v5/MQTT-3.1.2-15"},
		apply: func(f *faults) {
			f.Event = func(s *server.Server, ev server.Event) bool {
				closed, ok := ev.(server.Closed)
				if c := s.Conns[closed.Conn]; ok && c != nil && c.Will != nil && c.Will.Message.Retain {
					if found := s.RecipientsOf(c.Will.Message.Topic); len(found.Sessions)+len(found.Shares) == 0 {
						c.Will = nil
					}
				}
				return false
			}
		},
	},
	{
		Name: "will-lost-in-packet", Shows: Run,
		About:  "The will is not published if the connection ends in the middle of a packet.",
		Breaks: []string{"v311/MQTT-3.1.2-8", "v5/MQTT-3.1.2-8"},
		apply: func(f *faults) {
			f.PublishesWill = func(c *server.Conn, why server.Ending, due bool) bool {
				return due && (why != server.Dropped || len(c.Buf) == 0)
			}
		},
	},
}
