package specs

import (
	"fmt"
	"maps"
	"slices"
	"time"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// howManyWait observes how much a server keeps for a client that is away.
func howManyWait(b *probe.Broker, v version) {
	It("tell how many messages wait for an absent client", v.ID("4.5", "offline-queue-limit"), Patient, v.Observation("v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"), func() {
		const published = 1200 // more than many servers let wait
		which := whichOf(waited(b, published), published)
		probe.ObserveChoice(v.prefix+"/4.5-waiting", which.choice, "%s at QoS 1 wait for an absent client", which)
	})
}

// waited publishes n messages while a subscriber is away and returns the numbers of
// those that it gets on its return. A server may also end the Session.
func waited(b *probe.Broker, n int) []int {
	GinkgoHelper()
	topic, id := b.Topic(), b.ClientID()
	b.Connect("sub", probe.ID(id), probe.Persistent).Subscribe(topic, 1).Disconnect()
	for from := 0; from < n; from += 100 {
		b.KeepsToFilters()
		burst(b.Connect("pub"), topic, from, from+100) // each client may send so many in a second
	}
	again, start := b.Connect("again", probe.ID(id), probe.Persistent), time.Now()
	came := map[int]bool{} // at QoS 1 a message may come twice
	// Some look only now and then for what waits. A sentinel may overtake it, or find the
	// queue full.
	for wait := 3 * b.Timeout; len(came) < n; wait = b.Timeout / 4 {
		a := again.Within(wait, wire.PUBLISH)
		if !a.Came && !a.Closed { // a round trip tells a broker that stood still from one that has no more
			again.LetPassOn(b.Timeout)
			a = again.Within(b.Timeout/8, wire.PUBLISH)
		}
		if !a.Came {
			break
		}
		again.Acknowledge(a.Publish())
		came[number(a.Publish())] = true
		if time.Since(start) > 5*b.Timeout {
			probe.Unsupported("the broker takes longer than %s to send what waited", 5*b.Timeout)
		}
	}
	return slices.Sorted(maps.Keys(came))
}

// whichOf tells in words which of so many numbered messages came, by round numbers: one
// more or less may have been on its way.
func whichOf(came []int, published int) observed {
	const about = 50
	n := (len(came) + about/2) / about * about
	// A few that are lost are no limit of the queue.
	choice := func(part string) string { return either(n >= published, "all", part) }
	switch {
	case len(came) == published:
		return observed{"all", fmt.Sprintf("all of %d messages", published)}
	case len(came) < about/2:
		return observed{"none", fmt.Sprintf("next to none of %d messages", published)}
	case came[len(came)-1] < len(came)+about:
		return observed{choice("oldest"), fmt.Sprintf("the first %d or so of %d messages", n, published)}
	case came[0] >= published-len(came)-about:
		return observed{choice("newest"), fmt.Sprintf("the last %d or so of %d messages", n, published)}
	}
	return observed{choice("some"), fmt.Sprintf("some %d of %d messages", n, published)}
}
