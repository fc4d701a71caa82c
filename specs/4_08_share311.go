package specs

import (
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// shared311 looks at what $share means to clients of MQTT 3.1.1, which does not
// know it: whatever a server makes of it is a freedom.
func shared311(b *probe.Broker, v version) {
	use := v.Observation("v311/4.7.2-dollar-other-use")
	observe := func(name, subject string, seen observed) {
		probe.ObserveChoice("v311/4.7.2-share-"+name, seen.choice, "%s%s", subject, seen)
	}
	It("may mean anything", v.ID("4.7.2", "share-prefix"), use, func() {
		topic := b.Topic()
		observe("filter", "a filter $share/g/...: ", meaning(b, group("g", topic), topic))
	})
	for _, form := range []struct{ name, filter string }{{"no-name", "$share//T"}, {"no-filter", "$share/T"}, {"empty-filter", "$share/T/"}} {
		It("may mean anything where MQTT 5.0 knows no such filter: "+form.filter, v.ID("4.7.2", "incomplete-share-filter", form.name), use, func() {
			inner := b.Topic()
			behind := inner
			if form.name != "no-name" { // one level, so that no filter stands behind a ShareName
				behind = b.ClientID()
			}
			observe(form.name, "a filter "+strings.Replace(form.filter, "T", "...", 1)+": ", meaning(b, filterFor(form.filter, behind), inner))
		})
	}

	shared311Bound(b, v)

	for _, f := range shareFreedoms {
		It("may tell "+f.what, v.ID("4.7.2", "share-server-choice", f.id), use, func() {
			grouped(b)
			observe(f.name, ofGroups, f.look(b))
		})
	}
	for _, d := range share311Differences {
		It("may be as in MQTT 5.0 or not: "+d.what, v.ID("4.7.2", "share-server-choice", d.id), use, func() {
			grouped(b)
			observe(d.name, ofGroups, d.look(b))
		})
	}
}

// shared311Bound judges what groups do not change where there are some: what
// holds of publishers and of plain subscriptions.
func shared311Bound(b *probe.Broker, v version) {
	It("is nothing to the publisher: each message is acknowledged", v.ID("4.7.2", "share-publisher-acknowledged"), v.Statement("v311/MQTT-3.3.4-1"), func() {
		grouped(b)
		acknowledgedThroughout(b)
	})

	It("leaves plain topics of the members to each of them", v.ID("4.7.2", "share-non-shared-topics"), v.Statement("v311/MQTT-4.5.0-1"), func() {
		grouped(b)
		topic := b.Topic()
		pair := []*probe.Client{b.Connect("one"), b.Connect("two")}
		for _, c := range pair {
			c.Subscribe(group("g", topic+"/work"), 1).Subscribe(topic+"/command", 1)
		}
		shareOut(b, topic+"/work", 6, 1, pair...)
		got := handOut(b, topic+"/command", 3, 1, 2, pair...)
		Expect(got.all()).To(ConsistOf("1", "1", "2", "2", "3", "3"), "each client gets each command")
	})
}

// grouped ends the spec where the broker does not group clients of MQTT 3.1.1
// by $share.
func grouped(b *probe.Broker) {
	GinkgoHelper()
	topic := b.Topic()
	if means := meaning(b, group("first", topic), topic); means != meansShared {
		probe.Unsupported("$share in MQTT 3.1.1 is %s", means)
	}
}

// share311Differences are what section 4.8.2 of MQTT 5.0 settles, looked at in
// MQTT 3.1.1.
var share311Differences = []shareFreedom{
	{id: "copy-per-share-name", name: "identity", what: "what makes a group", look: copyEach("groups of different names", "h", "")},
	{id: "share-name-case", name: "case", what: "names that differ in case", look: copyEach("groups whose names differ in case", "G", "")},
	{id: "copy-per-filter", name: "filters", what: "one name with several filters, also with wildcards", look: copyEach("groups of one name with different filters", "g", "/#")},
	{id: "multiple-groups", name: "several", what: "a client in several groups", look: func(b *probe.Broker) observed {
		topic := b.Topic()
		got := handOut(b, topic, 4, 1, 2, joined(b, "client", group("g", topic)).Subscribe(group("h", topic), 1))
		return times(got.total() / 4).after("a client alone in two groups gets each message ")
	}},
	{id: "later-non-shared-subscriber", name: "plain-elsewhere", what: "plain subscribers that come later", look: func(b *probe.Broker) observed {
		topic := b.Topic()
		one, two := joined(b, "one", group("g", topic)), joined(b, "two", group("g", topic))
		got := handOut(b, topic, 4, 1, 2, one, two, joined(b, "later", topic))
		if got[:2].total() == 4 && len(got[2]) == 4 {
			return observed{"independent", "a plain subscriber that comes later gets every message beside the group"}
		}
		return observed{"competing", "a plain subscriber that comes later and the group take messages from each other"}
	}},
	{id: "shared-and-non-shared", name: "plain", what: "a plain subscription beside a group", look: func(b *probe.Broker) observed {
		topic := b.Topic()
		got := handOut(b, topic, 4, 1, 2, joined(b, "client", group("g", topic)).Subscribe(topic, 1))
		return times(got.total() / 4).after("a client with a group and a plain subscription gets each message ")
	}},
	{id: "root-wildcard", name: "root-wildcard", what: "a filter that begins with a wildcard", look: func(b *probe.Broker) observed {
		topic := b.DollarTopic("x")
		c := joined(b, "client", group("g", firstLevelWild(topic)))
		exact := listeners(b, topic)
		pub := b.Connect("pub")
		publishAnywhere(b, pub, topic)
		came := gather(b, pub, 0, c).total() > 0
		carried(gather(b, pub, 0, exact...).total() > 0, "delivers no message of clients")
		return either(came, observed{"matches", "$share/g/+/t matches $x/t"}, observed{"no-match", "$share/g/+/t does not match $x/t"})
	}},
	{id: "retained", name: "retained", what: "who gets retained messages", look: retainedForGroup},
	{id: "resubscribe", name: "resubscribe", what: "a member that subscribes again", look: func(b *probe.Broker) observed {
		topic := b.Topic()
		c := joined(b, "client", group("g", topic)).Subscribe(group("g", topic), 1)
		got := shareOut(b, topic, 4, 1, c)
		c.Unsubscribe(group("g", topic))
		if left := handOut(b, topic, 4, 1, 0, c); left.total() > 0 {
			return observed{"still-member", "a member that subscribed twice is still one after UNSUBSCRIBE"}
		}
		return times(got.total() / 4).after("a member that subscribed twice gets each message ")
	}},
	{id: "session-end", name: "leaving", what: "a member whose Session has ended", look: func(b *probe.Broker) observed {
		topic := b.Topic()
		gone, stays := joined(b, "gone", group("g", topic)), joined(b, "stays", group("g", topic))
		noticed(b, gone)
		linger(b) // a server may close first, and tell the group a moment later
		if got := shareOut(b, topic, 10, 1, stays); len(got.lost(10)) > 0 {
			return observed{"some-lost", "some messages are lost with a member that has gone"}
		}
		return observed{"none-lost", "the members that are left get all messages"}
	}},
	{id: "last-member", name: "last", what: "messages that wait when the last member leaves", look: func(b *probe.Broker) observed {
		topic := b.Topic()
		sole := joined(b, "sole", group("g", topic), probe.Persistent)
		sole.Disconnect()
		shareOut(b, topic, 4, 1)
		b.Connect("clean", probe.ID(sole.ID())).Disconnect()
		if gather(b, b.Connect("pub"), 0, joined(b, "joins", group("g", topic))).total() > 0 {
			return observed{"kept", "messages that wait outlive the last member"}
		}
		return observed{"discarded", "messages that wait are deleted with the last member"}
	}},
	{id: "in-flight-qos2-reassignment", name: "qos2-begun", what: "a QoS 2 delivery that has begun when the Session ends", look: func(b *probe.Broker) observed {
		topic := b.Topic()
		one, two := b.Connect("one").Subscribe(group("g", topic), 2), b.Connect("two").Subscribe(group("g", topic), 2)
		taker, other, _ := begunByOne(b, one, two, topic, true)
		taker.Drop()
		if gather(b, b.Connect("pub"), 0, other).total() > 0 {
			return observed{"reassigned", "a QoS 2 delivery that has begun goes to another member when the Session ends"}
		}
		return observed{"not-reassigned", "a QoS 2 delivery that has begun goes to nobody else"}
	}},
	{id: "leading-slash", name: "leading-slash", what: "a filter with a slash at the beginning", look: func(b *probe.Broker) observed {
		topic := b.Topic()
		c := joined(b, "client", group("g", "/"+topic))
		pub := b.Connect("pub")
		publishAnywhere(b, pub, topic)
		publishAnywhere(b, pub, "/"+topic)
		switch got := gather(b, pub, 0, c).all(); {
		case len(got) == 2:
			return observed{"both", "$share/g//t matches t and /t"}
		case len(got) == 1:
			return either(got[0] == topic, observed{"without-slash", "$share/g//t matches t"}, observed{"with-slash", "$share/g//t matches /t"})
		}
		return observed{"neither", "$share/g//t matches neither t nor /t"}
	}},
}

// copyEach tells whether a group and another, whose name or filter is a different one,
// both get what is published.
func copyEach(what, name, tail string) func(b *probe.Broker) observed {
	return func(b *probe.Broker) observed {
		topic := b.Topic()
		got := handOut(b, topic, 4, 1, 2, joined(b, "one", group("g", topic)), joined(b, "other", group(name, topic+tail)))
		if len(got[0]) == 4 && len(got[1]) == 4 {
			return observed{"separate-groups", what + " get a copy each"}
		}
		return observed{"not-separate", what + " do not get a copy each"}
	}
}

// retainedForGroup tells which of two members that join one after the other get
// the retained message of the topic.
func retainedForGroup(b *probe.Broker) observed {
	b.Lacking("retain")
	topic := b.Topic()
	keptRetained(b, topic)
	got := [2]int{}
	for i, name := range []string{"creator", "second"} {
		got[i] = gather(b, b.Connect("pub"), 0, joined(b, name, group("g", topic))).total()
	}
	switch got {
	case [2]int{0, 0}:
		return observed{"none", "no member gets retained messages when it joins"}
	case [2]int{1, 0}:
		return observed{"first-member", "only the member that creates the group gets retained messages"}
	case [2]int{1, 1}:
		return observed{"all", "each member gets retained messages when it joins"}
	}
	return observed{"some", "some members get retained messages when they join"}
}
