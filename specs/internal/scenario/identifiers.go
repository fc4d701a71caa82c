package scenario

import (
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// ExpectSameIdentifier asserts that the next answer of a type has the Packet Identifier.
// That it comes at all is the matter of other checks.
func ExpectSameIdentifier(c *probe.Client, kind wire.Type, id uint16) {
	a := c.Answer(kind)
	if !a.Came {
		probe.Inconclusive("no %s", kind)
	}
	Expect(a).To(probe.BePacket(HaveField("ID", id)), "%s has the same Packet Identifier", kind)
}

// InFlight are the payloads of the messages in flight, by Packet Identifier.
type InFlight map[uint16]string

// ExpectUnused asserts that no other message in flight has the Packet Identifier of
// each message, and adds them.
func (o InFlight) ExpectUnused(list ...wire.Publish) {
	for _, p := range list {
		if owner, used := o[p.ID]; used && owner != p.Payload {
			Expect(p).NotTo(HaveField("ID", p.ID), "the server gives a new message an unused Packet Identifier, not that of %q, which is in flight", owner)
		}
		o[p.ID] = p.Payload
	}
}

// PublishWithIdentifier has messages at QoS 1 and, if possible, 2 published under one identifier, up to
// their arrival. That an exchange works at all is the matter of other checks.
func PublishWithIdentifier(c *probe.Client, topic string, id uint16, sub *probe.Client) {
	for _, qos := range QoSFrom(c, 1) {
		c.Publish(wire.Publish{Topic: topic, QoS: qos, ID: id, Payload: "at " + Digit(qos)})
		sub.Delivery()
	}
}

// ExpectIdentifierUsable asserts of the same that it works.
func ExpectIdentifierUsable(c *probe.Client, topic string, id uint16, sub *probe.Client, open ...wire.Publish) {
	for _, qos := range QoSFrom(c, 1) {
		kind := Either(qos == 1, wire.PUBACK, wire.PUBREC)
		c.Send(wire.Publish{Topic: topic, QoS: qos, ID: id, Payload: "at " + Digit(qos)})
		Expect(c.Answer(kind)).To(probe.BePacket(And(HaveField("ID", id), HaveField("Code", BeNumerically("<", 0x80)))), "%s accepts the message", kind)
		if qos == 2 {
			c.Send(wire.Ack{Type: wire.PUBREL, ID: id})
			Expect(c.Answer(wire.PUBCOMP)).To(probe.BePacket(HaveField("ID", id)), "the exchange is completed")
		}
		a := sub.Answer(wire.PUBLISH)
		for _, p := range open {
			if a.Came {
				break
			}
			c.Acknowledge(p)
			if sub.Answer(wire.PUBLISH).Came {
				probe.Unsupported("the broker forwards a client's messages only after the client has acknowledged the retransmitted ones")
			}
		}
		Expect(a).To(probe.BePacket(HaveField("Payload", "at "+Digit(qos))), "the server forwards the message")
		sub.Acknowledge(a.Publish())
	}
}

// HasID picks PUBLISH packets and acknowledgements by their Packet Identifier.
func HasID(id uint16) func(wire.Received) bool {
	return func(r wire.Received) bool {
		switch p := r.Packet.(type) {
		case wire.Publish:
			return p.ID == id
		case wire.Ack:
			return p.ID == id
		}
		return false
	}
}

// PublishWithoutPubrel publishes at QoS 2 without PUBREL, and returns the Packet Identifier
// that is in use from then on.
func PublishWithoutPubrel(b *probe.Broker, c *probe.Client) uint16 {
	const id = 77
	c.Send(wire.Publish{Topic: b.Topic(), QoS: 2, ID: id, Payload: "open"})
	if code := c.Awaits(wire.PUBREC).Ack().Code; code >= 0x80 {
		probe.Inconclusive("the set-up needs a message in flight, but PUBREC has code 0x%02x", code)
	}
	return id
}
