package preflight

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// wildcards subscribes with each of the two. One that works is enough.
func (t *trial) wildcards() probe.Support {
	statement := t.key("v311/MQTT-3.8.3-2", "v5/3.2.2.3.11-wildcard-available-value")
	plus := t.filter("wildcard", statement, endingIn("+"))
	if plus.State == probe.Works {
		return plus
	}
	t.end()
	hash := t.filter("wildcard", statement, endingIn("#"))
	if hash.State != probe.Works && hash.State != plus.State {
		return unknown("with + %s; with # %s", plus.Seen, hash.Seen)
	}
	return hash
}

// wildcard subscribes with one of the two. It is broken only if it is granted, and the other one works.
func (t *trial) wildcard(own, other, statement string) probe.Support {
	support := t.filter(own, probe.Prefix(t.version)+"/"+statement, endingIn(own))
	if support.State != probe.Broken {
		return support
	}
	granted := !t.clients[0].closed()
	if t.end(); !granted || t.filter(other, "", endingIn(other)).State != probe.Works {
		return unknown("%s", support.Seen)
	}
	return support
}

func endingIn(level string) func(topic string) string {
	return func(topic string) string { return topic + "/" + level }
}

func (t *trial) shared() probe.Support {
	return t.filter(share, "v5/3.2.2.3.13-shared-available-value", func(topic string) string { return "$share/g/" + topic + "/x" })
}

const share = "$share"

// filter subscribes with a kind of Topic Filter that matches the level x below a topic. A
// server may refuse any filter in SUBACK (3.9.3); one that it grants has to match.
func (t *trial) filter(kind, statement string, form func(topic string) string) probe.Support {
	sub, pub, ok := t.pair()
	if !ok {
		return notAccepted
	}
	topic := t.topic()
	code, answered := t.subscribe(sub, wire.Subscription{Filter: form(topic), QoS: t.qos()})
	switch {
	case code >= 0x80:
		return absent("SUBACK refuses a %s filter with 0x%02x", kind, code)
	case !answered && sub.closed() && kind == share && (t.target.TopicPrefix != "" || sub.unauthorized()):
		// Access rules may be applied to the whole filter.
		return absent("the broker closes the connection for a $share filter: its access rules may not cover $share/+/%s#", t.target.TopicRoot())
	case !answered && sub.closed() && !t.is5():
		return unknown("the broker closes the connection of a client that subscribes to a %s filter", kind)
	case !answered:
		return t.unanswered(sub, pub, statement, "a "+kind+" filter")
	}
	if _, came := t.deliver(pub, sub, wire.Publish{Topic: topic + "/x", QoS: t.qos()}); came {
		return works()
	}
	if !t.lacks(pub, sub, topic+"/x") {
		return notDelivered
	}
	return t.lost(sub, route{topic + "/x", t.sent(sub, wire.SUBSCRIBE, topic), t.sent(pub, wire.PUBLISH, topic)}, fault{
		statement: statement,
		expected:  "a " + kind + " filter that is granted gets the messages that it matches",
		observed:  "a " + kind + " filter is granted and matches no message",
	})
}

// unanswered judges a SUBSCRIBE of MQTT 5.0 that got no SUBACK.
func (t *trial) unanswered(sub, pub *client, statement, what string) probe.Support {
	if !sub.closed() || sub.overloaded() || !t.control(pub, pub) {
		return unknown("a SUBSCRIBE with %s is not answered", what)
	}
	return t.wrongClose(sub, fault{
		statement: statement,
		expected:  "a SUBSCRIBE with " + what + " is answered with SUBACK",
		observed: "the broker closes the connection of a client that subscribes with " + what +
			", and CONNACK does not rule that out",
		triggers: []request{t.sent(sub, wire.SUBSCRIBE, "")},
	})
}

func (t *trial) subscriptionIDs() probe.Support {
	const available, notSupported = "v5/3.2.2.3.12-subscription-id-available-value", 0xa1
	sub, pub, ok := t.pair()
	if !ok {
		return notAccepted
	}
	topic := t.topic()
	code, answered := t.subscribe(sub, wire.Subscription{Filter: topic, QoS: t.qos()}, wire.Property{ID: wire.SubscriptionIdentifier, Int: 7})
	switch {
	case code == notSupported:
		suback, _ := sub.conn.Find(ofType(wire.SUBACK))
		return t.wrongPacket(sub, suback, fault{
			statement: available,
			expected:  "Subscription Identifiers are supported unless CONNACK rules them out",
			observed:  "SUBACK refuses a Subscription Identifier with 0xa1, and CONNACK does not rule it out",
			triggers:  []request{t.sent(sub, wire.SUBSCRIBE, topic)},
		})
	case code >= 0x80:
		return unknown("SUBACK refuses the filter with 0x%02x", code)
	case !answered:
		return t.unanswered(sub, pub, available, "a Subscription Identifier")
	}
	r, _ := t.deliver(pub, sub, wire.Publish{Topic: topic, QoS: t.qos()})
	p, readable := r.Packet.(wire.Publish)
	if !readable {
		return notDelivered
	}
	if _, given := p.Properties.First(wire.SubscriptionIdentifier); !given {
		return t.wrongPacket(sub, r, fault{
			statement: "v5/MQTT-3.3.4-3",
			expected:  "the message arrives with Subscription Identifier 7",
			observed:  "a message is delivered without the Subscription Identifier of its subscription",
			triggers:  []request{t.sent(sub, wire.SUBSCRIBE, topic)},
		})
	}
	return works()
}

// noLocal has the subscriber publish, and then another client.
func (t *trial) noLocal() probe.Support {
	sub, pub, ok := t.pair()
	if !ok {
		return notAccepted
	}
	topic, own := t.topic(), t.topic()
	t.subscribe(sub, wire.Subscription{Filter: topic, QoS: t.qos(), NoLocal: true})
	for _, payload := range []string{"first", own} { // the option may take effect late
		sub.publish(wire.Publish{Topic: topic, QoS: t.qos(), Payload: payload}, t.glance())
	}
	sub.ping(t.glance())
	if _, came := t.deliver(pub, sub, wire.Publish{Topic: topic, QoS: t.qos()}); !came {
		return notDelivered
	}
	if r, returned := sub.conn.Find(carrying(own)); returned {
		return t.wrongPacket(sub, r, fault{
			statement: "v5/MQTT-3.8.3-3",
			expected:  "a subscription with No Local gets no message of its own client",
			observed:  "a client gets its own message through a subscription with No Local",
			triggers:  []request{t.sent(sub, wire.SUBSCRIBE, topic), t.sent(sub, wire.PUBLISH, own)},
		})
	}
	return works()
}

func (t *trial) retainAsPublished() probe.Support {
	sub, pub, ok := t.pair()
	if !ok {
		return notAccepted
	}
	topic := t.retainedTopic()
	t.subscribe(sub, wire.Subscription{Filter: topic, QoS: t.qos(), RetainAsPublished: true})
	r, came := t.deliver(pub, sub, wire.Publish{Topic: topic, QoS: t.qos(), Retain: true})
	switch {
	case !came:
		return unknown("a message with RETAIN 1 is not forwarded")
	case r.Flags&retain == 0:
		return t.wrongPacket(sub, r, fault{
			statement: "v5/MQTT-3.3.1-13",
			expected:  "the message is forwarded with RETAIN 1, as it was published",
			observed:  "a subscription with Retain As Published gets RETAIN 0 where 1 was published",
			triggers:  []request{t.sent(sub, wire.SUBSCRIBE, topic), t.sent(pub, wire.PUBLISH, topic)},
		})
	}
	return works()
}

// retainHandling subscribes where the option has to hold a retained message back: with
// 1 to a filter that the client has, and with 2 to a new one.
func (t *trial) retainHandling(option byte, statement string) probe.Support {
	c := t.connect("client")
	if c == nil {
		return notAccepted
	}
	topic := t.retainedTopic()
	stored := retainedCopy(topic)
	c.publish(wire.Publish{Topic: topic, QoS: t.reliableQoS(), Retain: true, Payload: topic}, t.glance())
	c.ping(t.glance())
	// One SUBSCRIBE only: with a second one its answer could not be told from that of the option.
	c.subscribe(wire.Subscription{Filter: topic, QoS: t.qos()})
	if _, came := c.await(t.target.Timeout, stored); !came {
		return unknown("a new subscription does not get a retained message")
	}
	// That copy may have been the forwarded one. A late look-up must not count against the option.
	if t.second {
		t.pause(t.target.Timeout)
	}
	if option == 2 {
		if c = t.connect("sub"); c == nil {
			return notAccepted
		}
	}
	c.ping(t.glance())
	before := len(c.conn.All())
	c.subscribe(wire.Subscription{Filter: topic, QoS: t.qos(), RetainHandling: option})
	if !t.control(c, c) {
		return notDelivered
	}
	later := c.conn.All()[before:]
	i := slices.IndexFunc(later, stored)
	if i < 0 {
		return works()
	}
	f := fault{
		statement: statement,
		expected:  "no retained message is sent for a SUBSCRIBE with Retain Handling 2",
		observed:  "a SUBSCRIBE with Retain Handling 2 gets the retained message",
		triggers:  t.requests(c, wire.SUBSCRIBE, topic),
	}
	if option == 1 {
		f.expected = "with Retain Handling 1, no retained message is sent for a subscription that exists"
		f.observed = "a repeated SUBSCRIBE with Retain Handling 1 gets the retained message again"
	}
	return t.wrongPacket(c, later[i], f)
}
