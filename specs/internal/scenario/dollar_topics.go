package scenario

import (
	"fmt"
	"slices"
	"strings"

	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

var (
	RootWildcardKeys   = []string{"v311/MQTT-4.7.2-1", "v5/MQTT-4.7.2-1"}
	DollarFilterKeys   = []string{"v311/4.7.2-dollar-explicit-filter", "v5/4.7.2-dollar-explicit-filter"}
	DollarExchangeKeys = []string{"v311/4.7.2-dollar-exchange", "v5/4.7.2-dollar-exchange"}
)

// FirstLevelWildcard is a filter that differs from a topic in its first level only.
func FirstLevelWildcard(topic string) string {
	_, rest, _ := strings.Cut(topic, "/")
	return "+/" + rest
}

// RootFilters returns the filters that begin with a wildcard and match a topic
// but for its $. The first two see the traffic of everybody: specs that use
// them run alone.
func RootFilters(topic string) []string { return []string{"#", "+/#", FirstLevelWildcard(topic)} }

// SingleLevelDollarTopic returns a topic of one level that begins with $: just $, unless other
// clients may have subscribed to that.
func SingleLevelDollarTopic(b *probe.Broker) string {
	if b.Exclusive {
		return "$"
	}
	return "$" + b.ClientID()
}

// ExactSubscribers connects a client for each topic that subscribes to just that, if
// the broker lets it.
func ExactSubscribers(b *probe.Broker, topics ...string) []*probe.Client {
	list, refused := []*probe.Client{}, Observed{}
	for _, t := range topics {
		c := b.Connect("exact")
		said, granted := RequestOutcome(c, SubscribePacket(c, t, 1))
		if granted {
			list = append(list, c)
		} else if refused != NoAnswer {
			refused = said
		}
	}
	if len(list) == 0 {
		requireGranted("filter that begins with $", refused)
	}
	return list
}

// requireGranted ends a spec for which a filter is refused. What is not answered at
// all is no refusal.
func requireGranted(filter string, said Observed) {
	if said == NoAnswer {
		probe.Inconclusive("no SUBACK for a %s", filter)
	}
	probe.Unsupported("the broker grants no %s: %s", filter, said)
}

// ExpectNoDollarTopics asserts that no message came on some topics that begin with $. On
// others the server may send what no filter of the client asks for (4.5).
func ExpectNoDollarTopics(got []wire.Publish, filter string, topics ...string) {
	Expect(got).NotTo(ContainElement(HaveField("Topic", BeElementOf(topics))), "the server does not match %s with a topic that begins with $", filter)
}

// RequireDollarMessage ends the spec where no topic with $ had a message that could have
// shown anything.
func RequireDollarMessage(came bool, what string) {
	if !came {
		probe.Unsupported("the broker %s on a topic that begins with $", what)
	}
}

// TryPublish publishes as a client of its own, since the broker may
// refuse it in any way, and tells in words what became of it; taken is false
// where it was refused.
func TryPublish(b *probe.Broker, p wire.Publish) (said Observed, taken bool) {
	stranger := b.Connect("stranger")
	want := map[byte]wire.Type{1: wire.PUBACK, 2: wire.PUBREC}[p.QoS]
	p.ID = 1
	stranger.Send(p)
	if p.QoS == 0 {
		stranger.LetPassOn(ShortWait(b))
		return NoAnswer, !stranger.Gone()
	}
	a := stranger.Answer(want, wire.DISCONNECT)
	switch ack := a.Packet.(type) {
	case wire.Disconnect:
		return Observed{CodesChoice(wire.DISCONNECT, ack.Code), fmt.Sprintf("refused with DISCONNECT 0x%02x", ack.Code)}, false
	case wire.Ack:
		if ack.Code >= 0x80 {
			return Observed{CodesChoice(want, ack.Code), fmt.Sprintf("refused with %s 0x%02x", want, ack.Code)}, false
		}
		if p.QoS == 2 {
			stranger.Send(wire.Ack{Type: wire.PUBREL, ID: 1})
			stranger.Answer(wire.PUBCOMP)
		}
		stranger.LetPassOn(ShortWait(b))
		return Observed{"acknowledged", "acknowledged"}, true
	}
	if a.Closed {
		return Observed{"closes", "refused by closing the connection"}, false
	}
	return Observed{"no-answer", "not answered"}, false
}

// WillDelivered lets a client go that has a will on a topic, and tells whether a
// subscriber gets it.
func WillDelivered(b *probe.Broker, topic string, exact *probe.Client) bool {
	c := b.Open("client")
	c.Send(b.ConnectPacket(probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte("will")})))
	if !IsSuccess(c.Answer(wire.CONNACK)) {
		probe.Unsupported("the broker refuses a Will Topic that begins with $")
	}
	c.Drop()
	return exact.Within(OptionalWait(b), wire.PUBLISH).Came
}

// PublishDollarAndPlain publishes to a topic with $ and to one without, and returns how
// often each comes to a client. It waits until each has come as often as wanted:
// no order binds them to a sentinel.
func PublishDollarAndPlain(b *probe.Broker, pub, c *probe.Client, topic, plain, filters string, want []int) []int {
	topics, tag := []string{topic, plain}, b.ClientID()+" for "+filters
	payloads := []string{"$ " + tag, "plain " + tag}
	for i, t := range topics {
		TryPublish(b, wire.Publish{Topic: t, QoS: OrdinaryQoS(b), Payload: payloads[i]})
	}
	count := func(got []wire.Publish) []int {
		came := make([]int, len(topics))
		for _, p := range got {
			if i := slices.Index(payloads, p.Payload); i >= 0 {
				came[i]++
			}
		}
		return came
	}
	return count(Collect(c, Aside(pub), Until(func(got []wire.Publish) bool {
		came := count(got)
		return came[0] >= want[0] && came[1] >= want[1]
	})))
}

// SampleSysTopics returns some of the topics of the server, for a spec that has to look at each by itself.
func SampleSysTopics(list []wire.Publish) []wire.Publish { return list[:min(10, len(list))] }

// SysMessages returns the messages that the server has on $SYS for a client that
// subscribes, one for each topic. Without any the spec ends as unsupported.
func SysMessages(b *probe.Broker) []wire.Publish {
	b.Lacking("sys")
	c := b.Connect("looks")
	said, granted := RequestOutcome(c, SubscribePacket(c, "$SYS/#", 0))
	if !granted {
		requireGranted("filter $SYS/#", said)
	}
	a := c.Within(OptionalWait(b), wire.PUBLISH)
	if !a.Came && !a.Closed {
		b.Lack("sys", "the server has no message on $SYS/# for a client that subscribes")
	}
	first := a.Publish()
	c.Ping()
	list, at := []wire.Publish{}, map[string]int{}
	for _, p := range append([]wire.Publish{first}, c.Pending()...) {
		switch i, seen := at[p.Topic]; {
		case !strings.HasPrefix(p.Topic, "$SYS/"):
		case !seen:
			at[p.Topic] = len(list)
			list = append(list, p)
		case !list[i].Retain && p.Retain: // a new value has overtaken the retained one
			list[i] = p
		}
	}
	return list
}

// RetainedSysTopics returns the topics of the server that have a retained message, but
// for those that it sends to clients that ask for nothing (4.5).
func RetainedSysTopics(b *probe.Broker) []wire.Publish {
	have := SysMessages(b)
	idle := b.Connect("idle") // behind that: some give each client what others have asked for
	idle.Ping()
	list := []wire.Publish{}
	for _, p := range have {
		if p.Retain && !slices.ContainsFunc(idle.Unasked(), OnTopic(p.Topic)) {
			list = append(list, p)
		}
	}
	if len(list) == 0 {
		probe.Unsupported("the server retains nothing on $SYS topics")
	}
	return list
}

// ImpersonationDelivered tells whether a message of a client that poses as the server came.
func ImpersonationDelivered(list []wire.Publish) bool {
	return slices.Contains(Payloads(list), "posed")
}

// DescribeSysAccess tells in words what a client can do to the topics of the server.
func DescribeSysAccess(passed, replaced, deleted bool) Observed {
	var can, choices []string
	for _, c := range []struct {
		can          bool
		choice, what string
	}{
		{passed, "forwarded", "reaches its subscribers"},
		{replaced, "replaces", "replaces its retained message"},
		{deleted, "deletes", "deletes its retained message when it is empty"},
	} {
		if c.can {
			can, choices = append(can, c.what), append(choices, c.choice)
		}
	}
	if len(can) == 0 {
		return Observed{"no-effect", "has no effect"}
	}
	return Observed{strings.Join(choices, "-"), strings.Join(can, ", ")}
}

// DescribeTopicCount tells in words on how many topics there are messages: it depends on what
// has happened at the broker.
func DescribeTopicCount(list []wire.Publish) string {
	kept := "retained"
	for _, p := range list {
		if !p.Retain {
			kept = "some of them not retained"
		}
	}
	switch n := len(list); {
	case n >= 100:
		return "hundreds of topics, " + kept
	case n >= 10:
		return "tens of topics, " + kept
	}
	return "a few topics, " + kept
}
