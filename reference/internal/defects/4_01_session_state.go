package defects

import (
	"cmp"
	"maps"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// sessionStateDefects break section 4.1, Session State.
var sessionStateDefects = []Defect{
	{
		Name: "session-subscriptions-lost", Shows: Run,
		About: "A Session loses its subscriptions when its client drops the connection.",
		Breaks: []string{
			"v311/MQTT-4.1.0-1", "v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1", "v5/MQTT-3.1.2-23", "v5/MQTT-3.1.2-5",
		},
		apply: func(f *faults) {
			f.Detached = func(s *server.Server, se *server.Session, why server.Ending) {
				for _, sub := range se.Subs {
					if why == server.Dropped {
						s.RemoveSubscription(se, sub)
					}
				}
			}
		},
	},
	{
		Name: "pings-wear-subscriptions-out", Shows: Run,
		About:  "A connection loses its subscriptions with its third PINGREQ in a row.",
		Breaks: []string{"v311/MQTT-4.1.0-2", "v5/MQTT-4.1.0-1"},
		apply: func(f *faults) {
			pings := map[*server.Conn]int{}
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if _, ping := p.(*packet.Pingreq); !ping {
					pings[c] = 0
					return p
				}
				if pings[c]++; pings[c] == 3 {
					for _, sub := range c.Session.Subs {
						s.RemoveSubscription(c.Session, sub)
					}
				}
				return p
			}
		},
	},
	{
		Name: "session-never-expires", Shows: Run,
		About:  "A Session that survives its connection never expires.",
		Breaks: []string{"v5/MQTT-4.1.0-2", "v5/3.2.2.3.2-session-expiry-override"},
		apply: func(f *faults) {
			f.SessionExpiry = func(_ *server.Conn, seconds uint32) uint32 {
				if seconds > 0 {
					return server.NeverExpires
				}
				return 0
			}
		},
	},
	{
		Name: "expiry-from-connect", Shows: Run,
		About:  "The Session Expiry Interval counts from CONNECT.",
		Breaks: []string{"v5/4.1-session-lifetime"},
		apply: func(f *faults) {
			since := map[*server.Session]time.Time{}
			f.Attached = func(s *server.Server, se *server.Session, _ bool) { since[se] = s.Now }
			f.Detached = func(s *server.Server, se *server.Session, _ server.Ending) {
				if n := uint32(s.Now.Sub(since[se]) / s.Config.Second); se.Expiry != server.NeverExpires {
					se.Expiry -= min(n, se.Expiry)
				}
			}
		},
	},
	{
		Name: "takeover-cleans-up-late", Shows: Run,
		About:  "A second after a connection was taken over the subscriptions of its Client Identifier are removed.",
		Breaks: []string{"v311/MQTT-4.1.0-2", "v5/MQTT-4.1.0-1"},
		apply: func(f *faults) {
			taken := map[string]time.Time{}
			f.Detached = func(s *server.Server, se *server.Session, why server.Ending) {
				if why == server.TakenOver {
					taken[se.ID] = s.Now
				}
			}
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if c.Session == nil {
					return p // still authenticating
				}
				if at, ok := taken[c.Session.ID]; ok && s.Now.Sub(at) > s.Seconds(1) {
					delete(taken, c.Session.ID)
					for _, sub := range c.Session.Subs {
						s.RemoveSubscription(c.Session, sub)
					}
				}
				return p
			}
		},
	},
	{
		Name: "retained-lapse", Shows: Warn,
		About:  "A retained message is deleted after two seconds.",
		Breaks: []string{"v311/4.1-retained-until-deleted"},
		apply: func(f *faults) {
			var now time.Time
			var most time.Duration
			f.Incoming = func(s *server.Server, _ *server.Conn, p packet.Packet) packet.Packet {
				now, most = s.Now, s.Seconds(2)
				return p
			}
			f.RetainedFound = func(found []*server.Message) []*server.Message {
				var fresh []*server.Message
				for _, m := range found {
					if now.Sub(m.Arrived) < most || m.Expiry != nil {
						fresh = append(fresh, m)
					}
				}
				return fresh
			}
		},
	},
	{
		Name: "expiry-runs-on", Shows: Run,
		About:  "The Session Expiry Interval of an earlier connection keeps running after the client reconnects.",
		Breaks: []string{"v5/MQTT-4.1.0-1"},
		apply: func(f *faults) {
			over := map[*server.Session]time.Time{}
			f.Detached = func(s *server.Server, se *server.Session, _ server.Ending) {
				if se.Expiry != server.NeverExpires {
					over[se] = s.IntervalEnd(se.Expiry)
				}
			}
			f.matched = func(s *server.Server, _ *server.Message, found map[*server.Session]*server.Match) {
				maps.DeleteFunc(found, func(se *server.Session, _ *server.Match) bool {
					at, ran := over[se]
					return ran && s.Now.After(at)
				})
			}
		},
	},
	{
		Name: "unreleased-qos2-lost", Shows: Run,
		About: "A QoS 2 message that awaits PUBREL is lost with the connection, although PUBCOMP reports success.",
		Breaks: []string{
			"v311/3.1.2.4-inbound-qos2-in-session", "v5/4.1-qos2-receiver-state", "v311/MQTT-4.5.0-1",
			"v5/MQTT-4.5.0-1",
		},
		apply: func(f *faults) {
			f.Publish = func(_ *server.Server, c *server.Conn, p *packet.Publish, m *server.Message) bool {
				if se := c.Session; p.QoS == 2 && se.Expiry > 0 && se.Held[p.ID] == nil {
					se.Pending[p.ID], se.Held[p.ID] = true, m
				}
				return false
			}
			f.Detached = func(_ *server.Server, se *server.Session, _ server.Ending) { clear(se.Held) }
		},
	},
	{
		Name: "subscriptions-age-out", Shows: Run,
		About:  "A persistent Session loses its subscriptions 10 seconds after CONNECT, although its client is connected.",
		Breaks: []string{"v311/MQTT-4.1.0-2", "v5/MQTT-4.1.0-1"},
		apply: func(f *faults) {
			connected := map[*server.Session]time.Time{}
			f.Attached = func(s *server.Server, se *server.Session, _ bool) { connected[se] = s.Now }
			f.matched = func(s *server.Server, _ *server.Message, found map[*server.Session]*server.Match) {
				maps.DeleteFunc(found, func(se *server.Session, _ *server.Match) bool {
					return se.Conn != nil && se.Expiry > 0 && s.Now.Sub(connected[se]) > s.Seconds(10)
				})
			}
		},
	},
	{
		Name: "further-listener-resumes-nothing", Shows: Run,
		About:  "On any listener but the one that was used first, a Session gets no messages after DISCONNECT.",
		Breaks: []string{"v311/MQTT-3.1.2-5", "v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			var first string
			listeners := map[*server.Session]string{}
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) {
				first, listeners[se] = cmp.Or(first, se.Conn.Address), se.Conn.Address
			}
			f.Detached = func(s *server.Server, se *server.Session, why server.Ending) {
				if why == server.Disconnected && listeners[se] != first {
					for _, sub := range se.Subs {
						s.RemoveSubscription(se, sub)
					}
				}
				delete(listeners, se)
			}
		},
	},
}
