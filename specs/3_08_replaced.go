package specs

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// replaced holds the specs of sections 3.8.4 and 3.10.4 on what is left of a
// subscription that another has replaced: nothing but its messages.
func replaced(b *probe.Broker, v version) {
	Describe("3.8.4 A subscription that is replaced", func() {
		It("by one of a lower QoS is not there when that is removed", v.ID("3.10.4", "unsubscribe-after-resubscribe"), v.Statement("v311/MQTT-3.10.4-2", "v5/MQTT-3.10.4-2"), func() {
			topic := b.Topic()
			c, pub := b.Connect("client").Subscribe(topic, 1).Subscribe(topic, 0), b.Connect("pub")

			c.Unsubscribe(topic)
			linger(b)

			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "after"})
			Expect(c.DeliveredBefore(pub.SentinelAside(c))).To(BeEmpty(), "nothing is delivered after UNSUBACK")
		})

		It("by one of another QoS leaves its open messages to be sent again", v.ID("3.8.4", "resubscribe-keeps-in-flight"), v.Statement("v311/MQTT-3.8.4-3", "v5/MQTT-3.8.4-4"), func() {
			if !openComesAgain(b, false) {
				probe.Inconclusive("what is open is not sent again where no subscription is replaced either")
			}
			Expect(openComesAgain(b, true)).To(BeTrue(), "no message is lost because a subscription is replaced")
		})

		if v.is5() {
			sameIdentifier(b, v)
		}
	})
}

// openComesAgain tells whether messages that a client has left open come again in its next
// connection, by wish after it has replaced the subscription that they came by.
func openComesAgain(b *probe.Broker, replace bool) bool {
	GinkgoHelper()
	topic := b.Topic()
	sub, resume := away(b, topic, 1)
	pub := b.Connect("pub")
	burst(pub, topic, 0, 3)
	pub.LetPassOn(b.Timeout / 4)
	sub.Unacknowledged()
	if replace {
		// Some brokers refuse a SUBSCRIBE that has the Packet Identifier of an open delivery.
		sub.SubscribeWith(wire.Subscribe{ID: 50000, Subscriptions: []wire.Subscription{{Filter: topic, QoS: 2}}})
	}
	sub.Drop()
	again := resume("again")
	return len(distinct(again, pub.Sentinel(topic, 1), 3)) >= 3
}

func sameIdentifier(b *probe.Broker, v version) {
	It("by one with the same Subscription Identifier and a lower QoS goes by the new QoS", v.ID("3.8.4", "resubscribe-same-subscription-id"), v.Statement("v5/MQTT-3.8.4-3"), func() {
		b.Lacking("subscription-ids")
		topic := b.Topic()
		sub, pub := b.Connect("sub"), b.Connect("pub")
		for _, qos := range []byte{1, 0} {
			sub.SubscribeWith(wire.Subscribe{
				Subscriptions: []wire.Subscription{{Filter: topic, QoS: qos}},
				Properties:    wire.Properties{{ID: wire.SubscriptionIdentifier, Int: 7}},
			})
		}
		linger(b)     // SUBACK may be a little ahead of the part that delivers
		for range 3 { // at QoS 0 it need not come
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "lowered"})
		}
		found(sub, "lowered")
		sub.Ping()

		Expect(cameAt(sub, "lowered")).To(Equal([]byte{0}), "the QoS that SUBACK grants last holds")
	})
}
