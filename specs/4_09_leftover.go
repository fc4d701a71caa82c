package specs

import (
	"fmt"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// quotaLeftover holds specs of section 4.9 on what else takes from the send
// quota, and gives back.
func quotaLeftover(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("4.9 Flow control", func() {
		acks := "v5/4.9-quota-puback-error"
		It("gets quota back for a message that has expired meanwhile", v.ID("4.9", "quota-restored-for-expired"), Timing, v.Statement(acks), func() {
			sub := takesAtOnce(b, 1)
			sub.pub.Publish(wire.Publish{Topic: sub.topic, QoS: 1, Payload: "soon over", Properties: wire.Properties{lifetime(1)}})
			open := sub.Unacknowledged()
			pass(b, overdue)
			sub.publish(1)
			sub.Send(wire.Ack{Type: wire.PUBACK, ID: open.ID})
			sub.follows(acks, "PUBACK lets the next one come")
		})

		for _, other := range []bool{false, true} {
			from, name := side(b, other)
			It("keeps to the Receive Maximum with retained messages as well"+name, v.ID("4.9", "receive-maximum-applies", pathRetained.id, publisherLevel(other)), v.Statement("v5/MQTT-3.3.4-9"), func() {
				const n, most = 8, 3
				c := welcomedBy(from(), b, n, receiveMaximum(most))
				staysWithin(c, n, most)
			})

			for _, p := range pathsTo(v, pathRetained) {
				if !other && (p.name == pathLive.name || p.name == pathRepeated.name) {
					continue // these are sendQuota and quotaReset
				}
				It("keeps to the Receive Maximum with a message "+p.name+name, v.ID("4.9", "receive-maximum-applies", p.id, publisherLevel(other)), p.patience(), v.Statement("v5/MQTT-3.3.4-9"), func() {
					m := wire.Publish{Topic: b.Topic(), QoS: 1, Payload: "one of two"}
					sub := p.witnessed(journey{from: from(), to: b, message: m, twice: true, announces: []probe.Option{receiveMaximum(1)}})

					open := takingQuota(sub)

					Expect(afterPing(sub)).NotTo(ContainElement(HaveField("QoS", Not(BeZero()))), "one is open, and the Receive Maximum is 1")
					sub.Acknowledge(open)
					sub.Delivery() // the other was held back, and not lost
				})
			}
		}
	})
}

// takingQuota waits for the next delivery, which has to be one that counts, and leaves it open.
func takingQuota(c *probe.Client) wire.Publish {
	GinkgoHelper()
	p := c.Unacknowledged()
	if p.QoS == 0 {
		probe.Inconclusive("the set-up needs a delivery that takes from the quota, but %s came", p)
	}
	return p
}

// welcomedBy has n messages retained at QoS 1, and returns a client that has subscribed to all.
func welcomedBy(from, to *probe.Broker, n int, options ...probe.Option) *probe.Client {
	GinkgoHelper()
	from.Lacking("retain")
	to.Lacking("retain")
	topic := to.Topic()
	var messages []wire.Publish
	all := wire.Subscribe{} // some find nothing retained by a wildcard
	for i := range n {
		m := toKeep(fmt.Sprintf("%s/%d", topic, i), 1, fmt.Sprint(i))
		messages = append(messages, m)
		all.Subscriptions = append(all.Subscriptions, wire.Subscription{Filter: m.Topic, QoS: 1})
	}
	settled(from, from.Connect("pub"), messages...)
	c := to.Connect("later", options...)
	c.SubscribeWith(all)
	return c
}

// staysWithin asserts that no more than most of n deliveries are open while they are
// acknowledged, one after the other.
func staysWithin(c *probe.Client, n, most int) {
	GinkgoHelper()
	open := append([]wire.Publish{takingQuota(c)}, afterPing(c)...)
	for range n {
		Expect(len(open)).To(BeNumerically("<=", most), "the Receive Maximum is %d", most)
		if len(open) == 0 {
			a := c.Answer(wire.PUBLISH)
			if !a.Came {
				break // when what waits goes out is the server's business
			}
			open = append(open, a.Publish())
		}
		c.Acknowledge(open[0])
		open = append(open[1:], afterPing(c)...)
	}
}
