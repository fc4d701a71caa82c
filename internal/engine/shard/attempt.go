package shard

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// attempt is one run of a check.
type attempt struct {
	Check
	report   types.SpecReport
	verdict  reports.Verdict // without --strict
	outcomes []probe.Outcome // of the check itself
	judged   []probe.Outcome // of the judge
	waits    probe.Waits

	kind     kind
	began    time.Time
	unseen   map[string]bool // what its batch was told
	shared   bool            // other checks ran meanwhile
	strained bool            // the broker was slow or full meanwhile
}

// attemptOf reads a report. An entry that does not parse says nothing here; package
// reports makes it an error.
func attemptOf(ch Check, r types.SpecReport) attempt {
	a := attempt{Check: ch, report: r, verdict: reports.Judge(r, false)}
	for _, e := range r.ReportEntries {
		switch e.Name {
		case "verdict":
			a.outcomes = append(a.outcomes, decoded[probe.Outcome](e))
		case "standing":
			a.judged = decoded[struct{ Judged []probe.Outcome }](e).Judged
		case "waits":
			a.waits = decoded[probe.Waits](e)
		}
	}
	return a
}

// unreported is the attempt of a check that has made no report.
func unreported(ch Check) attempt { return attempt{Check: ch, report: ch.blank()} }

// accusations are the failures and warnings, each with its statement.
func (a attempt) accusations() []probe.Outcome {
	var list []probe.Outcome
	for _, o := range slices.Concat(a.outcomes, a.judged) {
		if accuses(reports.Verdict(o.Verdict)) {
			o.Statement = cmp.Or(o.Statement, a.Keys[0])
			list = append(list, o)
		}
	}
	return list
}

// provesFailure tells whether it has a failure that does not rest on absence.
func (a attempt) provesFailure() bool {
	return slices.ContainsFunc(a.accusations(), func(o probe.Outcome) bool { return !o.Absence && reports.Verdict(o.Verdict) == reports.Fail })
}

func accuses(v reports.Verdict) bool { return v == reports.Fail || v == reports.Warn }

// with returns the attempt with these outcomes in place of all that it found. The trace stays.
func (a attempt) with(outcomes ...probe.Outcome) attempt {
	r := a.report
	r.ReportEntries = entriesNamed(r, "trace")
	for _, o := range outcomes {
		r.ReportEntries = append(r.ReportEntries, entry("verdict", o))
	}
	r.State, r.Failure = types.SpecStateFailed, types.Failure{Message: outcomes[0].Reason}
	return attemptOf(a.Check, r)
}

func entriesNamed(r types.SpecReport, names ...string) types.ReportEntries {
	return slices.DeleteFunc(slices.Clone(r.ReportEntries), func(e types.ReportEntry) bool { return !slices.Contains(names, e.Name) })
}

// entry returns a report entry in the form of those that a child sends.
func entry[T probe.Outcome | probe.Confirmation](name string, value T) types.ReportEntry {
	raw, _ := json.Marshal(value) // both are plain data
	return types.ReportEntry{Name: name, Value: types.ReportEntryValue{AsJSON: string(raw)}}
}

func decoded[T any](e types.ReportEntry) (value T) {
	_ = json.Unmarshal([]byte(e.Value.AsJSON), &value)
	return value
}
