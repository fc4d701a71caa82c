package peers

import (
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// TestMochiConformance is the test that the authors of a Go broker write: this is another
// module, and the broker runs in the test's process. It selects sections in which
// mochi-mqtt has no race.
func TestMochiConformance(t *testing.T) {
	url, stop, err := StartMochi()
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	result := runner.Test(t, runner.Config{
		URL:      url,
		Select:   []string{"v311/3.12", "v5/3.12", "v311/MQTT-3.1.3-8"},
		Baseline: "testdata/mochi-known.txt",
	})

	if result.Summary.ByVerdict.Fail == 0 || len(result.Baseline.Fixed) > 0 {
		t.Errorf("the known failures no longer fail: %q", result.Baseline.Fixed)
	}
}
