package family

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func invalidProperties() []breach {
	return slices.Concat(misplacedProperties(), repeatedProperties(), propertyValues(), aliasesAboveMaximum(), undefinedCodes())
}

// validProperty returns a property with a legal value. Those with different n differ, where they can.
func validProperty(id wire.PropertyID, n uint32) wire.Property {
	s := "mqttcheck/" + strconv.Itoa(int(n))
	switch id {
	case wire.PayloadFormatIndicator, wire.RequestProblemInformation, wire.RequestResponseInformation:
		n %= 2
	case wire.MaximumPacketSize:
		n += 100_000
	}
	return wire.Property{ID: id, Int: n, Str: s, Bin: []byte(s)}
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
			list = append(list, in.invalid("misplaced-property", "misplaced", slug(id.String()), "with the property "+id.String(), violates, validProperty(id, 1)))
		}
		list = append(list, in.invalid("misplaced-property", "misplaced", "second", "with the property Maximum QoS after a User Property", violates,
			userProperty("name", "value"), validProperty(wire.MaximumQoS, 1)))
		for n := range 128 {
			if id := wire.PropertyID(n); id.String() == "property 0x"+hex(byte(n)) {
				b := in.invalid("unknown-property", "unknown", hex(byte(n)), "with the undefined "+id.String(), keys{v5: "2.2.2-unknown-property"}, wire.Property{ID: id, Bin: []byte{0}})
				b.deep = !slices.Contains([]int{0x00, 0x04, 0x20, 0x2b, 0x7f}, n)
				list = append(list, b)
			}
		}
		list = append(list, in.invalid("unknown-property", "unknown", "8001", "with the undefined property 0x80 0x01", keys{v5: "2.2.2-unknown-property"}, wire.Property{ID: 0x80, Bin: []byte{0}}))
	}
	return list
}

// singleProperties has for each carrier the properties that may stand once, with the section that says so.
var singleProperties = map[string][]struct {
	id      wire.PropertyID
	section string
}{
	"connect": {
		{wire.SessionExpiryInterval, "3.1.2.11.2"}, {wire.ReceiveMaximum, "3.1.2.11.3"}, {wire.MaximumPacketSize, "3.1.2.11.4"},
		{wire.TopicAliasMaximum, "3.1.2.11.5"}, {wire.RequestResponseInformation, "3.1.2.11.6"}, {wire.RequestProblemInformation, "3.1.2.11.7"},
	},
	"will": {
		{wire.WillDelayInterval, "3.1.3.2.2"}, {wire.PayloadFormatIndicator, "3.1.3.2.3"}, {wire.MessageExpiryInterval, "3.1.3.2.4"},
		{wire.ContentType, "3.1.3.2.5"}, {wire.ResponseTopic, "3.1.3.2.6"}, {wire.CorrelationData, "3.1.3.2.7"},
	},
	"publish": {
		{wire.PayloadFormatIndicator, "3.3.2.3.2"}, {wire.MessageExpiryInterval, "3.3.2.3.3"}, {wire.TopicAlias, "3.3.2.3.4"},
		{wire.ResponseTopic, "3.3.2.3.5"}, {wire.CorrelationData, "3.3.2.3.6"}, {wire.ContentType, "3.3.2.3.9"},
	},
	"puback":    {{wire.ReasonString, "3.4.2.2.2"}},
	"pubrec":    {{wire.ReasonString, "3.5.2.2.2"}},
	"pubrel":    {{wire.ReasonString, "3.6.2.2.2"}},
	"pubcomp":   {{wire.ReasonString, "3.7.2.2.2"}},
	"subscribe": {{wire.SubscriptionIdentifier, "3.8.2.1.2"}},
}

var propertyNeeds = map[wire.PropertyID][]probe.Feature{wire.TopicAlias: {probe.TopicAliases}, wire.SubscriptionIdentifier: {probe.SubscriptionIDs}}

func repeatedProperties() (list []breach) {
	for _, in := range carriers {
		for _, single := range singleProperties[in.id] {
			id, name := single.id, slug(single.id.String())
			none, one, two, between := wire.Property{ID: id}, validProperty(id, 1), validProperty(id, 2), userProperty("name", "value")
			for _, form := range []struct {
				id, words  string
				properties wire.Properties
			}{
				{"same", "with the same value", wire.Properties{one, one}},
				{"different", "with different values", wire.Properties{one, two}},
				{"apart", "with a User Property between", wire.Properties{one, between, two}},
				{"empty-first", "the first time zero or empty", wire.Properties{none, one}},
				{"empty-second", "the second time zero or empty", wire.Properties{one, none}},
				{"empty-both", "both times zero or empty", wire.Properties{none, none}},
				{"empty-apart", "the first time zero or empty, with a User Property between", wire.Properties{none, between, one}},
			} {
				b := in.invalid("repeated-property", name+"-twice", form.id, fmt.Sprintf("with %s twice, %s", id, form.words),
					keys{v5: fmt.Sprintf("%s-%s-%s-twice", single.section, in.id, name)}, form.properties...)
				b.row = b.with(propertyNeeds[id]...)
				list = append(list, b)
			}
		}
	}
	return list
}

// propertyValues are the values that a property must not have.
func propertyValues() (list []breach) {
	notBoolean, zero := []uint32{2, 3, 0x10, 0x80, 0x81, 0xff}, []uint32{0}
	for _, f := range []struct {
		in       carrier
		id       wire.PropertyID
		violates string
		values   []uint32
	}{
		{inConnect, wire.ReceiveMaximum, "3.1.2.11.3-receive-maximum-zero", zero},
		{inConnect, wire.MaximumPacketSize, "3.1.2.11.4-maximum-packet-size-zero", zero},
		{inConnect, wire.RequestResponseInformation, "3.1.2.11.6-request-response-information-value", notBoolean},
		{inConnect, wire.RequestProblemInformation, "3.1.2.11.7-request-problem-information-value", notBoolean},
		{inWill, wire.PayloadFormatIndicator, "3.1.3.2.3-will-payload-format-value", notBoolean},
		{inPublish, wire.PayloadFormatIndicator, "3.3.2.3.2-payload-format-value", notBoolean},
		{inPublish, wire.TopicAlias, "MQTT-3.3.2-8", zero},
		{inPublish, wire.SubscriptionIdentifier, "MQTT-3.3.4-6", []uint32{1, 0, 128, 268_435_455}},
		{inSubscribe, wire.SubscriptionIdentifier, "3.8.2.1.2-subscription-id-zero", zero},
	} {
		for _, n := range f.values {
			value, words, violates := strconv.Itoa(int(n)), fmt.Sprintf("with %s %d", f.id, n), keys{v5: f.violates}
			for _, b := range []breach{
				f.in.invalid("property-value", slug(f.id.String()), value, words, violates, number(f.id, n)),
				f.in.invalid("property-value", slug(f.id.String()), value+".second", words+" after a User Property", violates, userProperty("name", "value"), number(f.id, n)),
			} {
				b.row = b.with(propertyNeeds[f.id]...)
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

// ackCodes returns the Reason Codes of an acknowledgement [sections 3.4.2.1 to 3.7.2.1].
func ackCodes(kind wire.Type) []byte {
	if kind == wire.PUBREL || kind == wire.PUBCOMP {
		return []byte{0x00, 0x92}
	}
	return []byte{0x00, 0x10, 0x80, 0x83, 0x87, 0x90, 0x91, 0x97, 0x99}
}

// undefinedCodes has at the default depth the codes of other packets, and some of none.
func undefinedCodes() (list []breach) {
	for _, in := range inAcks {
		for n := range 256 {
			code := byte(n)
			if slices.Contains(ackCodes(in.kind), code) {
				continue
			}
			b := in.invalid("reason-code", "code", hex(code), "with Reason Code 0x"+hex(code), keys{v5: "3.4-ack-undefined-code"})
			b.deep = (code < 0x80 || code > 0xa2) && !slices.Contains([]byte{0x01, 0x02, 0x04, 0x05, 0x10, 0x11, 0x18, 0x19, 0x1a, 0x7f, 0xff}, code)
			list = append(list, b.changing(func(raw []byte) []byte { return wire.Extend(raw, code) }))
		}
	}
	return list
}
