package specs

import (
	"fmt"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// subscriptionOptions holds the checks of section 3.8.3.1, Subscription Options.
func subscriptionOptions(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("3.8.3.1 No Local:", func() {
		noLocal(b, v)
		noLocalBeside(b, v)
		noLocalChoices(b, v)

		It("the client's own messages are not forwarded to it, whatever their properties", v.ID("3.8.3", "no-local-with-properties"), v.Statement("v5/MQTT-3.8.3-3"), func() {
			topic := b.Topic()
			c, other := b.Connect("client"), b.Connect("other")
			c.SubscribeWith(scenario.SubscribeNoLocal(topic))
			for _, u := range scenario.ForwardedProperties {
				c.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "own", Properties: wire.Properties{u.Sent}})
			}
			Expect(scenario.Collect(c, scenario.After(other, topic, 1))).To(BeEmpty(), "with No Local the server does not forward a message to the client that published it")
		})
	})

	Describe("3.8.3.1 Subscription Options:", func() {
		keptTogether(b)
		brokenOptions(b, v)
	})

	key := "v5/MQTT-3.3.1-13"
	It("3.8.3.1 Retain As Published: the option on one of several matching filters may apply to every copy", v.ID("3.8.3", "retain-as-published-overlap"), Needs(probe.Retain, probe.Wildcards), v.Observation(key), func() {
		later, earlier := scenario.OverlapRetainFlags(b, 1), scenario.OverlapRetainFlags(b, 0)
		if len(later) == 0 || len(earlier) == 0 {
			probe.Inconclusive("no copy of the message arrived")
		}
		probe.ObserveChoice(key, "wildcard-"+scenario.RetainChoice(later)+"-exact-"+scenario.RetainChoice(earlier), "one of two matching filters has Retain As Published: the copies have RETAIN %v, and %v where it is the earlier filter, without a wildcard", later, earlier)
	})
}

func noLocal(b *probe.Broker, v version) {
	for _, qos := range []byte{0, 1, 2} {
		It("the client's own messages are not forwarded to it at QoS "+scenario.Digit(qos), v.ID("3.8.3", "no-local", qosLevel(qos)), needsAtQoS(qos), v.Statement("v5/MQTT-3.8.3-3"), func() {
			topic := b.Topic()
			c, other := b.Connect("client").Subscribe(topic+"/plain", 1), b.Connect("other")
			c.SubscribeWith(scenario.SubscribeNoLocal(topic + "/deaf"))
			c.Publish(wire.Publish{Topic: topic + "/plain", QoS: 1, Payload: "own, without No Local"})
			scenario.AwaitNext(c, "own, without No Local")

			c.Publish(wire.Publish{Topic: topic + "/deaf", QoS: qos, Payload: "own"})
			c.Ping()

			Expect(scenario.Collect(c, scenario.After(other, topic+"/deaf", qos))).To(BeEmpty(), "with No Local the server does not forward a message to the client that published it")
		})
	}

	It("the option takes effect when a subscription is replaced by one with No Local", v.ID("3.8.3", "no-local-set-by-resubscribe"), Needs(probe.NoLocal), v.Statement("v5/MQTT-3.8.4-3"), func() {
		topic := b.Topic()
		c, other := b.Connect("client").Subscribe(topic, 1), b.Connect("other")
		c.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "own, without No Local"})
		scenario.AwaitNext(c, "own, without No Local")
		c.SubscribeWith(scenario.SubscribeNoLocal(topic))
		c.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "own"})
		got := scenario.Collect(c, scenario.After(other, topic, 1))
		if len(got) > 0 {
			fresh := b.Connect("fresh")
			fresh.SubscribeWith(scenario.SubscribeNoLocal(topic + "/fresh"))
			fresh.Publish(wire.Publish{Topic: topic + "/fresh", QoS: 1, Payload: "own"})
			if len(scenario.Collect(fresh, scenario.After(other, topic+"/fresh", 1))) > 0 {
				probe.Blocked("v5/MQTT-3.8.3-3", "No Local has no effect in a new subscription either")
			}
		}
		Expect(got).NotTo(ContainElement(HaveField("Payload", "own")), "the server applies the options of the new subscription")
	})

	It("the option ends when a subscription is replaced by one without No Local", v.ID("3.8.3", "no-local-cleared-by-resubscribe"), Patient, Needs(probe.NoLocal), v.Statement("v5/MQTT-3.8.4-3"), func() {
		topic := b.Topic()
		c := b.Connect("client")
		c.SubscribeWith(scenario.SubscribeNoLocal(topic))
		c.Subscribe(topic, 1)
		for range 2 { // other checks judge a message that the replacement loses
			c.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "own"})
		}
		Expect(c.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "own")), "the server applies the options of the new subscription")
	})

	It("the option does not affect other subscribers", v.ID("3.8.3", "no-local-other-subscribers"), Needs(probe.NoLocal), v.Statement("v5/MQTT-4.5.0-1"), func() {
		topic := b.Topic()
		c, other := b.Connect("client"), b.Connect("other").Subscribe(topic, 1)
		c.SubscribeWith(scenario.SubscribeNoLocal(topic))
		c.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "for others"})
		Expect(other.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "for others")), "another client gets the message")
	})

	It("the option applies to the Client Identifier, not to the connection", v.ID("3.8.3", "no-local-by-client-id"), Needs(probe.Sessions, probe.NoLocal), v.Statement("v5/3.8.3.1-no-local-client-id-not-connection"), func() {
		id, topic := b.ClientID(), b.Topic()
		one := scenario.WithReceiveMaximum(1)
		c, other := b.Connect("client", probe.ID(id), probe.Persistent, one), b.Connect("other")
		c.SubscribeWith(scenario.SubscribeNoLocal(topic))
		other.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "open"})
		open := c.Unacknowledged()
		for i := range 3 {
			c.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: fmt.Sprint("own ", i)})
			other.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: fmt.Sprint("of others ", i)})
		}
		c.Drop()

		again := scenario.Resume(b, "again", id)
		got := scenario.Collect(again, scenario.After(other, topic, 1))
		Expect(got).NotTo(ContainElement(HaveField("Payload", HavePrefix("own "))), "the server does not forward a message that the same client published on an earlier connection (%q was in flight)", open.Payload)
	})
}

// noLocalBeside is about a client with a second subscription that matches: the message
// may come for that one.
func noLocalBeside(b *probe.Broker, v version) {
	It("the option applies even if another subscription of the client delivers the message", v.ID("3.8.3", "no-local-overlap-subscription-id"), Needs(probe.Wildcards, probe.SubscriptionIDs), v.Statement("v5/MQTT-3.8.3-3"), func() {
		topic := b.Topic()
		c, other := b.Connect("client"), b.Connect("other")
		c.SubscribeWith(scenario.SubscribeWithID(8, topic+"/#"))
		silent := scenario.SubscribeNoLocal(topic + "/a")
		silent.Properties = scenario.SubscribeWithID(7).Properties
		c.SubscribeWith(silent)
		other.Publish(wire.Publish{Topic: topic + "/a", QoS: 1, Payload: "of another"})
		both := func(got []wire.Publish) bool {
			named := scenario.AllSubscriptionIDs(got)
			return slices.Contains(named, 7) && slices.Contains(named, 8)
		}
		if got := scenario.Collect(c, scenario.Aside(other), scenario.Until(both)); !both(got) {
			probe.Inconclusive("the set-up needs a message with the identifiers of both subscriptions, but got %v", got)
		}

		c.Publish(wire.Publish{Topic: topic + "/a", QoS: 1, Payload: "own"})

		Expect(scenario.Collect(c, scenario.Aside(c))).NotTo(ContainElement(WithTransform(scenario.SubscriptionIDs, Equal([]uint32{7}))), "the server sends no copy for the subscription with No Local")
	})
}

// noLocalChoices observes what the text leaves open of No Local.
func noLocalChoices(b *probe.Broker, v version) {
	It("the option may apply to the client's own retained messages", v.ID("3.8.3", "no-local-retained"), Patient, Needs(probe.Retain), v.Observation("v5/MQTT-3.8.3-3"), func() {
		topic := b.Topic()
		c, other := b.Connect("client"), b.Connect("other")
		scenario.Barrier(b, c, scenario.Retained(topic, 1, "own"))
		c.SubscribeWith(scenario.SubscribeNoLocal(topic))
		c.Ping()
		came := len(scenario.Collect(c, scenario.After(other, topic, 1), scenario.AtLeast(1))) > 0
		sent := scenario.Either(came, scenario.Observed{Choice: "delivered", Text: "is sent"}, scenario.Observed{Choice: "not-delivered", Text: "is not sent"})
		probe.ObserveChoice("v5/3.8.3.1-no-local-retained", sent.Choice, "the client's own retained message %s by a SUBSCRIBE with No Local", sent)
	})

	It("the option may also apply to overlapping subscriptions", v.ID("3.8.3", "no-local-overlap-copies"), Needs(probe.Wildcards), v.Observation("v5/MQTT-3.8.3-3"), func() {
		topic := b.Topic()
		c := b.Connect("client").Subscribe(topic+"/#", 1)
		c.SubscribeWith(scenario.SubscribeNoLocal(topic + "/a"))
		c.Publish(wire.Publish{Topic: topic + "/a", QoS: 1, Payload: "own"})
		// One of another client might overtake the message.
		came := len(scenario.Collect(c, scenario.Aside(c)))
		probe.ObserveChoice("v5/3.8.3.1-no-local-overlap", scenario.Times(came).Choice, "the client's own message is delivered %s if one of two matching subscriptions has No Local", scenario.Times(came))
	})
}

// keptTogether is about options that a server may keep one by one and not all at once.
func keptTogether(b *probe.Broker) {
	const noLocal, asPublished, identifier, lower = "v5/MQTT-3.8.3-3", "v5/MQTT-3.3.1-13", "v5/3.8.4-subscription-ids-in-session", "v5/MQTT-3.8.4-8"
	It("all options together are kept when the Session is resumed", v5.ID("3.8.3", "all-options-resumed"), Needs(probe.Retain, probe.Sessions, probe.SubscriptionIDs), v5.Statement(noLocal, asPublished, identifier, lower), func() {
		topic, pub := b.Topic(), b.Connect("pub")
		resume := scenario.SessionWithOptions(b, wire.Subscription{Filter: topic, QoS: 1, NoLocal: true, RetainAsPublished: true}, wire.Property{ID: wire.SubscriptionIdentifier, Int: 7})
		for _, name := range []string{"second", "third", "fourth"} {
			c := resume(name)
			c.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "own"})
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "plain"})
			plain := scenario.RequireSubscriptionIDs(b, scenario.AwaitPayload(c, "plain"))
			probe.For(identifier).Expect(plain).To(probe.Matcher("the Subscription Identifier 7", func(p wire.Publish) bool {
				return slices.Equal(scenario.SubscriptionIDs(p), []uint32{7})
			}), "the subscription has an identifier")
			pub.Publish(scenario.Retained(topic, scenario.HighestQoS(b), name))
			other := scenario.AwaitPayload(c, name)
			probe.For(lower).Expect(other).To(HaveField("QoS", scenario.OrdinaryQoS(b)), "the server sends at the granted QoS")
			probe.For(asPublished).Expect(other).To(HaveField("Retain", true), "with Retain As Published the server forwards RETAIN unchanged")
			probe.For(noLocal).Expect(scenario.Payloads(scenario.Collect(c, scenario.Aside(pub)))).NotTo(ContainElement("own"), "the server does not forward the client's own message to it")
			c.Drop()
		}
	})
}

func brokenOptions(b *probe.Broker, v version) {
	for _, bits := range []byte{0x40, 0x80, 0xc0} {
		It(fmt.Sprintf("the reserved bits 0x%02x close the connection", bits), v.ID("3.8.3", "reserved-option-bits", bitsLevel(bits)), v.Statement("v5/MQTT-3.8.3-5"), func() {
			scenario.ExpectSubscribeRejected(b, "v5/MQTT-3.8.3-5", "a reserved bit makes SUBSCRIBE malformed", scenario.SubscribeBytes(b, b.Topic(), bits|1))
		})

	}

	It("Retain Handling 3 closes the connection", v.ID("3.8.3", "invalid-retain-handling"), v.Statement("v5/3.8.3.1-retain-handling-3"), func() {
		scenario.ExpectSubscribeRejected(b, "v5/3.8.3.1-retain-handling-3", "Retain Handling 3 is a Protocol Error", scenario.SubscribeBytes(b, b.Topic(), 0x31))
	})

	It("QoS 3 closes the connection", v.ID("3.8.3", "invalid-maximum-qos"), v.Statement("v5/3.8.3.1-maximum-qos-3"), func() {
		scenario.ExpectSubscribeRejected(b, "v5/3.8.3.1-maximum-qos-3", "QoS 3 is a Protocol Error", scenario.SubscribeBytes(b, b.Topic(), 3))
	})

	It("No Local on a Shared Subscription closes the connection", v.ID("3.8.3", "no-local-on-shared"), Needs(probe.Shared), v.Statement("v5/MQTT-3.8.3-4", "v5/3.8.3.1-no-local-shared"), func() {
		topic := b.Topic()
		b.Connect("twin").Subscribe(scenario.SharedFilter("g", topic), 1)
		scenario.ExpectSubscribeRejected(b, "v5/MQTT-3.8.3-4", "No Local on a shared subscription is a Protocol Error", scenario.SubscribeBytes(b, scenario.SharedFilter("g", topic), 0x05))
	})
}
