package scenario

import (
	"fmt"
	"slices"
	"strings"
	"time"

	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// RetainedOn returns what a new client gets that subscribes to each topic at QoS 1,
// and waits for so many distinct messages. It uses no wildcard: few checks are about that.
func RetainedOn(b *probe.Broker, messages int, topics ...string) []wire.Publish {
	var subscriptions []wire.Subscription
	for _, topic := range topics {
		subscriptions = append(subscriptions, wire.Subscription{Filter: topic, QoS: 1})
	}
	return RetainedFor(b, messages, topics[0], subscriptions...)
}

// RetainedFor is RetainedOn for any subscriptions, one of which matches sentinelTopic.
func RetainedFor(b *probe.Broker, messages int, sentinelTopic string, subscriptions ...wire.Subscription) []wire.Publish {
	c := b.Connect("later")
	c.SubscribeWith(wire.Subscribe{Subscriptions: subscriptions})
	c.Ping() // the sentinel has another publisher: it could overtake
	return Collect(c, After(b.Connect("end"), sentinelTopic, 1), Distinct(messages))
}

// RetainControl retains an ordinary message beside those under test, and returns its
// topic for RetainedBeside.
func RetainControl(b *probe.Broker, pub *probe.Client) (control string) {
	control = b.Topic("control")
	Barrier(b, pub, Retained(control, 1, control))
	return control
}

// RetainedBeside is RetainedOn for a check in which retaining is only the premise: it is
// inconclusive unless the same client gets the control message, which is left out of
// the result. That client may have reached another node than the publisher did.
func RetainedBeside(b *probe.Broker, control string, messages int, topics ...string) []wire.Publish {
	got := RetainedOn(b, messages+1, append(slices.Clone(topics), control)...)
	isControl := func(p wire.Publish) bool { return p.Topic == control }
	if !slices.ContainsFunc(got, isControl) {
		probe.Inconclusive("the set-up needs a retained message on %q, but a new subscription does not get it", control)
	}
	return slices.DeleteFunc(got, isControl)
}

// RetainMany is StoreRetained for n topics below one, in few round trips. It returns
// the topics. A broker may limit its store: the check is then unsupported.
func RetainMany(b *probe.Broker, below string, n int) []string {
	topics, pub := FiltersBelow(below, n), b.Connect("pub")
	first, last := Retained(topics[0], 1, topics[0]), Retained(topics[n-1], 1, topics[n-1])
	observer := Observer(b, last.Topic)
	for batch := range slices.Chunk(topics, max(1, min(25, int(pub.Limit(wire.ReceiveMaximum, 65535))))) {
		var packets []wire.Packet
		for _, topic := range batch {
			packets = append(packets, wire.Publish{Topic: topic, QoS: 1, ID: pub.NextID(), Retain: true, Payload: topic})
		}
		pub.Send(packets...)
		for range packets {
			if a := pub.Awaits(wire.PUBACK); Refuses(a) {
				probe.Unsupported("the broker retains fewer than %d messages: %s", n, a.GomegaString())
			}
		}
	}
	AwaitRouted(b, observer, last.Payload)
	for _, wait := range []time.Duration{GlanceWait(b), ShortWait(b)} {
		if missing, _ := lookUp(b, wait, []wire.Publish{last}); len(missing) == 0 {
			return topics
		}
	}
	requireStored(b, first)
	if missing, _ := lookUp(b, GlanceWait(b), []wire.Publish{last}); len(missing) > 0 {
		probe.Unsupported("the broker retains the first of %d messages, but not the last", n)
	}
	return topics
}

// CollectRetained reads and acknowledges the retained messages for a wildcard filter
// until n different ones have come or there is a pause. If none comes on a connection that stays open,
// the check is inconclusive: other checks judge whether such a filter finds retained messages.
func CollectRetained(b *probe.Broker, c *probe.Client, n int) (got []wire.Publish) {
	for seen := map[string]bool{}; len(seen) < n && len(got) < maxCollected; {
		p, ok := c.Within(OptionalWait(b), wire.PUBLISH).Packet.(wire.Publish)
		if !ok {
			break
		}
		c.Acknowledge(p)
		got, seen[p.Payload] = append(got, p), true
	}
	if len(got) == 0 && !c.Gone() {
		probe.Inconclusive("the set-up needs retained messages for a filter with a wildcard, but none arrived")
	}
	return got
}

// ExpectNotRetained asserts that nothing is retained on a topic, or soon will be.
func ExpectNotRetained(b *probe.Broker, pub *probe.Client, topic string) {
	Expect(RetainedAfterDelete(b, pub, topic)).To(BeEmpty(), "the server deletes the retained message, so that a new subscription gets none")
}

// RetainedAfterDelete returns what a new subscription gets on a topic when the server has had time to
// delete what was retained there.
func RetainedAfterDelete(b *probe.Broker, pub *probe.Client, topic string) []wire.Publish {
	left := func() []wire.Publish { return RetainedOn(b, 0, topic) }
	Poll(b, func(wait time.Duration) bool {
		deleted := len(left()) == 0
		if !deleted {
			pub.Within(wait, wire.PUBLISH) // it may be deleted later than forwarded
		}
		return deleted
	})
	return left()
}

// RequireWillOnce ends the spec where a subscriber sees that a will is published once more: it is
// then retained, and lives, anew.
func RequireWillOnce(observer *probe.Client, payload string) {
	if slices.ContainsFunc(AfterPing(observer), func(p wire.Publish) bool { return p.Payload == payload && !p.Retain }) {
		probe.Inconclusive("the set-up needs a will that is published once, but %q arrived again", payload)
	}
}

// RequireWillRetain ends the check unless a will that has been published is retained, or
// not, as its Will Retain says: only then was it published with that RETAIN flag.
func RequireWillRetain(b *probe.Broker, will wire.Publish) {
	if stored := len(RetainedOn(b, Either(will.Retain, 1, 0), will.Topic)) > 0; stored != will.Retain {
		probe.Inconclusive("the set-up needs a will that is published as its Will Retain says, but it is %s", Either(stored, "retained with Will Retain 0", "not retained with Will Retain 1"))
	}
}

// WithRetain returns a broker that has retained messages.
func WithRetain(b *probe.Broker) *probe.Broker {
	b.Require(probe.Retain)
	return b
}

// ExpectRetained asserts that a client gets the retained messages that StoreRetained made
// on the topics, in any order, and returns the payloads of all that came by then. Each
// is acknowledged as it comes: a server may keep to one open delivery.
func ExpectRetained(c *probe.Client, key, why string, topics ...string) []string {
	got := Payloads(Collect(c, Including(topics)))
	probe.For(key).Expect(got).To(ContainElements(topics), "the server sends the retained messages: %s", why)
	return got
}

// ExpectRetainedByOption is ExpectRetained for a client's first SUBSCRIBE, in a check
// about its options: it is inconclusive if a plain SUBSCRIBE of the same client does not
// get the missing message either.
func ExpectRetainedByOption(c *probe.Client, key, why string, topics ...string) []string {
	got := Payloads(Collect(c, Including(topics)))
	if i := slices.IndexFunc(topics, func(topic string) bool { return !slices.Contains(got, topic) }); i >= 0 {
		AwaitPayload(c.Subscribe(topics[i], 1), topics[i])
	}
	probe.For(key).Expect(got).To(ContainElements(topics), "the server sends the retained messages: %s", why)
	return got
}

// ExpectNoRetained asserts that the retained message that StoreRetained made on a topic
// has not come up to a sentinel, nor up to a PINGRESP behind it: no order binds
// what is retained to what is published. What is sent again, with DUP 1, is the
// matter of other checks.
func ExpectNoRetained(c, pub *probe.Client, topic, why string) {
	Expect(RetainedCopies(c, pub, topic)).To(BeEmpty(), "the server sends no retained message: %s", why)
}

// RetainedCopies returns what ExpectNoRetained looks for.
func RetainedCopies(c, pub *probe.Client, topic string) []wire.Publish {
	got := append(Collect(c, After(pub, topic, 1)), AfterPing(c)...)
	return slices.DeleteFunc(got, func(p wire.Publish) bool { return p.Payload != topic || p.Dup })
}

// FilterForms are the ways to subscribe to a topic.
var FilterForms = []struct {
	ID       string
	What     string
	Matching func(topic string) string
}{
	{"exact", "an exact filter", func(topic string) string { return topic }},
	{"wildcard", "a wildcard", func(topic string) string { return topic[:strings.LastIndex(topic, "/")] + "/+" }},
}

// SubscribedToRetained returns a client that has subscribed by a filter for a topic, and got the
// message that is retained there.
func SubscribedToRetained(b *probe.Broker, matching func(topic string) string) (c *probe.Client, topic, filter string) {
	topic = b.Topic("one")
	filter = matching(topic)
	StoreRetained(b, topic)
	c = b.Connect("client").Subscribe(filter, 1)
	AwaitNext(c, topic)
	return c, topic, filter
}

// ResumedAfterRetained returns a client that is back, and the topic of a retained message that
// it got when it subscribed.
func ResumedAfterRetained(b *probe.Broker) (*probe.Client, string) {
	topic := b.Topic()
	StoreRetained(b, topic)
	c, resume := Offline(b, topic, 1)
	AwaitNext(c, topic)
	c.Disconnect()
	return resume("again"), topic
}

// RetainChoice is the choice for the sorted flags of OverlapRetainFlags.
func RetainChoice(flags []string) string {
	if flags[0] != flags[len(flags)-1] {
		return "mixed"
	}
	return Either(len(flags) > 1, "all-", "") + Either(flags[0] == "true", "set", "cleared")
}

// OverlapRetainFlags returns, sorted, the RETAIN flags of what a client gets of a message
// that matches two of its filters, one of them with Retain As Published: that without a
// wildcard, which is subscribed to first, or the other.
func OverlapRetainFlags(b *probe.Broker, which int) []string {
	topic, pub, c := b.Topic(), b.Connect("pub"), b.Connect("client")
	for i, filter := range []string{topic + "/a", topic + "/#"} {
		// Retain Handling 2: a server that looks up what is retained behind SUBACK would find the message.
		c.SubscribeWith(wire.Subscribe{Subscriptions: []wire.Subscription{{Filter: filter, QoS: 1, RetainHandling: 2, RetainAsPublished: i == which}}})
	}
	pub.Publish(Retained(topic+"/a", 1, "kept"))
	flags := []string{}
	// The publisher sends the sentinel, too: one of another client may overtake
	// a message that is acknowledged before it is passed on.
	seen := map[uint16]bool{}
	for _, p := range Collect(c, Aside(pub), AtLeast(1)) {
		if p.ID == 0 || !seen[p.ID] { // under its identifier a copy is one that is sent again
			flags = append(flags, fmt.Sprint(p.Retain))
		}
		seen[p.ID] = true
	}
	slices.Sort(flags)
	return flags
}

// manyForeignMessages is how many messages of others may come ahead of one at QoS 0
// before its absence says nothing.
const manyForeignMessages = 100

// AmongForeign returns the answer that a subscriber of # at QoS 0 has got, and ends the spec
// where a message may be missing for all the others that came.
func AmongForeign(b *probe.Broker, c *probe.Client, a probe.Answer) probe.Answer {
	isControl := func(r wire.Received) bool { // the run's own round trips
		return strings.HasPrefix(r.Topic, b.TopicRoot()) && HasPayload("control")(r)
	}
	if others := len(slices.DeleteFunc(c.Unasked(), isControl)); !a.Came && others > manyForeignMessages {
		probe.Inconclusive("%d messages of other clients arrived for the filter #, and a broker may drop some at QoS 0: %s", others, a.GomegaString())
	}
	return a
}

// RetainAsWill leaves a message as a will with Will Retain 1, and returns it as an
// onlooker has got it: a will lives from its publication, which may be late.
func RetainAsWill(b *probe.Broker, m wire.Publish) wire.Publish {
	m.QoS, m.Retain = 1, true
	observer := Observer(b, m.Topic)
	Transfer{From: b, Message: m}.PublishAsWill()
	return AwaitPayload(observer, m.Payload)
}

// LiveDelivery is Answer for a message on a topic that was retained while a subscription
// was there. A server that looks retained messages up behind SUBACK may have found it
// there, too, and sends it twice: with RETAIN 1, and with RETAIN 0.
func LiveDelivery(c *probe.Client, topic string) probe.Answer {
	first := c.AnswerWhere(OnTopic(topic), wire.PUBLISH)
	if p, ok := first.Packet.(wire.Publish); ok && p.Retain {
		c.Acknowledge(p)
		if next := c.AnswerWhere(OnTopic(topic), wire.PUBLISH); next.Came {
			return next
		}
	}
	return first
}
