package record

import (
	"slices"
	"time"
)

// PhaseName says what a run did in a phase.
type PhaseName string

// The phases.
const (
	PhaseProfile        PhaseName = "profile"
	PhaseChecks         PhaseName = "checks"
	PhaseScenarios      PhaseName = "scenarios"
	PhaseSecondAttempts PhaseName = "second-attempts"
	PhaseLastChecks     PhaseName = "last-checks"
	PhaseReplays        PhaseName = "replays"
	PhaseReduction      PhaseName = "reduction"
)

// Phase is the time from the first work of one kind to the last. Phases may overlap.
type Phase struct {
	Name  PhaseName `json:"name"`
	Began time.Time `json:"began"`
	Ended time.Time `json:"ended"`
}

// Worked notes that the run has done work of a phase from some time until now.
func (r *Run) Worked(name PhaseName, since time.Time) { r.AddPhase(Phase{name, since, time.Now()}) }

// AddPhase adds a phase, or extends the phase with its name. The phases stay in the order in which they began.
func (r *Run) AddPhase(p Phase) {
	if i := slices.IndexFunc(r.Phases, func(q Phase) bool { return q.Name == p.Name }); i >= 0 {
		if known := r.Phases[i].Began; known.Before(p.Began) {
			p.Began = known
		}
		r.Phases = slices.Delete(r.Phases, i, i+1)
	}
	r.Phases = append(r.Phases, p)
	slices.SortStableFunc(r.Phases, func(a, b Phase) int { return a.Began.Compare(b.Began) })
}
