package family

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func unusualInput() []row {
	return slices.Concat(unusualStrings(), userProperties(), legalCodes(), packetIdentifiers(), filterCounts(),
		lengths(), smallPackets(), segments(), similarClients(), allQuick(cycles()), largeNumbers(), crowds(),
		allQuick(pipelining()), allQuick(crossings()),
		fieldStarts(), wideTexts(), ackForms(), fullQueues())
}

// echo has a client subscribe to the topic of a message and publish it.
func (c *client) echo(m wire.Publish) {
	c.subscribe(wire.Subscription{Filter: m.Topic, QoS: max(1, m.QoS)})
	c.publish(m)
}

// attempt returns a client whose CONNECT the broker may refuse or leave unanswered.
func (p *play) attempt(name string, options ...option) *client {
	c := p.dial(name, p.v)
	c.hello(p.stage.ConnectPacket(), options)
	c.admitted()
	return c
}

func (c *client) admitted() {
	if c.p.await(wire.CONNACK, prompt, func() bool { return len(c.awaited) == 0 || !c.Open() }); !c.open() {
		c.p.stop(unsupported, "the broker does not accept the CONNECT of the scenario")
	}
}

func unusualStrings() (list []row) {
	for _, s := range grammar.LegalStrings {
		add := func(group, where string, run func(*play), needs ...probe.Feature) {
			list = append(list, newRow(group, s.ID, s.Words+" in "+where, run).about(keysOf(s.Subject)).with(needs...))
		}
		twins := func(p *play) []wire.Publish { return []wire.Publish{p.message(s.Text, 1), p.message(s.Twin, 1)} }
		add("topic", "a Topic Name and a Topic Filter", func(p *play) {
			c := p.connect("client")
			c.subscribe(p.filter(s.Text, 1))
			p.connect("other").subscribe(p.filter(s.Twin, 1))
			c.publish(twins(p)...)
		})
		add("unsubscribe", "an UNSUBSCRIBE", func(p *play) {
			c := p.connect("client")
			c.subscribe(p.filter(s.Twin, 1))
			c.publish(twins(p)...)
			p.settle() // a broker that matches the twin would seem to ignore the UNSUBSCRIBE
			c.subscribe(p.filter(s.Text, 1))
			c.unsubscribe(p.topic(s.Text))
			c.publish(twins(p)...)
		})
		add("retained", "the topic of a retained message", func(p *play) {
			c, messages := p.connect("client"), twins(p)
			c.publish(retained(messages[0]), retained(messages[1]))
			p.barrier()
			c.subscribe(p.filter(s.Text, 1))
		}, probe.Retain)
		add("will", "a Will Topic", func(p *play) {
			p.connect("subscriber").subscribe(p.filter(s.Text, 1))
			p.attempt("client", withWill(p.message(s.Text, 1))).drop()
		}, probe.Wills)
		if !strings.Contains(s.Text+s.Twin, "/") {
			list = append(list, newRow("share-name", s.ID, s.Words+" in a ShareName", func(p *play) {
				p.connect("one").subscribe(shared(s.Text, p.filter("a", 1)))
				p.connect("other").subscribe(shared(s.Twin, p.filter("a", 1)))
				p.connect("publisher").publish(p.message("a", 1))
			}).only(wire.V5).with(probe.Shared))
		}
		list = append(list, newRow("properties", s.ID, s.Words+" in each property of a PUBLISH", func(p *play) {
			p.connect("client").echo(described(p.message("a", 1), s.Text, p.topic(s.Text)))
		}).only(wire.V5), newRow("will-properties", s.ID, s.Words+" in each Will Property", func(p *play) {
			p.connect("subscriber").subscribe(p.filter("a", 1))
			p.attempt("client", withWill(described(p.message("a", 1), s.Text, p.topic(s.Text)))).drop()
		}).only(wire.V5).with(probe.Wills))
	}
	return append(list, newRow("properties", "empty", "an empty string in each property of a PUBLISH that can have one", func(p *play) {
		p.connect("client").echo(described(p.message("a", 1), "", p.topic("reply")))
	}).only(wire.V5))
}

// described returns a message with a string in its payload and in each property that has one.
func described(m wire.Publish, s, responseTopic string) wire.Publish {
	m.Payload = s + m.Payload
	m.Properties = wire.Properties{
		number(wire.PayloadFormatIndicator, 1), text(wire.ContentType, s), text(wire.ResponseTopic, responseTopic),
		{ID: wire.CorrelationData, Bin: []byte(s)}, userProperty(s, "value"), userProperty("name", s),
	}
	return m
}

// proceed sends the packet of a carrier, and has the connection carry another message.
func proceed(c *client, packet wire.Packet) {
	if connect, ok := packet.(wire.Connect); ok {
		c.p.connect("control") // the broker has room
		c.hello(connect, nil)
		c.admitted()
	} else {
		c.request(packet)
	}
	c.echo(c.p.message("next", 1))
}

// leaveWith ends a connection whose will has a subscriber.
func (p *play) leaveWith(packet wire.Disconnect) {
	p.connect("subscriber").subscribe(p.filter("will", 1))
	p.connect("client", withWill(p.message("will", 1))).disconnectWith(packet)
}

func userProperties() (list []row) {
	for _, form := range grammar.UserProperties {
		for _, in := range carriers {
			list = append(list, newRow(in.id+".user-property", form.ID, in.name+" with "+form.Words, func(p *play) {
				proceed(in.prepare(p, form.Properties))
			}).only(wire.V5).with(in.needs...))
		}
		list = append(list, newRow("disconnect.user-property", form.ID, "a DISCONNECT with "+form.Words, func(p *play) {
			p.leaveWith(wire.Disconnect{Properties: form.Properties})
		}).only(wire.V5).with(probe.Wills))
	}
	return list
}

// legalCodes are the Reason Codes that a client may send, with and without a Reason String.
func legalCodes() (list []row) {
	for _, form := range []struct {
		id, words  string
		properties wire.Properties
	}{{"", "", nil}, {".reason", " and a Reason String", wire.Properties{text(wire.ReasonString, "a reason")}}, {".empty-reason", " and an empty Reason String", wire.Properties{text(wire.ReasonString, "")}}} {
		for _, in := range inAcks {
			for _, code := range grammar.ClientCodes(in.kind) {
				list = append(list, newRow(in.id+".code", hex(code)+form.id, fmt.Sprintf("%s with Reason Code 0x%02x%s", in.name, code, form.words), func(p *play) {
					c, packet := in.prepare(p, form.properties)
					ack := packet.(wire.Ack)
					ack.Code = code
					proceed(c, ack)
				}).only(wire.V5).with(in.needs...).deepIf(code > 0x80 && form.properties != nil))
			}
		}
		for _, code := range grammar.ClientCodes(wire.DISCONNECT) {
			list = append(list, newRow("disconnect.code", hex(code)+form.id, fmt.Sprintf("a DISCONNECT with Reason Code 0x%02x%s", code, form.words), func(p *play) {
				p.leaveWith(wire.Disconnect{Code: code, Properties: form.properties})
			}).only(wire.V5).with(probe.Wills).deepIf(code > 0x80 && form.properties != nil))
		}
	}
	return list
}

// packetIdentifiers tries the boundaries of Packet Identifiers, Subscription Identifiers and Topic Aliases.
func packetIdentifiers() (list []row) {
	for _, id := range grammar.PacketIdentifiers {
		for i, needs := range []probe.Feature{probe.QoS1, probe.QoS2} {
			list = append(list, newRow(fmt.Sprintf("identifier.qos%d", i+1), strconv.Itoa(int(id)), fmt.Sprintf("Packet Identifier %d in each packet, at QoS %d", id, i+1), func(p *play) {
				c, qos := p.connect("client"), byte(i+1)
				c.subscribeWith(wire.Subscribe{ID: id, Subscriptions: []wire.Subscription{p.filter("a", qos)}})
				// The others have only one byte in common with it, and are in flight at the same time.
				messages := []wire.Publish{p.message("a", qos), p.message("a", qos), p.message("a", qos)}
				messages[0].ID, messages[1].ID, messages[2].ID = id, id^0x0200, id^0x0002
				p.connect("publisher").publish(messages...)
				p.settle()
				c.request(wire.Unsubscribe{ID: id, Filters: []string{p.topic("a")}})
			}).with(needs))
		}
	}
	for _, id := range grammar.SubscriptionIdentifiers {
		list = append(list, newRow("subscription-identifier", strconv.Itoa(int(id)), fmt.Sprintf("Subscription Identifier %d", id), func(p *play) {
			c := p.connect("client")
			c.subscribeWith(wire.Subscribe{Properties: wire.Properties{number(wire.SubscriptionIdentifier, id)}, Subscriptions: []wire.Subscription{p.filter("a", 1)}})
			c.publish(p.message("a", 1))
		}).only(wire.V5).with(probe.SubscriptionIDs))
	}
	for _, below := range []uint32{0, 1} {
		list = append(list, newRow("alias", strconv.Itoa(int(below)), fmt.Sprintf("a Topic Alias %d below the server's maximum", below), func(p *play) {
			c := p.connect("client")
			c.subscribe(p.filter("a", 1), p.filter("b", 1))
			most := c.Limit(wire.TopicAliasMaximum, 0)
			alias := max(most, 1+below) - below
			c.publish(aliasedAs(p.message("a", 1), alias), aliasedAs(p.message("b", 1), max(1, alias&0xff)), p.byAlias(alias))
		}).only(wire.V5).with(probe.TopicAliases).about(keys{v5: "MQTT-3.3.2-12"}))
	}
	return list
}

// byAlias returns a new message that has a Topic Alias in place of its Topic Name.
func (p *play) byAlias(alias uint32) wire.Publish {
	return aliasedAs(wire.Publish{QoS: 1, Payload: p.payload()}, alias)
}

func filterCounts() (list []row) {
	for _, n := range grammar.FilterCounts {
		subscribed := func(p *play) (c *client, filters []string, some []wire.Publish) {
			var subscriptions []wire.Subscription
			for i := range n {
				// The QoS differs, so that the order of the codes shows.
				s := p.filter(strconv.Itoa(i), byte(1-i%3%2))
				subscriptions, filters = append(subscriptions, s), append(filters, s.Filter)
			}
			for _, i := range slices.Compact([]int{0, n / 2, max(n/2, n-2), n - 1}) {
				some = append(some, p.message(strconv.Itoa(i), 1))
			}
			c = p.connect("client")
			c.subscribe(subscriptions...)
			return c, filters, some
		}
		list = append(list, newRow("subscribe.filters", strconv.Itoa(n), fmt.Sprintf("a SUBSCRIBE with %d Topic Filters", n), func(p *play) {
			c, _, some := subscribed(p)
			c.publish(some...)
		}).about(keys{"MQTT-3.8.4-4", "MQTT-3.8.4-5"}), newRow("unsubscribe.filters", strconv.Itoa(n), fmt.Sprintf("an UNSUBSCRIBE with %d Topic Filters", n), func(p *play) {
			c, filters, some := subscribed(p)
			c.unsubscribe(slices.Concat([]string{p.topic("none")}, filters[1:])...)
			c.publish(some...)
		}).about(both("MQTT-3.10.4-6")))
	}
	return append(list, newRow("unsubscribe.repeated", "", "an UNSUBSCRIBE with the same Topic Filter twice", func(p *play) {
		c := p.connect("client")
		c.subscribe(p.filter("a", 1), p.filter("b", 1))
		c.unsubscribe(p.topic("a"), p.topic("b"), p.topic("a"))
		c.publish(p.message("a", 1), p.message("b", 1))
	}).about(both("MQTT-3.10.4-6")))
}

// around returns the numbers within a distance of some others.
func around(distance int, centres ...int) (list []int) {
	for _, centre := range centres {
		for n := centre - distance; n <= centre+distance; n++ {
			list = append(list, n)
		}
	}
	return list
}

// lengths are those at which a Variable Byte Integer grows, or a usual buffer is full.
func lengths() (list []row) {
	for _, n := range slices.Concat(around(3, 128, 16_384), around(1, 256, 1021, 1024, 2048, 4093, 4096, 8192, 65_536)) {
		for granted := range byte(2) { // at QoS 0 the delivery is two bytes shorter
			list = append(list, newRow(fmt.Sprintf("remaining-length.qos%d", granted), strconv.Itoa(n), fmt.Sprintf("a PUBLISH with Remaining Length %d for a subscription at QoS %d", n, granted), func(p *play) {
				c, m := p.connect("client"), p.message("a", 1)
				m.Payload += strings.Repeat(".", max(0, n-len(wire.Body(m.Append(nil, p.v)))))
				c.subscribe(p.filter("a", granted))
				c.publish(m, p.message("a", 1))
			}).deepIf(n > 20_000 || granted == 0 && n > 200 && n < 16_000))
		}
	}
	for _, n := range around(2, 128, 16_384) {
		list = append(list, newRow("property-length", strconv.Itoa(n), fmt.Sprintf("a PUBLISH with Property Length %d for a subscription with an identifier", n), func(p *play) {
			c, m := p.connect("client"), p.message("a", 1)
			m.Properties = wire.Properties{userProperty("n", strings.Repeat("v", n-userProperty("n", "").Size()))}
			c.subscribeWith(wire.Subscribe{Properties: wire.Properties{number(wire.SubscriptionIdentifier, 1)}, Subscriptions: []wire.Subscription{p.filter("a", 1)}})
			c.publish(m)
		}).only(wire.V5).with(probe.SubscriptionIDs))
	}
	for _, n := range slices.Concat(around(6, 123), []int{255, 256}) {
		list = append(list, newRow("topic-length", strconv.Itoa(n), fmt.Sprintf("a Topic Name and a Topic Filter of %d bytes", n), func(p *play) {
			c, stem := p.connect("client"), strings.Repeat("t", max(0, n-len(p.topic("a"))))
			c.echo(p.message(stem+"a", 1))
			c.publish(p.message(stem+"b", 1))
			p.settle()
			c.unsubscribe(p.topic(stem + "a"))
		}))
	}
	for _, v := range grammar.LargeLimits {
		for _, n := range v.Values {
			list = append(list, newRow(slug(v.ID.String()), fmt.Sprint(n), fmt.Sprintf("a CONNECT with %s %d", v.ID, n), func(p *play) {
				proceed(inConnect.prepare(p, wire.Properties{number(v.ID, n)}))
			}).only(wire.V5))
		}
	}
	for _, n := range []uint32{0x1_0000, 4_294_968, math.MaxInt32, 0x8000_0000, math.MaxUint32} { // the second overflows as milliseconds
		list = append(list, newRow("message-expiry", fmt.Sprint(n), fmt.Sprintf("a Message Expiry Interval of %d", n), func(p *play) {
			m := p.message("a", 1)
			m.Properties = wire.Properties{number(wire.MessageExpiryInterval, n)}
			p.connect("client").echo(m)
		}).only(wire.V5))
	}
	return list
}

// smallPackets set a Maximum Packet Size against each kind of answer, with requests that invite a long one.
func smallPackets() (list []row) {
	long := userProperty("name", strings.Repeat("v", 140))
	for _, size := range []uint32{32, 40, 48, 64, 96, 127, 128} {
		add := func(group, words string, run func(p *play, limit option)) {
			list = append(list, newRow("size-limit."+group, fmt.Sprint(size), fmt.Sprintf("a Maximum Packet Size of %d and %s", size, words), func(p *play) {
				run(p, having(number(wire.MaximumPacketSize, size)))
			}).only(wire.V5))
		}
		add("connack", "a CONNECT with a User Property that asks for Response Information", func(p *play, limit option) {
			p.attempt("client", limit, having(long), having(number(wire.RequestResponseInformation, 1)))
		})
		add("answers", "requests with User Properties", func(p *play, limit option) {
			c, ps := p.attempt("client", limit), wire.Properties{long}
			c.request(wire.Subscribe{Properties: ps, Subscriptions: []wire.Subscription{p.filter("a", 1)}})
			c.request(wire.Unsubscribe{Properties: ps, Filters: []string{p.topic("none")}})
			c.publish(wire.Publish{Topic: p.topic("none"), QoS: 1, Payload: p.payload(), Properties: ps})
			c.publish(wire.Publish{Topic: p.topic("none"), QoS: 2, Payload: p.payload(), Properties: ps})
			c.request(wire.Ack{Type: wire.PUBREL, ID: 999, Properties: ps})
		})
		add("takeover", "a take-over", func(p *play, limit option) {
			c := p.attempt("client", limit)
			c.again()
			c.replaced()
		})
	}
	return list
}

// similarClients do at the same time what a server might take for one client's.
func similarClients() (list []row) {
	keepApart := func(p *play, clients ...*client) {
		for i, c := range clients {
			c.subscribe(p.filter(strconv.Itoa(i), 1))
		}
		for i := range clients {
			clients[0].publish(p.message(strconv.Itoa(i), 1))
		}
	}
	const longest = 23
	for _, pair := range []struct{ id, words, one, other string }{
		{"last", "their last character", "aa", "ab"}, {"last-but-one", "their last character but one", "aa", "ba"},
		{"case", "the case of a letter", "aa", "aA"}, {"length", "their length", "aa", "a"}, {"same-hash", "characters with the same hash code", "Aa", "BB"},
	} {
		list = append(list, newRow("client-ids", pair.id, "two Client Identifiers of up to 23 characters that differ in "+pair.words, func(p *play) {
			stem := p.stage.ConnectPacket().ClientID
			if len(stem) > longest-len(pair.one) {
				p.stop(unsupported, "the Client Identifiers of the run leave no room")
			}
			stem += strings.Repeat("z", longest-len(pair.one)-len(stem))
			keepApart(p, p.connect("one", identifiedAs(stem+pair.one)), p.connect("other", identifiedAs(stem+pair.other)))
		}).about(both("MQTT-3.1.3-2")))
	}
	for _, length := range []int{24, 37, 65, 129, 257} {
		n := strconv.Itoa(length)
		list = append(list, newRow("client-ids", "long-"+n, "two Client Identifiers that differ in the last of "+n+" characters", func(p *play) {
			stem := p.stage.ConnectPacket().ClientID
			stem += strings.Repeat("z", max(0, length-1-len(stem)))
			keepApart(p, p.attempt("one", identifiedAs(stem+"a")), p.attempt("other", identifiedAs(stem+"b")))
		}).about(both("MQTT-3.1.3-2")))
	}
	return append(list, newRow("client-ids", "empty", "three clients with an empty Client Identifier", func(p *play) {
		keepApart(p, p.attempt("one", identifiedAs("")), p.attempt("two", identifiedAs("")), p.attempt("three", identifiedAs("")))
	}).about(both("MQTT-3.1.3-6")), newRow("same-identifier", "", "three clients with the same Packet Identifier in flight at QoS 2", func(p *play) {
		p.connect("subscriber").subscribe(p.filter("a", 2))
		clients := []*client{p.connect("one"), p.connect("two"), p.connect("three")}
		for _, c := range clients {
			c.hold(wire.PUBREL).publish(p.message("a", 2))
		}
		for _, c := range slices.Backward(clients) {
			c.release()
		}
	}).with(probe.QoS2), newRow("same-alias", "", "two clients with the same Topic Alias", func(p *play) {
		p.connect("subscriber").subscribe(p.filter("a", 1), p.filter("b", 1))
		one, other := p.connect("one"), p.connect("other")
		one.publish(aliasedAs(p.message("a", 1), 1))
		other.publish(aliasedAs(p.message("b", 1), 1))
		one.publish(p.byAlias(1))
		other.publish(p.byAlias(1))
	}).only(wire.V5).with(probe.TopicAliases))
}

func identifiedAs(id string) option { return func(c *wire.Connect) { c.ClientID = id } }
