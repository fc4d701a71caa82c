package scenario

import (
	"slices"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Collected returns what comes up to a sentinel, and of what has to come also
// what the sentinel has overtaken: it has another topic, QoS or publisher than
// the messages, so that no order binds it to them.
func Collected(c *probe.Client, s probe.Sentinel, messages int) []wire.Publish {
	GinkgoHelper()
	return ReadOn(c, c.DeliveredBefore(s), func(got []wire.Publish) bool { return len(got) >= messages })
}

// Distinct is Collected for messages that may come more than once: it returns
// their payloads.
func Distinct(c *probe.Client, s probe.Sentinel, messages int) []string {
	GinkgoHelper()
	return DistinctPayloads(ReadOn(c, c.DeliveredBefore(s), func(got []wire.Publish) bool { return len(DistinctPayloads(got)) >= messages }))
}

// maxCollected bounds ReadOn: a broker may send without an end.
const maxCollected = 1000

// ReadOn takes and acknowledges what comes besides the messages that a client has
// got, until that is complete or no more comes.
func ReadOn(c *probe.Client, got []wire.Publish, complete func([]wire.Publish) bool) []wire.Publish {
	GinkgoHelper()
	for len(got) < maxCollected && !complete(got) {
		p, ok := c.Arrival().Packet.(wire.Publish)
		if !ok {
			break
		}
		got = append(got, p)
	}
	return got
}

// allOf takes and acknowledges what the broker has for a client, however few
// messages it sends at a time and in whatever order, until so many have come that
// do not expire, or no more comes.
func allOf(c *probe.Client, lasting int) []wire.Publish {
	GinkgoHelper()
	return ReadOn(c, nil, func(got []wire.Publish) bool {
		n := 0
		for _, p := range got {
			if p.Payload != "short" {
				n++
			}
		}
		return n >= lasting
	})
}

// FirstTaken takes deliveries until n different ones have come, or no more does, and
// returns their payloads: the server may map their Topic Names to others.
func FirstTaken(c *probe.Client, n int) []string {
	GinkgoHelper()
	return DistinctPayloads(ReadOn(c, nil, func(got []wire.Publish) bool { return len(DistinctPayloads(got)) >= n }))
}

// Rest returns what else comes to a client on a topic.
func Rest(sub *probe.Client, from *probe.Broker, topic string) []wire.Publish {
	GinkgoHelper()
	return slices.DeleteFunc(sub.DeliveredBefore(from.Connect("end").SentinelAside(sub)), func(p wire.Publish) bool { return p.Topic != topic })
}

// AfterPing makes a round trip and returns the messages that have come.
func AfterPing(c *probe.Client) []wire.Publish {
	GinkgoHelper()
	c.Ping()
	return c.Pending()
}

// AwaitNext waits for a message that the set-up needs.
func AwaitNext(c *probe.Client, want string) {
	GinkgoHelper()
	if p := c.Delivery(); p.Payload != want {
		probe.Inconclusive("%s: the set-up needs the message %q, but %s came", c.Name(), want, p)
	}
}

// AwaitPayload waits for a message with a payload that the set-up needs, and returns
// it.
func AwaitPayload(c *probe.Client, payload string) wire.Publish {
	GinkgoHelper()
	a := ArrivalOf(c, payload)
	if !a.Came {
		probe.Inconclusive("%s: the set-up needs the message %q, but %s", c.Name(), payload, a.GomegaString())
	}
	return a.Publish()
}

// ArrivalOf is Arrival for the message with a payload: copies of those before it may
// come at QoS 1.
func ArrivalOf(c *probe.Client, payload string) probe.Answer {
	GinkgoHelper()
	a := c.AnswerWhere(HasPayload(payload), wire.PUBLISH)
	if p, ok := a.Packet.(wire.Publish); ok {
		c.Acknowledge(p)
	}
	return a
}

// Needed is the message of an answer without which there is nothing to judge.
func Needed(a probe.Answer, topic string) wire.Publish {
	GinkgoHelper()
	if !a.Came {
		probe.Inconclusive("the set-up needs the message on %q, but %s", topic, a.GomegaString())
	}
	return a.Publish()
}

// ExpectNext asserts that the next message is the one with a payload, and sees its
// exchange to the end. What was acknowledged on a connection that was taken over may
// come again: PINGRESP does not tell that the server has dealt with a PUBACK.
func ExpectNext(c *probe.Client, payload, why string) {
	GinkgoHelper()
	a := c.Answer(wire.PUBLISH)
	for p, ok := a.Packet.(wire.Publish); ok && p.Dup && p.Payload != payload; p, ok = a.Packet.(wire.Publish) {
		c.Acknowledge(p)
		a = c.Answer(wire.PUBLISH)
	}
	Expect(a).To(probe.BePacket(HaveField("Payload", payload)), why)
	c.Acknowledge(a.Publish())
	c.Ping()
}

// Gather returns what each member gets up to a sentinel of its own, and of
// what must come more as long as it may take: the sentinels go by other
// subscriptions, so that they are no proof that nothing is on its way.
func Gather(b *probe.Broker, pub *probe.Client, atLeast int, members ...*probe.Client) Distribution {
	GinkgoHelper()
	got := make(Distribution, len(members))
	if len(members) == 0 {
		return got
	}
	for i, m := range members {
		got[i] = m.DeliveredBefore(pub.SentinelAside(m))
	}
	const turns = 50
	late := false
	for silent := 0; silent < turns && got.Total() < atLeast; silent++ {
		if i, p, ok := nextOf(b, turns, members...); ok {
			members[i].Acknowledge(p)
			got[i] = append(got[i], p)
			silent, late = -1, true
		}
	}
	late = late || got.Total() < atLeast // a server that stood still goes on with the next round trip
	for i, m := range members {
		if late { // and so may be what comes twice
			got[i] = append(got[i], m.DeliveredBefore(pub.SentinelAside(m))...)
		}
	}
	return got
}

// nextOf waits for a part of the timeout until one of several clients has a
// message, which it leaves open.
func nextOf(b *probe.Broker, part int, clients ...*probe.Client) (i int, p wire.Publish, ok bool) {
	GinkgoHelper()
	for i, c := range clients {
		if a := c.Within(b.Timeout/time.Duration(part*len(clients)), wire.PUBLISH); a.Came {
			p, ok = a.Packet.(wire.Publish)
			return i, p, ok
		}
	}
	return 0, p, false
}

// arrivals acknowledges and returns what the members get until n messages have
// come in all, or as many as do in time.
func arrivals(b *probe.Broker, n int, members ...*probe.Client) Distribution {
	GinkgoHelper()
	got := make(Distribution, len(members))
	take := func(i int, list ...wire.Publish) {
		for _, p := range list {
			members[i].Acknowledge(p)
		}
		got[i] = append(got[i], list...)
	}
	const turns = 50
	for turn := 0; turn < turns && got.Total() < n; turn++ {
		for i, m := range members {
			m.Ping()
			take(i, m.Pending()...)
		}
		if got.Total() < n {
			if i, p, ok := nextOf(b, turns, members...); ok {
				take(i, p)
			}
		}
	}
	return got
}

// LiveDelivery is Answer for a message on a topic that was retained while a subscription
// was there. A server that looks retained messages up behind SUBACK may have found it
// there, too, and sends it twice: with RETAIN 1, and with RETAIN 0.
func LiveDelivery(c *probe.Client, topic string) probe.Answer {
	GinkgoHelper()
	first := c.AnswerWhere(OnTopic(topic), wire.PUBLISH)
	if p, ok := first.Packet.(wire.Publish); ok && p.Retain {
		c.Acknowledge(p)
		if next := c.AnswerWhere(OnTopic(topic), wire.PUBLISH); next.Came {
			return next
		}
	}
	return first
}
