package scenario

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/types"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Distribution is what the members of a group got, each in its order.
type Distribution [][]wire.Publish

// DuplicatesWithin returns the payloads that one member got more than once.
func (s Distribution) DuplicatesWithin(member int) []string { return s[member : member+1].Duplicates() }

// since leaves of numbered messages those from one on, and counts them from 1.
func (s Distribution) since(first int) Distribution {
	later := make(Distribution, len(s))
	for i, list := range s {
		for _, p := range list {
			if n, err := strconv.Atoi(p.Payload); err == nil && n >= first {
				p.Payload = fmt.Sprint(n - first + 1)
				later[i] = append(later[i], p)
			}
		}
	}
	return later
}

func (s Distribution) Total() (n int) {
	for _, list := range s {
		n += len(list)
	}
	return n
}

// RequireSome returns what the members got, and ends the spec where that is nothing:
// then there is nothing to judge.
func (s Distribution) RequireSome() Distribution {
	if s.Total() == 0 {
		probe.Inconclusive("no message is delivered to any member of the group")
	}
	return s
}

// Payloads returns the payloads that one member got.
func (s Distribution) Payloads(member int) []string {
	list := []string{}
	for _, p := range s[member] {
		list = append(list, p.Payload)
	}
	return list
}

// All returns the payloads that the members got, sorted as text.
func (s Distribution) All() []string {
	list := []string{}
	for i := range s {
		list = append(list, s.Payloads(i)...)
	}
	slices.Sort(list)
	return list
}

// Lost returns which of the messages 1 to n no member got.
func (s Distribution) Lost(n int) []string {
	missing, all := []string{}, s.All()
	for i := range n {
		if name := fmt.Sprint(i + 1); !slices.Contains(all, name) {
			missing = append(missing, name)
		}
	}
	return missing
}

// ContainNumbers succeeds for payloads among which are those of the messages 1 to n.
func ContainNumbers(n int) types.GomegaMatcher { return ContainElements(Numbers(n + 1)[1:]) }

// Duplicates returns which messages came more than once.
func (s Distribution) Duplicates() []string {
	list, all := []string{}, s.All()
	for i, name := range all {
		if i > 0 && all[i-1] == name && !slices.Contains(list, name) {
			list = append(list, name)
		}
	}
	return list
}

// ExpectOnceEach asserts that each of the messages 1 to n came to exactly one member.
func (s Distribution) ExpectOnceEach(judge Gomega, n int, why string) {
	judge.Expect(s.Duplicates()).To(BeEmpty(), "%s: no message is delivered twice or to two members", why)
	judge.Expect(s.All()).To(ContainNumbers(n), "%s: no message is lost", why)
}

// Distribute publishes n messages, each acknowledged before the next, and
// returns what the members of a group get of them.
func Distribute(b *probe.Broker, topic string, n int, qos byte, members ...*probe.Client) Distribution {
	return DistributeCopies(b, topic, n, qos, 1, members...)
}

// fewMessages is how many messages a group gets also from a broker that copies each to everybody.
const fewMessages = 6

// DistributeCopies is Distribute for messages of which several copies come.
func DistributeCopies(b *probe.Broker, topic string, n int, qos byte, copies int, members ...*probe.Client) Distribution {
	pub := b.Connect("pub")
	for i := range n {
		if i >= fewMessages {
			b.KeepsToFilters()
		}
		p := wire.Publish{Topic: topic, QoS: qos, Payload: fmt.Sprint(i + 1)}
		if len(members) == 0 && i == n-1 {
			Barrier(b, pub, p) // and those before it: who comes next is not to get them
		} else {
			pub.Publish(p)
		}
	}
	return CollectEach(b, pub, n*copies, members...)
}

// ExpectNobodyGets asserts that no message published to a topic comes to the clients.
func ExpectNobodyGets(b *probe.Broker, topic, why string, clients ...*probe.Client) {
	Expect(DistributeCopies(b, topic, 3, 1, 0, clients...).All()).To(BeEmpty(), why)
}

// ReceivedByOne waits until one of two members has a message, and returns the client
// that has it, the other one and the message, which is open.
func ReceivedByOne(b *probe.Broker, one, two *probe.Client) (taker, other *probe.Client, p wire.Publish) {
	const turns = 50
	for range turns {
		if i, p, ok := nextOf(b, turns, one, two); ok {
			return [...]*probe.Client{one, two}[i], [...]*probe.Client{two, one}[i], p
		}
	}
	probe.Inconclusive("no member of the group gets the message")
	return nil, nil, p
}

// batchLevel finds the number of the batch in a topic of the suite. A prefix may look alike.
var batchLevel = regexp.MustCompile(`^.*/([0-9]+)-[0-9]`)

// SharedFilter returns the filter of a Shared Subscription. Behind the ShareName it puts the
// number of the batch, which the topics of the suite have, in letters: batches run at the
// same time, and a broker that confuses groups of one name would fail all their checks.
func SharedFilter(name, filter string) string {
	if found := batchLevel.FindStringSubmatch(filter); found != nil {
		name += strings.Map(func(digit rune) rune { return digit - '0' + 'a' }, found[1])
	}
	return "$share/" + name + "/" + filter
}

// Member connects a client that is a member of a group at QoS 1.
func Member(b *probe.Broker, name, filter string, options ...probe.Option) *probe.Client {
	return b.Connect(name, options...).Subscribe(filter, 1)
}

// RequireForwarding ends the spec where nothing came, and nothing comes to a plain filter either:
// a user may have no topics but those of the suite.
func RequireForwarding(b *probe.Broker, topic string, got []string) {
	if len(got) == 0 && !RoundTrips(b, topic) {
		probe.Unsupported("the broker forwards no message outside %s", b.TopicRoot())
	}
}

// MayPublish tells whether a topic is within the user's prefix.
func MayPublish(b *probe.Broker, topic string) bool {
	return b.WithinPrefixes(wire.Bytes(b.Version, wire.Publish{Topic: topic}))
}

// PublishAnywhere publishes a message at QoS 1 whose payload is its topic. A
// topic with $ may be refused in any way: for that there is a client by itself.
func PublishAnywhere(b *probe.Broker, pub *probe.Client, topic string) {
	message := wire.Publish{Topic: topic, QoS: 1, Payload: topic}
	if topic[0] != '$' {
		pub.Publish(message)
		return
	}
	message.ID, message.QoS = 1, OrdinaryQoS(b)
	stranger := b.Connect("stranger")
	stranger.Send(message)
	if stranger.Within(ShortWait(b), wire.PUBACK, wire.DISCONNECT).Type == wire.PUBACK {
		stranger.LetPassOn(ShortWait(b))
	}
}

// BegunByOne lets two members at QoS 2 take one message, up to PUBREC where that is
// wanted, and returns the one that has it and the other.
func BegunByOne(b *probe.Broker, one, two *probe.Client, topic string, pubrec bool) (taker, other *probe.Client, p wire.Publish) {
	b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 2, Payload: "begun"})
	taker, other, p = ReceivedByOne(b, one, two)
	if p.QoS != 2 {
		probe.Inconclusive("the set-up needs a delivery at QoS 2, but got %s", p)
	}
	RequireSingleReceiver(b, other)
	if pubrec {
		taker.Send(wire.Ack{Type: wire.PUBREC, ID: p.ID})
		taker.Awaits(wire.PUBREL)
	}
	return taker, other, p
}

// RequireSingleReceiver ends the spec where the other member has the message as well.
func RequireSingleReceiver(b *probe.Broker, other *probe.Client) {
	if len(Collect(other, Aside(b.Connect("pub")))) > 0 {
		probe.Inconclusive("the set-up needs a message at one member, but both have it")
	}
}

// FilterFor puts a topic into a filter in which T stands for it.
func FilterFor(filter, topic string) string { return strings.ReplaceAll(filter, "T", topic) }

// ExpectNotGranted asserts that a filter is refused in SUBACK or ends the
// connection, where its legal twin is granted, and that others are unharmed, also by a
// message that is published then.
func ExpectNotGranted(b *probe.Broker, key, filter, why, twin, topic string) {
	c, watch := b.Connect("client").Subscribe(twin, 1), b.Bystander()
	c.Send(SubscribePacket(c, filter, 1))
	a := c.Answer(wire.SUBACK)
	pub := b.Connect("pub")
	pub.Send(wire.Publish{Topic: topic, QoS: OrdinaryQoS(b), ID: 1, Payload: "harm"}) // where the filter was granted, the first message may do it
	pub.Within(b.Timeout, wire.PUBACK)
	watch.Unharmed()
	ExpectFilterRefused(b, c, a, key, fmt.Sprintf("%s: %q is not granted", why, filter))
}

// meansShared is what meaning says of a shared subscription.
var meansShared = Observed{"shared", "a shared subscription to the filter after the prefix"}

// FilterMeaning subscribes two clients to a filter with $, publishes to the filter
// that is meant by it, if anything is, and to its own text, and tells in words
// what it means to the broker.
func FilterMeaning(b *probe.Broker, filter, inner string) Observed {
	pair := []*probe.Client{b.Connect("one"), b.Connect("two")}
	for _, c := range pair {
		said, granted := RequestOutcome(c, SubscribePacket(c, filter, 1))
		if !granted {
			return Observed{"rejected-" + said.Choice, "refused (" + said.Text + ")"}
		}
	}
	pub, literal := b.Connect("pub"), MayPublish(b, filter)
	for range 4 {
		PublishAnywhere(b, pub, inner)
		if literal {
			PublishAnywhere(b, pub, filter)
		}
	}
	copies := map[string]int{}
	for _, name := range CollectEach(b, pub, 0, pair...).All() {
		copies[name]++
	}
	switch {
	case copies[inner] == 4:
		return meansShared
	case copies[inner] == 8:
		return Observed{"non-shared", "a non-shared subscription to the filter after the prefix"}
	case copies[filter] == 8:
		return Observed{"literal", "an ordinary filter for the topic of that name"}
	case copies[filter] == 4:
		return Observed{"literal-shared", "a shared subscription to the topic of that name"}
	case len(copies) == 0 && !literal:
		probe.SkipFor("needs topics that begin with $, outside the prefix %s: %s, as a user who may use all topics", b.TopicPrefix, setup.Without("topic-prefix"))
	case len(copies) == 0:
		return Observed{"no-messages", "granted, but no message is delivered"}
	}
	return Observed{"some-messages", "granted, and some messages are delivered"}
}

// RequireShared311 ends the spec where the broker does not group clients of MQTT 3.1.1
// by $share.
func RequireShared311(b *probe.Broker) {
	topic := b.Topic()
	if means := FilterMeaning(b, SharedFilter("first", topic), topic); means != meansShared {
		probe.Unsupported("$share in MQTT 3.1.1 is %s", means)
	}
}

// CopyPerGroup tells whether a group and another, whose name or filter is a different one,
// both get what is published.
func CopyPerGroup(what, name, tail string) func(b *probe.Broker) Observed {
	return func(b *probe.Broker) Observed {
		topic := b.Topic()
		got := DistributeCopies(b, topic, 4, 1, 2, Member(b, "one", SharedFilter("g", topic)), Member(b, "other", SharedFilter(name, topic+tail)))
		if len(got[0]) == 4 && len(got[1]) == 4 {
			return Observed{"separate-groups", what + " get a copy each"}
		}
		return Observed{"not-separate", what + " do not get a copy each"}
	}
}

// RetainedForGroup tells which of two members that join one after the other get
// the retained message of the topic.
func RetainedForGroup(b *probe.Broker) Observed {
	b.Lacking("retain")
	topic := b.Topic()
	StoreRetained(b, topic)
	got := [2]int{}
	for i, name := range []string{"creator", "second"} {
		got[i] = len(Collect(Member(b, name, SharedFilter("g", topic)), Aside(b.Connect("pub"))))
	}
	switch got {
	case [2]int{0, 0}:
		return Observed{"none", "no member gets retained messages when it joins"}
	case [2]int{1, 0}:
		return Observed{"first-member", "only the member that creates the group gets retained messages"}
	case [2]int{1, 1}:
		return Observed{"all", "each member gets retained messages when it joins"}
	}
	return Observed{"some", "some members get retained messages when they join"}
}

// RequireOneCopyPerGroup blocks the check where a group by itself gives a message to
// more than one member.
func RequireOneCopyPerGroup(b *probe.Broker) {
	topic := b.Topic("control")
	filter := SharedFilter("c", topic)
	if got := Distribute(b, topic, 1, 1, Member(b, "control one", filter), Member(b, "control two", filter)); len(got[0]) > 0 && len(got[1]) > 0 {
		probe.Blocked("v5/4.8.2-one-member-gets-it", "the broker sends a message to both members of a group")
	}
}

// RequireIndependentGroups blocks the check where a client in two groups, and with no
// other subscription, does not get a copy from each.
func RequireIndependentGroups(b *probe.Broker) {
	topic := b.Topic("control")
	c := Member(b, "control", SharedFilter("d", topic)).Subscribe(SharedFilter("e", topic), 1)
	if DistributeCopies(b, topic, 1, 1, 2, c).Total() < 2 {
		probe.Blocked("v5/4.8.2-groups-independent", "a client in two groups does not get a copy from each")
	}
}

// RequireLeaving blocks the check where the plainest UNSUBSCRIBE of one of two members
// does not leave all messages to the other.
func RequireLeaving(b *probe.Broker) {
	const n = 4
	topic := b.Topic("control")
	filter := SharedFilter("f", topic)
	leaves, stays := Member(b, "control leaves", filter), Member(b, "control stays", filter)
	leaves.Unsubscribe(filter)
	if got := Distribute(b, topic, n, 1, leaves, stays); len(got[0]) > 0 || len(got.Lost(n)) > 0 {
		probe.Blocked("v5/3.10.4-shared-detach", "after the UNSUBSCRIBE of one of two members the other does not get every message")
	}
}
