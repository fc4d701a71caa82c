package preflight

import (
	"time"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Session Expiry Intervals, in seconds: the one asked for, and the least that no check outlasts.
const (
	askedExpiry = 300
	leastExpiry = 10
)

// persistent returns a new Client Identifier, and the option of a CONNECT that begins or resumes its Session.
func (t *trial) persistent() (id string, option func(*wire.Connect)) {
	id = newID(t.target)
	return id, func(p *wire.Connect) {
		p.ClientID, p.CleanStart = id, false
		if t.is5() {
			p.Properties = wire.Properties{{ID: wire.SessionExpiryInterval, Int: askedExpiry}}
		}
	}
}

// sessions resumes a Session for which a message is queued. It works if that message
// comes, however late, or at least one that is published afterwards.
func (t *trial) sessions() probe.Support {
	id, persistent := t.persistent()
	pub := t.connect("pub")
	if pub == nil {
		return notAccepted
	}
	t.note(func() { t.stored[id] = t.version }) // the Session may exist although no CONNACK is read
	first := t.connect("sub", persistent)
	if first == nil {
		return notAccepted
	}
	expiry := first.connack.Properties.Number(wire.SessionExpiryInterval, askedExpiry)
	if expiry < leastExpiry {
		return absent("CONNACK says Session Expiry Interval = %d", expiry)
	}
	// Only the first trial waits long, and the second ends the connection in another way.
	patience, end := max(10*t.target.Timeout, 20*t.target.Second), first.leave
	if t.second {
		patience, end = t.target.Timeout, first.drop
	}
	topic, qos := t.topic(), t.reliableQoS()
	if code, answered := t.subscribe(first, wire.Subscription{Filter: topic, QoS: qos}); !answered || code >= 0x80 {
		return unknown("the subscription is not granted")
	}
	expires := time.Now().Add(time.Duration(expiry-1) * t.target.Second) // a broker may count whole seconds
	end()
	pub.publish(wire.Publish{Topic: topic, QoS: qos, Payload: topic}, t.target.Timeout)
	pub.ping(t.glance())

	again := t.reconnect(persistent)
	if again == nil {
		return notAccepted
	}
	if again.connack.SessionPresent() {
		t.note(func() { t.profile.Resumes = append(t.profile.Resumes, t.version) })
	}
	if qos == 0 { // nothing has to be queued
		patience = 0
	} else if !again.connack.SessionPresent() {
		patience = t.glance()
	}
	start := time.Now()
	if r, came := again.await(patience, carrying(topic)); came {
		return t.resumedAfter(r.At.Sub(start))
	}
	if _, came := t.deliver(pub, again, wire.Publish{Topic: topic, QoS: qos}); came {
		return works()
	}
	if !t.lacks(pub, again, topic) {
		return notDelivered
	}
	f := fault{
		statement: t.key("v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-5"),
		expected:  "the Session is resumed with its subscription",
		observed:  "a client that resumes its Session gets no message for its subscription",
		triggers:  []request{t.sent(first, wire.CONNECT, ""), t.sent(again, wire.CONNECT, "")},
	}
	if again.connack.SessionPresent() {
		return t.lost(again, t.routeOf(pub, first, topic), f)
	}
	if t.is5() && start.After(expires) {
		return unknown("the Session may have expired before the broker accepted its client again")
	}
	f.observed = "a client that resumes its Session gets Session Present 0, and no message for its subscription"
	connack, _ := again.conn.Find(ofType(wire.CONNACK))
	return t.wrongPacket(again, connack, f)
}

// resumedAfter takes in how long a resumed Session held its message back.
func (t *trial) resumedAfter(delay time.Duration) probe.Support {
	if delay <= t.target.Timeout {
		return works()
	}
	t.note(func() { t.profile.ResumeDelay = max(t.profile.ResumeDelay, delay) })
	return worksBut("a resumed Session delivers after %s", delay.Round(100*time.Millisecond))
}

// reconnect connects with a Client Identifier that has just been used. Where the broker
// refuses that although it has room, it finds the pause after which it does not.
func (t *trial) reconnect(option func(*wire.Connect)) *client {
	gap := t.target.ReconnectGap
	t.pause(gap)
	if c := t.connectOnce("sub", option); c != nil {
		return c
	}
	other := t.connect("other")
	if other == nil {
		return nil
	}
	other.leave()
	// Others may have filled the broker for a moment: only a trial that is alone can tell.
	if t.turnedAway = true; !t.alone {
		return nil
	}
	if t.pause(max(t.target.Second/10, gap)) {
		if c := t.connectOnce("sub", option); c != nil {
			return c
		}
	}
	// A refused CONNECT may count as well, so each pause begins at the last one.
	for _, tenths := range []time.Duration{12, 24, 54} {
		pause := max(tenths*t.target.Second/10, gap)
		if !t.pause(pause) {
			return nil
		}
		if c := t.connectOnce("sub", option); c != nil {
			t.note(func() { t.profile.ReconnectPause = max(t.profile.ReconnectPause, pause) })
			return c
		}
	}
	return nil
}

// wills ends connections that have a Will Message. The first trial closes one; the second
// also resets one and has the broker close one, and waits much longer.
func (t *trial) wills() probe.Support {
	sub := t.connect("sub")
	if sub == nil {
		return notAccepted
	}
	endings, patience := []func(*client){(*client).drop}, t.target.Timeout+t.target.Second
	if t.second {
		reset := func(c *client) { _ = c.conn.Reset() }
		secondConnect := func(c *client) {
			c.send(plainConnect(t.target))
			c.await(t.glance(), ofType(wire.DISCONNECT))
			c.drop()
		}
		endings, patience = append(endings, reset), max(5*t.target.Timeout, 10*t.target.Second)
		if !t.target.Rules.Safe {
			endings = append(endings, secondConnect)
		}
	}
	topic, qos := t.topic(), t.qos()
	t.subscribe(sub, wire.Subscription{Filter: topic, QoS: qos})
	withWill := func(p *wire.Connect) { p.Will = &wire.Will{Topic: topic, QoS: qos, Payload: []byte(topic)} }
	var owner *client
	for _, end := range endings {
		if owner = t.connect("client", withWill); owner == nil {
			return notAccepted
		}
		end(owner)
	}
	if _, came := sub.await(patience, carrying(topic)); came {
		return works()
	}
	if pub := t.connect("pub"); pub == nil || !t.lacks(pub, sub, topic) {
		return notDelivered
	}
	return t.lost(sub, route{topic, t.sent(sub, wire.SUBSCRIBE, topic), t.sent(owner, wire.CONNECT, topic)}, fault{
		statement: t.key("v311/MQTT-3.1.2-8", "v5/MQTT-3.1.2-8"),
		expected:  "the Will Message reaches the subscription to its topic",
		observed:  "no Will Message is published when a connection ends without DISCONNECT",
	})
}
