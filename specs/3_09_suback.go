package specs

import (
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// suback holds the checks of section 3.9, SUBACK.
func suback(b *probe.Broker, v version) {
	if v.is5() {
		Describe("2.4 Reason Codes:", func() { quotas(b, v) })
	}

	Describe("3.8 SUBSCRIBE:", func() {
		It("the codes in SUBACK are in the order of the filters", v.ID("3.9.3", "code-order"), v.Statement("v311/MQTT-3.9.3-1", "v5/MQTT-3.9.3-1"), func() {
			c := b.Connect("client")
			topic := b.Topic()
			single, refused := map[byte]byte{}, 0
			for _, qos := range []byte{0, 1, 2} {
				c.Send(scenario.SubscribePacket(c, topic+"/"+scenario.Digit(qos), qos))
				a := c.Answer(wire.SUBACK)
				ack, ok := a.Packet.(wire.Suback)
				if !a.Came || !ok || len(ack.Codes) != 1 {
					probe.Inconclusive("no usable SUBACK: %s", a.GomegaString())
				}
				single[qos] = ack.Codes[0]
				refused += scenario.RefusedFilters(a)
			}
			c.Send(wire.Subscribe{ID: c.NextID(), Subscriptions: []wire.Subscription{
				{Filter: topic + "/x2", QoS: 2}, {Filter: topic + "/x0", QoS: 0}, {Filter: topic + "/x1", QoS: 1}}})

			a := c.Answer(wire.SUBACK)
			if scenario.RefusedFilters(a) > refused {
				probe.Unsupported("the broker refuses more filters together than one by one: %s", a.GomegaString())
			}
			sorted := func(codes ...byte) []byte { return slices.Sorted(slices.Values(codes)) }
			if !slices.Equal(sorted(wire.Codes(a.Packet)...), sorted(single[0], single[1], single[2])) {
				probe.Inconclusive("the set-up needs the three codes that the filters get alone, but %s", a.GomegaString())
			}
			Expect(a).To(probe.BePacket(HaveField("Codes", HaveExactElements(single[2], single[0], single[1]))), "the codes are in the order of the filters")
		})
	})

	Describe("3.9.3 SUBACK:", func() {
		trueCodes(b, v)

		if v.is5() {
			for _, u := range unavailableFeatures {
				It("the server chooses how to refuse "+u.what+" if CONNACK says it is unavailable", v.ID("3.9.3", "unavailable-feature-code", u.id), v.Observation(u.observed), func() {
					c, p := scenario.WithoutFeature(b, u.feature, u.variant).Connect("client"), u.ask(b.Topic())
					p.ID = c.NextID()
					said, _ := scenario.RequestOutcome(c, p)
					probe.ObserveChoice(u.observed, said.Choice, "%s, which CONNACK says is unavailable: %s", u.what, said)
				})
			}
			refusalCodes(b, v)
		}
	})
}

func quotas(b *probe.Broker, v version) {
	const ofFilters = "v5/3.9.3-suback-code-97"
	It("the server may limit the number of subscriptions of a client", v.ID("3.9.3", "subscription-quota"), v.Observation(ofFilters), func() {
		const many = 20
		c := b.Connect("client").Subscribe(b.Topic(), 0)
		for held := 1; held < many; held++ {
			if said, granted := scenario.RequestOutcome(c, scenario.SubscribePacket(c, b.Topic(), 0)); !granted {
				probe.ObserveChoice(ofFilters, "rejected-"+said.Choice, "subscription %d of a client: %s", held+1, said)
				return
			}
		}
		probe.ObserveChoice(ofFilters, "granted", "%d subscriptions of a client are all granted", many)
	})
}

func trueCodes(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-3.8.4-5", "v5/MQTT-3.8.4-7", "v5/3.9.3-suback-code-00-02", "v5/2.4-reason-code-ranges"}
	It("a granted filter has at most the requested QoS and delivers messages; a refused one delivers none", v.ID("3.9.3", "code-matches-delivery"), v.Statement(keys...), func() {
		for _, qos := range []byte{0, 1, 2} {
			topic := b.Topic()
			c, pub := b.Connect("client"), b.Connect("pub")
			code := scenario.SubackCode(c, topic, qos)
			Expect(code).To(Or(BeNumerically("<=", qos), BeNumerically(">=", 0x80)), "the server grants at most QoS %d", qos)
			for range 3 { // at QoS 0 each comes at most once
				pub.Publish(wire.Publish{Topic: topic, QoS: min(1, pub.MaximumQoS()), Payload: "message"})
			}
			switch {
			case code == 0 && qos < scenario.HighestQoS(b): // it may be lost or late: a higher QoS is judged
			case code < 0x80:
				Expect(c.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "message")), "the server forwards messages for a filter that it has granted")
			default:
				Expect(scenario.Collect(c, scenario.Aside(pub))).To(BeEmpty(), "the server forwards no message for a filter that it refused")
			}
		}
	})

	It("a refused filter delivers no messages", v.ID("3.9.3", "rejected-filter-no-delivery"), v.Statement(keys...), func() {
		c, pub, denied := scenario.UnauthorizedSubscriber(b)
		c.Subscribe(b.Topic(), 1)
		said, granted := scenario.RequestOutcome(c, scenario.SubscribePacket(c, denied, 1))
		if said == scenario.NoAnswer {
			probe.Inconclusive("no SUBACK for the filter %q", denied)
		}
		if granted || c.Gone() {
			probe.Unsupported("the broker does not refuse the filter %q alone: %s", denied, said)
		}
		scenario.PublishUnder(pub, denied)
		Expect(scenario.Collect(c, scenario.Aside(pub))).To(BeEmpty(), "the server forwards no message for a filter that it refused")
	})

	if v.is5() {
		key := "v5/3.9.3-suback-code-87"
		It("the server chooses how to refuse an unauthorized filter", v.ID("3.9.3", "unauthorized-filter-code"), v.Observation(key), func() {
			c, pub, denied := scenario.UnauthorizedSubscriber(b)
			plain := scenario.SubscribeOutcome(c, pub, denied, denied)
			probe.ObserveChoice(key, plain.Choice, "a filter that the user may not subscribe to: %s", plain)
			c, pub, denied = scenario.UnauthorizedSubscriber(b)
			shared := scenario.SubscribeOutcome(c, pub, "$share/"+b.ClientID()+"/"+denied, denied)
			probe.ObserveChoice(key+"-shared", shared.Choice, "the same as a shared subscription: %s", shared)
		})
	}
}

func refusalCodes(b *probe.Broker, v version) {
	refused := []string{"v5/3.9.3-suback-code-80", "v5/3.9.3-suback-code-83"}
	It("the server chooses the code with which it refuses an invalid filter", v.ID("3.9.3", "invalid-filter-code"), v.Observation(refused...), func() {
		said, _ := scenario.RequestOutcome(b.Connect("client"), wire.Subscribe{ID: 9, Subscriptions: []wire.Subscription{{Filter: b.Topic("a#b"), QoS: 1}}})
		probe.ObserveChoice("v5/3.9.3-suback-code-8f", said.Choice, "a filter with a misplaced #: %s", said)
	})

	inUse := []string{"v5/3.9.3-suback-code-91", "v5/3.11.3-unsuback-code-91"}
	It("the server may accept or refuse a request that reuses the Packet Identifier of a message in flight", v.ID("3.9.3", "identifier-in-use-code"), Needs(probe.QoS2), v.Observation(inUse...), func() {
		topic := b.Topic()
		c := b.Connect("client").Subscribe(topic, 1)
		id := scenario.PublishWithoutPubrel(b, c)
		p := scenario.SubscribeRetainHandling(b.Topic(), 0)
		p.ID = id
		said, _ := scenario.RequestOutcome(c, p)
		probe.ObserveChoice(inUse[0], said.Choice, "SUBSCRIBE with the Packet Identifier of a message in flight: %s", said)
		if !c.Gone() {
			said, _ = scenario.RequestOutcome(c, wire.Unsubscribe{ID: id, Filters: []string{topic}})
			probe.ObserveChoice(inUse[1], said.Choice, "UNSUBSCRIBE with the Packet Identifier of a message in flight: %s", said)
		}
	})
}
