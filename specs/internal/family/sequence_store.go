package family

import (
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// retainedSequences change the retained store on a topic and on one below it.
func retainedSequences() *Family {
	type state struct {
		stored bool   // something has been
		last   string // a step that it is pointless to repeat
	}
	type clients struct{ c *client }
	retain := func(id, levels string, qos byte, words string) step[state, clients] {
		return newStep(id, "a message is retained on "+levels+words,
			func(s *state) bool { s.stored, s.last = true, ""; return true },
			func(p *play, c *clients) { c.c.publish(retained(p.message(levels, qos))); p.barrier() })
	}
	other := func(id, words string, do func(*play, *client)) step[state, clients] {
		return newStep(id, words, func(s *state) bool {
			repeated := s.last == id
			s.last = id
			return s.stored && !repeated
		}, func(p *play, c *clients) { do(p, c.c); p.barrier() })
	}
	empty := func(levels string, qos byte, retain bool) func(*play, *client) {
		return func(p *play, c *client) { c.publish(wire.Publish{Topic: p.topic(levels), QoS: qos, Retain: retain}) }
	}
	asWill := func(retain, empty bool) func(*play, *client) {
		return func(p *play, _ *client) {
			will := p.message("a", 1)
			if will.Retain = retain; empty {
				will.Payload = ""
			}
			watcher := p.connect("watcher") // it shows when the will has been published
			watcher.subscribe(p.filter("a", 1))
			p.attempt("owner", withWill(will)).drop()
			p.settle()
			watcher.disconnect()
		}
	}
	steps := []step[state, clients]{
		retain("retain", "a", 1, ""),
		retain("retain-below", "a/b", 1, ""),
		other("delete", "the retained message of a is deleted", empty("a", 1, true)),
		other("delete-below", "the retained message of a/b is deleted", empty("a/b", 1, true)),
		retain("retain-qos0", "a", 0, " at QoS 0").rare(),
		retain("retain-qos2", "a", 2, " at QoS 2").rare().with(probe.QoS2),
		other("delete-qos0", "the retained message of a is deleted at QoS 0", empty("a", 0, true)).rare(),
		other("publish", "a message with RETAIN 0 is published on a", func(p *play, c *client) { c.publish(p.message("a", 1)) }).rare(),
		other("publish-empty", "an empty message with RETAIN 0 is published on a", empty("a", 1, false)).rare(),
		other("will", "a will with Will Retain 1 is published on a", asWill(true, false)).rare().with(probe.Wills),
		other("will-empty", "an empty will with Will Retain 0 is published on a", asWill(false, true)).rare().with(probe.Wills),
		other("will-deleting", "an empty will with Will Retain 1 is published on a", asWill(true, true)).rare().with(probe.Wills),
		other("look-up", "a client subscribes to a and unsubscribes", func(p *play, c *client) {
			c.subscribe(p.filter("a", 1))
			p.settle()
			c.unsubscribe(p.topic("a"))
		}).rare(),
	}
	return &Family{
		ID: "sequence/retained", Name: "New subscriptions get the last retained message of each topic", Long: true,
		Statements: []string{"v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9"}, Needs: []probe.Feature{probe.Retain},
		generator: sequences(4, steps,
			func(p *play, c *clients, _ state) { c.c = p.connect("client") },
			func(p *play, c *clients) {
				c.c.subscribe(p.filter("a", 1), p.filter("a/b", 1))
				if p.target.Has(p.v, probe.Wildcards) {
					p.connect("wildcard").subscribe(p.filter("a/#", 1))
				}
			}),
	}
}

// subscriptionSequences change the subscriptions of one Session to related filters.
func subscriptionSequences() *Family {
	type state struct {
		active     [4]bool // by filter
		reconnects bool
		fresh      bool // the last step has changed something
	}
	type clients struct{ c *client }
	const exact, wildcard, parent, group = 0, 1, 2, 3
	filter := func(p *play, n int, qos byte) wire.Subscription {
		s := p.filter([]string{exact: "a/b", wildcard: "a/#", parent: "a", group: "a/b"}[n], qos)
		if n == group {
			s = shared("g", s)
		}
		return s
	}
	subscribe := func(id, words string, n int, qos byte) step[state, clients] {
		return newStep(id, "SUBSCRIBE to "+words, func(s *state) bool {
			replaces := s.active[n]
			s.active[n], s.fresh = true, true
			return !replaces || n == exact
		}, func(p *play, c *clients) { c.c.subscribe(filter(p, n, qos)) })
	}
	// Ending a subscription that does not exist matters only beside one that does.
	unsubscribe := func(id, words string, n int) step[state, clients] {
		return newStep(id, "UNSUBSCRIBE from "+words, func(s *state) bool {
			matters := s.active[n] || s.fresh && s.active != [4]bool{}
			s.fresh, s.active[n] = s.active[n], false
			return matters
		}, func(p *play, c *clients) { c.c.unsubscribe(filter(p, n, 0).Filter) })
	}
	reconnect := func(id, words string, options ...option) step[state, clients] {
		return newStep(id, words, func(s *state) bool {
			s.reconnects = true
			return s.active != [4]bool{} || s.fresh
		}, func(_ *play, c *clients) {
			c.c.disconnect()
			c.c = c.c.again(options...)
		}).rare().with(probe.Sessions)
	}
	steps := []step[state, clients]{
		subscribe("subscribe", "a/b", exact, 1),
		subscribe("subscribe-wildcard", "a/#", wildcard, 1).with(probe.Wildcards),
		unsubscribe("unsubscribe", "a/b", exact),
		unsubscribe("unsubscribe-wildcard", "a/#", wildcard).with(probe.Wildcards),
		newStep("publish", "a message on a/b", func(s *state) bool {
			fresh := s.fresh
			s.fresh = false
			return fresh
		}, func(p *play, c *clients) { c.c.publish(p.message("a/b", 1)); p.settle() }),
		subscribe("subscribe-qos0", "a/b at QoS 0", exact, 0).rare(),
		subscribe("subscribe-parent", "a", parent, 1).rare(),
		unsubscribe("unsubscribe-parent", "a", parent).rare(),
		subscribe("subscribe-shared", "a/b in a group", group, 1).rare().v5().with(probe.Shared),
		unsubscribe("unsubscribe-shared", "a/b in a group", group).rare().v5().with(probe.Shared),
		reconnect("resume", "the Session is resumed", persistent),
		reconnect("clean-start", "the Session is discarded"),
	}
	return &Family{
		ID: "sequence/subscriptions", Name: "A client gets the messages of the subscriptions that it has",
		Statements: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		generator: sequences(4, steps,
			func(p *play, c *clients, last state) {
				if last.reconnects {
					c.c = p.connect("client", persistent)
				} else {
					c.c = p.connect("client")
				}
			},
			func(p *play, c *clients) { c.c.publish(p.message("a/b", 1), p.message("a", 1), p.message("a/c", 1)) }),
	}
}

// handlingSequences begin and end subscriptions to a topic that has a retained message.
// Retain Handling 1 asks the server whether a subscription exists.
func handlingSequences() *Family {
	type state struct{ active, others bool }
	subscribe := func(id, words string, filter func(*play) wire.Subscription, own bool) step[state, pair] {
		return newStep(id, words, func(s *state) bool {
			repeated := !own && s.others
			s.active, s.others = s.active || own, s.others || !own
			return !repeated
		}, func(p *play, c *pair) { c.client.subscribe(filter(p)); p.settle() })
	}
	handled := func(levels string, handling byte) func(*play) wire.Subscription {
		return func(p *play) wire.Subscription {
			return wire.Subscription{Filter: p.topic(levels), QoS: 1, RetainHandling: handling}
		}
	}
	reconnect := func(id, words string, keeps bool, options ...option) step[state, pair] {
		return newStep(id, words, func(s *state) bool {
			matters := s.active
			s.active, s.others = s.active && keeps, s.others && keeps
			return matters
		}, func(_ *play, c *pair) { c.client.disconnect(); c.reconnect(nil, options...) })
	}
	steps := []step[state, pair]{
		subscribe("if-new", "SUBSCRIBE with Retain Handling 1", handled("a", 1), true),
		subscribe("never", "SUBSCRIBE with Retain Handling 2", handled("a", 2), true).with(probe.RetainHandling2),
		newStep("unsubscribe", "UNSUBSCRIBE", func(s *state) bool {
			active := s.active
			s.active = false
			return active
		}, func(p *play, c *pair) { c.client.unsubscribe(p.topic("a")) }),
		reconnect("resume", "the Session is resumed", true, persistent),
		reconnect("clean-start", "the Session is discarded", false, persistent, cleanStart),
		subscribe("wildcard", "SUBSCRIBE to a wildcard filter that matches too", handled("+", 2), false).rare().with(probe.Wildcards, probe.RetainHandling2),
		subscribe("shared", "SUBSCRIBE to the filter in a group", func(p *play) wire.Subscription { return shared("g", p.filter("a", 1)) }, false).rare().with(probe.Shared),
		newStep[state]("other-client", "another client subscribes", nil, func(p *play, c *pair) { c.other.subscribe(handled("a", 1)(p)); p.settle() }).rare(),
	}
	return &Family{
		ID: "sequence/retain-handling", Name: "Retain Handling 1 sends retained messages only for a new subscription",
		Statements: []string{"v5/MQTT-3.3.1-10"}, Needs: []probe.Feature{probe.Retain, probe.Sessions, probe.RetainHandling1},
		generator: sequences(3, steps,
			func(p *play, c *pair, _ state) {
				c.client, c.other = p.connect("subscriber", persistent), p.connect("publisher")
				c.other.publish(retained(p.message("a", 1)))
				p.barrier()
			},
			func(p *play, c *pair) { c.client.subscribe(handled("a", 1)(p)) }),
	}
}

// aliasSequences set and use two Topic Aliases for two topics. The client also takes aliases of the server.
func aliasSequences() *Family {
	type state struct{ set [3]bool }
	type clients struct {
		c   *client
		set [3]bool
	}
	connect := []option{having(number(wire.TopicAliasMaximum, 1))}
	aliased := func(p *play, levels string, alias uint32) wire.Publish {
		m := p.message(levels, 1)
		if m.Properties = set(nil, number(wire.TopicAlias, alias)); levels == "" {
			m.Topic = ""
		}
		return m
	}
	assign := func(id, words string, alias uint32, levels string) step[state, clients] {
		return newStep(id, words, func(s *state) bool { s.set[alias] = true; return true }, func(p *play, c *clients) {
			c.set[alias] = true
			c.c.publish(aliased(p, levels, alias))
		})
	}
	begin := func(p *play, c *clients, _ state) {
		c.c = p.connect("client", connect...)
		c.c.subscribe(p.filter("a", 1), p.filter("b", 1))
	}
	steps := []step[state, clients]{
		assign("one-for-a", "alias 1 is set to a", 1, "a"),
		assign("one-for-b", "alias 1 is set to b", 1, "b"),
		assign("two-for-a", "alias 2 is set to a", 2, "a"),
		newStep("use-one", "alias 1 is used", func(s *state) bool { return s.set[1] }, func(p *play, c *clients) { c.c.publish(aliased(p, "", 1)) }),
		newStep[state]("no-alias", "a message on b has no alias", nil, func(p *play, c *clients) { c.c.publish(p.message("b", 1)) }).rare(),
		assign("one-for-nobody", "alias 1 is set to a topic without subscribers", 1, "c").rare(),
		newStep[state]("other-client", "another client sets alias 1 to b", nil, func(p *play, _ *clients) { p.connect("other").publish(aliased(p, "b", 1)) }).rare(),
	}
	return &Family{
		ID: "sequence/aliases", Name: "A Topic Alias maps to the topic that its connection has last set",
		Statements: []string{"v5/MQTT-3.3.2-12"}, Needs: []probe.Feature{probe.TopicAliases},
		generator: sequences(3, steps, begin, func(p *play, c *clients) {
			for alias, set := range c.set {
				if set {
					c.c.publish(aliased(p, "", uint32(alias)))
				}
			}
			c.c.publish(p.message("a", 1))
		}),
	}
}
