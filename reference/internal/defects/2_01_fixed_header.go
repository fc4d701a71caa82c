package defects

import (
	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// fixedHeaderDefects break section 2.1, the Fixed Header (2.2 in MQTT 3.1.1).
var fixedHeaderDefects = []Defect{
	{
		Name: "flags-ignored", Shows: Run,
		About:  "Invalid flag bits in packets without a defect of their own are not checked.",
		Breaks: []string{"v311/MQTT-2.2.2-2", "v5/MQTT-2.1.3-1"},
		apply:  tolerate(packet.RuleOtherFlags),
	},
	{
		Name: "server-packets-ignored", Shows: Warn,
		About: "Packets that only a server sends are ignored.",
		Breaks: []string{
			"v311/2.2.1-server-only-types", "v5/2.1.2-connack-from-client", "v5/2.1.2-suback-from-client",
			"v5/2.1.2-unsuback-from-client", "v5/2.1.2-pingresp-from-client",
		},
		apply: func(f *faults) {
			f.Tolerated[packet.RuleServerOnly] = true
			f.Incoming = func(_ *server.Server, _ *server.Conn, p packet.Packet) packet.Packet {
				switch p.Type() {
				case packet.CONNACK, packet.SUBACK, packet.UNSUBACK, packet.PINGRESP:
					return nil
				}
				return p
			}
		},
	},
	{
		Name: "reserved-type-ignored", Shows: Run,
		About:  "Packet type 0 is ignored.",
		Breaks: []string{"v311/2.2.1-reserved-types", "v5/2.1.2-packet-type-0"},
		apply:  tolerate(packet.RuleReservedType),
	},
	{
		Name: "flag-bit-0-unread", Shows: Run,
		About:  "Flag bit 0 of the fixed header is checked only in PUBLISH.",
		Breaks: flagStatements,
		apply:  withoutFlags(1),
	},
	{
		Name: "flag-bit-2-unread", Shows: Run,
		About:  "Flag bit 2 of the fixed header is checked only in PUBLISH.",
		Breaks: flagStatements,
		apply:  withoutFlags(4),
	},
	{
		Name: "pingresp-flags", Shows: Run,
		About:  "PINGRESP has the flags 0001.",
		Breaks: []string{"v311/MQTT-2.2.2-1", "v5/MQTT-2.1.3-1"},
		apply:  changesBytes(packet.PINGRESP, func(b []byte) []byte { return append([]byte{b[0] | 1}, b[1:]...) }),
	},
	{
		Name: "pingreq-from-server", Shows: Run,
		About:  "The server sends a PINGREQ after each PUBREC.",
		Breaks: []string{"v311/2.2.1-client-only-types", "v5/2.1.2-client-only-types-from-server"},
		apply: changesBytes(packet.PUBREC, func(b []byte) []byte {
			return append(b[:len(b):len(b)], byte(packet.PINGREQ)<<4, 0)
		}),
	},
	{
		Name: "reserved-type-sent", Shows: Run,
		About:  "A packet of type 0 is sent.",
		Breaks: []string{"v311/2.2.1-reserved-types", "v5/2.1.2-packet-type-0"},
		apply:  afterMessage(func(*server.Conn) []byte { return []byte{0, 0} }),
	},
	{
		Name: "auth-cut-ignored", Shows: Warn,
		About:  "An AUTH with truncated properties is ignored.",
		Breaks: []string{"v5/2.1.4-packet-shorter-than-fields"},
		apply: func(f *faults) {
			f.Frame = func(_ *server.Server, _ *server.Conn, first byte, body []byte) bool {
				return packet.Type(first>>4) == packet.AUTH && len(body) > 1 && int(body[1]) > len(body)-2
			}
		},
	},
	{
		Name: "long-payload-cut", Shows: Run,
		About:  "In MQTT 3.1.1 a payload is truncated to 16383 bytes.",
		Breaks: []string{"v311/2.2.3-remaining-length-large"},
		apply: func(f *faults) {
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if m, ok := p.(*packet.Publish); ok && !c.IsV5() && len(m.Payload) > 16383 {
					m.Payload = m.Payload[:16383]
				}
				return p
			}
		},
	},
	{
		Name: "short-payload-cut", Shows: Run,
		About:  "A payload of 64 to 255 bytes from an MQTT 3.1.1 publisher is truncated.",
		Breaks: []string{"v311/2.2.3-remaining-length-large"},
		apply: func(f *faults) {
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if m, ok := p.(*packet.Publish); ok && !c.IsV5() && len(m.Payload) > 63 && len(m.Payload) < 256 {
					m.Payload = m.Payload[:63]
				}
				return p
			}
		},
	},
	{
		Name: "overlong-publish-ignored", Shows: Run,
		About:  "A PUBLISH whose Remaining Length has five bytes is ignored.",
		Breaks: []string{"v311/2.2.3-remaining-length-max", "v5/1.5.5-vbi-max-four-bytes"},
		apply: func(f *faults) {
			f.SurvivesError = func(c *server.Conn, _ packet.ReasonCode) bool {
				return len(c.Buf) > 5 && c.Buf[0] == 0x30 && min(c.Buf[1], c.Buf[2], c.Buf[3], c.Buf[4]) >= 0x80
			}
		},
	},
	{
		Name: "ack-flags-copied", Shows: Run,
		About:  "SUBACK and PUBACK copy the flag bits of the packet that they answer.",
		Breaks: []string{"v311/MQTT-2.2.2-1", "v5/MQTT-2.1.3-1"},
		apply: func(f *faults) {
			f.Encoded = func(_ *server.Conn, p packet.Packet, b []byte) []byte {
				if p.Type() == packet.SUBACK || p.Type() == packet.PUBACK {
					return append([]byte{b[0] | 2}, b[1:]...)
				}
				return b
			}
		},
	},
	{
		Name: "surplus-bytes-accepted", Shows: Warn,
		About:  "Extra bytes after the last field of an acknowledgement are ignored.",
		Breaks: []string{"v5/2.1.4-surplus-bytes"},
		apply:  tolerate(packet.RuleSurplusAck),
	},
}

// flagStatements are the statements on reserved flag bits.
var flagStatements = []string{"v311/MQTT-2.2.2-2", "v5/MQTT-2.1.3-1", "v311/MQTT-3.6.1-1", "v5/MQTT-3.6.1-1",
	"v311/MQTT-3.8.1-1", "v5/MQTT-3.8.1-1",
	"v311/MQTT-3.10.1-1", "v5/MQTT-3.10.1-1", "v311/MQTT-3.14.1-1", "v5/MQTT-3.14.1-1", "v5/MQTT-3.15.1-1"}

// withoutFlags makes a defect of taking packets without some flag bits that are to be 0.
func withoutFlags(bits byte) func(*faults) {
	return func(f *faults) {
		f.Frame = func(s *server.Server, c *server.Conn, first byte, body []byte) bool {
			if packet.Type(first>>4) == packet.PUBLISH || first&bits == 0 {
				return false
			}
			s.Process(c, first&^bits, body)
			return true
		}
	}
}
