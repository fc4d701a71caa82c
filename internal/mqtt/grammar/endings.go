package grammar

import "github.com/mqttcheck/mqttcheck/specs/wire"

// Cause is what ends a connection.
type Cause byte

// The causes.
const (
	ByDisconnect Cause = iota // the client sends DISCONNECT and closes it
	ByClose                   // the client closes it without DISCONNECT
	ByReset                   // the client resets it
	ByViolation               // the client sends a second CONNECT, and the server has to close it
	ByTakeOver                // its Client Identifier connects again
)

// An Ending is a way in which a client ends its connection.
type Ending struct {
	By         Cause
	Disconnect wire.Disconnect
}

// The endings. Only MQTT 5.0 has WithWill, which asks for the will to be published.
var (
	Disconnect = Ending{By: ByDisconnect}
	WithWill   = Ending{By: ByDisconnect, Disconnect: wire.Disconnect{Code: 0x04}}
	Close      = Ending{By: ByClose}
	Reset      = Ending{By: ByReset}
	Violation  = Ending{By: ByViolation}
	TakeOver   = Ending{By: ByTakeOver}
)

// Expiring returns the ending with a Session Expiry Interval as the property of its DISCONNECT.
func (e Ending) Expiring(seconds uint32) Ending {
	e.Disconnect.Properties = wire.Properties{{ID: wire.SessionExpiryInterval, Int: seconds}}
	return e
}
