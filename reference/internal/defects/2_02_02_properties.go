package defects

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// propertyDefects break section 2.2.2, Properties.
var propertyDefects = []Defect{
	{
		Name: "auth-receive-maximum-accepted", Shows: Warn,
		About:  "An AUTH whose last property is a Receive Maximum is accepted.",
		Breaks: []string{"v5/2.2.2-property-not-for-auth"},
		apply:  readsAuth(func(properties []byte) []byte { return bytes.TrimSuffix(properties, []byte{0x21, 0, 1}) }),
	},
	{
		Name: "connect-foreign-properties", Shows: Warn,
		About:  "Any property is accepted in CONNECT.",
		Breaks: []string{"v5/2.2.2-property-not-for-connect"},
		apply:  tolerate(packet.RulePropertyNotForConnect),
	},
	{
		Name: "will-foreign-properties", Shows: Warn,
		About:  "Any property is accepted in the Will Properties.",
		Breaks: []string{"v5/2.2.2-property-not-for-will"},
		apply:  tolerate(packet.RulePropertyNotForWill),
	},
	{
		Name: "publish-foreign-properties", Shows: Warn,
		About:  "Any property is accepted in PUBLISH.",
		Breaks: []string{"v5/2.2.2-property-not-for-publish"},
		apply:  tolerate(packet.RulePropertyNotForPublish),
	},
	{
		Name: "ack-foreign-properties", Shows: Warn,
		About:  "Any property is accepted in PUBACK, PUBREC, PUBREL and PUBCOMP.",
		Breaks: []string{"v5/2.2.2-property-not-for-acks"},
		apply:  tolerate(packet.RulePropertyNotForAcks),
	},
	{
		Name: "subscribe-foreign-properties", Shows: Warn,
		About:  "Any property is accepted in SUBSCRIBE.",
		Breaks: []string{"v5/2.2.2-property-not-for-subscribe"},
		apply:  tolerate(packet.RulePropertyNotForSubscribe),
	},
	{
		Name: "unsubscribe-foreign-properties", Shows: Warn,
		About:  "Any property is accepted in UNSUBSCRIBE.",
		Breaks: []string{"v5/2.2.2-property-not-for-unsubscribe"},
		apply:  tolerate(packet.RulePropertyNotForUnsubscribe),
	},
	{
		Name: "disconnect-foreign-properties", Shows: Warn,
		About:  "Any property is accepted in DISCONNECT.",
		Breaks: []string{"v5/2.2.2-property-not-for-disconnect"},
		apply:  tolerate(packet.RulePropertyNotForDisconnect),
	},
	{
		Name: "auth-foreign-properties", Shows: Warn,
		About:  "Any property is accepted in AUTH.",
		Breaks: []string{"v5/2.2.2-property-not-for-auth"},
		apply:  tolerate(packet.RulePropertyNotForAuth),
	},
	{
		Name: "unknown-properties-skipped", Shows: Warn,
		About:  "An undefined property and all that follow it are skipped.",
		Breaks: []string{"v5/2.2.2-unknown-property"},
		apply:  tolerate(packet.RulePropertyUnknown),
	},
	{
		Name: "short-properties-accepted", Shows: Warn,
		About:  "The missing bytes of a truncated property are read as zero.",
		Breaks: []string{"v5/2.2.2-property-value-wrong-size"},
		apply:  tolerate(packet.RulePropertyShort),
	},
	{
		Name: "property-length-unchecked", Shows: Warn,
		About:  "A Property Length that exceeds the packet is read as 0.",
		Breaks: []string{"v5/2.2.2-property-length-beyond-packet", "v5/2.1.4-packet-shorter-than-fields"},
		apply:  tolerate(packet.RulePropertyLength),
	},
	{
		Name: "connect-properties-ordered", Shows: Run,
		About:  "A CONNECT with Maximum Packet Size as the first of several properties is not answered.",
		Breaks: []string{"v5/2.2.2-property-order-free", "v5/3.1.2.11.4-connect-maximum-packet-size-twice"},
		apply: func(f *faults) {
			f.Frame = func(_ *server.Server, _ *server.Conn, first byte, body []byte) bool {
				return packet.Type(first>>4) == packet.CONNECT && len(body) > 12 && body[6] == 5 && body[10] > 5 &&
					body[11] == 0x27
			}
		},
	},
	{
		Name: "publish-properties-ordered", Shows: Run,
		About:  "A PUBLISH with Correlation Data before Content Type is dropped.",
		Breaks: []string{"v5/2.2.2-property-order-free", "v5/MQTT-3.3.4-1"},
		apply: func(f *faults) {
			f.Frame = func(_ *server.Server, _ *server.Conn, first byte, body []byte) bool {
				text, data := bytes.Index(body, []byte{0x03, 0}), bytes.Index(body, []byte{0x09, 0})
				return packet.Type(first>>4) == packet.PUBLISH && data > 0 && data < text
			}
		},
	},
	{
		Name: "connack-without-properties", Shows: Run,
		About:  "The CONNACK for a malformed CONNECT has no Property Length.",
		Breaks: []string{"v5/MQTT-2.2.2-1"},
		apply: changesConnack(func(_ *server.Conn, p *packet.Connack, b []byte) []byte {
			if p.Code == packet.MalformedPacket {
				return []byte{b[0], 2, 0, byte(p.Code)}
			}
			return b
		}),
	},
	{
		Name: "suback-foreign-property", Shows: Run,
		About:  "SUBACK has a Payload Format Indicator.",
		Breaks: []string{"v5/2.2.2-server-packets-properties"},
		apply: changesBytesV5(packet.SUBACK, func(_ packet.Packet, b []byte) []byte {
			return withProperty(b, 2, []byte{0x01, 0})
		}),
	},
	{
		Name: "refusal-in-old-format", Shows: Run,
		About:  "A CONNACK that refuses an MQTT 5.0 client has the MQTT 3.1.1 format.",
		Breaks: []string{"v5/MQTT-2.2.2-1"},
		apply: changesBytes(packet.CONNACK, func(b []byte) []byte {
			if len(b) > 4 && b[3] >= 0x80 {
				return []byte{0x20, 2, 0, 5}
			}
			return b
		}),
	},
	{
		Name: "pubrel-echoes-properties", Shows: Run,
		About:  "PUBREL copies the properties of the PUBREC that it answers, even those that are not allowed.",
		Breaks: []string{"v5/2.2.2-server-packets-properties", "v5/2.2.2-property-not-for-acks"},
		apply: func(f *faults) {
			tolerate(packet.RulePropertyNotForAcks)(f)
			var echo []byte // the Property Length and properties of the packet that is being processed
			f.Frame = lookedAt(func(c *server.Conn, first byte, body []byte) {
				echo = nil
				if packet.Type(first>>4) == packet.PUBREC && c.ProblemInfo && len(body) > 4 {
					echo = body[3:]
				}
			})
			changesBytesV5(packet.PUBREL, func(p packet.Packet, b []byte) []byte {
				if echo == nil {
					return b
				}
				body := slices.Concat(bodyOf(b)[:2], []byte{byte(p.(*packet.Ack).Code)}, echo)
				echo = nil
				return append(binary.AppendUvarint([]byte{b[0]}, uint64(len(body))), body...)
			})(f)
		},
	},
}
