package judge

import (
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Sections 3.1.2.5, 3.1.3.2.2 and 3.14.4: when a Will Message is published.
var (
	willAfterDisconnect = rule{causes.WillAfterDisconnect, "MQTT-3.14.4-3", "MQTT-3.14.4-3"}
	willWhileConnected  = rule{"will-while-connected", "MQTT-3.1.2-8", "MQTT-3.1.2-8"}
	willBeforeDelay     = rule{causes.WillBeforeDelay, "", "MQTT-3.1.2-8"}
	willAfterReturn     = rule{causes.WillAfterReturn, "", "MQTT-3.1.3-9"}
	willMissing         = rule{causes.WillMissing, "MQTT-3.1.2-8", "MQTT-3.1.2-8"}
	willOnError         = rule{v311: "3.1.2.5-will-on-protocol-error", v5: "3.1.2.5-will-on-server-close"}
	willOnTakeOver      = rule{v311: "3.1.2.5-will-on-takeover", v5: "3.1.4-takeover-will"}
)

// will judges a Will Message that has come.
func (j *judge) will(a *arrival) *finding {
	owner := a.m.Conn
	if !a.m.Will || owner.Session.Doubt < never || j.Failed < never || j.framed(owner) {
		return nil
	}
	// A restart ends connections and may end Sessions, so it can make any will due that still exists.
	discardedBefore := j.discardsWill(owner) && j.settledAt(owner.Disconnected, j.Restarted)
	cancelledBefore := owner.Next != nil && owner.Next.Resumed() && j.settledAt(owner.Next.Accepted, j.Restarted) && a.m.Seen > j.Restarted
	if j.Restarted < never && !discardedBefore && !cancelledBefore {
		return nil
	}
	comes := named(a.Content) + " arrives"
	served, delay := min(j.willFrom(owner), a.At), willDelay(a.m)
	lifetime, longest := owner.Lifetime()
	// A server may limit the interval to which DISCONNECT extends a Session, unless it resumes it later.
	extended := lifetime < longest && owner.Disconnect.Properties.Number(wire.SessionExpiryInterval, 0) == longest &&
		owner.Next != nil && owner.Next.Resumed() && owner.Next.Asked > a.At && j.seconds(served, owner.Next.Asked) > float64(lifetime)+clockSlack
	if extended {
		lifetime = longest
	}
	within := func(at place) bool { return j.seconds(served, at)+clockSlack < float64(min(delay, lifetime)) }
	var f *finding
	switch next := owner.Next; {
	case owner.Lasted(a.At) && owner.Closing() > owner.LastServed():
		f = a.finding(willWhileConnected, "a will is published only after its connection has closed", comes+", and the server keeps answering its client")
	case j.discardsWill(owner) && owner.Disconnected < a.At:
		f = a.finding(willAfterDisconnect, "DISCONNECT discards the will", comes)
		// A close of the client may reset the connection before DISCONNECT is read.
		f.triggers, f.absence = append(f.triggers, owner.Disconnected), owner.Dropped < owner.Ended
		if next != nil && next.Asked < a.At { // the Session may have kept it
			f.rule, f.general = f.under(willTwice), true
		}
	case j.Second <= 0:
		return nil
	case (next == nil || next.Asked > a.At) && within(a.At):
		f = a.finding(willBeforeDelay, say("the will waits for its Will Delay Interval of %d s", delay), say("%s within %.1f s", comes, j.seconds(served, a.At)))
		_, overridden := owner.Connack.Properties.First(wire.SessionExpiryInterval)
		// The Session may have ended too early, which makes the will due. A full server may end it [section 4.1.1].
		f.general, f.absence = extended || overridden || next != nil && !next.Connect.CleanStart && !next.Resumed(), true
	case next != nil && next.Asked < a.At && next.Run == owner.Run && within(next.Accepted):
		f = a.finding(willAfterReturn, say("no will is published if the client reconnects within the Will Delay Interval of %d s", delay), comes)
		f.triggers, f.general = append(f.triggers, next.Asked), next.Closing() < a.At || !within(a.At)
	default:
		return nil
	}
	f.owner = owner
	return f
}

func willDelay(m *message) uint32 { return m.Packet.Properties.Number(wire.WillDelayInterval, 0) }

// discardsWill tells whether a connection has surely ended with DISCONNECT 0x00.
func (j *judge) discardsWill(c *conn) bool { return c.Disconnect.Code == 0 && j.disconnectRead(c) }

// willFrom returns the place before which the server cannot publish the will of a
// connection. It is never if the connection stays open.
func (j *judge) willFrom(c *conn) place {
	end := c.Closing()
	if min(c.Doubt, c.Excuse, c.Garbled, c.Dismissed, c.Ended, j.Restarted) <= min(end, never-1) || c.Dismissed < never && c.Next == nil ||
		j.trespassed[c] || j.framed(c) || j.fellSilent(c, min(end, place(len(j.Steps)-1))) {
		return c.LastServed()
	}
	return end
}

// mayBeTakenOver tells whether the client connected again before the server had surely seen a connection end.
func (j *judge) mayBeTakenOver(c *conn) bool {
	return c.Next != nil && c.Ended > c.Next.Asked && !j.settledAt(gone(c), c.Next.Asked)
}

// longestDelay is the Will Delay Interval up to which a will is waited for, in seconds.
const longestDelay = 10

// willWait returns for how many seconds after its connection a will waits at most.
func (j *judge) willWait(m *message) uint32 {
	if _, most := j.lifetime(m.Conn); most == 0 {
		return 0
	}
	return willDelay(m)
}

// willLeisure is how much longer than other messages a will may take: "promptly" is only a SHOULD.
func (j *judge) willLeisure(m *message) time.Duration {
	return j.Patience + time.Duration(j.willWait(m))*j.Second
}

// willDue returns the place from which, with its delay, a will surely has to be published, or never.
func (j *judge) willDue(m *message) place {
	c, next := m.Conn, m.Conn.Next
	due := gone(c)
	if next != nil {
		due = min(due, next.Accepted)
	}
	said := slices.ContainsFunc(c.Sent, func(p sent) bool { return p.Type == wire.DISCONNECT })
	switch {
	case due == never || c.Accepted > c.Closing() || c.Garbled < never || j.framed(c):
	case c.Doubt < never && (said || c.Ended > c.Cut && !c.Torn || next != nil || j.Second <= 0):
		// What the server has made of the client's bytes is not known.
	case said && c.Disconnect.Code == 0:
	case willDelay(m) > 0 && (j.Second <= 0 || j.willWait(m) > longestDelay):
	case willDelay(m) > 0 && next != nil && (next.Asked < due || j.seconds(due, next.Asked) < float64(j.willWait(m))+clockSlack):
	default:
		return due
	}
	return never
}
