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
	Describe("3.3.1.3 RETAIN", func() {
		if v.is5() {
			return
		}
		It("brings a new subscription all messages that match it", v.ID("3.8.4", "retained-for-each-filter"), Needs(probe.Retain, probe.Wildcards), v.Statement("v311/3.8.4-new-subscription-retained"), func() {
			topic := b.Topic()
			scenario.StoreRetained(b, topic+"/a", topic+"/a/b", topic+"/c", topic+"/other/c")

			c := b.Connect("later")
			c.SubscribeWith(wire.Subscribe{Subscriptions: []wire.Subscription{{Filter: topic + "/a/#", QoS: 1}, {Filter: topic + "/c", QoS: 1}}})

			Expect(scenario.DistinctPayloads(scenario.Collect(c, scenario.After(b.Connect("end"), topic+"/c", 1), scenario.Distinct(3)))).To(
				ConsistOf(topic+"/a", topic+"/a/b", topic+"/c"), "those of both filters, and no other")
		})
	})

	Describe("3.8 SUBSCRIBE", func() {
		subackPerRequest(b, v)
		deliveredQoS(b, v)
	})

	Describe("3.8.4 Delivered QoS", func() {
		for _, p := range scenario.Paths(b, scenario.PathRetransmitted) {
			for _, other := range []bool{false, true} {
				if p.Name == scenario.PathLive.Name && !other {
					continue // section 3.8 has them one by one
				}
				publisher, name := scenario.Publisher(b, other)
				It("is the lower of the published and the granted for a message "+p.Name+name, v.ID("3.8.4", "delivered-qos", p.ID, publisherLevel(other)), Patient, Needs(p.Needs...), v.Statement("v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"), func() {
					from := publisher()
					for _, l := range scenario.QoSPairs(min(scenario.HighestQoS(b), scenario.HighestQoS(from))) {
						m := scenario.Message(b)
						m.QoS = l.Published
						sub := p.Deliver(scenario.Transfer{From: from, To: b, Message: m, RequestedQoS: &l.Granted})
						if p.MayLose(l) {
							l.ExpectIfDelivered(b, scenario.FurtherCopies(sub, from, m.Topic))
							continue
						}

						a := sub.Answer(wire.PUBLISH)
						if !a.Came {
							probe.Inconclusive("no message came: %s", a.GomegaString())
						}
						Expect(a).To(probe.BePacket(HaveField("QoS", min(l.Published, l.Granted))), "published at QoS %d, granted QoS %d", l.Published, l.Granted)
						if !p.Will { // a second copy may be a second publication, which section 3.1.2.5 forbids
							l.ExpectOnce(b, sub, a, from, p.Name == scenario.PathRetained.Name)
						}
					}
				})
			}
		}
	})

	Describe("3.8.4 SUBSCRIBE actions", func() { subscribeChoices(b, v) })
	Describe("3.8.4 A subscription", func() {
		kept := []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"}
		It("that is ended and made again in one write is there", v.ID("3.8.4", "pipelined-unsubscribe-subscribe"), v.Statement(kept...), func() {
			topic := b.Topic()
			c := b.Connect("client").Subscribe(topic, 1)
			c.Send(wire.Unsubscribe{ID: 11, Filters: []string{topic}}, wire.Subscribe{ID: 12, Subscriptions: []wire.Subscription{{Filter: topic, QoS: 1}}})
			ended, made := c.Awaits(wire.UNSUBACK), c.Awaits(wire.SUBACK)
			if made.Seq < ended.Seq || scenario.RefusedFilters(made)+scenario.RefusedFilters(ended) > 0 {
				probe.Unsupported("the broker deals with SUBSCRIBE before the subscription has ended, or refuses it: %s", made.GomegaString())
			}
			scenario.Settle(b)
			b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "later"})
			Expect(c.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "later")), "SUBACK came last: the subscription is there")
		})
	})
}

func subackPerRequest(b *probe.Broker, v version) {
	It("is answered with SUBACK, each of several in one write", v.ID("3.8.4", "pipelined-subscribes"), v.Statement("v311/MQTT-3.8.4-1", "v5/MQTT-3.8.4-1"), func() {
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
		Expect(c.BeforePing()).NotTo(ContainElement(HaveField("Type", wire.SUBACK)), "one SUBACK each")
	})

	It("is answered with a SUBACK of its Packet Identifier", v.ID("3.8.4", "suback-identifier"), v.Statement("v311/MQTT-3.8.4-2", "v5/MQTT-3.8.4-2"), func() {
		c := b.Connect("client")
		for _, id := range []uint16{1, 0x0102, 65535} {
			c.Send(wire.Subscribe{ID: id, Subscriptions: []wire.Subscription{{Filter: b.Topic()}}})
			Expect(c.Awaits(wire.SUBACK)).To(probe.BePacket(HaveField("ID", id)), "SUBACK has the Packet Identifier of the SUBSCRIBE")
		}
	})

	codes := []string{"v311/MQTT-3.8.4-5", "v5/MQTT-3.8.4-6", "v5/3.9.3-one-code-each", "v5/MQTT-3.8.4-7"}
	It("gets one code for each filter: the QoS granted, or failure", v.ID("3.8.4", "code-per-filter"), v.Statement(codes...), func() {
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
			Expect(a).To(probe.BePacket(HaveField("Codes", HaveLen(n))), "one code for each of %d filters", n)
			// Their order is another matter.
			granted := slices.DeleteFunc(slices.Clone(a.Packet.(wire.Suback).Codes), func(code byte) bool { return code >= 0x80 })
			slices.Sort(granted)
			slices.Sort(asked)
			for i := range granted {
				most := asked[n-len(granted)+i]
				probe.For(v.key("v311/MQTT-3.8.4-5", "v5/MQTT-3.8.4-7")).Expect(granted[i]).To(BeNumerically("<=", most), "the QoS that is granted is not above the one asked for")
			}
		}
	})

	It("with several filters works as several single ones, with one SUBACK", v.ID("3.8.4", "multiple-filters"), v.Statement("v311/MQTT-3.8.4-4", "v5/MQTT-3.8.4-5"), func() {
		c, pub := b.Connect("client"), b.Connect("pub")
		topic := b.Topic()
		single := b.Connect("single").Subscribe(topic+"/single", 1).Subscribe(topic+"/single", 0)
		c.Send(wire.Subscribe{ID: 21, Subscriptions: []wire.Subscription{
			{Filter: topic + "/a", QoS: 1}, {Filter: topic + "/b", QoS: 1}, {Filter: topic + "/a", QoS: 0}}})
		ack := c.Answer(wire.SUBACK)
		Expect(ack).To(probe.BePacket(HaveField("Codes", HaveLen(3))), "one SUBACK with three codes")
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
		Expect(c.BeforePing()).NotTo(ContainElement(HaveField("Type", wire.SUBACK)), "there is one SUBACK")
		single.Ping()
		if !slices.Equal(scenario.DeliveredQoS(single, "a"), []byte{0}) {
			probe.Inconclusive("the broker does not replace a subscription even where each filter comes in a SUBSCRIBE of its own")
		}
		Expect(scenario.DeliveredQoS(c, "a")).To(Equal([]byte{0}), "a filter that comes twice is replaced as by a SUBSCRIBE of its own")
	})

	It("with one filter twice goes by the last, also where that raises the QoS", v.ID("3.8.4", "repeated-filter-raises-qos"), v.Statement("v311/MQTT-3.8.4-4", "v5/MQTT-3.8.4-5"), func() {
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
			probe.Inconclusive("the broker does not replace a subscription even where each filter comes in a SUBSCRIBE of its own")
		}

		Expect(scenario.ArrivalOf(c, "raised")).To(probe.BePacket(HaveField("QoS", byte(1))), "the QoS that SUBACK grants last holds")
	})
}

// deliveredQoS is the table of published and granted QoS.
func deliveredQoS(b *probe.Broker, v version) {
	for _, granted := range []byte{0, 1, 2} {
		for _, published := range []byte{0, 1, 2} {
			It(fmt.Sprintf("for QoS %d gets a message published at QoS %d at the lower of them", granted, published), v.ID("3.8.4", "minimum-qos", "granted-"+qosLevel(granted), "published-"+qosLevel(published)),
				needsAtQoS(max(granted, published)), v.Statement("v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"), func() {
					topic := b.Topic()
					sub := b.Connect("sub").Subscribe(topic, granted)
					scenario.RequireGranted(b, sub, topic, granted)
					b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: published, Payload: "message"})

					a := sub.Answer(wire.PUBLISH)
					Expect(scenario.Needed(a, topic)).To(And(HaveField("Payload", "message"), HaveField("QoS", min(granted, published))), "the server sends at the lower of the published and the granted QoS")
					scenario.QoSPair{Published: published, Granted: granted}.ExpectOnce(b, sub, a, b, false)
				})
		}
	}
}

func subscribeChoices(b *probe.Broker, v version) {
	lower := []string{"v311/3.8.4-lower-qos", "v5/3.8.4-lower-qos-granted"}
	It("tell which QoS is granted", v.ID("3.8.4", "granted-qos"), v.Observation(lower...), func() {
		c := b.Connect("client")
		var codes []byte
		for _, qos := range []byte{0, 1, 2} {
			codes = append(codes, scenario.SubackCode(c, b.Topic(), qos))
		}
		probe.ObserveChoice(v.key(lower...), scenario.CodesChoice(wire.SUBACK, codes...), "for QoS 0, 1 and 2 SUBACK says %s", scenario.CodeList(codes, ", "))
	})

	early := []string{"v311/3.8.4-publish-before-suback", "v5/3.8.4-publish-before-suback"}
	It("tell whether retained messages come ahead of SUBACK", v.ID("3.8.4", "retained-before-suback"), Needs(probe.Retain), v.Observation(early...), func() {
		topic := b.Topic()
		scenario.StoreRetained(b, topic)
		c := b.Connect("client").Subscribe(topic, 1)
		scenario.AwaitNext(c, topic)
		at := map[wire.Type]int{}
		for _, r := range c.History() {
			at[r.Type] = r.Seq
		}
		where := scenario.Either(at[wire.PUBLISH] < at[wire.SUBACK], scenario.Observed{Choice: "before-suback", Text: "ahead of"}, scenario.Observed{Choice: "after-suback", Text: "behind"})
		probe.ObserveChoice(v.key(early...), where.Choice, "retained messages come %s SUBACK", where)
	})

	twice := []string{"v311/3.8.4-duplicates-when-downgraded", "v5/3.8.4-duplicates-when-downgraded"}
	It("tell how often a message at QoS 1 comes to a subscription at QoS 0", v.ID("3.8.4", "downgraded-copies"), v.Observation(twice...), func() {
		topic := b.Topic()
		c, pub := b.Connect("client").Subscribe(topic, 0), b.Connect("pub")
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "downgraded"})
		copies := scenario.Times(len(scenario.Collect(c, scenario.Aside(pub))))
		probe.ObserveChoice(v.key(twice...), copies.Choice, "a message at QoS 1 comes %s to a subscription at QoS 0", copies)
	})

	It("tell how often a message at QoS 1 that its publisher sends again comes to a subscription at QoS 0", v.ID("3.8.4", "downgraded-retransmission-copies"), Needs(probe.Sessions), v.Observation(twice...), func() {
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
		probe.ObserveChoice(v.prefix+"/3.8.4-repeated-when-downgraded", copies.Choice, "a message at QoS 1 that its publisher sends again comes %s to a subscription at QoS 0", copies)
	})
}
