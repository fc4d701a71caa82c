package family

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// commonClasses is how many of grammar.IllFormed are tried in every field.
const commonClasses = 5

// A stringField is a place for a UTF-8 Encoded String in a packet of a client.
type stringField struct {
	id, words string
	// malformed is the statement that ill-formed UTF-8 violates, and null that of U+0000 if it differs.
	malformed, null keys
	// main tells that every class is tried in it at the default depth.
	main bool
	// shape adjusts the breach.
	shape   func(*breach)
	prepare func(p *play, s string) (*client, wire.Packet)
}

func invalidStrings() (list []breach) {
	for _, f := range slices.Concat(headerStrings(), propertyStrings()) {
		for i, class := range grammar.IllFormed {
			violates := f.malformed
			if class.Bytes == "\x00" {
				violates = cmp.Or(f.null, violates)
			}
			for j, at := range grammar.Places {
				words := fmt.Sprintf(f.words, fmt.Sprintf("%s (% X) %s", class.Words, class.Bytes, at.Words))
				b := invalid("string", f.id, class.ID+"."+at.ID, words, violates, func(p *play) (*client, wire.Packet) {
					return f.prepare(p, at.Before+class.Bytes+at.After)
				})
				if f.shape != nil {
					f.shape(&b)
				}
				everywhere := f.id == "topic-name" || f.main && i < 2
				b.deep = !everywhere && (j != i%2 || !f.main && i >= commonClasses)
				b.quick = f.main && i < commonClasses && j == i%2
				list = append(list, b)
			}
		}
	}
	return list
}

var (
	malformedString = keys{"MQTT-1.5.3-1", "MQTT-1.5.4-1"}
	nullInString    = keys{"MQTT-1.5.3-2", "MQTT-1.5.4-2"}
	nullInFilter    = both("MQTT-4.7.3-2")
)

// watch adds a subscriber: a server that forwards an invalid string violates the statement as its sender.
func (p *play) watch(levels string) { p.connect("subscriber").subscribe(p.filter(levels, 0)) }

func headerStrings() []stringField {
	topicName := func(id, what string, m wire.Publish, needs ...probe.Feature) stringField {
		return stringField{id, what + " with %s its Topic Name", malformedString, nullInString, id == "topic-name", func(b *breach) { b.needs = needs },
			func(p *play, s string) (*client, wire.Packet) {
				m := m
				m.Topic, m.ID = p.topic(s), 1
				if p.target.Has(p.v, probe.Wildcards) {
					p.watch("#")
				}
				return p.connect("client"), m
			}}
	}
	list := []stringField{
		topicName("topic-name", "a PUBLISH", wire.Publish{Payload: "m"}),
		topicName("topic-name-qos1", "a PUBLISH at QoS 1", wire.Publish{QoS: 1, Payload: "m"}, probe.QoS1),
		topicName("topic-name-qos2", "a PUBLISH at QoS 2", wire.Publish{QoS: 2, Payload: "m"}, probe.QoS2),
		topicName("topic-name-retained", "an empty retained PUBLISH", wire.Publish{Retain: true}, probe.Retain),
		{"client-id", "a CONNECT with %s its Client Identifier", both("MQTT-3.1.3-4"), keys{}, true, nil, func(p *play, s string) (*client, wire.Packet) {
			return p.beforeConnect(func(c *wire.Connect) { c.ClientID += s })
		}},
		{"will-topic", "a CONNECT with %s its Will Topic", keys{"MQTT-3.1.3-10", "MQTT-3.1.3-11"}, keys{}, true, func(b *breach) { b.Unanswered = true },
			func(p *play, s string) (*client, wire.Packet) { return p.beforeConnect(withWill(p.message(s, 0))) }},
		{"user-name", "a CONNECT with %s its User Name", keys{"MQTT-3.1.3-11", "MQTT-3.1.3-12"}, keys{}, true, nil, func(p *play, s string) (*client, wire.Packet) {
			return p.beforeConnect(func(c *wire.Connect) { c.Username = &s })
		}},
		{"share-name", "a SUBSCRIBE with %s a ShareName", keys{v5: "MQTT-3.8.3-1"}, keys{v5: nullInFilter.v5}, false, func(b *breach) { b.needs = []probe.Feature{probe.Shared} },
			func(p *play, s string) (*client, wire.Packet) {
				return p.connect("client"), positions[0].subscribe(p, shared(s, p.filter("a", 0)))
			}},
	}
	for _, at := range positions {
		shape := func(b *breach) { b.Filter = at.index }
		list = append(list,
			stringField{"subscribe-" + at.id, "a SUBSCRIBE with %s its " + at.words + " Topic Filter", both("MQTT-3.8.3-1"), nullInFilter, at.of == 1, shape,
				func(p *play, s string) (*client, wire.Packet) {
					return p.connect("client"), at.subscribe(p, p.filter(s, 0))
				}},
			stringField{"unsubscribe-" + at.id, "an UNSUBSCRIBE with %s its " + at.words + " Topic Filter", both("MQTT-3.10.3-1"), nullInFilter, at.of == 1, shape,
				func(p *play, s string) (*client, wire.Packet) {
					return p.connect("client"), at.unsubscribe(p, p.topic(s))
				}})
	}
	return list
}

func propertyStrings() (list []stringField) {
	for _, in := range carriers {
		add := func(id, name string, malformed, null keys, properties func(p *play, s string) wire.Properties) {
			list = append(list, stringField{in.id + "-" + id, in.name + " with %s " + name, malformed, null, in.kind == wire.PUBLISH,
				func(b *breach) {
					// The server has to check the format of CONNECT [v5/MQTT-3.1.4-1].
					if b.needs, b.strict = in.needs, in.kind == wire.CONNECT; b.strict {
						b.Kind = "string-in-connect"
					}
				},
				func(p *play, s string) (*client, wire.Packet) {
					if in.kind == wire.PUBLISH {
						p.watch("a")
					}
					return in.prepare(p, properties(p, s))
				}})
		}
		addText := func(id wire.PropertyID, inPublish string) {
			malformed, null := keys{v5: malformedString.v5}, keys{v5: nullInString.v5}
			if in.kind == wire.PUBLISH {
				malformed, null = keys{v5: inPublish}, keys{}
			}
			add(slug(id.String()), "its "+id.String(), malformed, null, func(p *play, s string) wire.Properties {
				if id == wire.ResponseTopic {
					s = p.topic(s)
				}
				return wire.Properties{text(id, s)}
			})
		}
		pair := keys{v5: "MQTT-1.5.7-1"}
		add("property-name", "the name of a User Property", pair, keys{}, func(_ *play, s string) wire.Properties {
			return wire.Properties{userProperty(s, "value")}
		})
		add("property-value", "the value of its second User Property", pair, keys{}, func(_ *play, s string) wire.Properties {
			return wire.Properties{userProperty("name", "value"), userProperty("name", s)}
		})
		switch {
		case in.id == inPublish.id, in.id == inWill.id:
			addText(wire.ContentType, "MQTT-3.3.2-19")
			addText(wire.ResponseTopic, "MQTT-3.3.2-13")
		case in.kind >= wire.PUBACK && in.kind <= wire.PUBCOMP:
			addText(wire.ReasonString, "")
		}
	}
	return list
}
