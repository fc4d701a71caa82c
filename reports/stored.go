package reports

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// storedSchema is the SchemaVersion of a Result that was read from a stored result.
const storedSchema = "stored"

// storedFile is a stored result: the short form in which test/matrix keeps a run in brokers/ and clients/.
// It has verdicts, the titles of the findings and the broker's profile, but no checks or packets.
type storedFile struct {
	Version  string             `json:"version"` // of the broker
	Role     string             `json:"role"`    // as in Run
	Date     string             `json:"date"`
	Tool     string             `json:"mqttcheck"`
	Broker   Broker             `json:"broker"`
	All      *Counts            `json:"all"`
	Verdicts map[string]Verdict `json:"verdicts"`
	Choices  map[string]string  `json:"choices"` // by observation; spaces separate several choices
	// Sentences describe the choices, in the same order. An early file has neither these nor findings.
	Sentences map[string][]string `json:"sentences"`
	Findings  []Finding           `json:"findings"`
}

// readStored reads a stored result whose lists are within the quotas.
func readStored(data []byte) (Result, error) {
	const damaged = "reports: damaged stored result: %s: restore the file from the repository"
	var file storedFile
	if err := json.Unmarshal(data, &file); err != nil {
		return Result{}, fmt.Errorf(damaged, jsonFault(data, err))
	}
	r, err := file.result()
	if err != nil {
		return Result{}, fmt.Errorf(damaged, err)
	}
	return r, nil
}

func (f storedFile) result() (Result, error) {
	if f.All == nil || f.Verdicts == nil {
		return Result{}, errors.New(`"all" or "verdicts" is missing`)
	}
	started, err := time.Parse(time.DateOnly, f.Date)
	if err != nil {
		return Result{}, fmt.Errorf("date is %s, not a date such as 2026-01-31", quote(f.Date))
	}
	for _, feature := range f.Broker.Features {
		if !slices.Contains([]string{"works", "absent", "broken", "unknown"}, feature.State) {
			return Result{}, fmt.Errorf("the feature %s has the unknown state %s", quote(feature.Name), quote(feature.State))
		}
	}
	r := Result{
		SchemaVersion: storedSchema,
		Tool:          Tool{Version: f.Tool},
		Run:           Run{Role: f.Role, Started: started, Versions: slices.Clone(protocolVersions)},
		Broker:        f.Broker,
		Summary:       Summary{ByVerdict: *f.All},
		Findings:      f.Findings,
		Statements:    f.statements(),
	}
	r.Broker.Version = f.Version
	if r.Observations, err = f.observations(); err != nil {
		return Result{}, err
	}
	fillLists(&r)
	return r, r.vet()
}

// statements returns the whole catalogue, followed by the statements that only the file knows.
func (f storedFile) statements() (list []Statement) {
	unknown := maps.Clone(f.Verdicts)
	for _, n := range normative.All(protocolVersions...) {
		s := statementOf(n)
		s.Verdict = Untested
		if verdict, stored := f.Verdicts[s.ID]; stored {
			s.Verdict = verdict
		} else if f.Role == ClientRole && n.Actor == "server" {
			continue
		}
		delete(unknown, s.ID)
		list = append(list, s)
	}
	for _, id := range slices.Sorted(maps.Keys(unknown)) {
		list = append(list, Statement{ID: id, Verdict: unknown[id]})
	}
	return list
}

// observations returns one observation for each choice, as a run has them.
func (f storedFile) observations() (list []Observation, err error) {
	for _, key := range slices.Sorted(maps.Keys(f.Choices)) {
		section, _, _ := strings.Cut(strings.TrimPrefix(bareID(key), "MQTT-"), "-")
		for i, choice := range strings.Fields(f.Choices[key]) {
			if len(list) == maxObservations {
				return nil, fmt.Errorf("it has more than %d choices", maxObservations)
			}
			o := Observation{Key: key, Section: section, Choice: choice, Value: choice}
			if i < len(f.Sentences[key]) {
				o.Value = f.Sentences[key][i]
			}
			list = append(list, o)
		}
	}
	return list, nil
}

// stored tells whether the result was read from a stored result.
func (r Result) stored() bool { return r.SchemaVersion == storedSchema }

// storesOnlyFailures tells whether a stored result counts statements as passed without naming them.
// Their verdicts are withheld where a gap among them would show which input crashes the broker.
func (r Result) storesOnlyFailures() bool {
	passed := func(s Statement) bool { return s.Verdict == Pass }
	return r.stored() && r.Summary.ByVerdict.Pass > 0 && !slices.ContainsFunc(r.Statements, passed)
}
