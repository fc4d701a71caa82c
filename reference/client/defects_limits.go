package client

import (
	"math"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// The statements that a client violates when it exceeds the Receive Maximum or the Maximum Packet Size.
const (
	overQuota = " MQTT-3.3.4-7 MQTT-4.9.0-2 3.3.4-receive-maximum-exceeded"
	overSize  = " MQTT-3.2.2-15 3.2.2.3.6-packet-too-large"
)

// limitDefects concern the limits of MQTT 5.0, and Topic Aliases.
var limitDefects = []defect{{
	name: "ignores-receive-maximum", summary: "Has more messages in flight than the server's Receive Maximum.",
	v5: overQuota + " MQTT-4.9.0-1", needs: "window=unlimited",
	apply: misread(func(p *packet.Properties) { p.ReceiveMaximum = nil }),
}, {
	name: "retransmits-above-receive-maximum", summary: "Does not apply the Receive Maximum to retransmissions.",
	v5: overQuota + " MQTT-4.9.0-1", needs: "window=unlimited",
	apply: func(f *faults) { f.retransmitsWithoutQuota = true },
}, {
	name: "quota-freed-at-pubrec", summary: "Restores the send quota at a successful PUBREC.",
	v5: overQuota + " 4.9-quota-pubrec-error", needs: "window=unlimited",
	apply: func(f *faults) { f.freesQuotaAtPubrec = true },
}, {
	name: "quota-lost-on-error", summary: "Does not restore the send quota at an acknowledgement with an error code.",
	v5: "4.9-quota-puback-error 4.9-quota-pubrec-error",
	apply: onIncoming(func(c *connection, p *packet.Ack) {
		if isLast(p) && isError(p.Code) {
			c.limits.receiveMaximum--
		}
	}),
}, {
	name: "acks-wait-for-quota", summary: "Holds PUBACK, PUBREC and PUBCOMP while its send quota is 0.",
	v5:    "MQTT-3.3.4-8 MQTT-4.9.0-3" + unanswered5 + " MQTT-4.3.3-11",
	apply: stallAcknowledgements,
}, {
	name: "pubrel-waits-behind-publish", summary: "Holds PUBREL while a PUBLISH waits for quota.",
	v5: "MQTT-3.3.4-8 MQTT-4.9.0-3 MQTT-4.3.3-4",
	apply: func(f *faults) {
		var held []*packet.Ack
		f.opened.add(func(*connection) { held = nil })
		f.outgoing.add(only(func(c *connection, p *packet.Ack) bool {
			waits := p.Kind == packet.PUBREL && len(c.session.queue) > 0
			if waits {
				held = append(held, p)
			}
			return !waits
		}))
		f.outgoing.add(each(func(c *connection, _ *packet.Publish) {
			due := held
			held = nil
			for _, p := range due {
				c.send(p)
			}
		}))
	},
}, {
	name: "no-pubrel-without-quota", summary: "Sends no PUBREL while its send quota is 0.",
	v5: "MQTT-3.3.4-8 MQTT-4.9.0-3 MQTT-4.3.3-4",
	apply: func(f *faults) {
		f.outgoing.add(only(func(c *connection, p *packet.Ack) bool { return p.Kind != packet.PUBREL || c.hasQuota() }))
	},
}, {
	name: "ignores-maximum-qos", summary: "Publishes above the server's Maximum QoS.",
	v5:    "MQTT-3.2.2-11 3.2.2.3.4-publish-above-maximum-qos",
	apply: misread(func(p *packet.Properties) { p.MaximumQoS = nil }),
}, {
	name: "ignores-retain-available", summary: "Publishes with RETAIN 1 after Retain Available 0.",
	v5:    "MQTT-3.2.2-14 3.2.2.3.5-publish-retain-not-available",
	apply: misread(func(p *packet.Properties) { p.RetainAvailable = nil }),
}, {
	name: "ignores-maximum-packet-size", summary: "Sends packets above the server's Maximum Packet Size.",
	v5: overSize, needs: "ack-properties=none",
	apply: misread(func(p *packet.Properties) { p.MaximumPacketSize = nil }),
},
	oversized(packet.PUBACK, "PUBACK", "reason-string", "MQTT-3.4.2-2"),
	oversized(packet.PUBACK, "PUBACK", "user-property", "MQTT-3.4.2-3"),
	oversized(packet.PUBREC, "PUBREC", "reason-string", "MQTT-3.5.2-2"),
	oversized(packet.PUBREC, "PUBREC", "user-property", "MQTT-3.5.2-3"),
	oversized(packet.PUBREL, "PUBREL", "reason-string", "MQTT-3.6.2-2"),
	oversized(packet.PUBREL, "PUBREL", "user-property", "MQTT-3.6.2-3"),
	oversized(packet.PUBCOMP, "PUBCOMP", "reason-string", "MQTT-3.7.2-2"),
	oversized(packet.PUBCOMP, "PUBCOMP", "user-property", "MQTT-3.7.2-3"),
	oversized(packet.DISCONNECT, "DISCONNECT", "reason-string", "MQTT-3.14.2-3"),
	oversized(packet.DISCONNECT, "DISCONNECT", "user-property", "MQTT-3.14.2-4"),
	{
		name: "alias-zero", summary: "Publishes with the Topic Alias 0.",
		v5: "MQTT-3.3.2-8 MQTT-3.2.2-18 3.3.2.3.4-alias-zero", needs: "outgoing-aliases=no",
		apply: edit(func(p *packet.Publish) { p.Properties.TopicAlias = ptr[uint16](0) }),
	}, {
		name: "alias-above-maximum", summary: "Uses Topic Aliases above the server's Topic Alias Maximum.",
		v5: "MQTT-3.2.2-17 MQTT-3.3.2-9 3.3.2.3.4-alias-above-maximum", needs: "outgoing-aliases=yes",
		apply: shiftAliases,
	}, {
		name: "alias-without-maximum", summary: "Uses Topic Aliases although the server allows none.",
		v5: "MQTT-3.2.2-18 MQTT-3.2.2-17 MQTT-3.3.2-9 3.3.2.3.4-alias-above-maximum", needs: "outgoing-aliases=yes",
		apply: misread(func(p *packet.Properties) {
			if valueOr(p.TopicAliasMaximum, 0) == 0 {
				p.TopicAliasMaximum = ptr[uint16](4)
			}
		}),
	}, {
		name: "outgoing-aliases-kept", summary: "Uses the Topic Aliases that it set on an earlier connection.",
		v5: "3.3.2.3.4-alias-unknown", needs: "outgoing-aliases=yes",
		apply: func(f *faults) {
			kept := map[string]uint16{}
			f.opened.add(func(c *connection) { c.outgoingAliases = kept })
		},
	}, {
		name: "incoming-aliases-kept", summary: "Accepts the Topic Aliases that the server set on an earlier connection.",
		v5: "MQTT-3.3.2-7 3.3.2.3.4-alias-unknown", needs: "topic-alias-maximum=4",
		apply: func(f *faults) {
			kept := map[uint16]string{}
			f.opened.add(func(c *connection) { c.incomingAliases = kept })
		},
	}, {
		name: "rejects-aliases", summary: "Disconnects on a Topic Alias that its Topic Alias Maximum allows.",
		v5: "MQTT-3.3.2-10" + unanswered5, needs: "topic-alias-maximum=4",
		apply: func(f *faults) { f.rejectsAliases = true },
	},
}

// misread changes the properties of CONNACK before the client sees them.
func misread(change func(*packet.Properties)) injection {
	return onIncoming(func(_ *connection, p *packet.Connack) { change(&p.Properties) })
}

// oversized returns the defect that never leaves a property out of a kind of packet. The property
// is named by its value of the policy ack-properties.
func oversized(kind packet.Type, kindName, property, id string) defect {
	propertyName := map[string]string{"reason-string": "Reason String", "user-property": "User Property"}[property]
	return defect{
		name:    strings.ToLower(kindName) + "-" + property + "-too-large",
		summary: "Sends a " + propertyName + " that makes " + kindName + " exceed the server's Maximum Packet Size.",
		v5:      id + overSize,
		needs:   "ack-properties=" + property,
		apply: func(f *faults) {
			if f.sendsOversized == nil {
				f.sendsOversized = map[packet.Type]bool{}
			}
			f.sendsOversized[kind] = true
		},
	}
}

func shiftAliases(f *faults) {
	f.outgoing.add(each(func(c *connection, p *packet.Publish) {
		if alias := p.Properties.TopicAlias; alias != nil && *alias <= math.MaxUint16-c.limits.aliasMaximum {
			p.Properties.TopicAlias = ptr(*alias + c.limits.aliasMaximum)
		}
	}))
}

func stallAcknowledgements(f *faults) {
	var held []packet.Packet
	f.opened.add(func(*connection) { held = nil })
	f.outgoing.add(only(func(c *connection, p *packet.Ack) bool {
		stalled := p.Kind != packet.PUBREL && !c.hasQuota()
		if stalled {
			held = append(held, p)
		}
		return !stalled
	}))
	f.incoming.add(each(func(c *connection, p *packet.Ack) {
		if isLast(p) {
			flush(c, &held)
		}
	}))
}
