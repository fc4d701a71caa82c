package specs

import (
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// clientIDs holds the specs of section 3.1.3.1: which Client Identifiers the server takes.
func clientIDs(b *probe.Broker, v version) {
	It("of 1 to 23 letters and digits is accepted", v.ID("3.1.3", "client-id-23-characters"), v.Statement("v311/MQTT-3.1.3-5", "v5/MQTT-3.1.3-5"), func() {
		b.Connect("twin").Disconnect()
		// Each has 23 characters and ends in a name of the run's own. Together they
		// have every letter and digit.
		const characters = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
		own := b.ClientID()
		own = own[max(0, len(own)-18):]
		for some := range slices.Chunk([]byte(characters), 23-len(own)) {
			takesID(b, (string(some) + characters)[:23-len(own)]+own)
		}
	})

	It("of one character is accepted", v.ID("3.1.3", "client-id-one-character"), v.Statement("v311/MQTT-3.1.3-5", "v5/MQTT-3.1.3-5"), Serial, func() {
		exclusive(b, `would end the Session of any other client called "m"`)
		b.Connect("twin").Disconnect()
		takesID(b, "m")
	})

	It("that is empty is replaced by a unique one, or refused", v.ID("3.1.3", "empty-client-id-unique"), v.Statement("v311/MQTT-3.1.3-6", "v5/MQTT-3.1.3-6"), func() {
		b.Connect("twin").Disconnect()
		one := b.Open("one")
		one.Send(b.ConnectPacket(probe.ID("")))
		a := one.Answer(wire.CONNACK)
		if !a.Came && !a.Closed {
			probe.For(v.key("v311/MQTT-3.1.4-4", "v5/MQTT-3.1.4-5")).Expect(a).To(probe.BeA(wire.CONNACK), "a valid CONNECT is answered")
		}
		if !granted(a) {
			refusal := probe.For(v.key("v311/MQTT-3.1.3-9", "v5/MQTT-3.1.3-8"))
			if !v.is5() { // in MQTT 5.0 the close is enough
				refusal.Expect(a).To(probe.BeA(wire.CONNACK), "a refusal comes with a CONNACK")
			}
			refusal.Expect(one).To(probe.BeClosed(), "a refusal ends the connection")
			return
		}
		two := b.Connect("two", probe.ID(""))
		two.Ping()

		one.Send(wire.Pingreq{})
		Expect(one.Answer(wire.PINGRESP)).To(probe.BeA(wire.PINGRESP), "the second does not take over the first")
	})

	if !v.is5() {
		emptyKeys := "v311/MQTT-3.1.3-8"
		It("that is empty needs Clean Session 1", v.ID("3.1.3", "empty-client-id-needs-clean-session"), v.Statement(emptyKeys, "v311/MQTT-3.1.3-7"), func() {
			b.Connect("twin").Disconnect()
			c := b.Open("client")
			p := b.ConnectPacket(probe.ID(""))
			p.CleanStart = false
			c.Send(p)

			Expect(c.Answer(wire.CONNACK)).To(probe.BePacket(HaveField("Code", byte(2))), "CONNACK with code 2")
			Expect(c).To(probe.BeClosed(), "the server then closes the connection")
		})

		It("that is refused is refused with CONNACK code 2", v.ID("3.1.3", "rejected-client-id-code"), v.Statement("v311/MQTT-3.1.3-9", "v311/3.2.2.3-code-2"), func() {
			b.Connect("twin").Disconnect()
			refused := 0
			for _, id := range []string{"", b.ClientID() + " with spaces", b.ClientID() + "/slash", b.ClientID() + longText(300), ""} {
				c := b.Open("client")
				p := b.ConnectPacket(probe.ID(id))
				p.CleanStart = id != "" || refused > 0
				c.Send(p)
				a := c.Answer(wire.CONNACK)
				if granted(a) {
					c.Disconnect()
					continue
				}
				if a.Closed && id != "" {
					continue // for its length, or since it is not known: that need not be said
				}
				refused++
				Expect(a).To(probe.BePacket(HaveField("Code", BeElementOf(byte(2), byte(4), byte(5)))), "a Client Identifier is refused with code 2")
				Expect(c).To(probe.BeClosed(), "the server then closes the connection")
			}
			if refused == 0 { // the empty one with Clean Session 0 is a matter of [v311/MQTT-3.1.3-8]
				probe.Unsupported("the broker turns no Client Identifier down")
			}
		})
	}
}

// unknownClient are the codes, of both versions, for a client that the server does not let
// in, though its Client Identifier is in order, or without a word on why.
var unknownClient = []byte{4, 5, 0x80, 0x86, 0x87, 0x8a}

// takesID asserts that a Client Identifier is accepted, unless the server knows whom it
// lets in: it need not say so before it closes.
func takesID(b *probe.Broker, id string) {
	GinkgoHelper()
	c := b.Open("client")
	c.Send(b.ConnectPacket(probe.ID(id)))
	a := c.Answer(wire.CONNACK)
	if ack, _ := a.Packet.(wire.Connack); a.Closed || slices.Contains(unknownClient, ack.Code) {
		probe.Unsupported("the broker does not authorize the client %q: %s", id, a.GomegaString())
	}
	Expect(a).To(probe.BePacket(HaveField("Code", byte(0))), "%q is accepted", id)
	c.Disconnect()
}

func longText(n int) string {
	const letters = "abcdefghijklmnopqrstuvwxyz"
	return strings.Repeat(letters, n/len(letters)+1)[:n]
}
