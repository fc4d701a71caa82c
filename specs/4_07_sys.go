package specs

import (
	"maps"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// few returns some of the topics of the server, for a spec that has to look at each by itself.
func few(list []wire.Publish) []wire.Publish { return list[:min(10, len(list))] }

// served returns the messages that the server has on $SYS for a client that
// subscribes, one for each topic. Without any the spec ends as unsupported.
func served(b *probe.Broker) []wire.Publish {
	GinkgoHelper()
	b.Lacking("sys")
	c := b.Connect("looks")
	said, granted := answered(c, asked(c, "$SYS/#", 0))
	if !granted {
		ungranted("filter $SYS/#", said)
	}
	a := c.Within(b.Timeout/2, wire.PUBLISH)
	if !a.Came && !a.Closed {
		b.Lack("sys", "the server has no message on $SYS/# for a client that subscribes")
	}
	first := a.Publish()
	c.Ping()
	list, at := []wire.Publish{}, map[string]int{}
	for _, p := range append([]wire.Publish{first}, c.Pending()...) {
		switch i, seen := at[p.Topic]; {
		case !strings.HasPrefix(p.Topic, "$SYS/"):
		case !seen:
			at[p.Topic] = len(list)
			list = append(list, p)
		case !list[i].Retain && p.Retain: // a new value has overtaken the retained one
			list[i] = p
		}
	}
	return list
}

// servedRetained returns the topics of the server that have a retained message, but
// for those that it sends to clients that ask for nothing (4.5).
func servedRetained(b *probe.Broker) []wire.Publish {
	GinkgoHelper()
	have := served(b)
	idle := b.Connect("idle") // behind that: some give each client what others have asked for
	idle.Ping()
	list := []wire.Publish{}
	for _, p := range have {
		if p.Retain && !slices.ContainsFunc(idle.Unasked(), onTopic(p.Topic)) {
			list = append(list, p)
		}
	}
	if len(list) == 0 {
		probe.Unsupported("the server retains nothing on $SYS topics")
	}
	return list
}

// serverTopics judges the topics that the server itself publishes on.
func serverTopics(b *probe.Broker, v version) {
	It("of the server on $SYS do not match #, +/# and +/...", v.ID("4.7.2", "sys-root-wildcard"), Serial, v.Statement(rootWildcards...), func() {
		list := servedRetained(b)
		joins := b.Connect("joins").Subscribe("#", 0).Subscribe("+/#", 0)
		for _, p := range few(list) {
			joins.Subscribe(firstLevelWild(p.Topic), 0)
		}
		withoutDollar(joins.DeliveredBefore(b.Connect("end").SentinelAside(joins)), "#, +/# or +/...", topicsOf(list)...)
	})

	It("of the server on $SYS match filters that name it", v.ID("4.7.2", "sys-explicit-filter"), v.Statement(dollarExplicit...), func() {
		for _, p := range few(servedRetained(b)) {
			above := p.Topic[:strings.LastIndex(p.Topic, "/")]
			for _, filter := range []string{p.Topic, above + "/+", above + "/#"} {
				sub := b.Connect("sub").Subscribe(filter, 0)
				came := sub.AnswerWhere(onTopic(p.Topic), wire.PUBLISH)
				if !came.Came && !slices.Contains(topicsOf(served(b)), p.Topic) {
					continue // the server has taken it away, such as that of a client that has left
				}
				probe.Warns(v.key(dollarExplicit...)).Expect(came).To(probe.BeA(wire.PUBLISH), "%s brings the message of %s", filter, p.Topic)
			}
		}
	})

	It("of the server on $SYS come to a client that subscribes to $SYS/# beside #", v.ID("4.7.2", "sys-filter-with-root-wildcard"), Serial, v.Statement(append(dollarExplicit, rootWildcards...)...), func() {
		list := topicsOf(servedRetained(b))
		want, id := list[0], b.ClientID()
		both := b.Connect("both", probe.ID(id), probe.Persistent).Subscribe("#", 0)
		topics := func() []string { return topicsOf(both.DeliveredBefore(b.Connect("end").SentinelAside(both))) }
		probe.For(v.key(rootWildcards...)).Expect(topics()).NotTo(ContainElement(BeElementOf(list)), "# alone brings nothing that begins with $")
		both.Subscribe("$SYS/#", 0)
		brings := func(why string) {
			GinkgoHelper()
			probe.Warns(v.key(dollarExplicit...)).Expect(both.AnswerWhere(onTopic(want), wire.PUBLISH)).To(probe.BeA(wire.PUBLISH), why)
		}
		brings("$SYS/# brings it beside #")
		topics()
		both.Unsubscribe("#")
		both.Subscribe("$SYS/#", 0)
		brings("$SYS/# brings it without #")
		both.Unsubscribe("$SYS/#")
		topics()          // the server may keep for the Session what it had for the client before
		both.Disconnect() // what is on its way is lost with the connection, or comes again
		both = resumed(b, "both again", id).Subscribe("#", 0)
		got := both.DeliveredBefore(b.Connect("end").SentinelAside(both))
		probe.For(v.key(rootWildcards...)).Expect(got).NotTo(
			ContainElement(And(HaveField("Topic", BeElementOf(list)), HaveField("Dup", false))), "without $SYS/# nothing that begins with $ comes")
	})

	matter := []string{"v311/4.7.3-case-sensitive", "v5/4.7.3-case-sensitive"}
	It("of the server on $SYS do not match $sys/#", v.ID("4.7.2", "sys-case-sensitive"), v.Statement(matter...), func() {
		list := topicsOf(servedRetained(b))
		sub := b.Connect("sub").Subscribe("$sys/#", 0)
		got := topicsOf(sub.DeliveredBefore(b.Connect("end").SentinelAside(sub)))
		Expect(got).NotTo(ContainElement(BeElementOf(list)), "$sys is another name")
	})

	if !v.is5() { // there a server may have something for a new subscriber that is not retained
		const first = "v311/MQTT-3.3.1-8"
		It("of the server on $SYS have RETAIN 1 for a new subscription", v.ID("4.7.2", "sys-retain-set-on-subscribe"), v.Statement(first), func() {
			b.Lacking("retain")
			there := b.Connect("there").Subscribe("$SYS/#", 0)
			linger(b)
			afterPing(there)
			list := served(b)
			linger(b)
			live := topicsOf(afterPing(there)) // these may have come because they are new
			second := served(b)                // what the server makes up for each SUBSCRIBE may differ
			list = slices.DeleteFunc(list, func(p wire.Publish) bool {
				same := func(q wire.Publish) bool { return q.Topic == p.Topic && q.Payload == p.Payload }
				return !p.Retain && (slices.Contains(live, p.Topic) || !slices.ContainsFunc(second, same))
			})
			if len(list) == 0 {
				probe.Unsupported("all messages on $SYS are new")
			}
			probe.Warns(first).Expect(list).To(HaveEach(HaveField("Retain", true)), "who was there before did not get them: they were retained")
		})
	}

	live := []string{"v311/MQTT-3.3.1-9", "v5/MQTT-3.3.1-12"}
	It("of the server on $SYS have RETAIN 0 when their value changes", v.ID("4.7.2", "sys-retain-cleared-on-update"), Timing, v.Statement(live...), func() {
		b.Lacking("retain")
		served(b)
		sub := b.Connect("sub").Subscribe("$SYS/#", 0)
		pass(b, 2.9)
		sub.Ping()
		changes := map[string][]wire.Publish{} // what came behind the retained message of a topic
		often := false
		for _, p := range sub.Pending() {
			if _, stored := changes[p.Topic]; stored {
				changes[p.Topic] = append(changes[p.Topic], p)
			} else if p.Retain {
				changes[p.Topic] = nil
			}
			often = often || len(changes[p.Topic]) > 1
		}
		// Whether one change falls into the time is chance, and a verdict is none.
		if !often {
			probe.Unsupported("nothing that is retained on $SYS changes each second")
		}
		for _, topic := range slices.Sorted(maps.Keys(changes)) {
			Expect(changes[topic]).NotTo(ContainElement(HaveField("Retain", true)), "the subscription was there before the new values of %s", topic)
		}
	})
}

// onTopic picks the messages of a topic.
func onTopic(name string) func(wire.Received) bool {
	return func(r wire.Received) bool {
		p, ok := r.Packet.(wire.Publish)
		return ok && p.Topic == name
	}
}

// topicsOf returns the Topic Names of messages.
func topicsOf(list []wire.Publish) []string {
	names := []string{}
	for _, p := range list {
		names = append(names, p.Topic)
	}
	return names
}

// serverTopicFreedoms looks at what the server publishes on $SYS, and at what
// becomes of clients' messages there. They get no root wildcard to see
// [dollarHidden].
func serverTopicFreedoms(b *probe.Broker, v version) {
	other := []string{"v311/4.7.2-dollar-other-use", "v5/4.7.2-dollar-other-use"}
	It("tell whether the server publishes on $SYS", v.ID("4.7.2", "sys-topics-published"), v.Observation(other...), func() {
		c := b.Connect("client")
		if said, granted := answered(c, asked(c, "$SYS/#", 2)); !granted {
			probe.ObserveChoice(v.key(other...), "rejected-"+said.choice, "the filter $SYS/# is refused: %s", said)
			return
		}
		first, ok := c.Within(b.Timeout/2, wire.PUBLISH).Packet.(wire.Publish)
		if !ok {
			probe.ObserveChoice(v.key(other...), "none", "no message comes on $SYS/# at once")
			return
		}
		probe.ObserveChoice(v.key(other...), "published-"+qosLevel(first.QoS), "on $SYS/# there are messages at once, at QoS %d, on %s", first.QoS, scale(served(b)))
	})

	It("tell what becomes of a client's message on $SYS", v.ID("4.7.2", "sys-client-publish"), v.Observation(dollarExchange...), func() {
		topic := "$SYS/" + b.Topic()
		sub := listeners(b, topic)[0]
		said, _ := publishAs(b, wire.Publish{Topic: topic, QoS: 1, Payload: "stranger"})
		passed := gather(b, b.Connect("end"), 0, sub).total() > 0
		what := either(passed, observed{"forwarded", "passed on"}, observed{"not-forwarded", "not passed on"})
		probe.ObserveChoice(v.prefix+"/4.7.2-sys-publish", said.choice+"-"+what.choice, "a client's message on a $SYS topic of its own is %s, and %s", said, what)
	})

	It("tell whether a client can pose as the server on $SYS", v.ID("4.7.2", "sys-impersonation"), Serial, v.Observation(dollarExchange...), func() {
		exclusive(b, "would publish a false value on one of the broker's $SYS topics")
		b.Lacking("retain")
		own := servedRetained(b)[0]
		sub := listeners(b, own.Topic)[0]
		said, _ := publishAs(b, wire.Publish{Topic: own.Topic, QoS: 1, Payload: "posed"})
		passed := poses(gather(b, b.Connect("end"), 0, sub)[0])
		if len(b.Variants) == 0 {
			// What the server has retained is not ours to replace.
			effect := control(passed, false, false)
			probe.ObserveChoice(v.prefix+"/4.7.2-sys-pose", said.choice+"-"+effect.choice, "a client's message on a $SYS topic of the server is %s, and %s", said, effect)
			return
		}
		defer publishAs(b, wire.Publish{Topic: own.Topic, QoS: 1, Retain: true, Payload: own.Payload})
		publishAs(b, wire.Publish{Topic: own.Topic, QoS: 1, Retain: true, Payload: "posed"})
		replaced := poses(fromStore(gather(b, b.Connect("end"), 0, listeners(b, own.Topic)[0])[0]))
		publishAs(b, wire.Publish{Topic: own.Topic, QoS: 1, Retain: true})
		deleted := len(fromStore(gather(b, b.Connect("end"), 0, listeners(b, own.Topic)[0])[0])) == 0
		effect := control(passed, replaced, deleted)
		probe.ObserveChoice(v.prefix+"/4.7.2-sys-pose", said.choice+"-"+effect.choice, "a client's message on a $SYS topic of the server is %s, and %s", said, effect)
	})
}

// poses tells whether a message of a client that poses as the server came.
func poses(list []wire.Publish) bool {
	for _, p := range list {
		if p.Payload == "posed" {
			return true
		}
	}
	return false
}

// control tells in words what a client can do to the topics of the server.
func control(passed, replaced, deleted bool) observed {
	var can, choices []string
	for _, c := range []struct {
		can          bool
		choice, what string
	}{
		{passed, "forwarded", "reaches its subscribers"},
		{replaced, "replaces", "replaces its retained message"},
		{deleted, "deletes", "deletes its retained message when it is empty"},
	} {
		if c.can {
			can, choices = append(can, c.what), append(choices, c.choice)
		}
	}
	if len(can) == 0 {
		return observed{"no-effect", "has no effect"}
	}
	return observed{strings.Join(choices, "-"), strings.Join(can, ", ")}
}

// scale tells in words on how many topics there are messages: it depends on what
// has happened at the broker.
func scale(list []wire.Publish) string {
	kept := "retained"
	for _, p := range list {
		if !p.Retain {
			kept = "some of them not retained"
		}
	}
	switch n := len(list); {
	case n >= 100:
		return "hundreds of topics, " + kept
	case n >= 10:
		return "tens of topics, " + kept
	}
	return "a few topics, " + kept
}
