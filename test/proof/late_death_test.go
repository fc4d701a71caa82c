package proof

import (
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// A broker may die some seconds after a huge Topic Filter, so a run watches it for that long.
// The embedded broker cannot, unless it has a defect.
func TestOnlyABrokerThatMayDieLateIsWatched(t *testing.T) {
	const watch = 7 * time.Second // of virtual time
	for name, tc := range map[string]struct {
		broker  broker
		watched bool
	}{
		"embedded":               {broker{}, false},
		"embedded with a defect": {broker{defects: []string{"dup-forwarded"}}, true},
		"external":               {broker{setUp: setUp{plain: true}}, true},
	} {
		result := tc.broker.judge(t, runner.Config{Select: []string{"v5/4.7.3/deepest-topic-isolation"}})

		if took := time.Duration(result.Run.DurationMs) * time.Millisecond; took >= watch != tc.watched {
			t.Errorf("%s: the run took %s; want it to watch the broker: %v", name, took, tc.watched)
		}
	}
}
