package record

import "github.com/mqttcheck/mqttcheck/specs/wire"

// Breakdown is a client under test that has stopped working during an attempt. It violates no statement.
type Breakdown struct {
	Kind BreakdownKind `json:"kind"`
	// Verdict is what the observer proposes: Fail or Warn.
	Verdict  Verdict     `json:"verdict"`
	Observed string      `json:"observed"`
	Marks    []wire.Mark `json:"marks,omitempty"`
	// Output is the end of the program's output, with secrets masked.
	Output string `json:"output,omitempty"`
}

// BreakdownKind is how a client has stopped working. It is also the kind of the finding.
type BreakdownKind string

// The kinds of breakdowns.
const (
	ClientCrashed BreakdownKind = "client-crashed" // by a signal such as SIGSEGV
	ClientExited  BreakdownKind = "client-exited"
	ClientHung    BreakdownKind = "client-hung"
	ClientFlooded BreakdownKind = "client-flooded"
)

// Exit is the end of the client under test, if mqttcheck has not ended it.
type Exit struct {
	Breakdown
	// Status is the exit code or the signal, in words.
	Status string `json:"status"`
	// Excuse is given if the exit gets no finding of its own.
	Excuse Excuse `json:"excuse,omitzero"`
}

// The rules of the tags in the run of a client. docs/clients.md describes them.
const (
	CleanExit       Rule = "clean-exit"
	ExitAfterError  Rule = "exit-after-error"
	NeverConnected  Rule = "never-connected"
	FirstConnection Rule = "first-connection"
)
