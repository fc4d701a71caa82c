package specs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// acknowledgements holds the checks of sections 3.4 to 3.7, PUBACK, PUBREC, PUBREL and PUBCOMP.
func acknowledgements(b *probe.Broker, v version) {
	if v.is5() {
		Describe("2.4 Reason Codes:", func() { payloadQuota(b, v) })
		nobody := "v5/3.4.2.1-puback-pubrec-code-10"
		It("3.4.2.1 Reason Codes: PUBACK and PUBREC may report that there is no matching subscriber", v.ID("3.4.2", "no-matching-subscribers-code"), v.Observation(nobody), func() {
			pub := b.Connect("pub")
			var choices, words []string
			for i, kind := range []wire.Type{wire.PUBACK, wire.PUBREC}[:max(1, pub.MaximumQoS())] {
				qos := byte(i + 1)
				pub.Send(wire.Publish{Topic: b.Topic(), QoS: qos, ID: uint16(qos), Payload: "unheard"})
				code := pub.Awaits(kind).Ack().Code
				choices, words = append(choices, scenario.CodesChoice(kind, code)), append(words, fmt.Sprintf("%s 0x%02x at QoS %d", kind, code, qos))
			}
			probe.ObserveChoice(nobody, strings.Join(choices, "-"), "a message without subscribers: %s", strings.Join(words, ", "))
		})

		for _, a := range scenario.ProblemCases {
			Describe(a.Section+" "+a.Name()+":", func() { reasonsLeftOut(b, v, a) })
		}

		Describe("3.6.2.1 PUBREL Reason Code:", Needs(probe.QoS2), func() { pubrelCode(b, v) })
		one := wire.AppendString([]byte{byte(wire.ReasonString)}, "why")
		for _, c := range []struct {
			section, name, key string
			to                 scenario.PacketSetup
		}{
			{"3.4.2", "3.4.2.2.2 PUBACK", "v5/3.4.2.2.2-puback-reason-string-twice", scenario.AckPacket(wire.PUBACK)},
			{"3.5.2", "3.5.2.2.2 PUBREC", "v5/3.5.2.2.2-pubrec-reason-string-twice", scenario.AckPacket(wire.PUBREC)},
			{"3.6.2", "3.6.2.2.2 PUBREL", "v5/3.6.2.2.2-pubrel-reason-string-twice", scenario.PubrelPacket},
			{"3.7.2", "3.7.2.2.2 PUBCOMP", "v5/3.7.2.2.2-pubcomp-reason-string-twice", scenario.AckPacket(wire.PUBCOMP)},
		} {
			It(c.name+": two Reason Strings close the connection", v.ID(c.section, "duplicate-reason-string"), v.Statement(c.key), func() {
				twin := b.Connect("twin")
				twin.SendBytes(scenario.Fault{Properties: one}.In(c.to(b, []*probe.Client{twin})[0]))
				twin.Ping()

				passed := scenario.ByClose(c.to)(b, []scenario.Fault{{What: "two Reason Strings", Properties: slices.Concat(one, one)}})

				probe.Reaction(c.key).Expect(passed).To(BeEmpty(), "the server closes the connection on two Reason Strings")
			})
		}

		Describe("3.4 PUBACK:", func() {
			const short = "v5/3.4.2.1-puback-short-form"
			It("the server accepts every valid encoding of the packet", v.ID("3.4.2", "puback-forms"), v.Statement(short, scenario.AckRepeats), func() {
				scenario.ExpectEachAckFormAccepted(b, short, 1, wire.PUBACK)
			})
		})

		Describe("3.5 PUBREC:", Needs(probe.QoS2), func() {
			const short, answered = "v5/3.5.2.1-pubrec-short-form", "v5/MQTT-4.3.3-4"
			It("the server accepts every valid encoding of the packet", v.ID("3.5.2", "pubrec-forms"), v.Statement(short, scenario.AckRepeats, answered), func() {
				topic := b.Topic()
				sub, pub := b.Connect("sub").Subscribe(topic, 2), b.Connect("pub")
				for _, form := range scenario.AckForms {
					pub.Publish(wire.Publish{Topic: topic, QoS: 2, Payload: "open"})
					id := sub.Unacknowledged().ID
					sub.Send(scenario.AckBytes(wire.PUBREC, id, form.Tail))
					key := short
					if len(form.Tail) > 2 {
						key = answered
					}
					probe.For(cmp.Or(form.Key, key)).Expect(sub.Answer(wire.PUBREL)).To(probe.BeA(wire.PUBREL), "PUBREC %s is followed by PUBREL", form.What)
					sub.Send(wire.Ack{Type: wire.PUBCOMP, ID: id})
					sub.Ping()
				}
			})
		})

		Describe("3.6 PUBREL:", Needs(probe.QoS2), func() {
			const short = "v5/3.6.2.1-pubrel-short-form"
			It("the server accepts every valid encoding of the packet", v.ID("3.6.2", "pubrel-forms"), v.Statement(short, scenario.AckRepeats), func() {
				topic := b.Topic()
				sub, pub := b.Connect("sub").Subscribe(topic, 1), b.Connect("pub")
				for _, form := range scenario.AckForms {
					pub.Send(wire.Publish{Topic: topic, QoS: 2, ID: 7, Payload: form.What})
					if a := pub.Awaits(wire.PUBREC); scenario.Refuses(a) {
						probe.Inconclusive("the broker refused the message: %s", a.GomegaString())
					}
					pub.Send(scenario.AckBytes(wire.PUBREL, 7, form.Tail))
					probe.For(cmp.Or(form.Key, short)).Expect(pub.Answer(wire.PUBCOMP)).To(probe.BePacket(HaveField("Code", byte(0))), "PUBREL %s is answered with PUBCOMP", form.What)
					scenario.AwaitNext(sub, form.What)
				}
			})
		})

		Describe("3.7 PUBCOMP:", Needs(probe.QoS2), func() {
			const short = "v5/3.7.2.1-pubcomp-short-form"
			It("the server accepts every valid encoding of the packet", v.ID("3.7.2", "pubcomp-forms"), v.Statement(short, scenario.AckRepeats), func() {
				scenario.ExpectEachAckFormAccepted(b, short, 2, wire.PUBCOMP)
			})
		})
	}

	Describe("3.9.3 SUBACK:", func() {
		if !v.is5() {
			return
		}
		const published = "v5/3.4.2.1-puback-pubrec-code-91"
		It("the server may accept or refuse a QoS 1 PUBLISH that reuses the Packet Identifier of a QoS 2 message in flight", v.ID("3.4.2", "identifier-in-use-code"), Needs(probe.QoS2), v.Observation(published), func() {
			c := b.Connect("client")
			if c.Limit(wire.ReceiveMaximum, 2) < 2 {
				probe.Unsupported("CONNACK says Receive Maximum = 1")
			}
			id := scenario.PublishWithoutPubrel(b, c)
			said, _ := scenario.RequestOutcome(c, wire.Publish{Topic: b.Topic(), QoS: 1, ID: id, Payload: "another"})
			probe.ObserveChoice(published, said.Choice, "PUBLISH at QoS 1 with the Packet Identifier of a message in flight: %s", said)
		})
	})
}

func payloadQuota(b *probe.Broker, v version) {
	const ofPayloads = "v5/3.4.2.1-puback-pubrec-code-97"
	It("the server may accept or refuse a large payload", v.ID("3.4.2", "payload-quota"), v.Observation(ofPayloads), func() {
		const long = 20_000
		c := b.Connect("client")
		p := wire.Publish{Topic: b.Topic(), QoS: 1, ID: c.NextID(), Payload: scenario.LongText(long)}
		if size := uint32(len(wire.Bytes(b.Version, p))); c.MaximumQoS() == 0 || c.Limit(wire.MaximumPacketSize, size) < size {
			probe.Unsupported("CONNACK rules out a payload of %d bytes at QoS 1", long)
		}
		said, _ := scenario.RequestOutcome(c, p)
		probe.ObserveChoice(ofPayloads, said.Choice, "a payload of %d bytes that nobody subscribes to: %s", long, said)
	})
}

func reasonsLeftOut(b *probe.Broker, v version, a scenario.ProblemCase) {
	for _, id := range []wire.PropertyID{wire.ReasonString, wire.UserProperty} {
		cited := []string{map[wire.PropertyID]string{wire.ReasonString: a.Reason, wire.UserProperty: a.User}[id]}
		if a.Answered != "" {
			cited = append(cited, a.Answered)
		}
		It("the server omits the "+id.String()+" if it would exceed the client's Maximum Packet Size", v.ID(a.Section, "property-omitted-to-fit", a.ID, propertyLevel(id)), v.Statement(cited...), func() {
			connack := scenario.ConnackSize(b)
			full := a.Explains(b, connack, id)
			for _, limit := range scenario.LimitsAround(full, id, connack, a.Kind) {
				c := a.Provoke(b, connack, scenario.WithMaximumPacketSize(limit))
				came := a.Answers(c)
				for _, r := range came {
					if scenario.HasProperty(r, id) {
						Expect(len(r.Raw)).To(BeNumerically("<=", limit), "%s has no %s where that makes it larger than %d bytes", a.Kind, id, limit)
					}
				}
				if a.Answered != "" {
					probe.For(a.Answered).Expect(came).NotTo(BeEmpty(), "the server sends %s without the property", a.Kind)
				}
			}
		})
	}
}

func pubrelCode(b *probe.Broker, v version) {
	const key = "v5/MQTT-3.6.2-1"
	legal := probe.BePacket(HaveField("Code", BeElementOf(byte(0), byte(0x92))))

	It("the code is 0x00 or 0x92 for an unknown Packet Identifier", v.ID("3.6.2", "pubrel-code-unknown-identifier"), v.Statement(key), func() {
		c := b.Connect("client")

		c.Send(wire.Ack{Type: wire.PUBREC, ID: 7})

		rel := c.Answer(wire.PUBREL)
		if !rel.Came {
			probe.Unsupported("the broker sends no PUBREL for an identifier that is not known: %s", rel.GomegaString())
		}
		Expect(rel).To(legal, "PUBREL has a Reason Code that is defined for it")
	})
}
