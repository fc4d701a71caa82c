package judge

import (
	"cmp"
	"slices"
	"sort"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Section 3.3.1.3: what the retained store holds, and that a new subscription gets it.
var (
	retainedMissing   = rule{causes.RetainedMissing, "MQTT-3.3.1-6", "MQTT-3.3.1-9"}
	retainedMissingIf = rule{causes.RetainedMissing, "", "MQTT-3.3.1-10"}
	willNotRetained   = rule{v311: "MQTT-3.1.2-17", v5: "MQTT-3.1.2-15"}
	notStored         = rule{v311: "MQTT-3.3.1-5", v5: "MQTT-3.3.1-5"}
)

// leastStore is for how many topics a server that retains messages is taken to have room.
const leastStore = 8

// write is a message that changes the retained message of its topic.
type write struct {
	*message
	from place // not before
	// final tells that all earlier writes take effect before this one.
	final bool
}

// routedFrom returns the place before which the server cannot have routed or stored a message.
func (j *judge) routedFrom(m *message) place {
	if m.Will {
		return min(j.willFrom(m.Conn), m.Seen)
	}
	return m.At
}

// settled tells whether the server has surely routed and stored a message before a place: a
// look-up has shown it, or it has had its time.
func (j *judge) settled(m *message, at place) bool {
	if seen, ok := j.surelyStored[m]; ok && seen < at {
		return true
	}
	switch {
	case m.Doubtful() || j.Second <= 0:
		return false
	case m.Will:
		return len(m.Content.Messages) == 1 && j.settledAt(m.Seen, at) || j.overdue(j.willDue(m), at, j.willLeisure(m)+max(0, j.Settle-j.Patience))
	case m.Packet.QoS == 0:
		return j.settledAt(m.Conn.RoundTrip(m.At), at)
	}
	return j.settledAt(m.Taken, at)
}

// precedes tells whether a message takes effect before a write. Of two that are under way at
// once that is sure only for one client and one QoS.
func (j *judge) precedes(m *message, w write) bool {
	return m != w.message && j.settled(m, w.from) || !m.Will && !w.Will && m.Nth < w.Nth && sourceOf(m) == sourceOf(w.message)
}

func (j *judge) writesTo(t *transcript.Topic) []write {
	list, ok := j.writes[t]
	if ok {
		return list
	}
	for _, m := range t.Retained {
		if !m.Will || m.Seen < never || !j.discardsWill(m.Conn) {
			list = append(list, write{message: m, from: j.routedFrom(m)})
		}
	}
	slices.SortStableFunc(list, func(a, b write) int { return cmp.Compare(a.from, b.from) })
	const looked = 16 // writes
	for i := range list {
		k := i - 1
		for k >= max(0, i-looked) && j.precedes(list[k].message, list[i]) && !list[k].final {
			k--
		}
		list[i].final = k < 0 || list[k].final && j.precedes(list[k].message, list[i])
	}
	j.writes[t] = list
	return list
}

// lastWrite returns the last write to a topic that may have begun before a place, and the
// place from which the next one may.
func (j *judge) lastWrite(t *transcript.Topic, at place) (last write, next place, ok bool) {
	list := j.writesTo(t)
	i := sort.Search(len(list), func(i int) bool { return list[i].from >= at })
	if next = never; i < len(list) {
		next = list[i].from
	}
	if i == 0 {
		return write{}, next, false
	}
	return list[i-1], next, true
}

// retainedLosses judges that a new subscription gets the retained messages.
func (j *judge) retainedLosses() {
	for _, m := range j.Messages {
		if t := m.Topic; m.Packet.Retain && m == t.Retained[0] && len(t.Audience) <= mostListeners {
			for _, to := range t.Audience {
				for _, f := range t.Filters(to) {
					for _, s := range f.History() {
						j.retainedLoss(t, s)
					}
				}
			}
		}
	}
}

func (j *judge) retainedLoss(t *transcript.Topic, s *subscription) {
	to := s.Conn.Session
	if s.Granted == never || s.QoS == 0 || !looksUp(s) || s.RetainHandling == 1 && !s.New || s.Conn.Limit(wire.RetainAvailable, 1) == 0 || j.starved[to] {
		return
	}
	last, next, ok := j.lastWrite(t, s.Asked)
	if !ok || !last.final || last.Payload == "" {
		return
	}
	m := last.message
	if d := to.Received(m.Content); d != nil && d.At > s.Asked {
		return
	}
	// A store may be full, unless a look-up has shown the message.
	seen, shown := j.stored[m]
	if !shown && (!j.Retains || j.retaining > leastStore) || !j.hasToArrive(m) || !j.settled(m, s.Asked) || !j.fits(m, s) {
		return
	}
	w, waited := j.waitedFor(m, s.Granted, s, min(s.Ending, next, m.Conn.Server.Doubt))
	if !waited || j.mayHaveLost(m.At, w.At) || j.keptOut(m, to) || j.crowded(to, m) {
		return
	}
	f := finding{
		rule: retainedMissing, on: w.On, triggers: []place{m.At, s.Asked}, at: w.At, missing: publishOn(m, " with RETAIN 1"),
		expected: say("the subscription %s receives %s, which is retained", quote(s.Filter), named(m.Content)), observed: j.nothingCame(s.Granted, w.At),
		general: !shown || seen > s.Asked || s.Of.Wildcard() || j.unusual[s.Conn] || !s.First || m.Will || m.Expires() || len(t.Messages) > 1 ||
			m.Conn.Closing() < w.At || w.On != s.Conn,
	}
	if published := !m.Will || m.Seen < never; published {
		if f.certain = retainedMissing; s.RetainHandling == 1 {
			f.certain = retainedMissingIf
		}
	}
	if shown {
		f.triggers = append(f.triggers, seen)
	}
	switch {
	case !shown && m.Will:
		f.rule = f.under(willNotRetained)
	case slices.ContainsFunc(t.Messages, func(other *message) bool { return !other.Packet.Retain && m.At < other.At && other.At < s.Asked }):
		f.rule = f.under(retainStored)
	case !shown && m.Seen == never && byAlias(m) != rule{}:
		f.rule = f.under(byAlias(m))
	case oldNoLocalApplies(m, s):
		f.rule = f.under(notReplaced)
	case s.RetainHandling == 1:
		f.rule = retainedMissingIf
	case s.Replaces:
		f.rule = f.under(lostInReplacing)
	case s.Several && shown:
		f.rule = f.under(oneOfSeveral)
	case !shown && len(t.Retained) > 1:
		f.rule = f.under(notStored)
	}
	j.starved[to] = true
	j.report(f)
}
