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

// subscribe holds the checks of section 3.8, SUBSCRIBE: its properties and payload.
func subscribe(b *probe.Broker, v version) {
	Describe("3.8 SUBSCRIBE:", func() { brokenSubscribe(b, v) })
	if !v.is5() {
		return
	}
	Describe("3.8.3.1 Subscription Options:", func() {
		It("a SUBSCRIBE with repeated User Properties is accepted", v.ID("3.8.2", "repeated-user-property"), v.Statement("v5/3.8.2.1.3-user-property-repeats"), func() {
			c := b.Connect("client")
			twin, p := scenario.SubscribeRetainHandling(b.Topic(), 0), scenario.SubscribeRetainHandling(b.Topic(), 0)
			twin.Properties = wire.Properties{scenario.UserProperty("a", "1")}
			c.SubscribeWith(twin)
			p.ID = c.NextID()
			p.Properties = wire.Properties{scenario.UserProperty("a", "1"), scenario.UserProperty("a", "1"), scenario.UserProperty("b", "2")}
			c.Send(p)
			a := c.Answer(wire.SUBACK)
			if slices.Contains(wire.Codes(a.Packet), 0x97) {
				probe.Unsupported("the broker's limits do not allow a second filter: %s", a.GomegaString())
			}
			Expect(a).To(probe.BePacket(HaveField("Codes", HaveExactElements(BeNumerically("<", 0x80)))), "the filter is granted")
		})
	})

	Describe("3.3.4 Subscription Identifier:", Needs(probe.SubscriptionIDs), func() {
		It("the identifier applies to all filters of the SUBSCRIBE", v.ID("3.8.2", "subscription-id-all-filters"), v.Statement("v5/3.8.2.1.2-subscription-id-all-filters"), func() {
			topic := b.Topic()
			c, pub := b.Connect("client"), b.Connect("pub")
			c.SubscribeWith(scenario.SubscribeWithID(5, topic+"/a", topic+"/b", topic+"/c"))
			for _, t := range []string{"/c", "/a", "/b"} {
				pub.Publish(wire.Publish{Topic: topic + t, QoS: 1, Payload: t})
				scenario.ExpectSubscriptionIDs(scenario.RequireSubscriptionIDs(b, c.Delivery()), "the filter was subscribed to with this identifier", 5)
			}
		})

		brokenIdentifier(b, v)
	})

	Describe("3.8.2.1.2 Subscription Identifier:", func() {
		It("any identifier from 1 to 268435455 is accepted", v.ID("3.8.2", "subscription-id-range"), Needs(probe.SubscriptionIDs), v.Statement("v5/3.8.2.1.2-subscription-id-range", "v5/MQTT-3.3.4-3"), func() {
			b.Connect("twin").Subscribe(b.Topic(), 1)
			for _, id := range []uint32{1, 127, 128, 16383, 16384, 2097151, 2097152, 268435454, 268435455} {
				topic := b.Topic()
				c := b.Connect("client")
				c.Send(wire.Subscribe{ID: 1, Properties: wire.Properties{{ID: wire.SubscriptionIdentifier, Int: id}}, Subscriptions: []wire.Subscription{{Filter: topic, QoS: 1}}})
				a := c.Answer(wire.SUBACK)
				if codes := wire.Codes(a.Packet); slices.Contains(codes, 0xA1) || slices.Contains(codes, 0x97) {
					probe.Unsupported("the broker refuses Subscription Identifiers, or has reached a limit: %s", a.GomegaString())
				}
				Expect(a).To(probe.BePacket(HaveField("Codes", HaveExactElements(BeNumerically("<", 0x80)))), "the server accepts the identifier %d", id)
				b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "to it"})
				scenario.ExpectSubscriptionIDs(scenario.RequireSubscriptionIDs(b, c.Delivery()), "the message has the identifier from the SUBSCRIBE", id)
			}
		})
	})
}

func brokenSubscribe(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-3.8.3-1", "v5/MQTT-3.8.3-1"}
	It("a Topic Filter with an invalid byte (FF) closes the connection", v.ID("3.8.3", "ill-formed-filter", "invalid-byte"), v.Statement(keys...), func() {
		scenario.ExpectSubscribeRejected(b, v.key(keys...), "a Topic Filter that is ill-formed UTF-8 closes the connection", scenario.SubscribeBytes(b, b.Topic("\xff"), 0))
	})

	none := []string{"v311/MQTT-3.8.3-3", "v5/MQTT-3.8.3-2", "v5/3.8.3-no-payload"}
	It("a packet without a Topic Filter closes the connection", v.ID("3.8.3", "no-filter"), v.Statement(none...), func() {
		raw := wire.Bytes(b.Version, wire.Subscribe{ID: 9})
		scenario.ExpectSubscribeRejected(b, v.key(none...), "SUBSCRIBE without a Topic Filter closes the connection", raw)
	})

	if !v.is5() {
		for _, options := range []byte{0x03, 0x04, 0x08, 0x10, 0x20, 0x40, 0x80} {
			It(fmt.Sprintf("the Requested QoS byte 0x%02x closes the connection", options), v.ID("3.8.3", "invalid-requested-qos", bitsLevel(options)), v.Statement("v311/MQTT-3.8.3-4"), func() {
				scenario.ExpectSubscribeRejected(b, "v311/MQTT-3.8.3-4", "reserved bits and QoS 3 close the connection", scenario.SubscribeBytes(b, b.Topic(), options))
			})

		}

		It("a server without wildcard support refuses a filter with a wildcard", v.ID("3.8.3", "wildcards-unsupported"), v.Statement("v311/MQTT-3.8.3-2"), func() {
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

func brokenIdentifier(b *probe.Broker, v version) {
	twice := "v5/3.8.2.1.2-subscribe-subscription-identifier-twice"
	It("two Subscription Identifiers in a SUBSCRIBE close the connection", v.ID("3.8.2", "duplicate-subscription-id"), v.Statement(twice), func() {
		p := scenario.SubscribeWithID(5, b.Topic())
		p.ID, p.Properties = 9, append(p.Properties, p.Properties[0])
		scenario.ExpectSubscribeRejected(b, twice, "a second Subscription Identifier is a Protocol Error", wire.Bytes(b.Version, p))
	})

	zero := "v5/3.8.2.1.2-subscription-id-zero"
	It("Subscription Identifier 0 closes the connection", v.ID("3.8.2", "zero-subscription-id"), v.Statement(zero), func() {
		p := scenario.SubscribeWithID(5, b.Topic())
		p.ID, p.Properties[0].Int = 9, 0
		scenario.ExpectSubscribeRejected(b, zero, "Subscription Identifier 0 is a Protocol Error", wire.Bytes(b.Version, p))
	})
}
