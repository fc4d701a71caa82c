package specs

import (
	"math"
	"slices"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// messageExpiry holds the checks of section 3.3.2.3.3, Message Expiry Interval.
func messageExpiry(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("3.3.2.3.3 Message Expiry Interval:", func() {
		expirySent(b, v)
		noExpiry(b, v)
		expired(b, v)
		expiredFor311(b, v)
		expiryZero(b, v)

		It("a message keeps the property until it expires", v.ID("3.3.2", "message-expiry-sent-until-expired"), Timing, Needs(probe.Retain), v.Statement("v5/MQTT-3.3.2-6"), func() {
			topic, pub := b.Topic(), b.Connect("pub")
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Retain: true, Payload: "soon over", Properties: wire.Properties{scenario.MessageExpiry(2)}})
			clock, came, due := b.Connect("clock"), 0, 1
			for range 6 {
				clock.Within(b.Seconds(0.3), wire.DISCONNECT)
				for _, p := range scenario.RetainedOn(b, due, topic) {
					if p.Payload != "soon over" {
						continue
					}
					came++
					Expect(p).To(scenario.HaveExpiry(0, math.MaxUint32), "PUBLISH has a Message Expiry Interval, even if little or nothing is left of it")
				}
				due = 0 // it may be over from now on
			}
			if came == 0 {
				probe.Inconclusive("the retained message did not arrive")
			}
		})
	})
}

func expirySent(b *probe.Broker, v version) {
	const sent = "v5/MQTT-3.3.2-6"

	for _, p := range []scenario.Path{scenario.PathRetained, scenario.PathQueued, scenario.PathRetainedWill, scenario.PathQueuedWill, scenario.PathQueuedShared} {
		keys := []string{sent}
		if p.Will {
			keys = append(keys, "v5/3.1.3.2.4-will-expiry-sent")
		}
		It("the interval is reduced by the time spent in the server for a message "+p.Name, v.ID("3.3.2", "message-expiry-reduced", p.ID), Timing, Needs(p.Needs...), v.Statement(keys...), func() {
			start := time.Now()
			got := scenario.DeliveryAfter(b, p)

			scenario.ExpectRemainder(b, got, b.Seconds(scenario.ExpiredSeconds), time.Since(start))
		})
	}
}

func noExpiry(b *probe.Broker, v version) {
	for _, p := range scenario.SinglePaths {
		key := "v5/3.3.2.3.3-no-expiry"
		if p.Name == scenario.PathWill.Name {
			key = "v5/3.1.3.2.4-will-expiry-absent"
		}
		for _, other := range []bool{false, true} {
			from, name := scenario.Publisher(b, other)
			It("the property is not added to a message "+p.Name+name, v.ID("3.3.2", "message-expiry-not-added", p.ID, publisherLevel(other)), Needs(p.Needs...), v.Statement(key), func() {
				got := p.DeliveryBetween(from(), b, scenario.Message(b))

				if !other {
					const year = 365 * 24 * 60 * 60
					Expect(got).NotTo(scenario.HaveExpiry(0, year), "a message without a Message Expiry Interval does not expire")
				}
				// One that never runs out is forbidden only for a Will Message of MQTT 5.0.
				judge := scenario.Either(p.Will && !other, probe.For, probe.Warns)
				judge(key).Expect(got).NotTo(scenario.HaveExpiry(0, math.MaxUint32), "the server adds no Message Expiry Interval to a message that has none")
			})
		}
	}
}

func expired(b *probe.Broker, v version) {
	const deleted = "v5/MQTT-3.3.2-5"
	for _, qos := range []byte{1, 2} {
		It("an expired message is not delivered from the queue of an offline client at QoS "+scenario.Digit(qos), v.ID("3.3.2", "expired-queued", qosLevel(qos)), Timing, Needs(probe.Sessions), needsAtQoS(qos), v.Statement(deleted), func() {
			topic := b.Topic()
			sub, resume := scenario.Offline(b, topic, qos)
			sub.Disconnect()
			pub := b.Connect("pub")
			scenario.PublishShortAndLong(pub, wire.Publish{Topic: topic, QoS: qos})
			scenario.Sleep(b, scenario.ExpiredSeconds)

			scenario.ExpectExpired(scenario.Collect(resume("again"), scenario.After(pub, topic, qos), scenario.AtLeast(1)))
		})
	}

	It("a message that expires while it waits for send quota is not delivered", v.ID("3.3.2", "expired-awaiting-quota"), Timing, v.Statement(deleted), func() {
		scenario.ExpireAwaitingQuota(b, 4, scenario.ExpectExpired) // a server may choose at random what it sends first, and then send no more
	})

	It("a message that waits for send quota after an expired one is delivered", v.ID("3.3.2", "delivered-after-expired"),
		Timing, v.Statement("v5/MQTT-4.5.0-1"), func() {
			topic := b.Topic()
			sub, pub := b.Connect("sub", scenario.WithReceiveMaximum(1)).Subscribe(topic, 1), b.Connect("pub")
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "in flight"})
			inFlight := sub.Unacknowledged()
			scenario.PublishShortAndLong(pub, wire.Publish{Topic: topic, QoS: 1})
			scenario.Sleep(b, scenario.ExpiredSeconds)

			sub.Acknowledge(inFlight)

			got := scenario.Collect(sub, scenario.Including([]string{"long"})) // a sentinel could restart a stuck queue
			Expect(got).To(ContainElement(HaveField("Payload", "long")), "the server delivers the message that has not expired")
		})

	It("removing an expired message keeps the order of the remaining queue", v.ID("3.3.2", "expired-keeps-order"), Timing, v.Statement("v5/MQTT-4.6.0-5"), func() {
		scenario.ExpireAwaitingQuota(b, 1, func(list []wire.Publish) {
			got := scenario.Payloads(list)
			for _, lasting := range []string{"long", "next", "later"} {
				if !slices.Contains(got, lasting) {
					probe.Inconclusive("of the messages that have not expired, only %q arrived", got)
				}
			}
			got = slices.DeleteFunc(got, func(s string) bool { return s == "short" })
			Expect(got).To(Equal([]string{"long", "next", "later"}), "the messages arrive in the order in which they were published")
		})
	})

	It("an expired message is not delivered from the queue of a Shared Subscription whose member is offline", v.ID("3.3.2", "expired-queued-shared"), Timing, Needs(probe.Sessions, probe.Shared), v.Statement(deleted), func() {
		topic := b.Topic()
		sub, resume := scenario.Offline(b, scenario.SharedFilter("g", topic), 1)
		sub.Disconnect()
		pub := b.Connect("pub")
		scenario.PublishShortAndLong(pub, wire.Publish{Topic: topic, QoS: 1})
		scenario.Sleep(b, scenario.ExpiredSeconds)

		again := resume("again")
		got := scenario.Collect(again, scenario.Aside(pub))
		if len(got) == 0 {
			probe.Unsupported("the broker queues nothing for a Shared Subscription whose members are offline")
		}
		scenario.ExpectExpired(got)
	})

	It("an expired will is not delivered from the queue of an offline client", v.ID("3.3.2", "expired-queued-will"), Timing, Needs(probe.QoS1, probe.Sessions, probe.Wills), v.Statement(deleted), func() {
		topic := b.Topic()
		sub, resume := scenario.Offline(b, topic, 1)
		sub.Disconnect()
		observer := scenario.Observer(b, topic)
		for _, w := range []wire.Will{
			{Payload: []byte("short"), Properties: wire.Properties{scenario.MessageExpiry(1)}},
			{Payload: []byte("long"), Properties: wire.Properties{scenario.MessageExpiry(60)}},
		} {
			w.Topic, w.QoS = topic, 1
			b.Connect("client", probe.WithWill(w)).Drop()
			// A will lives from its publication, which may be late.
			if got := scenario.AwaitPayload(observer, string(w.Payload)); got.Payload == "long" && len(scenario.ExpiryIntervals(got)) == 0 {
				probe.Blocked("v5/3.1.3.2.4-will-expiry-sent", "the will is published without its Message Expiry Interval")
			}
		}
		scenario.Sleep(b, scenario.ExpiredSeconds)

		scenario.ExpectExpired(scenario.Collect(resume("again"), scenario.After(b.Connect("end"), topic, 1), scenario.AtLeast(1)))
	})

	It("an expired retained message is not delivered", v.ID("3.3.2", "expired-retained"), Timing, Needs(probe.Retain), v.Statement("v5/3.3.1.3-retained-message-expiry"), func() {
		topic, pub := b.Topic(), b.Connect("pub")
		pub.Publish(wire.Publish{Topic: topic + "/short", QoS: 1, Retain: true, Payload: "short", Properties: wire.Properties{scenario.MessageExpiry(1)}})
		pub.Publish(wire.Publish{Topic: topic + "/long", QoS: 1, Retain: true, Payload: "long", Properties: wire.Properties{scenario.MessageExpiry(60)}})
		scenario.Sleep(b, scenario.ExpiredSeconds)

		scenario.ExpectExpired(scenario.RetainedOn(b, 1, topic+"/short", topic+"/long"))
	})

	It("an expired retained will is not delivered", v.ID("3.3.2", "expired-retained-will"), Timing, Needs(probe.Retain, probe.Wills), v.Statement("v5/3.3.1.3-retained-message-expiry", "v5/3.1.3.2.4-will-expiry-sent"), func() {
		topic := b.Topic()
		scenario.ExpectWillExpiry(scenario.RetainAsWill(b, wire.Publish{Topic: topic + "/long", Payload: "long", Properties: wire.Properties{scenario.MessageExpiry(60)}}))
		scenario.RetainAsWill(b, wire.Publish{Topic: topic + "/short", Payload: "short", Properties: wire.Properties{scenario.MessageExpiry(1)}})
		observer := scenario.Observer(b, topic+"/short")
		scenario.Sleep(b, scenario.ExpiredSeconds)

		got := scenario.RetainedOn(b, 1, topic+"/short", topic+"/long")
		scenario.RequireWillOnce(observer, "short")
		scenario.ExpectExpired(got)
	})
}

// expiredFor311 is about subscribers that know no Message Expiry Interval. Neither
// specification covers a message that crosses versions, so these checks only warn.
func expiredFor311(b *probe.Broker, v version) {
	const deleted = "v5/MQTT-3.3.2-5"
	adviseExpired := func(key string, got []wire.Publish) {
		GinkgoHelper()
		if !slices.Contains(scenario.Payloads(got), "long") {
			probe.Inconclusive("the message that has not expired did not arrive either")
		}
		probe.Warns(key).Expect(got).NotTo(ContainElement(And(HaveField("Payload", "short"), HaveField("Dup", false))), "the server sends no expired message to a client of MQTT 3.1.1")
	}
	It("an expired message is not delivered from the queue of an offline MQTT 3.1.1 client", v.ID("3.3.2", "expired-queued-v311-subscriber"), Needs(probe.QoS1), Timing, v.Statement(deleted), func() {
		topic := b.Topic()
		sub, resume := scenario.Offline(scenario.InOtherVersion(b), topic, 1)
		sub.Disconnect()
		pub := b.Connect("pub")
		scenario.PublishShortAndLong(pub, wire.Publish{Topic: topic, QoS: 1})
		scenario.Sleep(b, scenario.ExpiredSeconds)

		adviseExpired(deleted, scenario.Collect(resume("again"), scenario.After(pub, topic, 1), scenario.AtLeast(1)))
	})

	It("an expired retained message is not delivered to MQTT 3.1.1 clients either", v.ID("3.3.2", "expired-retained-v311-subscriber"), Timing, Needs(probe.Retain), v.Statement("v5/3.3.1.3-retained-message-expiry"), func() {
		old := scenario.WithRetain(scenario.InOtherVersion(b))
		topic, pub := b.Topic(), b.Connect("pub")
		for payload, seconds := range map[string]uint32{"short": 1, "long": 60} {
			pub.Publish(wire.Publish{Topic: topic + "/" + payload, QoS: 1, Retain: true, Payload: payload, Properties: wire.Properties{scenario.MessageExpiry(seconds)}})
		}
		scenario.Sleep(b, scenario.ExpiredSeconds)

		adviseExpired("v5/3.3.1.3-retained-message-expiry", scenario.RetainedOn(old, 1, topic+"/short", topic+"/long"))
	})
}

func expiryZero(b *probe.Broker, v version) {
	const zero = "v5/3.3.2.3.3-expiry-zero"
	It("a message with an interval of 0 is not queued for an offline client", v.ID("3.3.2", "message-expiry-zero-not-queued"), Timing, Needs(probe.QoS1, probe.Sessions), v.Statement(zero), func() {
		topic := b.Topic()
		sub, resume := scenario.Offline(b, topic, 1)
		sub.Disconnect()
		pub := b.Connect("pub")
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "timeless", Properties: wire.Properties{scenario.MessageExpiry(0)}})
		scenario.Sleep(b, scenario.ExpiredSeconds)

		got := scenario.Collect(resume("again"), scenario.After(pub, topic, 1))
		probe.Warns(zero).Expect(got).NotTo(ContainElement(HaveField("Dup", false)), "a message that expires at once is not kept")
	})

	It("an interval of 0 is valid", v.ID("3.3.2", "message-expiry-zero-accepted"), v.Statement(zero), func() {
		pub := b.Connect("pub")
		pub.Send(wire.Publish{Topic: b.Topic(), QoS: 1, ID: 7, Payload: "timeless", Properties: wire.Properties{scenario.MessageExpiry(0)}})

		probe.Warns(zero).Expect(pub.Answer(wire.PUBACK)).To(probe.BePacket(HaveField("Code", BeNumerically("<", 0x80))), "the server accepts the message")
	})
}
