package specs

import (
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// topicName holds the checks of section 3.3.2.1, Topic Name.
func topicName(b *probe.Broker, v version) {
	Describe("3.3.2.1 Topic Name:", func() { publishTopic(b, v) })
	Describe("3.3 PUBLISH:", func() { namesOnTheWay(b, v) })
}

func publishTopic(b *probe.Broker, v version) {
	utf8Keys := []string{"v311/MQTT-3.3.2-1", "v5/MQTT-3.3.2-1"}
	It("a Topic Name that is ill-formed UTF-8 closes the connection", v.ID("3.3.2", "ill-formed-topic-name"), v.Statement(utf8Keys...), func() {
		scenario.ExpectPublishRejected(b, v.key(utf8Keys...), "a Topic Name that is ill-formed UTF-8 closes the connection", func(topic string) []byte {
			return wire.Bytes(b.Version, wire.Publish{Topic: topic + "/\xff", QoS: scenario.OrdinaryQoS(b), ID: 9})
		})
	})

	It("a Topic Name longer than the packet closes the connection", v.ID("3.3.2", "topic-name-beyond-packet"), v.Statement(utf8Keys...), func() {
		scenario.ExpectPublishRejected(b, v.key(utf8Keys...), "a Topic Name longer than the packet closes the connection", func(topic string) []byte {
			return wire.Bytes(b.Version, wire.Frame{Type: wire.PUBLISH, Body: slices.Concat([]byte{0, 200}, []byte(topic))})
		})
	})

	for _, c := range []textCase{{"plus", "/+"}, {"hash", "/#"}, {"plus-within-level", "/a+b"}} {
		wild := c.text
		keys := []string{"v311/MQTT-3.3.2-2", "v5/MQTT-3.3.2-2"}
		It("a Topic Name with the wildcard '"+wild+"' closes the connection", v.ID("3.3.2", "wildcard-in-topic-name", c.id), v.Statement(keys...), func() {
			scenario.ExpectPublishRejected(b, v.key(keys...), "a Topic Name with a wildcard closes the connection", func(topic string) []byte {
				return wire.Bytes(b.Version, wire.Publish{Topic: topic + wild, QoS: 0, Payload: "wild"})
			})
		})
	}

	keys := []string{"v311/MQTT-3.3.2-3", "v5/MQTT-3.3.2-3"}
	It("a message is delivered only to clients with a matching filter", v.ID("3.3.2", "only-matching-subscribers"), Needs(probe.Wildcards), v.Statement(keys...), func() {
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic+"/a/+", 1)
		other := b.Connect("other").Subscribe(topic+"/other", 1)
		pub := b.Connect("pub")
		for _, t := range []string{"/a/b/c", "/A/b", "/a", "/x", "/a/b"} {
			pub.Publish(wire.Publish{Topic: topic + t, QoS: 1, Payload: t})
		}

		got := scenario.Collect(sub, scenario.After(pub, topic+"/a/b", 1), scenario.AtLeast(1))
		Expect(scenario.DistinctPayloads(got)).To(HaveExactElements("/a/b"), "the client receives only the message whose topic matches")
		Expect(got).To(HaveEach(HaveField("Topic", HavePrefix(topic+"/a/"))), "the Topic Name matches the filter")
		Expect(scenario.Collect(other, scenario.After(pub, topic+"/other", 1))).To(BeEmpty(), "a client with another filter receives no message")
	})
}

func namesOnTheWay(b *probe.Broker, v version) {
	keys := []string{"v311/3.3.2.1-topic-override", "v5/3.3.2.1-topic-mapping"}
	It("the server may deliver a message under a different Topic Name", v.ID("3.3.2", "topic-name-mapping"), Needs(probe.Wildcards), v.Observation(keys...), func() {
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
