package record

import "github.com/mqttcheck/mqttcheck/specs/wire"

// Trial is the evidence that the profile has found a feature broken, twice in a row.
type Trial struct {
	Version   string      `json:"version"` // "v311" or "v5"
	Feature   string      `json:"feature"`
	Statement string      `json:"statement"`
	Expected  string      `json:"expected"`
	Observed  string      `json:"observed"`
	Identity  Identity    `json:"identity,omitzero"`
	Marks     []wire.Mark `json:"marks"`
	Excuse    Excuse      `json:"excuse,omitzero"`
	Trace     []Event     `json:"trace"`
}
