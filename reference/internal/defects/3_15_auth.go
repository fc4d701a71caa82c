package defects

import (
	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// authDefects break section 3.15, AUTH.
var authDefects = []Defect{
	{
		Name: "auth-refused-is-continued", Shows: Warn,
		About:  "AUTH with the code 0x8C continues the authentication.",
		Breaks: []string{"v5/MQTT-3.15.2-1"},
		apply:  readsCode(0, 0x8c, packet.ContinueAuthentication, packet.AUTH),
	},
	{
		Name: "auth-twice-found-by-value", Shows: Warn,
		About: "A duplicate property in AUTH is detected only if its first value is not empty.",
		Breaks: []string{
			"v5/3.15.2.2.2-auth-authentication-method-twice", "v5/3.15.2.2.3-auth-authentication-data-twice",
			"v5/3.15.2.2.4-auth-reason-string-twice",
		},
		apply: readsAuth(func(properties []byte) []byte {
			if len(properties) > 3 && properties[1] == 0 && properties[2] == 0 {
				return properties[3:]
			}
			return properties
		}),
	},
	{
		Name: "auth-code-reauthenticate", Shows: Hook,
		About:  "The server continues a re-authentication with the code 0x19 instead of 0x18.",
		Breaks: []string{"v5/MQTT-3.15.2-1"},
		apply: func(f *faults) {
			f.challengeCode = func(c *server.Conn) packet.ReasonCode {
				if c.State == server.Established {
					return packet.ReAuthenticate
				}
				return packet.ContinueAuthentication
			}
		},
	},
	{
		Name: "auth-flags-ignored", Shows: Hook,
		About:  "The flag bits of AUTH are not checked.",
		Breaks: []string{"v5/MQTT-3.15.1-1"},
		apply:  tolerate(packet.RuleAuthFlags),
	},
	{
		Name: "auth-with-flags-skipped", Shows: Run,
		About:  "AUTH with flag bits is skipped.",
		Breaks: []string{"v5/MQTT-3.15.1-1"},
		apply: func(f *faults) {
			f.Frame = func(_ *server.Server, _ *server.Conn, first byte, _ []byte) bool {
				return packet.Type(first>>4) == packet.AUTH && first&15 != 0
			}
		},
	},
	{
		Name: "auth-code-undefined-accepted", Shows: Warn,
		About:  "AUTH with an undefined code continues the authentication.",
		Breaks: []string{"v5/MQTT-3.15.2-1"},
		apply: func(f *faults) {
			f.Tolerated[packet.RuleAuthCode] = true
			continuesWith(func(code packet.ReasonCode) bool {
				return code != packet.Success && code != packet.ReAuthenticate
			})(f)
		},
	},
	{
		Name: "auth-success-accepted", Shows: Warn,
		About:  "AUTH 0x00 from a client continues the authentication.",
		Breaks: []string{"v5/3.15.2.1-auth-success-from-client"},
		apply: func(f *faults) {
			f.Tolerated[packet.RuleAuthCodeFromClient] = true
			continuesWith(func(code packet.ReasonCode) bool { return code == packet.Success })(f)
		},
	},
	{
		Name: "auth-empty-ignored", Shows: Warn,
		About:  "AUTH of Remaining Length 0 is ignored.",
		Breaks: []string{"v5/3.15.2.1-short-form"},
		apply: func(f *faults) {
			f.Tolerated[packet.RuleAuthCodeFromClient] = true
			f.Tolerated[packet.RuleAuthMethod] = true
			ignores(func(_ *server.Conn, p *packet.Auth) bool {
				return p.Code == packet.Success && p.Properties.AuthenticationMethod == nil
			})(f)
		},
	},
	{
		Name: "auth-method-optional", Shows: Warn,
		About:  "An AUTH without an Authentication Method is accepted.",
		Breaks: []string{"v5/3.15.2.2.2-auth-method-missing"},
		apply: func(f *faults) {
			f.Tolerated[packet.RuleAuthMethod] = true
			f.AcceptsOtherMethod = func(c *server.Conn, p *packet.Auth) bool {
				return c.Method != "" && p.Properties.AuthenticationMethod == nil
			}
		},
	},
	{
		Name: "auth-method-twice-accepted", Shows: Warn,
		About:  "An AUTH with two Authentication Methods is accepted.",
		Breaks: []string{"v5/3.15.2.2.2-auth-authentication-method-twice"},
		apply:  tolerate(packet.RuleAuthAuthenticationMethodTwice),
	},
	{
		Name: "auth-data-twice-accepted", Shows: Warn,
		About:  "An AUTH with Authentication Data twice is accepted.",
		Breaks: []string{"v5/3.15.2.2.3-auth-authentication-data-twice"},
		apply:  tolerate(packet.RuleAuthAuthenticationDataTwice),
	},
	{
		Name: "auth-reason-twice-accepted", Shows: Warn,
		About:  "An AUTH with two Reason Strings is accepted.",
		Breaks: []string{"v5/3.15.2.2.4-auth-reason-string-twice"},
		apply:  tolerate(packet.RuleAuthReasonStringTwice),
	},
	{
		Name: "auth-method-twice", Shows: Hook,
		About:  "AUTH has the Authentication Method twice.",
		Breaks: []string{"v5/3.15.2.2.2-auth-authentication-method-twice"},
		apply: addsToAuth(func(c *server.Conn, _ *packet.Auth, b []byte) []byte {
			return withProperty(b, 1, append([]byte{0x15, 0, byte(len(c.Method))}, c.Method...))
		}),
	},
	{
		Name: "auth-data-twice", Shows: Hook,
		About:  "AUTH has the Authentication Data twice.",
		Breaks: []string{"v5/3.15.2.2.3-auth-authentication-data-twice"},
		apply: addsToAuth(func(_ *server.Conn, p *packet.Auth, b []byte) []byte {
			if p.Properties.AuthenticationData == nil {
				return b
			}
			return withProperty(b, 1, []byte{0x16, 0, 1, 'x'})
		}),
	},
	{
		Name: "auth-reason-twice", Shows: Hook,
		About:  "AUTH has a second Reason String if it fits the client's Maximum Packet Size.",
		Breaks: []string{"v5/3.15.2.2.4-auth-reason-string-twice"},
		apply: addsToAuth(func(c *server.Conn, p *packet.Auth, b []byte) []byte {
			if p.Properties.ReasonString == nil || c.MaxPacket > 0 {
				return b
			}
			return withProperty(b, 1, []byte{0x1f, 0, 2, 'n', 'o'})
		}),
	},
	{
		Name: "auth-reason-too-large", Shows: Hook,
		About:  "AUTH has a Reason String even if that exceeds the client's Maximum Packet Size.",
		Breaks: []string{"v5/MQTT-3.15.2-2"},
		apply: func(f *faults) {
			f.KeepsReasonString = func(kind packet.Type) bool { return kind == packet.AUTH }
			f.SendsOversized = func(p packet.Packet) bool { return p.Type() == packet.AUTH }
		},
	},
	{
		Name: "auth-user-property-too-large", Shows: Hook,
		About:  "AUTH has a User Property even if that exceeds the client's Maximum Packet Size.",
		Breaks: []string{"v5/MQTT-3.15.2-3"},
		apply: func(f *faults) {
			f.KeepsUserProperties = func(kind packet.Type) bool { return kind == packet.AUTH }
			f.SendsOversized = func(p packet.Packet) bool { return p.Type() == packet.AUTH }
		},
	},
}

// addsToAuth makes a defect of changing the bytes of AUTH packets.
func addsToAuth(change func(c *server.Conn, p *packet.Auth, b []byte) []byte) func(*faults) {
	return func(f *faults) {
		f.Encoded = func(c *server.Conn, p packet.Packet, b []byte) []byte {
			if auth, ok := p.(*packet.Auth); ok {
				return change(c, auth, b)
			}
			return b
		}
	}
}
