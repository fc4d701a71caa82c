package generate

import (
	"strconv"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A scene is the beginning of a conversation that turns by chance hardly reach. It has two
// clients, and may have others join.
type scene func(a, b *client)

// The numbers decide which conversations are slow or restart the broker, so that they are spread
// evenly. A restart ends the slow conversations, so in each period the restarts come first.
const (
	period       = 20_000
	firstRestart = 128
	restartEvery = 16
	firstTimed   = 300
	timedEvery   = 64
)

// plot chooses what writes a conversation, and how many clients that needs.
func (w *writer) plot(number uint64) (play func(), clients int) {
	staged := func(s scene, turns int) (func(), int) {
		return func() {
			first := w.IntN(len(w.clients))
			if s(w.clients[first], w.clients[(first+1)%len(w.clients)]); turns > 0 {
				w.turns(1 + w.IntN(turns))
			}
		}, 2
	}
	switch n := number % period; {
	case w.o.Restarts && n >= firstRestart && n < 2*firstRestart && n%restartEvery == 0:
		return w.restart, 4
	case w.o.Timed && n >= firstTimed && n%timedEvery == 0:
		return staged(w.timedScene(), 0)
	}
	authenticated := 15
	if len(w.o.Methods) > 0 {
		authenticated = 200
	}
	scenes := []scene{nil, w.absence, w.repetition, w.group, w.bequest, w.authentication, w.backlog, w.crowd, w.store, w.slowReader}
	if s := scenes[w.pick(4000, 350, 230, 150, 150, authenticated, 50, 15, 15, 2)]; s != nil {
		return staged(s, 4)
	}
	return w.converse, 1
}

// join connects a client, with any options.
func (c *client) join() {
	if c.state != Connected {
		c.dial(c.w.anyVersion())
		p := c.anyConnect()
		p.ClientID = c.ownID()
		c.hello(p)
		c.w.fence(c)
	}
}

// meet subscribes the client to something at QoS 1 or 2, and returns a topic that
// the filter matches.
func (w *writer) meet(c *client) (topic string) {
	topic = w.named(oneOf(w, "a", "a/b"))
	filter := topic
	if w.chance(30) {
		filter = w.under("#")
	}
	if c.five() && w.chance(15) {
		filter = "$share/s/" + filter
	}
	c.listen(filter)
	return topic
}

// listen subscribes the client at QoS 1 or 2, and waits for the answer.
func (c *client) listen(filter string) {
	c.subscribeTo(c.subscription(filter, byte(1+c.w.IntN(2))))
	c.w.fence(c)
}

// message returns one at QoS 1 or 2.
func (c *client) message(topic string) wire.Publish {
	p := wire.Publish{Topic: topic, QoS: byte(1 + c.w.IntN(2)), Payload: c.w.payload()}
	if c.five() && c.w.chance(50) {
		p.Properties = c.w.messageProperties()
	}
	return p
}

// publishTo publishes a few messages that arrive.
func (w *writer) publishTo(c *client, topic string) {
	for range 1 + w.IntN(3) {
		c.publishAs(c.message(topic))
	}
	if w.chance(50) {
		c.complete()
	} else {
		w.fence(c)
	}
}

// stream publishes messages at one QoS, a window at a time.
func (c *client) stream(n int, message func(i int) wire.Publish) {
	c.complete()
	qos := byte(c.w.pick(1, 6, 2))
	for i := range n {
		p := message(i)
		p.QoS = qos
		if c.publishAs(p); c.quota == mostInFlight || i == n-1 {
			c.complete()
		}
	}
}

// absence lets a subscriber go offline that has not acknowledged what it got, or for
// which more comes meanwhile.
func (w *writer) absence(subscriber, publisher *client) {
	subscriber.lasting(w.anyVersion())
	w.rest(subscriber)
	topic := w.meet(subscriber)
	publisher.join()
	if w.chance(60) {
		subscriber.holdBack()
		w.publishTo(publisher, topic)
		w.fence(subscriber)
	}
	if subscriber.leave(); w.chance(60) {
		w.publishTo(publisher, topic)
	}
	subscriber.resume()
}

// repetition lets a publisher go offline that does not know whether its message has
// arrived, and send it again.
func (w *writer) repetition(publisher, subscriber *client) {
	subscriber.join()
	topic := w.meet(subscriber)
	publisher.lasting(w.anyVersion())
	w.fence(publisher)
	for range 1 + w.IntN(2) {
		publisher.publishAs(wire.Publish{Topic: topic, QoS: byte(1 + w.IntN(2)), Payload: w.payload()})
	}
	publisher.vanish()
	publisher.lasting(publisher.version)
	if w.rest(publisher); w.chance(50) {
		publisher.release()
	}
}

// group lets a member of a Shared Subscription leave it while messages are in flight or queued.
func (w *writer) group(member, other *client) {
	topic := w.named("a")
	filter := topic
	if w.latestVersion() == wire.V5 {
		filter = "$share/s/" + topic
	}
	member.lasting(w.latestVersion(), having(wire.ReceiveMaximum, oneOf[uint32](w, 1, 2, 100)))
	member.listen(filter)
	other.lasting(w.latestVersion())
	early := w.chance(70)
	if early {
		other.listen(filter)
	}
	member.holdBack()
	w.publishTo(other, topic)
	w.publishTo(other, topic)
	w.fence(member)
	switch w.IntN(3) {
	case 0:
		member.acknowledge()
	case 1:
		member.send(wire.Unsubscribe{ID: member.freshID(), Filters: []string{filter}})
	default:
		member.leave()
	}
	if !early {
		other.listen(filter)
	}
	if w.publishTo(other, topic); w.chance(50) {
		member.resume(oneOf(w, cleanStart, keepAlive(long)))
	}
}

// bequest ends a connection whose will has a subscriber.
func (w *writer) bequest(owner, heir *client) {
	heir.join()
	topic := w.meet(heir)
	owner.version = w.anyVersion()
	for range 1 + w.pick(2, 1) {
		owner.resume(withWill(owner.will(topic, byte(w.IntN(3)))), having(wire.SessionExpiryInterval, w.interval()))
		owner.leave()
	}
	if w.chance(50) {
		owner.resume(oneOf(w, cleanStart, keepAlive(long)))
	}
}

// backlog fills the queue of a subscriber that is offline or does not acknowledge, up to and
// beyond the usual limits, and lets it drain while more comes.
func (w *writer) backlog(subscriber, publisher *client) {
	subscriber.lasting(w.anyVersion(), having(wire.ReceiveMaximum, oneOf[uint32](w, 2, 10, 20, 65535)))
	topic := w.meet(subscriber)
	publisher.join()
	offline := w.chance(50)
	if offline {
		subscriber.leave()
	} else {
		subscriber.holdBack()
	}
	publisher.stream([]int{12, 24, 45, 110, 300, 1100}[w.pick(30, 30, 20, 10, 2, 1)], func(int) wire.Publish {
		return wire.Publish{Topic: topic, Payload: w.payload()}
	})
	if offline || w.chance(30) {
		subscriber.resume()
	} else {
		subscriber.acknowledge()
	}
	w.publishTo(publisher, topic)
}

// crowd has many clients subscribe to one topic. Some leave, with a will on it.
func (w *writer) crowd(guest, publisher *client) {
	topic, group := w.named("a"), oneOf(w, "", "", "$share/s/")
	for n := range []int{10, 20, 40}[w.pick(3, 2, 1)] {
		guest.dial(w.anyVersion())
		p := wire.Connect{CleanStart: true, KeepAlive: long, ClientID: guest.ownID() + strconv.Itoa(n)}
		if w.chance(15) {
			p.Will = guest.will(topic, 1)
		}
		if guest.hello(p); guest.five() {
			guest.listen(group + topic)
		} else {
			guest.listen(oneOf(w, topic, w.under("#")))
		}
		if p.Will != nil {
			guest.leave()
		}
	}
	publisher.join()
	w.publishTo(publisher, topic)
}

// store retains messages on more topics than fit into a window, and looks them up.
func (w *writer) store(subscriber, publisher *client) {
	publisher.join()
	publisher.stream(oneOf(w, 3, 12, 24), func(i int) wire.Publish {
		return wire.Publish{Topic: w.under("a/" + strconv.Itoa(i)), Retain: true, Payload: w.payload()}
	})
	subscriber.lasting(w.anyVersion(), having(wire.ReceiveMaximum, oneOf[uint32](w, 1, 5, 100)))
	subscriber.subscribeTo(subscriber.subscription(w.under(oneOf(w, "#", "a/+")), byte(w.IntN(3))))
	w.fence(subscriber)
}

// What the sockets between a broker and a client that does not read hold is less than this.
const (
	largePayload = 60_000
	largeCount   = 100
)

// slowReader lets a subscriber stop reading until the broker has to hold back what it sends. A
// retained message that is looked up again and again does that with few bytes from the clients.
func (w *writer) slowReader(subscriber, publisher *client) {
	subscriber.dial(w.anyVersion())
	subscriber.hello(wire.Connect{KeepAlive: long, ClientID: subscriber.ownID()})
	s := wire.Subscription{Filter: w.named("a"), QoS: byte(w.IntN(3))}
	subscriber.subscribeTo(s)
	w.fence(subscriber)
	publisher.join()
	large := func(int) wire.Publish {
		return wire.Publish{Topic: s.Filter, Payload: w.payload() + strings.Repeat(".", largePayload)}
	}
	stall := script.Step{Client: subscriber.index, Op: script.Stall, Pause: time.Second}
	pause := 20 * time.Millisecond
	if w.hurried {
		stall.Pause, pause = 3*time.Second, 1500*time.Millisecond
	}
	if !w.hurried && w.chance(40) {
		w.step(stall)
		publisher.stream(largeCount, large)
	} else {
		p := large(0)
		p.Retain = true
		publisher.stream(1, func(int) wire.Publish { return p })
		w.step(stall)
		var again []wire.Packet
		for range largeCount {
			again = append(again, wire.Subscribe{ID: subscriber.freshID(), Subscriptions: []wire.Subscription{s}})
		}
		subscriber.write(wire.Bytes(subscriber.version, again...), Legal)
		w.pause(pause)
	}
	publisher.publishAs(wire.Publish{Topic: s.Filter, Payload: w.payload()})
	if w.publishTo(publisher, s.Filter); w.chance(30) {
		subscriber.end(oneOf(w, grammar.Reset, grammar.TakeOver))
		subscriber.resume()
	}
	w.fence(subscriber)
}

// restart lets clients build up state, restarts the broker, and lets them go on with it.
func (w *writer) restart() {
	topic := w.named("a")
	for _, c := range w.clients {
		c.version = oneOf(w, w.anyVersion(), w.latestVersion())
		c.resume(withWill(oneOf(w, nil, c.will(topic, 1))))
		c.listen(oneOf(w, topic, w.under("#"), w.filter(c.five())))
		if w.chance(40) {
			c.holdBack()
		}
	}
	w.turns(8)
	publisher := w.clients[0]
	for range 1 + w.pick(3, 1) {
		if c := w.clients[1]; c.state == Connected {
			c.end(oneOf(w, grammar.Disconnect, grammar.Close))
		}
		publisher.lasting(w.latestVersion())
		kept := publisher.message(w.topic())
		kept.Retain = true
		publisher.publishAs(kept)
		publisher.stream(2+w.IntN(6), func(int) wire.Publish { return publisher.message(topic) })
		w.step(script.Step{Op: script.Restart})
		for _, c := range w.clients {
			if c.state = Closed; w.chance(80) {
				c.resume()
			}
		}
		publisher.join()
		publisher.listen(w.under("#"))
		w.publishTo(publisher, topic)
		w.turns(6)
	}
}
