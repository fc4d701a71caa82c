package specs

import (
	"fmt"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// packetIdentifier holds the checks of section 2.2.1, Packet Identifier.
func packetIdentifier(b *probe.Broker, v version) {
	It("2.2.1 Packet Identifier: PUBACK and PUBREC have the Packet Identifier of the PUBLISH", v.ID(v.section("2.3.1", "2.2.1"), "publish-ack-identifier"),
		v.Statement("v311/MQTT-2.3.1-6", "v5/MQTT-2.2.1-5"), func() {
			pub := b.Connect("pub")
			for _, id := range []uint16{1, 0x1234, 65535} {
				pub.Send(wire.Publish{Topic: b.Topic(), QoS: 1, ID: id, Payload: "one"})
				scenario.ExpectSameIdentifier(pub, wire.PUBACK, id)
				if pub.MaximumQoS() < 2 {
					continue
				}
				pub.Send(wire.Publish{Topic: b.Topic(), QoS: 2, ID: id, Payload: "two"})
				scenario.ExpectSameIdentifier(pub, wire.PUBREC, id)
				pub.Send(wire.Ack{Type: wire.PUBREL, ID: id})
				scenario.ExpectSameIdentifier(pub, wire.PUBCOMP, id)
			}
		})

	It("2.2.1 Packet Identifier: SUBACK and UNSUBACK have the Packet Identifier of the request", v.ID(v.section("2.3.1", "2.2.1"), "suback-unsuback-identifier"),
		v.Statement("v311/MQTT-2.3.1-7", "v5/MQTT-2.2.1-6"), func() {
			c := b.Connect("client")
			for _, id := range []uint16{1, 0x0102, 65535} {
				filter := b.Topic()
				c.Send(wire.Subscribe{ID: id, Subscriptions: []wire.Subscription{{Filter: filter}}})
				scenario.ExpectSameIdentifier(c, wire.SUBACK, id)
				c.Send(wire.Unsubscribe{ID: id, Filters: []string{filter}})
				scenario.ExpectSameIdentifier(c, wire.UNSUBACK, id)
			}
		})

	zeroIdentifiers(b, v)
	ownIdentifiers(b, v)

	Describe("2.2.1 Packet Identifier:", func() {
		unusedIdentifiers(b, v)
		freedIdentifiers(b, v)
		bothDirections(b, v)
		if v.is5() {
			sharedByCommands(b)
		}
	})
}

// zeroIdentifiers are packets whose Packet Identifier is 0. Only the client is
// bound, so a server that takes them is lenient.
func zeroIdentifiers(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-2.3.1-1", "v5/MQTT-2.2.1-3"}
	It("2.2.1 Packet Identifier: the server closes the connection on PUBLISH at QoS 1 with Packet Identifier 0", v.ID(v.section("2.3.1", "2.2.1"), "zero-identifier", "publish"), v.Statement(keys...), func() {
		scenario.ExpectPacketRejected(b, v.key(keys...), "PUBLISH at QoS 1 with Packet Identifier 0 closes the connection", wire.Bytes(b.Version, wire.Publish{Topic: b.Topic(), QoS: 1, Payload: "zero"}))
	})
}

// ownIdentifiers are the identifiers that the server chooses.
func ownIdentifiers(b *probe.Broker, v version) {
	It("2.2.1 Packet Identifier: a QoS 0 PUBLISH from the server has no Packet Identifier", v.ID(v.section("2.3.1", "2.2.1"), "qos0-no-identifier"), v.Statement("v311/MQTT-2.3.1-5", "v5/MQTT-2.2.1-2"), func() {
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic, 0)
		for _, qos := range scenario.QoSFrom(sub, 0) {
			b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: qos, Payload: "payload"})
			p := sub.Unacknowledged()
			if p.QoS != 0 {
				probe.Blocked(v.key("v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"), "a subscription at QoS 0 gets a message at QoS %d", p.QoS)
			}
			Expect(p).To(HaveField("Payload", "payload"), "the payload begins right after the header")
		}
	})
}

// unusedIdentifiers holds the checks on the identifiers of new messages in a resumed Session.
// Section 4.3 repeats the general rule for each QoS.
func unusedIdentifiers(b *probe.Broker, v version) {
	section := v.section("2.3.1", "2.2.1")
	It("the identifier of a message in flight is not reused after the Session is resumed", v.ID(section, "in-flight-identifiers-unique-after-resume"), Needs(probe.Sessions, probe.QoS1), v.Statement("v311/MQTT-2.3.1-4", "v5/MQTT-2.2.1-4"), func() {
		expectUnusedAfterResume(b, 1)
	})

	for _, qos := range []byte{1, 2} {
		key := "MQTT-4.3." + scenario.Digit(1+qos) + "-1"
		It("a new message at QoS "+scenario.Digit(qos)+" gets an unused identifier, also in a resumed Session", v.ID(section, "unused-identifier-after-resume", qosLevel(qos)), Needs(probe.Sessions), needsAtQoS(qos), v.Statement("v311/"+key, "v5/"+key), func() {
			expectUnusedAfterResume(b, qos)
		})
	}
}

// expectUnusedAfterResume leaves messages in flight, resumes the Session, and asserts that
// new messages at a QoS get other Packet Identifiers.
func expectUnusedAfterResume(b *probe.Broker, qos byte) {
	GinkgoHelper()
	topic, open := b.Topic(), scenario.InFlight{}
	pub := b.Connect("pub")
	most := scenario.QoSUpTo(pub, 2)
	sub, resume := scenario.Offline(b, topic, most)
	for i, level := range []byte{most, 1, qos, qos} {
		pub.Publish(wire.Publish{Topic: topic, QoS: level, Payload: "before " + fmt.Sprint(i)})
	}
	first := sub.Unacknowledged()
	open.ExpectUnused(append([]wire.Publish{first}, scenario.AfterPing(sub)...)...)
	if first.QoS == 2 {
		sub.Send(wire.Ack{Type: wire.PUBREC, ID: first.ID}) // in flight until PUBCOMP
		sub.Ping()
	}
	sub.Drop()

	again := resume("again")
	for i := range 4 {
		pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: "after " + fmt.Sprint(i)})
	}
	open.ExpectUnused(scenario.AfterPing(again)...)
}

// freedIdentifiers are those of commands that are finished.
func freedIdentifiers(b *probe.Broker, v version) {
	keys := []string{"v311/4.3.2-identifier-reuse", "v5/2.2.1-identifier-reuse"}
	It("an identifier can be reused once its request is acknowledged", v.ID(v.section("2.3.1", "2.2.1"), "identifier-reuse"), v.Statement(keys...), func() {
		topic, filter := b.Topic(), b.Topic()
		sub := b.Connect("sub")
		sub.Subscribe(topic, scenario.QoSUpTo(sub, 2))
		c := b.Connect("client").Subscribe(filter, 0)
		c.Unsubscribe(filter)
		c.Subscribe(filter, 0)
		scenario.PublishWithIdentifier(c, topic, c.NextID(), sub)
		sub.Ping() // the set-up needs deliveries that can be completed
		for range 3 {
			c.Send(wire.Unsubscribe{ID: 1, Filters: []string{filter}})
			Expect(c.Answer(wire.UNSUBACK)).To(probe.BeA(wire.UNSUBACK), "UNSUBSCRIBE is answered")
			c.Send(wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: filter}}})
			Expect(c.Answer(wire.SUBACK)).To(probe.BePacket(HaveField("Codes", HaveExactElements(byte(0)))), "SUBSCRIBE is granted")
			scenario.ExpectIdentifierUsable(c, topic, 1, sub)
		}
	})
}

// bothDirections is about equal identifiers of the client and the server.
func bothDirections(b *probe.Broker, v version) {
	keys := []string{"v311/2.3.1-directions-independent", "v5/2.2.1-identifier-directions-independent"}
	for _, qos := range []byte{1, 2} {
		It("the server's message at QoS "+scenario.Digit(qos)+" and the client's message may use the same identifier at the same time", v.ID(v.section("2.3.1", "2.2.1"), "identifier-per-direction", qosLevel(qos)), Needs(probe.Sessions), needsAtQoS(qos), v.Statement(keys...), func() {
			topic, other := b.Topic(), b.Topic()
			sub, resume := scenario.Offline(b, topic, qos)
			pub := b.Connect("pub").Subscribe(other, scenario.QoSUpTo(sub, 2))
			scenario.PublishWithIdentifier(sub, other, 60_000, pub)
			pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: "open"})
			sub.Unacknowledged()
			sub.Drop()
			sub = resume("sub resumed")
			open := sub.Unacknowledged() // it is sent again
			id := open.ID
			if id == 0 {
				probe.Inconclusive("the server's PUBLISH has no Packet Identifier")
			}

			scenario.ExpectIdentifierUsable(sub, other, id, pub, open)

			sub.Drop()
			a := resume("last").Answer(wire.PUBLISH)
			if !a.Came {
				requireSecondRetransmission(b, qos)
			}
			Expect(a).To(probe.BePacket(HaveField("Payload", "open")), "the server retransmits the message, which is still in flight")
		})
	}
}

// requireSecondRetransmission blocks the check unless a message in flight is retransmitted
// on each of two connections that resume its Session.
func requireSecondRetransmission(b *probe.Broker, qos byte) {
	GinkgoHelper()
	topic := b.Topic("control")
	c, resume := scenario.Offline(b, topic, qos)
	b.Connect("control pub").Publish(wire.Publish{Topic: topic, QoS: qos, Payload: "control"})
	c.Unacknowledged()
	for range 2 {
		c.Drop()
		c = resume("control")
		if !c.Answer(wire.PUBLISH).Came {
			probe.Blocked(b.Key("MQTT-4.4.0-1"), "the broker does not retransmit an unacknowledged message each time that its Session is resumed")
		}
	}
}

// sharedByCommands is about a client that uses an identifier for two commands
// at once.
func sharedByCommands(b *probe.Broker) {
	key := "v5/2.2.1-identifier-set-shared"
	It("a SUBSCRIBE that reuses the identifier of a QoS 2 message in flight does not affect that message", v5.ID("2.2.1", "subscribe-with-identifier-in-use"), Needs(probe.QoS2), v5.Statement(key), func() {
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic, 2)
		pub := b.Connect("pub")
		pub.Publish(wire.Publish{Topic: topic, QoS: 2, ID: 2, Payload: scenario.Control})
		sub.Delivery()
		pub.Send(wire.Publish{Topic: topic, QoS: 2, ID: 1, Payload: "once"})
		pub.Awaits(wire.PUBREC)

		pub.Send(wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: b.Topic()}}})

		if pub.Answer(wire.SUBACK).Closed {
			return
		}
		pub.Send(wire.Ack{Type: wire.PUBREL, ID: 1})
		done := pub.Answer(wire.PUBCOMP)
		if done.Closed { // for the SUBSCRIBE, whose answer came first
			return
		}
		probe.Warns(key).Expect(done).To(probe.BePacket(HaveField("Code", byte(0))), "the QoS 2 exchange completes")
		probe.Warns(key).Expect(scenario.Collect(sub, scenario.After(pub, topic, 2), scenario.AtLeast(1))).To(HaveExactElements(HaveField("Payload", "once")), "the server forwards the message exactly once")
	})
}
