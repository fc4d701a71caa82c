package defects

import (
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// authenticationDefects break section 4.12, Enhanced authentication.
var authenticationDefects = []Defect{
	{
		Name: "unknown-method-accepted", Shows: Run,
		About:  "A client that names an unknown Authentication Method is accepted without authentication.",
		Breaks: []string{"v5/MQTT-4.12.0-1"},
		apply:  func(f *faults) { f.AcceptsUnknownMethod = true },
	},
	{
		Name: "unknown-method-stays-open", Shows: Run,
		About:  "The connection stays open when CONNACK has refused the Authentication Method.",
		Breaks: []string{"v5/MQTT-4.12.0-1", "v5/MQTT-3.2.2-7"},
		apply: func(f *faults) {
			f.AfterRefusal = closesUnless(func(c *server.Conn) bool {
				return c.State == server.AwaitingConnect && c.Method != ""
			})
		},
	},
	{
		Name: "unknown-method-busy", Shows: Warn,
		About:  "An unknown Authentication Method is refused with the code Server busy.",
		Breaks: []string{"v5/MQTT-4.12.0-1"},
		apply: func(f *faults) {
			f.refusalCode = func(_ *server.Conn, code packet.ReasonCode) packet.ReasonCode {
				if code == packet.BadAuthenticationMethod {
					return packet.ServerBusy
				}
				return code
			}
		},
	},
	{
		Name: "auth-code-zero", Shows: Hook,
		About:  "The server continues an authentication with the code 0x00 instead of 0x18.",
		Breaks: []string{"v5/MQTT-4.12.0-2"},
		apply: func(f *faults) {
			f.challengeCode = func(c *server.Conn) packet.ReasonCode {
				if c.State == server.Authenticating {
					return packet.Success
				}
				return packet.ContinueAuthentication
			}
		},
	},
	{
		Name: "auth-failure-accepted", Shows: Hook,
		About:  "A client that fails enhanced authentication is accepted.",
		Breaks: []string{"v5/MQTT-4.12.0-4"},
		apply: func(f *faults) {
			f.AcceptsFailedAuth = func(c *server.Conn) bool { return c.State == server.Authenticating }
		},
	},
	{
		Name: "auth-refusal-stays-open", Shows: Hook,
		About:  "The connection stays open when CONNACK has rejected the authentication.",
		Breaks: []string{"v5/MQTT-4.12.0-4"},
		apply: func(f *faults) {
			failed := map[*server.Conn]bool{}
			f.refusalCode = func(c *server.Conn, code packet.ReasonCode) packet.ReasonCode {
				failed[c] = c.State == server.Authenticating && code == packet.NotAuthorized
				return code
			}
			f.AfterRefusal = closesUnless(func(c *server.Conn) bool { return failed[c] })
		},
	},
	{
		Name: "connack-without-method", Shows: Hook,
		About:  "CONNACK does not name the Authentication Method.",
		Breaks: []string{"v5/MQTT-4.12.0-5"},
		apply:  func(f *faults) { f.connackMethod = func(ps *packet.Properties) { ps.AuthenticationMethod = nil } },
	},
	{
		Name: "auth-method-lower-case", Shows: Hook,
		About:  "AUTH has the name of the Authentication Method in lower case.",
		Breaks: []string{"v5/MQTT-4.12.0-5"},
		apply: func(f *faults) {
			f.authMethod = func(method *string) *string {
				lower := strings.ToLower(*method)
				return &lower
			}
		},
	},
	{
		Name: "auth-other-method-accepted", Shows: Warn,
		About:  "An AUTH before CONNACK is accepted with any Authentication Method.",
		Breaks: []string{"v5/MQTT-4.12.0-5"},
		apply: func(f *faults) {
			f.AcceptsOtherMethod = func(c *server.Conn, p *packet.Auth) bool {
				return c.State == server.Authenticating && p.Properties.AuthenticationMethod != nil
			}
		},
	},
	{
		Name: "method-sent-unasked", Shows: Run,
		About:  "CONNACK names an Authentication Method that the client did not ask for.",
		Breaks: []string{"v5/MQTT-4.12.0-6"},
		apply: func(f *faults) {
			f.Announced = func(ps *packet.Properties) {
				if ps.AuthenticationMethod == nil {
					name := server.ChallengeMethod
					ps.AuthenticationMethod = &name
				}
			}
		},
	},
	{
		Name: "auth-sent-unasked", Shows: Hook,
		About:  "A server that supports enhanced authentication sends AUTH to a client that named no method.",
		Breaks: []string{"v5/MQTT-4.12.0-6"},
		apply: func(f *faults) {
			f.Outgoing = func(s *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				ack, ok := p.(*packet.Connack)
				if !ok || ack.Code != packet.Success && ack.Code != packet.NotAuthorized || !c.IsV5() || c.Method != "" ||
					s.Policy.AuthSecret == "" {
					return []packet.Packet{p}
				}
				name := server.ChallengeMethod
				return []packet.Packet{
					&packet.Auth{
						Code: packet.ContinueAuthentication, Properties: packet.Properties{AuthenticationMethod: &name},
					}, p,
				}
			}
		},
	},
	{
		Name: "auth-unasked-ignored", Shows: Warn,
		About:  "AUTH from a client that named no Authentication Method is ignored.",
		Breaks: []string{"v5/MQTT-4.12.0-7"},
		apply:  ignores(func(c *server.Conn, p *packet.Auth) bool { return c.Method == "" }),
	},
	{
		Name: "auth-left-unheard", Shows: Warn,
		About:  "DISCONNECT during the authentication is ignored.",
		Breaks: []string{"v5/4.12-client-may-leave"},
		apply:  func(f *faults) { f.IgnoresDisconnectInAuth = true },
	},
	{
		Name: "reauth-unanswered", Shows: Hook,
		About:  "AUTH 0x19 is not answered.",
		Breaks: []string{"v5/4.12.1-reauthentication"},
		apply: ignores(func(c *server.Conn, p *packet.Auth) bool {
			return c.State == server.Established && c.Method != "" && p.Code == packet.ReAuthenticate
		}),
	},
	{
		Name: "reauth-blocks-traffic", Shows: Hook,
		About:  "Other packets are dropped during a re-authentication.",
		Breaks: []string{"v5/4.12.1-traffic-goes-on"},
		apply: func(f *faults) {
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if c.State == server.Established && c.Exchange != nil && p.Type() != packet.AUTH {
					return nil
				}
				return p
			}
		},
	},
	{
		Name: "reauth-failure-survived", Shows: Hook,
		About:  "A re-authentication that fails leaves the connection open.",
		Breaks: []string{"v5/MQTT-4.12.1-2"},
		apply:  func(f *faults) { f.SurvivesFailedReauth = true },
	},
	{
		Name: "reauth-other-method-accepted", Shows: Warn,
		About:  "A re-authentication is accepted with any Authentication Method.",
		Breaks: []string{"v5/MQTT-4.12.1-1"},
		apply: func(f *faults) {
			f.AcceptsOtherMethod = func(c *server.Conn, p *packet.Auth) bool {
				return c.State == server.Established && c.Method != ""
			}
		},
	},
	{
		Name: "reauth-early", Shows: Warn,
		About:  "AUTH 0x19 before CONNACK continues the authentication.",
		Breaks: []string{"v5/4.12.1-reauthentication-before-connack"},
		apply:  continuesWith(func(code packet.ReasonCode) bool { return code == packet.ReAuthenticate }),
	},
	{
		Name: "auth-unasked-answered", Shows: Run,
		About:  "AUTH from a client that named no method is answered with AUTH.",
		Breaks: []string{"v5/MQTT-4.12.0-6", "v5/MQTT-4.12.0-7"},
		apply: func(f *faults) {
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if p.Type() != packet.AUTH || c.Method != "" {
					return p
				}
				s.Send(c, &packet.Auth{})
				return nil
			}
		},
	},
}

// closesUnless makes the end of a refused connection a matter of a condition.
func closesUnless(open func(c *server.Conn) bool) func(*server.Server, *server.Conn) {
	return func(s *server.Server, c *server.Conn) {
		if open(c) {
			c.State = server.Refused
			return
		}
		s.Close(c, server.Failed)
	}
}
