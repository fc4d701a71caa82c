package client

import (
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// publish takes a message from the application. QoS 0 needs no quota. [v5/4.9-qos0-while-blocked]
func (c *connection) publish(m packet.Publish) {
	if m.QoS == 0 {
		c.start(m)
		return
	}
	c.session.queue = append(c.session.queue, m)
	c.transmit()
}

// hasQuota tells whether one more QoS 1 or QoS 2 PUBLISH may be sent. [v5/MQTT-3.3.4-7] [v5/MQTT-4.9.0-2]
// A message counts until its last acknowledgement. [v5/4.9-quota-pubrec-error]
func (c *connection) hasQuota() bool {
	used := 0
	for _, f := range c.session.flights {
		if f.active() && !(f.released && c.faults.freesQuotaAtPubrec) {
			used++
		}
	}
	return used < min(c.limits.receiveMaximum, c.policy.window)
}

// transmit sends what the quota allows: first the retransmissions, then new messages.
func (c *connection) transmit() {
	c.retransmit()
	for len(c.session.queue) > 0 && c.hasQuota() && c.end == stillOpen {
		m := c.session.queue[0]
		c.session.queue = c.session.queue[1:]
		c.start(m)
	}
}

// retransmit sends the packets that are unacknowledged from an earlier connection, with their
// identifiers and in their order. [v5/MQTT-4.4.0-1] [v5/MQTT-4.6.0-1] [v311/MQTT-2.3.1-3]
// [v311/MQTT-4.4.0-1] [v311/MQTT-4.6.0-1]
func (c *connection) retransmit() {
	for _, f := range slices.Clone(c.session.flights) {
		switch {
		case f.active():
		case f.released: // never PUBLISH again [v5/MQTT-4.3.3-6] [v311/MQTT-4.3.3-1]
			c.release(f)
		case c.hasQuota() || c.faults.retransmitsWithoutQuota:
			m := f.message
			m.Dup = true // [v5/MQTT-3.3.1-1] [v311/MQTT-3.3.1-1]
			f.sent = time.Now()
			if m.QoS > c.limits.qos || !c.sendPublish(m) {
				c.session.remove(f) // the server has lowered a limit, so the message cannot be delivered
			}
		}
	}
}

// start sends a message for the first time, with DUP 0. [v5/MQTT-4.3.1-1] [v5/MQTT-4.3.2-2]
// [v5/MQTT-4.3.3-2] [v311/MQTT-4.3.1-1] [v311/MQTT-4.3.2-1] [v311/MQTT-4.3.3-1]
func (c *connection) start(m packet.Publish) {
	m.QoS = min(m.QoS, c.limits.qos) // [v5/MQTT-3.2.2-11]
	if m.QoS > 0 {
		m.ID = c.newIdentifier()
		c.faults.numbered.pass(c, &m)
	}
	if c.sendPublish(m) && m.QoS > 0 {
		c.session.flights = append(c.session.flights, &flight{message: m, sent: time.Now()})
	}
}

// sendPublish returns false for a message that is too large for the server. [v5/MQTT-3.2.2-15]
func (c *connection) sendPublish(m packet.Publish) bool {
	m.Retain = m.Retain && c.limits.retain // [v5/MQTT-3.2.2-14]
	if !c.fits(&m) {
		return false
	}
	if c.policy.extras {
		described := m
		described.Properties = extraProperties()
		if c.fits(&described) {
			m = described
		}
	}
	if c.policy.useAliases {
		m = c.withAlias(m)
	}
	c.send(&m)
	return true
}

func extraProperties() packet.Properties {
	return packet.Properties{
		ContentType:    ptr("application/octet-stream"),
		ResponseTopic:  ptr("extra/reply"),
		UserProperties: []packet.UserProperty{{Name: "origin", Value: "echo"}},
	}
}

// withAlias gives the first topics of a connection the aliases from 1 to the server's maximum.
// [v5/MQTT-3.2.2-17] [v5/MQTT-3.3.2-8] [v5/MQTT-3.3.2-9]
func (c *connection) withAlias(m packet.Publish) packet.Publish {
	aliased := m
	alias, known := c.outgoingAliases[m.Topic]
	if known {
		aliased.Topic = ""
	} else {
		alias = uint16(len(c.outgoingAliases) + 1)
	}
	aliased.Properties.TopicAlias = &alias
	if alias == 0 || alias > c.limits.aliasMaximum || !c.fits(&aliased) {
		return m
	}
	c.outgoingAliases[m.Topic] = alias
	return aliased
}

// onAcknowledgement handles PUBACK, PUBREC and PUBCOMP.
func (c *connection) onAcknowledgement(p *packet.Ack) {
	f := c.session.find(p.ID, p.Kind)
	switch {
	case f == nil:
		c.onUnexpectedAcknowledgement(p)
	case isLast(p): // [v5/MQTT-4.4.0-2] [v5/4.9-quota-puback-error]
		c.session.remove(f)
	default:
		// PUBREL follows the order of PUBREC, also in a retransmission. [v5/MQTT-4.6.0-4] [v311/MQTT-4.6.0-4]
		c.session.remove(f)
		c.session.flights = append(c.session.flights, f)
		c.release(f)
	}
	c.transmit()
}

// isLast tells whether an acknowledgement ends the delivery of an outgoing message.
func isLast(p *packet.Ack) bool {
	return p.Kind == packet.PUBACK || p.Kind == packet.PUBCOMP || p.Kind == packet.PUBREC && isError(p.Code)
}

// isError tells whether a Reason Code means failure. [v5/2.4-reason-code-ranges]
func isError(code packet.ReasonCode) bool { return code >= packet.UnspecifiedError }

// release sends PUBREL. [v5/MQTT-4.3.3-4] [v311/MQTT-4.3.3-1]
func (c *connection) release(f *flight) {
	f.released, f.sent = true, time.Now()
	c.acknowledge(packet.PUBREL, f.message.ID, packet.Success)
}

// onUnexpectedAcknowledgement ignores PUBACK and PUBCOMP with an identifier that is not in use.
// [v5/3.4-ack-unknown-identifier]
func (c *connection) onUnexpectedAcknowledgement(p *packet.Ack) {
	released := c.session.find(p.ID, packet.PUBCOMP)
	switch {
	case p.Kind == packet.PUBREC && released != nil: // the answer to a retransmission
		c.release(released)
	case c.session.inFlight(p.ID):
		c.fail(packet.ProtocolError) // [v5/4.3-wrong-ack-type]
	case !isLast(p):
		c.acknowledge(packet.PUBREL, p.ID, packet.PacketIdentifierNotFound) // [v5/4.4-pubrec-for-unknown]
	}
}
