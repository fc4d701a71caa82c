package client

import (
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// The statements that a client violates when it leaves out an acknowledgement.
const (
	noPuback5    = " MQTT-4.3.2-4 MQTT-3.3.4-1 MQTT-4.5.0-2"
	noPuback311  = " MQTT-4.3.2-2 MQTT-3.3.4-1 MQTT-4.5.0-2"
	noPubrec5    = " MQTT-4.3.3-8 MQTT-3.3.4-1 MQTT-4.5.0-2 MQTT-4.3.3-10"
	noPubrec311  = " MQTT-4.3.3-2 MQTT-3.3.4-1 MQTT-4.5.0-2"
	noPubcomp5   = " MQTT-4.3.3-11 MQTT-4.5.0-2"
	noPubcomp311 = " MQTT-4.3.3-2 MQTT-4.5.0-2"
)

// receiverDefects concern incoming messages.
var receiverDefects = []defect{{
	name: "no-puback", summary: "Never sends PUBACK.",
	v5: noPuback5, v311: noPuback311,
	apply: omit(packet.PUBACK),
}, {
	name: "no-pubrec", summary: "Never sends PUBREC.",
	v5: noPubrec5, v311: noPubrec311,
	apply: omit(packet.PUBREC),
}, {
	name: "no-pubcomp", summary: "Never sends PUBCOMP.",
	v5: noPubcomp5 + " MQTT-4.3.3-13 4.4-pubrel-for-unknown", v311: noPubcomp311,
	apply: omit(packet.PUBCOMP),
}, {
	name: "puback-identifier-wrong", summary: "Sends PUBACK with another Packet Identifier.",
	v5: "MQTT-2.2.1-5" + noPuback5, v311: "MQTT-2.3.1-6" + noPuback311,
	apply: wrongIdentifier(packet.PUBACK),
}, {
	name: "pubrec-identifier-wrong", summary: "Sends PUBREC with another Packet Identifier.",
	v5: "MQTT-2.2.1-5" + noPubrec5, v311: "MQTT-2.3.1-6" + noPubrec311,
	apply: wrongIdentifier(packet.PUBREC),
}, {
	name: "no-puback-after-session-lost", summary: "Sends no PUBACK on a connection where the Session was lost.",
	v5: noPuback5, v311: noPuback311, needs: "session-lost=discard",
	apply: func(f *faults) {
		var silent *connection
		f.discarded.watch(func(c *connection, old *session) {
			if old.exists {
				silent = c
			}
		})
		f.outgoing.add(func(c *connection, p packet.Packet) bool { return c != silent || p.Type() != packet.PUBACK })
	},
}, {
	name: "no-ack-without-subscription", summary: "Does not acknowledge a message that matches no subscription.",
	v5: "MQTT-4.5.0-2" + unanswered5, v311: "MQTT-4.5.0-2" + unanswered311,
	apply: ignore(func(_ *connection, p *packet.Publish) bool { return !strings.HasPrefix(p.Topic, inputPrefix) }),
}, {
	name: "puback-at-next-message", summary: "Acknowledges a retransmitted QoS 1 message only when another message arrives.",
	v5: "MQTT-4.3.2-4", v311: "MQTT-4.3.2-2",
	apply: func(f *faults) {
		var owed uint16
		f.incoming.add(each(func(c *connection, p *packet.Publish) {
			if id := owed; id != 0 {
				owed = 0
				c.acknowledge(packet.PUBACK, id, packet.Success)
			}
			if p.Dup && p.QoS == 1 {
				owed = p.ID
			}
		}))
		f.outgoing.add(only(func(_ *connection, p *packet.Ack) bool { return p.Kind != packet.PUBACK || p.ID != owed }))
	},
}, {
	name: "no-puback-for-dup", summary: "Delivers a QoS 1 PUBLISH with DUP 1 and sends no PUBACK.",
	v5: noPuback5 + " MQTT-4.3.2-5", v311: noPuback311,
	apply: ignore(func(c *connection, p *packet.Publish) bool {
		affected := p.QoS == 1 && p.Dup
		if affected {
			c.echo(p)
		}
		return affected
	}),
}, {
	name: "no-pubrec-for-retransmission", summary: "Does not answer a QoS 2 PUBLISH that it already holds.",
	v5: "MQTT-4.3.3-10" + noPubrec5, v311: noPubrec311,
	apply: ignore(isRepeated),
}, {
	name: "no-pubcomp-for-unknown", summary: "Does not answer a PUBREL whose identifier it does not know.",
	v5: noPubcomp5 + " 4.4-pubrel-for-unknown", v311: noPubcomp311,
	apply: ignore(func(c *connection, p *packet.Ack) bool {
		return p.Kind == packet.PUBREL && c.session.received[p.ID] == nil
	}),
}, {
	name: "no-pubcomp-after-expiry", summary: "Does not answer the PUBREL of a message that has expired.",
	v5:    "MQTT-4.3.3-13" + noPubcomp5,
	apply: abandonExpired,
}, {
	name: "qos2-delivered-twice", summary: "Delivers a retransmitted QoS 2 PUBLISH a second time.",
	v5: "MQTT-4.3.3-10", v311: "MQTT-4.3.3-2", needs: "qos2-delivery=at-publish",
	apply: onIncoming(func(c *connection, p *packet.Publish) {
		if isRepeated(c, p) {
			delete(c.session.received, p.ID)
		}
	}),
}, {
	name:    "qos2-stale-copy-delivered",
	summary: "Stores a retransmitted QoS 2 PUBLISH twice, and delivers the copy for the next message with its identifier.",
	v5:      "MQTT-4.3.3-12 MQTT-4.3.3-10", v311: "MQTT-4.3.3-2", needs: "qos2-delivery=at-pubrel",
	apply: deliverStaleCopy,
}, {
	name: "qos1-identifier-remembered", summary: "Does not deliver a QoS 1 message whose identifier was used before.",
	v5: "MQTT-4.3.2-5", v311: "MQTT-4.3.2-2",
	apply: rememberIdentifiers(1),
}, {
	name: "qos2-identifier-remembered", summary: "Does not deliver a QoS 2 message whose identifier was used before.",
	v5: "MQTT-4.3.3-12", v311: "MQTT-4.3.3-2",
	apply: rememberIdentifiers(2),
}, {
	name: "puback-order-reversed", summary: "Holds PUBACKs for a moment and sends them in reverse order.",
	v5: "MQTT-4.6.0-2", v311: "MQTT-4.6.0-2",
	apply: reverse(packet.PUBACK),
}, {
	name: "pubrec-order-reversed", summary: "Holds PUBRECs for a moment and sends them in reverse order.",
	v5: "MQTT-4.6.0-3", v311: "MQTT-4.6.0-3",
	apply: reverse(packet.PUBREC),
}, {
	name: "strips-bom", summary: "Removes U+FEFF from the topic of an incoming message.",
	v5: "MQTT-1.5.4-3", v311: "MQTT-1.5.3-3",
	apply: onIncoming(func(_ *connection, p *packet.Publish) { p.Topic = strings.ReplaceAll(p.Topic, "\ufeff", "") }),
}}

func isRepeated(c *connection, p *packet.Publish) bool {
	return p.QoS == 2 && c.session.received[p.ID] != nil
}

// wrongIdentifier uses an identifier that is far from the right one, and is not 0.
func wrongIdentifier(kind packet.Type) injection {
	return editAck(kind, func(p *packet.Ack) { p.ID = max(1, p.ID+20000) })
}

func abandonExpired(f *faults) {
	expiry := map[*packet.Publish]time.Time{}
	f.incoming.add(each(func(_ *connection, p *packet.Publish) {
		if seconds := p.Properties.MessageExpiryInterval; seconds != nil && p.QoS == 2 {
			expiry[p] = time.Now().Add(time.Duration(*seconds) * time.Second)
		}
	}))
	f.incoming.add(only(func(c *connection, p *packet.Ack) bool {
		at, expires := expiry[c.session.received[p.ID]]
		return p.Kind != packet.PUBREL || !expires || time.Now().Before(at)
	}))
}

func deliverStaleCopy(f *faults) {
	copies := map[uint16]*packet.Publish{}
	f.incoming.add(each(func(c *connection, p *packet.Publish) {
		switch stale := copies[p.ID]; {
		case isRepeated(c, p):
			copies[p.ID] = p
		case p.QoS == 2 && stale != nil:
			delete(copies, p.ID)
			*p = *stale
		}
	}))
	f.discarded.watch(func(*connection, *session) { clear(copies) })
}

func rememberIdentifiers(qos byte) injection {
	return func(f *faults) {
		seen := map[uint16]bool{}
		f.echoing.add(func(_ *connection, e echoed) bool {
			if e.in.QoS != qos {
				return true
			}
			known := seen[e.in.ID]
			seen[e.in.ID] = true
			return !known
		})
		f.discarded.watch(func(*connection, *session) { clear(seen) })
	}
}

// reverse collects the packets of a kind for 5 ms, and then sends the last of them first.
func reverse(kind packet.Type) injection {
	return func(f *faults) {
		var held []packet.Packet
		f.opened.add(func(*connection) { held = nil })
		f.outgoing.add(func(c *connection, p packet.Packet) bool {
			if p.Type() != kind {
				return true
			}
			if held = append(held, p); len(held) == 1 {
				c.after(5*time.Millisecond, func() {
					slices.Reverse(held)
					flush(c, &held)
				})
			}
			return false
		})
	}
}

// flush writes the packets that a defect has held back.
func flush(c *connection, held *[]packet.Packet) {
	for _, p := range *held {
		c.write(c.encode(p))
	}
	*held = nil
}
