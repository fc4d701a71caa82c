package judge

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
)

// Section 4.8.2: a message for a Shared Subscription goes to one of its Sessions.
var (
	sharedTwice        = rule{causes.SharedTwice, "", "4.8.2-one-member-gets-it"}
	sharedQoS2Moved    = rule{causes.SharedQoS2Moved, "", "MQTT-4.8.2-5"}
	sharedAfterRefusal = rule{"shared-after-refusal", "", "MQTT-4.8.2-6"}
	sharedQoS2Dropped  = rule{v5: "MQTT-4.8.2-4"}
	sharedLost         = rule{causes.SharedLost, "", "4.8.2-one-member-gets-it"}
	sharedLostToOther  = rule{v5: "4.8.2-groups-independent"}
	sharedLostToPlain  = rule{v5: "4.8.2-shared-and-plain"}
	sharedLostToGone   = rule{v5: "4.8.2-leave-on-session-end"}
)

type groupMessage struct {
	group   string
	message *message
}

// oneMember judges a message that a second member of a group gets. At QoS 0 and 1 that is
// permitted when the first may not have got it.
func (j *judge) oneMember(a *arrival) *finding {
	if len(a.subs) != 1 || !a.shared() || a.Packet.Retain && !a.live() {
		return nil
	}
	key := groupMessage{a.subs[0].Filter, a.m}
	first := j.groups[key]
	if first == nil {
		j.groups[key] = a.delivery
	}
	if first == nil || first.Conn.Session == a.Conn.Session || min(a.m.Conn.Session.Doubt, first.Conn.Doubt, j.Restarted) < a.At {
		return nil
	}
	f := a.finding(sharedTwice, say("%s goes to one member of %s", named(a.Content), quote(key.group)), say("%s and %s both get it", first.Conn.Name, a.Conn.Name))
	f.triggers = append(f.triggers, first.At)
	stayed := first.Conn.Lasted(a.At) && a.Conn.Lasted(a.At)
	switch {
	case stayed && first.Flight != nil && first.Flight.Rejected && first.Flight.Acked < a.At:
		f.rule, f.triggers = sharedAfterRefusal, append(f.triggers, first.Flight.Acked)
		f.expected = say("%s is discarded when a member refuses it", named(a.Content))
	case stayed && a.m.Packet.QoS != 1 && a.Packet.QoS != 1 && first.Packet.QoS != 1:
		f.general = a.m.Repeated < a.At
	case stayed && a.Packet.QoS == 1 && first.Packet.QoS == 1:
		f.general = true
	case first.Packet.QoS == 2 && a.Packet.QoS == 2 && first.Conn.Closing() < a.At && first.Flight.Over > a.At:
		f.rule, f.general = sharedQoS2Moved, true
		if j.outlives(first.Conn, a.At) && (first.Conn.Next == nil || first.Conn.Next.Resumed()) {
			f.rule = f.under(sharedQoS2Dropped)
		}
	default:
		return nil
	}
	return f
}

// groupLosses judges that a member of each group gets a message.
func (j *judge) groupLosses(m *message, from, taken place) {
	var shared []*filter
	for _, to := range m.Topic.Audience {
		for _, f := range m.Topic.Filters(to) {
			if f.Shared {
				shared = append(shared, f)
			}
		}
	}
	if len(shared) > mostListeners {
		return
	}
	for len(shared) > 0 {
		var group []*filter
		name := shared[0].Text
		shared = slices.DeleteFunc(shared, func(f *filter) bool {
			if f.Text == name {
				group = append(group, f)
			}
			return f.Text == name
		})
		if all(group, func(f *filter) bool { return f.Session.Received(m.Content) == nil && !j.starved[f.Session] }) {
			j.lostInGroup(m, from, taken, group)
		}
	}
}

// lostInGroup reports a message that no member has got, if each that the server may have
// chosen has waited for it.
func (j *judge) lostInGroup(m *message, from, taken place, group []*filter) {
	f := finding{rule: sharedLost, triggers: []place{m.At, taken}, missing: publishOn(m, ""), general: true}
	var last transcript.Wait
	for _, member := range group {
		subs, ok := transcript.During([]*filter{member}, from, never)
		if !ok || j.crowded(member.Session, m) {
			return
		}
		if all(subs, func(s *subscription) bool { return j.sessionEnded(s.Conn, from) }) {
			if len(subs) > 0 {
				f.rule = f.under(sharedLostToGone)
			}
			continue
		}
		s := member.Sure(from)
		if s == nil || s.QoS == 0 || !j.fits(m, s) {
			return
		}
		w, waited := j.waitedFor(m, taken, s, s.Until)
		if !waited {
			return
		}
		if f.triggers = append(f.triggers, s.Asked); w.At > last.At {
			last = w
		}
	}
	if last.On == nil || m.Conn.Server.Doubt < last.At { // a client in doubt may be a member
		return
	}
	for _, to := range m.Topic.Audience {
		if to.Received(m.Content) == nil {
			continue
		}
		if f.rule = f.under(sharedLostToPlain); m.Topic.Filters(to)[0].Shared {
			f.rule = f.under(sharedLostToOther)
		}
	}
	if afterTooLarge(m, last.On, last.At) {
		f.rule = f.under(stalledByLarge)
	}
	for _, member := range group {
		j.starved[member.Session] = true
	}
	if m.Will && m.Seen == never { // it may never have been published
		f.rule = willMissing
		j.blameEnding(&f, m)
	}
	f.on, f.at = last.On, last.At
	f.expected = say("%s, published at QoS %d, reaches one member of %s", named(m.Content), m.Packet.QoS, quote(group[0].Text))
	f.observed = j.nothingCame(max(taken, last.Since), last.At) + " to any member"
	j.report(f)
}
