package specs

import (
	"cmp"
	"fmt"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// stays holds specs of sections 3.8.4 and 3.10.4 on what a subscription brings that was
// ended and made in one write, is asked for again, or has been resumed.
func stays(b *probe.Broker, v version) {
	Describe("3.8.4 A subscription", func() {
		kept := []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"}
		It("that is ended and made again in one write is there", v.ID("3.8.4", "pipelined-unsubscribe-subscribe"), v.Statement(kept...), func() {
			topic := b.Topic()
			c := b.Connect("client").Subscribe(topic, 1)
			c.Send(wire.Unsubscribe{ID: 11, Filters: []string{topic}}, wire.Subscribe{ID: 12, Subscriptions: []wire.Subscription{{Filter: topic, QoS: 1}}})
			ended, made := c.Awaits(wire.UNSUBACK), c.Awaits(wire.SUBACK)
			if made.Seq < ended.Seq || refusedFilters(made)+refusedFilters(ended) > 0 {
				probe.Unsupported("the broker deals with SUBSCRIBE before the subscription has ended, or refuses it: %s", made.GomegaString())
			}
			linger(b)
			b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "later"})
			Expect(c.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "later")), "SUBACK came last: the subscription is there")
		})

		passing := []string{"v311/3.10.4-buffered-messages", "v5/3.10.4-buffered-messages"}
		It("that is made and ended in one write tell whether it brings the retained message", v.ID("3.10.4", "retained-on-pipelined-unsubscribe"), v.Observation(passing...), func() {
			b.Lacking("retain")
			const times = 5
			came := 0
			for range times {
				came += inPassing(b)
			}
			what := cmp.Or(map[int]observed{0: {"never", "does not get it"}, times: {"always", "gets it"}}[came], observed{"sometimes", "may get it"})
			probe.ObserveChoice(v.prefix+"/3.10.4-in-passing", what.choice, "who subscribes to a topic with a retained message and leaves in one write %s", what)
		})

		if !v.is5() {
			askedAgain(b, v)
			resumedRetained(b, v)
		}
	})
}

// inPassing subscribes to a topic with a retained message, unsubscribes in the same write,
// and returns how many messages come.
func inPassing(b *probe.Broker) int {
	GinkgoHelper()
	topic := b.Topic()
	keptRetained(b, topic)
	c := b.Connect("client")
	c.Send(wire.Subscribe{ID: 11, Subscriptions: []wire.Subscription{{Filter: topic, QoS: 1}}}, wire.Unsubscribe{ID: 12, Filters: []string{topic}})
	c.Awaits(wire.SUBACK)
	c.Awaits(wire.UNSUBACK)
	return len(different(c.DeliveredBefore(b.Connect("end").SentinelAside(c))))
}

// askedAgain is about MQTT 3.1.1, which has no Retain Handling: each SUBSCRIBE brings the
// retained messages.
func askedAgain(b *probe.Broker, v version) {
	const again = "v311/MQTT-3.8.4-3"
	It("with a wildcard brings all retained messages each time it is asked for", v.ID("3.8.4", "retained-on-wildcard-resubscribe"), v.Statement(again), func() {
		b.Lacking("retain", "wildcard")
		topic, all := b.Topic(), []string{}
		for i := range 20 {
			all = append(all, fmt.Sprintf("%s/%d", topic, i))
		}
		keptRetained(b, all...)
		c := b.Connect("client").Subscribe(topic+"/+", 1)
		if got := readOn(c, nil, func(got []wire.Publish) bool { return len(different(got)) == len(all) }); len(different(got)) < len(all) {
			probe.Inconclusive("a new subscription with a wildcard brings %d of %d retained messages", len(different(got)), len(all))
		}
		for range 2 {
			c.Subscribe(topic+"/+", 1)
			getsRetained(c, again, "SUBSCRIBE brings it each time", all...)
		}
	})

	It("that is resumed brings the retained message when it is asked for again", v.ID("3.8.4", "resubscribe-after-resume"), v.Statement(again), func() {
		c, topic := backToRetained(b)
		if slices.Contains(payloads(afterPing(c)), topic) {
			probe.Unsupported("the broker sends it already when the Session is resumed")
		}
		c.Subscribe(topic, 1)
		getsRetained(c, again, "SUBSCRIBE brings it again", topic)
	})
}

// resumedRetained observes whether a Session that is resumed brings retained messages:
// MQTT 3.1.1 ties them to SUBSCRIBE and does not say that nothing else does.
func resumedRetained(b *probe.Broker, v version) {
	It("that is resumed tell whether it brings the retained message", v.ID("3.3.1", "retained-on-resume"), v.Observation("v311/MQTT-3.3.1-6"), func() {
		c, topic := backToRetained(b)
		what := either(len(broughtOf(c, b.Connect("pub"), topic)) > 0, observed{"delivered", "the retained message"}, observed{"not-delivered", "no retained message"})
		probe.ObserveChoice("v311/3.3.1.3-resumed", what.choice, "a client that resumes its Session gets %s", what)
	})
}

// backToRetained returns a client that is back, and the topic of a retained message that
// it got when it subscribed.
func backToRetained(b *probe.Broker) (*probe.Client, string) {
	GinkgoHelper()
	b.Lacking("retain")
	topic := b.Topic()
	keptRetained(b, topic)
	c, resume := away(b, topic, 1)
	takes(c, topic)
	c.Disconnect()
	return resume("again"), topic
}
