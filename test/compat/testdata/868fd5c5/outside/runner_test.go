package outside

import (
	"errors"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

func TestTheRunnerJudgesABroker(t *testing.T) {
	b := start(t, reference.Options{Defects: []string{"pingresp-flags"}})
	c := runner.Config{URL: b.URL(), Select: []string{"v5/3.12.4/pingresp"}, Timeout: time.Minute}

	r := must(runner.Run(t.Context(), c))
	if r.ExitCode() != 1 || len(r.Findings) != 1 || r.Findings[0].Checks[0] != c.Select[0] {
		t.Errorf("exit code %d with the findings %+v", r.ExitCode(), r.Findings)
	}

	c.Baseline = "testdata/868fd5c5/stored/baseline.txt"
	if r := runner.Test(t, c); r.Summary.ByVerdict.Fail == 0 || r.Findings[0].Kind != reports.Violation || !r.Findings[0].Known {
		t.Errorf("with the baseline the findings are %+v", r.Findings)
	}

	c.Select, c.Skip = []string{"v5/3.12"}, []string{"v5"}
	if _, err := runner.Run(t.Context(), c); !errors.Is(err, runner.ErrNoChecks) {
		t.Errorf("a run without checks gives %v", err)
	}
	if _, err := runner.Run(t.Context(), runner.Config{}); !errors.Is(err, runner.ErrConfig) {
		t.Errorf("a run without a URL gives %v", err)
	}
}
