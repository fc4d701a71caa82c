package specs

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// publishActions holds the checks of sections 3.3.3 and 3.3.4, PUBLISH Payload and Actions.
func publishActions(b *probe.Broker, v version) {
	for _, c := range []struct {
		qos  byte
		kind wire.Type
	}{{1, wire.PUBACK}, {2, wire.PUBREC}} {
		It("3.3.4 PUBLISH actions: the server answers a PUBLISH at QoS "+scenario.Digit(c.qos)+" with "+c.kind.String(), v.ID("3.3.4", "publish-acknowledged", qosLevel(c.qos)), v.Statement("v311/MQTT-3.3.4-1", "v311/MQTT-4.5.0-1", "v5/MQTT-3.3.4-1", "v5/MQTT-4.5.0-1"), func() {
			topic := b.Topic()
			sub := b.Connect("sub").Subscribe(topic, 1) // it is about the publisher
			pub := b.Connect("pub")

			pub.Send(wire.Publish{Topic: topic, QoS: c.qos, ID: 7, Payload: "acknowledged"})

			a := pub.Answer(wire.PUBACK, wire.PUBREC)
			if a.Closed && c.qos == 2 && !v.is5() { // as for what is not allowed [v311/MQTT-3.3.5-2]
				probe.Unsupported("the broker ends the connection of a client that publishes at QoS 2")
			}
			Expect(a).To(probe.BeA(c.kind), "the server answers a PUBLISH at QoS %d with %s", c.qos, c.kind)
			if scenario.Refuses(a) {
				probe.Inconclusive("the broker refused the message: %s", a.GomegaString())
			}
			if c.qos == 2 {
				pub.Send(wire.Ack{Type: wire.PUBREL, ID: 7})
			}
			probe.For(v.key("v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1")).Expect(sub.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "acknowledged")), "the server forwards a message that it has acknowledged")
		})
	}

	It("3.3.4 PUBLISH actions: the server does not answer a PUBLISH at QoS 0", v.ID("3.3.4", "qos0-not-acknowledged"), v.Statement("v311/MQTT-3.3.4-1", "v5/MQTT-3.3.4-1"), func() {
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic, 0)
		pub := b.Connect("pub")

		pub.Send(wire.Publish{Topic: topic, Payload: "unanswered"})

		Expect(pub.BeforePing()).To(BeEmpty(), "the server does not answer a PUBLISH at QoS 0")
		scenario.AwaitPayload(sub, "unanswered") // what is lost on the way needs no answer
	})

	overlapping(b, v)
	deniedPublish(b, v)

	Describe("3.3 PUBLISH:", func() {
		if v.is5() {
			return
		}
		emptyPayloads(b, v)
		howManyCopies(b, v)
	})
}

func overlapping(b *probe.Broker, v version) {
	for _, c := range []struct {
		asked             byte
		away, other, will bool
	}{{asked: 2}, {asked: 1}, {asked: 2, away: true}, {asked: 2, other: true}, {asked: 2, away: true, other: true}, {asked: 2, will: true}} {
		from, name := scenario.Publisher(b, c.other)
		route, options := scenario.PathLive, []probe.Option{}
		if c.away {
			route, name, options = scenario.PathQueued, ", for a client that was offline"+name, append(options, probe.Persistent)
		}
		if c.will {
			route, name = scenario.PathWill, ", for a message "+scenario.PathWill.Name
		}
		It("3.3.5 PUBLISH actions: overlapping subscriptions receive a message at their highest QoS, "+scenario.Digit(c.asked)+name, v.ID(v.section("3.3.5", "3.3.4"), "overlap-highest-qos", qosLevel(c.asked), route.ID, publisherLevel(c.other)), Patient, Needs(probe.Wildcards), needsAtQoS(c.asked), Needs(route.Needs...), v.Statement("v311/MQTT-3.3.5-1", "v5/MQTT-3.3.4-2"), func() {
			topic, id := b.Topic(), b.ClientID()
			sub := b.Connect("sub", append(options, probe.ID(id))...).Subscribe(topic+"/b", 0).Subscribe(topic+"/#", c.asked).Subscribe(topic+"/+", 1)
			highest := max(sub.Granted(topic+"/#"), sub.Granted(topic+"/+"))
			var single *probe.Client // shows that such a subscription gets its messages without an overlap
			if c.away {
				sub.Disconnect()
				single = b.Connect("single", probe.Persistent).Subscribe(topic+"/#", c.asked)
				single.Disconnect()
			}
			pub := scenario.PublishOrWill(from(), wire.Publish{Topic: topic + "/b", QoS: max(c.asked, scenario.HighestQoS(b)), Payload: "overlap"}, c.will)
			if c.away {
				if got := scenario.Resume(b, "single again", single.ID()).Delivery(); got.QoS != highest {
					probe.Inconclusive("the set-up needs a queued message at QoS %d for a single subscription, but got %s", highest, got)
				}
				sub = scenario.Resume(b, "again", id)
			}

			qos := scenario.QoSOfCopies(sub, pub, highest)
			Expect(qos).To(ContainElement(BeNumerically(">=", highest)), "one copy is delivered at the highest QoS")
			if !c.will { // other checks judge how often a will is published
				Expect(len(qos)).To(BeNumerically("<=", 3), "the server sends at most one copy for each subscription: %v", qos)
			}
		})
	}

	for _, highest := range []textCase{{"exact", "/b"}, {"plus", "/+"}} {
		It("3.3.5 PUBLISH actions: of overlapping subscriptions, "+highest.text+" decides the QoS if it has the highest",
			v.ID(v.section("3.3.5", "3.3.4"), "overlap-highest-filter", highest.id), Needs(probe.Wildcards), needsAtQoS(1),
			v.Statement("v311/MQTT-3.3.5-1", "v5/MQTT-3.3.4-2"), func() {
				topic, sub, pub := b.Topic(), b.Connect("sub"), b.Connect("pub")
				for _, filter := range []string{"/+", "/#", "/b"} {
					sub.Subscribe(topic+filter, scenario.Either[byte](filter == highest.text, 1, 0))
				}

				pub.Publish(wire.Publish{Topic: topic + "/b", QoS: 1, Payload: "overlap"})

				qos := scenario.QoSOfCopies(sub, pub, 1)
				Expect(qos).To(ContainElement(BeNumerically(">=", 1)), "one copy is delivered at the highest QoS")
			})
	}
}

func deniedPublish(b *probe.Broker, v version) {
	if v.is5() {
		deniedByCode(b)
		return
	}
	for _, qos := range []byte{1, 2} {
		It("3.3.5 PUBLISH actions: an unauthorized PUBLISH at QoS "+scenario.Digit(qos)+" is acknowledged normally or closes the connection", v.ID(v.section("3.3.5", "3.3.4"), "unauthorized-publish", qosLevel(qos)), v.Statement("v311/MQTT-3.3.5-2"), func() {
			sub, pub, aside := scenario.UnauthorizedPublisher(b)
			pub.Publish(wire.Publish{Topic: b.Topic(), QoS: qos, Payload: "allowed control"})

			a := scenario.PublishDenied(b, pub, qos)

			kind := map[byte]wire.Type{1: wire.PUBACK, 2: wire.PUBREC}[qos]
			if !a.Closed {
				Expect(a).To(probe.BeA(kind), "the server answers with %s or closes the connection", kind)
			}
			Expect(scenario.Collect(sub, scenario.Aside(aside))).NotTo(ContainElement(HaveField("Payload", "denied")), "the server does not forward a PUBLISH that is not authorized")
		})
	}
}

// deniedByCode is about a PUBLISH for which MQTT 5.0 has the Reason Code 0x87. Any
// answer will do; that nobody gets the message is what the code means, and no MUST.
func deniedByCode(b *probe.Broker) {
	for qos, key := range []string{"v5/3.14.2.1-disconnect-code-87", "v5/3.4.2.1-puback-pubrec-code-87", "v5/3.4.2.1-puback-pubrec-code-87"} {
		It("3.3.4 PUBLISH actions: an unauthorized PUBLISH is not forwarded at QoS "+scenario.Digit(byte(qos)), v5.ID("3.3.4", "unauthorized-publish", qosLevel(byte(qos))), v5.Statement(key), func() {
			sub, pub, aside := scenario.UnauthorizedPublisher(b)

			scenario.PublishDenied(b, pub, byte(qos))

			probe.Warns(key).Expect(scenario.Collect(sub, scenario.Aside(aside))).NotTo(ContainElement(HaveField("Payload", "denied")), "the server does not forward a PUBLISH that is not authorized")
		})
	}
	for _, qos := range []byte{1, 2} {
		It("3.3.4 PUBLISH actions: an unauthorized PUBLISH at QoS "+scenario.Digit(qos)+" is answered or closes the connection",
			v5.ID("3.3.4", "unauthorized-publish-answered", qosLevel(qos)), v5.Statement("v5/MQTT-3.3.4-1"), needsAtQoS(qos), func() {
				guarded, _ := scenario.DeniedTopic(b)

				a := scenario.PublishDenied(b, guarded.Connect("pub"), qos)

				if kind := map[byte]wire.Type{1: wire.PUBACK, 2: wire.PUBREC}[qos]; !a.Closed {
					Expect(a).To(probe.BeA(kind), "the server answers with %s or closes the connection", kind)
				}
			})
	}
}

func emptyPayloads(b *probe.Broker, v version) {
	for _, qos := range []byte{0, 1, 2} {
		It("a message with an empty payload is delivered at QoS "+scenario.Digit(qos), v.ID("3.3.3", "empty-payload", qosLevel(qos)), needsAtQoS(qos), v.Statement("v311/3.3.3-empty-payload"), func() {
			topic := b.Topic()
			sub, pub := b.Connect("sub").Subscribe(topic, qos), b.Connect("pub")

			scenario.PublishThrice(pub, wire.Publish{Topic: topic, QoS: qos})

			Expect(scenario.DistinctPayloads(scenario.Collect(sub, scenario.After(pub, topic, qos), scenario.Distinct(1)))).To(HaveExactElements(""), "the server forwards a message with an empty payload")
		})
	}
}

func howManyCopies(b *probe.Broker, v version) {
	It("overlapping subscriptions may receive one copy or several", v.ID("3.3.5", "overlap-copies"), Needs(probe.Wildcards), v.Observation("v311/3.3.5-extra-copies"), func() {
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic+"/#", 1).Subscribe(topic+"/+", 1).Subscribe(topic+"/a", 1)
		pub := b.Connect("pub")
		pub.Publish(wire.Publish{Topic: topic + "/a", QoS: 1, Payload: "overlap"})
		copies := scenario.Times(len(scenario.Collect(sub, scenario.Aside(pub))))
		probe.ObserveChoice("v311/3.3.5-extra-copies", copies.Choice, "a message that matches three subscriptions of a client is delivered %s", copies)
	})
}
