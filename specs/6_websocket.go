package specs

import (
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// webSocket holds the checks of section 6, WebSocket.
func webSocket(b *probe.Broker, v version) {
	Describe("6 WebSocket:", func() {
		textFrames(b, v)
		frameBorders(b, v)
		subprotocols(b, v)
		closeFrames(b, v)
		uri := []string{"v311/6-uri-no-impact", "v5/6-uri-no-impact"}
		It("the server accepts a URI with a query string", v.ID("6", "uri-query"), v.Statement(uri...), func() {
			ws := b.OverWebSocket()
			topic := b.Topic()
			ws.Connect("twin").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "without"})
			c, refused := ws.WithQuery("mqttcheck=1").OpenOrRefused("client")
			if c == nil {
				probe.Unsupported("the broker offers no WebSocket at a URI with a query: %s", refused)
			}

			c.Send(ws.ConnectPacket())

			probe.Warns(v.key(uri...)).Expect(c.Answer(wire.CONNACK)).To(probe.BePacket(HaveField("Code", byte(0))), "the query string of the URI does not affect MQTT")
		})

		keys := []string{"v311/MQTT-6.0.0-2", "v5/MQTT-6.0.0-2"}
		It("the server accepts a packet of any size in one frame", v.ID("6", "frame-sizes"), v.Statement(keys...), func() {
			ws := b.OverWebSocket()
			topic := b.Topic()
			sub, pub := ws.Connect("sub").Subscribe(topic, 0), ws.Connect("pub")
			most := int(pub.Limit(wire.MaximumPacketSize, 1<<20))
			for _, n := range []int{124, 125, 126, 127, 128, 1023, 1024, 4095, 4096, 4097, 10_240, 65_534, 65_535, 65_536, 65_537, 70_000} {
				if n <= most {
					scenario.ExpectFrameAccepted(ws, pub, sub, scenario.SizedPublish(b, topic, n))
				}
			}
		})

		It("the server accepts frames whose headers arrive in pieces", v.ID("6", "split-frame-header"), v.Statement(keys...), func() {
			slow := func(packet []byte) wire.WSFrame { return wire.WSFrame{Op: wire.OpBinary, Slow: true, Payload: packet} }
			judge := probe.Warns(v.key(keys...)) // what a frame is, RFC 6455 says, and not MQTT
			ws := b.OverWebSocket()
			twin, c := ws.Connect("twin"), ws.Open("client")
			c.SendFrames(slow(wire.Bytes(b.Version, ws.ConnectPacket())))
			judge.Expect(c.Answer(wire.CONNACK)).To(probe.BeSuccess(), "CONNECT is accepted")
			ping, pingreq := wire.WSFrame{Op: wire.OpPing, Payload: []byte("ping")}, scenario.BinaryFrame(wire.Bytes(b.Version, wire.Pingreq{}))
			pinging := ws.Connect("control with PING")
			pinging.SendFrames(ping, pingreq)
			if pinging.Answer(wire.PINGRESP).Came { // else it is the matter of another check
				ping.Slow = true
				c.SendFrames(ping, pingreq)
				judge.Expect(c.Answer(wire.PINGRESP)).To(probe.BeA(wire.PINGRESP), "the server reads the data that follows a PING frame")
			}
			for _, n := range []int{100, 200, 65_600} { // headers of 6, 8 and 14 bytes
				if n > int(twin.Limit(wire.MaximumPacketSize, 1<<20)) {
					break
				}
				packets := slices.Concat(scenario.SizedPublish(b, b.Topic(), n), wire.Bytes(b.Version, wire.Pingreq{}))
				twin.SendFrames(scenario.BinaryFrame(packets))
				if !twin.Answer(wire.PINGRESP).Came {
					break // a server need not take frames of any size
				}
				c.SendFrames(slow(packets))
				judge.Expect(c.Answer(wire.PINGRESP)).To(probe.BeA(wire.PINGRESP), "a frame of %d bytes is read", len(packets))
			}
		})
	})
}

// textFrames are about what travels in text frames: packets whose bytes are valid
// UTF-8 if the login permits, so that nothing else is wrong with the frame.
func textFrames(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-6.0.0-1", "v5/MQTT-6.0.0-1"}
	It("the server closes the connection on CONNECT in a text frame", v.ID("6", "connect-in-text-frame"), v.Statement(keys...), func() {
		ws := b.OverWebSocket()
		ws.Connect("twin", scenario.AsText)
		packet := ws.ConnectPacket(scenario.AsText)
		c := ws.Open("client")

		c.SendFrames(wire.WSFrame{Op: wire.OpText, Payload: wire.Bytes(v.Version, packet)})

		judge := probe.Reaction(v.key(keys...))
		judge.Expect(c.Answer(wire.CONNACK)).NotTo(probe.BeSuccess(), "the server sends no successful CONNACK for a text frame")
		judge.Expect(c).To(probe.BeClosed(), "a text frame closes the connection")
	})

	It("the server closes the connection on a text frame after CONNECT", v.ID("6", "publish-in-text-frame"), v.Statement(keys...), func() {
		ws := b.OverWebSocket()
		topic := b.Topic()
		sub := ws.Connect("sub").Subscribe(topic, 0)
		c := ws.Connect("client")
		c.Publish(wire.Publish{Topic: topic, Payload: "binary"})
		Expect(sub.Delivery()).To(HaveField("Payload", "binary"))

		c.SendFrames(wire.WSFrame{Op: wire.OpText, Payload: wire.Bytes(v.Version, wire.Publish{Topic: topic, Payload: "text"})})

		probe.Reaction(v.key(keys...)).Expect(c).To(probe.BeClosed(), "a text frame closes the connection")
		Expect(scenario.Collect(sub, scenario.After(ws.Connect("later"), topic, 0))).NotTo(ContainElement(HaveField("Payload", "text")), "the server does not read a text frame as MQTT")
	})
}

// frameBorders are about packets that do not end where frames do.
func frameBorders(b *probe.Broker, v version) {
	keys := v.Statement("v311/MQTT-6.0.0-2", "v5/MQTT-6.0.0-2")

	It("the server accepts several packets in one frame", v.ID("6", "multiple-packets-per-frame"), keys, func() {
		ws := b.OverWebSocket()
		topic := b.Topic()
		c := ws.Connect("client").Subscribe(topic, 0)

		// A server may take longer to subscribe than to pass a message on: that has a
		// subscription of its own. At QoS 0 one message may be lost.
		second := wire.Publish{Topic: topic, Payload: "second"}
		c.Send(wire.Subscribe{ID: c.NextID(), Subscriptions: []wire.Subscription{{Filter: b.Topic()}}}, second, second, second, wire.Pingreq{})

		Expect(c.Answer(wire.SUBACK)).To(probe.BeA(wire.SUBACK), "the first packet of the frame is accepted")
		Expect(c.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "second")), "the second packet of the frame is accepted")
		Expect(c.Answer(wire.PINGRESP)).To(probe.BeA(wire.PINGRESP), "the last packet of the frame is accepted")
	})

	// That a message may have several frames is said by RFC 6455 (5.4), and not by MQTT.
	fragmented := probe.Warns(v.key("v311/MQTT-6.0.0-2", "v5/MQTT-6.0.0-2"))
	It("the server accepts a packet in a fragmented WebSocket message", v.ID("6", "fragmented-message"), keys, func() {
		c, packets := scenario.ThreeMessages(b)

		scenario.ExpectAllDelivered(fragmented, c, scenario.Fragments(packets, 5)...)
	})

	It("the server accepts a packet with control frames between its parts", v.ID("6", "control-frames-within-packet"), keys, func() {
		ping, pong := wire.WSFrame{Op: wire.OpPing, Payload: []byte("p")}, wire.WSFrame{Op: wire.OpPong}
		c, packets := scenario.ThreeMessages(b)
		c.SendFrames(ping, pong)
		c.Ping() // control frames between packets are borne
		third := len(packets) / 3

		scenario.ExpectAllDelivered(Default, c, scenario.BinaryFrame(packets[:4]), ping, pong, scenario.BinaryFrame(packets[4:third+4]), ping, scenario.BinaryFrame(packets[third+4:]))
	})

	It("the server accepts a fragmented WebSocket message with control frames between its fragments", v.ID("6", "control-frames-between-fragments"), keys, func() {
		c, packets := scenario.ThreeMessages(b)
		parts := scenario.Fragments(packets, 5)
		begun := []wire.WSFrame{parts[0], {Op: wire.OpPing, Payload: []byte("p")}, parts[1], {Op: wire.OpPong}}

		scenario.ExpectAllDelivered(fragmented, c, append(begun, parts[2:]...)...)
	})
}

// subprotocols are about the handshake.
func subprotocols(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-6.0.0-4", "v5/MQTT-6.0.0-4"}
	for _, c := range []struct {
		id      string
		what    string
		offered []string
	}{
		{"only", "mqtt", []string{"mqtt"}},
		{"last", "mqtt after another name", []string{"x-other", "mqtt"}},
		{"first", "mqtt before another name", []string{"mqtt", "x-other"}},
	} {
		It("the server answers a client that offers "+c.what+" with the subprotocol mqtt", v.ID("6", "subprotocol-selected", c.id), v.Statement(keys...), func() {
			ws := b.OverWebSocket()
			client, refused := ws.Offering(c.offered...).OpenOrRefused("client")
			judge := probe.For(v.key(keys...))
			if len(c.offered) > 1 {
				judge = probe.Warns(v.key(keys...)) // then no name is picked at all
			}
			judge.Expect(refused).To(BeEmpty(), "the handshake succeeds")
			judge = probe.For(v.key(keys...))
			if client.Subprotocol() == "" {
				judge = probe.Warns(v.key(keys...)) // the statement speaks of the name that is returned
			}
			judge.Expect(client.Subprotocol()).To(Equal("mqtt"), "the subprotocol is mqtt")

			client.Send(ws.ConnectPacket())

			Expect(client.Answer(wire.CONNACK)).To(probe.BeA(wire.CONNACK), "the connection carries MQTT")
		})
	}

	It("the server selects no subprotocol other than mqtt", v.ID("6", "unknown-subprotocol"), v.Statement(keys...), func() {
		ws := b.OverWebSocket()
		ws.Connect("twin")
		client, refused := ws.Offering("x-other").OpenOrRefused("client")
		if refused != "" {
			return
		}
		if name := client.Subprotocol(); name != "" && name != "mqtt" {
			client.Send(ws.ConnectPacket())
			if !client.Within(b.Timeout, wire.CONNACK).Came {
				probe.Unsupported("a client that does not offer mqtt is given another protocol, %s", name)
			}
			Expect(name).To(Equal("mqtt"), "the server does not serve MQTT under another subprotocol")
		}
	})

	It("the server may accept or refuse a client that offers no subprotocol", v.ID("6", "no-subprotocol"), v.Observation(keys...), func() {
		ws := b.OverWebSocket()
		client, refused := ws.Offering().OpenOrRefused("client")
		if refused != "" {
			probe.ObserveChoice(v.key(keys...), "rejected", "a WebSocket without the subprotocol mqtt is refused")
			return
		}
		client.Send(ws.ConnectPacket())
		if client.Within(b.Timeout, wire.CONNACK).Came {
			probe.ObserveChoice(v.key(keys...), "accepted", "a WebSocket without the subprotocol mqtt is served")
		} else {
			probe.ObserveChoice(v.key(keys...), "no-answer", "a WebSocket without the subprotocol mqtt is opened and not served")
		}
	})
}

// closeFrames are about the closing handshake of RFC 6455 (5.5.1), which MQTT only refers to.
func closeFrames(b *probe.Broker, v version) {
	key := v.key("v311/6-close-frame-answered", "v5/6-close-frame-answered")
	It("a Close frame gets a Close frame back, with or without a status code", v.ID("6", "close-frame-answered"), v.Statement(key), func() {
		for _, frame := range []struct {
			has    string
			status []byte
		}{{"status code 1000", []byte{0x03, 0xe8}}, {"no status code", nil}} {
			c := b.OverWebSocket().Connect("client")

			c.SendFrames(wire.WSFrame{Op: wire.OpClose, Payload: frame.status})

			c.Within(b.Timeout) // for no packet, but the end
			answer := scenario.Either(c.GotCloseFrame(), "a Close frame", "no Close frame")
			probe.Warns(key).Expect(answer).To(Equal("a Close frame"), "the server answers a Close frame with %s", frame.has)
		}
	})
}
