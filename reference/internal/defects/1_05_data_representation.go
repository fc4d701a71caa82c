package defects

import (
	"bytes"
	"encoding/binary"
	"strings"
	"unicode/utf8"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// dataRepresentationDefects break section 1.5, Data representation.
var dataRepresentationDefects = []Defect{
	{
		Name: "topic-utf8-unchecked", Shows: Run,
		About:  "An ill-formed Topic Name is accepted.",
		Breaks: []string{"v311/MQTT-1.5.3-1", "v311/MQTT-3.3.2-1", "v5/MQTT-1.5.4-1", "v5/MQTT-3.3.2-1"},
		apply:  tolerate(packet.RuleTopicUTF8),
	},
	{
		Name: "topic-nul-accepted", Shows: Run,
		About:  "U+0000 in a Topic Name is accepted.",
		Breaks: []string{"v311/MQTT-1.5.3-2", "v311/MQTT-4.7.3-2", "v5/MQTT-1.5.4-2", "v5/MQTT-4.7.3-2"},
		apply:  tolerate(packet.RuleTopicNUL),
	},
	{
		Name: "bom-stripped", Shows: Run,
		About:  "U+FEFF is stripped from Topic Names.",
		Breaks: []string{"v311/MQTT-1.5.3-3", "v5/MQTT-1.5.4-3"},
		apply: func(f *faults) {
			f.receivedTopic = func(n string) string { return strings.ReplaceAll(n, "\ufeff", "") }
		},
	},
	{
		Name: "topic-surrogate-accepted", Shows: Run,
		About:  "A surrogate in a Topic Name is accepted.",
		Breaks: []string{"v311/MQTT-1.5.3-1", "v5/MQTT-1.5.4-1"},
		apply:  tolerate(packet.RuleTopicSurrogate),
	},
	{
		Name: "suback-length-padded", Shows: Run,
		About:  "A Property Length of 0 in SUBACK is encoded in two bytes.",
		Breaks: []string{"v5/MQTT-1.5.5-1"},
		apply: changesBytesV5(packet.SUBACK, func(_ packet.Packet, b []byte) []byte {
			if len(b) < 5 || b[4] != 0 || b[1] > 126 {
				return b
			}
			return bytes.Join([][]byte{{b[0], b[1] + 1}, b[2:4], {0x80, 0}, b[5:]}, nil)
		}),
	},
	{
		Name: "user-property-name-utf8-unchecked", Shows: Run,
		About:  "An ill-formed name of a User Property is accepted.",
		Breaks: []string{"v5/MQTT-1.5.7-1"},
		apply:  tolerate(packet.RuleUserPropertyNameUTF8),
	},
	{
		Name: "user-property-name-surrogate-accepted", Shows: Run,
		About:  "A surrogate in the name of a User Property is accepted.",
		Breaks: []string{"v5/MQTT-1.5.7-1"},
		apply:  tolerate(packet.RuleUserPropertyNameSurrogate),
	},
	{
		Name: "user-property-name-nul-accepted", Shows: Run,
		About:  "U+0000 in the name of a User Property is accepted.",
		Breaks: []string{"v5/MQTT-1.5.7-1"},
		apply:  tolerate(packet.RuleUserPropertyNameNUL),
	},
	{
		Name: "user-property-value-utf8-unchecked", Shows: Run,
		About:  "An ill-formed value of a User Property is accepted.",
		Breaks: []string{"v5/MQTT-1.5.7-1"},
		apply:  tolerate(packet.RuleUserPropertyValueUTF8),
	},
	{
		Name: "user-property-value-surrogate-accepted", Shows: Run,
		About:  "A surrogate in the value of a User Property is accepted.",
		Breaks: []string{"v5/MQTT-1.5.7-1"},
		apply:  tolerate(packet.RuleUserPropertyValueSurrogate),
	},
	{
		Name: "user-property-value-nul-accepted", Shows: Run,
		About:  "U+0000 in the value of a User Property is accepted.",
		Breaks: []string{"v5/MQTT-1.5.7-1"},
		apply:  tolerate(packet.RuleUserPropertyValueNUL),
	},
	{
		Name: "response-topic-utf8-unchecked", Shows: Run,
		About:  "An ill-formed Response Topic is accepted.",
		Breaks: []string{"v5/MQTT-1.5.4-1", "v5/MQTT-3.3.2-13"},
		apply:  tolerate(packet.RuleResponseTopicUTF8),
	},
	{
		Name: "response-topic-surrogate-accepted", Shows: Run,
		About:  "A surrogate in a Response Topic is accepted.",
		Breaks: []string{"v5/MQTT-1.5.4-1", "v5/MQTT-3.3.2-13"},
		apply:  tolerate(packet.RuleResponseTopicSurrogate),
	},
	{
		Name: "response-topic-nul-accepted", Shows: Run,
		About:  "U+0000 in a Response Topic is accepted.",
		Breaks: []string{"v5/MQTT-1.5.4-2", "v5/MQTT-3.3.2-13"},
		apply:  tolerate(packet.RuleResponseTopicNUL),
	},
	{
		Name: "content-type-utf8-unchecked", Shows: Run,
		About:  "An ill-formed Content Type is accepted.",
		Breaks: []string{"v5/MQTT-1.5.4-1", "v5/MQTT-3.3.2-19"},
		apply:  tolerate(packet.RuleContentTypeUTF8),
	},
	{
		Name: "content-type-surrogate-accepted", Shows: Run,
		About:  "A surrogate in a Content Type is accepted.",
		Breaks: []string{"v5/MQTT-1.5.4-1", "v5/MQTT-3.3.2-19"},
		apply:  tolerate(packet.RuleContentTypeSurrogate),
	},
	{
		Name: "content-type-nul-accepted", Shows: Run,
		About:  "U+0000 in a Content Type is accepted.",
		Breaks: []string{"v5/MQTT-1.5.4-2", "v5/MQTT-3.3.2-19"},
		apply:  tolerate(packet.RuleContentTypeNUL),
	},
	{
		Name: "empty-user-name-refused", Shows: Warn,
		About:  "A CONNECT with an empty User Name is treated as malformed.",
		Breaks: []string{"v5/1.5.4-string-length-range", "v311/1.5.3-string-length"},
		apply: func(f *faults) {
			broken := server.Refusal{V311: 5, V5: packet.MalformedPacket, Text: "the User Name is empty"}
			f.Admission = refusing(func(_ *server.Server, _ *server.Conn, p *packet.Connect) (server.Refusal, bool) {
				return broken, p.Username != nil && *p.Username == ""
			})
			f.omitsRefusal = func(c *server.Conn, why server.Refusal) bool { return !c.IsV5() && why == broken }
		},
	},
	{
		Name: "long-topics-dropped", Shows: Warn,
		About:  "A PUBLISH whose Topic Name has more than 255 bytes is discarded.",
		Breaks: []string{"v311/1.5.3-string-length", "v5/1.5.4-string-length-range"},
		apply: func(f *faults) {
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if m, ok := p.(*packet.Publish); ok && len(m.Topic) > 255 {
					return nil
				}
				return p
			}
		},
	},
	{
		Name: "long-property-length-accepted", Shows: Warn,
		About:  "A Property Length of five bytes is accepted.",
		Breaks: []string{"v5/1.5.5-vbi-max-four-bytes"},
		apply:  tolerate(packet.RuleVarintBytes),
	},
	{
		Name: "padded-lengths-accepted", Shows: Warn,
		About:  "A length encoded in more bytes than necessary is accepted.",
		Breaks: []string{"v5/1.5.5-vbi-not-minimal"},
		apply:  tolerate(packet.RuleShortestLength, packet.RuleShortestVarint),
	},
	{
		Name: "length-in-characters", Shows: Run,
		About:  "The length of the Topic Name in a PUBLISH that the server sends counts characters, not bytes.",
		Breaks: []string{"v311/MQTT-1.5.3-1", "v5/MQTT-1.5.4-1"},
		apply: changesBytes(packet.PUBLISH, func(b []byte) []byte {
			body := bodyOf(b)
			binary.BigEndian.PutUint16(body, uint16(utf8.RuneCount(body[2:afterString(body, 0)])))
			return b
		}),
	},
	{
		Name: "surrogate-pair-accepted", Shows: Run,
		About:  "A Topic Name with an encoded surrogate pair is accepted; a lone surrogate is not.",
		Breaks: []string{"v311/MQTT-1.5.3-1", "v5/MQTT-1.5.4-1"},
		apply: func(f *faults) {
			f.Frame = func(s *server.Server, c *server.Conn, first byte, body []byte) bool {
				if f.Tolerated[packet.RuleTopicSurrogate] || !hasSurrogatePair(body) {
					return false
				}
				f.Tolerated[packet.RuleTopicSurrogate] = true
				defer delete(f.Tolerated, packet.RuleTopicSurrogate)
				s.Process(c, first, body)
				return true
			}
		},
	},
	{
		Name: "will-topic-bom-stripped", Shows: Run,
		About:  "U+FEFF is stripped from the start of a Will Topic.",
		Breaks: []string{"v311/MQTT-1.5.3-3", "v5/MQTT-1.5.4-3"},
		apply: func(f *faults) {
			f.Connect = func(p *packet.Connect) *packet.Connect {
				if p.Will != nil {
					p.Will.Topic = strings.TrimPrefix(p.Will.Topic, "\ufeff")
				}
				return p
			}
		},
	},
}

// hasSurrogatePair tells whether a high and a low surrogate are encoded in a row, three bytes each.
func hasSurrogatePair(b []byte) bool {
	for ; len(b) >= 6; b = b[1:] {
		if b[0] == 0xed && b[1]>>4 == 0xa && b[3] == 0xed && b[4]>>4 == 0xb {
			return true
		}
	}
	return false
}
