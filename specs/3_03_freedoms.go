package specs

import (
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// publishFreedoms observes what sections 3.3 and 4.5 leave to a server, and
// judges messages that are legal and rarely seen.
func publishFreedoms(b *probe.Broker, v version) {
	Describe("3.3 PUBLISH", func() {
		namesOnTheWay(b, v)
		if !v.is5() {
			emptyPayloads(b, v)
			howManyCopies(b, v)
			uninvited(b, v)
		}
	})
	Describe("3.3.1.3 RETAIN", func() { howLongRetained(b, v) })
}

func namesOnTheWay(b *probe.Broker, v version) {
	keys := []string{"v311/3.3.2.1-topic-override", "v5/3.3.2.1-topic-mapping"}
	It("tell under which Topic Name a message is delivered", v.ID("3.3.2", "topic-name-mapping"), v.Observation(keys...), func() {
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic+"/#", 1)
		b.Connect("pub").Publish(wire.Publish{Topic: topic + "/name", QoS: 1, Payload: "named"})
		if got := sub.Delivery().Topic; got != topic+"/name" {
			probe.ObserveChoice(v.key(keys...), "changed", "a message published to %q arrives on %q", topic+"/name", got)
			return
		}
		probe.ObserveChoice(v.key(keys...), "unchanged", "a message arrives with the Topic Name that it was published to")
	})
}

func emptyPayloads(b *probe.Broker, v version) {
	for _, qos := range []byte{0, 1, 2} {
		It("without a payload is delivered at QoS "+digit(qos), v.ID("3.3.3", "empty-payload", qosLevel(qos)), v.Statement("v311/3.3.3-empty-payload"), func() {
			topic := b.Topic()
			sub, pub := b.Connect("sub").Subscribe(topic, qos), b.Connect("pub")

			for range 3 { // at QoS 0 each comes at most once
				pub.Publish(wire.Publish{Topic: topic, QoS: qos})
			}

			Expect(distinct(sub, pub.Sentinel(topic, qos), 1)).To(HaveExactElements(""), "an empty payload is one as well")
		})
	}
}

func howManyCopies(b *probe.Broker, v version) {
	It("tell how many copies overlapping subscriptions bring", v.ID("3.3.5", "overlap-copies"), v.Observation("v311/3.3.5-extra-copies"), func() {
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic+"/#", 1).Subscribe(topic+"/+", 1).Subscribe(topic+"/a", 1)
		pub := b.Connect("pub")
		pub.Publish(wire.Publish{Topic: topic + "/a", QoS: 1, Payload: "overlap"})
		copies := times(len(sub.DeliveredBefore(pub.SentinelAside(sub))))
		probe.ObserveChoice("v311/3.3.5-extra-copies", copies.choice, "a message for three subscriptions of a client comes %s", copies)
	})
}

func uninvited(b *probe.Broker, v version) {
	It("tell whether a client gets messages that it has not subscribed to", v.ID("4.5", "unsolicited-messages"), v.Observation("v311/4.5-server-made-subscription"), func() {
		c, pub := b.Connect("client"), b.Connect("pub")
		pub.Publish(wire.Publish{Topic: b.Topic(), QoS: 1, Payload: "for others"})
		names := []string{}
		for _, r := range append(c.BeforePing(), c.Unasked()...) {
			if p, ok := r.Packet.(wire.Publish); ok {
				names = append(names, p.Topic)
			}
		}
		if len(names) > 0 {
			probe.ObserveChoice("v311/4.5-server-made-subscription", "some", "a client without subscriptions gets messages on %s", strings.Join(names, ", "))
			return
		}
		probe.ObserveChoice("v311/4.5-server-made-subscription", "none", "a client without subscriptions gets nothing")
	})
}

func howLongRetained(b *probe.Broker, v version) {
	light := []string{"v311/3.3.1.3-qos0-retained-stored", "v5/3.3.1.3-retained-qos0-stored"}
	It("tell whether a message at QoS 0 is retained", v.ID("3.3.1", "retained-qos0-stored"), v.Observation(light...), func() {
		b.Lacking("retain")
		topic, pub := b.Topic(), b.Connect("pub")
		settled(b, pub, toKeep(topic, 0, "light"))
		kept := either(len(welcome(b, topic, 1, topic)) > 0, observed{"stored", "is kept"}, observed{"discarded", "is dropped"})
		probe.ObserveChoice(v.key(light...), kept.choice, "a retained message at QoS 0 %s", kept)
	})

	if v.is5() {
		return
	}
	It("keeps a message until a client deletes it", v.ID("3.3.1", "retained-until-deleted"), Timing, v.Statement("v311/4.1-retained-until-deleted"), func() {
		topic := b.Topic()
		keptRetained(b, topic)

		b.Connect("clock").Within(b.Seconds(2.5), wire.PUBLISH)

		probe.Warns("v311/4.1-retained-until-deleted").Expect(welcomed(b, topic, topic, 1)).To(HaveExactElements(HaveField("Payload", topic)), "the message is still retained")
	})

	It("brings a new subscription all messages that match it", v.ID("3.8.4", "retained-for-each-filter"), v.Statement("v311/3.8.4-new-subscription-retained"), func() {
		topic := b.Topic()
		keptRetained(b, topic+"/a", topic+"/a/b", topic+"/c", topic+"/other/c")

		c := b.Connect("later")
		c.SubscribeWith(wire.Subscribe{Subscriptions: []wire.Subscription{{Filter: topic + "/a/#", QoS: 1}, {Filter: topic + "/c", QoS: 1}}})

		Expect(distinct(c, b.Connect("end").Sentinel(topic+"/c", 1), 3)).To(
			ConsistOf(topic+"/a", topic+"/a/b", topic+"/c"), "those of both filters, and no other")
	})
}
