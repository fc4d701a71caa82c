package client

import "github.com/mqttcheck/mqttcheck/reference/packet"

// validationDefects leave a packet that breaks a rule of format without the proper reaction.
var validationDefects = []defect{{
	name: "accepts-qos-3", summary: "Stays connected after a PUBLISH with QoS 3.",
	v5: "3.3.1.2-qos-3", v311: "MQTT-3.3.1-4 MQTT-4.8.0-1",
	apply: skip(packet.RuleQoS3),
}, {
	name: "accepts-pubrel-flags", summary: "Handles a PUBREL with wrong flag bits.",
	v5: "2.1.3-invalid-flags", v311: "MQTT-2.2.2-2 MQTT-4.8.0-1",
	apply: tolerate(packet.PUBREL, packet.RulePubrelFlags),
}, {
	name: "accepts-suback-flags", summary: "Handles a SUBACK with wrong flag bits.",
	v5: "2.1.3-invalid-flags", v311: "MQTT-2.2.2-2 MQTT-4.8.0-1",
	apply: tolerate(packet.SUBACK, packet.RuleAnswerFlags),
}, {
	name: "accepts-ill-formed-utf8", summary: "Stays connected after a topic that is not UTF-8 or encodes a surrogate.",
	v5: "1.5.4-ill-formed-utf8-malformed", v311: "MQTT-1.5.3-1 MQTT-4.8.0-1",
	apply: skip(packet.RuleTopicUTF8, packet.RuleTopicSurrogate),
}, {
	name: "accepts-nul", summary: "Stays connected after a topic that holds U+0000.",
	v5: "1.5.4-nul-malformed", v311: "MQTT-1.5.3-2 MQTT-4.8.0-1",
	apply: skip(packet.RuleTopicNUL),
}, {
	name: "accepts-identifier-zero", summary: "Stays connected after a PUBLISH with the Packet Identifier 0.",
	v311:  "MQTT-4.8.0-1",
	apply: skip(packet.RulePublishID),
}, {
	name: "accepts-topic-wildcard", summary: "Stays connected after a PUBLISH with a wildcard in its topic.",
	v311:  "MQTT-4.8.0-1",
	apply: skip(packet.RuleTopicWild),
}, {
	name: "accepts-reserved-type", summary: "Stays connected after a packet of a reserved type.",
	v5: "2.1.2-packet-type-0", v311: "MQTT-4.8.0-1 2.2.1-reserved-types",
	apply: skip(packet.RuleReservedType),
}, {
	name: "accepts-disconnect-flags", summary: "Closes without DISCONNECT 0x81 after a DISCONNECT with wrong flag bits.",
	v5:    "MQTT-3.14.1-1 2.1.3-invalid-flags",
	apply: tolerate(packet.DISCONNECT, packet.RuleDisconnectFlags),
}, {
	name: "accepts-auth-flags", summary: "Stays connected after an AUTH with wrong flag bits.",
	v5:    "MQTT-3.15.1-1 2.1.3-invalid-flags",
	apply: skip(packet.RuleAuthFlags),
}}

// skip drops a packet that breaks one of the rules. An echo of it would violate other statements.
func skip(rules ...packet.Rule) injection {
	return func(f *faults) {
		if f.skips == nil {
			f.skips = map[packet.Rule]bool{}
		}
		for _, r := range rules {
			f.skips[r] = true
		}
	}
}

// tolerate handles a packet of a kind although it breaks the rule.
func tolerate(kind packet.Type, rule packet.Rule) injection {
	return func(f *faults) {
		f.tolerates = append(f.tolerates, func(_ *connection, k packet.Type, r packet.Rule) bool {
			return k == kind && r == rule
		})
	}
}
