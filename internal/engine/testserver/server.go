package testserver

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/listener"
	"github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Event is one thing that happened in the history of a check.
type Event = clientjudge.Event

// defaultKeepAlive keeps pings out of the checks that are not about them.
const defaultKeepAlive = 60

// Server plays one check. It does all its work on the check's goroutine: packets are recorded and answered
// while the check waits.
type Server struct {
	Target
	Version wire.Version
	// KeepAlive is what the program is told to use. A check sets it before the first Connect.
	KeepAlive uint16

	ctx      context.Context
	host     *Host
	listener *listener.Listener
	program  Program // nil for a device, and before the first Connect
	peer     *peerState
	began    time.Time
	token    string // makes the payloads of this check unlike all others

	history  clientjudge.History
	bytes    int // that the client has sent
	conns    int
	conn     *connection // nil between connections
	messages int
	blocked  bool  // see MayBeBlocked
	exitNote Event // the program's exit, once the history has it

	opened      Event                  // the beginning of the latest connection
	asked       wire.Connect           // its CONNECT
	lastSent    Event                  // of the server
	varied      Event                  // the latest packet that was sent in a form of UseForm
	closed      Event                  // the end of the latest connection
	mustAccept  *clientjudge.Violation // see MustAccept
	mustRead    bool
	mustSurvive bool               // see MustTolerate
	forms       map[wire.Type]Form // see UseForm
	provocation provocation
	attempt     record.Attempt
}

// ended is the panic with which a check ends early.
type ended struct{}

// Play runs the steps of a check, and returns its record without the identity of the check.
func (h *Host) Play(ctx context.Context, t Target, v wire.Version, steps func(*Server)) record.Attempt {
	s := &Server{
		Target: t, Version: v, KeepAlive: defaultKeepAlive,
		ctx: ctx, host: h, began: time.Now(), token: strings.ToLower(rand.Text()[:4]),
	}
	var err error
	if s.listener, s.peer, err = h.listen(t); err != nil {
		return record.Attempt{Outcomes: []record.Outcome{{Verdict: record.Error, Reason: "cannot listen: " + err.Error()}}}
	}
	defer s.cleanUp()
	s.history = clientjudge.History{
		Version: v, EarlierID: s.peer.lastID, EarlierPayloads: s.peer.payloads, FollowsContract: t.Profile.EchoesOnOut,
	}
	s.until(func() { steps(s) })
	s.attempt.Validation = clientjudge.Judge(s.history)
	s.recordExit()
	s.attempt.Trace = s.trace()
	return s.attempt
}

// until runs steps to their end, or until one of them ends the check.
func (s *Server) until(steps func()) {
	defer func() {
		if r := recover(); r != nil && r != (ended{}) {
			panic(r)
		}
	}()
	steps()
}

// cleanUp ends the program. A device stays, so its exchanges are completed for the sake of the next check.
func (s *Server) cleanUp() {
	if s.Device() && s.conn != nil {
		s.until(func() {
			s.conn.deaf = false
			s.Release()
			s.await(s.Timeout, s.idle)
		})
	}
	if s.Device() {
		s.peer.rememberPayloads(s.history.Events)
	}
	if s.program != nil {
		s.program.Stop()
		s.host.Started(0)
	}
	if s.conn != nil {
		s.drop(clientjudge.ServerClosed, "the check has ended")
	}
	if !s.Device() {
		s.listener.Close()
	}
}

// Device tells whether the client is one that the server has not started, and that other checks have met.
func (s *Server) Device() bool { return s.Listen != "" }

// record adds an event to the history.
func (s *Server) record(e Event) Event {
	e.ID, e.Conn, e.At = wire.EventID(len(s.history.Events)+1), s.conns, time.Since(s.began)
	s.history.Events = append(s.history.Events, e)
	return e
}

// Note adds a remark to the trace.
func (s *Server) Note(format string, args ...any) Event {
	return s.record(Event{Kind: clientjudge.Remark, Text: fmt.Sprintf(format, args...)})
}

// Latest returns the latest event.
func (s *Server) Latest() Event {
	if len(s.history.Events) == 0 {
		return Event{}
	}
	return s.history.Events[len(s.history.Events)-1]
}

// Sent returns the packets that match among those that the client has sent after an event.
func (s *Server) Sent(after Event, match Match) (list []Event) {
	for _, e := range s.history.Events[after.ID:] {
		if e.Kind == clientjudge.FromClient && match(e) {
			list = append(list, e)
		}
	}
	return list
}

// Match selects packets of the client.
type Match func(Event) bool

// Is matches the packets of some types, and without a type all packets.
func Is(types ...wire.Type) Match {
	return func(e Event) bool { return len(types) == 0 || slices.Contains(types, e.Type()) }
}

// Acknowledges matches the packet of a type that has the Packet Identifier of another packet.
func Acknowledges(t wire.Type, other Event) Match {
	return func(e Event) bool { return e.Type() == t && ID(e) == ID(other) }
}

// Carries matches each PUBLISH with the payload of another PUBLISH.
func Carries(other Event) Match {
	return func(e Event) bool { return e.Type() == wire.PUBLISH && Message(e).Payload == Message(other).Payload }
}

// Message returns the PUBLISH of an event, or the zero value.
func Message(e Event) wire.Publish {
	p, _ := e.Packet.(wire.Publish)
	return p
}

// ID returns the Packet Identifier of a PUBLISH or its acknowledgement.
func ID(e Event) uint16 {
	if ack, ok := e.Packet.(wire.Ack); ok {
		return ack.ID
	}
	return Message(e).ID
}
