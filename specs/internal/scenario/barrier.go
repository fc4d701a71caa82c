package scenario

import (
	"maps"
	"slices"
	"time"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Settled publishes messages and returns when an onlooker has got each, and a new
// subscription what is to be retained; it tells whether one has. A server may
// acknowledge a message before it looks up who gets it, and one that subscribes
// meanwhile gets it, too.
func Settled(b *probe.Broker, pub *probe.Client, messages ...wire.Publish) (stores bool) {
	GinkgoHelper()
	publishSeen(b, pub, messages)
	return Findable(b, messages...)
}

// publishSeen publishes messages and returns when an onlooker has got each.
func publishSeen(b *probe.Broker, pub *probe.Client, messages []wire.Publish) {
	GinkgoHelper()
	var topics, payloads []string
	for _, p := range messages {
		topics, payloads = append(topics, p.Topic), append(payloads, p.Payload)
	}
	looks := Observer(b, topics...)
	for _, p := range messages {
		pub.Publish(p)
	}
	Sees(b, looks, payloads...)
}

// Keeps is Settled for retained messages without which there is nothing to judge.
func Keeps(b *probe.Broker, pub *probe.Client, messages ...wire.Publish) {
	GinkgoHelper()
	publishSeen(b, pub, messages)
	stores := Poll(b, func(wait time.Duration) bool {
		if foundWithin(b, wait, messages) {
			return true
		}
		b.KeepsToFilters()
		return false
	})
	if !stores {
		probe.Inconclusive("the set-up needs messages that are retained, but a new subscription does not get them")
	}
}

// Findable waits until a new subscription gets what published messages leave
// retained, tells whether one does, and accuses nobody: a server may store a message
// some time after it has passed it on.
func Findable(b *probe.Broker, messages ...wire.Publish) bool {
	GinkgoHelper()
	return Poll(b, func(wait time.Duration) bool { return foundWithin(b, wait, messages) })
}

// foundWithin is one try of findable.
func foundWithin(b *probe.Broker, wait time.Duration, messages []wire.Publish) bool {
	GinkgoHelper()
	last := map[string]string{}
	for _, p := range messages {
		if p.Retain {
			last[p.Topic] = p.Payload
		}
	}
	maps.DeleteFunc(last, func(_, payload string) bool { return payload == "" })
	if len(last) == 0 {
		return true
	}
	finder := b.Connect("finder")
	defer finder.Drop()
	for _, topic := range slices.Sorted(maps.Keys(last)) {
		finder.Subscribe(topic, 0)
	}
	for _, payload := range last {
		if !finder.WithinWhere(wait, HasPayload(payload), wire.PUBLISH).Came {
			return false
		}
	}
	return true
}

// Observer is a client that gets the messages on some topics for sees, and nothing
// that is retained where it can say so. At QoS 0 it uses no quota up.
func Observer(b *probe.Broker, topics ...string) *probe.Client {
	GinkgoHelper()
	c := b.Connect("onlooker")
	slices.Sort(topics)
	for _, topic := range slices.Compact(topics) {
		s := wire.Subscription{Filter: topic}
		if b.V5() {
			s.RetainHandling = 2
		}
		c.SubscribeWith(wire.Subscribe{Subscriptions: []wire.Subscription{s}})
	}
	return c
}

// Sees waits until an onlooker has got messages because they were published. In MQTT
// 3.1.1 one with RETAIN 1 may have come because the subscription is new, ahead of it
// (see live), or it has that bit by another fault, and no more comes.
func Sees(b *probe.Broker, looks *probe.Client, payloads ...string) {
	GinkgoHelper()
	for _, payload := range payloads {
		if AwaitPayload(looks, payload).Retain && !b.V5() {
			looks.WithinWhere(b.Timeout/4, HasPayload(payload), wire.PUBLISH)
		}
	}
	looks.Drop()
}

// AwaitReleased waits until the server has taken note that a message is released.
func AwaitReleased(c *probe.Client) {
	GinkgoHelper()
	if comp, ok := c.Awaits(wire.PUBCOMP).Packet.(wire.Ack); ok && comp.Code >= 0x80 {
		probe.Inconclusive("the set-up needs a message that the server knows, but PUBCOMP has code 0x%02x", comp.Code)
	}
}

// KeptRetained publishes retained messages and makes sure that a client that asks for
// one gets it: without that nothing can be said of one that does not.
func KeptRetained(b *probe.Broker, topics ...string) {
	GinkgoHelper()
	var messages []wire.Publish
	for _, topic := range topics {
		messages = append(messages, Retained(topic, 1, topic))
	}
	Keeps(b, b.Connect("keeper"), messages...)
}
