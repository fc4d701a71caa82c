package client

import "github.com/mqttcheck/mqttcheck/reference/packet"

// The statements that a client violates when it overlooks a PUBLISH.
const (
	unanswered5   = " MQTT-3.3.4-1 MQTT-4.5.0-2 MQTT-4.3.2-4 MQTT-4.3.3-8"
	unanswered311 = " MQTT-3.3.4-1 MQTT-4.5.0-2 MQTT-4.3.2-2 MQTT-4.3.3-2"
)

// streamDefects concern the transport, and finding the packets in its bytes.
var streamDefects = []defect{{
	name: "no-reassembly", summary: "Closes the connection when a read ends inside a packet.",
	v5:    "2.1.4-split-and-joined-packets" + unanswered5 + " MQTT-6.0.0-2",
	v311:  "MQTT-4.3.2-2" + unanswered311 + " MQTT-6.0.0-2",
	apply: onRead(closeOnPartialPacket),
}, {
	name: "first-packet-of-read-only", summary: "Drops the bytes that follow the first packet of a read.",
	v5:    "2.1.4-split-and-joined-packets" + unanswered5 + " MQTT-4.3.3-4 MQTT-4.3.3-11 MQTT-6.0.0-2",
	v311:  unanswered311 + " MQTT-4.3.3-1 MQTT-6.0.0-2",
	apply: onRead(keepFirstPacket),
}, {
	name: "one-byte-length-only", summary: "Closes the connection on a Remaining Length of two or more bytes.",
	v5: "MQTT-4.3.2-4" + unanswered5, v311: "2.2.3-remaining-length-large" + unanswered311,
	apply: onRead(func(c *connection) {
		for b := c.buffer; len(b) >= 2; b = b[min(len(b), 2+int(b[1])):] {
			if b[1] >= 0x80 {
				c.giveUp()
				return
			}
		}
	}),
}, {
	name: "split-length-misread", summary: "Closes the connection when a read ends inside a Remaining Length.",
	v5: "2.1.4-split-and-joined-packets MQTT-4.3.2-4 MQTT-6.0.0-2", v311: "MQTT-4.3.2-2 MQTT-6.0.0-2",
	apply: onRead(func(c *connection) {
		if len(c.buffer) == 2 && c.buffer[1] >= 0x80 {
			c.giveUp()
		}
	}),
}, {
	name: "partial-packet-kept", summary: "Keeps the bytes of an incomplete packet for the next connection.",
	v5: "MQTT-4.3.2-4" + unanswered5 + " MQTT-4.4.0-1", v311: "MQTT-4.3.2-2" + unanswered311 + " MQTT-4.4.0-1",
	apply: func(f *faults) {
		var kept []byte
		f.closing.add(func(c *connection) {
			if c.end == lost && c.established {
				kept = c.buffer
			}
		})
		f.opened.add(func(c *connection) { c.buffer, kept = kept, nil })
	},
}, {
	name: "one-packet-per-frame", summary: "Assumes that each WebSocket frame holds exactly one packet.",
	v5:   "MQTT-6.0.0-2 2.1.4-split-and-joined-packets" + unanswered5 + " MQTT-4.3.3-4 MQTT-4.3.3-11",
	v311: "MQTT-6.0.0-2" + unanswered311 + " MQTT-4.3.3-1", webSocket: true,
	apply: onRead(func(c *connection) {
		if c.link.webSocket != nil {
			keepFirstPacket(c)
			closeOnPartialPacket(c)
		}
	}),
}, {
	name: "sends-text-frames", summary: "Sends its packets in WebSocket text frames.",
	v5: "MQTT-6.0.0-1", v311: "MQTT-6.0.0-1", webSocket: true,
	apply: func(f *faults) { f.sendsTextFrames = true },
}, {
	name: "accepts-text-frames", summary: "Reads packets from WebSocket text frames.",
	v5: "MQTT-6.0.0-1", v311: "MQTT-6.0.0-1 MQTT-4.8.0-1", webSocket: true,
	apply: func(f *faults) { f.acceptsTextFrames = true },
}, {
	name: "no-subprotocol", summary: "Does not offer the WebSocket subprotocol mqtt.",
	v5: "MQTT-6.0.0-3", v311: "MQTT-6.0.0-3", webSocket: true,
	apply: func(f *faults) { f.offersNoSubprotocol = true },
}}

func onRead(do func(*connection)) injection { return func(f *faults) { f.read.add(do) } }

func keepFirstPacket(c *connection) {
	if _, _, size, _ := packet.SplitFrame(c.buffer, c.version, nil); size > 0 {
		c.buffer = c.buffer[:size]
	}
}

func closeOnPartialPacket(c *connection) {
	for rest := c.buffer; len(rest) > 0; {
		_, _, size, err := packet.SplitFrame(rest, c.version, nil)
		if size == 0 {
			if err == nil { // a malformed length gets the usual treatment
				c.giveUp()
			}
			return
		}
		rest = rest[size:]
	}
}
