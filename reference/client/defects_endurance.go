package client

import (
	"math"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// enduranceDefects show only after much traffic or time.
var enduranceDefects = []defect{{
	name: "identifier-wraps-onto-one-in-flight", summary: "Counts its Packet Identifiers from 1 again after 65535, whatever is in flight.",
	v5: "MQTT-2.2.1-3 MQTT-4.3.2-1", v311: "MQTT-2.3.1-2 MQTT-4.3.2-1", deep: true,
	apply: countIdentifiers(func(last uint16) uint16 { return last%math.MaxUint16 + 1 }),
}, {
	name: "identifier-wraps-to-zero", summary: "Uses the Packet Identifier 0 after 65535.",
	v5: "MQTT-2.2.1-3", v311: "MQTT-2.3.1-1", deep: true,
	apply: countIdentifiers(func(last uint16) uint16 { return last + 1 }),
}, {
	name: "stops-at-last-identifier", summary: "Publishes nothing more once it has used the Packet Identifier 65535.",
	v5: "MQTT-2.2.1-3", v311: "MQTT-2.3.1-2", needs: "identifiers=counting", deep: true,
	apply: func(f *faults) {
		f.echoing.add(func(c *connection, _ echoed) bool { return c.lastID != math.MaxUint16 })
	},
}, {
	name: "short-write-dropped", summary: "Drops the rest of a packet that the network does not accept at once.",
	v5: messageIntact, v311: messageIntact, deep: true,
	apply: func(f *faults) {
		f.outgoing.watch(func(c *connection, _ packet.Packet) {
			_ = c.link.tcp.SetWriteDeadline(time.Now().Add(100 * time.Millisecond)) // a closed link writes nothing anyway
		})
	},
}, {
	name: "late-retransmission-without-dup", summary: "Retransmits a QoS 2 PUBLISH with DUP 0 after 30 s without PUBREC.",
	v5: "MQTT-3.3.1-1 MQTT-4.4.0-1", v311: "MQTT-3.3.1-1", deep: true,
	apply: func(f *faults) {
		f.numbered.watch(func(c *connection, p *packet.Publish) {
			if p.QoS < 2 {
				return
			}
			c.after(30*time.Second, func() {
				if unanswered := c.session.find(p.ID, packet.PUBREC); unanswered != nil {
					c.sendPublish(unanswered.message)
				}
			})
		})
	},
}}

// countIdentifiers numbers the messages without looking at those in flight.
func countIdentifiers(next func(last uint16) uint16) injection {
	return func(f *faults) {
		last := uint16(100) // above those of the first requests
		f.numbered.watch(func(c *connection, p *packet.Publish) {
			last = next(last)
			p.ID, c.lastID = last, last
		})
	}
}
