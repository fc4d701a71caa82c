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

// retainHandling holds the checks of section 3.3.1.3 on Retain Handling and Retain As Published.
func retainHandling(b *probe.Broker, v version) {
	Describe("3.3.1.3 RETAIN:", Needs(probe.Retain), func() { retainAlongPaths(b, v) })
	if !v.is5() {
		return
	}
	Describe("3.8.3.1 Retain Handling:", Needs(probe.Retain), func() {
		retainHandlingNew(b, v)
	})
}

// retainAlongPaths is about what becomes of RETAIN in a delivery that is not
// made because of the SUBSCRIBE.
func retainAlongPaths(b *probe.Broker, v version) {
	It("RETAIN is 1 on a retained message from a publisher of the other MQTT version", v.ID("3.3.1", "retain-set-cross-version"), v.Statement("v311/MQTT-3.3.1-8", "v5/3.3.1.3-retained-flag-on-subscribe"), func() {
		Expect(scenario.PathRetained.DeliveryBetween(scenario.InOtherVersion(b), b, scenario.Message(b))).To(HaveField("Retain", true), "the server sends a retained message to a new subscription with RETAIN 1")
	})

	for _, p := range scenario.Paths(b, scenario.PathRetained) {
		for _, other := range []bool{false, true} {
			from, ends := scenario.Publisher(b, other)
			name := p.Name + ends
			It("without Retain As Published, RETAIN is 0 on a message "+name, v.ID("3.3.1", "retain-cleared", p.ID, publisherLevel(other)), Needs(p.Needs...), v.Statement("v311/MQTT-3.3.1-9", "v5/MQTT-3.3.1-12"), func() {
				m := scenario.Message(b)
				m.Retain = true

				got := scenario.Needed(scenario.LiveDelivery(p.Deliver(scenario.Transfer{From: scenario.WithRetain(from()), To: b, Message: m}), m.Topic), m.Topic)
				Expect(got).To(HaveField("Retain", false), "the server forwards a message to an existing subscription with RETAIN 0")
			})

			if !v.is5() {
				continue
			}
			It("RETAIN is unchanged on a message "+name+", with Retain As Published", v.ID("3.3.1", "retain-as-published", p.ID, publisherLevel(other)), Needs(p.Needs...), v.Statement("v5/MQTT-3.3.1-13"), func() {
				for _, retain := range []bool{true, false} {
					m := scenario.Message(b)
					m.Retain = retain
					sub := p.Deliver(scenario.Transfer{From: scenario.WithRetain(from()), To: b, Message: m, Subscription: wire.Subscription{RetainAsPublished: true}})

					got := sub.Delivery()
					if p.Will && got.Retain != retain {
						scenario.RequireWillRetain(b, m)
					}
					Expect(got).To(HaveField("Retain", retain), "with Retain As Published the server forwards RETAIN unchanged")
				}
			})
		}
	}
}

func retainHandlingNew(b *probe.Broker, v version) {
	for handling, key := range []string{"v5/MQTT-3.3.1-9", "v5/MQTT-3.3.1-10"} {
		for i, f := range scenario.FilterForms {
			if handling+i == 0 {
				continue // that is what shows in each set-up that there is one
			}
			It(fmt.Sprintf("option %d sends the matching retained messages to a new subscription with %s", handling, f.What), v.ID("3.3.1", "retained-new-subscription", retainHandlingLevel(handling), f.ID), v.Statement(key), func() {
				topic := b.Topic()
				all := []string{topic + "/one", topic + "/two", topic + "/three"}
				scenario.StoreRetained(b, all...)
				c, filters := b.Connect("client"), []string{}
				for _, t := range all {
					filters = append(filters, f.Matching(t))
				}
				for _, filter := range slices.Compact(filters) { // the wildcard matches all
					c.SubscribeWith(scenario.SubscribeRetainHandling(filter, byte(handling)))
				}
				expect := scenario.Either(handling == 0, scenario.ExpectRetained, scenario.ExpectRetainedByOption)
				expect(c, key, "the subscription is new", all...)
			})
		}
	}

	It("option 1 treats an overlapping filter as a new subscription", v.ID("3.3.1", "retain-handling-1-overlap"), Needs(probe.Wildcards), v.Statement("v5/MQTT-3.3.1-10"), func() {
		topic := b.Topic()
		scenario.StoreRetained(b, topic+"/one")
		c := b.Connect("client")
		scenario.AwaitNext(c.Subscribe(topic+"/+", 1), topic+"/one")
		c.SubscribeWith(scenario.SubscribeRetainHandling(topic+"/one", 1))
		scenario.ExpectRetained(c, "v5/MQTT-3.3.1-10", "the filter differs from the existing one", topic+"/one")
	})

	for _, f := range scenario.FilterForms {
		It("option 2 sends no retained message but forwards later messages, with "+f.What, v.ID("3.3.1", "retained-new-subscription", retainHandlingLevel(2), f.ID), v.Statement("v5/MQTT-3.3.1-11"), func() {
			topic := b.Topic("one")
			scenario.StoreRetained(b, topic)
			c, pub := b.Connect("client"), b.Connect("pub")
			c.SubscribeWith(scenario.SubscribeRetainHandling(f.Matching(topic), 2))
			scenario.ExpectNoRetained(c, pub, topic, "Retain Handling is 2")
			c.SubscribeWith(scenario.SubscribeRetainHandling(f.Matching(topic), 2))
			scenario.ExpectNoRetained(c, pub, topic, "Retain Handling is 2 in the repeated SUBSCRIBE too")
		})
	}

	It("the option applies to each filter of a SUBSCRIBE separately", v.ID("3.3.1", "retain-handling-per-filter"), v.Statement("v5/MQTT-3.3.1-11", "v5/MQTT-3.8.4-5"), func() {
		topic := b.Topic()
		scenario.StoreRetained(b, topic+"/a", topic+"/b", topic+"/c")
		c := b.Connect("client")
		c.SubscribeWith(wire.Subscribe{Subscriptions: []wire.Subscription{
			{Filter: topic + "/a", QoS: 1}, {Filter: topic + "/b", QoS: 1, RetainHandling: 2}, {Filter: topic + "/c", QoS: 1}}})
		got := scenario.ExpectRetainedByOption(c, "v5/MQTT-3.8.4-5", "these filters have Retain Handling 0", topic+"/a", topic+"/c")
		Expect(got).NotTo(ContainElement(topic+"/b"), "the server sends no retained message for the filter with Retain Handling 2")
		scenario.ExpectNoRetained(c, b.Connect("pub"), topic+"/b", "the filter has Retain Handling 2")
	})

	only := "v5/3.8.3.1-retain-handling-only-at-subscribe"
	It("option 2 still forwards messages that are published later with RETAIN 1", v.ID("3.3.1", "retain-handling-2-live-message"), v.Statement(only), func() {
		topic := b.Topic()
		c := b.Connect("client")
		c.SubscribeWith(scenario.SubscribeRetainHandling(topic, 2))
		b.Connect("pub").Publish(scenario.Retained(topic, 1, "later"))
		Expect(c.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "later")), "the server forwards a message published with RETAIN 1 like any other")
	})

	It("the option sends no retained messages when a Session is resumed", v.ID("3.3.1", "no-retained-on-resume"), Needs(probe.Sessions), v.Statement(only), func() {
		topic := b.Topic()
		scenario.StoreRetained(b, topic)
		c, resume := scenario.Offline(b, topic, 1)
		scenario.AwaitNext(c, topic)
		c.Disconnect()
		again := resume("again")
		// That none may come is only implied.
		probe.Warns(only).Expect(scenario.RetainedCopies(again, b.Connect("pub"), topic)).To(BeEmpty(), "the server sends retained messages only because of a SUBSCRIBE")
	})
}
