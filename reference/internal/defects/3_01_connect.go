package defects

import (
	"bytes"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// connectDefects break section 3.1, CONNECT, where no narrower file applies.
var connectDefects = []Defect{
	{
		Name: "before-connect-ignored", Shows: Warn,
		About:  "Packets before CONNECT are ignored.",
		Breaks: []string{"v311/MQTT-3.1.0-1", "v5/MQTT-3.1.0-1"},
		apply: func(f *faults) {
			f.ignoresBeforeConnect = func(_ *server.Server, c *server.Conn, first byte, _ []byte) bool {
				return c.State == server.AwaitingConnect && packet.Type(first>>4) != packet.CONNECT
			}
		},
	},
	{
		Name: "second-connect-accepted", Shows: Run,
		About:  "A second CONNECT is answered with CONNACK 0.",
		Breaks: []string{"v311/MQTT-3.1.0-2", "v5/MQTT-3.1.0-2", "v5/MQTT-3.2.0-2"},
		apply: func(f *faults) {
			f.servesSecondConnect = func(s *server.Server, c *server.Conn, first byte, body []byte) bool {
				if c.State == server.AwaitingConnect || packet.Type(first>>4) != packet.CONNECT {
					return false
				}
				d := packet.Decoder{Version: c.WireVersion(), From: packet.FromClient, Tolerate: s.Tolerate}
				if _, err := d.Decode(first, body); err != nil {
					return false
				}
				s.Send(c, &packet.Connack{})
				return true
			}
		},
	},
	{
		Name: "any-protocol-name", Shows: Run,
		About:  "The protocol name is not checked.",
		Breaks: []string{"v311/MQTT-3.1.2-1", "v5/MQTT-3.1.2-1"},
		apply:  tolerate(packet.RuleProtocolName),
	},
	{
		Name: "any-protocol-level", Shows: Run,
		About:  "The protocol level is not checked.",
		Breaks: []string{"v311/MQTT-3.1.2-2"},
		apply:  tolerate(packet.RuleProtocolLevel),
	},
	{
		Name: "connect-reserved-flag-ignored", Shows: Run,
		About:  "The reserved bit of the Connect Flags is not checked.",
		Breaks: []string{"v311/MQTT-3.1.2-3", "v5/MQTT-3.1.2-3"},
		apply:  tolerate(packet.RuleConnectReserved),
	},
	{
		Name: "password-without-user-name", Shows: Run,
		About:  "A password without a user name is accepted in MQTT 3.1.1.",
		Breaks: []string{"v311/MQTT-3.1.2-22"},
		apply:  tolerate(packet.RulePasswordAlone),
	},
	{
		Name: "surplus-user-name-accepted", Shows: Run,
		About:  "A User Name in the payload is ignored if the User Name Flag is 0.",
		Breaks: []string{"v311/MQTT-3.1.2-18", "v311/MQTT-3.1.2-11", "v5/MQTT-3.1.2-16"},
		apply:  tolerate(packet.RuleSurplusUsername),
	},
	{
		Name: "surplus-password-accepted", Shows: Run,
		About:  "A Password in the payload is ignored if the Password Flag is 0.",
		Breaks: []string{"v311/MQTT-3.1.2-20", "v5/MQTT-3.1.2-18"},
		apply:  tolerate(packet.RuleSurplusPassword),
	},
	{
		Name: "missing-user-name-accepted", Shows: Run,
		About:  "A CONNECT with the User Name Flag set but no User Name is accepted.",
		Breaks: []string{"v311/MQTT-3.1.2-19", "v5/MQTT-3.1.2-17"},
		apply:  tolerate(packet.RuleNoUsername),
	},
	{
		Name: "missing-password-accepted", Shows: Run,
		About:  "A CONNECT with the Password Flag set but no Password is accepted.",
		Breaks: []string{"v311/MQTT-3.1.2-21", "v5/MQTT-3.1.2-19", "v311/MQTT-3.1.4-1", "v5/MQTT-3.1.4-1"},
		apply:  tolerate(packet.RuleNoPassword),
	},
	{
		Name: "lone-password-refused", Shows: Warn,
		About:  "A password without a User Name is refused as malformed, as in MQTT 3.1.1.",
		Breaks: []string{"v5/3.1.2.9-password-without-user-name"},
		apply: func(f *faults) {
			f.Admission = refusing(func(_ *server.Server, _ *server.Conn, p *packet.Connect) (server.Refusal, bool) {
				return server.Refusal{V5: packet.MalformedPacket, Text: "the password has no User Name"},
					p.Password != nil && p.Username == nil
			})
		},
	},
	{
		Name: "crash-before-connect", Shows: Fuzz,
		About:  "The server crashes on a packet before CONNECT, because it looks up a Session that does not exist.",
		Breaks: []string{"v311/MQTT-3.1.0-1", "v5/MQTT-3.1.0-1"},
		apply: func(f *faults) {
			f.Frame = lookedAt(func(c *server.Conn, first byte, _ []byte) {
				if c.State == server.AwaitingConnect && packet.Type(first>>4) != packet.CONNECT {
					_ = c.Session.ID
				}
			})
		},
	},
	{
		Name: "low-levels-left-open", Shows: Run,
		About:  "A CONNECT of protocol level 0 to 2 gets CONNACK 0x01, and the connection stays open.",
		Breaks: []string{"v311/MQTT-3.1.2-2", "v5/MQTT-3.1.2-2"},
		apply: func(f *faults) {
			f.Frame = func(s *server.Server, c *server.Conn, first byte, body []byte) bool {
				rest, named := bytes.CutPrefix(body, []byte("\x00\x04MQTT"))
				if c.State != server.AwaitingConnect || first != 0x10 || !named || len(rest) == 0 || rest[0] > 2 {
					return false
				}
				s.Send(c, &packet.Connack{Code: 1})
				c.State = server.Refused
				s.Timers.Stop(server.TimerKey{Kind: server.ConnectTimer, Conn: c.ID})
				return true
			}
		},
	},
}
