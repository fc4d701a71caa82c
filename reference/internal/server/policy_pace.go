package server

import (
	"cmp"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// pacesBacklog leaves what a Session holds to a timer, in the order of resume, and reports
// whether it did. No statement says how soon that has to come.
func (s *Server) pacesBacklog(c *Conn) bool {
	se := c.Session
	if s.limits.BacklogDelay == 0 || len(se.ByID)+len(se.Queue) == 0 {
		return false
	}
	c.backlog = slices.DeleteFunc(slices.Concat(se.Unacked, se.Queue), func(d *Delivery) bool { return d.Finished })
	// Without PUBREC, Released wraps around to the last place.
	slices.SortStableFunc(c.backlog, func(a, b *Delivery) int { return cmp.Compare(a.Released-1, b.Released-1) })
	c.BacklogTopics = map[string]bool{}
	for _, d := range c.backlog {
		c.BacklogTopics[d.Message.Topic] = true
	}
	s.Timers.Set(TimerKey{Kind: backlogTimer, Conn: c.ID}, s.Now.Add(s.Seconds(s.limits.BacklogDelay)))
	return true
}

// sendFromBacklog sends the next message of the backlog, and after the last what has waited for it.
func (s *Server) sendFromBacklog(c *Conn) {
	se := c.Session
	c.backlog = slices.DeleteFunc(c.backlog, func(d *Delivery) bool { return !d.Queued && se.ByID[d.ID] != d })
	if len(c.backlog) > 0 && (c.backlog[0].Released > 0 || c.WindowOpen()) {
		d := c.backlog[0]
		c.backlog = c.backlog[1:]
		switch i := slices.Index(se.Queue, d); {
		case i >= 0:
			s.sendFirst(c, se, se.remove(i))
		case d.Released > 0:
			d.On = nil
			s.Send(c, &packet.Ack{Kind: packet.PUBREL, ID: d.ID})
		case !d.Queued:
			s.retransmit(c, se, d)
		}
	}
	if len(c.backlog) > 0 {
		s.Timers.Set(TimerKey{Kind: backlogTimer, Conn: c.ID}, s.Now.Add(s.Seconds(s.limits.BacklogInterval)))
	}
	s.flush(se)
}

// flushBesideBacklog sends the new messages on topics that the backlog does not have. The
// others keep their place. [v311/MQTT-4.6.0-6] [v5/MQTT-4.6.0-6]
func (s *Server) flushBesideBacklog(c *Conn) {
	se := c.Session
	for i := 0; i < len(se.Queue) && c.State == Established && !c.Ended && !c.slow && c.WindowOpen(); {
		if d := se.Queue[i]; c.BacklogTopics[d.Message.Topic] || slices.Contains(c.backlog, d) {
			i++
		} else {
			s.sendFirst(c, se, se.remove(i))
		}
	}
}

// The seconds that a message at QoS 0 waits where the policy is slow: at least, after the one
// before it, and at most.
const (
	slowQoS0Least   = 4
	slowQoS0Between = 1
	slowQoS0Most    = 8
)

// slowDelivery is one at QoS 0 that is sent when it is due.
type slowDelivery struct {
	delivery *Delivery
	due      time.Time
}

// delaysQoS0 has a delivery at QoS 0 wait, and reports whether the policy is so.
func (s *Server) delaysQoS0(c *Conn, d *Delivery) bool {
	if d.QoS > 0 || s.Policy.QoS0Pace != policy.QoS0PaceSlow || len(c.slowQoS0) >= maxRetained {
		return false
	}
	wait := s.Seconds(slowQoS0Least)
	if n := len(c.slowQoS0); n > 0 {
		wait = min(max(wait, c.slowQoS0[n-1].due.Sub(s.Now)+s.Seconds(slowQoS0Between)), s.Seconds(slowQoS0Most))
	}
	c.slowQoS0 = append(c.slowQoS0, slowDelivery{d, s.Now.Add(wait)})
	s.Timers.Set(TimerKey{Kind: slowQoS0Timer, Conn: c.ID}, c.slowQoS0[0].due)
	return true
}

// sendSlowQoS0 sends the first delivery that waits.
func (s *Server) sendSlowQoS0(c *Conn) {
	d := c.slowQoS0[0].delivery
	c.slowQoS0 = c.slowQoS0[1:]
	if !s.Expired(d.Message) {
		s.transmitNow(c, d)
	}
	if len(c.slowQoS0) > 0 {
		s.Timers.Set(TimerKey{Kind: slowQoS0Timer, Conn: c.ID}, c.slowQoS0[0].due)
	}
}
