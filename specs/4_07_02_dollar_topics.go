package specs

import (
	"slices"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// dollarTopics holds the checks of section 4.7.2, Topics beginning with $.
func dollarTopics(b *probe.Broker, v version) {
	Describe("4.7 Topics:", func() {
		dollarHidden(b, v)
		dollarNamed(b, v)
		dollarChoices(b, v)
	})

	Describe("4.7.2 Non-standard sharing prefixes:", func() {
		keys := []string{"v311/4.7.2-dollar-other-use", "v5/4.7.2-dollar-other-use"}
		for _, form := range []struct{ name, prefix string }{
			{"share-colon", "$share:g:"}, {"dollar-dollar-share", "$$share/g/"}, {"dollar-dollar-colon", "$$:g:"},
			{"dollar-dollar-name", "$$g:/"}, {"queue", "$queue/"}, {"shared", "$shared/"},
		} {
			It("the server chooses the meaning of "+form.prefix, v.ID("4.7.2", "alternative-share-prefix", form.name), v.Observation(keys...), func() {
				topic := b.Topic()
				inner := topic
				if strings.HasSuffix(form.prefix, ":/") {
					inner = "/" + topic
				}
				means := scenario.FilterMeaning(b, form.prefix+topic, inner)
				probe.ObserveChoice(v.prefix+"/4.7.2-form-"+form.name, means.Choice, "a filter %s...: %s", form.prefix, means)
			})
		}
	})

	if !v.is5() {
		Describe("4.7.2 $share:", func() { shared311(b, v) })
	}
}

// dollarHidden judges filters that begin with a wildcard against topics that
// begin with $, by whatever way a message comes to such a topic.
func dollarHidden(b *probe.Broker, v version) {
	for i, c := range []textCase{{"hash", "#"}, {"plus-hash", "+/#"}, {"plus-name", "+/..."}, {"plus", "+"}} {
		filter := c.text
		It("a topic that begins with $ does not match "+filter, v.ID("4.7.2", "root-wildcard-live", c.id), Needs(probe.Wildcards), subscribesToAll, v.Statement(scenario.RootWildcardKeys...), func() {
			own := b.DollarTopic("x") // the others mean something special to some brokers
			topics := []string{own, "$" + own, "$SYS/" + own[1:], scenario.SingleLevelDollarTopic(b)}
			root := b.Connect("root").Subscribe(append(scenario.RootFilters(topics[0]), "+")[i], 0)
			if filter == "+" {
				topics = []string{scenario.SingleLevelDollarTopic(b)} // the one of a single level
			}
			exact := scenario.ExactSubscribers(b, topics...)
			// Who subscribes to a topic with $share gets another one.
			topics = append(topics, scenario.SharedFilter("g", b.Topic()))
			pub := b.Connect("pub")
			for _, t := range topics {
				scenario.PublishAnywhere(b, pub, t)
			}
			scenario.ExpectNoDollarTopics(scenario.Collect(root, scenario.Aside(pub)), filter, topics...)
			scenario.RequireDollarMessage(scenario.CollectEach(b, pub, 0, exact...).Total() > 0, "delivers no client message")
		})
	}

	It("a retained message on a topic that begins with $ does not match #, +/# or +/...", v.ID("4.7.2", "root-wildcard-retained"), Needs(probe.Retain, probe.Wildcards), subscribesToAll, v.Statement(scenario.RootWildcardKeys...), func() {
		topic := b.DollarTopic("r")
		scenario.TryPublish(b, wire.Publish{Topic: topic, QoS: 1, Retain: true, Payload: "kept"})
		// Without RETAIN 1 it may have been on its way when the subscription was made.
		stored := scenario.Poll(b, func(wait time.Duration) bool {
			return scenario.ExactSubscribers(b, topic)[0].WithinWhere(wait, scenario.IsRetained, wire.PUBLISH).Came
		})
		scenario.RequireDollarMessage(stored, "sends a new subscriber no retained client message")
		for _, filter := range scenario.RootFilters(topic) {
			joins := b.Connect("joins").Subscribe(filter, 0)
			scenario.ExpectNoDollarTopics(scenario.Collect(joins, scenario.Aside(b.Connect("end"))), filter, topic)
		}
	})

	It("a topic that begins with $ does not match #, +/# or +/... for an offline client", v.ID("4.7.2", "root-wildcard-queued"), Needs(probe.QoS1, probe.Sessions, probe.Wildcards), subscribesToAll, v.Statement(scenario.RootWildcardKeys...), func() {
		topic := b.DollarTopic("q")
		exact, root := scenario.ExactSubscribers(b, topic), b.Connect("root", probe.Persistent)
		if v.is5() {
			for _, filter := range scenario.RootFilters(topic) {
				root.SubscribeWith(scenario.SubscribeRetainHandling(filter, 2))
			}
		} else { // the others would bring all that the broker has retained
			root.Subscribe(scenario.FirstLevelWildcard(topic), 1)
		}
		root.Disconnect()
		pub := b.Connect("pub")
		scenario.PublishAnywhere(b, pub, topic)
		scenario.RequireDollarMessage(scenario.CollectEach(b, pub, 0, exact...).Total() > 0, "delivers no client message")
		again := scenario.Resume(b, "again", root.ID())
		scenario.ExpectNoDollarTopics(scenario.Collect(again, scenario.Aside(pub)), "#, +/# or +/...", topic)
	})

	It("a Will Topic that begins with $ does not match #, +/# or +/...", v.ID("4.7.2", "root-wildcard-will"), Needs(probe.Wildcards, probe.Wills), subscribesToAll, v.Statement(scenario.RootWildcardKeys...), func() {
		topic := b.DollarTopic("w")
		exact, root := scenario.ExactSubscribers(b, topic)[0], b.Connect("root")
		for _, filter := range scenario.RootFilters(topic) {
			root.Subscribe(filter, 0)
		}
		scenario.RequireDollarMessage(scenario.WillDelivered(b, topic, exact), "publishes no client's will")
		scenario.ExpectNoDollarTopics(scenario.Collect(root, scenario.Aside(b.Connect("end"))), "#, +/# or +/...", topic)
	})

	for _, qos := range []byte{1, 2} {
		It("a PUBLISH to a topic that begins with $ is acknowledged or closes the connection at QoS "+scenario.Digit(qos), v.ID("4.7.2", "dollar-publish-answered", qosLevel(qos)), needsAtQoS(qos), v.Statement("v311/MQTT-3.3.5-2", "v5/MQTT-3.3.4-1"), func() {
			c := b.Connect("client")
			c.Publish(wire.Publish{Topic: b.Topic(), QoS: qos, Payload: "control"})
			c.Send(wire.Publish{Topic: b.DollarTopic("x"), QoS: qos, ID: 9, Payload: "dollar"})
			if !c.Answer(wire.PUBACK, wire.PUBREC).Came {
				Expect(c).To(probe.BeClosed(), "a PUBLISH that the server does not allow is acknowledged, or closes the connection")
			}
		})
	}

	if v.is5() {
		It("a topic that begins with $ does not match a shared #, +/# or +/...", v.ID("4.7.2", "root-wildcard-shared"), Needs(probe.Wildcards, probe.Shared), subscribesToAll, v.Statement("v5/MQTT-4.7.2-1"), func() {
			topic := b.DollarTopic("s")
			exact := scenario.ExactSubscribers(b, topic)
			root, name := b.Connect("root"), b.ClientID()
			for _, filter := range scenario.RootFilters(topic) {
				root.Subscribe(scenario.SharedFilter(name, filter), 0)
			}
			pub := b.Connect("pub")
			scenario.PublishAnywhere(b, pub, topic)
			scenario.ExpectNoDollarTopics(scenario.Collect(root, scenario.Aside(pub)), "a shared #, +/# or +/...", topic)
			scenario.RequireDollarMessage(scenario.CollectEach(b, pub, 0, exact...).Total() > 0, "delivers no client message")
		})
	}
}

// dollarNamed judges filters that name a first level with $.
func dollarNamed(b *probe.Broker, v version) {
	It("a topic that begins with $ matches a filter with the same first level", v.ID("4.7.2", "explicit-dollar-filter"), v.Statement(scenario.DollarFilterKeys...), func() {
		topic := b.DollarTopic("x")
		scenario.ExactSubscribers(b, topic) // some end the connection of a client that asks for them
		above := strings.TrimSuffix(topic, "/x")
		for _, filter := range []string{topic, above + "/#", above + "/+", "$" + b.TopicRoot() + "+" + topic[strings.LastIndex(above, "/"):]} {
			sub := b.Connect("sub").Subscribe(filter, 1)
			scenario.PublishAnywhere(b, sub, topic)
			if filter == topic {
				scenario.RequireDollarMessage(sub.Within(b.Timeout, wire.PUBLISH).Came, "delivers no client message")
				continue
			}
			probe.Warns(v.key(scenario.DollarFilterKeys...)).Expect(sub.Answer(wire.PUBLISH)).To(probe.BeA(wire.PUBLISH), "%s matches by its first level", filter)
		}
	})

	It("a client subscribed to # and to a $ topic receives each message once, and can remove either filter", v.ID("4.7.2", "dollar-filter-with-root-wildcard"), Needs(probe.Wildcards), subscribesToAll, v.Statement(append(scenario.RootWildcardKeys, scenario.DollarFilterKeys...)...), func() {
		topic, plain := b.DollarTopic("x"), b.Topic("plain")
		explicit := strings.TrimSuffix(topic, "x") + "#"
		exact, both := scenario.ExactSubscribers(b, topic), b.Connect("both").Subscribe("#", 1)
		pub := b.Connect("pub")
		at := func(filters string, want ...int) []int {
			return scenario.PublishDollarAndPlain(b, pub, both, topic, plain, filters, want)
		}
		if at("#", 0, 1)[1] == 0 {
			probe.Inconclusive("the set-up needs a message for the filter # alone, but none arrived")
		}
		both.Subscribe(explicit, 1)

		came := at("# and "+explicit, 1, 1)
		scenario.RequireDollarMessage(scenario.CollectEach(b, pub, 0, exact...).Total() > 0, "delivers no client message")
		Expect(came[0]).To(BeNumerically("<=", 1), "the message is delivered once, for the filter that begins with $")
		probe.Warns(v.key(scenario.DollarFilterKeys...)).Expect(came).To(Equal([]int{1, 1}), "both filters deliver their matching messages")
		both.Unsubscribe("#")
		if came = at(explicit, 1, 0); came[1] > 0 {
			probe.Inconclusive("the set-up needs UNSUBSCRIBE to remove the subscription to #, but a message still arrives")
		}
		probe.Warns(v.key(scenario.DollarFilterKeys...)).Expect(came[0]).To(Equal(1), "the server still matches %s after UNSUBSCRIBE from #", explicit)
		both.Unsubscribe(explicit)
		if at("no filter", 0, 0)[0] > 0 {
			probe.Inconclusive("the set-up needs UNSUBSCRIBE to remove the subscription to %s, but a message still arrives", explicit)
		}
		both.Subscribe("#", 1)
		Expect(at("#", 0, 1)[0]).To(BeZero(), "# alone delivers no topic that begins with $")
	})

	if v.is5() {
		inside := "v5/4.7.2-dollar-inside"
		It("a $ after the first character has no special meaning", v.ID("4.7.2", "dollar-in-later-level"), v.Statement(inside), func() {
			plus, hash, root := b.Topic(), b.Topic(), b.Topic()
			scenario.ExpectMatches(b, plus+"/+", []string{plus + "/$x"}, nil)
			scenario.ExpectMatches(b, hash+"/#", []string{hash + "/$x"}, nil)
			if b.TopicPrefix == "" {
				scenario.ExpectMatches(b, scenario.FirstLevelWildcard(root)+"/$x", []string{root + "/$x"}, nil)
			}
		})
	}
}

// dollarChoices looks at what becomes of clients' messages on topics that begin
// with $, which a server should prevent and need not.
func dollarChoices(b *probe.Broker, v version) {
	withCodes := slices.Concat(scenario.DollarExchangeKeys, []string{"v5/3.4.2.1-puback-pubrec-code-90", "v5/3.4.2.1-puback-pubrec-code-80"})
	It("the server may let clients exchange messages on topics that begin with $", v.ID("4.7.2", "dollar-topic-forwarded"), v.Observation(withCodes...), func() {
		topic := b.DollarTopic("x")
		sub := scenario.ExactSubscribers(b, topic)[0]
		said, _ := scenario.TryPublish(b, wire.Publish{Topic: topic, QoS: 1, Payload: "dollar"})
		what := said.Then(scenario.Observed{Choice: "not-forwarded", Text: "not forwarded"})
		if len(scenario.Collect(sub, scenario.Aside(b.Connect("end")))) > 0 {
			what = scenario.Observed{Choice: "forwarded", Text: "forwarded"}
		}
		probe.ObserveChoice(v.key(scenario.DollarExchangeKeys...), what.Choice, "a client's message on a topic that begins with $ is %s", what)
	})

	It("the server may retain client messages on topics that begin with $", v.ID("4.7.2", "dollar-topic-retained"), Needs(probe.Retain), v.Observation(scenario.DollarExchangeKeys...), func() {
		topic := b.DollarTopic("r")
		said, _ := scenario.TryPublish(b, wire.Publish{Topic: topic, QoS: 1, Retain: true, Payload: "dollar"})
		what := said.Then(scenario.Observed{Choice: "not-stored", Text: "not kept"})
		if len(scenario.OnlyRetained(scenario.Collect(scenario.ExactSubscribers(b, topic)[0], scenario.Aside(b.Connect("end"))))) > 0 {
			what = scenario.Observed{Choice: "stored", Text: "kept"}
		}
		probe.ObserveChoice(v.prefix+"/4.7.2-dollar-retained", what.Choice, "a client's retained message on a topic that begins with $ is %s", what)
	})

	It("the server may publish a will on a topic that begins with $", v.ID("4.7.2", "dollar-topic-will"), Needs(probe.Wills), v.Observation(scenario.DollarExchangeKeys...), func() {
		topic := b.DollarTopic("w")
		what := scenario.Either(scenario.WillDelivered(b, topic, scenario.ExactSubscribers(b, topic)[0]), scenario.Observed{Choice: "published", Text: "published"}, scenario.Observed{Choice: "not-published", Text: "accepted but not published"})
		probe.ObserveChoice(v.prefix+"/4.7.2-dollar-will", what.Choice, "a will on a topic that begins with $ is %s", what)
	})
}

// shared311 looks at what $share means to clients of MQTT 3.1.1, which does not
// know it: whatever a server makes of it is a freedom.
func shared311(b *probe.Broker, v version) {
	use := v.Observation("v311/4.7.2-dollar-other-use")
	observe := func(name, subject string, seen scenario.Observed) {
		probe.ObserveChoice("v311/4.7.2-share-"+name, seen.Choice, "%s%s", subject, seen)
	}
	It("the server chooses the meaning of a $share filter", v.ID("4.7.2", "share-prefix"), use, func() {
		topic := b.Topic()
		observe("filter", "a filter $share/g/...: ", scenario.FilterMeaning(b, scenario.SharedFilter("g", topic), topic))
	})

	for _, form := range []struct{ name, filter string }{{"no-name", "$share//T"}, {"no-filter", "$share/T"}, {"empty-filter", "$share/T/"}} {
		It("the server chooses the meaning of a filter that is invalid in MQTT 5.0: "+form.filter, v.ID("4.7.2", "incomplete-share-filter", form.name), Disruptive, use, func() {
			inner := b.Topic()
			behind := inner
			if form.name != "no-name" { // one level, so that no filter stands behind a ShareName
				behind = b.ClientID()
			}
			observe(form.name, "a filter "+strings.Replace(form.filter, "T", "...", 1)+": ", scenario.FilterMeaning(b, scenario.FilterFor(form.filter, behind), inner))
		})
	}

	shared311Bound(b, v)
	for _, f := range scenario.ShareChoices {
		It("the server chooses "+f.What, v.ID("4.7.2", "share-server-choice", f.ID), use, func() {
			scenario.RequireShared311(b)
			observe(f.Name, scenario.GroupPrefix, f.Look(b))
		})
	}

	for _, d := range share311Choices {
		It("the server may differ from MQTT 5.0 in "+d.What, v.ID("4.7.2", "share-server-choice", d.ID), use, func() {
			scenario.RequireShared311(b)
			observe(d.Name, scenario.GroupPrefix, d.Look(b))
		})
	}
}

// shared311Bound judges what groups do not change where there are some: what
// holds of publishers and of plain subscriptions.
func shared311Bound(b *probe.Broker, v version) {
	It("every message to a $share group is acknowledged to its publisher", v.ID("4.7.2", "share-publisher-acknowledged"), v.Statement("v311/MQTT-3.3.4-1"), func() {
		scenario.RequireShared311(b)
		scenario.ExpectAlwaysAcknowledged(b)
	})

	It("members of a $share group each receive the messages of their non-shared subscriptions", v.ID("4.7.2", "share-non-shared-topics"), v.Statement("v311/MQTT-4.5.0-1"), func() {
		scenario.RequireShared311(b)
		topic := b.Topic()
		pair := []*probe.Client{b.Connect("one"), b.Connect("two")}
		for _, c := range pair {
			c.Subscribe(scenario.SharedFilter("g", topic+"/work"), 1).Subscribe(topic+"/command", 1)
		}
		scenario.Distribute(b, topic+"/work", 6, 1, pair...)
		got := scenario.DistributeCopies(b, topic+"/command", 3, 1, 2, pair...)
		Expect(got.All()).To(ConsistOf("1", "1", "2", "2", "3", "3"), "each client gets each command")
	})
}

// share311Choices are what section 4.8.2 of MQTT 5.0 settles, looked at in
// MQTT 3.1.1.
var share311Choices = []scenario.ShareChoice{
	{ID: "copy-per-share-name", Name: "identity", What: "what identifies a group", Look: scenario.CopyPerGroup("groups of different names", "h", "")},
	{ID: "share-name-case", Name: "case", What: "names that differ in case", Look: scenario.CopyPerGroup("groups whose names differ in case", "G", "")},
	{ID: "copy-per-filter", Name: "filters", What: "one name with several filters, also with wildcards", Look: scenario.CopyPerGroup("groups of one name with different filters", "g", "/#")},
	{ID: "multiple-groups", Name: "several", What: "a client in several groups", Look: func(b *probe.Broker) scenario.Observed {
		topic := b.Topic()
		got := scenario.DistributeCopies(b, topic, 4, 1, 2, scenario.Member(b, "client", scenario.SharedFilter("g", topic)).Subscribe(scenario.SharedFilter("h", topic), 1))
		return scenario.Times(got.Total() / 4).Prefixed("a client alone in two groups gets each message ")
	}},
	{ID: "later-non-shared-subscriber", Name: "plain-elsewhere", What: "non-shared subscribers that join later", Look: func(b *probe.Broker) scenario.Observed {
		topic := b.Topic()
		one, two := scenario.Member(b, "one", scenario.SharedFilter("g", topic)), scenario.Member(b, "two", scenario.SharedFilter("g", topic))
		got := scenario.DistributeCopies(b, topic, 4, 1, 2, one, two, scenario.Member(b, "later", topic))
		if got[:2].Total() == 4 && len(got[2]) == 4 {
			return scenario.Observed{Choice: "independent", Text: "a non-shared subscriber that joins later gets every message, as does the group"}
		}
		return scenario.Observed{Choice: "competing", Text: "a non-shared subscriber that joins later competes with the group for messages"}
	}},
	{ID: "shared-and-non-shared", Name: "plain", What: "a non-shared subscription next to a group", Look: func(b *probe.Broker) scenario.Observed {
		topic := b.Topic()
		got := scenario.DistributeCopies(b, topic, 4, 1, 2, scenario.Member(b, "client", scenario.SharedFilter("g", topic)).Subscribe(topic, 1))
		return scenario.Times(got.Total() / 4).Prefixed("a client with a shared and a non-shared subscription gets each message ")
	}},
	{ID: "root-wildcard", Name: "root-wildcard", What: "a filter that begins with a wildcard", Look: func(b *probe.Broker) scenario.Observed {
		topic := b.DollarTopic("x")
		c := scenario.Member(b, "client", scenario.SharedFilter("g", scenario.FirstLevelWildcard(topic)))
		exact := scenario.ExactSubscribers(b, topic)
		pub := b.Connect("pub")
		scenario.PublishAnywhere(b, pub, topic)
		came := len(scenario.Collect(c, scenario.Aside(pub))) > 0
		scenario.RequireDollarMessage(scenario.CollectEach(b, pub, 0, exact...).Total() > 0, "delivers no client message")
		return scenario.Either(came, scenario.Observed{Choice: "matches", Text: "$share/g/+/t matches $x/t"}, scenario.Observed{Choice: "no-match", Text: "$share/g/+/t does not match $x/t"})
	}},
	{ID: "retained", Name: "retained", What: "who gets retained messages", Look: scenario.RetainedForGroup},
	{ID: "resubscribe", Name: "resubscribe", What: "a member that subscribes again", Look: func(b *probe.Broker) scenario.Observed {
		topic := b.Topic()
		c := scenario.Member(b, "client", scenario.SharedFilter("g", topic)).Subscribe(scenario.SharedFilter("g", topic), 1)
		got := scenario.Distribute(b, topic, 4, 1, c)
		c.Unsubscribe(scenario.SharedFilter("g", topic))
		if left := scenario.DistributeCopies(b, topic, 4, 1, 0, c); left.Total() > 0 {
			return scenario.Observed{Choice: "still-member", Text: "a member that subscribed twice is still a member after UNSUBSCRIBE"}
		}
		return scenario.Times(got.Total() / 4).Prefixed("a member that subscribed twice gets each message ")
	}},
	{ID: "session-end", Name: "leaving", What: "a member whose Session has ended", Look: func(b *probe.Broker) scenario.Observed {
		topic := b.Topic()
		gone, stays := scenario.Member(b, "gone", scenario.SharedFilter("g", topic)), scenario.Member(b, "stays", scenario.SharedFilter("g", topic))
		scenario.DropNoticed(b, gone)
		scenario.Settle(b) // a server may close first, and tell the group a moment later
		if got := scenario.Distribute(b, topic, 10, 1, stays); len(got.Lost(10)) > 0 {
			return scenario.Observed{Choice: "some-lost", Text: "some messages are lost when a member's Session ends"}
		}
		return scenario.Observed{Choice: "none-lost", Text: "the remaining members get all messages"}
	}},
	{ID: "last-member", Name: "last", What: "messages that are queued when the last member leaves", Look: func(b *probe.Broker) scenario.Observed {
		topic := b.Topic()
		sole := scenario.Member(b, "sole", scenario.SharedFilter("g", topic), probe.Persistent)
		sole.Disconnect()
		scenario.Distribute(b, topic, 4, 1)
		b.Connect("clean", probe.ID(sole.ID())).Disconnect()
		if len(scenario.Collect(scenario.Member(b, "joins", scenario.SharedFilter("g", topic)), scenario.Aside(b.Connect("pub")))) > 0 {
			return scenario.Observed{Choice: "kept", Text: "queued messages survive the last member"}
		}
		return scenario.Observed{Choice: "discarded", Text: "queued messages are deleted with the last member"}
	}},
	{ID: "in-flight-qos2-reassignment", Name: "qos2-begun", What: "a QoS 2 delivery in flight when the Session ends", Look: func(b *probe.Broker) scenario.Observed {
		topic := b.Topic()
		one, two := b.Connect("one").Subscribe(scenario.SharedFilter("g", topic), 2), b.Connect("two").Subscribe(scenario.SharedFilter("g", topic), 2)
		taker, other, _ := scenario.BegunByOne(b, one, two, topic, true)
		taker.Drop()
		if len(scenario.Collect(other, scenario.Aside(b.Connect("pub")))) > 0 {
			return scenario.Observed{Choice: "reassigned", Text: "a QoS 2 delivery in flight goes to another member when the Session ends"}
		}
		return scenario.Observed{Choice: "not-reassigned", Text: "a QoS 2 delivery in flight goes to no other member"}
	}},
	{ID: "leading-slash", Name: "leading-slash", What: "a filter with a slash at the beginning", Look: func(b *probe.Broker) scenario.Observed {
		topic := b.Topic()
		c := scenario.Member(b, "client", scenario.SharedFilter("g", "/"+topic))
		pub := b.Connect("pub")
		scenario.PublishAnywhere(b, pub, topic)
		scenario.PublishAnywhere(b, pub, "/"+topic)
		switch got := scenario.CollectEach(b, pub, 0, c).All(); {
		case len(got) == 2:
			return scenario.Observed{Choice: "both", Text: "$share/g//t matches t and /t"}
		case len(got) == 1:
			return scenario.Either(got[0] == topic, scenario.Observed{Choice: "without-slash", Text: "$share/g//t matches t"}, scenario.Observed{Choice: "with-slash", Text: "$share/g//t matches /t"})
		}
		return scenario.Observed{Choice: "neither", Text: "$share/g//t matches neither t nor /t"}
	}},
}
