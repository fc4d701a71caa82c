package scenario

import (
	"slices"
	"strings"

	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Announcing returns the broker itself where its CONNACK has the value for a
// property, or the variant, where that has it.
func Announcing(b *probe.Broker, variant string, id wire.PropertyID, value uint32) *probe.Broker {
	announces := func(b *probe.Broker) bool {
		got, given := b.Connect("asks").Announced(id)
		return given && got == value
	}
	if announces(b) {
		return b
	}
	other := b.Variant(variant)
	if !announces(other) {
		probe.Unsupported("the variant %q does not announce %s = %d", variant, id, value)
	}
	return other
}

// Refuses tells whether a publication was answered with a code of 0x80 or above,
// or by the close. That no answer comes at all is the matter of other checks.
func Refuses(a probe.Answer) bool {
	if ack, ok := a.Packet.(wire.Ack); ok {
		return ack.Code >= 0x80
	}
	if !a.Closed {
		probe.Inconclusive("a PUBLISH was not answered: %s", a.GomegaString())
	}
	return true
}

// ExpectRejectedAboveLimit publishes what the server takes and then what it has announced
// not to take, and asserts that this ends the connection and reaches nobody.
func ExpectRejectedAboveLimit(b *probe.Broker, key string, within, beyond wire.Publish) *probe.Client {
	topic := b.Topic()
	within.Topic, within.Payload = topic, Control
	beyond.Topic, beyond.Payload = topic, "beyond"
	sub := b.Connect("sub").Subscribe(topic, 0)
	pub, watch := b.Connect("pub"), b.Bystander()
	pub.Publish(within)
	AwaitNext(sub, Control)

	pub.Force(beyond)

	probe.Reaction(key).Expect(pub).To(probe.BeClosed(), "the server refuses what its CONNACK announced as unsupported")
	probe.Reaction(key).Expect(Collect(sub, After(b.Connect("end"), topic, 0))).NotTo(ContainElement(HaveField("Payload", "beyond")), "the server does not forward the message")
	watch.Unharmed()
	return pub
}

// ExpectWillRejected connects a client with a will that the server takes and one with
// a will that it does not, and asserts that this one is refused.
func ExpectWillRejected(b *probe.Broker, keys []string, code byte, within, beyond wire.Will) {
	within.Topic, beyond.Topic = b.Topic("will"), b.Topic("will")
	within.Payload, beyond.Payload = []byte("gone"), []byte("gone") // some refuse an empty one
	b.Connect("valid control", probe.WithWill(within)).Disconnect()
	heir := b.Connect("heir")
	heir.Send(SubscribePacket(heir, beyond.Topic, 2))
	heir.Answer(wire.SUBACK) // at whatever QoS is granted
	c := b.Open("client")

	c.Force(b.ConnectPacket(probe.WithWill(beyond)))

	a := c.Answer(wire.CONNACK)
	judge := probe.Reaction(keys[0])
	if IsSuccess(a) && beyond.QoS > 0 {
		c.Drop()
		if p, ok := AwaitWill(b, heir, 0).Packet.(wire.Publish); ok && p.QoS == beyond.QoS {
			judge = probe.Warns(keys[0]) // it exceeds what is announced, and not what the server can do
		}
	}
	judge.Expect(a).NotTo(probe.BeSuccess(), "the server does not accept the CONNECT")
	if !a.Came { // the close is enough, and behind a CONNACK the matter of others
		probe.Reaction(keys[0]).Expect(c).To(probe.BeClosed(), "the server closes the connection")
		return
	}
	probe.Advice(keys[1]).Expect(a).To(probe.BePacket(HaveField("Code", BeElementOf(code, byte(0x80)))), "CONNACK has the code 0x%02x, or 0x80", code)
}

// Configured returns the broker itself, or a variant.
func Configured(b *probe.Broker, variant string) *probe.Broker {
	if variant == "" {
		return b
	}
	return b.Variant(variant)
}

// ExpectOffered asserts that a request is not refused for a feature that the server
// has not said to lack.
func ExpectOffered(b *probe.Broker, c *probe.Client, key string, ask func(topic string) (wire.Subscribe, string), refusal byte) {
	request, topic := ask(b.Topic())
	request.ID = c.NextID()
	c.Send(request)
	a := c.Answer(wire.SUBACK, wire.DISCONNECT)
	if bye, ok := a.Packet.(wire.Disconnect); ok {
		Expect(bye.Code).NotTo(Equal(refusal), "the server accepts a feature that CONNACK did not announce as unavailable")
	}
	ack, ok := a.Packet.(wire.Suback)
	if !ok || len(ack.Codes) != 1 {
		probe.Inconclusive("no usable SUBACK: %s", a.GomegaString())
	}
	// A single filter may be refused for its wildcard, and a share to one client (3.9.3).
	if refusal == 0xa1 {
		Expect(ack.Codes[0]).NotTo(Equal(refusal), "the server accepts a feature that CONNACK did not announce as unavailable")
	}
	if ack.Codes[0] == refusal && refusal != 0xa2 { // which wildcards a server refuses is its own choice (3.2.2.3.11)
		probe.Warns(key).Expect(refusedToAll(b, ask, refusal)).To(BeFalse(), "CONNACK did not announce the feature as unavailable, yet each client gets SUBACK with 0x%02x for each filter", refusal)
	}
	if ack.Codes[0] >= 0x80 {
		probe.Unsupported("the broker refused the filter with SUBACK code 0x%02x", ack.Codes[0])
	}
	b.Connect("pub").Publish(wire.Publish{Topic: topic, Payload: "message"})
	c.Delivery()
}

// refusedToAll tells whether further clients, too, are refused further filters with just
// that code.
func refusedToAll(b *probe.Broker, ask func(topic string) (wire.Subscribe, string), refusal byte) bool {
	for _, wildcard := range []string{"#", "+"} {
		c := b.Connect("another")
		request, _ := ask(b.Topic("deeper"))
		request.ID = c.NextID()
		request.Subscriptions[0].Filter = strings.Replace(request.Subscriptions[0].Filter, "+", wildcard, 1)
		c.Send(request)
		if !slices.Equal(wire.Codes(c.Answer(wire.SUBACK).Packet), []byte{refusal}) {
			return false
		}
	}
	return true
}

// WithoutFeature returns the broker itself where it lacks a feature, or the variant.
func WithoutFeature(b *probe.Broker, feature, variant string) *probe.Broker {
	if _, ok := b.Lacks["v5:"+feature]; ok {
		return b
	}
	return b.Variant(variant)
}
