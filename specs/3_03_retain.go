package specs

import (
	"maps"
	"slices"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// retain holds the specs of section 3.3.1.3.
func retain(b *probe.Broker, v version) {
	Describe("3.3.1.3 RETAIN", func() {
		BeforeEach(func() { b.Lacking("retain") })
		retainStored(b, v)
		retainFlag(b, v)
		retainRemoved(b, v)
	})
}

// retained publishes a message with RETAIN 1.
func retained(c *probe.Client, topic string, qos byte, payload string) {
	GinkgoHelper()
	c.Publish(toKeep(topic, qos, payload))
}

// settled publishes messages and returns when an onlooker has got each, and a new
// subscription what is to be retained; it tells whether one has. A server may
// acknowledge a message before it looks up who gets it, and one that subscribes
// meanwhile gets it, too.
func settled(b *probe.Broker, pub *probe.Client, messages ...wire.Publish) (stores bool) {
	GinkgoHelper()
	publishSeen(b, pub, messages)
	return findable(b, messages...)
}

// publishSeen publishes messages and returns when an onlooker has got each.
func publishSeen(b *probe.Broker, pub *probe.Client, messages []wire.Publish) {
	GinkgoHelper()
	var topics, payloads []string
	for _, p := range messages {
		topics, payloads = append(topics, p.Topic), append(payloads, p.Payload)
	}
	looks := onlooker(b, topics...)
	for _, p := range messages {
		pub.Publish(p)
	}
	sees(b, looks, payloads...)
}

// keeps is settled for retained messages without which there is nothing to judge.
func keeps(b *probe.Broker, pub *probe.Client, messages ...wire.Publish) {
	GinkgoHelper()
	publishSeen(b, pub, messages)
	stores := inTime(b, func(wait time.Duration) bool {
		if foundWithin(b, wait, messages) {
			return true
		}
		b.KeepsToFilters()
		return false
	})
	if !stores {
		probe.Inconclusive("the set-up needs messages that are retained, but a new subscription does not get them")
	}
}

// findable waits until a new subscription gets what published messages leave
// retained, tells whether one does, and accuses nobody: a server may store a message
// some time after it has passed it on.
func findable(b *probe.Broker, messages ...wire.Publish) bool {
	GinkgoHelper()
	return inTime(b, func(wait time.Duration) bool { return foundWithin(b, wait, messages) })
}

// foundWithin is one try of findable.
func foundWithin(b *probe.Broker, wait time.Duration, messages []wire.Publish) bool {
	GinkgoHelper()
	last := map[string]string{}
	for _, p := range messages {
		if p.Retain {
			last[p.Topic] = p.Payload
		}
	}
	maps.DeleteFunc(last, func(_, payload string) bool { return payload == "" })
	if len(last) == 0 {
		return true
	}
	finder := b.Connect("finder")
	defer finder.Drop()
	for _, topic := range slices.Sorted(maps.Keys(last)) {
		finder.Subscribe(topic, 0)
	}
	for _, payload := range last {
		if !finder.WithinWhere(wait, hasPayload(payload), wire.PUBLISH).Came {
			return false
		}
	}
	return true
}

// inTime tries something until it is so. The first try is given an eighth of the
// patience that a broker is due, the second a quarter, and the last all: a broker that
// takes long to look is not kept busy with looking.
func inTime(b *probe.Broker, so func(wait time.Duration) bool) bool {
	for _, part := range []time.Duration{8, 4, 1} {
		if so(b.Timeout / part) {
			return true
		}
	}
	return false
}

// onlooker is a client that gets the messages on some topics for sees, and nothing
// that is retained where it can say so. At QoS 0 it uses no quota up.
func onlooker(b *probe.Broker, topics ...string) *probe.Client {
	GinkgoHelper()
	c := b.Connect("onlooker")
	slices.Sort(topics)
	for _, topic := range slices.Compact(topics) {
		s := wire.Subscription{Filter: topic}
		if b.V5() {
			s.RetainHandling = 2
		}
		c.SubscribeWith(wire.Subscribe{Subscriptions: []wire.Subscription{s}})
	}
	return c
}

// sees waits until an onlooker has got messages because they were published. In MQTT
// 3.1.1 one with RETAIN 1 may have come because the subscription is new, ahead of it
// (see live), or it has that bit by another fault, and no more comes.
func sees(b *probe.Broker, looks *probe.Client, payloads ...string) {
	GinkgoHelper()
	for _, payload := range payloads {
		if found(looks, payload).Retain && !b.V5() {
			looks.WithinWhere(b.Timeout/4, hasPayload(payload), wire.PUBLISH)
		}
	}
	looks.Drop()
}

// fromStore leaves of messages those with RETAIN 1: the others may have been on their
// way when the subscription was made.
func fromStore(list []wire.Publish) []wire.Publish {
	return slices.DeleteFunc(slices.Clone(list), func(p wire.Publish) bool { return !p.Retain })
}

// isRetained picks messages with RETAIN 1.
func isRetained(r wire.Received) bool {
	p, ok := r.Packet.(wire.Publish)
	return ok && p.Retain
}

// toKeep is a message to be retained.
func toKeep(topic string, qos byte, payload string) wire.Publish {
	return wire.Publish{Topic: topic, QoS: qos, Retain: true, Payload: payload}
}

// welcome subscribes a new client and returns what the retained store has for
// the filter, up to a sentinel on a topic that the filter matches.
func welcome(b *probe.Broker, filter string, qos byte, sentinel string) []wire.Publish {
	GinkgoHelper()
	c := b.Connect("later").Subscribe(filter, qos)
	c.Ping() // the sentinel has another publisher: it could overtake
	return c.DeliveredBefore(b.Connect("end").Sentinel(sentinel, 1))
}

// isDeleted asserts that nothing is retained on a topic, or soon will be.
func isDeleted(b *probe.Broker, pub *probe.Client, topic string) {
	GinkgoHelper()
	Expect(leftOn(b, pub, topic)).To(BeEmpty(), "a later subscriber gets nothing")
}

// leftOn returns what a new subscription gets on a topic when the server has had time to
// delete what was retained there.
func leftOn(b *probe.Broker, pub *probe.Client, topic string) []wire.Publish {
	GinkgoHelper()
	left := func() []wire.Publish { return welcome(b, topic, 1, topic) }
	inTime(b, func(wait time.Duration) bool {
		deleted := len(left()) == 0
		if !deleted {
			pub.Within(wait, wire.PUBLISH) // it may be deleted later than forwarded
		}
		return deleted
	})
	return left()
}

// publishedOnce ends the spec where a subscriber sees that a will is published once more: it is
// then retained, and lives, anew.
func publishedOnce(looks *probe.Client, payload string) {
	GinkgoHelper()
	if slices.ContainsFunc(afterPing(looks), func(p wire.Publish) bool { return p.Payload == payload && !p.Retain }) {
		probe.Inconclusive("the set-up needs a will that is published once, but %q came again", payload)
	}
}

// welcomed is welcome where some messages have to come. No order binds them to
// the sentinel, so those that it has overtaken are waited for.
func welcomed(b *probe.Broker, filter, sentinel string, messages int) []wire.Publish {
	GinkgoHelper()
	return welcomedAt(b, filter, 1, sentinel, messages)
}

// welcomedAt is welcomed for a subscription at another QoS.
func welcomedAt(b *probe.Broker, filter string, qos byte, sentinel string, messages int) []wire.Publish {
	GinkgoHelper()
	return greeted(b, sentinel, messages, wire.Subscription{Filter: filter, QoS: qos})
}

// greeted is welcomed for subscriptions that are made with one SUBSCRIBE.
func greeted(b *probe.Broker, sentinel string, messages int, asked ...wire.Subscription) []wire.Publish {
	GinkgoHelper()
	c := b.Connect("later")
	c.SubscribeWith(wire.Subscribe{Subscriptions: asked})
	c.Ping()
	got := c.DeliveredBefore(b.Connect("end").Sentinel(sentinel, 1))
	return readOn(c, got, func(got []wire.Publish) bool { return len(different(got)) >= messages }) // one may come twice
}

// welcomedOn is welcomed for several topics, each by a filter of its own: brokers
// that find nothing retained by a wildcard are the matter of few checks.
func welcomedOn(b *probe.Broker, messages int, topics ...string) []wire.Publish {
	GinkgoHelper()
	var asked []wire.Subscription
	for _, topic := range topics {
		asked = append(asked, wire.Subscription{Filter: topic, QoS: 1})
	}
	return greeted(b, topics[0], messages, asked...)
}

// live is Answer for a message on a topic that was retained while a subscription
// was there. A server that looks retained messages up behind SUBACK may have found it
// there, too, and sends it twice: with RETAIN 1, and with RETAIN 0.
func live(c *probe.Client, topic string) probe.Answer {
	GinkgoHelper()
	first := c.AnswerWhere(onTopic(topic), wire.PUBLISH)
	if p, ok := first.Packet.(wire.Publish); ok && p.Retain {
		c.Acknowledge(p)
		if next := c.AnswerWhere(onTopic(topic), wire.PUBLISH); next.Came {
			return next
		}
	}
	return first
}

// collected returns what comes up to a sentinel, and of what has to come also
// what the sentinel has overtaken: it has another topic, QoS or publisher than
// the messages, so that no order binds it to them.
func collected(c *probe.Client, s probe.Sentinel, messages int) []wire.Publish {
	GinkgoHelper()
	return readOn(c, c.DeliveredBefore(s), func(got []wire.Publish) bool { return len(got) >= messages })
}

// distinct is collected for messages that may come more than once: it returns
// their payloads.
func distinct(c *probe.Client, s probe.Sentinel, messages int) []string {
	GinkgoHelper()
	return different(readOn(c, c.DeliveredBefore(s), func(got []wire.Publish) bool { return len(different(got)) >= messages }))
}

// different returns the payloads of messages, each once.
func different(list []wire.Publish) []string {
	var got []string
	for _, p := range list {
		got = append(got, p.Payload)
	}
	slices.Sort(got)
	return slices.Compact(got)
}

// mostRead bounds readOn: a broker may send without an end.
const mostRead = 1000

// readOn takes and acknowledges what comes besides the messages that a client has
// got, until that is complete or no more comes.
func readOn(c *probe.Client, got []wire.Publish, complete func([]wire.Publish) bool) []wire.Publish {
	GinkgoHelper()
	for len(got) < mostRead && !complete(got) {
		p, ok := c.Arrival().Packet.(wire.Publish)
		if !ok {
			break
		}
		got = append(got, p)
	}
	return got
}

// takesRetained asserts that a message is not refused for its RETAIN flag: CONNACK has
// not said that there are no retained messages.
func takesRetained(b *probe.Broker, key string) {
	GinkgoHelper()
	pub, p := b.Connect("asks"), toKeep(b.Topic(), 1, "kept")
	p.ID = pub.NextID()
	pub.Send(p)
	answer := wire.Codes(pub.Answer(wire.PUBACK, wire.DISCONNECT).Packet)
	probe.For(key).Expect(answer).NotTo(Equal([]byte{0x9a}), "CONNACK did not say that retained messages are not supported")
}

func retainStored(b *probe.Broker, v version) {
	It("stores the message for later subscribers", v.ID("3.3.1", "retained-stored"), v.Statement("v311/MQTT-3.3.1-5", "v5/MQTT-3.3.1-5", "v5/3.2.2.3.5-retain-available-default"), func() {
		if v.is5() {
			takesRetained(b, "v5/3.2.2.3.5-retain-available-default")
		}
		topic, pub := b.Topic(), b.Connect("pub")
		for _, qos := range []byte{1, 2} {
			settled(b, pub, toKeep(topic, qos, "kept at "+digit(qos)))
			got := welcomedAt(b, topic, 2, topic, 1)
			Expect(different(got)).To(HaveExactElements("kept at "+digit(qos)), "the message is stored")
			if !v.is5() { // there it is the matter of [v5/MQTT-3.8.4-8]
				Expect(got).To(ContainElement(HaveField("QoS", qos)), "the message comes at the QoS it was published with")
				Expect(got).To(HaveEach(HaveField("QoS", BeNumerically("<=", qos))), "the message comes at no higher QoS")
			}
		}
	})

	It("gives a new subscription the last message of each matching topic", v.ID("3.3.1", "retained-last-per-topic"), v.Statement("v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9"), func() {
		topic, pub := b.Topic(), b.Connect("pub")
		settled(b, pub, toKeep(topic+"/one", 1, "A"), toKeep(topic+"/one", 1, "B"), toKeep(topic+"/two", 1, "C"))

		got := welcomed(b, topic+"/+", topic+"/end", 2)

		Expect(different(got)).To(HaveExactElements("B", "C"), "the last of each topic")
	})

	if v.is5() {
		return
	}
	It("at QoS 0 displaces the message that was there", v.ID("3.3.1", "retained-replaced-by-qos0"), v.Statement("v311/MQTT-3.3.1-7"), func() {
		topic, pub := b.Topic(), b.Connect("pub")
		keptRetained(b, topic)
		settled(b, pub, toKeep(topic, 0, "new"))

		Expect(welcome(b, topic, 1, topic)).NotTo(ContainElement(HaveField("Payload", topic)), "the old message is gone")
	})
}

func retainFlag(b *probe.Broker, v version) {
	for _, wild := range []bool{false, true} {
		name := map[bool]string{false: "an exact filter", true: "a wildcard"}[wild]
		It("is 1 on what a new subscription with "+name+" brings", v.ID("3.3.1", "retain-set-on-subscribe", either(wild, "wildcard", "exact")), v.Statement("v311/MQTT-3.3.1-8", "v5/3.3.1.3-retained-flag-on-subscribe"), func() {
			topic, pub := b.Topic(), b.Connect("pub")
			settled(b, pub, toKeep(topic+"/one", 1, "A"))
			filter := topic + "/one"
			if wild {
				settled(b, pub, toKeep(topic+"/two", 2, "B"))
				filter = topic + "/+"
			}

			c := b.Connect("later").Subscribe(filter, 1)

			for range map[bool]int{false: 1, true: 2}[wild] {
				a := c.Answer(wire.PUBLISH)
				Expect(a).To(probe.BePacket(HaveField("Retain", true)), "RETAIN is 1")
				c.Acknowledge(a.Publish())
			}
		})
	}

	for _, qos := range []byte{0, 1, 2} {
		It("is 0 on what an existing subscription gets at QoS "+digit(qos), v.ID("3.3.1", "retain-cleared-at-qos", qosLevel(qos)), v.Statement("v311/MQTT-3.3.1-9", "v5/MQTT-3.3.1-12"), func() {
			topic := b.Topic()
			sub := b.Connect("sub").Subscribe(topic, 2)

			retained(b.Connect("pub"), topic, qos, "live")

			Expect(needed(live(sub, topic), topic)).To(And(HaveField("Payload", "live"), HaveField("Retain", false)), "RETAIN is 0")
		})
	}

	if v.is5() { // there it is a matter of Retain Handling
		return
	}
	It("is 1 on nothing that comes because a Session is resumed", v.ID("3.3.1", "no-retain-flag-on-resume"), v.Statement("v311/MQTT-3.3.1-9"), func() {
		topic := b.Topic()
		keptRetained(b, topic)
		c, resume := away(b, topic, 1)
		takes(c, topic)
		c.Ping() // it has PUBACK
		c.Disconnect()

		again := resume("again")

		got := append(again.DeliveredBefore(b.Connect("pub").Sentinel(topic, 1)), afterPing(again)...)
		Expect(got).NotTo(ContainElement(And(HaveField("Retain", true), HaveField("Dup", false))), "no SUBSCRIBE, no retained message")
	})
}

func retainRemoved(b *probe.Broker, v version) {
	for _, c := range []struct {
		qos   byte
		other bool
	}{{0, false}, {1, false}, {2, false}, {1, true}} {
		from, name := side(b, c.other)
		It("with an empty payload at QoS "+digit(c.qos)+" deletes the message"+name, v.ID("3.3.1", "retained-deleted", qosLevel(c.qos), publisherLevel(c.other)), v.Statement("v311/MQTT-3.3.1-10", "v5/MQTT-3.3.1-6"), func() {
			topic, qos, pub := b.Topic(), c.qos, from().Connect("pub")
			settled(b, b.Connect("keeper"), toKeep(topic, 1, "to be deleted"))
			sub := b.Connect("sub").Subscribe(topic, 1)
			takes(sub, "to be deleted")

			for range 3 { // at QoS 0 each comes at most once
				retained(pub, topic, qos, "")
			}
			pub.Ping()

			Expect(sub.AnswerWhere(hasPayload(""), wire.PUBLISH)).To(probe.BePacket(HaveField("Retain", false)), "it is forwarded as usual")
			isDeleted(b, pub, topic)
		})
	}

	for _, other := range []bool{false, true} {
		from, name := side(b, other)
		It("with an empty payload deletes the message where it is that of a will"+name, v.ID("3.3.1", "retained-deleted-by-will", publisherLevel(other)), v.Statement("v311/MQTT-3.3.1-10", "v311/MQTT-3.1.2-17", "v5/MQTT-3.3.1-6", "v5/MQTT-3.1.2-15"), func() {
			// What is there is a will, too: a server that retains none has another fault.
			j := journey{from: from(), to: retaining(b), message: toKeep(b.Topic(), 1, "to be deleted")}
			sub := pathRetainedWill.carry(j)
			takes(sub, "to be deleted")

			j.message.Payload = ""
			j.left()
			found(sub, "")

			left := leftOn(b, b.Connect("clock"), j.message.Topic)
			publishedOnce(sub, "to be deleted")
			Expect(left).NotTo(ContainElement(Or(HaveField("Payload", "to be deleted"), HaveField("Retain", true))), "a later subscriber gets nothing that was retained")
		})
	}

	It("with an empty payload is never stored", v.ID("3.3.1", "empty-retained-not-stored"), v.Statement("v311/MQTT-3.3.1-11", "v5/MQTT-3.3.1-7"), func() {
		topic, pub := b.Topic(), b.Connect("pub")
		retained(pub, topic+"/empty", 1, "")
		settled(b, pub, toKeep(topic+"/other", 1, "other"))

		got := welcomedOn(b, 1, topic+"/empty", topic+"/other")
		Expect(payloads(got)).To(ContainElement("other"), "the other message is stored")
		// No order binds the two topics: the empty one may still be on its way.
		Expect(fromStore(got)).NotTo(ContainElement(HaveField("Payload", "")), "no empty message is stored")
	})

	for _, qos := range []byte{0, 1, 2} {
		It("that is 0 at QoS "+digit(qos)+" leaves the store alone", v.ID("3.3.1", "non-retained-leaves-store", qosLevel(qos)), v.Statement("v311/MQTT-3.3.1-12", "v5/MQTT-3.3.1-8"), func() {
			topic, pub := b.Topic(), b.Connect("pub")
			settled(b, pub,
				toKeep(topic+"/one", 1, "kept"),
				wire.Publish{Topic: topic + "/one", QoS: qos, Payload: "passing"},
				wire.Publish{Topic: topic + "/one", QoS: qos, Payload: ""},
				wire.Publish{Topic: topic + "/two", QoS: qos, Payload: "passing"})

			Expect(different(welcomedOn(b, 1, topic+"/two", topic+"/one"))).To(HaveExactElements("kept"), "neither replaced, nor removed, nor stored")
		})
	}
}
