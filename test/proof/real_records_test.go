package proof

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/onsi/gomega"
)

// TestRecordsOfRealBrokers grades the records of default runs on mosquitto 2.0.11 and aedes 1.2.0. It shows which of
// their verdicts a change to the grader affects. If that is intended, run it with -update.
func TestRecordsOfRealBrokers(t *testing.T) {
	for _, name := range []string{"mosquitto", "aedes"} {
		t.Run(name, func(t *testing.T) {
			var got []string
			for _, st := range resultOfRecord(readRecord(t, name)).Statements {
				if len(st.Checks) > 0 && st.Verdict != reports.Info {
					got = append(got, fmt.Sprintf("%s %s\n", st.Verdict, st.ID))
				}
			}
			path := filepath.Join("testdata", "records", name+".txt")
			if *update {
				if err := os.WriteFile(path, []byte(strings.Join(got, "")), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			gomega.NewWithT(t).Expect(strings.Join(got, "")).To(gomega.BeComparableTo(string(want)))
		})
	}
}

func readRecord(t *testing.T, name string) (run record.Run) {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("testdata", "records", name+".json.gz"))
	if err != nil {
		t.Fatal(err)
	}
	text, err := gzip.NewReader(bytes.NewReader(data))
	if err == nil {
		err = json.NewDecoder(text).Decode(&run)
	}
	if err != nil {
		t.Fatal(err)
	}
	return run
}

func resultOfRecord(run record.Run) reports.Result {
	var info reports.RunInfo
	*record.In(&info) = run
	return reports.Build(info, nil)
}
