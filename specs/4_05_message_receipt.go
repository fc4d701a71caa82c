package specs

import (
	"fmt"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// messageReceipt holds the checks of section 4.5, Message receipt.
func messageReceipt(b *probe.Broker, v version) {
	Describe("3.3 PUBLISH:", func() {
		if v.is5() {
			return
		}
		unsolicitedMessages(b, v)
	})

	Describe("4.5 Message receipt:", func() {
		It("every acknowledged message is forwarded, even if DISCONNECT follows at once", v.ID("4.5", "delivered-despite-disconnect"), Needs(probe.QoS1), v.Statement("v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"), func() {
			topic := b.Topic()
			sub, pub := b.Connect("sub").Subscribe(topic, 1), b.Connect("pub")
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: scenario.Control})
			scenario.AwaitNext(sub, scenario.Control)
			burst := []wire.Packet{}
			for i := range min(5, pub.Limit(wire.ReceiveMaximum, 5)) {
				burst = append(burst, wire.Publish{Topic: topic, QoS: 1, ID: uint16(101 + i), Payload: fmt.Sprint(101 + i)})
			}

			pub.Send(append(burst, wire.Disconnect{})...)

			_, _ = probe.BeEnded(scenario.ShortWait(b)).Match(pub) // the server may leave the close to the client
			var acknowledged []string
			for _, r := range pub.History() {
				if ack, ok := r.Packet.(wire.Ack); ok && ack.Type == wire.PUBACK && ack.Code < 0x80 && ack.ID > 100 {
					acknowledged = append(acknowledged, fmt.Sprint(ack.ID))
				}
			}
			if len(acknowledged) == 0 {
				probe.Unsupported("the broker acknowledges nothing that a DISCONNECT follows")
			}
			got := scenario.Collect(sub, scenario.After(b.Connect("end"), topic, 1), scenario.Including(acknowledged))
			Expect(scenario.DistinctPayloads(got)).To(ContainElements(acknowledged), "the server forwards every message that it acknowledged")
		})

		everyClient(b, v)
		wildcardReceived(b, v)
		willReceived(b, v)
		wholePayload(b, v)
		offlineQueueLimit(b, v)
	})

	Describe("4.3 QoS:", func() { interrupted(b, v) })
	if !v.is5() {
		return
	}
	Describe("4.3.3 Message Expiry Interval:", func() {
		It("expired messages do not block later ones when the client reconnects", v.ID("4.5", "expired-does-not-block-queue"), Needs(probe.Sessions), Timing, Patient, v.Statement("v5/MQTT-4.5.0-1", "v5/4.9-quota-reset", "v5/4.9-quota-puback-error"), func() {
			id, topic, pub := b.ClientID(), b.Topic(), b.Connect("pub")
			sub := b.Connect("sub", probe.ID(id), probe.Persistent, scenario.WithReceiveMaximum(1)).Subscribe(topic, 1)
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "brief", Properties: wire.Properties{scenario.MessageExpiry(1)}})
			sub.Unacknowledged()
			sub.Drop()
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "after it"})
			scenario.Sleep(b, scenario.ExpiredSeconds)

			again := scenario.Resume(b, "again", id, scenario.WithReceiveMaximum(1))

			behind := func(got []wire.Publish) bool { return slices.Contains(scenario.Payloads(got), "after it") }
			got := scenario.Collect(again, scenario.Until(behind)) // "brief" had begun, and may be sent again
			if !behind(got) {                                      // the statement has it stored, and names no time
				pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "after them"})
				got = scenario.Collect(again, scenario.Continuing(got), scenario.Until(behind))
			}
			key := "v5/MQTT-4.5.0-1"
			if !behind(got) {
				again.Drop()
				if behind(scenario.Collect(scenario.Resume(b, "with more quota", id), scenario.Until(behind))) { // it was stored, and lacked quota
					key = scenario.Either(len(got) > 0, "v5/4.9-quota-puback-error", "v5/4.9-quota-reset")
				}
			}
			probe.For(key).Expect(scenario.Payloads(got)).To(ContainElement("after it"), "a message that has not expired is delivered")
		})
	})
}

func unsolicitedMessages(b *probe.Broker, v version) {
	It("the server may send messages that the client has not subscribed to", v.ID("4.5", "unsolicited-messages"), v.Observation("v311/4.5-server-made-subscription"), func() {
		c, pub := b.Connect("client"), b.Connect("pub")
		pub.Publish(wire.Publish{Topic: b.Topic(), QoS: 1, Payload: "for others"})
		names := []string{}
		for _, r := range append(c.BeforePing(), c.Unasked()...) {
			if p, ok := r.Packet.(wire.Publish); ok {
				names = append(names, p.Topic)
			}
		}
		if len(names) > 0 {
			probe.ObserveChoice("v311/4.5-server-made-subscription", "some", "a client without subscriptions gets messages on %s", strings.Join(names, ", "))
			return
		}
		probe.ObserveChoice("v311/4.5-server-made-subscription", "none", "a client without subscriptions gets nothing")
	})
}

func everyClient(b *probe.Broker, v version) {
	It("a message is added to the Session of every matching client, online or offline", v.ID("4.5", "every-matching-session"), Needs(probe.QoS1, probe.Sessions), v.Statement("v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1", "v5/3.3.4-many-subscribers", "v5/4.8.1-own-copy"), func() {
		topic := b.Topic()
		pub := b.Connect("pub")
		top := scenario.QoSUpTo(pub, 2)
		present := []*probe.Client{b.Connect("one").Subscribe(topic, 1), b.Connect("two").Subscribe(topic, top)}
		sub1, resume1 := scenario.Offline(b, topic, 1)
		sub1.Disconnect()
		sub2, resume2 := scenario.Offline(b, topic, top)
		sub2.Drop()
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "first"})
		pub.Publish(wire.Publish{Topic: topic, QoS: top, Payload: "second"})
		for _, c := range append(present, resume1("three"), resume2("four")) {
			// No order binds messages of different QoS, and one delivery may be open at a time.
			got := scenario.Collect(c, scenario.Distinct(2))
			Expect(scenario.DistinctPayloads(got)).To(ConsistOf("first", "second"), "%s gets both messages", c.Name())
		}
	})

	It("a message is delivered to a matching subscription of its publisher", v.ID("4.5", "own-message"), v.Statement("v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"), func() {
		topic := b.Topic()
		c := b.Connect("client").Subscribe(topic, 1)

		c.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "own"})

		Expect(c.Arrival()).To(probe.BePacket(HaveField("Payload", "own")), "the client gets its own message")
	})

	It("each subscription of a client gets its messages", v.ID("4.5", "several-subscriptions"), v.Statement("v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"), func() {
		first, second := b.Topic(), b.Topic()
		sub, pub := b.Connect("sub").Subscribe(first, 1).Subscribe(second, 1), b.Connect("pub")

		pub.Publish(wire.Publish{Topic: first, QoS: 1, Payload: "first"})
		pub.Publish(wire.Publish{Topic: second, QoS: 1, Payload: "second"})

		got := scenario.Collect(sub, scenario.Distinct(2))
		Expect(scenario.DistinctPayloads(got)).To(ConsistOf("first", "second"), "the client gets the messages of both subscriptions")
	})

	It("a message with RETAIN 1 is forwarded to an existing subscription", v.ID("4.5", "retain-forwarded"), Needs(probe.Retain), v.Statement("v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"), func() {
		topic := b.Topic()
		sub, pub := b.Connect("sub").Subscribe(topic, 1), b.Connect("pub")
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "plain"})
		scenario.AwaitNext(sub, "plain")

		pub.Publish(scenario.Retained(topic, 1, "retained"))

		Expect(sub.AnswerWhere(scenario.HasPayload("retained"), wire.PUBLISH)).To(probe.BeA(wire.PUBLISH), "the subscription gets the message")
	})
}

// wildcardReceived judges what waits because of a wildcard.
func wildcardReceived(b *probe.Broker, v version) {
	It("a message is queued for an offline client with a matching wildcard subscription", v.ID("4.5", "queued-by-wildcard"), Needs(probe.QoS1, probe.Sessions, probe.Wildcards), v.Statement("v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"), func() {
		for _, wild := range []string{"/+", "/#"} {
			topic := b.Topic()
			sub, resume := scenario.Offline(b, topic+wild, 1)
			sub.Disconnect()
			b.Connect("pub").Publish(wire.Publish{Topic: topic + "/a", QoS: 1, Payload: "waits"})
			Expect(resume("again").Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "waits")), "the server queues a message that matches %s for an offline client", wild)
		}
	})
}

// willReceived judges a will for a client that is not there.
func willReceived(b *probe.Broker, v version) {
	It("the server delivers a message "+scenario.PathQueuedWill.Name, v.ID("4.5", "will-queued"), Needs(probe.QoS1, probe.Sessions, probe.Wills), Patient, v.Statement("v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"), func() {
		if scenario.PathWill.Delivery(b, scenario.Message(b)).QoS == 0 {
			probe.Inconclusive("the will arrives at QoS 0, so it need not be queued")
		}
		m := scenario.Message(b)
		sub := scenario.PathQueuedWill.Deliver(scenario.Transfer{From: b, To: b, Message: m})
		Expect(sub.AnswerWhere(scenario.OnTopic(m.Topic), wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", m.Payload)), "the server queues a will like any other message")
	})
}

// wholePayload is about messages that a server keeps for a time.
func wholePayload(b *probe.Broker, v version) {
	for _, c := range []struct {
		path scenario.Path
		keys []string
	}{
		{scenario.PathRetained, []string{"v311/MQTT-3.3.1-5", "v5/MQTT-3.3.1-5"}},
		{scenario.PathQueued, []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"}},
	} {
		It("a binary payload is delivered unchanged in a message "+c.path.Name, v.ID("4.5", "binary-payload-unaltered", c.path.ID), v.Statement(c.keys...), func() {
			m := scenario.Message(b)
			m.Payload = scenario.BinaryPayload
			Expect(c.path.Delivery(b, m).Payload).To(Equal(m.Payload), "the server forwards the payload unaltered")
		})
	}
}

// offlineQueueLimit observes how much a server keeps for a client that is away.
func offlineQueueLimit(b *probe.Broker, v version) {
	It("the server may limit the queue of an offline client", v.ID("4.5", "offline-queue-limit"), Needs(probe.QoS1, probe.Sessions), Disruptive, Patient, v.Observation("v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"), func() {
		const published = 1200 // more than many servers let wait
		which := scenario.DescribeNumbers(scenario.QueuedNumbers(b, published), published)
		probe.ObserveChoice(v.prefix+"/4.5-waiting", which.Choice, "%s at QoS 1 are queued for an offline client", which)
	})
}

// interrupted is about a PUBLISH of which the server got but a part: the client
// sends it again, with DUP 1.
func interrupted(b *probe.Broker, v version) {
	for _, qos := range []byte{1, 2} {
		It("the server accepts a PUBLISH with DUP 1 whose first transmission was incomplete at QoS "+scenario.Digit(qos), v.ID("4.5", "interrupted-publish-retransmitted", qosLevel(qos)), needsAtQoS(qos), Needs(probe.Sessions), v.Statement("v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"), func() {
			id, topic := b.ClientID(), b.Topic()
			sub := b.Connect("sub").Subscribe(topic, qos)
			pub := scenario.Resumable(b, "first", id)
			open := wire.Publish{Topic: topic, QoS: qos, ID: 7, Payload: "cut off at first"}
			whole := wire.Bytes(b.Version, open)
			pub.SendBytes(whole[:len(whole)-1])
			pub.Drop()

			open.Dup = true
			scenario.Resume(b, "again", id).Publish(open)

			Expect(scenario.DistinctPayloads(scenario.Collect(sub, scenario.Aside(b.Connect("pub")), scenario.Distinct(1)))).To(HaveExactElements(open.Payload), "the server forwards the message")
		})
	}
}
