package proof

import (
	"bytes"
	"encoding/gob"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
)

var records = flag.String("records", "", "a `folder` in which each run saves its record, for TestSavedRecords")

// savedRun is the record of a run on a broker with some defects.
type savedRun struct {
	Defects []string
	record.Run
}

// save writes the record of a run, without the checks that have nothing to report.
func (b broker) save(t *testing.T, run record.Run) {
	if *records == "" {
		return
	}
	run.Attempts = slices.DeleteFunc(slices.Clone(run.Attempts), func(a record.Attempt) bool {
		return !a.Repeat && len(a.Violations())+len(a.Validation.Malformed) == 0
	})
	file, err := os.CreateTemp(*records, fmt.Sprintf("%.150s.*.gob", strings.Join(b.defects, ",")))
	if err == nil {
		err = errors.Join(gob.NewEncoder(file).Encode(savedRun{b.defects, run}), file.Close())
	}
	if err != nil {
		t.Error(err)
	}
}

// TestSavedRecords grades the runs of earlier proofs again. After a change to package grade alone, that
// shows in seconds whether a statement fails that no defect of its run violates.
func TestSavedRecords(t *testing.T) {
	if *records == "" {
		t.Skip("it needs -records")
	}
	files, err := filepath.Glob(filepath.Join(*records, "*.gob"))
	if len(files) == 0 {
		t.Fatalf("no records in %s: %v", *records, err)
	}
	for _, name := range files {
		t.Run(filepath.Base(name), func(t *testing.T) {
			defects, result := regrade(t, name)
			demandOnlyViolated(t, result, defects)
		})
	}
}

// regrade returns the defects of a saved run, and its result by today's rules.
func regrade(t *testing.T, name string) (defects []core.Defect, _ reports.Result) {
	var saved savedRun
	data, err := os.ReadFile(name)
	if err = errors.Join(err, gob.NewDecoder(bytes.NewReader(data)).Decode(&saved)); err != nil {
		t.Fatal(err)
	}
	for _, defect := range saved.Defects {
		defects = append(defects, lookup(t, defect))
	}
	return defects, resultOfRecord(saved.Run)
}
