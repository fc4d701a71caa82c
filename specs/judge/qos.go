package judge

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
)

// Section 4.3: how often a message comes, and with which DUP flag the first time.
var (
	tooManyCopies = rule{causes.TooManyCopies, "MQTT-4.3.3-2", "MQTT-4.3.3-10"}
	willTwice     = rule{causes.TooManyCopies, "MQTT-3.1.2-10", "MQTT-3.1.2-10"}
	qos0Twice     = rule{causes.TooManyCopies, "MQTT-4.3.1-1", "MQTT-4.3.1-1"}
	qos2Again     = rule{causes.QoS2Again, "MQTT-4.3.3-1", "MQTT-4.3.3-6"}
	dupForwarded  = rule{causes.DupFirst, "MQTT-3.3.1-3", "MQTT-3.3.1-3"}
	dupFirstQoS1  = rule{causes.DupFirst, "MQTT-4.3.2-1", "MQTT-4.3.2-2"}
	dupFirstQoS2  = rule{causes.DupFirst, "MQTT-4.3.3-1", "MQTT-4.3.3-2"}
	// Only a comment of section 3.8.4 rules out a duplicate after a downgrade from QoS 2 to 0.
	downgradedTwice = rule{v311: "MQTT-3.8.4-6", v5: "MQTT-3.8.4-8"}
)

type copyKey struct {
	session *session
	message *message
}

// copies are the deliveries of a message to a Session, without retransmissions.
type copies struct {
	first *delivery
	n     int
}

func (j *judge) copiesOf(a *arrival) *copies {
	key := copyKey{a.Conn.Session, a.m}
	if j.copies[key] == nil {
		j.copies[key] = &copies{first: a.delivery}
	}
	return j.copies[key]
}

// count judges how many copies come: one for each matching subscription, and one for each
// look-up. What was published or is delivered at QoS 1 may be duplicated.
func (j *judge) count(a *arrival) *finding {
	c := j.copiesOf(a)
	if a.Repeat {
		if a.Flight.First.Conn.Run != a.Conn.Run || a.Flight.Released > a.At || a.Flight.Over < a.At && len(a.subs) > 1 {
			return nil
		}
		f := a.finding(qos2Again, "after PUBREL the PUBLISH is not retransmitted", say("%s is retransmitted with Packet Identifier %d", named(a.Content), a.Packet.ID))
		f.triggers = []place{a.Flight.First.At, a.Flight.Released}
		f.general = a.m.Packet.Retain && a.Flight.Over < a.At // it may be a new copy from the retained store
		return f
	}
	if c.n++; a.m.Packet.Retain && j.lookedUp(a) {
		return nil // look-ups have a count of their own
	}
	most := len(a.subs)
	if a.m.Packet.Retain && slices.ContainsFunc(a.subs, func(s *subscription) bool { return !j.settledAt(s.Granted, j.routedFrom(a.m)) }) {
		most *= 2
	}
	qos := a.m.Packet.QoS
	if c.n <= most || qos == 1 || a.Packet.QoS == 1 || c.first.Packet.QoS == 1 || a.m.Conn.Session.Doubt < a.At || a.At > j.Failed || a.Packet.QoS == 0 && a.shared() {
		return nil
	}
	f := a.finding(tooManyCopies, say("%s, published at QoS %d, arrives at most once for each of %d matching subscription(s)", named(a.Content), qos, len(a.subs)),
		say("it arrives %d times", c.n))
	f.triggers = append(f.triggers, c.first.At)
	f.absence = a.m.Packet.Retain && c.n <= 2*len(a.subs)
	f.general = f.absence || a.Packet.QoS != qos
	switch {
	case c.first.Conn != a.Conn && c.first.Flight != nil && c.first.Flight.Released < a.At && a.m.Repeated > a.At:
		f.rule, f.general = qos2Again, true
	case c.first.Conn != a.Conn && a.m.Repeated > a.At:
		return nil // a retransmission with another identifier
	case a.m.Will:
		f.rule = willTwice
	case a.m.Repeated < a.At:
		f.triggers = append(f.triggers, a.m.Repeated)
	case slices.ContainsFunc(a.subs, func(s *subscription) bool { return s.Replaces }):
		f.rule, f.general = f.under(notReplaced), true
	case qos == 2 && a.Packet.QoS == 0 && c.first.Packet.QoS == 0:
		f.rule, f.warning = f.under(downgradedTwice), true
	case qos == 0:
		f.rule, f.general = qos0Twice, true
	default:
		f.general = true // a subscription that is kept twice looks the same
	}
	return f
}

// firstDup judges DUP where no attempt can have gone before: not on an earlier connection,
// and not to another member of a group.
func (j *judge) firstDup(a *arrival) *finding {
	if !a.Packet.Dup || a.Flight == nil || a.Repeat || a.Displaces != nil || j.copiesOf(a).n > 1 || a.shared() {
		return nil
	}
	later := a.Conn != a.Conn.Session.Conns[0]
	queued := later && a.m.At < a.Conn.Accepted
	if queued && !j.offline(a.Conn, a.m.At) {
		return nil
	}
	r := dupFirstQoS1
	if a.m.Packet.Dup {
		r = dupForwarded
	} else if a.Packet.QoS == 2 {
		r = dupFirstQoS2
	}
	f := a.finding(r, "the first attempt to deliver a message has DUP 0", named(a.Content)+" arrives with DUP 1")
	f.general, f.absence = later, queued
	return f
}
