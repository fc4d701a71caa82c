package judge

import (
	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
)

// Section 4.6: messages of one client with the same topic and QoS keep their order on a
// subscription that is not shared.
var (
	outOfOrder             = rule{causes.OutOfOrder, "MQTT-4.6.0-6", "MQTT-4.6.0-5"}
	retransmittedOutOfTurn = rule{causes.RetransmittedOutOfOrder, "MQTT-4.6.0-1", "4.6-server-resend-order"}
	retransmittedLate      = rule{causes.RetransmittedAfterNewer, "MQTT-4.6.0-1", "4.6-server-resend-order"}
)

// source is what ordered messages have in common.
type source struct {
	from  *conn
	topic *transcript.Topic
	qos   byte
}

func sourceOf(m *message) source { return source{m.Conn, m.Topic, m.Packet.QoS} }

// stream is the deliveries that have to keep their order. First attempts and retransmissions
// are apart: an attempt on an earlier connection may not have been seen.
type stream struct {
	source
	by  *filter
	to  *conn
	qos byte
	dup bool
}

type filterSource struct {
	source
	by *filter
}

type flightOn struct {
	*flight
	*conn
}

func (j *judge) order(a *arrival) *finding {
	by := a.subs[0].Of
	if !all(a.subs, func(s *subscription) bool { return s.Of == by }) || by.Shared || a.m.Will || a.m.Repeated < never || a.m.Conn.Doubt < a.At ||
		a.m.Packet.Retain && (a.Packet.Retain || !a.live()) {
		return nil
	}
	if key := (filterSource{sourceOf(a.m), by}); j.furthest[key] == nil || j.furthest[key].m.Nth < a.m.Nth {
		j.furthest[key] = a
	}
	// A second copy at QoS 1 may come at any time, and so may a reminder in MQTT 3.1.1.
	retransmitted := a.Repeat && a.Flight.First.Conn != a.Conn && !j.repeated[flightOn{a.Flight, a.Conn}]
	if a.Repeat {
		j.repeated[flightOn{a.Flight, a.Conn}] = true
	}
	if !retransmitted && j.copiesOf(a).first != a.delivery {
		return nil
	}
	key := stream{sourceOf(a.m), by, a.Conn, a.Packet.QoS, a.Packet.Dup}
	before := j.latest[key]
	if before == nil || before.m.Nth < a.m.Nth {
		j.latest[key] = a
		return j.behindNewer(a, key)
	}
	f := a.finding(outOfOrder, say("%s arrives before %s, which was published after it", named(a.Content), quote(before.Payload)), say("%s arrives first", quote(before.Payload)))
	f.triggers = []place{a.m.At, before.m.At, before.At}
	f.general = a.m.Packet.Retain || before.m.Packet.Retain || len(a.subs) > 1 || before.subs[0] != a.subs[0]
	if a.Packet.Dup {
		f.rule, f.warning = retransmittedOutOfTurn, a.Conn.V5() // MQTT 5.0 says it only of clients
		f.general = f.general || !a.Repeat || !before.Repeat || before.Flight.First.At < a.Flight.First.At
	}
	return f
}

// behindNewer judges a retransmission after the first attempt of a later message. Only a comment of
// section 4.6 says that the last copies keep their order.
func (j *judge) behindNewer(a *arrival, of stream) *finding {
	of.dup = false
	newer := j.latest[of]
	if !a.Repeat || !a.Packet.Dup || newer == nil || newer.Repeat || newer.m.Nth < a.m.Nth {
		return nil
	}
	f := a.finding(retransmittedLate, say("%s is retransmitted before %s, which was published after it", named(a.Content), quote(newer.Payload)),
		say("%s arrives first", quote(newer.Payload)))
	f.triggers, f.warning, f.general = []place{a.Flight.First.At, a.Conn.Asked, newer.At}, true, true
	return f
}
