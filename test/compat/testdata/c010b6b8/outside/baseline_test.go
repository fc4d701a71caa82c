package outside

import (
	"bytes"
	"os"
	"testing"

	"github.com/mqttcheck/mqttcheck/reports"
)

func TestAProgramSeesTheChangesSinceARecordedBaseline(t *testing.T) {
	load := func(name string) *bytes.Reader {
		return bytes.NewReader(must(os.ReadFile("testdata/c010b6b8/stored/" + name)))
	}
	known := must(reports.ReadBaseline(load("baseline-recorded.txt")))

	same := must(reports.Read(load("result-recorded.json"))).WithBaseline("known.txt", known)
	if g := same.Baseline.Gate; same.ExitCode() != 0 || len(g.Changes) > 0 || same.Recording.Runs < 2 {
		t.Errorf("the recorded run has exit code %d, %d runs and the gate %+v", same.ExitCode(), same.Recording.Runs, g)
	}

	// This result has the defect pingresp-flags too.
	worse := must(reports.Read(load("result.json"))).WithBaseline("known.txt", known)
	if g := worse.Baseline.Gate; worse.ExitCode() != 1 || len(g.Changes) == 0 || g.Changes[0].Kind != "regression" {
		t.Errorf("a worse run has exit code %d and the gate %+v", worse.ExitCode(), g)
	}
}
