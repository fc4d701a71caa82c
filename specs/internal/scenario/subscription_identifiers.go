package scenario

import (
	"slices"

	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// SubscribeWithID returns a SUBSCRIBE for filters at QoS 1 with a Subscription
// Identifier, or none for 0.
func SubscribeWithID(n uint32, filters ...string) wire.Subscribe {
	p := wire.Subscribe{}
	if n > 0 {
		p.Properties = wire.Properties{{ID: wire.SubscriptionIdentifier, Int: n}}
	}
	for _, f := range filters {
		p.Subscriptions = append(p.Subscriptions, wire.Subscription{Filter: f, QoS: 1})
	}
	return p
}

// SubscriptionIDs returns the Subscription Identifiers of a delivery, sorted.
func SubscriptionIDs(p wire.Publish) []uint32 {
	ids := propertyNumbers(p, wire.SubscriptionIdentifier)
	slices.Sort(ids)
	return ids
}

// ExpectSubscriptionIDs asserts that a delivery has these Subscription Identifiers and
// no other. That it comes at all is the matter of other checks.
func ExpectSubscriptionIDs(p wire.Publish, why string, ids ...uint32) {
	Expect(p).To(probe.Matcher("these identifiers", func(p wire.Publish) bool { return slices.Equal(SubscriptionIDs(p), ids) }),
		"PUBLISH has the Subscription Identifiers %v: %s", ids, why)
}

// RequireSubscriptionIDs returns a delivery at QoS 1. If that has no Subscription
// Identifier, the check ends unless a message for an ordinary subscription has one.
func RequireSubscriptionIDs(b *probe.Broker, p wire.Publish) wire.Publish {
	if len(SubscriptionIDs(p)) > 0 {
		return p
	}
	control := PathLive.Deliver(Transfer{From: b, To: b, Message: Message(b), Identifier: 5})
	if len(SubscriptionIDs(control.Delivery())) == 0 {
		probe.Blocked("v5/MQTT-3.3.4-3", "a message for an ordinary subscription has no Subscription Identifier either")
	}
	return p
}

// ExpectNoOtherSubscriptionID asserts that a delivery has no Subscription Identifier but
// these. Other checks judge one that is missing.
func ExpectNoOtherSubscriptionID(p wire.Publish, own ...uint32) {
	Expect(p).To(probe.Matcher("no other identifier", func(p wire.Publish) bool {
		return !slices.ContainsFunc(SubscriptionIDs(p), func(id uint32) bool { return !slices.Contains(own, id) })
	}), "PUBLISH has no Subscription Identifier but those of the matching subscriptions, %v", own)
}

// OverlapCopies subscribes one client with the identifiers to t/+, t/b and t/#
// in turn, publishes to t/b, and returns the copies that come.
func OverlapCopies(b *probe.Broker, ids ...uint32) (copies []wire.Publish) {
	topic := b.Topic()
	c, pub := b.Connect("client"), b.Connect("pub")
	for i, id := range ids {
		c.SubscribeWith(SubscribeWithID(id, topic+[]string{"/+", "/b", "/#"}[i]))
	}
	pub.Publish(wire.Publish{Topic: topic + "/b", QoS: 1, Payload: "overlap"})
	copies = Collect(c, Aside(pub))
	named := len(ids) - len(slices.DeleteFunc(slices.Clone(ids), func(id uint32) bool { return id > 0 }))
	for len(copies) < len(ids) && len(AllSubscriptionIDs(copies)) < named {
		a := c.Within(b.Timeout, wire.PUBLISH)
		p, ok := a.Packet.(wire.Publish)
		if !a.Came || !ok {
			break
		}
		c.Acknowledge(p)
		copies = append(copies, p)
	}
	if len(copies) == 0 {
		probe.Inconclusive("no copy of the message arrived")
	}
	return copies
}

// AllSubscriptionIDs returns the Subscription Identifiers of all copies.
func AllSubscriptionIDs(copies []wire.Publish) []uint32 {
	ids := []uint32{}
	for _, p := range copies {
		ids = append(ids, SubscriptionIDs(p)...)
	}
	return ids
}

// RetransmittedSubscriptionIDs resumes a Session, reads the open message, leaves it open and
// returns its Subscription Identifier, 1 or 2.
func RetransmittedSubscriptionIDs(b *probe.Broker, name, id string) uint32 {
	c := Resume(b, name, id)
	defer c.Drop()
	p := c.Unacknowledged()
	ids := SubscriptionIDs(p)
	if p.Payload != "open" || len(ids) != 1 || ids[0] > 2 {
		probe.Inconclusive("the set-up needs the message in flight with its old or its new identifier, but got %s", p)
	}
	return ids[0]
}
