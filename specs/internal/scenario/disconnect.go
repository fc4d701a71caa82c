package scenario

import (
	"slices"

	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// ProvokeDisconnect connects a client, ends its connection in one of the ways, and returns
// the DISCONNECT of the server. A server need not send one.
func ProvokeDisconnect(b *probe.Broker, end func(*probe.Broker, *probe.Client)) (*probe.Client, wire.Disconnect) {
	c := b.Connect("client")
	end(b, c)
	a := c.Answer(wire.DISCONNECT)
	if !a.Came {
		probe.Unsupported("the broker sends no DISCONNECT: %s", a.GomegaString())
	}
	bye, ok := a.Packet.(wire.Disconnect)
	if !ok {
		probe.Inconclusive("the DISCONNECT of the broker is malformed")
	}
	return c, bye
}

// ServerDisconnect returns the DISCONNECT that the broker has sent, if there is one.
func ServerDisconnect(c *probe.Client) (bye wire.Disconnect, said bool) {
	for _, r := range c.History() {
		if bye, said = r.Packet.(wire.Disconnect); said {
			return bye, true
		}
	}
	return bye, false
}

// AdviseDisconnect advises how a connection of MQTT 5.0 that the broker ended over a
// breach should have ended: with a DISCONNECT, and with the code that the
// statement with this key names, or another that will do.
func AdviseDisconnect(c *probe.Client, key string, codes ...byte) {
	will := []string{"0x80"}
	for _, code := range codes {
		will = append(will, Hex(code))
	}
	if bye, said := ServerDisconnect(c); said {
		probe.Advice(key).Expect(Hex(bye.Code)).To(BeElementOf(will), "DISCONNECT has the code %s, or 0x80", Hex(codes[0]))
		return
	}
	probe.Advice("v5/4.13.1-disconnect-with-code").Expect(HowEnded(c).Text).To(
		HavePrefix("DISCONNECT"), "the server sends DISCONNECT with the code 0x%02x before it closes the connection", codes[0])
}

// adviseCode warns of a DISCONNECT that has another code than those that the
// text names for the case, if there are any, or 0x80, which never says too much.
func adviseCode(c *probe.Client, key string, codes ...byte) {
	if bye, said := ServerDisconnect(c); said && len(codes) > 0 {
		var fitting []string
		for _, code := range append(codes, 0x80) {
			fitting = append(fitting, Hex(code))
		}
		probe.Advice(key).Expect(Hex(bye.Code)).To(BeElementOf(fitting), "the DISCONNECT has the code %s", fitting[0])
	}
}

// ProtocolError is what a client may not send, and the code that the text has for it, with
// any that says more.
type ProtocolError struct {
	ID    string
	What  string
	Codes []byte
	Raw   func(b *probe.Broker) []byte
}

// ProtocolErrors are errors of both kinds: packets that are malformed, and packets
// that the protocol does not allow.
var ProtocolErrors = []ProtocolError{
	{"publish-qos3", "PUBLISH with both QoS bits set", []byte{0x81}, func(b *probe.Broker) []byte {
		return wire.Bytes(b.Version, wire.Publish{Topic: b.Topic(), QoS: 3, ID: 9})
	}},
	{"pubrel-reserved-flags", "PUBREL with wrong flag bits", []byte{0x81}, func(b *probe.Broker) []byte {
		return wire.WithFlags(wire.Bytes(b.Version, wire.Ack{Type: wire.PUBREL, ID: 9}), 0)
	}},
	{"ill-formed-topic-name", "an ill-formed Topic Name", []byte{0x81}, func(b *probe.Broker) []byte {
		return wire.Bytes(b.Version, wire.Publish{Topic: b.Topic("\xff")})
	}},
	{"unknown-property", "an undefined property", []byte{0x81}, func(b *probe.Broker) []byte {
		return UndefinedProperties[1].In(wire.Bytes(b.Version, wire.Publish{Topic: b.Topic()}))
	}},
	{"second-connect", "a second CONNECT", []byte{0x82}, func(b *probe.Broker) []byte { return wire.Bytes(b.Version, b.ConnectPacket()) }},
	{"subscribe-without-filter", "SUBSCRIBE without a Topic Filter", []byte{0x82}, func(b *probe.Broker) []byte { return wire.Bytes(b.Version, wire.Subscribe{ID: 9}) }},
	{"unsubscribe-without-filter", "UNSUBSCRIBE without a Topic Filter", []byte{0x82}, func(b *probe.Broker) []byte { return wire.Bytes(b.Version, wire.Unsubscribe{ID: 9}) }},
	{"invalid-retain-handling", "SUBSCRIBE with Retain Handling 3", []byte{0x82}, func(b *probe.Broker) []byte {
		return wire.Bytes(b.Version, wire.Subscribe{ID: 9, Subscriptions: []wire.Subscription{{Filter: b.Topic(), RetainHandling: 3}}})
	}},
	{"auth-without-method", "AUTH without a method in CONNECT", []byte{0x82, 0x8c, 0x87}, func(b *probe.Broker) []byte {
		return wire.Bytes(b.Version, wire.Auth{Code: 0x19, Properties: AuthMethod("SCRAM-SHA-256")})
	}},
}

// ServerDisconnects are ways to make a server say DISCONNECT.
var ServerDisconnects = []struct {
	ID   string
	What string
	Do   func(b *probe.Broker, c *probe.Client)
}{
	{"takeover", "a take-over", func(b *probe.Broker, c *probe.Client) { b.Connect("successor", probe.ID(c.ID())) }},
	{"malformed-packet", "a malformed packet", func(b *probe.Broker, c *probe.Client) { c.SendBytes(ProtocolErrors[0].Raw(b)) }},
	{"protocol-error", "a Protocol Error", func(b *probe.Broker, c *probe.Client) { c.SendBytes(ProtocolErrors[5].Raw(b)) }},
}

// EndDuringFlood has the connection of a client ended while messages pour in for it.
func EndDuringFlood(b *probe.Broker, end func(b *probe.Broker, c *probe.Client)) *probe.Client {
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
