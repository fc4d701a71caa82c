package specs_test

import (
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

func inVirtualTime(t *testing.T, test func(testing.TB)) {
	virtual.Suite(t, func(t *testing.T, n network.Network) { test(brokertest.On(t, n)) })
}

// startReference starts a reference broker that ends with the test, and returns its URL.
func startReference(t testing.TB, policies map[string]string) string {
	return brokertest.Reference(t, reference.Options{Policies: policies}).URL()
}

// runChecks runs the checks with these ids, and returns them by id with the result.
func runChecks(t testing.TB, c runner.Config, ids ...string) (map[string]reports.Check, reports.Result) {
	t.Helper()
	c.Select = ids
	network.Set(&c, brokertest.NetworkOf(t))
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
