package probe

import (
	"maps"
	"net"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The time that a second run is given depends on what the first has waited for.
func TestAScenarioReportsWhatItWaitedForInVain(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	b := New(Target{URL: "mqtt://" + l.Addr().String(), Timeout: time.Minute}, wire.V5)
	b.spec = newSpec(b.Target)
	stage := b.NewStage()
	client, err := stage.Open(t.Context(), b.URL, "client", wire.V5)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Reset()

	client.Waited(time.Second, wire.SUBACK)
	report := stage.Report([]Outcome{{Verdict: "fail"}})

	if want := map[string]int{"SUBACK": 1}; !maps.Equal(report.Waits.Expired, want) {
		t.Errorf("expired waits: %v, want %v", report.Waits.Expired, want)
	}
}
