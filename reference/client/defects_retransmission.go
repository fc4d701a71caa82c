package client

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// The statements that a client violates when it forgets a part of its Session between connections.
const (
	forgotten5   = " MQTT-3.1.2-23"
	forgotten311 = " MQTT-3.1.2-4 MQTT-4.1.0-1"
)

// retransmissionDefects concern what is sent again, when and how.
var retransmissionDefects = []defect{{
	name: "no-qos1-retransmission", summary: "Does not retransmit a QoS 1 PUBLISH.",
	v5: "MQTT-4.4.0-1 MQTT-4.3.2-3" + forgotten5, v311: "MQTT-4.4.0-1 MQTT-4.3.2-1" + forgotten311,
	apply: forgetFlights(packet.PUBACK),
}, {
	name: "no-qos2-retransmission", summary: "Does not retransmit a QoS 2 PUBLISH.",
	v5: "MQTT-4.4.0-1 MQTT-4.3.3-3" + forgotten5, v311: "MQTT-4.4.0-1 MQTT-4.3.3-1" + forgotten311,
	apply: forgetFlights(packet.PUBREC),
}, {
	name: "no-pubrel-retransmission", summary: "Does not retransmit PUBREL.",
	v5: "MQTT-4.4.0-1 MQTT-4.3.3-5" + forgotten5, v311: "MQTT-4.4.0-1 MQTT-4.3.3-1" + forgotten311,
	apply: forgetFlights(packet.PUBCOMP),
}, {
	name: "forgets-after-failed-reconnect", summary: "Forgets its messages in flight when a connection ends before CONNACK.",
	v5: "MQTT-4.4.0-1 MQTT-4.3.2-3" + forgotten5, v311: "MQTT-4.4.0-1 MQTT-4.3.2-1" + forgotten311,
	apply: func(f *faults) {
		f.closing.add(func(c *connection) {
			if !c.established {
				c.session.flights = nil
			}
		})
	},
}, {
	name: "retransmits-by-qos", summary: "Retransmits all QoS 1 messages before those at QoS 2.",
	v5: "MQTT-4.6.0-1", v311: "MQTT-4.6.0-1",
	apply: onReconnect(func(c *connection) {
		slices.SortStableFunc(c.session.flights, func(a, b *flight) int { return int(a.message.QoS) - int(b.message.QoS) })
	}),
}, {
	name: "identifiers-restart", summary: "Counts its Packet Identifiers anew on each connection, whatever is in flight.",
	v5: "MQTT-2.2.1-3 MQTT-4.3.2-1 MQTT-4.3.3-1", v311: "MQTT-2.3.1-2 MQTT-4.3.2-1 MQTT-4.3.3-1",
	apply: func(f *faults) {
		var last uint16
		f.opened.add(func(*connection) { last = 1 }) // which SUBSCRIBE has
		f.numbered.watch(func(_ *connection, p *packet.Publish) {
			last++
			p.ID = last
		})
	},
}, {
	name: "dup-on-queued", summary: "Sets DUP after a reconnect on the messages that had only waited for quota.",
	v5: "MQTT-4.3.2-2 MQTT-4.3.3-2",
	apply: onReconnect(func(c *connection) {
		for i := range c.session.queue {
			c.session.queue[i].Dup = true
		}
	}),
}, {
	name: "retransmits-once", summary: "Retransmits only at the first reconnect.",
	v5:   "MQTT-4.4.0-1 MQTT-4.3.2-3 MQTT-4.3.3-3 MQTT-4.3.3-5" + forgotten5,
	v311: "MQTT-4.4.0-1 MQTT-4.3.2-1 MQTT-4.3.3-1" + forgotten311,
	apply: onReconnect(func(c *connection) {
		if c.connections > 2 {
			c.session.flights = nil
		}
	}),
}, {
	name: "retransmits-without-dup", summary: "Retransmits with DUP 0.",
	v5: "MQTT-3.3.1-1 MQTT-3.3.1-3", v311: "MQTT-3.3.1-1 MQTT-3.3.1-3",
	apply: edit(func(p *packet.Publish) { p.Dup = false }),
}, {
	name: "retransmits-with-new-identifier", summary: "Gives a retransmitted PUBLISH a new Packet Identifier.",
	v5: "MQTT-4.4.0-1 MQTT-4.3.2-3 MQTT-4.3.3-3" + firstDup5, v311: "MQTT-2.3.1-3 MQTT-4.4.0-1" + firstDup311,
	needs: "identifiers=counting",
	apply: onReconnect(func(c *connection) {
		for _, f := range c.session.flights {
			if !f.released {
				f.message.ID = c.newIdentifier()
			}
		}
	}),
}, {
	name: "retransmits-in-reverse", summary: "Retransmits the last PUBLISH first.",
	v5: "MQTT-4.6.0-1", v311: "MQTT-4.6.0-1",
	apply: reorderPublishes(slices.Reverse),
}, {
	name: "retransmits-shuffled", summary: "Retransmits each pair of PUBLISH packets in the wrong order.",
	v5: "MQTT-4.6.0-1", v311: "MQTT-4.6.0-1",
	apply: reorderPublishes(func(flights []*flight) {
		for pair := range slices.Chunk(flights, 2) {
			slices.Reverse(pair)
		}
	}),
}, {
	name: "publish-after-pubrel", summary: "Retransmits the PUBLISH of a message whose PUBREL is unacknowledged.",
	v5: "MQTT-4.3.3-6 MQTT-4.3.3-5 MQTT-4.4.0-1", v311: "MQTT-4.3.3-1 MQTT-4.4.0-1",
	apply: onReconnect(func(c *connection) {
		for _, f := range c.session.flights {
			f.released = false
		}
	}),
}, {
	name: "retransmits-while-connected", summary: "Retransmits after 1 s on a live connection.",
	v5:    "MQTT-4.4.0-1",
	apply: func(f *faults) { f.retransmitsWhileConnected = true },
}, {
	name: "retransmits-acknowledged", summary: "Retransmits an acknowledged QoS 1 message at the next reconnect.",
	v5: "MQTT-4.4.0-1 MQTT-4.3.2-2 MQTT-3.3.1-3", needs: "identifiers=counting",
	apply: retransmitAfterAck(func(p *packet.Ack) bool { return p.Kind == packet.PUBACK && !isError(p.Code) }),
}, {
	name: "retransmits-completed", summary: "Retransmits the PUBLISH of a completed QoS 2 message at the next reconnect.",
	v5: "MQTT-4.3.3-6 MQTT-4.4.0-1", v311: "MQTT-4.3.3-1", needs: "identifiers=counting",
	apply: retransmitAfterAck(func(p *packet.Ack) bool { return p.Kind == packet.PUBCOMP }),
}, {
	name: "retransmits-after-puback-error", summary: "Retransmits at the next reconnect what a PUBACK has refused.",
	v5: "MQTT-4.4.0-2 MQTT-4.4.0-1 MQTT-4.3.2-2 MQTT-3.3.1-3", needs: "identifiers=counting",
	apply: retransmitAfterAck(func(p *packet.Ack) bool { return p.Kind == packet.PUBACK && isError(p.Code) }),
}, {
	name: "retransmits-after-pubrec-error", summary: "Retransmits at the next reconnect what a PUBREC has refused.",
	v5: "MQTT-4.4.0-2 MQTT-4.4.0-1 MQTT-4.3.3-2 MQTT-3.3.1-3", needs: "identifiers=counting",
	apply: retransmitAfterAck(func(p *packet.Ack) bool { return p.Kind == packet.PUBREC && isError(p.Code) }),
}}

// forgetFlights drops, at a reconnect, the messages that await a kind of acknowledgement.
func forgetFlights(awaited packet.Type) injection {
	return onReconnect(func(c *connection) {
		c.session.flights = slices.DeleteFunc(c.session.flights, func(f *flight) bool { return f.awaits() == awaited })
	})
}

// reorderPublishes leaves the order of PUBREL as it is.
func reorderPublishes(reorder func([]*flight)) injection {
	return onReconnect(func(c *connection) {
		released, unreleased := splitFlights(c.session.flights)
		reorder(unreleased)
		c.session.flights = append(released, unreleased...)
	})
}

func splitFlights(flights []*flight) (released, unreleased []*flight) {
	for _, f := range flights {
		if f.released {
			released = append(released, f)
		} else {
			unreleased = append(unreleased, f)
		}
	}
	return released, unreleased
}

// retransmitAfterAck brings back, at a reconnect, the messages that certain acknowledgements have ended.
func retransmitAfterAck(applies func(*packet.Ack) bool) injection {
	return func(f *faults) {
		var ended []*flight
		f.incoming.add(each(func(c *connection, p *packet.Ack) {
			if acknowledged := c.session.find(p.ID, p.Kind); acknowledged != nil && applies(p) {
				ended = append(ended, &flight{message: acknowledged.message})
			}
		}))
		f.opened.add(func(c *connection) { c.session.flights, ended = append(ended, c.session.flights...), nil })
	}
}
