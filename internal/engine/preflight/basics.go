package preflight

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// ownMessages has a client publish to its own subscription.
func (t *trial) ownMessages() probe.Support {
	c := t.connect("client")
	if c == nil {
		return notAccepted
	}
	topic := t.topic()
	t.subscribe(c, wire.Subscription{Filter: topic, QoS: t.qos()})
	if _, came := t.deliver(c, c, wire.Publish{Topic: topic, QoS: t.qos()}); came {
		return works()
	}
	if other := t.connect("other"); other == nil || !t.lacks(other, c, topic) {
		return notDelivered
	}
	return t.lost(c, t.routeOf(c, c, topic), fault{
		statement: t.key("v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"),
		expected:  "a message reaches the subscription of the client that published it",
		observed:  "a client gets only the messages of other clients",
	})
}

// oneCopy counts the copies of a message that is published once. QoS 1 permits several.
func (t *trial) oneCopy() probe.Support {
	sub, pub, ok := t.pair()
	if !ok {
		return notAccepted
	}
	topic, qos := t.topic(), t.reliableQoS()
	t.subscribe(sub, wire.Subscription{Filter: topic, QoS: qos})
	t.note(func() {
		if t.profile.Features[probe.QoS1.Key(t.version)].State == probe.Works {
			qos = 1 // checks publish at QoS 1 even if only QoS 0 is granted
		}
	})
	pub.publish(wire.Publish{Topic: topic, QoS: qos, Payload: "counted"}, t.target.Timeout)
	if _, came := t.deliver(pub, sub, wire.Publish{Topic: topic, QoS: qos, Payload: "sentinel"}); !came {
		return notDelivered
	}
	notCounted := func(r wire.Received) bool { return !carrying("counted")(r) || r.Flags&dup != 0 }
	if copies := len(slices.DeleteFunc(sub.conn.All(), notCounted)); copies > 1 {
		return absent("a message at QoS %d arrives %d times", qos, copies)
	}
	return works()
}

// Flags in the fixed header of PUBLISH.
const (
	retain = 0b0001
	dup    = 0b1000
)

// severalSubscriptions has a client subscribe to two topics, in a SUBSCRIBE each.
func (t *trial) severalSubscriptions() probe.Support {
	sub, pub, ok := t.pair()
	if !ok {
		return notAccepted
	}
	topics := []string{t.topic(), t.topic()}
	for _, topic := range topics {
		if code, answered := t.subscribe(sub, wire.Subscription{Filter: topic, QoS: t.qos()}); !answered || code >= 0x80 {
			return notGranted
		}
	}
	var served, starved string
	for _, topic := range topics {
		if _, came := t.deliver(pub, sub, wire.Publish{Topic: topic, QoS: t.qos()}); came {
			served = topic
		} else {
			starved = topic
		}
	}
	if starved == "" {
		return works()
	}
	if served == "" {
		return notDelivered
	}
	if _, late := sub.await(t.grace(), carrying(starved)); late {
		return works()
	}
	// The control message cannot have a subscription of its own here.
	if _, came := t.deliver(pub, sub, wire.Publish{Topic: served, QoS: t.qos(), Payload: t.topic()}); !came {
		return notDelivered
	}
	return t.lost(sub, t.routeOf(pub, sub, starved), fault{
		statement: t.key("v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"),
		expected:  "each subscription of a client gets its messages",
		observed:  "of two subscriptions of a client, only one gets messages",
	})
}

// selectiveUnsubscribe has a client end one of two subscriptions.
func (t *trial) selectiveUnsubscribe() probe.Support {
	sub, pub, ok := t.pair()
	if !ok {
		return notAccepted
	}
	ended, kept, payload := t.topic(), t.topic(), t.topic()
	t.subscribe(sub, wire.Subscription{Filter: ended, QoS: t.qos()})
	t.subscribe(sub, wire.Subscription{Filter: kept, QoS: t.qos()})
	if _, came := t.deliver(pub, sub, wire.Publish{Topic: kept, QoS: t.qos()}); !came {
		return notDelivered
	}
	sub.send(wire.Unsubscribe{ID: sub.nextID(), Filters: []string{ended}})
	if _, answered := sub.await(t.target.Timeout, ofType(wire.UNSUBACK)); !answered {
		return unknown("an UNSUBSCRIBE is not answered")
	}
	if _, came := t.deliver(pub, sub, wire.Publish{Topic: kept, QoS: t.qos(), Payload: payload}); came {
		return works()
	}
	if !t.lacks(pub, sub, payload) {
		return notDelivered
	}
	return t.lost(sub, route{kept, t.sent(sub, wire.SUBSCRIBE, kept), t.sent(pub, wire.PUBLISH, payload)}, fault{
		statement: t.key("v311/MQTT-3.10.4-1", "v5/MQTT-3.10.4-1"),
		expected:  "a subscription that UNSUBSCRIBE does not name still gets messages",
		observed:  "an UNSUBSCRIBE also ends the client's subscription to another topic",
		triggers:  []request{t.sent(sub, wire.UNSUBSCRIBE, ended)},
	})
}

// joinedPackets sends two requests in one write, and in a second trial in the other order.
func (t *trial) joinedPackets() probe.Support {
	c := t.connect("client")
	if c == nil {
		return notAccepted
	}
	requests := []wire.Packet{wire.Pingreq{}, wire.Subscribe{ID: c.nextID(), Subscriptions: []wire.Subscription{{Filter: t.topic()}}}}
	answers := []wire.Type{wire.PINGRESP, wire.SUBACK}
	if t.second {
		slices.Reverse(requests)
		slices.Reverse(answers)
	}
	c.send(requests...)
	if _, came := c.await(t.target.Timeout, ofType(answers[0])); !came {
		return unknown("a request is not answered")
	}
	if _, came := c.await(t.target.Timeout+t.grace(), ofType(answers[1])); came {
		return works()
	}
	return t.missing(c, answers[1], "", fault{
		statement: t.key("v311/MQTT-7.1.1-1", "v5/2.1.4-split-and-joined-packets"),
		expected:  "a PINGREQ and a SUBSCRIBE that are sent in one write are both answered",
		observed:  "of two packets in one write, only the first is answered",
		triggers:  []request{t.sent(c, wire.PINGREQ, ""), t.sent(c, wire.SUBSCRIBE, "")},
	})
}
