package client

import (
	"encoding/binary"
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// formatDefects concern the format of PUBLISH, of acknowledgements and of all packets.
var formatDefects = []defect{{
	name: "topic-ill-formed", summary: "Publishes once on a topic that is not UTF-8.",
	v5: "MQTT-3.3.2-1 MQTT-1.5.4-1", v311: "MQTT-3.3.2-1 MQTT-1.5.3-1",
	apply: strayTopic("status/" + illFormed),
}, {
	name: "topic-surrogate", summary: "Publishes once on a topic that encodes a surrogate.",
	v5: "MQTT-1.5.4-1 MQTT-3.3.2-1", v311: "MQTT-1.5.3-1 MQTT-3.3.2-1",
	apply: strayTopic("status/" + surrogate),
}, {
	name: "topic-nul", summary: "Publishes once on a topic that holds U+0000.",
	v5: "MQTT-4.7.3-2 MQTT-1.5.4-2 MQTT-3.3.2-1", v311: "MQTT-4.7.3-2 MQTT-1.5.3-2 MQTT-3.3.2-1",
	apply: strayTopic("status/" + nul),
}, {
	name: "topic-wildcard", summary: "Publishes once on a topic that holds a wildcard.",
	v5: "MQTT-3.3.2-2 MQTT-4.7.0-1", v311: "MQTT-3.3.2-2 MQTT-4.7.1-1",
	apply: strayTopic("status/+"),
}, {
	name: "topic-empty", summary: "Publishes once with an empty topic and no Topic Alias.",
	v5: "MQTT-4.7.3-1 3.3.2.1-empty-topic-no-alias", v311: "MQTT-4.7.3-1",
	apply: strayTopic(""),
}, {
	name: "publish-qos-3", summary: "Publishes once with both QoS bits set.",
	v5: "MQTT-3.3.1-4 3.3.1.2-qos-3", v311: "MQTT-3.3.1-4",
	apply: strayPacket(&packet.Publish{Topic: "status", QoS: 3, ID: 30000}),
}, {
	name: "property-length-missing", summary: "Publishes once without the Property Length.",
	v5: "MQTT-2.2.2-1",
	apply: stray(func(packet.Version) []byte {
		return packet.Append(nil, packet.V311, &packet.Publish{Topic: "status"})
	}),
}, {
	name: "qos0-with-identifier", summary: "Puts a Packet Identifier into a QoS 0 PUBLISH.",
	v5: "MQTT-2.2.1-2", v311: "MQTT-2.3.1-5",
	apply: reframe(packet.PUBLISH, func(fr *frame) {
		if qos := fr.first >> 1 & 3; qos == 0 {
			afterTopic := 2 + int(binary.BigEndian.Uint16(fr.body))
			fr.body = slices.Insert(fr.body, afterTopic, 0, 1)
		}
	}),
}, {
	name: "qos0-with-dup", summary: "Sets DUP in a QoS 0 PUBLISH.",
	v5: "MQTT-3.3.1-2 MQTT-4.3.1-1 MQTT-3.3.1-3", v311: "MQTT-3.3.1-2 MQTT-4.3.1-1 MQTT-3.3.1-3",
	apply: edit(func(p *packet.Publish) { p.Dup = p.Dup || p.QoS == 0 }),
}, {
	name: "user-property-ill-formed", summary: "Publishes with a User Property whose value is not UTF-8.",
	v5: "MQTT-1.5.7-1 MQTT-1.5.4-1",
	apply: edit(func(p *packet.Publish) {
		p.Properties.UserProperties = []packet.UserProperty{{Name: "origin", Value: illFormed}}
	}),
}, {
	name: "user-property-nul", summary: "Publishes with a User Property whose name holds U+0000.",
	v5: "MQTT-1.5.4-2 MQTT-1.5.7-1",
	apply: edit(func(p *packet.Publish) {
		p.Properties.UserProperties = []packet.UserProperty{{Name: "origin" + nul, Value: "echo"}}
	}),
}, {
	name: "response-topic-ill-formed", summary: "Publishes with a Response Topic that is not UTF-8.",
	v5:    "MQTT-3.3.2-13 MQTT-1.5.4-1",
	apply: edit(func(p *packet.Publish) { p.Properties.ResponseTopic = ptr("reply/" + illFormed) }),
}, {
	name: "response-topic-wildcard", summary: "Publishes with a wildcard in the Response Topic.",
	v5:    "MQTT-3.3.2-14 MQTT-4.7.0-1",
	apply: edit(func(p *packet.Publish) { p.Properties.ResponseTopic = ptr("reply/#") }),
}, {
	name: "content-type-ill-formed", summary: "Publishes with a Content Type that is not UTF-8.",
	v5:    "MQTT-3.3.2-19 MQTT-1.5.4-1",
	apply: edit(func(p *packet.Publish) { p.Properties.ContentType = ptr("text/" + illFormed) }),
}, {
	name: "publish-subscription-identifier", summary: "Publishes with a Subscription Identifier.",
	v5:    "MQTT-3.3.4-6",
	apply: edit(func(p *packet.Publish) { p.Properties.SubscriptionIdentifiers = []uint32{1} }),
}, {
	name: "remaining-length-128-wrong", summary: "Writes a Remaining Length of 128 as the single byte 0x80.",
	v5: "2.1.4-packet-shorter-than-fields", v311: "2.2.3-short-packet",
	apply: rewrite(packet.PUBLISH, func(b []byte) []byte {
		if len(frameOf(b).body) == 128 {
			return slices.Delete(b, 2, 3)
		}
		return b
	}),
}, {
	name: "remaining-length-padded", summary: "Writes the Remaining Length of PUBLISH with one byte too many.",
	v5: "MQTT-1.5.5-1 1.5.5-vbi-not-minimal",
	apply: rewrite(packet.PUBLISH, func(b []byte) []byte {
		bodyAt := len(b) - len(frameOf(b).body)
		b[bodyAt-1] |= 0x80
		return slices.Insert(b, bodyAt, 0)
	}),
}, {
	name: "puback-flags-wrong", summary: "Sends PUBACK with the flag bits 0010.",
	v5: "MQTT-2.1.3-1", v311: "MQTT-2.2.2-1",
	apply: withFlags(packet.PUBACK, 2),
}, {
	name: "pubrel-flags-wrong", summary: "Sends PUBREL with the flag bits 0000.",
	v5: "MQTT-3.6.1-1 MQTT-2.1.3-1", v311: "MQTT-3.6.1-1 MQTT-2.2.2-1",
	apply: withFlags(packet.PUBREL, 0),
}, {
	name: "puback-code-undefined", summary: "Sends PUBACK with a Reason Code that is not defined for it.",
	v5:    "MQTT-3.4.2-1 3.4-ack-undefined-code",
	apply: undefinedCode(packet.PUBACK),
}, {
	name: "pubrec-code-undefined", summary: "Sends PUBREC with a Reason Code that is not defined for it.",
	v5:    "MQTT-3.5.2-1 3.4-ack-undefined-code",
	apply: undefinedCode(packet.PUBREC),
}, {
	name: "pubrel-code-undefined", summary: "Sends PUBREL with a Reason Code that is not defined for it.",
	v5:    "MQTT-3.6.2-1 3.4-ack-undefined-code",
	apply: undefinedCode(packet.PUBREL),
}, {
	name: "pubcomp-code-undefined", summary: "Sends PUBCOMP with a Reason Code that is not defined for it.",
	v5:    "MQTT-3.7.2-1 3.4-ack-undefined-code",
	apply: undefinedCode(packet.PUBCOMP),
}, {
	name: "disconnect-code-undefined", summary: "Sends DISCONNECT with a Reason Code that is not defined for it.",
	v5:    "MQTT-3.14.2-1 MQTT-3.14.1-1",
	apply: edit(func(p *packet.Disconnect) { p.Code = packet.PacketIdentifierInUse }),
}, {
	name: "auth-without-method", summary: "Sends AUTH once, though its CONNECT named no Authentication Method.",
	v5: "MQTT-4.12.0-7 MQTT-4.12.1-1 3.15-auth-without-method",
	apply: strayPacket(&packet.Auth{
		Code: packet.ReAuthenticate, Properties: packet.Properties{AuthenticationMethod: ptr("PLAIN")},
	}),
}}

func strayTopic(topic string) injection {
	return strayPacket(&packet.Publish{Topic: topic, Payload: []byte("online")})
}

// undefinedCode uses a code below 0x80, so that a lenient server still takes it for success.
func undefinedCode(kind packet.Type) injection {
	return editAck(kind, func(p *packet.Ack) { p.Code = packet.GrantedQoS1 })
}
