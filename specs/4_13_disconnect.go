package specs

import (
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// serverDisconnect holds the specs of sections 4.13 and 3.14 of MQTT 5.0 on
// how a server ends a connection, and with which code.
func serverDisconnect(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("4.13 DISCONNECT of the server", func() {
		saysWhy(b, v)
		closesBehind(b, v)
		errorAcks(b, v)
		observedEnds(b, v)
	})
}

// breach is what a client may not send, and the code that the text has for it, with
// any that says more.
type breach struct {
	id    string
	what  string
	codes []byte
	raw   func(b *probe.Broker) []byte
}

// breaches are errors of both kinds: packets that are malformed, and packets
// that the protocol does not allow.
var breaches = []breach{
	{"publish-qos3", "PUBLISH with both QoS bits set", []byte{0x81}, func(b *probe.Broker) []byte {
		return wire.Bytes(b.Version, wire.Publish{Topic: b.Topic(), QoS: 3, ID: 9})
	}},
	{"pubrel-reserved-flags", "PUBREL with wrong flag bits", []byte{0x81}, func(b *probe.Broker) []byte {
		return wire.WithFlags(wire.Bytes(b.Version, wire.Ack{Type: wire.PUBREL, ID: 9}), 0)
	}},
	{"ill-formed-topic-name", "a Topic Name that is ill-formed", []byte{0x81}, func(b *probe.Broker) []byte {
		return wire.Bytes(b.Version, wire.Publish{Topic: b.Topic("\xff")})
	}},
	{"unknown-property", "a property that is not defined", []byte{0x81}, func(b *probe.Broker) []byte {
		return undefined[1].in(wire.Bytes(b.Version, wire.Publish{Topic: b.Topic()}))
	}},
	{"second-connect", "a second CONNECT", []byte{0x82}, func(b *probe.Broker) []byte { return wire.Bytes(b.Version, b.ConnectPacket()) }},
	{"subscribe-without-filter", "SUBSCRIBE without a Topic Filter", []byte{0x82}, func(b *probe.Broker) []byte { return wire.Bytes(b.Version, wire.Subscribe{ID: 9}) }},
	{"unsubscribe-without-filter", "UNSUBSCRIBE without a Topic Filter", []byte{0x82}, func(b *probe.Broker) []byte { return wire.Bytes(b.Version, wire.Unsubscribe{ID: 9}) }},
	{"invalid-retain-handling", "SUBSCRIBE with Retain Handling 3", []byte{0x82}, func(b *probe.Broker) []byte {
		return wire.Bytes(b.Version, wire.Subscribe{ID: 9, Subscriptions: []wire.Subscription{{Filter: b.Topic(), RetainHandling: 3}}})
	}},
	{"auth-without-method", "AUTH without a method in CONNECT", []byte{0x82, 0x8c, 0x87}, func(b *probe.Broker) []byte {
		return wire.Bytes(b.Version, wire.Auth{Code: 0x19, Properties: method("SCRAM-SHA-256")})
	}},
}

// saysWhy is about the code of DISCONNECT. How deeply a server checks is its own
// choice: one that does not notice an error has nothing to say.
func saysWhy(b *probe.Broker, v version) {
	for i, x := range breaches {
		key := "v5/3.14.2.1-disconnect-code-81"
		if x.codes[0] == 0x82 {
			key = "v5/3.14.2.1-disconnect-code-82"
		}
		It("says what was wrong: "+hex8(x.codes[0])+" for "+x.what, v.ID("4.13.1", "disconnect-code", x.id), v.Statement("v5/4.13.1-disconnect-with-code", key), func() {
			c := b.Connect("client")
			c.Ping()
			if most := c.MaximumQoS(); i == 0 && most < 2 {
				probe.Unsupported("QoS 3 is also above the Maximum QoS of %d, and a server may name either error", most) // 4.13.2
			}
			c.SendBytes(x.raw(b))
			if len(probe.StillOpen(c)) > 0 {
				probe.Unsupported("the server does not notice %s", x.what) // 4.13.1: how deeply it checks is free
			}
			endedWith(c, key, x.codes...)
		})
	}

	It("prefers the code that says more: 0x94 for a Topic Alias of 0", v.ID("4.13.1", "most-specific-code"), v.Statement("v5/4.13.1-code-choice"), func() {
		c := b.Connect("client")
		c.Send(wire.Publish{Topic: b.Topic(), Properties: wire.Properties{{ID: wire.TopicAlias}}})
		if len(probe.StillOpen(c)) > 0 {
			probe.Unsupported("the server does not notice a Topic Alias of 0")
		}
		endedWith(c, "v5/4.13.1-code-choice", 0x94)
	})
}

// behind returns what came behind a packet, up to the end of the connection.
func behind(c *probe.Client, a probe.Answer) (list []wire.Packet) {
	GinkgoHelper()
	probe.StillOpen(c)
	for _, r := range c.History() {
		if r.Seq > a.Seq {
			list = append(list, r.Packet)
		}
	}
	return list
}

// departures are ways to make a server say DISCONNECT.
var departures = []struct {
	id   string
	what string
	do   func(b *probe.Broker, c *probe.Client)
}{
	{"takeover", "a take-over", func(b *probe.Broker, c *probe.Client) { b.Connect("successor", probe.ID(c.ID())) }},
	{"malformed-packet", "a malformed packet", func(b *probe.Broker, c *probe.Client) { c.SendBytes(breaches[0].raw(b)) }},
	{"protocol-error", "a Protocol Error", func(b *probe.Broker, c *probe.Client) { c.SendBytes(breaches[5].raw(b)) }},
}

// endsInFlood has the connection of a client ended while messages pour in for it.
func endsInFlood(b *probe.Broker, end func(b *probe.Broker, c *probe.Client)) *probe.Client {
	GinkgoHelper()
	topic := b.Topic()
	c, pub := b.Connect("client").Subscribe(topic, 0), b.Connect("pub")
	many := func() { // a client that sends 200 in a second is turned off by some
		pub.Send(slices.Repeat([]wire.Packet{wire.Publish{Topic: topic, Payload: "more and more"}}, 90)...)
	}
	many()
	c.Awaits(wire.PUBLISH)
	end(b, c)
	many()
	pub.LetPassOn(b.Timeout) // a busy server may take longer for so many, and nothing hangs on it
	return c
}

// closesBehind is about what comes behind DISCONNECT: nothing but the close.
func closesBehind(b *probe.Broker, v version) {
	for _, x := range departures {
		It("is the last packet on its connection, on "+x.what, v.ID("3.14.4", "server-disconnect-is-last", x.id), v.Statement("v5/MQTT-3.14.4-1"), func() {
			for range 6 { // what waits to be sent may go with the connection, and DISCONNECT be among it
				c := endsInFlood(b, x.do)
				a := c.Answer(wire.DISCONNECT)
				if a.Came {
					Expect(behind(c, a)).To(BeEmpty(), "nothing follows DISCONNECT")
					return
				}
				if !a.Closed {
					break
				}
			}
			probe.Unsupported("the server ends a connection without DISCONNECT") // it need not say goodbye
		})
	}

	It("with an error closes the connection, whatever is open on it", v.ID("4.13.2", "error-disconnect-closes"), v.Statement("v5/MQTT-4.13.2-1"), func() {
		b.Lacking("qos2")
		seen := false
		for _, x := range departures {
			c, watch := b.Connect("client").Subscribe(b.Topic(), 0), b.Bystander()
			c.Send(wire.Publish{Topic: b.Topic(), QoS: 2, ID: 9, Payload: "open"})
			c.Awaits(wire.PUBREC)
			x.do(b, c)
			if p, ok := c.Answer(wire.DISCONNECT).Packet.(wire.Disconnect); ok && p.Code >= 0x80 {
				seen = true
				Expect(c).To(probe.BeEnded(b.Timeout), "%s is followed by the close", p)
			}
			watch.Unharmed()
		}
		if !seen {
			probe.Unsupported("the server ends connections without DISCONNECT")
		}
	})

	It("is replaced by CONNACK in an error before it: the connection is closed all the same", v.ID("4.13.2", "connect-error-closes"), v.Statement("v5/MQTT-4.13.2-1", "v5/MQTT-3.14.0-1"), func() {
		for _, flags := range []byte{0x03, 0x1e} {
			p := b.ConnectPacket()
			p.FlagsOverride = &flags
			c := b.Open("client")
			c.Send(p)
			if a := c.Answer(wire.CONNACK, wire.DISCONNECT); granted(a) || !a.Came && !a.Closed && len(probe.StillOpen(c)) > 0 {
				probe.Inconclusive("the server does not notice a malformed CONNECT")
			}
			Expect(c).To(probe.BeClosed(), "an error in CONNECT closes the connection")
			probe.For("v5/MQTT-3.14.0-1").Expect(c.History()).NotTo(ContainElement(HaveField("Type", wire.DISCONNECT)), "no DISCONNECT comes before CONNACK")
		}
	})
}
