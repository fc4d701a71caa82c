package specs

import (
	"maps"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// sysTopics holds the checks of section 4.7.2 on the topics below $SYS.
func sysTopics(b *probe.Broker, v version) {
	Describe("4.7 Topics:", func() {
		serverTopics(b, v)
		sysTopicChoices(b, v)
	})
}

// serverTopics judges the topics that the server itself publishes on.
func serverTopics(b *probe.Broker, v version) {
	It("the server's $SYS topics do not match #, +/# or +/...", v.ID("4.7.2", "sys-root-wildcard"), Needs(probe.Wildcards), subscribesToAll, v.Statement(scenario.RootWildcardKeys...), func() {
		list := scenario.RetainedSysTopics(b)
		joins := b.Connect("joins").Subscribe("#", 0).Subscribe("+/#", 0)
		for _, p := range scenario.SampleSysTopics(list) {
			joins.Subscribe(scenario.FirstLevelWildcard(p.Topic), 0)
		}
		scenario.ExpectNoDollarTopics(scenario.Collect(joins, scenario.Aside(b.Connect("end"))), "#, +/# or +/...", scenario.Topics(list)...)
	})

	It("the server's $SYS topics match filters that begin with $SYS", v.ID("4.7.2", "sys-explicit-filter"), lengthy, v.Statement(scenario.DollarFilterKeys...), func() {
		for _, p := range scenario.SampleSysTopics(scenario.RetainedSysTopics(b)) {
			above := p.Topic[:strings.LastIndex(p.Topic, "/")]
			for _, filter := range []string{p.Topic, above + "/+", above + "/#"} {
				sub := b.Connect("sub").Subscribe(filter, 0)
				came := sub.AnswerWhere(scenario.OnTopic(p.Topic), wire.PUBLISH)
				if !came.Came && !slices.Contains(scenario.Topics(scenario.SysMessages(b)), p.Topic) {
					continue // the server has taken it away, such as that of a client that has left
				}
				probe.Warns(v.key(scenario.DollarFilterKeys...)).Expect(came).To(probe.BeA(wire.PUBLISH), "%s delivers the message on %s", filter, p.Topic)
			}
		}
	})

	It("a client subscribed to both $SYS/# and # receives the server's $SYS messages", v.ID("4.7.2", "sys-filter-with-root-wildcard"), Needs(probe.Sessions, probe.Wildcards), subscribesToAll, v.Statement(append(scenario.DollarFilterKeys, scenario.RootWildcardKeys...)...), func() {
		list := scenario.Topics(scenario.RetainedSysTopics(b))
		want, id := list[0], b.ClientID()
		both := b.Connect("both", probe.ID(id), probe.Persistent).Subscribe("#", 0)
		topics := func() []string { return scenario.Topics(scenario.Collect(both, scenario.Aside(b.Connect("end")))) }
		probe.For(v.key(scenario.RootWildcardKeys...)).Expect(topics()).NotTo(ContainElement(BeElementOf(list)), "# alone delivers no topic that begins with $")
		both.Subscribe("$SYS/#", 0)
		brings := func(why string) {
			GinkgoHelper()
			probe.Warns(v.key(scenario.DollarFilterKeys...)).Expect(both.AnswerWhere(scenario.OnTopic(want), wire.PUBLISH)).To(probe.BeA(wire.PUBLISH), why)
		}
		brings("$SYS/# delivers the message while # is subscribed to")
		topics()
		both.Unsubscribe("#")
		both.Unsubscribe("$SYS/#") // a new subscription gets retained messages by another rule than a repeated one
		both.Subscribe("$SYS/#", 0)
		brings("$SYS/# delivers the message after # is removed")
		both.Unsubscribe("$SYS/#")
		topics()          // the server may keep for the Session what it had for the client before
		both.Disconnect() // what is on its way is lost with the connection, or comes again
		both = scenario.Resume(b, "both again", id)
		topics()
		both.Subscribe("#", 0)
		got := scenario.Collect(both, scenario.Aside(b.Connect("end")))
		// A live message may be for $SYS/#, if the server has not removed that subscription.
		probe.For(v.key(scenario.RootWildcardKeys...)).Expect(scenario.OnlyRetained(got)).NotTo(
			ContainElement(And(HaveField("Topic", BeElementOf(list)), HaveField("Dup", false))), "the server does not match # with a topic that begins with $")
	})

	matter := []string{"v311/4.7.3-case-sensitive", "v5/4.7.3-case-sensitive"}
	It("the server's $SYS topics do not match $sys/#", v.ID("4.7.2", "sys-case-sensitive"), v.Statement(matter...), func() {
		list := scenario.Topics(scenario.RetainedSysTopics(b))
		sub := b.Connect("sub").Subscribe("$sys/#", 0)
		got := scenario.Topics(scenario.Collect(sub, scenario.Aside(b.Connect("end"))))
		Expect(got).NotTo(ContainElement(BeElementOf(list)), "$sys/# does not match $SYS topics")
	})

	if !v.is5() { // there a server may have something for a new subscriber that is not retained
		const first = "v311/MQTT-3.3.1-8"
		It("a new subscription receives retained $SYS messages with RETAIN 1", v.ID("4.7.2", "sys-retain-set-on-subscribe"), Needs(probe.Retain), v.Statement(first), func() {
			there := b.Connect("there").Subscribe("$SYS/#", 0)
			scenario.Settle(b)
			scenario.AfterPing(there)
			list := scenario.SysMessages(b)
			scenario.Settle(b)
			live := scenario.Topics(scenario.AfterPing(there)) // these may have come because they are new
			second := scenario.SysMessages(b)                  // what the server makes up for each SUBSCRIBE may differ
			list = slices.DeleteFunc(list, func(p wire.Publish) bool {
				same := func(q wire.Publish) bool { return q.Topic == p.Topic && q.Payload == p.Payload }
				return !p.Retain && (slices.Contains(live, p.Topic) || !slices.ContainsFunc(second, same))
			})
			if len(list) == 0 {
				probe.Unsupported("all messages on $SYS are new")
			}
			probe.Warns(first).Expect(list).To(HaveEach(HaveField("Retain", true)), "the messages have RETAIN 1: an earlier subscriber did not get them, so they were retained")
		})
	}

	live := []string{"v311/MQTT-3.3.1-9", "v5/MQTT-3.3.1-12"}
	It("an existing subscription receives $SYS updates with RETAIN 0", v.ID("4.7.2", "sys-retain-cleared-on-update"), Needs(probe.Retain), Timing, v.Statement(live...), func() {
		scenario.SysMessages(b)
		sub := b.Connect("sub").Subscribe("$SYS/#", 0)
		scenario.Sleep(b, 2.9)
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
			Expect(changes[topic]).NotTo(ContainElement(HaveField("Retain", true)), "the updates of %s have RETAIN 0, since the subscription already existed", topic)
		}
	})
}

// sysTopicChoices looks at what the server publishes on $SYS, and at what
// becomes of clients' messages there. They get no root wildcard to see
// [dollarHidden].
func sysTopicChoices(b *probe.Broker, v version) {
	other := []string{"v311/4.7.2-dollar-other-use", "v5/4.7.2-dollar-other-use"}
	It("the server may publish on $SYS topics", v.ID("4.7.2", "sys-topics-published"), v.Observation(other...), func() {
		c := b.Connect("client")
		if said, granted := scenario.RequestOutcome(c, scenario.SubscribePacket(c, "$SYS/#", 2)); !granted {
			probe.ObserveChoice(v.key(other...), "rejected-"+said.Choice, "the filter $SYS/# is refused: %s", said)
			return
		}
		first, ok := c.Within(scenario.OptionalWait(b), wire.PUBLISH).Packet.(wire.Publish)
		if !ok {
			probe.ObserveChoice(v.key(other...), "none", "no message arrives on $SYS/# right after SUBSCRIBE")
			return
		}
		probe.ObserveChoice(v.key(other...), "published-"+qosLevel(first.QoS), "messages arrive on $SYS/# right after SUBSCRIBE, at QoS %d, on %s", first.QoS, scenario.DescribeTopicCount(scenario.SysMessages(b)))
	})

	It("the server may accept or refuse a client's message on a $SYS topic", v.ID("4.7.2", "sys-client-publish"), v.Observation(scenario.DollarExchangeKeys...), func() {
		topic := "$SYS/" + b.Topic()
		sub := scenario.ExactSubscribers(b, topic)[0]
		said, _ := scenario.TryPublish(b, wire.Publish{Topic: topic, QoS: 1, Payload: "stranger"})
		passed := len(scenario.Collect(sub, scenario.Aside(b.Connect("end")))) > 0
		what := scenario.Either(passed, scenario.Observed{Choice: "forwarded", Text: "forwarded"}, scenario.Observed{Choice: "not-forwarded", Text: "not forwarded"})
		probe.ObserveChoice(v.prefix+"/4.7.2-sys-publish", said.Choice+"-"+what.Choice, "a client's message on a $SYS topic of its own is %s, and %s", said, what)
	})

	It("the server may or may not stop a client from impersonating it on $SYS", v.ID("4.7.2", "sys-impersonation"), Needs(probe.Retain), Serial, v.Observation(scenario.DollarExchangeKeys...), func() {
		scenario.RequireExclusive(b, "would publish a false value on one of the broker's $SYS topics")
		own := scenario.RetainedSysTopics(b)[0]
		sub := scenario.ExactSubscribers(b, own.Topic)[0]
		said, _ := scenario.TryPublish(b, wire.Publish{Topic: own.Topic, QoS: 1, Payload: "posed"})
		passed := scenario.ImpersonationDelivered(scenario.Collect(sub, scenario.Aside(b.Connect("end"))))
		if len(b.Variants) == 0 {
			// What the server has retained is not ours to replace.
			effect := scenario.DescribeSysAccess(passed, false, false)
			probe.ObserveChoice(v.prefix+"/4.7.2-sys-pose", said.Choice+"-"+effect.Choice, "a client's message on a $SYS topic of the server is %s, and %s", said, effect)
			return
		}
		defer scenario.TryPublish(b, wire.Publish{Topic: own.Topic, QoS: 1, Retain: true, Payload: own.Payload})
		scenario.TryPublish(b, wire.Publish{Topic: own.Topic, QoS: 1, Retain: true, Payload: "posed"})
		replaced := scenario.ImpersonationDelivered(scenario.OnlyRetained(scenario.Collect(scenario.ExactSubscribers(b, own.Topic)[0], scenario.Aside(b.Connect("end")))))
		scenario.TryPublish(b, wire.Publish{Topic: own.Topic, QoS: 1, Retain: true})
		deleted := len(scenario.OnlyRetained(scenario.Collect(scenario.ExactSubscribers(b, own.Topic)[0], scenario.Aside(b.Connect("end"))))) == 0
		effect := scenario.DescribeSysAccess(passed, replaced, deleted)
		probe.ObserveChoice(v.prefix+"/4.7.2-sys-pose", said.Choice+"-"+effect.Choice, "a client's message on a $SYS topic of the server is %s, and %s", said, effect)
	})
}
