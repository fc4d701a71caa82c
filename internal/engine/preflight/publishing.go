package preflight

import (
	"fmt"
	"slices"
	"sync"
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
		if _, came = sub.await(t.target.Timeout, carrying(topic)); came && qos == 0 {
			t.note(func() { t.profile.QoS0Delay = max(t.profile.QoS0Delay, time.Since(sent)) })
		}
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

	if qos > 0 && !acknowledged && pub.closed() && !pub.overloaded() {
		return t.closedAtQoS(pub, qos)
	}
	if qos == 2 { // at QoS 1 the checks still see what is delivered
		if support := t.flowAtQoS2(pub, sub, ack); support.State != probe.Works {
			return support
		}
	}
	switch {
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

// closedAtQoS judges that the broker has closed the connection for a PUBLISH at QoS 1 or 2.
func (t *trial) closedAtQoS(pub *client, qos byte) probe.Support {
	if !t.servedAtQoS0() {
		return unknown("the broker closes the connection of a client that publishes")
	}
	seen := fmt.Sprintf("the broker closes the connection of a client that publishes at QoS %d", qos)
	if !t.is5() { // as for a message that is not authorized [v311/MQTT-3.3.5-2]
		return absent("%s", seen)
	}
	return t.wrongClose(pub, fault{
		statement: "v5/MQTT-3.2.2-9",
		expected:  fmt.Sprintf("a PUBLISH at QoS %d is accepted, since CONNACK has no lower Maximum QoS", qos),
		observed:  seen,
		triggers:  []request{t.sent(pub, wire.PUBLISH, "")},
	})
}

// flowAtQoS2 judges the answers to a PUBLISH at QoS 2 and to the PUBREC of its subscriber.
func (t *trial) flowAtQoS2(pub, sub *client, ack wire.Received) probe.Support {
	noPubrec := fault{
		statement: t.key("v311/MQTT-3.3.4-1", "v5/MQTT-3.3.4-1"),
		expected:  "a PUBLISH at QoS 2 is answered with PUBREC",
		triggers:  []request{t.sent(pub, wire.PUBLISH, "")},
	}
	switch {
	case ack.Type == wire.PUBACK:
		noPubrec.observed = "a PUBLISH at QoS 2 is answered with PUBACK"
		return t.wrongPacket(pub, ack, noPubrec)
	case ack.Type != wire.PUBREC && t.neverSends(pub, acknowledges):
		noPubrec.observed = "a PUBLISH at QoS 2 is not acknowledged"
		return t.missing(pub, wire.PUBREC, "", noPubrec)
	case t.neverReleases(sub):
		return t.missing(sub, wire.PUBREL, "", fault{
			statement: t.key("v311/MQTT-4.3.3-1", "v5/MQTT-4.3.3-4"),
			expected:  "the PUBREC of a subscriber is answered with PUBREL",
			observed:  "PUBREC is not answered with PUBREL",
			triggers:  []request{t.sent(sub, wire.PUBREC, "")},
		})
	}
	return works()
}

// neverSends tells whether the broker answers a PINGREQ of a client, and still does not send an
// answer that it owes.
func (t *trial) neverSends(c *client, answer func(wire.Received) bool) bool {
	if !c.ping(t.target.Timeout) {
		return false
	}
	c.await(t.grace(), answer)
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
	sub, pub, topic := t.clients[0], t.connect("pub"), t.topic()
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
	pub := t.connect("pub")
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
	states := make([]probe.SupportState, len(clients))
	var wg sync.WaitGroup
	for i, c := range clients {
		wg.Go(func() { states[i] = t.lookUp(c, filters, topic) })
	}
	wg.Wait()
	gotFirst := func(c *client) bool {
		_, got := c.conn.Find(func(r wire.Received) bool { return r.Topic == topic })
		return got
	}
	some := slices.Contains(states, probe.Works)
	switch {
	case some && t.second && !slices.ContainsFunc(clients, gotFirst):
		return unknown("only a message that is retained at QoS 0 is sent")
	case !slices.Contains(states, probe.Broken) && some:
		return works()
	case slices.Contains(states, probe.Unknown):
		return notDelivered
	case qos == 0:
		return unknown("a message that is retained at QoS 0 is discarded")
	}
	f := fault{
		statement: t.key("v311/MQTT-3.3.1-5", "v5/MQTT-3.3.1-5"),
		expected:  "a message with RETAIN 1 is stored, and sent to each new subscription",
		observed:  "a new subscription does not get a retained message",
	}
	if some {
		f.statement = t.key("v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9")
		f.observed = "only some new connections get a retained message"
	}
	sub := clients[slices.Index(states, probe.Broken)]
	return t.lost(sub, t.routeOf(pub, sub, topic), f)
}

// lookUp subscribes until the retained message with a payload arrives.
func (t *trial) lookUp(c *client, filters []wire.Subscription, payload string) probe.SupportState {
	subscribe := func() { c.send(wire.Subscribe{ID: c.nextID(), Subscriptions: filters}) }
	if _, came := t.repeat(subscribe, c, carrying(payload)); came {
		return probe.Works
	}
	subscribe() // only now has the broker had a whole timeout to store the message
	if t.lacks(c, c, payload) {
		return probe.Broken
	}
	return probe.Unknown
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
		return notGranted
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
	return t.lost(sub, t.routeOf(pub, sub, topic), fault{
		statement: t.key("v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"),
		expected:  "a message with RETAIN 1 also reaches the subscriptions that exist",
		observed:  "a message with RETAIN 1 is stored, and not forwarded to an existing subscription",
	})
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
		return disconnected, true
	}
	if other := t.connect("other"); other == nil || !t.control(other, other) {
		return notDelivered, true
	}
	if !t.is5() { // as for what is not authorized [v311/MQTT-3.3.5-2]
		return absent("the broker closes the connection of a client that publishes with RETAIN 1"), true
	}
	f := fault{
		statement: "v5/3.2.2.3.5-retain-available-default",
		expected:  "a PUBLISH with RETAIN 1 is accepted unless CONNACK rules it out",
		observed:  "the broker refuses a PUBLISH with RETAIN 1, and CONNACK does not say Retain Available = 0",
		triggers:  []request{t.sent(pub, wire.PUBLISH, "")},
	}
	if refuses(ack) {
		return t.wrongPacket(pub, ack, f), true
	}
	return t.wrongClose(pub, f), true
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
		return disconnected
	}
	closed := pub.closed()
	pub.leave()
	if other := t.connect("other"); other == nil || !t.lacks(other, sub, payload) {
		return notDelivered
	}
	f := fault{
		statement: "v5/3.3.2.3.4-alias-set-and-use",
		expected:  "a message that is published under a Topic Alias reaches the subscription to its topic",
		observed:  "a message that is published under a Topic Alias is not delivered",
		triggers:  []request{t.sent(pub, wire.PUBLISH, topic)},
	}
	if closed {
		f.observed = "the broker closes the connection of a client that uses a Topic Alias"
		return t.wrongClose(pub, f)
	}
	return t.lost(sub, route{topic, t.sent(sub, wire.SUBSCRIBE, topic), t.sent(pub, wire.PUBLISH, payload)}, f)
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
