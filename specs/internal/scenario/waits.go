package scenario

import (
	"time"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The named waits. A packet that has to come needs none: Answer waits for it.

// GlanceWait is for a packet that is on its way already, if it comes at all.
func GlanceWait(b *probe.Broker) time.Duration { return b.Timeout / 8 }

// ShortWait is for something that need not happen, and happens at once if it does.
func ShortWait(b *probe.Broker) time.Duration { return b.Timeout / 4 }

// OptionalWait is for a message that a broker need not have or forward, such as one below $SYS.
func OptionalWait(b *probe.Broker) time.Duration { return b.Timeout / 2 }

// TakeoverWait is for the end of a connection that was taken over.
func TakeoverWait(b *probe.Broker) time.Duration { return 3 * b.Timeout }

// CloseWait is for the end of a connection after a violation, which some brokers delay.
func CloseWait(b *probe.Broker) time.Duration { return 3 * b.Timeout }

// LateWait is for something that is due in so many seconds and may be lateSeconds late.
func LateWait(b *probe.Broker, due float64) time.Duration {
	return b.Seconds(due+lateSeconds) + b.Timeout
}

// sweepWait is LateWait for what some brokers look for only every fifteen seconds.
func sweepWait(b *probe.Broker, due float64) time.Duration {
	return b.Seconds(due+veryLateSeconds) + b.Timeout
}

// promptWait is how long a will that is due in so many seconds counts as prompt.
func promptWait(b *probe.Broker, due float64) time.Duration { return b.Seconds(due+2) + b.Timeout/2 }

// resumeWait is for the first queued message of a resumed Session.
func resumeWait(b *probe.Broker) time.Duration { return 3*b.Timeout + b.ResumeDelay }

// drainLimit is how long a check reads a long queue.
func drainLimit(b *probe.Broker) time.Duration { return resumeWait(b) + 2*b.Timeout }

// busyWait is for an answer of a broker that was given much work.
func busyWait(b *probe.Broker) time.Duration { return 10 * b.Timeout }

// instant is a delay that shows no work of the broker.
func instant(b *probe.Broker) time.Duration { return b.Timeout / 100 }

// Sleep lets seconds of the protocol pass on a connection that has nothing to
// say.
func Sleep(b *probe.Broker, seconds float64) {
	clock := b.Connect("clock")
	clock.Within(b.Seconds(seconds), wire.DISCONNECT)
	if clock.Gone() {
		probe.Inconclusive("the connection ended while the check was waiting")
	}
}

// Settle makes some round trips on a connection of its own: a server may close a
// connection a little before it ends the Session.
func Settle(b *probe.Broker) {
	c := b.Connect("meanwhile")
	for n, start := 0, time.Now(); n < 20 && time.Since(start) < GlanceWait(b); n++ {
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

// lateSeconds is how many seconds a will may be overdue before a check calls it
// missing: that it comes promptly is only advised, and a server that looks for
// what is due every five seconds breaks nothing. Some look for what has a delay, and for
// Sessions that have ended, every ten or fifteen seconds: that is veryLateSeconds.
const (
	lateSeconds     = 6
	veryLateSeconds = 20
)

// sweepSeconds are the further waits, one after the other, for a Session that is still there
// when it has expired.
var sweepSeconds = []float64{lateSeconds, veryLateSeconds - lateSeconds}

// ExpiredSeconds is how long a check waits for an interval of one second to be over: a
// server that counts whole seconds, and drops a message only when more than the
// interval is over, needs two, and three if it looks for such messages once a second.
const ExpiredSeconds = 3

// Poll tries something until it is so. The first try is given an eighth of the
// patience that a broker is due, the second a quarter, and the last all: a broker that
// takes long to look is not kept busy with looking.
func Poll(b *probe.Broker, so func(wait time.Duration) bool) bool {
	return so(GlanceWait(b)) || so(ShortWait(b)) || so(b.Timeout)
}

// Patiently returns the same broker with a longer timeout, for requests that give it much work.
func Patiently(b *probe.Broker) *probe.Broker {
	patient := *b
	patient.Timeout = busyWait(b) / 2 // a check has time for several such waits
	return &patient
}

// AwaitIdle waits, within bounds, until the broker is done with what was sent: an
// ordinary SUBSCRIBE is answered. Some search a topic of n levels in n² steps, and
// nobody else is served meanwhile.
func AwaitIdle(b *probe.Broker) {
	c := b.Connect("free")
	c.Send(wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: b.Topic("free"), QoS: 0}}})
	c.Within(busyWait(b), wire.SUBACK)
}

// AwaitClosed gives the broker time to read what half-closed connections have sent, which
// it shows by closing them. It need not close them soon, so nothing is judged.
func AwaitClosed(b *probe.Broker, clients []*probe.Client) {
	deadline := time.Now().Add(ShortWait(b))
	for _, c := range clients {
		c.Within(time.Until(deadline)) // for no packet, but the end
	}
}
