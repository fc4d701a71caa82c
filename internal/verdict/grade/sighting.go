package grade

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// Sighting is a fault that is not the outcome of a check, such as a finding of fuzz or soak.
type Sighting struct {
	// Statement is empty if the fault violates none.
	Statement string
	// Tolerated tells that the specification does not strictly forbid the behaviour, or that a packet was only late.
	Tolerated bool
	// Intermittent tells that no packet proves the fault, and that it did not recur.
	Intermittent bool
	// Explained tells that a limit of the broker, or a fault in the baseline, may be the cause.
	Explained bool
}

// Verdict returns Fail or Warn, by the same rules as for the violation of a check.
func (s Sighting) Verdict(strict bool) record.Verdict {
	o := record.Outcome{Verdict: record.Fail}
	if s.Tolerated || s.Intermittent || s.Explained {
		o.Verdict = record.Warn
	}
	if _, known := normative.Lookup(s.Statement); known { // a stored file may name anything
		o.Statement = s.Statement
	}
	return Alone(record.Attempt{Outcomes: []record.Outcome{o}}, strict)
}

// Fails tells whether the verdict is Fail.
func (s Sighting) Fails(strict bool) bool { return s.Verdict(strict) == record.Fail }

// Breakdown is an exit, a hang or a flood of the client under test, with its final verdict.
type Breakdown struct {
	record.Breakdown
	Attempt *record.Attempt
}

// Breakdowns grades the breakdowns of all attempts, except for excused exits. No later attempt withdraws one.
func Breakdowns(r record.Run, strict bool) (list []Breakdown) {
	for i, a := range r.Attempts {
		if a.Breakdown != nil {
			list = append(list, Breakdown{*a.Breakdown, &r.Attempts[i]})
		}
		if a.Exit != nil && !a.Exit.Excuse.Given() {
			list = append(list, Breakdown{a.Exit.Breakdown, &r.Attempts[i]})
		}
	}
	for i, b := range list {
		list[i].Verdict = Sighting{Tolerated: b.Verdict == record.Warn}.Verdict(strict)
	}
	return list
}

// acrossChecks orders the verdicts of independent checks as the exit codes do, the gravest first. A warning of one
// check does not hide that another has tested nothing.
var acrossChecks = []record.Verdict{
	record.Fail, record.Error, record.Inconclusive, record.Unsupported, record.Skip, record.Warn, record.Pass, record.Info,
}

// Outweighs tells whether the first verdict is that of a script whose checks have both verdicts.
func Outweighs(a, b record.Verdict) bool {
	return slices.Index(acrossChecks, a) < slices.Index(acrossChecks, b)
}
