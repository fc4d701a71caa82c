package specs

import (
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// qosAlongPaths holds the specs of section 3.8.4 on the QoS of a delivery, for
// every way in which a message comes to a subscriber and publishers of both
// versions.
func qosAlongPaths(b *probe.Broker, v version) {
	Describe("3.8.4 Delivered QoS", func() {
		for _, p := range pathsTo(v, pathRepeated) {
			for _, other := range []bool{false, true} {
				if p.name == pathLive.name && !other {
					continue // section 3.8 has them one by one
				}
				publisher, name := side(b, other)
				It("is the lower of the published and the granted for a message "+p.name+name, v.ID("3.8.4", "delivered-qos", p.id, publisherLevel(other)), Patient, v.Statement("v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"), func() {
					from := publisher()
					for _, l := range everyLevel() {
						m := message(b)
						m.QoS = l.published
						sub := p.carry(journey{from: from, to: b, message: m, asked: &l.granted})
						if p.mayLose(l) {
							l.ifItComes(v, rest(sub, from, m.Topic))
							continue
						}

						a := sub.Answer(wire.PUBLISH)
						if !a.Came {
							probe.Inconclusive("no message came: %s", a.GomegaString())
						}
						Expect(a).To(probe.BePacket(HaveField("QoS", min(l.published, l.granted))), "published at QoS %d, granted QoS %d", l.published, l.granted)
						l.comesOnce(v, sub, a, from, p.name == pathRetained.name)
					}
				})
			}
		}
	})
}

// levels are the QoS of a publication and of a subscription.
type levels struct{ published, granted byte }

// rest returns what else comes to a client on a topic.
func rest(sub *probe.Client, from *probe.Broker, topic string) []wire.Publish {
	GinkgoHelper()
	return slices.DeleteFunc(sub.DeliveredBefore(from.Connect("end").SentinelAside(sub)), func(p wire.Publish) bool { return p.Topic != topic })
}

// ifItComes judges a message that need not come.
func (l levels) ifItComes(v version, got []wire.Publish) {
	GinkgoHelper()
	for _, p := range got {
		Expect(p.QoS).To(Equal(min(l.published, l.granted)), "published at QoS %d, granted QoS %d", l.published, l.granted)
	}
	if len(got) > 0 {
		l.judge(v, got[1:], false)
	}
}

// comesOnce judges whether a message that a client has got comes to it again,
// though nothing was lost: not when the delivery is at QoS 2, nor by way of being
// sent again in MQTT 5.0. One that was published at QoS 2 should not, and one at
// QoS 0 comes at most once. Of QoS 1 more is not said, and of a retained message
// a copy may come because it was published as well.
func (l levels) comesOnce(v version, sub *probe.Client, first probe.Answer, from *probe.Broker, retained bool) {
	GinkgoHelper()
	p := first.Publish()
	sub.Acknowledge(p)
	l.judge(v, rest(sub, from, p.Topic), retained)
}

// judge is comesOnce for what has come behind the first copy.
func (l levels) judge(v version, more []wire.Publish, retained bool) {
	GinkgoHelper()
	key := v.key("v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8")
	switch delivered := min(l.published, l.granted); {
	case delivered == 2 && !retained:
		Expect(more).To(BeEmpty(), "a message at QoS 2 comes once")
	case delivered == 2, delivered == 0 && l.published != 1:
		probe.Warns(key).Expect(more).To(BeEmpty(), "published at QoS %d, granted QoS %d: it comes once", l.published, l.granted)
	case v.is5():
		probe.For("v5/MQTT-4.4.0-1").Expect(more).NotTo(ContainElement(HaveField("Dup", true)), "nothing is sent again while the connection lasts")
	}
}

// everyLevel returns all pairs.
func everyLevel() (list []levels) {
	for _, published := range []byte{0, 1, 2} {
		for _, granted := range []byte{0, 1, 2} {
			list = append(list, levels{published, granted})
		}
	}
	return list
}

// mayLose tells whether a message need not come along a path: what is retained at
// QoS 0 may be dropped [section 3.3.1.3], and what is to be delivered at QoS 0 need
// not wait for an absent client [sections 3.1.2.4, 4.1].
func (p path) mayLose(l levels) bool {
	return p.name == pathRetained.name && l.published == 0 || p.name == pathQueued.name && min(l.published, l.granted) == 0
}
