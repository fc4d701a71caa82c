package scenario

import (
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// maxCollected bounds what Collect reads for a condition: a broker may send without end.
const maxCollected = 1000

// A Bound tells Collect how far to read.
type Bound func(*collection)

type collection struct {
	got        []wire.Publish
	sentinel   func(receiver *probe.Client) probe.Sentinel
	conditions []func(got []wire.Publish) bool
}

// Collect reads and acknowledges the messages for a client, leaving out those that are
// not the check's own. It reads up to the sentinel (After, Aside, UpTo), if there is one, and
// then on until every condition holds (AtLeast, Distinct, Including, Until) or
// no more comes.
//
// A sentinel alone proves absence. Add a condition for messages that have to come and
// that the sentinel may overtake: those of another publisher, topic or QoS. A sentinel
// that does not come makes the check inconclusive; a condition that stays false does
// not, so the caller judges the result.
func Collect(c *probe.Client, bounds ...Bound) []wire.Publish {
	x := collection{got: []wire.Publish{}}
	for _, bound := range bounds {
		bound(&x)
	}
	if x.sentinel != nil {
		x.got = append(x.got, slices.DeleteFunc(c.DeliveredBefore(x.sentinel(c)), isControl)...)
	}
	for _, holds := range x.conditions {
		for len(x.got) < maxCollected && !holds(x.got) {
			p, ok := c.Arrival().Packet.(wire.Publish)
			if !ok {
				return x.got
			}
			x.got = append(x.got, p)
		}
	}
	return x.got
}

// Control is the payload of a valid message that a check sends and awaits before an invalid one.
const Control = "valid control"

// isControl tells whether a message is a further copy of that one, which is not under test.
func isControl(p wire.Publish) bool { return p.Payload == Control }

// After reads up to a sentinel with the publisher, topic and QoS of the message under
// test, which therefore cannot overtake it (section 4.6).
func After(pub *probe.Client, topic string, qos byte) Bound {
	return func(x *collection) {
		x.sentinel = func(*probe.Client) probe.Sentinel { return pub.Sentinel(topic, qos) }
	}
}

// Aside reads up to a sentinel on a topic of its own and a PINGREQ round trip: for
// checks in which the rule under test would stop a sentinel on the same topic.
func Aside(pub *probe.Client) Bound {
	return func(x *collection) { x.sentinel = pub.SentinelAside }
}

// UpTo reads up to a sentinel that the check had to prepare before the message under test.
func UpTo(s probe.Sentinel) Bound {
	return func(x *collection) {
		x.sentinel = func(*probe.Client) probe.Sentinel { return s }
	}
}

// Until reads until the condition holds for the messages so far.
func Until(holds func(got []wire.Publish) bool) Bound {
	return func(x *collection) { x.conditions = append(x.conditions, holds) }
}

// AtLeast reads until n messages have come.
func AtLeast(n int) Bound {
	return Until(func(got []wire.Publish) bool { return len(got) >= n })
}

// Distinct reads until n different payloads have come: at QoS 1 a message may come twice.
func Distinct(n int) Bound {
	return Until(func(got []wire.Publish) bool { return len(DistinctPayloads(got)) >= n })
}

// Including reads until a message with each of the payloads has come.
func Including(payloads []string) Bound {
	return Until(func(got []wire.Publish) bool {
		came := DistinctPayloads(got)
		return !slices.ContainsFunc(payloads, func(payload string) bool { return !slices.Contains(came, payload) })
	})
}

// Continuing puts the result of an earlier Collect ahead of what is read.
func Continuing(got []wire.Publish) Bound {
	return func(x *collection) { x.got = append(x.got, got...) }
}

// CollectEach is Collect with Aside for the members of a group, of which any may
// get a message: it reads on until they have atLeast between them, or no more comes.
func CollectEach(b *probe.Broker, pub *probe.Client, atLeast int, members ...*probe.Client) Distribution {
	got := make(Distribution, len(members))
	if len(members) == 0 {
		return got
	}
	for i, m := range members {
		got[i] = Collect(m, Aside(pub))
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
			got[i] = append(got[i], Collect(m, Aside(pub))...)
		}
	}
	return got
}

// nextOf waits for a part of the timeout until one of several clients has a
// message, which it leaves open.
func nextOf(b *probe.Broker, part int, clients ...*probe.Client) (i int, p wire.Publish, ok bool) {
	for i, c := range clients {
		if a := c.Within(b.Timeout/time.Duration(part*len(clients)), wire.PUBLISH); a.Came {
			p, ok = a.Packet.(wire.Publish)
			return i, p, ok
		}
	}
	return 0, p, false
}
