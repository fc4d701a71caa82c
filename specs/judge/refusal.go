package judge

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Section 3.8.4: a failure code in SUBACK says that there is no subscription.
var despiteRefusal = rule{"delivery-despite-refusal", "MQTT-3.8.4-5", "MQTT-3.8.4-7"}

// refusedDelivery reports the first delivery of a new Session whose filters were all refused, and
// tells whether it has. They may be invalid: the server need not answer those, but its answer holds.
func (j *judge) refusedDelivery(d *delivery) bool {
	c := d.Conn
	if c.Deliveries[0] != d || c.Before != nil || c.Next != nil || c.Resumed() || c.Garbled < never {
		return false
	}
	i := slices.IndexFunc(c.Requests, func(r *request) bool { return len(r.Subscriptions) > 0 })
	published := d.Content.Before(d.At)
	if i < 0 || len(published) == 0 {
		return false
	}
	r, m := c.Requests[i], published[0]
	maySubscribe := func(p sent) bool { return p.Type == wire.SUBSCRIBE && p.At != r.At }
	if d.At < r.At || c.Doubt < r.At || m.Doubtful() || m.At < r.At && !d.Packet.Retain ||
		slices.ContainsFunc(c.Sent, maySubscribe) || !all(r.Subscriptions, func(s *subscription) bool { return s.Refused }) {
		return false
	}
	j.report(refused(d, m, r.Subscriptions[0]))
	return true
}

func refused(d *delivery, m *message, s *subscription) finding {
	return finding{
		rule: despiteRefusal, on: d.Conn, triggers: []place{m.At, s.Asked}, at: d.At,
		expected: say("no message arrives for the filter %s, which SUBACK refuses", quote(s.Filter)),
		observed: say("%s arrives", named(d.Content)),
	}
}
