package specs

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// sharedMembership holds the checks of section 4.8.2 on joining and leaving a group.
func sharedMembership(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("4.8.2 Shared Subscriptions:", Needs(probe.Shared), func() {
		joining(b, v)
		leaving(b, v)
		members(b, v)

		It("a member that resumes its Session is still a member", v.ID("4.8.2", "membership-resumed"), Needs(probe.Sessions), v.Statement("v5/MQTT-3.1.2-5", "v5/4.8.2-survives-creator"), func() {
			topic := b.Topic()
			c, resume := scenario.Offline(b, scenario.SharedFilter("g", topic), 1)
			for _, name := range []string{"second", "third"} {
				c.Drop()
				c = resume(name)
				b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "to the " + name})
				scenario.ExpectNext(c, "to the "+name, "the subscription is part of the Session")
			}
		})

		It("all messages queued for the only member are delivered", v.ID("4.8.2", "queued-for-only-member"), Needs(probe.QoS1, probe.Sessions), v.Statement("v5/MQTT-4.5.0-1"), func() {
			topic := b.Topic()
			c, resume := scenario.Offline(b, scenario.SharedFilter("g", topic), 1)
			c.Disconnect()
			pub := b.Connect("pub")
			scenario.PublishNumbered(pub, topic, 1, 3)
			c = resume("again")
			Expect(scenario.DistinctPayloads(scenario.Collect(c, scenario.Distinct(3)))).To(ConsistOf(scenario.Numbers(3)), "the server sends every message that was queued for the only member")
			Expect(c).To(probe.BeAlive(), "the connection stays open")
		})

		It("unacknowledged messages are retransmitted to the only member", v.ID("4.8.2", "retransmitted-to-only-member"), Needs(probe.Sessions), v.Statement("v5/MQTT-4.4.0-1"), func() {
			topic := b.Topic()
			c, resume := scenario.Offline(b, scenario.SharedFilter("g", topic), 1)
			b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "open"})
			scenario.RequireInFlight(c, c.Unacknowledged())
			c.Drop()
			Expect(resume("again").Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "open")), "the server retransmits an unacknowledged message when the member resumes its Session")
		})
	})
}

// joining judges how Sessions become members of a Shared Subscription, and
// that each is one only once.
func joining(b *probe.Broker, v version) {
	one := "v5/4.8.2-one-member-gets-it"
	for _, qos := range []byte{1, 2} {
		It("no message is lost or duplicated at QoS "+scenario.Digit(qos)+" when members join and leave", v.ID("4.8.2", "membership-changes", qosLevel(qos)), lengthy, needsAtQoS(qos), v.Statement(one), func() {
			topic := b.Topic()
			filter := scenario.SharedFilter("g", topic)
			names := []string{"one", "two", "three"}
			now := []*probe.Client{b.Connect("zero").Subscribe(filter, qos)}
			for _, name := range names {
				now = append(now, b.Connect(name).Subscribe(filter, qos))
				scenario.Distribute(b, topic, 4, qos, now...).ExpectOnceEach(probe.For(one), 4, name+" has joined")
			}
			for _, gone := range now[:len(now)-1] {
				gone.Unsubscribe(filter)
				// Whether those that have left get no more is the matter of other checks.
				scenario.Distribute(b, topic, 4, qos, now...).ExpectOnceEach(probe.For(one), 4, gone.Name()+" has left")
			}
		})
	}

	It("no message is lost or duplicated when members join while messages flow", v.ID("4.8.2", "join-during-traffic"), Needs(probe.QoS1), v.Statement(one), func() {
		topic := b.Topic()
		now, pub := []*probe.Client{}, b.Connect("pub")
		for i, name := range []string{"one", "two", "three", "four"} {
			now = append(now, scenario.Member(b, name, scenario.SharedFilter("g", topic)))
			scenario.PublishBurst(pub, topic, 10*i+1, 10*i+11)
		}
		scenario.CollectEach(b, pub, 40, now...).ExpectOnceEach(probe.For(one), 40, "nobody has left")
	})

	twice := "v5/4.8.2-resubscribe-no-double"
	It("a member that subscribes again is counted once", v.ID("4.8.2", "resubscribe-counts-once"), v.Statement(twice), func() {
		scenario.RequireLeaving(b)
		topic := b.Topic()
		filter := scenario.SharedFilter("g", topic)
		c := scenario.Member(b, "client", filter).Subscribe(filter, 1).Subscribe(filter, 1)
		scenario.Distribute(b, topic, 5, 1, c).ExpectOnceEach(probe.For(twice), 5, "one member subscribed three times")
		c.Unsubscribe(filter)
		scenario.ExpectNobodyGets(b, topic, "the first UNSUBSCRIBE ends the membership", c)
	})

	It("an offline member stays a member and is counted once when it subscribes again", v.ID("4.8.2", "resubscribe-after-resume"), Needs(probe.Sessions), v.Statement(twice, "v5/MQTT-3.1.2-5"), func() {
		topic := b.Topic()
		filter := scenario.SharedFilter("g", topic)
		first := scenario.Member(b, "first", filter, probe.Persistent)
		first.Disconnect()
		again := scenario.Resume(b, "again", first.ID())
		scenario.Distribute(b, topic, 3, 1, again).ExpectOnceEach(probe.For("v5/MQTT-3.1.2-5"), 3, "the member has reconnected")
		again.Subscribe(filter, 1)
		scenario.Distribute(b, topic, 3, 1, again).ExpectOnceEach(probe.For(twice), 3, "the member subscribed again")
		scenario.RequireLeaving(b)
		again.Unsubscribe(filter)
		scenario.ExpectNobodyGets(b, topic, "the first UNSUBSCRIBE ends the membership", again)
	})

	It("a member whose connection is taken over is counted once", v.ID("4.8.2", "takeover-counts-once"), lengthy, Needs(probe.Sessions), v.Statement(twice, one), func() {
		scenario.RequireLeaving(b)
		topic := b.Topic()
		filter := scenario.SharedFilter("g", topic)
		first, other := scenario.Member(b, "first", filter, probe.Persistent), scenario.Member(b, "other", filter)
		scenario.Distribute(b, topic, 4, 1, first, other)
		again := scenario.Resume(b, "again", first.ID())
		scenario.CollectEach(b, b.Connect("end"), 0, again) // what the last PUBACKs were for may come again
		scenario.Distribute(b, topic, 10, 1, again, other).ExpectOnceEach(probe.For(one), 10, "two members")
		again.Unsubscribe(filter)
		got := scenario.Distribute(b, topic, 10, 1, again, other)
		Expect(got.Payloads(0)).To(BeEmpty(), "the client is no longer a member")
		got[1:].ExpectOnceEach(probe.For(twice), 10, "one member is left")
	})

	detach, survives := "v5/3.10.4-shared-detach", "v5/4.8.2-survives-creator"
	It("a group survives the member that created it", v.ID("4.8.2", "group-outlives-creator"), v.Statement(detach, survives), func() {
		topic := b.Topic()
		creator, heir := scenario.Member(b, "creator", scenario.SharedFilter("g", topic)), scenario.Member(b, "heir", scenario.SharedFilter("g", topic))
		creator.Unsubscribe(scenario.SharedFilter("g", topic))
		got := scenario.Distribute(b, topic, 10, 1, creator, heir)
		Expect(got.Payloads(0)).To(BeEmpty(), "the client has left")
		got[1:].ExpectOnceEach(probe.For(detach), 10, "the other member gets all messages")
		heir.Unsubscribe(scenario.SharedFilter("g", topic))
		scenario.ExpectNobodyGets(b, topic, "the last member has left", creator, heir)
	})
}

// leaving judges how Sessions cease to be members, and what is left behind.
func leaving(b *probe.Broker, v version) {
	full, codes := "v5/4.8.2-unsubscribe-full-filter", "v5/3.11.3-unsuback-code-11"
	It("only an UNSUBSCRIBE with the full $share filter leaves the group", v.ID("4.8.2", "unsubscribe-needs-full-filter"), v.Statement(full, codes), func() {
		topic := b.Topic()
		c := scenario.Member(b, "client", scenario.SharedFilter("g", topic))
		others := scenario.UnsubackCodes(c, topic, scenario.SharedFilter("h", topic), scenario.SharedFilter("g", topic+"/#"), scenario.SharedFilter("G", topic))
		scenario.Distribute(b, topic, 3, 1, c).ExpectOnceEach(probe.For(full), 3, "the client is still a member")
		code := scenario.UnsubackCodes(c, scenario.SharedFilter("g", topic))
		scenario.ExpectNobodyGets(b, topic, "the member has left", c)
		probe.Warns(codes).Expect(code).To(HaveExactElements(byte(0)), "UNSUBACK reports that the subscription existed")
		probe.Warns(codes).Expect(others).To(HaveEach(byte(0x11)), "UNSUBACK reports that no subscription existed")
	})

	end := "v5/4.8.2-leave-on-session-end"
	for _, e := range scenario.SessionEnds {
		It("a member leaves the group when its Session ends "+e.Name, v.ID("4.8.2", "membership-ends-with-session", e.ID), Needs(probe.QoS1), Patient, timingOf(e, v.Statement(end)), func() {
			topic := b.Topic()
			gone, stays := e.Member(b, "gone", scenario.SharedFilter("g", topic), 1), scenario.Member(b, "stays", scenario.SharedFilter("g", topic))
			scenario.Distribute(b, topic, 4, 1, gone, stays)
			e.Happens(b, gone)
			got := e.PublishToRemaining(b, topic, 10, stays)
			back := scenario.RequireSessionOver(b, gone)
			if len(got.Lost(10)) > 0 && e.Late() { // it may have ended only just before the client came back
				got = scenario.Distribute(b, topic, 10, 1, stays)
			}
			got.ExpectOnceEach(probe.For(end), 10, "one member is left")
			came := scenario.Distribute(b, topic, 10, 1, back, stays)[0]
			if len(came) > 0 { // that the member is gone may come round a little later
				scenario.Settle(b)
				came = scenario.Distribute(b, topic, 10, 1, back, stays)[0]
			}
			Expect(came).To(BeEmpty(), "the client is no longer a member when it reconnects")
		})
	}

	last := "v5/4.8.2-ends-with-last"
	It("a group ends with its last member and collects no more messages", v.ID("4.8.2", "group-ends-with-last-member"), v.Statement(last), func() {
		scenario.RequireLeaving(b)
		topic := b.Topic()
		filter := scenario.SharedFilter("g", topic)
		one, two := scenario.Member(b, "one", filter), scenario.Member(b, "two", filter, probe.Persistent)
		scenario.Distribute(b, topic, 4, 1, one, two)
		one.Unsubscribe(filter)
		two.Unsubscribe(filter)
		scenario.Distribute(b, topic, 4, 1)
		got := scenario.CollectEach(b, b.Connect("pub"), 0, one.Subscribe(filter, 1), two.Subscribe(filter, 1))
		Expect(got.All()).To(BeEmpty(), "the server keeps no messages for a group without members")
		Expect(scenario.Distribute(b, topic, 4, 1, one, two).All()).To(scenario.ContainNumbers(4), "the group is created anew")
	})

	It("a group ends with its last Session, and its queued messages are deleted", v.ID("4.8.2", "queue-deleted-with-last-session"), Needs(probe.QoS1, probe.Sessions), v.Statement(last), func() {
		topic := b.Topic()
		filter := scenario.SharedFilter("g", topic)
		sole := scenario.Member(b, "sole", filter, probe.Persistent)
		sole.Disconnect()
		scenario.Distribute(b, topic, 4, 1)
		b.Connect("clean", probe.ID(sole.ID())).Subscribe(b.Topic(), 0).Disconnect() // by then all nodes know of the end
		joins := scenario.Member(b, "joins", filter)
		Expect(scenario.Collect(joins, scenario.Aside(b.Connect("pub")))).To(BeEmpty(), "the server deletes the queued messages of a group with its last Session")
		scenario.Distribute(b, topic, 4, 1, joins).ExpectOnceEach(probe.For(last), 4, "the new group")
	})
}

// members judges requests that name several filters, shared and plain.
func members(b *probe.Broker, v version) {
	It("a refused filter does not affect the shared and non-shared filters in the same SUBSCRIBE", v.ID("4.8.2", "mixed-subscribe-with-invalid-filter"), v.Statement("v5/MQTT-3.8.4-5", "v5/MQTT-4.8.2-1"), func() {
		topic := b.Topic()
		c := b.Connect("client")
		c.Send(wire.Subscribe{ID: c.NextID(), Subscriptions: []wire.Subscription{
			{Filter: scenario.SharedFilter("g", topic+"/a"), QoS: 1}, {Filter: topic + "/b", QoS: 1}, {Filter: "$share//" + topic, QoS: 1}}})
		a := c.Answer(wire.SUBACK)
		ack, _ := a.Packet.(wire.Suback)
		switch {
		case a.Closed:
			probe.Unsupported("the broker closes the connection because of one of the filters")
		case len(ack.Codes) != 3:
			probe.Inconclusive("the set-up needs a SUBACK with three codes, but %s", a.GomegaString())
		case max(ack.Codes[0], ack.Codes[1]) >= 0x80:
			probe.Unsupported("the broker does not grant the other filters: SUBACK 0x%02x", ack.Codes)
		}
		pub := b.Connect("pub")
		for _, t := range []string{"/a", "/b"} {
			for range scenario.Tries(min(ack.Codes[0], ack.Codes[1])) {
				pub.Publish(wire.Publish{Topic: topic + t, QoS: 1, Payload: t})
			}
			came := c.AnswerWhere(scenario.HasPayload(t), wire.PUBLISH)
			if came.Closed {
				probe.Unsupported("the broker closes the connection because of one of the filters")
			}
			Expect(came).To(probe.BeA(wire.PUBLISH), "%s is subscribed to: SUBACK says so", t)
			c.Acknowledge(came.Publish())
		}
		if ack.Codes[2] < 0x80 {
			single := b.Connect("single")
			if _, granted := scenario.RequestOutcome(single, scenario.SubscribePacket(single, "$share//"+topic, 1)); !granted {
				probe.Blocked("v5/MQTT-3.8.4-5", "the invalid filter is granted among others, and refused in a SUBSCRIBE of its own")
			}
		}
		probe.Reaction("v5/MQTT-4.8.2-1").Expect(ack.Codes[2]).To(BeNumerically(">=", 0x80), "a ShareName has at least one character")
	})
}
