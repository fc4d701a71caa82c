package specs

import (
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// messageOrdering holds the checks of section 4.6, Message ordering.
func messageOrdering(b *probe.Broker, v version) {
	Describe("4.6 Message ordering:", func() {
		ordering(b, v)
		key := v.key("v311/MQTT-4.6.0-1", "v5/4.6-server-resend-order")
		It("retransmitted messages arrive before newer ones", v.ID("4.6", "in-flight-before-queued"), Needs(probe.Sessions), v.Statement("v311/MQTT-4.6.0-1", "v5/4.6-server-resend-order"), func() {
			topic := b.Topic()
			sub, resume := scenario.Offline(b, topic, 1)
			pub := b.Connect("pub")
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "0"})
			sub.Unacknowledged()
			sub.Drop()
			for _, later := range scenario.Numbers(orderedMessages)[1:] {
				pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: later})
			}

			got := scenario.Payloads(scenario.Collect(resume("again"), scenario.After(pub, topic, 1), scenario.AtLeast(orderedMessages)))
			if len(got) < orderedMessages {
				probe.Inconclusive("of %d messages %d arrived", orderedMessages, len(got))
			}
			probe.Warns(key).Expect(got[0]).To(Equal("0"), "the server retransmits the message in flight before it sends those that were published later")
		})
	})
}

func ordering(b *probe.Broker, v version) {
	for _, qos := range []byte{0, 1, 2} {
		It("messages from one client on one topic at QoS "+scenario.Digit(qos)+" keep their order", v.ID("4.6", "live-order", qosLevel(qos)), lengthy, needsAtQoS(qos), v.Statement("v311/MQTT-4.6.0-6", "v5/MQTT-4.6.0-5"), func() {
			const n = 30
			topic := b.Topic()
			sub := b.Connect("sub").Subscribe(topic, qos)
			pub := b.Connect("pub")

			scenario.PublishNumbered(pub, topic, qos, n)

			scenario.ExpectAllInOrder(scenario.Collect(sub, scenario.After(pub, topic, qos), scenario.AtLeast(n)), n)
		})
	}

	for _, c := range []struct {
		qos   byte
		other bool
	}{{1, false}, {2, false}, {1, true}} {
		from, name := scenario.Publisher(b, c.other)
		It("messages queued for an offline client keep their order at QoS "+scenario.Digit(c.qos)+name, v.ID("4.6", "queued-order", qosLevel(c.qos), publisherLevel(c.other)), lengthy, needsAtQoS(c.qos), Needs(probe.Sessions), v.Statement("v311/MQTT-4.6.0-6", "v5/MQTT-4.6.0-5"), func() {
			topic, qos := b.Topic(), c.qos
			sub, resume := scenario.Offline(b, topic, qos)
			sub.Disconnect()
			pub := from().Connect("pub")
			scenario.PublishNumbered(pub, topic, qos, orderedMessages)

			again := resume("again")
			scenario.ExpectAllInOrder(scenario.Collect(again, scenario.After(pub, topic, qos), scenario.AtLeast(orderedMessages)), orderedMessages)
		})
	}

	It("messages keep their order on any topic, also through wildcard subscriptions", v.ID("4.6", "wildcard-order"), lengthy, Needs(probe.Wildcards), v.Statement("v311/MQTT-4.6.0-5", "v5/MQTT-4.6.0-6"), func() {
		const n = 20
		base := b.Topic()
		sub := b.Connect("sub").Subscribe(base+"/#", 1)
		pub := b.Connect("pub")
		for _, topic := range []string{base, base + "/one", base + "/a/ b/$c"} {
			scenario.PublishNumbered(pub, topic, 1, n)
			scenario.ExpectAllInOrder(scenario.Collect(sub, scenario.After(pub, topic, 1), scenario.AtLeast(n)), n)
		}
	})

	It("messages in flight keep their order when they are retransmitted", v.ID("4.6", "retransmission-order"), Needs(probe.Sessions), v.Statement("v311/MQTT-4.6.0-1", "v5/4.6-server-resend-order"), func() {
		topic := b.Topic()
		sub, resume := scenario.Offline(b, topic, 1)
		scenario.PublishNumbered(b.Connect("pub"), topic, 1, orderedMessages)
		sub.Unacknowledged()
		sub.Ping()
		sub.Drop()
		open := scenario.Payloads(scenario.Delivered(sub)) // what was not sent yet is another matter
		if len(open) < 2 {
			probe.Unsupported("the broker has only one message in flight at a time")
		}

		second := resume("second") // their order may hold once only
		second.Unacknowledged()
		second.Ping()
		second.Drop()
		again := resume("third")
		got := []string{}
		for len(got) < len(open) {
			p := again.Unacknowledged()
			if slices.Contains(open, p.Payload) && !slices.Contains(got, p.Payload) {
				got = append(got, p.Payload)
			}
			again.Acknowledge(p)
		}
		scenario.OrderAssertions(b, "v311/MQTT-4.6.0-1").Expect(got).To(Equal(open), "the server retransmits the messages in their original order")
	})

	It("PUBREL packets are sent in the order of the PUBREC packets", v.ID("4.6", "pubrel-order"), Needs(probe.QoS2), v.Statement("v311/MQTT-4.6.0-4", "v5/4.6-server-resend-order"), func() {
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic, 2)
		scenario.PublishNumbered(b.Connect("pub"), topic, 2, 4)
		open := append([]wire.Publish{sub.Unacknowledged()}, scenario.AfterPing(sub)...)
		recs, ids := []wire.Packet{}, []uint16{}
		for _, p := range open {
			recs, ids = append(recs, wire.Ack{Type: wire.PUBREC, ID: p.ID}), append(ids, p.ID)
		}

		sub.Send(recs...)

		got := []uint16{}
		for range ids {
			got = append(got, sub.Awaits(wire.PUBREL).Ack().ID)
		}
		if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(ids))) {
			probe.Blocked(v.key("v311/MQTT-4.3.3-1", "v5/MQTT-4.3.3-4"), "the PUBRELs have the Packet Identifiers %v, and the PUBRECs %v", got, ids)
		}
		scenario.OrderAssertions(b, "v311/MQTT-4.6.0-4").Expect(got).To(Equal(ids), "the server sends the PUBREL packets in the order of the PUBREC packets")
	})
}

// orderedMessages is a number of messages that a server without an order of its own, such
// as one that keeps them in a hash table, does not bring in theirs by chance: five
// it does half the time.
const orderedMessages = 20
