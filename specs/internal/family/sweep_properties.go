package family

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func invalidProperties() []breach {
	list := slices.Concat(misplacedProperties(), repeatedProperties(), propertyValues(), aliasesAboveMaximum(),
		undefinedCodes(), oversizedPackets())
	return append(list, inOtherForms(list)...)
}

// misplacedProperties are those that a packet must not have [section 2.2.2.2].
func misplacedProperties() (list []breach) {
	for _, in := range carriers {
		misplaced, violates := wire.Misplaced(in.kind), keys{v5: "2.2.2-property-not-for-" + in.id}
		if in.id == inWill.id {
			misplaced = wire.MisplacedInWill()
		} else if in.kind >= wire.PUBACK && in.kind <= wire.PUBCOMP {
			violates.v5 = "2.2.2-property-not-for-acks"
		}
		for _, id := range misplaced {
			list = append(list, in.invalid("misplaced-property", "misplaced", slug(id.String()), "with the property "+id.String(), violates, grammar.ValidProperty(id, 1)))
		}
		list = append(list, in.invalid("misplaced-property", "misplaced", "second", "with the property Maximum QoS after a User Property", violates,
			userProperty("name", "value"), grammar.ValidProperty(wire.MaximumQoS, 1)))
		for _, id := range grammar.UndefinedProperties() {
			b := in.invalid("unknown-property", "unknown", hex(byte(id)), "with the undefined "+id.String(), keys{v5: "2.2.2-unknown-property"}, wire.Property{ID: id, Bin: []byte{0}})
			b.deep = !slices.Contains([]wire.PropertyID{0x00, 0x04, 0x20, 0x2b, 0x7f}, id)
			list = append(list, b)
		}
		list = append(list, in.invalid("unknown-property", "unknown", "8001", "with the undefined property 0x80 0x01", keys{v5: "2.2.2-unknown-property"}, wire.Property{ID: 0x80, Bin: []byte{0}}))
	}
	return list
}

var propertyNeeds = map[wire.PropertyID][]probe.Feature{wire.TopicAlias: {probe.TopicAliases}, wire.SubscriptionIdentifier: {probe.SubscriptionIDs}}

func repeatedProperties() (list []breach) {
	for _, in := range carriers {
		for _, single := range grammar.SingleProperties[in.id] {
			id, name := single.ID, slug(single.ID.String())
			for _, form := range grammar.Repetitions(id) {
				b := in.invalid("repeated-property", name+"-twice", form.ID, fmt.Sprintf("with %s twice, %s", id, form.Words),
					keys{v5: fmt.Sprintf("%s-%s-%s-twice", single.Section, in.id, name)}, form.Properties...)
				b.row = b.with(propertyNeeds[id]...)
				list = append(list, b)
			}
		}
	}
	return list
}

// propertyValues are the values that a property must not have.
func propertyValues() (list []breach) {
	for _, f := range grammar.InvalidValues {
		in := carriers[slices.IndexFunc(carriers, func(in carrier) bool { return in.id == f.In })]
		for _, n := range f.Values {
			value, words, violates := strconv.Itoa(int(n)), fmt.Sprintf("with %s %d", f.ID, n), keys{v5: f.Violates}
			for _, b := range []breach{
				in.invalid("property-value", slug(f.ID.String()), value, words, violates, number(f.ID, n)),
				in.invalid("property-value", slug(f.ID.String()), value+".second", words+" after a User Property", violates, userProperty("name", "value"), number(f.ID, n)),
			} {
				b.row = b.with(propertyNeeds[f.ID]...)
				list = append(list, b)
			}
		}
	}
	return list
}

// aliasesAboveMaximum are Topic Aliases that the CONNACK does not permit [section 3.3.2.3.4].
func aliasesAboveMaximum() (list []breach) {
	for _, excess := range []uint32{1, 2, 256} {
		for _, own := range []uint32{0, math.MaxUint16} { // the client's maximum is for the other direction
			words := fmt.Sprintf("a PUBLISH with a Topic Alias %d above the server's maximum, from a client whose own is %d", excess, own)
			b := invalid("property-value", "publish.alias-above-maximum", fmt.Sprintf("%d.%d", excess, own), words, keys{v5: "MQTT-3.2.2-17"}, func(p *play) (*client, wire.Packet) {
				c := p.connect("client", having(number(wire.TopicAliasMaximum, own)))
				alias := c.Limit(wire.TopicAliasMaximum, 0) + excess
				if alias > math.MaxUint16 {
					p.stop(unsupported, "the broker permits every Topic Alias")
				}
				return c, aliasedAs(p.message("a", 0), alias)
			})
			b.needs = []probe.Feature{probe.TopicAliases}
			list = append(list, b)
		}
	}
	return list
}

func aliasedAs(m wire.Publish, alias uint32) wire.Publish {
	m.Properties = set(m.Properties, number(wire.TopicAlias, alias))
	return m
}

// undefinedCodes has at the default depth the codes of other packets, and some of none.
func undefinedCodes() (list []breach) {
	for _, in := range inAcks {
		for _, code := range grammar.UndefinedCodes(in.kind) {
			b := in.invalid("reason-code", "code", hex(code), "with Reason Code 0x"+hex(code), keys{v5: "3.4-ack-undefined-code"})
			b.deep = (code < 0x80 || code > 0xa2) && !slices.Contains([]byte{0x01, 0x02, 0x04, 0x05, 0x10, 0x11, 0x18, 0x19, 0x1a, 0x7f, 0xff}, code)
			list = append(list, b.changing(func(raw []byte) []byte { return wire.Extend(raw, code) }))
		}
	}
	return list
}
