package server

import (
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// NeverExpires is the Session Expiry Interval of a Session that does not end
// by itself. [v5/3.1.2.11.2-session-expiry-max]
const NeverExpires = 0xFFFFFFFF

// Session is the Session State of a Client Identifier. It is there for as long
// as the connection at least, also when it holds nothing.
// [v311/MQTT-4.1.0-1] [v311/MQTT-4.1.0-2] [v5/MQTT-4.1.0-1] [v311/3.1.2.4-session-without-content]
type Session struct {
	ID     string // [v311/MQTT-3.1.3-2] [v5/MQTT-3.1.3-2]
	Conn   *Conn  // nil while the client is offline
	Expiry uint32 // seconds after the connection's end
	User   *User
	Subs   map[string]*Subscription // by Topic Filter, with their identifiers [v5/3.8.4-subscription-ids-in-session]
	Will   *Will                    // waiting until its delay is over [v5/4.1-will-in-session]
	Ended  time.Time                // when the last connection did
	saved  bool                     // there are records of it
	over   bool                     // it has ended
	Outbox
	Inbox
}

// Attach finds or makes the Session for an accepted CONNECT and reports
// whether the client resumes one.
// [v311/MQTT-3.1.2-4] [v311/MQTT-3.1.4-3] [v5/MQTT-3.1.2-5] [v5/MQTT-3.1.2-6] [v5/MQTT-3.1.4-4]
func (s *Server) Attach(c *Conn, p *packet.Connect) (resumed bool) {
	id := p.ClientID
	s.departNow(s.Sessions[id])
	old := s.Sessions[id]
	live := old != nil && old.Conn != nil
	if live && !s.faults.SkipsTakeover.For(old.Conn) {
		s.takeOver(old.Conn)
		old = s.Sessions[id] // it may have ended with its connection
	}
	if old != nil && s.faults.StartsClean.Of(p, live, p.CleanStart) {
		s.endSession(old) // [v311/MQTT-3.1.2-6] [v5/MQTT-3.1.2-4]
		old = nil
	}
	se := old
	if se == nil {
		se = s.newSession(id)
	}
	s.Timers.Stop(TimerKey{Kind: ExpiryTimer, ID: se.ID})
	if !s.faults.KeepsWillOnResume {
		s.Timers.Stop(TimerKey{Kind: willTimer, ID: se.ID})
		se.Will = nil // [v5/MQTT-3.1.3-9] [v5/3.1.3.2.2-no-will-on-takeover-with-delay]
	}
	se.Conn, se.Expiry, se.User = c, c.Expiry, c.user
	c.Session = se
	s.ledger.session(se)
	s.faults.Attached.On(s, se, old != nil)
	return old != nil
}

// newSession makes an empty Session.
func (s *Server) newSession(id string) *Session {
	se := &Session{ID: id, Subs: map[string]*Subscription{}, Outbox: NewOutbox(), Inbox: NewInbox()}
	s.Sessions[id] = se
	s.ledger.track(se)
	return se
}

// takeOver ends the older connection of a Client Identifier. What becomes of
// its will follows the usual rules. [v311/MQTT-3.1.4-2] [v5/MQTT-3.1.4-3]
// [v311/3.1.2.5-will-on-takeover] [v5/3.1.4-takeover-will]
func (s *Server) takeOver(other *Conn) {
	s.SendDisconnect(other, packet.SessionTakenOver, "the Client Identifier connected again")
	s.Close(other, TakenOver)
}

// end does what follows from the end of a connection.
func (s *Server) end(c *Conn, why Ending) {
	if c.Ended {
		return
	}
	c.Ended = true
	s.Timers.Stop(TimerKey{Kind: ConnectTimer, Conn: c.ID})
	s.Timers.Stop(TimerKey{Kind: KeepAliveTimer, Conn: c.ID})
	se := c.Session
	if se == nil || se.Conn != c {
		return
	}
	if !s.departsLater(c, why) {
		s.depart(c, why)
	}
}

// depart has a Session go on without its connection, or end.
func (s *Server) depart(c *Conn, why Ending) {
	se := c.Session
	se.Conn, se.Ended = nil, s.Now
	s.ledger.session(se)
	se.detach(s.Policy.QoS0Offline == policy.QoS0OfflineKeep)
	s.sendRetainedNow(c)
	s.faults.Detached.On(s, se, why)
	s.redeliverSharedEarly(c, se, why)
	// Only a normal DISCONNECT discards the will. [v311/MQTT-3.1.2-8] [v5/MQTT-3.1.2-8]
	willDue := why != Disconnected && why != Stopping
	if c.Will != nil && s.faults.PublishesWill.Of(c, why, willDue) {
		s.scheduleWill(se, c)
	}
	c.Will = nil // [v311/MQTT-3.1.2-10] [v5/MQTT-3.1.2-10] [v311/MQTT-3.14.4-3] [v5/MQTT-3.14.4-3]
	// A Session outlives its connection by the Session Expiry Interval.
	// [v311/MQTT-3.1.2-4] [v5/MQTT-3.1.2-23] [v5/4.1-session-lifetime] [v5/3.1.2.11.2-clean-start-with-expiry]
	switch expiry := s.faults.SessionExpiry.Of(c, se.Expiry); expiry {
	case 0:
		s.endSession(se)
	case NeverExpires:
	default:
		s.Timers.Set(TimerKey{Kind: ExpiryTimer, ID: se.ID}, s.nextSweep(s.IntervalEnd(expiry))) // [v5/MQTT-4.1.0-2]
	}
}

// endSession throws a Session away. Retained messages are no part of it.
// [v311/MQTT-3.1.2-7] [v5/4.1-retained-not-session]
func (s *Server) endSession(se *Session) {
	s.Timers.Stop(TimerKey{Kind: ExpiryTimer, ID: se.ID})
	if s.Sessions[se.ID] == se {
		delete(s.Sessions, se.ID)
	}
	for _, sub := range se.Subs {
		s.RemoveSubscription(se, sub) // [v5/4.8.2-leave-on-session-end] [v5/3.8.4-subscription-ids-removed]
	}
	// A will that is delayed is due when the Session ends.
	// [v5/3.1.3.2.2-will-at-session-end] [v5/3.1.3.2.2-will-on-takeover-clean-start]
	s.Timers.Stop(TimerKey{Kind: willTimer, ID: se.ID})
	if !s.faults.DropsWillWithSession {
		s.PublishWill(se)
	}
	s.redeliverShared(se)
	s.ledger.ended(se)
	s.faults.SessionEnded.On(s, se)
}

// disconnect processes DISCONNECT. Nothing after it is read.
// [v311/3.14.4-nothing-after] [v5/3.14.4-nothing-processed-after]
func (s *Server) disconnect(c *Conn, p *packet.Disconnect) {
	if e := p.Properties.SessionExpiryInterval; e != nil {
		if c.Expiry == 0 && *e != 0 && !s.faults.AcceptsRaisedExpiry {
			// [v5/3.14.2.2.2-session-expiry-raised-from-zero]
			s.Fail(c, packet.ProtocolError, "a Session Expiry Interval of 0 cannot be raised at the end")
			return
		}
		// [v5/3.14.2.2.2-session-expiry-changed]; without one the old holds
		// [v5/3.14.2.2.2-session-expiry-kept]
		c.Session.Expiry = s.faults.DisconnectExpiry.Of(c.Session.Expiry, *e)
	}
	why := Disconnected // [v311/MQTT-3.14.4-3] [v5/MQTT-3.14.4-3]
	if s.faults.LeavesWill.Of(p.Code, p.Code != packet.NormalDisconnection) {
		why = WillAsked // [v5/3.14.2.1-disconnect-with-will] [v5/3.14-will-unless-normal]
	}
	if s.faults.StaysOpenAfterDisconnect {
		s.end(c, why)
		return
	}
	s.Close(c, why) // [v311/3.14.4-server-closes] [v5/3.14.4-receiver-closes]
}
