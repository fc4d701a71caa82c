package peers

import (
	"testing"

	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// mochiCrashes are the statements whose checks mochi-mqtt does not survive: they are
// judged apart. docs/findings/mochi.md has the cause.
var mochiCrashes = []string{"v5/MQTT-4.13.1-1", "v5/2.1.4-packet-shorter-than-fields"}

// TestMochiIsJudgedAsArgued runs the whole suite on mochi-mqtt, in a process of its own.
func TestMochiIsJudgedAsArgued(t *testing.T) {
	needWholeRuns(t)
	server := build(t.Context(), t, ".", "./serve")
	argued := readArguments(t, "mochi")
	for _, key := range mochiCrashes {
		result, err := runner.Run(t.Context(), runner.Config{URL: serveMochi(t.Context(), t, server), Select: []string{key}})
		if err != nil || !result.Run.BrokerGone {
			t.Errorf("the checks of %s do not crash the broker: exit %d, %v", key, result.Run.ExitCode, err)
		}
	}

	whole := judge(t, runner.Config{URL: serveMochi(t.Context(), t, server), Skip: mochiCrashes, Exclusive: true})

	for _, key := range mochiCrashes {
		if st := whole.statements[key]; st.Verdict == reports.Untested {
			delete(whole.statements, key)
		}
	}
	argued.hold(t, whole, map[string]int{"v311": 98, "v5": 153})
}
