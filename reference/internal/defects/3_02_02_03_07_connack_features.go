package defects

import (
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// connackFeatureDefects break sections 3.2.2.3.7 to 3.2.2.3.18, the other CONNACK Properties.
var connackFeatureDefects = []Defect{
	{
		Name: "shared-granted-unsupported", Shows: Warn,
		About:  "Shared Subscriptions are granted although they are announced as unavailable.",
		Breaks: []string{"v5/3.2.2.3.13-shared-not-supported"},
		apply:  func(f *faults) { f.IgnoresSharedAvailable = true },
	},
	{
		Name: "identifiers-granted-unsupported", Shows: Warn,
		About:  "Subscription Identifiers are accepted although they are announced as unavailable.",
		Breaks: []string{"v5/3.2.2.3.12-subscription-id-not-supported"},
		apply:  func(f *faults) { f.IgnoresIdentifiersAvailable = true },
	},
	{
		Name: "features-unannounced", Shows: Hook,
		About: "CONNACK does not announce which subscription features are unavailable.",
		Breaks: []string{
			"v5/3.2.2.3.11-wildcard-available-value", "v5/3.2.2.3.12-subscription-id-available-value",
			"v5/3.2.2.3.13-shared-available-value",
		},
		apply: func(f *faults) {
			f.Announced = func(ps *packet.Properties) {
				ps.WildcardSubscriptionAvailable, ps.SubscriptionIdentifierAvailable, ps.SharedSubscriptionAvailable = nil,
					nil, nil
			}
		},
	},
	{
		Name: "features-refused", Shows: Run,
		About: "Wildcards, Subscription Identifiers and Shared Subscriptions are refused as not available.",
		Breaks: []string{
			"v5/3.2.2.3.11-wildcard-available-value", "v5/3.2.2.3.12-subscription-id-available-value", "v5/3.2.2.3.13-shared-available-value",
		},
		apply: func(f *faults) {
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				m, ok := p.(*packet.Subscribe)
				if !ok || !c.IsV5() || len(m.Subscriptions) == 0 {
					return p
				}
				filter := m.Subscriptions[0].Filter
				switch {
				case len(m.Properties.SubscriptionIdentifiers) > 0:
					s.Fail(c, packet.SubscriptionIdentifiersNotSupported, "Subscription Identifiers are not available")
				case strings.HasPrefix(filter, "$share/"):
					s.Fail(c, packet.SharedSubscriptionsNotSupported, "shared subscriptions are not available")
				case strings.ContainsAny(filter, "#+"):
					s.Fail(c, packet.WildcardSubscriptionsNotSupported, "wildcard subscriptions are not available")
				default:
					return p
				}
				return nil
			}
		},
	},
	{
		Name: "wildcards-match-nothing", Shows: Run,
		About:  "A filter with a wildcard is granted, and matches no message that is published.",
		Breaks: []string{"v311/MQTT-3.8.3-2", "v5/3.2.2.3.11-wildcard-available-value"},
		apply:  func(f *faults) { f.StoredFilter = strings.NewReplacer("+", "(plus)", "#", "(hash)").Replace },
	},
	{
		Name: "connack-assigned-twice", Shows: Run,
		About:  "A CONNACK that refuses the client has two Assigned Client Identifiers.",
		Breaks: []string{"v5/3.2.2.3.7-connack-assigned-client-identifier-twice"},
		apply:  refusesWith(twice(0x12, 0, 1, 'x')),
	},
	{
		Name: "connack-wildcard-twice", Shows: Run,
		About:  "A CONNACK that refuses the client has Wildcard Subscription Available twice.",
		Breaks: []string{"v5/3.2.2.3.11-connack-wildcard-subscription-available-twice"},
		apply:  refusesWith(twice(0x28, 1)),
	},
	{
		Name: "connack-identifier-twice", Shows: Run,
		About:  "A CONNACK that refuses the client has Subscription Identifier Available twice.",
		Breaks: []string{"v5/3.2.2.3.12-connack-subscription-identifier-available-twice"},
		apply:  refusesWith(twice(0x29, 1)),
	},
	{
		Name: "connack-shared-twice", Shows: Run,
		About:  "A CONNACK that refuses the client has Shared Subscription Available twice.",
		Breaks: []string{"v5/3.2.2.3.13-connack-shared-subscription-available-twice"},
		apply:  refusesWith(twice(0x2a, 1)),
	},
	{
		Name: "connack-keep-alive-twice", Shows: Run,
		About:  "A CONNACK that refuses the client has the Server Keep Alive twice.",
		Breaks: []string{"v5/3.2.2.3.14-connack-server-keep-alive-twice"},
		apply:  refusesWith(twice(0x13, 0, 9)),
	},
	{
		Name: "connack-reference-unfit", Shows: Run,
		About:  "A CONNACK that refuses the client has a Server Reference, whatever its code.",
		Breaks: []string{"v5/3.2.2.3.16-server-reference-with-code", "v5/3.2.2.3.16-connack-server-reference-twice"},
		apply:  refusesWith([]byte{0x1c, 0, 1, 'x'}),
	},
	{
		Name: "connack-reference-twice", Shows: Run,
		About:  "The CONNACK for a malformed CONNECT redirects the client with two Server References.",
		Breaks: []string{"v5/3.2.2.3.16-connack-server-reference-twice"},
		apply: changesConnack(func(_ *server.Conn, p *packet.Connack, b []byte) []byte {
			if p.Code == packet.MalformedPacket {
				return coded(withProperty(b, 2, twice(0x1c, 0, 1, 'x')), packet.UseAnotherServer)
			}
			return b
		}),
	},
	{
		Name: "connack-response-twice", Shows: Run,
		About:  "A client that asks for Response Information gets it twice.",
		Breaks: []string{"v5/3.2.2.3.15-connack-response-information-twice"},
		apply: changesConnack(func(c *server.Conn, p *packet.Connack, b []byte) []byte {
			if c.Connect == nil || p.Code != packet.Success {
				return b
			}
			if asked := c.Connect.Properties.RequestResponseInformation; asked == nil || *asked == 0 {
				return b
			}
			return withProperty(b, 2, twice(0x1a, 0, 1, 'x'))
		}),
	},
	{
		Name: "connack-method-twice", Shows: Run,
		About:  "A CONNACK that refuses an Authentication Method names it twice.",
		Breaks: []string{"v5/3.2.2.3.17-connack-authentication-method-twice"},
		apply: changesConnack(func(c *server.Conn, p *packet.Connack, b []byte) []byte {
			if p.Code != packet.BadAuthenticationMethod || len(c.Method) > 255 {
				return b
			}
			return withProperty(b, 2, twice(0x15, append([]byte{0, byte(len(c.Method))}, c.Method...)...))
		}),
	},
	{
		Name: "connack-data-twice", Shows: Run,
		About:  "A CONNACK that refuses the client has the Authentication Data twice.",
		Breaks: []string{"v5/3.2.2.3.18-connack-authentication-data-twice"},
		apply:  refusesWith(twice(0x16, 0, 1, 'x')),
	},
	{
		Name: "keep-alive-of-session", Shows: Run,
		About:  "The Keep Alive of a Session's first CONNECT is used for all its connections.",
		Breaks: []string{"v5/MQTT-3.2.2-22", "v311/MQTT-3.1.2-24"},
		apply: func(f *faults) {
			first := map[*server.Session]uint16{}
			var now *server.Session
			f.Attached = func(_ *server.Server, se *server.Session, resumed bool) {
				if now = se; !resumed {
					delete(first, se)
				}
			}
			f.Silence = func(keepAlive uint16, _ float64) float64 {
				if _, known := first[now]; !known {
					first[now] = keepAlive
				}
				return 1.5 * float64(first[now])
			}
		},
	},
	{
		Name: "assigned-id-not-returned", Shows: Run,
		About:  "CONNACK omits the Assigned Client Identifier.",
		Breaks: []string{"v5/MQTT-3.2.2-16", "v5/MQTT-3.1.3-7"},
		apply:  func(f *faults) { f.Announced = func(ps *packet.Properties) { ps.AssignedClientIdentifier = nil } },
	},
	{
		Name: "assigned-id-always", Shows: Warn,
		About:  "CONNACK returns the client's own Client Identifier as Assigned Client Identifier.",
		Breaks: []string{"v5/3.2.2.3.7-assigned-id-only-for-empty", "v5/1.5.4-disallowed-code-points-sender"},
		apply: func(f *faults) {
			var id string
			f.Connect = func(p *packet.Connect) *packet.Connect {
				id = p.ClientID
				return p
			}
			f.Announced = func(ps *packet.Properties) {
				if ps.AssignedClientIdentifier == nil {
					ps.AssignedClientIdentifier = &id
				}
			}
		},
	},
	{
		Name: "alias-maximum-ignored", Shows: Warn,
		About:  "A Topic Alias above the announced maximum is accepted.",
		Breaks: []string{"v5/MQTT-3.2.2-17", "v5/MQTT-3.2.2-18", "v5/MQTT-3.3.2-9", "v5/3.3.2.3.4-alias-above-maximum"},
		apply:  func(f *faults) { f.RefusesAlias = func(alias uint16, _ int, _ bool) bool { return alias == 0 } },
	},
	{
		Name: "reasons-too-large", Shows: Run,
		About: "Responses have a Reason String even if that exceeds the client's Maximum Packet Size.",
		Breaks: []string{
			"v5/MQTT-3.2.2-19", "v5/MQTT-3.4.2-2", "v5/MQTT-3.5.2-2", "v5/MQTT-3.6.2-2", "v5/MQTT-3.7.2-2",
			"v5/MQTT-3.9.2-1", "v5/MQTT-3.11.2-1", "v5/MQTT-3.14.2-3", "v5/MQTT-3.1.2-24",
		},
		apply: func(f *faults) {
			f.KeepsReasonString = notAuth
			f.SendsOversized = func(p packet.Packet) bool {
				ps, _ := server.Diagnostics(p)
				return !isAuth(p.Type()) && ps != nil && ps.ReasonString != nil
			}
		},
	},
	{
		Name: "user-properties-too-large", Shows: Run,
		About: "Responses have a User Property even if that exceeds the client's Maximum Packet Size.",
		Breaks: []string{
			"v5/MQTT-3.2.2-20", "v5/MQTT-3.4.2-3", "v5/MQTT-3.5.2-3", "v5/MQTT-3.6.2-3", "v5/MQTT-3.7.2-3",
			"v5/MQTT-3.9.2-2", "v5/MQTT-3.11.2-2", "v5/MQTT-3.14.2-4", "v5/MQTT-3.1.2-24",
		},
		apply: func(f *faults) {
			f.KeepsUserProperties = notAuth
			f.SendsOversized = func(p packet.Packet) bool {
				ps, _ := server.Diagnostics(p)
				return !isAuth(p.Type()) && ps != nil && ps.UserProperties != nil
			}
		},
	},
	{
		Name: "reason-strings-twice", Shows: Run,
		About: "Every response with a Reason String, except AUTH, has it twice if the client sets no Maximum Packet " +
			"Size.",
		Breaks: []string{
			"v5/3.2.2.3.9-connack-reason-string-twice", "v5/3.4.2.2.2-puback-reason-string-twice",
			"v5/3.5.2.2.2-pubrec-reason-string-twice", "v5/3.6.2.2.2-pubrel-reason-string-twice",
			"v5/3.7.2.2.2-pubcomp-reason-string-twice", "v5/3.9.2.1.2-suback-reason-string-twice",
			"v5/3.11.2.1.2-unsuback-reason-string-twice", "v5/3.14.2.2.3-disconnect-reason-string-twice",
		},
		apply: func(f *faults) {
			f.Encoded = func(c *server.Conn, p packet.Packet, b []byte) []byte {
				ps, _ := server.Diagnostics(p)
				if ps == nil || ps.ReasonString == nil || isAuth(p.Type()) || c.MaxPacket > 0 {
					return b
				}
				return withProperty(b, propertiesAt[p.Type()], []byte{0x1f, 0, 2, 'n', 'o'})
			}
		},
	},
	{
		Name: "features-counted", Shows: Run,
		About: "CONNACK announces available subscription features with the value 2.",
		Breaks: []string{
			"v5/3.2.2.3.11-wildcard-available-value", "v5/3.2.2.3.12-subscription-id-available-value",
			"v5/3.2.2.3.13-shared-available-value",
		},
		apply: func(f *faults) {
			f.Announced = func(ps *packet.Properties) {
				two := byte(2)
				ps.WildcardSubscriptionAvailable, ps.SubscriptionIdentifierAvailable, ps.SharedSubscriptionAvailable = &two,
					&two, &two
			}
		},
	},
	{
		Name: "shared-filters-refused", Shows: Warn,
		About:  "Each Shared Subscription is refused with the SUBACK code 0x9E.",
		Breaks: []string{"v5/3.2.2.3.13-shared-available-value"},
		apply: refusesFilters(packet.SharedSubscriptionsNotSupported, func(s *server.Server, filter string) bool {
			return s.Policy.Shared && strings.HasPrefix(filter, "$share/")
		}),
	},
	{
		Name: "identifiers-missing", Shows: Run,
		About:  "Subscription Identifiers are ignored, and CONNACK does not say that they are not available.",
		Breaks: []string{"v5/MQTT-3.3.4-3"},
		apply:  ignoreIdentifiers,
	},
	{
		Name: "features-missing", Shows: Run,
		About: "A $share filter is treated as an ordinary one, Subscription Identifiers and No Local are ignored, and " +
			"CONNACK announces none of this.",
		Breaks: []string{"v5/3.2.2.3.13-shared-available-value", "v5/MQTT-3.3.4-3", "v5/MQTT-3.8.3-3"},
		apply: func(f *faults) {
			ignoreIdentifiers(f)
			f.ParseShared = func(filter string) (name, inner string, shared bool, err error) {
				return "", filter, false, nil
			}
			f.NoLocal = func(*server.Subscription, *server.Message, bool) bool { return false }
		},
	},
}

// refusesFilters makes a defect of refusing some filters of MQTT 5.0 one by one.
func refusesFilters(code packet.ReasonCode, which func(s *server.Server, filter string) bool) func(*faults) {
	return func(f *faults) {
		refused := map[int]bool{} // of the SUBSCRIBE that is being handled
		f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
			if m, ok := p.(*packet.Subscribe); ok {
				clear(refused)
				for i := range m.Subscriptions {
					if c.IsV5() && which(s, m.Subscriptions[i].Filter) {
						m.Subscriptions[i].Filter, refused[i] = "#not granted", true
					}
				}
			}
			return p
		}
		f.subackCodes = func(codes []packet.ReasonCode) []packet.ReasonCode {
			for i := range refused {
				codes[i] = code
			}
			return codes
		}
	}
}

// isAuth leaves AUTH alone, which has defects of its own.
func isAuth(kind packet.Type) bool { return kind == packet.AUTH }

func ignoreIdentifiers(f *faults) {
	f.SubscriptionID = func(*server.Session, int, string, uint32) uint32 { return 0 }
}
