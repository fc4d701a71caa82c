package specs

import (
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// publishing holds the specs of sections 3.3.2 to 3.3.5: the Topic Name, the
// answers, and what the server does with overlapping subscriptions.
func publishing(b *probe.Broker, v version) {
	Describe("3.3.2 PUBLISH topic", func() { publishTopic(b, v) })

	for _, c := range []struct {
		qos  byte
		kind wire.Type
	}{{1, wire.PUBACK}, {2, wire.PUBREC}} {
		It("3.3.4 answers a PUBLISH at QoS "+digit(c.qos)+" with "+c.kind.String(), v.ID("3.3.4", "publish-acknowledged", qosLevel(c.qos)), v.Statement("v311/MQTT-3.3.4-1", "v5/MQTT-3.3.4-1"), func() {
			topic := b.Topic()
			sub := b.Connect("sub").Subscribe(topic, 1) // it is about the publisher
			pub := b.Connect("pub")

			pub.Send(wire.Publish{Topic: topic, QoS: c.qos, ID: 7, Payload: "acknowledged"})

			a := pub.Answer(wire.PUBACK, wire.PUBREC)
			if a.Closed && c.qos == 2 && !v.is5() { // as for what is not allowed [v311/MQTT-3.3.5-2]
				probe.Unsupported("the broker ends the connection of a client that publishes at QoS 2")
			}
			Expect(a).To(And(probe.BeA(c.kind), probe.BePacket(HaveField("ID", uint16(7)))))
			if refuses(a) {
				probe.Inconclusive("the broker refused the message: %s", a.GomegaString())
			}
			if c.qos == 2 {
				pub.Send(wire.Ack{Type: wire.PUBREL, ID: 7})
			}
			Expect(sub.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "acknowledged")), "what was acknowledged has taken effect")
		})
	}

	It("3.3.4 does not answer a PUBLISH at QoS 0", v.ID("3.3.4", "qos0-not-acknowledged"), v.Statement("v311/MQTT-3.3.4-1", "v5/MQTT-3.3.4-1"), func() {
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic, 0)
		pub := b.Connect("pub")

		pub.Send(wire.Publish{Topic: topic, Payload: "unanswered"})

		Expect(pub.BeforePing()).To(BeEmpty(), "PINGRESP is the next packet")
		found(sub, "unanswered") // what is lost on the way needs no answer
	})

	overlapping(b, v)
	deniedPublish(b, v)
}

func publishTopic(b *probe.Broker, v version) {
	utf8Keys := []string{"v311/MQTT-3.3.2-1", "v5/MQTT-3.3.2-1"}
	It("that is ill-formed closes the connection", v.ID("3.3.2", "ill-formed-topic-name"), v.Statement(utf8Keys...), func() {
		refusedPublish(b, v.key(utf8Keys...), "a Topic Name that is no UTF-8 closes the connection", func(topic string) []byte {
			return wire.Bytes(b.Version, wire.Publish{Topic: topic + "/\xff", QoS: 1, ID: 9})
		})
	})
	It("that goes beyond the packet closes the connection", v.ID("3.3.2", "topic-name-beyond-packet"), v.Statement(utf8Keys...), func() {
		refusedPublish(b, v.key(utf8Keys...), "a Topic Name longer than the packet closes the connection", func(topic string) []byte {
			return wire.Bytes(b.Version, wire.Frame{Type: wire.PUBLISH, Body: join([]byte{0, 200}, []byte(topic))})
		})
	})

	for _, c := range []textCase{{"plus", "/+"}, {"hash", "/#"}, {"plus-within-level", "/a+b"}} {
		wild := c.text
		keys := []string{"v311/MQTT-3.3.2-2", "v5/MQTT-3.3.2-2"}
		It("with the wildcard '"+wild+"' closes the connection", v.ID("3.3.2", "wildcard-in-topic-name", c.id), v.Statement(keys...), func() {
			refusedPublish(b, v.key(keys...), "a Topic Name with a wildcard closes the connection", func(topic string) []byte {
				return wire.Bytes(b.Version, wire.Publish{Topic: topic + wild, QoS: 0, Payload: "wild"})
			})
		})
	}

	keys := []string{"v311/MQTT-3.3.2-3", "v5/MQTT-3.3.2-3"}
	It("reaches only clients whose filter matches it", v.ID("3.3.2", "only-matching-subscribers"), v.Statement(keys...), func() {
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic+"/a/+", 1)
		other := b.Connect("other").Subscribe(topic+"/other", 1)
		pub := b.Connect("pub")
		for _, t := range []string{"/a/b/c", "/A/b", "/a", "/x", "/a/b"} {
			pub.Publish(wire.Publish{Topic: topic + t, QoS: 1, Payload: t})
		}

		got := collected(sub, pub.Sentinel(topic+"/a/b", 1), 1)
		Expect(different(got)).To(HaveExactElements("/a/b"), "only the topic that matches")
		Expect(got).To(HaveEach(HaveField("Topic", HavePrefix(topic+"/a/"))), "the Topic Name matches the filter")
		Expect(other.DeliveredBefore(pub.Sentinel(topic+"/other", 1))).To(BeEmpty(), "no message for another filter")
	})
}

func overlapping(b *probe.Broker, v version) {
	for _, c := range []struct {
		asked             byte
		away, other, will bool
	}{{asked: 2}, {asked: 1}, {asked: 2, away: true}, {asked: 2, other: true}, {asked: 2, away: true, other: true}, {asked: 2, will: true}} {
		from, name := side(b, c.other)
		route, options := pathLive, []probe.Option{}
		if c.away {
			route, name, options = pathQueued, ", of a client that was away"+name, append(options, probe.Persistent)
		}
		if c.will {
			route, name = pathWill, ", a message "+pathWill.name
		}
		It("3.3.5 delivers at the highest QoS of overlapping subscriptions, "+digit(c.asked)+name, v.ID(v.section("3.3.5", "3.3.4"), "overlap-highest-qos", qosLevel(c.asked), route.id, publisherLevel(c.other)), Patient, v.Statement("v311/MQTT-3.3.5-1", "v5/MQTT-3.3.4-2"), func() {
			topic, id := b.Topic(), b.ClientID()
			sub := b.Connect("sub", append(options, probe.ID(id))...).Subscribe(topic+"/b", 0).Subscribe(topic+"/#", c.asked).Subscribe(topic+"/+", 1)
			highest := max(sub.Granted(topic+"/#"), sub.Granted(topic+"/+"))
			if c.away {
				sub.Disconnect()
			}
			pub := sentOff(from(), wire.Publish{Topic: topic + "/b", QoS: 2, Payload: "overlap"}, c.will)
			if c.away {
				sub = resumed(b, "again", id)
			}

			expectHighest(qosOfCopies(sub, pub, highest), highest, c.will)
		})
	}
}

// expectHighest judges the QoS of the copies that three subscriptions have brought.
func expectHighest(qos []byte, highest byte, will bool) {
	GinkgoHelper()
	Expect(qos).To(ContainElement(highest), "one copy comes at the highest QoS")
	Expect(qos).To(HaveEach(BeNumerically("<=", highest)), "no copy comes above the QoS granted")
	if !will { // how often a will is published is the matter of other checks
		Expect(len(qos)).To(BeNumerically("<=", 3), "at most one copy for each subscription: %v", qos)
	}
}

// sentOff has a message published, by a client or as a will, and returns a client for the
// sentinel. A will has to come at its QoS to a single subscription: else the fault is not
// one of overlapping.
func sentOff(b *probe.Broker, m wire.Publish, will bool) *probe.Client {
	GinkgoHelper()
	pub := b.Connect("pub")
	if !will {
		pub.Publish(m)
		return pub
	}
	single := b.Connect("single").Subscribe(m.Topic, m.QoS)
	journey{from: b, message: m}.left()
	if got := found(single, m.Payload); got.QoS != single.Granted(m.Topic) {
		probe.Inconclusive("the set-up needs a will that comes at QoS %d, but %s came", single.Granted(m.Topic), got)
	}
	return pub
}

// qosOfCopies returns the QoS of each copy that comes of a message, at least until one has
// the highest.
func qosOfCopies(sub, pub *probe.Client, highest byte) []byte {
	GinkgoHelper()
	first := sub.Arrival()
	if !first.Came {
		probe.Inconclusive("no copy of the message comes: %s", first.GomegaString())
	}
	qos := []byte{first.Publish().QoS}
	for _, p := range sub.DeliveredBefore(pub.SentinelAside(sub)) {
		qos = append(qos, p.QoS)
	}
	for slices.Max(qos) < highest { // no order binds the copies to the sentinel
		late := sub.Arrival()
		if !late.Came {
			break
		}
		qos = append(qos, late.Publish().QoS)
	}
	return qos
}

func deniedPublish(b *probe.Broker, v version) {
	if v.is5() {
		deniedByCode(b)
		return
	}
	for _, qos := range []byte{1, 2} {
		It("3.3.5 acknowledges a PUBLISH that is not authorized at QoS "+digit(qos)+" as usual, or closes", v.ID(v.section("3.3.5", "3.3.4"), "unauthorized-publish", qosLevel(qos)), v.Statement("v311/MQTT-3.3.5-2"), func() {
			sub, pub, aside := unauthorized(b)
			pub.Publish(wire.Publish{Topic: b.Topic(), QoS: qos, Payload: "allowed twin"})

			a := publishesDenied(b, pub, qos)

			kind := map[byte]wire.Type{1: wire.PUBACK, 2: wire.PUBREC}[qos]
			Expect(a.Came && a.Type == kind || a.Closed).To(BeTrue(), "%s or a closed connection, not %s", kind, a.GomegaString())
			Expect(sub.DeliveredBefore(aside.SentinelAside(sub))).NotTo(ContainElement(HaveField("Payload", "denied")), "nobody gets it")
		})
	}
}

// deniedByCode is about a PUBLISH for which MQTT 5.0 has the Reason Code 0x87. Any
// answer will do; that nobody gets the message is what the code means, and no MUST.
func deniedByCode(b *probe.Broker) {
	for qos, key := range []string{"v5/3.14.2.1-disconnect-code-87", "v5/3.4.2.1-puback-pubrec-code-87", "v5/3.4.2.1-puback-pubrec-code-87"} {
		It("3.3.4 passes on to nobody what is not authorized at QoS "+digit(byte(qos)), v5.ID("3.3.4", "unauthorized-publish", qosLevel(byte(qos))), v5.Statement(key), func() {
			sub, pub, aside := unauthorized(b)

			publishesDenied(b, pub, byte(qos))

			probe.Warns(key).Expect(sub.DeliveredBefore(aside.SentinelAside(sub))).NotTo(ContainElement(HaveField("Payload", "denied")), "nobody gets it")
		})
	}
}

// unauthorized connects clients as a user that may not publish to a topic: one that is
// subscribed to it, and two that publish. The topic is not the suite's own: others may
// publish to it.
func unauthorized(b *probe.Broker) (sub, pub, aside *probe.Client) {
	GinkgoHelper()
	guarded := b.Variant("users")
	if b.Users == nil || len(b.Users.DeniedPublish) == 0 {
		probe.SkipFor("needs a topic that may not be published to, at the broker configured as %q", "users")
	}
	user := probe.Credentials(b.Users.Username, b.Users.Password)
	return guarded.Connect("sub", user).Subscribe(b.Users.DeniedPublish[0], 1), guarded.Connect("pub", user), guarded.Connect("aside", user)
}

// publishesDenied publishes what the user may not, and returns when the server has
// dealt with it.
func publishesDenied(b *probe.Broker, pub *probe.Client, qos byte) (a probe.Answer) {
	GinkgoHelper()
	pub.Send(wire.Publish{Topic: b.Users.DeniedPublish[0], QoS: qos, ID: 99, Payload: "denied"})
	if qos == 0 {
		pub.BeforePing() // or the close
		return a
	}
	a = pub.Answer(wire.PUBACK, wire.PUBREC)
	if a.Type == wire.PUBREC && !refuses(a) { // a server may pass it on when it is released
		pub.Send(wire.Ack{Type: wire.PUBREL, ID: 99})
		pub.Answer(wire.PUBCOMP)
	}
	return a
}
