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
	for _, p := range scenario.Paths(b, scenario.PathRetained) {

		It("without Retain As Published, RETAIN is 0 on a message "+p.Name, v.ID("3.3.1", "retain-cleared", p.ID), Needs(p.Needs...), v.Statement("v311/MQTT-3.3.1-9", "v5/MQTT-3.3.1-12"), func() {
			m := scenario.Message(b)
			m.Retain = true

			got := scenario.Needed(scenario.LiveDelivery(p.Deliver(scenario.Transfer{From: b, To: b, Message: m}), m.Topic), m.Topic)
			Expect(got).To(HaveField("Retain", false), "the server forwards a message to an existing subscription with RETAIN 0")
		})

		if !v.is5() {
			continue
		}
		It("RETAIN is unchanged on a message "+p.Name+", with Retain As Published", v.ID("3.3.1", "retain-as-published", p.ID), Needs(p.Needs...), v.Statement("v5/MQTT-3.3.1-13"), func() {
			for _, retain := range []bool{true, false} {
				m := scenario.Message(b)
				m.Retain = retain
				sub := p.Deliver(scenario.Transfer{From: b, To: b, Message: m, Subscription: wire.Subscription{RetainAsPublished: true}})

				got := sub.Delivery()
				if p.Will && got.Retain != retain {
					scenario.RequireWillRetain(b, m)
				}
				Expect(got).To(HaveField("Retain", retain), "with Retain As Published the server forwards RETAIN unchanged")
			}
		})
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

	only := "v5/3.8.3.1-retain-handling-only-at-subscribe"
	It("option 2 still forwards messages that are published later with RETAIN 1", v.ID("3.3.1", "retain-handling-2-live-message"), v.Statement(only), func() {
		topic := b.Topic()
		c := b.Connect("client")
		c.SubscribeWith(scenario.SubscribeRetainHandling(topic, 2))
		b.Connect("pub").Publish(scenario.Retained(topic, 1, "later"))
		Expect(c.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "later")), "the server forwards a message published with RETAIN 1 like any other")
	})

	It("the option sends no retained messages when a Session is resumed", v.ID("3.3.1", "no-retained-on-resume"), Needs(probe.Sessions), v.Statement(only), func() {
		again, topic := scenario.ResumedAfterRetained(b)
		// That none may come is only implied.
		probe.Warns(only).Expect(scenario.RetainedCopies(again, b.Connect("pub"), topic)).To(BeEmpty(), "the server sends retained messages only because of a SUBSCRIBE")
	})
}
