package server

import (
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// IntervalEnd is when an interval that begins now is over: by a clock of whole seconds
// when that shows one more. [v5/MQTT-3.1.2-23]
func (s *Server) IntervalEnd(seconds uint32) time.Time {
	at := s.Now.Add(s.Seconds(float64(seconds)))
	if s.Policy.Clock == policy.ClockSeconds {
		return at.Truncate(s.Config.Second).Add(s.Config.Second)
	}
	return at
}

// nextSweep is when a Session that expires at some time is found to have expired.
func (s *Server) nextSweep(at time.Time) time.Time {
	interval := s.Seconds(float64(s.Policy.SessionSweep))
	return at.Truncate(interval).Add(interval)
}

// withoutExpiry is a message as MQTT 3.1.1 knows it.
func withoutExpiry(m *Message) *Message {
	lasting := *m
	lasting.Expiry, lasting.saved = nil, nil
	return &lasting
}

// resumptionDelay is how long a Session is looked up by policy.
const resumptionDelay = 50 * time.Millisecond

// resumeLater has a Session resumed when the delay is over; it reports whether the
// policy is so.
func (s *Server) resumeLater(c *Conn) bool {
	if s.Policy.Resumption == policy.ResumptionLater {
		c.resuming = true
		s.Timers.Set(TimerKey{Kind: resumeTimer, Conn: c.ID}, s.Now.Add(resumptionDelay))
	}
	return c.resuming
}

// resumeNow resumes a Session that has been looked up.
func (s *Server) resumeNow(c *Conn) {
	c.resuming = false
	if !c.Ended {
		s.resume(c.Session)
		s.notify(c)
	}
}

// notify sends a client what it has not asked for, where the policy has that.
// [v311/MQTT-4.5.0-2] [v5/MQTT-4.5.0-2]
func (s *Server) notify(c *Conn) {
	m := &Message{Topic: "notices", Payload: []byte("welcome"), Arrived: s.Now}
	switch s.Policy.Notices {
	case policy.NoticesQoS0:
		s.enqueue(c.Session, &Delivery{Message: m})
	case policy.NoticesQoS2:
		m.QoS = 2
		s.enqueue(c.Session, &Delivery{Message: m, QoS: 2})
	}
}

// refusedFilter returns why the server does not take a filter that is in order, or 0.
func (s *Server) refusedFilter(filter, inner string) packet.ReasonCode {
	switch {
	case s.Policy.Everything == policy.EverythingRefused && (inner == "#" || inner == "+/#" || inner == "$SYS/#"):
		return packet.NotAuthorized
	case len(filter) > s.limits.Topic:
		return packet.TopicFilterInvalid
	}
	return 0
}

// throttles lets what a client sends wait for the next second when it has sent as much
// as it may in this one; it reports whether it does.
func (s *Server) throttles(c *Conn) bool {
	if second := s.Now.Truncate(s.Config.Second); !second.Equal(c.second) {
		c.second, c.processed = second, 0
	}
	if s.limits.Rate == 0 || c.processed < s.limits.Rate {
		return false
	}
	s.Timers.Set(TimerKey{Kind: rateTimer, Conn: c.ID}, c.second.Add(s.Config.Second))
	return true
}

// sweepSeconds is the time between two looks for wills that are due, by policy.
const sweepSeconds = 1

// sweeps delays a will until the next look; it reports whether the policy is so.
func (s *Server) sweeps(will Message) bool {
	if s.Policy.Wills != policy.WillsPeriodic {
		return false
	}
	interval := s.Seconds(sweepSeconds)
	s.wills = append(s.wills, will)
	s.Timers.Set(TimerKey{Kind: sweepTimer}, s.Now.Truncate(interval).Add(interval))
	return true
}

// sweepWills publishes the wills that have become due since the last look.
func (s *Server) sweepWills() {
	due := s.wills
	s.wills = nil
	for _, will := range due {
		will.Arrived = s.Now
		s.routeWill(will)
	}
}
