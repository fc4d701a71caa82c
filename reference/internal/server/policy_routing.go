package server

import (
	"fmt"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
)

// routingDelay is how long a message waits before it is forwarded where the policy
// acknowledges it early, and as long again before it is retained: servers that route
// and store by other threads, or on other nodes, do so.
const routingDelay = 5 * time.Millisecond

// routesLater tells whether messages of clients are forwarded after their
// acknowledgement. A durable server does not: what it has acknowledged outlives the
// process.
func (s *Server) routesLater() bool {
	return s.Policy.Acknowledges == policy.AcknowledgesEarly && s.ledger == nil
}

// routed is a message that is forwarded when it is due, or retained.
type routed struct {
	message   *Message
	due       time.Time
	forwarded bool
}

// ForwardLater has a message forwarded when the delay is over, after those of its
// publisher that wait. [v311/MQTT-4.6.0-6] [v5/MQTT-4.6.0-6]
func (s *Server) ForwardLater(m *Message) {
	due := s.Now.Add(s.limits.RoutingDelay)
	s.early[m.Publisher] = append(s.early[m.Publisher], routed{message: m, due: due})
	if len(s.early[m.Publisher]) == 1 {
		s.Timers.Set(TimerKey{Kind: routingTimer, ID: m.Publisher}, due)
	}
}

// forwardDue forwards the messages of a publisher that have waited long enough, and
// retains those that were forwarded as long ago.
func (s *Server) forwardDue(publisher string) {
	waiting := s.early[publisher]
	for len(waiting) > 0 && !waiting[0].due.After(s.Now) {
		r := waiting[0]
		waiting = waiting[1:]
		if r.forwarded {
			s.updateRetained(r.message)
			continue
		}
		s.DeliverAll(r.message)
		// All wait equally long, so that this one is the last.
		waiting = append(waiting, routed{message: r.message, due: s.Now.Add(s.limits.RoutingDelay), forwarded: true})
	}
	if len(waiting) == 0 {
		delete(s.early, publisher)
		return
	}
	s.early[publisher] = waiting
	s.Timers.Set(TimerKey{Kind: routingTimer, ID: publisher}, waiting[0].due)
}

// stream names the messages among which one keeps its place; without a name it is
// sent at once. At least those of one publisher on one topic at one QoS come in
// order, and so does what is retransmitted. [v311/MQTT-4.6.0-1] [v311/MQTT-4.6.0-6]
// [v5/MQTT-4.6.0-5]
func (s *Server) stream(d *Delivery) string {
	switch m := d.Message; {
	case d.Sent && !d.reminded, d.OnSubscribe && s.Policy.Welcome == policy.WelcomeLater:
		return ""
	case s.Policy.Overtaking == policy.OvertakingByTopic:
		return m.Topic
	case s.Policy.Overtaking == policy.OvertakingFreely:
		return fmt.Sprintf("%s %d %s", m.Topic, m.QoS, m.Publisher)
	}
	return ""
}
