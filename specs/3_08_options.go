package specs

import (
	"fmt"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// options holds the specs of section 3.8.3.1: the Subscription Options, most of
// which MQTT 5.0 alone has, with what section 3.3.1.3 says of Retain Handling.
func options(b *probe.Broker, v version) {
	Describe("3.8.3.1 Subscription Options", func() { keptQoS(b, v) })
	if !v.is5() {
		return
	}
	Describe("3.8.3.1 Retain Handling", func() {
		BeforeEach(func() { b.Lacking("retain") })
		retainHandlingNew(b, v)
		retainHandlingExisting(b, v)
	})
	Describe("3.8.3.1 No Local", func() {
		noLocal(b, v)
		noLocalBeside(b, v)
		noLocalFreedoms(b, v)
	})
	Describe("3.8.3.1 Subscription Options", func() {
		keptOptions(b, v)
		keptTogether(b)
		brokenOptions(b, v)
	})
}

// asking returns a SUBSCRIBE for one filter at QoS 1 with a Retain Handling.
func asking(filter string, handling byte) wire.Subscribe {
	return wire.Subscribe{Subscriptions: []wire.Subscription{{Filter: filter, QoS: 1, RetainHandling: handling}}}
}

// otherwise is asking with other options than those.
func otherwise(filter string, handling byte) wire.Subscribe {
	return wire.Subscribe{Subscriptions: []wire.Subscription{{Filter: filter, QoS: 1, RetainAsPublished: true, RetainHandling: handling}}}
}

// keptRetained publishes retained messages and makes sure that a client that asks for
// one gets it: without that nothing can be said of one that does not.
func keptRetained(b *probe.Broker, topics ...string) {
	GinkgoHelper()
	var messages []wire.Publish
	for _, topic := range topics {
		messages = append(messages, toKeep(topic, 1, topic))
	}
	keeps(b, b.Connect("keeper"), messages...)
}

// getsRetained asserts that a client gets the retained messages that keptRetained made
// on the topics, in any order, and returns the payloads of all that came by then. Each
// is acknowledged as it comes: a server may keep to one open delivery.
func getsRetained(c *probe.Client, key, why string, topics ...string) []string {
	GinkgoHelper()
	got := payloads(readOn(c, nil, func(got []wire.Publish) bool {
		return !slices.ContainsFunc(topics, func(topic string) bool { return !slices.Contains(payloads(got), topic) })
	}))
	for _, topic := range topics {
		probe.For(key).Expect(got).To(ContainElement(topic), "%s: the retained message of %s comes", why, topic)
	}
	return got
}

// bringsNone asserts that the retained message that keptRetained made on a topic
// has not come up to a sentinel, nor up to a PINGRESP behind it: no order binds
// what is retained to what is published. What is sent again, with DUP 1, is the
// matter of other checks.
func bringsNone(c, pub *probe.Client, topic, why string) {
	GinkgoHelper()
	Expect(broughtOf(c, pub, topic)).To(BeEmpty(), why)
}

// broughtOf returns what bringsNone looks for.
func broughtOf(c, pub *probe.Client, topic string) []wire.Publish {
	GinkgoHelper()
	got := append(c.DeliveredBefore(pub.Sentinel(topic, 1)), afterPing(c)...)
	return slices.DeleteFunc(got, func(p wire.Publish) bool { return p.Payload != topic || p.Dup })
}

// takes waits for a message that the set-up needs.
func takes(c *probe.Client, want string) {
	GinkgoHelper()
	if p := c.Delivery(); p.Payload != want {
		probe.Inconclusive("%s: the set-up needs the message %q, but %s came", c.Name(), want, p)
	}
}

// found waits for a message with a payload that the set-up needs, and returns
// it.
func found(c *probe.Client, payload string) wire.Publish {
	GinkgoHelper()
	a := arrivalOf(c, payload)
	if !a.Came {
		probe.Inconclusive("%s: the set-up needs the message %q, but %s", c.Name(), payload, a.GomegaString())
	}
	return a.Publish()
}

// arrivalOf is Arrival for the message with a payload: copies of those before it may
// come at QoS 1.
func arrivalOf(c *probe.Client, payload string) probe.Answer {
	GinkgoHelper()
	a := c.AnswerWhere(hasPayload(payload), wire.PUBLISH)
	if p, ok := a.Packet.(wire.Publish); ok {
		c.Acknowledge(p)
	}
	return a
}

// filterForms are the ways to subscribe to a topic.
var filterForms = []struct {
	id       string
	what     string
	matching func(topic string) string
}{
	{"exact", "an exact filter", func(topic string) string { return topic }},
	{"wildcard", "a wildcard", func(topic string) string { return topic[:strings.LastIndex(topic, "/")] + "/+" }},
}

func retainHandlingNew(b *probe.Broker, v version) {
	for handling, key := range []string{"v5/MQTT-3.3.1-9", "v5/MQTT-3.3.1-10"} {
		for i, f := range filterForms {
			if handling+i == 0 {
				continue // that is what shows in each set-up that there is one
			}
			It(fmt.Sprintf("%d gives new subscriptions the retained messages that match, with %s", handling, f.what), v.ID("3.3.1", "retained-new-subscription", retainHandlingLevel(handling), f.id), v.Statement(key), func() {
				topic := b.Topic()
				all := []string{topic + "/one", topic + "/two", topic + "/three"}
				keptRetained(b, all...)
				c, filters := b.Connect("client"), []string{}
				for _, t := range all {
					filters = append(filters, f.matching(t))
				}
				for _, filter := range slices.Compact(filters) { // the wildcard matches all
					c.SubscribeWith(asking(filter, byte(handling)))
				}
				getsRetained(c, key, "the subscription is new", all...)
			})
		}
	}

	It("1 takes an overlapping filter for a new subscription", v.ID("3.3.1", "retain-handling-1-overlap"), v.Statement("v5/MQTT-3.3.1-10"), func() {
		topic := b.Topic()
		keptRetained(b, topic+"/one")
		c := b.Connect("client")
		takes(c.Subscribe(topic+"/+", 1), topic+"/one")
		c.SubscribeWith(asking(topic+"/one", 1))
		getsRetained(c, "v5/MQTT-3.3.1-10", "the filter is another one", topic+"/one")
	})

	for _, f := range filterForms {
		It("2 brings no retained message, and what is published later, with "+f.what, v.ID("3.3.1", "retained-new-subscription", retainHandlingLevel(2), f.id), v.Statement("v5/MQTT-3.3.1-11"), func() {
			topic := b.Topic("one")
			keptRetained(b, topic)
			c, pub := b.Connect("client"), b.Connect("pub")
			c.SubscribeWith(asking(f.matching(topic), 2))
			bringsNone(c, pub, topic, "no retained message comes")
			c.SubscribeWith(asking(f.matching(topic), 2))
			bringsNone(c, pub, topic, "no retained message comes when it is repeated")
		})
	}

	It("holds for each filter of a SUBSCRIBE by itself", v.ID("3.3.1", "retain-handling-per-filter"), v.Statement("v5/MQTT-3.3.1-11", "v5/MQTT-3.8.4-5"), func() {
		topic := b.Topic()
		keptRetained(b, topic+"/a", topic+"/b", topic+"/c")
		c := b.Connect("client")
		c.SubscribeWith(wire.Subscribe{Subscriptions: []wire.Subscription{
			{Filter: topic + "/a", QoS: 1}, {Filter: topic + "/b", QoS: 1, RetainHandling: 2}, {Filter: topic + "/c", QoS: 1}}})
		got := getsRetained(c, "v5/MQTT-3.8.4-5", "an entry with Retain Handling 0", topic+"/a", topic+"/c")
		Expect(got).NotTo(ContainElement(topic+"/b"), "an entry with Retain Handling 2 brings none")
		bringsNone(c, b.Connect("pub"), topic+"/b", "an entry with Retain Handling 2 brings none")
	})

	only := "v5/3.8.3.1-retain-handling-only-at-subscribe"
	It("2 does not hold back what is retained later", v.ID("3.3.1", "retain-handling-2-live-message"), v.Statement(only), func() {
		topic := b.Topic()
		c := b.Connect("client")
		c.SubscribeWith(asking(topic, 2))
		retained(b.Connect("pub"), topic, 1, "later")
		Expect(c.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "later")), "a retained publication is forwarded like any other")
	})

	It("has no effect when a Session is resumed", v.ID("3.3.1", "no-retained-on-resume"), v.Statement(only), func() {
		topic := b.Topic()
		keptRetained(b, topic)
		c, resume := away(b, topic, 1)
		takes(c, topic)
		c.Disconnect()
		again := resume("again")
		// That none may come is only implied.
		probe.Warns(only).Expect(broughtOf(again, b.Connect("pub"), topic)).To(BeEmpty(), "no SUBSCRIBE, no retained message")
	})
}

// tookRetained returns a client that has subscribed by a filter for a topic, and got the
// message that is retained there.
func tookRetained(b *probe.Broker, matching func(topic string) string) (c *probe.Client, topic, filter string) {
	GinkgoHelper()
	topic = b.Topic("one")
	filter = matching(topic)
	keptRetained(b, topic)
	c = b.Connect("client").Subscribe(filter, 1)
	takes(c, topic)
	return c, topic, filter
}

func retainHandlingExisting(b *probe.Broker, v version) {
	It("0 sends the retained messages again for an existing subscription", v.ID("3.8.4", "retained-on-resubscribe"), v.Statement("v5/MQTT-3.8.4-4", "v5/MQTT-3.3.1-9"), func() {
		topic := b.Topic()
		all := []string{topic + "/one", topic + "/two", topic + "/three"}
		keptRetained(b, all...)
		c := b.Connect("client").Subscribe(topic+"/+", 1)
		for range all {
			c.Delivery()
		}
		for range 2 {
			c.SubscribeWith(asking(topic+"/+", 0))
			getsRetained(c, "v5/MQTT-3.8.4-4", "Retain Handling 0 sends them each time", all...)
		}
	})

	for _, f := range filterForms {
		It("1 brings nothing for an existing subscription, with "+f.what, v.ID("3.8.4", "retain-handling-1-resubscribe", f.id), v.Statement("v5/MQTT-3.3.1-10"), func() {
			c, topic, filter := tookRetained(b, f.matching)
			pub := b.Connect("pub")
			c.SubscribeWith(asking(filter, 1))
			bringsNone(c, pub, topic, "the subscription existed")
			c.SubscribeWith(otherwise(filter, 1))
			bringsNone(c, pub, topic, "the subscription existed, with other options")
		})

		It("0 brings the retained message for a subscription that had other options, and 2 does not, with "+f.what, v.ID("3.8.4", "retain-handling-changed-options", f.id), v.Statement("v5/MQTT-3.8.4-4", "v5/MQTT-3.3.1-11"), func() {
			c, topic, filter := tookRetained(b, f.matching)
			pub := b.Connect("pub")
			c.SubscribeWith(otherwise(filter, 0))
			getsRetained(c, "v5/MQTT-3.8.4-4", "Retain Handling 0 sends it each time", topic)
			c.SubscribeWith(asking(filter, 2))
			probe.For("v5/MQTT-3.3.1-11").Expect(broughtOf(c, pub, topic)).To(BeEmpty(), "Retain Handling is 2")
		})
	}

	for handling, key := range []string{"v5/MQTT-3.8.4-4", "v5/MQTT-3.3.1-10", "v5/MQTT-3.3.1-11"} {
		for _, f := range filterForms {
			does := map[bool]string{true: "sends the retained message again", false: "brings nothing"}[handling == 0]
			It(fmt.Sprintf("%d %s for a subscription of a Session that is resumed, with %s", handling, does, f.what), v.ID("3.8.4", "resubscribe-after-resume", retainHandlingLevel(handling), f.id), v.Statement(key), func() {
				topic := b.Topic("one")
				keptRetained(b, topic)
				c, resume := away(b, f.matching(topic), 1)
				takes(c, topic)
				c.Disconnect()
				again, pub := resume("again"), b.Connect("pub")
				again.DeliveredBefore(pub.SentinelAside(again)) // what resuming brings is another matter
				again.SubscribeWith(asking(f.matching(topic), byte(handling)))
				if handling == 0 {
					getsRetained(again, key, "Retain Handling 0 sends it each time", topic)
					return
				}
				bringsNone(again, pub, topic, "the subscription is part of the Session")
			})
		}
	}

	It("1 brings the retained message again after UNSUBSCRIBE", v.ID("3.8.4", "retain-handling-1-after-unsubscribe"), v.Statement("v5/MQTT-3.3.1-10"), func() {
		topic := b.Topic()
		keptRetained(b, topic)
		c, pub := b.Connect("client"), b.Connect("pub")
		c.SubscribeWith(asking(topic, 1))
		getsRetained(c, "v5/MQTT-3.3.1-10", "the subscription is new", topic)
		c.Unsubscribe(topic)
		end := pub.SentinelAside(c)
		settled(b, pub, wire.Publish{Topic: topic, QoS: 1, Payload: "unsubscribed"})
		if len(c.DeliveredBefore(end)) > 0 {
			probe.Inconclusive("the set-up needs a subscription that UNSUBSCRIBE has removed, but messages still come")
		}
		c.SubscribeWith(asking(topic, 1))
		getsRetained(c, "v5/MQTT-3.3.1-10", "the subscription was removed", topic)
	})
}
