package specs

import (
	"fmt"
	"slices"
	"time"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A shareFreedom is something about groups that is left to a server. What a
// server makes of $share in MQTT 3.1.1 is looked at with the same scenarios.
type shareFreedom struct {
	id   string
	name string // ends the key of the observation
	what string
	key  string // of MQTT 5.0
	look func(b *probe.Broker) observed
}

var shareFreedoms = []shareFreedom{
	{"dispatch", "dispatch", "which member gets a message", "v5/4.8.2-offline-member", dispatch},
	{"order", "order", "in which order a member gets its messages", "v5/4.6-shared-order", orderInGroup},
	{"offline-member", "away-member", "whether messages wait for a member that is away", "v5/4.8.2-offline-member", awayMember},
	{"all-members-offline", "mostly-away", "who gets what came while no member was connected", "v5/4.8.2-offline-member", mostlyAway},
	{"busy-member", "busy-member", "whether messages wait for a member that takes no more", "v5/4.8.2-offline-member", busyMember},
	{"qos0-offline-member", "qos0-away", "whether messages at QoS 0 are lost with a member that is away", "v5/4.8.2-offline-member", awayAtQoS0},
	{"qos0-reassignment", "qos0-sent", "what becomes of a message at QoS 0 that was sent to a member that is gone", "v5/4.8.2-qos1-redelivery-early", sentAtQoS0},
	{"qos1-reassignment", "qos1-redelivery", "who gets a QoS 1 message that was open when the connection broke", "v5/4.8.2-qos1-redelivery-early", redelivered},
	{"queued-qos2-reassignment", "qos2-waiting", "who gets a QoS 2 message that had not begun when the Session ended", "v5/4.8.2-qos1-redelivery-early", waitingAtQoS2},
	{"other-user", "stranger", "whether a user may join the group of another", "v5/4.8.2-offline-member", stranger},
}

// ofGroups begins what is told of groups: the versions of a server that treats
// them alike say the same.
const ofGroups = "shared subscriptions: "

func sharedFreedoms(b *probe.Broker, v version) {
	for _, f := range shareFreedoms {
		It("tell "+f.what, v.ID("4.8.2", "server-choice", f.id), Patient, v.Observation(f.key), func() {
			seen := f.look(b)
			probe.ObserveChoice("v5/4.8.2-"+f.name, seen.choice, ofGroups+"%s", seen)
		})
	}
}

// arrivals acknowledges and returns what the members get until n messages have
// come in all, or as many as do in time.
func arrivals(b *probe.Broker, n int, members ...*probe.Client) spread {
	GinkgoHelper()
	got := make(spread, len(members))
	take := func(i int, list ...wire.Publish) {
		for _, p := range list {
			members[i].Acknowledge(p)
		}
		got[i] = append(got[i], list...)
	}
	const turns = 50
	for turn := 0; turn < turns && got.total() < n; turn++ {
		for i, m := range members {
			m.Ping()
			take(i, m.Pending()...)
		}
		if got.total() < n {
			if i, p, ok := nextOf(b, turns, members...); ok {
				take(i, p)
			}
		}
	}
	return got
}

// burst publishes the messages with the numbers from one to before another at
// QoS 1, as many at a time as the broker takes, and waits for their PUBACKs.
func burst(pub *probe.Client, topic string, from, to int) {
	GinkgoHelper()
	most := int(min(10, pub.Limit(wire.ReceiveMaximum, 65535)))
	for from < to {
		n := min(most, to-from)
		for i := range n {
			pub.Send(wire.Publish{Topic: topic, QoS: 1, ID: uint16(from + i + 1), Payload: fmt.Sprint(from + i)})
		}
		for range n {
			a := pub.Answer(wire.PUBACK)
			if ack, ok := a.Packet.(wire.Ack); !ok || ack.Code >= 0x80 {
				probe.Inconclusive("the set-up needs a PUBACK of success, but %s", a.GomegaString())
			}
		}
		from += n
	}
}

// dispatch tells in words how messages of four publishers are shared out among
// three members. An order shows in the first 200; how even a share without one is
// takes 1000, or it is told by chance.
func dispatch(b *probe.Broker) observed {
	topic := b.Topic()
	members := []*probe.Client{joined(b, "one", group("g", topic)), joined(b, "two", group("g", topic)), joined(b, "three", group("g", topic))}
	const each, first, n = 10, 200, 1000
	pubs := []*probe.Client{b.Connect("pub 1"), b.Connect("pub 2"), b.Connect("pub 3"), b.Connect("pub 4")}
	publisher := func(i int) int { return i / each % len(pubs) }
	taker := make([]int, n)
	for from := 0; from < n; from += each * len(pubs) {
		b.KeepsToFilters()
		if from == first {
			if order := orderly(taker[:first], len(members), publisher); order.choice != "" {
				return order
			}
		}
		for i, pub := range pubs {
			burst(pub, topic, from+i*each, from+(i+1)*each)
		}
		got := arrivals(b, each*len(pubs), members...)
		if total, sent := got.total(), each*len(pubs); total < sent {
			probe.Inconclusive("of %d messages the members got %d", sent, total)
		}
		for m, list := range got {
			for _, p := range list {
				if i := number(p); i < n {
					taker[i] = m
				}
			}
		}
	}
	return evenness(taker, len(members))
}

// inTurns publishes the messages 1 to n at QoS 1, some at a time, and returns what the
// members get. They take what has come before more is published: a broker may let only
// so many wait. Where some are missing, or it takes long, it publishes no more, and tells
// how many it did.
func inTurns(b *probe.Broker, topic string, n int, members ...*probe.Client) (got spread, sent int) {
	GinkgoHelper()
	const some = 50
	got = make(spread, len(members))
	add := func(more spread) {
		for i, list := range more {
			got[i] = append(got[i], list...)
		}
	}
	for start := time.Now(); sent < n && got.total() >= sent && time.Since(start) < b.Timeout; {
		next := min(sent+some, n)
		burst(b.Connect("pub"), topic, sent+1, next+1) // each client may send so many in a second
		add(arrivals(b, next-sent, members...))
		sent = next
	}
	add(gather(b, b.Connect("end"), sent-got.total(), members...))
	return got, sent
}

// number returns the number that a message has as its payload.
func number(p wire.Publish) (n int) {
	_, _ = fmt.Sscan(p.Payload, &n)
	return max(n, 0)
}

// orderly tells in words by which rule the takers of messages follow each other,
// if there is one.
func orderly(taker []int, members int, publisher func(i int) int) observed {
	same, turns, byPublisher := true, true, true
	of := map[int]int{}
	for i, m := range taker {
		same = same && m == taker[0]
		turns = turns && (i < members || taker[i-members] == m)
		if old, known := of[publisher(i)]; known && old != m {
			byPublisher = false
		}
		of[publisher(i)] = m
	}
	switch {
	case same:
		return observed{"sticky", "one member gets all messages"}
	case turns:
		return observed{"round-robin", "the members take turns"}
	case byPublisher:
		return observed{"by-publisher", "all messages of a publisher go to one member"}
	}
	return observed{}
}

// evenness tells in words how the takers of messages share them without an order.
func evenness(taker []int, members int) observed {
	counts := make([]int, members)
	for _, m := range taker {
		counts[m]++
	}
	if even := len(taker) / members; slices.Max(counts) < even*5/4 && slices.Min(counts) > even*3/4 {
		return observed{"even", "the members get about the same number of messages each, in no clear order"}
	}
	return observed{"uneven", "the members get the messages unevenly"}
}

// oneAtATime is the option of a client that takes one delivery at a time. MQTT
// 3.1.1 has none: there a client has to leave deliveries open.
func oneAtATime(b *probe.Broker, p *wire.Connect) {
	if b.V5() {
		p.Properties = append(p.Properties, wire.Property{ID: wire.ReceiveMaximum, Int: 1})
	}
}

// orderInGroup tells whether members whose messages have to wait get them in
// the order in which they were published.
func orderInGroup(b *probe.Broker) observed {
	topic := b.Topic()
	one, two := joined(b, "one", group("g", topic), probe.Persistent), joined(b, "two", group("g", topic), probe.Persistent)
	one.Disconnect()
	two.Disconnect()
	pub := b.Connect("pub")
	burst(pub, topic, 1, 41)
	for _, list := range gather(b, pub, 40, resumed(b, "one again", one.ID()), resumed(b, "two again", two.ID())) {
		if !slices.IsSortedFunc(list, func(x, y wire.Publish) int { return number(x) - number(y) }) {
			return observed{"unordered", "a member does not get its messages in the order of publication"}
		}
	}
	return observed{"ordered", "each member gets its messages in the order of publication"}
}

// awayMember tells who gets the messages of a group one of whose two members
// is away.
func awayMember(b *probe.Broker) observed {
	got := withAway(b, b.Topic(), 20)
	switch len(got[1]) {
	case 0:
		return observed{"none", "no message waits for a member that is away"}
	case 20:
		return observed{"all", "all messages wait for a member that is away"}
	}
	return observed{"some", "some messages wait for a member that is away"}
}

// withAway publishes to a group of two members, one of which comes back only
// then, and returns what they get.
func withAway(b *probe.Broker, topic string, n int) spread {
	GinkgoHelper()
	away, here := joined(b, "away", group("g", topic), probe.Persistent), joined(b, "here", group("g", topic))
	away.Disconnect()
	pub := b.Connect("pub")
	burst(pub, topic, 1, n+1)
	return withLater(b, pub, n, here, away)
}

// mostlyAway tells who gets what is published while the only member is away:
// that member, or one that joins before it is back.
func mostlyAway(b *probe.Broker) observed {
	got := withWorker(b, b.Topic(), 10)
	switch len(got[0]) {
	case 0:
		return observed{"offline-member", "what came while no member was connected waits for the member that was away"}
	case 10:
		return observed{"new-member", "what came while no member was connected goes to a member that joins"}
	}
	return observed{"either-member", "what came while no member was connected goes to either member"}
}

// withWorker publishes to a group whose only member is away, lets another join
// and the first come back, and returns what they get.
func withWorker(b *probe.Broker, topic string, n int) spread {
	GinkgoHelper()
	keeper := joined(b, "keeper", group("g", topic), probe.Persistent)
	keeper.Disconnect()
	pub, looks := b.Connect("pub"), onlooker(b, topic)
	burst(pub, topic, 1, n+1)
	sees(b, looks, fmt.Sprint(n))
	worker := joined(b, "worker", group("g", topic))
	return withLater(b, pub, n, worker, keeper)
}

// withLater returns what comes of n messages to a member that is connected, and
// to one that comes back when the other has got what it gets at once.
func withLater(b *probe.Broker, pub *probe.Client, n int, here, away *probe.Client) spread {
	GinkgoHelper()
	got := gather(b, pub, 0, here)
	more := gather(b, pub, n-got.total(), here, resumed(b, "back", away.ID()))
	return spread{append(got[0], more[0]...), more[1]}
}

// busyMember tells what becomes of the messages of a group one of whose two
// members leaves a delivery open and takes no more.
func busyMember(b *probe.Broker) observed {
	open, rest := withBusy(b, b.Topic(), 40)
	switch {
	case rest <= 1:
		return observed{"other-member", "what a busy member does not take goes to another"}
	case rest > open:
		return observed{"queued", "messages wait for a busy member while another is free"}
	}
	// In MQTT 3.1.1 a client cannot say how many it takes.
	return observed{"sent-at-once", "a member that acknowledges nothing is sent its share at once"}
}

// withBusy publishes to a group of two members, one of which acknowledges
// nothing until all is published. It returns how many deliveries were open to
// that member by then, and how many it got in all.
func withBusy(b *probe.Broker, topic string, n int) (open, rest int) {
	GinkgoHelper()
	busy, free := joined(b, "busy", group("g", topic), oneAtATime), joined(b, "free", group("g", topic))
	pub := b.Connect("pub")
	burst(pub, topic, 1, n+1)
	got := gather(b, pub, 0, free)
	busy.Ping()
	held := busy.Pending()
	for _, p := range held {
		busy.Acknowledge(p)
	}
	return len(held), len(held) + len(gather(b, pub, n-got.total()-len(held), busy, free)[0])
}
