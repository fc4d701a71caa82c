// Package guard decides which packets a connection may send: those that are safe for a broker
// in use, and those that keep to the documented limits of a service. It reads the bytes that
// are about to be written, so it does not depend on what a check says of itself.
package guard

import (
	"fmt"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
)

// Rules say what a run must not send. The zero value allows everything.
type Rules struct {
	// Safe allows only what a correct and modest client sends, under the run's own names.
	Safe bool `json:"safe,omitempty"`
	// Service is what a preset says of the broker.
	Service Service `json:"service,omitzero"`
}

// Service is the documented limits of a hosted broker. Zero stands for no limit.
type Service struct {
	Preset string // the name of the preset

	PacketBytes   int
	ClientIDBytes int
	TopicBytes    int
	TopicLevels   int
	PropertyBytes int // of Content Type, Response Topic and Correlation Data
	UserBytes     int // of all User Properties of a packet
	KeepAlive     int // seconds
	WillDelay     int // seconds

	RetainGap time.Duration // between two retained messages on one topic

	FiltersPerPacket int
	// The next three are for the whole life of a connection, so they also hold in each second.
	Filters      int
	Subscribings int // SUBSCRIBE and UNSUBSCRIBE packets
	Messages     int

	NoQoS2           bool
	NoDollarTopics   bool
	NoUserProperties bool // but on messages
	NoFailureInAcks  bool
}

// Refusal is why a check or scenario cannot go on under the limits of the run. It accuses nobody.
type Refusal struct {
	// Reason names the flag that sets the limit, and says what to do about it.
	Reason string
	// Short tells that it might go on with more permits for connections.
	Short bool
}

func (r *Refusal) Error() string { return r.Reason }

// Unsafe returns the refusal of something that a safe run does not do.
func Unsafe(format string, args ...any) *Refusal {
	return &Refusal{Reason: "left out by --safe: it would " + fmt.Sprintf(format, args...) + "; " + setup.Change("run it on a test broker without", "safe")}
}
