// Package core is the reference MQTT Server, for MQTT 3.1.1 and 5.0, as a pure
// state machine: it has no sockets, no clock and no goroutines. Handle takes
// what happened and when, and returns what is to be sent and closed.
//
// This package is the public face. The source to read beside the specifications
// is in reference/internal/server.
package core

import (
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/defects"
	"github.com/mqttcheck/mqttcheck/reference/internal/server"
)

// Config is what a Server is set up with.
type Config struct {
	// Policy holds the choices that the specifications leave to a server.
	Policy Policy
	// Defects are the deliberate faults, by name.
	Defects []string
	// Users that may connect; nil lets everybody in.
	Users []User
	// Second is the length of a second of the protocol (default a real one).
	Second time.Duration
	// Version is what the server says of itself on $SYS/broker/version
	// (default "mqttcheck reference").
	Version string
	// Durable makes Changes report what is to outlive the process.
	Durable bool
}

// resolve looks up the policies and defects.
func (cfg Config) resolve() (server.Config, error) {
	chosen, err := cfg.Policy.resolve()
	if err != nil {
		return server.Config{}, err
	}
	faults, err := defects.Compose(cfg.Defects)
	if err != nil {
		return server.Config{}, err
	}
	return server.Config{
		Policy: chosen, Faults: faults, Users: convertAll(cfg.Users, serverUser),
		Second: cfg.Second, Version: cfg.Version, Durable: cfg.Durable,
	}, nil
}

// Server is the state of an MQTT Server. It is not safe for concurrent use.
type Server struct{ state *server.Server }

// New returns a server in its initial state, or an error for a defect that does
// not exist or a value that a policy does not have.
func New(cfg Config) (*Server, error) {
	resolved, err := cfg.resolve()
	if err != nil {
		return nil, err
	}
	return &Server{server.New(resolved)}, nil
}

// Restore returns a durable server in the state that an earlier one has left.
// A client that was connected then is offline from Saved.Alive on: its Session
// waits or ends, and its will is published as after any loss of the connection.
func Restore(cfg Config, saved Saved) (*Server, error) {
	resolved, err := cfg.resolve()
	if err != nil {
		return nil, err
	}
	state, err := server.Restore(resolved, server.Saved{Alive: saved.Alive, Records: convertAll(saved.Records, serverRecord)})
	if err != nil {
		return nil, err
	}
	return &Server{state}, nil
}

// Handle processes one event and returns what follows from it, in order. Time
// must not run backwards.
func (s *Server) Handle(now time.Time, ev Event) []Output {
	return convertAll(s.state.Handle(now, serverEvent(ev)), publicOutput)
}

// Deadline returns when the next Tick is due; ok is false when none is.
func (s *Server) Deadline() (at time.Time, ok bool) { return s.state.Deadline() }

// Changes returns what has changed, since it was last called, of all that is to
// outlive the process: store it before acting on the outputs that came with it.
// It is empty unless the server is durable.
func (s *Server) Changes() []Record { return convertAll(s.state.Changes(), publicRecord) }

// Err returns why a defect has crashed the server, or nil. A crashed server ignores all events.
func (s *Server) Err() error { return s.state.Crash }

// Connections returns how many connections there are.
func (s *Server) Connections() int { return s.state.Connections() }

// Holding returns what the server keeps at the moment.
func (s *Server) Holding() Holding { return Holding(s.state.Holding()) }

// Policy returns the policy in force, with every field filled.
func (s *Server) Policy() Policy { return publicPolicy(s.state.Policy) }

// WebSocket returns how the shell is to treat connections over WebSocket.
func (s *Server) WebSocket() WebSocket { return WebSocket(s.state.WebSocket()) }

// Shell returns the defects that the shell is to have.
func (s *Server) Shell() Shell { return Shell(s.state.Shell()) }
