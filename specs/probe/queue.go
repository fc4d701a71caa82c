package probe

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/profile"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// excuseFullQueue ends a check that misses a message, and has received enough others to have
// filled the broker's queue. A queue that is too small is left to the checks of queueing.
func (e evidence) excuseFullQueue(p proof) {
	if len(e.clients) == 0 || !p.missesMessage() {
		return
	}
	b, received := e.clients[0].b, 0
	for _, s := range e.steps {
		if s.Kind == wire.StepReceived && s.Packet.Type == wire.PUBLISH {
			received++
		}
	}
	const why = "%s, but the broker holds only %d message(s) for a Session, and the check may have had more"
	switch {
	case b.QueueLimit == 0 || received < b.QueueLimit:
	case b.QueueLimit >= profile.SmallestQueue:
		Unsupported(why, p.observed, b.QueueLimit)
	case slices.ContainsFunc(e.clients, func(c *Client) bool { return c.resumed }) && !slices.Contains(queueing, subject()):
		Blocked(b.Key("MQTT-4.5.0-1"), why, p.observed, b.QueueLimit)
	}
}

// queueing are the statements that a Session holds the messages for an offline client.
var queueing = []string{"v311/MQTT-3.1.2-5", "v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"}

func (p proof) missesMessage() bool {
	return slices.ContainsFunc(p.marks, func(m wire.Mark) bool { return m.Awaited == wire.PUBLISH })
}
