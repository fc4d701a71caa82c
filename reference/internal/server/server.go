// Package server is the MQTT Server itself, for MQTT 3.1.1 and 5.0, as a pure
// state machine: it has no sockets, no clock and no random source. Handle takes
// what happened and when, and returns what is to be sent and closed. It is
// written to be read beside the specifications: the line that obeys a rule cites
// the rule's key. Package core is its public face.
package server

import (
	"time"

	"github.com/xdg-go/scram"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/topic"
)

// Config is what a Server is set up with.
type Config struct {
	// Policy holds the choices that the specifications leave to a server.
	Policy policy.Policy
	// Faults are those of the defects that the server has.
	Faults Faults
	// Users that may connect; nil lets everybody in.
	Users []User
	// Second is the length of a second of the protocol (default a real one).
	Second time.Duration
	// Version is what the server says of itself on $SYS/broker/version.
	Version string
	// Durable makes Changes tell what is to outlive the process.
	Durable bool
}

// User is an account with its permissions.
type User struct {
	Name            string
	Password        string
	DeniedPublish   []string // Topic Filters of topics that may not be published to
	DeniedSubscribe []string // Topic Filters of topics that may not be received
}

// Server is the state of an MQTT Server. It is not safe for concurrent use.
//
// Its exported fields and methods, but for those that package core wraps, are there for
// package defects and the tests.
type Server struct {
	Config Config
	Policy policy.Policy
	limits Limits
	faults Faults

	Now           time.Time
	out           []Output
	Conns         map[ConnID]*Conn
	Sessions      map[string]*Session // by Client Identifier
	subscriptions topic.Trie[*Subscription]
	Shares        map[string]*Share // by the full filter $share/ShareName/filter
	Retained      retainedStore
	early         map[string][]routed // acknowledged and not forwarded, by publisher
	burst         map[*Conn]int       // bytes that the present event has sent
	Timers        timers
	wills         []Message // due and not published
	serial        uint64    // numbers messages in the order of their arrival
	Assigned      uint64    // numbers the Client Identifiers that the server made
	started       time.Time
	received      uint64  // PUBLISH packets, for $SYS
	ledger        *ledger // nil unless the server is durable
	Crash         error   // why a defect has ended the server, which does nothing any more

	// What policies count.
	requested     uint64          // SUBSCRIBE and UNSUBSCRIBE packets
	justConnected map[string]bool // by Client Identifier

	scramKeys map[string]scram.StoredCredentials // by user name
}

// New returns a server in its initial state.
func New(cfg Config) *Server {
	if cfg.Second == 0 {
		cfg.Second = time.Second
	}
	if cfg.Version == "" {
		cfg.Version = "mqttcheck reference"
	}
	s := &Server{
		Config: cfg, Policy: cfg.Policy, faults: cfg.Faults,
		Conns:    map[ConnID]*Conn{},
		Sessions: map[string]*Session{},
		Shares:   map[string]*Share{},
		Retained: newRetainedStore(),
		early:    map[string][]routed{},
		burst:    map[*Conn]int{},
		Timers:   newTimers(),

		justConnected: map[string]bool{},
		scramKeys:     map[string]scram.StoredCredentials{},
	}
	s.limits = limitsOf(s.Policy)
	s.faults.Limits.On(&s.limits)
	if cfg.Durable {
		s.ledger = newLedger(s.Policy.QoS0Offline == policy.QoS0OfflineKeep)
		s.Retained.note = s.ledger.topic
	}
	return s
}

// Handle processes one event and returns what follows from it, in order.
// Time must not run backwards.
func (s *Server) Handle(now time.Time, ev Event) []Output {
	s.Now, s.out = now, nil
	if s.Crash != nil {
		return nil
	}
	clear(s.burst)
	if s.started.IsZero() {
		s.started = now
		s.startSys()
	}
	s.runTimers()
	if s.Crash == nil && !s.faults.Event.For(s, ev) {
		s.Apply(ev)
	}
	return s.out
}

// Apply does what follows from an event.
func (s *Server) Apply(ev Event) {
	switch ev := ev.(type) {
	case Opened:
		s.open(ev)
	case Received:
		if c := s.Conns[ev.Conn]; c != nil {
			s.Receive(c, ev.Bytes)
		}
	case Closed:
		if c := s.Conns[ev.Conn]; c != nil {
			s.catchUp(c)
			s.end(c, Dropped)
			delete(s.Conns, c.ID)
		}
	case Pending:
		if c := s.Conns[ev.Conn]; c != nil {
			s.pendingBytes(c, ev.Bytes)
		}
	case Shutdown:
		s.shutDown()
	case Tick:
	}
}

// Deadline returns when the next Tick is due; ok is false when none is.
func (s *Server) Deadline() (at time.Time, ok bool) {
	at, ok = s.Timers.next()
	return at, ok && s.Crash == nil
}

// Seconds converts seconds of the protocol to time.
func (s *Server) Seconds(n float64) time.Duration { return time.Duration(n * float64(s.Config.Second)) }
