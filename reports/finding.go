package reports

import (
	"cmp"
	"fmt"
	"slices"
)

// Incident is a broker that died or stopped serving during the run.
type Incident struct {
	Kind      IncidentKind
	Checks    []string // ids of the checks that may have caused it, the most likely first
	Observed  string   // what the control round trip saw
	Restarted bool     // the broker was restarted, and the run went on
	EndedRun  bool     // the broker did not recover, and there was no way to restart it
}

// IncidentKind is how a broker stopped serving.
type IncidentKind string

// The kinds of incidents.
const (
	Died           IncidentKind = "died"
	Stalled        IncidentKind = "stalled"         // it served nobody for a time
	StoppedRouting IncidentKind = "stopped-routing" // it accepts clients and delivers nothing
)

// Finding is something that the broker did, and that the verdict of no statement
// accounts for.
type Finding struct {
	Kind       string   `json:"kind"`  // stable: an [IncidentKind], or "late-resume"
	Title      string   `json:"title"` // what the broker did
	Severity   Severity `json:"severity"`
	Observed   string   `json:"observed,omitempty"`
	Statements []string `json:"statements"`         // those that it concerns; it changes no verdict of theirs
	Checks     []string `json:"checks"`             // ids of the checks that may have caused it, the most likely first
	EndedRun   bool     `json:"endedRun,omitempty"` // the run could not go on
	Known      bool     `json:"known,omitempty"`    // the baseline has it
	Trace      []Event  `json:"trace,omitempty"`    // of the first of Checks
}

// Severity is how much a finding weighs.
type Severity string

// The severities of findings, the most serious first.
const (
	Critical Severity = "critical" // the broker died: exit code 3, whatever the baseline has
	Failure  Severity = "failure"  // exit code 1, unless the baseline has it
	Warning  Severity = "warning"
)

var severities = []Severity{Critical, Failure, Warning}

// lateResume is the kind of the finding that a resumed Session delivers late.
const lateResume = "late-resume"

// acceptable are the kinds of findings that a baseline may have.
var acceptable = []string{string(Stalled), string(StoppedRouting), lateResume}

// verdict returns the verdict whose sign and colour a finding is shown with.
func (f Finding) verdict() Verdict {
	if f.Severity == Critical || f.Severity == Failure {
		return Fail
	}
	return Warn
}

// findings returns those of a run, the most serious first.
func findings(info RunInfo, outcomes []outcome) []Finding {
	var list []Finding
	for _, incident := range info.Incidents {
		list = append(list, incident.finding(outcomes))
	}
	if ms := info.Broker.ResumeDelayMs; ms > 0 {
		f := Finding{
			Kind: lateResume, Severity: Warning, Checks: []string{},
			Title:    "A resumed Session delivers its queued messages only after " + duration(ms),
			Observed: "The specification sets no time for this, so the checks waited that much longer.",
		}
		if info.Strict {
			f.Severity = Failure
		}
		for _, version := range info.Versions {
			if _, missing := info.NotOffered[version]; !missing {
				f.Statements = append(f.Statements, version+"/MQTT-4.4.0-1")
			}
		}
		list = append(list, f)
	}
	slices.SortStableFunc(list, func(a, b Finding) int {
		return cmp.Compare(slices.Index(severities, a.Severity), slices.Index(severities, b.Severity))
	})
	return list
}

func (in Incident) finding(outcomes []outcome) Finding {
	f := Finding{Kind: string(in.Kind), Severity: Failure, Observed: visibleLines(in.Observed), Checks: slices.Clone(in.Checks), EndedRun: in.EndedRun}
	switch in.Kind {
	case Died:
		f.Title, f.Severity = "The broker died", Critical
	case StoppedRouting:
		f.Title = "The broker stopped delivering messages"
	default:
		f.Title = "The broker stopped answering its clients"
	}
	switch len(in.Checks) {
	case 0:
	case 1:
		f.Title += " after the check " + in.Checks[0]
	default:
		f.Title += fmt.Sprintf(" after one of %d checks, most likely %s", len(in.Checks), in.Checks[0])
	}
	if in.Restarted {
		f.Title += ", and was restarted"
	}
	if i := slices.IndexFunc(outcomes, func(o outcome) bool { return len(in.Checks) > 0 && o.id == in.Checks[0] }); i >= 0 {
		f.Statements, f.Trace = slices.Clone(outcomes[i].cites), applyMarks(outcomes[i].trace, nil)
	}
	return f
}

// has tells whether some finding has the severity.
func (r Result) has(severity Severity) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Severity == severity })
}

// ending returns the finding that has ended the run, if a baseline can accept it.
func (r Result) ending() (Finding, bool) {
	for _, f := range r.Findings {
		if f.EndedRun && len(f.lines()) > 0 && !r.Run.Interrupted {
			return f, true
		}
	}
	return Finding{}, false
}

// lines returns the baseline that accepts the finding: none for a death or a warning.
func (f Finding) lines() []Known {
	if f.Severity != Failure || !slices.Contains(acceptable, f.Kind) {
		return nil
	}
	if len(f.Checks) == 0 {
		return []Known{{Fail, f.Kind, ""}}
	}
	var list []Known
	for _, id := range f.Checks {
		list = append(list, Known{Fail, f.Kind, oneLine(id)})
	}
	return list
}
