package client

import (
	"time"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// silent5 are the statements that a 5.0 client violates when it is silent for too long.
const silent5 = " MQTT-3.1.2-20 MQTT-3.1.2-21 MQTT-3.2.2-21"

// keepAliveDefects concern PINGREQ.
var keepAliveDefects = []defect{{
	name: "never-pings", summary: "Never sends PINGREQ.",
	v5: silent5, v311: "MQTT-3.1.2-23",
	apply: func(f *faults) { f.withholdsPing.add(func(*connection) bool { return true }) },
}, {
	name: "pings-once", summary: "Sends only one PINGREQ on each connection.",
	v5: silent5, v311: "MQTT-3.1.2-23",
	apply: func(f *faults) {
		var pinged *connection
		f.outgoing.add(each(func(c *connection, _ *packet.Pingreq) { pinged = c }))
		f.withholdsPing.add(func(c *connection) bool { return c == pinged })
	},
}, {
	name: "incoming-resets-ping-timer", summary: "Sends no PINGREQ while packets arrive.",
	v5: silent5, v311: "MQTT-3.1.2-23",
	apply: onRead(func(c *connection) { c.lastSent = time.Now() }),
}, {
	name: "keeps-first-server-keep-alive", summary: "Ignores the Server Keep Alive of each CONNACK but the first.",
	v5: "MQTT-3.1.2-21" + silent5,
	apply: onIncoming(func(c *connection, p *packet.Connack) {
		if c.connections > 1 {
			p.Properties.ServerKeepAlive = nil
		}
	}),
}, {
	name: "ignores-server-keep-alive", summary: "Uses its own Keep Alive in place of the Server Keep Alive.",
	v5:    "MQTT-3.1.2-21" + silent5,
	apply: misread(func(p *packet.Properties) { p.ServerKeepAlive = nil }),
}, {
	name: "pings-wait-for-quota", summary: "Sends no PINGREQ while its send quota is 0.",
	v5:    "MQTT-3.3.4-8 MQTT-4.9.0-3" + silent5,
	apply: func(f *faults) { f.withholdsPing.add(func(c *connection) bool { return !c.hasQuota() }) },
}}
