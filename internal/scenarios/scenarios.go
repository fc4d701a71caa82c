// Package scenarios turns the scenarios in the report of a family spec into reports of
// their own, so that each is confirmed, graded and shown like a check.
package scenarios

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// scenario is probe.ScenarioReport, as far as it has to be understood here.
type scenario struct {
	ID       string            `json:"id"`
	Name     string            `json:"name"`
	Outcomes []json.RawMessage `json:"outcomes"`
	Waits    json.RawMessage   `json:"waits"`
	Duration time.Duration     `json:"duration"`
	Traits   json.RawMessage   `json:"traits"`
	Trace    json.RawMessage   `json:"trace"`
}

// Filter tells whether a run reports that the scenario with an id violates a statement.
// Nil reports everything.
type Filter func(id, key string) bool

// Expand returns the reports, each followed by those of its scenarios.
func Expand(specs []types.SpecReport) []types.SpecReport {
	all := make([]types.SpecReport, 0, len(specs))
	for _, spec := range specs {
		rest, own := Split(spec, nil)
		all = append(append(all, rest), own...)
	}
	return all
}

// Split takes the scenarios out of a report. A scenario cites the statements that it
// violates, and the rest no longer does: it must not pass for them. A scenario without a
// violation cites those of its spec.
func Split(spec types.SpecReport, wanted Filter) (rest types.SpecReport, own []types.SpecReport) {
	if !slices.ContainsFunc(spec.ReportEntries, func(e types.ReportEntry) bool { return e.Name == "scenario" }) {
		return spec, nil
	}
	var violated []string
	rest, rest.ReportEntries = spec, nil
	for _, e := range spec.ReportEntries {
		if e.Name != "scenario" {
			rest.ReportEntries = append(rest.ReportEntries, e)
			continue
		}
		var s scenario
		if err := json.Unmarshal(JSON(e.Value), &s); err != nil {
			rest.ReportEntries = append(rest.ReportEntries, fault("a scenario cannot be read: "+err.Error()))
			continue
		}
		violated = append(violated, s.violated()...)
		if s.narrow(wanted) {
			own = append(own, s.report(spec))
		}
	}
	rest.ContainerHierarchyLabels = nil
	rest.LeafNodeLabels = slices.DeleteFunc(spec.Labels(), func(l string) bool { return slices.Contains(violated, l) })
	return rest, own
}

// narrow drops the violations that are not wanted, and returns false if they were all there was.
func (s *scenario) narrow(wanted Filter) bool {
	if wanted == nil || len(s.violated()) == 0 {
		return true
	}
	s.Outcomes = slices.DeleteFunc(s.Outcomes, func(o json.RawMessage) bool {
		key := statementOf(o)
		return key != "" && !wanted(s.ID, key)
	})
	return len(s.violated()) > 0
}

// violated returns the labels of the statements that the scenario violates.
func (s scenario) violated() (labels []string) {
	for _, o := range s.Outcomes {
		if key := statementOf(o); key != "" {
			labels = append(labels, normative.Label(key))
		}
	}
	return labels
}

// statementOf returns "" also for an outcome that does not parse: its grading says so.
func statementOf(outcome json.RawMessage) string {
	var o struct {
		Statement string `json:"statement"`
	}
	_ = json.Unmarshal(outcome, &o)
	return o.Statement
}

func (s scenario) report(spec types.SpecReport) types.SpecReport {
	r := Named(spec, s.ID, s.Name)
	r.State, r.Failure, r.RunTime, r.ReportEntries = types.SpecStatePassed, types.Failure{}, s.Duration, nil
	if violated := s.violated(); len(violated) > 0 {
		r.LeafNodeLabels = append(violated, checkid.Label(s.ID))
	}
	add := func(name string, value json.RawMessage) {
		if len(value) > 0 {
			r.ReportEntries = append(r.ReportEntries, entry(name, value))
		}
	}
	for _, o := range s.Outcomes {
		add("verdict", o)
	}
	add("waits", s.Waits)
	add("traits", s.Traits)
	add("trace", s.Trace)
	return r
}

// Named returns the report of a family spec as that of one of its scenarios.
func Named(spec types.SpecReport, id, name string) types.SpecReport {
	own, _ := checkid.FromLabels(spec.Labels())
	labels := slices.DeleteFunc(spec.Labels(), func(l string) bool { return l == checkid.Label(own) })
	spec.ContainerHierarchyLabels, spec.LeafNodeLabels = nil, append(labels, checkid.Label(id))
	// The root container is the version.
	spec.ContainerHierarchyTexts, spec.LeafNodeText = spec.ContainerHierarchyTexts[:min(1, len(spec.ContainerHierarchyTexts))], name
	return spec
}

func fault(reason string) types.ReportEntry {
	value, _ := json.Marshal(map[string]string{"verdict": "error", "reason": reason}) // strings have a JSON form
	return entry("verdict", value)
}

func entry(name string, value []byte) types.ReportEntry {
	return types.ReportEntry{Name: name, Value: types.ReportEntryValue{AsJSON: string(value)}}
}

// JSON returns the value of a report entry: from a child process it is JSON already, and
// in process still a Go value. One without a JSON form gives nil, which does not parse.
func JSON(v types.ReportEntryValue) []byte {
	if v.AsJSON != "" {
		return []byte(v.AsJSON)
	}
	data, _ := json.Marshal(v.GetRawValue())
	return data
}
