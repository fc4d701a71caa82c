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

// maximumPacketSize holds the checks of section 3.1.2.11.4, the Maximum Packet Size of a client.
func maximumPacketSize(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("3.1.2.11.4 Client's Maximum Packet Size:", func() {
		exactSize(b, v)
		exactSizeStored(b, v)
		largeAnswers(b, v)
		discarded(b, v)
		sharedTooLarge(b, v)
	})
}

func exactSize(b *probe.Broker, v version) {
	const limited, arrives = "v5/MQTT-3.1.2-24", "v5/MQTT-4.5.0-1"
	for _, c := range []struct {
		qos           byte
		shared, other bool
	}{{qos: 0}, {qos: 1}, {qos: 2}, {qos: 1, shared: true}, {qos: 1, other: true}, {qos: 1, shared: true, other: true}} {
		from, name := scenario.Publisher(b, c.other)
		if c.shared {
			name = ", for a shared subscription" + name
		}
		It("the server sends messages up to exactly this size at QoS "+scenario.Digit(c.qos)+name, v.ID("3.1.2", "packet-size-boundary", qosLevel(c.qos), scenario.Either(c.shared, "shared", "non-shared"), publisherLevel(c.other)), needsAtQoS(c.qos), scenario.Either(c.shared, Needs(probe.Shared), nil), v.Statement(limited, arrives), func() {
			topic, qos := b.Topic(), c.qos
			filter := topic
			if c.shared {
				filter = scenario.SharedFilter("g", topic)
			}
			sub := b.Connect("sub", scenario.WithMaximumPacketSize(scenario.SmallPacketLimit)).Subscribe(filter, qos)
			pub := from().Connect("pub")
			n := scenario.PayloadLengthFor(scenario.SmallPacketLimit, pub, sub, topic, qos)
			pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: scenario.Filler(n + 1)})
			for range scenario.Tries(qos) {
				pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: scenario.Filler(n)})
			}

			got := scenario.Collect(sub, scenario.After(pub, topic, qos), scenario.AtLeast(1))

			scenario.ExpectWithinPacketSize(sub, scenario.SmallPacketLimit)
			if len(got) > 0 && !slices.ContainsFunc(got, func(p wire.Publish) bool { return len(p.Payload) >= n }) {
				probe.Inconclusive("the set-up needs payloads to be forwarded in full, but one of %d bytes arrived", len(got[0].Payload))
			}
			judge := probe.For(arrives)
			if qos == 0 {
				judge = probe.Warns(arrives) // at QoS 0 each may be lost
			}
			judge.Expect(got).To(ContainElement(HaveField("Payload", HaveLen(n))), "the server forwards a message of exactly the Maximum Packet Size")
		})
	}
}

// exactSizeStored is exactSize for the paths on which the server has kept the message.
func exactSizeStored(b *probe.Broker, v version) {
	for _, p := range scenario.Paths(b, scenario.PathLive, scenario.PathShared) {
		arrives := "v5/MQTT-4.5.0-1"
		switch p.Name {
		case scenario.PathRetained.Name:
			arrives = "v5/MQTT-3.3.1-9"
		case scenario.PathRetransmitted.Name:
			arrives = "v5/MQTT-4.4.0-1"
		}
		for _, other := range []bool{false, true} {
			from, name := scenario.Publisher(b, other)
			It("the limit applies exactly to a message "+p.Name+name, v.ID("3.1.2", "packet-size-boundary-stored", p.ID, publisherLevel(other)), patience(p), v.Statement("v5/MQTT-3.1.2-24", arrives), func() {
				r := scenario.SizedRoute{Path: p, From: from(), To: b, Topic: b.Topic()}
				n := len(scenario.SmallPayload) + scenario.SmallPacketLimit - r.Size("/a", scenario.SmallPayload, scenario.WithMaximumPacketSize(scenario.SmallPacketLimit))

				exact := r.Deliver("/b", scenario.Filler(n), scenario.WithMaximumPacketSize(scenario.SmallPacketLimit))
				a := exact.Arrival()
				scenario.ExpectWithinPacketSize(exact, scenario.SmallPacketLimit)
				if !a.Came && r.Size("/c", scenario.Filler(n)) != scenario.SmallPacketLimit {
					probe.Inconclusive("the server adds a varying number of bytes to a message")
				}
				probe.For(arrives).Expect(a).To(probe.BeA(wire.PUBLISH), "the server forwards a message of exactly the Maximum Packet Size")

				over := r.Deliver("/d", scenario.Filler(n+1), scenario.WithMaximumPacketSize(scenario.SmallPacketLimit))
				b.Connect("end").Publish(wire.Publish{Topic: r.Topic + "/d", QoS: 1, Payload: scenario.SmallPayload})
				if a := over.Arrival(); !a.Closed { // other checks judge a close
					scenario.Needed(a, r.Topic+"/d")
				}
				scenario.ExpectWithinPacketSize(over, scenario.SmallPacketLimit)
			})
		}
	}
}

// largeAnswers are about answers that have nothing which could be left out.
func largeAnswers(b *probe.Broker, v version) {
	const limited = "v5/MQTT-3.1.2-24"
	for _, n := range []int{1, 4} {
		It(fmt.Sprintf("the server sends no CONNACK that exceeds a limit of %d", n), v.ID("3.1.2", "packet-size-below-connack", fmt.Sprintf("limit-%d", n)), v.Statement(limited), func() {
			b.Connect("twin").Disconnect()
			c := b.Open("client")

			c.Send(b.ConnectPacket(scenario.WithMaximumPacketSize(n)), wire.Pingreq{})

			c.Answer(wire.PINGRESP)
			scenario.ExpectWithinPacketSize(c, n)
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
		It("the limit applies exactly to "+c.kind.String(), v.ID("3.1.2", "packet-size-boundary-ack", scenario.PacketName(c.kind)), v.Statement(limited, c.key, pinged), func() {
			const header = 5    // of both, with a Property Length of 0
			const longest = 129 // with such a header
			asking := b.Connect("asking")
			limit := min(max(scenario.SizeOf(asking, wire.CONNACK)+1, 64), longest) // some take no client with less
			topic := b.Topic()
			asking.Send(c.asking(asking.NextID(), scenario.FiltersBelow(topic, limit-header)))
			switch a := asking.Answer(c.kind); {
			case a.Closed:
				probe.Unsupported("the broker ends the connection of a client that sends %d Topic Filters at once", limit-header)
			case !a.Came:
				probe.Inconclusive("%d Topic Filters at once get no %s in time without a limit either", limit-header, c.kind)
			}
			client := b.Connect("client", scenario.WithMaximumPacketSize(limit))

			client.Send(c.asking(client.NextID(), scenario.FiltersBelow(topic, limit-header)))
			probe.For(c.key).Expect(client.Answer(c.kind)).To(probe.BeA(c.kind), "the server sends an acknowledgement of exactly the Maximum Packet Size")
			client.Send(c.asking(client.NextID(), scenario.FiltersBelow(topic, limit-header+1)), c.asking(client.NextID(), scenario.FiltersBelow(topic, 1)))
			client.Within(b.Timeout, c.kind) // some answer PINGREQ ahead of what came before it
			client.Send(wire.Pingreq{})
			if a := client.Answer(wire.PINGRESP); !a.Closed {
				probe.For(pinged).Expect(a).To(probe.BeA(wire.PINGRESP), "the server keeps serving a client after it discards an oversized %s", c.kind)
			}

			scenario.ExpectWithinPacketSize(client, limit)
		})
	}
}

func discarded(b *probe.Broker, v version) {
	const done = "v5/MQTT-3.1.2-25"
	for _, qos := range []byte{1, 2} {
		It("an oversized message uses no send quota at QoS "+scenario.Digit(qos), v.ID("3.1.2", "oversized-uses-no-quota", qosLevel(qos)), needsAtQoS(qos), Patient, v.Statement(done), func() {
			topic := b.Topic()
			one := scenario.WithReceiveMaximum(1)
			sub := b.Connect("sub", scenario.WithMaximumPacketSize(scenario.SmallPacketLimit), one).Subscribe(topic, qos)
			pub := b.Connect("pub")
			for range 2 {
				pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: largePayload})
			}
			pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: scenario.SmallPayload})

			a := sub.Answer(wire.PUBLISH)
			if !a.Came && !a.Closed { // the set-up needs messages to reach a client with this Receive Maximum
				other := b.Topic("control")
				control := b.Connect("control", one).Subscribe(other, qos)
				for range 2 {
					pub.Publish(wire.Publish{Topic: other, QoS: qos, Payload: "control"})
					control.Delivery()
				}
			}
			probe.For("v5/MQTT-3.1.2-24").Expect(a.Received).To(scenario.BeAtMostBytes(scenario.SmallPacketLimit), "the server sends no packet above the client's Maximum Packet Size")
			Expect(a).To(probe.BePacket(HaveField("Payload", scenario.SmallPayload)), "the server treats a message that is too large as sent, and sends the next one")
			Expect(sub).To(probe.BeAlive(), "the client stays connected")
		})
	}

	for _, away := range []bool{false, true} {
		It("an oversized message is discarded permanently, "+map[bool]string{false: "even for a later connection without a limit", true: "even if it was queued"}[away], v.ID("3.1.2", "oversized-stays-discarded", scenario.Either(away, "queued", "live")), Needs(probe.QoS1, probe.Sessions), v.Statement(done), func() {
			topic, id := b.Topic(), b.ClientID()
			first := b.Connect("first", probe.ID(id), probe.Persistent, scenario.WithMaximumPacketSize(scenario.SmallPacketLimit)).Subscribe(topic, 1)
			pub := b.Connect("pub")
			if away {
				first.Drop()
			}
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: largePayload})
			if away {
				first = b.Connect("second", probe.ID(id), probe.Persistent, scenario.WithMaximumPacketSize(scenario.SmallPacketLimit))
				first.Ping() // a server that closes for the message may still pass the sentinel on
			}
			scenario.Collect(first, scenario.After(pub, topic, 1))
			first.Disconnect()

			again := scenario.Resume(b, "again", id)

			Expect(scenario.Collect(again, scenario.After(pub, topic, 1))).NotTo(ContainElement(HaveField("Payload", largePayload)), "the server does not deliver the discarded message on a later connection without the limit")
		})
	}

	It("a message that is too large for one client is still delivered to others", v.ID("3.1.2", "oversized-reaches-other-clients"), v.Statement(done), func() {
		topic := b.Topic()
		b.Connect("sub", scenario.WithMaximumPacketSize(scenario.SmallPacketLimit)).Subscribe(topic, 1)
		other, pub := b.Connect("other").Subscribe(topic, 1), b.Connect("pub")
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: scenario.SmallPayload})
		other.Delivery() // what is small reaches both

		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: largePayload})

		Expect(other.Arrival()).To(probe.BePacket(HaveField("Payload", largePayload)), "the server forwards the message to a client that has no Maximum Packet Size")
	})

	It("a retained message that is too large for one client stays retained", v.ID("3.1.2", "oversized-stays-retained"), Needs(probe.Retain), v.Statement(done), func() {
		topic, pub := b.Topic(), b.Connect("pub")
		scenario.Barrier(b, pub, scenario.Retained(topic, 1, largePayload))
		b.Connect("sub", scenario.WithMaximumPacketSize(scenario.SmallPacketLimit)).Subscribe(topic, 1).LetPassOn(b.Timeout) // some hold PINGRESP back behind what they discard

		// The publisher looks for it: in a cluster it is stored on that node.
		Expect(pub.Subscribe(topic, 1).Arrival()).To(probe.BePacket(HaveField("Payload", largePayload)), "the server keeps a retained message that was too large for one client")
	})
}

func sharedTooLarge(b *probe.Broker, v version) {
	const key = "v5/3.1.2.11.4-shared-too-large"
	It("a message that is too large for one member of a Shared Subscription may go to another", v.ID("3.1.2", "oversized-shared"), Needs(probe.Shared), v.Observation(key), func() {
		topic := b.Topic()
		filter := scenario.SharedFilter("g", topic)
		member := b.Connect("limited", scenario.WithMaximumPacketSize(scenario.SmallPacketLimit)).Subscribe(filter, 1)
		other, pub := b.Connect("other").Subscribe(filter, 1), b.Connect("pub")
		const all = 30 // a server that chooses by lot gives some to each member
		for range all {
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: largePayload})
		}
		got := len(scenario.Collect(other, scenario.Aside(pub)))
		member.Ping()
		switch {
		case got == all:
			probe.ObserveChoice(key, "other-member", "a message that is too large for a member goes to another, or that member is never selected")
		case got == 0:
			probe.ObserveChoice(key, "all-discarded", "a message that is too large for a member is discarded")
		default:
			probe.ObserveChoice(key, "some-discarded", "a message that is too large for the selected member is discarded")
		}
	})
}

var largePayload = scenario.Filler(scenario.SmallPacketLimit)
