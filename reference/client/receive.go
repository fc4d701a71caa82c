package client

import (
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// The topics of the echo contract begin with these levels.
const inputPrefix, outputPrefix = "in/", "out/"

// resolveAlias gives p its Topic Name. It returns false if it has ended the connection instead.
func (c *connection) resolveAlias(p *packet.Publish) bool {
	if p.Properties.TopicAlias == nil {
		return true
	}
	alias := *p.Properties.TopicAlias
	switch {
	case alias == 0, alias > c.policy.aliasMaximum, c.faults.rejectsAliases: // [v5/MQTT-3.3.2-10]
		c.fail(packet.TopicAliasInvalid) // [v5/3.3.2.3.4-alias-zero] [v5/3.3.2.3.4-alias-above-maximum]
	case p.Topic != "":
		c.incomingAliases[alias] = p.Topic
	case c.incomingAliases[alias] == "":
		c.fail(packet.ProtocolError) // [v5/3.3.2.3.4-alias-unknown]
	default:
		p.Topic = c.incomingAliases[alias]
	}
	return c.end == stillOpen
}

// onPublish acknowledges every message, whatever its topic. [v5/MQTT-3.3.4-1] [v5/MQTT-4.5.0-2]
// [v311/MQTT-3.3.4-1] [v311/MQTT-4.5.0-2] It does so at once, and so in the order of arrival.
// [v5/MQTT-4.6.0-2] [v5/MQTT-4.6.0-3] [v311/MQTT-4.6.0-2] [v311/MQTT-4.6.0-3]
func (c *connection) onPublish(p *packet.Publish) {
	if c.exceedsReceiveMaximum(p) {
		c.fail(packet.ReceiveMaximumExceeded) // [v5/MQTT-3.3.4-9]
		return
	}
	switch p.QoS {
	case 0:
		c.echo(p)
	case 1: // Nothing is remembered. [v5/MQTT-4.3.2-4] [v5/MQTT-4.3.2-5] [v311/MQTT-4.3.2-2]
		c.deliverAndAcknowledge(p, packet.PUBACK)
	case 2:
		_, repeated := c.session.received[p.ID]
		if !repeated {
			c.session.received[p.ID] = p
		}
		c.unreleased[p.ID] = true
		// [v5/MQTT-4.3.3-8] [v5/MQTT-4.3.3-10] [v311/MQTT-4.3.3-2]
		if repeated || c.policy.deliverAtPubrel {
			c.acknowledge(packet.PUBREC, p.ID, packet.Success)
		} else {
			c.deliverAndAcknowledge(p, packet.PUBREC)
		}
	}
}

func (c *connection) exceedsReceiveMaximum(p *packet.Publish) bool {
	limit := int(c.policy.receiveMaximum)
	return limit > 0 && p.QoS > 0 && !c.unreleased[p.ID] && len(c.unreleased) >= limit
}

// onPubrel always answers, even if the message has expired. [v5/MQTT-4.3.3-11] [v5/MQTT-4.3.3-13]
// Afterwards the identifier stands for a new message. [v5/MQTT-4.3.3-12] [v311/MQTT-4.3.3-2]
func (c *connection) onPubrel(p *packet.Ack) {
	message, known := c.session.received[p.ID]
	delete(c.session.received, p.ID)
	delete(c.unreleased, p.ID)
	switch {
	case !known:
		c.acknowledge(packet.PUBCOMP, p.ID, packet.PacketIdentifierNotFound) // [v5/4.4-pubrel-for-unknown]
	case c.policy.deliverAtPubrel:
		c.deliverAndAcknowledge(message, packet.PUBCOMP)
	default:
		c.acknowledge(packet.PUBCOMP, p.ID, packet.Success)
	}
}

func (c *connection) deliverAndAcknowledge(p *packet.Publish, kind packet.Type) {
	if c.policy.echoFirst {
		c.echo(p)
	}
	c.acknowledge(kind, p.ID, packet.Success)
	if !c.policy.echoFirst {
		c.echo(p)
	}
}

// echo is the application. The topic keeps every character, even U+FEFF. [v5/MQTT-1.5.4-3]
// [v311/MQTT-1.5.3-3] DUP is not copied. [v5/MQTT-3.3.1-3] [v311/MQTT-3.3.1-3]
func (c *connection) echo(in *packet.Publish) {
	rest, ours := strings.CutPrefix(in.Topic, inputPrefix)
	if !ours || len(outputPrefix+rest) > 65535 { // [v5/MQTT-4.7.3-3] [v311/MQTT-4.7.3-3]
		return
	}
	out := packet.Publish{
		Topic: outputPrefix + rest, Payload: in.Payload, QoS: min(in.QoS, c.policy.highestQoS), Retain: in.Retain,
	}
	if c.faults.echoing.pass(c, echoed{in, &out}) {
		c.publish(out)
	}
}
