package specs

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// identifierLifetime judges what sections 3.8.2.1.2 and 3.8.4 say of how long
// a Subscription Identifier lasts.
func identifierLifetime(b *probe.Broker, v version) {
	// next publishes a message and asserts with which identifiers it comes.
	next := func(c *probe.Client, topic, why string, want ...uint32) {
		GinkgoHelper()
		b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: why})
		hasIdentifiers(c.Delivery(), "as the subscription has them", want...)
	}

	It("goes when the subscription is replaced by one without it", v.ID("3.8.4", "subscription-id-removed-by-resubscribe"), v.Statement("v5/3.8.4-subscription-ids-removed", "v5/3.8.2.1.2-subscription-id-removed-by-resubscribe"), func() {
		topic := b.Topic()
		c := b.Connect("client")
		c.SubscribeWith(identified(5, topic))
		c.SubscribeWith(identified(0, topic))
		next(c, topic, "the subscription no longer has an identifier")
	})

	It("is the new one when the subscription is replaced", v.ID("3.8.4", "subscription-id-replaced"), v.Statement("v5/3.8.4-subscription-ids-removed", "v5/3.3.4-subscription-id-foreign"), func() {
		topic := b.Topic()
		c := b.Connect("client")
		c.SubscribeWith(identified(5, topic))
		c.SubscribeWith(identified(6, topic))
		next(c, topic, "the subscription has the new identifier", 6)
	})

	It("goes with UNSUBSCRIBE", v.ID("3.8.4", "subscription-id-removed-by-unsubscribe"), v.Statement("v5/3.8.4-subscription-ids-removed"), func() {
		topic := b.Topic()
		c := b.Connect("client")
		c.SubscribeWith(identified(5, topic))
		c.Unsubscribe(topic)
		c.SubscribeWith(identified(0, topic))
		next(c, topic, "a new subscription has no identifier")
	})

	It("goes with the Session", v.ID("3.8.4", "subscription-id-ends-with-session"), v.Statement("v5/3.8.4-subscription-ids-removed"), func() {
		id, topic := b.ClientID(), b.Topic()
		c := b.Connect("client", probe.ID(id), probe.Persistent)
		c.SubscribeWith(identified(5, topic))
		c.Disconnect()
		clean := b.Connect("clean", probe.ID(id))
		clean.SubscribeWith(identified(0, topic))
		next(clean, topic, "the subscription of a new Session has no identifier")
	})

	It("is kept with the Session, for what waited and for what comes later", v.ID("3.8.4", "subscription-id-resumed"), v.Statement("v5/3.8.4-subscription-ids-in-session"), func() {
		id, topic := b.ClientID(), b.Topic()
		c := b.Connect("client", probe.ID(id), probe.Persistent)
		c.SubscribeWith(identified(5, topic))
		c.Disconnect()
		b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "waited"})
		for _, name := range []string{"second", "third"} {
			again := resumed(b, name, id)
			if name == "second" {
				hasIdentifiers(again.Delivery(), "what waited has the identifier", 5)
			}
			next(again, topic, "the identifier on the "+name+" connection", 5)
			again.Disconnect()
		}
	})
}

// resentIdentifier judges a delivery that is sent again after its subscription
// got another identifier: it may have the old or the new one, but not the old
// one after the new one.
func resentIdentifier(b *probe.Broker, v version) {
	key := "v5/3.8.4-subscription-id-no-revert"
	It("of what is sent again does not go back to an old one", v.ID("3.8.4", "subscription-id-retransmitted"), v.Statement(key), func() {
		id, topic := b.ClientID(), b.Topic()
		c := b.Connect("client", probe.ID(id), probe.Persistent)
		c.SubscribeWith(identified(1, topic))
		b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "open"})
		c.Unacknowledged()
		replacing := identified(2, topic)
		replacing.Subscriptions[0].RetainHandling = 2
		c.SubscribeWith(replacing)
		c.Drop()

		second, third := resentWith(b, "second", id), resentWith(b, "third", id)

		if second == 2 {
			Expect(third).To(Equal(uint32(2)), "the new identifier was sent before")
		}
		which := either(second == 2,
			observed{"new", "a message that is sent again has the new identifier of its subscription"},
			observed{"original", "a message that is sent again keeps the identifier it had"})
		probe.ObserveChoice(key, which.choice, "%s", which)
	})
}

// resentWith resumes a Session, reads the open message, leaves it open and
// returns its Subscription Identifier, 1 or 2.
func resentWith(b *probe.Broker, name, id string) uint32 {
	GinkgoHelper()
	c := resumed(b, name, id)
	defer c.Drop()
	p := c.Unacknowledged()
	ids := identifiersOf(p)
	if p.Payload != "open" || len(ids) != 1 || ids[0] > 2 {
		probe.Inconclusive("the set-up needs the open message with its old or its new identifier, but %s came", p)
	}
	return ids[0]
}

func brokenIdentifier(b *probe.Broker, v version) {
	twice := "v5/3.8.2.1.2-subscribe-subscription-identifier-twice"
	It("that stands twice in a SUBSCRIBE closes the connection", v.ID("3.8.2", "duplicate-subscription-id"), v.Statement(twice), func() {
		p := identified(5, b.Topic())
		p.ID, p.Properties = 9, append(p.Properties, p.Properties[0])
		refusedSubscribe(b, twice, "a second Subscription Identifier is a Protocol Error", wire.Bytes(b.Version, p))
	})

	zero := "v5/3.8.2.1.2-subscription-id-zero"
	It("that is 0 in a SUBSCRIBE closes the connection", v.ID("3.8.2", "zero-subscription-id"), v.Statement(zero), func() {
		p := identified(5, b.Topic())
		p.ID, p.Properties[0].Int = 9, 0
		refusedSubscribe(b, zero, "Subscription Identifier 0 is a Protocol Error", wire.Bytes(b.Version, p))
	})

	fromClient := func(topic string) []byte {
		return wire.Bytes(b.Version, wire.Publish{Topic: topic + "/valid", QoS: 1, ID: 9, Payload: "with identifier",
			Properties: wire.Properties{{ID: wire.SubscriptionIdentifier, Int: 99}}})
	}
	It("in a PUBLISH of a client closes the connection", v.ID("3.3.4", "client-subscription-id-closes"), v.Statement("v5/MQTT-3.3.4-6"), func() {
		refusedPublish(b, "v5/MQTT-3.3.4-6", "a client puts no Subscription Identifier into a PUBLISH", fromClient)
	})

	It("in a PUBLISH of a client is not passed on", v.ID("3.3.4", "client-subscription-id-not-forwarded"), v.Statement("v5/3.3.4-subscription-id-foreign"), func() {
		topic := b.Topic()
		c, pub := b.Connect("client"), b.Connect("pub")
		c.SubscribeWith(identified(1, topic+"/valid"))
		pub.SendBytes(fromClient(topic))
		for _, p := range c.DeliveredBefore(b.Connect("later").Sentinel(topic+"/valid", 1)) {
			Expect(identifiersOf(p)).To(HaveExactElements(uint32(1)), "the identifier is that of the subscription")
		}
	})
}
