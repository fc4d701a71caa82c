package scenario

import (
	"fmt"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A ShareChoice is something about groups that is left to a server. What a
// server makes of $share in MQTT 3.1.1 is looked at with the same scenarios.
type ShareChoice struct {
	ID   string
	Name string // ends the key of the observation
	What string
	Key  string // of MQTT 5.0
	Look func(b *probe.Broker) Observed
}

var ShareChoices = []ShareChoice{
	{"dispatch", "dispatch", "which member gets a message", "v5/4.8.2-offline-member", describeDispatch},
	{"order", "order", "in which order a member gets its messages", "v5/4.6-shared-order", describeGroupOrder},
	{"offline-member", "away-member", "whether messages are queued for an offline member", "v5/4.8.2-offline-member", describeOfflineMember},
	{"all-members-offline", "mostly-away", "who gets messages published while no member was connected", "v5/4.8.2-offline-member", describeOfflineGroup},
	{"busy-member", "busy-member", "whether messages are queued for a member whose send quota is used up", "v5/4.8.2-offline-member", describeBusyMember},
	{"qos0-offline-member", "qos0-away", "whether messages at QoS 0 are lost while a member is offline", "v5/4.8.2-offline-member", describeOfflineQoS0},
	{"qos0-reassignment", "qos0-sent", "what happens to a message at QoS 0 that was sent to a member whose connection broke", "v5/4.8.2-qos1-redelivery-early", describeSentQoS0},
	{"qos1-reassignment", "qos1-redelivery", "who gets a QoS 1 message that was in flight when the connection broke", "v5/4.8.2-qos1-redelivery-early", describeRedelivery},
	{"queued-qos2-reassignment", "qos2-waiting", "who gets a QoS 2 message that was still queued when the Session ended", "v5/4.8.2-qos1-redelivery-early", describeQueuedQoS2},
	{"other-user", "stranger", "whether a user may join another user's group", "v5/4.8.2-offline-member", describeOtherUser},
}

// GroupPrefix begins what is told of groups: the versions of a server that treats
// them alike say the same.
const GroupPrefix = "shared subscriptions: "

// describeDispatch tells in words how messages of four publishers are shared out among
// three members. An order shows in the first 200; how even a share without one is
// takes 1000, or it is told by chance.
func describeDispatch(b *probe.Broker) Observed {
	b.Require(probe.QoS1)
	topic := b.Topic()
	members := []*probe.Client{Member(b, "one", SharedFilter("g", topic)), Member(b, "two", SharedFilter("g", topic)), Member(b, "three", SharedFilter("g", topic))}
	const each, first, n = 10, 200, 1000
	pubs := []*probe.Client{b.Connect("pub 1"), b.Connect("pub 2"), b.Connect("pub 3"), b.Connect("pub 4")}
	publisher := func(i int) int { return i / each % len(pubs) }
	taker := make([]int, n)
	for from := 0; from < n; from += each * len(pubs) {
		b.KeepsToFilters()
		if from == first {
			if order := describeRotation(taker[:first], len(members), publisher); order.Choice != "" {
				return order
			}
		}
		for i, pub := range pubs {
			PublishBurst(pub, topic, from+i*each, from+(i+1)*each)
		}
		got := arrivals(b, each*len(pubs), members...)
		if total, sent := got.Total(), each*len(pubs); total < sent {
			probe.Inconclusive("of %d messages the members got %d", sent, total)
		}
		for m, list := range got {
			for _, p := range list {
				if i := numberOf(p); i < n {
					taker[i] = m
				}
			}
		}
	}
	return describeEvenness(taker, len(members))
}

// PublishInBatches publishes the messages 1 to n at QoS 1, some at a time, and returns what the
// members get. They take what has come before more is published: a broker may let only
// so many wait. Where some are missing, or it takes long, it publishes no more, and tells
// how many it did.
func PublishInBatches(b *probe.Broker, topic string, n int, members ...*probe.Client) (got Distribution, sent int) {
	const some = 50
	got = make(Distribution, len(members))
	add := func(more Distribution) {
		for i, list := range more {
			got[i] = append(got[i], list...)
		}
	}
	for start := time.Now(); sent < n && got.Total() >= sent && time.Since(start) < b.Timeout; {
		next := min(sent+some, n)
		PublishBurst(b.Connect("pub"), topic, sent+1, next+1) // each client may send so many in a second
		add(arrivals(b, next-sent, members...))
		sent = next
	}
	add(CollectEach(b, b.Connect("end"), sent-got.Total(), members...))
	return got, sent
}

// describeRotation tells in words by which rule the takers of messages follow each other,
// if there is one.
func describeRotation(taker []int, members int, publisher func(i int) int) Observed {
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
		return Observed{"sticky", "one member gets all messages"}
	case turns:
		return Observed{"round-robin", "the members take turns"}
	case byPublisher:
		return Observed{"by-publisher", "all messages of a publisher go to one member"}
	}
	return Observed{}
}

// describeEvenness tells in words how the takers of messages share them without an order.
func describeEvenness(taker []int, members int) Observed {
	counts := make([]int, members)
	for _, m := range taker {
		counts[m]++
	}
	if even := len(taker) / members; slices.Max(counts) < even*5/4 && slices.Min(counts) > even*3/4 {
		return Observed{"even", "the members get about the same number of messages each, in no clear order"}
	}
	return Observed{"uneven", "the members get the messages unevenly"}
}

// describeGroupOrder tells whether members whose messages have to wait get them in
// the order in which they were published.
func describeGroupOrder(b *probe.Broker) Observed {
	topic := b.Topic()
	one, two := Member(b, "one", SharedFilter("g", topic), probe.Persistent), Member(b, "two", SharedFilter("g", topic), probe.Persistent)
	one.Disconnect()
	two.Disconnect()
	pub := b.Connect("pub")
	PublishBurst(pub, topic, 1, 41)
	for _, list := range CollectEach(b, pub, 40, Resume(b, "one again", one.ID()), Resume(b, "two again", two.ID())) {
		if !slices.IsSortedFunc(list, func(x, y wire.Publish) int { return numberOf(x) - numberOf(y) }) {
			return Observed{"unordered", "a member does not get its messages in the order of publication"}
		}
	}
	return Observed{"ordered", "each member gets its messages in the order of publication"}
}

// describeOfflineMember tells who gets the messages of a group one of whose two members
// is away.
func describeOfflineMember(b *probe.Broker) Observed {
	b.Require(probe.QoS1)
	got := PublishWithOfflineMember(b, b.Topic(), 20)
	switch len(got[1]) {
	case 0:
		return Observed{"none", "no message is queued for an offline member"}
	case 20:
		return Observed{"all", "all messages are queued for an offline member"}
	}
	return Observed{"some", "some messages are queued for an offline member"}
}

// PublishWithOfflineMember publishes to a group of two members, one of which comes back only
// then, and returns what they get.
func PublishWithOfflineMember(b *probe.Broker, topic string, n int) Distribution {
	away, here := Member(b, "away", SharedFilter("g", topic), probe.Persistent), Member(b, "here", SharedFilter("g", topic))
	away.Disconnect()
	pub := b.Connect("pub")
	PublishBurst(pub, topic, 1, n+1)
	return collectWithResumed(b, pub, n, here, away)
}

// describeOfflineGroup tells who gets what is published while the only member is away:
// that member, or one that joins before it is back.
func describeOfflineGroup(b *probe.Broker) Observed {
	b.Require(probe.QoS1)
	got := PublishWithLateJoiner(b, b.Topic(), 10)
	switch len(got[0]) {
	case 0:
		return Observed{"offline-member", "messages published while no member was connected are queued for the offline member"}
	case 10:
		return Observed{"new-member", "messages published while no member was connected go to a member that joins"}
	}
	return Observed{"either-member", "messages published while no member was connected go to either member"}
}

// PublishWithLateJoiner publishes to a group whose only member is away, lets another join
// and the first come back, and returns what they get.
func PublishWithLateJoiner(b *probe.Broker, topic string, n int) Distribution {
	keeper := Member(b, "keeper", SharedFilter("g", topic), probe.Persistent)
	keeper.Disconnect()
	pub, observer := b.Connect("pub"), Observer(b, topic)
	PublishBurst(pub, topic, 1, n+1)
	AwaitRouted(b, observer, fmt.Sprint(n))
	worker := Member(b, "worker", SharedFilter("g", topic))
	return collectWithResumed(b, pub, n, worker, keeper)
}

// collectWithResumed returns what comes of n messages to a member that is connected, and
// to one that comes back when the other has got what it gets at once.
func collectWithResumed(b *probe.Broker, pub *probe.Client, n int, here, away *probe.Client) Distribution {
	got := CollectEach(b, pub, 0, here)
	more := CollectEach(b, pub, n-got.Total(), here, Resume(b, "back", away.ID()))
	return Distribution{append(got[0], more[0]...), more[1]}
}

// describeBusyMember tells what becomes of the messages of a group one of whose two
// members leaves a delivery open and takes no more.
func describeBusyMember(b *probe.Broker) Observed {
	b.Require(probe.QoS1)
	open, rest := PublishWithBusyMember(b, b.Topic(), 40)
	switch {
	case rest == 0:
		probe.Unsupported("the broker selects the other member for every message, so that none is ever busy")
	case rest == 1:
		return Observed{"other-member", "messages that a busy member cannot accept go to another"}
	case rest > len(open):
		return Observed{"queued", "messages are queued for a busy member while another is free"}
	}
	// In MQTT 3.1.1 a client cannot say how many it takes.
	return Observed{"sent-at-once", "a member that acknowledges nothing is sent its share at once"}
}

// PublishWithBusyMember publishes to a group of two members, one of which acknowledges
// nothing until all is published. It returns the messages in flight to
// that member by then, and how many it got in all.
func PublishWithBusyMember(b *probe.Broker, topic string, n int) (inFlight []wire.Publish, rest int) {
	busy, free := Member(b, "busy", SharedFilter("g", topic), oneAtATime), Member(b, "free", SharedFilter("g", topic))
	pub := b.Connect("pub")
	PublishBurst(pub, topic, 1, n+1)
	got := CollectEach(b, pub, 0, free)
	busy.Ping()
	held := busy.Pending()
	for _, p := range held {
		busy.Acknowledge(p)
	}
	return held, len(held) + len(CollectEach(b, pub, n-got.Total()-len(held), busy, free)[0])
}

// arrivals acknowledges and returns what the members get until n messages have
// come in all, or as many as do in time.
func arrivals(b *probe.Broker, n int, members ...*probe.Client) Distribution {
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
