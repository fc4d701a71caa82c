package proof

import (
	"os"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/brokertest"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// TestPlainRunCatchesDefects judges the reference broker with one defect as a user would
// judge it: by its address alone, in real seconds, without variants. MQTTCHECK_PLAIN is
// all or a share i/n.
func TestPlainRunCatchesDefects(t *testing.T) {
	share := os.Getenv("MQTTCHECK_PLAIN")
	if share == "" {
		t.Skip("it takes hours: make plain")
	}
	for _, d := range chosenDefects(t, share) {
		if d.Shows != core.Run {
			continue
		}
		t.Run(d.Name, func(t *testing.T) {
			broker := brokertest.Reference(t, reference.Options{Defects: []string{d.Name}})

			result := judge(t, runner.Config{URL: broker.URL(), Exclusive: true})

			for _, st := range result.Statements {
				if st.ID == d.Breaks[0] && st.Verdict != reports.Fail {
					t.Errorf("%s is %s: it shows in the variants only, if at all", st.ID, st.Verdict)
				}
			}
		})
	}
}
