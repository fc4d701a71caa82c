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
	return broken(statement, "a %s filter is granted and matches no message", kind)
}

// unanswered judges a SUBSCRIBE of MQTT 5.0 that got no SUBACK.
func (t *trial) unanswered(sub, pub *client, statement, what string) probe.Support {
	if !sub.closed() || sub.overloaded() || !t.control(pub, pub) {
		return unknown("a SUBSCRIBE with %s is not answered", what)
	}
	return broken(statement, "the broker closes the connection of a client that subscribes with %s, and CONNACK does not rule that out", what)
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
		return broken(available, "SUBACK refuses a Subscription Identifier with 0x%02x, and CONNACK does not rule it out", code)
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
		return broken("v5/MQTT-3.3.4-3", "a message is delivered without the Subscription Identifier of its subscription")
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
	if _, returned := sub.conn.Find(carrying(own)); returned {
		return broken("v5/MQTT-3.8.3-3", "a client gets its own message through a subscription with No Local")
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
		return broken("v5/MQTT-3.3.1-13", "a subscription with Retain As Published gets RETAIN 0 where 1 was published")
	}
	return works()
}

// retainHandling subscribes where the option has to hold a retained message back: with
// 1 to a filter that the client has, and with 2 to a new one.
func (t *trial) retainHandling(option byte, statement string) probe.Support {
	c := t.connect()
	if c == nil {
		return notAccepted
	}
	topic := t.retainedTopic()
	stored := func(r wire.Received) bool { return carrying(topic)(r) && r.Flags&(retain|dup) == retain }
	c.publish(wire.Publish{Topic: topic, QoS: t.reliableQoS(), Retain: true, Payload: topic}, t.glance())
	c.ping(t.glance())
	// One SUBSCRIBE only: with a second one its answer could not be told from that of the option.
	c.subscribe(wire.Subscription{Filter: topic, QoS: t.qos()})
	if _, came := c.await(t.target.Timeout, stored); !came {
		return unknown("a new subscription does not get a retained message")
	}
	if option == 2 {
		if c = t.connect(); c == nil {
			return notAccepted
		}
	}
	c.ping(t.glance())
	before := len(c.conn.All())
	c.subscribe(wire.Subscription{Filter: topic, QoS: t.qos(), RetainHandling: option})
	if !t.control(c, c) {
		return notDelivered
	}
	if !slices.ContainsFunc(c.conn.All()[before:], stored) {
		return works()
	}
	if option == 1 {
		return broken(statement, "a repeated SUBSCRIBE with Retain Handling 1 gets the retained message again")
	}
	return broken(statement, "a SUBSCRIBE with Retain Handling 2 gets the retained message")
}
