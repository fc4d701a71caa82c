package defects

import (
	"math"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// connackLimitDefects break sections 3.2.2.3.1 to 3.2.2.3.6, the limits among the CONNACK Properties.
var connackLimitDefects = []Defect{
	{
		Name: "incoming-limit-unannounced", Shows: Run,
		About: "A client with more than 100 messages in flight is disconnected, regardless of the announced Receive " +
			"Maximum.",
		Breaks: []string{"v5/3.2.2.3.3-receive-maximum-offered"},
		apply:  func(f *faults) { f.receiveMaximum = func(announced int) int { return min(announced, 100) } },
	},
	{
		Name: "maximum-qos-unannounced", Shows: Hook,
		About:  "CONNACK omits Maximum QoS although the server does not support higher QoS levels.",
		Breaks: []string{"v5/MQTT-3.2.2-9"},
		apply:  func(f *faults) { f.Announced = func(ps *packet.Properties) { ps.MaximumQoS = nil } },
	},
	{
		Name: "qos2-refused", Shows: Run,
		About:  "A PUBLISH at QoS 2 closes the connection though no Maximum QoS is announced.",
		Breaks: []string{"v5/MQTT-3.2.2-9"},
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
		About:  "A SUBSCRIBE for a QoS above the Maximum QoS closes the connection.",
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
		About:  "Messages and wills above the Maximum QoS are accepted.",
		Breaks: []string{"v5/MQTT-3.2.2-12", "v5/MQTT-3.2.2-11"},
		apply:  func(f *faults) { f.IgnoresMaximumQoS = true },
	},
	{
		Name: "retain-available-not-enforced", Shows: Hook,
		About:  "Messages and wills with RETAIN 1 are accepted although Retain Available is 0.",
		Breaks: []string{"v5/MQTT-3.2.2-13", "v5/MQTT-3.2.2-14"},
		apply:  func(f *faults) { f.IgnoresRetainAvailable = true },
	},
	{
		Name: "limits-without-codes", Shows: Hook,
		About: "A feature that the server announced as unsupported is refused with the generic Reason Code 0x82.",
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
		Name: "expiry-16-bits", Shows: Run,
		About:  "Only the lower 16 bits of the Session Expiry Interval are kept.",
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
		About:  "CONNACK announces a Session Expiry Interval of a day, but the client's value is used.",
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
		About:  "A CONNACK that refuses the client has the Session Expiry Interval twice.",
		Breaks: []string{"v5/3.2.2.3.2-connack-session-expiry-interval-twice"},
		apply:  refusesWith(twice(0x11, 0, 0, 0, 0)),
	},
	{
		Name: "connack-receive-maximum-twice", Shows: Run,
		About:  "A CONNACK that refuses the client has the Receive Maximum twice.",
		Breaks: []string{"v5/3.2.2.3.3-connack-receive-maximum-twice"},
		apply:  refusesWith(twice(0x21, 0, 9)),
	},
	{
		Name: "connack-receive-maximum-zero", Shows: Run,
		About:  "A CONNACK that refuses the client has a Receive Maximum of 0.",
		Breaks: []string{"v5/3.2.2.3.3-receive-maximum-zero"},
		apply:  refusesWith([]byte{0x21, 0, 0}),
	},
	{
		Name: "connack-maximum-qos-twice", Shows: Run,
		About:  "A CONNACK that refuses the client has the Maximum QoS twice.",
		Breaks: []string{"v5/3.2.2.3.4-connack-maximum-qos-twice"},
		apply:  refusesWith(twice(0x24, 1)),
	},
	{
		Name: "connack-maximum-qos-two", Shows: Run,
		About:  "A CONNACK that refuses the client has a Maximum QoS of 2.",
		Breaks: []string{"v5/3.2.2.3.4-maximum-qos-value"},
		apply:  refusesWith([]byte{0x24, 2}),
	},
	{
		Name: "connack-retain-twice", Shows: Run,
		About:  "A CONNACK that refuses the client has Retain Available twice.",
		Breaks: []string{"v5/3.2.2.3.5-connack-retain-available-twice"},
		apply:  refusesWith(twice(0x25, 1)),
	},
	{
		Name: "connack-retain-two", Shows: Run,
		About:  "A CONNACK that refuses the client has Retain Available 2.",
		Breaks: []string{"v5/3.2.2.3.5-retain-available-value"},
		apply:  refusesWith([]byte{0x25, 2}),
	},
	{
		Name: "packet-limit-ignored", Shows: Warn,
		About:  "A packet above the server's Maximum Packet Size is accepted.",
		Breaks: []string{"v5/MQTT-3.2.2-15", "v5/3.2.2.3.6-packet-too-large"},
		apply:  func(f *faults) { f.packetLimit = func(int) int { return math.MaxInt } },
	},
	{
		Name: "packet-limit-code", Shows: Warn,
		About:  "A packet above the server's Maximum Packet Size is reported as a Protocol Error.",
		Breaks: []string{"v5/3.2.2.3.6-packet-too-large"},
		apply:  disconnectsWith(packet.PacketTooLarge, packet.ProtocolError),
	},
	{
		Name: "connack-limits-twice", Shows: Run,
		About: "CONNACK has Maximum Packet Size and Topic Alias Maximum twice if Request Problem Information is 0.",
		Breaks: []string{
			"v5/3.2.2.3.6-connack-maximum-packet-size-twice", "v5/3.2.2.3.8-connack-topic-alias-maximum-twice",
		},
		apply: limitsInConnack([]byte{0x27, 0, 1, 0, 0, 0x22, 0, 10}),
	},
	{
		Name: "connack-packet-size-0", Shows: Run,
		About:  "CONNACK has an extra Maximum Packet Size of 0 if Request Problem Information is 0.",
		Breaks: []string{"v5/3.2.2.3.6-maximum-packet-size-zero", "v5/3.2.2.3.6-connack-maximum-packet-size-twice"},
		apply:  limitsInConnack([]byte{0x27, 0, 0, 0, 0}),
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
		About:  "A packet whose Remaining Length takes four bytes closes the connection.",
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
		Name: "unsubscribe-said-too-large", Shows: Warn,
		About:  "An UNSUBSCRIBE of more than 256 bytes gets a DISCONNECT with the code Packet too large.",
		Breaks: []string{"v5/3.14.2.1-disconnect-code-95"},
		apply: func(f *faults) {
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if p.Type() != packet.UNSUBSCRIBE || !c.IsV5() || packet.Size(packet.V5, p) <= 256 {
					return p
				}
				s.Fail(c, packet.PacketTooLarge, "the packet is larger than this server takes")
				return nil
			}
		},
	},
	{
		Name: "maximum-qos-not-for-retained", Shows: Hook,
		About:  "A PUBLISH above the Maximum QoS is accepted at that maximum if it has RETAIN 1.",
		Breaks: []string{"v5/MQTT-3.2.2-11"},
		apply: func(f *faults) {
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if m, ok := p.(*packet.Publish); ok && c.IsV5() && m.Retain {
					m.QoS = min(m.QoS, byte(s.Policy.MaximumQoS))
				}
				return p
			}
		},
	},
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
