package scenario

import (
	"fmt"
	"maps"
	"slices"
	"time"

	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// ExpectAllInOrder asserts that n numbered messages came in their order. Other checks judge
// that some are lost.
func ExpectAllInOrder(list []wire.Publish, n int) {
	got := Payloads(list)
	came := slices.DeleteFunc(Numbers(n), func(number string) bool { return !slices.Contains(got, number) })
	Expect(got).To(Equal(came), "the messages arrive in the order in which they were published")
	if len(came) < n {
		probe.Inconclusive("only %d of %d messages arrived", len(came), n)
	}
}

// OrderAssertions grades the order of what a server sends again: MQTT 3.1.1 binds the
// server, MQTT 5.0 names the client only and is read as advice.
func OrderAssertions(b *probe.Broker, key311 string) Gomega {
	if b.V5() {
		return probe.Warns("v5/4.6-server-resend-order")
	}
	return probe.For(key311)
}

// about is the precision, in messages, to which the limit of a queue is observed.
const about = 50

// QueuedNumbers publishes n messages while a subscriber is away and returns the numbers of
// those that it gets on its return. A server may also end the Session.
func QueuedNumbers(b *probe.Broker, n int) []int {
	topic, id := b.Topic(), b.ClientID()
	b.Connect("sub", probe.ID(id), probe.Persistent).Subscribe(topic, 1).Disconnect()
	const (
		each   = 100                       // a client may send only so many in a second
		atOnce = (about - 1) / burstWindow // clients; no message strays far from its place
	)
	for from := 0; from < n; from += atOnce * each {
		b.KeepsToFilters()
		publishInTurns(ConnectNamed(b, slices.Repeat([]string{"pub"}, atOnce)...), topic, from, min(n, from+atOnce*each))
	}
	again, start := b.Connect("again", probe.ID(id), probe.Persistent), time.Now()
	came := map[int]bool{} // at QoS 1 a message may come twice
	// Some look only now and then for what waits. A sentinel may overtake it, or find the
	// queue full.
	for wait := resumeWait(b); len(came) < n; wait = GlanceWait(b) {
		a := again.Within(wait, wire.PUBLISH)
		if !a.Came && !a.Closed { // a round trip tells a broker that stood still from one that has no more
			again.LetPassOn(b.Timeout)
			a = again.Within(GlanceWait(b), wire.PUBLISH)
		}
		if !a.Came {
			break
		}
		again.Acknowledge(a.Publish())
		came[numberOf(a.Publish())] = true
		if time.Since(start) > drainLimit(b) {
			probe.Unsupported("the broker takes longer than %s to send the queued messages", drainLimit(b))
		}
	}
	return slices.Sorted(maps.Keys(came))
}

// DescribeNumbers tells in words which of so many numbered messages came, by round numbers: one
// more or less may have been on its way.
func DescribeNumbers(came []int, published int) Observed {
	n := (len(came) + about/2) / about * about
	// A few that are lost are no limit of the queue.
	choice := func(part string) string { return Either(n >= published, "all", part) }
	switch {
	case len(came) == published:
		return Observed{"all", fmt.Sprintf("all of %d messages", published)}
	case len(came) < about/2:
		return Observed{"none", fmt.Sprintf("almost none of %d messages", published)}
	case came[len(came)-1] < len(came)+about:
		return Observed{choice("oldest"), fmt.Sprintf("the first %d or so of %d messages", n, published)}
	case came[0] >= published-len(came)-about:
		return Observed{choice("newest"), fmt.Sprintf("the last %d or so of %d messages", n, published)}
	}
	return Observed{choice("some"), fmt.Sprintf("about %d of %d messages", n, published)}
}
