package specs_test

import (
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// startReference starts a reference broker that ends with the test, and returns its URL.
func startReference(t *testing.T, policies map[string]string) string {
	t.Helper()
	broker, err := reference.Start(reference.Options{Listen: []string{"mqtt://127.0.0.1:0"}, Policies: policies})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = broker.Close() })
	return broker.URL()
}

// runChecks runs the checks with these ids, and returns them by id with the result.
func runChecks(t *testing.T, c runner.Config, ids ...string) (map[string]reports.Check, reports.Result) {
	t.Helper()
	c.Select, c.Procs, c.Timeout = ids, 2, 10*time.Second // for a loaded machine
	result, err := runner.Run(t.Context(), c)
	if err != nil || result.Summary.Checks != len(ids) {
		t.Fatalf("%d checks ran of %q: %v", result.Summary.Checks, ids, err)
	}
	checks := map[string]reports.Check{}
	for _, st := range result.Statements {
		for _, check := range st.Checks {
			if !check.Elsewhere {
				checks[check.ID] = check
			}
		}
	}
	return checks, result
}
