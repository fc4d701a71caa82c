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

// packetSize holds the specs of section 3.1.2.11.4: the Maximum Packet Size
// that the client announces.
func packetSize(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("3.1.2.11.4 Maximum Packet Size of the client", func() {
		exactSize(b, v)
		exactSizeStored(b, v)
		largeMessages(b, v)
		largeAnswers(b, v)
		discarded(b, v)
		sharedTooLarge(b, v)
	})
}

// smallLimit is a Maximum Packet Size that leaves room for CONNACK and for the
// topics of the suite, and whose packets have a Remaining Length of one byte.
const smallLimit = 120

// packetLimit announces a Maximum Packet Size in CONNECT.
func packetLimit(n int) probe.Option {
	return probe.Properties(wire.Property{ID: wire.MaximumPacketSize, Int: uint32(n)})
}

// filler is a payload of n bytes.
func filler(n int) string { return strings.Repeat("x", n) }

// small and large are payloads below and above smallLimit.
const small = "small"

var large = filler(smallLimit)

// keepsTo asserts that no packet on a connection is larger than a limit.
func keepsTo(c *probe.Client, limit int) {
	GinkgoHelper()
	for _, r := range c.History() {
		Expect(len(r.Raw)).To(BeNumerically("<=", limit), "%s is not larger than the Maximum Packet Size", r.Type)
	}
}

// sizeOf returns the size of the first packet of a kind on a connection.
func sizeOf(c *probe.Client, kind wire.Type) int {
	GinkgoHelper()
	for _, r := range c.History() {
		if r.Type == kind {
			return len(r.Raw)
		}
	}
	probe.Inconclusive("there is no %s", kind)
	return 0
}

// payloadFor publishes a message and returns the length of the payload with
// which its delivery would have a certain size.
func payloadFor(size int, pub, sub *probe.Client, topic string, qos byte) int {
	GinkgoHelper()
	pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: small})
	a := sub.Arrival()
	if !a.Came {
		probe.Inconclusive("the set-up needs a small message, but %s", a.GomegaString())
	}
	return len(small) + size - len(a.Raw)
}

func exactSize(b *probe.Broker, v version) {
	const limited, arrives = "v5/MQTT-3.1.2-24", "v5/MQTT-4.5.0-1"
	for _, c := range []struct {
		qos           byte
		shared, other bool
	}{{qos: 0}, {qos: 1}, {qos: 2}, {qos: 1, shared: true}, {qos: 1, other: true}, {qos: 1, shared: true, other: true}} {
		from, name := side(b, c.other)
		if c.shared {
			name = ", for a shared subscription" + name
		}
		It("is the size of the largest message that comes at QoS "+digit(c.qos)+name, v.ID("3.1.2", "packet-size-boundary", qosLevel(c.qos), either(c.shared, "shared", "non-shared"), publisherLevel(c.other)), v.Statement(limited, arrives), func() {
			topic, qos := b.Topic(), c.qos
			filter := topic
			if c.shared {
				b.Lacking("shared")
				filter = group("g", topic)
			}
			sub := b.Connect("sub", packetLimit(smallLimit)).Subscribe(filter, qos)
			pub := from().Connect("pub")
			n := payloadFor(smallLimit, pub, sub, topic, qos)
			pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: filler(n + 1)})
			for range tries(qos) {
				pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: filler(n)})
			}

			got := collected(sub, pub.Sentinel(topic, qos), 1)

			keepsTo(sub, smallLimit)
			judge := probe.For(arrives)
			if qos == 0 {
				judge = probe.Warns(arrives) // at QoS 0 each may be lost
			}
			judge.Expect(got).To(ContainElement(HaveField("Payload", HaveLen(n))), "a message of exactly that size is delivered")
		})
	}

	It("counts the Subscription Identifier", v.ID("3.1.2", "packet-size-with-subscription-id"), v.Statement(limited), func() {
		b.Lacking("subscription-ids")
		topic := b.Topic()
		sub := b.Connect("sub", packetLimit(smallLimit))
		sub.SubscribeWith(wire.Subscribe{
			Properties:    wire.Properties{{ID: wire.SubscriptionIdentifier, Int: 268435454}}, // of four bytes, and not the one that some refuse
			Subscriptions: []wire.Subscription{{Filter: topic, QoS: 1}},
		})
		pub := b.Connect("pub")
		n := payloadFor(smallLimit, pub, sub, topic, 1)
		for i := range 8 {
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: filler(n + i)})
		}

		sub.DeliveredBefore(pub.Sentinel(topic, 1))

		keepsTo(sub, smallLimit)
	})

	It("counts the Topic Alias", v.ID("3.1.2", "packet-size-with-topic-alias"), v.Statement(limited), func() {
		topic := b.Topic()
		sub := b.Connect("sub", packetLimit(smallLimit), aliasMaximum(10)).Subscribe(topic+"/0", 1)
		pub := b.Connect("pub")
		n := payloadFor(smallLimit, pub, sub, topic+"/0", 1)
		// All subscriptions come first: some hold a SUBACK back behind a message that they discard.
		end := pub.SentinelAside(sub)
		for i := range 6 {
			sub.Subscribe(fmt.Sprintf("%s/%d", topic, i), 1)
		}
		for i := range 6 {
			pub.Publish(wire.Publish{Topic: fmt.Sprintf("%s/%d", topic, i), QoS: 1, Payload: filler(n + i)})
		}

		sub.DeliveredBefore(end)

		keepsTo(sub, smallLimit)
		if !slices.ContainsFunc(delivered(sub), func(p wire.Publish) bool { return p.Properties.Number(wire.TopicAlias, 0) > 0 }) {
			probe.Unsupported("the server uses no Topic Alias")
		}
	})
}

// exactSizeStored is exactSize for the paths on which the server has kept the message.
func exactSizeStored(b *probe.Broker, v version) {
	for _, p := range pathsTo(v, pathLive, pathShared) {
		arrives := "v5/MQTT-4.5.0-1"
		switch p.name {
		case pathRetained.name:
			arrives = "v5/MQTT-3.3.1-9"
		case pathRepeated.name:
			arrives = "v5/MQTT-4.4.0-1"
		}
		for _, other := range []bool{false, true} {
			from, name := side(b, other)
			It("is the size of the largest message "+p.name+name, v.ID("3.1.2", "packet-size-boundary-stored", p.id, publisherLevel(other)), p.patience(), v.Statement("v5/MQTT-3.1.2-24", arrives), func() {
				r := sizedRoute{p, from(), b, b.Topic()}
				n := len(small) + smallLimit - r.size("/a", small, packetLimit(smallLimit))

				exact := r.carry("/b", filler(n), packetLimit(smallLimit))
				a := exact.Arrival()
				keepsTo(exact, smallLimit)
				if !a.Came && r.size("/c", filler(n)) != smallLimit {
					probe.Inconclusive("what the server adds to a message is not always of one size")
				}
				probe.For(arrives).Expect(a).To(probe.BeA(wire.PUBLISH), "a message of exactly that size is delivered")

				keepsTo(r.behind("/d", filler(n+1), packetLimit(smallLimit)), smallLimit)
			})
		}
	}
}

// A sizedRoute brings messages along one path, each on a level of its own below one topic.
// They are measured on that path: a server may add on one what it does not on another.
type sizedRoute struct {
	path     path
	from, to *probe.Broker
	topic    string
}

func (r sizedRoute) carry(level, payload string, announces ...probe.Option) *probe.Client {
	GinkgoHelper()
	m := wire.Publish{Topic: r.topic + level, QoS: 1, Payload: payload}
	return r.path.witnessed(journey{from: r.from, to: r.to, message: m, announces: announces})
}

// behind is carry up to where the message or a later one has come. That a server ends the
// connection instead is the matter of other checks.
func (r sizedRoute) behind(level, payload string, announces ...probe.Option) *probe.Client {
	GinkgoHelper()
	sub := r.carry(level, payload, announces...)
	r.to.Connect("end").Publish(wire.Publish{Topic: r.topic + level, QoS: 1, Payload: small})
	if a := sub.Arrival(); !a.Closed {
		needed(a, r.topic+level)
	}
	return sub
}

// size returns the size of the packet in which a payload comes.
func (r sizedRoute) size(level, payload string, announces ...probe.Option) int {
	GinkgoHelper()
	a := r.carry(level, payload, announces...).Arrival()
	if got := needed(a, r.topic+level); got.Payload != payload {
		probe.Inconclusive("the set-up needs the message %q, but %s came", payload, got)
	}
	return len(a.Raw)
}

// largeMessages are about messages that come to the client in other ways than
// at once.
func largeMessages(b *probe.Broker, v version) {
	const limited = "v5/MQTT-3.1.2-24"
	// A byte more than the client takes.
	beyond := func(pub, sub *probe.Client, topic string, qos byte) string {
		GinkgoHelper()
		return filler(payloadFor(smallLimit, pub, sub, topic, qos) + 1)
	}
	It("holds for messages that were queued", v.ID("3.1.2", "oversized-queued"), v.Statement(limited), func() {
		for _, qos := range []byte{1, 2} {
			// One Session for each: what waits may be limited to a few messages.
			topic, id := b.Topic(), b.ClientID()
			first, pub := b.Connect("first", probe.ID(id), probe.Persistent).Subscribe(topic, 2), b.Connect("pub")
			large := beyond(pub, first, topic, qos)
			first.Disconnect()
			for _, payload := range []string{"before", large, "behind"} {
				pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: payload})
			}

			again := b.Connect("again", probe.ID(id), probe.Persistent, packetLimit(smallLimit))
			again.LetPassOn(b.Timeout) // a server that closes for the message may still pass the sentinel on

			got := distinct(again, pub.Sentinel(topic, qos), 2)
			keepsTo(again, smallLimit)
			got = slices.DeleteFunc(got, func(payload string) bool { return payload != "before" && payload != "behind" })
			if len(got) == 0 {
				probe.Inconclusive("no message at QoS %d waited for the client", qos)
			}
			probe.For("v5/MQTT-3.1.2-25").Expect(got).To(HaveLen(2), "at QoS %d the messages around the one that is too large come", qos)
		}
	})

	It("holds for retained messages", v.ID("3.1.2", "oversized-retained"), v.Statement(limited), func() {
		b.Lacking("retain")
		topic, pub := b.Topic(), b.Connect("pub")
		large := beyond(pub, b.Connect("measures").Subscribe(topic+"/a", 1), topic+"/a", 1)
		keeps(b, pub, toKeep(topic+"/a", 1, large), toKeep(topic+"/b", 1, small))

		sub := b.Connect("sub", packetLimit(smallLimit)).Subscribe(topic+"/a", 1).Subscribe(topic+"/b", 1)

		// No order binds what is retained to a sentinel.
		got := readOn(sub, nil, func(got []wire.Publish) bool { return slices.Contains(payloads(got), small) })
		keepsTo(sub, smallLimit)
		probe.For("v5/MQTT-3.1.2-25").Expect(payloads(got)).To(ContainElement(small), "the other one comes")
		sub.DeliveredBefore(pub.Sentinel(topic+"/b", 1))
		keepsTo(sub, smallLimit)
	})

	for _, qos := range []byte{1, 2} {
		It("holds for messages that are sent again at QoS "+digit(qos), v.ID("3.1.2", "oversized-retransmitted", qosLevel(qos)), v.Statement(limited), func() {
			topic, id := b.Topic(), b.ClientID()
			first := b.Connect("first", probe.ID(id), probe.Persistent).Subscribe(topic, qos)
			pub := b.Connect("pub")
			pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: beyond(pub, first, topic, qos)})
			first.Unacknowledged()
			first.Drop()

			again := b.Connect("again", probe.ID(id), probe.Persistent, packetLimit(smallLimit))

			again.DeliveredBefore(pub.Sentinel(topic, qos))
			keepsTo(again, smallLimit)
		})
	}
}

func discarded(b *probe.Broker, v version) {
	const done = "v5/MQTT-3.1.2-25"
	for _, qos := range []byte{1, 2} {
		It("lets a message that is too large take nothing of the Receive Maximum at QoS "+digit(qos), v.ID("3.1.2", "oversized-uses-no-quota", qosLevel(qos)), Patient, v.Statement(done), func() {
			topic := b.Topic()
			one := probe.Properties(wire.Property{ID: wire.ReceiveMaximum, Int: 1})
			sub := b.Connect("sub", packetLimit(smallLimit), one).Subscribe(topic, qos)
			pub := b.Connect("pub")
			for range 2 {
				pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: large})
			}
			pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: small})

			a := sub.Arrival()
			probe.For("v5/MQTT-3.1.2-24").Expect(len(a.Raw)).To(BeNumerically("<=", smallLimit), "no larger message comes")
			Expect(a).To(probe.BePacket(HaveField("Payload", small)), "what is discarded counts as sent: the next message comes")
			Expect(sub).To(probe.BeAlive(), "and the client stays connected")
		})
	}

	for _, away := range []bool{false, true} {
		It("drops a message that is too large for good, "+map[bool]string{false: "also for a later connection", true: "also where it was queued"}[away], v.ID("3.1.2", "oversized-stays-discarded", either(away, "queued", "live")), v.Statement(done), func() {
			topic, id := b.Topic(), b.ClientID()
			first := b.Connect("first", probe.ID(id), probe.Persistent, packetLimit(smallLimit)).Subscribe(topic, 1)
			pub := b.Connect("pub")
			if away {
				first.Drop()
			}
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: large})
			if away {
				first = b.Connect("second", probe.ID(id), probe.Persistent, packetLimit(smallLimit))
				first.Ping() // a server that closes for the message may still pass the sentinel on
			}
			first.DeliveredBefore(pub.Sentinel(topic, 1))
			first.Disconnect()

			again := resumed(b, "again", id)

			Expect(again.DeliveredBefore(pub.Sentinel(topic, 1))).NotTo(ContainElement(HaveField("Payload", large)), "what was discarded does not come on a connection without the limit")
		})
	}

	It("keeps a message that is too large from no other client", v.ID("3.1.2", "oversized-reaches-other-clients"), v.Statement(done), func() {
		topic := b.Topic()
		b.Connect("sub", packetLimit(smallLimit)).Subscribe(topic, 1)
		other, pub := b.Connect("other").Subscribe(topic, 1), b.Connect("pub")
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: small})
		other.Delivery() // what is small reaches both

		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: large})

		Expect(other.Arrival()).To(probe.BePacket(HaveField("Payload", large)), "a client without the limit gets it")
	})

	It("leaves a retained message that is too large where it is", v.ID("3.1.2", "oversized-stays-retained"), v.Statement(done), func() {
		b.Lacking("retain")
		topic, pub := b.Topic(), b.Connect("pub")
		keeps(b, pub, toKeep(topic, 1, large))
		b.Connect("sub", packetLimit(smallLimit)).Subscribe(topic, 1).LetPassOn(b.Timeout) // some hold PINGRESP back behind what they discard

		Expect(b.Connect("other").Subscribe(topic, 1).Arrival()).To(probe.BePacket(HaveField("Payload", large)), "it is discarded for one client")
	})
}

func sharedTooLarge(b *probe.Broker, v version) {
	const key = "v5/3.1.2.11.4-shared-too-large"
	It("of one member of a shared subscription", v.ID("3.1.2", "oversized-shared"), v.Observation(key), func() {
		b.Lacking("shared")
		topic := b.Topic()
		filter := group("g", topic)
		member := b.Connect("limited", packetLimit(smallLimit)).Subscribe(filter, 1)
		other, pub := b.Connect("other").Subscribe(filter, 1), b.Connect("pub")
		const all = 30 // a server that chooses by lot gives some to each member
		for range all {
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: large})
		}
		got := len(other.DeliveredBefore(pub.SentinelAside(other)))
		member.Ping()
		switch {
		case got == all:
			probe.ObserveChoice(key, "other-member", "a message that is too large for a member goes to another")
		case got == 0:
			probe.ObserveChoice(key, "all-discarded", "a message that is too large for a member goes to nobody")
		default:
			probe.ObserveChoice(key, "some-discarded", "a message that is too large for the member whose turn it is goes to nobody")
		}
	})
}
