// Package clientjudge is the model of what the specification demands of a client. It reads the history of
// one check, and returns the violations and the statements that the history has put to the test.
//
// It claims only what holds for every conforming client. A packet of the server may be unread when the
// connection ends, and it is known to be read only once the client has answered a later one.
package clientjudge

import (
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// History is all that happened between a client and the scripted server. It is not redacted.
type History struct {
	Version wire.Version
	Events  []Event
	// EarlierID is the highest Packet Identifier that the server gave this client before the history began.
	EarlierID uint16
	// EarlierPayloads are those that the server sent to this client before the history began.
	EarlierPayloads map[string]bool
	// FollowsContract tells that the client is known to republish a message on in/X to out/X, unchanged.
	FollowsContract bool
}

// Kind is what happened in an Event.
type Kind byte

// The kinds of events.
const (
	Opened       Kind = iota + 1 // the client has opened a connection
	FromClient                   // a packet, or bytes that cannot be framed
	FromServer                   // a packet, or the beginning of one
	TextFrame                    // the client sent a WebSocket text frame
	ClientClosed                 // the client closed the connection, or it broke
	ServerClosed
	LeftOpen // the client did not close the connection in time after its DISCONNECT
	Remark
)

// Event is one thing that happened.
type Event struct {
	ID   wire.EventID // its place in the history, from 1
	Kind Kind
	Conn int // from 1
	At   time.Duration
	Text string // what a trace shows for an event that is no packet

	Raw    []byte
	Packet wire.Packet // a wire.Frame if it does not parse, and nil if Raw is not a whole packet
	Err    error       // of parsing
	// Invalid marks what the server sent in violation of the specification, on purpose.
	Invalid bool

	// WebSocket and Subprotocols describe the handshake of an Opened event.
	WebSocket    bool
	Subprotocols []string
}

// Type returns the type of the packet, or 0.
func (e Event) Type() wire.Type {
	if len(e.Raw) == 0 {
		return 0
	}
	return wire.Type(e.Raw[0] >> 4)
}

// Trigger marks events as those that obliged the client.
func Trigger(ids ...wire.EventID) (marks []wire.Mark) {
	for _, id := range ids {
		if id != 0 {
			marks = append(marks, wire.Mark{Event: id, Role: wire.RoleTrigger})
		}
	}
	return marks
}

// signsAt reads the marked events. A wrong packet of a client counts as sent, whatever its Reason Code.
func (h History) signsAt(marks []wire.Mark) (s record.Signs) {
	for _, m := range marks {
		var e Event
		if 0 < m.Event && int(m.Event) <= len(h.Events) {
			e = h.Events[m.Event-1]
		}
		switch {
		case m.Role == wire.RoleMissing:
			s.Miss(m)
		case m.Role == wire.RoleTrigger && e.Kind == FromServer:
			s.Trigger = record.TypeName(e.Type())
		case m.Role == wire.RoleViolation:
			s.Sent = record.TypeName(e.Type())
			s.Closed = e.Kind == ClientClosed
		}
	}
	return s
}
