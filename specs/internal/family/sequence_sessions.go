package family

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A pair is a client whose connections come and go, and one that stays.
type pair struct{ client, other *client }

// reconnect opens the client's next connection. If the last is still open, it is taken over.
func (c *pair) reconnect(holds []wire.Type, options ...option) {
	before := c.client
	c.client = before.redial(options...).hold(holds...)
	c.client.answered()
	before.replaced()
}

// sessionSequences begin, resume and end the Session of a subscriber.
func sessionSequences() *Family {
	type state struct {
		offline, unsubscribed bool
		transient             bool // the Session ends with the connection
		published             bool // by the last step
	}
	connect := func(id, words string, clean, transient bool, options ...option) step[state, pair] {
		return newStep(id, words, func(s *state) bool {
			*s = state{unsubscribed: s.unsubscribed || clean || s.transient, transient: transient}
			return true
		}, func(_ *play, c *pair) { c.reconnect(nil, options...) })
	}
	leave := func(id, words string, leave exit) step[state, pair] {
		return newStep(id, words, func(s *state) bool {
			online := !s.offline
			s.offline, s.published = true, false
			return online
		}, func(p *play, c *pair) { p.settle(); leave(c.client) })
	}
	steps := []step[state, pair]{
		connect("resume", "the client connects and asks for its Session", false, false, persistent),
		connect("clean", "the client connects with a Session that ends with the connection", true, true),
		leave("disconnect", "the client disconnects", (*client).disconnect),
		newStep("publish", "a message is published", func(s *state) bool {
			repeated := s.published
			s.published = true
			return !repeated
		}, func(p *play, c *pair) { c.other.publish(p.message("a", 1)); p.settle() }),
		newStep("subscribe", "the client subscribes", func(s *state) bool {
			possible := s.unsubscribed && !s.offline
			s.unsubscribed, s.published = false, false
			return possible
		}, func(p *play, c *pair) { c.client.subscribe(p.filter("a", 1)) }),
		leave("drop", "the client closes its connection", (*client).drop).rare(),
		connect("clean-lasting", "the client connects with Clean Start and a Session Expiry Interval", true, false, persistent, cleanStart).rare().v5(),
		connect("resume-ending", "the client resumes its Session with Session Expiry Interval 0", false, true, persistent, expiring(0)).rare().v5(),
		leave("disconnect-ending", "the client disconnects with Session Expiry Interval 0", exitBy(grammar.Disconnect.Expiring(0))).rare().v5(),
	}
	return &Family{
		ID: "sequence/session", Name: "A Session keeps its subscriptions and messages until it ends", Long: true,
		Statements: []string{"v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-5"}, Needs: []probe.Feature{probe.Sessions},
		generator: sequences(4, steps,
			func(p *play, c *pair, _ state) {
				c.client, c.other = p.connect("subscriber", persistent), p.connect("publisher")
				c.client.subscribe(p.filter("a", 1))
			},
			func(p *play, c *pair) {
				c.reconnect(nil, persistent)
				c.other.publish(p.message("a", 1))
			}),
	}
}

// willSequences give the successive connections of one client a will each, or none.
func willSequences() *Family {
	type state struct{ offline bool }
	will := func(p *play) option { return withWill(p.message("will", 1)) }
	connect := func(id, words string, hasWill bool, options ...option) step[state, pair] {
		return newStep(id, words, func(s *state) bool { s.offline = false; return true }, func(p *play, c *pair) {
			if hasWill {
				c.reconnect(nil, append(slices.Clip(options), will(p))...)
			} else {
				c.reconnect(nil, options...)
			}
			p.settle()
		})
	}
	leave := func(id, words string, leave exit) step[state, pair] {
		return newStep(id, words, func(s *state) bool {
			online := !s.offline
			s.offline = true
			return online
		}, func(p *play, c *pair) { leave(c.client); p.settle() })
	}
	steps := []step[state, pair]{
		leave("disconnect", "the client disconnects", (*client).disconnect),
		leave("drop", "the client closes its connection", (*client).drop),
		connect("resume", "the client resumes its Session with a new will", true, persistent),
		connect("resume-without", "the client resumes its Session without a will", false, persistent),
		connect("clean", "the client discards its Session and has a new will", true).rare(),
		connect("clean-without", "the client discards its Session and has no will", false).rare(),
		leave("error", "the client violates the protocol", exitBy(grammar.Violation)).rare(),
		leave("request", "the client disconnects with Reason Code 0x04", exitBy(grammar.WithWill)).rare().v5(),
	}
	return &Family{
		ID: "sequence/wills", Name: "The will of each connection is published once, unless DISCONNECT discards it", Long: true,
		Statements: []string{"v311/MQTT-3.1.2-8", "v5/MQTT-3.1.2-8"}, Needs: []probe.Feature{probe.Sessions, probe.Wills},
		generator: sequences(3, steps,
			func(p *play, c *pair, _ state) {
				c.other = p.connect("watcher")
				c.other.subscribe(p.filter("will", 1))
				c.client = p.connect("owner", persistent, will(p))
			},
			func(_ *play, c *pair) {
				if c.client.open() {
					c.client.drop()
				}
			}),
	}
}
