package shard

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// The protocol between the parent, which owns the outside, and its children,
// which run specs. The parent writes orders to a child's stdin, the child
// writes lines to its stdout; both are one JSON document a line. The end of
// its stdin ends a child, so that none outlives its parent.

// order is what a parent sends: a batch, the answer to what the child asked, or
// the demand to give back what it has not begun of the batch with this Target.Shard.
type order struct {
	Batch    *batch  `json:"batch,omitempty"`
	Answer   *answer `json:"answer,omitempty"`
	GiveBack int     `json:"giveBack,omitempty"`
}

// batch is the specs to run next, and all that they know of the outside.
type batch struct {
	Target probe.Target `json:"target"`
	Names  []string     `json:"names"`
	// Version and Sections say what registers the specs: nothing else is registered.
	Version  string `json:"version"`
	Sections []int  `json:"sections"`
	Seed     int64  `json:"seed"`
	Shuffle  bool   `json:"shuffle,omitempty"`
	// Permits bound its connections, and Rest has each spec begin when all of them are usable.
	Permits permit.Share `json:"permits,omitzero"`
	Rest    bool         `json:"rest,omitempty"`
	// Restart tells that the parent can restart the broker.
	Restart bool `json:"restart,omitempty"`
}

// answer is the outcome of a request; Error is empty when it was done.
type answer struct {
	Error string `json:"error"`
}

// line is what a child sends; one of the fields is set.
type line struct {
	Start string      `json:"start,omitempty"` // a spec begins
	Spec  *specResult `json:"spec,omitempty"`  // a spec has ended: its report
	Done  bool        `json:"done,omitempty"`  // the batch has ended; what has no report was given back
	Gave  int         `json:"gave,omitempty"`  // the answer to GiveBack: no further spec of the batch begins
	Ask   string      `json:"ask,omitempty"`   // askRestart or askAlive
	Kill  bool        `json:"kill,omitempty"`  // with askRestart: without warning
	Fault string      `json:"fault,omitempty"` // the batch could not be run

	Permits *permit.Share `json:"permits,omitempty"` // with Done: those of the batch
}

// What a child can ask of its parent.
const (
	askRestart = "restart"
	askAlive   = "alive"
)

// suiteBound ends one RunSpecs whatever happens in it; the parent's watch over
// single specs is much shorter.
const suiteBound = time.Hour

// specResult is what the parent needs of the report of a spec. Ginkgo's own JSON
// has each entry twice, quoted, and decodes it on arrival: for long traces that costs
// more than the checks do.
type specResult struct {
	Containers []string           `json:"containers"`
	Text       string             `json:"text"`
	Labels     []string           `json:"labels"`
	Location   types.CodeLocation `json:"location"`
	Serial     bool               `json:"serial,omitempty"`
	State      types.SpecState    `json:"state"`
	RunTime    time.Duration      `json:"runTime"`
	Failure    string             `json:"failure,omitempty"`
	Panic      string             `json:"panic,omitempty"`
	FailedAt   types.CodeLocation `json:"failedAt,omitzero"`
	Entries    []specEntry        `json:"entries"`
}

// specEntry is a report entry. Who needs its value decodes it.
type specEntry struct {
	Name  string          `json:"name"`
	Value json.RawMessage `json:"value"`
}

// lineOf returns the line that says that a spec has ended, or the fault that an
// entry of its report has no JSON form.
func lineOf(r types.SpecReport) line {
	s := &specResult{
		Containers: r.ContainerHierarchyTexts, Text: r.LeafNodeText, Labels: r.Labels(), Location: r.LeafNodeLocation,
		Serial: r.IsSerial, State: r.State, RunTime: r.RunTime, Failure: r.Failure.Message, Panic: r.Failure.ForwardedPanic,
		FailedAt: types.CodeLocation{FileName: r.Failure.Location.FileName, LineNumber: r.Failure.Location.LineNumber},
	}
	for _, e := range r.ReportEntries {
		value, err := json.Marshal(e.GetRawValue())
		if err != nil {
			return line{Fault: fmt.Sprintf("the report of %q: %v", r.FullText(), err)}
		}
		s.Entries = append(s.Entries, specEntry{e.Name, value})
	}
	return line{Spec: s}
}

// report is the reverse of lineOf.
func (s *specResult) report() types.SpecReport {
	r := types.SpecReport{
		ContainerHierarchyTexts: s.Containers, LeafNodeType: types.NodeTypeIt, LeafNodeText: s.Text,
		LeafNodeLabels: s.Labels, LeafNodeLocation: s.Location, IsSerial: s.Serial, State: s.State, RunTime: s.RunTime,
		Failure: types.Failure{Message: s.Failure, ForwardedPanic: s.Panic, Location: s.FailedAt},
	}
	for _, e := range s.Entries {
		r.ReportEntries = append(r.ReportEntries, types.ReportEntry{Name: e.Name, Value: types.ReportEntryValue{AsJSON: string(e.Value)}})
	}
	return r
}
