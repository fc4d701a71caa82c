package specs

import (
	"fmt"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// subscribe holds the specs of sections 3.8 and 3.9.
func subscribe(b *probe.Broker, v version) {
	Describe("3.8 SUBSCRIBE", func() {
		brokenSubscribe(b, v)
		suback(b, v)
		replacing(b, v)
		replacingAtQoS2(b, v)
		replacingBlocked(b, v)
		deliveredQoS(b, v)
	})
}

// subscription is a SUBSCRIBE for one filter as bytes.
func subscription(b *probe.Broker, filter string, options byte) []byte {
	body := []byte{0, 9}
	if b.V5() {
		body = append(body, 0)
	}
	return wire.Bytes(b.Version, wire.Frame{Type: wire.SUBSCRIBE, Flags: 2, Body: join(body, str(filter), []byte{options})})
}

func brokenSubscribe(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-3.8.3-1", "v5/MQTT-3.8.3-1"}
	for _, bad := range illFormed {
		It("with "+bad.what+" in the filter closes the connection", v.ID("3.8.3", "ill-formed-filter", bad.id), v.Statement(keys...), func() {
			refusedSubscribe(b, v.key(keys...), "a Topic Filter that is no UTF-8 closes the connection", subscription(b, b.Topic(bad.bytes), 0))
		})
	}
	It("with an ill-formed filter behind a good one closes the connection", v.ID("3.8.3", "ill-formed-second-filter"), v.Statement(keys...), func() {
		raw := wire.Bytes(b.Version, wire.Subscribe{ID: 9, Subscriptions: []wire.Subscription{{Filter: b.Topic()}, {Filter: b.Topic("\xff")}}})
		refusedSubscribe(b, v.key(keys...), "a Topic Filter that is no UTF-8 closes the connection", raw)
	})

	none := []string{"v311/MQTT-3.8.3-3", "v5/MQTT-3.8.3-2", "v5/3.8.3-no-payload"}
	It("without a filter closes the connection", v.ID("3.8.3", "no-filter"), v.Statement(none...), func() {
		raw := wire.Bytes(b.Version, wire.Subscribe{ID: 9})
		refusedSubscribe(b, v.key(none...), "SUBSCRIBE without a Topic Filter closes the connection", raw)
	})

	if !v.is5() {
		for _, options := range []byte{0x03, 0x04, 0x08, 0x10, 0x20, 0x40, 0x80} {
			It(fmt.Sprintf("with the QoS byte %02x closes the connection", options), v.ID("3.8.3", "invalid-requested-qos", bitsLevel(options), "first-filter"), v.Statement("v311/MQTT-3.8.3-4"), func() {
				refusedSubscribe(b, "v311/MQTT-3.8.3-4", "reserved bits and QoS 3 close the connection", subscription(b, b.Topic(), options))
			})
			It(fmt.Sprintf("with the QoS byte %02x in the second entry closes the connection", options), v.ID("3.8.3", "invalid-requested-qos", bitsLevel(options), "second-filter"), v.Statement("v311/MQTT-3.8.3-4"), func() {
				raw := wire.Extend(subscription(b, b.Topic(), 1), join(str(b.Topic()), []byte{options})...)
				refusedSubscribe(b, "v311/MQTT-3.8.3-4", "reserved bits and QoS 3 close the connection", raw)
			})
		}

		It("with a wildcard is refused by a server without wildcards", v.ID("3.8.3", "wildcards-unsupported"), v.Statement("v311/MQTT-3.8.3-2"), func() {
			plain := b.Variant("no-wildcards")
			topic := b.Topic()
			c := plain.Connect("client").Subscribe(topic, 0)
			for _, filter := range []string{topic + "/+", "+/" + topic, topic + "/+/b", topic + "/#"} {
				c.Send(wire.Subscribe{ID: c.NextID(), Subscriptions: []wire.Subscription{{Filter: filter}}})
				Expect(c.Answer(wire.SUBACK)).To(probe.BePacket(HaveField("Codes", HaveExactElements(byte(0x80)))), "%s is refused", filter)
			}
		})
	}
}

// refusedFilters counts the filters that a SUBACK or UNSUBACK refuses.
func refusedFilters(a probe.Answer) (n int) {
	for _, code := range wire.Codes(a.Packet) {
		if code >= 0x80 {
			n++
		}
	}
	return n
}

func suback(b *probe.Broker, v version) {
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
			Expect(a).To(probe.BeA(wire.SUBACK))
			if refusedFilters(a) > 0 {
				probe.Unsupported("the broker refuses a filter: %s", a.GomegaString())
			}
		}
		pub := b.Connect("pub")
		for _, t := range []string{"/a", "/b", "/c"} {
			pub.Publish(wire.Publish{Topic: topic + t, QoS: 0, Payload: t})
			found(c, t) // at QoS 0 it need not come
		}
		Expect(c.BeforePing()).NotTo(ContainElement(HaveField("Type", wire.SUBACK)), "one SUBACK each")
	})

	It("is answered with a SUBACK of its Packet Identifier", v.ID("3.8.4", "suback-identifier"), v.Statement("v311/MQTT-3.8.4-2", "v5/MQTT-3.8.4-2"), func() {
		c := b.Connect("client")
		for _, id := range []uint16{1, 0x0102, 65535} {
			c.Send(wire.Subscribe{ID: id, Subscriptions: []wire.Subscription{{Filter: b.Topic()}}})
			Expect(c.Answer(wire.SUBACK)).To(probe.BePacket(HaveField("ID", id)))
		}
	})

	codes := []string{"v311/MQTT-3.8.4-5", "v5/MQTT-3.8.4-6", "v5/3.9.3-one-code-each"}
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
				Expect(granted[i]).To(BeNumerically("<=", most), "the QoS that is granted is not above the one asked for")
			}
		}
	})

	It("gets its codes in the order of the filters", v.ID("3.9.3", "code-order"), v.Statement("v311/MQTT-3.9.3-1", "v5/MQTT-3.9.3-1"), func() {
		c := b.Connect("client")
		topic := b.Topic()
		single, refused := map[byte]byte{}, 0
		for _, qos := range []byte{0, 1, 2} {
			c.Send(wire.Subscribe{ID: c.NextID(), Subscriptions: []wire.Subscription{{Filter: topic + "/" + digit(qos), QoS: qos}}})
			a := c.Answer(wire.SUBACK)
			ack, ok := a.Packet.(wire.Suback)
			if !a.Came || !ok || len(ack.Codes) != 1 {
				probe.Inconclusive("no usable SUBACK: %s", a.GomegaString())
			}
			single[qos] = ack.Codes[0]
			refused += refusedFilters(a)
		}
		c.Send(wire.Subscribe{ID: c.NextID(), Subscriptions: []wire.Subscription{
			{Filter: topic + "/x2", QoS: 2}, {Filter: topic + "/x0", QoS: 0}, {Filter: topic + "/x1", QoS: 1}}})

		a := c.Answer(wire.SUBACK)
		if refusedFilters(a) > refused {
			probe.Unsupported("the broker refuses more filters than when they came alone: %s", a.GomegaString())
		}
		Expect(a).To(probe.BePacket(HaveField("Codes", HaveExactElements(single[2], single[0], single[1]))), "the codes stand in the order of the filters")
	})

	It("with several filters works as several single ones, with one SUBACK", v.ID("3.8.4", "multiple-filters"), v.Statement("v311/MQTT-3.8.4-4", "v5/MQTT-3.8.4-5"), func() {
		c, pub := b.Connect("client"), b.Connect("pub")
		topic := b.Topic()
		single := b.Connect("single").Subscribe(topic+"/single", 1).Subscribe(topic+"/single", 0)
		c.Send(wire.Subscribe{ID: 21, Subscriptions: []wire.Subscription{
			{Filter: topic + "/a", QoS: 1}, {Filter: topic + "/b", QoS: 1}, {Filter: topic + "/a", QoS: 0}}})
		ack := c.Answer(wire.SUBACK)
		Expect(ack).To(probe.BePacket(HaveField("Codes", HaveLen(3))), "one SUBACK with three codes")
		if refusedFilters(ack) > 0 {
			probe.Unsupported("the broker refuses a filter: %s", ack.GomegaString())
		}
		for range 3 { // at QoS 0 it need not come
			pub.Publish(wire.Publish{Topic: topic + "/single", QoS: 1, Payload: "a"})
			pub.Publish(wire.Publish{Topic: topic + "/a", QoS: 1, Payload: "a"})
		}
		takes(single, "a")
		Expect(c.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "a")), "the first filter is subscribed to")
		pub.Publish(wire.Publish{Topic: topic + "/b", QoS: 1, Payload: "b"})
		a := c.AnswerWhere(hasPayload("b"), wire.PUBLISH)
		Expect(a).To(probe.BeA(wire.PUBLISH), "the second filter is subscribed to")
		c.Acknowledge(a.Publish())
		Expect(c.BeforePing()).NotTo(ContainElement(HaveField("Type", wire.SUBACK)), "there is one SUBACK")
		single.Ping()
		if !slices.Equal(cameAt(single, "a"), []byte{0}) {
			probe.Inconclusive("the broker does not replace a subscription even where each filter comes in a SUBSCRIBE of its own")
		}
		Expect(cameAt(c, "a")).To(Equal([]byte{0}), "a filter that comes twice is replaced as by a SUBSCRIBE of its own")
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
		found(single, "raised")
		if !slices.Equal(cameAt(single, "raised"), []byte{1}) {
			probe.Inconclusive("the broker does not replace a subscription even where each filter comes in a SUBSCRIBE of its own")
		}

		Expect(arrivalOf(c, "raised")).To(probe.BePacket(HaveField("QoS", byte(1))), "the QoS that SUBACK grants last holds")
	})
}

// delivered returns every PUBLISH that a client got.
func delivered(c *probe.Client) (list []wire.Publish) {
	for _, r := range c.History() {
		if p, ok := r.Packet.(wire.Publish); ok {
			list = append(list, p)
		}
	}
	return list
}

// cameAt returns at which QoS a client got a message.
func cameAt(c *probe.Client, payload string) []byte {
	var list []byte
	for _, p := range delivered(c) {
		if p.Payload == payload {
			list = append(list, p.QoS)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

func replacing(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-3.8.4-3", "v5/MQTT-3.8.4-3", "v5/4.8.1-one-subscription-per-filter"}
	It("replaces the subscription that the client has for the same filter", v.ID("3.8.4", "resubscribe-replaces"), v.Statement(keys...), func() {
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic, 1).Subscribe(topic, 0)
		pub := b.Connect("pub")

		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "downgraded"})
		pub.Publish(wire.Publish{Topic: topic, QoS: 0, Payload: "once"})

		// No order binds messages of different QoS, and one at QoS 1 may come twice
		// to a subscription at QoS 0, and any not at all.
		found(sub, "downgraded")
		found(sub, "once")
		sub.DeliveredBefore(pub.Sentinel(topic, 0))
		Expect(delivered(sub)).To(HaveEach(HaveField("QoS", byte(0))), "the new QoS holds")
		got := slices.DeleteFunc(payloads(delivered(sub)), func(payload string) bool { return payload != "once" })
		Expect(got).To(HaveLen(1), "there is one subscription only")
	})

	flow := []string{"v311/MQTT-3.8.4-3", "v5/MQTT-3.8.4-4"}
	It("sends the retained messages again when it replaces a subscription", v.ID("3.8.4", "resubscribe-sends-retained"), v.Statement(flow...), func() {
		b.Lacking("retain")
		topic := b.Topic()
		settled(b, b.Connect("pub"), toKeep(topic, 1, "kept"))
		sub := b.Connect("sub").Subscribe(topic, 0)
		takes(sub, "kept")

		sub.Subscribe(topic, 1) // at QoS 0 it need not come

		Expect(sub.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "kept")), "the retained message comes again")
	})

	It("does not interrupt the flow when it replaces a subscription", v.ID("3.8.4", "resubscribe-loses-nothing"), v.Statement(flow...), func() {
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic, 1)
		pub := b.Connect("pub")
		for i := range 5 {
			sub.Send(wire.Subscribe{ID: sub.NextID(), Subscriptions: []wire.Subscription{{Filter: topic, QoS: 1}}})
			burst(pub, topic, 4*i, 4*i+4)
		}
		for range 5 {
			sub.Awaits(wire.SUBACK)
		}
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "behind them all"})
		Expect(distinct(sub, pub.Sentinel(topic, 1), 21)).To(HaveLen(21), "no message is missing")
	})
}

// replacingAtQoS2 is about copies: at QoS 1 they may come in any case.
func replacingAtQoS2(b *probe.Broker, v version) {
	flow := []string{"v311/MQTT-3.8.4-3", "v5/MQTT-3.8.4-4"}
	It("neither loses nor doubles a message at QoS 2 when it replaces a subscription", v.ID("3.8.4", "resubscribe-qos2-exactly-once"), v.Statement(flow...), func() {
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
			whole, _ := ContainElements(numbers(each * times)).Match(different(got))
			return whole
		}
		if !all(readOn(twin, twin.DeliveredBefore(pub.Sentinel(topic, 2)), all)) {
			probe.Inconclusive("a client that replaces nothing does not get all messages either")
		}
		got := readOn(sub, sub.DeliveredBefore(pub.Sentinel(topic, 2)), all)
		Expect(different(got)).To(ContainElements(numbers(each*times)), "no message is missing")
		probe.Warns(v.key(flow...)).Expect(spread{got}.doubled()).To(BeEmpty(), "there is one subscription at any time")
	})
}

// replacingBlocked is about messages that wait for the send quota of the client.
func replacingBlocked(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	It("keeps what waits for the client when it replaces a subscription", v.ID("3.8.4", "resubscribe-keeps-queue"), v.Statement("v5/MQTT-3.8.4-4"), func() {
		topic := b.Topic()
		sub, twin := b.Connect("sub", receiveMaximum(2)).Subscribe(topic, 1), b.Connect("twin", receiveMaximum(2)).Subscribe(topic, 1)
		pub := b.Connect("pub")
		burst(pub, topic, 0, 6)
		sub.Send(wire.Subscribe{ID: 50000, Subscriptions: []wire.Subscription{{Filter: topic, QoS: 1}}}) // an identifier that no delivery has
		sub.Awaits(wire.SUBACK)
		burst(pub, topic, 6, 8)

		all := ContainElements(numbers(8))
		if whole, _ := all.Match(distinct(twin, pub.Sentinel(topic, 1), 8)); !whole {
			probe.Inconclusive("a client that replaces nothing does not get all that waits for it either")
		}
		Expect(distinct(sub, pub.Sentinel(topic, 1), 9)).To(all, "no message is missing") // it has the other sentinel, too
	})
}

// deliveredQoS is the table of published and granted QoS.
func deliveredQoS(b *probe.Broker, v version) {
	for _, granted := range []byte{0, 1, 2} {
		for _, published := range []byte{0, 1, 2} {
			It(fmt.Sprintf("for QoS %d gets a message published at QoS %d at the lower of them", granted, published), v.ID("3.8.4", "minimum-qos", "granted-"+qosLevel(granted), "published-"+qosLevel(published)),
				v.Statement("v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"), func() {
					topic := b.Topic()
					sub := b.Connect("sub").Subscribe(topic, granted)
					b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: published, Payload: "message"})

					a := sub.Answer(wire.PUBLISH)
					Expect(needed(a, topic)).To(And(HaveField("Payload", "message"), HaveField("QoS", min(granted, published))))
					levels{published, granted}.comesOnce(v, sub, a, b, false)
				})
		}
	}
}
