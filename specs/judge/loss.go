package judge

import (
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/transcript"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Sections 3.1.2.4 and 4.5: a message that the server has taken reaches every matching
// subscription. Only QoS 1 and 2 can be demanded.
var (
	lostMessage = rule{"lost-message", "MQTT-4.5.0-1", "MQTT-4.5.0-1"}
	lostOffline = rule{"lost-on-resume", "MQTT-3.1.2-5", "MQTT-4.5.0-1"}
)

const (
	// leastQueue is how many messages every server is taken to hold for a Session.
	leastQueue = 8
	// mostOffered is how many it is taken to pass to one without a limit on their rate.
	mostOffered = 64
	// growth bounds the bytes that a server adds to a message, such as Subscription Identifiers.
	growth = 64
)

func (j *judge) losses() {
	for _, m := range j.Messages {
		from, taken := m.At, m.Taken
		if m.Will {
			from, taken = m.Conn.LastServed(), willDue(m)
		}
		if taken == never || len(m.Topic.Messages) > mostOffered || !j.hasToArrive(m) {
			continue
		}
		for _, to := range m.Topic.Audience {
			if to.Received(m.Content) != nil || j.starved[to] || j.keptOut(m, to) || j.crowded(to) {
				continue
			}
			for _, f := range m.Topic.Filters(to) {
				if s := f.Latest(from); s != nil && s.Granted < from && s.QoS > 0 && !f.Shared && j.lost(m, taken, s) {
					j.starved[to] = true
					break
				}
			}
		}
	}
}

func (j *judge) hasToArrive(m *message) bool {
	return m.Packet.QoS > 0 && j.own(m.Topic.Name) && !m.Doubtful() && !m.Droppable && !m.Expires() && m.Conn.Session.Doubt > m.At &&
		(j.Drops == nil || !j.Drops(m.Conn.Version, m.Packet, m.Size))
}

// keptOut tells whether No Local may withhold a message. By the words of section 3.8.3.1 it
// may do so although another subscription matches too.
func (j *judge) keptOut(m *message, to *session) bool {
	return m.Conn.ClientID() == to.Conns[0].ClientID() && slices.ContainsFunc(m.Topic.Filters(to), func(f *transcript.Filter) bool { return f.NoLocal })
}

// crowded tells whether a Session may have been sent more than the server holds for it.
func (j *judge) crowded(to *session) bool {
	return j.offered[to] > mostOffered || j.offered[to]-to.Delivered() > leastQueue
}

// lost reports a message that a subscription had to bring, if the history shows that it
// will not come any more.
func (j *judge) lost(m *message, taken place, s *subscription) bool {
	c := j.lastOfRun[s.Conn.Run]
	f := finding{rule: lostMessage, on: c, triggers: []place{s.Asked, m.At, taken}, missing: say("PUBLISH on %s", quote(m.Topic.Name))}
	later := j.furthest[subscriptionSource{sourceOf(m), s}]
	overtaken := later != nil && later.m.Nth > m.Nth && !m.Will && later.Packet.QoS > 0 && later.Conn.Run == s.Conn.Run
	w, waited := c.WaitedIdle(wire.PUBLISH)
	since := max(taken, w.Since)
	waited = waited && j.overdue(since, w.At, j.leisure(m, c))
	switch {
	case waited:
		f.at, f.observed = w.At, j.nothingCame(since, w.At)
	case overtaken:
		f.at, f.observed = later.At, say("it did not come, and %s did, which was published after it", quote(later.Payload))
	default:
		return false
	}
	if f.at > min(s.Ending, c.Session.Doubt, j.Restarted) || j.limited[s.Conn.Run] {
		return false
	}
	f.expected = say("%s, published at QoS %d, reaches the subscription %s", named(m.Content), m.Packet.QoS, quote(s.Filter))
	f.general = !j.plain(m, s)
	switch {
	case m.Will:
		f.rule = willMissing
	case c != s.Conn:
		// Without a later message the subscription may be what was lost. Without a wait the
		// queue may only be late. If the client was still connected, it is a retransmission.
		f.rule, f.general = lostOffline, f.general || !overtaken || !waited || c.Before != s.Conn || s.Conn.Ended > m.At || m.Taken > c.Asked
	}
	j.report(f)
	return true
}

// leisure is how much longer than other packets a message may take.
func (j *judge) leisure(m *message, c *conn) (more time.Duration) {
	if m.Will { // "promptly" is only a SHOULD
		more += j.Patience
	}
	if c.Resumed() {
		more += j.ResumeDelay
	}
	return more
}

// plain tells whether nothing that has a statement of its own can explain the loss of a message.
func (j *judge) plain(m *message, s *subscription) bool {
	to := s.Conn.Session
	return to.OnlyExactFilters() && s.First && !s.NoLocal && !s.RetainAsPublished && s.RetainHandling == 0 && s.Identifier == 0 &&
		len(m.Topic.Audience) == 1 && to.Before == nil && s.Conn.Before == nil && m.Conn.Before == nil && m.Conn.Version == s.Conn.Version &&
		m.Payload != "" && !m.Packet.Retain && !m.Packet.Dup && len(m.Packet.Properties) == 0 && !m.Reuses &&
		m.Conn.Server.Doubt == never && !j.altered[to] && !j.unusual[s.Conn]
}
