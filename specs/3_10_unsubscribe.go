package specs

import (
	"cmp"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// unsubscribe holds the checks of section 3.10, UNSUBSCRIBE.
func unsubscribe(b *probe.Broker, v version) {
	Describe("3.8.4 SUBSCRIBE actions:", func() { queuedAfterUnsubscribe(b, v) })
	Describe("3.10 UNSUBSCRIBE:", func() {
		brokenUnsubscribe(b, v)
		unsubackPerRequest(b, v)
		unsubscribed(b, v)

		It("an UNSUBSCRIBE sent in one write with its SUBSCRIBE removes the subscription", v.ID("3.10.4", "pipelined-subscribe-unsubscribe"), v.Statement("v311/MQTT-3.10.4-2", "v5/MQTT-3.10.4-2"), func() {
			topic := b.Topic()
			c, pub := b.Connect("client"), b.Connect("pub")
			c.Send(wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: topic, QoS: 1}}}, wire.Unsubscribe{ID: 2, Filters: []string{topic}})
			made, ended := c.Awaits(wire.SUBACK), c.Awaits(wire.UNSUBACK)
			if ended.Seq < made.Seq || scenario.RefusedFilters(ended) > 0 {
				probe.Unsupported("the broker processes UNSUBSCRIBE before the subscription exists, or refuses it: %s", ended.GomegaString())
			}
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "later"})
			Expect(scenario.Collect(c, scenario.Aside(pub))).To(BeEmpty(), "the subscription has ended")
		})
	})

	if v.is5() {
		Describe("3.11.3 UNSUBACK:", func() {
			It("an UNSUBSCRIBE with repeated User Properties is acknowledged", v.ID("3.10.2", "repeated-user-property"), v.Statement("v5/3.10.2.1.2-user-property-repeats"), func() {
				topic := b.Topic()
				c := b.Connect("client").Subscribe(topic, 0)
				c.Send(wire.Unsubscribe{ID: c.NextID(), Filters: []string{topic}, Properties: wire.Properties{scenario.UserProperty("a", "1")}})
				c.Awaits(wire.UNSUBACK)
				c.Subscribe(topic, 0)
				p := wire.Unsubscribe{ID: c.NextID(), Filters: []string{topic}}
				p.Properties = wire.Properties{scenario.UserProperty("a", "1"), scenario.UserProperty("a", "1"), scenario.UserProperty("b", "2")}
				c.Send(p)
				Expect(c.Answer(wire.UNSUBACK)).To(probe.BeA(wire.UNSUBACK))
			})
		})
	}

	Describe("3.8.4 Subscriptions:", func() {
		passing := []string{"v311/3.10.4-buffered-messages", "v5/3.10.4-buffered-messages"}
		It("a subscription created and removed in one write may or may not receive the retained message", v.ID("3.10.4", "retained-on-pipelined-unsubscribe"), lengthy, Needs(probe.Retain), v.Observation(passing...), func() {
			const times = 5
			came := 0
			for range times {
				topic := b.Topic()
				scenario.StoreRetained(b, topic)
				c := b.Connect("client")
				c.Send(wire.Subscribe{ID: 11, Subscriptions: []wire.Subscription{{Filter: topic, QoS: 1}}}, wire.Unsubscribe{ID: 12, Filters: []string{topic}})
				c.Awaits(wire.SUBACK)
				c.Awaits(wire.UNSUBACK)
				came += len(scenario.DistinctPayloads(scenario.Collect(c, scenario.Aside(b.Connect("end")))))
			}
			what := cmp.Or(map[int]scenario.Observed{0: {Choice: "never", Text: "does not get it"}, times: {Choice: "always", Text: "gets it"}}[came], scenario.Observed{Choice: "sometimes", Text: "may get it"})
			probe.ObserveChoice(v.prefix+"/3.10.4-in-passing", what.Choice, "a client that subscribes to a topic with a retained message and unsubscribes in one write %s", what)
		})
	})
}

func queuedAfterUnsubscribe(b *probe.Broker, v version) {
	buffered := []string{"v311/3.10.4-buffered-messages", "v5/3.10.4-buffered-messages"}
	It("queued messages may still be delivered after UNSUBSCRIBE", v.ID("3.10.4", "queued-after-unsubscribe"), v.Observation(buffered...), func() {
		c, topic, waiting := scenario.Backlogged(b)
		c.Unsubscribe(topic)
		begun := c.Pending()
		for _, p := range begun {
			c.Acknowledge(p)
		}
		came := len(scenario.Collect(c, scenario.Aside(b.Connect("pub"))))
		switch {
		case len(begun) >= waiting:
			probe.Unsupported("the broker sends %d messages without an acknowledgement, so none is queued", waiting)
		case came == 0:
			probe.ObserveChoice(v.key(buffered...), "discarded", "queued messages are dropped on UNSUBSCRIBE")
		default:
			probe.ObserveChoice(v.key(buffered...), "delivered", "queued messages are still delivered after UNSUBSCRIBE")
		}
	})
}

func brokenUnsubscribe(b *probe.Broker, v version) {
	raw := func(filters ...string) []byte {
		return wire.Bytes(b.Version, wire.Unsubscribe{ID: 9, Filters: filters})
	}
	keys := []string{"v311/MQTT-3.10.3-1", "v5/MQTT-3.10.3-1"}
	It("a Topic Filter with an invalid byte (FF) closes the connection", v.ID("3.10.3", "ill-formed-filter", "invalid-byte"), v.Statement(keys...), func() {
		scenario.ExpectPacketRejected(b, v.key(keys...), "a Topic Filter that is ill-formed UTF-8 closes the connection", raw(b.Topic("\xff")))
	})

	It("a truncated filter closes the connection", v.ID("3.10.3", "truncated-filter"), v.Statement(keys...), func() {
		whole := raw(b.Topic())
		scenario.ExpectPacketRejected(b, v.key(keys...), "a truncated Topic Filter closes the connection", wire.Shorten(whole, len(wire.Body(whole))-2))
	})

	none := []string{"v311/MQTT-3.10.3-2", "v5/MQTT-3.10.3-2", "v5/3.10.3-no-payload"}
	It("a packet without a Topic Filter closes the connection", v.ID("3.10.3", "no-filter"), v.Statement(none...), func() {
		scenario.ExpectPacketRejected(b, v.key(none...), "UNSUBSCRIBE without a Topic Filter closes the connection", raw())
	})
}

func unsubackPerRequest(b *probe.Broker, v version) {
	It("UNSUBACK has the Packet Identifier of the UNSUBSCRIBE", v.ID("3.10.4", "unsuback-identifier"), v.Statement("v311/MQTT-3.10.4-4", "v5/MQTT-3.10.4-4", "v5/MQTT-3.10.4-5"), func() {
		c := b.Connect("client")
		for _, id := range []uint16{1, 0x0102, 65535} {
			filter := b.Topic()
			c.Subscribe(filter, 0)
			c.Send(wire.Unsubscribe{ID: id, Filters: []string{filter}})
			a := c.Answer(wire.UNSUBACK)
			Expect(a).To(probe.BeA(wire.UNSUBACK), "the server answers UNSUBSCRIBE with UNSUBACK")
			probe.For(v.key("v311/MQTT-3.10.4-4", "v5/MQTT-3.10.4-5")).Expect(a).To(probe.BePacket(HaveField("ID", id)), "UNSUBACK has the Packet Identifier of the UNSUBSCRIBE")
		}
	})

	It("UNSUBACK is sent even if no subscription is removed", v.ID("3.10.4", "unknown-filter-acknowledged"), v.Statement("v311/MQTT-3.10.4-5", "v5/MQTT-3.10.4-5"), func() {
		c := b.Connect("client")
		c.Send(wire.Unsubscribe{ID: 5, Filters: []string{b.Topic()}})
		Expect(c.Answer(wire.UNSUBACK)).To(probe.BeA(wire.UNSUBACK), "the server sends UNSUBACK even if it removes no subscription")
	})

	It("several filters in one UNSUBSCRIBE are all removed, with one UNSUBACK", v.ID("3.10.4", "multiple-filters"), v.Statement("v311/MQTT-3.10.4-6", "v5/MQTT-3.10.4-6"), func() {
		topic := b.Topic()
		c := b.Connect("client").Subscribe(topic+"/a", 0).Subscribe(topic+"/b", 0).Subscribe(topic+"/c", 0)
		pub, single := b.Connect("pub"), b.Connect("single").Subscribe(topic+"/a", 0)
		single.Unsubscribe(topic + "/a")
		c.Send(wire.Unsubscribe{ID: 30, Filters: []string{topic + "/a", topic + "/b", topic + "/unknown", topic + "/c"}})
		a := c.Answer(wire.UNSUBACK)
		Expect(a).To(probe.BeA(wire.UNSUBACK), "the server answers an UNSUBSCRIBE with several filters")
		if scenario.RefusedFilters(a) > 0 {
			probe.Unsupported("the broker keeps a subscription: %s", a.GomegaString())
		}
		scenario.Settle(b) // a server may still be about to tell the part that delivers
		for _, t := range []string{"/a", "/b", "/c"} {
			pub.Publish(wire.Publish{Topic: topic + t, QoS: 0, Payload: t})
		}
		got := scenario.Collect(c, scenario.Aside(pub))
		if len(got) > 0 && len(scenario.Collect(single, scenario.Aside(pub))) > 0 {
			probe.Blocked(v.key("v311/MQTT-3.10.4-1", "v5/MQTT-3.10.4-1"), "an UNSUBSCRIBE with one filter does not remove its subscription either")
		}
		Expect(got).To(BeEmpty(), "the server removes all three subscriptions")
		Expect(c.BeforePing()).NotTo(ContainElement(HaveField("Type", wire.UNSUBACK)), "the server sends exactly one UNSUBACK")
	})
}

func unsubscribed(b *probe.Broker, v version) {
	It("only the subscription with an identical filter is removed", v.ID("3.10.4", "exact-filter-only"), Needs(probe.Wildcards), v.Statement("v311/MQTT-3.10.4-1", "v5/MQTT-3.10.4-1", "v5/3.11.3-unsuback-code-00", "v5/3.11.3-one-code-each"), func() {
		topic := b.Topic()
		c := b.Connect("client").Subscribe(topic+"/a/+", 1).Subscribe(topic+"/a/b", 1).Subscribe(topic+"/A/b", 1)
		pub := b.Connect("pub")

		ack := c.Unsubscribe(topic + "/a/+")
		c.Unsubscribe(topic+"/a/#", topic+"/a/b/", topic+"/a/B")

		for _, t := range []string{"/a/c", "/a/b", "/A/b"} {
			pub.Publish(wire.Publish{Topic: topic + t, QoS: 1, Payload: t})
		}
		Expect(scenario.DistinctPayloads(scenario.Collect(c, scenario.Aside(pub), scenario.Distinct(2)))).To(ConsistOf("/a/b", "/A/b"), "the other two subscriptions remain")
		if len(ack.Codes) == 1 { // in MQTT 5.0; another number of codes violates [v5/MQTT-3.11.3-2]
			probe.For("v5/3.11.3-unsuback-code-00").Expect(ack.Codes).To(HaveExactElements(byte(0)), "UNSUBACK reports that the subscription was removed")
		}
	})

	It("no new messages are delivered afterwards, even in a resumed Session", v.ID("3.10.4", "deliveries-stop"), v.Statement("v311/MQTT-3.10.4-2", "v5/MQTT-3.10.4-2"), func() {
		id, topic := b.ClientID(), b.Topic()
		c := b.Connect("client", probe.ID(id), probe.Persistent).Subscribe(topic, 1)
		pub := b.Connect("pub")
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "before"})
		scenario.AwaitNext(c, "before")

		c.Unsubscribe(topic)
		scenario.Settle(b)

		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "after"})
		Expect(scenario.Payloads(scenario.Collect(c, scenario.Aside(pub)))).NotTo(ContainElement("after"), "the server forwards no new message after UNSUBACK")
		c.Disconnect()
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "away"})
		again := scenario.Resume(b, "again", id)
		Expect(scenario.Payloads(scenario.Collect(again, scenario.Aside(pub)))).NotTo(ContainElement("away"), "the server queues no message for a subscription that is removed")
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "resumed"})
		Expect(scenario.Payloads(scenario.Collect(again, scenario.Aside(pub)))).NotTo(ContainElement("resumed"), "the subscription stays removed when the Session is resumed")
	})

	It("removing a wildcard filter stops all messages that it matched", v.ID("3.10.4", "wildcard-deliveries-stop"), Needs(probe.Wildcards), v.Statement("v311/MQTT-3.10.4-2", "v5/MQTT-3.10.4-2"), func() {
		topic := b.Topic()
		c := b.Connect("client").Subscribe(topic+"/#", 0).Subscribe(topic+"/+/x", 1)
		pub := b.Connect("pub")

		c.Unsubscribe(topic + "/#")
		c.Unsubscribe(topic + "/+/x")
		scenario.Settle(b)

		for _, below := range []string{"", "/a", "/a/x"} { // # stands for its parent level, too
			pub.Publish(wire.Publish{Topic: topic + below, QoS: 1, Payload: "after"})
		}
		Expect(scenario.Collect(c, scenario.Aside(pub))).To(BeEmpty(), "the server forwards no new message after UNSUBACK")
	})

	keys := []string{"v311/MQTT-3.10.4-3", "v5/MQTT-3.10.4-3"}
	It("a QoS 2 delivery in flight is still completed", v.ID("3.10.4", "in-flight-qos2-completed"), Needs(probe.QoS2), v.Statement(keys...), func() {
		topic := b.Topic()
		c := b.Connect("client").Subscribe(topic, 2)
		b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 2, Payload: "begun"})
		id := c.Unacknowledged().ID

		c.Unsubscribe(topic)
		c.Send(wire.Ack{Type: wire.PUBREC, ID: id})

		Expect(c.Answer(wire.PUBREL)).To(probe.BePacket(HaveField("Code", BeNumerically("<", 0x80))), "the exchange continues")
	})

	It("a message in flight is still retransmitted when the Session is resumed", v.ID("3.10.4", "in-flight-retransmitted"), Needs(probe.Sessions), v.Statement(keys...), func() {
		client, topic := b.ClientID(), b.Topic()
		c := scenario.Resumable(b, "client", client).Subscribe(topic, 1)
		b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "begun"})
		c.Unacknowledged()
		c.Unsubscribe(topic)
		c.Drop()

		again := scenario.Resume(b, "again", client)

		Expect(scenario.AwaitRetransmission(b, again, wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "begun")), "the server completes a delivery that it began before UNSUBSCRIBE")
	})
}
