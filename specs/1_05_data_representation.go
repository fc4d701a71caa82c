package specs

import (
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// dataRepresentation holds the checks of section 1.5, Data representation.
func dataRepresentation(b *probe.Broker, v version) {
	Describe("1.5 UTF-8 encoded strings:", func() {
		unusualStrings(b, v)

		It("the server closes the connection on a Topic Name with a surrogate (ED A0 80)", v.ID(v.section("1.5.3", "1.5.4"), "ill-formed-topic-name", "surrogate"),
			v.Statement("v311/MQTT-1.5.3-1", "v5/MQTT-1.5.4-1", "v5/1.5.4-ill-formed-utf8-malformed"), func() {
				scenario.ExpectPublishRejected(b, v.key("v311/MQTT-1.5.3-1", "v5/MQTT-1.5.4-1"), "an ill-formed string closes the connection",
					func(topic string) []byte {
						return wire.Bytes(b.Version, wire.Publish{Topic: topic + "/\xed\xa0\x80", QoS: 1, ID: 9})
					})
			})

		It("the server closes the connection on a Topic Filter that is ill-formed UTF-8", v.ID(v.section("1.5.3", "1.5.4"), "ill-formed-topic-filter"),
			v.Statement("v311/MQTT-1.5.3-1", "v5/MQTT-1.5.4-1", "v5/1.5.4-ill-formed-utf8-malformed"), func() {
				scenario.ExpectSubscribeRejected(b, v.key("v311/MQTT-1.5.3-1", "v5/MQTT-1.5.4-1"), "an ill-formed string closes the connection",
					wire.Bytes(b.Version, wire.Subscribe{ID: 9, Subscriptions: []wire.Subscription{{Filter: b.Topic("\xed\xbf\xbf")}}}))
			})

		It("the server closes the connection on a Topic Name with U+0000", v.ID(v.section("1.5.3", "1.5.4"), "null-in-topic-name"),
			v.Statement("v311/MQTT-1.5.3-2", "v5/MQTT-1.5.4-2", "v5/1.5.4-nul-malformed"), func() {
				scenario.ExpectPublishRejected(b, v.key("v311/MQTT-1.5.3-2", "v5/MQTT-1.5.4-2"), "U+0000 closes the connection",
					func(topic string) []byte {
						return wire.Bytes(b.Version, wire.Publish{Topic: topic + "/a\x00b", QoS: 1, ID: 9})
					})
			})

		It("the server closes the connection on a Topic Filter with U+0000", v.ID(v.section("1.5.3", "1.5.4"), "null-in-topic-filter"),
			v.Statement("v311/MQTT-1.5.3-2", "v5/MQTT-1.5.4-2", "v5/1.5.4-nul-malformed"), func() {
				scenario.ExpectSubscribeRejected(b, v.key("v311/MQTT-1.5.3-2", "v5/MQTT-1.5.4-2"), "U+0000 closes the connection",
					wire.Bytes(b.Version, wire.Subscribe{ID: 9, Subscriptions: []wire.Subscription{{Filter: b.Topic("a\x00b")}}}))
			})

		It("U+FEFF at the start of a string is neither skipped nor stripped", v.ID(v.section("1.5.3", "1.5.4"), "bom-at-start"),
			v.Statement("v311/MQTT-1.5.3-3", "v5/MQTT-1.5.4-3"), func() {
				requireNonASCIITopics(b)
				plain := b.Topic()
				marked := "\xef\xbb\xbf" + plain
				sub := b.Connect("sub").Subscribe(marked, 1).Subscribe(plain, 1)

				b.Connect("pub").Publish(wire.Publish{Topic: marked, QoS: 1, Payload: "marked"})

				// To some users such a topic may not be open.
				Expect(sub.Delivery()).To(HaveField("Topic", marked), "the server forwards the Topic Name with its U+FEFF")
			})
	})

	Describe("2.1 Fixed header:", func() { fiveBytePropertyLength(b, v) })
	if !v.is5() {
		return
	}
	padded := "v5/1.5.5-vbi-not-minimal"
	Describe("2.1.4 Remaining Length:", func() {
		It("a Variable Byte Integer that uses more bytes than necessary is rejected", v.ID("1.5.5", "non-minimal-length"), v.Statement(padded), func() {
			watch, topic := b.Bystander(), b.Topic()
			var clients []*probe.Client
			for _, c := range []struct {
				what string
				raw  []byte
			}{
				{"PINGREQ", []byte{0xc0, 0x80, 0x00}},
				{"PUBLISH", wire.Overlong(wire.Bytes(b.Version, wire.Publish{Topic: topic}))},
				{"a Property Length of PUBLISH", wire.Bytes(b.Version, wire.Frame{Type: wire.PUBLISH, Body: slices.Concat(scenario.EncodedString(topic), []byte{0x80, 0x00})})},
				{"a Subscription Identifier", wire.Bytes(b.Version, wire.Frame{Type: wire.SUBSCRIBE, Flags: 2, Body: slices.Concat([]byte{0, 1, 3, 0x0b, 0x85, 0x00}, scenario.EncodedString(topic), []byte{0})})},
				{"the Property Length of PUBREL", []byte{0x62, 5, 0, 9, 0, 0x80, 0x00}},
				{"the Property Length of SUBSCRIBE", wire.Bytes(b.Version, wire.Frame{Type: wire.SUBSCRIBE, Flags: 2, Body: slices.Concat([]byte{0, 1, 0x80, 0x00}, scenario.EncodedString(topic), []byte{0})})},
			} {
				client := b.Connect(c.what)
				client.SendBytes(c.raw)
				clients = append(clients, client)
			}
			probe.Reaction(padded).Expect(scenario.SortedNames(probe.StillOpen(clients...))).To(BeEmpty(), "the server rejects a Variable Byte Integer that uses more bytes than necessary")
			watch.Unharmed()
		})
	})

	Describe("1.5.7 UTF-8 String Pair:", func() { brokenPairs(b, v) })
}

// requireNonASCIITopics ends the check unless another character of three bytes arrives
// intact in a Topic Name: otherwise U+FEFF is not what the server gets wrong.
func requireNonASCIITopics(b *probe.Broker) {
	GinkgoHelper()
	topic := b.Topic("\u20ac")
	sub := b.Connect("control").Subscribe(topic, 1)
	b.Connect("control pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "control"})
	if p := sub.Delivery(); p.Topic != topic {
		probe.Inconclusive("the set-up needs a message on %q, but got %s", topic, p)
	}
}

// unusualStrings judges strings that are legal and rarely seen.
func unusualStrings(b *probe.Broker, v version) {
	length := []string{"v311/1.5.3-string-length", "v5/1.5.4-string-length-range"}
	It("an empty User Name does not make CONNECT malformed", v.ID(v.section("1.5.3", "1.5.4"), "empty-user-name"), v.Statement(length...), func() {
		scenario.RequireAnyUser(b)

		scenario.ExpectNotMalformed(b, v.key(length...), scenario.ConnectAs(b, "", "password"), "an empty User Name is valid")
	})

	It("the server may accept or refuse a User Name and a Password of 65535 bytes", v.ID(v.section("1.5.3", "1.5.4"), "longest-credentials"), v.Observation(length...), func() {
		how := scenario.Observed{Choice: "no-answer", Text: "are not answered"}
		switch a := scenario.ConnectAs(b, scenario.LongText(65535), scenario.LongText(65535)); {
		case scenario.IsSuccess(a):
			how = scenario.Observed{Choice: "accepted", Text: "are accepted"}
		case a.Came:
			how = scenario.Observed{Choice: "rejected", Text: "are refused with a CONNACK"}
		case a.Closed:
			how = scenario.Observed{Choice: "closes", Text: "close the connection"}
		}
		probe.ObserveChoice(v.key(length...), how.Choice, "a User Name and a password of 65535 bytes %s", how)
	})

	control := []string{"v311/1.5.3-control-characters-receiver", "v5/1.5.4-disallowed-code-points-receiver"}
	It("the server may accept or reject a control character in a Topic Name", v.ID(v.section("1.5.3", "1.5.4"), "control-character-in-topic-name"), Needs(probe.Wildcards), v.Observation(control...), func() {
		topic := b.Topic()
		sub, pub := b.Connect("sub").Subscribe(topic+"/#", 1), b.Connect("pub")
		pub.Send(wire.Publish{Topic: topic + "/a\x01b", QoS: 1, ID: 1, Payload: "control"})
		a := pub.Answer(wire.PUBACK)
		pub.LetPassOn(b.Timeout)
		what := scenario.Observed{Choice: "discarded", Text: "is accepted but not forwarded"}
		switch passed := scenario.Collect(sub, scenario.After(b.Connect("end"), topic+"/end", 1)); {
		case len(passed) > 0 && passed[0].Topic == topic+"/a\x01b":
			what = scenario.Observed{Choice: "forwarded", Text: "is forwarded unchanged"}
		case len(passed) > 0:
			what = scenario.Observed{Choice: "altered", Text: "is forwarded with changes"}
		case !a.Came:
			what = scenario.Observed{Choice: "closes", Text: "closes the connection"}
		}
		probe.ObserveChoice(v.key(control...), what.Choice, "a Topic Name with U+0001 %s", what)
	})
}

func fiveBytePropertyLength(b *probe.Broker, v version) {
	most := []string{"v311/2.2.3-remaining-length-max", "v5/1.5.5-vbi-max-four-bytes"}
	if v.is5() {
		It("the server closes the connection on a PUBLISH whose Property Length has five bytes", v.ID("1.5.5", "five-byte-property-length"), v.Statement(most...), func() {
			scenario.ExpectPublishRejected(b, v.key(most...), "a Variable Byte Integer has at most four bytes", func(topic string) []byte {
				return wire.Bytes(b.Version, wire.Frame{Type: wire.PUBLISH, Body: slices.Concat(scenario.EncodedString(topic+"/long"), []byte{0x80, 0x80, 0x80, 0x80, 0x00, 'x'})})
			})
		})
	}
}

func brokenPairs(b *probe.Broker, v version) {
	const key = "v5/MQTT-1.5.7-1"
	const why = "the name and the value of a User Property are valid UTF-8 strings"
	ill := wire.Properties{scenario.UserProperty("a\xff", "value")}
	It("a User Property in PUBLISH with an invalid byte (FF) in its name closes the connection", v.ID("1.5.7", "invalid-pair-publish", "name", "invalid-byte"), v.Statement(key, "v5/1.5.7-string-pair-malformed"), func() {
		scenario.ExpectPublishRejected(b, key, why, func(topic string) []byte { return scenario.PublishBytes(b, topic, ill...) })
	})

	// Of CONNECT the server has to check the format [v5/MQTT-3.1.4-1].
	It("a CONNECT with an ill-formed User Property is refused", v.ID("1.5.7", "invalid-pair-connect"), v.Statement(key), func() {
		b.Connect("twin", probe.Properties(scenario.UserProperty("name", "value"))).Disconnect()
		scenario.ExpectNotAccepted(b, probe.For(key), why, b.ConnectPacket(probe.Properties(scenario.UserProperty("name", "a\xff"))))
	})
}
