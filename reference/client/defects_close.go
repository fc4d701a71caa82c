package client

import (
	"time"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// closeDefects concern the end of a connection.
var closeDefects = []defect{{
	name: "open-after-refusal", summary: "Leaves the connection open after a CONNACK that refuses it.",
	v5:    "MQTT-4.13.2-1",
	apply: stayOpenAfter(refused),
}, {
	name: "open-after-server-disconnect", summary: "Leaves the connection open after the server's DISCONNECT.",
	v5:    "MQTT-4.13.2-1 3.14.4-receiver-closes",
	apply: stayOpenAfter(serverDisconnect),
}, {
	name:    "open-after-own-disconnect",
	summary: "Leaves the connection open after its own DISCONNECT. In 3.1.1 it disconnects once by itself.",
	v5: "MQTT-3.14.4-2 MQTT-4.13.2-1 MQTT-3.2.2-4 MQTT-3.15.1-1 3.3.1.2-qos-3 2.1.3-invalid-flags " +
		"1.5.4-ill-formed-utf8-malformed 1.5.4-nul-malformed 2.1.2-packet-type-0",
	v311: "MQTT-3.14.4-1", needs: "disconnect=usual",
	apply: all(disconnectOnceIn311, stayOpenAfter(ownDisconnect)),
}, {
	name:    "packet-after-disconnect",
	summary: "Sends PINGREQ after its own DISCONNECT. In 3.1.1 it disconnects once by itself.",
	v5:      "MQTT-3.14.4-1", v311: "MQTT-3.14.4-2", needs: "disconnect=usual",
	apply: all(disconnectOnceIn311, func(f *faults) {
		f.closing.add(func(c *connection) {
			if c.end == ownDisconnect {
				c.write(c.encode(&packet.Pingreq{}))
			}
		})
	}),
}}

// stayOpenAfter leaves it to the server to close the connection.
func stayOpenAfter(end ending) injection {
	return func(f *faults) {
		f.closing.add(func(c *connection) {
			if c.end == end {
				c.awaitEndOfInput()
			}
		})
	}
}

// disconnectOnceIn311 leaves soon after the first SUBACK, because no server can make a 3.1.1 client
// send DISCONNECT.
func disconnectOnceIn311(f *faults) {
	scheduled := false
	f.incoming.add(each(func(c *connection, _ *packet.Suback) {
		if !scheduled && !c.v5() {
			scheduled = true
			c.after(300*time.Millisecond, func() { c.leave(packet.NormalDisconnection) })
		}
	}))
}
