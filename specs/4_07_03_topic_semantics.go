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

// topicSemantics holds the checks of section 4.7.3, Topic semantics and usage.
func topicSemantics(b *probe.Broker, v version) {
	Describe("4.7 Topics:", func() {
		noNormalization(b, v)
		emptyTopics(b, v)
		slash(b, v)
		manyLevels(b, v)
		if !v.is5() {
			permissions(b, v)
		}
		accessRules(b, v)

		keys := v.Statement("v311/MQTT-4.7.3-4", "v5/MQTT-4.7.3-4")
		for _, c := range []struct {
			id           string
			what, filter string
			others       []string
		}{
			{"dot", "a dot", "/a.b", []string{"/a/b", "/a", "/ab"}},
			{"asterisk", "a star", "/*/x", []string{"/a/x", "//x"}},
			{"greater-than", "a greater-than sign", "/a/>", []string{"/a/b", "/a/b/c"}},
			{"backslash", "a backslash", `/a\b`, []string{"/ab", "/a/b"}},
			{"colon-and-brackets", "a colon and brackets", "/{a}:[b]?", []string{"/a:b", "/{a}:b"}},
			{"comma", "a comma", "/a,b", []string{"/a", "/b"}},
			{"percent", "a per cent sign", "/%2f", []string{"//", "/%2F"}},
		} {
			It("a topic is matched literally when it contains "+c.what, v.ID("4.7.3", "literal-character", c.id), keys, func() {
				topic := b.Topic()
				others := []string{}
				for _, o := range c.others {
					others = append(others, topic+o)
				}
				scenario.ExpectMatches(b, topic+c.filter, []string{topic + c.filter}, others)
			})
		}

		length := []string{"v311/1.5.3-string-length", "v5/1.5.4-string-length-range"}
		It("a topic may have 300 characters", v.ID("4.7.3", "long-topic-name"), Needs(probe.Wildcards), v.Statement(length...), func() {
			first := b.Topic()
			topic := first + "/" + strings.Repeat("characters", 29) // in one level: of those a server may allow few
			sub, pub := b.Connect("sub").Subscribe(first+"/+", 1), b.Connect("pub")
			pub.Send(wire.Publish{Topic: topic, QoS: 1, ID: 1, Payload: "long"})
			a := pub.Answer(wire.PUBACK)
			if a.Closed || a.Came && scenario.Refuses(a) { // a server may set a limit
				probe.Unsupported("the client may not publish there: %s", a.GomegaString())
			}
			probe.Warns(v.key(length...)).Expect(a).To(probe.BeA(wire.PUBACK), "a string may have 65535 bytes")
			passed := sub.Answer(wire.PUBLISH)
			if !v.is5() && !passed.Came && !passed.Closed { // nor can it say so in MQTT 3.1.1
				probe.Unsupported("the message is acknowledged but not forwarded, like an unauthorized one")
			}
			probe.Warns(v.key(length...)).Expect(passed).To(probe.BePacket(HaveField("Topic", topic)), "a string may have 65535 bytes")
		})

		// By itself, as all that takes a broker long: others would wait meanwhile.
		It("a topic with the maximum number of levels does not affect other clients", v.ID("4.7.3", "deepest-topic-isolation"), killsBrokers, v.Statement(scenario.IsolationKeys...), func() {
			defer scenario.AwaitIdle(b)
			watch := b.Bystander()
			unharmed := func(c *probe.Client) {
				GinkgoHelper()
				if !c.Gone() {
					scenario.AwaitIdle(b) // to take long is no harm
				}
				watch.Unharmed()
			}
			levels := 65536
			if !scenario.SubscribesQuickly(b, fewLevels) {
				levels = fewLevels
			}
			for _, name := range []string{strings.Repeat("/", levels-1), strings.Repeat("a/", levels/2-1), strings.Repeat("+/", levels/2-1) + "+"} {
				c := b.Connect("client")
				c.SendBytes(scenario.SubscribeBytes(b, name, 0))
				took := c.Within(b.Timeout, wire.SUBACK).Came
				unharmed(c)
				if !took || strings.Contains(name, "+") {
					break
				}
				c = b.Connect("pub")
				c.SendBytes(wire.Bytes(b.Version, wire.Publish{Topic: name, Payload: "deep"}))
				c.SendBytes(wire.Bytes(b.Version, wire.Pingreq{}))
				took = c.Within(b.Timeout, wire.PINGRESP).Came
				unharmed(c)
				if !took {
					break
				}
			}
		})
	})
}

func noNormalization(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-4.7.3-4", "v5/MQTT-4.7.3-4"}
	const composed, decomposed = "\u00e9", "e\u0301"
	for _, c := range []struct{ id, what, filter, other string }{
		{"case", "upper and lower case", "/A", "/a"},
		{"trailing-space", "a space at the end", "/a ", "/a"},
		{"trailing-slash", "a slash at the end", "/a/", "/a"},
		{"leading-slash", "a slash at the beginning", "//a", "/a"},
		{"double-slash", "two slashes", "/a//b", "/a/b"},
		{"composed-filter", "a composed and a decomposed letter", "/" + composed, "/" + decomposed},
		{"decomposed-filter", "a decomposed and a composed letter", "/" + decomposed, "/" + composed},
	} {
		It("topic matching does not normalize "+c.what, v.ID("4.7.3", "no-normalization", c.id), v.Statement(keys...), func() {
			topic := b.Topic()
			scenario.ExpectMatches(b, topic+c.filter, []string{topic + c.filter}, []string{topic + c.other})
		})
	}
}

func emptyTopics(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-4.7.3-1", "v5/MQTT-4.7.3-1"}
	It("an empty Topic Name in PUBLISH is rejected", v.ID("4.7.3", "empty-topic-name"), Disruptive, v.Statement(keys...), func() {
		scenario.ExpectPublishRejected(b, v.key(keys...), "an empty Topic Name closes the connection", func(string) []byte {
			return wire.Bytes(b.Version, wire.Publish{Topic: "", QoS: scenario.OrdinaryQoS(b), ID: 9, Payload: "without-topic"})
		})
	})

	It("an empty Topic Filter in SUBSCRIBE is rejected", v.ID("4.7.3", "empty-topic-filter"), Disruptive, v.Statement(keys...), func() {
		c := b.Connect("client").Subscribe(b.Topic(), 0)
		c.SendBytes(scenario.SubscribeBytes(b, "", 0))
		a := c.Answer(wire.SUBACK)
		if a.Came {
			probe.Reaction(v.key(keys...)).Expect(a).To(probe.BePacket(HaveField("Codes", HaveEach(BeNumerically(">=", 0x80)))), "an empty filter is not granted")
			return
		}
		probe.Reaction(v.key(keys...)).Expect(c).To(probe.BeClosed(), "the server sends a failure code in SUBACK or closes the connection")
	})

	It("an empty Will Topic is rejected", v.ID("4.7.3", "empty-will-topic"), Disruptive, v.Statement(keys...), func() {
		b.Connect("twin", probe.WithWill(wire.Will{Topic: b.Topic("will"), Payload: []byte("gone")})).Disconnect()
		scenario.ExpectConnectRejected(b, v.key(keys...), "an empty Will Topic", wire.Bytes(b.Version, b.ConnectPacket(probe.WithWill(wire.Will{Topic: "", Payload: []byte("gone")}))))
	})

	nul := []string{"v311/MQTT-4.7.3-2", "v5/MQTT-4.7.3-2"}
	It("U+0000 in the Topic Name of a PUBLISH is rejected", v.ID("4.7.3", "null-in-publish"), v.Statement(nul...), func() {
		scenario.ExpectPublishRejected(b, v.key(nul...), "U+0000 in a Topic Name closes the connection", func(topic string) []byte {
			return wire.Bytes(b.Version, wire.Publish{Topic: topic + "/\x00", QoS: 0})
		})
	})

	It("U+0000 in a Topic Filter of an UNSUBSCRIBE is rejected", v.ID("4.7.3", "null-in-unsubscribe"), v.Statement(nul...), func() {
		scenario.ExpectPacketRejected(b, v.key(nul...), "U+0000 in a Topic Filter closes the connection", wire.Bytes(b.Version, wire.Unsubscribe{ID: 9, Filters: []string{b.Topic("\x00")}}))
	})
}

func slash(b *probe.Broker, v version) {
	// Other runs of this check use the topic too: the message is known by its payload.
	It("a single slash is a valid topic", v.ID("4.7.3", "slash-only-topic"), v.Statement("v311/4.7.3-slash-only", "v5/4.7.3-slash-only"), func() {
		scenario.RequireExclusive(b, `would send a message to any other subscriber of the topic "/"`)
		own := b.Topic()
		barred := func() bool { // a user may have no topics but those of the suite
			GinkgoHelper()
			return !scenario.RoundTrips(b, strings.TrimPrefix(own, b.TopicRoot()))
		}
		sub, pub := b.Connect("sub").Subscribe("/", 1), b.Connect("pub")

		pub.Send(wire.Publish{Topic: "/", QoS: 1, ID: 1, Payload: own})

		a := pub.Answer(wire.PUBACK)
		if a.Came && scenario.Refuses(a) || a.Closed && barred() {
			probe.Unsupported("the client may not publish there: %s", a.GomegaString())
		}
		Expect(a).To(probe.BeA(wire.PUBACK), "the server accepts / as a Topic Name")
		mine := func(p wire.Publish) bool { return p.Payload == own } // others publish there too
		got := scenario.Collect(sub, scenario.Until(func(got []wire.Publish) bool { return slices.ContainsFunc(got, mine) }))
		if !slices.ContainsFunc(got, mine) && barred() {
			probe.Unsupported("the broker forwards no message outside %s", b.TopicRoot())
		}
		Expect(got).To(ContainElement(And(HaveField("Payload", own), HaveField("Topic", "/"))), "the filter / matches the topic /")
	})
}

func manyLevels(b *probe.Broker, v version) {
	keys := []string{"v311/4.7.3-many-levels", "v5/4.7.3-many-levels"}
	It("the server may limit the number of levels in a Topic Name", v.ID("4.7.3", "topic-level-limit"), killsBrokers, v.Observation(keys...), func() {
		defer scenario.AwaitIdle(b)
		most := "none"
		for _, n := range []string{"100", "300", "1000", "10000"} {
			topic, levels := b.Topic(), map[string]int{"100": 100, "300": 300, "1000": 1000, "10000": 10000}[n]
			topic += strings.Repeat("/l", max(0, levels-1-strings.Count(topic, "/")))
			if !scenario.RoundTrips(scenario.Patiently(b), topic) { // to be slow is no limit
				break
			}
			most = n
		}
		probe.ObserveChoice(v.key(keys...), scenario.Either(most == "none", most, "levels-"+most), "of topics with 100, 300, 1000 and 10000 levels, messages are forwarded up to %s", most)
	})
}

func permissions(b *probe.Broker, v version) {
	key := "v311/4.7.3-selective-authorization"
	It("the server may refuse or silently ignore an unauthorized filter", v.ID("4.7.3", "unauthorized-filter"), v.Observation(key), func() {
		guarded, denied := scenario.DeniedFilter(b)
		c := guarded.Connect("client").Subscribe(b.Topic(), 1)
		said, _ := scenario.RequestOutcome(c, scenario.SubscribePacket(c, denied, 1))
		probe.ObserveChoice(key, said.Choice, "a filter that the user may not subscribe to: %s", said)
	})
}

// fewLevels are as many as a broker may search level by level, each from the start of
// the name, and be done at once.
const fewLevels = 4000
