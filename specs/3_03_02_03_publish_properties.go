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

// publishProperties holds the checks of section 3.3.2.3, PUBLISH Properties.
func publishProperties(b *probe.Broker, v version) {
	Describe("3.3.2.3 PUBLISH Properties:", func() { otherVersion(b, v) })
	if !v.is5() {
		return
	}
	Describe("3.3.2.3 PUBLISH Properties:", func() {
		unalteredProperties(b, v)
		userProperties(b, v)
		wholeMessages(b, v)
		brokenTexts(b, v)
		brokenMessage(b, v)
		wrongFormat(b, v)

		for _, qos := range []byte{0, 2} {
			for _, u := range scenario.ForwardedProperties {
				It(u.What+" is forwarded unchanged at QoS "+scenario.Digit(qos), v.ID("3.3.2", "property-forwarded-at-qos", propertyLevel(u.Sent.ID), qosLevel(qos)), needsAtQoS(qos), v.Statement(u.Key), func() {
					scenario.ExpectPropertyAtQoS(b, qos, u.Sent)
				})
			}

			It("all User Properties are forwarded at QoS "+scenario.Digit(qos), v.ID("3.3.2", "property-forwarded-at-qos", propertyLevel(wire.UserProperty), qosLevel(qos)), needsAtQoS(qos), v.Statement("v5/MQTT-3.3.2-17"), func() {
				scenario.ExpectPropertyAtQoS(b, qos, scenario.UserProperty("name", "value"))
			})
		}

		empty := v.key("v5/MQTT-4.7.3-1")
		It("an empty Response Topic closes the connection", v.ID("3.3.2", "empty-response-topic"), v.Statement(empty), func() {
			scenario.ExpectTopicRejected(b, empty, "the Response Topic has at least one character", func(topic string) []byte {
				return scenario.PublishBytes(b, topic, wire.Property{ID: wire.ResponseTopic})
			})
		})
	})
}

// otherVersion is about messages between clients of the two versions: each
// side has its own format, and MQTT 3.1.1 has no properties.
func otherVersion(b *probe.Broker, v version) {
	for _, p := range scenario.Paths(b) {
		It("the packet format is converted between MQTT versions for a message "+p.Name, v.ID("3.3.2", "cross-version-message", p.ID), Needs(p.Needs...), v.Statement("v311/7.1.1-packet-format", "v5/7.1.1-packet-format"), func() {
			m := scenario.Message(b, slices.Concat(scenario.UnsortedUserProperties, wire.Properties{scenario.ForwardedProperties[1].Sent})...)
			sub := p.Deliver(scenario.Transfer{From: scenario.InOtherVersion(b), To: b, Message: m})

			a := sub.Answer(wire.PUBLISH)
			scenario.Needed(a, m.Topic)
			Expect(a).To(probe.BePacket(And(HaveField("Topic", m.Topic), HaveField("Payload", m.Payload))), "the message arrives with its topic and payload intact and no bytes between them")
		})
	}
}

func unalteredProperties(b *probe.Broker, v version) {
	for _, u := range scenario.ForwardedProperties {
		for _, p := range scenario.SinglePaths {
			It(u.What+" is forwarded unchanged with a message "+p.Name, v.ID("3.3.2", "property-forwarded", propertyLevel(u.Sent.ID), p.ID), Needs(p.Needs...), v.Statement(u.Key), func() {
				got := p.Delivery(b, scenario.Message(b, u.Sent))

				scenario.ExpectProperty(got, u.Sent)
			})
		}
	}

	for _, p := range scenario.SinglePaths {
		It("the server does not add a Payload Format Indicator to a message "+p.Name, v.ID("3.3.2", "payload-format-not-added", p.ID), Needs(p.Needs...), v.Statement("v5/MQTT-3.3.2-4"), func() {
			for _, sent := range []wire.Properties{nil, {{ID: wire.PayloadFormatIndicator, Int: 0}}} {
				got := p.Delivery(b, scenario.Message(b, sent...))

				Expect(got.Properties.Number(wire.PayloadFormatIndicator, 0)).To(BeZero(), "the server forwards a Payload Format Indicator that is 0 or absent as 0 or absent")
			}
		})
	}

	for _, u := range scenario.ForwardedProperties[2:] {
		It(u.What+" is forwarded even if it is empty", v.ID("3.3.2", "empty-property-forwarded", propertyLevel(u.Sent.ID)), v.Statement(u.Key), func() {
			empty := wire.Property{ID: u.Sent.ID}
			got := scenario.PathLive.Delivery(b, scenario.Message(b, empty))

			scenario.ExpectProperty(got, empty) // an empty value is not the same as none
		})
	}
}

func userProperties(b *probe.Broker, v version) {
	for _, p := range scenario.SinglePaths {
		It("all User Properties are forwarded with a message "+p.Name, v.ID("3.3.2", "property-forwarded", propertyLevel(wire.UserProperty), p.ID), Needs(p.Needs...), v.Statement("v5/MQTT-3.3.2-17", "v5/3.3.2.3.7-user-property-repeats"), func() {
			got := p.Delivery(b, scenario.Message(b, unusualUserProperties...))

			Expect(got).To(scenario.HaveUserProperties(unusualUserProperties, false), "the server forwards each User Property as often as it was sent")
		})

		all, order, repeats := "v5/MQTT-3.3.2-17", "v5/MQTT-3.3.2-18", "v5/3.3.2.3.7-user-property-repeats"
		if p.Name == scenario.PathWill.Name {
			all, order = "v5/3.1.3.2-will-properties-forwarded", "v5/MQTT-3.1.3-10"
			repeats = "v5/3.1.3.2.8-will-user-property-repeats"
		}
		It("User Properties keep their order in a message "+p.Name, v.ID("3.3.2", "user-property-order", p.ID), Needs(p.Needs...), v.Statement(order, all, repeats), func() {
			sent := scenario.UnsortedUserProperties
			got := p.Delivery(b, scenario.Message(b, sent...))

			probe.For(all).Expect(got).To(scenario.HaveUserProperties(sent, false), "the server forwards each User Property")
			Expect(got).To(scenario.HaveUserProperties(sent, true), "the server forwards the User Properties in the order in which they were sent")
		})
	}
}

// wholeMessages are about messages with every property that they may have.
func wholeMessages(b *probe.Broker, v version) {
	for _, w := range []struct {
		path scenario.Path
		key  string
		twin *scenario.Path // loses nothing, or there is nothing to judge
	}{
		{scenario.PathRetained, "v5/3.3.1.3-retained-properties-kept", &scenario.PathLive},
		{scenario.PathWill, "v5/3.1.3.2-will-properties-forwarded", nil},
		{scenario.PathRetainedWill, "v5/3.3.1.3-retained-properties-kept", &scenario.PathWill},
		{scenario.PathQueuedWill, "v5/3.1.3.2-will-properties-forwarded", &scenario.PathQueued},
	} {
		It("all properties are forwarded together with a message "+w.path.Name, v.ID("3.3.2", "all-properties-forwarded", w.path.ID), Needs(w.path.Needs...), v.Statement(w.key), func() {
			if w.twin != nil {
				if _, lost := scenario.PropertiesLostOn(b, *w.twin); len(lost) > 0 {
					probe.Inconclusive("a message %s loses properties as well", w.twin.Name)
				}
			}
			got, lost := scenario.PropertiesLostOn(b, w.path)
			Expect(got).To(probe.Matcher("every property", func(wire.Publish) bool { return len(lost) == 0 }), "the server forwards every property, also %s", strings.Join(lost, ", "))
		})
	}
}

// brokenTexts are about properties that have to be UTF-8 Encoded Strings.
func brokenTexts(b *probe.Broker, v version) {
	for _, s := range []struct {
		id  wire.PropertyID
		key string
	}{
		{wire.ResponseTopic, "v5/MQTT-3.3.2-13"},
		{wire.ContentType, "v5/MQTT-3.3.2-19"},
	} {
		It(s.id.String()+" with an invalid byte (FF) closes the connection", v.ID("3.3.2", "invalid-string", propertyLevel(s.id), "invalid-byte"), v.Statement(s.key), func() {
			scenario.ExpectPublishRejected(b, s.key, s.id.String()+" is a valid UTF-8 string", func(topic string) []byte {
				return scenario.PublishBytes(b, topic, wire.Property{ID: s.id, Str: "\xff"})
			})
		})
	}

	const wild = "v5/MQTT-3.3.2-14"
	It("the Response Topic 'mqttcheck/a/+' closes the connection", v.ID("3.3.2", "wildcard-in-response-topic", "plus"), v.Statement(wild), func() {
		scenario.ExpectTopicRejected(b, wild, "the Response Topic has no wildcard", func(topic string) []byte {
			return scenario.PublishBytes(b, topic, wire.Property{ID: wire.ResponseTopic, Str: "mqttcheck/a/+"})
		})
	})
}

func brokenMessage(b *probe.Broker, v version) {
	for _, s := range scenario.SingleMessageProperties {
		if s.InPublish == "" {
			continue
		}
		It(s.ID.String()+" twice closes the connection", v.ID("3.3.2", "duplicate-property", propertyLevel(s.ID)), v.Statement(s.InPublish), func() {
			scenario.ExpectPublishRejected(b, s.InPublish, "the property may appear only once", func(topic string) []byte {
				return scenario.PublishBytes(b, topic, s.Property, s.Other)
			})
		})
	}

	const value = "v5/3.3.2.3.2-payload-format-value"
	It("Payload Format Indicator 2 closes the connection", v.ID("3.3.2", "invalid-payload-format-indicator"), v.Statement(value), func() {
		scenario.ExpectPublishRejected(b, value, "Payload Format Indicator is 0 or 1", func(topic string) []byte {
			return scenario.PublishBytes(b, topic, wire.Property{ID: wire.PayloadFormatIndicator, Int: 2})
		})
	})
}

func wrongFormat(b *probe.Broker, v version) {
	const check = "v5/3.3.2.3.2-payload-format-check"
	format := wire.Properties{{ID: wire.PayloadFormatIndicator, Int: 1}}
	for _, qos := range []byte{0, 1, 2} {
		It("the server may validate the payload against its Payload Format Indicator at QoS "+scenario.Digit(qos), v.ID("3.3.2", "payload-format-validation", qosLevel(qos)), needsAtQoS(qos), v.Observation(check, "v5/3.3.2.3.2-utf8-payload", "v5/3.4.2.1-puback-pubrec-code-99", "v5/3.14.2.1-disconnect-code-99"), func() {
			topic := b.Topic()
			sub := b.Connect("sub").Subscribe(topic, qos)
			pub := b.Connect("pub")
			pub.Send(wire.Publish{Topic: topic, QoS: qos, ID: 7, Payload: "\xff", Properties: format})
			var answers []wire.Received
			if qos == 0 {
				answers = pub.BeforePing()
			} else if a := pub.Answer(wire.PUBACK, wire.PUBREC, wire.DISCONNECT); a.Came {
				answers = append(answers, a.Received)
				if ack, ok := a.Packet.(wire.Ack); ok && ack.Type == wire.PUBREC && ack.Code < 0x80 {
					pub.Send(wire.Ack{Type: wire.PUBREL, ID: 7})
				}
				pub.LetPassOn(b.Timeout)
			}

			got := scenario.Collect(sub, scenario.After(b.Connect("end"), topic, qos))
			what := scenario.DescribeFate(got)
			codes := scenario.DescribeCodes(answers)
			probe.ObserveChoice(check, qosLevel(qos)+"-"+what.Choice+"-"+codes.Choice, "a payload that does not match its Payload Format Indicator is %s at QoS %d: %s", what, qos, codes)
		})
	}
}

// unusualUserProperties are User Properties with equal names, equal pairs, empty parts,
// and text of every kind but control characters, which a server may refuse.
var unusualUserProperties = wire.Properties{
	scenario.UserProperty("a", "1"), scenario.UserProperty("a", "1"), scenario.UserProperty("a", "2"), scenario.UserProperty("", ""), scenario.UserProperty("name only", ""), scenario.UserProperty("", "value only"),
	scenario.UserProperty("ключ", "値 🙂 e\u0301 é"), scenario.UserProperty(" space ", " "), scenario.UserProperty("long", strings.Repeat("0123456789", 20)),
}
