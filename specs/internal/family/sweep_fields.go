package family

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func invalidFields() []breach {
	return slices.Concat(headerFlags(), connectFlags(), protocolLevels(), subscriptionOptions(), zeroIdentifiers(), longAcks(), wildcardNames(), invalidFilters())
}

func hex(b byte) string { return fmt.Sprintf("%02x", b) }

// headerFlags are all wrong flags of the fixed header [section 2.1.3 of MQTT 5.0, 2.2.2 of 3.1.1].
func headerFlags() (list []breach) {
	inPingreq := carrier{"pingreq", "a PINGREQ", wire.PINGREQ, nil, func(p *play, _ wire.Properties) (*client, wire.Packet) {
		return p.connect("client"), wire.Pingreq{}
	}}
	ofTheirOwn := map[wire.Type]keys{wire.PUBREL: both("MQTT-3.6.1-1"), wire.SUBSCRIBE: both("MQTT-3.8.1-1"), wire.UNSUBSCRIBE: both("MQTT-3.10.1-1")}
	for _, in := range append([]carrier{inConnect, inSubscribe, inUnsubscribe, inPingreq}, inAcks...) {
		violates := cmp.Or(ofTheirOwn[in.kind], keys{"MQTT-2.2.2-2", "MQTT-2.1.3-1"})
		for _, flags := range grammar.WrongFlags(in.kind) {
			b := in.invalid("flags", "flags", fmt.Sprintf("%04b", flags), fmt.Sprintf("with the flags %04b", flags), violates)
			list = append(list, b.changing(func(raw []byte) []byte { return wire.WithFlags(raw, flags) }))
		}
	}
	for _, flags := range grammar.WrongFlags(wire.PUBLISH) {
		list = append(list, invalid("qos", "publish.flags", fmt.Sprintf("%04b", flags), fmt.Sprintf("a PUBLISH with QoS 3 (flags %04b)", flags), both("MQTT-3.3.1-4"),
			sending(func(p *play) wire.Packet {
				return wire.Publish{Topic: p.topic("a"), QoS: 3, ID: 1, Dup: flags&8 != 0, Retain: flags&1 != 0}
			})))
	}
	return list
}

// connectFlags are all Connect Flags with one error, each with the payload that they announce.
func connectFlags() (list []breach) {
	for _, f := range grammar.WrongConnectFlags() {
		b := invalid("connect-flags", "connect."+f.ID, hex(f.Flags), fmt.Sprintf("a CONNECT with %s (Connect Flags 0x%02x)", f.Words, f.Flags), keysOf(f.Violates),
			func(p *play) (*client, wire.Packet) {
				return p.beforeConnect(withWill(p.message("will", 0)), func(c *wire.Connect) {
					name := cmp.Or(p.target.Username, "mqttcheck")
					c.Username, c.Password = &name, []byte(cmp.Or(string(p.target.Password), "password"))
				}, f.Apply)
			})
		b.Unanswered = true
		list = append(list, b)
	}
	return list
}

func protocolLevels() (list []breach) {
	const levelAt = 6 // in the body
	for _, level := range grammar.UnknownLevels() {
		n := int(level)
		b := inConnect.invalid("protocol-level", "level", strconv.Itoa(n), "with protocol level "+strconv.Itoa(n), both("MQTT-3.1.2-2"))
		b.strict, b.deep = true, n > 8 && !slices.Contains([]byte{0x0c, 0x14, 0x15, 0x24, 0x44, 0x45, 0x80, 0xff}, level)
		list = append(list, b.changing(func(raw []byte) []byte {
			body := wire.Body(raw)
			body[levelAt] = level
			return wire.WithBody(raw, body)
		}))
	}
	return list
}

// subscriptionOptions are the invalid values of the byte after a Topic Filter [section 3.8.3].
func subscriptionOptions() (list []breach) {
	add := func(group string, options byte, violates keys, filter func(*play) wire.Subscription, needs ...probe.Feature) {
		for i, at := range positions {
			words := fmt.Sprintf("a SUBSCRIBE with the options 0x%02x for its %s %sTopic Filter", options, at.words, strings.Repeat("shared ", len(needs)))
			b := invalid("subscription-options", "subscribe."+group, hex(options)+"."+at.id, words, violates, sending(func(p *play) wire.Packet {
				s := filter(p)
				s.Reserved = options
				return at.subscribe(p, s)
			}))
			// Each bit alone is tried at each position, and the values with few bits at one.
			ones := strings.Count(strconv.FormatUint(uint64(options), 2), "1")
			b.Filter, b.needs, b.deep = at.index, needs, ones > 1 && options != 0x03 && options != 0x30 && (i != int(options)%len(positions) || ones > 2 && options > 0x40)
			list = append(list, b)
		}
	}
	ordinary := func(p *play) wire.Subscription { return p.filter("a", 0) }
	for n := 3; n < 256; n++ {
		options := byte(n)
		if options < 8 || options&(options-1) == 0 || options&3 == 1 {
			add("qos-byte", options, keys{v311: "MQTT-3.8.3-4"}, ordinary)
		}
		switch qos3, handling3 := options&0x03 == 0x03, options&0x30 == 0x30; {
		case options&0xc0 != 0 && !qos3 && !handling3:
			add("reserved-options", options, keys{v5: "MQTT-3.8.3-5"}, ordinary)
		case options&0xc0 != 0, qos3 && handling3: // more than one error
		case qos3:
			add("qos3", options, keys{v5: "3.8.3.1-maximum-qos-3"}, ordinary)
		case handling3:
			add("retain-handling-3", options, keys{v5: "3.8.3.1-retain-handling-3"}, ordinary)
		case options&0x04 != 0:
			add("shared-no-local", options, keys{v5: "MQTT-3.8.3-4"}, func(p *play) wire.Subscription { return shared("g", ordinary(p)) }, probe.Shared)
		}
	}
	return list
}

func zeroIdentifiers() (list []breach) {
	add := func(id, name string, violates keys, packet func(*play) wire.Packet, needs ...probe.Feature) {
		b := invalid("packet-identifier", id+".identifier-0", "", name+" with Packet Identifier 0", violates, sending(packet))
		b.needs = needs
		list = append(list, b)
	}
	zero := keys{"MQTT-2.3.1-1", "MQTT-2.2.1-3"}
	add("subscribe", "a SUBSCRIBE", zero, func(p *play) wire.Packet { return wire.Subscribe{Subscriptions: []wire.Subscription{p.filter("a", 0)}} })
	add("unsubscribe", "an UNSUBSCRIBE", zero, func(p *play) wire.Packet { return wire.Unsubscribe{Filters: []string{p.topic("a")}} })
	for i, needs := range []probe.Feature{probe.QoS1, probe.QoS2} {
		qos := strconv.Itoa(i + 1)
		add("publish-qos"+qos, "a PUBLISH at QoS "+qos, zero, func(p *play) wire.Packet { return p.message("a", byte(i+1)) }, needs)
		add("duplicate-qos"+qos, "a PUBLISH with DUP 1 at QoS "+qos, zero, func(p *play) wire.Packet {
			m := p.message("a", byte(i+1))
			m.Dup = true
			return m
		}, needs)
	}
	for _, in := range inAcks {
		add(in.id, in.name, keys{"MQTT-2.3.1-6", "MQTT-2.2.1-5"}, func(*play) wire.Packet { return wire.Ack{Type: in.kind} }, in.needs...)
		list[len(list)-1].Ignorable = true
	}
	return list
}

// longAcks are acknowledgements of MQTT 3.1.1 in the forms of MQTT 5.0.
func longAcks() (list []breach) {
	for _, in := range inAcks {
		for _, more := range [][]byte{{0}, {0, 0}} {
			length := strconv.Itoa(2 + len(more))
			b := in.invalid("length", "length", length, "with Remaining Length "+length, keys{v311: "3.4-fixed-lengths"})
			list = append(list, b.changing(func(raw []byte) []byte { return wire.Extend(raw, more...) }))
		}
	}
	return list
}

// spelled makes a level of an id from a topic: p stands for +, h for #, d for $ and e for an empty level.
func spelled(topic string) string {
	levels := strings.Split(symbols.Replace(topic), "/")
	for i, level := range levels {
		levels[i] = cmp.Or(level, "e")
	}
	return slug(strings.Join(levels, "-"))
}

var symbols = strings.NewReplacer("+", "p", "#", "h", "$", "d")

// wildcardNames are Topic Names with a wildcard, wherever a client can send one [section 4.7].
func wildcardNames() (list []breach) {
	inName := keys{"MQTT-4.7.1-1", "MQTT-4.7.0-1"}
	for _, name := range grammar.WildcardNames {
		id, quoted := spelled(name), strconv.Quote(".../"+name)
		for qos, needs := range [][]probe.Feature{nil, {probe.QoS1}, {probe.QoS2}} {
			b := invalid("wildcard-in-name", fmt.Sprintf("publish-qos%d.topic", qos), id, fmt.Sprintf("a PUBLISH at QoS %d to %s", qos, quoted), both("MQTT-3.3.2-2"),
				sending(func(p *play) wire.Packet {
					return wire.Publish{Topic: p.topic(name), QoS: byte(qos), ID: 1, Payload: "m"}
				}))
			b.needs, b.Refusable = needs, qos > 0
			list = append(list, b)
		}
		aliased := invalid("wildcard-in-name", "publish-aliased.topic", id, "a PUBLISH with a Topic Alias to "+quoted, keys{v5: "MQTT-3.3.2-2"},
			sending(func(p *play) wire.Packet { return aliasedAs(p.message(name, 0), 1) }))
		aliased.needs = []probe.Feature{probe.TopicAliases}
		list = append(list, aliased, invalid("wildcard-in-name", "will.topic", id, "a CONNECT with the Will Topic "+quoted, inName, func(p *play) (*client, wire.Packet) {
			return p.beforeConnect(withWill(p.message(name, 0)))
		}))
		b := invalid("wildcard-in-name", "publish.response-topic", id, "a PUBLISH with the Response Topic "+quoted, keys{v5: "MQTT-3.3.2-14"}, sending(func(p *play) wire.Packet {
			return wire.Publish{Topic: p.topic("a"), QoS: 1, ID: 1, Payload: "m", Properties: wire.Properties{text(wire.ResponseTopic, p.topic(name))}}
		}))
		b.needs, b.Refusable = []probe.Feature{probe.QoS1}, true
		list = append(list, b, invalid("wildcard-in-name", "will.response-topic", id, "a will with the Response Topic "+quoted, keys{v5: "MQTT-3.3.2-14"},
			func(p *play) (*client, wire.Packet) {
				return inWill.prepare(p, wire.Properties{text(wire.ResponseTopic, p.topic(name))})
			}))
	}
	return list
}

// invalidFilters are Topic Filters with a misplaced wildcard [sections 4.7.1 and 4.8.2].
func invalidFilters() (list []breach) {
	add := func(group, id, what string, violates keys, at position, packet func(*play) wire.Packet, needs ...probe.Feature) {
		b := invalid("topic-filter", group, id+"."+at.id, fmt.Sprintf("%s as its %s Topic Filter", what, at.words), violates, sending(packet))
		b.Refusable, b.Filter, b.needs = true, at.index, needs
		list = append(list, b)
	}
	for i, levels := range grammar.InvalidFilters {
		violates := keys{"MQTT-4.7.1-3", "MQTT-4.7.1-2"}
		if strings.Contains(strings.TrimSuffix(levels, "a/#"), "#") {
			violates = keys{"MQTT-4.7.1-2", "MQTT-4.7.1-1"}
		}
		id, quoted := spelled(levels), strconv.Quote(".../"+levels)
		for _, at := range []position{positions[0], positions[1+i%3]} {
			add("subscribe.filter", id, "a SUBSCRIBE with "+quoted, violates, at, func(p *play) wire.Packet { return at.subscribe(p, p.filter(levels, 0)) })
		}
		at := positions[i%len(positions)]
		add("subscribe.shared-filter", id, "a SUBSCRIBE with "+strconv.Quote("$share/g/.../"+levels), keys{v5: "MQTT-4.8.2-2"}, at, func(p *play) wire.Packet {
			return at.subscribe(p, shared("g", p.filter(levels, 0)))
		}, probe.Shared)
	}
	for _, name := range grammar.InvalidShareNames {
		violates := keys{v5: "MQTT-4.8.2-2"}
		if name == "" {
			violates.v5 = "MQTT-4.8.2-1"
		}
		for _, at := range []position{positions[0], positions[3]} {
			add("subscribe.share-name", spelled(name), "a SUBSCRIBE with "+strconv.Quote("$share/"+name+"/..."), violates, at, func(p *play) wire.Packet {
				return at.subscribe(p, shared(name, p.filter("a", 0)))
			}, probe.Shared)
		}
	}
	return list
}
