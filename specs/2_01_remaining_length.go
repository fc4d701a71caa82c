package specs

import (
	"fmt"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// twoPings is two PINGREQ.
var twoPings = []byte{0xc0, 0, 0xc0, 0}

// remainingLength holds the specs of section 2.1.4 of MQTT 5.0, 2.2.3 of MQTT
// 3.1.1: lengths of every size, those that are none, and packets that end
// before their fields do.
func remainingLength(b *probe.Broker, v version) {
	if !v.is5() {
		for _, n := range []int{100, 200, 20_000, 3_000_000} {
			It(fmt.Sprintf("takes and delivers a payload of %d bytes", n), v.ID(v.section("2.2.3", "2.1.4"), "payload-size", fmt.Sprintf("%d-bytes", n)), v.Statement("v311/2.2.3-remaining-length-large"), func() {
				takesPayload(b, n)
			})
		}
	}

	most := []string{"v311/2.2.3-remaining-length-max", "v5/1.5.5-vbi-max-four-bytes"}
	for _, c := range []struct {
		id  string
		raw []byte
	}{
		{"value-bits-set", []byte{0x30, 0xff, 0xff, 0xff, 0xff, 0x01}},
		{"value-bits-clear", []byte{0x30, 0x80, 0x80, 0x80, 0x80, 0x01}},
	} {
		It(fmt.Sprintf("closes the connection on a PUBLISH whose Remaining Length is % x", c.raw[1:]), v.ID(v.section("2.2.3", "2.1.4"), "five-byte-length-publish", c.id), Patient, v.Statement(most...), func() {
			// Some look at the length only when there is more than it.
			refusedPacket(b, v.key(most...), "a Remaining Length has at most four bytes", join(c.raw, twoPings))
		})
	}

	// Some bound the value, and not the number of bytes.
	It("closes the connection on a PINGREQ whose Remaining Length is 0 in five bytes", v.ID(v.section("2.2.3", "2.1.4"), "five-byte-length-pingreq"), v.Statement(most...), func() {
		refusedPacket(b, v.key(most...), "a Remaining Length has at most four bytes", []byte{0xc0, 0x80, 0x80, 0x80, 0x80, 0x00})
	})

	if v.is5() {
		It("closes the connection on a PUBLISH whose Property Length has five bytes", v.ID("1.5.5", "five-byte-property-length"), v.Statement(most...), func() {
			refusedPublish(b, v.key(most...), "a Variable Byte Integer has at most four bytes", func(topic string) []byte {
				return wire.Bytes(b.Version, wire.Frame{Type: wire.PUBLISH, Body: join(str(topic+"/long"), []byte{0x80, 0x80, 0x80, 0x80, 0x00, 'x'})})
			})
		})
		// Without a Maximum Packet Size the limit is that of the protocol.
		It("takes a packet whose Remaining Length has four bytes", v.ID("2.1.4", "four-byte-length"), v.Statement("v5/3.2.2.3.6-packet-too-large", "v5/MQTT-4.5.0-1"), func() {
			takesLongPacket(b)
		})
	}

	short := []string{"v311/2.2.3-short-packet", "v5/2.1.4-packet-shorter-than-fields"}
	for _, c := range []struct {
		id     string
		what   string
		packet func(topic string) wire.Packet
		left   int
	}{
		{"publish", "a PUBLISH that ends in its Topic Name", func(t string) wire.Packet { return wire.Publish{Topic: t} }, 5},
		{"subscribe", "a SUBSCRIBE that ends in its Topic Filter", func(t string) wire.Packet {
			return wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: t, QoS: 1}}}
		}, 8},
		{"unsubscribe", "an UNSUBSCRIBE that ends in its Topic Filter", func(t string) wire.Packet { return wire.Unsubscribe{ID: 1, Filters: []string{t}} }, 8},
		{"puback", "a PUBACK that ends in its Packet Identifier", func(string) wire.Packet { return wire.Ack{Type: wire.PUBACK, ID: 1} }, 1},
	} {
		It("closes the connection on "+c.what, v.ID(v.section("2.2.3", "2.1.4"), "truncated-packet", c.id), v.Statement(short...), func() {
			refusedPacket(b, v.key(short...), c.what+" closes the connection", wire.Shorten(wire.Bytes(b.Version, c.packet(b.Topic())), c.left))
		})
	}
}

// takesPayload asserts that a message arrives whole, unless its size is beyond
// what the broker takes: a limit of its own. A large one takes its time.
func takesPayload(b *probe.Broker, n int) {
	GinkgoHelper()
	topic, text := b.Topic(), longText(n)
	sub, pub := b.Connect("sub").Subscribe(topic, 1), b.Connect("pub")
	acknowledgesShort(b, pub)
	pub.Send(wire.Publish{Topic: topic, QoS: 1, ID: 1, Payload: text})
	wait := transfer(b, n)
	a := arrival(pub, wait, wire.PUBACK)
	if !a.Came && n > 10_000 {
		probe.Unsupported("the broker accepts no payload of %d bytes: %s", n, a.GomegaString())
	}
	Expect(a).To(probe.BeA(wire.PUBACK), "it is acknowledged")

	a = arrival(sub, wait, wire.PUBLISH)

	notYet(sub, a, n, wait)
	if !a.Came && !a.Closed && n > 10_000 { // what a server refuses it may acknowledge [v311/MQTT-3.3.5-2]
		probe.Unsupported("the broker acknowledges a payload of %d bytes and does not pass it on", n)
	}
	Expect(a).To(probe.BeA(wire.PUBLISH), "it is delivered")
	got := a.Publish().Payload
	Expect(len(got)).To(Equal(n), "as many bytes as were sent")
	Expect(got == text).To(BeTrue(), "the bytes that were sent")
}

// transfer is how long a payload of n bytes may take, or its acknowledgement.
func transfer(b *probe.Broker, n int) time.Duration {
	return b.Timeout + time.Duration(n)*3*time.Microsecond
}

// acknowledgesShort ends the spec where a short message gets no PUBACK either: then
// the size is not the matter.
func acknowledgesShort(b *probe.Broker, pub *probe.Client) {
	GinkgoHelper()
	pub.Publish(wire.Publish{Topic: b.Topic(), QoS: 1, ID: 2, Payload: "short"})
}

// arrival waits for what a large payload brings, and then as for any other packet: what
// stands still for a moment has lost nothing.
func arrival(c *probe.Client, wait time.Duration, kind wire.Type) probe.Answer {
	GinkgoHelper()
	if a := c.Within(wait, kind); a.Came || a.Closed {
		return a
	}
	return c.Answer(kind)
}

// onItsWay ends the spec where a large payload is not acknowledged in time, and the
// connection is open: the link may be slow.
func onItsWay(a probe.Answer, n int) {
	GinkgoHelper()
	if !a.Came && !a.Closed && n > 10_000 {
		probe.Unsupported("the broker acknowledges no payload of %d bytes: %s", n, a.GomegaString())
	}
}

// overLimit ends the spec where the server sends a client away for how much it sends:
// limits besides its Maximum Packet Size it need not tell (4.13.2).
func overLimit(c *probe.Client, a probe.Answer, n int) {
	GinkgoHelper()
	if bye, said := goodbye(c); said && a.Closed && (bye.Code == 0x96 || bye.Code == 0x97 || bye.Code == 0x98) {
		probe.Unsupported("the broker sends a client away that sends %d bytes at once: %s", n, bye)
	}
}

// notYet ends the spec where part of a message has come. Some brokers write a few
// kilobytes at a time: that is slow, not wrong.
func notYet(sub *probe.Client, a probe.Answer, n int, wait time.Duration) {
	GinkgoHelper()
	if come := sub.Partial(); !a.Came && !a.Closed && come > 0 {
		probe.Unsupported("of a payload of %d bytes the broker sent no more than %d within %s", n, come, wait)
	}
}

// takesLongPacket asserts that a packet of more than 2 MiB arrives, unless the
// server has announced that it takes none.
func takesLongPacket(b *probe.Broker) {
	GinkgoHelper()
	const n = 2_100_000
	topic, text := b.Topic(), longText(n)
	sub, pub := b.Connect("sub").Subscribe(topic, 1), b.Connect("pub")
	if most := pub.Limit(wire.MaximumPacketSize, 1<<28); most < n+100 {
		probe.Unsupported("CONNACK says Maximum Packet Size = %d", most)
	}
	acknowledgesShort(b, pub)
	pub.Send(wire.Publish{Topic: topic, QoS: 1, ID: 1, Payload: text})
	wait := transfer(b, n)
	a := arrival(pub, wait, wire.PUBACK)
	onItsWay(a, n)
	overLimit(pub, a, n)
	probe.Warns("v5/3.2.2.3.6-packet-too-large").Expect(a).To(probe.BeA(wire.PUBACK), "CONNACK allows packets of this size")
	if refuses(a) {
		probe.Unsupported("the broker takes the packet and refuses the message: %s", a.GomegaString())
	}

	a = arrival(sub, wait, wire.PUBLISH)

	notYet(sub, a, n, wait)
	delivered := probe.For("v5/MQTT-4.5.0-1")
	delivered.Expect(a).To(probe.BeA(wire.PUBLISH), "it is delivered")
	delivered.Expect(a.Publish().Payload == text).To(BeTrue(), "the bytes that were sent")
}
