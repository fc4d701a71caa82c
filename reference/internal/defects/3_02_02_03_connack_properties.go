package defects

import (
	"math"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// connackPropertyDefects break section 3.2.2.3, CONNACK Properties.
var connackPropertyDefects = []Defect{
	{
		Name: "shared-granted-unsupported", Shows: Warn,
		About:  "A server without shared subscriptions grants them.",
		Breaks: []string{"v5/3.2.2.3.13-shared-not-supported"},
		apply:  func(f *faults) { f.IgnoresSharedAvailable = true },
	},
	{
		Name: "identifiers-granted-unsupported", Shows: Warn,
		About:  "A server without Subscription Identifiers takes them.",
		Breaks: []string{"v5/3.2.2.3.12-subscription-id-not-supported"},
		apply:  func(f *faults) { f.IgnoresIdentifiersAvailable = true },
	},
	{
		Name: "incoming-limit-unannounced", Shows: Run,
		About:  "A client is disconnected for more than 100 open publications, whatever the server announces to take.",
		Breaks: []string{"v5/3.2.2.3.3-receive-maximum-offered"},
		apply:  func(f *faults) { f.receiveMaximum = func(announced int) int { return min(announced, 100) } },
	},
	{
		Name: "maximum-qos-unannounced", Shows: Hook,
		About:  "CONNACK has no Maximum QoS where the server takes no higher one.",
		Breaks: []string{"v5/MQTT-3.2.2-9"},
		apply:  func(f *faults) { f.Announced = func(ps *packet.Properties) { ps.MaximumQoS = nil } },
	},
	{
		Name: "qos2-not-taken", Shows: Run,
		About:  "A PUBLISH at QoS 2 ends the connection though no Maximum QoS is announced.",
		Breaks: []string{"v5/MQTT-3.2.2-9", "v5/MQTT-3.3.4-1", "v5/MQTT-4.3.3-8", "v5/3.3.2.3.4-alias-set-and-use"},
		apply: func(f *faults) {
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if m, ok := p.(*packet.Publish); ok && c.IsV5() && m.QoS == 2 {
					s.Fail(c, packet.QoSNotSupported, "QoS 2 is not supported")
					return nil
				}
				return p
			}
		},
	},
	{
		Name: "maximum-qos-limits-subscribe", Shows: Hook,
		About:  "A SUBSCRIBE for a QoS above the Maximum QoS ends the connection.",
		Breaks: []string{"v5/MQTT-3.2.2-10"},
		apply: func(f *faults) {
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				m, ok := p.(*packet.Subscribe)
				if !ok || !c.IsV5() {
					return p
				}
				for _, asked := range m.Subscriptions {
					if int(asked.QoS) > s.Policy.MaximumQoS {
						s.Fail(c, packet.QoSNotSupported, "the QoS is above the Maximum QoS")
						return nil
					}
				}
				return p
			}
		},
	},
	{
		Name: "maximum-qos-not-enforced", Shows: Hook,
		About:  "Publications and wills above the Maximum QoS are taken.",
		Breaks: []string{"v5/MQTT-3.2.2-12", "v5/MQTT-3.2.2-11"},
		apply:  func(f *faults) { f.IgnoresMaximumQoS = true },
	},
	{
		Name: "retain-available-not-enforced", Shows: Hook,
		About:  "Publications and wills with RETAIN 1 are taken where retained messages are not available.",
		Breaks: []string{"v5/MQTT-3.2.2-13", "v5/MQTT-3.2.2-14"},
		apply:  func(f *faults) { f.IgnoresRetainAvailable = true },
	},
	{
		Name: "limits-without-codes", Shows: Hook,
		About: "What the server has announced not to take is refused with the code 0x82.",
		Breaks: []string{
			"v5/3.2.2.3.4-publish-above-maximum-qos", "v5/3.2.2.3.5-publish-retain-not-available",
			"v5/3.2.2.2-connack-code-9a", "v5/3.2.2.2-connack-code-9b",
		},
		apply: func(f *faults) {
			f.disconnectCode = func(code packet.ReasonCode) packet.ReasonCode {
				if code == packet.QoSNotSupported || code == packet.RetainNotSupported {
					return packet.ProtocolError
				}
				return code
			}
			f.refusalCode = func(_ *server.Conn, code packet.ReasonCode) packet.ReasonCode { return f.disconnectCode(code) }
		},
	},
	{
		Name: "features-unannounced", Shows: Hook,
		About: "CONNACK does not say which features of subscriptions are missing.",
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
		About: "Wildcards, Subscription Identifiers and shared subscriptions are refused as not available.",
		Breaks: []string{
			"v5/3.2.2.3.11-wildcard-available-value", "v5/3.2.2.3.12-subscription-id-available-value",
			"v5/3.2.2.3.13-shared-available-value", "v5/3.8.2.1.2-subscription-id-range", "v5/MQTT-3.8.4-1",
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
		Name: "expiry-16-bits", Shows: Run,
		About:  "Of the Session Expiry Interval only the lower 16 bits are kept.",
		Breaks: []string{"v5/3.2.2.3.2-session-expiry-override"},
		apply: func(f *faults) {
			f.SessionExpiry = func(c *server.Conn, seconds uint32) uint32 {
				if c.IsV5() {
					return seconds & 0xffff
				}
				return seconds
			}
		},
	},
	{
		Name: "expiry-announced-not-used", Shows: Run,
		About:  "CONNACK announces a Session Expiry Interval of a day, and that of the client is used.",
		Breaks: []string{"v5/3.2.2.3.2-session-expiry-override"},
		apply: func(f *faults) {
			f.Announced = func(ps *packet.Properties) {
				day := uint32(86400)
				ps.SessionExpiryInterval = &day
			}
		},
	},
	{
		Name: "connack-session-expiry-twice", Shows: Run,
		About:  "A CONNACK that refuses has the Session Expiry Interval twice.",
		Breaks: []string{"v5/3.2.2.3.2-connack-session-expiry-interval-twice"},
		apply:  refusesWith(twice(0x11, 0, 0, 0, 0)),
	},
	{
		Name: "connack-receive-maximum-twice", Shows: Run,
		About:  "A CONNACK that refuses has the Receive Maximum twice.",
		Breaks: []string{"v5/3.2.2.3.3-connack-receive-maximum-twice"},
		apply:  refusesWith(twice(0x21, 0, 9)),
	},
	{
		Name: "connack-receive-maximum-zero", Shows: Run,
		About:  "A CONNACK that refuses has a Receive Maximum of 0.",
		Breaks: []string{"v5/3.2.2.3.3-receive-maximum-zero"},
		apply:  refusesWith([]byte{0x21, 0, 0}),
	},
	{
		Name: "connack-maximum-qos-twice", Shows: Run,
		About:  "A CONNACK that refuses has the Maximum QoS twice.",
		Breaks: []string{"v5/3.2.2.3.4-connack-maximum-qos-twice"},
		apply:  refusesWith(twice(0x24, 1)),
	},
	{
		Name: "connack-maximum-qos-two", Shows: Run,
		About:  "A CONNACK that refuses has a Maximum QoS of 2.",
		Breaks: []string{"v5/3.2.2.3.4-maximum-qos-value"},
		apply:  refusesWith([]byte{0x24, 2}),
	},
	{
		Name: "connack-retain-twice", Shows: Run,
		About:  "A CONNACK that refuses has Retain Available twice.",
		Breaks: []string{"v5/3.2.2.3.5-connack-retain-available-twice"},
		apply:  refusesWith(twice(0x25, 1)),
	},
	{
		Name: "connack-retain-two", Shows: Run,
		About:  "In a CONNACK that refuses Retain Available is 2.",
		Breaks: []string{"v5/3.2.2.3.5-retain-available-value"},
		apply:  refusesWith([]byte{0x25, 2}),
	},
	{
		Name: "connack-assigned-twice", Shows: Run,
		About:  "A CONNACK that refuses has two Assigned Client Identifiers.",
		Breaks: []string{"v5/3.2.2.3.7-connack-assigned-client-identifier-twice"},
		apply:  refusesWith(twice(0x12, 0, 1, 'x')),
	},
	{
		Name: "connack-wildcard-twice", Shows: Run,
		About:  "A CONNACK that refuses has Wildcard Subscription Available twice.",
		Breaks: []string{"v5/3.2.2.3.11-connack-wildcard-subscription-available-twice"},
		apply:  refusesWith(twice(0x28, 1)),
	},
	{
		Name: "connack-identifier-twice", Shows: Run,
		About:  "A CONNACK that refuses has Subscription Identifier Available twice.",
		Breaks: []string{"v5/3.2.2.3.12-connack-subscription-identifier-available-twice"},
		apply:  refusesWith(twice(0x29, 1)),
	},
	{
		Name: "connack-shared-twice", Shows: Run,
		About:  "A CONNACK that refuses has Shared Subscription Available twice.",
		Breaks: []string{"v5/3.2.2.3.13-connack-shared-subscription-available-twice"},
		apply:  refusesWith(twice(0x2a, 1)),
	},
	{
		Name: "connack-keep-alive-twice", Shows: Run,
		About:  "A CONNACK that refuses has the Server Keep Alive twice.",
		Breaks: []string{"v5/3.2.2.3.14-connack-server-keep-alive-twice"},
		apply:  refusesWith(twice(0x13, 0, 9)),
	},
	{
		Name: "connack-reference-unfit", Shows: Run,
		About:  "A CONNACK that refuses has a Server Reference, whatever its code.",
		Breaks: []string{"v5/3.2.2.3.16-server-reference-with-code", "v5/3.2.2.3.16-connack-server-reference-twice"},
		apply:  refusesWith([]byte{0x1c, 0, 1, 'x'}),
	},
	{
		Name: "connack-reference-twice", Shows: Run,
		About:  "A malformed CONNECT is sent to another server, by two Server References.",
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
		About:  "A CONNACK that refuses has the Authentication Data twice.",
		Breaks: []string{"v5/3.2.2.3.18-connack-authentication-data-twice"},
		apply:  refusesWith(twice(0x16, 0, 1, 'x')),
	},
	{
		Name: "keep-alive-of-session", Shows: Run,
		About:  "The Keep Alive of the CONNECT that began a Session is used for all its connections.",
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
		About:  "The client is not told the Client Identifier that the server has made.",
		Breaks: []string{"v5/MQTT-3.2.2-16", "v5/MQTT-3.1.3-7"},
		apply:  func(f *faults) { f.Announced = func(ps *packet.Properties) { ps.AssignedClientIdentifier = nil } },
	},
	{
		Name: "assigned-id-always", Shows: Warn,
		About:  "CONNACK repeats the client's own Client Identifier as assigned.",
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
		About:  "A Topic Alias above the announced maximum is taken.",
		Breaks: []string{"v5/MQTT-3.2.2-17", "v5/MQTT-3.2.2-18", "v5/MQTT-3.3.2-9", "v5/3.3.2.3.4-alias-above-maximum"},
		apply:  func(f *faults) { f.RefusesAlias = func(alias uint16, _ int, _ bool) bool { return alias == 0 } },
	},
	{
		Name: "packet-limit-ignored", Shows: Warn,
		About:  "A packet above the server's Maximum Packet Size is taken.",
		Breaks: []string{"v5/MQTT-3.2.2-15", "v5/3.2.2.3.6-packet-too-large"},
		apply:  func(f *faults) { f.packetLimit = func(int) int { return math.MaxInt } },
	},
	{
		Name: "packet-limit-code", Shows: Warn,
		About:  "A packet above the server's Maximum Packet Size is called a Protocol Error.",
		Breaks: []string{"v5/3.2.2.3.6-packet-too-large"},
		apply:  disconnectsWith(packet.PacketTooLarge, packet.ProtocolError),
	},
	{
		Name: "reasons-too-large", Shows: Run,
		About: "Answers have a Reason String, however small the client's Maximum Packet Size is.",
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
		About: "Answers have a User Property, however small the client's Maximum Packet Size is.",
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
		About: "Every answer with a Reason String but AUTH has a second one, where the client sets no limit.",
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
		Name: "connack-limits-twice", Shows: Run,
		About: "Maximum Packet Size and Topic Alias Maximum stand twice in the CONNACK of a client that wants no " +
			"problem information.",
		Breaks: []string{
			"v5/3.2.2.3.6-connack-maximum-packet-size-twice", "v5/3.2.2.3.8-connack-topic-alias-maximum-twice",
		},
		apply: limitsInConnack([]byte{0x27, 0, 1, 0, 0, 0x22, 0, 10}),
	},
	{
		Name: "connack-packet-size-0", Shows: Run,
		About: "A Maximum Packet Size of 0 stands before the other in the CONNACK of a client that wants no " +
			"problem information.",
		Breaks: []string{"v5/3.2.2.3.6-maximum-packet-size-zero", "v5/3.2.2.3.6-connack-maximum-packet-size-twice"},
		apply:  limitsInConnack([]byte{0x27, 0, 0, 0, 0}),
	},
	{
		Name: "features-counted", Shows: Run,
		About: "CONNACK says 2 of features of subscriptions that are available.",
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
		Name: "packet-limit-without-header", Shows: Hook,
		About:  "The fixed header is not counted for the server's Maximum Packet Size.",
		Breaks: []string{"v5/MQTT-3.2.2-15", "v5/3.2.2.3.6-packet-too-large"},
		apply:  func(f *faults) { f.packetLimit = func(limit int) int { return limit + 2 } },
	},
	{
		Name: "packet-limit-stalls", Shows: Warn,
		About:  "A packet above the server's Maximum Packet Size is neither read nor refused.",
		Breaks: []string{"v5/3.2.2.3.6-packet-too-large", "v5/MQTT-3.2.2-15"},
		apply: func(f *faults) {
			f.SurvivesError = func(c *server.Conn, code packet.ReasonCode) bool {
				if code != packet.PacketTooLarge {
					return false
				}
				c.State = server.Refused
				return true
			}
		},
	},
	{
		Name: "four-length-bytes-refused", Shows: Warn,
		About:  "A packet whose Remaining Length takes four bytes ends the connection.",
		Breaks: []string{"v5/3.2.2.3.6-packet-too-large"},
		apply:  func(f *faults) { f.packetLimit = func(limit int) int { return min(limit, 2097151+4) } },
	},
	{
		Name: "retain-refused", Shows: Run,
		About:  "A PUBLISH with RETAIN 1 is answered with DISCONNECT 0x9A.",
		Breaks: []string{"v5/3.2.2.3.5-retain-available-default"},
		apply: func(f *faults) {
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if m, ok := p.(*packet.Publish); ok && c.IsV5() && m.Retain {
					s.Fail(c, packet.RetainNotSupported, "retained messages are not available")
					return nil
				}
				return p
			}
		},
	},
	{
		Name: "shared-filters-refused", Shows: Warn,
		About:  "Each shared subscription is refused with the SUBACK code 0x9E.",
		Breaks: []string{"v5/3.2.2.3.13-shared-available-value"},
		apply: refusesFilters(packet.SharedSubscriptionsNotSupported, func(s *server.Server, filter string) bool {
			return s.Policy.Shared && strings.HasPrefix(filter, "$share/")
		}),
	},
}

// refusesWith makes a defect of properties that are too much in a CONNACK that
// refuses.
func refusesWith(properties []byte) func(*faults) {
	return changesConnack(func(_ *server.Conn, p *packet.Connack, b []byte) []byte {
		if p.Code == packet.Success {
			return b
		}
		return withProperty(b, 2, properties)
	})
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

// propertiesAt is where the Property Length of an answer stands in its body.
var propertiesAt = map[packet.Type]int{
	packet.CONNACK: 2, packet.PUBACK: 3, packet.PUBREC: 3, packet.PUBREL: 3, packet.PUBCOMP: 3,
	packet.SUBACK: 2, packet.UNSUBACK: 2, packet.DISCONNECT: 1,
}

// limitsInConnack makes a defect of putting more properties into the CONNACK
// of a client that wants no problem information.
func limitsInConnack(more []byte) func(*faults) {
	return func(f *faults) {
		f.Encoded = func(c *server.Conn, p packet.Packet, b []byte) []byte {
			if p.Type() != packet.CONNACK || c.ProblemInfo || !c.IsV5() {
				return b
			}
			return withProperty(b, propertiesAt[packet.CONNACK], more)
		}
	}
}

// isAuth leaves AUTH alone, which has defects of its own.
func isAuth(kind packet.Type) bool { return kind == packet.AUTH }
