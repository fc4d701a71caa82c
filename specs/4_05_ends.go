package specs

import (
	"fmt"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// atTheEnd holds specs on what the end of a connection may not take along: messages
// that are acknowledged, and the will.
func atTheEnd(b *probe.Broker, v version) {
	Describe("4.5 Message receipt", func() {
		It("holds for all that is acknowledged, also where a DISCONNECT comes right behind", v.ID("4.5", "delivered-despite-disconnect"), v.Statement("v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"), func() {
			topic := b.Topic()
			sub, pub := b.Connect("sub").Subscribe(topic, 1), b.Connect("pub")
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "valid twin"})
			takes(sub, "valid twin")
			burst := []wire.Packet{}
			for i := range min(5, pub.Limit(wire.ReceiveMaximum, 5)) {
				burst = append(burst, wire.Publish{Topic: topic, QoS: 1, ID: uint16(101 + i), Payload: fmt.Sprint(101 + i)})
			}

			pub.Send(append(burst, wire.Disconnect{})...)

			acknowledged := settledAtEnd(b, pub)
			if len(acknowledged) == 0 {
				probe.Unsupported("the broker acknowledges nothing that a DISCONNECT follows")
			}
			got := readOn(sub, sub.DeliveredBefore(b.Connect("end").Sentinel(topic, 1)), func(got []wire.Publish) bool {
				come := different(got)
				return !slices.ContainsFunc(acknowledged, func(payload string) bool { return !slices.Contains(come, payload) })
			})
			Expect(different(got)).To(ContainElements(acknowledged), "what is acknowledged is passed on")
		})
	})
	if v.is5() {
		Describe("3.1.2.5 Will", func() { willAtSessionErrors(b, v) })
	}
}

// settledAtEnd returns the Packet Identifiers that a client got a PUBACK of success
// for, from 101 on, up to the end of its connection.
func settledAtEnd(b *probe.Broker, c *probe.Client) (list []string) {
	GinkgoHelper()
	_, _ = probe.BeEnded(b.Timeout / 4).Match(c) // the server may leave it to the client
	for _, r := range c.History() {
		if ack, ok := r.Packet.(wire.Ack); ok && ack.Type == wire.PUBACK && ack.Code < 0x80 && ack.ID > 100 {
			list = append(list, fmt.Sprint(ack.ID))
		}
	}
	return list
}

func willAtSessionErrors(b *probe.Broker, v version) {
	const key = "v5/3.1.2.5-will-on-server-close"
	It("is published when the server closes because of a Topic Alias of 0", v.ID("3.1.2", "will-on-protocol-error", "topic-alias-zero"), v.Statement(key), func() {
		sub, c := testator(b, "will of the one that erred")
		c.SendBytes(wire.Bytes(b.Version, wire.Publish{Topic: b.Topic(), QoS: 1, ID: 9, Properties: wire.Properties{{ID: wire.TopicAlias, Int: 0}}}))
		published(b, v, sub, c, "will of the one that erred")
	})

	It("is published when the server closes because more publications are open than it takes", v.ID("3.1.2", "will-on-protocol-error", "receive-maximum-exceeded"), v.Statement(key), func() {
		r := smallWindow(b)
		sub, c := testator(r.Broker, "will of the one that erred")
		r.use(c, 1)
		c.SendBytes(wire.Bytes(b.Version, wire.Publish{Topic: r.topic, QoS: 2, ID: r.most + 1, Payload: "beyond"}))
		if ended, _ := probe.BeClosed().Match(c); !ended {
			probe.Unsupported("the server takes more open publications than it announces")
		}
		published(r.Broker, v, sub, c, "will of the one that erred")
	})
}
