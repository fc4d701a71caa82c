package judge

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/transcript"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Section 3.3.1.3: RETAIN and the retained store. A server may look up retained messages
// some time after SUBACK, and route or store a message some time after acknowledging it.
var (
	retainForwarded   = rule{"retain-flag", "MQTT-3.3.1-9", "MQTT-3.3.1-12"}
	retainInvented    = rule{"retain-flag", "", "MQTT-3.3.1-13"}
	retainWill        = rule{"retain-flag", "MQTT-3.1.2-16", "MQTT-3.1.2-14"}
	retainStored      = rule{"retain-flag", "MQTT-3.3.1-12", "MQTT-3.3.1-8"}
	retainCleared     = rule{"retain-flag-cleared", "", "MQTT-3.3.1-13"}
	lookupUnflagged   = rule{"retained-without-flag", "MQTT-3.3.1-8", "3.3.1.3-retained-flag-on-subscribe"}
	lookupNotNew      = rule{"retained-unwanted", "", "MQTT-3.3.1-10"}
	lookupNever       = rule{"retained-unwanted", "", "MQTT-3.3.1-11"}
	lookupShared      = rule{"retained-unwanted", "", "3.8.4-no-retained-for-shared-new"}
	emptyStored       = rule{"retained-empty", "MQTT-3.3.1-11", "MQTT-3.3.1-7"}
	retainedReplaced  = rule{"retained-stale", "MQTT-3.3.1-5", "MQTT-3.3.1-5"}
	retainedDeleted   = rule{"retained-stale", "MQTT-3.3.1-10", "MQTT-3.3.1-6"}
	retainedMissing   = rule{"retained-missing", "MQTT-3.3.1-6", "MQTT-3.3.1-9"}
	retainedMissingIf = rule{"retained-missing", "", "MQTT-3.3.1-10"}
)

// looksUp tells whether a subscription may bring retained messages.
func looksUp(s *subscription) bool {
	return !s.Of.Shared && (s.RetainHandling == 0 || s.RetainHandling == 1 && !s.Replaces)
}

func asPublished(s *subscription) bool { return s.RetainAsPublished }

// lookedUp tells whether a delivery says that it comes from the retained store.
func (a *arrival) lookedUp() bool {
	return a.Packet.Retain && !slices.ContainsFunc(a.subs, asPublished)
}

func (j *judge) retainFlag(a *arrival) *finding {
	switch published := a.m.Packet.Retain; {
	case a.Packet.Retain && !published:
		f := a.finding(retainStored, "a message published with RETAIN 0 is neither stored nor sent with RETAIN 1", named(a.Content)+" comes with RETAIN 1")
		switch {
		case a.m.Will:
			f.rule = retainWill
		case a.live() && all(a.subs, asPublished):
			f.rule = retainInvented
		case a.live():
			f.rule = retainForwarded
		}
		return f
	case a.Packet.Retain || !published:
		return nil
	case all(a.subs, asPublished):
		f := a.ofOptions(retainCleared, "with Retain As Published a message keeps RETAIN 1", named(a.Content)+" comes with RETAIN 0")
		f.general = f.general || !a.live() || a.m.Will
		return f
	case all(a.subs, func(s *subscription) bool { return looksUp(s) && j.settled(a.m, s.Asked) }):
		f := a.finding(lookupUnflagged, "a retained message that a new subscription brings has RETAIN 1", named(a.Content)+" comes with RETAIN 0")
		f.absence = true
		return f
	}
	return nil
}

// settled tells whether the server has surely dealt with a retained message before a place:
// a look-up has shown it, or it has had its time.
func (j *judge) settled(m *message, at place) bool {
	seen, ok := j.stored[m]
	return ok && seen < at || j.Second > 0 && j.overdue(m.Taken, at, 0)
}

type sessionTopic struct {
	session *session
	topic   *transcript.Topic
}

// retainedStore judges what comes from the retained store: at most one message of a topic
// for each subscription that asks for it, and none that has been replaced.
func (j *judge) retainedStore(a *arrival) *finding {
	if !a.lookedUp() || !a.m.Packet.Retain || a.Repeat || a.Packet.Dup {
		return nil
	}
	if _, ok := j.stored[a.m]; !ok && !a.live() {
		j.stored[a.m] = a.At
	}
	if f := j.unwanted(a); f != nil {
		return f
	}
	from := never
	for _, s := range a.subs {
		if looksUp(s) {
			from = min(from, s.Asked)
		}
	}
	earlier := transcript.Before(a.Topic.Retained, from)
	if len(earlier) == 0 || a.m.Will {
		return nil
	}
	// Only the order of one client's messages at one QoS is sure.
	last := earlier[len(earlier)-1]
	if last.Nth <= a.m.Nth || last.Will || last.Doubtful() || last.Droppable || !j.settled(last, from) || a.At > j.Restarted ||
		!j.settled(a.m, last.At) && (last.Conn != a.m.Conn || last.Packet.QoS != a.m.Packet.QoS) {
		return nil
	}
	f := a.finding(retainedReplaced, say("%s has replaced the retained message before it", named(last.Content)), named(a.Content)+" still comes as retained")
	if last.Payload == "" {
		f.rule, f.expected = retainedDeleted, "an empty payload has deleted the retained message"
	}
	f.absence, f.triggers = true, append(f.triggers, last.At)
	return f
}

// unwanted counts the look-ups of a topic in a Session.
func (j *judge) unwanted(a *arrival) *finding {
	key := sessionTopic{a.Conn.Session, a.Topic}
	if a.Packet.QoS != 1 && a.m.Packet.QoS != 1 || j.copiesOf(a).n == 1 { // QoS 1 may duplicate
		j.lookups[key]++
	}
	ever, ok := during(a.delivery, 0)
	asked := 0
	for _, s := range ever {
		if looksUp(s) {
			asked++
		}
	}
	if !ok || j.lookups[key] <= asked && slices.ContainsFunc(a.subs, looksUp) {
		return nil
	}
	observed := named(a.Content) + " comes with RETAIN 1"
	s := a.subs[0]
	var f *finding
	switch {
	case a.live():
		f = a.ofOptions(retainForwarded, "a message that is forwarded to an existing subscription has RETAIN 0", observed)
		f.general = f.general || j.copiesOf(a).n > 1
		return f
	case s.Of.Shared:
		f = a.finding(lookupShared, "a Shared Subscription brings no retained messages", observed)
	case s.RetainHandling == 2:
		f = a.finding(lookupNever, "Retain Handling 2 brings no retained messages", observed)
	case !looksUp(s):
		f = a.finding(lookupNotNew, "Retain Handling 1 brings no retained messages if the subscription exists", observed)
	default:
		return nil
	}
	f.general = s.Of.Shared || len(ever) > 2 || !all(ever, func(other *subscription) bool { return other.Of == s.Of })
	return f
}

// emptyRetained reports an empty message that comes from the retained store.
func (j *judge) emptyRetained(d *delivery, sent []*message, subs []*subscription) bool {
	if d.Payload != "" || !d.Packet.Retain || slices.ContainsFunc(subs, asPublished) {
		return false
	}
	last := sent[len(sent)-1]
	if last.Packet.Retain && !last.Will && d.Conn.Server.Doubt > d.At && all(subs, func(s *subscription) bool { return s.Asked > last.At }) {
		j.report(finding{
			rule: emptyStored, on: d.Conn, triggers: []place{last.At, subs[0].Asked}, at: d.At,
			expected: "a message with an empty payload is not stored as retained",
			observed: say("a new subscription brings one on %s with RETAIN 1", quote(d.Topic.Name)),
		})
	}
	return last.Packet.Retain
}

// retainedLosses judges that a new subscription gets the retained messages. A store may be
// full, so only those count that another look-up has shown.
func (j *judge) retainedLosses() {
	for _, m := range j.Messages {
		seen, ok := j.stored[m]
		if !ok || m != m.Topic.Retained[len(m.Topic.Retained)-1] || m.Packet.QoS == 0 || m.Expires() || m.Conn.Server.Doubt < never {
			continue
		}
		if slices.ContainsFunc(m.Topic.Retained, func(other *message) bool { return other.Will && other != m }) {
			continue // a will may have replaced it at any time
		}
		for _, to := range m.Topic.Audience {
			s := lastOf(m.Topic.Filters(to), never)
			if s == nil || s.Asked < seen || s.Granted == never || s.QoS == 0 || !looksUp(s) || s.RetainHandling == 1 && !s.First || s.Conn.Limit(wire.RetainAvailable, 1) == 0 ||
				to.Received(m.Content) != nil || j.starved[to] || j.keptOut(m, to) || j.crowded(to) || !s.Conn.Takes(m.Size+growth) {
				continue
			}
			w, waited := s.Conn.WaitedIdle(wire.PUBLISH)
			if !waited || w.At > min(s.Ending, to.Doubt) || !j.overdue(max(s.Granted, w.Since), w.At, 0) {
				continue
			}
			r := retainedMissing
			if s.RetainHandling == 1 {
				r = retainedMissingIf
			}
			j.starved[to] = true
			j.report(finding{
				rule: r, on: s.Conn, triggers: []place{m.At, seen, s.Asked}, at: w.At, missing: say("PUBLISH on %s with RETAIN 1", quote(m.Topic.Name)),
				general:  s.Of.Wildcard() || j.unusual[s.Conn] || !s.First || m.Will || len(m.Topic.Messages) > 1 || m.Conn.Closing() < w.At,
				expected: say("the subscription %s brings %s, which is retained", quote(s.Filter), named(m.Content)), observed: j.nothingCame(s.Granted, w.At),
			})
		}
	}
}
