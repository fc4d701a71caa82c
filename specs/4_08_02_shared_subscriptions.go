package specs

import (
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// sharedSubscriptions holds the checks of section 4.8.2, Shared Subscriptions: filters and groups.
func sharedSubscriptions(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("4.8.2 Shared Subscriptions:", Needs(probe.Shared), func() {
		oneMember(b, v)
		groups(b, v)
		sharedAndNonShared(b, v)
		shareMatching(b, v)
		shareSyntax(b, v)
	})
}

// oneMember judges that a message goes to one member and no more.
func oneMember(b *probe.Broker, v version) {
	one := "v5/4.8.2-one-member-gets-it"
	three := func(topic string, qos byte) (list []*probe.Client) {
		GinkgoHelper()
		for _, name := range []string{"one", "two", "three"} {
			list = append(list, b.Connect(name).Subscribe(scenario.SharedFilter("g", topic), qos))
		}
		return list
	}
	It("each of hundreds of QoS 1 messages goes to exactly one of three members", v.ID("4.8.2", "one-member-per-message", qosLevel(1)), v.Statement(one), func() {
		topic := b.Topic()
		list := three(topic, 1)
		got, sent := scenario.PublishInBatches(b, topic, 300, list...)
		got.ExpectOnceEach(probe.For(one), sent, "three members")
	})

	It("each QoS 2 message goes to exactly one of three members", v.ID("4.8.2", "one-member-per-message", qosLevel(2)), lengthy, Needs(probe.QoS2), v.Statement(one), func() {
		topic := b.Topic()
		scenario.Distribute(b, topic, 30, 2, three(topic, 2)...).ExpectOnceEach(probe.For(one), 30, "three members")
	})

	It("a QoS 0 message goes to at most one of three members", v.ID("4.8.2", "one-member-per-message", qosLevel(0)), v.Statement(one), func() {
		topic := b.Topic()
		list := three(topic, 1)
		Expect(scenario.Distribute(b, topic, 30, 0, list...).RequireSome().Duplicates()).To(BeEmpty(), "no message is delivered to two members")
	})

	It("a group works with members of both MQTT versions", v.ID("4.8.2", "cross-version-members"), lengthy, v.Statement(one), func() {
		old := scenario.InOtherVersion(b) // of MQTT 3.1.1
		topic := b.Topic()
		list := []*probe.Client{scenario.Member(b, "five", scenario.SharedFilter("g", topic)), scenario.Member(b, "other five", scenario.SharedFilter("g", topic)), scenario.Member(old, "earlier", scenario.SharedFilter("g", topic))}
		for _, from := range []*probe.Broker{b, old} {
			got := scenario.Distribute(from, topic, 20, 1, list...)
			// What $share means to a client of MQTT 3.1.1 is left to the server.
			Expect(got[:2].Duplicates()).To(BeEmpty(), "no message is delivered to two MQTT 5.0 members")
			if five := got[:2]; five.Total() > 0 && len(got[2:].Lost(20)) == 0 { // it has copies of its own
				got = append(five, scenario.CollectEach(b, b.Connect("end"), 20-five.Total(), list[:2]...)...)
			}
			Expect(got.All()).To(scenario.ContainNumbers(20), "no message is lost")
		}
	})

	It("MQTT 3.1.1 clients may or may not join the same groups", v.ID("4.8.2", "v311-membership"), v.Observation(one), func() {
		old, topic, how := scenario.InOtherVersion(b), b.Topic(), scenario.Observed{Choice: "same-group", Text: "are members like others"}
		list := []*probe.Client{scenario.Member(b, "five", scenario.SharedFilter("g", topic)), scenario.Member(old, "earlier", scenario.SharedFilter("g", topic))}
		if got := scenario.Distribute(b, topic, 10, 1, list...); len(got.Duplicates()) > 0 {
			how = scenario.Observed{Choice: "separate-copies", Text: "get messages that members of MQTT 5.0 get as well"}
		}
		probe.ObserveChoice("v5/4.8.2-versions", how.Choice, "%sclients of MQTT 3.1.1 %s", scenario.GroupPrefix, how)
	})

	It("a group works with server-assigned Client Identifiers", v.ID("4.8.2", "assigned-client-id-members"), v.Statement(one), func() {
		topic := b.Topic()
		var list []*probe.Client
		for _, name := range []string{"one", "two"} {
			c := b.Open(name)
			c.Send(b.ConnectPacket(probe.ID("")))
			if ack := c.Connack(); ack.Code != 0 {
				probe.Unsupported("an empty Client Identifier is refused with code 0x%02x", ack.Code)
			}
			list = append(list, c.Subscribe(scenario.SharedFilter("g", topic), 1))
		}
		scenario.Distribute(b, topic, 20, 1, list...).ExpectOnceEach(probe.For(one), 20, "two members")
	})

	It("a group spans the nodes of a cluster", v.ID("4.8.2", "members-across-nodes"), v.Statement(one), func() {
		others := b.Also
		if len(b.Nodes) > 0 {
			others = b.Nodes[1:]
		}
		if len(others) == 0 {
			probe.SkipFor("needs the nodes of a cluster: %s", setup.Add("node", "URL"))
		}
		topic := b.Topic()
		list := []*probe.Client{scenario.Member(b.At(b.URL), "here", scenario.SharedFilter("g", topic)), scenario.Member(b.At(others[0]), "there", scenario.SharedFilter("g", topic))}
		scenario.Distribute(b.At(others[len(others)-1]), topic, 20, 1, list...).ExpectOnceEach(probe.For(one), 20, "members at two nodes")
	})
}

// groups judges what makes a Shared Subscription one of its own: its ShareName
// together with its Topic Filter.
func groups(b *probe.Broker, v version) {
	key := "v5/4.8.2-groups-independent"
	It("groups with the same filter and different ShareNames each get a copy", v.ID("4.8.2", "copy-per-share-name"), v.Statement(key), func() {
		scenario.RequireOneCopyPerGroup(b)
		topic := b.Topic()
		one, two := scenario.Member(b, "one", scenario.SharedFilter("g", topic)), scenario.Member(b, "two", scenario.SharedFilter("g", topic))
		three, four := scenario.Member(b, "three", scenario.SharedFilter("h", topic)), scenario.Member(b, "four", scenario.SharedFilter("G", topic))
		got := scenario.DistributeCopies(b, topic, 10, 1, 3, one, two, three, four)
		got[:2].ExpectOnceEach(probe.For(key), 10, "the group g")
		got[2:3].ExpectOnceEach(probe.For(key), 10, "the group h")
		got[3:].ExpectOnceEach(probe.For(key), 10, "the group G")
	})

	It("groups with the same ShareName and different filters each get a copy", v.ID("4.8.2", "copy-per-filter"), Needs(probe.Wildcards), v.Statement(key), func() {
		topic := b.Topic()
		exact, plus, hash := scenario.Member(b, "exact", scenario.SharedFilter("g", topic+"/a")), scenario.Member(b, "plus", scenario.SharedFilter("g", topic+"/+")), scenario.Member(b, "hash", scenario.SharedFilter("g", topic+"/#"))
		slash := scenario.Member(b, "slash", scenario.SharedFilter("g", topic+"/a/"))
		got := scenario.DistributeCopies(b, topic+"/a", 10, 1, 3, exact, plus, hash, slash)
		for i, name := range []string{"the exact filter", "the filter with +", "the filter with #"} {
			got[i:i+1].ExpectOnceEach(probe.For(key), 10, name)
		}
		Expect(got.Payloads(3)).To(BeEmpty(), "the filter with one more slash is a different one")
	})

	It("the only member of two groups gets a copy from each", v.ID("4.8.2", "copy-per-group-of-one-client"), v.Statement(key), func() {
		topic := b.Topic()
		c := scenario.Member(b, "client", scenario.SharedFilter("g", topic)).Subscribe(scenario.SharedFilter("h", topic), 1)
		got := scenario.DistributeCopies(b, topic, 3, 1, 2, c)
		Expect(got.All()).To(ConsistOf("1", "1", "2", "2", "3", "3"), "the client receives one copy for each of its two groups")
	})

	It("groups with the same members and overlapping filters each get a copy", v.ID("4.8.2", "copy-per-overlapping-group"), Needs(probe.Wildcards), v.Statement(key), func() {
		scenario.RequireOneCopyPerGroup(b)
		topic := b.Topic()
		pair := []*probe.Client{b.Connect("one"), b.Connect("two")}
		for _, c := range pair {
			c.Subscribe(scenario.SharedFilter("g", topic+"/#"), 1).Subscribe(scenario.SharedFilter("g", topic+"/a"), 1)
		}
		// A server that merges the copies of a client does so only where both
		// groups have chosen the same one: not with each message.
		const n = 20
		got, each := scenario.DistributeCopies(b, topic+"/a", n, 1, 2, pair...), scenario.Numbers(n + 1)[1:]
		Expect(got.All()).To(ConsistOf(slices.Concat(each, each)), "each message is delivered twice")
	})

	for _, legal := range []struct{ id, what, name string }{
		{"colon", "with a colon", "g:1"},
		{"space", "with a space", "a b"},
		{"dollar", "with a dollar sign", "$g"},
		{"one-character", "of one letter", "x"},
		{"non-ascii", "with non-ASCII characters", "übung-名"},
		{"long", "of 1000 letters", strings.Repeat("n", 1000)},
		{"dollar-share", "that is itself $share", "$share"},
		{"dots", "that consists of dots", ".."},
	} {
		one := "v5/4.8.2-one-member-gets-it"
		It("the server accepts a ShareName "+legal.what, v.ID("4.8.2", "valid-share-name", legal.id), v.Statement("v5/MQTT-4.8.2-2", one), func() {
			topic := b.Topic()
			filter := "$share/" + legal.name + "/" + topic // with no more behind the name
			list := []*probe.Client{scenario.Member(b, "one", filter), scenario.Member(b, "two", filter)}
			scenario.Distribute(b, topic, 6, 1, list...).ExpectOnceEach(probe.For(one), 6, "the group of that name")
		})
	}
}

// sharedAndNonShared judges plain subscriptions beside groups.
func sharedAndNonShared(b *probe.Broker, v version) {
	key := "v5/4.8.2-shared-and-plain"
	for _, order := range [][]bool{{true, false}, {false, true}} {
		It("a shared and a non-shared subscription of one client each deliver a copy, "+map[bool]string{true: "with the shared one created first", false: "with the non-shared one created first"}[order[0]], v.ID("4.8.2", "shared-and-non-shared-copies", scenario.Either(order[0], "shared-first", "non-shared-first")), v.Statement(key), func() {
			topic := b.Topic()
			c := b.Connect("client")
			for _, shared := range order {
				c.Subscribe(map[bool]string{true: scenario.SharedFilter("g", topic), false: topic}[shared], 1)
			}
			got := scenario.DistributeCopies(b, topic, 3, 1, 2, c)
			Expect(got.All()).To(ConsistOf("1", "1", "2", "2", "3", "3"), "the client receives one copy for the non-shared subscription and one for the group")
		})
	}

	It("a member's overlapping non-shared subscription does not affect the group", v.ID("4.8.2", "overlapping-non-shared"), Needs(probe.Wildcards), v.Statement(key), func() {
		scenario.RequireOneCopyPerGroup(b)
		topic := b.Topic()
		both := scenario.Member(b, "both", scenario.SharedFilter("g", topic+"/a")).Subscribe(topic+"/#", 1)
		other := scenario.Member(b, "other", scenario.SharedFilter("g", topic+"/a"))
		got := scenario.DistributeCopies(b, topic+"/a", 10, 1, 2, both, other)
		twice, mine := got.DuplicatesWithin(0), got.Payloads(0)
		Expect(len(mine)-len(twice)).To(Equal(10), "the non-shared subscription delivers every message once")
		Expect(got.Total()).To(Equal(20), "the group delivers every message once")
	})

	It("a group does not affect non-shared subscribers, even later ones", v.ID("4.8.2", "non-shared-subscribers-unaffected"), v.Statement(key), func() {
		scenario.RequireOneCopyPerGroup(b)
		topic := b.Topic()
		list := []*probe.Client{scenario.Member(b, "one", scenario.SharedFilter("g", topic)), scenario.Member(b, "two", scenario.SharedFilter("g", topic)), scenario.Member(b, "before", topic)}
		scenario.DistributeCopies(b, topic, 4, 1, 2, list...)
		list = append(list, scenario.Member(b, "later", topic))
		got := scenario.DistributeCopies(b, topic, 10, 1, 3, list...)
		got[:2].ExpectOnceEach(probe.For(key), 10, "the group")
		got[2:3].ExpectOnceEach(probe.For(key), 10, "the non-shared subscriber")
		got[3:].ExpectOnceEach(probe.For(key), 10, "the later non-shared subscriber")
	})

	It("the same clients can share work through a group and each receive commands on a non-shared topic", v.ID("4.8.2", "non-shared-topics-of-members"), v.Statement(key), func() {
		scenario.RequireOneCopyPerGroup(b)
		topic := b.Topic()
		pair := []*probe.Client{b.Connect("one"), b.Connect("two")}
		for _, c := range pair {
			c.Subscribe(scenario.SharedFilter("g", topic+"/work"), 1).Subscribe(topic+"/command", 1)
		}
		scenario.Distribute(b, topic+"/work", 6, 1, pair...).ExpectOnceEach(probe.For(key), 6, "work")
		got := scenario.DistributeCopies(b, topic+"/command", 3, 1, 2, pair...)
		Expect(got.All()).To(ConsistOf("1", "1", "2", "2", "3", "3"), "each client gets each command")
	})

	It("each shared and non-shared subscription is removed separately", v.ID("4.8.2", "unsubscribe-independently"), v.Statement(key), func() {
		scenario.RequireIndependentGroups(b)
		scenario.RequireLeaving(b)
		topic := b.Topic()
		c := b.Connect("client").Subscribe(scenario.SharedFilter("g", topic), 1).Subscribe(scenario.SharedFilter("h", topic), 1).Subscribe(topic, 1)
		for i, filter := range []string{scenario.SharedFilter("g", topic), topic, scenario.SharedFilter("h", topic)} {
			Expect(scenario.DistributeCopies(b, topic, 1, 1, 3-i, c).Total()).To(Equal(3-i), "%d subscriptions are left", 3-i)
			c.Unsubscribe(filter)
		}
		scenario.ExpectNobodyGets(b, topic, "no subscription is left", c)
	})
}

// shareMatching judges that $share and the ShareName take no part in matching.
func shareMatching(b *probe.Broker, v version) {
	key := "v5/4.8.2-share-prefix-not-matched"
	for _, c := range []textCase{{"plus", "/+"}, {"hash", "/#"}, {"exact", "/a"}} {
		tail := c.text
		It("the part after the ShareName matches as a Topic Filter: "+tail, v.ID("4.8.2", "filter-matching", c.id), v.Statement(key), func() {
			topic := b.Topic()
			list := []*probe.Client{scenario.Member(b, "one", scenario.SharedFilter("g", topic+tail)), scenario.Member(b, "two", scenario.SharedFilter("g", topic+tail))}
			pub := b.Connect("pub")
			for _, t := range []string{topic + "/a", scenario.SharedFilter("g", topic+"/a"), topic + "x/a", topic + "/a"} {
				if scenario.MayPublish(b, t) {
					scenario.PublishAnywhere(b, pub, t)
				}
			}
			got := scenario.CollectEach(b, pub, 2, list...)
			Expect(got.All()).To(And(ContainElement(topic+"/a"), HaveEach(topic+"/a")), "the member receives exactly the messages that the filter matches")
			for _, p := range append(got[0], got[1]...) {
				Expect(p.Topic).To(Equal(topic+"/a"), "the Topic Name is the one that was published to")
			}
		})
	}

	It("the ShareName ends at the first slash", v.ID("4.8.2", "share-name-ends-at-slash"), v.Statement(key), func() {
		topic := b.Topic()
		c := scenario.Member(b, "client", scenario.SharedFilter("g", "h/i/j/"+topic))
		pub := b.Connect("pub")
		scenario.PublishAnywhere(b, pub, topic)
		scenario.PublishAnywhere(b, pub, "h/i/j/"+topic)
		got := scenario.CollectEach(b, pub, 1, c).All()
		scenario.RequireForwarding(b, "h/i/j/"+topic, got)
		Expect(got).To(ConsistOf("h/i/j/"+topic), "what follows the first slash is the filter")
	})

	first := "v5/4.8.2-empty-first-level"
	It("a slash at the start of the filter is kept", v.ID("4.8.2", "filter-with-leading-slash"), v.Statement(first, "v5/MQTT-3.8.4-1"), func() {
		topic := b.Topic()
		if plain := b.Connect("plain"); scenario.SubackCode(plain, "/"+topic, 1) < 0x80 {
			c := b.Connect("asking")
			c.Send(wire.Subscribe{ID: 9, Subscriptions: []wire.Subscription{{Filter: scenario.SharedFilter("h", "/"+topic), QoS: 1}}})
			probe.For("v5/MQTT-3.8.4-1").Expect(c.Answer(wire.SUBACK)).To(probe.BeA(wire.SUBACK), "the filter may begin with a slash")
			c.Disconnect()
		}
		c, pub := scenario.Member(b, "client", scenario.SharedFilter("g", "/"+topic)), b.Connect("pub")
		scenario.PublishAnywhere(b, pub, topic)
		scenario.PublishAnywhere(b, pub, "/"+topic)
		got := scenario.CollectEach(b, pub, 1, c).All()
		scenario.RequireForwarding(b, "/"+topic, got)
		Expect(got).To(ConsistOf("/"+topic), "only the topic with the leading slash is delivered")
	})
}

// shareSyntax judges filters that begin with $share/ and are none: they bind
// the client, and a server that grants one is lenient.
func shareSyntax(b *probe.Broker, v version) {
	for _, c := range []struct{ id, key, filter, why string }{
		{"empty-name", "v5/MQTT-4.8.2-1", "$share//T", "a ShareName has at least one character"},
		{"empty-name-and-filter", "v5/MQTT-4.8.2-1", "$share//", "a ShareName has at least one character"},
		{"name-is-plus", "v5/MQTT-4.8.2-2", "$share/+/T", "a ShareName has no +"},
		{"no-filter", "v5/MQTT-4.8.2-2", "$share/g", "a Topic Filter follows the ShareName"},
		{"empty-filter", "v5/MQTT-4.8.2-2", "$share/g/", "a Topic Filter follows the ShareName"},
		{"misplaced-hash", "v5/MQTT-4.8.2-2", "$share/g/T/a#", "a valid Topic Filter follows the ShareName"},
		{"misplaced-plus", "v5/MQTT-4.8.2-2", "$share/g/T/+a", "a valid Topic Filter follows the ShareName"},
	} {
		// A server that grants a group without a Topic Filter may fail on every later message.
		poisons := labelIf(!strings.Contains(c.filter, "T"), Disruptive)
		It("the server does not grant "+scenario.FilterFor(c.filter, "topic"), v.ID("4.8.2", "invalid-shared-filter", c.id), poisons, v.Statement(c.key, "v5/4.8.2-bad-share-filter"), func() {
			topic := b.Topic()
			scenario.ExpectNotGranted(b, c.key, scenario.FilterFor(c.filter, topic), c.why, scenario.SharedFilter("g", topic), topic)
		})
	}
}
