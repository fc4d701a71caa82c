package generate

import (
	"maps"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The classes that package grammar works out.
var (
	wrongConnectFlags   = grammar.WrongConnectFlags()
	unknownLevels       = grammar.UnknownLevels()
	undefinedProperties = grammar.UndefinedProperties()
	propertyPlaces      = slices.Sorted(maps.Keys(grammar.SingleProperties))
)

var acks = map[string]wire.Type{"puback": wire.PUBACK, "pubrec": wire.PUBREC, "pubrel": wire.PUBREL, "pubcomp": wire.PUBCOMP}

// violate sends a packet with one error of a class that the specification names.
func (c *client) violate() {
	w := c.w
	var p wire.Packet
	switch kind := w.pick(2, 2, 4, 2, 1, 2, 1, 9, 4); {
	case kind == 0:
		b := c.sample()
		p = wire.Raw(wire.WithFlags(b, oneOf(w, grammar.WrongFlags(wire.Type(b[0]>>4))...)))
	case kind == 1:
		connect, name := c.freshConnect(), "user"
		connect.Will, connect.Username, connect.Password = c.will(w.topic(), 0), &name, []byte("pass")
		oneOf(w, wrongConnectFlags...).Apply(&connect)
		p = connect
	case kind == 2:
		p = c.otherConnect()
	case kind == 3:
		s := wire.Subscription{Filter: w.filter(c.five()), Reserved: oneOf[byte](w, 0x03, 0x04, 0x30, 0x40, 0x80, byte(w.IntN(256)))}
		p = wire.Subscribe{ID: c.freshID(), Subscriptions: []wire.Subscription{s}}
	case kind == 4:
		p = oneOf[wire.Packet](w, wire.Subscribe{ID: 1}, wire.Unsubscribe{ID: 1}, wire.Publish{Topic: w.topic(), Dup: true})
	case kind == 8 && w.chance(60):
		p = wire.Subscribe{ID: c.freshID(), Subscriptions: []wire.Subscription{{Filter: w.noFilter()}}}
	case kind == 8:
		p = wire.Unsubscribe{ID: c.freshID(), Filters: []string{w.noFilter()}}
	case kind == 5 || !c.five():
		p = oneOf[wire.Packet](w, wire.Subscribe{Subscriptions: []wire.Subscription{{Filter: w.filter(false)}}},
			wire.Unsubscribe{Filters: []string{w.filter(false)}}, wire.Publish{Topic: w.topic(), QoS: byte(1 + w.IntN(2)), Payload: w.payload()})
	case kind == 6:
		ack := wire.Ack{Type: wire.PUBACK + wire.Type(w.IntN(4)), ID: uint16(1 + w.IntN(3))}
		ack.Code = oneOf(w, grammar.UndefinedCodes(ack.Type)...)
		p = ack
	default:
		p = c.wrongProperties()
	}
	c.malformed(wire.Bytes(c.version, p))
}

// freshConnect returns a CONNECT, and sees to it that it is the first packet of a connection.
func (c *client) freshConnect() wire.Connect {
	if c.state != Fresh {
		c.dial(c.version)
	}
	return c.anyConnect()
}

// otherConnect returns a CONNECT that a server may or must refuse.
func (c *client) otherConnect() wire.Connect {
	w := c.w
	p := c.freshConnect()
	switch w.IntN(8) {
	case 0:
		p.Level = oneOf(w, unknownLevels...)
	case 1:
		p.ProtocolName, p.Level = "MQIsdp", 3
	case 2:
		p.Level = 0x80 | byte(c.version) // a bridge
	case 3:
		p.ClientID, p.CleanStart = "", false
	case 4:
		p.ClientID += oneOf(w, w.illFormed(), w.text(), "/+/#", string(slices.Repeat([]byte{'z'}, 300)))
	case 5:
		p.Will = c.will(w.oddText(), 0)
		p.Will.Retain = false // nothing could remove it
	case 6:
		name := oneOf(w, w.illFormed(), w.text())
		p.Username, p.Password = oneOf(w, &name, &name, nil), oneOf(w, []byte("pass"), []byte{}, nil)
	default:
		p.Properties = set(p.Properties, numeric(wire.MaximumPacketSize, oneOf[uint32](w, 1, 4, 5, 8, 16)))
	}
	return p
}

// wrongProperties returns a packet with a property that is misplaced, repeated or invalid.
func (c *client) wrongProperties() wire.Packet {
	w := c.w
	in := oneOf(w, propertyPlaces...)
	switch w.pick(3, 3, 2, 1, 2, 1) {
	case 0:
		return c.carrying(in, oneOf(w, grammar.Repetitions(oneOf(w, grammar.SingleProperties[in]...).ID)...).Properties...)
	case 1:
		v := oneOf(w, grammar.InvalidValues...)
		return c.carrying(v.In, numeric(v.ID, oneOf(w, v.Values...)))
	case 2: // each of these is misplaced nearly everywhere
		return c.carrying(in, grammar.ValidProperty(oneOf(w, wire.Misplaced(wire.PUBACK)...), 1))
	case 3:
		return c.carrying(in, wire.Property{ID: oneOf(w, undefinedProperties...), Bin: []byte{0}})
	case 4:
		bad := w.oddText()
		return c.carrying(in, wire.Property{ID: oneOf(w, wire.UserProperty, oneOf(w, grammar.SingleProperties[in]...).ID), Str: bad, Pair: [2]string{"name", bad}})
	}
	return grammar.Disconnect.Expiring(long).Disconnect // not after an interval of 0
}

// carrying returns a packet with some properties in a place.
func (c *client) carrying(in string, ps ...wire.Property) wire.Packet {
	w := c.w
	switch in {
	case grammar.InConnect:
		p := c.freshConnect()
		p.Properties = ps
		return p
	case grammar.InWill:
		p := c.freshConnect()
		p.Will = &wire.Will{Topic: w.topic(), Payload: []byte(w.payload()), Properties: ps}
		return p
	case grammar.InPublish:
		return wire.Publish{Topic: w.topic(), QoS: byte(w.IntN(3)), ID: c.freshID(), Payload: w.payload(), Properties: ps}
	case grammar.InSubscribe:
		return wire.Subscribe{ID: c.freshID(), Subscriptions: []wire.Subscription{{Filter: w.filter(true)}}, Properties: ps}
	}
	return wire.Ack{Type: acks[in], ID: uint16(1 + w.IntN(3)), Properties: ps}
}
