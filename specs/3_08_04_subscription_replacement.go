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

// subscriptionReplacement holds the checks of section 3.8.4 on a SUBSCRIBE that replaces a subscription.
func subscriptionReplacement(b *probe.Broker, v version) {
	Describe("3.8 SUBSCRIBE:", func() {
		replacing(b, v)
		replacingAtQoS2(b, v)
		replacingBlocked(b, v)
	})

	if v.is5() {
		Describe("3.8.3.1 Retain Handling:", Needs(probe.Retain), func() {
			retainHandlingExisting(b, v)
		})

		Describe("3.3.4 Subscription Identifier:", Needs(probe.SubscriptionIDs), func() {
			identifierLifetime(b, v)
			resentIdentifier(b, v)
		})
	}

	Describe("3.8.4 Replacing a subscription:", func() {
		It("messages in flight are still retransmitted after the subscription is replaced with another QoS", v.ID("3.8.4", "resubscribe-keeps-in-flight"), Needs(probe.Sessions), v.Statement("v311/MQTT-3.8.4-3", "v5/MQTT-3.8.4-4"), func() {
			if !scenario.InFlightRetransmitted(b, false) {
				probe.Inconclusive("messages in flight are not retransmitted even if no subscription is replaced")
			}
			Expect(scenario.InFlightRetransmitted(b, true)).To(BeTrue(), "no message is lost because a subscription is replaced")
		})

		if v.is5() {
			It("a replacement with the same Subscription Identifier and a lower QoS uses the new QoS", v.ID("3.8.4", "resubscribe-same-subscription-id"), Needs(probe.SubscriptionIDs), v.Statement("v5/MQTT-3.8.4-3"), func() {
				topic := b.Topic()
				sub, pub := b.Connect("sub"), b.Connect("pub")
				for _, qos := range []byte{1, 0} {
					sub.SubscribeWith(wire.Subscribe{
						Subscriptions: []wire.Subscription{{Filter: topic, QoS: qos}},
						Properties:    wire.Properties{{ID: wire.SubscriptionIdentifier, Int: 7}},
					})
				}
				scenario.Settle(b) // SUBACK may be a little ahead of the part that delivers
				scenario.PublishThrice(pub, wire.Publish{Topic: topic, QoS: 1, Payload: "lowered"})
				scenario.AwaitPayload(sub, "lowered")
				sub.Ping()
				scenario.RequireDowngrade(b, sub)

				Expect(scenario.DeliveredQoS(sub, "lowered")).To(Equal([]byte{0}), "the QoS that SUBACK grants last applies")
			})
		}
	})

	Describe("3.8.4 Subscriptions:", func() {
		if v.is5() {
			return
		}
		retainedOnResubscribe(b, v)
	})
}

func replacing(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-3.8.4-3", "v5/MQTT-3.8.4-3", "v5/4.8.1-one-subscription-per-filter"}
	It("a SUBSCRIBE with the same filter replaces the existing subscription", v.ID("3.8.4", "resubscribe-replaces"), v.Statement(keys...), func() {
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic, 1).Subscribe(topic, 0)
		pub := b.Connect("pub")

		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "downgraded"})
		pub.Publish(wire.Publish{Topic: topic, QoS: 0, Payload: "once"})

		// No order binds messages of different QoS, and one at QoS 1 may come twice
		// to a subscription at QoS 0, and any not at all.
		scenario.AwaitPayload(sub, "downgraded")
		scenario.AwaitPayload(sub, "once")
		scenario.Collect(sub, scenario.After(pub, topic, 0))
		scenario.RequireDowngrade(b, sub)
		Expect(scenario.Delivered(sub)).To(HaveEach(HaveField("QoS", byte(0))), "the server uses the new QoS")
		got := slices.DeleteFunc(scenario.Payloads(scenario.Delivered(sub)), func(payload string) bool { return payload != "once" })
		Expect(got).To(HaveLen(1), "only one subscription exists")
	})

	flow := []string{"v311/MQTT-3.8.4-3", "v5/MQTT-3.8.4-4"}
	It("replacing a subscription sends the retained messages again", v.ID("3.8.4", "resubscribe-sends-retained"), Needs(probe.Retain), v.Statement(flow...), func() {
		topic := b.Topic()
		scenario.Barrier(b, b.Connect("pub"), scenario.Retained(topic, 1, "kept"))
		sub := b.Connect("sub").Subscribe(topic, 0)
		scenario.AwaitNext(sub, "kept")

		sub.Subscribe(topic, 1) // at QoS 0 it need not come

		Expect(sub.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "kept")), "the server sends the retained message again")
	})

	It("replacing a subscription does not interrupt the flow of messages", v.ID("3.8.4", "resubscribe-loses-nothing"), Needs(probe.QoS1), v.Statement(flow...), func() {
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic, 1)
		pub := b.Connect("pub")
		for i := range 5 {
			sub.Send(scenario.SubscribePacket(sub, topic, 1))
			scenario.PublishBurst(pub, topic, 4*i, 4*i+4)
		}
		for range 5 {
			sub.Awaits(wire.SUBACK)
		}
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "after them all"})
		Expect(scenario.DistinctPayloads(scenario.Collect(sub, scenario.After(pub, topic, 1), scenario.Distinct(21)))).To(ContainElements(scenario.Numbers(20)), "the server loses no message when a subscription is replaced")
	})
}

// replacingAtQoS2 is about copies: at QoS 1 they may come in any case.
func replacingAtQoS2(b *probe.Broker, v version) {
	flow := []string{"v311/MQTT-3.8.4-3", "v5/MQTT-3.8.4-4"}
	It("replacing a subscription neither loses nor duplicates a QoS 2 message", v.ID("3.8.4", "resubscribe-qos2-exactly-once"), lengthy, Needs(probe.QoS2), v.Statement(flow...), func() {
		const each, times = 4, 5
		topic := b.Topic()
		sub, twin, pub := b.Connect("sub").Subscribe(topic, 2), b.Connect("twin").Subscribe(topic, 2), b.Connect("pub")
		for i := range times {
			sub.Send(wire.Subscribe{ID: uint16(50000 + i), Subscriptions: []wire.Subscription{{Filter: topic, QoS: 2}}})
			for j := range each {
				pub.Publish(wire.Publish{Topic: topic, QoS: 2, Payload: fmt.Sprint(each*i + j)})
			}
		}
		all := func(got []wire.Publish) bool {
			whole, _ := ContainElements(scenario.Numbers(each * times)).Match(scenario.DistinctPayloads(got))
			return whole
		}
		if !all(scenario.Collect(twin, scenario.After(pub, topic, 2), scenario.Until(all))) {
			probe.Inconclusive("a client that replaces nothing does not get all messages either")
		}
		got := scenario.Collect(sub, scenario.After(pub, topic, 2), scenario.Until(all))
		Expect(scenario.DistinctPayloads(got)).To(ContainElements(scenario.Numbers(each*times)), "no message is missing")
		probe.Warns(v.key(flow...)).Expect(scenario.Distribution{got}.Duplicates()).To(BeEmpty(), "only one subscription exists at any time")
	})
}

// replacingBlocked is about messages that wait for the send quota of the client.
func replacingBlocked(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	It("replacing a subscription keeps the client's queued messages", v.ID("3.8.4", "resubscribe-keeps-queue"), Needs(probe.QoS1), v.Statement("v5/MQTT-3.8.4-4"), func() {
		topic := b.Topic()
		sub, twin := b.Connect("sub", scenario.WithReceiveMaximum(2)).Subscribe(topic, 1), b.Connect("twin", scenario.WithReceiveMaximum(2)).Subscribe(topic, 1)
		pub := b.Connect("pub")
		scenario.PublishBurst(pub, topic, 0, 6)
		sub.Send(wire.Subscribe{ID: 50000, Subscriptions: []wire.Subscription{{Filter: topic, QoS: 1}}}) // an identifier that no delivery has
		sub.Awaits(wire.SUBACK)
		scenario.PublishBurst(pub, topic, 6, 8)

		all := ContainElements(scenario.Numbers(8))
		if whole, _ := all.Match(scenario.DistinctPayloads(scenario.Collect(twin, scenario.After(pub, topic, 1), scenario.Distinct(8)))); !whole {
			probe.Inconclusive("a client that replaces nothing does not get all its queued messages either")
		}
		Expect(scenario.DistinctPayloads(scenario.Collect(sub, scenario.After(pub, topic, 1), scenario.Distinct(9)))).To(all, "no message is missing") // it has the other sentinel, too
	})
}

func retainHandlingExisting(b *probe.Broker, v version) {
	for _, f := range scenario.FilterForms {
		It("option 1 sends no retained message for an existing subscription with "+f.What, v.ID("3.8.4", "retain-handling-1-resubscribe", f.ID), v.Statement("v5/MQTT-3.3.1-10"), func() {
			c, topic, filter := scenario.SubscribedToRetained(b, f.Matching)
			pub := b.Connect("pub")
			c.SubscribeWith(scenario.SubscribeRetainHandling(filter, 1))
			scenario.ExpectNoRetained(c, pub, topic, "the subscription existed")
			c.SubscribeWith(scenario.SubscribeOtherOptions(filter, 1))
			scenario.ExpectNoRetained(c, pub, topic, "the subscription existed, with other options")
		})
	}

	for handling, key := range []string{"v5/MQTT-3.8.4-4", "v5/MQTT-3.3.1-10", "v5/MQTT-3.3.1-11"} {
		for _, f := range scenario.FilterForms {
			does := map[bool]string{true: "sends the retained message again", false: "sends no retained message"}[handling == 0]
			It(fmt.Sprintf("option %d %s for a subscription of a resumed Session with %s", handling, does, f.What), v.ID("3.8.4", "resubscribe-after-resume", retainHandlingLevel(handling), f.ID), Needs(probe.Sessions), v.Statement(key), func() {
				topic := b.Topic("one")
				scenario.StoreRetained(b, topic)
				c, resume := scenario.Offline(b, f.Matching(topic), 1)
				scenario.AwaitNext(c, topic)
				c.Disconnect()
				again, pub := resume("again"), b.Connect("pub")
				scenario.Collect(again, scenario.Aside(pub)) // what resuming brings is another matter
				again.SubscribeWith(scenario.SubscribeRetainHandling(f.Matching(topic), byte(handling)))
				if handling == 0 {
					scenario.ExpectRetained(again, key, "Retain Handling 0 sends it each time", topic)
					return
				}
				scenario.ExpectNoRetained(again, pub, topic, "the subscription is part of the Session")
			})
		}
	}
}

// identifierLifetime judges what sections 3.8.2.1.2 and 3.8.4 say of how long
// a Subscription Identifier lasts.
func identifierLifetime(b *probe.Broker, v version) {
	// next publishes a message and asserts with which identifiers it comes.
	next := func(c *probe.Client, topic, why string, want ...uint32) {
		GinkgoHelper()
		b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: why})
		got := c.Delivery()
		if len(want) > 0 {
			scenario.RequireSubscriptionIDs(b, got)
		}
		scenario.ExpectSubscriptionIDs(got, "the message has the identifiers of its subscription", want...)
	}
	It("the identifier is removed when the subscription is replaced by one without an identifier", v.ID("3.8.4", "subscription-id-removed-by-resubscribe"), v.Statement("v5/3.8.4-subscription-ids-removed", "v5/3.8.2.1.2-subscription-id-removed-by-resubscribe"), func() {
		topic := b.Topic()
		c := b.Connect("client")
		c.SubscribeWith(scenario.SubscribeWithID(5, topic))
		c.SubscribeWith(scenario.SubscribeWithID(0, topic))
		next(c, topic, "the subscription no longer has an identifier")
	})

	It("the identifier is stored in the Session, for queued and for later messages", v.ID("3.8.4", "subscription-id-resumed"), Needs(probe.Sessions), v.Statement("v5/3.8.4-subscription-ids-in-session"), func() {
		id, topic := b.ClientID(), b.Topic()
		c := b.Connect("client", probe.ID(id), probe.Persistent)
		c.SubscribeWith(scenario.SubscribeWithID(5, topic))
		queues := c.Granted(topic) > 0 && c.MaximumQoS() > 0
		c.Disconnect()
		if queues {
			b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "waited"})
		}
		for _, name := range []string{"second", "third"} {
			again := scenario.Resume(b, name, id)
			if name == "second" && queues {
				scenario.ExpectSubscriptionIDs(scenario.RequireSubscriptionIDs(b, again.Delivery()), "the queued message has the identifier", 5)
			}
			next(again, topic, "the message has the identifier on the "+name+" connection", 5)
			again.Disconnect()
		}
	})
}

// resentIdentifier judges a delivery that is sent again after its subscription
// got another identifier: it may have the old or the new one, but not the old
// one after the new one.
func resentIdentifier(b *probe.Broker, v version) {
	key := "v5/3.8.4-subscription-id-no-revert"
	It("a retransmitted message does not revert to an older identifier", v.ID("3.8.4", "subscription-id-retransmitted"), Needs(probe.Sessions), v.Statement(key), func() {
		id, topic := b.ClientID(), b.Topic()
		c := b.Connect("client", probe.ID(id), probe.Persistent)
		c.SubscribeWith(scenario.SubscribeWithID(1, topic))
		b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "open"})
		c.Unacknowledged()
		replacing := scenario.SubscribeWithID(2, topic)
		replacing.Subscriptions[0].RetainHandling = 2
		c.SubscribeWith(replacing)
		c.Drop()

		second, third := scenario.RetransmittedSubscriptionIDs(b, "second", id), scenario.RetransmittedSubscriptionIDs(b, "third", id)

		if second == 2 {
			Expect(third).To(Equal(uint32(2)), "the server keeps to the new identifier, which it has already sent")
		}
		which := scenario.Either(second == 2,
			scenario.Observed{Choice: "new", Text: "a retransmitted message has the new identifier of its subscription"},
			scenario.Observed{Choice: "original", Text: "a retransmitted message keeps its original identifier"})
		probe.ObserveChoice(key, which.Choice, "%s", which)
	})
}

// retainedOnResubscribe is about MQTT 3.1.1, which has no Retain Handling: each SUBSCRIBE brings the
// retained messages.
func retainedOnResubscribe(b *probe.Broker, v version) {
	const again = "v311/MQTT-3.8.4-3"

	It("repeating a subscription of a resumed Session sends the retained message", v.ID("3.8.4", "resubscribe-after-resume"), Needs(probe.Sessions), v.Statement(again), func() {
		c, topic := scenario.ResumedAfterRetained(b)
		if slices.Contains(scenario.Payloads(scenario.AfterPing(c)), topic) {
			probe.Unsupported("the broker sends it already when the Session is resumed")
		}
		c.Subscribe(topic, 1)
		scenario.ExpectRetained(c, again, "each SUBSCRIBE gets them", topic)
	})
}
