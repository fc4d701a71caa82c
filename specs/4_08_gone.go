package specs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// goneMembers judges what holds of members that are away, busy or gone,
// whatever freedom the server uses.
func goneMembers(b *probe.Broker, v version) {
	one := "v5/4.8.2-one-member-gets-it"
	It("lose nothing while a member is away", v.ID("4.8.2", "no-loss-with-offline-member"), v.Statement(one), func() {
		withAway(b, b.Topic(), 20).onceEach(probe.For(one), 20, "one of two members was away")
	})
	It("lose nothing while the only member is away and another joins", v.ID("4.8.2", "no-loss-when-member-joins-offline-group"), v.Statement(one), func() {
		withWorker(b, b.Topic(), 10).onceEach(probe.For(one), 10, "the only member was away")
	})
	It("send a busy member no more than its Receive Maximum", v.ID("4.8.2", "member-receive-maximum"), v.Statement("v5/MQTT-4.9.0-2"), func() {
		open, rest := withBusy(b, b.Topic(), 20)
		if rest == 0 {
			probe.Unsupported("the member that takes one delivery at a time gets none at all")
		}
		Expect(open).To(BeNumerically("<=", 1), "the member takes one delivery at a time")
	})

	It("keep an unacknowledged QoS 1 message for one of the members", v.ID("4.8.2", "unacknowledged-qos1-kept"), Patient, v.Statement("v5/MQTT-4.4.0-1"), func() {
		Expect(openMessage(b)).NotTo(BeEmpty(), "the Session is stored: the message comes to one of the members")
	})

	after := "v5/4.8.2-qos1-redelivery-after-session-end"
	for _, e := range sessionEndings {
		It("give an unacknowledged QoS 1 message to another member when the Session ends "+e.name, v.ID("4.8.2", "qos1-reassigned", e.id), Patient, e.labels(v.Statement(after)), func() {
			topic := b.Topic()
			one, two := e.member(b, "one", group("g", topic), 1), e.member(b, "two", group("g", topic), 1)
			gone, stays := leftOpen(b, one, two, topic, e)
			a := stays.Within(e.patience(b), wire.PUBLISH)
			isOver(b, gone)
			if !a.Came { // some servers look whether a Session has expired when its client comes back
				a = stays.Answer(wire.PUBLISH)
			}
			probe.Warns(after).Expect(a).To(probe.BePacket(HaveField("Payload", "open")), "another member gets the message")
		})
	}

	It("send what another member left open with DUP 0, and with its own identifiers", v.ID("4.8.2", "reassigned-dup-and-subscription-id"), Patient, v.Statement("v5/MQTT-3.3.1-3", "v5/3.3.4-subscription-id-shared"), func() {
		b.Lacking("subscription-ids")
		topic := b.Topic()
		one, two := b.Connect("one"), b.Connect("two")
		one.SubscribeWith(identified(1, group("g", topic)))
		two.SubscribeWith(identified(2, group("g", topic)))
		_, stays := leftOpen(b, one, two, topic, sessionEndings[0])
		got := gather(b, b.Connect("pub"), 1, stays)[0]
		if len(got) == 0 {
			probe.Unsupported("nobody gets what a departed member left unacknowledged")
		}
		probe.Warns("v5/MQTT-3.3.1-3").Expect(got[0]).To(HaveField("Dup", false), "this member gets it for the first time")
		probe.For("v5/3.3.4-subscription-id-shared").Expect(identifiersOf(got[0])).To(
			HaveExactElements(map[*probe.Client]uint32{one: 1, two: 2}[stays]), "the identifier of the member that gets it")
	})

	It("send what another member left open without its identifier", v.ID("4.8.2", "reassigned-without-subscription-id"), Patient, v.Statement("v5/3.3.4-subscription-id-shared"), func() {
		b.Lacking("subscription-ids")
		topic, pub := b.Topic(), b.Connect("pub")
		one, _ := present(b, "one", probe.ID(b.ClientID()))
		one.SubscribeWith(identified(7, group("g", topic)))
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "1"})
		one.Unacknowledged()
		two := joined(b, "two", group("g", topic))
		sessionEndings[0].happens(b, one)
		got := gather(b, pub, 1, two)[0]
		if len(got) == 0 {
			probe.Unsupported("nobody gets what a departed member left unacknowledged")
		}
		Expect(identifiersOf(got[0])).To(BeEmpty(), "the member that gets it has subscribed without an identifier")
	})

	It("are nothing to the publisher: each message is acknowledged", v.ID("4.8.2", "publisher-acknowledged"), v.Statement("v5/MQTT-3.3.4-1"), func() { acknowledgedThroughout(b) })

	nobody := "v5/3.4.2.1-puback-pubrec-code-10"
	It("are not said to be without a subscriber while the only member is away", v.ID("4.8.2", "offline-member-counts-as-subscriber"), v.Statement(nobody), func() {
		topic := b.Topic()
		away := joined(b, "away", group("g", topic), probe.Persistent)
		away.Disconnect()
		pub := b.Connect("pub")
		pub.Send(wire.Publish{Topic: topic, QoS: 1, ID: 9, Payload: "waits"})
		a := pub.Answer(wire.PUBACK)
		if !a.Came {
			probe.Inconclusive("the publisher gets no PUBACK that could say so: %s", a.GomegaString())
		}
		resumed(b, "back", away.ID())
		probe.Warns(nobody).Expect(a).To(probe.BePacket(HaveField("Code", Not(Equal(byte(0x10))))), "a member will get the message")
	})
}

// leftOpen gives one of two members a message at QoS 1 that it does not
// acknowledge, ends its Session, and returns both.
func leftOpen(b *probe.Broker, one, two *probe.Client, topic string, e sessionEnding) (gone, stays *probe.Client) {
	GinkgoHelper()
	b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "open"})
	gone, stays, _ = takenByOne(b, one, two)
	e.happens(b, gone)
	return gone, stays
}

// acknowledgedThroughout asserts that publications are answered whether the group
// that they are for has a member or not.
func acknowledgedThroughout(b *probe.Broker) {
	GinkgoHelper()
	topic := b.Topic()
	pub := b.Connect("pub")
	acknowledgedAt(pub, topic, "without a member")
	member := joined(b, "member", group("g", topic), probe.Persistent)
	acknowledgedAt(pub, topic, "with a member")
	member.Drop()
	acknowledgedAt(pub, topic, "with a member that is away")
}

// acknowledgedAt asserts that publications at QoS 1 and 2 are answered.
func acknowledgedAt(pub *probe.Client, topic, when string) {
	GinkgoHelper()
	for qos, answers := range [][]wire.Type{1: {wire.PUBACK}, 2: {wire.PUBREC, wire.PUBCOMP}} {
		if qos == 0 {
			continue
		}
		id := pub.NextID()
		pub.Send(wire.Publish{Topic: topic, QoS: byte(qos), ID: id, Payload: when})
		for i, want := range answers {
			if i > 0 {
				pub.Send(wire.Ack{Type: wire.PUBREL, ID: id})
			}
			Expect(pub.Answer(want)).To(probe.BeA(want), "%s, at QoS %d", when, qos)
		}
	}
}

// brokenOff gives one of two members of stored Sessions a message at QoS 1, and
// breaks its connection.
func brokenOff(b *probe.Broker) (pub, taker, other *probe.Client) {
	GinkgoHelper()
	topic := b.Topic()
	one, two := joined(b, "one", group("g", topic), probe.Persistent), joined(b, "two", group("g", topic), probe.Persistent)
	pub = b.Connect("pub")
	pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "open"})
	taker, other, _ = takenByOne(b, one, two)
	taker.Drop()
	return pub, taker, other
}

// openMessage returns who got the message of brokenOff again: "the other member",
// "the same member", or both.
func openMessage(b *probe.Broker) (came []string) {
	GinkgoHelper()
	pub, taker, other := brokenOff(b)
	if got := gather(b, pub, 0, other); got.total() > 0 {
		came = append(came, "the other member")
	}
	again := resumed(b, "again", taker.ID())
	if got := gather(b, pub, 1-len(came), again, other); len(got[0]) > 0 {
		came = append(came, "the same member")
	} else if len(got[1]) > 0 {
		came = append(came, "the other member")
	} else if len(came) == 0 && again.Within(b.Seconds(veryLate)+b.Timeout, wire.PUBLISH).Came { // some look every fifteen seconds for what waits
		came = append(came, "the same member")
	} else if len(came) == 0 && other.WithinWhere(0, hasPayload("open"), wire.PUBLISH).Came {
		came = append(came, "the other member")
	}
	return came
}

// redelivered tells who gets an unacknowledged message again: when the connection has
// broken, and where the other member does not get it then, when the Session ends.
func redelivered(b *probe.Broker) observed {
	came := openMessage(b)
	same, other := slices.Contains(came, "the same member"), slices.Contains(came, "the other member")
	what := observed{
		either(same, either(other, "both-members", "same-member"), either(other, "other-member", "nobody")),
		"an unacknowledged message at QoS 1 is sent again to " + cmp.Or(strings.Join(came, " and to "), "nobody"),
	}
	if other {
		return what
	}
	pub, taker, stays := brokenOff(b)
	b.Connect("clean", probe.ID(taker.ID())).Disconnect()
	if gather(b, pub, 1, stays).total() > 0 {
		return what.then(observed{"then-reassigned", "to another when the Session ends"})
	}
	return what.then(observed{"then-discarded", "to no other when the Session ends"})
}

// waitingAtQoS2 tells what becomes of a QoS 2 message that waited for a member
// whose Session ended: its delivery had not begun.
func waitingAtQoS2(b *probe.Broker) observed {
	topic := b.Topic()
	sole := b.Connect("sole", probe.Persistent).Subscribe(group("g", topic), 2)
	sole.Disconnect()
	pub := b.Connect("pub")
	settled(b, pub, wire.Publish{Topic: topic, QoS: 2, Payload: "waits"})
	heir := b.Connect("heir").Subscribe(group("g", topic), 2)
	if gather(b, pub, 0, heir).total() > 0 {
		return observed{"new-member", "a QoS 2 message that waits for a member goes to one that joins"}
	}
	b.Connect("clean", probe.ID(sole.ID())).Disconnect()
	if gather(b, pub, 0, heir).total() > 0 {
		return observed{"reassigned", "a QoS 2 message that had not begun goes to another member when the Session ends"}
	}
	return observed{"discarded", "a QoS 2 message that had not begun is lost with the Session"}
}

// awayAtQoS0 tells whether messages at QoS 0 are given to a member that is away.
func awayAtQoS0(b *probe.Broker) observed {
	topic := b.Topic()
	away, here := joined(b, "away", group("g", topic), probe.Persistent), joined(b, "here", group("g", topic))
	away.Disconnect()
	pub := b.Connect("pub")
	for i := range 20 {
		pub.Publish(wire.Publish{Topic: topic, QoS: 0, Payload: fmt.Sprint(i)})
	}
	pub.Ping()
	switch n := gather(b, pub, 0, here).total(); n {
	case 20:
		return observed{"all", "all messages at QoS 0 go to the member that is connected"}
	case 0:
		return observed{"none", "no message at QoS 0 goes to the member that is connected"}
	}
	return observed{"some", "some messages at QoS 0 do not go to the member that is connected"}
}

// stranger tells whether a user gets messages of a group that another user has made.
func stranger(b *probe.Broker) observed {
	guarded := b.Variant("users")
	if b.Users == nil || b.Users.Other == nil {
		probe.SkipFor("needs a broker with two users")
	}
	owner := probe.Credentials(b.Users.Username, b.Users.Password)
	topic := b.Topic()
	filter := group("g", topic)
	owns, joins := joined(guarded, "owner", filter, owner, probe.Persistent), guarded.Connect("stranger", probe.Credentials(b.Users.Other.Username, b.Users.Other.Password))
	if said, granted := answered(joins, asked(joins, filter, 1)); !granted {
		return observed{"rejected-" + said.choice, "a user may not join the group of another: " + said.text}
	}
	owns.Disconnect()   // away: the group is still the owner's, and who of two gets a message is another matter
	for i := range 10 { // who gets a message may depend on its publisher
		burst(guarded.Connect("pub", owner), topic, 2*i, 2*i+2)
	}
	if gather(b, guarded.Connect("end", owner), 20, joins).total() == 0 {
		return observed{"not-delivered", "a user that joins the group of another gets no messages"}
	}
	return observed{"delivered", "a user that joins the group of another gets messages of it"}
}

// sentAtQoS0 tells whether another member gets a message at QoS 0 that was sent
// to one that is gone.
func sentAtQoS0(b *probe.Broker) observed {
	topic := b.Topic()
	one, two := joined(b, "one", group("g", topic)), joined(b, "two", group("g", topic))
	pub := b.Connect("pub")
	pub.Publish(wire.Publish{Topic: topic, QoS: 0, Payload: "once"})
	gone, stays, _ := takenByOne(b, one, two)
	gone.Reset()
	pub.Ping()
	if gather(b, pub, 0, stays).total() > 0 {
		return observed{"reassigned", "a message at QoS 0 that was sent to a member comes to another as well"}
	}
	return observed{"not-reassigned", "a message at QoS 0 that was sent to a member comes to no other"}
}
