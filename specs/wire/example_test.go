package wire_test

import (
	"fmt"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Encode a packet, make it malformed, and decode both.
func Example() {
	whole := wire.Bytes(wire.V311, wire.Publish{Topic: "a/b", QoS: 1, ID: 7, Payload: "hi"})
	cut := wire.Shorten(whole, 6) // it ends inside its Packet Identifier

	for _, raw := range [][]byte{whole, cut} {
		packet, err := wire.Parse(raw[0], wire.Body(raw), wire.V311)
		fmt.Printf("% x\n%v\nerror: %v\n", raw, packet, err)
	}
	// Output:
	// 32 09 00 03 61 2f 62 00 07 68 69
	// PUBLISH QoS 1, "a/b", id 7, payload "hi"
	// error: <nil>
	// 32 06 00 03 61 2f 62 00
	// PUBLISH flags 0x2, 6 bytes that do not parse
	// error: the packet ends before its fields do
}
