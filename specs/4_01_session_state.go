package specs

import (
	"cmp"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// sessionState holds the checks of section 4.1, Session State.
func sessionState(b *probe.Broker, v version) {
	Describe("3.1.2.4 Session:", func() {
		It("subscriptions and messages in flight survive several connections", v.ID("4.1", "session-spans-connections"), Needs(probe.Sessions), v.Statement("v311/MQTT-4.1.0-1", "v5/MQTT-3.1.2-23", "v5/MQTT-4.1.0-1", "v311/MQTT-3.3.1-1", "v5/MQTT-3.3.1-1"), func() {
			id, topic := b.ClientID(), b.Topic()
			b.Connect("first", probe.ID(id), probe.Persistent).Subscribe(topic, 1).Drop()
			scenario.Resume(b, "second", id).Drop()
			third := scenario.Resume(b, "third", id)
			b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "open"})
			Expect(third.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "open")), "the server keeps the subscription after the connection has ended")
			third.Drop()

			fourth := scenario.Resume(b, "fourth", id)

			a := scenario.AwaitRetransmission(b, fourth, wire.PUBLISH)
			Expect(a).To(probe.BePacket(HaveField("Payload", "open")), "the server keeps the unacknowledged message after the connection has ended")
			probe.For(v.key("v311/MQTT-3.3.1-1", "v5/MQTT-3.3.1-1")).Expect(a).To(probe.BePacket(HaveField("Dup", true)), "the server sets DUP to 1 on a retransmission")
		})

		It("the Session lasts as long as its connection, even an idle one", v.ID("4.1", "session-kept-while-idle"), Timing, v.Statement("v311/MQTT-4.1.0-2", "v5/MQTT-4.1.0-1"), func() {
			topic := b.Topic()
			c := b.Connect("client").Subscribe(topic, 1)
			for range 4 {
				c.Ping()
				c.Within(b.Seconds(0.5), wire.PUBLISH)
			}
			b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "still there"})

			Expect(c.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "still there")), "the server keeps the subscription of an idle connection")
		})
	})

	Describe("3.1 CONNECT:", func() {
		storedState(b, v)
		stateAfterRestart(b, v)
	})

	Describe("4.1 Session State:", func() {
		incomingState(b, v)
		retainedState(b, v)
		takenOverState(b, v)
	})
}

func storedState(b *probe.Broker, v version) {
	offline := []string{"v311/3.1.2.4-qos0-offline", "v5/4.1-qos0-offline-optional"}
	It("the server may queue QoS 0 messages for an offline client", v.ID(v.section("3.1.2", "4.1"), "qos0-queued-offline"), Needs(probe.Sessions), v.Observation(offline...), func() {
		topic := b.Topic()
		sub, resume := scenario.Offline(b, topic, 1)
		sub.Disconnect()
		pub := b.Connect("pub")
		scenario.Barrier(b, pub, wire.Publish{Topic: topic, Payload: "at QoS 0"})

		again := resume("again")

		kept := scenario.Either(len(scenario.Collect(again, scenario.After(pub, topic, 1))) > 0, scenario.Observed{Choice: "queued", Text: "are queued"}, scenario.Observed{Choice: "discarded", Text: "are dropped"})
		probe.ObserveChoice(v.key(offline...), kept.Choice, "messages at QoS 0 for an offline client %s", kept)
	})
}

// stateAfterRestart observes what a server still has when it has been down.
func stateAfterRestart(b *probe.Broker, v version) {
	for _, kill := range []bool{false, true} {
		how := map[bool]string{false: "stopped", true: "killed"}[kill]
		It("the server may keep its state when it is "+how, v.ID("4.1", "state-after-restart", scenario.Either(kill, "killed", "stopped")), Serial, Patient, v.Observation("v311/MQTT-4.1.0-1", "v5/MQTT-4.1.0-1"), func() {
			b.NeedRestart(kill)
			topic, id, pub := b.Topic(), b.ClientID(), b.Connect("pub")
			levels := scenario.QoSFrom(pub, 1)
			b.Connect("sub", probe.ID(id), probe.Persistent).Subscribe(topic+"/waits", scenario.QoSUpTo(pub, 2)).Disconnect()
			for _, qos := range levels {
				scenario.Barrier(b, pub, wire.Publish{Topic: topic + "/waits", QoS: qos, Payload: "a queued message at QoS " + scenario.Digit(qos)})
			}
			before := []string{}
			if b.Lacks[v.prefix+":retain"] == "" {
				for _, qos := range []byte{0, 1} {
					scenario.BarrierUnderTest(b, pub, scenario.Retained(topic+"/kept/"+scenario.Digit(qos), qos, "a retained message at QoS "+scenario.Digit(qos)))
				}
				before = scenario.DistinctPayloads(scenario.RetainedOn(b, 2, topic+"/kept/0", topic+"/kept/1"))
			}
			scenario.Restarted(b.Restart(kill))

			left := []string{}
			if len(before) > 0 {
				left = scenario.DistinctPayloads(scenario.RetainedOn(b, len(before), topic+"/kept/0", topic+"/kept/1"))
			}
			var kinds []string
			if len(left) > 0 {
				kinds = append(kinds, scenario.Portion(len(left), len(before))+"-retained")
			}
			again, ack := scenario.ConnectWithConnack(b, "again", probe.ID(id), probe.Persistent)
			if ack.SessionPresent() {
				queued := scenario.DistinctPayloads(scenario.Collect(again, scenario.Distinct(len(levels))))
				left = append(append(left, "the Session"), queued...)
				kinds = append(kinds, scenario.Either(len(queued) > 0, scenario.Portion(len(queued), len(levels))+"-queued", "empty-session"))
			}
			probe.ObserveChoice(v.prefix+"/4.1-"+how, cmp.Or(strings.Join(kinds, "-"), "none"), "a server that was %s and started again has %s", how, cmp.Or(strings.Join(left, ", "), "none of its state"))
		})
	}
}

func incomingState(b *probe.Broker, v version) {
	keys := []string{"v311/3.1.2.4-inbound-qos2-in-session", "v5/4.1-qos2-receiver-state"}
	It("the Session includes incomplete QoS 2 exchanges", v.ID(v.section("3.1.2", "4.1"), "inbound-qos2-in-session"), Needs(probe.QoS2, probe.Sessions), v.Statement(keys...), func() {
		id, topic := b.ClientID(), b.Topic()
		sub := b.Connect("sub").Subscribe(topic, 2)
		open := wire.Publish{Topic: topic, QoS: 2, ID: 7, Payload: "once"}
		scenario.DropBeforePubrel(b, id, open)
		again := scenario.Resume(b, "again", id)
		open.Dup = true

		again.Send(open)

		again.Awaits(wire.PUBREC)
		again.Send(wire.Ack{Type: wire.PUBREL, ID: open.ID})
		Expect(again.Answer(wire.PUBCOMP)).To(probe.BeA(wire.PUBCOMP), "the exchange is completed")
		got := scenario.Collect(sub, scenario.Aside(b.Connect("pub")), scenario.AtLeast(1))
		if len(got) > 1 && scenario.ForwardsQoS2Duplicates(b) {
			probe.Blocked(v.key("v311/MQTT-4.3.3-2", "v5/MQTT-4.3.3-10"), "the broker forwards a repeated PUBLISH at QoS 2 also within one connection")
		}
		Expect(got).To(HaveExactElements(HaveField("Payload", "once")), "the server forwards the message exactly once")
	})

	It("a QoS 2 message is forwarded if its PUBREL arrives on the next connection",
		v.ID(v.section("3.1.2", "4.1"), "inbound-qos2-released-after-resume"),
		Needs(probe.QoS2, probe.Sessions), v.Statement(keys...), func() {
			id, topic := b.ClientID(), b.Topic()
			sub := b.Connect("sub").Subscribe(topic, 2)
			scenario.DropBeforePubrel(b, id, wire.Publish{Topic: topic, QoS: 2, ID: 7, Payload: "accepted"})
			again := scenario.Resume(b, "again", id)

			again.Send(wire.Ack{Type: wire.PUBREL, ID: 7})

			again.Awaits(wire.PUBCOMP)
			Expect(sub.Arrival()).To(probe.BeA(wire.PUBLISH), "the server forwards a message that it has accepted with PUBREC")
		})

	It("a clean start discards incomplete QoS 2 exchanges", v.ID(v.section("3.1.2", "4.1"), "inbound-qos2-discarded-with-session"), Needs(probe.QoS2), v.Statement("v311/MQTT-3.1.2-6", "v5/MQTT-3.1.2-4"), func() {
		id, topic := b.ClientID(), b.Topic()
		sub := b.Connect("sub").Subscribe(topic, 2)
		scenario.DropBeforePubrel(b, id, wire.Publish{Topic: b.Topic(), QoS: 2, ID: 7, Payload: "of the old Session"})

		b.Connect("clean", probe.ID(id)).Publish(wire.Publish{Topic: topic, QoS: 2, ID: 7, Payload: "of the new Session"})

		got := scenario.Collect(sub, scenario.Aside(b.Connect("pub")), scenario.AtLeast(1))
		Expect(got).To(HaveExactElements(HaveField("Payload", "of the new Session")), "the identifier is free in the new Session")
	})
}

func retainedState(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-3.1.2-7", "v5/4.1-retained-not-session", "v311/4.1-retained-until-deleted"}
	It("retained messages are not part of the Session", v.ID(v.section("3.1.2", "4.1"), "retained-outlives-session"), Needs(probe.Retain), v.Statement(keys...), func() {
		id, topic := b.ClientID(), b.Topic()
		clean := b.Connect("clean")
		scenario.Barrier(b, clean, scenario.Retained(topic+"/clean", 1, "of clean"))
		stored := b.Connect("stored", probe.ID(id), probe.Persistent)
		scenario.Barrier(b, stored, scenario.Retained(topic+"/stored", 1, "of stored"))
		// One connection looks before and after: another may reach a node that never had them.
		finder := b.Connect("finder")
		retained := func() []string {
			GinkgoHelper()
			finder.Subscribe(topic+"/clean", 1).Subscribe(topic+"/stored", 1)
			return scenario.DistinctPayloads(scenario.Collect(finder, scenario.Distinct(2)))
		}
		if before := retained(); len(before) < 2 {
			probe.Inconclusive("the set-up needs two retained messages, but a new subscription gets %d", len(before))
		}
		finder.Unsubscribe(topic+"/clean", topic+"/stored")
		clean.Disconnect()
		stored.Disconnect()
		b.Connect("over", probe.ID(id)).Disconnect()
		scenario.Settle(b)
		Expect(retained()).To(HaveExactElements("of clean", "of stored"), "the server keeps retained messages when the Session of their publisher ends")
	})
}

func takenOverState(b *probe.Broker, v version) {
	It("closing a connection that was taken over does not affect the Session", v.ID("4.1", "session-survives-takeover"), Timing, v.Statement("v311/MQTT-4.1.0-2", "v5/MQTT-4.1.0-1"), func() {
		id, topic := b.ClientID(), b.Topic()
		older := b.Connect("older", probe.ID(id)).Subscribe(b.Topic(), 1)
		newer := b.Connect("newer", probe.ID(id)).Subscribe(topic, 1)
		scenario.RequireClosed(older)
		scenario.Sleep(b, 2)
		newer.Ping()

		b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "still there"})

		Expect(newer.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "still there")), "the Session of the newer connection still exists")
	})
}
