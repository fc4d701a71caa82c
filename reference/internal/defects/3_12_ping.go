package defects

import (
	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// pingDefects break sections 3.12 and 3.13, PINGREQ and PINGRESP.
var pingDefects = []Defect{
	{
		Name: "pings-answered-once", Shows: Run,
		About: "A PINGREQ right after another gets no PINGRESP, unless the Keep Alive is short.",
		Breaks: []string{
			"v311/MQTT-3.12.4-1", "v311/3.1.2.10-ping-any-time", "v5/MQTT-3.12.4-1", "v5/3.1.2.10-ping-any-time",
		},
		apply: func(f *faults) {
			pinged := map[*server.Conn]bool{}
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				again := pinged[c]
				pinged[c] = p.Type() == packet.PINGREQ
				if again && pinged[c] && c.KeepAlive > s.Seconds(10) {
					return nil
				}
				return p
			}
		},
	},
	{
		Name: "early-ping-unanswered", Shows: Run,
		About: "A PINGREQ right after CONNECT gets no PINGRESP, unless the Keep Alive is short.",
		Breaks: []string{
			"v311/MQTT-3.12.4-1", "v311/3.1.2.10-ping-any-time", "v5/MQTT-3.12.4-1", "v5/3.1.2.10-ping-any-time",
		},
		apply: func(f *faults) {
			seen := map[*server.Conn]bool{}
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				first := !seen[c]
				seen[c] = true
				if first && c.KeepAlive > s.Seconds(10) && p.Type() == packet.PINGREQ {
					return nil
				}
				return p
			}
		},
	},
	{
		Name: "pingresp-body", Shows: Run,
		About:  "PINGRESP has a body.",
		Breaks: []string{"v311/3.13-pingresp-format", "v5/3.13.1-pingresp-format"},
		apply:  changesBytes(packet.PINGRESP, func(b []byte) []byte { return []byte{b[0], 1, 0} }),
	},
	{
		Name: "pingreq-body-accepted", Shows: Warn,
		About:  "A PINGREQ with a body is answered.",
		Breaks: []string{"v311/3.12-pingreq-length", "v5/3.12.1-pingreq-with-body"},
		apply:  tolerate(packet.RulePingBody),
	},
	{
		Name: "large-suback-stops-reading", Shows: Run,
		About:  "After a SUBACK was too large for a client, the server reads nothing more from it.",
		Breaks: []string{"v5/MQTT-3.12.4-1"},
		apply: func(f *faults) {
			var asking *server.Conn
			deaf := map[*server.Conn]bool{}
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				asking = c
				if deaf[c] {
					return nil
				}
				return p
			}
			f.CountedSize = func(p packet.Packet, size int) int {
				if _, ok := p.(*packet.Suback); ok && asking != nil && size > int(asking.MaxPacket) {
					deaf[asking] = true
				}
				return size
			}
		},
	},
}
