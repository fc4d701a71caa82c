package scenario

import (
	"math"
	"time"

	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/types"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// MessageExpiry is a Message Expiry Interval.
func MessageExpiry(seconds uint32) wire.Property {
	return wire.Property{ID: wire.MessageExpiryInterval, Int: seconds}
}

// ExpectRemainder asserts that a delivery has what is left of a Message Expiry Interval of 60
// seconds, after a time in the server that lies between two bounds. A server may count whole
// seconds, so that the value is off by one.
func ExpectRemainder(b *probe.Broker, got wire.Publish, least, most time.Duration) {
	left := func(seconds float64) uint32 { return uint32(max(0, 60-seconds)) }
	lower, upper := left(math.Ceil(most.Seconds()/b.Second.Seconds())+1), left(math.Floor(least.Seconds()/b.Second.Seconds()))
	Expect(got).To(HaveExpiry(lower, upper), "PUBLISH has the remainder of a Message Expiry Interval of 60 seconds: %d to %d", lower, upper)
}

// HaveExpiry matches a PUBLISH with one Message Expiry Interval, between two bounds.
func HaveExpiry(least, most uint32) types.GomegaMatcher {
	return probe.Matcher("a Message Expiry Interval", func(p wire.Publish) bool {
		left := ExpiryIntervals(p)
		return len(left) == 1 && least <= left[0] && left[0] <= most
	})
}

// ExpiryIntervals returns the Message Expiry Intervals of a delivery.
func ExpiryIntervals(p wire.Publish) []uint32 { return propertyNumbers(p, wire.MessageExpiryInterval) }

// DeliveryAfter returns the delivery of a message with an interval of 60 seconds that lay in
// the server for those that are overdue.
func DeliveryAfter(b *probe.Broker, p Path) wire.Publish {
	m := Message(b, MessageExpiry(60))
	var observer *probe.Client
	sub := p.Deliver(Transfer{From: b, To: b, Message: m, meanwhile: func() {
		if p.Will {
			observer = Observer(b, m.Topic)
		}
		Sleep(b, ExpiredSeconds)
	}})
	a := sub.Arrival()
	if !a.Came && !a.Closed && p.Name == PathQueuedShared.Name {
		probe.Unsupported("the broker queues nothing for a Shared Subscription whose members are offline")
	}
	got := Needed(a, m.Topic)
	if p.Will {
		RequireWillOnce(observer, m.Payload)
		ExpectWillExpiry(got)
	}
	return got
}

// ExpectWillExpiry asserts that a will has not lost its interval of 60 seconds: that is
// another fault than what becomes of the interval while the will waits.
func ExpectWillExpiry(got wire.Publish) {
	probe.For("v5/3.1.3.2.4-will-expiry-sent").Expect(got).To(HaveExpiry(0, 60), "the Will Message is published with its Message Expiry Interval of at most 60 seconds")
}

// ExpectExpired asserts that of a message with a short life and one with a long
// one, which took the same way, only the second has come. One with DUP 1 has been
// sent ahead, to a client that the server took for connected: it does not expire.
func ExpectExpired(got []wire.Publish) {
	Expect(got).NotTo(ContainElement(And(HaveField("Payload", "short"), HaveField("Dup", false))), "the server deletes a message that expires before its delivery begins")
	if ok, _ := ContainElement(HaveField("Payload", "long")).Match(got); !ok {
		probe.Inconclusive("the message that has not expired did not arrive either")
	}
}

// ExpireAwaitingQuota lets a message that expires and two that do not wait until each of some
// clients acknowledges the one before them, publishes a further one, and has judged
// what each client then gets.
func ExpireAwaitingQuota(b *probe.Broker, clients int, judge func(got []wire.Publish)) {
	topic := b.Topic()
	subs, open := make([]*probe.Client, clients), make([]wire.Publish, clients)
	for i := range subs {
		subs[i] = b.Connect("sub", WithReceiveMaximum(1)).Subscribe(topic, 1)
	}
	pub := b.Connect("pub")
	pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "open"})
	for i, sub := range subs {
		open[i] = sub.Unacknowledged()
	}
	PublishShortAndLong(pub, wire.Publish{Topic: topic, QoS: 1})
	Sleep(b, ExpiredSeconds)
	for _, sub := range subs {
		if n := len(AfterPing(sub)); n > 0 {
			probe.Inconclusive("the set-up needs a send quota of 1 to be used up, but %d more messages arrived", n)
		}
	}
	pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "next"})
	for i, sub := range subs {
		sub.Acknowledge(open[i])
		sub.Ping()
	}
	pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "later"})
	for _, sub := range subs {
		judge(Collect(sub, Including([]string{"long", "next", "later"})))
	}
}

// PublishShortAndLong publishes one message that lives for a second and one that lives
// for a minute.
func PublishShortAndLong(pub *probe.Client, p wire.Publish) {
	p.Payload, p.Properties = "short", wire.Properties{MessageExpiry(1)}
	pub.Publish(p)
	p.Payload, p.Properties = "long", wire.Properties{MessageExpiry(60)}
	pub.Publish(p)
}

// ExpiringDelivery lets a client that stays away receive a QoS 2 message with a lifetime
// up to its PUBLISH or PUBREL, and returns how to resume it.
func ExpiringDelivery(b *probe.Broker, seconds uint32, last wire.Type) (resume func() *probe.Client) {
	topic := b.Topic()
	sub, again := Offline(b, topic, 2)
	b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 2, Payload: "begun", Properties: wire.Properties{MessageExpiry(seconds)}})
	id := sub.Unacknowledged().ID
	if last == wire.PUBREL {
		sub.Send(wire.Ack{Type: wire.PUBREC, ID: id})
		sub.Awaits(wire.PUBREL)
	}
	sub.Drop()
	return func() *probe.Client { return again("again") }
}

// ExpiringPublication publishes a QoS 2 message with a lifetime up to PUBREC, and returns
// how to go on, after a new connection or not, and get the answer to PUBREL.
func ExpiringPublication(b *probe.Broker, seconds uint32) (release func(drops bool) probe.Answer) {
	id := b.ClientID()
	pub := Resumable(b, "pub", id)
	pub.Send(wire.Publish{Topic: b.Topic(), QoS: 2, ID: 7, Payload: "begun", Properties: wire.Properties{MessageExpiry(seconds)}})
	a := pub.Answer(wire.PUBREC)
	if rec, ok := a.Packet.(wire.Ack); !ok || rec.Code >= 0x80 {
		probe.Inconclusive("no usable PUBREC in the set-up: %s", a.GomegaString())
	}
	return func(drops bool) probe.Answer {
		if drops {
			pub.Drop()
			pub = Resume(b, "again", id)
		}
		pub.Send(wire.Ack{Type: wire.PUBREL, ID: 7})
		return pub.Answer(wire.PUBCOMP)
	}
}
