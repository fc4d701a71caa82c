package specs

import (
	"fmt"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// comesAgain holds specs on what may come again and what may not, when a client
// repeats what it publishes or comes back for what it subscribed to.
func comesAgain(b *probe.Broker, v version) {
	Describe("4.3 QoS", func() {
		It("0 brings nothing again that the client had read before it was away", v.ID("4.3.1", "qos0-not-retransmitted"), v.Statement("v311/MQTT-4.3.1-1", "v5/MQTT-4.3.1-1"), func() {
			topic := b.Topic()
			sub, resume := away(b, topic, 0)
			pub := b.Connect("pub")
			for i := range 10 {
				// At QoS 1 it may come twice to a subscription at QoS 0, at any time.
				pub.Publish(wire.Publish{Topic: topic, QoS: byte(i % 2 * 2), Payload: fmt.Sprint(i)})
				found(sub, fmt.Sprint(i))
			}
			sub.Drop()
			again := resume("again")
			again.Ping()
			Expect(again.DeliveredBefore(pub.Sentinel(topic, 0))).To(BeEmpty(), "at most once")
		})

		It("2 brings a message once to who takes it at QoS 0, however often it is repeated", v.ID("4.3.3", "duplicate-to-qos0-subscriber"), v.Statement("v311/MQTT-4.3.3-2", "v5/MQTT-4.3.3-10"), func() {
			id, topic := b.ClientID(), b.Topic()
			sub := b.Connect("sub").Subscribe(topic, 0)
			open := wire.Publish{Topic: topic, QoS: 2, ID: 7, Payload: "once"}
			half(b, id, open)
			open.Dup = true
			resumed(b, "again", id).Publish(open)
			found(sub, "once") // at QoS 0 it need not come
			Expect(sub.DeliveredBefore(b.Connect("pub").SentinelAside(sub))).To(BeEmpty(), "it is passed on once")
		})
	})

	Describe("3.3.1 PUBLISH flags", func() {
		It("DUP is 0 also on what the publisher repeats itself", v.ID("3.3.1", "dup-publisher-retransmission"), v.Statement("v311/MQTT-3.3.1-3", "v5/MQTT-3.3.1-3"), func() {
			id, topic := b.ClientID(), b.Topic()
			sub := b.Connect("sub").Subscribe(topic, 1)
			open := wire.Publish{Topic: topic, QoS: 1, ID: 7, Payload: "repeated"}
			first := resumable(b, "first", id)
			first.Send(open)
			first.Drop()
			open.Dup = true
			resumed(b, "again", id).Publish(open)
			got := collected(sub, b.Connect("pub").SentinelAside(sub), 1)
			Expect(got).NotTo(BeEmpty(), "it is delivered, once or twice")
			Expect(got).To(HaveEach(HaveField("Dup", false)), "no delivery is a repetition of the server's")
		})

		identifierAgain(b, v)
	})

	Describe("3.10 UNSUBSCRIBE", func() {
		It("that is sent together with its SUBSCRIBE ends it", v.ID("3.10.4", "pipelined-subscribe-unsubscribe"), v.Statement("v311/MQTT-3.10.4-2", "v5/MQTT-3.10.4-2"), func() {
			topic := b.Topic()
			c, pub := b.Connect("client"), b.Connect("pub")
			c.Send(wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: topic, QoS: 1}}}, wire.Unsubscribe{ID: 2, Filters: []string{topic}})
			made, ended := c.Awaits(wire.SUBACK), c.Awaits(wire.UNSUBACK)
			if ended.Seq < made.Seq || refusedFilters(ended) > 0 {
				probe.Unsupported("the broker deals with UNSUBSCRIBE before the subscription is made, or refuses it: %s", ended.GomegaString())
			}
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "later"})
			Expect(c.DeliveredBefore(pub.SentinelAside(c))).To(BeEmpty(), "the subscription has ended")
		})
	})
	if !v.is5() {
		return
	}
	key := "v5/MQTT-3.3.1-13"
	It("3.8.3.1 Retain As Published may hold for one of the filters that match", v.ID("3.8.3", "retain-as-published-overlap"), v.Observation(key), func() {
		b.Lacking("retain", "wildcard")
		later, earlier := copiesRetain(b, 1), copiesRetain(b, 0)
		if len(later) == 0 || len(earlier) == 0 {
			probe.Inconclusive("no copy of the message came")
		}
		probe.ObserveChoice(key, "wildcard-"+retainChoice(later)+"-exact-"+retainChoice(earlier), "one of two matching filters has Retain As Published: the copies have RETAIN %v, and %v where it is the earlier filter, without a wildcard", later, earlier)
	})
}

// retainChoice is the choice for the sorted flags of copiesRetain.
func retainChoice(flags []string) string {
	if flags[0] != flags[len(flags)-1] {
		return "mixed"
	}
	return either(len(flags) > 1, "all-", "") + either(flags[0] == "true", "set", "cleared")
}

// copiesRetain returns, sorted, the RETAIN flags of what a client gets of a message
// that matches two of its filters, one of them with Retain As Published: that without a
// wildcard, which is subscribed to first, or the other.
func copiesRetain(b *probe.Broker, which int) []string {
	GinkgoHelper()
	topic, pub, c := b.Topic(), b.Connect("pub"), b.Connect("client")
	for i, filter := range []string{topic + "/a", topic + "/#"} {
		// Retain Handling 2: a server that looks up what is retained behind SUBACK would find the message.
		c.SubscribeWith(wire.Subscribe{Subscriptions: []wire.Subscription{{Filter: filter, QoS: 1, RetainHandling: 2, RetainAsPublished: i == which}}})
	}
	retained(pub, topic+"/a", 1, "kept")
	flags := []string{}
	// The publisher sends the sentinel, too: one of another client may overtake
	// a message that is acknowledged before it is passed on.
	seen := map[uint16]bool{}
	for _, p := range collected(c, pub.SentinelAside(c), 1) {
		if p.ID == 0 || !seen[p.ID] { // under its identifier a copy is one that is sent again
			flags = append(flags, fmt.Sprint(p.Retain))
		}
		seen[p.ID] = true
	}
	slices.Sort(flags)
	return flags
}

// identifierAgain is about a Packet Identifier that a delivery was sent again
// under, and that is free after that.
func identifierAgain(b *probe.Broker, v version) {
	for _, c := range []struct {
		qos  byte
		keys []string
	}{
		{1, []string{"v311/MQTT-4.3.2-1", "v5/MQTT-4.3.2-2"}},
		{2, []string{"v311/MQTT-4.3.3-1", "v5/MQTT-4.3.3-2"}},
	} {
		It("DUP is 0 on a new message under the Packet Identifier of one that came again at QoS "+digit(c.qos), v.ID("3.3.1", "dup-reused-identifier", qosLevel(c.qos)), v.Statement(c.keys...), func() {
			topic := b.Topic()
			sub, resume := away(b, topic, c.qos)
			pub := b.Connect("pub")
			pub.Publish(wire.Publish{Topic: topic, QoS: c.qos, Payload: "comes again"})
			sub.Unacknowledged()
			sub.Drop()
			sub = resume("again")
			again := sub.Delivery()
			if !again.Dup {
				probe.Inconclusive("the set-up needs a message that is sent again with DUP 1")
			}

			Expect(comesRound(b, pub, sub, again)).To(HaveField("Dup", false), "it is sent for the first time")
		})
	}
}

// comesRound publishes until a delivery has the Packet Identifier of an earlier
// one, which is done with: first in the same Session, then in a new one of the
// client. A server that numbers its deliveries up to 65535 comes to it in
// neither, unless it counts by Session.
func comesRound(b *probe.Broker, pub, sub *probe.Client, earlier wire.Publish) wire.Publish {
	GinkgoHelper()
	const most = 20
	for range most {
		pub.Publish(wire.Publish{Topic: earlier.Topic, QoS: earlier.QoS, Payload: "in the same Session"})
		if p := sub.Delivery(); p.ID == earlier.ID {
			return p
		}
	}
	sub.Disconnect()
	anew := b.Connect("anew", probe.ID(sub.ID())).Subscribe(earlier.Topic, earlier.QoS)
	for range most {
		pub.Publish(wire.Publish{Topic: earlier.Topic, QoS: earlier.QoS, Payload: "in a new Session"})
		if p := anew.Delivery(); p.ID == earlier.ID {
			return p
		}
	}
	probe.Unsupported("the broker did not use the Packet Identifier %d again for %d messages, nor in a new Session", earlier.ID, most)
	return wire.Publish{}
}
