package specs

import (
	"fmt"
	"slices"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// deliveryRetry holds the checks of section 4.4, Message delivery retry.
func deliveryRetry(b *probe.Broker, v version) {
	if v.is5() {
		noRetransmissionWhileConnected(b)
	} else {
		key := "v311/4.4-only-resend-on-reconnect"
		It("4.4 Retransmission: the server may retransmit on the same connection", v.ID("4.4", "retransmission-while-connected"), Timing, v.Observation(key), func() {
			topic := b.Topic()
			sub := b.Connect("sub").Subscribe(topic, 1)
			b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "open"})
			first := sub.Unacknowledged()
			a := sub.Repetition(b.Seconds(2.5))
			sub.Acknowledge(first)
			if a.Came {
				probe.ObserveChoice(key, "retransmitted", "unacknowledged messages are retransmitted on the same connection within 2.5 seconds")
				return
			}
			probe.ObserveChoice(key, "not-retransmitted", "unacknowledged messages are not retransmitted on the same connection within 2.5 seconds")
		})
	}

	Describe("4.4 Retransmission:", func() {
		retransmissions(b, v)

		inFlight, queued := v.key("v311/MQTT-4.4.0-1", "v5/MQTT-4.4.0-1"), v.key("v311/MQTT-3.1.2-4", "v5/MQTT-4.5.0-1")
		It("a take-over retransmits the messages in flight and loses no queued message", v.ID("4.4", "retransmitted-on-takeover"), Needs(probe.QoS1, probe.Sessions), v.Statement(inFlight, queued), func() {
			id, topic := b.ClientID(), b.Topic()
			sub := b.Connect("sub", probe.ID(id), probe.Persistent).Subscribe(topic, 1)
			pub := b.Connect("pub")
			scenario.PublishNumbered(pub, topic, 1, 20)
			scenario.Resume(b, "over", id)
			for _, n := range scenario.Numbers(25)[20:] {
				pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: n})
			}
			over := scenario.Resume(b, "over again", id)

			got := scenario.DistinctPayloads(scenario.Collect(over, scenario.After(pub, topic, 1), scenario.Distinct(25)))
			probe.For(inFlight).Expect(got).To(ContainElements(scenario.DistinctPayloads(sub.Pending())), "the server retransmits the messages in flight to the connection that took over")
			probe.For(queued).Expect(got).To(ContainElements(scenario.Numbers(25)), "the server sends every queued message to the connection that took over")
		})
	})

	Describe("4.4 Acknowledgement:", func() {
		lateRelease(b, v)
		unknownIdentifiers(b, v)
		if v.is5() {
			settledByError(b)
			withoutSession(b)
		}
	})
}

// noRetransmissionWhileConnected gives a server that repeats by the clock the time to do so.
func noRetransmissionWhileConnected(b *probe.Broker) {
	for _, c := range []struct {
		qos  byte
		open wire.Type
	}{{1, wire.PUBLISH}, {2, wire.PUBLISH}, {2, wire.PUBREL}} {
		It("4.4 Retransmission: the server does not retransmit an unacknowledged "+c.open.String()+" at QoS "+scenario.Digit(c.qos)+" while the connection lasts", v5.ID("4.4", "no-retransmission-while-connected", scenario.PacketName(c.open), qosLevel(c.qos)), needsAtQoS(c.qos), Timing, v5.Statement("v5/MQTT-4.4.0-1"), func() {
			topic := b.Topic()
			sub := b.Connect("sub").Subscribe(topic, c.qos)
			b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: c.qos, Payload: "left open"})
			id := sub.Unacknowledged().ID
			if c.open == wire.PUBREL {
				sub.Send(wire.Ack{Type: wire.PUBREC, ID: id})
				sub.Awaits(wire.PUBREL)
			}

			a := sub.WithinWhere(b.Seconds(2.5), scenario.HasID(id), c.open)
			if repeated := sub.Repetition(0); repeated.Came && c.open == wire.PUBLISH {
				a = repeated
			}
			if a.Closed {
				probe.Inconclusive("the broker ended the connection of a client that does not acknowledge")
			}
			Expect(a).NotTo(probe.BeA(c.open), "the server does not retransmit %s while the connection lasts", c.open)
		})
	}
}

func retransmissions(b *probe.Broker, v version) {
	for _, qos := range []byte{1, 2} {
		It("a retransmitted PUBLISH keeps its Packet Identifier at QoS "+scenario.Digit(qos)+", also when the Session is resumed twice", v.ID("4.4", "original-identifier", qosLevel(qos)), needsAtQoS(qos), Needs(probe.Sessions), v.Statement("v311/MQTT-4.4.0-1", "v5/MQTT-4.4.0-1", "v311/MQTT-3.3.1-1", "v5/MQTT-3.3.1-1"), func() {
			topic := b.Topic()
			sub, resume := scenario.Offline(b, topic, qos)
			pub := b.Connect("pub")
			for _, done := range []string{"first", "second"} { // else the old identifier may be the first of each connection
				pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: done})
				scenario.AwaitNext(sub, done)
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
				a := c.AnswerWhere(scenario.HasPayload("open"), wire.PUBLISH)
				Expect(a).To(probe.BePacket(HaveField("ID", id)), "the server retransmits the message with its original Packet Identifier")
				probe.For(v.key("v311/MQTT-3.3.1-1", "v5/MQTT-3.3.1-1")).Expect(a).To(probe.BePacket(HaveField("Dup", true)), "DUP is 1 on the %s connection", name)
				c.Drop()
			}
		})
	}

	It("a retransmitted retained message keeps its Packet Identifier", v.ID("4.4", "original-identifier-retained"), Needs(probe.Sessions, probe.Retain), v.Statement("v311/MQTT-4.4.0-1", "v5/MQTT-4.4.0-1"), func() {
		topic := b.Topic()
		scenario.StoreRetained(b, topic)
		sub, resume := scenario.Offline(b, topic, 1)
		id := sub.Unacknowledged().ID
		if id == 0 {
			probe.Inconclusive("the retained message arrives at QoS 0")
		}
		sub.Drop()
		// Beside it the server may send another copy.
		Expect(resume("again").AnswerWhere(scenario.HasID(id), wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", topic)), "the server retransmits an unacknowledged retained message with its Packet Identifier")
	})

	It("a retransmitted PUBREL keeps its Packet Identifier", v.ID("4.4", "original-identifier-pubrel"), Needs(probe.QoS2, probe.Sessions), v.Statement("v311/MQTT-4.4.0-1", "v5/MQTT-4.4.0-1"), func() {
		topic := b.Topic()
		sub, resume := scenario.Offline(b, topic, 2)
		b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 2, Payload: "open"})
		id := sub.Unacknowledged().ID
		sub.Send(wire.Ack{Type: wire.PUBREC, ID: id})
		if sub.Awaits(wire.PUBREL).Ack().ID != id {
			probe.Blocked(v.key("v311/MQTT-4.3.3-1", "v5/MQTT-4.3.3-4"), "the first PUBREL has another Packet Identifier than the PUBLISH")
		}
		sub.Drop()
		for _, name := range []string{"second", "third"} {
			c := resume(name)
			Expect(c.Answer(wire.PUBREL)).To(probe.BePacket(HaveField("ID", id)), "the server retransmits PUBREL with its original Packet Identifier")
			c.Drop()
		}
	})

	if !v.is5() {
		It("several retransmitted messages each keep their Packet Identifier", v.ID("4.4", "original-identifier-multiple"), Needs(probe.Sessions), v.Statement("v311/MQTT-2.3.1-4"), func() {
			const n = 3
			topic := b.Topic()
			sub, resume := scenario.Offline(b, topic, 1)
			pub := b.Connect("pub")
			scenario.PublishNumbered(pub, topic, 1, n)
			sub.Unacknowledged()
			sub.Ping()
			sub.Drop()
			ids := map[string]uint16{} // others may be under way
			for _, p := range scenario.Delivered(sub) {
				ids[p.Payload] = p.ID
			}

			again := resume("again")
			for _, p := range scenario.Collect(again, scenario.Distinct(n)) {
				if id, sent := ids[p.Payload]; sent {
					Expect(p).To(HaveField("ID", id), "the server retransmits %q with its original Packet Identifier", p.Payload)
					delete(ids, p.Payload)
				}
			}
			if len(ids) > 0 {
				probe.Inconclusive("the messages in flight are not retransmitted")
			}
		})
	}
}

// lateRelease is about a PUBREL that the server does not, or no longer, wait for: that
// of a client that has lost PUBCOMP. For an identifier that was never used MQTT 3.1.1
// knows no such answer.
func lateRelease(b *probe.Broker, v version) {
	for _, used := range []bool{true, false} {
		if !used && !v.is5() {
			continue
		}
		what := map[bool]string{true: "whose exchange is complete", false: "that was never used"}[used]
		It("on the next connection PUBREL gets PUBCOMP even for a Packet Identifier "+what, v.ID("4.4", "pubrel-after-resume", scenario.Either(used, "completed-identifier", "unused-identifier")), Needs(probe.QoS2, probe.Sessions), v.Statement("v311/MQTT-4.3.3-2", "v5/MQTT-4.3.3-11", "v5/MQTT-3.7.2-1", "v5/4.4-pubrel-for-unknown", "v5/3.6.2.1-pubrel-pubcomp-code-92"), func() {
			id := b.ClientID()
			pub := scenario.Resumable(b, "pub", id)
			if used {
				pub.Publish(wire.Publish{Topic: b.Topic(), QoS: 2, ID: 9, Payload: "once"})
			}
			pub.Drop()

			again := scenario.Resume(b, "again", id)
			again.Send(wire.Ack{Type: wire.PUBREL, ID: 9})

			a := again.Answer(wire.PUBCOMP)
			Expect(a).To(probe.BePacket(HaveField("ID", uint16(9))), "the server answers PUBREL with a PUBCOMP that has the same Packet Identifier")
			if v.is5() {
				probe.For("v5/MQTT-3.7.2-1").Expect(a).To(probe.BePacket(HaveField("Code", BeElementOf(byte(0x00), byte(0x92)))), "PUBCOMP has the Reason Code 0x00 or 0x92")
			}
			Expect(again).To(probe.BeAlive(), "the server does not treat a PUBREL during recovery as an error")
		})
	}
}

// unknownIdentifiers observes what acknowledgements bring whose identifier is not in use.
func unknownIdentifiers(b *probe.Broker, v version) {
	for _, c := range []struct {
		statements []string // that the acknowledgement belongs to
		key        string
		kind       wire.Type
	}{
		{[]string{"v311/MQTT-4.3.2-1", "v5/3.4-ack-unknown-identifier"}, v.prefix + "/3.4-ack-unknown-identifier", wire.PUBACK},
		{[]string{"v311/MQTT-4.3.3-1", "v5/4.4-pubrec-for-unknown"}, v.prefix + "/4.4-pubrec-for-unknown", wire.PUBREC},
		{[]string{"v311/MQTT-4.3.3-1", "v5/MQTT-4.3.3-5"}, v.prefix + "/4.4-pubcomp-for-unknown", wire.PUBCOMP},
	} {
		It(fmt.Sprintf("the server may ignore or reject a %s with an unused Packet Identifier", c.kind), v.ID("4.4", "ack-of-unknown-identifier", scenario.PacketName(c.kind)), v.Observation(c.statements...), func() {
			watch := b.Bystander()
			client := b.Connect("client")
			client.Send(wire.Ack{Type: c.kind, ID: 77})

			value := scenario.Observed{Choice: "ignored", Text: "is ignored"}
			for _, r := range client.BeforePing() {
				switch p := r.Packet.(type) {
				case wire.Ack:
					value = scenario.Observed{Choice: scenario.PacketName(p.Type), Text: fmt.Sprintf("is answered with %s", p.Type)}
					if v.is5() {
						value = scenario.Observed{Choice: scenario.CodesChoice(p.Type, p.Code), Text: fmt.Sprintf("%s 0x%02x", value, p.Code)}
					}
				}
			}
			if client.Gone() {
				value = scenario.Observed{Choice: "closes", Text: "closes the connection"}
			}
			watch.Unharmed()
			probe.ObserveChoice(c.key, value.Choice, "%s for a Packet Identifier that is not in use %s", c.kind, value)
		})
	}
}

func settledByError(b *probe.Broker) {
	for _, c := range []struct {
		qos  byte
		kind wire.Type
	}{{1, wire.PUBACK}, {2, wire.PUBREC}} {
		It("a Reason Code of 0x80 or above ends the delivery at QoS "+scenario.Digit(c.qos), v5.ID("4.4", "error-ack-ends-delivery", qosLevel(c.qos)), needsAtQoS(c.qos), Needs(probe.Sessions), v5.Statement("v5/MQTT-4.4.0-2"), func() {
			topic := b.Topic()
			sub, resume := scenario.Offline(b, topic, c.qos)
			pub := b.Connect("pub")
			for i, code := range []byte{0x80, 0x83, 0x97} {
				pub.Publish(wire.Publish{Topic: topic, QoS: c.qos, Payload: fmt.Sprint(i)})
				sub.Send(wire.Ack{Type: c.kind, ID: sub.Unacknowledged().ID, Code: code})
				sub.Ping()
			}
			pub.Publish(wire.Publish{Topic: topic, QoS: c.qos, Payload: "open"})
			sub.Unacknowledged()
			sub.Drop()

			var got []string
			scenario.Poll(b, func(wait time.Duration) bool {
				again := resume("again")
				list := append([]wire.Publish{again.Unacknowledged()}, scenario.AfterPing(again)...)
				if got = scenario.Payloads(list); slices.Equal(got, []string{"open"}) {
					return true
				}
				for _, p := range list {
					if p.Payload != "open" {
						again.Send(wire.Ack{Type: c.kind, ID: p.ID, Code: 0x80})
					}
				}
				again.Within(wait, wire.PUBLISH) // PINGRESP does not tell that the last of them was dealt with
				again.Drop()
				return false
			})
			if !slices.Contains(got, "open") {
				probe.Inconclusive("unacknowledged messages are not retransmitted either")
			}
			Expect(got).To(HaveExactElements("open"), "the server does not retransmit a message that was acknowledged with an error code")
		})
	}
}

func withoutSession(b *probe.Broker) {
	It("unacknowledged messages are discarded with the Session", v5.ID("4.4", "no-retransmission-after-clean-start"), v5.Statement("v5/MQTT-4.4.0-1", "v5/4.4-no-session-no-resend"), func() {
		topic, id, pub := b.Topic(), b.ClientID(), b.Connect("pub")
		top := scenario.QoSUpTo(pub, 2)
		sub := b.Connect("sub", probe.ID(id), probe.Persistent).Subscribe(topic, top)
		scenario.Barrier(b, pub, wire.Publish{Topic: topic, QoS: 1, Payload: "1"}, wire.Publish{Topic: topic, QoS: 1, Payload: "2"})
		scenario.Barrier(b, pub, wire.Publish{Topic: topic, QoS: top, Payload: "3"}, wire.Publish{Topic: topic, QoS: top, Payload: "4"})
		sub.Unacknowledged()
		sub.Ping()
		sub.Drop()

		clean := b.Connect("clean", probe.ID(id)).Subscribe(topic, top)
		Expect(scenario.Collect(clean, scenario.After(pub, topic, top))).To(BeEmpty(), "the server retransmits nothing after Clean Start 1")
	})
}
