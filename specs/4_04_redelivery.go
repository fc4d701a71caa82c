package specs

import (
	"fmt"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// redelivery holds the specs of sections 4.4 to 4.6 and of the DUP flag on
// what is sent again.
func redelivery(b *probe.Broker, v version) {
	Describe("4.4 Redelivery", func() {
		resends(b, v)
	})
	Describe("4.6 Message ordering", func() { ordering(b, v) })
}

func resends(b *probe.Broker, v version) {
	for _, qos := range []byte{1, 2} {
		It("3.3.1.1 has DUP 1 at QoS "+digit(qos), v.ID("3.3.1", "dup-retransmission", qosLevel(qos)), v.Statement("v311/MQTT-3.3.1-1", "v5/MQTT-3.3.1-1"), func() {
			topic := b.Topic()
			sub, resume := away(b, topic, qos)
			b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: qos, Payload: "open"})
			sub.Unacknowledged()
			sub.Drop()

			a := resume("again").Answer(wire.PUBLISH)
			if !a.Came {
				probe.Inconclusive("what is open does not come again")
			}
			Expect(a).To(probe.BePacket(And(HaveField("Payload", "open"), HaveField("Dup", true))), "what is sent again has DUP 1")
		})

		It("has the old Packet Identifier at QoS "+digit(qos)+", also at a second resume", v.ID("4.4", "original-identifier", qosLevel(qos)), v.Statement("v311/MQTT-4.4.0-1", "v5/MQTT-4.4.0-1", "v311/MQTT-3.3.1-1", "v5/MQTT-3.3.1-1"), func() {
			topic := b.Topic()
			sub, resume := away(b, topic, qos)
			pub := b.Connect("pub")
			for _, done := range []string{"first", "second"} { // else the old identifier may be the first of each connection
				pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: done})
				takes(sub, done)
				sub.LetPassOn(b.Timeout) // else the next message may overtake the acknowledgement
			}
			pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: "open"})
			id := sub.Unacknowledged().ID
			if id == 0 {
				probe.Inconclusive("the set-up needs a delivery with a Packet Identifier")
			}
			sub.Drop()
			for _, name := range []string{"second", "third"} {
				c := resume(name)
				a := c.AnswerWhere(hasPayload("open"), wire.PUBLISH)
				Expect(a).To(probe.BePacket(HaveField("ID", id)), "the message comes again under its identifier")
				probe.For(v.key("v311/MQTT-3.3.1-1", "v5/MQTT-3.3.1-1")).Expect(a).To(probe.BePacket(HaveField("Dup", true)), "DUP is 1 on the %s connection", name)
				c.Drop()
			}
		})
	}

	It("has the old Packet Identifier also for a retained message", v.ID("4.4", "original-identifier-retained"), v.Statement("v311/MQTT-4.4.0-1", "v5/MQTT-4.4.0-1"), func() {
		b.Lacking("retain")
		topic := b.Topic()
		keptRetained(b, topic)
		sub, resume := away(b, topic, 1)
		id := sub.Unacknowledged().ID
		if id == 0 {
			probe.Inconclusive("the retained message comes at QoS 0")
		}
		sub.Drop()
		// Beside it the server may send another copy.
		Expect(resume("again").AnswerWhere(hasID(id), wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", topic)), "what is open comes again, whatever brought it")
	})

	It("has the QoS of the first sending where less was granted than published", v.ID("4.4", "retransmitted-at-granted-qos"), v.Statement("v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"), func() {
		topic := b.Topic()
		sub, resume := away(b, topic, 1)
		b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 2, Payload: "open"})
		sub.Unacknowledged()
		sub.Drop()
		Expect(needed(resume("again").Answer(wire.PUBLISH), topic)).To(HaveField("QoS", byte(1)), "QoS 1 was granted")
	})

	It("of PUBREL has the old Packet Identifier", v.ID("4.4", "original-identifier-pubrel"), v.Statement("v311/MQTT-4.4.0-1", "v5/MQTT-4.4.0-1"), func() {
		topic := b.Topic()
		sub, resume := away(b, topic, 2)
		b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 2, Payload: "open"})
		id := sub.Unacknowledged().ID
		sub.Send(wire.Ack{Type: wire.PUBREC, ID: id})
		if !sub.Answer(wire.PUBREL).Came {
			probe.Inconclusive("no PUBREL in the set-up")
		}
		sub.Drop()
		for _, name := range []string{"second", "third"} {
			c := resume(name)
			Expect(c.Answer(wire.PUBREL)).To(probe.BePacket(HaveField("ID", id)), "PUBREL comes again under its identifier")
			c.Drop()
		}
	})

	if !v.is5() {
		It("keeps the identifiers of open deliveries", v.ID("4.4", "original-identifier-multiple"), v.Statement("v311/MQTT-2.3.1-4"), func() {
			const n = 3
			topic := b.Topic()
			sub, resume := away(b, topic, 1)
			pub := b.Connect("pub")
			for i := range n {
				pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: fmt.Sprint(i)})
			}
			sub.Unacknowledged()
			sub.Ping()
			sub.Drop()
			ids := map[string]uint16{} // others may be under way
			for _, r := range sub.History() {
				if p, ok := r.Packet.(wire.Publish); ok {
					ids[p.Payload] = p.ID
				}
			}

			again := resume("again")
			for _, p := range readOn(again, nil, func(got []wire.Publish) bool { return len(different(got)) >= n }) {
				if id, sent := ids[p.Payload]; sent {
					Expect(p.ID).To(Equal(id), "the identifier of %q is the old one", p.Payload)
					delete(ids, p.Payload)
				}
			}
			if len(ids) > 0 {
				probe.Inconclusive("what is open does not come again")
			}
		})
	}
}

// numbered publishes n messages with their numbers, in one write where the QoS
// allows it, and completes the exchanges.
func numbered(pub *probe.Client, topic string, qos byte, n int) {
	GinkgoHelper()
	for i := range n {
		pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: fmt.Sprint(i)})
	}
}

// payloads returns the payloads of messages, repeats left out.
func payloads(list []wire.Publish) []string {
	got := []string{}
	for _, p := range list {
		if !p.Dup || !slices.Contains(got, p.Payload) {
			got = append(got, p.Payload)
		}
	}
	return got
}

func numbers(n int) []string {
	list := make([]string, n)
	for i := range list {
		list[i] = fmt.Sprint(i)
	}
	return list
}

// rise asserts that n numbered messages came in their order. That some are lost is
// the matter of other checks.
func rise(list []wire.Publish, n int) {
	GinkgoHelper()
	if came := inTurn(list, n); came < n {
		probe.Inconclusive("only %d of %d messages came", came, n)
	}
}

// inTurn asserts that those of n numbered messages that came did so in their order,
// and returns how many there are.
func inTurn(list []wire.Publish, n int) int {
	GinkgoHelper()
	got := payloads(list)
	came := slices.DeleteFunc(numbers(n), func(number string) bool { return !slices.Contains(got, number) })
	Expect(got).To(Equal(came), "the messages come in their order")
	return len(came)
}

// shuffled is a number of messages that a server without an order of its own, such
// as one that keeps them in a hash table, does not bring in theirs by chance: five
// it does half the time.
const shuffled = 20

func ordering(b *probe.Broker, v version) {
	for _, c := range []struct {
		qos   byte
		other bool
	}{{0, false}, {1, false}, {2, false}, {1, true}} {
		from, name := side(b, c.other)
		It("of messages of one client, topic and QoS "+digit(c.qos)+" is kept"+name, v.ID("4.6", "live-order", qosLevel(c.qos), publisherLevel(c.other)), v.Statement("v311/MQTT-4.6.0-6", "v5/MQTT-4.6.0-5"), func() {
			const n = 30
			topic, qos := b.Topic(), c.qos
			sub := b.Connect("sub").Subscribe(topic, qos)
			pub := from().Connect("pub")
			numbered(pub, topic, qos, n)

			rise(collected(sub, pub.Sentinel(topic, qos), n), n)
		})
	}

	for _, c := range []struct {
		qos   byte
		other bool
	}{{1, false}, {2, false}, {1, true}} {
		from, name := side(b, c.other)
		It("of what waits for a client that is away is kept at QoS "+digit(c.qos)+name, v.ID("4.6", "queued-order", qosLevel(c.qos), publisherLevel(c.other)), v.Statement("v311/MQTT-4.6.0-6", "v5/MQTT-4.6.0-5"), func() {
			topic, qos := b.Topic(), c.qos
			sub, resume := away(b, topic, qos)
			sub.Disconnect()
			pub := from().Connect("pub")
			numbered(pub, topic, qos, shuffled)

			again := resume("again")
			rise(collected(again, pub.Sentinel(topic, qos), shuffled), shuffled)
		})
	}

	It("of what waits is kept where the window of a client that is back holds a part of it", v.ID("4.6", "queued-order-beyond-window"), Patient, v.Statement("v311/MQTT-4.6.0-6", "v5/MQTT-4.6.0-5"), func() {
		n, window := 100, []probe.Option{} // in MQTT 3.1.1 the window is that of the server
		if v.is5() {
			n, window = 12, append(window, receiveMaximum(3))
		}
		topic, id := b.Topic(), b.ClientID()
		b.Connect("sub", probe.ID(id), probe.Persistent).Subscribe(topic, 1).Disconnect()
		numbered(b.Connect("pub"), topic, 1, n)

		got := readOn(resumed(b, "again", id, window...), nil, func(got []wire.Publish) bool { return len(different(got)) >= n })
		if came := inTurn(got, n); came < min(n, shuffled) { // a server may drop what is beyond its limit
			probe.Inconclusive("only %d of %d messages came", came, n)
		}
	})

	It("is kept on any topic, also through wildcards", v.ID("4.6", "wildcard-order"), v.Statement("v311/MQTT-4.6.0-5", "v5/MQTT-4.6.0-6"), func() {
		const n = 20
		base := b.Topic()
		sub := b.Connect("sub").Subscribe(base+"/#", 1)
		pub := b.Connect("pub")
		for _, topic := range []string{base, base + "/one", base + "/a/ b/$c"} {
			numbered(pub, topic, 1, n)
			rise(collected(sub, pub.Sentinel(topic, 1), n), n)
		}
	})

	It("of open messages is kept when they are sent again", v.ID("4.6", "retransmission-order"), v.Statement("v311/MQTT-4.6.0-1", "v5/4.6-server-resend-order"), func() {
		topic := b.Topic()
		sub, resume := away(b, topic, 1)
		numbered(b.Connect("pub"), topic, 1, shuffled)
		sub.Unacknowledged()
		sub.Ping()
		sub.Drop()
		open := payloads(delivered(sub)) // what was not sent yet is another matter
		if len(open) < 2 {
			probe.Unsupported("the broker has one delivery open at a time")
		}

		second := resume("second") // their order may hold once only
		second.Unacknowledged()
		second.Ping()
		second.Drop()
		again := resume("third")
		got := []string{}
		for len(got) < len(open) {
			p := again.Unacknowledged()
			if slices.Contains(open, p.Payload) && !slices.Contains(got, p.Payload) {
				got = append(got, p.Payload)
			}
			again.Acknowledge(p)
		}
		inOrder(v, "v311/MQTT-4.6.0-1").Expect(got).To(Equal(open), "in their first order")
	})

	It("of PUBREL is that of PUBREC", v.ID("4.6", "pubrel-order"), v.Statement("v311/MQTT-4.6.0-4", "v5/4.6-server-resend-order"), func() {
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic, 2)
		numbered(b.Connect("pub"), topic, 2, 4)
		open := append([]wire.Publish{sub.Unacknowledged()}, afterPing(sub)...)
		recs, ids := []wire.Packet{}, []uint16{}
		for _, p := range open {
			recs, ids = append(recs, wire.Ack{Type: wire.PUBREC, ID: p.ID}), append(ids, p.ID)
		}

		sub.Send(recs...)

		got := []uint16{}
		for range ids {
			got = append(got, sub.Awaits(wire.PUBREL).Ack().ID)
		}
		inOrder(v, "v311/MQTT-4.6.0-4").Expect(got).To(Equal(ids), "in the order of the PUBRECs")
	})
}

// afterPing makes a round trip and returns the messages that have come.
func afterPing(c *probe.Client) []wire.Publish {
	GinkgoHelper()
	c.Ping()
	return c.Pending()
}

// inOrder grades the order of what a server sends again: MQTT 3.1.1 binds the
// server, MQTT 5.0 names the client only and is read as advice.
func inOrder(v version, key311 string) Gomega {
	if v.is5() {
		return probe.Warns("v5/4.6-server-resend-order")
	}
	return probe.For(key311)
}
