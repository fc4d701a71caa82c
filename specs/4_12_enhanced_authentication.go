package specs

import (
	"cmp"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// enhancedAuthentication holds the checks of section 4.12, Enhanced authentication.
func enhancedAuthentication(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("4.12 Enhanced authentication:", func() {
		unknownMethods(b, v)
		exchanges(b, v)
		withoutMethod(b, v)
	})

	Describe("4.12.1 Re-authentication:", func() { reauthentication(b, v) })
}

func unknownMethods(b *probe.Broker, v version) {
	for _, c := range []struct {
		id   string
		what string
		data wire.Properties
	}{{"without-data", "without Authentication Data", nil}, {"with-data", "with Authentication Data", wire.Properties{scenario.AuthData("hello")}}} {
		It("a CONNECT with an unknown Authentication Method is refused, "+c.what, v.ID("4.12", "unknown-method", c.id), v.Statement("v5/MQTT-4.12.0-1"), func() {
			b.Connect("twin").Disconnect()
			client := b.Open("client")

			client.Send(b.ConnectPacket(probe.Properties(append(scenario.AuthMethod("no-such-method"), c.data...)...)))

			a := client.Answer(wire.CONNACK, wire.AUTH)
			Expect(a).NotTo(probe.BeSuccess(), "the server does not accept the CONNECT")
			Expect(a).NotTo(probe.BeA(wire.AUTH), "the server does not continue with AUTH")
			Expect(client).To(probe.BeClosed(), "the server closes the connection")
			if a.Came {
				probe.Advice("v5/MQTT-4.12.0-1").Expect(a).To(probe.BePacket(HaveField("Code", BeElementOf(byte(0x8c), byte(0x87), byte(0x80)))), "CONNACK has code 0x8C or 0x87")
			}
		})
	}

	It("the server may support Authentication Methods", v.ID("4.12", "supported-methods"), v.Observation("v5/4.12-optional"), func() {
		takes := func(name string) bool {
			c := b.Open(name)
			c.Send(b.ConnectPacket(probe.Properties(scenario.AuthMethod(name)...)))
			a := c.Answer(wire.CONNACK, wire.AUTH)
			return scenario.IsSuccess(a) || a.Came && a.Type == wire.AUTH
		}
		if takes("no-such-method") {
			probe.ObserveChoice("v5/4.12-optional", "accepts-unknown-method", "the server accepts a method that does not exist, so its methods cannot be determined")
			return
		}
		known := []string{}
		names := []string{"SCRAM-SHA-1", "SCRAM-SHA-256", "GS2-KRB5", "mqttcheck-hmac"}
		for _, name := range names {
			if takes(name) {
				known = append(known, name)
			}
		}
		probe.ObserveChoice("v5/4.12-optional", scenario.Portion(len(known), len(names)), "of the methods %s the server knows %s", strings.Join(names, ", "), cmp.Or(strings.Join(known, ", "), "none"))
	})
}

// exchanges are authentications before CONNACK.
func exchanges(b *probe.Broker, v version) {
	It("the exchange continues with AUTH 0x18 until CONNACK", v.ID("4.12", "continue-code"), v.Statement("v5/MQTT-4.12.0-2", "v5/3.15.2.1-auth-code-18"), func() {
		b.EachMethod(func(b *probe.Broker, m probe.AuthMethod) {
			c, x := b.Authenticating("client", m)
			c.Send(x.Answer())
			c.Concluded(x)
			for _, r := range c.History() {
				if p, ok := r.Packet.(wire.Auth); ok {
					Expect(p).To(HaveField("Code", byte(0x18)), m.Name+": AUTH before CONNACK has code 0x18")
				}
			}
		})
	})

	It("the server closes the connection when authentication fails", v.ID("4.12", "wrong-credentials"), v.Statement("v5/MQTT-4.12.0-4"), func() {
		b.EachMethod(func(b *probe.Broker, m probe.AuthMethod) {
			b.Authenticate("twin", m).Disconnect()
			c, x := b.Begun("impostor", m.Impostor())
			Expect(c.Concluded(x)).NotTo(probe.BeSuccess(), m.Name+": the server sends no successful CONNACK for wrong data")
			Expect(c).To(probe.BeClosed(), m.Name+": the server closes the connection")
		})
	})

	It("every AUTH and the CONNACK have the Authentication Method from CONNECT", v.ID("4.12", "method-repeated"), v.Statement("v5/MQTT-4.12.0-5"), func() {
		b.EachMethod(func(b *probe.Broker, m probe.AuthMethod) {
			c := b.Authenticate("client", m)
			for _, r := range c.History() {
				if r.Type == wire.AUTH || r.Type == wire.CONNACK {
					named, _ := wire.PropertiesOf(r.Packet).First(wire.AuthenticationMethod)
					Expect(named.Str).To(Equal(m.Name), "%s names the method", r.Type)
				}
			}
		})
	})

	It("the server closes the connection when AUTH names another method", v.ID("4.12", "method-changed"), v.Statement("v5/MQTT-4.12.0-5"), func() {
		scenario.ExpectAuthRejected(b, "v5/MQTT-4.12.0-5", "AUTH of another method", func(x *probe.Exchange) wire.Auth {
			p := x.Answer()
			p.Properties[0].Str += "-other"
			return p
		})
	})

	It("the client may abort the exchange with DISCONNECT", v.ID("4.12", "client-disconnects"), v.Statement("v5/4.12-client-may-leave"), func() {
		b.EachMethod(func(b *probe.Broker, m probe.AuthMethod) {
			c, _ := b.Authenticating("client", m)
			c.Send(wire.Disconnect{})
			probe.Warns("v5/4.12-client-may-leave").Expect(c).To(probe.BeEnded(b.Timeout), m.Name+": the server closes the connection if the client has not")
			Expect(c.Answer(wire.CONNACK)).NotTo(probe.BeSuccess(), m.Name+": the server sends no successful CONNACK after DISCONNECT")
		})
	})
}

// withoutMethod are connections whose CONNECT named no method.
func withoutMethod(b *probe.Broker, v version) {
	unasked := func(c *probe.Client) {
		GinkgoHelper()
		Expect(c.History()).NotTo(ContainElement(HaveField("Type", wire.AUTH)), "the server sends no AUTH")
		for _, r := range c.History() {
			Expect(wire.PropertiesOf(r.Packet).Every(wire.AuthenticationMethod)).To(BeEmpty(), "CONNACK names no method")
		}
	}
	It("the server does not start it if CONNECT has no Authentication Method", v.ID("4.12", "not-started-unrequested"), v.Statement("v5/MQTT-4.12.0-6", "v5/3.1.2.11.9-no-method-no-extended-authentication"), func() {
		c := b.Connect("client")
		c.Ping()
		unasked(c)
	})

	It("a server that supports it does not start it if CONNECT has no Authentication Method", v.ID("4.12", "not-started-when-offered"), v.Statement("v5/MQTT-4.12.0-6"), func() {
		b := b.WithMethods()
		c := b.Open("client")
		c.Send(b.ConnectPacket())
		c.Connack()
		unasked(c)
	})

	for _, code := range []byte{0x18, 0x19} {
		It("the server rejects AUTH "+scenario.Hex(code)+" if CONNECT had no Authentication Method", v.ID("4.12", "auth-without-method", codeLevel(code)), v.Statement("v5/MQTT-4.12.0-7", "v5/3.15-auth-without-method"), func() {
			scenario.ExpectPacketRejected(b, "v5/MQTT-4.12.0-7", "AUTH closes a connection that has no Authentication Method",
				wire.Bytes(b.Version, wire.Auth{Code: code, Properties: append(scenario.AuthMethod("SCRAM-SHA-256"), scenario.AuthData("n,,n=mqttcheck,r=0"))}))
		})
	}
}

func reauthentication(b *probe.Broker, v version) {
	It("the server answers with AUTH and ends the exchange with AUTH 0x00", v.ID("4.12.1", "reauthentication"), v.Statement("v5/4.12.1-reauthentication", "v5/3.15.2.1-auth-code-00", "v5/3.15.2.1-auth-code-19"), func() {
		b.EachMethod(func(b *probe.Broker, m probe.AuthMethod) {
			c := b.Authenticate("client", m)
			x := m.Exchange()
			c.Send(wire.Auth{Code: 0x19, Properties: x.Begin()})
			a := c.Concluded(x)
			if a.Closed || a.Came && a.Type == wire.DISCONNECT {
				probe.Unsupported("the broker refuses a re-authentication with %s: %s", m.Name, a.GomegaString())
			}
			Expect(a).To(And(probe.BeA(wire.AUTH), probe.BePacket(HaveField("Code", byte(0)))), m.Name+": AUTH 0x00 says that it is complete")
			Expect(c).To(probe.BeAlive(), m.Name+": the connection continues")
		})
	})

	meanwhile := "v5/4.12.1-traffic-goes-on"
	It("other packets are still processed during the exchange", v.ID("4.12.1", "traffic-during-reauthentication"), v.Statement(meanwhile), func() {
		flows := probe.Warns(meanwhile) // they can, says the text
		b.EachMethod(func(b *probe.Broker, m probe.AuthMethod) {
			topic := b.Topic()
			c := b.Authenticate("client", m).Subscribe(topic, 0)
			scenario.Reauthenticate(c, m)
			x := c.Reauthenticating(m)
			c.Send(wire.Publish{Topic: topic, QoS: 1, ID: 99, Payload: "meanwhile"}, wire.Pingreq{})
			flows.Expect(c.Answer(wire.PUBACK)).To(probe.BeA(wire.PUBACK), m.Name+": PUBLISH is acknowledged")
			flows.Expect(c.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "meanwhile")), m.Name+": the message is delivered")
			flows.Expect(c.Answer(wire.PINGRESP)).To(probe.BeA(wire.PINGRESP), m.Name+": PINGREQ is answered")
			c.Send(x.Answer())
			Expect(c.Concluded(x)).To(probe.BePacket(HaveField("Code", byte(0))), m.Name+": the re-authentication succeeds")
		})
	})

	It("a failed re-authentication closes the connection", v.ID("4.12.1", "failed-reauthentication"), v.Statement("v5/MQTT-4.12.1-2"), func() {
		b.EachMethod(func(b *probe.Broker, m probe.AuthMethod) {
			c := b.Authenticate("client", m)
			scenario.Reauthenticate(c, m)
			x := m.Impostor().Exchange()
			c.Send(wire.Auth{Code: 0x19, Properties: x.Begin()})
			a := c.Concluded(x)
			Expect(c).To(probe.BeClosed(), m.Name+": wrong data close the connection")
			probe.Advice("v5/MQTT-4.12.1-2").Expect(a).To(And(probe.BeA(wire.DISCONNECT), probe.BePacket(HaveField("Code", BeNumerically(">=", 0x80)))),
				m.Name+": DISCONNECT gives the reason")
		})
	})

	It("a different Authentication Method closes the connection", v.ID("4.12.1", "reauthentication-method-changed"), v.Statement("v5/MQTT-4.12.1-1"), func() {
		b.EachMethod(func(b *probe.Broker, m probe.AuthMethod) {
			c := b.Authenticate("client", m)
			scenario.Reauthenticate(c, m)
			ps := m.Exchange().Begin()
			ps[0].Str += "-other"
			c.Send(wire.Auth{Code: 0x19, Properties: ps})
			probe.Reaction("v5/MQTT-4.12.1-1").Expect(c).To(probe.BeClosed(), m.Name+": another method closes the connection")
		})
	})

	It("a re-authentication before CONNACK is rejected", v.ID("4.12.1", "reauthentication-before-connack"), v.Statement("v5/4.12.1-reauthentication-before-connack"), func() {
		scenario.ExpectAuthRejected(b, "v5/4.12.1-reauthentication-before-connack", "AUTH 0x19 before CONNACK", scenario.AuthWithCode(0x19))
	})
}
