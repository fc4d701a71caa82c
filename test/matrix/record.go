package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// record is what is stored of a result. It has no packets, and names no check.
// reports.Read turns it into a result again.
type record struct {
	Version   string             `json:"version"` // of the broker or library
	Date      string             `json:"date"`
	Tool      string             `json:"mqttcheck"`
	Role      string             `json:"role,omitempty"`      // as in reports.Run
	Scenarios int                `json:"scenarios,omitempty"` // that were played
	Broker    reports.Broker     `json:"broker"`
	All       reports.Counts     `json:"all"`
	Numbered  map[string]*counts `json:"numbered"` // by protocol version
	// Withheld says that Verdicts has only failures, and Choices nothing: the
	// broker had an incident without a public report, and a gap would point to its cause.
	Withheld bool                       `json:"withheld,omitempty"`
	Verdicts map[string]reports.Verdict `json:"verdicts"`
	Choices  map[string]string          `json:"choices,omitempty"`
}

// counts are of the numbered statements that a run can observe.
type counts struct {
	Pass int `json:"pass"`
	Fail int `json:"fail"`
}

func (b *subject) recordOf(r reports.Result, version string) *record {
	rec := &record{
		Version: version, Date: r.Run.Started.Format(time.DateOnly), Tool: r.Tool.Version,
		Role: r.Run.Role, Scenarios: r.Run.Scenarios.Played,
		Broker: reports.Broker{Name: b.Product.Name, Announced: r.Broker.Announced, Offered: r.Broker.Offered},
		All:    r.Summary.ByVerdict, Numbered: map[string]*counts{}, Verdicts: map[string]reports.Verdict{},
	}
	for _, f := range r.Broker.Features {
		rec.Broker.Features = append(rec.Broker.Features, reports.Feature{Version: f.Version, Name: f.Name, State: f.State})
	}
	for _, f := range incidentsOf(r) {
		if _, public := b.explained(f); !public {
			rec.Withheld = true
		}
	}
	for version, offered := range r.Broker.Offered {
		if offered {
			rec.Numbered[version] = new(counts)
		}
	}
	for _, st := range r.Statements {
		n := rec.Numbered[st.Version()]
		if n == nil || st.Verdict == reports.Untested {
			continue
		}
		if b.counted(st.ID) && st.Verdict == reports.Pass {
			n.Pass++
		} else if b.counted(st.ID) && st.Verdict == reports.Fail {
			n.Fail++
		}
		if !rec.Withheld || st.Verdict == reports.Fail {
			rec.Verdicts[st.ID] = st.Verdict
		}
	}
	if !rec.Withheld {
		rec.Choices = choicesOf(r)
	}
	return rec
}

// counted tells whether a statement counts in the tables. The result of a client has only statements that bind it.
func (b *subject) counted(key string) bool {
	st, _ := normative.Lookup(key)
	return st.Numbered && (b.IsClient() || st.Observable())
}

// choicesOf returns the choices of a subject by the keys of the observations.
func choicesOf(r reports.Result) map[string]string {
	choices := map[string]string{}
	for _, o := range r.Observations {
		if before, ok := choices[o.Key]; ok {
			o.Choice = before + " " + o.Choice
		}
		choices[o.Key] = o.Choice
	}
	return choices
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
	return reports.Named{Name: b.Target, Result: r}, nil
}
