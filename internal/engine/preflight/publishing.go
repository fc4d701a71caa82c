package preflight

import (
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// roundTrip sends a message at a QoS from one client to another. The QoS is broken only
// if the broker evidently does not have it: what else is wrong with the flow is for the
// checks to find.
func (t *trial) roundTrip(qos byte) probe.Support {
	sub, pub, ok := t.pair()
	if !ok {
		return notAccepted
	}
	topic, start := t.topic(), time.Now()
	granted, answered := sub.subscribe(wire.Subscription{Filter: topic, QoS: qos})
	if answered {
		t.noteSuback(qos, granted, time.Since(start))
	}
	if granted >= 0x80 && qos > 0 {
		sub.subscribe(wire.Subscription{Filter: topic})
	}
	t.pause(t.target.Settle)

	p := wire.Publish{Topic: topic, QoS: qos, Payload: topic}
	sent := time.Now()
	ack, acknowledged := pub.publish(p, t.target.Timeout)
	_, came := sub.await(t.glance(), carrying(topic))
	if !came && !pub.closed() {
		_, came = t.deliver(pub, sub, p)
	}
	if !came && t.second && !pub.closed() {
		_, came = sub.await(t.target.Timeout, carrying(topic))
	}
	if !came && qos == 0 && !pub.closed() {
		if delay, late := t.comesLate(sub, topic, sent); late {
			return worksBut("a message arrives after %s", delay.Round(100*time.Millisecond))
		}
	}
	// A delivery with a wrong length is a delivery.
	if came = came || sub.conn.Partial() > 0; came {
		t.note(func() { t.delivers[t.version] = true })
	}

	switch closed := qos > 0 && !acknowledged && pub.closed() && !pub.overloaded(); {
	case closed && !t.servedAtQoS0():
		return unknown("the broker closes the connection of a client that publishes")
	case closed && qos == 2 && !t.is5(): // as for what is not authorized [v311/MQTT-3.3.5-2]
		return absent("the broker closes the connection of a client that publishes at QoS 2")
	case closed:
		return broken(t.key("v311/MQTT-3.3.4-1", "v5/MQTT-3.2.2-9"), "the broker closes the connection of a client that publishes at QoS %d", qos)
	case qos == 2 && ack.Type == wire.PUBACK:
		return broken(t.key("v311/MQTT-3.3.4-1", "v5/MQTT-3.3.4-1"), "a PUBLISH at QoS 2 is answered with PUBACK")
	case qos == 2 && !acknowledged && t.neverSends(pub, acknowledges): // at QoS 1 the checks still see what is delivered
		return broken(t.key("v311/MQTT-3.3.4-1", "v5/MQTT-3.3.4-1"), "a PUBLISH at QoS 2 is not acknowledged")
	case qos == 2 && t.neverReleases(sub):
		return broken(t.key("v311/MQTT-4.3.3-1", "v5/MQTT-4.3.3-4"), "PUBREC is not answered with PUBREL")
	case !came && granted >= 0x80:
		return unknown("SUBACK refuses the filter with 0x%02x", granted)
	case !came && refuses(ack):
		return unknown("%s refuses the message with 0x%02x", ack.Type, wire.Codes(ack.Packet)[0])
	case !came && pub.closed():
		return unknown("the broker closes the connection of a client that publishes")
	case !came:
		return unknown("a subscriber does not get what is published")
	case granted >= 0x80:
		return worksBut("SUBACK refuses this QoS with 0x%02x", granted)
	case answered && granted < qos:
		return worksBut("a subscription is granted QoS %d", granted)
	}
	return works()
}

// neverSends tells whether the broker answers a PINGREQ of a client, and still does not send an
// answer that it owes. A second trial waits as long as a check does in its second run.
func (t *trial) neverSends(c *client, answer func(wire.Received) bool) bool {
	if !c.ping(t.target.Timeout) {
		return false
	}
	if t.second {
		c.await(2*t.target.Timeout, answer)
	}
	_, answered := c.conn.Find(answer)
	return !answered && !c.closed()
}

// neverReleases tells whether a subscriber has got a message at QoS 2, and no PUBREL for it.
func (t *trial) neverReleases(sub *client) bool {
	_, owed := sub.conn.Find(func(r wire.Received) bool {
		p, _ := r.Packet.(wire.Publish)
		return p.QoS == 2 && p.ID != 0
	})
	if !owed {
		return false
	}
	_, released := sub.await(t.glance(), ofType(wire.PUBREL))
	return !released && t.neverSends(sub, ofType(wire.PUBREL))
}

// noteSuback takes in how a SUBSCRIBE was answered, and how soon.
func (t *trial) noteSuback(requested, granted byte, took time.Duration) {
	t.note(func() {
		if t.profile.RoundTrip == 0 || took < t.profile.RoundTrip {
			t.profile.RoundTrip = took
		}
		if !t.is5() {
			t.grants[requested] = granted
		}
	})
}

// servedAtQoS0 tells whether a new client gets a message at QoS 0 through to the first
// client of the trial.
func (t *trial) servedAtQoS0() bool {
	sub, pub, topic := t.clients[0], t.connect(), t.topic()
	if pub == nil {
		return false
	}
	t.subscribe(sub, wire.Subscription{Filter: topic})
	_, came := t.deliver(pub, sub, wire.Publish{Topic: topic})
	return came
}

// nodes is how many consecutive connections have to get a retained message.
const nodes = 4

// retain has new connections subscribe to a retained message.
func (t *trial) retain() probe.Support {
	pub := t.connect()
	if pub == nil {
		return notAccepted
	}
	// A server may discard what is retained at QoS 0 (3.3.1.3), so that alone proves nothing.
	topic, qos := t.retainedTopic(), t.reliableQoS()
	ack, _ := pub.publish(wire.Publish{Topic: topic, QoS: qos, Retain: true, Payload: topic}, t.target.Timeout)
	pub.ping(t.glance())
	if refusal, refused := t.refusedRetain(pub, ack); refused {
		return refusal
	}
	filters := []wire.Subscription{{Filter: topic, QoS: qos}}
	if t.second { // also at QoS 0, and the publisher stays
		other := t.retainedTopic()
		pub.publish(wire.Publish{Topic: other, Retain: true, Payload: topic}, 0)
		pub.ping(t.glance())
		filters = append(filters, wire.Subscription{Filter: other})
	} else {
		pub.leave()
	}

	clients := t.consecutive(nodes)
	if t.turnedAway = len(clients) < nodes; t.turnedAway && !t.alone || len(clients) == 0 {
		return notAccepted
	}
	subscribe := func(c *client) {
		c.send(wire.Subscribe{ID: c.nextID(), Subscriptions: filters})
	}
	results := make(chan probe.SupportState)
	for _, c := range clients {
		go func() {
			if _, came := t.repeat(func() { subscribe(c) }, c, carrying(topic)); came {
				results <- probe.Works
			} else if t.lacks(c, c, topic) {
				results <- probe.Broken
			} else {
				results <- probe.Unknown
			}
		}()
	}
	var states []probe.SupportState
	for range clients {
		states = append(states, <-results)
	}
	gotFirst := func(c *client) bool {
		_, got := c.conn.Find(func(r wire.Received) bool { return r.Topic == topic })
		return got
	}
	switch some := slices.Contains(states, probe.Works); {
	case some && t.second && !slices.ContainsFunc(clients, gotFirst):
		return unknown("only a message that is retained at QoS 0 is sent")
	case !slices.Contains(states, probe.Broken) && some:
		return works()
	case slices.Contains(states, probe.Unknown):
		return notDelivered
	case qos == 0:
		return unknown("a message that is retained at QoS 0 is discarded")
	case some:
		return broken(t.key("v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9"), "only some new connections get a retained message")
	}
	return broken(t.key("v311/MQTT-3.3.1-5", "v5/MQTT-3.3.1-5"), "a new subscription does not get a retained message")
}

// retainForwarded publishes with RETAIN 1 to a subscription that exists. It is broken only if the
// broker has stored the message, and so has accepted it.
func (t *trial) retainForwarded() probe.Support {
	sub, pub, ok := t.pair()
	if !ok {
		return notAccepted
	}
	topic, qos := t.retainedTopic(), t.reliableQoS()
	if code, answered := t.subscribe(sub, wire.Subscription{Filter: topic, QoS: qos}); !answered || code >= 0x80 {
		return unknown("a subscription is not granted")
	}
	if _, came := t.deliver(pub, sub, wire.Publish{Topic: topic, QoS: qos, Retain: true}); came {
		return works()
	}
	t.subscribe(pub, wire.Subscription{Filter: topic, QoS: qos})
	if _, stored := pub.await(t.glance(), carrying(topic)); !stored {
		return unknown("a message with RETAIN 1 is neither forwarded nor stored")
	}
	if !t.lacks(pub, sub, topic) {
		return notDelivered
	}
	return broken(t.key("v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"), "a message with RETAIN 1 is stored, and not forwarded to an existing subscription")
}

// refusedRetain tells whether the broker has turned a retained message down, and what
// that means.
func (t *trial) refusedRetain(pub *client, ack wire.Received) (probe.Support, bool) {
	const retainNotSupported = 0x9a
	code := wire.Codes(ack.Packet)
	switch {
	case refuses(ack) && code[0] != retainNotSupported:
		return absent("PUBACK refuses a retained message with 0x%02x", code[0]), true
	case !refuses(ack) && !pub.closed():
		return probe.Support{}, false
	case pub.overloaded():
		return unknown("the broker disconnects the client"), true
	}
	if other := t.connect(); other == nil || !t.control(other, other) {
		return notDelivered, true
	}
	if !t.is5() { // as for what is not authorized [v311/MQTT-3.3.5-2]
		return absent("the broker closes the connection of a client that publishes with RETAIN 1"), true
	}
	return broken("v5/3.2.2.3.5-retain-available-default", "the broker refuses a PUBLISH with RETAIN 1, and CONNACK does not say Retain Available = 0"), true
}

// topicAliases sets an alias and publishes under it.
func (t *trial) topicAliases() probe.Support {
	sub, pub, ok := t.pair()
	if !ok {
		return notAccepted
	}
	if pub.connack.Properties.Number(wire.TopicAliasMaximum, 0) == 0 {
		return absent("CONNACK allows no Topic Aliases")
	}
	topic, payload, alias := t.topic(), t.topic(), wire.Properties{{ID: wire.TopicAlias, Int: 1}}
	t.subscribe(sub, wire.Subscription{Filter: topic, QoS: t.qos()})
	_, came := t.repeat(func() {
		pub.publish(wire.Publish{Topic: topic, QoS: t.qos(), Properties: alias, Payload: "set"}, t.glance())
		pub.publish(wire.Publish{QoS: t.qos(), Properties: alias, Payload: payload}, t.glance())
	}, sub, carrying(payload))
	if came {
		return works()
	}
	if pub.overloaded() {
		return unknown("the broker disconnects the client")
	}
	pub.leave()
	if other := t.connect(); other == nil || !t.lacks(other, sub, payload) {
		return notDelivered
	}
	return broken("v5/3.3.2.3.4-alias-set-and-use", "a message that is published under a Topic Alias is not delivered")
}

// comesLate waits on for a message at QoS 0, if the broker has delivered others by now.
func (t *trial) comesLate(sub *client, topic string, sent time.Time) (delay time.Duration, came bool) {
	var others bool
	t.note(func() { others = t.delivers[t.version] })
	if !others || t.second {
		return 0, false
	}
	r, came := sub.await(3*t.target.Timeout, carrying(topic))
	if delay = r.At.Sub(sent); came {
		t.note(func() { t.profile.QoS0Delay = max(t.profile.QoS0Delay, delay) })
	}
	return delay, came
}
