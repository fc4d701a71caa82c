package specs

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// frameSizes holds the specs of chapter 6 on frames of every form of length.
func frameSizes(b *probe.Broker, v version) {
	Describe("6 WebSocket", func() {
		keys := []string{"v311/MQTT-6.0.0-2", "v5/MQTT-6.0.0-2"}
		It("takes a packet in one frame, whatever its size", v.ID("6", "frame-sizes"), v.Statement(keys...), func() {
			ws := b.OverWebSocket()
			topic := b.Topic()
			sub, pub := ws.Connect("sub").Subscribe(topic, 0), ws.Connect("pub")
			most := int(pub.Limit(wire.MaximumPacketSize, 1<<20))
			for _, n := range []int{124, 125, 126, 127, 128, 1023, 1024, 4095, 4096, 4097, 10_240, 65_534, 65_535, 65_536, 65_537, 70_000} {
				if n <= most {
					takesFrame(ws, pub, sub, sized(b, topic, n))
				}
			}
		})

		It("takes frames whose headers arrive in pieces", v.ID("6", "split-frame-header"), v.Statement(keys...), func() {
			slow := func(packet []byte) wire.WSFrame { return wire.WSFrame{Op: wire.OpBinary, Slow: true, Payload: packet} }
			judge := probe.Warns(v.key(keys...)) // what a frame is, RFC 6455 says, and not MQTT
			ws := b.OverWebSocket()
			twin, c := ws.Connect("twin"), ws.Open("client")
			c.SendFrames(slow(wire.Bytes(b.Version, ws.ConnectPacket())))
			judge.Expect(granted(c.Answer(wire.CONNACK))).To(BeTrue(), "CONNECT is accepted")
			ping, pingreq := wire.WSFrame{Op: wire.OpPing, Payload: []byte("ping")}, binary(wire.Bytes(b.Version, wire.Pingreq{}))
			pinging := ws.Connect("twin with PING")
			pinging.SendFrames(ping, pingreq)
			if pinging.Answer(wire.PINGRESP).Came { // else it is the matter of another check
				ping.Slow = true
				c.SendFrames(ping, pingreq)
				judge.Expect(c.Answer(wire.PINGRESP)).To(probe.BeA(wire.PINGRESP), "what follows a PING frame is read")
			}
			for _, n := range []int{100, 200, 65_600} { // headers of 6, 8 and 14 bytes
				if n > int(twin.Limit(wire.MaximumPacketSize, 1<<20)) {
					break
				}
				packets := join(sized(b, b.Topic(), n), wire.Bytes(b.Version, wire.Pingreq{}))
				twin.SendFrames(binary(packets))
				if !twin.Answer(wire.PINGRESP).Came {
					break // a server need not take frames of any size
				}
				c.SendFrames(slow(packets))
				judge.Expect(c.Answer(wire.PINGRESP)).To(probe.BeA(wire.PINGRESP), "a frame of %d bytes is read", len(packets))
			}
		})
	})
}

// takesFrame asserts that a packet in one frame reaches a subscriber whole. Where it does
// not in two frames either, frames are not to blame: so large a message may be beyond what
// the broker takes, and MQTT 3.1.1 knows no way to announce that. Where the connection
// ends on one large frame, that is larger than those that the broker takes.
func takesFrame(ws *probe.Broker, pub, sub *probe.Client, packet []byte) {
	GinkgoHelper()
	whole := probe.BePacket(HaveField("Payload", HaveSuffix("end")))
	n := len(packet)
	pub.SendFrames(binary(packet))
	a := sub.Answer(wire.PUBLISH)
	if ok, _ := whole.Match(a); !ok {
		ws.Connect("in two frames").SendFrames(binary(packet[:n/2]), binary(packet[n/2:]))
		if ok, _ := whole.Match(sub.Answer(wire.PUBLISH)); !ok {
			probe.Unsupported("the broker passes on no packet of %d bytes", n)
		}
		if n > 4096 && pub.Gone() {
			probe.Unsupported("the broker takes no frame of %d bytes", n)
		}
		pub.SendFrames(binary(packet)) // at QoS 0 the first may have been lost
		a = sub.Answer(wire.PUBLISH)
	}
	Expect(a).To(whole, "a packet of %d bytes arrives whole", n)
}

// sized is a PUBLISH of n bytes, n being more than its topic takes.
func sized(b *probe.Broker, topic string, n int) []byte {
	for payload := n - len(topic); ; payload-- {
		raw := wire.Bytes(b.Version, wire.Publish{Topic: topic, Payload: longText(payload-3) + "end"})
		if len(raw) <= n {
			return raw
		}
	}
}
