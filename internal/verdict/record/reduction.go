package record

import "github.com/mqttcheck/mqttcheck/specs/wire"

// Reduction is the smallest exchange that still shows the violation of one check. It changes no verdict.
type Reduction struct {
	// Check is the id of the check or scenario, and Statement the key that it fails.
	Check     string `json:"check"`
	Statement string `json:"statement"`
	// Transport is the scheme of the listener on which the exchange was recorded, if that is known.
	Transport string `json:"transport,omitempty"`
	// Obstacle says why the exchange could not be reduced. The fields below are empty then.
	Obstacle string `json:"obstacle,omitempty"`

	// Expected and Observed describe the violation in Trace. They are empty if those of the check still hold.
	Expected string      `json:"expected,omitempty"`
	Observed string      `json:"observed,omitempty"`
	Trace    []Event     `json:"trace,omitempty"`
	Marks    []wire.Mark `json:"marks,omitempty"`
	// Signature is equal for reductions that violate the same rule with the same packets, in either
	// protocol version.
	Signature string `json:"signature,omitempty"`
	// Control describes one change to the exchange after which the broker behaves correctly, or is empty.
	Control string `json:"control,omitempty"`
	// Script is the exchange in the text form of package script, without a header. It ends with an assertion
	// that the broker fails and the reference broker passes. It is empty if there is no such assertion.
	Script string `json:"script,omitempty"`
	// Race is set if the fault did not show in every replay.
	Race Race `json:"race,omitzero"`
	// NotOverTCP tells that the fault did not show on a listener with plain TCP.
	NotOverTCP bool `json:"notOverTCP,omitempty"`
}

// Race counts the replays of a reduced exchange, and those that showed the fault.
type Race struct {
	Shown int `json:"shown"`
	Plays int `json:"plays"`
}
