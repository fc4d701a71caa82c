package client

import (
	"time"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// sessionDefects keep Session State that is to be discarded, or discard state that is to be kept.
var sessionDefects = []defect{{
	name: "forgets-session", summary: "Forgets all messages in flight, in both directions, at a reconnect.",
	v5:   "MQTT-4.4.0-1" + forgotten5 + " MQTT-4.3.2-3 MQTT-4.3.3-3 MQTT-4.3.3-5 MQTT-4.3.3-10",
	v311: "MQTT-4.4.0-1" + forgotten311 + " MQTT-4.3.2-1 MQTT-4.3.3-1 MQTT-4.3.3-2",
	apply: onReconnect(func(c *connection) {
		c.session.flights = nil
		clear(c.session.received)
	}),
}, {
	name:    "forgets-qos2-and-duplicates",
	summary: "Forgets incoming QoS 2 identifiers at a reconnect, and so delivers a retransmission again.",
	v5:      "MQTT-4.3.3-10" + forgotten5, v311: "MQTT-4.3.3-2" + forgotten311, needs: "qos2-delivery=at-publish",
	apply: onReconnect(func(c *connection) { clear(c.session.received) }),
}, {
	name:    "forgets-qos2-and-loses",
	summary: "Forgets at a reconnect the incoming QoS 2 messages that it was to deliver at PUBREL.",
	v5:      forgotten5 + " MQTT-4.3.3-8", v311: forgotten311 + " MQTT-4.3.3-2", needs: "qos2-delivery=at-pubrel",
	apply: onReconnect(func(c *connection) { clear(c.session.received) }),
}, {
	name: "gives-up-after-three-seconds", summary: "Forgets an outgoing QoS 2 message whose PUBREC takes three seconds.",
	v5: "MQTT-4.1.0-1 MQTT-4.3.3-3", v311: "MQTT-4.1.0-2 MQTT-4.3.3-1",
	apply: ignore(func(c *connection, p *packet.Ack) bool {
		f := c.session.find(p.ID, packet.PUBREC)
		expired := p.Kind == packet.PUBREC && f != nil && f.active() && time.Since(f.sent) >= 3*time.Second
		if expired {
			c.session.remove(f)
		}
		return expired
	}),
}, {
	name: "forgets-qos2-while-connected", summary: "Forgets an incoming QoS 2 identifier as soon as it sends PUBREC.",
	v5: "MQTT-4.3.3-10 MQTT-4.1.0-1" + forgotten5, v311: "MQTT-4.3.3-2 MQTT-4.1.0-2" + forgotten311,
	needs: "qos2-delivery=at-publish",
	apply: func(f *faults) {
		f.outgoing.add(each(func(c *connection, p *packet.Ack) {
			if p.Kind == packet.PUBREC {
				delete(c.session.received, p.ID)
			}
		}))
	},
}, {
	name: "accepts-unknown-session", summary: "Stays connected on Session Present 1 although it has no Session.",
	v5:    "MQTT-3.2.2-4",
	apply: func(f *faults) { f.acceptsUnknownSession = true },
}, {
	name: "publish-after-session-lost", summary: "Retransmits PUBLISH, with DUP 1, after Session Present 0.",
	v5: "MQTT-3.2.2-5" + staleRetransmission, needs: usualSession,
	apply: onDiscard(func(c *connection, old *session) { _, c.session.flights = splitFlights(old.flights) }),
}, {
	name: "pubrel-after-session-lost", summary: "Retransmits PUBREL after Session Present 0.",
	v5: "MQTT-3.2.2-5 MQTT-4.4.0-1 4.4-no-session-no-resend", needs: usualSession,
	apply: onDiscard(func(c *connection, old *session) { c.session.flights, _ = splitFlights(old.flights) }),
}, {
	name:    "qos2-kept-after-session-lost",
	summary: "Keeps an incoming QoS 2 message after Session Present 0, and delivers it in place of a new message.",
	v5:      "MQTT-3.2.2-5", needs: usualSession + " qos2-delivery=at-pubrel",
	apply: onDiscard(func(c *connection, old *session) { c.session.received = old.received }),
}, {
	name: "retransmits-after-clean-start", summary: "Retransmits old packets after it has asked for a new Session.",
	v5: "MQTT-3.1.2-4 MQTT-3.2.2-5" + staleRetransmission, v311: "MQTT-3.1.2-6" + firstDup311,
	needs: "session=always-clean",
	apply: onDiscard(keepFlights),
}, {
	name:    "retransmits-under-new-client-id",
	summary: "Reconnects with a new Client Identifier and retransmits old packets.",
	v5:      "MQTT-3.1.3-2 MQTT-3.2.2-5 MQTT-3.2.2-4" + staleRetransmission, v311: "MQTT-3.1.3-2" + firstDup311,
	needs: usualSession,
	apply: all(onReconnect(func(c *connection) { c.id = newClientID() }), onDiscard(keepFlights)),
}}

const (
	// staleRetransmission is what a 5.0 client violates when it retransmits into a new Session.
	staleRetransmission = " MQTT-4.4.0-1 4.4-no-session-no-resend" + firstDup5
	// usualSession are the default policies for Sessions.
	usualSession = "session=persistent session-lost=discard"
)

func onDiscard(do func(c *connection, old *session)) injection {
	return func(f *faults) { f.discarded.watch(do) }
}

func keepFlights(c *connection, old *session) { c.session.flights = old.flights }
