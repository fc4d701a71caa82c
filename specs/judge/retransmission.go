package judge

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Section 4.4: what was in flight when a Session is resumed.
var (
	notRetransmitted    = rule{causes.NotSentAgain, "MQTT-4.4.0-1", "MQTT-4.4.0-1"}
	pubrelNotSentAgain  = rule{causes.PubrelNotSentAgain, "MQTT-4.4.0-1", "MQTT-4.4.0-1"}
	identifierChanged   = rule{causes.RetransmittedWithNewIdentifier, "MQTT-4.4.0-1", "MQTT-4.4.0-1"}
	retransmittedNoDup  = rule{causes.RetransmittedWithoutDup, "MQTT-3.3.1-1", "MQTT-3.3.1-1"}
	identifierStillUsed = rule{"identifier-in-flight", "MQTT-2.3.1-4", "MQTT-2.2.1-4"}
	// MQTT 3.1.1 does not forbid to send a message at QoS 1 again.
	acknowledgedAgain    = rule{"retransmitted-after-acknowledgement", "", "MQTT-4.4.0-1"}
	rejectedAgain        = rule{"retransmitted-after-acknowledgement", "", "MQTT-4.4.0-2"}
	completedAgain       = rule{"retransmitted-after-pubcomp", "", "MQTT-4.4.0-1"}
	expiredInFlight      = rule{v5: "MQTT-4.3.3-7"}
	droppedByUnsubscribe = rule{v311: "MQTT-3.10.4-3", v5: "MQTT-3.10.4-3"}
)

type flight = transcript.Flight

func (j *judge) retransmissions() {
	open := map[*conn][]*flight{} // by Run: not completed so far
	for _, c := range j.inOrderOfConnect() {
		inherited := slices.DeleteFunc(open[c.Run], func(f *flight) bool { return f.Over < c.Accepted })
		if len(inherited) > 0 && c.Accepted < min(c.Session.Doubt, j.Failed) {
			j.resumed(c, inherited)
		}
		// Bounded work for each connection, whatever a Session leaves in flight.
		const carried = 64
		open[c.Run] = append(inherited[:min(len(inherited), carried)], c.Flights...)
	}
}

// resumed judges what a connection gets of the flights that earlier ones have left.
func (j *judge) resumed(c *conn, inherited []*flight) {
	came := map[*transcript.Content]*delivery{}
	for _, d := range slices.Backward(c.Deliveries) {
		came[d.Content] = d
	}
	for _, d := range c.Deliveries {
		if d.At > c.Session.Doubt || d.Flight == nil || !j.own(d.Topic.Name) {
			continue
		}
		if first := d.Flight.First; d.Repeat && !d.Packet.Dup && first.Conn != c && first.At < c.Asked && came[d.Content] == d && j.kept(first, c) {
			j.report(finding{
				rule: retransmittedNoDup, on: c, triggers: []place{first.At, c.Asked}, at: d.At, general: !plainFlight(first),
				expected: "a retransmitted PUBLISH has DUP 1", observed: named(d.Content) + " is retransmitted with DUP 0",
			})
		}
		// Package wire judges identifiers that are in flight on the same connection.
		if old := d.Displaces; old != nil && old.Seen != c && old.First.At < c.Asked && j.kept(old.First, c) {
			again := came[old.First.Content]
			renumbered := again != nil && again.Packet.Dup && again.Flight != nil && again.Flight != old
			if renumbered && again.Flight.Over < d.At { // the message is acknowledged, and its new identifier is the fault
				continue
			}
			j.report(finding{
				rule: identifierStillUsed, on: c, triggers: []place{old.First.At}, at: d.At,
				general:  again == nil || again.Packet.ID != d.Packet.ID || !plainFlight(old.First), // else the old message may have been lost
				expected: say("a new message does not get Packet Identifier %d, which is in flight in the Session", d.Packet.ID),
				observed: named(d.Content) + " has it",
			})
		}
	}
	for _, f := range inherited {
		if f.First.At < c.Asked && f.Seen.Asked < c.Asked && f.Over == never && j.own(f.First.Topic.Name) && (f.Released < c.Asked || j.kept(f.First, c)) {
			j.notRetransmitted(c, f, came[f.First.Content])
		}
	}
}

// kept tells whether the server has to keep a delivery for a later connection. It need not
// if the message is too large, or at QoS 1 may have expired or may go to another member of a group.
func (j *judge) kept(d *delivery, c *conn) bool {
	sent := d.Content.Before(never)
	subs, ok := during(d, 0)
	_, expires := d.Packet.Properties.First(wire.MessageExpiryInterval)
	last := c.Accepted
	if w, waited := c.WaitedIdle(wire.PUBLISH); waited {
		last = w.Since
	}
	return ok && len(sent) == 1 && (j.lives(sent[0], last, j.Patience+j.ResumeDelay) || d.Packet.QoS == 2 && c.V5()) && (!expires || sent[0].Expires()) &&
		j.narrowest[c.Run].Takes(sent[0].Size+growth) && len(subs) > 0 && (d.Packet.QoS == 2 || !slices.ContainsFunc(subs, isShared))
}

// notRetransmitted judges a flight that a connection has not taken up. Other is a delivery
// of the same message on it, or nil.
func (j *judge) notRetransmitted(c *conn, f *flight, other *delivery) {
	d := f.First
	id := d.Packet.ID
	found := finding{on: c, triggers: []place{d.At, c.Accepted}}
	if other != nil {
		// A repeat belongs to another copy of the message, and has kept the identifier of that.
		renumbered := other.Flight != nil && other.Packet.ID != id && !other.Repeat
		if subs, _ := during(other, 0); len(subs) == 1 && len(d.Messages) == 1 && renumbered && f.Acked == never &&
			!d.Content.Messages[0].Packet.Retain && other.At < c.Session.Doubt && (other.Packet.Dup || other.Packet.QoS == 2) {
			found.rule, found.at, found.general = identifierChanged, other.At, !plainFlight(d)
			found.expected = say("%s is retransmitted with its Packet Identifier %d", named(d.Content), id)
			found.observed = say("it arrives with Packet Identifier %d", other.Packet.ID)
			// A will that is published a second time looks the same, and violates another statement.
			found.warning = d.Messages[0].Will && !other.Packet.Dup
			j.report(found)
		}
		return
	}
	awaited := wire.PUBLISH
	found.rule = notRetransmitted
	found.missing = gap{wire.PUBLISH, say("PUBLISH with Packet Identifier %d", id)}
	if f.Acked < never {
		awaited = wire.PUBREL
		found.rule = pubrelNotSentAgain
		found.missing = gap{wire.PUBREL, say("PUBREL with Packet Identifier %d", id)}
	}
	w, waited := c.WaitedIdle(awaited)
	if !waited || w.At > c.Session.Doubt || !j.overdue(w.Since, w.At, j.ResumeDelay) || j.starved[c.Session] {
		return
	}
	j.starved[c.Session] = true
	subs, _ := during(d, 0)
	// Flow control, unsubscribing and size limits have statements of their own.
	found.general = windowed(c) || windowed(d.Conn) || !all(subs, func(s *subscription) bool { return s.Ending > w.At }) || !plainFlight(d) || hasPacketLimit(c)
	if slices.ContainsFunc(subs, isShared) {
		found.rule = found.under(sharedQoS2Dropped)
	} else if d.Packet.QoS == 2 && len(d.Messages) == 1 && d.Messages[0].Expires() {
		found.rule = found.under(expiredInFlight)
	} else if slices.ContainsFunc(subs, func(s *subscription) bool { return s.Unsubscribed }) {
		found.rule = found.under(droppedByUnsubscribe)
	}
	found.at, found.observed = w.At, j.nothingCame(w.Since, w.At)
	found.expected = say("%s, which was in flight, is sent when the Session is resumed", found.missing.text)
	j.report(found)
}

// plainFlight tells whether no rule about expiry or groups applies to a delivery.
func plainFlight(d *delivery) bool {
	subs, _ := during(d, 0)
	return len(d.Messages) == 1 && !d.Messages[0].Expires() && !slices.ContainsFunc(subs, isShared)
}

// acknowledged judges a retransmission of what the client had completed on an earlier
// connection, which the server went on to serve.
func (j *judge) acknowledged(a *arrival) *finding {
	if !a.Repeat || len(a.subs) > 1 || a.m.Packet.Retain {
		return nil
	}
	if !j.knownComplete(a.Flight, a.Conn) || a.At > j.Failed {
		return nil
	}
	f := a.finding(acknowledgedAgain, "a message that the client has acknowledged is not retransmitted", named(a.Content)+" is retransmitted when the Session is resumed")
	if a.Flight.Rejected {
		f.rule = rejectedAgain
	}
	f.triggers, f.absence, f.general = []place{a.Flight.First.At, a.Flight.Over, a.Conn.Asked}, true, true
	return f
}

// reopened is acknowledged for a PUBREL.
func (j *judge) reopened(c *conn) {
	f := c.Reopened
	if f == nil || !j.knownComplete(f, c) || c.ReopenedAt > min(j.Failed, c.Session.Doubt) || !j.own(f.First.Topic.Name) {
		return
	}
	j.report(finding{
		rule: completedAgain, on: c, triggers: []place{f.Released, f.Over, c.Asked}, at: c.ReopenedAt, absence: true, general: true,
		expected: "PUBCOMP ends the exchange, whatever its Reason Code",
		observed: say("PUBREL with Packet Identifier %d is retransmitted when the Session is resumed", f.First.Packet.ID),
	})
}

// knownComplete tells whether the server has surely read the last packet of a flight before a connection.
func (j *judge) knownComplete(f *flight, c *conn) bool {
	return f.Over < c.Asked && f.OverOn.RoundTrip(f.Over) <= f.OverOn.Closing() && j.settledAt(f.Over, f.OverOn.Closing())
}
