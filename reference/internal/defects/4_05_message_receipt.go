package defects

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// receiptDefects break section 4.5, Message receipt.
var receiptDefects = []Defect{
	{
		Name: "no-local-for-all", Shows: Run,
		About:  "A message from a client with No Local is delivered to no client.",
		Breaks: []string{"v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			f.matched = func(_ *server.Server, m *server.Message, found map[*server.Session]*server.Match) {
				for _, x := range found {
					if slices.ContainsFunc(x.Subs, func(sub *server.Subscription) bool {
						return sub.NoLocal && m.Publisher == sub.Session.ID
					}) {
						clear(found)
					}
				}
			}
		},
	},
	{
		Name: "own-messages-withheld", Shows: Run,
		About:  "A client does not get its own messages, although it has not asked for No Local.",
		Breaks: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			f.matched = func(_ *server.Server, m *server.Message, found map[*server.Session]*server.Match) {
				maps.DeleteFunc(found, func(se *server.Session, _ *server.Match) bool { return se.ID == m.Publisher })
			}
		},
	},
	{
		Name: "one-subscription-per-client", Shows: Run,
		About:  "A SUBSCRIBE ends the client's subscriptions to other filters.",
		Breaks: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if request, ok := p.(*packet.Subscribe); ok && c.Session != nil {
					for filter, sub := range c.Session.Subs {
						if !slices.ContainsFunc(request.Subscriptions, func(asked packet.Subscription) bool { return asked.Filter == filter }) {
							s.RemoveSubscription(c.Session, sub)
						}
					}
				}
				return p
			}
		},
	},
	{
		Name: "one-session-only", Shows: Run,
		About: "A message is delivered to only one of the clients with a matching subscription.",
		Breaks: []string{
			"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1", "v311/4.7.2-dollar-explicit-filter", "v5/4.8.2-shared-and-plain",
			"v5/4.7.2-dollar-explicit-filter",
		},
		apply: func(f *faults) {
			f.matched = func(_ *server.Server, _ *server.Message, found map[*server.Session]*server.Match) {
				first := ""
				for se := range found {
					if first == "" || se.ID < first {
						first = se.ID
					}
				}
				for se := range found {
					if se.ID != first {
						delete(found, se)
					}
				}
			}
		},
	},
	{
		Name: "hash-alone-matches-nothing", Shows: Run,
		About:  "The filter # receives only retained messages.",
		Breaks: []string{"v311/MQTT-4.5.0-1", "v5/4.7.1.2-hash-alone"},
		apply:  neverMatch(func(filter, _ string) bool { return filter == "#" }),
	},
	{
		Name: "largest-packet-dropped", Shows: Run,
		About:  "A message of exactly the client's Maximum Packet Size is discarded.",
		Breaks: []string{"v5/MQTT-4.5.0-1", "v5/MQTT-3.3.1-9", "v5/MQTT-4.4.0-1"},
		apply: func(f *faults) {
			f.CountedSize = func(p packet.Packet, size int) int {
				if p.Type() == packet.PUBLISH {
					return size + 1
				}
				return size
			}
		},
	},
	{
		Name: "beyond-window-lost", Shows: Run,
		About:  "A message that arrives while a client's send quota is used up is not delivered to it.",
		Breaks: []string{"v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			f.matched = func(_ *server.Server, _ *server.Message, found map[*server.Session]*server.Match) {
				for se := range found {
					if se.Conn != nil && !se.Conn.WindowOpen() {
						delete(found, se)
					}
				}
			}
		},
	},
	{
		Name: "delayed-will-stops-delivery", Shows: Run,
		About:  "A client whose last connection had a will with a delay gets no messages.",
		Breaks: []string{"v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			had, deaf := map[string]bool{}, map[*server.Session]bool{}
			f.storedWill = func(se *server.Session, w *server.Will) *server.Will {
				had[se.ID] = w.Delay > 0
				return w
			}
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) { deaf[se] = had[se.ID] }
			f.matched = func(_ *server.Server, _ *server.Message, found map[*server.Session]*server.Match) {
				for se := range found {
					if deaf[se] {
						delete(found, se)
					}
				}
			}
		},
	},
	{
		Name: "share-queue-closes", Shows: Run,
		About:  "Sending its queued messages to a member of a Shared Subscription closes the connection.",
		Breaks: []string{"v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			back := map[*server.Conn]bool{}
			f.Attached = func(_ *server.Server, se *server.Session, resumed bool) {
				if resumed {
					back[se.Conn] = slices.ContainsFunc(se.Queue, func(d *server.Delivery) bool { return d.Share != nil })
				}
			}
			f.Outgoing = func(s *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if _, ok := p.(*packet.Publish); ok && back[c] {
					s.Close(c, server.Dropped)
					return nil
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "expired-keeps-its-quota", Shows: Run,
		About:  "An expired QoS 1 message is not sent when its client reconnects, but still uses send quota.",
		Breaks: []string{"v5/4.9-quota-reset"},
		apply: func(f *faults) {
			var broker *server.Server
			f.Attached = func(s *server.Server, _ *server.Session, _ bool) { broker = s }
			f.SkipsRetransmission = func(c *server.Conn, d *server.Delivery) bool {
				if d.QoS == 1 && broker.Expired(d.Message) {
					c.InFlight++
					return true
				}
				return false
			}
		},
	},
	{
		Name: "clean-start-queues-nothing", Shows: Run,
		About:  "QoS 1 messages are not queued for an offline client whose Session began with Clean Start 1.",
		Breaks: []string{"v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			clean, began := false, map[*server.Session]bool{}
			f.Connect = func(p *packet.Connect) *packet.Connect {
				clean = p.CleanStart
				return p
			}
			f.Attached = func(_ *server.Server, se *server.Session, resumed bool) {
				if !resumed {
					began[se] = clean
				}
			}
			f.DropsOffline = func(d *server.Delivery) bool { return d.QoS == 1 && began[d.Subs[0].Session] }
		},
	},
	{
		Name: "burst-lost-at-disconnect", Shows: Run,
		About: "If several messages arrive in the same read as a DISCONNECT, all are acknowledged but only the last is " +
			"forwarded.",
		Breaks: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			f.withholds = func(s *server.Server, m *server.Message) bool {
				se := s.Sessions[m.Publisher]
				return se != nil && se.Conn != nil && len(se.Conn.Buf) > 2 && bytes.HasSuffix(se.Conn.Buf, []byte{0xe0, 0})
			}
		},
	},
	{
		Name: "queued-largest-dropped", Shows: Run,
		About:  "A queued message of exactly the client's Maximum Packet Size is discarded.",
		Breaks: []string{"v5/MQTT-4.5.0-1"},
		apply:  miscountedAlong(queuedPath, 1),
	},
	{
		Name: "will-largest-dropped", Shows: Run,
		About:  "A will of exactly the client's Maximum Packet Size is discarded.",
		Breaks: []string{"v5/MQTT-4.5.0-1"},
		apply:  miscountedAlong(willPath, 1),
	},
	{
		Name: "queued-as-text", Shows: Run,
		About:  "In a queued payload, bytes that are not valid UTF-8 become question marks.",
		Breaks: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply:  along(queuedPath, asText),
	},
	{
		Name: "pipelined-resubscribe-lost", Shows: Run,
		About: "A SUBSCRIBE that arrives in the same read as an UNSUBSCRIBE is acknowledged, but leaves the client " +
			"without subscriptions.",
		Breaks: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			ended := map[*server.Conn]time.Time{}
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if _, ok := p.(*packet.Unsubscribe); ok {
					ended[c] = s.Now
				}
				return p
			}
			f.Outgoing = func(s *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if _, ok := p.(*packet.Suback); ok && ended[c].Equal(s.Now) {
					for _, sub := range c.Session.Subs {
						s.RemoveSubscription(c.Session, sub)
					}
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "queued-by-exact-filter-only", Shows: Run,
		About:  "Messages that match a wildcard filter are not queued for an offline client.",
		Breaks: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			f.DropsOffline = func(d *server.Delivery) bool { return strings.ContainsAny(d.Subs[0].Filter, "+#") }
		},
	},
	{
		Name: "will-not-queued", Shows: Run,
		About:  "No message is queued for offline clients on a topic that is a Will Topic.",
		Breaks: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			wills := map[string]bool{} // by topic
			f.storedWill = func(_ *server.Session, w *server.Will) *server.Will {
				wills[w.Message.Topic] = true
				return w
			}
			f.DropsOffline = func(d *server.Delivery) bool { return wills[d.Message.Topic] }
		},
	},
	{
		Name: "expired-queued-keep-quota", Shows: Run,
		About:  "A queued message that has expired takes from the send quota for good, so later messages are never sent.",
		Breaks: []string{"v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			var broker *server.Server
			f.Attached = func(s *server.Server, _ *server.Session, _ bool) { broker = s }
			f.NextInQueue = func(queue []*server.Delivery, next int) int {
				d := queue[next]
				if c := d.Subs[0].Session.Conn; c != nil && c.WindowOpen() && d.QoS > 0 && broker.Expired(d.Message) {
					c.InFlight++
				}
				return next
			}
		},
	},
	{
		Name: "crash-many-subscribers", Shows: Fuzz,
		About:  "The server crashes on a message for more than 16 Sessions, because it collects them in an array.",
		Breaks: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			f.matched = func(_ *server.Server, _ *server.Message, found map[*server.Session]*server.Match) {
				var room [16]*server.Match
				_ = room[:len(found)]
			}
		},
	},
	{
		Name: "crash-slow-reader", Shows: Fuzz,
		About:  "The server crashes on a message for a client for which more than a megabyte has been waiting for a second.",
		Breaks: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			full := map[server.ConnID]time.Time{}
			f.Event = func(s *server.Server, e server.Event) bool {
				if p, ok := e.(server.Pending); ok && p.Bytes <= 1<<20 {
					delete(full, p.Conn)
				} else if ok && full[p.Conn].IsZero() {
					full[p.Conn] = s.Now
				}
				return false
			}
			f.matched = func(s *server.Server, _ *server.Message, found map[*server.Session]*server.Match) {
				for se := range found {
					if se.Conn != nil && !full[se.Conn.ID].IsZero() && s.Now.Sub(full[se.Conn.ID]) > time.Second {
						panic("the buffer of a client is full")
					}
				}
			}
		},
	},
	{
		Name: "pending-bytes-drop", Shows: Run,
		About:  "A message is dropped for a Session that has more than 64 KiB of payload in flight.",
		Breaks: []string{"v5/MQTT-4.5.0-1", "v311/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			f.matched = func(_ *server.Server, _ *server.Message, found map[*server.Session]*server.Match) {
				for se := range found {
					pending := 0
					for _, d := range se.ByID {
						pending += len(d.Message.Payload)
					}
					if pending > 64<<10 {
						delete(found, se)
					}
				}
			}
		},
	},
	{
		Name: "filter-dead-after-clean-start", Shows: Run,
		About:  "After a clean start over a stored Session, a filter which that Session had receives nothing.",
		Breaks: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			stored := map[string][]string{} // Topic Filters by Client Identifier
			dead := map[*server.Session][]string{}
			f.Detached = func(_ *server.Server, se *server.Session, _ server.Ending) {
				if se.Expiry > 0 {
					stored[se.ID] = slices.Collect(maps.Keys(se.Subs))
				}
			}
			f.Attached = func(_ *server.Server, se *server.Session, resumed bool) {
				if !resumed {
					dead[se] = stored[se.ID]
				}
				delete(stored, se.ID)
			}
			f.SessionEnded = func(_ *server.Server, se *server.Session) { delete(dead, se) }
			f.matched = func(_ *server.Server, _ *server.Message, found map[*server.Session]*server.Match) {
				for se, x := range found {
					x.Subs = slices.DeleteFunc(x.Subs, func(sub *server.Subscription) bool {
						return slices.Contains(dead[se], sub.Filter)
					})
				}
			}
		},
	},
	{
		Name: "disconnect-race", Shows: Rare,
		About:  "Ten times after the start, the first message for a client that has gone offline is not queued.",
		Breaks: []string{"v311/MQTT-3.1.2-5", "v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			races, losses := everyNth(20), 0
			f.DropsOffline = func(d *server.Delivery) bool {
				lost := losses < 10 && d.Share == nil && len(d.Subs[0].Session.Queue) == 0 && races()
				if lost {
					losses++
				}
				return lost
			}
		},
	},
	{
		Name: "offline-queue-of-16", Shows: Rare,
		About:  "A resumed Session gets only the first 16 of its queued messages, which a run takes for a limit.",
		Breaks: []string{"v311/MQTT-3.1.2-5", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			f.DropsOffline = func(d *server.Delivery) bool { return len(d.Subs[0].Session.Queue) >= 16 }
		},
	},
	{
		Name: "full-queue-stays-closed", Shows: Run,
		About:  "Once 100 messages are queued for a connected client that has not acknowledged, no more are added on that connection.",
		Breaks: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			full := map[*server.Session]bool{}
			f.Detached = func(_ *server.Server, se *server.Session, _ server.Ending) { delete(full, se) }
			f.matched = func(_ *server.Server, _ *server.Message, found map[*server.Session]*server.Match) {
				for se := range found {
					if full[se] || se.Conn != nil && len(se.Queue)+len(se.ByID) >= 100 {
						full[se] = true
						delete(found, se)
					}
				}
			}
		},
	},
}
