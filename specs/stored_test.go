package specs_test

import (
	"slices"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// To a client, this broker is one whose small store was full when the will was published, and
// has some room afterwards.
func TestAStoreThatWasFullForAMomentIsNotBlamed(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		const key, id = "v5/MQTT-3.1.2-15", "v5/3.1.2/will-retained"
		broker := brokertest.Reference(t, reference.Options{Defects: []string{"will-never-retained"}, Policies: map[string]string{"retained-topics": "16"}})

		_, result := runChecks(t, runner.Config{URL: broker.URL()}, id)

		s := result.Statements[slices.IndexFunc(result.Statements, func(s reports.Statement) bool { return s.ID == key })]
		if s.Verdict != reports.Inconclusive {
			t.Errorf("%s is %s: %s", key, s.Verdict, s.Reason)
		}
	})
}
