// Package specreport turns Ginkgo's report of a spec into a record. Nothing after it knows Ginkgo.
package specreport

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/internal/base/label"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// Check returns what is known of a spec without running it.
func Check(spec types.SpecReport) record.Check {
	containers := spec.ContainerHierarchyTexts
	containers = containers[min(1, len(containers)):] // the first is the version
	c := record.Check{
		Name:   strings.Join(append(slices.Clone(containers), spec.LeafNodeText), " "),
		Source: Source(spec.LeafNodeLocation),
	}
	labels := spec.Labels()
	c.ID, _ = checkid.FromLabels(labels)
	for _, name := range labels {
		if key, ok := normative.FromLabel(name); ok {
			c.Cites = append(c.Cites, key)
		} else if key, ok := normative.FromLabel(strings.TrimPrefix(name, label.Watches)); ok {
			c.Watches = append(c.Watches, key)
		}
	}
	return c
}

// Attempt returns the record of a spec, and whether the spec ran. The outcomes are in the report
// entries. Ginkgo's state only tells whether the suite itself went wrong.
func Attempt(spec types.SpecReport) (a record.Attempt, ran bool) {
	a = record.Attempt{Check: Check(spec), Duration: spec.RunTime}
	for _, entry := range spec.ReportEntries {
		if err := readEntry(&a, entry); err != nil {
			a.Faults = append(a.Faults, fmt.Sprintf("report entry %q: %v", entry.Name, err))
		}
	}
	switch spec.State {
	case types.SpecStatePassed:
	case types.SpecStateSkipped, types.SpecStatePending, types.SpecStateInvalid:
		return a, len(a.Outcomes)+len(a.Faults) > 0
	case types.SpecStatePanicked:
		a.Faults = append(a.Faults, describe("panic", spec.Failure))
	case types.SpecStateTimedout:
		a.Faults = append(a.Faults, describe("timed out", spec.Failure))
	case types.SpecStateInterrupted, types.SpecStateAborted:
		a.Interrupted = true
	default:
		// specs.Register fails a spec for its packets with a message that begins with a check id.
		id, _, _ := strings.Cut(spec.Failure.Message, "\n")
		endsSpec := func(o record.Outcome) bool { return o.Verdict != record.Info && o.Verdict != record.Pass }
		if !slices.ContainsFunc(a.Outcomes, endsSpec) && !checkid.SumsUp(id) {
			a.Faults = append(a.Faults, describe("ended without a verdict", spec.Failure))
		}
	}
	return a, true
}

func describe(what string, f types.Failure) string {
	text := what + " at " + Source(f.Location) + ": " + f.Message
	if f.ForwardedPanic != "" {
		text += ": " + f.ForwardedPanic
	}
	return text
}

func readEntry(a *record.Attempt, entry types.ReportEntry) error {
	switch v := entry.Value; entry.Name {
	case "verdict":
		return appendVerdict(v, a)
	case "excusable":
		return appendAll(v, &a.Validation.Judged)
	case "cases":
		return decode(v, &a.Cases)
	case "confirmation":
		return appendOne(v, &a.Confirmations)
	case "observation":
		return appendOne(v, &a.Observations)
	case "scenario":
		return appendOne(v, &a.Scenarios)
	case "leftovers":
		return appendAll(v, &a.Leftovers)
	case "trace":
		return appendAll(v, &a.Trace)
	case "exchange":
		return decode(v, &a.Exchange)
	case "traits":
		return decode(v, &a.Traits)
	case "played":
		return decode(v, &a.Played)
	case "exit":
		return decode(v, &a.Exit)
	case "breakdown":
		return decode(v, &a.Breakdown)
	case "waits":
		return decode(v, &a.Waits)
	case "standing":
		var more record.Validation
		err := decode(v, &more)
		all := &a.Validation
		all.Applied, all.Malformed = append(all.Applied, more.Applied...), append(all.Malformed, more.Malformed...)
		all.Sent, all.Judged = append(all.Sent, more.Sent...), append(all.Judged, more.Judged...)
		return err
	}
	return nil
}

// appendVerdict reads an outcome. For other readers of Ginkgo's report, a violation with an excuse is wrapped in
// the outcome that it amounts to.
func appendVerdict(v types.ReportEntryValue, a *record.Attempt) error {
	var entry struct {
		record.Outcome
		Violation *record.Outcome `json:"violation"`
	}
	err := decode(v, &entry)
	if err == nil {
		a.Outcomes = append(a.Outcomes, *cmp.Or(entry.Violation, &entry.Outcome))
	}
	return err
}

// decode reads the value of an entry, which is JSON already if it comes from another process.
func decode[T any](v types.ReportEntryValue, into *T) (err error) {
	data := []byte(v.AsJSON)
	if len(data) == 0 {
		if data, err = json.Marshal(v.GetRawValue()); err != nil {
			return err
		}
	}
	return json.Unmarshal(data, into)
}

func appendOne[T any](v types.ReportEntryValue, list *[]T) error {
	var one T
	err := decode(v, &one)
	if err == nil {
		*list = append(*list, one)
	}
	return err
}

func appendAll[T any](v types.ReportEntryValue, list *[]T) error {
	var more []T
	err := decode(v, &more)
	*list = append(*list, more...)
	return err
}

// Source returns a place in the suite, relative to the root of the module.
func Source(at types.CodeLocation) string {
	file := at.FileName
	if file == "" {
		return ""
	}
	if i := strings.LastIndex(file, "/specs/"); i >= 0 {
		file = file[i+1:]
	} else if i := strings.LastIndex(file, "/"); i >= 0 {
		file = file[i+1:]
	}
	return fmt.Sprintf("%s:%d", file, at.LineNumber)
}

// Attach is the reverse of [Attempt] for a client check: it passes on the report entries that carry a record.
func Attach(a record.Attempt, add func(name string, value any)) {
	for _, o := range a.Outcomes {
		add("verdict", o)
	}
	for _, o := range a.Observations {
		add("observation", o)
	}
	if a.Exit != nil {
		add("exit", *a.Exit)
	}
	if a.Breakdown != nil {
		add("breakdown", *a.Breakdown)
	}
	add("trace", a.Trace)
	add("waits", a.Waits)
	add("standing", a.Validation)
}
