package client

import (
	"time"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// The properties with which the policy ack-properties explains a packet.
const explanation = "handled by the reference client of mqttcheck"

var explainingProperty = packet.UserProperty{Name: "handled-by", Value: "the reference client of mqttcheck"}

// send writes a packet, unless it exceeds the server's Maximum Packet Size. [v5/MQTT-3.2.2-15]
func (c *connection) send(p packet.Packet) {
	if c.end != stillOpen { // [v5/MQTT-3.14.4-1] [v311/MQTT-3.14.4-2]
		return
	}
	b := c.encode(p)
	if len(b) > c.limits.packetSize && !c.faults.sendsOversized[p.Type()] {
		return
	}
	c.write(c.faults.distort(c, p, b))
}

func (c *connection) write(b []byte) {
	if len(b) > 0 {
		c.link.write(b)
		c.lastSent = time.Now()
	}
}

// encode returns the bytes of a packet. An acknowledgement may spell out the Reason Code 0 and the
// Property Length 0 that its short form implies. [v5/3.4.2.1-puback-short-form]
func (c *connection) encode(p packet.Packet) []byte {
	b := packet.Append(nil, c.version, p)
	if _, isAck := p.(*packet.Ack); isAck {
		for int(b[1]) < c.policy.ackLength && len(b) < c.limits.packetSize {
			b = append(b, 0)
			b[1]++
		}
	}
	return b
}

func (c *connection) fits(p packet.Packet) bool {
	return packet.Size(c.version, p) <= c.limits.packetSize
}

// acknowledge sends PUBACK, PUBREC, PUBREL or PUBCOMP with the identifier of the PUBLISH.
// [v5/MQTT-2.2.1-5] [v311/MQTT-2.3.1-6]
func (c *connection) acknowledge(kind packet.Type, id uint16, code packet.ReasonCode) {
	p := &packet.Ack{Kind: kind, ID: id, Code: code}
	c.explain(p, &p.Properties)
	c.send(p)
}

// explain adds the properties of the policy to p, and leaves out those that make it too large.
func (c *connection) explain(p packet.Packet, properties *packet.Properties) {
	if c.policy.reasonString {
		properties.ReasonString = ptr(explanation)
	}
	if c.policy.userProperty {
		properties.UserProperties = []packet.UserProperty{explainingProperty}
	}
	if c.faults.sendsOversized[p.Type()] {
		return
	}
	if !c.fits(p) { // [v5/MQTT-3.4.2-3] [v5/MQTT-3.5.2-3] [v5/MQTT-3.6.2-3] [v5/MQTT-3.7.2-3] [v5/MQTT-3.14.2-4]
		properties.UserProperties = nil
	}
	if !c.fits(p) { // [v5/MQTT-3.4.2-2] [v5/MQTT-3.5.2-2] [v5/MQTT-3.6.2-2] [v5/MQTT-3.7.2-2] [v5/MQTT-3.14.2-3]
		properties.ReasonString = nil
	}
}
