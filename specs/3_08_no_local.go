package specs

import (
	"fmt"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// deaf returns a SUBSCRIBE for one filter at QoS 1 with No Local.
func deaf(filter string) wire.Subscribe {
	return wire.Subscribe{Subscriptions: []wire.Subscription{{Filter: filter, QoS: 1, NoLocal: true}}}
}

func noLocal(b *probe.Broker, v version) {
	for _, qos := range []byte{0, 1, 2} {
		It("1 keeps the client's own messages away at QoS "+digit(qos), v.ID("3.8.3", "no-local", qosLevel(qos)), v.Statement("v5/MQTT-3.8.3-3"), func() {
			b.Lacking("qos" + digit(qos))
			topic := b.Topic()
			c, other := b.Connect("client").Subscribe(topic+"/plain", 1), b.Connect("other")
			c.SubscribeWith(deaf(topic + "/deaf"))
			c.Publish(wire.Publish{Topic: topic + "/plain", QoS: 1, Payload: "own, without No Local"})
			takes(c, "own, without No Local")

			c.Publish(wire.Publish{Topic: topic + "/deaf", QoS: qos, Payload: "own"})
			c.Ping()

			Expect(c.DeliveredBefore(other.Sentinel(topic+"/deaf", qos))).To(BeEmpty(), "only what others publish comes")
		})
	}

	It("1 comes when the subscription is replaced by one with it", v.ID("3.8.3", "no-local-set-by-resubscribe"), v.Statement("v5/MQTT-3.8.4-3"), func() {
		topic := b.Topic()
		c, other := b.Connect("client").Subscribe(topic, 1), b.Connect("other")
		c.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "own, without No Local"})
		takes(c, "own, without No Local")
		c.SubscribeWith(deaf(topic))
		c.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "own"})
		Expect(c.DeliveredBefore(other.Sentinel(topic, 1))).NotTo(ContainElement(HaveField("Payload", "own")), "the new options hold")
	})

	It("1 goes when the subscription is replaced by one without it", v.ID("3.8.3", "no-local-cleared-by-resubscribe"), Patient, v.Statement("v5/MQTT-3.8.4-3"), func() {
		topic := b.Topic()
		c := b.Connect("client")
		c.SubscribeWith(deaf(topic))
		c.Subscribe(topic, 1)
		c.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "own"})
		Expect(c.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "own")), "the new options hold")
	})

	It("1 leaves the other subscribers alone", v.ID("3.8.3", "no-local-other-subscribers"), v.Statement("v5/MQTT-4.5.0-1"), func() {
		topic := b.Topic()
		c, other := b.Connect("client"), b.Connect("other").Subscribe(topic, 1)
		c.SubscribeWith(deaf(topic))
		c.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "for others"})
		Expect(other.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "for others")), "another client gets the message")
	})

	It("1 holds for the Client Identifier, not for the connection", v.ID("3.8.3", "no-local-by-client-id"), v.Statement("v5/3.8.3.1-no-local-client-id-not-connection"), func() {
		id, topic := b.ClientID(), b.Topic()
		one := probe.Properties(wire.Property{ID: wire.ReceiveMaximum, Int: 1})
		c, other := b.Connect("client", probe.ID(id), probe.Persistent, one), b.Connect("other")
		c.SubscribeWith(deaf(topic))
		other.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "open"})
		open := c.Unacknowledged()
		for i := range 3 {
			c.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: fmt.Sprint("own ", i)})
			other.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: fmt.Sprint("of others ", i)})
		}
		c.Drop()

		again := resumed(b, "again", id)
		got := again.DeliveredBefore(other.Sentinel(topic, 1))
		Expect(got).NotTo(ContainElement(HaveField("Payload", HavePrefix("own "))), "what the same client published on an earlier connection does not come (%s was open)", open.Payload)
	})
}

// noLocalBeside is about a client with a second subscription that matches: the message
// may come for that one.
func noLocalBeside(b *probe.Broker, v version) {
	It("1 holds where another subscription of the client brings the message", v.ID("3.8.3", "no-local-overlap-subscription-id"), v.Statement("v5/MQTT-3.8.3-3"), func() {
		b.Lacking("subscription-ids", "wildcard")
		topic := b.Topic()
		c, other := b.Connect("client"), b.Connect("other")
		c.SubscribeWith(identified(8, topic+"/#"))
		silent := deaf(topic + "/a")
		silent.Properties = identified(7).Properties
		c.SubscribeWith(silent)
		other.Publish(wire.Publish{Topic: topic + "/a", QoS: 1, Payload: "of another"})
		both := func(got []wire.Publish) bool {
			named := seenIdentifiers(got)
			return slices.Contains(named, 7) && slices.Contains(named, 8)
		}
		if got := readOn(c, c.DeliveredBefore(other.SentinelAside(c)), both); !both(got) {
			probe.Inconclusive("the set-up needs a message with the identifiers of both subscriptions, but %v came", got)
		}

		c.Publish(wire.Publish{Topic: topic + "/a", QoS: 1, Payload: "own"})

		Expect(c.DeliveredBefore(c.SentinelAside(c))).NotTo(ContainElement(WithTransform(identifiersOf, Equal([]uint32{7}))), "no copy comes for the subscription with No Local alone")
	})
}

// noLocalFreedoms observes what the text leaves open of No Local.
func noLocalFreedoms(b *probe.Broker, v version) {
	It("1 may keep the client's own retained messages away", v.ID("3.8.3", "no-local-retained"), Patient, v.Observation("v5/MQTT-3.8.3-3"), func() {
		b.Lacking("retain")
		topic := b.Topic()
		c, other := b.Connect("client"), b.Connect("other")
		keeps(b, c, toKeep(topic, 1, "own"))
		c.SubscribeWith(deaf(topic))
		c.Ping()
		came := len(collected(c, other.Sentinel(topic, 1), 1)) > 0
		sent := either(came, observed{"delivered", "is sent"}, observed{"not-delivered", "is not sent"})
		probe.ObserveChoice("v5/3.8.3.1-no-local-retained", sent.choice, "the client's own retained message %s by a SUBSCRIBE with No Local", sent)
	})

	It("1 may hold for overlapping subscriptions too", v.ID("3.8.3", "no-local-overlap-copies"), v.Observation("v5/MQTT-3.8.3-3"), func() {
		topic := b.Topic()
		c := b.Connect("client").Subscribe(topic+"/#", 1)
		c.SubscribeWith(deaf(topic + "/a"))
		c.Publish(wire.Publish{Topic: topic + "/a", QoS: 1, Payload: "own"})
		// One of another client might overtake the message.
		came := len(c.DeliveredBefore(c.SentinelAside(c)))
		probe.ObserveChoice("v5/3.8.3.1-no-local-overlap", times(came).choice, "the client's own message comes %s where one of two matching subscriptions has No Local", times(came))
	})
}

// keptOptions judges what of the options outlives the connection.
func keptOptions(b *probe.Broker, v version) {
	It("are kept when the Session is resumed: No Local", v.ID("3.8.3", "no-local-resumed"), v.Statement("v5/MQTT-3.8.3-3"), func() {
		topic := b.Topic()
		resume := withOptions(b, wire.Subscription{Filter: topic, QoS: 1, NoLocal: true})
		for _, name := range []string{"second", "third"} {
			c, pub := resume(name), b.Connect("pub")
			c.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "own"})
			Expect(c.DeliveredBefore(pub.Sentinel(topic, 1))).NotTo(ContainElement(HaveField("Payload", "own")), "the client's own message does not come on the %s connection", name)
			c.Drop()
		}
	})

	It("are kept when the Session is resumed: Retain As Published", v.ID("3.8.3", "retain-as-published-resumed"), v.Statement("v5/MQTT-3.3.1-13"), func() {
		b.Lacking("retain")
		topic := b.Topic()
		resume := withOptions(b, wire.Subscription{Filter: topic, QoS: 1, RetainAsPublished: true})
		for _, name := range []string{"second", "third"} {
			c := resume(name)
			retained(b.Connect("pub"), topic, 1, name)
			Expect(found(c, name)).To(HaveField("Retain", true), "RETAIN is kept on the %s connection", name)
			c.Drop()
		}
	})
}

// keptTogether is about options that a server may keep one by one and not all at once.
func keptTogether(b *probe.Broker) {
	const noLocal, asPublished, identifier, lower = "v5/MQTT-3.8.3-3", "v5/MQTT-3.3.1-13", "v5/3.8.4-subscription-ids-in-session", "v5/MQTT-3.8.4-8"
	It("are kept when the Session is resumed: all together", v5.ID("3.8.3", "all-options-resumed"), v5.Statement(noLocal, asPublished, identifier, lower), func() {
		b.Lacking("retain", "subscription-ids")
		topic, pub := b.Topic(), b.Connect("pub")
		resume := withOptions(b, wire.Subscription{Filter: topic, QoS: 1, NoLocal: true, RetainAsPublished: true}, wire.Property{ID: wire.SubscriptionIdentifier, Int: 7})
		for _, name := range []string{"second", "third", "fourth"} {
			c := resume(name)
			c.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "own"})
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "plain"})
			probe.For(identifier).Expect(identifiersOf(found(c, "plain"))).To(HaveExactElements(uint32(7)), "the subscription has an identifier")
			retained(pub, topic, 2, name)
			other := found(c, name)
			probe.For(lower).Expect(other.QoS).To(Equal(byte(1)), "QoS 1 was granted")
			probe.For(asPublished).Expect(other.Retain).To(BeTrue(), "RETAIN is kept")
			probe.For(noLocal).Expect(payloads(c.DeliveredBefore(pub.SentinelAside(c)))).NotTo(ContainElement("own"), "the client's own message does not come")
			c.Drop()
		}
	})
}

func keptQoS(b *probe.Broker, v version) {
	It("are kept when the Session is resumed: the QoS", v.ID("3.8.3", "granted-qos-resumed"), v.Statement("v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"), func() {
		topic := b.Topic()
		resume := withOptions(b, wire.Subscription{Filter: topic, QoS: 1})
		for _, name := range []string{"second", "third"} {
			c := resume(name)
			b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 2, Payload: name})
			Expect(found(c, name)).To(HaveField("QoS", byte(1)), "the QoS is the granted one on the %s connection", name)
			c.Drop()
		}
	})
}

// withOptions makes a stored Session with one subscription and returns how to
// resume it.
func withOptions(b *probe.Broker, s wire.Subscription, properties ...wire.Property) (resume func(name string) *probe.Client) {
	GinkgoHelper()
	id := b.ClientID()
	c := b.Connect("first", probe.ID(id), probe.Persistent)
	c.SubscribeWith(wire.Subscribe{Subscriptions: []wire.Subscription{s}, Properties: properties})
	c.Drop()
	return func(name string) *probe.Client {
		GinkgoHelper()
		return resumed(b, name, id)
	}
}

func brokenOptions(b *probe.Broker, v version) {
	for _, bits := range []byte{0x40, 0x80, 0xc0} {
		It(fmt.Sprintf("with the reserved bits %02x close the connection", bits), v.ID("3.8.3", "reserved-option-bits", bitsLevel(bits), "first-filter"), v.Statement("v5/MQTT-3.8.3-5"), func() {
			refusedSubscribe(b, "v5/MQTT-3.8.3-5", "a reserved bit makes SUBSCRIBE malformed", subscription(b, b.Topic(), bits|1))
		})
		It(fmt.Sprintf("with the reserved bits %02x in the second entry close the connection", bits), v.ID("3.8.3", "reserved-option-bits", bitsLevel(bits), "second-filter"), v.Statement("v5/MQTT-3.8.3-5"), func() {
			raw := wire.Extend(subscription(b, b.Topic(), 1), join(str(b.Topic()), []byte{bits})...)
			refusedSubscribe(b, "v5/MQTT-3.8.3-5", "a reserved bit makes SUBSCRIBE malformed", raw)
		})
	}
	It("with Retain Handling 3 close the connection", v.ID("3.8.3", "invalid-retain-handling"), v.Statement("v5/3.8.3.1-retain-handling-3"), func() {
		refusedSubscribe(b, "v5/3.8.3.1-retain-handling-3", "Retain Handling 3 is a Protocol Error", subscription(b, b.Topic(), 0x31))
	})
	It("with QoS 3 close the connection", v.ID("3.8.3", "invalid-maximum-qos"), v.Statement("v5/3.8.3.1-maximum-qos-3"), func() {
		refusedSubscribe(b, "v5/3.8.3.1-maximum-qos-3", "QoS 3 is a Protocol Error", subscription(b, b.Topic(), 3))
	})
	It("with No Local on a shared subscription close the connection", v.ID("3.8.3", "no-local-on-shared"), v.Statement("v5/MQTT-3.8.3-4", "v5/3.8.3.1-no-local-shared"), func() {
		b.Lacking("shared")
		topic := b.Topic()
		b.Connect("twin").Subscribe(group("g", topic), 1)
		refusedSubscribe(b, "v5/MQTT-3.8.3-4", "No Local on a shared subscription is a Protocol Error", subscription(b, group("g", topic), 0x05))
	})
	It("with User Properties that repeat are taken", v.ID("3.8.2", "repeated-user-property"), v.Statement("v5/3.8.2.1.3-user-property-repeats"), func() {
		c := b.Connect("client")
		twin, p := asking(b.Topic(), 0), asking(b.Topic(), 0)
		twin.Properties = wire.Properties{{ID: wire.UserProperty, Pair: [2]string{"a", "1"}}}
		c.SubscribeWith(twin)
		p.ID = c.NextID()
		for _, pair := range [][2]string{{"a", "1"}, {"a", "1"}, {"b", "2"}} {
			p.Properties = append(p.Properties, wire.Property{ID: wire.UserProperty, Pair: pair})
		}
		c.Send(p)
		a := c.Answer(wire.SUBACK)
		if slices.Contains(wire.Codes(a.Packet), 0x97) {
			probe.Unsupported("the broker has no room for a second filter: %s", a.GomegaString())
		}
		Expect(a).To(probe.BePacket(HaveField("Codes", HaveExactElements(BeNumerically("<", 0x80)))), "the filter is granted")
	})
}
