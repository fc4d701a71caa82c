package client

import (
	"bytes"
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// messageIntact is the statement that a client violates when it changes a message.
const messageIntact = "3.3.3-message-intact"

// contentDefects change or lose messages of some sizes or topics.
var contentDefects = []defect{{
	name: "long-payload-overwritten", summary: "Overwrites each payload after byte 200.",
	v5: messageIntact, v311: messageIntact,
	apply: onPayload(func(b []byte) []byte {
		return append(b[:min(len(b), 200)], bytes.Repeat([]byte("x"), max(0, len(b)-200))...)
	}),
}, {
	name: "payload-length-16-bit", summary: "Keeps the length of a payload in 16 bits.",
	v5: messageIntact, v311: messageIntact,
	apply: onPayload(func(b []byte) []byte { return b[:uint16(len(b))] }),
}, {
	name: "payload-ends-at-nul", summary: "Treats a payload as a string that ends at a zero byte.",
	v5: messageIntact, v311: messageIntact,
	apply: onPayload(func(b []byte) []byte {
		before, _, _ := bytes.Cut(b, []byte{0})
		return before
	}),
}, {
	name: "short-payload-has-property-length", summary: "Takes the Property Length for a part of a one-byte payload.",
	v5: messageIntact,
	apply: onPayload(func(b []byte) []byte {
		if len(b) == 1 {
			return []byte{0, b[0]}
		}
		return b
	}),
}, {
	name: "empty-payload-rejected", summary: "Closes the connection on a PUBLISH without a payload.",
	v5: "MQTT-4.3.2-4", v311: "MQTT-4.3.2-2",
	apply: closeOn(func(_ *connection, p *packet.Publish) bool { return len(p.Payload) == 0 }),
}, {
	name: "long-message-ignored", summary: "Neither acknowledges a message of more than 256 bytes nor closes the connection.",
	v5: "MQTT-4.5.0-2", v311: "MQTT-4.5.0-2",
	apply: ignore(func(_ *connection, p *packet.Publish) bool { return len(p.Payload) > 256 }),
}, {
	name: "topic-buffer-reused", summary: "Delivers each message under the topic of the first message of its connection.",
	v5: messageIntact + " MQTT-1.5.4-3", needs: "outgoing-aliases=no",
	apply: func(f *faults) {
		var first string
		f.opened.add(func(*connection) { first = "" })
		f.echoing.watch(func(_ *connection, e echoed) {
			if first == "" {
				first = e.out.Topic
			}
			e.out.Topic = first
		})
	},
}, {
	name: "alias-not-resolved", summary: "Acknowledges a message that has only a Topic Alias, but does not deliver it.",
	v5: "MQTT-3.3.2-10", needs: "topic-alias-maximum=4",
	apply: onIncoming(func(c *connection, p *packet.Publish) {
		if p.Properties.TopicAlias != nil {
			c.incomingAliases[*p.Properties.TopicAlias] = "unresolved"
		}
	}),
}, {
	name: "keeps-maximum-packet-size", summary: "Keeps the Maximum Packet Size of an earlier CONNACK if the next has none.",
	v5: "MQTT-3.2.2-15",
	apply: func(f *faults) {
		var kept *uint32
		f.incoming.add(each(func(_ *connection, p *packet.Connack) {
			if p.Properties.MaximumPacketSize == nil {
				p.Properties.MaximumPacketSize = kept
			}
			kept = p.Properties.MaximumPacketSize
		}))
	},
}, {
	name: "drops-above-receive-maximum", summary: "Forgets the messages in flight that exceed the Receive Maximum when it resumes.",
	v5: "MQTT-4.4.0-1 MQTT-4.3.2-3 MQTT-4.3.3-3",
	apply: func(f *faults) {
		f.established.add(func(c *connection) {
			c.session.flights = c.session.flights[:min(len(c.session.flights), c.limits.receiveMaximum)]
		})
	},
}}

// onPayload changes the payload of each echo.
func onPayload(change func([]byte) []byte) injection {
	return func(f *faults) {
		f.echoing.watch(func(_ *connection, e echoed) { e.out.Payload = change(slices.Clone(e.out.Payload)) })
	}
}
