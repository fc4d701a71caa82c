package specs

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// cleanStart holds the checks of section 3.1.2.4, Clean Start (Clean Session).
func cleanStart(b *probe.Broker, v version) {
	Describe("3.1.2.4 Session:", Needs(probe.Sessions), func() {
		resuming(b, v)
		cleanSession(b, v)
		newSession(b, v)
	})

	Describe("3.1.4 CONNECT:", func() {
		It("the server resumes a Session that has queued messages of any QoS", v.ID("3.1.2", "session-resumed-with-queue"), Needs(probe.QoS1, probe.Sessions), v.Statement("v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-5"), func() {
			for _, qos := range scenario.QoSFrom(b.Connect("asks"), 0) {
				topic, id := b.Topic(), b.ClientID()
				b.Connect("sub", probe.ID(id), probe.Persistent).Subscribe(topic, qos).Disconnect()
				queued := wire.Publish{Topic: topic, QoS: qos, Payload: "waits"}
				b.Connect("pub").Publish(queued)
				c := b.Open("again")
				c.Send(b.ConnectPacket(probe.ID(id), probe.Persistent))
				Expect(c.Answer(wire.CONNACK)).To(probe.BePacket(HaveField("Code", byte(0))), "the server accepts a client that has queued messages")
				if qos > 0 {
					expectQueuedInResumed(b, v, c, queued)
				}
			}
		})
	})
}

// expectQueuedInResumed asserts that a client gets what was published while it was offline.
// If only a new message comes, the Session is resumed and the fault is one of its queue.
func expectQueuedInResumed(b *probe.Broker, v version, c *probe.Client, queued wire.Publish) {
	GinkgoHelper()
	a := c.Answer(wire.PUBLISH)
	if !a.Came && !a.Closed {
		b.Connect("control").Publish(wire.Publish{Topic: queued.Topic, QoS: queued.QoS, Payload: "control"})
		if c.AnswerWhere(scenario.HasPayload("control"), wire.PUBLISH).Came {
			probe.For(v.key("v311/MQTT-3.1.2-5", "v5/MQTT-4.5.0-1")).Expect(a).To(probe.BeA(wire.PUBLISH), "the server queues a message at QoS %d while the client is offline", queued.QoS)
		}
	}
	Expect(a).To(probe.BePacket(HaveField("Payload", queued.Payload)), "the server resumes the Session and sends the message queued at QoS %d without a new SUBSCRIBE", queued.QoS)
}

func resuming(b *probe.Broker, v version) {
	It("a Session is resumed by its Client Identifier, with its subscriptions and queued messages", v.ID("3.1.2", "session-resumed"), Needs(probe.QoS1),
		v.Statement("v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-5"), func() {
			id, topic := b.ClientID(), b.Topic()
			b.Connect("first", probe.ID(id), probe.Persistent).Subscribe(topic, 1).Disconnect()
			queued := wire.Publish{Topic: topic, QoS: 1, Payload: "kept"}
			b.Connect("pub").Publish(queued)

			again := b.Connect("again", probe.ID(id), probe.Persistent)

			expectQueuedInResumed(b, v, again, queued)
		})

	It("QoS 1 and 2 messages are queued while the client is offline", v.ID("3.1.2", "messages-queued-offline"), Needs(probe.QoS1),
		v.Statement("v311/MQTT-3.1.2-5", "v5/MQTT-4.5.0-1"), func() {
			id, topic := b.ClientID(), b.Topic()
			pub := b.Connect("pub")
			most := scenario.QoSUpTo(pub, 2)
			b.Connect("first", probe.ID(id), probe.Persistent).Subscribe(topic, most).Disconnect()
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "first"})
			pub.Publish(wire.Publish{Topic: topic, QoS: most, Payload: "second"})

			again := scenario.Resume(b, "again", id)

			got := scenario.Collect(again, scenario.Distinct(2))
			Expect(scenario.DistinctPayloads(got)).To(ConsistOf("first", "second"), "the server queues messages at QoS 1 and 2 while the client is offline")
		})

	It("a resumed Session keeps a QoS 0 subscription as well as a QoS 1 subscription", v.ID("3.1.2", "qos0-subscription-resumed"), v.Statement("v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-5"), func() {
		id, topic := b.ClientID(), b.Topic()
		b.Connect("first", probe.ID(id), probe.Persistent).Subscribe(topic+"/0", 0).Subscribe(topic+"/1", 1).Disconnect()
		again, pub := scenario.Resume(b, "again", id), b.Connect("pub")

		pub.Publish(wire.Publish{Topic: topic + "/1", QoS: 1, Payload: "at 1"})
		scenario.AwaitPayload(again, "at 1") // what comes at QoS 0 right behind CONNACK may be dropped
		scenario.PublishThrice(pub, wire.Publish{Topic: topic + "/0", QoS: 0, Payload: "at 0"})

		Expect(again.AnswerWhere(scenario.HasPayload("at 0"), wire.PUBLISH)).To(probe.BeA(wire.PUBLISH), "a subscription at QoS 0 is part of the Session")
	})
}

func cleanSession(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-3.1.2-6", "v5/MQTT-3.1.2-4"}
	It("a clean start discards the stored subscriptions and queued messages", v.ID("3.1.2", "clean-connect-discards-session"), v.Statement(keys...), func() {
		id, topic := b.ClientID(), b.Topic()
		b.Connect("first", probe.ID(id), probe.Persistent).Subscribe(topic, 1).Disconnect()
		keepsOthers := scenario.ControlSession(b)
		pub := b.Connect("pub")
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "old"})

		keepsOthers()
		clean := b.Connect("clean", probe.ID(id))

		scenario.ExpectSessionEmpty(b, Default, clean, topic, "the server discards the queued messages and the subscription of the old Session")
	})

	if !v.is5() {
		for _, how := range []struct {
			id   string
			what string
			end  func(c *probe.Client)
		}{{"disconnect", "", (*probe.Client).Disconnect}, {"tcp-close", ", also without DISCONNECT", func(c *probe.Client) { scenario.MustDrop(b, c) }}} {
			It("a clean Session ends with its connection"+how.what, v.ID("3.1.2", "clean-session-ends-on-close", how.id), Patient, v.Statement(keys...), func() {
				id, topic := b.ClientID(), b.Topic()
				how.end(b.Connect("clean", probe.ID(id)).Subscribe(topic, 1))
				scenario.ControlSession(b)()
				scenario.Settle(b)
				pub := b.Connect("pub")
				pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "between"})

				later := b.Connect("later", probe.ID(id), probe.Persistent)

				scenario.ExpectSessionEmpty(b, Default, later, topic, "the server keeps no subscription of a clean Session")
			})
		}
	}
}

func newSession(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-6"}
	It("the server creates a Session for a Client Identifier that has none", v.ID("3.1.2", "new-session-stored"), v.Statement(keys...), func() {
		id, topic := b.ClientID(), b.Topic()
		b.Connect("twin").Disconnect()
		c := b.Open("first")
		c.Send(b.ConnectPacket(probe.ID(id), probe.Persistent))
		a := c.Answer(wire.CONNACK)
		// Not everybody may have a Session that is stored; the Client Identifier is in order.
		if ack, _ := a.Packet.(wire.Connack); !scenario.IsSuccess(a) && ack.Code != 2 && ack.Code != 0x85 {
			probe.Unsupported("the broker stores no Session for the client: %s", a.GomegaString())
		}
		Expect(a).To(probe.BePacket(HaveField("Code", byte(0))), "the server accepts a client that has no Session yet")
		c.Lasts()
		c.Subscribe(topic, 1).Disconnect()

		again, _ := scenario.ConnectWithConnack(b, "again", probe.ID(id), probe.Persistent)

		b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "later"})
		probe.For(v.key("v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-23")).Expect(again.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "later")), "the new Session is stored")
	})

	It("a Session can be resumed repeatedly", v.ID("3.1.2", "session-resumed-repeatedly"), v.Statement("v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-5"), func() {
		id, topic := b.ClientID(), b.Topic()
		b.Connect("first", probe.ID(id), probe.Persistent).Subscribe(topic, 1).Disconnect()
		pub := b.Connect("pub")
		for _, payload := range []string{"second", "third", "fourth"} {
			again, _ := scenario.ConnectWithConnack(b, payload, probe.ID(id), probe.Persistent)
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: payload})
			// A server may not have dealt with the last PUBACK, and send that message again.
			a := again.AnswerWhere(scenario.HasPayload(payload), wire.PUBLISH)
			Expect(a).To(probe.BeA(wire.PUBLISH), "the %s connection has the subscription of the first", payload)
			again.Acknowledge(a.Publish())
			again.Disconnect()
		}
	})

	It("a Session without subscriptions or messages is still stored", v.ID("3.1.2", "empty-session-present"), v.Statement("v311/3.1.2.4-session-without-content", "v5/MQTT-3.2.2-3"), func() {
		id, full := b.ClientID(), b.ClientID()
		b.Connect("twin", probe.ID(full), probe.Persistent).Subscribe(b.Topic(), 1).Disconnect()
		if _, ack := scenario.ConnectWithConnack(b, "twin", probe.ID(full), probe.Persistent); !ack.SessionPresent() {
			probe.Inconclusive("Session Present is 0 also for a Session that has a subscription")
		}
		b.Connect("first", probe.ID(id), probe.Persistent).Disconnect()

		_, ack := scenario.ConnectWithConnack(b, "again", probe.ID(id), probe.Persistent)

		Expect(ack).To(haveSessionPresent(true), "the server stores a Session that has no subscriptions or messages")
	})
}
