package family

import (
	"slices"
	"strconv"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// inboundSequences interleave the QoS 2 exchanges of a publisher under two Packet Identifiers.
func inboundSequences() *Family {
	type state struct {
		// open are the Packet Identifiers without PUBREL, oldest first: the order in which a
		// client releases them [v5/MQTT-4.6.0-4].
		open []uint16
		// due are those that it may retransmit, which is only on a new connection and in order.
		due  []uint16
		used bool
	}
	type clients struct {
		pair
		open []wire.Publish
	}
	withheld := []wire.Type{wire.PUBREL}
	publish := func(id uint16) step[state, clients] {
		n := strconv.Itoa(int(id))
		return newStep("publish-"+n, "PUBLISH "+n, func(s *state) bool {
			if len(s.due) > 0 && s.due[0] == id {
				s.due = s.due[1:]
				return true
			}
			possible := !slices.Contains(s.open, id) && (id == 1 || s.used)
			s.open, s.due, s.used = append(slices.Clip(s.open), id), nil, true
			return possible
		}, func(p *play, c *clients) {
			i := slices.IndexFunc(c.open, func(m wire.Publish) bool { return m.ID == id })
			if i < 0 {
				i, c.open = len(c.open), append(c.open, numbered(p.message("a", 2), id))
			}
			c.client.publish(c.open[i])
			c.open[i].Dup = true
		})
	}
	release := func(_ *play, c *clients) {
		c.client.request(wire.Ack{Type: wire.PUBREL, ID: c.open[0].ID})
		c.open = c.open[1:]
	}
	resumes := func(s *state) bool {
		s.due = s.open
		return s.used
	}
	steps := []step[state, clients]{
		publish(1), publish(2),
		newStep("release", "the oldest PUBREL", func(s *state) bool {
			open := len(s.open) > 0
			if open {
				s.open, s.due = s.open[1:], nil
			}
			return open
		}, release),
		newStep("resume", "the publisher closes its connection and resumes", resumes, func(_ *play, c *clients) { c.client.drop(); c.reconnect(withheld, persistent) }),
		newStep("take-over", "the publisher's connection is taken over", resumes, func(_ *play, c *clients) { c.reconnect(withheld, persistent) }).rare(),
		newStep("clean-start", "the publisher discards its Session", func(s *state) bool {
			used := s.used
			*s = state{used: used}
			return used
		}, func(_ *play, c *clients) {
			c.open = nil
			c.client.drop()
			c.reconnect(nil)
			c.client.disconnect()
			c.reconnect(withheld, persistent)
		}).rare(),
		newStep("qos1", "a QoS 1 PUBLISH with the free Packet Identifier 2", func(s *state) bool { return !slices.Contains(s.open, 2) }, func(p *play, c *clients) {
			c.client.publish(numbered(p.message("a", 1), 2))
		}).rare(),
		newStep("other-client", "the subscriber publishes at QoS 2 with Packet Identifier 1", func(s *state) bool { return slices.Contains(s.open, 1) }, func(p *play, c *clients) {
			c.other.publish(numbered(p.message("a", 2), 1))
		}).rare(),
	}
	return &Family{
		ID: "sequence/qos2-in", Name: "Each QoS 2 message of a publisher is forwarded exactly once",
		Statements: []string{"v311/MQTT-4.3.3-2", "v5/MQTT-4.3.3-10"}, Needs: []probe.Feature{probe.QoS2, probe.Sessions},
		generator: sequences(5, steps,
			func(p *play, c *clients, _ state) {
				c.other = p.connect("subscriber")
				c.other.subscribe(p.filter("a", 2))
				c.client = p.connect("publisher", persistent).hold(withheld...)
			},
			func(p *play, c *clients) {
				c.client.holds = nil
				for len(c.open) > 0 {
					release(p, c)
				}
				c.client.publish(numbered(p.message("a", 2), 1), numbered(p.message("a", 2), 2))
			}),
	}
}

// allAcks are the acknowledgements that the receiver of a message sends.
var allAcks = []wire.Type{wire.PUBACK, wire.PUBREC, wire.PUBCOMP}

// outboundSequences advance the deliveries to a subscriber one packet at a time. In MQTT 5.0 its
// Receive Maximum is 2.
func outboundSequences() *Family {
	type state struct{ owed int } // acknowledgements
	window := func(n uint32) option { return having(number(wire.ReceiveMaximum, n)) }
	deliver := func(qos byte) step[state, pair] {
		n := strconv.Itoa(int(qos))
		return newStep("qos"+n, "a message at QoS "+n, func(s *state) bool { s.owed += int(qos); return true },
			func(p *play, c *pair) { c.other.publish(p.message("a", qos)); p.settle() })
	}
	acknowledge := func(id, words string, least int, do func(*client)) step[state, pair] {
		return newStep(id, words, func(s *state) bool { s.owed--; return s.owed+1 >= least }, func(p *play, c *pair) { do(c.client); p.settle() })
	}
	inFlight := func(id, words string, do func(*play, *pair)) step[state, pair] {
		return newStep(id, words, func(s *state) bool { return s.owed > 0 }, func(p *play, c *pair) { do(p, c); p.settle() })
	}
	resume := func(n uint32) func(*play, *pair) {
		return func(_ *play, c *pair) { c.client.drop(); c.reconnect(allAcks, persistent, window(n)) }
	}
	steps := []step[state, pair]{
		deliver(1), deliver(2).with(probe.QoS2),
		acknowledge("acknowledge", "the subscriber sends its oldest acknowledgement", 1, (*client).releaseOne),
		inFlight("resume", "the subscriber closes its connection and resumes", resume(2)),
		// Only acknowledgements of one type have an order [v5/MQTT-4.6.0-2] [v5/MQTT-4.6.0-3].
		acknowledge("overtake", "the subscriber sends a later acknowledgement of another type first", 2, func(c *client) {
			if i := slices.IndexFunc(c.held, func(a wire.Ack) bool { return a.Type != c.held[0].Type }); i > 0 {
				c.held = slices.Concat(c.held[i:i+1], c.held[:i], c.held[i+1:])
			}
			c.releaseOne()
		}).rare().with(probe.QoS2),
		acknowledge("refuse", "the subscriber sends its oldest acknowledgement with an error code", 1, func(c *client) {
			if len(c.held) > 0 {
				c.held[0].Code = errorCode(c.held[0].Type)
			}
			c.releaseOne()
		}).rare().v5(),
		inFlight("qos0", "two messages at QoS 1 and two at QoS 0", func(p *play, c *pair) {
			c.other.publish(p.message("a", 1), p.message("a", 1), p.message("a", 0), p.message("a", 0))
		}).rare(),
		inFlight("take-over", "the subscriber's connection is taken over", func(_ *play, c *pair) { c.reconnect(allAcks, persistent, window(2)) }).rare(),
		inFlight("resume-narrower", "the subscriber resumes with Receive Maximum 1", resume(1)).rare().v5(),
		inFlight("take-over-narrower", "the subscriber's connection is taken over with Receive Maximum 1", func(_ *play, c *pair) {
			c.reconnect(allAcks, persistent, window(1))
		}).rare().v5(),
		inFlight("subscribe-again", "the subscriber repeats its SUBSCRIBE", func(p *play, c *pair) { c.client.subscribe(p.filter("a", p.highestQoS())) }).rare(),
	}
	return &Family{
		ID: "sequence/qos-out", Name: "Deliveries at QoS 1 and 2 are completed once each, and in order",
		Statements: []string{"v311/MQTT-4.4.0-1", "v5/MQTT-4.4.0-1"}, Needs: []probe.Feature{probe.QoS1, probe.Sessions},
		generator: sequences(4, steps,
			func(p *play, c *pair, _ state) {
				c.client, c.other = p.connect("subscriber", persistent, window(2)).hold(allAcks...), p.connect("publisher")
				c.client.subscribe(p.filter("a", p.highestQoS()))
			},
			func(p *play, c *pair) {
				c.client.drop()
				c.reconnect(firstAcks, persistent, window(2))
				c.other.publish(p.message("a", 1), p.message("a", 1))
				p.settle()
				c.client.release()
			}),
	}
}

// highestQoS returns that of a broker which has QoS 1.
func (p *play) highestQoS() byte {
	if p.target.Has(p.v, probe.QoS2) {
		return 2
	}
	return 1
}

// groupSequences change the members of a Shared Subscription while the first has messages in flight.
func groupSequences() *Family {
	type state struct{ offline, out, joined, busy, disturbed bool }
	type clients struct {
		pair
		second *client
	}
	member := func(p *play) wire.Subscription { return shared("g", p.filter("a", p.highestQoS())) }
	change := func(id, words string, next func(*state) bool, do func(*play, *clients)) step[state, clients] {
		return newStep(id, words, next, func(p *play, c *clients) { do(p, c); p.settle() })
	}
	once := func(flag *bool, possible bool) bool {
		possible, *flag = possible && !*flag, true
		return possible
	}
	publish := func(qos byte) step[state, clients] {
		n := strconv.Itoa(int(qos))
		return change("qos"+n, "two messages at QoS "+n, func(s *state) bool { s.busy = true; return true },
			func(p *play, c *clients) { c.other.publish(p.message("a", qos), p.message("a", qos)) })
	}
	steps := []step[state, clients]{
		publish(1), publish(2).with(probe.QoS2).rare(),
		change("join", "a second member joins", func(s *state) bool { return once(&s.joined, true) }, func(p *play, c *clients) {
			c.second = p.connect("second")
			c.second.subscribe(member(p))
		}),
		change("offline", "the first member closes its connection", func(s *state) bool { return once(&s.offline, true) },
			func(_ *play, c *clients) { c.client.drop() }),
		change("resume", "the first member resumes its Session", func(s *state) bool {
			offline := s.offline
			s.offline = false
			return offline
		}, func(_ *play, c *clients) { c.reconnect(firstAcks, persistent) }),
		change("end", "the first member discards its Session", func(s *state) bool { s.offline = false; return once(&s.out, true) },
			func(_ *play, c *clients) { c.reconnect(nil) }),
		change("unsubscribe", "the first member unsubscribes", func(s *state) bool { return once(&s.out, !s.offline) },
			func(p *play, c *clients) { c.client.unsubscribe(member(p).Filter) }).rare(),
		change("subscribe-again", "the first member subscribes again", func(s *state) bool { s.out = false; return !s.offline },
			func(p *play, c *clients) { c.client.subscribe(member(p)) }).rare(),
		change("stranger", "a client that is no member unsubscribes", func(s *state) bool { return once(&s.disturbed, true) },
			func(p *play, c *clients) { c.other.unsubscribe(member(p).Filter) }).rare(),
		change("refuse", "the first member refuses what it has", func(s *state) bool { return s.busy && !s.offline && !s.out }, func(_ *play, c *clients) {
			for len(c.client.held) > 0 && c.client.held[0].Code == 0 {
				c.client.held[0].Code = 0x80
				c.client.releaseOne()
			}
		}).rare(),
	}
	return &Family{
		ID: "sequence/shared", Name: "Each message of a Shared Subscription reaches one member",
		Statements: []string{"v5/4.8.2-one-member-gets-it"}, Needs: []probe.Feature{probe.QoS1, probe.Sessions, probe.Shared},
		generator: sequences(4, steps,
			func(p *play, c *clients, _ state) {
				c.client, c.other = p.connect("first", persistent).hold(firstAcks...), p.connect("publisher")
				c.client.subscribe(member(p))
			},
			func(p *play, c *clients) {
				if !c.client.open() {
					c.reconnect(nil, persistent)
				}
				c.client.release()
				c.other.publish(p.message("a", 1), p.message("a", 1))
			}),
	}
}
