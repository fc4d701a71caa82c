package scenario

import (
	"fmt"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// lateBy is from how many seconds on a Keep Alive timeout counts as late. A server that counts whole seconds
// stays well below it, and one that looks for silent clients every five seconds is well above.
const lateBy = 2.5

// KeepAliveLateness observes how long after its time the server closes a silent connection. The timeouts of
// three clients fall 1.5 seconds apart, so that one is late wherever a periodic scan happens to begin.
func KeepAliveLateness(b *probe.Broker) Observed {
	control := b.Connect("control")
	overdue := map[*probe.Client]time.Time{}
	for seconds := uint16(1); seconds <= 3; seconds++ {
		c := b.Connect(fmt.Sprintf("Keep Alive %d", seconds), probe.KeepAlive(seconds))
		RequireOwnKeepAlive(b, c)
		overdue[c] = time.Now().Add(b.Seconds(1.5*float64(seconds) + lateBy))
	}
	for len(overdue) > 0 {
		began := time.Now()
		control.Within(b.Seconds(0.25)) // for no packet, but the end
		control.Ping()
		if time.Since(began) > b.Seconds(1) {
			probe.Unsupported("a round trip takes too long to time the Keep Alive")
		}
		for c, deadline := range overdue {
			if c.Gone() {
				delete(overdue, c)
			} else if began.After(deadline) {
				return Observed{"late", fmt.Sprintf("can be more than %.1f seconds late", lateBy)}
			}
		}
	}
	return Observed{"prompt", fmt.Sprintf("is at most %.1f seconds late", lateBy)}
}
