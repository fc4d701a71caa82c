package outside

import (
	"testing"
	"time"

	"github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// TestTheSuiteRunsUnderGinkgo runs the checks of one statement and makes a result of them.
func TestTheSuiteRunsUnderGinkgo(t *testing.T) {
	const key = "v5/MQTT-3.12.4-1"
	specs.Register(probe.Target{URL: start(t, reference.Options{}).URL(), RunID: "outside", Timeout: time.Minute}, wire.V5)
	var ran []ginkgo.SpecReport
	ginkgo.ReportAfterEach(func(r ginkgo.SpecReport) {
		if r.NumAttempts > 0 {
			ran = append(ran, r)
		}
	})
	suite, reporter := ginkgo.GinkgoConfiguration()
	suite.LabelFilter, reporter.Succinct, reporter.SilenceSkips = normative.Label(key), true, true
	ginkgo.RunSpecs(t, specs.Suite, suite, reporter)

	for _, s := range reports.Build(reports.RunInfo{Versions: []string{normative.V5}, Selectors: []string{key}}, ran).Statements {
		if s.ID == key && s.Verdict == reports.Pass && len(s.Checks) > 0 {
			return
		}
	}
	t.Errorf("%s does not pass in the result of %d specs", key, len(ran))
}
