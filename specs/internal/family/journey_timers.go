package family

import (
	"slices"
	"strconv"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// pastOneSecond is after how many seconds the judge is sure that a timer of one second has fired.
const pastOneSecond = 3.2

const keepAliveID = "journey/keep-alive"

// timedJourneys let a timer of the broker run out, or come close to that.
func timedJourneys() []*Family {
	return []*Family{agedJourneys(), {
		ID: "journey/message-expiry", Name: "A queued message expires, and others are delivered", Timed: true,
		Statements: []string{"v5/MQTT-3.3.2-5"}, Needs: []probe.Feature{probe.QoS1, probe.Sessions}, generator: expiringMessages(),
	}, {
		ID: "journey/session-expiry", Name: "A Session lasts for the Session Expiry Interval that was set last", Timed: true,
		Statements: []string{"v5/MQTT-3.1.2-23"}, Needs: []probe.Feature{probe.Sessions}, generator: expiringSessions(),
	}, {
		ID: "journey/will-delay", Name: "A delayed will is published when its delay or its Session ends, unless the client reconnects", Timed: true,
		Statements: []string{"v5/MQTT-3.1.2-8"}, Needs: []probe.Feature{probe.Sessions, probe.Wills}, generator: delayedWill(),
	}, {
		ID: keepAliveID, Name: "Keep Alive ends a connection only if it is silent, and its will is then published", Timed: true,
		Statements: []string{"v311/MQTT-3.1.2-24", "v5/MQTT-3.1.2-22"}, generator: keptAlive(),
	}}
}

// pick returns the choices with some ids, in their own order.
func pick[P any](choices []choice[P], ids ...string) []choice[P] {
	return slices.DeleteFunc(choices, func(c choice[P]) bool { return !slices.Contains(ids, c.id) })
}

func expiringMessages() generator {
	wait := func(t *travel) {
		t.send()
		t.publisher().publish(t.next(1))
		t.settle()
		t.sleep(pastOneSecond)
	}
	route := func(id, words string, travel func(*travel)) choice[journey] {
		return choose("route", id, words, func(j *journey) { j.route = travel })
	}
	stored := func(id, words string, beforeSubscribe func(*travel)) choice[journey] {
		return route(id, words, func(t *travel) {
			t.retain, t.spread = true, true
			t.prepare()
			beforeSubscribe(t)
			t.listen()
			t.arrive()
		}).with(probe.Retain)
	}
	inFlight := func(id, words string, leave exit) choice[journey] {
		return route(id, words, func(t *travel) {
			t.persistent, t.leave = true, leave
			t.back = func(t *travel) { t.sleep(pastOneSecond); t.resume(nil) }
			t.prepare()
			t.listen()
			t.subscriber.hold(firstAcks...)
			t.send()
			t.publisher().publish(t.next(1))
			t.settle()
			t.depart()
			t.comeBack()
		})
	}
	one := number(wire.MessageExpiryInterval, 1)
	base := plainJourney(func(t *travel) {
		t.persistent = true
		t.prepare()
		t.listen()
		t.depart()
		wait(t)
		t.comeBack()
	})
	base.properties = wire.Properties{one}
	choices := slices.Concat([]choice[journey]{
		stored("retained", "it waits in the retained store", wait),
		stored("retained-often", "it is retained, and looked up again and again", func(t *travel) {
			t.send()
			const lookUps = 5
			for i := range lookUps {
				t.sleep(pastOneSecond / lookUps)
				t.connect("earlier " + strconv.Itoa(i+1)).subscribe(t.wanted("")...)
			}
		}),
		stored("replaced", "it is retained, and replaced by one that does not expire", func(t *travel) {
			t.send()
			t.settle()
			t.publisher().publish(retained(t.next(0)))
			t.sleep(pastOneSecond)
		}),
		route("behind-window", "it is queued because of a Receive Maximum of 1", func(t *travel) {
			t.connecting = append(slices.Clip(t.connecting), having(number(wire.ReceiveMaximum, 1)))
			t.prepare()
			t.listen()
			t.subscriber.hold(firstAcks...)
			t.publisher().publish(t.next(0))
			wait(t)
			t.arrive()
		}),
		choose("route origin published count filter audience window expiry", "last-second", "it is released shortly before it expires", func(j *journey) {
			j.published, j.granted, j.route = 2, 2, (*travel).releasedLate
		}).with(probe.QoS2),
		choose("route origin published count", "unreleased", "its publisher sends PUBREL only after it has expired in the queue", func(j *journey) {
			j.published, j.granted, j.route = 2, 2, (*travel).releasedAfterExpiry
		}).with(probe.QoS2),
		inFlight("in-flight", "it is in flight when the subscriber leaves", (*client).drop),
		inFlight("taken-over", "it is in flight until the subscriber's connection is taken over", nil),
		choose("expiry", "lasting", "it expires only after a minute", func(j *journey) { j.properties = set(j.properties, number(one.ID, 60)) }),
	}, pick(slices.Concat(origins(), qualities(), streams(), subscriptions(), audiences(), receivers()),
		"alias", "will", "qos2", "qos1-to-0", "count-3", "hash", "shared", "twin", "window-1"))
	return covering(3, base, choices, travelling)
}

// releasedLate sends QoS 2 messages whose waits for PUBREL overlap and span more than a second. One of them
// therefore meets the tick of a broker that counts in whole seconds.
func (t *travel) releasedLate() {
	const step = 0.25
	t.count = 6
	t.prepare()
	t.listen()
	publisher := t.publisher().hold(wire.PUBREL)
	for i, m := range t.messages {
		if publisher.publish(m); i > 0 {
			publisher.releaseOne()
		}
		t.sleep(step)
	}
	publisher.release()
	t.arrive()
}

// releasedAfterExpiry leaves the exchange of a QoS 2 message in flight until the offline subscriber has
// returned, which is when many brokers notice that its copy has expired.
func (t *travel) releasedAfterExpiry() {
	t.persistent = true
	t.prepare()
	t.listen()
	t.depart()
	publisher := t.publisher().hold(wire.PUBREL)
	publisher.publish(t.messages...)
	t.sleep(pastOneSecond)
	t.comeBack()
	t.settle()
	publisher.release()
	publisher.publish(t.next(1))
}

// A life is the connections of one Session.
type life []func(*pair)

func expiringSessions() generator {
	then := func(factor, id, words string, end exit, options ...option) choice[life] {
		return choose(factor, id, words, func(l *life) {
			*l = append(*l, func(c *pair) {
				if c.client == nil {
					c.client = c.other.p.connect("subscriber", options...)
				} else {
					c.reconnect(nil, options...)
				}
				if !c.client.connack.SessionPresent() {
					c.client.subscribe(c.other.p.filter("a", 1))
				}
				if end != nil {
					end(c.client)
				}
			})
		})
	}
	short, long := []option{persistent, expiring(1)}, []option{persistent}
	first := []choice[life]{
		then("first", "short", "it is 1 s and the client disconnects", (*client).disconnect, short...),
		then("first", "short-dropped", "it is 1 s and the client closes its connection", (*client).drop, short...),
		then("first", "short-connected", "it is 1 s and the client stays", nil, short...),
		then("first", "long", "it is 10 minutes and the client disconnects", (*client).disconnect, long...),
		then("first", "shortened", "DISCONNECT shortens it to 1 s", exitBy(grammar.Disconnect.Expiring(1)), long...),
		then("first", "extended", "DISCONNECT extends it from 1 s", exitBy(grammar.Disconnect.Expiring(sessionSeconds)), short...),
		then("first", "endless", "it is endless and the client disconnects", (*client).disconnect, persistent, expiring(0xffffffff)),
	}
	second := []choice[life]{
		choose("second", "only", "nothing follows", func(*life) {}),
		then("second", "then-long", "then it is 10 minutes and the client disconnects", (*client).disconnect, long...),
		then("second", "then-connected", "then it is 1 s and the client stays", nil, short...),
		then("second", "then-short", "then it is 1 s and the client disconnects", (*client).disconnect, short...),
		then("second", "then-new", "then a new Session has 10 minutes", (*client).disconnect, persistent, cleanStart),
	}
	return product(func(p *play, l life) {
		c := pair{other: p.connect("publisher")}
		for _, connection := range l {
			connection(&c)
		}
		p.sleep(pastOneSecond)
		c.other.publish(p.message("a", 1))
		p.settle()
		c.reconnect(nil, persistent)
		c.other.publish(p.message("a", 1))
	}, first, second)
}

// willSeconds is the shortest Will Delay Interval that the judge can tell from none.
const willSeconds = 3

func delayedWill() generator {
	type parameters struct {
		delay, expiry uint32
		retain        bool
		expires       bool // the message does, long after the scenario
		resumed       bool // at the end, which shows that the Session has lasted
		end           exit
		then          func(*play, *pair)
	}
	will := func(p *play, w parameters) option {
		m := p.message("will", 1)
		m.Retain, m.Properties = w.retain, wire.Properties{number(wire.WillDelayInterval, w.delay), userProperty("of", m.Payload)}
		if w.expires {
			m.Properties = append(m.Properties, number(wire.MessageExpiryInterval, sessionSeconds))
		}
		return withWill(m)
	}
	ending := func(id, words string, end exit) choice[parameters] {
		return choose("end", id, words, func(w *parameters) { w.end = end })
	}
	then := func(id, words string, do func(*play, *pair)) choice[parameters] {
		return choose("then", id, words, func(w *parameters) { w.then = do })
	}
	leavesAgain := func(w parameters) func(*play, *pair) {
		return func(p *play, c *pair) {
			c.reconnect(nil, persistent, will(p, w))
			c.client.subscribe(p.filter(kept, 1)) // the Session may be a new one
			c.client.drop()
		}
	}
	base := parameters{delay: willSeconds, expiry: sessionSeconds, end: (*client).drop}
	choices := []choice[parameters]{
		choose("expiry", "session-first", "the Session expires long before the delay ends", func(w *parameters) { w.delay, w.expiry = sessionSeconds, 1 }),
		choose("expiry", "session-as-long", "the Session expires when the delay ends", func(w *parameters) { w.expiry = w.delay }),
		choose("retain", "retain", "it has Will Retain 1", func(w *parameters) { w.retain = true }).with(probe.Retain),
		choose("message", "expiring", "it has a Message Expiry Interval", func(w *parameters) { w.expires = true }),
		ending("requested", "DISCONNECT 0x04 asks for it", exitBy(grammar.WithWill)),
		ending("requested-ending", "DISCONNECT 0x04 asks for it and ends the Session", exitBy(grammar.WithWill.Expiring(0))),
		choose("end expiry", "requested-extending", "DISCONNECT 0x04 asks for it and extends a Session of 1 s to the end of a long delay", func(w *parameters) {
			w.delay, w.expiry, w.resumed, w.end = sessionSeconds, 1, true, exitBy(grammar.WithWill.Expiring(sessionSeconds))
		}),
		choose("end expiry", "requested-shortening", "DISCONNECT 0x04 asks for it and shortens the Session to 1 s, long before the delay ends", func(w *parameters) {
			w.delay, w.end = sessionSeconds, exitBy(grammar.WithWill.Expiring(1))
		}),
		ending("error", "the client violates the protocol", exitBy(grammar.Violation)),
		ending("discarded", "DISCONNECT discards it", (*client).disconnect),
		ending("connected", "the connection stays open", func(*client) {}),
		then("back", "the client resumes its Session", func(_ *play, c *pair) { c.reconnect(nil, persistent) }),
		then("back-and-gone", "the client resumes without a will and closes its connection", func(_ *play, c *pair) {
			c.reconnect(nil, persistent)
			c.client.drop()
		}),
		then("back-with-will", "the client resumes with another will and stays", func(p *play, c *pair) { c.reconnect(nil, persistent, will(p, base)) }),
		then("second-will", "the client resumes with another will and closes its connection", leavesAgain(base)),
		then("later-will", "the client resumes with a will of a long delay and closes its connection", leavesAgain(parameters{delay: sessionSeconds})),
		then("clean-start", "the client discards its Session", func(_ *play, c *pair) { c.reconnect(nil, persistent, cleanStart) }),
		then("and-another", "another client's will has a shorter delay", func(p *play, _ *pair) {
			p.connectLasting("other owner", will(p, parameters{delay: 1})).drop()
		}),
	}
	return covering(2, base, choices, func(p *play, w parameters) {
		c := pair{other: p.connect("watcher")}
		c.other.subscribe(p.filter("will", 1))
		c.client = p.connectLasting("owner", expiring(w.expiry), will(p, w))
		if w.end(c.client); w.then != nil {
			w.then(p, &c)
		}
		p.sleep(willSeconds + 1.2)
		p.settle()
		if w.retain {
			p.connect("newcomer").subscribe(p.filter("will", 1))
		}
		if w.resumed {
			c.reconnect(nil, persistent)
		}
	})
}

func keptAlive() generator {
	const seconds, interval, rounds = 2, 0.5, 8
	type script func(*play)
	playing := func(id, words string, s script) choice[script] {
		return choose("script", id, words, func(set *script) { *set = s })
	}
	by := func(id, words string, beat func(p *play, c *pair, n int)) choice[script] {
		return playing(id, "the client sends only "+words, func(p *play) {
			c := pair{p.connect("client", keepAlive(seconds)), p.connect("publisher")}
			c.client.subscribe(p.filter("a", p.highestQoS()))
			for n := range rounds {
				if p.sleep(interval); c.client.open() {
					beat(p, &c, n)
				}
			}
		})
	}
	delivered := func(qos byte) func(*play, *pair, int) {
		return func(p *play, c *pair, _ int) { c.other.publish(p.message("a", qos)) }
	}
	timeOut := func(c *client) {
		const patience = 9 // some brokers look for silent clients only every five seconds
		if !c.closed(patience * c.p.target.Second) {
			c.p.stop(unsupported, "the broker has not closed the silent connection yet")
		}
	}
	silent := func(id, words string, qos byte, retain bool, options ...option) choice[script] {
		return playing(id, "a silent client has "+words, func(p *play) {
			will := p.message("will", qos)
			will.Retain = retain
			p.connect("watcher").subscribe(p.filter("will", qos))
			timeOut(p.attempt("owner", append(slices.Clip(options), keepAlive(1), withWill(will))...))
			p.settle()
			p.connect("newcomer").subscribe(p.filter("will", qos))
		}).with(probe.Wills)
	}
	return product(func(p *play, s script) { s(p) }, []choice[script]{
		by("publish-qos0", "PUBLISH at QoS 0", func(p *play, c *pair, _ int) { c.client.publish(p.message("b", 0)) }),
		by("publish-qos1", "PUBLISH at QoS 1", func(p *play, c *pair, _ int) { c.client.publish(p.message("b", 1)) }),
		by("subscribe", "SUBSCRIBE", func(p *play, c *pair, n int) {
			c.client.request(wire.Subscribe{Subscriptions: []wire.Subscription{p.filter(strconv.Itoa(n), 0)}})
		}),
		by("unsubscribe", "UNSUBSCRIBE", func(p *play, c *pair, _ int) { c.client.request(wire.Unsubscribe{Filters: []string{p.topic("b")}}) }),
		by("puback", "PUBACK", delivered(1)),
		by("pubrec", "PUBREC and PUBCOMP", delivered(2)).with(probe.QoS2),
		silent("will-retained", "a will with Will Retain 1", 1, true).with(probe.Retain),
		silent("will-qos2", "a will at QoS 2 and a persistent Session", 2, false, persistent).with(probe.QoS2, probe.Sessions),
		playing("frozen", "a silent client has a will, gets a message and never closes its socket", func(p *play) {
			watcher := p.connect("watcher")
			watcher.subscribe(p.filter("will", 1))
			c := p.attempt("owner", keepAlive(1), withWill(p.message("will", 1)))
			c.subscribe(p.filter("a", 1))
			c.freeze()
			watcher.publish(p.message("a", 1))
			timeOut(c)
			p.settle()
			c.again()
		}).with(probe.Wills),
		playing("unreleased", "a silent client resumes its Session with a QoS 2 message that awaits PUBREL", func(p *play) {
			p.connect("subscriber").subscribe(p.filter("a", 2))
			c := p.attempt("publisher", persistent, keepAlive(1)).hold(wire.PUBREL)
			c.subscribe(p.filter(kept, 1))
			m := numbered(p.message("a", 2), c.nextID())
			c.publish(m)
			timeOut(c)
			if back := c.again(persistent); back.connack.SessionPresent() {
				m.Dup = true
				back.publish(m)
			}
		}).with(probe.Sessions, probe.QoS2),
		playing("session", "a silent client resumes its Session", func(p *play) {
			c := pair{p.attempt("subscriber", persistent, keepAlive(1)), p.connect("publisher")}
			c.client.subscribe(p.filter("a", 1))
			timeOut(c.client)
			c.other.publish(p.message("a", 1))
			p.settle()
			c.reconnect(nil, persistent)
		}).with(probe.Sessions),
	})
}
