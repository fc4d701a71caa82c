package specs

import (
	"fmt"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// filters returns n Topic Filters below a topic.
func filters(topic string, n int) []string {
	var list []string
	for i := range n {
		list = append(list, fmt.Sprintf("%s/%d", topic, i))
	}
	return list
}

// largeAnswers are about answers that have nothing which could be left out.
func largeAnswers(b *probe.Broker, v version) {
	const limited = "v5/MQTT-3.1.2-24"
	for _, n := range []int{1, 4} {
		It(fmt.Sprintf("of %d leaves no room for CONNACK", n), v.ID("3.1.2", "packet-size-below-connack", fmt.Sprintf("limit-%d", n)), v.Statement(limited), func() {
			b.Connect("twin").Disconnect()
			c := b.Open("client")

			c.Send(b.ConnectPacket(packetLimit(n)), wire.Pingreq{})

			c.Answer(wire.PINGRESP)
			keepsTo(c, n)
		})
	}

	for _, c := range []struct {
		kind   wire.Type
		key    string
		asking func(id uint16, filters []string) wire.Packet
	}{
		{wire.SUBACK, "v5/MQTT-3.8.4-1", func(id uint16, filters []string) wire.Packet {
			p := wire.Subscribe{ID: id}
			for _, f := range filters {
				p.Subscriptions = append(p.Subscriptions, wire.Subscription{Filter: f})
			}
			return p
		}},
		{wire.UNSUBACK, "v5/MQTT-3.10.4-4", func(id uint16, filters []string) wire.Packet {
			return wire.Unsubscribe{ID: id, Filters: filters}
		}},
	} {
		const pinged = "v5/MQTT-3.12.4-1"
		It("is the size of the largest "+c.kind.String(), v.ID("3.1.2", "packet-size-boundary-ack", packetLevel(c.kind)), v.Statement(limited, c.key, pinged), func() {
			const header = 5    // of both, with a Property Length of 0
			const longest = 129 // with such a header
			asking := b.Connect("asking")
			limit := min(max(sizeOf(asking, wire.CONNACK)+1, 64), longest) // some take no client with less
			topic := b.Topic()
			asking.Send(c.asking(asking.NextID(), filters(topic, limit-header)))
			switch a := asking.Answer(c.kind); {
			case a.Closed:
				probe.Unsupported("the broker ends the connection of a client that sends %d Topic Filters at once", limit-header)
			case !a.Came:
				probe.Inconclusive("%d Topic Filters at once get no %s in time without a limit either", limit-header, c.kind)
			}
			client := b.Connect("client", packetLimit(limit))

			client.Send(c.asking(client.NextID(), filters(topic, limit-header)))
			probe.For(c.key).Expect(client.Answer(c.kind)).To(probe.BeA(c.kind), "one of exactly that size is sent")
			client.Send(c.asking(client.NextID(), filters(topic, limit-header+1)), c.asking(client.NextID(), filters(topic, 1)))
			client.Within(b.Timeout, c.kind) // some answer PINGREQ ahead of what came before it
			client.Send(wire.Pingreq{})
			if a := client.Answer(wire.PINGRESP); !a.Closed {
				probe.For(pinged).Expect(a).To(probe.BeA(wire.PINGRESP), "a client that was not sent a %s too large for it is served on", c.kind)
			}

			keepsTo(client, limit)
		})
	}
}

// serverLimit holds the specs of section 3.2.2.3.6: the Maximum Packet Size
// that the server announces.
func serverLimit(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("3.2.2.3.6 Maximum Packet Size of the server", func() {
		const key, row, answered, arrives = "v5/MQTT-3.2.2-15", "v5/3.2.2.3.6-packet-too-large", "v5/MQTT-3.3.4-1", "v5/MQTT-4.5.0-1"
		It("is the size of the largest PUBLISH that is taken", v.ID("3.2.2", "largest-publish-accepted"), v.Statement(answered, arrives), func() {
			small, limit := limiting(b)
			topic := b.Topic()
			sub, pub := small.Connect("sub").Subscribe(topic, 1), small.Connect("pub")

			p := publishOf(limit, b.Version, topic)
			pub.Send(p)

			wait := transfer(b, limit)
			a := arrival(pub, wait, wire.PUBACK)
			onItsWay(a, limit)
			overLimit(pub, a, limit)
			Expect(a).To(probe.BeA(wire.PUBACK), "a packet of exactly that size is accepted")
			if refuses(a) {
				probe.Unsupported("the broker takes the packet and refuses the message: %s", a.GomegaString())
			}
			a = arrival(sub, wait, wire.PUBLISH)
			notYet(sub, a, limit, wait)
			probe.For(arrives).Expect(a).To(probe.BePacket(HaveField("Payload", p.Payload)), "it is delivered")
		})

		It("ends the connection of a client that sends a larger PUBLISH", v.ID("3.2.2", "oversized-publish-closes"), v.Statement(key), func() {
			refusedTooLarge(b, key, nil, func(topic string, limit int) wire.Packet { return publishOf(limit+1, b.Version, topic) })
		})
		It("ends the connection of a client that sends a larger SUBSCRIBE", v.ID("3.2.2", "oversized-subscribe-closes"), v.Statement(key), func() {
			refusedTooLarge(b, key, nil, func(topic string, limit int) wire.Packet {
				p := wire.Subscribe{ID: 99}
				for _, f := range filters(topic, limit/len(topic)+1) {
					p.Subscriptions = append(p.Subscriptions, wire.Subscription{Filter: f})
				}
				return p
			})
		})
		It("ends the connection of a client that sends a larger PUBLISH with the code 0x95", v.ID("3.2.2", "oversized-publish-code"), v.Statement(row, "v5/3.14.2.1-disconnect-code-95"), func() {
			refusedTooLarge(b, row, []byte{0x95}, func(topic string, limit int) wire.Packet { return publishOf(limit+1, b.Version, topic) })
		})
	})
}

// limiting returns a broker with a Maximum Packet Size in CONNACK that is soon
// reached: the one under test, or a variant.
func limiting(b *probe.Broker) (*probe.Broker, int) {
	GinkgoHelper()
	for _, candidate := range []func() *probe.Broker{
		func() *probe.Broker { return b },
		func() *probe.Broker { return b.Variant("small-packets") },
	} {
		small := candidate()
		if n := small.Connect("asking").Limit(wire.MaximumPacketSize, 0); n > 0 && n <= 1<<20 {
			return small, int(n)
		}
	}
	probe.Unsupported("CONNACK has no Maximum Packet Size of at most a megabyte")
	return nil, 0
}

// publishOf returns a PUBLISH at QoS 1 of a certain size.
func publishOf(size int, v wire.Version, topic string) wire.Publish {
	p := wire.Publish{Topic: topic, QoS: 1, ID: 99}
	for n := max(0, size-len(topic)-16); len(wire.Bytes(v, p)) < size; n++ {
		p.Payload = filler(n)
	}
	return p
}

// refusedTooLarge asserts that a packet above the limit of the server ends the
// connection and reaches nobody.
func refusedTooLarge(b *probe.Broker, key string, codes []byte, broken func(topic string, limit int) wire.Packet) {
	GinkgoHelper()
	small, limit := limiting(b)
	topic := b.Topic()
	watch, sub, pub := small.Bystander(), small.Connect("sub").Subscribe(topic, 1), small.Connect("pub")
	pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "valid twin"})
	takes(sub, "valid twin")

	pub.SendBytes(wire.Bytes(b.Version, broken(topic, limit)))

	probe.Reaction(key).Expect(pub).To(probe.BeClosed(), "the server ends the connection")
	probe.Reaction(key).Expect(sub.DeliveredBefore(small.Connect("later").Sentinel(topic, 1))).To(BeEmpty(), "it is not delivered")
	advisedCode(pub, key, codes...)
	watch.Unharmed()
}
