package scriptrun

import (
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// longestWillDelay is the longest delay of a will that a play waits for. The judge has the same limit.
const longestWillDelay = 10 * time.Second

// pendingWills returns the wills that a connected subscriber still waits for at a place.
func pendingWills(read *transcript.Transcript, at transcript.Place) (list []*transcript.Message) {
	for _, c := range read.Conns {
		if c.Will == nil || c.Accepted == transcript.Never || c.Closing() >= at {
			continue
		}
		discarded := c.Disconnected < c.Doubt && c.Disconnect.Code == 0
		cancelled := c.Next != nil && c.Next.Resumed() && willDelay(c.Will) > 0
		if !discarded && !cancelled && c.Will.Seen == transcript.Never && hasSubscriber(c.Will, at) {
			list = append(list, c.Will)
		}
	}
	return list
}

func hasSubscriber(will *transcript.Message, at transcript.Place) bool {
	for _, session := range will.Topic.Audience {
		connected := slices.ContainsFunc(session.Conns, func(c *transcript.Conn) bool { return c.Owed(at - 1) })
		for _, f := range will.Topic.Filters(session) {
			inTime := will.Packet.Retain || f.Sure(will.Conn.Closing()) != nil
			if connected && inTime && f.Sure(at) != nil {
				return true
			}
		}
	}
	return false
}

func willDelayInterval(will *transcript.Message) time.Duration {
	return time.Duration(will.Packet.Properties.Number(wire.WillDelayInterval, 0)) * time.Second
}

// willDelay returns how long after its connection a will is due. The end of the Session cuts the delay short.
func willDelay(will *transcript.Message) time.Duration {
	next := will.Conn.Next
	if next != nil && next.Accepted < transcript.Never && !next.Resumed() {
		return 0
	}
	lifetime, _ := will.Conn.Lifetime()
	return min(willDelayInterval(will), time.Duration(lifetime)*time.Second)
}

// timeForWills returns how much longer than other packets the wills of a play may take. The judge allows
// a will its delay and a second timeout.
func timeForWills(read *transcript.Transcript, timeout time.Duration) (most time.Duration) {
	for _, c := range read.Conns {
		if c.Will == nil {
			continue
		}
		for _, delay := range []time.Duration{willDelay(c.Will), willDelayInterval(c.Will)} {
			if delay <= longestWillDelay {
				most = max(most, timeout+delay)
			}
		}
	}
	return most
}

// dependsOn tells whether a play proves nothing without a will: the will is due, and no assertion says
// what else the script is about.
func (t *test) dependsOn(will *transcript.Message) bool {
	return willDelay(will) <= longestWillDelay && !slices.ContainsFunc(t.file.Script, isAssertion)
}

// missingWills returns the wills that have not arrived. The judge cannot demand every will, and cannot
// always name the statement that its loss violates.
func (t *test) missingWills(p *played) (list []gap) {
	if _, failed := p.Log.Failed(); failed {
		return nil
	}
	for _, will := range pendingWills(p.read, p.end) {
		why := "the will of " + will.Conn.Name + " did not arrive: write a must to demand it"
		list = append(list, gap{p.lineAt(will.At), why, t.dependsOn(will)})
	}
	return list
}
