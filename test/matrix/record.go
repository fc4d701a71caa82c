package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/reports"
)

// record is what is stored of a result. It has no packets, and names no check.
// reports.Read turns it into a result again.
type record struct {
	Version   string         `json:"version"` // of the broker or library
	Date      string         `json:"date"`
	Tool      string         `json:"mqttcheck"`
	Role      string         `json:"role,omitempty"`      // as in reports.Run
	Scenarios int            `json:"scenarios,omitempty"` // that were played
	Broker    reports.Broker `json:"broker"`
	All       reports.Counts `json:"all"`
	// Withheld says that Findings and Verdicts have only failures, and Choices nothing: the
	// broker had an incident without a public report, and a gap would point to its cause.
	Withheld bool                       `json:"withheld,omitempty"`
	Findings []finding                  `json:"findings"`
	Verdicts map[string]reports.Verdict `json:"verdicts"`
	Choices  map[string]string          `json:"choices,omitempty"`
	// Sentences describe the choices, in the same order.
	Sentences map[string][]string `json:"sentences,omitempty"`
}

// finding is what is stored of a reports.Finding.
type finding struct {
	ID         string           `json:"id"`
	Kind       string           `json:"kind"`
	Title      string           `json:"title"`
	Severity   reports.Severity `json:"severity"`
	Category   reports.Category `json:"category"`
	Peer       reports.Peer     `json:"peer,omitempty"`
	Guarantees []string         `json:"guarantees"`
	Statements []string         `json:"statements,omitempty"`
}

func (b *subject) recordOf(r reports.Result, version string) *record {
	rec := &record{
		Version: version, Date: r.Run.Started.Format(time.DateOnly), Tool: r.Tool.Version,
		Role: r.Run.Role, Scenarios: r.Run.Scenarios.Played,
		Broker: reports.Broker{Name: b.Product.Name, Announced: r.Broker.Announced, Offered: r.Broker.Offered},
		All:    r.Summary.ByVerdict, Verdicts: map[string]reports.Verdict{},
	}
	for _, f := range r.Broker.Features {
		rec.Broker.Features = append(rec.Broker.Features, reports.Feature{Version: f.Version, Name: f.Name, State: f.State})
	}
	for _, f := range incidentsOf(r) {
		if _, public := b.explained(f); !public {
			rec.Withheld = true
		}
	}
	for _, st := range r.Statements {
		published := !rec.Withheld || st.Verdict == reports.Fail
		if published && r.Broker.Offered[st.Version()] && st.Verdict != reports.Untested {
			rec.Verdicts[st.ID] = st.Verdict
		}
	}
	rec.Findings = b.findingsOf(r, rec)
	if !rec.Withheld {
		rec.Choices, rec.Sentences = choicesOf(r)
	}
	return rec
}

// incidentTitles replace the titles of a run, which name the check that has caused the incident.
var incidentTitles = map[reports.IncidentKind]string{
	reports.Died:           "The broker crashes on some input",
	reports.Stalled:        "The broker stops answering its clients for a time after some input",
	reports.StoppedRouting: "The broker stops delivering messages after some input",
}

// findingsOf returns the findings that a record may have, with the statements that it has a verdict for.
func (b *subject) findingsOf(r reports.Result, rec *record) []finding {
	list := []finding{}
	for _, f := range r.Findings {
		stored := finding{
			ID: f.ID, Kind: f.Kind, Title: f.Title, Severity: f.Severity, Category: f.Category,
			Peer: f.Peer, Guarantees: f.Guarantees,
		}
		title, isIncident := incidentTitles[reports.IncidentKind(f.Kind)]
		_, public := b.explained(f)
		switch {
		case isIncident && public:
			stored.ID, stored.Title = f.Kind, title
		case isIncident:
			stored.ID, stored.Title = f.Kind, title+", which is not published"
		case rec.Withheld && f.Severity == reports.Warning:
			continue
		default:
			stored.Statements = slices.DeleteFunc(slices.Clone(f.Statements), func(key string) bool { return rec.Verdicts[key] == "" })
		}
		if !isIncident || !slices.ContainsFunc(list, func(other finding) bool { return reflect.DeepEqual(other, stored) }) {
			list = append(list, stored)
		}
	}
	return list
}

// choicesOf returns the choices of a subject and their descriptions, by the keys of the observations.
func choicesOf(r reports.Result) (choices map[string]string, sentences map[string][]string) {
	choices, sentences = map[string]string{}, map[string][]string{}
	for _, o := range r.Observations {
		if o.Choice != "" {
			choices[o.Key] = strings.TrimSpace(choices[o.Key] + " " + o.Choice)
			sentences[o.Key] = append(sentences[o.Key], o.Value)
		}
	}
	return choices, sentences
}

// readRecord returns nil if there is no such file.
func readRecord(path string) (*record, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	rec := new(record)
	if err := json.Unmarshal(text, rec); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return rec, nil
}

// Name is that of a subject that has a record, with its version.
func (b *subject) Name() string { return b.Product.Name + " " + b.Record.Version }

// result returns the record as mqttcheck compare reads it.
func (b *subject) result() (reports.Named, error) {
	text, err := json.Marshal(b.Record)
	if err != nil {
		return reports.Named{}, err
	}
	r, err := reports.Read(bytes.NewReader(text))
	if err != nil {
		return reports.Named{}, fmt.Errorf("%s: %w", b.path(".json"), err)
	}
	return reports.Named{Name: b.Name(), Result: r}, nil
}

// offers tells whether a feature of the profile works.
func (rec *record) offers(version, feature string) bool {
	return slices.Contains(rec.Broker.Features, reports.Feature{Version: version, Name: feature, State: "works"})
}
