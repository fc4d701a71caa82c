package reports

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"
)

// Read reads a result.json of any version 1.x, in UTF-8 or UTF-16, and adds the
// ids of checks to one that was written without them. It also reads the JSON of fuzz.
// The error is one line that says what is wrong with the file; docs/reports.md lists the limits.
//
// Read also takes a stored result from the folder brokers/ of the repository, and gives it the
// SchemaVersion "stored". Such a result has no checks, so it is only of use in a comparison.
func Read(in io.Reader) (Result, error) {
	data, err := readText(in, "result", maxResultBytes, "run fewer checks at a time, with selectors")
	if err != nil {
		return Result{}, err
	}
	if len(bytes.TrimSpace(data)) == 0 {
		return Result{}, errors.New("reports: the file is empty: " + writeAgain)
	}
	if err := checkQuotas(data); err != nil {
		return Result{}, err
	}
	var file struct {
		Result
		SchemaVersion json.RawMessage `json:"schemaVersion"`
		Verdicts      *ignored        `json:"verdicts"` // only a stored result has them
	}
	// After a value of the wrong type the rest is still decoded, so that a file of
	// another major version is refused as that.
	err = json.Unmarshal(data, &file)
	if string(file.SchemaVersion) == "1" && isFuzzSummary(data) {
		return readFuzzSummary(data)
	}
	if file.SchemaVersion == nil && file.Verdicts != nil {
		return readStored(data)
	}
	r := file.Result
	_ = json.Unmarshal(file.SchemaVersion, &r.SchemaVersion) // what is no string stays "" and is refused
	major, _, _ := strings.Cut(r.SchemaVersion, ".")
	ours, _, _ := strings.Cut(SchemaVersion, ".")
	switch {
	case file.SchemaVersion != nil && major != ours:
		version := cmp.Or(r.SchemaVersion, string(file.SchemaVersion))
		return Result{}, fmt.Errorf("reports: the result has schema version %s, this mqttcheck reads %s.x: use the mqttcheck that wrote it", quote(version), ours)
	case err != nil && file.SchemaVersion == nil:
		return Result{}, fmt.Errorf("reports: no result of mqttcheck: %s: %s", jsonFault(data, err), writeAgain)
	case err != nil:
		return Result{}, fmt.Errorf("reports: damaged result: %s: %s", jsonFault(data, err), writeAgain)
	case file.SchemaVersion == nil || r.Statements == nil:
		return Result{}, errors.New("reports: no result of mqttcheck: schemaVersion or statements is missing: " + writeAgain)
	}
	if err := r.vet(); err != nil {
		return Result{}, fmt.Errorf("reports: damaged result: %w: %s", err, writeAgain)
	}
	fillLists(&r)
	r.fillIDs()
	if len(r.incidents()) == len(r.Findings) {
		r.addViolations()
	} else {
		r.rankFindings()
	}
	return r, nil
}

// jsonFault says where in the file the fault is.
func jsonFault(data []byte, err error) string {
	var offset int64
	var syntax *json.SyntaxError
	var kind *json.UnmarshalTypeError
	var date *time.ParseError
	fault := strings.TrimPrefix(err.Error(), "json: ")
	switch {
	case errors.As(err, &syntax):
		offset = syntax.Offset
	case errors.As(err, &kind):
		// The error names our Go types, which say nothing to who has the file.
		field := cmp.Or(strings.TrimPrefix(kind.Field, "Result."), "the result")
		offset, fault = kind.Offset, fmt.Sprintf("%s cannot be a JSON %s", field, kind.Value)
	case errors.As(err, &date):
		return fmt.Sprintf("run.started is %s, not a time such as 2026-01-31T12:00:00Z", quote(date.Value))
	default:
		return Visible(clip(fault, 200))
	}
	line := 1 + bytes.Count(data[:min(offset, int64(len(data)))], []byte("\n"))
	return fmt.Sprintf("line %d: %s", line, Visible(clip(fault, 200)))
}

// vet checks what the renderings rely on.
func (r Result) vet() error {
	if _, err := r.Run.Started.MarshalJSON(); err != nil { // more is read than can be written
		return fmt.Errorf("run.started is no valid time: %s", r.Run.Started.Format(time.RFC3339))
	}
	for i, s := range r.Statements {
		switch {
		case s.ID == "":
			return fmt.Errorf("statement %d has no id", i+1)
		case !isKey(s.ID) || bareID(s.ID) == "":
			return fmt.Errorf("statement %d has no valid id: %s", i+1, quote(s.ID))
		case !isKey(s.Section) || !isKey(s.Level):
			return fmt.Errorf("the section or level of %s is unprintable or longer than %d bytes", s.ID, maxKeyBytes)
		case len(s.Summary) > maxSummaryBytes:
			return fmt.Errorf("the summary of %s is longer than %d bytes", s.ID, maxSummaryBytes)
		case !s.Verdict.known():
			return fmt.Errorf("%s has the unknown verdict %s", s.ID, quote(string(s.Verdict)))
		}
		for _, c := range s.Checks {
			if !c.Verdict.known() {
				return fmt.Errorf("a check of %s has the unknown verdict %s", s.ID, quote(string(c.Verdict)))
			}
		}
	}
	for i, o := range r.Observations {
		if !isKey(o.Key) || !isKey(o.Section) {
			return fmt.Errorf("the key or section of observation %d is unprintable or longer than %d bytes", i+1, maxKeyBytes)
		}
	}
	return nil
}

// isKey tells whether s is short and can be shown as it is.
func isKey(s string) bool { return len(s) <= maxKeyBytes && Visible(s) == s }

// quote returns the start of a text from a file, for a message about it.
func quote(s string) string { return fmt.Sprintf("%q", Visible(clip(s, 60))) }
