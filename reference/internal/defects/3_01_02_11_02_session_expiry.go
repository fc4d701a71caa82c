package defects

import (
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// sessionExpiryDefects break section 3.1.2.11.2, Session Expiry Interval.
var sessionExpiryDefects = []Defect{
	{
		Name: "session-lost-on-error", Shows: Run,
		About:  "A Session ends when its client violates the protocol.",
		Breaks: []string{"v5/MQTT-3.1.2-23"},
		apply: func(f *faults) {
			f.Detached = func(_ *server.Server, se *server.Session, why server.Ending) {
				if why == server.Failed {
					se.Expiry = 0
				}
			}
		},
	},
	{
		Name: "session-lost-on-drop", Shows: Run,
		About:  "A Session ends when the network connection breaks.",
		Breaks: []string{"v5/MQTT-3.1.2-23"},
		apply: func(f *faults) {
			f.Detached = func(_ *server.Server, se *server.Session, why server.Ending) {
				if why == server.Dropped {
					se.Expiry = 0
				}
			}
		},
	},
	{
		Name: "clean-start-not-stored", Shows: Run,
		About:  "A Session that began with Clean Start 1 ends with its connection.",
		Breaks: []string{"v5/3.1.2.11.2-clean-start-with-expiry", "v5/MQTT-3.1.2-23"},
		apply: func(f *faults) {
			f.SessionExpiry = func(c *server.Conn, seconds uint32) uint32 {
				if c.Connect != nil && c.Connect.CleanStart {
					return 0
				}
				return seconds
			}
		},
	},
	{
		Name: "expiry-absent-stored", Shows: Run,
		About:  "With Clean Start 0 and no Session Expiry Interval a Session never expires, as with Clean Session 0.",
		Breaks: []string{"v5/3.1.2.11.2-session-expiry-absent"},
		apply: func(f *faults) {
			f.SessionExpiry = func(c *server.Conn, seconds uint32) uint32 {
				if c.Connect != nil && !c.Connect.CleanStart && c.Connect.Properties.SessionExpiryInterval == nil {
					return server.NeverExpires
				}
				return seconds
			}
		},
	},
	{
		Name: "expiry-zero-stored", Shows: Run,
		About:  "The Session Expiry Interval 0 is treated as no limit.",
		Breaks: []string{"v5/3.1.2.11.2-session-expiry-absent", "v5/3.14.2.2.2-session-expiry-changed"},
		apply: func(f *faults) {
			f.SessionExpiry = func(c *server.Conn, seconds uint32) uint32 {
				if c.Connect != nil && c.Connect.Properties.SessionExpiryInterval != nil && seconds == 0 {
					return server.NeverExpires
				}
				return seconds
			}
		},
	},
	{
		Name: "expiry-maximum-overflows", Shows: Run,
		About:  "The Session Expiry Interval 0xFFFFFFFF is read as a negative number, so the Session expires at once.",
		Breaks: []string{"v5/3.1.2.11.2-session-expiry-max"},
		apply: func(f *faults) {
			f.SessionExpiry = func(c *server.Conn, seconds uint32) uint32 {
				if c.IsV5() && int32(seconds) < 0 {
					return 0
				}
				return seconds
			}
		},
	},
	{
		Name: "connect-session-expiry-twice-accepted", Shows: Warn,
		About:  "A CONNECT with two Session Expiry Intervals is accepted.",
		Breaks: []string{"v5/3.1.2.11.2-connect-session-expiry-interval-twice"},
		apply:  tolerate(packet.RuleConnectSessionExpiryIntervalTwice),
	},
	{
		Name: "expiry-of-connect-ignored", Shows: Run,
		About:  "The Session Expiry Interval is read only from DISCONNECT.",
		Breaks: []string{"v5/MQTT-3.1.2-5"},
		apply: func(f *faults) {
			f.SessionExpiry = func(c *server.Conn, seconds uint32) uint32 {
				if c.IsV5() && seconds == c.Expiry {
					return 0
				}
				return seconds
			}
		},
	},
	{
		Name: "successor-not-kept", Shows: Run,
		About:  "A Session that replaces a stored one ends with its connection.",
		Breaks: []string{"v5/MQTT-3.1.2-23"},
		apply: func(f *faults) {
			clean, successor := false, map[*server.Session]bool{}
			f.StartsClean = func(p *packet.Connect, _, _ bool) bool {
				clean = p.CleanStart
				return clean
			}
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) {
				successor[se], clean = clean, false
			}
			f.SessionExpiry = func(c *server.Conn, seconds uint32) uint32 {
				if successor[c.Session] {
					return 0
				}
				return seconds
			}
		},
	},
	{
		Name: "earlier-expiry-holds", Shows: Run,
		About:  "A Session Expiry Interval of 0 does not replace that of an earlier connection.",
		Breaks: []string{"v5/3.1.2.11.2-session-expiry-absent"},
		apply: func(f *faults) {
			before := map[*server.Session]uint32{}
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) {
				if se.Expiry == 0 {
					se.Expiry = before[se]
				}
				before[se] = se.Expiry
			}
		},
	},
	{
		Name: "first-expiry-holds", Shows: Run,
		About: "The Session of an offline client ends when the Session Expiry Interval of an earlier connection has " +
			"passed.",
		Breaks: []string{"v5/MQTT-3.1.2-23"},
		apply: func(f *faults) {
			var state *server.Server
			ends := map[*server.Session]time.Time{}
			f.Attached = func(s *server.Server, _ *server.Session, _ bool) { state = s }
			f.SessionEnded = func(_ *server.Server, se *server.Session) { delete(ends, se) }
			f.SessionExpiry = func(c *server.Conn, seconds uint32) uint32 {
				if state == nil { // the server is being restored
					return seconds
				}
				if left := ends[c.Session].Sub(state.Now); left > 0 {
					return min(seconds, uint32(left/state.Config.Second)+1)
				}
				if seconds != server.NeverExpires {
					ends[c.Session] = state.IntervalEnd(seconds)
				}
				return seconds
			}
		},
	},
	{
		Name: "messages-extend-session", Shows: Run,
		About:  "Each message for an offline client restarts its Session Expiry Interval.",
		Breaks: []string{"v5/MQTT-4.1.0-2"},
		apply: func(f *faults) {
			f.matched = func(s *server.Server, _ *server.Message, found map[*server.Session]*server.Match) {
				for se := range found {
					if se.Conn == nil && se.Expiry != server.NeverExpires {
						s.Timers.Set(server.TimerKey{Kind: server.ExpiryTimer, ID: se.ID}, s.IntervalEnd(se.Expiry))
					}
				}
			}
		},
	},
}
