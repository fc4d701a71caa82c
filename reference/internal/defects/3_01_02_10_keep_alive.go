package defects

import (
	"math"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// keepAliveDefects break section 3.1.2.10, Keep Alive.
var keepAliveDefects = []Defect{
	{
		Name: "keep-alive-ignored", Shows: Run,
		About:  "A silent client stays connected.",
		Breaks: []string{"v311/MQTT-3.1.2-24", "v5/MQTT-3.1.2-22", "v5/MQTT-3.2.2-22"},
		apply:  func(f *faults) { f.Silence = func(uint16, float64) float64 { return 0 } },
	},
	{
		Name: "keep-alive-half", Shows: Run,
		About:  "A client is disconnected after half its Keep Alive.",
		Breaks: []string{"v5/MQTT-3.1.2-22", "v311/MQTT-3.1.2-24"},
		apply: func(f *faults) {
			f.Silence = func(keepAlive uint16, _ float64) float64 { return 0.5 * float64(keepAlive) }
		},
	},
	{
		Name: "keep-alive-zero-counted", Shows: Run,
		About:  "A client with Keep Alive 0 is disconnected after one and a half seconds of silence.",
		Breaks: []string{"v5/3.1.2.10-keep-alive-zero"},
		apply: func(f *faults) {
			f.Silence = func(keepAlive uint16, _ float64) float64 { return 1.5 * float64(max(keepAlive, 1)) }
		},
	},
	{
		Name: "ping-without-keep-alive-unanswered", Shows: Run,
		About:  "PINGREQ is not answered if the Keep Alive is 0.",
		Breaks: []string{"v311/3.1.2.10-ping-any-time", "v5/3.1.2.10-ping-any-time"},
		apply: func(f *faults) {
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if p.Type() == packet.PINGREQ && c.KeepAlive == 0 {
					return nil
				}
				return p
			}
		},
	},
	{
		Name: "only-pings-keep-alive", Shows: Run,
		About:  "Only PINGREQ restarts the Keep Alive timer.",
		Breaks: []string{"v5/3.1.2.10-other-packets-count", "v311/MQTT-3.1.2-24"},
		apply:  keepAliveIgnores(func(first byte) bool { return packet.Type(first>>4) != packet.PINGREQ }),
	},
	{
		Name: "pieces-keep-alive", Shows: Warn,
		About:  "Every byte restarts the Keep Alive timer, even that of an incomplete packet.",
		Breaks: []string{"v311/MQTT-3.1.2-24", "v5/MQTT-3.1.2-22"},
		apply: func(f *faults) {
			f.bytesKeepAlive = func(s *server.Server, c *server.Conn) { s.Touch(c) }
		},
	},
	{
		Name: "keep-alive-ignores-qos0", Shows: Run,
		About:  "A PUBLISH at QoS 0 does not restart the Keep Alive.",
		Breaks: []string{"v5/3.1.2.10-other-packets-count", "v311/MQTT-3.1.2-24"},
		apply:  keepAliveIgnores(func(first byte) bool { return packet.Type(first>>4) == packet.PUBLISH && first&6 == 0 }),
	},
	{
		Name: "keep-alive-factor-1", Shows: Warn,
		About:  "A client is disconnected after its Keep Alive, not after one and a half times that.",
		Breaks: []string{"v311/MQTT-3.1.2-24", "v5/MQTT-3.1.2-22"},
		apply: func(f *faults) {
			f.Silence = func(keepAlive uint16, _ float64) float64 { return float64(keepAlive) }
		},
	},
	{
		Name: "keep-alive-overflows", Shows: Warn,
		About:  "One and a half times the Keep Alive is held in 16 bits, so that 43,692 s become 2 s.",
		Breaks: []string{"v311/MQTT-3.1.2-24", "v5/MQTT-3.1.2-22"},
		apply: func(f *faults) {
			f.Silence = func(keepAlive uint16, _ float64) float64 { return math.Mod(1.5*float64(keepAlive), 1<<16) }
		},
	},
	{
		Name: "keep-alive-late", Shows: Rare,
		About:  "A silent client is disconnected four seconds late, which a run only observes.",
		Breaks: []string{"v311/MQTT-3.1.2-24", "v5/MQTT-3.1.2-22"},
		apply: func(f *faults) {
			f.Silence = func(_ uint16, seconds float64) float64 {
				if seconds == 0 {
					return 0
				}
				return seconds + 4
			}
		},
	},
	{
		Name: "longest-keep-alive-ends-resumed", Shows: Run,
		About:  "With a Keep Alive of 65535, the connection of a resumed Session is closed at its first PINGREQ.",
		Breaks: []string{"v311/MQTT-4.1.0-2", "v5/MQTT-4.1.0-1"},
		apply: func(f *faults) {
			resumed := map[*server.Session]bool{}
			f.Attached = func(_ *server.Server, se *server.Session, again bool) { resumed[se] = again }
			f.SessionEnded = func(_ *server.Server, se *server.Session) { delete(resumed, se) }
			closesOn(func(s *server.Server, c *server.Conn, p packet.Packet) bool {
				return p.Type() == packet.PINGREQ && resumed[c.Session] && c.KeepAlive >= s.Seconds(1.5*math.MaxUint16)
			})(f)
		},
	},
}

// keepAliveIgnores makes a defect of not restarting the Keep Alive at some packets, by their first byte.
func keepAliveIgnores(ignored func(first byte) bool) func(*faults) {
	return func(f *faults) {
		f.skipsKeepAlive = func(s *server.Server, c *server.Conn, first byte, body []byte) bool {
			keepAlive := c.KeepAlive
			if keepAlive == 0 || !ignored(first) {
				return false
			}
			c.KeepAlive = 0 // the timer runs on, and is not restarted
			s.Process(c, first, body)
			c.KeepAlive = keepAlive
			return true
		}
	}
}
