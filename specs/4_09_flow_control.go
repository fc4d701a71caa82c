package specs

import (
	"fmt"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// flowControl holds the checks of section 4.9, Flow Control.
func flowControl(b *probe.Broker, v version) {
	Describe("4.9 Flow control:", func() {
		inFlightWindow(b, v)

		if !v.is5() {
			return
		}
		sendQuota(b, v)
		quotaReturned(b, v)
		quotaReset(b, v)
		whileBlocked(b, v)
		serverReceiveMaximum(b, v)

		acks := "v5/4.9-quota-puback-error"
		It("acknowledging a message that has since expired restores send quota", v.ID("4.9", "quota-restored-for-expired"), Timing, v.Statement(acks), func() {
			sub := scenario.ConnectWithQuota(b, 1)
			sub.Pub.Publish(wire.Publish{Topic: sub.Topic, QoS: 1, Payload: "soon over", Properties: wire.Properties{scenario.MessageExpiry(1)}})
			open := sub.Unacknowledged()
			scenario.Sleep(b, scenario.ExpiredSeconds)
			sub.Publish(1)
			sub.Send(wire.Ack{Type: wire.PUBACK, ID: open.ID})
			sub.ExpectQuotaUsed(acks, "PUBACK releases the next message")
		})

		It("retained messages respect the client's Receive Maximum", v.ID("4.9", "receive-maximum-applies", "retained"), Needs(probe.Retain), v.Statement("v5/MQTT-3.3.4-9"), func() {
			const n, most = 8, 3
			topics := scenario.FiltersBelow(b.Topic(), n) // some find nothing retained by a wildcard
			scenario.StoreRetained(b, topics...)
			c := b.Connect("later", scenario.WithReceiveMaximum(most))

			c.SubscribeWith(scenario.SubscribeWithID(0, topics...))

			scenario.ExpectWithinQuota(c, n, most)
		})
	})
}

// inFlightWindow observes the window of a server that nothing limits.
func inFlightWindow(b *probe.Broker, v version) {
	keys := []string{"v311/4.3-window", "v5/3.1.2.11.3-receive-maximum-default"}
	It("the server chooses how many messages are in flight if the client sets no Receive Maximum", v.ID(v.section("4.3", "4.9"), "default-in-flight-window"), lengthy, v.Observation(keys...), func() {
		const n = 100
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic, 1)
		b.KeepsToFilters()
		scenario.PublishNumbered(b.Connect("pub"), topic, 1, n)

		sub.Unacknowledged()
		open := 1 + len(scenario.AfterPing(sub))
		for open < n && sub.Within(scenario.GlanceWait(b), wire.PUBLISH).Came { // PINGRESP may overtake some
			open++
		}

		probe.ObserveChoice(v.key(keys...), scenario.Either(open == 1, "one", scenario.Portion(open, n)), "%d of %d messages are in flight at once", open, n)
	})
}

func sendQuota(b *probe.Broker, v version) {
	for _, most := range []uint32{1, 3} {
		It(fmt.Sprintf("each connection starts with a send quota between 1 and the Receive Maximum of %d", most), v.ID("4.9", "initial-quota", receiveMaximumLevel(most)),
			v.Statement("v5/MQTT-4.9.0-1", "v5/MQTT-3.3.4-9"), func() {
				sub := scenario.ConnectWithQuota(b, most)
				sub.Publish(scenario.AlternatingQoS(most + 3)...)
				a := sub.Answer(wire.PUBLISH)
				Expect(a).To(probe.BeA(wire.PUBLISH), "the server starts with a send quota above 0")
				scenario.ExpectInFlightAtMost(Default, append([]wire.Publish{a.Publish()}, scenario.AfterPing(sub.Client)...), most)
				sub.Reconnect(most)
				// A server may set the quota right and pass it by with what it sends again.
				scenario.ExpectInFlightAtMost(probe.For("v5/MQTT-3.3.4-9"), sub.Arrived(), most)
			})
	}

	for _, qos := range []byte{1, 2} {
		It("the server sends no more QoS 1 or 2 messages once the send quota is used up at QoS "+scenario.Digit(qos), v.ID("4.9", "stops-at-zero-quota", qosLevel(qos)), needsAtQoS(qos), v.Statement("v5/MQTT-4.9.0-2"), func() {
			sub := scenario.ConnectWithQuota(b, 1)
			sub.Publish(qos, 1, 2, qos)
			for came := range 4 {
				a := sub.Answer(wire.PUBLISH)
				if !a.Came && came < 2 {
					probe.Inconclusive("the set-up needs a message that is queued until another is acknowledged, but only %d arrived", came)
				}
				if !a.Came {
					break // whether quota comes back is the matter of other checks
				}
				Expect(scenario.AfterPing(sub.Client)).To(BeEmpty(), "the server sends no further message while one is unacknowledged and the Receive Maximum is 1")
				sub.Acknowledge(a.Publish())
			}
		})
	}

	It("queued messages are sent when send quota is restored", v.ID("4.9", "resumes-with-quota"), v.Statement("v5/MQTT-4.5.0-1"), func() {
		sub := scenario.ConnectWithQuota(b, 1)
		sub.Publish(1, 1, 1)
		got := scenario.Collect(sub.Client, scenario.Distinct(3))
		if len(scenario.DistinctPayloads(got)) < 3 { // when it goes out is the server's business
			sub.Publish(1)
			got = scenario.Collect(sub.Client, scenario.Continuing(got), scenario.Distinct(4))
			if !slices.Contains(scenario.DistinctPayloads(got), "3") {
				probe.Inconclusive("the send quota was not restored")
			}
		}
		Expect(scenario.DistinctPayloads(got)).To(ContainElements("0", "1", "2"), "no message is lost while the send quota is used up")
	})
}

// quotaReturned is about the acknowledgements that give quota back.
func quotaReturned(b *probe.Broker, v version) {
	acks := "v5/4.9-quota-puback-error"
	It("PUBACK restores send quota, whatever its Reason Code", v.ID("4.9", "quota-restored-by-puback"), v.Statement(acks), func() {
		sub := scenario.ConnectWithQuota(b, 1)
		codes := []byte{0x00, 0x80, 0x83, 0x97}
		sub.Publish(1, 1, 1, 1, 1)
		open := sub.Unacknowledged()
		for _, code := range codes {
			sub.Send(wire.Ack{Type: wire.PUBACK, ID: open.ID, Code: code})
			open = sub.ExpectQuotaUsed(acks, fmt.Sprintf("PUBACK 0x%02x releases the next message", code))
		}
	})

	It("PUBCOMP restores send quota, whatever its Reason Code", v.ID("4.9", "quota-restored-by-pubcomp"), Needs(probe.QoS2), v.Statement(acks), func() {
		sub := scenario.ConnectWithQuota(b, 1)
		sub.Publish(2, 2, 2)
		open := sub.Unacknowledged()
		for _, code := range []byte{0x00, 0x92} {
			sub.Send(wire.Ack{Type: wire.PUBREC, ID: open.ID})
			sub.Awaits(wire.PUBREL)
			sub.Send(wire.Ack{Type: wire.PUBCOMP, ID: open.ID, Code: code})
			open = sub.ExpectQuotaUsed(acks, fmt.Sprintf("PUBCOMP 0x%02x releases the next message", code))
		}
	})

	recs := "v5/4.9-quota-pubrec-error"
	It("a PUBREC with Reason Code 0x80 or above restores send quota", v.ID("4.9", "quota-restored-by-pubrec-error"), Needs(probe.QoS2), v.Statement(recs, "v5/MQTT-3.3.4-9"), func() {
		sub := scenario.ConnectWithQuota(b, 1)
		sub.Publish(2, 2, 2, 2)
		open := sub.Unacknowledged()
		for _, code := range []byte{0x80, 0x83, 0x97} {
			sub.Send(wire.Ack{Type: wire.PUBREC, ID: open.ID, Code: code})
			open = sub.ExpectQuotaUsed(recs, fmt.Sprintf("PUBREC 0x%02x releases the next message", code))
		}
		Expect(scenario.AfterPing(sub.Client)).To(BeEmpty(), "the server sends no further message while one is unacknowledged and the Receive Maximum is 1")
	})

	most := "v5/4.9-quota-not-above-initial"
	It("duplicate acknowledgements do not increase the send quota", v.ID("4.9", "no-quota-from-duplicate-puback"), v.Statement(most), func() {
		sub := scenario.ConnectWithQuotaOne(b)
		sub.Publish(1)
		settled := wire.Ack{Type: wire.PUBACK, ID: sub.Delivery().ID}
		sub.Ping()
		sub.Send(settled, settled, settled)
		if sub.BeforePing(); sub.Gone() {
			probe.Unsupported("the broker closes the connection on a duplicate acknowledgement")
		}
		sub.Publish(1, 2, 1)

		inFlight := sub.Arrived()
		scenario.ExpectInFlightAtMost(Default, inFlight, 1)
		// Nor does a PUBACK for another Packet Identifier acknowledge the message in flight.
		sub.Send(wire.Ack{Type: wire.PUBACK, ID: inFlight[0].ID ^ 0x5555})
		for _, r := range sub.BeforePing() {
			if p, ok := r.Packet.(wire.Publish); ok {
				inFlight = append(inFlight, p)
			}
		}
		scenario.ExpectInFlightAtMost(Default, append(inFlight, sub.Pending()...), 1)
	})

	It("the PUBCOMP for a retransmitted PUBREL does not raise the send quota above its initial value", v.ID("4.9", "no-quota-from-retransmitted-pubrel"), Needs(probe.QoS2, probe.Sessions), v.Statement(most), func() {
		sub := scenario.ConnectWithQuotaOne(b)
		sub.Publish(2)
		id := sub.Unacknowledged().ID
		sub.Send(wire.Ack{Type: wire.PUBREC, ID: id})
		sub.Answer(wire.PUBREL)
		sub.Reconnect(1)
		sub.Awaits(wire.PUBREL)
		sub.Send(wire.Ack{Type: wire.PUBCOMP, ID: id})
		sub.Ping()
		sub.Publish(1, 2, 1)

		scenario.ExpectInFlightAtMost(Default, sub.Arrived(), 1)
	})
}

// quotaReset is about the send quota of a Session that is resumed.
func quotaReset(b *probe.Broker, v version) {
	const most = "v5/MQTT-3.3.4-9"
	keys := []string{"v5/4.9-quota-reset", "v5/3.1.2.11.3-receive-maximum-per-connection", most}
	It("each connection starts with a fresh send quota, which retransmissions also use", v.ID("4.9", "quota-reset-on-reconnect"), Needs(probe.Sessions), v.Statement(keys...), func() {
		sub := scenario.ConnectWithQuota(b, 2)
		sub.Publish(1, 1, 1, 1, 1)
		n := uint32(len(sub.Arrived()))
		sub.Reconnect(n)

		a := sub.Answer(wire.PUBLISH)
		if !a.Came {
			scenario.RequireRetransmission(b, n)
		}
		Expect(a).To(probe.BeA(wire.PUBLISH), "the quota of the previous connection is restored")
		got := append([]wire.Publish{a.Publish()}, scenario.AfterPing(sub.Client)...)
		scenario.ExpectInFlightAtMost(probe.For(most), got, n)
		for i := 0; i < sub.Messages; i++ {
			if i == len(got) {
				got = append(got, sub.Unacknowledged())
			}
			sub.Acknowledge(got[i])
		}
	})
}

// whileBlocked is about what goes on while the quota is used up.
func whileBlocked(b *probe.Broker, v version) {
	for _, qos := range []byte{1, 2} {
		It("the server still answers other packets while a message at QoS "+scenario.Digit(qos)+" uses up the send quota", v.ID("4.9", "answers-at-zero-quota", qosLevel(qos)), needsAtQoS(qos), v.Statement("v5/MQTT-3.3.4-10", "v5/MQTT-4.9.0-3"), func() {
			twin := b.Connect("twin")
			twin.Publish(wire.Publish{Topic: b.Topic(), QoS: scenario.QoSUpTo(twin, 2), Payload: "twin"})
			sub, open := scenario.BlockedClient(b, qos)
			other := b.Topic()
			requests := []request{
				{wire.Subscribe{ID: 11, Subscriptions: []wire.Subscription{{Filter: other}}}, wire.SUBACK},
				{wire.Unsubscribe{ID: 12, Filters: []string{other}}, wire.UNSUBACK},
				{wire.Publish{Topic: other, QoS: 1, ID: 13}, wire.PUBACK},
				{wire.Pingreq{}, wire.PINGRESP},
			}
			if sub.MaximumQoS() == 2 {
				requests = append(requests,
					request{wire.Publish{Topic: other, QoS: 2, ID: 14}, wire.PUBREC},
					request{wire.Ack{Type: wire.PUBREL, ID: 14}, wire.PUBCOMP})
			}
			for _, c := range requests {
				sub.Send(c.request)
				Expect(sub.Answer(c.answer)).To(probe.BeA(c.answer), "%s is not held back", c.answer)
			}
			if open.QoS == 2 {
				sub.Send(wire.Ack{Type: wire.PUBREC, ID: open.ID})
				Expect(sub.Answer(wire.PUBREL)).To(probe.BeA(wire.PUBREL), "PUBREL is not held back")
			}
		})
	}

	It("the server still processes a client's packets while the send quota is used up", v.ID("4.9", "processes-at-zero-quota"), v.Statement("v5/MQTT-4.9.0-3", "v5/MQTT-3.3.4-10"), func() {
		twin := b.Connect("twin")
		top := scenario.QoSUpTo(twin, 2)
		twin.Publish(wire.Publish{Topic: b.Topic(), QoS: top, Payload: "twin"})
		sub, open := scenario.BlockedClient(b, 1)
		there, back := b.Topic(), b.Topic()
		other := b.Connect("other").Subscribe(there, top)
		for qos := range top + 1 {
			// The last one is in use until its PUBACK, which may come behind the delivery.
			id := sub.NextID()
			for range scenario.Tries(qos) {
				sub.Send(wire.Publish{Topic: there, QoS: qos, ID: id, Payload: "at " + scenario.Digit(qos)})
			}
			if qos == 2 && sub.Answer(wire.PUBREC).Came {
				sub.Send(wire.Ack{Type: wire.PUBREL, ID: id})
			}
			Expect(scenario.ArrivalOf(other, "at "+scenario.Digit(qos))).To(probe.BeA(wire.PUBLISH), "the server forwards the client's message")
		}
		sub.Subscribe(back, 1)
		other.Publish(wire.Publish{Topic: back, QoS: 1, Payload: "new"})
		sub.Acknowledge(open)
		got := []string{}
		for range 3 { // two waited before
			if a := sub.Answer(wire.PUBLISH); a.Came {
				got = append(got, a.Publish().Payload)
				sub.Acknowledge(a.Publish())
			}
		}
		if len(got) < 3 { // at QoS 0 it needs no quota
			other.Publish(wire.Publish{Topic: back, Payload: "light"})
			a := sub.Answer(wire.PUBLISH)
			if p, ok := a.Packet.(wire.Publish); ok && p.Payload == "new" {
				got = append(got, p.Payload)
			} else if a.Came {
				probe.Inconclusive("the new subscription exists, but the send quota for its message was not restored")
			}
		}
		Expect(got).To(ContainElement("new"), "the new subscription delivers messages")
	})

	It("the server may send or hold QoS 0 messages while the send quota is used up", v.ID("4.9", "qos0-at-zero-quota"), v.Observation("v5/4.9-qos0-while-blocked"), func() {
		sub, _ := scenario.BlockedClient(b, 1)
		sub.Publish(0)
		value := scenario.Observed{Choice: "held", Text: "wait"}
		// PINGRESP may overtake it, and a sentinel would wait with it.
		if len(scenario.AfterPing(sub.Client)) > 0 || sub.Within(scenario.ShortWait(b), wire.PUBLISH).Came {
			value = scenario.Observed{Choice: "sent", Text: "are sent"}
		}
		probe.ObserveChoice("v5/4.9-qos0-while-blocked", value.Choice, "messages at QoS 0 %s while the send quota of the client is used up", value)
	})
}

// serverReceiveMaximum is about clients that use up the server's window.
func serverReceiveMaximum(b *probe.Broker, v version) {
	exceeded, code := "v5/3.3.4-receive-maximum-exceeded", "v5/3.14.2.1-disconnect-code-93"
	for _, qos := range []byte{1, 2} {
		It("the server disconnects a client that exceeds its Receive Maximum with a message at QoS "+scenario.Digit(qos), v.ID("4.9", "server-receive-maximum-exceeded", qosLevel(qos)),
			v.Statement("v5/MQTT-3.3.4-7", exceeded, code), func() {
				r, watch := scenario.SmallServerQuota(b), b.Bystander()
				pub := r.Connect("pub")
				r.Use(pub, 1)

				pub.SendBytes(wire.Bytes(b.Version, wire.Publish{Topic: r.Topic, QoS: qos, ID: r.Most + 1, Payload: "beyond"}))

				judge := probe.Reaction("v5/MQTT-3.3.4-7")
				judge.Expect(pub).To(probe.BeClosed(), "the server closes the connection with %d messages in flight and a Receive Maximum of %d", r.Most+1, r.Most)
				scenario.AdviseDisconnect(pub, exceeded, 0x93)
				before := scenario.Collect(r.Sub, scenario.After(r.Connect("end"), r.Topic, qos))
				judge.Expect(before).NotTo(ContainElement(HaveField("Payload", "beyond")), "the server does not forward the excess message")
				watch.Unharmed()
			})
	}

	It("the server repeatedly accepts as many messages in flight as its Receive Maximum", v.ID("4.9", "server-receive-maximum-usable"), lengthy, v.Statement(exceeded, code), func() {
		r := scenario.SmallServerQuota(b)
		pub := r.Connect("pub")
		pub.Publish(wire.Publish{Topic: r.Topic, QoS: 2, Payload: scenario.Control})
		for round := range uint16(3) {
			for i := range r.Most {
				pub.Send(wire.Publish{Topic: r.Topic, QoS: 2, ID: 1 + round*r.Most + i, Payload: "within"})
				Expect(pub.Answer(wire.PUBREC)).To(probe.BeA(wire.PUBREC), "the server closes the connection with %d messages in flight and a Receive Maximum of %d", i+1, r.Most)
			}
			for i := range r.Most {
				pub.Send(wire.Ack{Type: wire.PUBREL, ID: 1 + round*r.Most + i})
				pub.Awaits(wire.PUBCOMP)
			}
		}
	})

	keys := []string{"v5/4.9-quota-reset", "v5/3.1.2.11.3-receive-maximum-per-connection"}
	It("the server's Receive Maximum applies afresh to a new connection, even with messages in flight in the Session", v.ID("4.9", "server-quota-reset-on-reconnect"), Needs(probe.Sessions), v.Statement(keys...), func() {
		r, id := scenario.SmallServerQuota(b), b.ClientID()
		pub := scenario.Resumable(r.Broker, "pub", id)
		r.Use(pub, 1)
		pub.Drop()
		again := scenario.Resume(r.Broker, "again", id)
		for i := range r.Most {
			again.Send(wire.Publish{Topic: r.Topic, QoS: 2, ID: 1 + r.Most + i, Payload: "within"})
			probe.Warns(keys[0]).Expect(again.Answer(wire.PUBREC)).To(probe.BeA(wire.PUBREC), "the server accepts %d messages in flight on this connection with a Receive Maximum of %d", i+1, r.Most)
		}
	})
}

// request is a packet and the type of its answer.
type request struct {
	request wire.Packet
	answer  wire.Type
}
