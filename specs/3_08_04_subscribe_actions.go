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

// subscribeActions holds the checks of section 3.8.4, SUBSCRIBE Actions.
func subscribeActions(b *probe.Broker, v version) {
	Describe("3.3.1.3 RETAIN:", func() {
		if v.is5() {
			return
		}
		It("a new subscription receives all matching retained messages", v.ID("3.8.4", "retained-for-each-filter"), Needs(probe.Retain, probe.Wildcards), v.Statement("v311/3.8.4-new-subscription-retained"), func() {
			topic := b.Topic()
			scenario.StoreRetained(b, topic+"/a", topic+"/a/b", topic+"/c", topic+"/other/c")

			c := b.Connect("later")
			c.SubscribeWith(wire.Subscribe{Subscriptions: []wire.Subscription{{Filter: topic + "/a/#", QoS: 1}, {Filter: topic + "/c", QoS: 1}}})

			Expect(scenario.DistinctPayloads(scenario.Collect(c, scenario.After(b.Connect("end"), topic+"/c", 1), scenario.Distinct(3)))).To(
				ConsistOf(topic+"/a", topic+"/a/b", topic+"/c"), "the client receives the retained messages of both filters, and no others")
		})
	})

	Describe("3.8 SUBSCRIBE:", func() {
		subackPerRequest(b, v)

		for _, granted := range []byte{0, 1, 2} {
			for _, published := range []byte{0, 1, 2} {
				It(fmt.Sprintf("a subscription at QoS %d receives a message published at QoS %d at the lower of the two", granted, published), v.ID("3.8.4", "minimum-qos", "granted-"+qosLevel(granted), "published-"+qosLevel(published)),
					needsAtQoS(max(granted, published)), v.Statement("v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"), func() {
						topic := b.Topic()
						sub := b.Connect("sub").Subscribe(topic, granted)
						scenario.RequireGranted(b, sub, topic, granted)
						b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: published, Payload: "message"})

						a := sub.Answer(wire.PUBLISH)
						Expect(scenario.Needed(a, topic)).To(And(HaveField("Payload", "message"), HaveField("QoS", min(granted, published))), "the server sends at the lower of the published and the granted QoS")
						sub.Acknowledge(a.Publish())
						more := scenario.Collect(sub, scenario.Aside(b.Connect("end")))
						switch delivered := min(published, granted); {
						case delivered == 2:
							Expect(more).To(BeEmpty(), "a message at QoS 2 is delivered once")
						case delivered == 0 && published != 1: // only a comment says so
							probe.Warns(v.key("v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8")).Expect(more).To(BeEmpty(), "a message published at QoS %d is delivered once to a subscription at QoS %d", published, granted)
						case v.is5():
							probe.For("v5/MQTT-4.4.0-1").Expect(more).NotTo(ContainElement(HaveField("Dup", true)), "the server retransmits nothing while the connection is open")
						}
					})
			}
		}
	})

	Describe("3.8.4 SUBSCRIBE actions:", func() { subscribeChoices(b, v) })
	Describe("3.8.4 Subscriptions:", func() {
		kept := []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"}
		It("a subscription exists after UNSUBSCRIBE and SUBSCRIBE in one write", v.ID("3.8.4", "pipelined-unsubscribe-subscribe"), v.Statement(kept...), func() {
			topic := b.Topic()
			c := b.Connect("client").Subscribe(topic, 1)
			c.Send(wire.Unsubscribe{ID: 11, Filters: []string{topic}}, wire.Subscribe{ID: 12, Subscriptions: []wire.Subscription{{Filter: topic, QoS: 1}}})
			ended, made := c.Awaits(wire.UNSUBACK), c.Awaits(wire.SUBACK)
			if made.Seq < ended.Seq || scenario.RefusedFilters(made)+scenario.RefusedFilters(ended) > 0 {
				probe.Unsupported("the broker processes SUBSCRIBE before the subscription has ended, or refuses it: %s", made.GomegaString())
			}
			scenario.Settle(b)
			b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "later"})
			Expect(c.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "later")), "the subscription exists, since SUBACK was the last acknowledgement")
		})
	})
}

func subackPerRequest(b *probe.Broker, v version) {
	It("each of several SUBSCRIBE packets in one write gets a SUBACK", v.ID("3.8.4", "pipelined-subscribes"), v.Statement("v311/MQTT-3.8.4-1", "v5/MQTT-3.8.4-1"), func() {
		c := b.Connect("client")
		topic := b.Topic()
		c.Send(
			wire.Subscribe{ID: 11, Subscriptions: []wire.Subscription{{Filter: topic + "/a"}}},
			wire.Subscribe{ID: 12, Subscriptions: []wire.Subscription{{Filter: topic + "/b"}}},
			wire.Subscribe{ID: 13, Subscriptions: []wire.Subscription{{Filter: topic + "/c"}}},
		)
		for range 3 {
			a := c.Answer(wire.SUBACK)
			Expect(a).To(probe.BeA(wire.SUBACK), "the server answers each SUBSCRIBE with SUBACK")
			if scenario.RefusedFilters(a) > 0 {
				probe.Unsupported("the broker refuses a filter: %s", a.GomegaString())
			}
		}
		pub := b.Connect("pub")
		for _, t := range []string{"/a", "/b", "/c"} {
			pub.Publish(wire.Publish{Topic: topic + t, QoS: 0, Payload: t})
			scenario.AwaitPayload(c, t) // at QoS 0 it need not come
		}
		Expect(c.BeforePing()).NotTo(ContainElement(HaveField("Type", wire.SUBACK)), "the server sends exactly one SUBACK for each SUBSCRIBE")
	})

	It("SUBACK has the Packet Identifier of the SUBSCRIBE", v.ID("3.8.4", "suback-identifier"), v.Statement("v311/MQTT-3.8.4-2", "v5/MQTT-3.8.4-2"), func() {
		c := b.Connect("client")
		for _, id := range []uint16{1, 0x0102, 65535} {
			c.Send(wire.Subscribe{ID: id, Subscriptions: []wire.Subscription{{Filter: b.Topic()}}})
			Expect(c.Awaits(wire.SUBACK)).To(probe.BePacket(HaveField("ID", id)), "SUBACK has the Packet Identifier of the SUBSCRIBE")
		}
	})

	codes := []string{"v311/MQTT-3.8.4-5", "v5/MQTT-3.8.4-6", "v5/3.9.3-one-code-each", "v5/MQTT-3.8.4-7"}
	It("SUBACK has one code for each filter: the granted QoS or a failure", v.ID("3.8.4", "code-per-filter"), v.Statement(codes...), func() {
		c := b.Connect("client")
		topic := b.Topic()
		for _, n := range []int{1, 2, 8} { // some servers take no more at a time
			p, asked := wire.Subscribe{ID: c.NextID()}, []byte{}
			for i := range n {
				asked = append(asked, byte(i%3))
				p.Subscriptions = append(p.Subscriptions, wire.Subscription{Filter: fmt.Sprintf("%s/%d", topic, i), QoS: byte(i % 3)})
			}
			c.Send(p)
			a := c.Answer(wire.SUBACK)
			probe.For(v.key("v311/MQTT-3.8.4-1", "v5/MQTT-3.8.4-1")).Expect(a).To(probe.BeA(wire.SUBACK), "SUBSCRIBE with %d filters is answered", n)
			Expect(a).To(probe.BePacket(HaveField("Codes", HaveLen(n))), "SUBACK has one code for each of %d filters", n)
			// Their order is another matter.
			granted := slices.DeleteFunc(slices.Clone(a.Packet.(wire.Suback).Codes), func(code byte) bool { return code >= 0x80 })
			slices.Sort(granted)
			slices.Sort(asked)
			for i := range granted {
				most := asked[n-len(granted)+i]
				probe.For(v.key("v311/MQTT-3.8.4-5", "v5/MQTT-3.8.4-7")).Expect(granted[i]).To(BeNumerically("<=", most), "the granted QoS does not exceed the requested QoS")
			}
		}
	})

	It("each filter of a SUBSCRIBE is subscribed to", v.ID("3.8.4", "each-filter-subscribed"), v.Statement("v311/MQTT-3.8.4-4", "v5/MQTT-3.8.4-5"), func() {
		c, pub := b.Connect("client"), b.Connect("pub")
		first, second := b.Topic(), b.Topic()
		c.SubscribeWith(wire.Subscribe{Subscriptions: []wire.Subscription{{Filter: first, QoS: 1}, {Filter: second, QoS: 1}}})

		pub.Publish(wire.Publish{Topic: first, QoS: 1, Payload: "first"})
		pub.Publish(wire.Publish{Topic: second, QoS: 1, Payload: "second"})

		got := scenario.Collect(c, scenario.Distinct(2))
		Expect(scenario.DistinctPayloads(got)).To(ConsistOf("first", "second"), "the client gets a message for each filter")
	})

	It("several filters in one SUBSCRIBE act as separate subscriptions, with one SUBACK", v.ID("3.8.4", "multiple-filters"), v.Statement("v311/MQTT-3.8.4-4", "v5/MQTT-3.8.4-5"), func() {
		c, pub := b.Connect("client"), b.Connect("pub")
		topic := b.Topic()
		single := b.Connect("single").Subscribe(topic+"/single", 1).Subscribe(topic+"/single", 0)
		c.Send(wire.Subscribe{ID: 21, Subscriptions: []wire.Subscription{
			{Filter: topic + "/a", QoS: 1}, {Filter: topic + "/b", QoS: 1}, {Filter: topic + "/a", QoS: 0}}})
		ack := c.Answer(wire.SUBACK)
		Expect(ack).To(probe.BePacket(HaveField("Codes", HaveLen(3))), "the server sends one SUBACK with three codes")
		if scenario.RefusedFilters(ack) > 0 {
			probe.Unsupported("the broker refuses a filter: %s", ack.GomegaString())
		}
		for range 3 { // at QoS 0 it need not come
			pub.Publish(wire.Publish{Topic: topic + "/single", QoS: 1, Payload: "a"})
			pub.Publish(wire.Publish{Topic: topic + "/a", QoS: 1, Payload: "a"})
		}
		scenario.AwaitNext(single, "a")
		Expect(c.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "a")), "the first filter is subscribed to")
		pub.Publish(wire.Publish{Topic: topic + "/b", QoS: 1, Payload: "b"})
		a := c.AnswerWhere(scenario.HasPayload("b"), wire.PUBLISH)
		Expect(a).To(probe.BeA(wire.PUBLISH), "the second filter is subscribed to")
		c.Acknowledge(a.Publish())
		Expect(c.BeforePing()).NotTo(ContainElement(HaveField("Type", wire.SUBACK)), "the server sends exactly one SUBACK")
		single.Ping()
		if !slices.Equal(scenario.DeliveredQoS(single, "a"), []byte{0}) {
			probe.Inconclusive("the broker does not replace a subscription even if each filter has its own SUBSCRIBE")
		}
		Expect(scenario.DeliveredQoS(c, "a")).To(Equal([]byte{0}), "a repeated filter replaces the earlier one, as a separate SUBSCRIBE would")
	})

	It("the last of two identical filters applies, even if it raises the QoS", v.ID("3.8.4", "repeated-filter-raises-qos"), v.Statement("v311/MQTT-3.8.4-4", "v5/MQTT-3.8.4-5"), func() {
		topic := b.Topic()
		single := b.Connect("single").Subscribe(topic+"/single", 0).Subscribe(topic+"/single", 1)
		c, pub := b.Connect("client"), b.Connect("pub")
		c.Send(wire.Subscribe{ID: 21, Subscriptions: []wire.Subscription{{Filter: topic, QoS: 0}, {Filter: topic, QoS: 1}}})
		a := c.Answer(wire.SUBACK)
		if ack, _ := a.Packet.(wire.Suback); len(ack.Codes) != 2 || ack.Codes[1] != 1 {
			probe.Unsupported("the broker does not grant QoS 1 for the second: %s", a.GomegaString())
		}
		for range 3 { // at QoS 0 it need not come
			pub.Publish(wire.Publish{Topic: topic + "/single", QoS: 1, Payload: "raised"})
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "raised"})
		}
		scenario.AwaitPayload(single, "raised")
		if !slices.Equal(scenario.DeliveredQoS(single, "raised"), []byte{1}) {
			probe.Inconclusive("the broker does not replace a subscription even if each filter has its own SUBSCRIBE")
		}

		Expect(scenario.ArrivalOf(c, "raised")).To(probe.BePacket(HaveField("QoS", byte(1))), "the QoS that SUBACK grants last applies")
	})
}

func subscribeChoices(b *probe.Broker, v version) {
	lower := []string{"v311/3.8.4-lower-qos", "v5/3.8.4-lower-qos-granted"}
	It("the server may grant a lower QoS than requested", v.ID("3.8.4", "granted-qos"), v.Observation(lower...), func() {
		c := b.Connect("client")
		var codes []byte
		for _, qos := range []byte{0, 1, 2} {
			codes = append(codes, scenario.SubackCode(c, b.Topic(), qos))
		}
		probe.ObserveChoice(v.key(lower...), scenario.CodesChoice(wire.SUBACK, codes...), "for QoS 0, 1 and 2 SUBACK says %s", scenario.CodeList(codes, ", "))
	})

	early := []string{"v311/3.8.4-publish-before-suback", "v5/3.8.4-publish-before-suback"}
	It("retained messages may arrive before or after SUBACK", v.ID("3.8.4", "retained-before-suback"), Needs(probe.Retain), v.Observation(early...), func() {
		topic := b.Topic()
		scenario.StoreRetained(b, topic)
		c := b.Connect("client").Subscribe(topic, 1)
		scenario.AwaitNext(c, topic)
		at := map[wire.Type]int{}
		for _, r := range c.History() {
			at[r.Type] = r.Seq
		}
		where := scenario.Either(at[wire.PUBLISH] < at[wire.SUBACK], scenario.Observed{Choice: "before-suback", Text: "before"}, scenario.Observed{Choice: "after-suback", Text: "behind"})
		probe.ObserveChoice(v.key(early...), where.Choice, "retained messages arrive %s SUBACK", where)
	})

	twice := []string{"v311/3.8.4-duplicates-when-downgraded", "v5/3.8.4-duplicates-when-downgraded"}
	It("a QoS 1 message may be delivered more than once to a QoS 0 subscription", v.ID("3.8.4", "downgraded-copies"), Needs(probe.QoS1), v.Observation(twice...), func() {
		topic := b.Topic()
		c, pub := b.Connect("client").Subscribe(topic, 0), b.Connect("pub")
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "downgraded"})
		copies := scenario.Times(len(scenario.Collect(c, scenario.Aside(pub))))
		probe.ObserveChoice(v.key(twice...), copies.Choice, "a message at QoS 1 is delivered %s to a subscription at QoS 0", copies)
	})

	It("a QoS 1 message that its publisher retransmits may be delivered more than once to a QoS 0 subscription", v.ID("3.8.4", "downgraded-retransmission-copies"), Needs(probe.Sessions), v.Observation(twice...), func() {
		id, topic := b.ClientID(), b.Topic()
		sub := b.Connect("sub").Subscribe(topic, 0)
		open := wire.Publish{Topic: topic, QoS: 1, ID: 7, Payload: "repeated"}
		first := scenario.Resumable(b, "first", id)
		first.Send(open)
		first.Awaits(wire.PUBACK)
		first.Drop()
		open.Dup = true
		again := scenario.Resume(b, "again", id)
		again.Publish(open)
		copies := scenario.Times(len(scenario.Collect(sub, scenario.Aside(again))))
		probe.ObserveChoice(v.prefix+"/3.8.4-repeated-when-downgraded", copies.Choice, "a message at QoS 1 that its publisher retransmits is delivered %s to a subscription at QoS 0", copies)
	})
}
