package defects

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// connackDefects break section 3.2, CONNACK.
var connackDefects = []Defect{
	{
		Name: "refusal-with-session-present", Shows: Run,
		About:  "A CONNACK that refuses the client has Session Present 1.",
		Breaks: []string{"v311/MQTT-3.2.2-4", "v5/MQTT-3.2.2-6"},
		apply:  func(f *faults) { f.presentOnRefusal = true },
	},
	{
		Name: "refusal-code-9", Shows: Run,
		About:  "A CONNECT is refused with the reserved code 9.",
		Breaks: []string{"v311/MQTT-3.2.2-6", "v311/MQTT-3.1.3-8", "v311/MQTT-3.1.3-9", "v311/3.2.2.3-code-4"},
		apply: func(f *faults) {
			f.refusalCode = func(c *server.Conn, code packet.ReasonCode) packet.ReasonCode {
				if c.IsV5() || code == 1 {
					return code
				}
				return 9
			}
		},
	},
	{
		Name: "refusal-stays-open", Shows: Run,
		About: "The server keeps serving a connection after CONNACK has refused it.",
		Breaks: []string{
			"v311/MQTT-3.2.2-5", "v311/3.1.4-checks-fail-close", "v311/MQTT-3.1.4-5", "v311/MQTT-3.1.3-8",
			"v311/MQTT-3.1.2-2", "v311/MQTT-3.1.3-9", "v5/MQTT-3.1.2-2", "v5/MQTT-3.1.4-6", "v5/MQTT-3.1.4-2",
			"v5/MQTT-3.2.2-7", "v5/MQTT-4.12.0-1", "v5/MQTT-4.12.0-4", "v5/MQTT-3.1.3-8", "v5/MQTT-3.2.0-1",
		},
		apply: func(f *faults) { f.AfterRefusal = func(s *server.Server, c *server.Conn) { adopt(s, c) } },
	},
	{
		Name: "session-present-never", Shows: Run,
		About:  "Session Present is 0 for a Session that is resumed.",
		Breaks: []string{"v311/MQTT-3.2.2-2", "v5/MQTT-3.2.2-3"},
		apply:  func(f *faults) { f.SessionPresent = func(_, _ bool) bool { return false } },
	},
	{
		Name: "session-present-always", Shows: Run,
		About:  "Session Present is 1 for every client.",
		Breaks: []string{"v311/MQTT-3.2.2-1", "v311/MQTT-3.2.2-3", "v5/MQTT-3.2.2-2", "v5/MQTT-3.2.2-3"},
		apply:  func(f *faults) { f.SessionPresent = func(_, _ bool) bool { return true } },
	},
	{
		Name: "session-present-persistent", Shows: Run,
		About:  "Session Present is 1 for every client that asks for a stored Session.",
		Breaks: []string{"v311/MQTT-3.2.2-3", "v5/MQTT-3.2.2-3"},
		apply:  func(f *faults) { f.SessionPresent = func(clean, resumed bool) bool { return resumed || !clean } },
	},
	{
		Name: "messages-before-connack", Shows: Run,
		About:  "Queued messages are sent before CONNACK.",
		Breaks: []string{"v311/MQTT-3.2.0-1", "v5/MQTT-3.2.0-1"},
		apply: func(f *faults) {
			f.Accepted = func(sent []server.Output, connack int) {
				copy(sent, slices.Concat(sent[connack:], sent[:connack]))
			}
		},
	},
	{
		Name: "refused-left-open", Shows: Run,
		About: "After a refusing CONNACK the connection stays open, although nothing is read from it.",
		Breaks: []string{
			"v311/MQTT-3.2.2-5", "v311/3.1.4-checks-fail-close", "v311/MQTT-3.1.2-2", "v311/MQTT-3.1.3-8",
			"v311/MQTT-3.1.3-9", "v5/MQTT-3.1.2-2", "v5/MQTT-3.1.4-2", "v5/MQTT-3.2.2-7", "v5/MQTT-4.12.0-1",
			"v5/MQTT-4.12.0-4", "v5/MQTT-3.1.3-8",
		},
		apply: func(f *faults) {
			f.AfterRefusal = func(s *server.Server, c *server.Conn) {
				c.State = server.Refused
				s.Timers.Stop(server.TimerKey{Kind: server.ConnectTimer, Conn: c.ID})
			}
		},
	},
	{
		Name: "connack-at-the-end", Shows: Run,
		About:  "DISCONNECT is answered with a second CONNACK.",
		Breaks: []string{"v5/MQTT-3.2.0-2", "v311/3.2-connack-once", "v5/4.12-client-may-leave", "v5/MQTT-4.12.0-5"},
		apply: func(f *faults) {
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if _, ok := p.(*packet.Disconnect); ok {
					s.Send(c, &packet.Connack{})
				}
				return p
			}
		},
	},
	{
		Name: "connack-long", Shows: Run,
		About:  "A CONNACK with code 2 has a third byte in MQTT 3.1.1.",
		Breaks: []string{"v311/3.2.1-connack-length"},
		apply: changesBytes(packet.CONNACK, func(b []byte) []byte {
			if len(b) != 4 || b[3] != 2 {
				return b
			}
			return append([]byte{b[0], 3}, append(append([]byte{}, b[2:]...), 0)...)
		}),
	},
	{
		Name: "connack-bits", Shows: Run,
		About:  "A successful CONNACK has a reserved flag bit set.",
		Breaks: []string{"v311/3.2.2.1-reserved-bits", "v5/MQTT-3.2.2-1"},
		apply: changesBytes(packet.CONNACK, func(b []byte) []byte {
			c := append([]byte{}, b...)
			if i := 2; c[i+1] == 0 {
				c[i] |= 0x40
			}
			return c
		}),
	},
	{
		Name: "connack-code-unknown", Shows: Run,
		About:  "A malformed CONNECT is refused with the Reason Code for Session taken over.",
		Breaks: []string{"v5/MQTT-3.2.2-8"},
		apply: changesConnack(func(_ *server.Conn, p *packet.Connack, b []byte) []byte {
			if p.Code == packet.MalformedPacket {
				return coded(b, packet.SessionTakenOver)
			}
			return b
		}),
	},
	{
		Name: "refused-will-left-open", Shows: Run,
		About:  "A CONNECT with Will QoS 3 is refused, but the connection stays open.",
		Breaks: []string{"v5/MQTT-3.2.2-7", "v5/MQTT-3.1.4-1", "v311/MQTT-3.1.2-14", "v5/MQTT-4.13.2-1"},
		apply: func(f *faults) {
			f.SurvivesMalformedConnect = func(broken packet.Rule) bool { return broken == packet.RuleWillQoS3 }
		},
	},
	{
		Name: "bad-credentials-blame-id", Shows: Warn,
		About:  "A wrong password is refused with the code for an invalid Client Identifier.",
		Breaks: []string{"v311/3.2.2.3-code-4", "v5/3.2.2.2-connack-code-86"},
		apply: func(f *faults) {
			f.refusalCode = func(_ *server.Conn, code packet.ReasonCode) packet.ReasonCode {
				switch code {
				case server.BadCredentials.V311:
					return server.IdentifierRejected.V311
				case server.BadCredentials.V5:
					return server.IdentifierRejected.V5
				}
				return code
			}
		},
	},
	{
		Name: "session-present-for-known-id", Shows: Run,
		About:  "Session Present is 1 for a Client Identifier that was connected before, though its Session has ended.",
		Breaks: []string{"v311/MQTT-3.2.2-3", "v5/MQTT-3.2.2-3"},
		apply: func(f *faults) {
			seen, known := map[string]bool{}, false
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) {
				known = seen[se.ID]
				seen[se.ID] = true
			}
			f.SessionPresent = func(clean, resumed bool) bool { return resumed || known && !clean }
		},
	},
	{
		Name: "refusal-with-new-code", Shows: Run,
		About: "A CONNACK that refuses an MQTT 3.1.1 client has an MQTT 5.0 Reason Code.",
		Breaks: []string{
			"v311/MQTT-3.2.2-6", "v311/MQTT-3.1.3-8", "v311/MQTT-3.1.3-9", "v311/MQTT-3.1.2-2", "v311/3.2.2.3-code-4",
			"v5/MQTT-3.1.2-2",
		},
		apply: func(f *faults) {
			f.refusalCode = func(_ *server.Conn, code packet.ReasonCode) packet.ReasonCode {
				if code > 0 && code < 0x80 {
					return code + 0x83
				}
				return code
			}
		},
	},
	{
		Name: "reauthentication-by-connack", Shows: Hook,
		About:  "A re-authentication that fails is answered with CONNACK.",
		Breaks: []string{"v5/MQTT-3.2.0-2", "v5/MQTT-4.12.1-2"},
		apply: func(f *faults) {
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if d, ok := p.(*packet.Disconnect); ok && c.Method != "" && d.Code == packet.NotAuthorized {
					return []packet.Packet{&packet.Connack{Code: packet.NotAuthorized}}
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "connack-answered", Shows: Run,
		About:  "A CONNACK from a client is answered with CONNACK.",
		Breaks: []string{"v5/MQTT-3.2.0-2"},
		apply: func(f *faults) {
			f.Frame = func(s *server.Server, c *server.Conn, first byte, _ []byte) bool {
				if packet.Type(first>>4) == packet.CONNACK && c.State == server.Established {
					s.Send(c, &packet.Connack{})
				}
				return false
			}
		},
	},
	{
		Name: "early-ping-answered", Shows: Run,
		About:  "A PINGREQ before CONNECT is answered.",
		Breaks: []string{"v311/MQTT-3.2.0-1", "v5/MQTT-3.2.0-1", "v311/MQTT-3.1.0-1", "v5/MQTT-3.1.0-1"},
		apply: func(f *faults) {
			f.Frame = func(s *server.Server, c *server.Conn, first byte, _ []byte) bool {
				early := packet.Type(first>>4) == packet.PINGREQ && c.State == server.AwaitingConnect
				if early {
					s.Send(c, &packet.Pingresp{})
				}
				return early
			}
		},
	},
	{
		Name: "connack-race", Shows: Rare,
		About:  "For one in 10 resumed Sessions with queued messages, those are sent before CONNACK.",
		Breaks: []string{"v5/MQTT-3.2.0-1", "v311/MQTT-3.2.0-1"},
		apply: func(f *faults) {
			loses := everyNth(10)
			f.Accepted = func(sent []server.Output, connack int) {
				if len(sent) > connack && loses() {
					copy(sent, slices.Concat(sent[connack:], sent[:connack]))
				}
			}
		},
	},
}
