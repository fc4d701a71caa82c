package specs_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/ginkgo/v2/extensions/globals"
	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/probe"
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

// runChecks runs the checks with these ids in this process and returns their reports by id.
func runChecks(t *testing.T, target probe.Target, ids ...string) map[string]types.SpecReport {
	t.Helper()
	globals.Reset()
	defer globals.Reset()
	target.Timeout = 10 * time.Second // for a loaded machine
	specs.Register(target)
	reports := map[string]types.SpecReport{}
	ginkgo.ReportAfterEach(func(r types.SpecReport) {
		if id, _ := checkid.FromLabels(r.Labels()); r.NumAttempts > 0 {
			reports[id] = r
		}
	})
	var labels []string
	for _, id := range ids {
		labels = append(labels, checkid.Label(id))
	}
	suite, reporter := ginkgo.GinkgoConfiguration()
	suite.LabelFilter, reporter.Succinct, reporter.SilenceSkips = strings.Join(labels, " || "), true, true
	ginkgo.RunSpecs(t, specs.Suite, suite, reporter)
	if len(reports) != len(ids) {
		t.Fatalf("%d checks ran of %q", len(reports), ids)
	}
	return reports
}

// entries returns the report entries of a name as they come through JSON.
func entries[T any](t *testing.T, report types.SpecReport, name string) []T {
	t.Helper()
	var list []T
	for _, entry := range report.ReportEntries {
		if entry.Name != name {
			continue
		}
		var value T
		if err := json.Unmarshal([]byte(entry.StringRepresentation()), &value); err != nil {
			t.Fatal(err)
		}
		list = append(list, value)
	}
	return list
}
