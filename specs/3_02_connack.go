package specs

import (
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// connack holds the checks of section 3.2, CONNACK.
func connack(b *probe.Broker, v version) {
	Describe("3.2 CONNACK:", func() { connackFlags(b, v) })

	Describe("3.1.4 CONNECT actions:", func() {
		code := v.key("v311/3.2.2.3-code-4", "v5/3.2.2.2-connack-code-86")
		It("a wrong password is refused with a code for bad credentials", v.ID("3.2.2", "wrong-password-code"), v.Statement(code, "v311/3.2.2.3-code-5", "v5/3.2.2.2-connack-code-87"), func() {
			a := scenario.AwaitRefusal(scenario.WrongPassword.Refused(b))
			if !a.Came {
				probe.Unsupported("the broker refuses without a CONNACK")
			}
			fitting := BeElementOf(byte(4), byte(5))
			if v.is5() {
				fitting = BeElementOf(byte(0x86), byte(0x87), byte(0x80), byte(0x8a)) // banned after too many
			}
			probe.Warns(code).Expect(a).To(probe.BePacket(HaveField("Code", fitting)), "the code says that the credentials are wrong")
		})
	})

	if v.is5() {
		Describe("3.2.2.2 Connect Reason Code:", func() {
			for _, r := range invalidConnects5 {
				It("the server closes the connection after it refuses "+r.What, v.ID("3.2.2", "rejection-closes", r.ID), v.Statement("v5/MQTT-3.2.2-7"), func() {
					c := r.Refused(b)
					a := c.Answer(wire.CONNACK)
					switch {
					case scenario.IsSuccess(a):
						probe.Unsupported("the broker accepts a CONNECT with %s", r.What)
					case !a.Came:
						probe.Unsupported("the broker refuses without a CONNACK")
					}
					Expect(c).To(probe.BeClosed(), "the server closes the connection after a refusal")
				})
			}

			observedCodes(b, v)
		})
	}
}

// expectEndedSessionAbsent asserts Session Present 0 after a Session that was to end with its
// connection. If its subscription is still there, the flag is right and the check is blocked.
func expectEndedSessionAbsent(b *probe.Broker, v version, id, topic string) {
	GinkgoHelper()
	scenario.Settle(b)
	c, ack := scenario.ConnectWithConnack(b, "later", probe.ID(id), probe.Persistent)
	if ack.SessionPresent() {
		pub := b.Connect("pub")
		end := pub.SentinelAside(c)
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "control"})
		if len(scenario.Collect(c, scenario.UpTo(end))) > 0 {
			probe.Blocked(v.key("v311/MQTT-3.1.2-6", "v5/MQTT-4.1.0-2"), "the broker keeps a Session that was to end with its connection")
		}
	}
	Expect(ack).To(haveSessionPresent(false), "the server sets Session Present to 0 when it has no Session for the client")
}

func connackFlags(b *probe.Broker, v version) {
	It("CONNACK is the first packet, even with queued messages and pipelined packets", v.ID("3.2", "connack-first"), Needs(probe.Sessions), v.Statement("v311/MQTT-3.2.0-1", "v5/MQTT-3.2.0-1"), func() {
		id, topic := b.ClientID(), b.Topic()
		b.Connect("first", probe.ID(id), probe.Persistent).Subscribe(topic, 1).Disconnect()
		b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "queued"})
		again := b.Open("again")

		again.Send(b.ConnectPacket(probe.ID(id), probe.Persistent), wire.Pingreq{})

		if !again.Answer(wire.PINGRESP).Came {
			probe.Inconclusive("no PINGRESP to the PINGREQ that was sent right after CONNECT")
		}
		Expect(again.History()[0]).To(HaveField("Type", wire.CONNACK), "the first packet that the server sends is CONNACK")
	})

	It("Session Present is 0 on a clean start, with or without a stored Session", v.ID("3.2.2", "session-present-clean-connect"), v.Statement("v311/MQTT-3.2.2-1", "v5/MQTT-3.2.2-2"), func() {
		id := b.ClientID()
		_, ack := scenario.ConnectWithConnack(b, "new", probe.ID(id))
		Expect(ack).To(haveSessionPresent(false), "the server sets Session Present to 0 when it has no Session for the client")
		b.Connect("stored", probe.ID(id), probe.Persistent).Disconnect()
		_, ack = scenario.ConnectWithConnack(b, "clean", probe.ID(id))
		Expect(ack).To(haveSessionPresent(false), "a clean start discards the Session")
	})

	It("Session Present is 1 when a Session is resumed", v.ID("3.2.2", "session-present-resumed"), v.Statement("v311/MQTT-3.2.2-2", "v5/MQTT-3.2.2-3"), func() {
		id, topic := b.ClientID(), b.Topic()
		b.Connect("first", probe.ID(id), probe.Persistent).Subscribe(topic, 1).Disconnect()
		again, ack := scenario.ConnectWithConnack(b, "again", probe.ID(id), probe.Persistent)
		if !ack.SessionPresent() {
			b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "stored"})
			if !again.Answer(wire.PUBLISH).Came {
				probe.Inconclusive("the broker has stored no Session that could be present")
			}
		}
		Expect(ack).To(haveSessionPresent(true), "the server sets Session Present to 1 when it resumes a Session")
	})

	It("Session Present is 0 when no Session is stored", v.ID("3.2.2", "session-present-no-session"), v.Statement("v311/MQTT-3.2.2-3", "v5/MQTT-3.2.2-3"), func() {
		id, topic := b.ClientID(), b.Topic()
		c, ack := scenario.ConnectWithConnack(b, "new", probe.ID(id), probe.Persistent)
		Expect(ack).To(haveSessionPresent(false), "an unknown Client Identifier has no Session")
		c.Disconnect()
		c, ack = scenario.ConnectWithConnack(b, "clean", probe.ID(id))
		scenario.RequireSessionEnded(ack)
		c.Subscribe(topic, 1).Disconnect()
		expectEndedSessionAbsent(b, v, id, topic)
	})

	if v.is5() {
		return
	}
	for _, r := range invalidConnects311 {
		It("Session Present is 0 when the server refuses "+r.What, v.ID("3.2.2", "rejection-session-present", r.ID), v.Statement("v311/MQTT-3.2.2-4"), func() {
			a := scenario.AwaitRefusal(r.Refused(b))
			if !a.Came {
				probe.Unsupported("the broker refuses without a CONNACK")
			}
			Expect(a).To(probe.BePacket(HaveField("Flags", byte(0))), "a CONNACK that refuses the client has Session Present 0")
		})

		It("the server closes the connection after it refuses "+r.What, v.ID("3.2.2", "rejection-closes", r.ID), v.Statement("v311/MQTT-3.2.2-5"), func() {
			c := r.Refused(b)
			scenario.AwaitRefusal(c)
			Expect(c).To(probe.BeClosed(), "the server closes the connection after a refusal")
		})

		It("the return code is between 1 and 5 when the server refuses "+r.What, v.ID("3.2.2", "rejection-code", r.ID), v.Statement("v311/MQTT-3.2.2-6", "v311/3.2.2.3-codes-reserved"), func() {
			c := r.Refused(b)
			a := scenario.AwaitRefusal(c)
			if !a.Came {
				Expect(c).To(probe.BeClosed(), "the server closes the connection if no return code applies")
				return
			}
			Expect(a).To(probe.BePacket(HaveField("Code", And(BeNumerically(">=", 1), BeNumerically("<=", 5)))), "the code is defined for CONNACK")
		})
	}
}

// observedCodes are about the codes by which a server may refuse a CONNECT. The wills
// have a payload: a server that refuses an empty one would not come to the rest.
func observedCodes(b *probe.Broker, v version) {
	for _, o := range []struct {
		id         string
		keys, what string
		change     func(p *wire.Connect)
	}{
		{"will-qos3", "v5/3.2.2.2-connack-code-81 v5/3.1.4-connack-for-malformed v5/3.2.2.2-connack-code-80", "Will QoS 3", func(p *wire.Connect) {
			p.Will = &wire.Will{Topic: b.TopicPrefix + p.ClientID, Payload: []byte("will"), QoS: 3}
		}},
		{"receive-maximum-zero", "v5/3.2.2.2-connack-code-82", "the Receive Maximum 0", func(p *wire.Connect) {
			p.Properties = append(p.Properties, wire.Property{ID: wire.ReceiveMaximum})
		}},
		{"unknown-protocol-level", "v5/3.2.2.2-connack-code-84", "the protocol level 127", func(p *wire.Connect) { p.Level = 127 }},
		{"long-client-id", "v5/3.2.2.2-connack-code-85", "a Client Identifier of 65000 bytes", func(p *wire.Connect) { p.ClientID += scenario.LongText(65000) }},
		{"unknown-authentication-method", "v5/3.2.2.2-connack-code-8c", "an unknown Authentication Method", func(p *wire.Connect) {
			p.Properties = append(p.Properties, wire.Property{ID: wire.AuthenticationMethod, Str: "no such method"})
		}},
		{"sys-will-topic", "v5/3.2.2.2-connack-code-90", "a Will Topic below $SYS", func(p *wire.Connect) {
			p.Will = &wire.Will{Topic: "$SYS/" + p.ClientID, Payload: []byte("will")}
		}},
		{"large-packet", "v5/3.2.2.2-connack-code-95", "User Properties of 60000 bytes", func(p *wire.Connect) {
			p.Properties = append(p.Properties, scenario.UserProperty("long", scenario.LongText(60000)))
		}},
		{"invalid-will-payload-format", "v5/3.2.2.2-connack-code-99 v5/3.1.3.2.3-will-payload-format-check", "a will payload that is marked as UTF-8 but is not", func(p *wire.Connect) {
			p.Will = &wire.Will{Topic: b.TopicPrefix + p.ClientID, Payload: []byte{0xff}, Properties: wire.Properties{{ID: wire.PayloadFormatIndicator, Int: 1}}}
		}},
	} {
		keys := strings.Fields(o.keys)
		It("the server chooses the Reason Code for "+o.what, v.ID("3.2.2", "connack-code", o.id), v.Observation(keys...), func() {
			p := b.ConnectPacket()
			o.change(&p)
			answer := scenario.ConnectOutcome(b, wire.Bytes(b.Version, p))
			probe.ObserveChoice(keys[0], answer.Choice, "CONNECT with %s: %s", o.what, answer)
		})
	}
}

// invalidConnects311 are CONNECTs that a server of MQTT 3.1.1 has to refuse.
var invalidConnects311 = []scenario.InvalidConnect{
	{ID: "empty-client-id", What: "an empty Client Identifier with Clean Session 0", Refused: func(b *probe.Broker) *probe.Client {
		GinkgoHelper()
		c := b.Open("client")
		p := b.ConnectPacket(probe.ID(""))
		p.CleanStart = false
		c.Send(p)
		return c
	}},
	scenario.WrongPassword,
}

// invalidConnects5 are CONNECTs that a server of MQTT 5.0 has to refuse.
var invalidConnects5 = []scenario.InvalidConnect{
	{ID: "will-qos3", What: "Will QoS 3", Refused: func(b *probe.Broker) *probe.Client {
		GinkgoHelper()
		return scenario.ChangedConnect(func(p *wire.Connect) { p.Will = &wire.Will{Topic: b.Topic(), QoS: 3} })(b)
	}},
	{ID: "unknown-authentication-method", What: "an unknown Authentication Method", Refused: scenario.ChangedConnect(func(p *wire.Connect) {
		p.Properties = append(p.Properties, wire.Property{ID: wire.AuthenticationMethod, Str: "no such method"})
	})},
	scenario.WrongPassword,
}

// haveSessionPresent succeeds for a CONNACK whose Session Present flag is as given.
func haveSessionPresent(present bool) OmegaMatcher {
	words := "a CONNACK with Session Present " + scenario.Either(present, "1", "0")
	return probe.Matcher(words, func(ack wire.Connack) bool { return ack.SessionPresent() == present })
}
