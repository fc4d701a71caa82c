package specs

import (
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// retain holds the checks of section 3.3.1.3, RETAIN.
func retain(b *probe.Broker, v version) {
	Describe("3.3.1.3 RETAIN:", Needs(probe.Retain), func() {
		retainStored(b, v)
		retainFlag(b, v)
		retainRemoved(b, v)
		found := v.Statement("v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9", "v5/3.8.4-retained-for-new-subscription")
		for _, c := range []textCase{
			{"plus-name-hash", "/+/b/#"},
			{"plus-plus-name", "/+/+/c"},
			{"hash", "/#"},
			{"plus-hash", "/+/#"},
			{"name-plus-plus", "/x/+/+"},
			{"plus-name-name", "/+/b/c"},
		} {
			filter := c.text
			It("a subscription to "+filter+" receives all matching retained messages", v.ID("3.3.1", "retained-wildcard-match", c.id), Needs(probe.Wildcards), found, func() {
				topic, pub := b.Topic(), b.Connect("pub")
				want := []string{topic + "/x/b/c", topic + "/y/b/c", topic + "/z/b/c"}
				if strings.HasPrefix(filter, "/x") {
					want = want[:1]
				}
				var messages []wire.Publish
				for _, t := range want {
					messages = append(messages, scenario.Retained(t, 1, t))
				}
				scenario.Barrier(b, pub, messages...)
				c := b.Connect("later").Subscribe(topic+filter, 1)
				Expect(scenario.DistinctPayloads(scenario.Collect(c, scenario.Distinct(len(want))))).To(ConsistOf(want), "the server sends the retained message of each topic that the filter matches")
			})
		}

		It("a subscription to # receives a retained message", v.ID("3.3.1", "retained-root-wildcard"), subscribesToAll, Needs(probe.Wildcards), v.Statement("v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9", "v5/3.8.4-retained-for-new-subscription", "v5/4.7.1.2-hash-alone"), func() {
			topic := b.Topic()
			// The subscription is at QoS 0, where each message comes at most once.
			scenario.Barrier(b, b.Connect("pub"), scenario.Retained(topic, 1, topic), scenario.Retained(topic+"/2", 1, topic), scenario.Retained(topic+"/3", 1, topic))
			c := b.Connect("later")
			c.SubscribeWith(wire.Subscribe{Subscriptions: []wire.Subscription{{Filter: "#"}}})
			b.Connect("control").Publish(wire.Publish{Topic: topic + "/live", Payload: "live"})
			scenario.AwaitPayload(c, "live") // QoS 0 is not merely slow

			a := c.WithinWhere(b.Timeout, scenario.HasPayload(topic), wire.PUBLISH)
			Expect(scenario.AmongForeign(b, c, a)).To(probe.BeA(wire.PUBLISH), "the server sends a retained message to a new subscription with the filter #")
		})

		It("a subscription receives all of 150 matching retained messages", v.ID("3.3.1", "retained-many-topics"), Disruptive, lengthy, Needs(probe.QoS1, probe.Wildcards), found, func() {
			const n = 150
			topic := b.Topic()
			all := scenario.RetainMany(b, topic, n)
			// A server may limit its store and its queues, and the specification names no minimum.
			limited := probe.Warns(v.key("v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9"))
			c := b.Connect("later").Subscribe(b.Topic()+"/+", 1) // the same kind of filter without a match

			c.Send(scenario.SubscribePacket(c, topic+"/+", 1))

			limited.Expect(c.Answer(wire.SUBACK)).To(probe.BeA(wire.SUBACK), "the server serves a subscription to %d retained messages", n)
			got := scenario.CollectRetained(b, c, n)
			limited.Expect(len(scenario.DistinctPayloads(got))).To(Equal(len(all)), "the server sends the retained message of each of %d topics", n)
		})

		for _, qos := range []byte{0, 1} {
			It("a wildcard subscription receives retained messages at no more than the granted QoS "+scenario.Digit(qos), v.ID("3.3.1", "retained-at-granted-qos", qosLevel(qos)), Needs(probe.QoS1, probe.Wildcards), v.Statement("v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8", "v5/3.3.1.3-retained-qos-minimum"), func() {
				topic, pub := b.Topic(), b.Connect("pub")
				scenario.Barrier(b, pub, scenario.Retained(topic+"/one", 1, "one"), scenario.Retained(topic+"/two", max(1, scenario.HighestQoS(b)), "two"))
				// Other checks judge whether a wildcard finds them: the exact filter has to.
				exact := b.Connect("exact").Subscribe(topic+"/two", qos)
				scenario.RequireGranted(b, exact, topic+"/two", qos)
				got := []wire.Publish{exact.Delivery()}
				c := b.Connect("later").Subscribe(topic+"/+", qos)
				got = append(got, scenario.Collect(c, scenario.Distinct(2))...)
				Expect(got).To(HaveEach(HaveField("QoS", BeNumerically("<=", qos))), "the server sends a retained message at no more than the granted QoS")
			})
		}

		It("a message with RETAIN 1 is also queued for an offline client", v.ID("3.3.1", "retained-also-queued"), Needs(probe.QoS1, probe.Sessions), v.Statement("v311/MQTT-3.1.2-5", "v5/MQTT-4.5.0-1"), func() {
			topic := b.Topic()
			sub, resume := scenario.Offline(b, topic, 1)
			sub.Disconnect()
			b.Connect("pub").Publish(scenario.Retained(topic, 1, "while offline"))
			Expect(resume("again").Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "while offline")), "the server queues a message with RETAIN 1 for an offline Session")
		})

		It("RETAIN is 1 on retained messages that wait for earlier ones to be acknowledged", v.ID("3.3.1", "retain-set-awaiting-quota"), Disruptive, Needs(probe.QoS1, probe.Wildcards), v.Statement("v311/MQTT-3.3.1-8", "v5/3.3.1.3-retained-flag-on-subscribe"), func() {
			const many = 12 // more than some servers keep in flight to a client of MQTT 3.1.1
			topic := b.Topic()
			scenario.RetainMany(b, topic, many)
			options := []probe.Option{}
			if v.is5() {
				options = append(options, scenario.WithReceiveMaximum(3))
			}
			c := b.Connect("later", options...).Subscribe(topic+"/+", 1)

			got := scenario.CollectRetained(b, c, many)
			Expect(got).To(HaveEach(HaveField("Retain", true)), "the server sends a retained message to a new subscription with RETAIN 1")
			if waited := v.is5() && len(got) > 3; len(got) < many && !waited {
				probe.Inconclusive("only %d of %d retained messages arrived", len(got), many)
			}
		})

		if v.is5() {
			deletedByAlias(b, v)
		}
		howLongRetained(b, v)
	})
	Describe("3.8.4 Subscriptions:", func() {
		if v.is5() {
			return
		}
		resumedRetained(b, v)
	})
}

func retainStored(b *probe.Broker, v version) {
	It("a message with RETAIN 1 is stored for later subscribers", v.ID("3.3.1", "retained-stored"), v.Statement("v311/MQTT-3.3.1-5", "v5/MQTT-3.3.1-5"), func() {
		topic, pub := b.Topic(), b.Connect("pub")
		highest := max(1, scenario.HighestQoS(b))
		for qos := byte(1); qos <= highest; qos++ {
			scenario.BarrierUnderTest(b, pub, scenario.Retained(topic, qos, "kept at "+scenario.Digit(qos)))
			got := scenario.RetainedFor(b, 1, topic, wire.Subscription{Filter: topic, QoS: highest})
			Expect(scenario.DistinctPayloads(got)).To(HaveExactElements("kept at "+scenario.Digit(qos)), "the server stores the message and sends it to a new subscription")
			if !v.is5() && scenario.HighestQoS(b) > 0 { // MQTT 5.0 has [v5/MQTT-3.8.4-8] for that
				// A higher one violates [v311/MQTT-3.8.4-6].
				Expect(got).To(ContainElement(HaveField("QoS", BeNumerically(">=", qos))), "the server stores the message with the QoS it was published with")
			}
		}
	})

	It("a new subscription receives the last retained message of each matching topic", v.ID("3.3.1", "retained-last-per-topic"), Needs(probe.Wildcards), v.Statement("v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9", "v5/MQTT-3.3.1-5"), func() {
		topic, pub := b.Topic(), b.Connect("pub")
		scenario.BarrierUnderTest(b, pub, scenario.Retained(topic+"/one", 1, "A"), scenario.Retained(topic+"/one", 1, "B"), scenario.Retained(topic+"/two", 1, "C"))

		// Consecutive connections reach the different nodes of a cluster.
		for _, c := range []*probe.Client{b.Connect("first"), b.Connect("second"), b.Connect("third"), b.Connect("fourth")} {
			c.Subscribe(topic+"/+", 1).Ping() // or the sentinel could overtake the retained messages
			got := scenario.Collect(c, scenario.After(pub, topic+"/end", 1), scenario.Distinct(2))
			if v.is5() {
				probe.For("v5/MQTT-3.3.1-5").Expect(got).NotTo(ContainElement(HaveField("Payload", "A")), "the server replaces the retained message of a topic")
			}
			Expect(scenario.DistinctPayloads(got)).To(HaveExactElements("B", "C"), "the server sends the last retained message of each matching topic")
			c.Disconnect()
		}
	})

	It("a retained message replaces one with the same payload", v.ID("3.3.1", "retained-replaced-by-same-payload"), Needs(probe.Retain, probe.QoS1), v.Statement("v311/MQTT-3.3.1-5", "v5/MQTT-3.3.1-5"), func() {
		topic, control, pub := b.Topic(), b.Topic("control"), b.Connect("pub")
		scenario.BarrierUnderTest(b, pub, scenario.Retained(topic, 0, "same"))
		scenario.Barrier(b, pub, scenario.Retained(topic, 1, "same"), scenario.Retained(control, 1, "control"))

		got := scenario.RetainedOn(b, 2, topic, control)

		if !slices.ContainsFunc(got, func(p wire.Publish) bool { return p.Topic == control && p.QoS == 1 }) {
			probe.Inconclusive("the check needs a retained message to arrive at QoS 1")
		}
		Expect(got).To(ContainElement(And(HaveField("Payload", "same"), HaveField("QoS", BeEquivalentTo(1)))), "the message that was retained last arrives, which has QoS 1")
	})

	if v.is5() {
		return
	}
	It("a retained message at QoS 0 discards the previous retained message", v.ID("3.3.1", "retained-replaced-by-qos0"), v.Statement("v311/MQTT-3.3.1-7"), func() {
		topic, pub := b.Topic(), b.Connect("pub")
		scenario.StoreRetained(b, topic)
		scenario.BarrierUnderTest(b, pub, scenario.Retained(topic, 0, "new"))

		Expect(scenario.RetainedOn(b, 0, topic)).NotTo(ContainElement(HaveField("Payload", topic)), "the server discards the message that was retained before")
	})
}

func retainFlag(b *probe.Broker, v version) {
	for _, wild := range []bool{false, true} {
		name := map[bool]string{false: "an exact filter", true: "a wildcard"}[wild]
		It("RETAIN is 1 on a retained message sent to a new subscription with "+name, v.ID("3.3.1", "retain-set-on-subscribe", scenario.Either(wild, "wildcard", "exact")), v.Statement("v311/MQTT-3.3.1-8", "v5/3.3.1.3-retained-flag-on-subscribe"), func() {
			topic, pub := b.Topic(), b.Connect("pub")
			scenario.Barrier(b, pub, scenario.Retained(topic+"/one", 1, "A"))
			filter := topic + "/one"
			if wild {
				scenario.Barrier(b, pub, scenario.Retained(topic+"/two", max(1, scenario.HighestQoS(b)), "B"))
				filter = topic + "/+"
			}

			c := b.Connect("later").Subscribe(filter, 1)

			got := scenario.Collect(c, scenario.Continuing([]wire.Publish{c.Delivery()}), scenario.Distinct(scenario.Either(wild, 2, 1)))
			Expect(got).To(HaveEach(HaveField("Retain", true)), "the server sends a retained message to a new subscription with RETAIN 1")
		})
	}

	// there it is a matter of Retain Handling
	if v.is5() {
		return
	}
	It("resuming a Session delivers no message with RETAIN 1", v.ID("3.3.1", "no-retain-flag-on-resume"), Needs(probe.QoS1, probe.Sessions), v.Statement("v311/MQTT-3.3.1-9"), func() {
		topic := b.Topic()
		scenario.StoreRetained(b, topic)
		c, resume := scenario.Offline(b, topic, 1)
		scenario.AwaitNext(c, topic)
		c.Ping() // it has PUBACK
		c.Disconnect()

		again := resume("again")

		got := append(scenario.Collect(again, scenario.After(b.Connect("pub"), topic, 1)), scenario.AfterPing(again)...)
		Expect(got).NotTo(ContainElement(And(HaveField("Retain", true), HaveField("Dup", false))), "the server sends RETAIN 1 only because of a SUBSCRIBE")
	})
}

func retainRemoved(b *probe.Broker, v version) {
	for _, c := range []struct {
		qos   byte
		other bool
	}{{0, false}, {1, false}, {2, false}, {1, true}} {
		from, name := scenario.Publisher(b, c.other)
		It("an empty payload at QoS "+scenario.Digit(c.qos)+" deletes the retained message"+name, v.ID("3.3.1", "retained-deleted", qosLevel(c.qos), publisherLevel(c.other)), needsAtQoS(c.qos), v.Statement("v311/MQTT-3.3.1-10", "v311/MQTT-3.3.1-9", "v5/MQTT-3.3.1-6", "v5/MQTT-3.3.1-12"), func() {
			topic, qos, pub := b.Topic(), c.qos, from().Connect("pub")
			scenario.Barrier(b, b.Connect("keeper"), scenario.Retained(topic, 1, "to be deleted"))
			sub := b.Connect("sub").Subscribe(topic, 1)
			scenario.AwaitNext(sub, "to be deleted")

			scenario.PublishThrice(pub, scenario.Retained(topic, qos, ""))
			pub.Ping()

			a := scenario.ArrivalAt(b, sub, qos, topic, "")
			Expect(a).To(probe.BeA(wire.PUBLISH), "the server forwards the empty message to an existing subscription")
			scenario.ExpectNotRetained(b, pub, topic)
			probe.For(v.key("v311/MQTT-3.3.1-9", "v5/MQTT-3.3.1-12")).Expect(a).To(probe.BePacket(HaveField("Retain", false)), "the server forwards a message to an existing subscription with RETAIN 0")
		})
	}

	for _, other := range []bool{false, true} {
		from, name := scenario.Publisher(b, other)
		It("a retained will with an empty payload deletes the retained message"+name, v.ID("3.3.1", "retained-deleted-by-will", publisherLevel(other)), Needs(probe.Wills), v.Statement("v311/MQTT-3.3.1-10", "v311/MQTT-3.1.2-17", "v5/MQTT-3.3.1-6", "v5/MQTT-3.1.2-15"), func() {
			// What is there is a will, too: a server that retains none has another fault.
			j := scenario.Transfer{From: from(), To: scenario.WithRetain(b), Message: scenario.Retained(b.Topic(), 1, "to be deleted")}
			sub := scenario.PathRetainedWill.Deliver(j)
			scenario.AwaitNext(sub, "to be deleted")

			j.Message.Payload = ""
			j.PublishAsWill()
			scenario.AwaitPayload(sub, "")

			left := scenario.RetainedAfterDelete(b, b.Connect("clock"), j.Message.Topic)
			scenario.RequireWillOnce(sub, "to be deleted")
			Expect(left).NotTo(ContainElement(Or(HaveField("Payload", "to be deleted"), HaveField("Retain", true))), "a later subscriber receives no retained message")
		})
	}

	It("a message with an empty payload is never retained", v.ID("3.3.1", "empty-retained-not-stored"), v.Statement("v311/MQTT-3.3.1-11", "v5/MQTT-3.3.1-7"), func() {
		topic, pub := b.Topic(), b.Connect("pub")
		pub.Publish(scenario.Retained(topic+"/empty", 1, ""))

		got := scenario.RetainedBeside(b, scenario.RetainControl(b, pub), 0, topic+"/empty")
		// No order binds the two topics: the empty one may still be on its way.
		Expect(scenario.OnlyRetained(got)).NotTo(ContainElement(HaveField("Payload", "")), "the server does not store a message with an empty payload")
	})

	for _, qos := range []byte{0, 1, 2} {
		It("a message with RETAIN 0 at QoS "+scenario.Digit(qos)+" neither replaces nor deletes the retained message", v.ID("3.3.1", "non-retained-leaves-store", qosLevel(qos)), needsAtQoS(qos), v.Statement("v311/MQTT-3.3.1-12", "v5/MQTT-3.3.1-8"), func() {
			topic, pub := b.Topic(), b.Connect("pub")
			control := scenario.RetainControl(b, pub) // first: a store that evicts loses the oldest
			scenario.Barrier(b, pub, scenario.Retained(topic+"/one", 1, "kept"))
			scenario.Barrier(b, pub,
				wire.Publish{Topic: topic + "/one", QoS: qos, Payload: "passing"},
				wire.Publish{Topic: topic + "/one", QoS: qos, Payload: ""},
				wire.Publish{Topic: topic + "/two", QoS: qos, Payload: "passing"})

			Expect(scenario.DistinctPayloads(scenario.RetainedBeside(b, control, 1, topic+"/two", topic+"/one"))).To(HaveExactElements("kept"), "a message with RETAIN 0 is not stored, and neither replaces nor deletes a retained message")
		})
	}
}

func deletedByAlias(b *probe.Broker, v version) {
	It("an empty payload sent through a Topic Alias deletes the retained message", v.ID("3.3.1", "retained-deleted-by-topic-alias"), Needs(probe.TopicAliases), v.Statement("v5/MQTT-3.3.1-6"), func() {
		topic := b.Topic()
		pub, _ := scenario.AliasClient(b, "pub", 1)
		scenario.Barrier(b, pub, scenario.Retained(topic, 1, "to be deleted"))
		sub := b.Connect("sub").Subscribe(topic, 1)
		scenario.AwaitNext(sub, "to be deleted")
		pub.Publish(scenario.AliasedPublish(topic, 1, "names the topic"))
		scenario.ArrivalOf(sub, "names the topic") // so that its place is free
		empty := scenario.AliasedPublish("", 1, "")
		empty.Retain = true

		pub.Publish(empty)

		scenario.AwaitPayload(sub, "") // else the alias is not understood, which is another matter
		scenario.ExpectNotRetained(b, pub, topic)
	})
}

func howLongRetained(b *probe.Broker, v version) {
	light := []string{"v311/3.3.1.3-qos0-retained-stored", "v5/3.3.1.3-retained-qos0-stored"}
	It("the server may store or discard a retained message at QoS 0", v.ID("3.3.1", "retained-qos0-stored"), v.Observation(light...), func() {
		topic, pub := b.Topic(), b.Connect("pub")
		scenario.BarrierUnderTest(b, pub, scenario.Retained(topic, 0, "light"))
		kept := scenario.Either(len(scenario.RetainedOn(b, 0, topic)) > 0, scenario.Observed{Choice: "stored", Text: "is kept"}, scenario.Observed{Choice: "discarded", Text: "is dropped"})
		probe.ObserveChoice(v.key(light...), kept.Choice, "a retained message at QoS 0 %s", kept)
	})

	if v.is5() {
		return
	}
	It("a retained message is kept until a client deletes it", v.ID("3.3.1", "retained-until-deleted"), Timing, v.Statement("v311/4.1-retained-until-deleted"), func() {
		topic := b.Topic()
		scenario.StoreRetained(b, topic)

		b.Connect("clock").Within(b.Seconds(2.5), wire.PUBLISH)

		probe.Warns("v311/4.1-retained-until-deleted").Expect(scenario.RetainedOn(b, 1, topic)).To(HaveExactElements(HaveField("Payload", topic)), "the message is still retained")
	})
}

// resumedRetained observes whether a Session that is resumed brings retained messages:
// MQTT 3.1.1 ties them to SUBSCRIBE and does not say that nothing else does.
func resumedRetained(b *probe.Broker, v version) {
	It("the server may send retained messages when a Session is resumed", v.ID("3.3.1", "retained-on-resume"), Needs(probe.Retain, probe.Sessions), v.Observation("v311/MQTT-3.3.1-6"), func() {
		c, topic := scenario.ResumedAfterRetained(b)
		what := scenario.Either(len(scenario.RetainedCopies(c, b.Connect("pub"), topic)) > 0, scenario.Observed{Choice: "delivered", Text: "the retained message"}, scenario.Observed{Choice: "not-delivered", Text: "no retained message"})
		probe.ObserveChoice("v311/3.3.1.3-resumed", what.Choice, "a client that resumes its Session gets %s", what)
	})
}
