package specs

import (
	"fmt"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// features holds the checks that show that a feature is missing altogether, where no
// check of its section is plain enough. When the profile has the feature as broken, they
// fail its statement and the other checks that use it are blocked.
func features(b *probe.Broker, v version) {
	Describe("Optional features:", func() {
		filterFeatures(b, v)
		retainFeature(b, v)
	})
}

func filterFeatures(b *probe.Broker, v version) {
	// matched has a client subscribe to each form of a filter, and expects a message by one.
	matched := func(forms ...string) {
		GinkgoHelper()
		topic, control := b.Topic(), b.Topic()
		sub, pub := b.Connect("sub"), b.Connect("pub")
		qos := min(1, pub.MaximumQoS())
		sub.Subscribe(control, 0)
		for _, form := range forms {
			sub.Send(scenario.SubscribePacket(sub, fmt.Sprintf(form, topic), qos))
			expectGranted(b, sub, fmt.Sprintf(form, topic))
		}

		for range 3 { // QoS 0 may have been granted
			pub.Publish(wire.Publish{Topic: topic + "/x", QoS: qos, Payload: "matched"})
			pub.Publish(wire.Publish{Topic: control, QoS: qos, Payload: "control"})
		}

		a := sub.AnswerWhere(scenario.HasPayload("matched"), wire.PUBLISH)
		if !a.Came {
			scenario.AwaitPayload(sub, "control")
		}
		Expect(a).To(probe.BeA(wire.PUBLISH), "a filter that is granted matches a message")
	}

	It("wildcard subscriptions work unless the server says they are unavailable", v.ID(v.section("3.8.3", "3.2.2"), "feature-works", "wildcard"),
		v.Statement("v311/MQTT-3.8.3-2", "v5/3.2.2.3.11-wildcard-available-value"), Needs(probe.Wildcards), func() {
			matched("%s/+", "%s/#")
		})
	if !v.is5() {
		return
	}
	It("Shared Subscriptions work unless the server says they are unavailable", v.ID("3.2.2", "feature-works", "shared"),
		v.Statement("v5/3.2.2.3.13-shared-available-value"), Needs(probe.Shared), func() {
			matched("$share/g/%s/x")
		})

	It("Subscription Identifiers work unless the server says they are unavailable", v.ID("3.2.2", "feature-works", "subscription-id"),
		v.Statement("v5/3.2.2.3.12-subscription-id-available-value"), Needs(probe.SubscriptionIDs), func() {
			topic := b.Topic()
			sub := b.Connect("sub").Subscribe(b.Topic(), 0)

			sub.Send(wire.Subscribe{ID: sub.NextID(), Properties: wire.Properties{{ID: wire.SubscriptionIdentifier, Int: 7}}, Subscriptions: []wire.Subscription{{Filter: topic}}})

			expectGranted(b, sub, topic)
		})
}

// expectGranted reads the answer to a SUBSCRIBE that uses a feature. The server may refuse
// a filter in SUBACK, but in MQTT 5.0 not end the connection for it.
func expectGranted(b *probe.Broker, sub *probe.Client, filter string) {
	GinkgoHelper()
	a := sub.Answer(wire.SUBACK)
	if a.Closed && b.V5() {
		Expect(a).To(probe.BeA(wire.SUBACK), "the SUBSCRIBE is answered, since CONNACK does not rule the feature out")
	}
	switch codes := wire.Codes(a.Packet); {
	case len(codes) != 1:
		probe.Inconclusive("the check needs a SUBACK with one code, but %s", a.GomegaString())
	case codes[0] >= 0x80:
		probe.Unsupported("the broker refused the filter %q with SUBACK code 0x%02x", filter, codes[0])
	}
}

func retainFeature(b *probe.Broker, v version) {
	It("a retained message is sent to every new connection that subscribes", v.ID("3.3.1", "retained-for-every-connection"),
		v.Statement("v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9"), Needs(probe.Retain, probe.QoS1), func() {
			topic := b.Topic()
			b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Retain: true, Payload: "retained"})

			// Behind one address there may be several nodes. Connections that are opened back
			// to back reach different ones.
			subscribers := func(name string) (clients []*probe.Client) {
				for i := range 4 {
					clients = append(clients, b.Connect(fmt.Sprintf("%s %d", name, i+1)))
				}
				for _, c := range clients {
					c.Subscribe(topic, 1)
				}
				return clients
			}
			// With RETAIN 0 the message is forwarded, and may be stored only afterwards.
			stored := scenario.Poll(b, func(wait time.Duration) (found bool) {
				for _, c := range subscribers("finder") {
					if !found {
						p, _ := c.WithinWhere(wait/4, scenario.HasPayload("retained"), wire.PUBLISH).Packet.(wire.Publish)
						found = p.Retain
					}
					c.Disconnect()
				}
				return found
			})
			if !stored {
				probe.Inconclusive("the check needs a retained message, but no new subscription gets it")
			}

			for _, c := range subscribers("sub") {
				Expect(c.AnswerWhere(scenario.HasPayload("retained"), wire.PUBLISH)).To(probe.BeA(wire.PUBLISH), "a new subscription gets the retained message that an earlier one got")
			}
		})
	if !v.is5() {
		return
	}
	It("a PUBLISH with RETAIN 1 is accepted unless the server says it is unavailable", v.ID("3.2.2", "feature-works", "retain"),
		v.Statement("v5/3.2.2.3.5-retain-available-default"), Needs(probe.Retain), func() {
			const notSupported = 0x9a
			pub := b.Connect("pub")
			p := wire.Publish{Topic: b.Topic(), QoS: min(1, pub.MaximumQoS()), Payload: "message"}
			pub.Publish(p)
			p.Retain, p.ID = true, pub.NextID()

			pub.Send(p)

			why := "the message is accepted, since CONNACK does not say Retain Available = 0"
			if p.QoS > 0 {
				Expect(pub.Answer(wire.PUBACK)).NotTo(probe.BePacket(HaveField("Code", BeEquivalentTo(notSupported))), why)
			}
			pub.Send(wire.Pingreq{})
			if a := pub.Answer(wire.PINGRESP); a.Closed {
				Expect(a).To(probe.BeA(wire.PINGRESP), why)
			}
		})
}
