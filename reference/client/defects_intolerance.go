package client

import (
	"time"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// intoleranceDefects accept only the most usual of the server's legal choices.
var intoleranceDefects = []defect{{
	name: "puback-property-length-rejected", summary: "Closes the connection on a PUBACK with a Property Length of 0.",
	v5:    "3.4.2.1-puback-short-form",
	apply: closeOnLength(packet.PUBACK, func(length int) bool { return length == 4 }),
}, {
	name: "pubrec-properties-rejected", summary: "Closes the connection on a PUBREC with properties.",
	v5:    "MQTT-4.3.3-4 3.5.2.1-pubrec-short-form",
	apply: closeOnLength(packet.PUBREC, func(length int) bool { return length > 4 }),
}, {
	name: "pubrel-reason-code-rejected", summary: "Closes the connection on a PUBREL with a Reason Code.",
	v5:    "MQTT-4.3.3-11 3.6.2.1-pubrel-short-form",
	apply: closeOnLength(packet.PUBREL, func(length int) bool { return length > 2 }),
}, {
	name: "pubcomp-reason-code-rejected", summary: "Closes the connection on a PUBCOMP with a Reason Code and no Property Length.",
	v5:    "3.7.2.1-pubcomp-short-form",
	apply: closeOnLength(packet.PUBCOMP, func(length int) bool { return length == 3 }),
}, {
	name: "suback-properties-rejected", summary: "Closes the connection on a SUBACK with a Reason String.",
	v5:    "3.9.2.1-suback-properties",
	apply: closeOn(func(_ *connection, p *packet.Suback) bool { return p.Properties.ReasonString != nil }),
}, {
	name: "publish-before-suback-rejected", summary: "Closes the connection on a PUBLISH while it waits for SUBACK.",
	v5: "MQTT-4.3.2-4", v311: "MQTT-4.3.2-2", needs: "subscribe=every-connection",
	apply: closeOn(func(c *connection, _ *packet.Publish) bool { return len(c.requests) > 0 }),
}, {
	name: "identifier-signed", summary: "Closes the connection on a PUBLISH with a Packet Identifier above 32767.",
	v5: "MQTT-2.2.1-5", v311: "MQTT-2.3.1-6",
	apply: closeOn(func(_ *connection, p *packet.Publish) bool { return int16(p.ID) < 0 }),
}, {
	name: "impatient-for-pingresp", summary: "Closes the connection if PINGRESP takes more than 100 ms.",
	v5: "3.1.2.10-no-pingresp", v311: "3.1.2.10-no-pingresp",
	apply: func(f *faults) {
		f.outgoing.add(each(func(c *connection, _ *packet.Pingreq) {
			c.after(100*time.Millisecond, func() {
				if !c.pingSent.IsZero() {
					c.giveUp()
				}
			})
		}))
	},
}}

// closeOn closes the connection in place of handling an incoming packet for which a condition holds.
func closeOn[P packet.Packet](when func(*connection, P) bool) injection {
	return ignore(func(c *connection, p P) bool {
		if when(c, p) {
			c.giveUp()
		}
		return c.end != stillOpen
	})
}

// closeOnLength closes the connection on a packet of a kind that has certain values of the Remaining Length.
func closeOnLength(kind packet.Type, rejects func(length int) bool) injection {
	return onRead(func(c *connection) {
		for rest := c.buffer; ; {
			first, body, size, _ := packet.SplitFrame(rest, c.version, nil)
			if size == 0 {
				return
			}
			if packet.Type(first>>4) == kind && rejects(len(body)) {
				c.giveUp()
			}
			rest = rest[size:]
		}
	})
}
