package specs

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// disconnect holds the specs of section 3.14.
func disconnect(b *probe.Broker, v version) {
	Describe("3.14 DISCONNECT", func() {
		keys := []string{"v311/MQTT-3.14.1-1", "v5/MQTT-3.14.1-1"}
		It("with flag bits is no DISCONNECT: the will is published, or the server says what is wrong", v.ID("3.14.1", "reserved-flags"), v.Statement(keys...), func() {
			willsShow(b, v)
			probe.Reaction(v.key(keys...)).Expect(byWill(b, flipped)).To(BeEmpty(), "a malformed packet lets the will be published; these were taken for DISCONNECT")
		})

		// Nothing says how long a server may leave the close to the client.
		wait := b.Seconds(late) + b.Timeout
		It("ends the connection from the server's side, if the client does not end it", v.ID("3.14.4", "close-after-client-disconnect"), Patient, v.Statement("v311/3.14.4-server-closes", "v5/3.14.4-receiver-closes"), func() {
			c := b.Connect("client")
			c.Send(wire.Disconnect{})
			probe.Warns(v.key("v311/3.14.4-server-closes", "v5/3.14.4-receiver-closes")).Expect(c).To(probe.BeEnded(wait), "the server closes if the client has not")
		})

		if !v.is5() {
			It("with a body ends the connection", v.ID("3.14", "disconnect-with-body-closes"), Patient, v.Statement("v311/3.14-disconnect-length"), func() {
				_, c := testator(b, "will of the clumsy")
				twin := b.Connect("valid twin")

				c.SendBytes([]byte{0xe0, 1, 0})
				twin.Send(wire.Disconnect{})

				if closed, _ := probe.BeEnded(wait).Match(c); !closed && !twin.Gone() {
					probe.Unsupported("the broker leaves it to the client to end the connection, also behind a valid DISCONNECT")
				}
				probe.Reaction("v311/3.14-disconnect-length").Expect(c).To(probe.BeEnded(wait), "a DISCONNECT of Remaining Length 1 is malformed, or still a DISCONNECT")
			})
		}

		It("ends what is sent behind it", v.ID("3.14.4", "nothing-processed-after-disconnect"), v.Statement("v311/3.14.4-nothing-after", "v5/3.14.4-nothing-processed-after"), func() {
			topic := b.Topic()
			sub := b.Connect("sub").Subscribe(topic, 1)
			c := b.Connect("client")
			c.Send(wire.Disconnect{}, wire.Publish{Topic: topic, QoS: 1, ID: 1, Payload: "behind DISCONNECT"})
			c.Within(b.Timeout, wire.PUBACK)

			got := sub.DeliveredBefore(b.Connect("pub").Sentinel(topic, 1))
			probe.Reaction(v.key("v311/3.14.4-nothing-after", "v5/3.14.4-nothing-processed-after")).Expect(got).To(BeEmpty(), "nothing sent after DISCONNECT is carried out")
		})
	})
}

// willsShow ends the spec where a will cannot show how a DISCONNECT was understood.
func willsShow(b *probe.Broker, v version) {
	GinkgoHelper()
	watcher, breaker := testator(b, "broken")
	breaker.SendBytes(wire.Bytes(b.Version, wire.Publish{Topic: b.Topic(), QoS: 3, ID: 1}))
	if !willArrives(b, v, watcher, 0).Came {
		probe.Inconclusive("the will cannot show how a DISCONNECT was understood: none is published after other malformed packets either")
	}
}

// watched returns a client with a will, who watches for it, and its topic.
func watched(b *probe.Broker) (client, sub *probe.Client, topic string) {
	GinkgoHelper()
	topic = b.Topic("will")
	sub = b.Connect("sub").Subscribe(topic, 1)
	client = b.Connect("client", probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte("gone")}))
	return client, sub, topic
}
