package specs

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// takeOver is about a CONNECT whose Client Identifier is connected already.
func takeOver(b *probe.Broker, v version) {
	It("ends an older connection of the same Client Identifier", v.ID("3.1.4", "takeover-closes-connection"), Patient, v.Statement("v311/MQTT-3.1.4-2", "v5/MQTT-3.1.4-3"), func() {
		id := b.ClientID()
		older := b.Connect("older", probe.ID(id))
		older.Ping()

		newer := b.Connect("newer", probe.ID(id))

		Expect(older).To(probe.BeEnded(3*b.Timeout), "the older connection is ended")
		Expect(newer).To(probe.BeAlive(), "the newer connection works")
	})

	It("resumes or cleans the Session also when it takes over a connection", v.ID("3.1.4", "takeover-resumes-or-discards"), v.Statement("v311/MQTT-3.1.4-3", "v5/MQTT-3.1.4-4"), func() {
		id, topic := b.ClientID(), b.Topic()
		b.Connect("first", probe.ID(id), probe.Persistent).Subscribe(topic, 1)
		resumed := b.Connect("resumed", probe.ID(id), probe.Persistent)
		pub := b.Connect("pub")
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "resumed"})
		Expect(resumed.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "resumed")), "the subscription is kept")

		clean := b.Connect("clean", probe.ID(id))
		end := pub.SentinelAside(clean) // by then all nodes know of the new Session
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "after"})
		Expect(clean.DeliveredBefore(end)).To(BeEmpty(), "the subscription is gone")
	})

	// In MQTT 5.0 it is the order of the steps in 3.1.4 that says so.
	ends := v.key("v311/MQTT-3.1.2-6", "v5/MQTT-4.1.0-2")
	It("starts a new Session where the older connection had one that ends with it", v.ID("3.1.4", "takeover-ends-transient-session"), Patient, v.Statement("v311/MQTT-3.1.2-6", "v5/MQTT-4.1.0-2"), func() {
		id, topic := b.ClientID(), b.Topic()
		older, ack := present(b, "older", probe.ID(id))
		endsUnasked(ack)
		older.Subscribe(topic, 1)

		newer, ack := present(b, "newer", probe.ID(id), probe.Persistent)

		if ended, _ := probe.BeEnded(3 * b.Timeout).Match(older); !ended {
			probe.Inconclusive("the older connection has not ended")
		}
		judge := probe.For(ends)
		if v.is5() {
			judge = probe.Warns(ends)
		}
		judge.Expect(ack.SessionPresent()).To(BeFalse(), "the older Session has ended with its connection")
		nothingLeft(b, judge, newer, topic, "nothing of the older Session is left")
	})
}
