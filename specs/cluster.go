package specs

import (
	"fmt"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// cluster holds the checks that the nodes of a cluster are one server. Each first shows the
// behaviour on a single node. Where the profile has it as local to a node, they alone fail:
// all other checks that need it then stay on one node.
func cluster(b *probe.Broker, v version) {
	// eachPair runs steps with each node and the next one, after a control with one node alone.
	eachPair := func(holds func(here, there *probe.Broker, expect func(probe.Answer, OmegaMatcher, string))) {
		if len(b.Nodes) == 0 {
			probe.SkipFor("needs the nodes of a cluster: %s", setup.Add("node", "URL"))
		}
		holds(b.At(b.URL), b.At(b.URL), func(a probe.Answer, m OmegaMatcher, what string) {
			if ok, _ := m.Match(a); !ok {
				probe.Inconclusive("the check needs that on a single node %s, but %s", what, a.GomegaString())
			}
		})
		for i, url := range b.Nodes {
			next := (i + 1) % len(b.Nodes)
			holds(b.At(url), b.At(b.Nodes[next]), func(a probe.Answer, m OmegaMatcher, what string) {
				GinkgoHelper()
				Expect(a).To(m, fmt.Sprintf("%s, on any node", what))
			})
		}
	}

	Describe("Clusters:", func() {
		It("a retained message is sent to a subscriber on another node", v.ID("3.3.1", "retained-across-nodes"), Patient,
			v.Statement("v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9"), Needs(probe.Retain, probe.QoS1), func() {
				eachPair(func(here, there *probe.Broker, expect func(probe.Answer, OmegaMatcher, string)) {
					topic := b.Topic()
					scenario.Barrier(here, here.Connect("pub"), scenario.Retained(topic, 1, "retained"))

					sub := there.Connect("sub").Subscribe(topic, 1)
					if sub.Within(scenario.OptionalWait(b), wire.PUBLISH).Came {
						return
					}
					sub.Subscribe(topic, 1) // its node may not have had the message yet

					expect(sub.Answer(wire.PUBLISH), probe.BeA(wire.PUBLISH), "a new subscription gets the retained message")
				})
			})

		It("a Session is resumed on another node", v.ID("3.1.2", "session-across-nodes"), Patient,
			v.Statement("v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-5"), Needs(probe.Sessions, probe.QoS1), func() {
				eachPair(func(here, there *probe.Broker, expect func(probe.Answer, OmegaMatcher, string)) {
					topic, id := b.Topic(), b.ClientID()
					here.Connect("first", probe.ID(id), probe.Persistent).Subscribe(topic, 1).Disconnect()
					pub := here.Connect("pub")
					pub.Within(scenario.ShortWait(b), wire.DISCONNECT)

					again := there.Connect("again", probe.ID(id), probe.Persistent)
					pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "for the Session"})

					expect(again.Within(b.Timeout+b.ResumeDelay, wire.PUBLISH), probe.BeA(wire.PUBLISH), "a client that resumes its Session has its subscription")
				})
			})

		It("a connection is taken over from another node", v.ID("3.1.4", "takeover-across-nodes"), Patient,
			v.Statement("v311/MQTT-3.1.4-2", "v5/MQTT-3.1.4-3"), func() {
				eachPair(func(here, there *probe.Broker, expect func(probe.Answer, OmegaMatcher, string)) {
					id := b.ClientID()
					older := here.Connect("older", probe.ID(id))

					there.Connect("newer", probe.ID(id))

					expect(older.Within(scenario.TakeoverWait(b)), HaveField("Closed", true), "the server closes the connection whose Client Identifier connects again")
				})
			})
	})
}
