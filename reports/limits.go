package reports

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
)

// The limits of what is read; docs/reports.md has them as a table. A whole run
// has under 1,000 statements and 3,000 checks, with at most 301 events each.
const (
	maxResultBytes  = 512 << 20
	maxStatements   = 5_000
	maxResultChecks = 50_000
	maxResultEvents = 1_000_000
	maxObservations = 50_000
	maxCases        = 1_000_000
	maxEntries      = 100_000 // of all other lists and maps of a result together

	// Reports repeat these texts of a statement for each of its checks.
	maxKeyBytes     = 200 // an id, a section or a level
	maxSummaryBytes = 2_000

	maxComparedRows = 20_000

	maxBaselineBytes = 16 << 20
	maxBaselineLines = 100_000
)

// writeAgain is the remedy for a result that cannot be read.
const writeAgain = "write it again with mqttcheck run --json FILE"

// A quota is how many elements of one kind a result may have in all.
type quota struct {
	what string
	most int
}

// shape is the part of result.json in which a few bytes of input take much more
// memory once decoded: an empty statement is 3 bytes of JSON and 168 in memory.
type shape struct {
	quota  *quota           // of a list or map: what its elements count against
	fields map[string]shape // of an object, or of each element of a list
}

var resultShape = func() shape {
	other := shape{quota: &quota{"entries in its other lists", maxEntries}}
	events := shape{quota: &quota{"trace events", maxResultEvents}}
	reduction := shape{fields: map[string]shape{"trace": events, "facts": other}}
	checks := shape{&quota{"checks", maxResultChecks}, map[string]shape{"trace": events, "rules": other, "mayFollowFrom": other, "reduction": reduction}}
	finding := map[string]shape{"statements": other, "checks": other, "guarantees": other, "links": other, "facts": other, "trace": events}
	cases := shape{quota: &quota{"cases and plays", maxCases}}
	plays := shape{cases.quota, map[string]shape{"faults": cases, "choices": cases}}
	changes := shape{other.quota, map[string]shape{"cases": cases, "evidence": {fields: finding}}}
	return shape{fields: map[string]shape{
		"statements":   {&quota{"statements", maxStatements}, map[string]shape{"checks": checks}},
		"findings":     {other.quota, finding},
		"observations": {quota: &quota{"observations", maxObservations}},
		"verdicts":     {quota: &quota{"statements", maxStatements}},
		"choices":      {quota: &quota{"observations", maxObservations}},
		"sentences":    {other.quota, map[string]shape{element: other}},
		"excused":      {other.quota, map[string]shape{"checks": other}},
		"leftovers":    other,
		"run":          {fields: map[string]shape{"command": other, "rerun": other, "versions": other, "selectors": other, "phases": other}},
		"target":       {fields: map[string]shape{"also": other, "nodes": other}},
		"broker":       {fields: map[string]shape{"announced": other, "offered": other, "features": other}},
		"summary":      {fields: map[string]shape{"byLevel": other, "bySection": other}},
		"campaign":     {fields: map[string]shape{"facts": other, "notes": other, "unseen": other, "suspected": other, "timeline": other, "scripts": {other.quota, map[string]shape{"keys": other, "notJudged": other}}, "tables": {other.quota, map[string]shape{"rows": {other.quota, map[string]shape{element: other}}}}}},
		"baseline":     {fields: map[string]shape{"fixed": other, "gate": {fields: map[string]shape{"changes": changes}}}},
		"recording":    {fields: map[string]shape{"groups": {cases.quota, map[string]shape{"cases": cases, "plays": plays}}}},
	}}
}()

// element is the field of a shape that stands for the elements of a list of lists.
const element = "[]"

// ofElement returns the shape of each element of a list.
func (s shape) ofElement() shape {
	if list, nested := s.fields[element]; nested {
		return list
	}
	return shape{fields: s.fields}
}

// field finds a field as encoding/json does, in any case.
func (s shape) field(name string) shape {
	for known, field := range s.fields {
		if strings.EqualFold(known, name) {
			return field
		}
	}
	return shape{}
}

// checkQuotas counts the elements of a result without keeping any, and stops at
// the first that is too many. Faults of syntax and type are left to the decoding.
func checkQuotas(data []byte) error {
	c := counter{dec: json.NewDecoder(bytes.NewReader(data)), used: map[*quota]int{}}
	c.dec.UseNumber() // so that no number is out of range and ends the count early
	c.value(resultShape)
	if q := c.exceeded; q != nil {
		return fmt.Errorf("reports: the result has more than %d %s, which no run produces: %s", q.most, q.what, writeAgain)
	}
	return nil
}

type counter struct {
	dec      *json.Decoder
	used     map[*quota]int
	exceeded *quota
}

// value reads one JSON value and tells whether to go on.
func (c *counter) value(s shape) bool {
	if s.quota == nil && s.fields == nil {
		return c.dec.Decode(&ignored{}) == nil
	}
	token, err := c.dec.Token()
	open, nested := token.(json.Delim)
	if !nested {
		return err == nil
	}
	for c.dec.More() {
		var inner shape
		if s.quota != nil {
			if c.used[s.quota]++; c.used[s.quota] > s.quota.most {
				c.exceeded = s.quota
				return false
			}
			inner = s.ofElement()
		}
		if open == '{' {
			token, err := c.dec.Token()
			if err != nil {
				return false
			}
			name, _ := token.(string)
			inner = s.field(name)
		}
		if !c.value(inner) {
			return false
		}
	}
	_, err = c.dec.Token()
	return err == nil
}

// ignored takes any JSON value and keeps nothing of it.
type ignored struct{}

func (*ignored) UnmarshalJSON([]byte) error { return nil }
