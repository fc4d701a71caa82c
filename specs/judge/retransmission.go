package judge

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/transcript"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Section 4.4: what was in flight when a Session is resumed.
var (
	notRetransmitted    = rule{"not-sent-again", "MQTT-4.4.0-1", "MQTT-4.4.0-1"}
	pubrelNotSentAgain  = rule{"pubrel-not-sent-again", "MQTT-4.4.0-1", "MQTT-4.4.0-1"}
	identifierChanged   = rule{"retransmitted-with-new-identifier", "MQTT-4.4.0-1", "MQTT-4.4.0-1"}
	retransmittedNoDup  = rule{"retransmitted-without-dup", "MQTT-3.3.1-1", "MQTT-3.3.1-1"}
	identifierStillUsed = rule{"identifier-in-flight", "MQTT-2.3.1-4", "MQTT-2.2.1-4"}
)

type flight = transcript.Flight

func (j *judge) retransmissions() {
	open := map[*conn][]*flight{} // by Run: not completed so far
	for _, c := range j.inOrderOfConnect() {
		inherited := slices.DeleteFunc(open[c.Run], func(f *flight) bool { return f.Over < c.Accepted })
		if len(inherited) > 0 && c.Accepted < min(c.Session.Doubt, j.Restarted) {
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
				rule: retransmittedNoDup, on: c, triggers: []place{first.At, c.Asked}, at: d.At,
				expected: "a retransmitted PUBLISH has DUP 1", observed: named(d.Content) + " comes again with DUP 0",
			})
		}
		// Package wire judges identifiers that are in flight on the same connection.
		if old := d.Displaces; old != nil && old.Seen != c && old.First.At < c.Asked && j.kept(old.First, c) {
			again := came[old.First.Content]
			j.report(finding{
				rule: identifierStillUsed, on: c, triggers: []place{old.First.At}, at: d.At,
				general:  again == nil || again.Packet.ID != d.Packet.ID, // else the old message may have been lost
				expected: say("a new message does not get Packet Identifier %d, which is in flight in the Session", d.Packet.ID),
				observed: named(d.Content) + " has it",
			})
		}
	}
	for _, f := range inherited {
		if f.First.At < c.Asked && f.Seen.Asked < c.Asked && f.Over == never && j.own(f.First.Topic.Name) && j.kept(f.First, c) {
			j.notRetransmitted(c, f, came[f.First.Content])
		}
	}
}

// kept tells whether the server has to keep a delivery for a later connection. It need not
// if the message expires, is too large, or may go to another member of a group.
func (j *judge) kept(d *delivery, c *conn) bool {
	sent := d.Content.Before(never)
	subs, ok := during(d, 0)
	_, expires := d.Packet.Properties.First(wire.MessageExpiryInterval)
	return ok && len(sent) == 1 && !sent[0].Expires() && !expires && c.Takes(sent[0].Size+growth) &&
		len(subs) > 0 && all(subs, func(s *subscription) bool { return !s.Of.Shared })
}

// notRetransmitted judges a flight that a connection has not taken up. Other is a delivery
// of the same message on it, or nil.
func (j *judge) notRetransmitted(c *conn, f *flight, other *delivery) {
	d := f.First
	id := d.Packet.ID
	found := finding{on: c, triggers: []place{d.At, c.Accepted}}
	if other != nil {
		if subs, _ := during(other, 0); len(subs) == 1 && other.Flight != nil && other.Packet.ID != id && f.Acked == never &&
			!d.Content.Messages[0].Packet.Retain && other.At < c.Session.Doubt && (other.Packet.Dup || other.Packet.QoS == 2) {
			found.rule, found.at = identifierChanged, other.At
			found.expected = say("%s is retransmitted with its Packet Identifier %d", named(d.Content), id)
			found.observed = say("it comes with Packet Identifier %d", other.Packet.ID)
			j.report(found)
		}
		return
	}
	awaited := wire.PUBLISH
	found.rule, found.missing = notRetransmitted, say("PUBLISH with Packet Identifier %d", id)
	if f.Acked < never {
		awaited = wire.PUBREL
		found.rule, found.missing = pubrelNotSentAgain, say("PUBREL with Packet Identifier %d", id)
	}
	w, waited := c.WaitedIdle(awaited)
	if !waited || w.At > c.Session.Doubt || !j.overdue(w.Since, w.At, j.ResumeDelay) || j.starved[c.Session] {
		return
	}
	j.starved[c.Session] = true
	subs, _ := during(d, 0)
	// Flow control and unsubscribing have statements of their own.
	found.general = windowed(c) || windowed(d.Conn) || !all(subs, func(s *subscription) bool { return s.Ending > w.At })
	found.at, found.observed = w.At, j.nothingCame(w.Since, w.At)
	found.expected = say("%s, which was in flight, is sent when the Session is resumed", found.missing)
	j.report(found)
}
