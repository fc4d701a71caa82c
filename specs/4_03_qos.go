package specs

import (
	"fmt"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// qualityOfService holds the checks of section 4.3, QoS: what all levels share, QoS 0 and QoS 1.
func qualityOfService(b *probe.Broker, v version) {
	Describe("4.3 QoS:", func() {
		It("a QoS 0 message is delivered with QoS 0 and DUP 0", v.ID("4.3.1", "qos0-delivery-flags"), v.Statement("v311/MQTT-4.3.1-1", "v5/MQTT-4.3.1-1"), func() {
			topic := b.Topic()
			sub := b.Connect("sub").Subscribe(topic, 0)
			pub := b.Connect("pub")
			for qos := range pub.MaximumQoS() + 1 {
				pub.Publish(wire.Publish{Topic: topic, QoS: qos, Dup: qos == 1, Payload: scenario.Digit(qos)})
				// A message at QoS 1 may come twice to a subscription at QoS 0, and any not at all.
				got := scenario.Needed(sub.AnswerWhere(scenario.HasPayload(scenario.Digit(qos)), wire.PUBLISH), topic)
				if qos > 0 && got.QoS > 0 {
					probe.Blocked(v.key("v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"), "the broker does not downgrade a message to the granted QoS 0")
				}
				Expect(got).To(And(HaveField("QoS", byte(0)), HaveField("Dup", false)), "the server sends a message to a QoS 0 subscription with QoS 0 and DUP 0")
			}
		})

		senderQoS1(b, v)
		receiverQoS1(b, v)

		It("a QoS 0 message that the client received is not sent again after it reconnects", v.ID("4.3.1", "qos0-not-retransmitted"), Needs(probe.Sessions), v.Statement("v311/MQTT-4.3.1-1", "v5/MQTT-4.3.1-1"), func() {
			topic := b.Topic()
			sub, resume := scenario.Offline(b, topic, 0)
			pub := b.Connect("pub")
			for i := range 10 {
				// At QoS 1 it may come twice to a subscription at QoS 0, at any time.
				qos := scenario.Either[byte](i%2 == 1 && pub.MaximumQoS() == 2, 2, 0)
				pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: fmt.Sprint(i)})
				scenario.AwaitPayload(sub, fmt.Sprint(i))
			}
			sub.Drop()
			again := resume("again")
			again.Ping()
			Expect(scenario.Collect(again, scenario.After(pub, topic, 0))).To(BeEmpty(), "the server does not retransmit a message that it sent at QoS 0")
		})
	})

	Describe("4.3 QoS exchanges:", func() {
		if v.is5() {
			acknowledgedWhen(b)
			return
		}
		It("the exchange with one client does not depend on the exchange with another", v.ID("4.3", "receivers-independent"), v.Statement("v311/4.3-independent-receivers"), func() {
			const n = 30
			topic := b.Topic()
			others := []*probe.Client{b.Connect("one").Subscribe(topic, 1), b.Connect("two").Subscribe(topic, 1)}
			pub := b.Connect("pub")
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "twin"})
			for _, c := range others {
				c.Delivery()
			}
			silent := b.Connect("silent").Subscribe(topic, 1)
			for i := range n {
				pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: fmt.Sprint(i)})
				for _, c := range others {
					a := c.Answer(wire.PUBLISH)
					Expect(a).To(probe.BeA(wire.PUBLISH), "%s continues", c.Name())
					c.Acknowledge(a.Publish())
				}
			}
			silent.Unacknowledged()
		})
	})

	qos0NoDuplicates(b, v)
	Describe("4.4 Acknowledgement:", func() { wrongKind(b, v) })
}

func senderQoS1(b *probe.Broker, v version) {
	first := v.key("v311/MQTT-4.3.2-1", "v5/MQTT-4.3.2-2")
	It("a QoS 1 message is retransmitted until PUBACK, and not after it", v.ID("4.3.2", "retransmitted-until-puback"), Needs(probe.Sessions), v.Statement("v311/MQTT-4.3.2-1", "v5/MQTT-4.3.2-3", "v5/MQTT-4.3.2-2"), func() {
		topic := b.Topic()
		sub, resume := scenario.Offline(b, topic, 1)
		b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "open"})
		probe.For(first).Expect(sub.Unacknowledged()).To(scenario.BeFirstAttempt(1), "the first packet has QoS 1, DUP 0 and an identifier")
		sub.Drop()

		again := resume("again")
		a := scenario.AwaitRetransmission(b, again, wire.PUBLISH)
		Expect(a).To(probe.BePacket(HaveField("Payload", "open")), "the server retransmits an unacknowledged message when the Session is resumed")
		again.Acknowledge(a.Publish())
		again.Ping()
		again.Drop()

		var got []wire.Publish
		scenario.Poll(b, func(wait time.Duration) bool {
			last := resume("last")
			if got = scenario.Collect(last, scenario.Aside(b.Connect("end"))); len(got) > 0 {
				last.Within(wait, wire.PUBLISH) // PINGRESP does not tell that PUBACK was dealt with
				last.Drop()
			}
			return len(got) == 0
		})
		Expect(got).To(BeEmpty(), "the server does not retransmit a message after its PUBACK")
	})
}

func receiverQoS1(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-4.3.2-2", "v5/MQTT-4.3.2-5", "v5/MQTT-4.3.2-4", "v5/3.4.2.1-puback-pubrec-code-00"}
	It("after PUBACK the same Packet Identifier starts a new QoS 1 message, whatever its DUP flag", v.ID("4.3.2", "identifier-free-after-puback"), v.Statement(keys...), func() {
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic, 1)
		pub := b.Connect("pub")
		for i, dup := range []bool{false, false, true} {
			payload := "message " + scenario.Digit(byte(i))
			pub.Send(wire.Publish{Topic: topic, QoS: 1, ID: 7, Dup: dup, Payload: payload})
			acked := probe.For(v.key("v311/MQTT-4.3.2-2", "v5/MQTT-4.3.2-4"))
			acked.Expect(pub.Answer(wire.PUBACK)).To(probe.BePacket(HaveField("ID", uint16(7))), "the server acknowledges the message")
			a := sub.Answer(wire.PUBLISH)
			Expect(a).To(probe.BePacket(HaveField("Payload", payload)), "the server forwards the PUBLISH as a new message")
			sub.Acknowledge(a.Publish())
		}
	})
}

// acknowledgedWhen observes whether PUBACK waits for the message to be passed on.
func acknowledgedWhen(b *probe.Broker) {
	key := "v5/4.3.2-ownership"
	It("the server may acknowledge a QoS 1 message before or after it forwards it", v5.ID("4.3.2", "puback-moment"), v5.Observation(key), func() {
		topic := b.Topic()
		c := b.Connect("client").Subscribe(topic, 0)
		c.Send(wire.Publish{Topic: topic, QoS: 1, ID: 9, Payload: "own"})

		a := c.Answer(wire.PUBLISH, wire.PUBACK)
		if !a.Came || !c.Answer(wire.PUBLISH, wire.PUBACK).Came {
			probe.Inconclusive("the message is not acknowledged or not forwarded")
		}
		order := scenario.Either(a.Type == wire.PUBACK,
			scenario.Observed{Choice: "acknowledged-first", Text: "acknowledged before it is forwarded"},
			scenario.Observed{Choice: "forwarded-first", Text: "forwarded before it is acknowledged"})
		probe.ObserveChoice(key, order.Choice, "a message at QoS 1 is %s", order)
	})
}

func qos0NoDuplicates(b *probe.Broker, v version) {
	zero := []string{"v311/MQTT-4.3.1-1", "v5/MQTT-4.3.1-1"}
	Describe("4.3 QoS:", func() {
		It("none of a thousand QoS 0 messages is delivered twice, whatever the granted QoS", v.ID("4.3.1", "qos0-no-duplicates"), v.Statement(zero...), func() {
			topic := b.Topic()
			end := b.Connect("end")
			var subs []*probe.Client
			for granted := range end.MaximumQoS() + 1 {
				subs = append(subs, b.Connect("granted "+scenario.Digit(granted)).Subscribe(topic, granted))
			}
			scenario.PublishStream(b, topic, 1000)
			for _, sub := range subs {
				got := scenario.Collect(sub, scenario.Aside(end), scenario.AtLeast(1))
				if len(got) == 0 {
					probe.Inconclusive("%s: no message arrived", sub.Name())
				}
				probe.Warns(v.key(zero...)).Expect(scenario.Distribution{got}.Duplicates()).To(BeEmpty(), "%s: each message is delivered at most once", sub.Name())
			}
		})

		It("a QoS 0 message that the client received is not sent again after the connection breaks mid-stream", v.ID("4.3.1", "qos0-not-retransmitted-after-reset"), Needs(probe.Sessions), v.Statement(zero...), func() {
			topic := b.Topic()
			sub, resume := scenario.Offline(b, topic, 0)
			pub := b.Connect("pub")
			for i := range 100 {
				pub.Send(wire.Publish{Topic: topic, Payload: fmt.Sprint(i)})
				if i == 50 {
					sub.WithinWhere(scenario.ShortWait(b), scenario.HasPayload("50"), wire.PUBLISH) // it may be lost
					sub.Reset()
				}
			}
			read := scenario.Payloads(scenario.Delivered(sub))
			if len(read) == 0 {
				probe.Inconclusive("no message arrived before the connection broke")
			}
			again := resume("again")
			again.Ping()
			probe.Warns(v.key(zero...)).Expect(scenario.Payloads(scenario.Collect(again, scenario.Aside(pub)))).NotTo(ContainElement(BeElementOf(read)), "each message is delivered at most once")
		})
	})
}

// wrongKind is about acknowledgements of the other QoS than that of the
// delivery. A broker that closes, or ignores them, is right.
func wrongKind(b *probe.Broker, v version) {
	for _, c := range []struct {
		qos  byte
		kind wire.Type
	}{{1, wire.PUBREC}, {1, wire.PUBCOMP}, {2, wire.PUBACK}, {2, wire.PUBCOMP}} {
		key := v.key(scenario.Either(c.qos == 1, "v311/MQTT-4.3.2-1", "v311/MQTT-4.3.3-1"), "v5/4.3-wrong-ack-type")
		It(fmt.Sprintf("%s does not acknowledge a message at QoS %d", c.kind, c.qos), v.ID("4.3", "wrong-ack-type", scenario.PacketName(c.kind), qosLevel(c.qos)), needsAtQoS(c.qos), Needs(probe.Sessions), v.Statement(key), func() {
			topic, watch := b.Topic(), b.Bystander()
			sub, resume := scenario.Offline(b, topic, c.qos)
			b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: c.qos, Payload: "open"})

			sub.Send(wire.Ack{Type: c.kind, ID: sub.Unacknowledged().ID})
			sub.BeforePing() // or the close
			closed := sub.Gone()
			sub.Drop()

			a := resume("again").Answer(wire.PUBLISH)
			if !a.Came {
				requireSecondRetransmission(b, c.qos)
			}
			// A server of MQTT 3.1.1 that sees a protocol violation has to close [v311/MQTT-4.8.0-1]. One that
			// sees none has no reason to give up a message that is still unacknowledged.
			judge := probe.Warns(key)
			if !v.is5() && !closed {
				judge = probe.For(key)
			}
			judge.Expect(a).To(probe.BeA(wire.PUBLISH), "the server retransmits a message that was answered with the wrong type of acknowledgement")
			watch.Unharmed()
		})
	}
}
