package scenario

import (
	"time"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Sleep lets seconds of the protocol pass on a connection that has nothing to
// say.
func Sleep(b *probe.Broker, seconds float64) {
	GinkgoHelper()
	clock := b.Connect("clock")
	clock.Within(b.Seconds(seconds), wire.DISCONNECT)
	if clock.Gone() {
		probe.Inconclusive("the connection ended while the check was waiting")
	}
}

// Settle makes some round trips on a connection of its own: a server may close a
// connection a little before it ends the Session.
func Settle(b *probe.Broker) {
	GinkgoHelper()
	c := b.Connect("meanwhile")
	for n, start := 0, time.Now(); n < 20 && time.Since(start) < b.Timeout/8; n++ {
		c.Ping()
	}
	c.Disconnect()
}

// KeepAliveWait is how long a check waits for the end of a connection whose Keep
// Alive is one second: one and a half times that, and a margin, since the text
// does not say how soon after it the server has to act. Brokers that look at
// their clients every five seconds are common; some do so every ten, and want to see one
// silent twice, or look at a new client for the first time after half a minute.
func KeepAliveWait(b *probe.Broker) time.Duration { return b.Seconds(1.5+30) + b.Timeout }

// LateSeconds is how many seconds a will may be overdue before a check calls it
// missing: that it comes promptly is only advised, and a server that looks for
// what is due every five seconds breaks nothing. Some look for what has a delay, and for
// Sessions that have ended, every ten or fifteen seconds: that is veryLateSeconds.
const (
	LateSeconds     = 6
	veryLateSeconds = 20
)

// ExpiredSeconds is how long a check waits for an interval of one second to be over: a
// server that counts whole seconds, and drops a message only when more than the
// interval is over, needs two, and three if it looks for such messages once a second.
const ExpiredSeconds = 3

// Poll tries something until it is so. The first try is given an eighth of the
// patience that a broker is due, the second a quarter, and the last all: a broker that
// takes long to look is not kept busy with looking.
func Poll(b *probe.Broker, so func(wait time.Duration) bool) bool {
	for _, part := range []time.Duration{8, 4, 1} {
		if so(b.Timeout / part) {
			return true
		}
	}
	return false
}

// AwaitIdle waits, within bounds, until the broker is done with what was sent: an
// ordinary SUBSCRIBE is answered. Some search a topic of n levels in n² steps, and
// nobody else is served meanwhile.
func AwaitIdle(b *probe.Broker) {
	GinkgoHelper()
	c := b.Connect("free")
	c.Send(wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: b.Topic("free"), QoS: 0}}})
	c.Within(10*b.Timeout, wire.SUBACK)
}

// AwaitClosed gives the broker time to read what half-closed connections have sent, which
// it shows by closing them. It need not close them soon, so nothing is judged.
func AwaitClosed(b *probe.Broker, clients []*probe.Client) {
	deadline := time.Now().Add(b.Timeout / 4)
	for _, c := range clients {
		c.Within(time.Until(deadline)) // for no packet, but the end
	}
}
