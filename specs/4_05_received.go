package specs

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// received holds the specs of section 4.5: a message is added to the Session of every
// client that asked for it.
func received(b *probe.Broker, v version) {
	Describe("4.5 Message receipt", func() {
		everyClient(b, v)
		wildcardReceived(b, v)
		willReceived(b, v)
		wholePayload(b, v)
		howManyWait(b, v)
	})
}

func everyClient(b *probe.Broker, v version) {
	It("adds a message to the Session of every matching client, present or away", v.ID("4.5", "every-matching-session"), v.Statement("v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1", "v5/3.3.4-many-subscribers", "v5/4.8.1-own-copy"), func() {
		topic := b.Topic()
		present := []*probe.Client{b.Connect("one").Subscribe(topic, 1), b.Connect("two").Subscribe(topic, 2)}
		sub1, resume1 := away(b, topic, 1)
		sub1.Disconnect()
		sub2, resume2 := away(b, topic, 2)
		sub2.Drop()

		pub := b.Connect("pub")
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "at 1"})
		pub.Publish(wire.Publish{Topic: topic, QoS: 2, Payload: "at 2"})

		for _, c := range append(present, resume1("three"), resume2("four")) {
			// No order binds messages of different QoS, and one delivery may be open at a time.
			got := readOn(c, nil, func(got []wire.Publish) bool { return len(different(got)) == 2 })
			Expect(different(got)).To(ConsistOf("at 1", "at 2"), "%s gets both messages", c.Name())
		}
	})
}

// wildcardReceived judges what waits because of a wildcard.
func wildcardReceived(b *probe.Broker, v version) {
	It("adds a message to the Session of a client that is away and asked for it by a wildcard", v.ID("4.5", "queued-by-wildcard"), v.Statement("v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"), func() {
		b.Lacking("wildcard")
		for _, wild := range []string{"/+", "/#"} {
			topic := b.Topic()
			sub, resume := away(b, topic+wild, 1)
			sub.Disconnect()
			b.Connect("pub").Publish(wire.Publish{Topic: topic + "/a", QoS: 1, Payload: "waits"})
			Expect(resume("again").Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "waits")), "%s matches", wild)
		}
	})
}

// willReceived judges a will for a client that is not there.
func willReceived(b *probe.Broker, v version) {
	It("brings a message "+pathQueuedWill.name, v.ID("4.5", "will-queued"), Patient, v.Statement("v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"), func() {
		if pathWill.along(b, message(b)).QoS == 0 {
			probe.Inconclusive("a will comes at QoS 0, and need not wait")
		}
		m := message(b)
		sub := pathQueuedWill.carry(journey{from: b, to: b, message: m})
		Expect(sub.AnswerWhere(onTopic(m.Topic), wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", m.Payload)), "a will is a message like any other")
	})
}

// wholePayload is about messages that a server keeps for a time.
func wholePayload(b *probe.Broker, v version) {
	for _, c := range []struct {
		path path
		keys []string
	}{
		{pathRetained, []string{"v311/MQTT-3.3.1-5", "v5/MQTT-3.3.1-5"}},
		{pathQueued, []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"}},
	} {
		It("brings a message with any bytes whole "+c.path.name, v.ID("4.5", "binary-payload-unaltered", c.path.id), v.Statement(c.keys...), func() {
			m := message(b)
			m.Payload = anyBytes
			Expect(c.path.along(b, m).Payload).To(Equal(m.Payload), "the payload is what was published")
		})
	}
}
