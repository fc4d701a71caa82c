package probe

import (
	"encoding/json"
	"time"
)

// Depth is how much of the suite a run takes.
type Depth string

// The depths of a run. The zero value stands for DepthDefault.
const (
	DepthQuick   Depth = "quick"   // few checks that wait for a timer, and the simplest scenarios
	DepthDefault Depth = "default" // journeys in all pairs, sequences of up to four steps
	DepthDeep    Depth = "deep"    // all triples, longer sequences, endurance
)

// The bounds of a family spec where the Target has none.
const (
	defaultScenariosAtOnce = 4
	defaultScenarioTime    = time.Minute
)

// Played counts the scenarios of a family spec. It travels in the report entry "played".
type Played struct {
	// Played were judged, whatever the verdict.
	Played int `json:"played"`
	// Unsupported need what the broker does not offer.
	Unsupported int `json:"unsupported,omitempty"`
	// Blocked contain a smaller scenario that has failed, or ended early without a violation.
	Blocked int `json:"blocked,omitempty"`
	// Skipped would exceed the limits of the run, leave its prefixes, or are not safe.
	Skipped int `json:"skipped,omitempty"`
	// Unplayed did not fit into the time, or found the broker full.
	Unplayed int `json:"unplayed,omitempty"`
}

// ScenarioReport is one scenario of a family, with what a check of its own would report. It
// travels in a report entry "scenario": for the smallest scenario of each statement and cause
// that has failed, and for each of Target.Scenarios.
type ScenarioReport struct {
	ID   string `json:"id"`
	Name string `json:"name"` // a sentence, without the version
	// Outcomes are the violations, of the judge and of the packet rules alike, each with its
	// statement. One without a statement says why the scenario was not judged. None is a pass.
	Outcomes []Outcome       `json:"outcomes,omitempty"`
	Waits    Waits           `json:"waits"`
	Duration time.Duration   `json:"duration"`
	Traits   []string        `json:"traits,omitempty"` // see judge.Traits
	Trace    json.RawMessage `json:"trace,omitempty"`  // as the entry "trace"
}
