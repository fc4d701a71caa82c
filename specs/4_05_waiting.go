package specs

import (
	"fmt"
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
		probe.Observe(v.prefix+"/4.5-waiting", "%s at QoS 1 wait for an absent client", whichOf(waited(b, published), published))
	})
}

// waited publishes n messages while a subscriber is away and returns the numbers of
// those that it gets on its return. A server may also end the Session.
func waited(b *probe.Broker, n int) (came []int) {
	GinkgoHelper()
	topic, id := b.Topic(), b.ClientID()
	b.Connect("sub", probe.ID(id), probe.Persistent).Subscribe(topic, 1).Disconnect()
	for from := 0; from < n; from += 100 {
		b.KeepsToFilters()
		burst(b.Connect("pub"), topic, from, from+100) // each client may send so many in a second
	}
	again, start := b.Connect("again", probe.ID(id), probe.Persistent), time.Now()
	// Some look only now and then for what waits. A sentinel may overtake it, or find the
	// queue full.
	for wait := 3 * b.Timeout; len(came) < n; wait = b.Timeout / 4 {
		a := again.Within(wait, wire.PUBLISH)
		if !a.Came {
			break
		}
		again.Acknowledge(a.Publish())
		came = append(came, number(a.Publish()))
		if time.Since(start) > 5*b.Timeout {
			probe.Unsupported("the broker takes longer than %s to send what waited", 5*b.Timeout)
		}
	}
	slices.Sort(came)
	return slices.Compact(came)
}

// whichOf tells in words which of so many numbered messages came, by round numbers: one
// more or less may have been on its way.
func whichOf(came []int, published int) string {
	const about = 50
	n := (len(came) + about/2) / about * about
	switch {
	case len(came) == published:
		return fmt.Sprintf("all of %d messages", published)
	case len(came) < about/2:
		return fmt.Sprintf("next to none of %d messages", published)
	case came[len(came)-1] < len(came)+about:
		return fmt.Sprintf("the first %d or so of %d messages", n, published)
	case came[0] >= published-len(came)-about:
		return fmt.Sprintf("the last %d or so of %d messages", n, published)
	}
	return fmt.Sprintf("some %d of %d messages", n, published)
}
