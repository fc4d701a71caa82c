package specs

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// unasked is about what is open while the client stays connected: MQTT 5.0 forbids to
// send it again [v5/MQTT-4.4.0-1], MQTT 3.1.1 leaves it to the server.
func unasked(b *probe.Broker, v version) {
	if v.is5() {
		notAgain(b)
		return
	}
	key := "v311/4.4-only-resend-on-reconnect"
	It("4.4 tells whether what is open is sent again on the same connection", v.ID("4.4", "retransmission-while-connected"), Timing, v.Observation(key), func() {
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic, 1)
		b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "open"})
		first := sub.Unacknowledged()
		a := sub.Repetition(b.Seconds(2.5))
		sub.Acknowledge(first)
		if a.Came {
			probe.ObserveChoice(key, "retransmitted", "what is open is sent again on the same connection within 2.5 seconds")
			return
		}
		probe.ObserveChoice(key, "not-retransmitted", "what is open is not sent again on the same connection within 2.5 seconds")
	})
}

// notAgain gives a server that repeats by the clock the time to do so.
func notAgain(b *probe.Broker) {
	for _, c := range []struct {
		qos  byte
		open wire.Type
	}{{1, wire.PUBLISH}, {2, wire.PUBLISH}, {2, wire.PUBREL}} {
		It("4.4 does not repeat an open "+c.open.String()+" at QoS "+digit(c.qos)+" while the connection lasts", v5.ID("4.4", "no-retransmission-while-connected", packetLevel(c.open), qosLevel(c.qos)), Timing, v5.Statement("v5/MQTT-4.4.0-1"), func() {
			topic := b.Topic()
			sub := b.Connect("sub").Subscribe(topic, c.qos)
			b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: c.qos, Payload: "left open"})
			id := sub.Unacknowledged().ID
			if c.open == wire.PUBREL {
				sub.Send(wire.Ack{Type: wire.PUBREC, ID: id})
				sub.Awaits(wire.PUBREL)
			}

			a := sub.WithinWhere(b.Seconds(2.5), hasID(id), c.open)

			if a.Closed {
				probe.Inconclusive("the broker ended the connection of a client that does not acknowledge")
			}
			Expect(a.Came).To(BeFalse(), "%s comes once, not again: %s", c.open, a.GomegaString())
		})
	}
}

// hasID picks PUBLISH packets and acknowledgements by their Packet Identifier.
func hasID(id uint16) func(wire.Received) bool {
	return func(r wire.Received) bool {
		switch p := r.Packet.(type) {
		case wire.Publish:
			return p.ID == id
		case wire.Ack:
			return p.ID == id
		}
		return false
	}
}
