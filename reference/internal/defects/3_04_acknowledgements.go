package defects

import (
	"bytes"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// acknowledgementDefects break sections 3.4 to 3.7: PUBACK, PUBREC, PUBREL and PUBCOMP.
var acknowledgementDefects = []Defect{
	{
		Name: "not-authorized-is-success", Shows: Warn,
		About:  "The Reason Code 0x87 is accepted in PUBREL and PUBCOMP.",
		Breaks: []string{"v5/3.4-ack-undefined-code"},
		apply:  readsCode(2, 0x87, packet.Success, packet.PUBREL, packet.PUBCOMP),
	},
	{
		Name: "share-offline-not-counted", Shows: Warn,
		About:  "The server reports No matching subscribers when the only member of a Shared Subscription is offline.",
		Breaks: []string{"v5/3.4.2.1-puback-pubrec-code-10"},
		apply: func(f *faults) {
			away := map[*server.Conn]bool{}
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if pub, ok := p.(*packet.Publish); ok {
					away[c] = onlyOffline(s, pub.Topic)
				}
				return p
			}
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if ack, ok := p.(*packet.Ack); ok && ack.Kind == packet.PUBACK && away[c] && c.IsV5() {
					ack.Code = packet.NoMatchingSubscribers
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "pubrel-flags-ignored", Shows: Run,
		About:  "The flag bits of PUBREL are not checked.",
		Breaks: []string{"v311/MQTT-3.6.1-1", "v5/MQTT-3.6.1-1"},
		apply:  tolerate(packet.RulePubrelFlags),
	},
	{
		Name: "puback-long", Shows: Run,
		About:  "PUBACK has a third byte in MQTT 3.1.1.",
		Breaks: []string{"v311/3.4-fixed-lengths"},
		apply: func(f *faults) {
			f.Encoded = func(c *server.Conn, p packet.Packet, b []byte) []byte {
				if p.Type() != packet.PUBACK || c.IsV5() {
					return b
				}
				return append([]byte{b[0], 3}, append(append([]byte{}, b[2:]...), 0)...)
			}
		},
	},
	{
		Name: "puback-code-unchecked", Shows: Warn,
		About:  "Any Reason Code is accepted in PUBACK.",
		Breaks: []string{"v5/3.4-ack-undefined-code"},
		apply:  tolerate(packet.RulePubackCode),
	},
	{
		Name: "pubrec-code-unchecked", Shows: Warn,
		About:  "Any Reason Code is accepted in PUBREC.",
		Breaks: []string{"v5/3.4-ack-undefined-code"},
		apply:  tolerate(packet.RulePubrecCode),
	},
	{
		Name: "pubrel-code-unchecked", Shows: Warn,
		About:  "Any Reason Code is accepted in PUBREL.",
		Breaks: []string{"v5/3.4-ack-undefined-code"},
		apply:  tolerate(packet.RulePubrelCode),
	},
	{
		Name: "pubcomp-code-unchecked", Shows: Warn,
		About:  "Any Reason Code is accepted in PUBCOMP.",
		Breaks: []string{"v5/3.4-ack-undefined-code"},
		apply:  tolerate(packet.RulePubcompCode),
	},
	{
		Name: "puback-code-sent", Shows: Run,
		About:  "PUBACK reports No matching subscribers with the undefined code 0x11.",
		Breaks: []string{"v5/MQTT-3.4.2-1"},
		apply:  changesBytesV5(packet.PUBACK, instead(packet.NoMatchingSubscribers, 0x11)),
	},
	{
		Name: "pubrec-code-sent", Shows: Run,
		About:  "PUBREC reports No matching subscribers with the undefined code 0x11.",
		Breaks: []string{"v5/MQTT-3.5.2-1"},
		apply:  changesBytesV5(packet.PUBREC, instead(packet.NoMatchingSubscribers, 0x11)),
	},
	{
		Name: "pubcomp-code-sent", Shows: Run,
		About:  "PUBCOMP reports an unknown Packet Identifier with the undefined code 0x93.",
		Breaks: []string{"v5/MQTT-3.7.2-1"},
		apply:  changesBytesV5(packet.PUBCOMP, instead(packet.PacketIdentifierNotFound, 0x93)),
	},
	{
		Name: "reason-strings-twice-accepted", Shows: Warn,
		About: "Acknowledgements with two Reason Strings are accepted.",
		Breaks: []string{
			"v5/3.4.2.2.2-puback-reason-string-twice", "v5/3.5.2.2.2-pubrec-reason-string-twice",
			"v5/3.6.2.2.2-pubrel-reason-string-twice", "v5/3.7.2.2.2-pubcomp-reason-string-twice",
		},
		apply: tolerate(packet.RulePubackReasonStringTwice, packet.RulePubrecReasonStringTwice,
			packet.RulePubrelReasonStringTwice, packet.RulePubcompReasonStringTwice),
	},
	{
		Name: "pubrel-code", Shows: Run,
		About:  "PUBREL has a code that only PUBREC may have.",
		Breaks: []string{"v5/MQTT-3.6.2-1"},
		apply:  releasesWith(packet.Success, packet.NoMatchingSubscribers),
	},
	{
		Name: "pubrel-unknown-code", Shows: Run,
		About:  "PUBREL for an identifier that is not known has a code that only PUBREC may have.",
		Breaks: []string{"v5/MQTT-3.6.2-1"},
		apply:  releasesWith(packet.PacketIdentifierNotFound, packet.UnspecifiedError),
	},
	{
		Name: "qos2-window-code", Shows: Run,
		About:  "With 100 QoS 2 messages in flight, the next gets a PUBREC with the code Receive Maximum exceeded.",
		Breaks: []string{"v5/MQTT-3.5.2-1"},
		apply: publishedAtQoS2(func(s *server.Server, c *server.Conn, p *packet.Publish) packet.Packet {
			if !c.IsV5() || len(c.Session.Pending) < 100 || c.Session.Pending[p.ID] {
				return p
			}
			s.Send(c, &packet.Ack{Kind: packet.PUBREC, ID: p.ID, Code: packet.ReceiveMaximumExceeded})
			return nil
		}),
	},
	{
		Name: "unsuback-with-code", Shows: Run,
		About:  "UNSUBACK has a code in MQTT 3.1.1.",
		Breaks: []string{"v311/3.4-fixed-lengths"},
		apply: func(f *faults) {
			f.Encoded = func(c *server.Conn, p packet.Packet, b []byte) []byte {
				if p.Type() == packet.UNSUBACK && !c.IsV5() {
					return append([]byte{b[0], b[1] + 1}, append(slices.Clone(b[2:]), 0)...)
				}
				return b
			}
		},
	},
	{
		Name: "acks-with-code-alone-ignored", Shows: Run,
		About: "An acknowledgement with a Reason Code but no Property Length is ignored.",
		Breaks: []string{
			"v5/3.4.2.1-puback-short-form", "v5/3.5.2.1-pubrec-short-form", "v5/3.6.2.1-pubrel-short-form",
			"v5/3.7.2.1-pubcomp-short-form", "v5/MQTT-4.3.3-4", "v5/4.9-quota-puback-error",
			"v5/4.9-quota-pubrec-error", "v5/MQTT-4.4.0-2", "v5/MQTT-4.8.2-6", "v5/MQTT-4.3.3-11",
		},
		apply: func(f *faults) {
			f.Frame = func(_ *server.Server, c *server.Conn, first byte, body []byte) bool {
				kind := packet.Type(first >> 4)
				return c.IsV5() && kind >= packet.PUBACK && kind <= packet.PUBCOMP && len(body) == 3
			}
		},
	},
	{
		Name: "ack-user-property-once", Shows: Run,
		About:  "An acknowledgement with several User Properties is refused.",
		Breaks: []string{"v5/3.4-ack-user-property-repeats"},
		apply: userPropertyOnce(func(p packet.Packet) []packet.UserProperty {
			if a, ok := p.(*packet.Ack); ok {
				return a.Properties.UserProperties
			}
			return nil
		}),
	},
	{
		Name: "puback-reason-string-closes", Shows: Run,
		About:  "A PUBACK with a Reason String closes the connection.",
		Breaks: []string{"v5/MQTT-4.1.0-1"},
		apply: closesOn(func(_ *server.Server, _ *server.Conn, p packet.Packet) bool {
			ack, ok := p.(*packet.Ack)
			return ok && ack.Kind == packet.PUBACK && ack.Properties.ReasonString != nil
		}),
	},
	{
		Name: "hash-subscribers-not-counted", Shows: Warn,
		About:  "A message that only filters with # match is delivered, and acknowledged with No matching subscribers.",
		Breaks: []string{"v5/3.4.2.1-puback-pubrec-code-10"},
		apply: func(f *faults) {
			uncounted := false
			f.matched = func(_ *server.Server, _ *server.Message, found map[*server.Session]*server.Match) {
				uncounted = len(found) > 0
				for _, match := range found {
					for _, sub := range match.Subs {
						uncounted = uncounted && strings.HasSuffix(sub.Match, "#")
					}
				}
			}
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				ack, ok := p.(*packet.Ack)
				answersPublish := ok && (ack.Kind == packet.PUBACK || ack.Kind == packet.PUBREC)
				if answersPublish && uncounted && c.IsV5() && ack.Code == packet.Success {
					ack.Code = packet.NoMatchingSubscribers
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "resumed-pubrel-not-found", Shows: Warn,
		About:  "In a resumed Session, PUBREL has the code Packet Identifier not found.",
		Breaks: []string{"v5/3.6.2.1-pubrel-pubcomp-code-92"},
		apply: func(f *faults) {
			resumed := map[*server.Session]bool{}
			f.Attached = func(_ *server.Server, se *server.Session, again bool) { resumed[se] = again }
			f.SessionEnded = func(_ *server.Server, se *server.Session) { delete(resumed, se) }
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if ack, ok := p.(*packet.Ack); ok && ack.Kind == packet.PUBREL && c.IsV5() && resumed[c.Session] {
					ack.Code = packet.PacketIdentifierNotFound
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "long-failing-pubcomp-ignored", Shows: Run,
		About:  "A PUBCOMP with an error code and a Property Length of 0 is ignored.",
		Breaks: []string{"v5/4.9-quota-puback-error"},
		apply: func(f *faults) {
			f.Frame = func(_ *server.Server, c *server.Conn, first byte, body []byte) bool {
				failing := len(body) == 4 && body[2] == byte(packet.PacketIdentifierNotFound) && body[3] == 0
				return c.IsV5() && packet.Type(first>>4) == packet.PUBCOMP && failing
			}
		},
	},
}

// instead replaces the code of an acknowledgement.
func instead(due packet.ReasonCode, sent byte) func(packet.Packet, []byte) []byte {
	return func(p packet.Packet, b []byte) []byte {
		if p.(*packet.Ack).Code != due {
			return b
		}
		changed := bytes.Clone(b)
		changed[len(b)-len(bodyOf(b))+2] = sent
		return changed
	}
}

// releasesWith makes a defect of giving another code in PUBREL.
func releasesWith(right, wrong packet.ReasonCode) func(*faults) {
	return func(f *faults) {
		f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
			if a, ok := p.(*packet.Ack); ok && a.Kind == packet.PUBREL && c.IsV5() && a.Code == right {
				a.Code = wrong
			}
			return []packet.Packet{p}
		}
	}
}
