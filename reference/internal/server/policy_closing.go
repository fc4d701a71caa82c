package server

import (
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
)

// departureDelay is how long a client is taken for connected that is not any more,
// where the policy has the server notice it later: servers whose connections and
// Sessions are kept by different threads, or nodes, do so.
const departureDelay = 15 * time.Millisecond

// departsLater delays what follows from the end of a connection; it reports whether
// it did. A take-over does not wait, and whoever comes back is not waited for.
func (s *Server) departsLater(c *Conn, why Ending) bool {
	if s.Policy.Departures != policy.DeparturesLater || s.ledger != nil || why == TakenOver || why == Stopping {
		return false
	}
	c.leaving, c.left = true, why
	s.Timers.Set(TimerKey{Kind: departureTimer, ID: c.Session.ID}, s.Now.Add(departureDelay))
	return true
}

// departNow does what was delayed for a Session.
func (s *Server) departNow(se *Session) {
	if se == nil || se.Conn == nil || !se.Conn.leaving {
		return
	}
	se.Conn.leaving = false
	s.Timers.Stop(TimerKey{Kind: departureTimer, ID: se.ID})
	s.depart(se.Conn, se.Conn.left)
}

// closeDelay is how long the end of a connection on which the client erred is delayed by
// policy: so that clients do not all come back at once, or passwords cannot be tried in
// numbers. No statement says how soon it has to come.
const closeDelay = 2500 * time.Millisecond

// delayClose delays the rest of what ends a connection; it reports whether it did.
func (s *Server) delayClose(c *Conn, rest func()) bool {
	if s.Policy.Closes != policy.ClosesDelayed || c.overdue {
		return false
	}
	if c.rest == nil {
		c.rest = rest
		s.Timers.Set(TimerKey{Kind: closeTimer, Conn: c.ID}, s.Now.Add(closeDelay))
	}
	return true
}
