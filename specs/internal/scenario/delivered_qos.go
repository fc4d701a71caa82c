package scenario

import (
	"slices"

	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// QoSPair are the QoS of a publication and of a subscription.
type QoSPair struct{ Published, Granted byte }

// ExpectIfDelivered judges a message that need not come.
func (l QoSPair) ExpectIfDelivered(b *probe.Broker, got []wire.Publish) {
	for _, p := range got {
		Expect(p.QoS).To(Equal(min(l.Published, l.Granted)), "the server sends at the lower of the published QoS %d and the granted QoS %d", l.Published, l.Granted)
	}
	if len(got) > 0 {
		l.expectNoRepeat(b, got[1:], false)
	}
}

// ExpectOnce judges whether a message that a client has got comes to it again,
// though nothing was lost: not when the delivery is at QoS 2, nor by way of being
// sent again in MQTT 5.0. One that was published at QoS 2 should not, and one at
// QoS 0 comes at most once. Of QoS 1 more is not said, and of a retained message
// a copy may come because it was published as well.
func (l QoSPair) ExpectOnce(b *probe.Broker, sub *probe.Client, first probe.Answer, from *probe.Broker, retained bool) {
	p := first.Publish()
	sub.Acknowledge(p)
	l.expectNoRepeat(b, FurtherCopies(sub, from, p.Topic), retained)
}

// expectNoRepeat is ExpectOnce for what has come behind the first copy.
func (l QoSPair) expectNoRepeat(b *probe.Broker, more []wire.Publish, retained bool) {
	key := keyOf(b, "v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8")
	switch delivered := min(l.Published, l.Granted); {
	case delivered == 2 && !retained:
		Expect(more).To(BeEmpty(), "a message at QoS 2 is delivered once")
	case delivered == 2, delivered == 0 && l.Published != 1:
		probe.Warns(key).Expect(more).To(BeEmpty(), "a message published at QoS %d is delivered once to a subscription at QoS %d", l.Published, l.Granted)
	case b.V5():
		probe.For("v5/MQTT-4.4.0-1").Expect(more).NotTo(ContainElement(HaveField("Dup", true)), "the server retransmits nothing while the connection is open")
	}
}

// QoSPairs returns all pairs up to a QoS.
func QoSPairs(highest byte) (list []QoSPair) {
	for published := range highest + 1 {
		for granted := range highest + 1 {
			list = append(list, QoSPair{published, granted})
		}
	}
	return list
}

// FurtherCopies returns what else comes to a client on a topic.
func FurtherCopies(sub *probe.Client, from *probe.Broker, topic string) []wire.Publish {
	return slices.DeleteFunc(Collect(sub, Aside(from.Connect("end"))), func(p wire.Publish) bool { return p.Topic != topic })
}

// RequireGranted ends the check where SUBACK granted more than the client asked for: the
// server may then deliver at that QoS.
func RequireGranted(b *probe.Broker, c *probe.Client, filter string, requested byte) {
	if granted := c.Granted(filter); granted > requested {
		probe.Blocked(keyOf(b, "v311/MQTT-3.8.4-5", "v5/MQTT-3.8.4-7"), "the check asks for QoS %d, but SUBACK grants QoS %d", requested, granted)
	}
}

// RequireDowngrade is for a client whose subscription was replaced by one at QoS 0. If it
// got a message at a higher QoS, the check ends unless a new subscription at QoS 0 does not.
func RequireDowngrade(b *probe.Broker, replaced *probe.Client) {
	if !slices.ContainsFunc(Delivered(replaced), func(p wire.Publish) bool { return p.QoS > 0 }) {
		return
	}
	topic := b.Topic("control")
	control, pub := b.Connect("control").Subscribe(topic, 0), b.Connect("control-pub")
	for range 3 { // at QoS 0 it need not come
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "control"})
	}
	if p := AwaitPayload(control, "control"); p.QoS > 0 {
		probe.Blocked(keyOf(b, "v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"), "a new subscription at QoS 0 gets a message at QoS %d as well", p.QoS)
	}
}
