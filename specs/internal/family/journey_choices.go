package family

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The factors of a journey but its origin. The factor "many" keeps dozens of messages from
// origins that take a connection or an open exchange for each, and from a payload that no will can have.

func qualities() []choice[journey] {
	qos := func(id, words string, published, granted byte) choice[journey] {
		c := choose("published", id, words, func(j *journey) { j.published, j.granted = published, granted })
		if c.masks = min(published, granted) == 0; max(published, granted) == 2 {
			return c.with(probe.QoS2)
		}
		return c
	}
	return []choice[journey]{
		qos("qos2", "it is published and subscribed at QoS 2", 2, 2),
		qos("qos0", "it is published at QoS 0", 0, 1),
		qos("qos1-to-0", "it is subscribed at QoS 0", 1, 0),
		qos("qos1-to-2", "it is published at QoS 1 and subscribed at QoS 2", 1, 2),
		qos("qos2-to-1", "it is published at QoS 2 and subscribed at QoS 1", 2, 1),
		qos("qos2-to-0", "it is published at QoS 2 and subscribed at QoS 0", 2, 0),
	}
}

func counted(factors string, n int) choice[journey] {
	return choose("count "+factors, "count-"+strconv.Itoa(n), "there are "+strconv.Itoa(n)+" messages", func(j *journey) { j.count = n })
}

func streams() []choice[journey] {
	return []choice[journey]{
		choose("retain", "retain", "it has RETAIN 1", func(j *journey) { j.retain = true }).with(probe.Retain),
		choose("retain payload count limit", "empty-retained", "it has RETAIN 1 and an empty payload", func(j *journey) {
			j.retain, j.body = true, func(string) string { return "" }
		}).with(probe.Retain),
		counted("", 2), counted("", 3), counted("many payload-size", 7), counted("many payload-size", 24),
		choose("count", "three-topics", "there are 3 messages on 3 topics", func(j *journey) { j.count, j.spread = 3, true }),
		choose("count published many", "mixed-qos", "there are 6 messages at all QoS levels", func(j *journey) {
			j.count, j.mixedQoS, j.granted = 6, true, 2
		}).with(probe.QoS2),
		choose("count published", "two-qos2", "there are 2 messages at QoS 2", func(j *journey) { j.count, j.published, j.granted = 2, 2, 2 }).with(probe.QoS2),
		choose("count published many", "seven-qos2", "there are 7 messages at QoS 2", func(j *journey) { j.count, j.published, j.granted = 7, 2, 2 }).with(probe.QoS2),
	}
}

func stores() []choice[journey] {
	before := func(id, words string, send func(*travel, wire.Publish)) choice[journey] {
		return choose("previous", id, words, func(j *journey) {
			j.previous = func(t *travel) {
				send(t, retained(t.next(0)))
				t.barrier()
			}
		})
	}
	return []choice[journey]{
		counted("", 2), counted("", 3), counted("many", mostTopics),
		before("replacing", "it replaces another one", func(t *travel, m wire.Publish) { t.publisher().publish(m) }),
		before("replacing-richer", "it replaces one with properties and a longer payload", func(t *travel, m wire.Publish) {
			m.Payload, m.Properties = m.Payload+"-longer", wire.Properties{userProperty("old", "old"), text(wire.ContentType, "old"), number(wire.MessageExpiryInterval, 500)}
			t.publisher().publish(m)
		}),
		before("after-deletion", "the one before was deleted", func(t *travel, m wire.Publish) {
			t.publisher().publish(m, wire.Publish{Topic: m.Topic, QoS: m.QoS, Retain: true})
		}),
	}
}

func contents() []choice[journey] {
	topic := func(id, words, levels string) choice[journey] {
		return choose("topic", id, words, func(j *journey) { j.levels = levels })
	}
	payload := func(factors, id, words, tail string) choice[journey] {
		return choose("payload "+factors, id, words, func(j *journey) { j.body = func(unique string) string { return unique + tail } })
	}
	properties := func(factors, id, words string, list ...wire.Property) choice[journey] {
		return choose(factors, id, words, func(j *journey) { j.properties = slices.Concat(j.properties, list) }).v5()
	}
	return []choice[journey]{
		topic("empty-level", "its topic has an empty level", "a//b*"),
		topic("trailing-slash", "its topic ends with a slash", "a/b*/"),
		topic("unicode-topic", "its topic has characters of 2, 3 and 4 bytes", "ä/世😀*"),
		topic("long-topic", "its topic is longer than 127 bytes", "a/"+strings.Repeat("b", 130)+"*"),
		choose("payload count retain limit", "empty-payload", "its payload is empty", func(j *journey) { j.body = func(string) string { return "" } }),
		payload("utf8", "binary-payload", "its payload has zero bytes and is not UTF-8", "\x00\xff\xc0\x80\r\n\x00"),
		payload("payload-size", "large-payload", "its payload has 20,000 bytes", strings.Repeat("0123456789", 2000)),
		payload("payload-size many", "huge-payload", "its payload has 70,000 bytes", strings.Repeat("0123456789", 7000)),
		properties("user", "user-properties", "it has User Properties with repeated and empty names",
			userProperty("z", "1"), userProperty("a", "2"), userProperty("z", "3"), userProperty("", ""), userProperty("z", "1")),
		properties("user", "long-properties", "its properties are longer than 127 bytes", userProperty("name", strings.Repeat("v", 200))),
		properties("typed utf8", "typed", "it has a Content Type and Payload Format Indicator 1", number(wire.PayloadFormatIndicator, 1), text(wire.ContentType, "text/plain")),
		properties("request", "request", "it has a Response Topic and Correlation Data",
			text(wire.ResponseTopic, "mqttcheck/response"), wire.Property{ID: wire.CorrelationData, Bin: []byte{0, 0xff, 0}}),
		properties("typed request", "empty-properties", "its Content Type and Correlation Data are empty", text(wire.ContentType, ""), wire.Property{ID: wire.CorrelationData}),
		properties("expiry", "expiry", "it expires after 10 minutes", number(wire.MessageExpiryInterval, 600)),
		properties("expiry", "longest-expiry", "it has the longest Message Expiry Interval", number(wire.MessageExpiryInterval, 0xffffffff)),
	}
}

func subscriptions() []choice[journey] {
	wildcard := func(id, words string, filters func(topic string) []string) choice[journey] {
		return choose("filter", id, words, func(j *journey) { j.filters = filters }).with(probe.Wildcards)
	}
	option := func(factors, id, words string, needs probe.Feature, set func(*wire.Subscription)) choice[journey] {
		return choose(factors, id, words, func(j *journey) { j.options = append(j.options, set) }).v5().with(needs)
	}
	identified := func(id string, n uint32) choice[journey] {
		return choose("identified", id, "the Subscription Identifier is "+strconv.Itoa(int(n)), func(j *journey) { j.identified = n }).v5().with(probe.SubscriptionIDs)
	}
	history := func(id, words string, subscribe func(*travel, *client, wire.Subscribe)) choice[journey] {
		return choose("history", id, words, func(j *journey) { j.subscribe = subscribe })
	}
	parent := func(topic string) string { dir, _ := path.Split(topic); return dir }
	return []choice[journey]{
		wildcard("plus", "the filter ends with +", func(topic string) []string { return []string{parent(topic) + "+"} }),
		wildcard("hash", "the filter ends with #", func(topic string) []string { return []string{parent(topic) + "#"} }),
		wildcard("hash-for-parent", "the filter is the topic followed by /#", func(topic string) []string { return []string{topic + "/#"} }),
		wildcard("overlapping", "a wildcard subscription at QoS 0 matches too", func(topic string) []string { return []string{parent(topic) + "#", topic} }),
		option("no-local", "no-local", "the subscription has No Local", probe.NoLocal, func(s *wire.Subscription) { s.NoLocal = true }),
		option("as-published", "as-published", "the subscription has Retain As Published", probe.RetainAsPublished, func(s *wire.Subscription) { s.RetainAsPublished = true }),
		option("handling", "handling-1", "the subscription has Retain Handling 1", probe.RetainHandling1, func(s *wire.Subscription) { s.RetainHandling = 1 }),
		option("handling", "handling-2", "the subscription has Retain Handling 2", probe.RetainHandling2, func(s *wire.Subscription) { s.RetainHandling = 2 }),
		identified("identifier", 7), identified("largest-identifier", 268_435_455),
		history("among-others", "SUBSCRIBE has other filters before and after it", func(t *travel, c *client, s wire.Subscribe) {
			s.Subscriptions = slices.Concat([]wire.Subscription{t.filter("x", 0)}, s.Subscriptions, []wire.Subscription{t.filter("y", 0)})
			c.subscribeWith(s)
		}),
		history("among-opposites", "SUBSCRIBE has filters with other options before and after it", func(t *travel, c *client, s wire.Subscribe) {
			x, y := s.Subscriptions[0], s.Subscriptions[0]
			x.Filter, y.Filter = t.topic("x"), t.topic("y")
			others := t.opposite(wire.Subscribe{Subscriptions: []wire.Subscription{x, y}}).Subscriptions
			if t.target.Has(t.v, probe.RetainHandling2) && x.RetainHandling != 2 {
				others[0].RetainHandling, others[1].RetainHandling = 2, 2
			}
			s.Subscriptions = slices.Concat(others[:1], s.Subscriptions, others[1:])
			c.subscribeWith(s)
		}).v5(),
		history("beside-identified", "a wildcard subscription at QoS 1 with another Subscription Identifier matches too", func(t *travel, c *client, s wire.Subscribe) {
			c.subscribeWith(wire.Subscribe{Properties: wire.Properties{number(wire.SubscriptionIdentifier, 99)}, Subscriptions: []wire.Subscription{t.filter("#", 1)}})
			c.subscribeWith(s)
		}).v5().with(probe.SubscriptionIDs, probe.Wildcards),
		history("subscribed-twice", "the same SUBSCRIBE is sent twice", func(t *travel, c *client, s wire.Subscribe) {
			c.subscribeWith(s)
			t.settle()
			c.subscribeWith(s)
		}),
		history("replaced", "the subscription replaces one with other options", func(t *travel, c *client, s wire.Subscribe) {
			c.subscribeWith(t.opposite(s))
			t.settle()
			c.subscribeWith(s)
		}),
		history("subscribed-anew", "the subscription follows an UNSUBSCRIBE of its filter", func(t *travel, c *client, s wire.Subscribe) {
			c.subscribeWith(t.opposite(s))
			t.settle()
			c.unsubscribe(filtersOf(s.Subscriptions)...)
			c.subscribeWith(s)
		}),
		history("relatives-unsubscribed", "subscriptions above and below its filter have ended", func(t *travel, c *client, s wire.Subscribe) {
			relatives := []wire.Subscription{t.filter(strings.SplitN(t.levels, "/", 2)[0], 1), {Filter: t.messages[0].Topic + "/c", QoS: 1}}
			c.subscribe(relatives...)
			c.subscribeWith(s)
			c.unsubscribe(filtersOf(relatives)...)
		}),
	}
}

// opposite returns a SUBSCRIBE of the same filters with every option that the broker has changed.
func (t *travel) opposite(s wire.Subscribe) (other wire.Subscribe) {
	has := func(f probe.Feature) bool { return t.is5() && t.target.Has(t.v, f) }
	if has(probe.SubscriptionIDs) {
		other.Properties = wire.Properties{number(wire.SubscriptionIdentifier, 99)}
	}
	for _, sub := range s.Subscriptions {
		other.Subscriptions = append(other.Subscriptions, wire.Subscription{
			Filter: sub.Filter, QoS: 1 - min(1, sub.QoS),
			NoLocal: !sub.NoLocal && t.group == "" && has(probe.NoLocal), RetainAsPublished: !sub.RetainAsPublished && has(probe.RetainAsPublished),
		})
	}
	return other
}

func filtersOf(list []wire.Subscription) []string {
	filters := make([]string, len(list))
	for i, s := range list {
		filters[i] = s.Filter
	}
	return filters
}

func audiences() []choice[journey] {
	beside := func(id, words string, others func(*travel)) choice[journey] {
		return choose("audience", id, words, func(j *journey) { j.others = others })
	}
	grouped := func(id, words string, others func(*travel)) choice[journey] {
		return choose("audience no-local", id, words, func(j *journey) { j.group, j.others = "g", others }).v5().with(probe.Shared)
	}
	join := func(t *travel, v wire.Version, group string, options ...option) *client {
		c := t.connectIn(v, "other", options...)
		c.subscribe(t.wanted(group)...)
		return c
	}
	plainly := func(t *travel, qos byte) []wire.Subscription {
		list := t.wanted("")
		for i, s := range list {
			list[i] = wire.Subscription{Filter: s.Filter, QoS: qos}
		}
		return list
	}
	return []choice[journey]{
		beside("twin", "another client has the same subscription", func(t *travel) { join(t, t.v, "") }),
		beside("unlike", "another client has subscribed with other options", func(t *travel) {
			t.connect("other").subscribeWith(t.opposite(wire.Subscribe{Subscriptions: t.wanted("")}))
		}),
		beside("both-versions", "another subscriber uses the other protocol version", func(t *travel) {
			t.connectIn(t.otherVersion(), "other").subscribe(plainly(t, t.granted)...)
		}),
		beside("stalled-twin", "another subscriber does not acknowledge", func(t *travel) { join(t, t.v, "").hold(firstAcks...) }),
		beside("offline-twin", "another subscriber is offline", func(t *travel) { join(t, t.v, "", persistent).disconnect() }).with(probe.Sessions),
		beside("twin-unsubscribed", "another client has unsubscribed from the same filter", func(t *travel) {
			join(t, t.v, "").unsubscribe(filtersOf(t.wanted(""))...)
		}),
		grouped("shared", "the subscription is shared", nil),
		grouped("shared-by-two", "the subscription is shared with another client", func(t *travel) { join(t, t.v, "g") }),
		grouped("two-groups", "the subscription is shared, and another group has the same filter", func(t *travel) { join(t, t.v, "h") }),
		grouped("member-left", "the subscription is shared with a Session that has ended", func(t *travel) { join(t, t.v, "g").disconnect() }),
		grouped("shared-and-not", "the subscriber has the filter both shared and not", func(t *travel) { t.subscriber.subscribe(t.wanted("")...) }),
	}
}

func receivers() []choice[journey] {
	connecting := func(factor, id, words string, property wire.PropertyID, n uint32) choice[journey] {
		return choose(factor, id, words, func(j *journey) { j.connecting = append(j.connecting, having(number(property, n))) }).v5()
	}
	limited := func(id, words string, excess int) choice[journey] {
		return choose("limit", id, words, func(j *journey) { j.limited, j.excess = true, excess }).v5()
	}
	acknowledging := func(id, words string, code byte, properties ...wire.Property) choice[journey] {
		return choose("acknowledgement", id, words, func(j *journey) {
			j.amend = func(ack *wire.Ack) {
				if ack.Properties = properties; ack.Type != wire.PUBCOMP {
					ack.Code = code
				}
			}
		}).v5()
	}
	return []choice[journey]{
		connecting("window", "window-1", "the subscriber's Receive Maximum is 1", wire.ReceiveMaximum, 1),
		connecting("window", "window-2", "the subscriber's Receive Maximum is 2", wire.ReceiveMaximum, 2),
		connecting("aliases", "aliases-1", "the subscriber's Topic Alias Maximum is 1", wire.TopicAliasMaximum, 1),
		connecting("problems", "no-problem-information", "the subscriber's Request Problem Information is 0", wire.RequestProblemInformation, 0),
		limited("fits-exactly", "it is as large as the subscriber's Maximum Packet Size", 0),
		limited("one-byte-too-large", "it exceeds the subscriber's Maximum Packet Size by a byte", 1).masking(),
		limited("too-large", "it exceeds the subscriber's Maximum Packet Size", 50).masking(),
		choose("pace", "slow", "the subscriber acknowledges only when no more arrives", func(j *journey) { j.slow = true }),
		acknowledging("refused", "the subscriber refuses it with Reason Code 0x80", 0x80),
		acknowledging("long-acknowledgements", "the subscriber's acknowledgements have properties", 0, text(wire.ReasonString, "fine"), userProperty("", "x")),
	}
}

func ownMessages() []choice[journey] {
	return []choice[journey]{choose("origin version", "own", "the subscriber publishes it itself", func(j *journey) {
		j.origin = func(t *travel) { t.publish(t.subscriber, t.messages) }
	}), choose("origin version", "own-alias", "the subscriber publishes it itself with a Topic Alias", func(j *journey) {
		j.origin = func(t *travel) {
			publisher := t.sender
			t.sender = t.subscriber
			aliased(false)(t)
			t.sender = publisher
		}
	}).v5().with(probe.TopicAliases)}
}

func liveSessions() []choice[journey] {
	return []choice[journey]{
		choose("session", "persistent", "the subscriber's Session is persistent", func(j *journey) { j.persistent = true }).with(probe.Sessions),
		choose("session", "resumed", "the subscriber has resumed its Session", func(j *journey) { j.persistent, j.resumed = true, true }).with(probe.Sessions),
	}
}

// returns are the ways in which a subscriber leaves and comes back.
func returns() []choice[journey] {
	back := func(factors, id, words string, back func(*travel)) choice[journey] {
		return choose("return "+factors, id, words, func(j *journey) { j.back = back })
	}
	return []choice[journey]{
		choose("leave", "dropped", "the subscriber closes its connection without DISCONNECT", func(j *journey) { j.leave = (*client).drop }),
		choose("leave", "reset", "the subscriber resets its connection", func(j *journey) { j.leave = (*client).reset }),
		choose("away", "unsubscribed", "the subscriber unsubscribes before it leaves", func(j *journey) {
			j.away = func(t *travel) { t.subscriber.unsubscribe(filtersOf(t.wanted(t.group))...) }
		}).masking(),
		back("", "resumed-twice", "the subscriber leaves again without acknowledging", func(t *travel) {
			t.resume(nil, firstAcks...)
			t.settle()
			t.subscriber.drop()
			t.resume(nil, t.pace()...)
		}),
		back("", "traffic", "another message is published while the backlog is unacknowledged", func(t *travel) {
			t.resume(nil, firstAcks...)
			t.settle()
			t.publisher().publish(t.next(0))
		}),
		back("", "queued-behind", "another message is published before the subscriber is back", func(t *travel) {
			t.publisher().publish(t.next(0))
			t.barrier()
			t.resume(nil, t.pace()...)
		}),
		back("", "resubscribed", "the subscriber repeats its SUBSCRIBE while the backlog is unacknowledged", func(t *travel) {
			t.resume(nil, firstAcks...)
			t.subscriber.subscribeWith(t.request())
		}),
		back("", "clean-start", "the subscriber discards its Session", func(t *travel) { t.resume([]option{cleanStart}) }).masking(),
		back("", "smaller-window", "the subscriber returns with Receive Maximum 1 and another message is published", func(t *travel) {
			t.resume([]option{having(number(wire.ReceiveMaximum, 1))}, firstAcks...)
			t.publisher().publish(t.next(0))
		}).v5(),
		back("", "without-limits", "the subscriber returns without the properties of its first CONNECT", func(t *travel) {
			t.connecting = nil
			t.resume(nil, t.pace()...)
		}).v5(),
		back("limit", "smaller-packets", "the subscriber returns with a Maximum Packet Size of 200", func(t *travel) {
			t.resume([]option{having(number(wire.MaximumPacketSize, 200))}, t.pace()...)
		}).v5(),
	}
}

// interruptions are the points at which a delivery can be cut off, other than before its first acknowledgement.
func interruptions() []choice[journey] {
	return []choice[journey]{
		choose("leave", "taken-over", "the subscriber's connection is taken over", func(j *journey) { j.leave = nil }),
		choose("step", "after-pubrec", "the subscriber withholds only PUBCOMP, or PUBACK at QoS 1", func(j *journey) { j.holds = []wire.Type{wire.PUBACK, wire.PUBCOMP} }),
		choose("away", "first-acknowledged", "the subscriber acknowledges the first message before it leaves", func(j *journey) {
			j.away = func(t *travel) {
				t.subscriber.releaseOne()
				t.settle()
			}
		}),
	}
}

// sequels read out the state that a journey has left.
func sequels() []choice[journey] {
	then := func(id, words string, sequel func(*travel)) choice[journey] {
		return choose("sequel", id, words, func(j *journey) { j.sequel = sequel })
	}
	return []choice[journey]{
		then("then-another", "then another message is published", func(t *travel) { t.publisher().publish(t.next(0)) }),
		then("then-newcomer", "then a new client subscribes", func(t *travel) { t.connect("newcomer").subscribe(t.wanted("")...) }),
		then("then-subscribe", "then the subscriber repeats its SUBSCRIBE", func(t *travel) { t.subscriber.subscribeWith(t.request()) }),
		then("then-unsubscribe", "then the subscriber unsubscribes and another message is published", func(t *travel) {
			t.subscriber.unsubscribe(filtersOf(t.wanted(t.group))...)
			t.publisher().publish(t.next(0))
		}),
		then("then-unsubscribe-several", "then one UNSUBSCRIBE names it among unknown filters and another message is published", func(t *travel) {
			t.subscriber.unsubscribe(slices.Concat([]string{t.topic("unknown")}, filtersOf(t.wanted(t.group)), []string{t.topic("unknown/too")})...)
			t.publisher().publish(t.next(0))
		}),
		then("then-reconnect", "then the subscriber reconnects and another message is published", func(t *travel) {
			t.subscriber.disconnect()
			t.resume(nil)
			t.publisher().publish(t.next(0))
		}),
	}
}
