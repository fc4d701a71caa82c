package client

import "github.com/mqttcheck/mqttcheck/reference/packet"

// The statements that a client violates when it leaves out PUBREL.
const (
	noPubrel5   = " MQTT-4.3.3-4 MQTT-4.3.3-5 MQTT-4.4.0-1"
	noPubrel311 = " MQTT-4.3.3-1 MQTT-4.4.0-1"
)

// The statements that a client violates when it sets DUP in the first transmission of a message.
const (
	firstDup5   = " MQTT-4.3.2-2 MQTT-4.3.3-2 MQTT-3.3.1-3"
	firstDup311 = " MQTT-4.3.2-1 MQTT-4.3.3-1 MQTT-3.3.1-3"
)

// senderDefects concern outgoing messages on one connection.
var senderDefects = []defect{{
	name: "no-pubrel", summary: "Never sends PUBREL.",
	v5: noPubrel5, v311: noPubrel311,
	apply: omit(packet.PUBREL),
}, {
	name: "pubrel-identifier-wrong", summary: "Sends PUBREL with another Packet Identifier.",
	v5: "MQTT-2.2.1-5" + noPubrel5, v311: "MQTT-2.3.1-6" + noPubrel311,
	apply: wrongIdentifier(packet.PUBREL),
}, {
	name: "pubrel-order-reversed", summary: "Holds PUBRELs for a moment and sends them in reverse order.",
	v5: "MQTT-4.6.0-4", v311: "MQTT-4.6.0-4",
	apply: reverse(packet.PUBREL),
}, {
	name: "pubrel-after-error", summary: "Answers a PUBREC that has an error code with PUBREL.",
	v5: "MQTT-4.4.0-2 MQTT-4.3.3-4",
	apply: onIncoming(func(c *connection, p *packet.Ack) {
		if p.Kind == packet.PUBREC && isError(p.Code) {
			c.acknowledge(packet.PUBREL, p.ID, packet.Success)
		}
	}),
}, {
	name: "pubrec-0x10-is-error", summary: "Abandons a message on PUBREC 0x10, which means success.",
	v5: "MQTT-4.3.3-4 2.4-reason-code-ranges" + noPubrel5 + overQuota,
	apply: onIncoming(func(_ *connection, p *packet.Ack) {
		if p.Kind == packet.PUBREC && p.Code == packet.NoMatchingSubscribers {
			p.Code = packet.UnspecifiedError
		}
	}),
}, {
	name: "publish-identifier-zero", summary: "Gives a message the Packet Identifier 0.",
	v5: "MQTT-2.2.1-3", v311: "MQTT-2.3.1-1",
	apply: func(f *faults) {
		f.numbered.watch(func(c *connection, p *packet.Publish) {
			if !c.session.inFlight(0) {
				p.ID = 0
			}
		})
		f.tolerates = append(f.tolerates, func(c *connection, _ packet.Type, r packet.Rule) bool {
			return r == packet.RuleAckID && c.session.inFlight(0)
		})
	},
}, {
	name: "qos1-identifier-reused", summary: "Gives a new QoS 1 message the identifier of a message in flight.",
	v5: "MQTT-4.3.2-1 MQTT-2.2.1-3 MQTT-4.3.2-3", v311: "MQTT-2.3.1-2 MQTT-4.3.2-1 MQTT-2.3.1-3",
	apply: reuseIdentifier(1),
}, {
	name: "qos2-identifier-reused", summary: "Gives a new QoS 2 message the identifier of a message in flight.",
	v5:    "MQTT-4.3.3-1 MQTT-2.2.1-3 MQTT-4.3.3-3 MQTT-4.3.3-5 MQTT-4.3.3-6",
	v311:  "MQTT-2.3.1-2 MQTT-4.3.3-1 MQTT-2.3.1-3",
	apply: reuseIdentifier(2),
}, {
	name: "dup-copied", summary: "Copies DUP from the incoming message to its echo.",
	v5: "MQTT-3.3.1-3" + firstDup5, v311: "MQTT-3.3.1-3" + firstDup311,
	apply: func(f *faults) {
		f.echoing.watch(func(c *connection, e echoed) { e.out.Dup = e.in.Dup && min(e.out.QoS, c.limits.qos) > 0 })
	},
}, {
	name: "dup-on-first-transmission", summary: "Sets DUP in every QoS 1 and QoS 2 PUBLISH.",
	v5: firstDup5, v311: firstDup311,
	apply: edit(func(p *packet.Publish) { p.Dup = p.QoS > 0 }),
}}

func reuseIdentifier(qos byte) injection {
	return func(f *faults) {
		f.numbered.watch(func(c *connection, p *packet.Publish) {
			for _, other := range c.session.flights {
				if p.QoS == qos && other.message.QoS == qos {
					p.ID = other.message.ID
				}
			}
		})
	}
}
