// Package script holds conversations of several clients with a broker as data:
// what each client does, in order, byte for byte. A script can be played,
// printed, edited and parsed again.
package script

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Op is what a step does.
type Op byte

// The operations.
const (
	Open   Op = iota // make a network connection; an older one of the client stays as it is
	Send             // write bytes
	Fence            // wait until the broker has dealt with what the client sent
	Finish           // end the client's half of the connection (FIN)
	Reset            // end the connection with a reset (RST)
	Hold             // acknowledge nothing from here on
	Pause            // wait

	// These need format 2.
	HoldPubcomp // acknowledge everything but PUBREL from here on
	Acknowledge // send the acknowledgements that were held back, and all later ones
	Stall       // read nothing for a time, or until the client's next Fence
	Restart     // stop the broker in an orderly way, and start it again

	// These need format 3.
	Expect // wait for packets; if they do not arrive, the set-up has failed
	Must   // wait for packets; if they do not arrive, the broker has failed
	Never  // wait for packets; if they arrive, the broker has failed
	Answer // wait for a message, and send an acknowledgement with its Packet Identifier
	Kill   // end the broker without a warning, and start it again
)

// MaxClients is how many clients a script may have that are known by a letter. Each can have any number of connections,
// with any Client Identifiers.
const MaxClients = 8

// Step is one step of one client.
type Step struct {
	Client  int // 0 to MaxClients-1, or above for a client with a Name
	Op      Op
	Version wire.Version  // of Open
	Bytes   []byte        // of Send, and of Answer with Packet Identifier 0
	Split   int           // Send writes so many bytes at a time; 0 for all at once
	Pause   time.Duration // of Pause and Stall
	Code    byte          // of Acknowledge: the Reason Code of each PUBACK and PUBREC in MQTT 5.0
	Frames  []Frame       // of Send over WebSocket; none stands for one binary frame

	// These are of format 3.
	Name string   // of a client that is not known by its letter
	Want *Pattern // what Expect, Must and Never wait for, and the message of Answer if not any
	Line int      // in the text that ParseText has read, or in the file of a user's script
}

// The types of Step.Want. docs/scripts.md describes the fields.
type (
	Pattern        = fields.Pattern
	Field          = fields.Field
	Fields         = fields.List
	ReceivedPacket = fields.Packet
)

// ClientName returns the name or letter of the step's client.
func (s Step) ClientName() string { return cmp.Or(s.Name, Name(s.Client)) }

// OfClient tells whether a client does the step.
func (s Step) OfClient() bool { return s.Op != Pause && !s.restarts() }

func (s Step) restarts() bool { return s.Op == Restart || s.Op == Kill }

// Equal tells whether two steps are the same.
func (s Step) Equal(other Step) bool {
	return s.Client == other.Client && s.Op == other.Op && s.Version == other.Version &&
		s.Split == other.Split && s.Pause == other.Pause && bytes.Equal(s.Bytes, other.Bytes) &&
		s.Code == other.Code && slices.EqualFunc(s.Frames, other.Frames, Frame.equal) &&
		s.Name == other.Name && fmt.Sprint(s.Want) == fmt.Sprint(other.Want)
}

// Script is a conversation.
type Script []Step

// Clients returns the clients that take part, in the order of their first
// steps.
func (s Script) Clients() []int {
	var list []int
	for _, st := range s {
		if st.OfClient() && !slices.Contains(list, st.Client) {
			list = append(list, st.Client)
		}
	}
	return list
}

// Format returns the earliest version of the text form that has all steps: 1, 2 or 3.
func (s Script) Format() int {
	if slices.ContainsFunc(s, func(st Step) bool { return st.Op > Restart || st.Name != "" }) {
		return 3
	}
	if s.Framed() || slices.ContainsFunc(s, func(st Step) bool { return st.Op > Pause }) {
		return 2
	}
	return 1
}

// Framed tells whether the script needs a WebSocket.
func (s Script) Framed() bool {
	return slices.ContainsFunc(s, func(st Step) bool { return len(st.Frames) > 0 })
}

// Restarts tells whether the script restarts or kills the broker.
func (s Script) Restarts() bool {
	return slices.ContainsFunc(s, Step.restarts)
}

// Duration returns the sum of the pauses.
func (s Script) Duration() (sum time.Duration) {
	for _, st := range s {
		if st.Op == Pause {
			sum += st.Pause
		}
	}
	return sum
}

// Packets counts the Send steps.
func (s Script) Packets() int {
	n := 0
	for _, st := range s {
		if st.Op == Send {
			n++
		}
	}
	return n
}

// Size counts the bytes sent.
func (s Script) Size() int {
	n := 0
	for _, st := range s {
		n += len(st.Bytes)
	}
	return n
}
