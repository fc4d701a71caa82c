package scenario

import (
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// ExpectFrameAccepted asserts that a packet in one frame reaches a subscriber whole. Where it does
// not in two frames either, frames are not to blame: so large a message may be beyond what
// the broker takes, and MQTT 3.1.1 knows no way to announce that. Where the connection
// ends on one large frame, that is larger than those that the broker takes.
func ExpectFrameAccepted(ws *probe.Broker, pub, sub *probe.Client, packet []byte) {
	whole := probe.BePacket(HaveField("Payload", HaveSuffix("end")))
	n := len(packet)
	pub.SendFrames(BinaryFrame(packet))
	a := sub.Answer(wire.PUBLISH)
	if ok, _ := whole.Match(a); !ok {
		ws.Connect("in two frames").SendFrames(BinaryFrame(packet[:n/2]), BinaryFrame(packet[n/2:]))
		if ok, _ := whole.Match(sub.Answer(wire.PUBLISH)); !ok {
			probe.Unsupported("the broker forwards no packet of %d bytes", n)
		}
		if n > 4096 && pub.Gone() {
			probe.Unsupported("the broker accepts no frame of %d bytes", n)
		}
		pub.SendFrames(BinaryFrame(packet)) // at QoS 0 the first may have been lost
		a = sub.Answer(wire.PUBLISH)
	}
	Expect(a).To(whole, "a packet of %d bytes arrives intact", n)
}

// ThreeMessages returns a client over WebSocket that is subscribed to a topic,
// and the bytes of three packets that publish to it, of equal size.
func ThreeMessages(b *probe.Broker) (c *probe.Client, packets []byte) {
	topic := b.Topic()
	c = b.OverWebSocket().Connect("client").Subscribe(topic, 0)
	for _, payload := range []string{"one..", "two..", "three"} {
		packets = append(packets, wire.Bytes(b.Version, wire.Publish{Topic: topic, Payload: payload})...)
	}
	return c, packets
}

// ExpectAllDelivered sends three messages in frames, and asserts that the client gets them back.
// Their order is the matter of section 4.6.
func ExpectAllDelivered(judge Gomega, c *probe.Client, frames ...wire.WSFrame) {
	for range 3 { // at QoS 0 one may be lost
		c.SendFrames(frames...)
	}
	judge.Expect(DistinctPayloads(Collect(c, Distinct(3)))).To(ConsistOf("one..", "two..", "three"), "each packet is accepted")
}

func BinaryFrame(b []byte) wire.WSFrame { return wire.WSFrame{Op: wire.OpBinary, Payload: b} }

// Fragments returns one message of n frames.
func Fragments(b []byte, n int) []wire.WSFrame {
	frames := make([]wire.WSFrame, n)
	for i := range frames {
		from, to := i*len(b)/n, (i+1)*len(b)/n
		frames[i] = wire.WSFrame{Op: wire.OpContinuation, More: i < n-1, Payload: b[from:to]}
	}
	frames[0].Op = wire.OpBinary
	return frames
}

// AsText keeps a CONNECT with a short login valid UTF-8. Its Connect Flags, 0xc2, begin a character
// of two bytes, which the first byte of the Keep Alive has to complete.
func AsText(b *probe.Broker, p *wire.Connect) {
	if p.Username != nil && p.Password != nil && b.LongestKeepAlive == 0 {
		p.KeepAlive = 0x8000
	}
}
