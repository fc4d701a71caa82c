package generate

import (
	"strconv"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The judge goes by the times that were measured, not by those of the script, and gives a server
// two seconds either way. A pause that lasts longer than it should makes a verdict weaker, not wrong.
const (
	// shortestDelay is the shortest interval that the judge can tell from none, in seconds.
	shortestDelay = 3
	// past is when such an interval has passed, also on a server that counts whole seconds.
	past = 4300 * time.Millisecond
	// longSilence is when a Keep Alive of one second has surely been noticed.
	longSilence = 12 * time.Second
)

func (w *writer) pause(d time.Duration) { w.step(script.Step{Op: script.Pause, Pause: d}) }

// timedScene returns one in which a timer of the broker runs out, or comes close to that.
func (w *writer) timedScene() scene {
	if w.chance(4) {
		w.hurried = true
		return w.slowReader
	}
	if w.latestVersion() != wire.V5 {
		return oneOf(w, w.silence, w.heartbeat, w.lapse)
	}
	return []scene{w.silence, w.heartbeat, w.expiringMessages, w.expiringSession, w.delayedWill, w.lapse}[w.pick(2, 2, 4, 3, 3, 2)]
}

// silence lets the Keep Alive of a client with a will run out. A client with a short Keep Alive
// never sends DISCONNECT: a busy server could have timed it out before it reads that.
func (w *writer) silence(owner, heir *client) {
	heir.join()
	topic := w.meet(heir)
	if owner.version = w.anyVersion(); w.chance(25) {
		owner.resume()
		owner.vanish()
	}
	owner.resume(keepAlive(1), withWill(owner.will(topic, byte(1+w.IntN(2)))))
	if w.c.Broken == owner.index {
		b := owner.sample()
		owner.malformed(b[:1+w.IntN(len(b)-1)])
	}
	if w.chance(25) {
		w.pause(longSilence / 2)
		w.pause(longSilence / 2)
	} else {
		w.pause(past)
	}
	w.fence(owner)
}

// heartbeat keeps a connection alive with one kind of packet, or with a Keep Alive of 0.
func (w *writer) heartbeat(c, publisher *client) {
	const beats, interval = 8, 500 * time.Millisecond
	if c.version = w.anyVersion(); w.chance(25) {
		c.resume(keepAlive(1))
		c.vanish()
		c.resume(keepAlive(oneOf[uint16](w, 0, long)))
		w.pause(past)
		return
	}
	publisher.join()
	c.resume(keepAlive(2))
	topic := w.meet(c)
	kind := w.IntN(5)
	for n := range beats {
		w.pause(interval)
		switch kind {
		case 0:
			c.send(wire.Pingreq{})
		case 1:
			c.publishAs(wire.Publish{Topic: w.under("b"), Payload: w.payload()})
		case 2:
			c.subscribeTo(wire.Subscription{Filter: w.under(strconv.Itoa(n % 2))})
		case 3:
			c.send(wire.Unsubscribe{ID: c.freshID(), Filters: []string{w.under("b")}})
		default: // the client only acknowledges
			publisher.publishAs(wire.Publish{Topic: topic, QoS: 1, Payload: w.payload()})
		}
	}
}

// expiringMessages lets messages expire, beside others that do not, wherever they can wait: in
// the queue of an offline client, behind its Receive Maximum, in flight and in the retained store.
func (w *writer) expiringMessages(subscriber, publisher *client) {
	const queued, blocked, inFlight, retained = 0, 1, 2, 3
	route, topic := w.IntN(4), w.named("a")
	subscriber.version = oneOf(w, wire.V5, wire.V5, w.anyVersion())
	subscriber.resume(having(wire.ReceiveMaximum, oneOf[uint32](w, 1, 1, 10)))
	if route != retained {
		topic = w.meet(subscriber)
	}
	if route == queued {
		subscriber.end(oneOf(w, grammar.Disconnect, grammar.Close))
	} else if route != retained {
		subscriber.holdBack()
	}
	publisher.lasting(wire.V5)
	for n := range 2 + w.IntN(2) {
		p := publisher.message(topic)
		if w.chance(80) {
			p.Properties = set(p.Properties, numeric(wire.MessageExpiryInterval, oneOf[uint32](w, 1, 1, 60)))
		}
		if p.Retain = route == retained; p.Retain && w.chance(70) {
			p.Topic += "/" + strconv.Itoa(n)
		}
		publisher.publishAs(p)
	}
	if w.fence(publisher); w.chance(80) {
		publisher.complete()
	}
	if route == inFlight {
		w.fence(subscriber)
		subscriber.vanish()
	}
	w.pause(past)
	switch publisher.complete(); route {
	case blocked:
		subscriber.acknowledge()
	case retained:
		subscriber.listen(w.under("#"))
	default:
		subscriber.resume(having(wire.ReceiveMaximum, oneOf[uint32](w, 1, 10)))
	}
	w.publishTo(publisher, topic)
}

// expiringSession gives the connections of a Session different intervals, and lets the short ones pass.
func (w *writer) expiringSession(c, publisher *client) {
	w.hurried, c.version = true, wire.V5
	expiring := func() option { return having(wire.SessionExpiryInterval, oneOf[uint32](w, 1, shortestDelay, 60)) }
	c.resume(expiring())
	topic := w.meet(c)
	publisher.join()
	if w.chance(60) {
		c.leave()
		c.resume(expiring())
	}
	online := w.chance(40)
	if !online {
		c.leave()
		w.publishTo(publisher, topic)
	}
	if w.pause(past); online {
		c.leave()
	}
	w.publishTo(publisher, topic)
	c.resume()
	w.publishTo(publisher, topic)
}

// delayedWill ends a connection whose will has a delay, and may let its client return in time.
func (w *writer) delayedWill(owner, heir *client) {
	heir.join()
	topic := w.meet(heir)
	owner.version = wire.V5
	delayed := func() option {
		will := owner.will(topic, byte(1+w.IntN(2)))
		will.Properties = set(will.Properties, numeric(wire.WillDelayInterval, oneOf[uint32](w, 1, shortestDelay, shortestDelay, long)))
		return withWill(will)
	}
	owner.resume(delayed(), having(wire.SessionExpiryInterval, oneOf[uint32](w, 1, long, long, long)))
	if owner.leave(); w.chance(50) {
		if owner.resume(oneOf(w, keepAlive(long), cleanStart, delayed())); w.chance(50) {
			owner.leave()
		}
	}
	if w.pause(past); w.chance(40) {
		owner.resume()
	}
	heir.listen(topic)
}

// lapse lets time pass in a conversation in which most intervals are short.
func (w *writer) lapse(_, _ *client) {
	w.hurried = true
	w.converse()
	w.pause(past)
	w.turns(1 + w.IntN(6))
}
