package specs

import (
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// connectPayloadFields holds the checks of section 3.1.3, CONNECT Payload.
func connectPayloadFields(b *probe.Broker, v version) {
	Describe("3.1 CONNECT:", func() { connectPayload(b, v) })
	Describe("3.1.3.6 Password:", func() { passwords(b, v) })
	Describe("3.1.2.5 Will Message:", Patient, func() {
		It("a binary will payload is delivered unchanged", v.ID("3.1.3", "will-payload-unaltered"), Needs(probe.Wills), v.Statement("v311/3.1.3.3-will-message-bytes", "v5/3.1.3.4-will-payload-binary"), func() {
			topic := b.Topic("will")
			sub := b.Connect("sub").Subscribe(topic, 1)
			payload := "\x00\xff\xfe binary \xc0\x80"
			key := v.key("v311/3.1.3.3-will-message-bytes", "v5/3.1.3.4-will-payload-binary")
			scenario.ExpectLegalWillAccepted(b, key, "a binary payload", wire.Will{Topic: topic, QoS: 1, Payload: []byte(payload)}).Drop()

			Expect(sub.Delivery()).To(HaveField("Payload", payload), "the server publishes the payload of the will unaltered")
		})

		It("a will with an empty payload is published", v.ID("3.1.3", "empty-will-payload"), Needs(probe.Wills), v.Statement("v311/3.1.3.3-will-message-bytes", "v5/3.1.3.4-will-payload-binary"), func() {
			topic := b.Topic("will")
			sub := b.Connect("sub").Subscribe(topic, 1)
			watcher, twin := scenario.WillClient(b, "twin")
			twin.Drop()
			scenario.AwaitNext(watcher, "twin")

			key := v.key("v311/3.1.3.3-will-message-bytes", "v5/3.1.3.4-will-payload-binary")
			scenario.ExpectLegalWillAccepted(b, key, "an empty payload", wire.Will{Topic: topic, QoS: 1}).Drop()

			Expect(scenario.AwaitWill(b, sub, 0)).To(probe.BePacket(HaveField("Payload", "")), "the server publishes a will whose payload is empty")
		})
	})
}

func connectPayload(b *probe.Broker, v version) {
	type field struct {
		id   string
		what string
		keys []string
		set  func(p *wire.Connect, s string)
	}
	for _, f := range []field{
		{"client-id", "Client Identifier", []string{"v311/MQTT-3.1.3-4", "v5/MQTT-3.1.3-4"}, func(p *wire.Connect, s string) { p.ClientID = b.IDPrefix + s }},
		{"will-topic", "Will Topic", []string{"v311/MQTT-3.1.3-10", "v5/MQTT-3.1.3-11"}, func(p *wire.Connect, s string) {
			p.Will = &wire.Will{Topic: s, Payload: []byte("gone")}
		}},
		{"user-name", "User Name", []string{"v311/MQTT-3.1.3-11", "v5/MQTT-3.1.3-12"}, func(p *wire.Connect, s string) { p.Username = &s }},
	} {
		with := func(s string) []byte {
			p := b.ConnectPacket()
			f.set(&p, b.Topic(s))
			return wire.Bytes(b.Version, p)
		}
		It("a CONNECT with FF in the "+f.what+" is refused", v.ID("3.1.3", "invalid-string", f.id, "invalid-byte"), v.Statement(f.keys...), func() {
			b.Connect("twin").Disconnect()
			key, why := v.key(f.keys...), "CONNECT with FF in the "+f.what
			if f.what == "Will Topic" {
				scenario.ExpectMalformedConnectRejected(b, key, why, with("x\xff"))
				return
			}
			said := scenario.ExpectConnectRejected(b, key, why, with("x\xff"))
			if f.what == "User Name" {
				stranger := b.Open("stranger")
				stranger.SendBytes(with("x"))
				if other := stranger.Answer(wire.CONNACK); !scenario.IsSuccess(other) && other.Came == said.Came && slices.Equal(other.Raw, said.Raw) {
					probe.Unsupported("the broker refuses unknown user names")
				}
			}
		})
	}

	It("a CONNECT without a payload is refused", v.ID("3.1.3", "missing-payload"), v.Statement("v311/MQTT-3.1.3-3", "v5/MQTT-3.1.3-3"), func() {
		b.Connect("twin").Disconnect()
		p := b.ConnectPacket(probe.ID(""))
		p.Username, p.Password = nil, nil
		whole := wire.Bytes(b.Version, p)
		scenario.ExpectMalformedConnectRejected(b, v.key("v311/MQTT-3.1.3-3", "v5/MQTT-3.1.3-3"), "CONNECT with no Client Identifier",
			wire.Shorten(whole, len(wire.Body(whole))-2))
	})

	It("the server reads the payload fields in the specified order", v.ID("3.1.3", "payload-field-order"), Needs(probe.Wills, probe.Sessions), v.Statement("v311/MQTT-3.1.3-1", "v5/MQTT-3.1.3-1"), func() {
		topic := b.Topic("will")
		sub := b.Connect("sub").Subscribe(topic, 1)
		var user []probe.Option // a server may keep the Sessions of each user by themselves
		// The access rules for a prefix need not apply to a user that is made up.
		if b.Username == "" && b.TopicPrefix == "" {
			scenario.RequireAnyUser(b)
			user = append(user, probe.Credentials("mqttcheck", "secret"))
		}
		options := append(user, probe.ID(b.ClientID()), probe.Persistent, probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte("the will")}))
		c := b.Connect("client", options...).Subscribe(b.Topic("own"), 1) // a Session that holds something
		c.Drop()

		Expect(sub.Delivery()).To(And(HaveField("Topic", topic), HaveField("Payload", "the will")), "the server publishes the will with the topic and payload from CONNECT")
		scenario.Resume(b, "again", c.ID(), user...)
	})
}

func passwords(b *probe.Broker, v version) {
	binary := v.key("v311/3.1.3.5-password-binary", "v5/3.1.3.6-password-binary")
	It("the Password may contain any bytes", v.ID("3.1.3", "binary-password"), v.Statement(binary), func() {
		scenario.RequireAnyUser(b)

		scenario.ExpectNotMalformed(b, binary, scenario.ConnectAs(b, scenario.UnknownUser, "\xff\x00 binary"), "a Password may contain any bytes")
		scenario.ExpectNotMalformed(b, binary, scenario.ConnectAs(b, scenario.UnknownUser, ""), "a password may be empty")
	})
}
