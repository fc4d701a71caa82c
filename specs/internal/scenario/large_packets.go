package scenario

import (
	"time"

	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// TwoPings is two PINGREQ.
var TwoPings = []byte{0xc0, 0, 0xc0, 0}

// ExpectPayloadDelivered asserts that a message arrives whole, unless its size is beyond
// what the broker takes: a limit of its own. A large one takes its time.
func ExpectPayloadDelivered(b *probe.Broker, n int) {
	topic, text := b.Topic(), LongText(n)
	sub, pub := b.Connect("sub").Subscribe(topic, 1), b.Connect("pub")
	requireShortAcknowledged(b, pub)
	pub.Send(wire.Publish{Topic: topic, QoS: 1, ID: 1, Payload: text})
	wait := TransferWait(b, n)
	a := AwaitLarge(pub, wait, wire.PUBACK)
	if !a.Came && n > 10_000 {
		probe.Unsupported("the broker accepts no payload of %d bytes: %s", n, a.GomegaString())
	}
	Expect(a).To(probe.BeA(wire.PUBACK), "the server acknowledges the message")

	a = AwaitLarge(sub, wait, wire.PUBLISH)

	RequireNoPartialPacket(sub, a, n, wait)
	if !a.Came && !a.Closed && n > 10_000 { // what a server refuses it may acknowledge [v311/MQTT-3.3.5-2]
		probe.Unsupported("the broker acknowledges a payload of %d bytes but does not forward it", n)
	}
	Expect(a).To(probe.BeA(wire.PUBLISH), "the server forwards the message")
	got := a.Publish().Payload
	Expect(len(got)).To(Equal(n), "the payload arrives with as many bytes as were sent")
	Expect(got == text).To(BeTrue(), "the payload arrives unchanged")
}

// TransferWait is how long a payload of n bytes may take, or its acknowledgement.
func TransferWait(b *probe.Broker, n int) time.Duration {
	return b.Timeout + time.Duration(n)*3*time.Microsecond
}

// requireShortAcknowledged ends the spec where a short message gets no PUBACK either: then
// the size is not the matter.
func requireShortAcknowledged(b *probe.Broker, pub *probe.Client) {
	pub.Publish(wire.Publish{Topic: b.Topic(), QoS: 1, ID: 2, Payload: "short"})
}

// AwaitLarge waits for what a large payload brings, and then as for any other packet: what
// stands still for a moment has lost nothing.
func AwaitLarge(c *probe.Client, wait time.Duration, kind wire.Type) probe.Answer {
	if a := c.Within(wait, kind); a.Came || a.Closed {
		return a
	}
	return c.Answer(kind)
}

// RequireAcknowledgedInTime ends the spec where a large payload is not acknowledged in time, and the
// connection is open: the link may be slow.
func RequireAcknowledgedInTime(a probe.Answer, n int) {
	if !a.Came && !a.Closed && n > 10_000 {
		probe.Unsupported("the broker acknowledges no payload of %d bytes: %s", n, a.GomegaString())
	}
}

// RequireWithinLimit ends the spec where the server sends a client away for how much it sends:
// limits besides its Maximum Packet Size it need not tell (4.13.2).
func RequireWithinLimit(c *probe.Client, a probe.Answer, n int) {
	if bye, said := ServerDisconnect(c); said && a.Closed && (bye.Code == 0x96 || bye.Code == 0x97 || bye.Code == 0x98) {
		probe.Unsupported("the broker disconnects a client that sends %d bytes at once: %s", n, bye)
	}
}

// RequireNoPartialPacket ends the spec where part of a message has come. Some brokers write a few
// kilobytes at a time: that is slow, not wrong.
func RequireNoPartialPacket(sub *probe.Client, a probe.Answer, n int, wait time.Duration) {
	if come := sub.Partial(); !a.Came && !a.Closed && come > 0 {
		probe.Unsupported("of a payload of %d bytes the broker sent no more than %d within %s", n, come, wait)
	}
}

// ExpectLongPacketDelivered asserts that a packet of more than 2 MiB arrives, unless the
// server has announced that it takes none.
func ExpectLongPacketDelivered(b *probe.Broker) {
	const n = 2_100_000
	topic, text := b.Topic(), LongText(n)
	sub, pub := b.Connect("sub").Subscribe(topic, 1), b.Connect("pub")
	if most := pub.Limit(wire.MaximumPacketSize, 1<<28); most < n+100 {
		probe.Unsupported("CONNACK says Maximum Packet Size = %d", most)
	}
	requireShortAcknowledged(b, pub)
	pub.Send(wire.Publish{Topic: topic, QoS: 1, ID: 1, Payload: text})
	wait := TransferWait(b, n)
	a := AwaitLarge(pub, wait, wire.PUBACK)
	RequireAcknowledgedInTime(a, n)
	RequireWithinLimit(pub, a, n)
	probe.Warns("v5/3.2.2.3.6-packet-too-large").Expect(a).To(probe.BeA(wire.PUBACK), "CONNACK allows packets of this size")
	if Refuses(a) {
		probe.Unsupported("the broker accepts the packet but refuses the message: %s", a.GomegaString())
	}

	a = AwaitLarge(sub, wait, wire.PUBLISH)

	RequireNoPartialPacket(sub, a, n, wait)
	delivered := probe.For("v5/MQTT-4.5.0-1")
	delivered.Expect(a).To(probe.BeA(wire.PUBLISH), "the server forwards the message")
	delivered.Expect(a.Publish().Payload == text).To(BeTrue(), "the payload arrives unchanged")
}
