package specs

import (
	"fmt"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// topicAlias holds the checks of section 3.3.2.3.4, Topic Alias.
func topicAlias(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	It("3.3.2.3.4 Topic Alias from the server: the server may use Topic Aliases", v.ID("3.3.2", "server-uses-topic-alias"), v.Observation("v5/3.3.2.3.4-alias-set-and-use"), func() {
		topic := b.Topic()
		sub := b.Connect("sub", probe.Properties(wire.Property{ID: wire.TopicAliasMaximum, Int: 5})).Subscribe(topic, 0)
		pub := b.Connect("pub")
		short := 0
		for range 3 {
			pub.Publish(wire.Publish{Topic: topic, Payload: "again"})
			if sub.Delivery().Topic == "" {
				short++
			}
		}
		use := scenario.Either(short > 0, scenario.Observed{Choice: "used", Text: "the server uses a Topic Alias when a topic repeats"}, scenario.Observed{Choice: "not-used", Text: "the server uses no Topic Alias when a topic repeats"})
		probe.ObserveChoice("v5/3.3.2.3.4-server-aliases", use.Choice, "%s", use)
	})

	Describe("3.3.2.3.4 Topic Alias from the client:", func() {
		usedAliases(b, v)
		endedAliases(b, v)
		brokenAliases(b, v)
	})

	Describe("3.3.2.3.4 Topic Alias from the server:", func() {
		givenAliases(b, v)
		ungivenAliases(b, v)
	})
}

func usedAliases(b *probe.Broker, v version) {
	It("every alias from 1 to the Topic Alias Maximum is accepted", v.ID("3.3.2", "alias-range-accepted"), Needs(probe.TopicAliases), v.Statement("v5/MQTT-3.3.2-12"), func() {
		topic := b.Topic()
		pub, most := scenario.AliasClient(b, "pub", 1)
		sub := b.Connect("sub")
		all := scenario.SampleUpTo(most)
		for _, alias := range all {
			name := fmt.Sprintf("%s/%d", topic, alias)
			sub.Subscribe(name, 1)
			scenario.ExpectAccepted(pub, "v5/MQTT-3.3.2-12", scenario.AliasedPublish(name, alias, name))
			Expect(scenario.ArrivalOf(sub, name)).To(probe.BePacket(scenario.BeOnTopic(name)), "the server forwards the message that sets the alias")
		}
		for _, alias := range all {
			payload := fmt.Sprint("by alias ", alias)
			scenario.ExpectAccepted(pub, "v5/MQTT-3.3.2-12", scenario.AliasedPublish("", alias, payload))
			Expect(scenario.ArrivalOf(sub, payload)).To(probe.BePacket(scenario.BeOnTopic(fmt.Sprintf("%s/%d", topic, alias))), "the server resolves Topic Alias %d", alias)
		}
	})

	for _, qos := range []byte{0, 1, 2} {
		It("an alias resolves to its Topic Name at QoS "+scenario.Digit(qos), v.ID("3.3.2", "alias-resolves", qosLevel(qos)), needsAtQoS(qos), v.Statement("v5/3.3.2.3.4-alias-set-and-use"), func() {
			topic := b.Topic()
			pub, _ := scenario.AliasClient(b, "pub", 1)
			sub := b.Connect("sub").Subscribe(topic, 1)
			for i, name := range []string{topic, "", ""} {
				p := scenario.AliasedPublish(name, 1, scenario.Digit(byte(i)))
				p.QoS, p.ID = qos, uint16(100+i)
				for range scenario.Tries(qos) {
					scenario.PublishAndComplete(pub, p)
				}
				Expect(scenario.ArrivalAt(b, sub, qos, topic, p.Payload)).To(probe.BePacket(scenario.BeOnTopic(topic)), "the server forwards the message on the topic that the Topic Alias maps to")
			}
		})
	}

	It("an alias resolves to its Topic Name in a retained message", v.ID("3.3.2", "alias-in-retained-message"), Needs(probe.Retain), v.Statement("v5/3.3.2.3.4-alias-set-and-use"), func() {
		topic := b.Topic()
		pub, _ := scenario.AliasClient(b, "pub", 1)
		scenario.Barrier(b, pub, scenario.AliasedPublish(topic, 1, "set"))
		observer := scenario.Observer(b, topic)

		p := scenario.AliasedPublish("", 1, "kept")
		p.Retain = true
		pub.Publish(p)

		scenario.AwaitRouted(b, observer, "kept")
		scenario.AwaitStored(b, scenario.Retained(topic, 1, "kept"))

		got := scenario.RetainedBeside(b, scenario.RetainControl(b, pub), 1, topic)
		Expect(scenario.DistinctPayloads(got)).To(HaveExactElements("kept"), "the server retains the message on the topic that the Topic Alias maps to")
	})

	for _, r := range aliasReceivers {
		It("an alias resolves to its Topic Name for "+r.who, v.ID("3.3.2", "alias-resolved-for-subscriber", r.id), v.Statement("v5/3.3.2.3.4-alias-set-and-use"), func() {
			topic := b.Topic()
			pub, _ := scenario.AliasClient(b, "pub", 1)
			comes := r.subscribed(b, topic)
			pub.Publish(scenario.AliasedPublish(topic, 1, "by name"))
			pub.Publish(scenario.AliasedPublish("", 1, "by alias"))
			sub := comes()
			scenario.AwaitPayload(sub, "by name")
			Expect(scenario.ArrivalOf(sub, "by alias")).To(probe.BePacket(scenario.BeOnTopic(topic)), "the message arrives on the topic that the alias maps to")
		})
	}

	It("an alias can be remapped to another Topic Name", v.ID("3.3.2", "alias-remapped"), Needs(probe.TopicAliases), v.Statement("v5/3.3.2.3.4-alias-change"), func() {
		scenario.ExpectAliasReusable(b)
		topic := b.Topic()
		pub, _ := scenario.AliasClient(b, "pub", 1)
		sub := b.Connect("sub").Subscribe(topic+"/a", 1).Subscribe(topic+"/b", 1)
		for _, step := range []struct{ name, want string }{{"/a", "/a"}, {"", "/a"}, {"/b", "/b"}, {"", "/b"}, {"/a", "/a"}, {"", "/a"}} {
			name := step.name
			if name != "" {
				name = topic + name
			}
			scenario.ExpectAccepted(pub, "v5/3.3.2.3.4-alias-change", scenario.AliasedPublish(name, 1, step.want))
			Expect(scenario.ArrivalOf(sub, step.want)).To(probe.BePacket(scenario.BeOnTopic(topic+step.want)), "the alias maps to the Topic Name that was sent last")
		}
	})
}

func endedAliases(b *probe.Broker, v version) {
	for _, how := range []struct {
		id   string
		what string
		next func(old *probe.Client) *probe.Client
	}{
		{"reconnect", "on the next connection of the Session", func(old *probe.Client) *probe.Client {
			old.Drop()
			return b.Connect("next", probe.ID(old.ID()), probe.Persistent)
		}},
		{"takeover", "on a connection that takes the Session over", func(old *probe.Client) *probe.Client {
			return b.Connect("next", probe.ID(old.ID()), probe.Persistent)
		}},
		{"other-client", "for another client", func(*probe.Client) *probe.Client { return b.Connect("next") }},
	} {
		It("an alias is not valid "+how.what, v.ID("3.3.2", "alias-per-connection", how.id), Disruptive, Needs(probe.TopicAliases), v.Statement("v5/MQTT-3.3.2-7"), func() {
			topic := b.Topic()
			sub := b.Connect("sub").Subscribe(topic, 1)
			pub, _ := scenario.AliasClient(b, "pub", 1, probe.Persistent)
			for _, name := range []string{topic, ""} {
				pub.Publish(scenario.AliasedPublish(name, 1, "twin"))
				scenario.AwaitNext(sub, "twin")
			}

			next := how.next(pub)
			p := scenario.AliasedPublish("", 1, "carried over")
			p.ID, p.QoS = 99, scenario.OrdinaryQoS(b)
			next.Send(p)
			next.BeforePing()

			Expect(scenario.Collect(sub, scenario.After(b.Connect("later"), topic, 1))).To(BeEmpty(), "the server does not resolve a Topic Alias that was set on another connection")
		})
	}
}

// brokenAliases are about aliases that a client may not send.
func brokenAliases(b *probe.Broker, v version) {
	for _, c := range []struct {
		id       string
		what     string
		key, row string
		alias    func(most uint32) uint32
	}{
		{"zero", "0", "v5/MQTT-3.3.2-8", "v5/3.3.2.3.4-alias-zero", func(uint32) uint32 { return 0 }},
		{"above-maximum", "one above the Topic Alias Maximum", "v5/MQTT-3.2.2-17", "v5/3.3.2.3.4-alias-above-maximum", func(most uint32) uint32 { return most + 1 }},
		{"highest-value", "far above the Topic Alias Maximum", "v5/MQTT-3.3.2-9", "v5/3.3.2.3.4-alias-above-maximum", func(uint32) uint32 { return 65535 }},
	} {
		wrong := func(key string, codes ...byte) {
			pub, most := scenario.AliasClient(b, "pub", 1)
			if c.alias(most) > 65535 || c.alias(most) == most {
				probe.Unsupported("CONNACK allows the Topic Aliases up to %d", most)
			}
			scenario.ExpectAliasRejected(b, pub, key, codes, func(topic string) wire.Publish { return scenario.AliasedPublish(topic, c.alias(most), "aliased") })
		}
		It("the server closes the connection on an alias that is "+c.what, v.ID("3.3.2", "invalid-alias-closes", c.id), v.Statement(c.key), func() { wrong(c.key) })
		It("the server closes the connection on an alias that is "+c.what+" and uses Reason Code 0x94", v.ID("3.3.2", "invalid-alias-code", c.id), v.Statement(c.row, "v5/3.14.2.1-disconnect-code-94"), func() { wrong(c.row, 0x94) })
	}

	It("a server that allows no aliases closes the connection on any alias", v.ID("3.3.2", "alias-unsupported-closes"), v.Statement("v5/MQTT-3.2.2-18"), func() {
		plain := b
		if b.Connect("asking").Limit(wire.TopicAliasMaximum, 0) > 0 {
			plain = b.Variant("no-topic-aliases")
		}
		scenario.ExpectAliasRejected(plain, plain.Connect("pub"), "v5/MQTT-3.2.2-18", []byte{0x94}, func(topic string) wire.Publish { return scenario.AliasedPublish(topic, 1, "aliased") })
	})

	It("an empty Topic Name with an unmapped alias closes the connection", v.ID("3.3.2", "unknown-alias-closes"), Disruptive, v.Statement("v5/3.3.2.3.4-alias-unknown"), func() {
		const key = "v5/3.3.2.3.4-alias-unknown"
		pub, most := scenario.AliasClient(b, "pub", 1)
		scenario.ExpectAliasRejected(b, pub, key, []byte{0x82, 0x94}, func(string) wire.Publish { return scenario.AliasedPublish("", most, "aliased") })
	})

	It("an empty Topic Name without an alias closes the connection", v.ID("3.3.2", "empty-topic-without-alias"), Disruptive, v.Statement("v5/3.3.2.1-empty-topic-no-alias"), func() {
		const key = "v5/3.3.2.1-empty-topic-no-alias"
		scenario.ExpectAliasRejected(b, b.Connect("pub"), key, []byte{0x82, 0x81, 0x90}, func(string) wire.Publish { return wire.Publish{QoS: 1, Payload: "nowhere"} })
	})

	It("a PUBLISH with two Topic Alias properties closes the connection", v.ID("3.3.2", "duplicate-property", propertyLevel(wire.TopicAlias)), v.Statement("v5/3.3.2.3.4-publish-topic-alias-twice"), func() {
		const key = "v5/3.3.2.3.4-publish-topic-alias-twice"
		pub, _ := scenario.AliasClient(b, "pub", 2)
		scenario.ExpectAliasRejected(b, pub, key, []byte{0x82, 0x81}, func(topic string) wire.Publish {
			p := scenario.AliasedPublish(topic, 1, "aliased")
			p.Properties = append(p.Properties, wire.Property{ID: wire.TopicAlias, Int: 2})
			return p
		})
	})
}

func givenAliases(b *probe.Broker, v version) {
	for _, c := range []struct {
		most uint32
		key  string
	}{{2, "v5/MQTT-3.1.2-26"}, {1, "v5/MQTT-3.3.2-11"}} {
		It(fmt.Sprintf("no alias exceeds the client's Topic Alias Maximum of %d", c.most), v.ID("3.3.2", "server-alias-within-maximum", fmt.Sprintf("maximum-%d", c.most)), v.Statement(c.key), func() {
			topic := b.Topic()
			topics := []string{topic + "/a", topic + "/b", topic + "/c", topic + "/d"}
			sub := scenario.NewAliasReader(b.Connect("sub", scenario.WithTopicAliasMaximum(c.most)))
			for _, t := range topics {
				sub.Client.Subscribe(t, 1)
			}

			scenario.PublishRounds(b.Connect("pub"), sub, topics, 3, func(p wire.Publish, name, want string) {
				Expect(p.Properties.Number(wire.TopicAlias, 0)).To(BeNumerically("<=", c.most), "no Topic Alias is above the client's maximum")
				probe.For("v5/3.3.2.3.4-alias-set-and-use").Expect(name).To(Equal(want), "the message arrives on the topic that it was published to")
			})
			sub.RequireUse()
		})
	}

	It("the server's aliases are independent of the client's", v.ID("3.3.2", "alias-per-direction"), Needs(probe.TopicAliases), v.Statement("v5/3.3.2.3.4-alias-directions-independent"), func() {
		scenario.ExpectAliasReusable(b)
		topic := b.Topic()
		client, _ := scenario.AliasClient(b, "client", 1, scenario.WithTopicAliasMaximum(1))
		own, theirs := b.Connect("own").Subscribe(topic+"/own", 1), scenario.NewAliasReader(client.Subscribe(topic+"/theirs", 1))
		client.Publish(scenario.AliasedPublish(topic+"/own", 1, "set"))
		other := b.Connect("pub")
		for i := range 3 {
			other.Publish(wire.Publish{Topic: topic + "/theirs", QoS: 1, Payload: "theirs"})
			_, name := theirs.Next("v5/3.3.2.3.4-alias-unknown")
			Expect(name).To(Equal(topic+"/theirs"), "the server's alias maps to the topic that the server set")
			scenario.ExpectAccepted(client, "v5/3.3.2.3.4-alias-directions-independent", scenario.AliasedPublish("", 1, fmt.Sprint("used ", i)))
		}

		Expect(scenario.DistinctPayloads(scenario.Collect(own, scenario.After(client, topic+"/own", 1), scenario.Distinct(4)))).To(HaveLen(4), "the client's alias maps to the topic that the client set")
		theirs.RequireUse()
	})
}

func ungivenAliases(b *probe.Broker, v version) {
	for _, c := range []struct {
		id        string
		what, key string
		options   []probe.Option
	}{
		{"maximum-zero", "a Topic Alias Maximum of 0", "v5/MQTT-3.1.2-27", []probe.Option{scenario.WithTopicAliasMaximum(0)}},
		{"maximum-absent", "no Topic Alias Maximum", "v5/3.1.2.11.5-topic-alias-maximum-default", nil},
	} {
		It("no alias is sent to a client that announces "+c.what, v.ID("3.3.2", "server-alias-not-allowed", c.id), v.Statement(c.key), func() {
			topic := b.Topic()
			sub := b.Connect("sub", c.options...).Subscribe(topic, 1)
			pub := b.Connect("pub")
			for range 5 {
				pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "message"})
				Expect(sub.Delivery()).To(HaveField("Properties", Not(scenario.HaveAlias())), "the server sends no Topic Alias to a client that allows none")
			}
		})
	}

	const unknown = "v5/3.3.2.3.4-alias-unknown"

	It("a message discarded as too large sets no alias", v.ID("3.3.2", "server-alias-after-oversized"), v.Statement(unknown), func() {
		topic := b.Topic()
		sub := scenario.NewAliasReader(b.Connect("sub", scenario.WithTopicAliasMaximum(5), scenario.WithMaximumPacketSize(scenario.SmallPacketLimit)).Subscribe(topic, 1))
		pub := b.Connect("pub")
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: scenario.Filler(scenario.SmallPacketLimit)})

		scenario.PublishRounds(pub, sub, []string{topic}, 3, func(_ wire.Publish, name, want string) {
			Expect(name).To(Equal(want), "the client can resolve the topic of the message")
		})
		sub.RequireUse()
	})
}

// aliasReceivers are those who get a message in another way than a subscriber that is
// connected in MQTT 5.0.
var aliasReceivers = []struct {
	id         string
	who        string
	subscribed func(b *probe.Broker, topic string) (comes func() *probe.Client)
}{
	{"v311", "a subscriber of MQTT 3.1.1", func(b *probe.Broker, topic string) func() *probe.Client {
		c := scenario.InOtherVersion(b).Connect("sub").Subscribe(topic, 1)
		return func() *probe.Client { return c }
	}},
	{"offline", "a client that was offline", func(b *probe.Broker, topic string) func() *probe.Client {
		b.Require(probe.QoS1)
		c, resume := scenario.Offline(b, topic, 1)
		c.Disconnect()
		return func() *probe.Client { return resume("again") }
	}},
	{"shared", "a member of a Shared Subscription", func(b *probe.Broker, topic string) func() *probe.Client {
		b.Require(probe.Shared)
		c := scenario.Member(b, "member", scenario.SharedFilter("g", topic))
		return func() *probe.Client { return c }
	}},
}
