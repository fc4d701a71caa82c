package core

import (
	"math"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// statePolicy holds the freedoms that are about what a server keeps for its clients,
// and how much of it.
type statePolicy struct {
	Clock      string // exact, seconds
	Resumption string // at-once, later
	Notices    string // none, each, owed
	Everything string // granted, refused
	Limits     string // wide, narrow
	Wills      string // at-once, swept
	EmptyWill  string // accepted, refused

	MinimumSessionExpiry int // seconds
}

// statePolicies are the freedoms that are about what a server keeps for its clients,
// and how much of it.
var statePolicies = []PolicyInfo{
	{"clock", []string{"exact", "seconds"}, "5.0:3.1.2.11.2,5.0:3.1.3.2.2,5.0:3.3.2.3.3", "Whether intervals are measured exactly, or by a clock of whole seconds: what expires ends up to a second late.",
		choice(func(p *Policy) *string { return &p.Clock })},
	{"resumption", []string{"at-once", "later"}, "3.1.1:4.4,3.1.1:4.6,5.0:4.4,5.0:4.6", "Whether what a Session holds follows CONNACK at once, or is looked up first, and PUBREL packets are sent again last.",
		choice(func(p *Policy) *string { return &p.Resumption })},
	{"notices", []string{"none", "each", "owed"}, "3.1.1:4.5,5.0:4.5", "Whether the server has a message for each client that connects, on a topic that the client has not subscribed to, and at QoS 0 or at QoS 2.",
		choice(func(p *Policy) *string { return &p.Notices })},
	{"everything", []string{"granted", "refused"}, "3.1.1:3.9.3,5.0:3.2.2.3.11", "Whether clients may subscribe to all topics at once, by #, +/# or $SYS/#.",
		choice(func(p *Policy) *string { return &p.Everything })},
	{"limits", []string{"wide", "narrow"}, "3.1.1:3.3.5,3.1.1:4.8,5.0:3.1.4,5.0:4.1.1,5.0:3.4.2.1,5.0:3.9.3", "Whether clients have as much as there is room for, or 8 subscriptions, topics of 256 bytes, 100 messages that wait, 200 packets a second, payloads of 16 KiB, in MQTT 3.1.1 packets of 128 KiB, and in MQTT 5.0 no Maximum Packet Size below 64.",
		choice(func(p *Policy) *string { return &p.Limits })},
	{"wills", []string{"at-once", "swept"}, "3.1.1:3.1.2.5,5.0:3.1.2.5", "Whether a will is published when it is due, or the server looks once a second for those that are (not on a durable server).",
		choice(func(p *Policy) *string { return &p.Wills })},
	{"empty-will", []string{"accepted", "refused"}, "3.1.1:3.1.4,5.0:3.1.4", "Whether a will without a payload is accepted, or refused as a further restriction of the server.",
		choice(func(p *Policy) *string { return &p.EmptyWill })},
	{"minimum-session-expiry", []string{"0", "60"}, "5.0:3.2.2.3.2", "The shortest Session Expiry Interval.",
		number(0, math.MaxUint32, func(p *Policy) *int { return &p.MinimumSessionExpiry })},
}

// limits are what a client may take of the server.
type limits struct {
	subscriptions int
	topic         int    // bytes of a Topic Name or Topic Filter
	queue         int    // messages that wait for a Session
	rate          int    // packets a second; 0 for no limit
	payload       int    // bytes
	packet311     int    // bytes of a packet in MQTT 3.1.1, which cannot announce them
	roomInClient  uint32 // the least Maximum Packet Size that a client may have
}

// limitsOf returns the limits that a policy sets.
func limitsOf(policy string) limits {
	if policy == "narrow" {
		return limits{subscriptions: 8, topic: 256, queue: 100, rate: 200, payload: 16 << 10, packet311: 128 << 10, roomInClient: 64}
	}
	return limits{subscriptions: maxSubscriptions, topic: 65535, queue: maxQueue, payload: maxPacketSize, packet311: maxPacketSize}
}

// intervalEnd is when an interval that begins now is over: by a clock of whole seconds
// when that shows one more. [v5/MQTT-3.1.2-23]
func (s *Server) intervalEnd(seconds uint32) time.Time {
	at := s.now.Add(s.seconds(float64(seconds)))
	if s.policy.Clock == "seconds" {
		return at.Truncate(s.cfg.Second).Add(s.cfg.Second)
	}
	return at
}

// resumptionDelay is how long a Session is looked up by policy.
const resumptionDelay = 50 * time.Millisecond

// resumeLater has a Session resumed when the delay is over; it reports whether the
// policy is so.
func (s *Server) resumeLater(c *conn) bool {
	if s.policy.Resumption == "later" {
		c.resuming = true
		s.timers.set(timerKey{kind: resumeTimer, conn: c.id}, s.now.Add(resumptionDelay))
	}
	return c.resuming
}

// resumeNow resumes a Session that has been looked up.
func (s *Server) resumeNow(c *conn) {
	c.resuming = false
	if !c.ended {
		s.resume(c.session)
		s.notify(c)
	}
}

// notify sends a client what it has not asked for, where the policy has that.
// [v311/MQTT-4.5.0-2] [v5/MQTT-4.5.0-2]
func (s *Server) notify(c *conn) {
	m := &message{topic: "notices", payload: []byte("welcome"), arrived: s.now}
	switch s.policy.Notices {
	case "each":
		s.enqueue(c.session, &delivery{message: m})
	case "owed":
		m.qos = 2
		s.enqueue(c.session, &delivery{message: m, qos: 2})
	}
}

// refusesSize answers a PUBLISH whose topic or payload is longer than the server takes;
// it reports whether it did.
func (s *Server) refusesSize(c *conn, p *packet.Publish) bool {
	var code packet.ReasonCode
	switch {
	case len(p.Topic) > s.limits.topic:
		code = packet.TopicNameInvalid // [v5/3.4.2.1-puback-pubrec-code-90]
	case len(p.Payload) > s.limits.payload:
		code = packet.QuotaExceeded // [v5/3.4.2.1-puback-pubrec-code-97]
	default:
		return false
	}
	if c.five() && p.QoS > 0 {
		s.send(c, refusalOf(p, code))
	} else {
		s.refusePublish(c, p)
	}
	return true
}

// refusedFilter returns why the server does not take a filter that is in order, or 0.
func (s *Server) refusedFilter(filter, inner string) packet.ReasonCode {
	switch {
	case s.policy.Everything == "refused" && (inner == "#" || inner == "+/#" || inner == "$SYS/#"):
		return packet.NotAuthorized
	case len(filter) > s.limits.topic:
		return packet.TopicFilterInvalid
	}
	return 0
}

// throttles lets what a client sends wait for the next second when it has sent as much
// as it may in this one; it reports whether it does.
func (s *Server) throttles(c *conn) bool {
	if second := s.now.Truncate(s.cfg.Second); !second.Equal(c.second) {
		c.second, c.carriedOut = second, 0
	}
	if s.limits.rate == 0 || c.carriedOut < s.limits.rate {
		return false
	}
	s.timers.set(timerKey{kind: rateTimer, conn: c.id}, c.second.Add(s.cfg.Second))
	return true
}

// sweepSeconds is the time between two looks for wills that are due, by policy.
const sweepSeconds = 1

// sweeps puts a will off to the next look; it reports whether the policy is so.
func (s *Server) sweeps(will message) bool {
	if s.policy.Wills != "swept" {
		return false
	}
	interval := s.seconds(sweepSeconds)
	s.wills = append(s.wills, will)
	s.timers.set(timerKey{kind: sweepTimer}, s.now.Truncate(interval).Add(interval))
	return true
}

// sweepWills publishes the wills that have become due since the last look.
func (s *Server) sweepWills() {
	due := s.wills
	s.wills = nil
	for _, will := range due {
		will.arrived = s.now
		s.routeWill(will)
	}
}
