// Package play runs scripts on a broker and records what happened, in
// the order in which the player saw it.
package play

import (
	"fmt"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Kind is what an event is.
type Kind byte

// The kinds of events.
const (
	Opened    Kind = iota // a connection was made
	Refused               // no connection could be made
	Sent                  // bytes were written: of a step, or an acknowledgement
	Received              // a packet came
	Fenced                // all that the connection had sent is dealt with
	Stuck                 // the fence was not answered in time
	Cut                   // the player ended the connection, or its half
	Ended                 // the broker ended the connection
	Stalled               // the player stopped reading
	Restarted             // the broker is about to be restarted; Conn means nothing
)

// Event is something that happened on one connection. An event that stands
// before another happened before it, but for packets received: those may have
// arrived earlier than they were seen, never later.
type Event struct {
	Kind   Kind
	Conn   int // index in Log.Conns
	Step   int // index in the script that was running at the time
	Bytes  []byte
	Auto   bool // Sent: by the player itself, not by the script
	Packet wire.Received
	At     time.Duration // since the script began
	// Misframed tells that Bytes went out in WebSocket frames that a broker need not accept.
	Misframed bool
}

// Conn is one connection of the log.
type Conn struct {
	Client     int
	Version    wire.Version
	Violations []wire.Violation // of the format rules, by the broker

	name string // as in script.Step
}

func (c Conn) clientName() string { return script.Step{Client: c.Client, Name: c.name}.ClientName() }

// connName returns the name of a connection in a trace: that of its client, and from the second on a number.
func (l *Log) connName(index int) string {
	n := 1
	for _, earlier := range l.Conns[:index] {
		if earlier.Client == l.Conns[index].Client {
			n++
		}
	}
	if n == 1 {
		return l.Conns[index].clientName()
	}
	return fmt.Sprintf("%s #%d", l.Conns[index].clientName(), n)
}

// Log is what happened in one playing of a script.
type Log struct {
	Script script.Script
	// TopicPrefix and IDPrefix are those of the address. The names in Events have them,
	// and those in Script do not.
	TopicPrefix, IDPrefix string
	Conns                 []Conn
	Events                []Event
	// Waits are the results of the steps that waited for packets, in their order.
	Waits []Wait
	// Began has, for each step that was begun, the length of the history of Options.Trace at that moment.
	Began []int
	// Idle is the time spent in waits that ran out.
	Idle time.Duration
	// Short tells that this machine had no port or descriptor left for a while.
	Short bool
	// Truncated reports that the script ended early, at a connection that --max-connections did not allow.
	Truncated bool
}

// Refused tells whether a connection could not be made.
func (l *Log) Refused() bool { return l.has(Refused) }

// Stuck tells whether a fence was not answered in time.
func (l *Log) Stuck() bool { return l.has(Stuck) }

func (l *Log) has(k Kind) bool {
	for _, e := range l.Events {
		if e.Kind == k {
			return true
		}
	}
	return false
}

// noticeable is the time between two events from which Text shows it.
const noticeable = 400 * time.Millisecond

// Text lists the packets of a log, one on a line, in the order in which they
// were seen: client, direction, packet.
func (l *Log) Text() string {
	var b strings.Builder
	var before time.Duration
	for _, e := range l.Events {
		if passed := e.At - before; passed >= noticeable {
			fmt.Fprintf(&b, "%.1f s later\n", passed.Seconds())
		}
		before = e.At
		name := l.Conns[e.Conn].clientName()
		switch e.Kind {
		case Sent:
			fmt.Fprintf(&b, "%s > %s\n", name, script.Describe(e.Bytes, l.Conns[e.Conn].Version))
		case Received:
			raw := e.Packet.Raw
			fmt.Fprintf(&b, "%s < %s  # % x\n", name, script.Describe(raw, l.Conns[e.Conn].Version), raw[:min(len(raw), 64)])
		case Refused:
			fmt.Fprintf(&b, "%s   no connection could be made\n", name)
		case Stuck:
			fmt.Fprintf(&b, "%s   PINGREQ was not answered\n", name)
		case Cut:
			fmt.Fprintf(&b, "%s   ended by the client\n", name)
		case Stalled:
			fmt.Fprintf(&b, "%s   stops reading\n", name)
		case Restarted:
			b.WriteString("the broker is restarted\n")
		case Ended:
			fmt.Fprintf(&b, "%s   ended by the broker\n", name)
		}
	}
	return b.String()
}
