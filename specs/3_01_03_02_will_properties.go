package specs

import (
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// willProperties holds the checks of section 3.1.3.2, Will Properties.
func willProperties(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("3.1.3.2.2 Will Delay Interval:", Needs(probe.Wills), Patient, func() {
		willDelayed(b, v)
		willCancelled(b, v)
		willAtSessionEnd(b, v)
	})

	Describe("3.3.2.3.3 Message Expiry Interval:", Needs(probe.Wills, probe.Sessions), func() { willExpiryStartsOnPublication(b, v) })
	Describe("3.3.2.3 PUBLISH Properties:", func() { willPayloadFormatValidation(b, v) })
	Describe("3.1.3.2 Will Properties:", func() { brokenWill(b, v) })
	Describe("3.1.2.5 Will Message:", Needs(probe.Sessions), Patient, func() { resumeDuringWillDelay(b) })

}

func willDelayed(b *probe.Broker, v version) {
	It("the will is published when the delay has passed, not before", v.ID("3.1.3", "will-delayed"), Needs(probe.Sessions), Timing, v.Statement("v5/MQTT-3.1.2-8", "v5/4.1-will-in-session", "v5/MQTT-3.1.2-10"), func() {
		id := b.ClientID()
		c, sub, topic := scenario.DelayedWillClient(b, id, 2)
		start := time.Now()

		c.Drop()

		a := scenario.AwaitWill(b, sub, 2)
		Expect(a).To(scenario.BeWill(), "the will is published when its delay is over")
		again := scenario.Resume(b, "again", id) // a will waits no longer than its Session lasts
		// A server may count in whole seconds.
		Expect(a.At.Sub(start)).To(BeNumerically(">", b.Seconds(0.9)), "the server delays the will by two seconds")
		sub.Acknowledge(a.Publish())
		again.Drop()
		once := scenario.Collect(sub, scenario.After(b.Connect("pub"), topic, 1))
		probe.For("v5/MQTT-3.1.2-10").Expect(once).To(BeEmpty(), "a will is published once")
	})
}

func willCancelled(b *probe.Broker, v version) {
	returned := "v5/MQTT-3.1.3-9"
	It("the will is cancelled if the client reconnects before the delay has passed", v.ID("3.1.3", "delayed-will-cancelled-by-resume"), Needs(probe.Sessions), Timing, v.Statement(returned), func() {
		id := b.ClientID()
		c, sub, topic := scenario.DelayedWillClient(b, id, 2)
		start := time.Now()
		c.Drop()

		again := scenario.ResumeBeforeWill(b, id, start)

		scenario.Sleep(b, 2.7)
		pub := b.Connect("pub")
		Expect(scenario.Collect(sub, scenario.After(pub, topic, 1))).To(BeEmpty(), "the server does not publish a delayed will if the Session is resumed before the delay is over")
		again.Disconnect()
		scenario.Settle(b)
		Expect(scenario.Collect(sub, scenario.After(pub, topic, 1))).To(BeEmpty(), "the server does not publish the cancelled will when the client later sends DISCONNECT")
	})

	taken := "v5/3.1.3.2.2-no-will-on-takeover-with-delay"
	It("the will is cancelled if the client takes over its own connection", v.ID("3.1.3", "delayed-will-cancelled-by-takeover"), Needs(probe.Sessions), Timing, v.Statement(taken, returned), func() {
		const clients = 6 // the end of the old connection may race with the new one
		ids := []string{b.ClientID()}
		_, sub, topic := scenario.DelayedWillClient(b, ids[0], 2)
		for len(ids) < clients {
			id := b.ClientID()
			scenario.LongSession(b, id, topic+"/none", scenario.ResumeOption, scenario.WithWill(topic, scenario.WillDelay(2)))
			ids = append(ids, id)
		}

		for _, id := range ids {
			scenario.ResumeBeforeWill(b, id, time.Now())
		}

		scenario.Sleep(b, 2.7)
		got := scenario.Collect(sub, scenario.After(b.Connect("pub"), topic, 1))
		probe.Advice(taken).Expect(got).To(BeEmpty(), "the Session continues on the new connection") // only a comment in 3.1.3.2.2 says so
		probe.For(returned).Expect(got).To(BeEmpty(), "the server does not publish a delayed will if the Session is resumed before the delay is over")
	})
}

func willAtSessionEnd(b *probe.Broker, v version) {
	key := "v5/3.1.3.2.2-will-at-session-end"
	It("the will is published early if the Session ends with the connection", v.ID("3.1.3", "delayed-will-on-session-end"), v.Statement(key), func() {
		topic := b.Topic("will")
		sub := b.Connect("sub").Subscribe(topic, 1)
		c, ack := scenario.ConnectWithConnack(b, "client", scenario.WithWill(topic, scenario.WillDelay(scenario.LongExpiry)))
		scenario.RequireSessionEnded(ack)

		c.Drop()

		Expect(scenario.AwaitWillAtSessionEnd(b, sub)).To(scenario.BeWill(), "the server publishes a delayed will when the Session ends")
	})

	It("the will is published early if the Session expires first", v.ID("3.1.3", "delayed-will-on-session-expiry"), Needs(probe.Sessions), Timing, v.Statement(key, "v5/MQTT-3.1.2-8"), func() {
		topic := b.Topic("will")
		sub := b.Connect("sub").Subscribe(topic, 1)
		c := scenario.StoredSession(b, 1, b.ClientID(), topic+"/none", scenario.WithWill(topic, scenario.WillDelay(scenario.LongExpiry)))

		c.Drop()

		Expect(scenario.AwaitWill(b, sub, 1)).To(scenario.BeWill(), "the server publishes a delayed will when the Session ends")
	})

	It("a delayed will with Will Retain 1 is retained", v.ID("3.1.3", "delayed-will-retained"), Needs(probe.Sessions, probe.Retain), Timing, v.Statement("v5/MQTT-3.1.2-15"), func() {
		topic := b.Topic("will")
		sub := b.Connect("sub").Subscribe(topic, 1)
		w := wire.Will{Topic: topic, QoS: 1, Retain: true, Payload: []byte("gone"), Properties: wire.Properties{scenario.WillDelay(1)}}
		scenario.LongSession(b, b.ClientID(), topic+"/none", probe.WithWill(w)).Drop()
		scenario.Needed(scenario.AwaitWill(b, sub, 1), topic)
		scenario.AwaitStored(b, scenario.Retained(topic, 1, "gone"))

		Expect(scenario.FindRetained(b, topic)).To(scenario.BeWill(), "the server sends a delayed will with Will Retain 1 to a later subscriber")
	})

	clean := "v5/3.1.3.2.2-will-on-takeover-clean-start"
	It("a pending will is published if a clean start ends the offline Session", v.ID("3.1.3", "pending-will-on-clean-start"), Needs(probe.Sessions), v.Statement(clean), func() {
		id := b.ClientID()
		older, sub, _ := scenario.DelayedWillClient(b, id, scenario.LongExpiry)
		scenario.MustDrop(b, older)

		if _, ack := scenario.ConnectWithConnack(b, "newer", probe.ID(id)); ack.SessionPresent() {
			probe.Inconclusive("the set-up needs Clean Start to end the Session, but CONNACK has Session Present 1")
		}

		// Only a warning: MQTT-3.1.2-8 exempts any new connection within the delay.
		probe.Warns(clean).Expect(scenario.AwaitWillAtSessionEnd(b, sub)).To(scenario.BeWill(), "the server publishes a delayed will when Clean Start ends the Session")
	})

	It("the will is published early if a clean start takes over the connection", v.ID("3.1.3", "delayed-will-on-clean-start"), Needs(probe.Sessions), v.Statement(clean), func() {
		id := b.ClientID()
		older, sub, _ := scenario.DelayedWillClient(b, id, scenario.LongExpiry)

		_, ack := scenario.ConnectWithConnack(b, "newer", probe.ID(id))
		older.Within(scenario.TakeoverWait(b)) // for no packet, but the end
		if !older.Gone() {
			probe.Blocked("v5/MQTT-3.1.4-3", "the older connection is not closed")
		}
		if ack.SessionPresent() {
			probe.Inconclusive("the set-up needs Clean Start to end the Session, but CONNACK has Session Present 1")
		}

		probe.Warns(clean).Expect(scenario.AwaitWillAtSessionEnd(b, sub)).To(scenario.BeWill(), "the server publishes a delayed will when Clean Start ends the Session")
	})
}

func willExpiryStartsOnPublication(b *probe.Broker, v version) {
	const sent = "v5/3.1.3.2.4-will-expiry-sent"
	It("the interval of a will starts at its publication, not when the connection closes", v.ID("3.1.3", "will-expiry-starts-on-publication"), Timing, v.Statement(sent), func() {
		const delay = 3
		id, topic := b.ClientID(), b.Topic("will")
		sub := b.Connect("sub").Subscribe(topic, 1)
		c := b.Connect("client", probe.ID(id), probe.Persistent, probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte("late"),
			Properties: wire.Properties{scenario.MessageExpiry(60), {ID: wire.WillDelayInterval, Int: delay}}}))
		c.Subscribe(topic+"/none", 1) // some servers keep no empty Session
		start := time.Now()
		c.Drop()
		a := sub.Within(scenario.LateWait(b, delay), wire.PUBLISH)
		got := scenario.Needed(a, topic)
		since := max(0, time.Since(start)-b.Seconds(delay))
		scenario.Resume(b, "again", id) // a will waits no longer than its Session lasts

		scenario.ExpectRemainder(b, got, 0, since)
	})
}

func willPayloadFormatValidation(b *probe.Broker, v version) {
	const checkWill = "v5/3.1.3.2.3-will-payload-format-check"
	format := wire.Properties{{ID: wire.PayloadFormatIndicator, Int: 1}}
	It("the server may validate the payload of a will against its Payload Format Indicator", v.ID("3.1.3", "will-payload-format-validation"), v.Observation(checkWill), func() {
		topic := b.Topic("will")
		sub := b.Connect("sub").Subscribe(topic, 1)
		c := b.Open("client")
		c.Send(b.ConnectPacket(probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte("\xff"), Properties: format})))
		ack := c.Answer(wire.CONNACK)
		if !scenario.IsSuccess(ack) {
			codes := scenario.DescribeCodes(c.History())
			probe.ObserveChoice(checkWill, "rejected-"+codes.Choice, "a will whose payload does not match its Payload Format Indicator is refused: %s", codes)
			return
		}
		c.Drop()

		what := scenario.DescribeFate([]wire.Publish{sub.Delivery()})
		probe.ObserveChoice(checkWill, what.Choice, "a will whose payload does not match its Payload Format Indicator is accepted, and %s", what)
	})
}

func brokenWill(b *probe.Broker, v version) {
	for _, s := range scenario.SingleMessageProperties {
		It("a will with "+s.ID.String()+" twice is refused", v.ID("3.1.3", "duplicate-will-property", propertyLevel(s.ID)), v.Statement(s.InAWill), func() {
			scenario.ExpectWillPropertiesRejected(b, probe.Reaction(s.InAWill), "the property may appear only once", wire.Properties{s.Property}, wire.Properties{s.Property, s.Other})
		})
	}

	const value = "v5/3.1.3.2.3-will-payload-format-value"
	It("a will with Payload Format Indicator 2 is refused", v.ID("3.1.3", "invalid-will-payload-format-indicator"), v.Statement(value), func() {
		scenario.ExpectWillPropertiesRejected(b, probe.Reaction(value), "Payload Format Indicator is 0 or 1",
			wire.Properties{{ID: wire.PayloadFormatIndicator, Int: 1}}, wire.Properties{{ID: wire.PayloadFormatIndicator, Int: 2}})
	})
}

func resumeDuringWillDelay(b *probe.Broker) {
	It("a pending delayed will does not affect deliveries to the reconnected client", v5.ID("3.1.3", "delayed-will-keeps-deliveries"), v5.Statement("v5/MQTT-4.5.0-1"), func() {
		id, topic := b.ClientID(), b.Topic()
		session := scenario.WithSessionExpiry(300)
		for _, name := range []string{"first", "second", "third"} {
			c := b.Connect(name, probe.ID(id), session, scenario.WithWill(b.Topic("will"), scenario.WillDelay(200))).Subscribe(topic, 1)
			b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "to the " + name})
			scenario.ExpectNext(c, "to the "+name, "the subscription delivers messages")
			c.Drop()
		}
	})
}
