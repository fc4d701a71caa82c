package preflight

import (
	"slices"
	"strconv"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// queueLimit returns how many messages the broker holds for an offline client, if two trials
// agree that these are fewer than n, and otherwise 0.
func (s *survey) queueLimit(v wire.Version, n int) int {
	held := func(second bool) (limit int) {
		s.attempt(experiment{feature: "queue", try: func(t *trial) probe.Support {
			if limit = t.queued(n); t.turnedAway {
				return notAccepted
			}
			return works()
		}}, v, second)
		return limit
	}
	if limit := held(false); limit > 0 && limit == held(true) {
		return limit
	}
	return 0
}

// queued publishes n messages for an offline client. If it then gets only the first or only the
// last ones, and a later message, it returns their number, and otherwise 0.
func (t *trial) queued(n int) int {
	if t.reliableQoS() == 0 {
		return 0
	}
	id, persistent := t.persistent()
	pub := t.connect("pub")
	if pub == nil {
		return 0
	}
	t.note(func() { t.stored[id] = t.version })
	first, topic := t.connect("sub", persistent), t.topic()
	if first == nil {
		return 0
	}
	if code, answered := t.subscribe(first, wire.Subscription{Filter: topic, QoS: 1}); !answered || code != 1 {
		return 0
	}
	first.leave()
	payloads := make([]string, n)
	for i := range payloads {
		payloads[i] = "queued " + strconv.Itoa(i) + "."
	}
	if !pub.publishAll(topic, payloads) {
		return 0
	}

	again := t.reconnect(persistent)
	if again == nil || !again.connack.SessionPresent() {
		return 0
	}
	var came []string
	for len(came) < n {
		r, _ := again.await(t.target.Timeout, ofType(wire.PUBLISH))
		p, ok := r.Packet.(wire.Publish)
		if !ok {
			break
		}
		came = append(came, p.Payload)
	}
	if len(came) == n || len(came) == 0 || !slices.Equal(came, payloads[:len(came)]) && !slices.Equal(came, payloads[n-len(came):]) {
		return 0
	}
	// What is only held back is not discarded: it precedes a later message.
	pub.publish(wire.Publish{Topic: topic, QoS: 1, Payload: "later"}, t.target.Timeout)
	r, _ := again.await(t.target.Timeout, ofType(wire.PUBLISH))
	if p, _ := r.Packet.(wire.Publish); p.Payload != "later" {
		return 0
	}
	return len(came)
}

// publishAll publishes at QoS 1, a few messages at a time, and tells whether each is acknowledged.
func (c *client) publishAll(topic string, payloads []string) bool {
	const few = 10
	for batch := range slices.Chunk(payloads, int(max(1, min(few, c.connack.Properties.Number(wire.ReceiveMaximum, few))))) {
		for _, payload := range batch {
			c.send(wire.Publish{Topic: topic, QoS: 1, ID: c.nextID(), Payload: payload})
		}
		for range batch {
			if _, answered := c.await(c.timeout, acknowledges); !answered {
				return false
			}
		}
	}
	return true
}

// noteQueueLimit takes in the result of queueLimit, and shows it with the Sessions.
func (o *Profile) noteQueueLimit(limit int) {
	o.QueueLimit = limit
	for _, v := range protocol.All {
		if key := probe.Sessions.Key(v.Wire); o.QueueLimit > 0 && o.Features[key] == works() {
			o.Features[key] = worksBut("a Session holds only %d message(s)", o.QueueLimit)
		}
	}
}
