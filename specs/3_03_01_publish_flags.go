package specs

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// publishFlags holds the checks of sections 3.3.1.1 and 3.3.1.2, DUP and QoS.
func publishFlags(b *probe.Broker, v version) {
	dupFlag(b, v)

	Describe("3.3.1 PUBLISH flags:", func() {
		qosBits(b, v)

		identifierAgain(b, v)
	})

	Describe("3.3.1.1 DUP:", func() {
		keys := []string{"v311/MQTT-3.3.1-2", "v5/MQTT-3.3.1-2"}
		It("the server closes the connection on a PUBLISH with QoS 0 and DUP 1", v.ID("3.3.1", "dup-on-qos0-closes"), v.Statement(keys...), func() {
			topic := b.Topic()
			watch, pub := b.Bystander(), b.Connect("pub")
			pub.Publish(wire.Publish{Topic: topic, Payload: scenario.Control})
			pub.SendBytes(wire.Bytes(b.Version, wire.Publish{Topic: topic, Dup: true, Payload: "broken"}))
			probe.Warns(v.key(keys...)).Expect(pub).To(probe.BeClosed(), "the server closes the connection on a PUBLISH with QoS 0 and DUP 1")
			watch.Unharmed()
		})
	})

	Describe("4.4 Retransmission:", func() {
		for _, qos := range []byte{1, 2} {
			It("a retransmitted PUBLISH has DUP 1 at QoS "+scenario.Digit(qos), v.ID("3.3.1", "dup-retransmission", qosLevel(qos)), Needs(probe.Sessions), needsAtQoS(qos), v.Statement("v311/MQTT-3.3.1-1", "v5/MQTT-3.3.1-1"), func() {
				topic := b.Topic()
				sub, resume := scenario.Offline(b, topic, qos)
				b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: qos, Payload: "open"})
				sub.Unacknowledged()
				sub.Drop()

				Expect(scenario.Needed(resume("again").AnswerWhere(scenario.HasPayload("open"), wire.PUBLISH), topic)).To(HaveField("Dup", true), "the server retransmits a PUBLISH with DUP 1")
			})
		}
	})
}

func dupFlag(b *probe.Broker, v version) {
	Describe("3.3.1.1 DUP:", func() {
		for _, qos := range []byte{1, 2} {
			It("DUP is 0 on the first delivery at QoS "+scenario.Digit(qos)+", whatever the publisher sent", v.ID("3.3.1", "dup-first-delivery", qosLevel(qos)),
				needsAtQoS(qos), v.Statement("v311/MQTT-3.3.1-3", "v5/MQTT-3.3.1-3"), func() {
					topic := b.Topic()
					sub := b.Connect("sub").Subscribe(topic, qos)
					pub := b.Connect("pub")

					pub.Publish(wire.Publish{Topic: topic, QoS: qos, Dup: true, Payload: "first"})

					Expect(scenario.AwaitPayload(sub, "first")).To(HaveField("Dup", false), "the server does not copy DUP from the incoming PUBLISH")
				})
		}

		if v.is5() {
			It("DUP is 0 on the first delivery to a member of a Shared Subscription", v.ID("3.3.1", "dup-not-propagated", "shared"), Needs(probe.QoS1, probe.Shared), v.Statement("v5/MQTT-3.3.1-3"), func() {
				m := scenario.Message(b)
				m.Dup = true
				Expect(scenario.PathShared.Delivery(b, m)).To(HaveField("Dup", false), "the server sends a message with DUP 0 the first time")
			})
		}

		for _, c := range []struct {
			qos   byte
			other bool
		}{{qos: 1}, {qos: 2}, {qos: 1, other: true}} {
			from, name := scenario.Publisher(b, c.other)
			It("DUP is 0 on a message queued for an offline client at QoS "+scenario.Digit(c.qos)+name, v.ID("3.3.1", "dup-queued", qosLevel(c.qos), publisherLevel(c.other)), Timing, Needs(probe.Sessions), needsAtQoS(c.qos), v.Statement("v311/MQTT-3.3.1-3", "v5/MQTT-3.3.1-3"), func() {
				topic, qos := b.Topic(), c.qos
				sub, resume := scenario.Offline(b, topic, qos)
				sub.Disconnect()
				scenario.Sleep(b, 1)                                           // until the server has noticed, it may send to the old connection
				scenario.PublishNumbered(from().Connect("pub"), topic, qos, 2) // the first may have been sent ahead
				again := resume("again")
				again.Delivery()
				Expect(again.Unacknowledged()).To(HaveField("Dup", false), "the server sends a message with DUP 0 the first time")
			})
		}

		It("DUP is 0 on every delivery at QoS 0", v.ID("3.3.1", "dup-qos0-delivery"),
			v.Statement("v311/MQTT-3.3.1-2", "v5/MQTT-3.3.1-2"), func() {
				topic := b.Topic()
				sub := b.Connect("sub").Subscribe(topic, 0)
				pub := b.Connect("pub")

				pub.Publish(wire.Publish{Topic: topic, QoS: 0, Payload: "at 0"})
				Expect(scenario.AwaitAtQoS0(sub, "at 0")).To(HaveField("Dup", false), "the server sends a message at QoS 0 with DUP 0")
				pub.Publish(wire.Publish{Topic: topic, QoS: 1, Dup: true, Payload: "at 1"})
				Expect(scenario.AwaitAtQoS0(sub, "at 1")).To(HaveField("Dup", false), "the server sends a message at QoS 0 with DUP 0")
			})
	})
}

func qosBits(b *probe.Broker, v version) {
	It("a PUBLISH with both QoS bits set closes the connection and is not forwarded", v.ID("3.3.1", "qos3-closes"),
		v.Statement("v311/MQTT-3.3.1-4", "v5/MQTT-3.3.1-4", "v5/3.3.1.2-qos-3"), func() {
			topic, qos := b.Topic(), scenario.HighestQoS(b)
			sub := b.Connect("sub").Subscribe(topic, qos)
			pub, watch := b.Connect("pub"), b.Bystander()
			pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: scenario.Control})
			scenario.AwaitNext(sub, scenario.Control)

			pub.Force(wire.Publish{Topic: topic, QoS: 3, ID: 77, Payload: "at QoS 3"})

			rejected := v.key("v311/MQTT-3.3.1-4", "v5/MQTT-3.3.1-4")
			probe.Reaction(rejected).Expect(pub).To(probe.BeClosed(), "QoS 3 closes the connection")
			Expect(scenario.Collect(sub, scenario.After(b.Connect("later"), topic, qos))).To(BeEmpty(), "the server does not forward a PUBLISH with QoS 3")
			watch.Unharmed()
		})
}

// identifierAgain is about a Packet Identifier that a delivery was sent again
// under, and that is free after that.
func identifierAgain(b *probe.Broker, v version) {
	for _, c := range []struct {
		qos  byte
		keys []string
	}{
		{1, []string{"v311/MQTT-4.3.2-1", "v5/MQTT-4.3.2-2"}},
		{2, []string{"v311/MQTT-4.3.3-1", "v5/MQTT-4.3.3-2"}},
	} {
		It("DUP is 0 on a new message that reuses the Packet Identifier of a retransmitted one at QoS "+scenario.Digit(c.qos), v.ID("3.3.1", "dup-reused-identifier", qosLevel(c.qos)), lengthy, Needs(probe.Sessions), needsAtQoS(c.qos), v.Statement(c.keys...), func() {
			topic := b.Topic()
			sub, resume := scenario.Offline(b, topic, c.qos)
			pub := b.Connect("pub")
			pub.Publish(wire.Publish{Topic: topic, QoS: c.qos, Payload: "retransmitted"})
			sub.Unacknowledged()
			sub.Drop()
			sub = resume("again")
			again := sub.Delivery()
			if !again.Dup {
				probe.Inconclusive("the set-up needs a message that is retransmitted with DUP 1")
			}

			Expect(scenario.AwaitIdentifierReuse(b, pub, sub, again)).To(HaveField("Dup", false), "the server sends a message with DUP 0 the first time")
		})
	}
}
