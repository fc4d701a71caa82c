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

// subscriptionIdentifiers holds the checks of section 3.3.4 on Subscription Identifiers.
func subscriptionIdentifiers(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("3.3.4 Subscription Identifier:", Needs(probe.SubscriptionIDs), func() {
		identifierOfOne(b, v)
		identifiersOfOverlap(b, v)
		clientSubscriptionIDCloses(b, v)
	})
}

func identifierOfOne(b *probe.Broker, v version) {
	for _, qos := range []byte{0, 1, 2} {
		It("the identifier is sent with each message at QoS "+scenario.Digit(qos), v.ID("3.3.4", "subscription-id-at-qos", qosLevel(qos)), needsAtQoS(qos), v.Statement("v5/MQTT-3.3.4-3"), func() {
			topic := b.Topic()
			c, pub := b.Connect("client"), b.Connect("pub")
			c.SubscribeWith(scenario.SubscribeWithID(5, topic))
			for range 2 {
				pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: "message"})
				scenario.ExpectSubscriptionIDs(c.Delivery(), "the message has the identifier from the SUBSCRIBE", 5)
			}
		})
	}

	// Section 3.8.4 frees what is sent again from having the same identifiers: see resentIdentifier.
	for _, p := range scenario.Paths(b, scenario.PathRetransmitted) {
		for _, other := range []bool{false, true} {
			if !other && p.Name != scenario.PathRetained.Name && p.Name != scenario.PathWill.Name {
				continue // these have checks of their own
			}
			from, name := scenario.Publisher(b, other)
			It("the identifier is sent with a message "+p.Name+name, v.ID("3.3.4", "subscription-id-delivered", p.ID, publisherLevel(other)), patience(p), Needs(p.Needs...), v.Statement("v5/MQTT-3.3.4-3"), func() {
				m := wire.Publish{Topic: b.Topic(), QoS: 1, Payload: "message"}
				sub := p.DeliverObserved(scenario.Transfer{From: from(), To: b, Message: m, Identifier: 5})
				scenario.ExpectSubscriptionIDs(scenario.Needed(sub.AnswerWhere(scenario.OnTopic(m.Topic), wire.PUBLISH), m.Topic), "the message has the identifier from the SUBSCRIBE", 5)
			})
		}
	}

	It("any identifier from 1 to 268435455 is returned unchanged", v.ID("3.3.4", "subscription-id-values"), v.Statement("v5/3.3.2.3.8-subscription-id-zero"), func() {
		topic := b.Topic()
		c, pub := b.Connect("client"), b.Connect("pub")
		for _, n := range []uint32{1, 127, 128, 16383, 16384, 2097151, 2097152, 268435455} {
			each := fmt.Sprint(topic, "/", n)
			c.SubscribeWith(scenario.SubscribeWithID(n, each))
			pub.Publish(wire.Publish{Topic: each, QoS: 1, Payload: each})
			scenario.ExpectSubscriptionIDs(scenario.RequireSubscriptionIDs(b, c.Delivery()), "the server returns the identifier unchanged", n)
		}
	})

	It("the identifier of another subscription or client is not sent", v.ID("3.3.4", "no-foreign-subscription-id"), Needs(probe.Wildcards), v.Statement("v5/3.3.4-subscription-id-foreign"), func() {
		topic := b.Topic()
		one, two, pub := b.Connect("one"), b.Connect("two"), b.Connect("pub")
		one.SubscribeWith(scenario.SubscribeWithID(1, topic+"/a"))
		one.SubscribeWith(scenario.SubscribeWithID(2, topic+"/b"))
		one.SubscribeWith(scenario.SubscribeWithID(0, topic+"/none"))
		two.SubscribeWith(scenario.SubscribeWithID(3, topic+"/#"))
		for t, want := range map[string][]uint32{"/a": {1}, "/b": {2}, "/none": {}} {
			pub.Publish(wire.Publish{Topic: topic + t, QoS: 1, Payload: t})
			scenario.ExpectNoOtherSubscriptionID(scenario.AwaitPayload(one, t), want...)
		}
	})
}

func identifiersOfOverlap(b *probe.Broker, v version) {
	It("the identifier of each overlapping subscription is sent", v.ID("3.3.4", "overlap-all-subscription-ids"), Needs(probe.Wildcards), v.Statement("v5/MQTT-3.3.4-3"), func() {
		Expect(scenario.AllSubscriptionIDs(scenario.OverlapCopies(b, 1, 2, 3))).To(ContainElements(uint32(1), uint32(2), uint32(3)), "the client receives the identifiers of all matching subscriptions")
	})

	It("a single copy has the identifiers of all overlapping subscriptions", v.ID("3.3.4", "overlap-ids-in-single-copy"), Needs(probe.Wildcards), v.Statement("v5/MQTT-3.3.4-4"), func() {
		copies := scenario.OverlapCopies(b, 1, 2, 3)
		if len(copies) > 1 {
			probe.Unsupported("the broker sends a copy for each overlapping subscription")
		}
		scenario.ExpectSubscriptionIDs(copies[0], "a single copy has the identifiers of all matching subscriptions", 1, 2, 3)
	})

	It("each of several copies has the identifier of its own subscription", v.ID("3.3.4", "overlap-id-per-copy"), Needs(probe.Wildcards), v.Statement("v5/MQTT-3.3.4-5"), func() {
		copies := scenario.OverlapCopies(b.Either("overlap-each"), 1, 2)
		if len(copies) == 1 {
			probe.Unsupported("the broker sends one copy for all overlapping subscriptions")
		}
		one, two := scenario.SubscriptionIDs(copies[0]), scenario.SubscriptionIDs(copies[1])
		if slices.Contains(one, 2) && !slices.Contains(one, 1) {
			one, two = two, one
		}
		Expect(one).To(ContainElement(uint32(1)), "a copy has the identifier of the first subscription")
		Expect(two).To(ContainElement(uint32(2)), "the other copy has the identifier of the second subscription")
	})

	It("no identifier is added for an overlapping subscription that has none", v.ID("3.3.4", "overlap-without-subscription-id"), Needs(probe.Wildcards), v.Statement("v5/3.3.4-subscription-id-foreign"), func() {
		for _, p := range scenario.OverlapCopies(b, 0, 7) {
			scenario.ExpectNoOtherSubscriptionID(p, 7)
		}
	})

	It("an identifier shared by two matching subscriptions is sent twice", v.ID("3.3.4", "overlap-equal-subscription-ids"), Needs(probe.Wildcards), v.Statement("v5/3.3.4-subscription-id-same-value"), func() {
		copies := scenario.OverlapCopies(b, 7, 7)
		if len(copies) == 1 {
			scenario.ExpectSubscriptionIDs(copies[0], "the identifier appears once for each matching subscription", 7, 7)
		}
		for _, p := range copies {
			Expect(scenario.SubscriptionIDs(p)).To(And(Not(BeEmpty()), HaveEach(uint32(7))), "each copy has the identifier of a matching subscription")
		}
	})

	extra := "v5/3.3.4-extra-copies"
	It("overlapping subscriptions with identifiers may receive one copy or several", v.ID("3.3.4", "overlap-copies"), Needs(probe.Wildcards), v.Observation(extra), func() {
		copies := scenario.OverlapCopies(b, 1, 2, 3)
		switch {
		case len(copies) == 1:
			probe.ObserveChoice(extra, "single-copy", "one copy for all overlapping subscriptions")
		case len(scenario.AllSubscriptionIDs(copies)) == len(copies):
			probe.ObserveChoice(extra, "copy-per-subscription", "a copy for each overlapping subscription, each with its own identifier")
		default:
			probe.ObserveChoice(extra, "multiple-copies", "%d copies for three overlapping subscriptions, with %d identifiers", len(copies), len(scenario.AllSubscriptionIDs(copies)))
		}
	})
}

func clientSubscriptionIDCloses(b *probe.Broker, v version) {
	fromClient := func(topic string) []byte {
		return wire.Bytes(b.Version, wire.Publish{Topic: topic + "/valid", QoS: 1, ID: 9, Payload: "with identifier",
			Properties: wire.Properties{{ID: wire.SubscriptionIdentifier, Int: 99}}})
	}
	It("a Subscription Identifier in a client's PUBLISH closes the connection", v.ID("3.3.4", "client-subscription-id-closes"), v.Statement("v5/MQTT-3.3.4-6"), func() {
		scenario.ExpectPublishRejected(b, "v5/MQTT-3.3.4-6", "a client's PUBLISH must not contain a Subscription Identifier", fromClient)
	})

	It("a Subscription Identifier in a client's PUBLISH is not forwarded", v.ID("3.3.4", "client-subscription-id-not-forwarded"), v.Statement("v5/3.3.4-subscription-id-foreign"), func() {
		topic := b.Topic()
		c, pub := b.Connect("client"), b.Connect("pub")
		c.SubscribeWith(scenario.SubscribeWithID(1, topic+"/valid"))
		pub.SendBytes(fromClient(topic))
		for _, p := range scenario.Collect(c, scenario.After(b.Connect("later"), topic+"/valid", 1)) {
			scenario.ExpectNoOtherSubscriptionID(p, 1)
		}
	})
}
