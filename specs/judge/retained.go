package judge

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
)

// Section 3.3.1.3: RETAIN and the retained store. A server may look up retained messages
// some time after SUBACK, and route or store a message some time after acknowledging it.
var (
	retainForwarded  = rule{causes.RetainFlag, "MQTT-3.3.1-9", "MQTT-3.3.1-12"}
	retainInvented   = rule{causes.RetainFlag, "", "MQTT-3.3.1-13"}
	retainWill       = rule{causes.RetainFlag, "MQTT-3.1.2-16", "MQTT-3.1.2-14"}
	retainStored     = rule{causes.RetainFlag, "MQTT-3.3.1-12", "MQTT-3.3.1-8"}
	retainCleared    = rule{causes.RetainFlagCleared, "", "MQTT-3.3.1-13"}
	lookupUnflagged  = rule{causes.RetainedWithoutFlag, "MQTT-3.3.1-8", "3.3.1.3-retained-flag-on-subscribe"}
	lookupNotNew     = rule{"retained-unwanted", "", "MQTT-3.3.1-10"}
	lookupNever      = rule{"retained-unwanted", "", "MQTT-3.3.1-11"}
	lookupShared     = rule{"retained-unwanted", "", "3.8.4-no-retained-for-shared-new"}
	emptyStored      = rule{"retained-empty", "MQTT-3.3.1-11", "MQTT-3.3.1-7"}
	retainedReplaced = rule{causes.RetainedStale, "MQTT-3.3.1-5", "MQTT-3.3.1-5"}
	retainedDeleted  = rule{causes.RetainedStale, "MQTT-3.3.1-10", "MQTT-3.3.1-6"}
	replacedAtQoS0   = rule{v311: "MQTT-3.3.1-7"}
	lookupTooOften   = rule{"retained-too-often", "MQTT-3.3.1-9", "MQTT-3.3.1-12"}
)

// looksUp tells whether a subscription may bring retained messages.
func looksUp(s *subscription) bool {
	return !s.Of.Shared && (s.RetainHandling == 0 || s.RetainHandling == 1 && !s.Replaces)
}

// mayLookUp tells whether a subscription may find a message in the retained store.
func (j *judge) mayLookUp(s *subscription, m *message) bool {
	return looksUp(s) && !j.settledAt(s.Granted, j.routedFrom(m))
}

// unserved returns the subscriptions that may have brought the second copy of a retained message,
// without one that had got the first before the other was asked for. A downgrade may duplicate.
func (j *judge) unserved(d *delivery, m *message, subs []*subscription) []*subscription {
	first := d.Earlier
	if first == nil || first.Earlier != nil || !first.Packet.Retain || !d.Packet.Retain || d.Packet.Dup || d.Repeat ||
		d.Packet.QoS < m.Packet.QoS || len(subs) != 2 || len(d.Topic.Filters(d.Conn.Session)) > 1 {
		return subs
	}
	for i, s := range subs {
		if first.At < subs[1-i].Asked && first.At < s.Ending && s.Ended < d.At && j.settled(m, s.Asked) {
			return subs[1-i : 2-i]
		}
	}
	return subs
}

func asPublished(s *subscription) bool { return s.RetainAsPublished }

// lookedUp tells whether a delivery says that it comes from the retained store.
func (j *judge) lookedUp(a *arrival) bool {
	return a.Packet.Retain && all(a.subs, func(s *subscription) bool { return !s.RetainAsPublished || j.settled(a.m, s.Asked) })
}

// narrowedToLookups returns a delivery from the retained store with only the subscriptions that ask for
// retained messages, if there are any. It returns other deliveries as they are.
func (a *arrival) narrowedToLookups() *arrival {
	asking := slices.DeleteFunc(slices.Clone(a.subs), func(s *subscription) bool { return !looksUp(s) })
	if !a.Packet.Retain || a.live() || len(asking) == 0 {
		return a
	}
	return &arrival{delivery: a.delivery, m: a.m, subs: asking}
}

// mayBeForwarded tells whether the server may have routed a message only after it made one of the
// subscriptions. RETAIN 1 then does not prove that a copy is from the store: the flag may be the fault.
func (j *judge) mayBeForwarded(m *message, subs ...*subscription) bool {
	return !all(subs, func(s *subscription) bool {
		seenBefore := len(m.Content.Messages) == 1 && m.Seen < s.Asked
		return seenBefore || j.settled(m, s.Asked)
	})
}

func (j *judge) retainFlag(a *arrival) *finding {
	switch published := a.m.Packet.Retain; {
	case a.Packet.Retain && !published:
		f := a.finding(retainStored, "a message published with RETAIN 0 is neither stored nor sent with RETAIN 1", named(a.Content)+" arrives with RETAIN 1")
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
		f := a.ofOptions(retainCleared, "with Retain As Published a message keeps RETAIN 1", named(a.Content)+" arrives with RETAIN 0")
		f.general = f.general || !a.live() || a.m.Will
		if a.m.Will {
			f.rule = f.under(willNotRetained)
		}
		return f
	case all(a.subs, func(s *subscription) bool { return looksUp(s) && j.settled(a.m, s.Asked) }):
		f := a.finding(lookupUnflagged, "a retained message that a new subscription receives has RETAIN 1", named(a.Content)+" arrives with RETAIN 0")
		f.absence, f.general = true, a.m.Will
		return f
	}
	return nil
}

type sessionTopic struct {
	session *session
	topic   *transcript.Topic
}

// retainedStore judges what comes from the retained store: at most one message of a topic
// for each subscription that asks for it, and none that has been replaced.
func (j *judge) retainedStore(a *arrival) *finding {
	if !j.lookedUp(a) || !a.m.Packet.Retain || a.Repeat || a.Packet.Dup {
		return nil
	}
	if _, ok := j.stored[a.m]; !ok && !a.live() {
		j.stored[a.m] = a.At
	}
	// The flag is trusted in a history without times, and for a caller that sets Settle: such a caller
	// confirms an absence with pauses.
	trusted := j.Second <= 0 || j.Settle > 0 || !j.mayBeForwarded(a.m, a.subs...)
	if _, ok := j.surelyStored[a.m]; !ok && !a.live() && trusted {
		j.surelyStored[a.m] = a.At
	}
	if f := j.unwanted(a); f != nil {
		return f
	}
	from := never
	for _, s := range a.subs {
		if j.mayLookUp(s, a.m) {
			from = min(from, s.Asked)
		}
	}
	if from == never {
		f := a.ofOptions(retainForwarded, "a message that is forwarded to an existing subscription has RETAIN 0", named(a.Content)+" arrives with RETAIN 1")
		f.absence, f.general = true, true
		return f
	}
	last, _, ok := j.lastWrite(a.Topic, from)
	if !ok || last.Droppable || !j.settled(last.message, from) || a.At > j.Failed || !j.precedes(a.m, last) {
		return nil
	}
	f := a.finding(retainedReplaced, say("%s has replaced the retained message before it", named(last.Content)), named(a.Content)+" still arrives as retained")
	if last.Payload == "" {
		f.rule, f.expected = retainedDeleted, "an empty payload has deleted the retained message"
	} else if last.Will {
		f.rule = f.under(willNotRetained)
	} else if last.Packet.QoS == 0 {
		f.rule = f.under(replacedAtQoS0)
	}
	f.absence, f.general, f.triggers = true, last.Will || a.m.Will || last.Packet.QoS == 0, append(f.triggers, last.At)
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
	observed := named(a.Content) + " arrives with RETAIN 1"
	s := a.subs[0]
	var f *finding
	switch {
	case a.live():
		f = a.ofOptions(retainForwarded, "a message that is forwarded to an existing subscription has RETAIN 0", observed)
		f.general = f.general || j.copiesOf(a).n > 1 || a.inherited()
		return f
	case slices.ContainsFunc(a.subs, looksUp) && j.lookups[key] <= asked*len(a.Topic.Filters(key.session)):
		return nil // each look-up may bring a copy for each matching subscription
	case s.Of.Shared:
		f = a.finding(lookupShared, "a Shared Subscription receives no retained messages", observed)
	case s.RetainHandling == 2:
		f = a.finding(lookupNever, "Retain Handling 2 sends no retained messages", observed)
	case !looksUp(s):
		f = a.finding(lookupNotNew, "Retain Handling 1 sends no retained messages if the subscription exists", observed)
	default:
		f = a.finding(lookupTooOften, say("the retained message of a topic arrives once for each of %d subscription(s) that ask for it", asked),
			say("%s arrives with RETAIN 1 %d times", named(a.Content), j.lookups[key]))
		if s.Several {
			f.rule = f.under(oneOfSeveral)
		}
		f.general = true
		return f
	}
	f.general = slices.ContainsFunc(a.subs, asPublished) || s.Of.Shared || a.inherited() || j.mayBeForwarded(a.m, s) ||
		len(ever) > 2 || !all(ever, func(other *subscription) bool { return other.Of == s.Of })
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
			rule: emptyStored, on: d.Conn, triggers: []place{last.At, subs[0].Asked}, at: d.At, general: j.mayBeForwarded(last, subs...),
			expected: "a message with an empty payload is not stored as retained",
			observed: say("a new subscription receives one on %s with RETAIN 1", quote(d.Topic.Name)),
		})
	}
	return last.Packet.Retain
}
