package specs

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// intervalOfEach holds the specs of section 3.1.2.11.2 on Sessions that had another
// connection before: the interval of each connection is its own.
func intervalOfEach(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("3.1.2.11.2 Session Expiry Interval", func() {
		cleanAndLasting(b, v)
		resumedWithAnother(b, v)
	})
}

func cleanAndLasting(b *probe.Broker, v version) {
	It("above 0 has messages kept also where the Session began with Clean Start 1", v.ID("3.1.2", "queue-kept-with-clean-start"), v.Statement("v5/MQTT-4.5.0-1"), func() {
		id, topic := b.ClientID(), b.Topic()
		lasting(b, id, topic).Disconnect()
		b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "meanwhile"})

		again := resumed(b, "again", id)

		Expect(again.AnswerWhere(hasPayload("meanwhile"), wire.PUBLISH)).To(probe.BeA(wire.PUBLISH), "what came meanwhile is delivered")
	})

	It("above 0 keeps also a Session that takes the place of a stored one", v.ID("3.1.2", "replacement-session-kept"), v.Statement("v5/MQTT-3.1.2-23"), func() {
		id, topic := b.ClientID(), b.Topic()
		lasting(b, id, b.Topic(), resume).Disconnect()
		lasting(b, id, topic).Disconnect()

		kept(b, probe.For("v5/MQTT-3.1.2-23"), id, topic, "the new Session outlives its connection like the old one")
	})
}

func resumedWithAnother(b *probe.Broker, v version) {
	absent := "v5/3.1.2.11.2-session-expiry-absent"
	It("that is absent ends also a Session that had one before", v.ID("3.1.2", "resumed-without-session-expiry"), Patient, v.Statement(absent), func() {
		sessions := briefs(b, func(s brief) {
			lasting(b, s.id, s.topic, resume).Disconnect()
			again, ack := present(b, "resumed", probe.ID(s.id), resume)
			endsUnasked(ack)
			if !ack.SessionPresent() {
				probe.Inconclusive("the set-up needs a Session that is resumed, but Session Present is 0")
			}
			drops(b, again)
		})
		linger(b)

		runsOut(b, absent, sessions) // the interval of an earlier connection does not count
	})

	It("of an earlier connection does not run on in the next", v.ID("3.1.2", "session-expiry-cancelled-by-resume"), Timing, v.Statement("v5/MQTT-4.1.0-1"), func() {
		id, topic := b.ClientID(), b.Topic()
		stored(b, 1, id, topic, resume).Drop()
		again, ack := present(b, "again", probe.ID(id), resume, expiry(long))
		if !ack.SessionPresent() {
			probe.Inconclusive("the Session was over before its client was back")
		}
		pass(b, 2.5)

		b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "still there"})
		Expect(again.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "still there")), "the Session lives as long as its connection")
	})
}
