package family

import (
	"fmt"
	"math"
	"strconv"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A habit is the values that a subscriber and a publisher use in every packet that can have them.
type habit struct {
	connecting []option
	// alias returns the Topic Alias of the publisher, given the server's maximum.
	alias func(most uint32) uint32
}

// lastingBounds keep a number at its smallest or largest value through the ordinary life of a Session.
// The journeys have the other boundaries as choices: the largest identifiers and Message Expiry Interval, and
// limits and intervals of 1.
func lastingBounds() (list []row) {
	add := func(group, name string, n uint32, v wire.Version, h habit, needs ...probe.Feature) {
		value := strconv.FormatUint(uint64(n), 10)
		r := newRow(group, value, fmt.Sprintf("%s %s throughout", name, value), h.live)
		list = append(list, r.only(v).with(needs...))
	}
	inConnect := func(id wire.PropertyID, n uint32) {
		add(slug(id.String()), id.String(), n, wire.V5, habit{connecting: []option{having(number(id, n))}})
	}
	inConnect(wire.ReceiveMaximum, math.MaxUint16)
	inConnect(wire.TopicAliasMaximum, math.MaxUint16)
	inConnect(wire.SessionExpiryInterval, math.MaxUint32)
	inConnect(wire.MaximumPacketSize, math.MaxUint32)
	for _, n := range []uint16{math.MaxUint16, 0} {
		add("keep-alive", "Keep Alive", uint32(n), 0, habit{connecting: []option{keepAlive(n)}})
	}
	add("alias", "Topic Alias", 1, wire.V5, habit{alias: func(uint32) uint32 { return 1 }}, probe.TopicAliases)
	highest := habit{alias: func(most uint32) uint32 { return max(1, most) }}
	return append(list, newRow("alias", "highest", "the highest Topic Alias throughout", highest.live).
		only(wire.V5).with(probe.TopicAliases))
}

// live sends messages on two topics and at each QoS: to the connected subscriber, into its queue, and
// after it has resumed its Session with a delivery in flight.
func (h habit) live(p *play) {
	options := append([]option{persistent}, h.connecting...)
	c := pair{p.attempt("subscriber", options...), p.attempt("publisher", h.connecting...)}
	for _, levels := range []string{"a", "b"} {
		c.client.subscribe(p.filter(levels, p.highestQoS()))
	}
	send := func(levels string) {
		for i, qos := range []byte{p.highestQoS(), 1, 0} {
			m := p.message(levels, qos)
			if h.alias != nil {
				m = aliasedAs(m, h.alias(c.other.Limit(wire.TopicAliasMaximum, 0)))
			}
			if h.alias != nil && i > 0 {
				m.Topic = ""
			}
			c.other.publish(m)
		}
		p.settle()
	}
	send("a")
	c.client.hold(firstAcks...)
	send("b")
	c.client.disconnect()
	send("a")
	c.reconnect(nil, options...)
	p.settle()
	send("b")
}
