package judge

// Section 4.8.2: a message for a Shared Subscription goes to one of its Sessions.
var (
	sharedTwice        = rule{"shared-twice", "", "4.8.2-one-member-gets-it"}
	sharedQoS2Moved    = rule{"shared-qos2-moved", "", "MQTT-4.8.2-5"}
	sharedAfterRefusal = rule{"shared-after-refusal", "", "MQTT-4.8.2-6"}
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
	case first.Packet.QoS == 2 && a.Packet.QoS == 2 && first.Conn.Closing() < a.At && first.Flight.Over > a.At:
		f.rule, f.general = sharedQoS2Moved, true // or MQTT-4.8.2-4, if the Session of the first lasts
	default:
		return nil
	}
	return f
}
