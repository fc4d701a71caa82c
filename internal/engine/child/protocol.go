package child

import (
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/internal/verdict/evidence"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// The protocol between the parent, which owns the outside, and its children,
// which run specs. The parent writes orders to a child's stdin, the child
// writes lines to its stdout; both are one JSON document a line. The end of
// its stdin ends a child, so that none outlives its parent.

// Order is what a parent sends: a batch, the answer to what the child asked, or
// the demand to give back what it has not begun of the batch with this Target.Shard.
type Order struct {
	Batch    *Batch  `json:"batch,omitempty"`
	Answer   *Answer `json:"answer,omitempty"`
	GiveBack int     `json:"giveBack,omitempty"`
	// Turns is how many scenarios the child may play at a time, in all its batches.
	Turns int `json:"turns,omitempty"`
	// RetainAfter answers Line.Retain with the time that the child has to wait.
	RetainAfter *time.Duration `json:"retainAfter,omitempty"`
}

// Batch is the specs to run next, and all that they know of the outside.
type Batch struct {
	Target probe.Target `json:"target"`
	// Client replaces Target for the checks of a client.
	Client *testserver.Target `json:"client,omitempty"`
	Names  []string           `json:"names"`
	// Version and Sections say what registers the specs: nothing else is registered.
	Version  string `json:"version"`
	Sections []int  `json:"sections"`
	Seed     int64  `json:"seed"`
	Shuffle  bool   `json:"shuffle,omitempty"`
	// Queued tells that the batch is one family spec, whose scenarios join the child's queue. A child may have
	// many such batches at a time, or else one batch of checks. Scenarios with a lower Rank go ahead.
	Queued bool `json:"queued,omitempty"`
	Rank   int  `json:"rank,omitempty"`
	// PaceRetained has the child ask before it writes retained messages.
	PaceRetained bool `json:"paceRetained,omitempty"`
	// Permits bound its connections, and Rest has each spec begin when all of them are usable.
	Permits permit.Share `json:"permits,omitzero"`
	Rest    bool         `json:"rest,omitempty"`
	// Restart tells that the parent can restart the broker.
	Restart bool `json:"restart,omitempty"`
	// Avoid is the input that crashes the broker, and Frail tells that the broker has stopped serving before.
	Avoid hazard.Avoid `json:"avoid,omitzero"`
	Frail bool         `json:"frail,omitempty"`
	// KeepEvidence asks for the histories of violations.
	KeepEvidence bool `json:"keepEvidence,omitempty"`
}

// Answer is the outcome of a request; Error is empty when it was done.
type Answer struct {
	Error string `json:"error"`
}

// Line is what a child sends. Apart from Shard, one of the fields is set.
type Line struct {
	Shard   int    `json:"shard,omitempty"`   // the Target.Shard of the batch that the line is about, if any
	Start   string `json:"start,omitempty"`   // a spec begins
	End     string `json:"end,omitempty"`     // a spec has ended
	Done    bool   `json:"done,omitempty"`    // the batch has ended; what has no report was given back
	Gave    bool   `json:"gave,omitempty"`    // the answer to GiveBack: no further spec of the batch begins
	Restart bool   `json:"restart,omitempty"` // the check asks for a restart of the broker
	Kill    bool   `json:"kill,omitempty"`    // with Restart: without warning
	Fault   string `json:"fault,omitempty"`   // the batch could not be run

	Retain   int           `json:"retain,omitempty"`   // the child asks for so many retained writes
	Shortage bool          `json:"shortage,omitempty"` // a scenario has found no port or file descriptor
	Delay    time.Duration `json:"delay,omitempty"`    // the child has waited so long for CPU time

	Awaiting string              `json:"awaiting,omitempty"` // what the check of a client waits for
	Program  *int                `json:"program,omitempty"`  // the process group of the client under test; 0 when it has ended
	Profile  *testserver.Profile `json:"profile,omitempty"`  // with End, of a client

	Attempt   *record.Attempt   `json:"attempt,omitempty"`   // with End
	Exchanges []hazard.Exchange `json:"exchanges,omitempty"` // with End, if the parent can restart the broker
	Evidence  []evidence.Case   `json:"evidence,omitempty"`  // with End, if the batch asks for it
	Permits   *permit.Share     `json:"permits,omitempty"`   // with Done: those of the batch
}

// suiteBound ends one RunSpecs whatever happens in it; the parent's watch over
// single specs is much shorter.
const suiteBound = time.Hour
