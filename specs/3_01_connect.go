package specs

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// connect holds the checks of section 3.1, CONNECT: its place, protocol name, level and flags.
func connect(b *probe.Broker, v version) {
	Describe("3.1 CONNECT:", func() {
		firstPacket(b, v)
		secondConnect(b, v)
		protocol(b, v)
		connectFlags(b, v)
	})

	Describe("3.1.3.6 Password:", func() {
		if !v.is5() {
			return
		}
		alone := "v5/3.1.2.9-password-without-user-name"
		It("a Password without a User Name is valid", v.ID("3.1.2", "password-without-user-name"), v.Statement(alone), func() {
			b.Connect("twin").Disconnect()
			p := b.ConnectPacket()
			p.Username, p.Password = nil, []byte("a token")
			c := b.Open("client")
			c.Send(p)

			scenario.ExpectNotMalformed(b, alone, c.Answer(wire.CONNACK), "a password needs no User Name")
		})
	})
}

func firstPacket(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-3.1.0-1", "v5/MQTT-3.1.0-1"}
	for _, c := range []struct {
		id     string
		what   string
		packet func(topic string) wire.Packet
	}{
		{"publish", "PUBLISH", func(t string) wire.Packet { return wire.Publish{Topic: t, QoS: 1, ID: 1, Payload: "early"} }},
		{"subscribe", "SUBSCRIBE", func(t string) wire.Packet {
			return wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: t}}}
		}},
		{"pingreq", "PINGREQ", func(string) wire.Packet { return wire.Pingreq{} }},
	} {
		It("the server does not process "+c.what+" as the first packet", v.ID("3.1", "packet-before-connect", c.id), Disruptive, v.Statement(keys...), func() {
			topic := b.Topic()
			sub := b.Connect("sub").Subscribe(topic, 1)
			early := b.Open("early")

			early.Send(c.packet(topic))

			detected := probe.Reaction(v.key(keys...))
			detected.Expect(early).To(probe.BeClosed(), c.what+" before CONNECT closes the connection")
			probe.For(v.key("v311/MQTT-3.2.0-1", "v5/MQTT-3.2.0-1")).Expect(early.History()).NotTo(
				ContainElement(HaveField("Type", BeElementOf(wire.PUBACK, wire.SUBACK, wire.PINGRESP))), "the server answers no packet before CONNECT")
			detected.Expect(scenario.Collect(sub, scenario.After(b.Connect("pub"), topic, 1))).To(BeEmpty(), "the server acts on no packet before CONNECT")
		})
	}
}

func secondConnect(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-3.1.0-2", "v5/MQTT-3.1.0-2"}
	for _, c := range []struct {
		id   string
		what string
		same bool
	}{{"same-client-id", "the same Client Identifier", true}, {"other-client-id", "another Client Identifier", false}} {
		It("a second CONNECT with "+c.what+" closes the connection", v.ID("3.1", "second-connect", c.id), v.Statement(keys...), func() {
			watch := b.Bystander()
			client := b.Connect("client")
			second := b.ConnectPacket()
			if c.same {
				second.ClientID = client.ID()
			}

			client.SendBytes(wire.Bytes(b.Version, second))

			Expect(client).To(probe.BeClosed(), "a second CONNECT closes the connection")
			Expect(client.Answer(wire.CONNACK)).NotTo(probe.BeSuccess(), "the server does not accept a second CONNECT")
			watch.Unharmed()
		})
	}
}

func protocol(b *probe.Broker, v version) {
	for _, c := range []textCase{{"lower-case", "mqtt"}, {"misspelled", "MQTX"}, {"too-long", "MQTT1"}, {"empty", ""}} {
		name := c.text
		It("a CONNECT with the protocol name '"+name+"' is not accepted", v.ID("3.1.2", "wrong-protocol-name", c.id), v.Statement("v311/MQTT-3.1.2-1", "v5/MQTT-3.1.2-1"), func() {
			b.Connect("twin").Disconnect()
			p := b.ConnectPacket()
			p.ProtocolName, p.NoName = name, name == ""
			c := b.Open("client")

			c.Send(p)

			Expect(c.Answer(wire.CONNACK)).NotTo(probe.BeSuccess(), "the server sends no successful CONNACK for another protocol name")
		})
	}

	It("an unknown protocol level is refused with CONNACK code 0x01 or 0x84, and the connection is closed", v.ID("3.1.2", "unknown-protocol-level"),
		v.Statement("v311/MQTT-3.1.2-2", "v311/3.2.2.3-code-1", "v5/MQTT-3.1.2-2"), func() {
			b.Connect("twin").Disconnect()
			p := b.ConnectPacket()
			p.Level = 0x7f
			c := b.Open("client")

			c.Send(p)

			a := c.Answer(wire.CONNACK)
			Expect(a).NotTo(probe.BeSuccess(), "the server does not accept a CONNECT of protocol level 127")
			if five := b.Offered["v5"]; a.Came || !five && b.Offered != nil {
				code := probe.For(v.key("v311/MQTT-3.1.2-2", "v5/MQTT-3.1.2-2"))
				if v.is5() {
					code = probe.Warns("v5/MQTT-3.1.2-2") // only the close is demanded
				}
				code.Expect(a).To(probe.Matcher("a CONNACK with code 0x01 or 0x84", func(a probe.Answer) bool { return scenario.LevelRefused(a.Raw) }), "the server says in CONNACK that it does not support the protocol level")
			}
			Expect(c).To(probe.BeClosed(), "the server then closes the connection")
		})
}

func connectFlags(b *probe.Broker, v version) {
	raw := func(flags byte, change func(*wire.Connect)) []byte {
		p := b.ConnectPacket()
		if change != nil {
			change(&p)
		}
		p.FlagsOverride = &flags
		return wire.Bytes(b.Version, p)
	}
	name := "mqttcheck"
	user := func(p *wire.Connect) { p.Username, p.Password = &name, nil }
	both := func(p *wire.Connect) { p.Username, p.Password = &name, []byte("secret") }
	will := func(p *wire.Connect) { p.Will = &wire.Will{Topic: b.Topic("will"), Payload: []byte("gone")} }
	none := func(p *wire.Connect) { p.Username, p.Password = nil, nil }
	for _, c := range []struct {
		id     string
		what   string
		keys   []string
		flags  byte
		change func(*wire.Connect)
	}{
		{"reserved-bit", "the reserved bit of the Connect Flags set", []string{"v311/MQTT-3.1.2-3", "v5/MQTT-3.1.2-3", "v5/3.1.2.3-reserved-flag-malformed"}, 0x03, none},
		{"will-flag-without-will", "the Will Flag set and a payload without a will", []string{"v311/MQTT-3.1.2-9", "v5/MQTT-3.1.2-9"}, 0x06, none},
		{"will-without-flag", "will fields in the payload and the Will Flag clear", []string{"v311/MQTT-3.1.2-11"}, 0x02, will},
		{"will-qos1-without-flag", "Will QoS 1 and the Will Flag clear", []string{"v311/MQTT-3.1.2-13", "v5/MQTT-3.1.2-11"}, 0x0a, none},
		{"will-qos2-without-flag", "Will QoS 2 and the Will Flag clear", []string{"v311/MQTT-3.1.2-13", "v5/MQTT-3.1.2-11"}, 0x12, none},
		{"will-qos3", "Will QoS 3", []string{"v311/MQTT-3.1.2-14", "v5/MQTT-3.1.2-12", "v5/3.1.2.6-will-qos-3"}, 0x1e, will},
		{"will-retain-without-flag", "Will Retain set and the Will Flag clear", []string{"v311/MQTT-3.1.2-15", "v5/MQTT-3.1.2-13"}, 0x22, none},
		{"user-name-without-flag", "a user name and the User Name Flag clear", []string{"v311/MQTT-3.1.2-18", "v5/MQTT-3.1.2-16"}, 0x02, user},
		{"flag-without-user-name", "the User Name Flag set and no user name", []string{"v311/MQTT-3.1.2-19", "v5/MQTT-3.1.2-17"}, 0x82, none},
		{"password-without-flag", "a password and the Password Flag clear", []string{"v311/MQTT-3.1.2-20", "v5/MQTT-3.1.2-18"}, 0x82, both},
		{"flag-without-password", "the Password Flag set and no password", []string{"v311/MQTT-3.1.2-21", "v5/MQTT-3.1.2-19"}, 0xc2, user},
	} {
		if !v.has(c.keys...) {
			continue
		}
		It("a CONNECT with "+c.what+" is refused", v.ID("3.1.2", "invalid-connect-flags", c.id), v.Statement(c.keys...), func() {
			b.Connect("twin").Disconnect()
			scenario.ExpectMalformedConnectRejected(b, v.key(c.keys...), "CONNECT with "+c.what, raw(c.flags, c.change))
		})
	}

	if !v.is5() {
		It("a CONNECT with a Password but no User Name is refused", v.ID("3.1.2", "password-without-user-name"), v.Statement("v311/MQTT-3.1.2-22"), func() {
			b.Connect("twin").Disconnect()
			scenario.ExpectMalformedConnectRejected(b, "v311/MQTT-3.1.2-22", "CONNECT with the Password Flag and without the User Name Flag",
				raw(0x42, func(p *wire.Connect) { p.Username, p.Password = nil, []byte("secret") }))
		})
	}

	for _, qos := range []byte{0, 1, 2} {
		It("a will with Will QoS "+scenario.Digit(qos)+" is accepted and published at that QoS", v.ID("3.1.2", "will-qos", qosLevel(qos)), Needs(probe.Wills), needsAtQoS(qos), v.Statement("v311/MQTT-3.1.2-9", "v5/MQTT-3.1.2-9"), func() {
			topic := b.Topic("will")
			sub := b.Connect("sub")
			sub.Subscribe(topic, max(qos, scenario.QoSUpTo(sub, 2)))
			c := b.Connect("client", probe.WithWill(wire.Will{Topic: topic, QoS: qos, Payload: []byte("gone")}))

			c.Drop()

			got := sub.Delivery()
			if got.QoS != qos {
				b.Connect("control").Publish(wire.Publish{Topic: topic, QoS: qos, Payload: "control"})
				if p := scenario.AwaitPayload(sub, "control"); p.QoS != qos {
					probe.Blocked(v.key("v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"), "a message that is published at QoS %d is forwarded at QoS %d", qos, p.QoS)
				}
			}
			Expect(got).To(HaveField("QoS", qos), "the server publishes the will at its Will QoS")
		})
	}
}
