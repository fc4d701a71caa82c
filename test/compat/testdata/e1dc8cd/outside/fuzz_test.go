package outside

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/campaign"
	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// allocate sets a pointer to a new value without naming its type, which had no public
// name in the release.
func allocate[T any](p **T) { *p = new(T) }

func TestAStoredCrashIsReplayedOnAChildProcess(t *testing.T) {
	address := strings.TrimPrefix(*freeURL, "mqtt://")
	o := campaign.ReplayOptions{Address: wire.Address{URL: "mqtt://" + address}, Patience: time.Minute, Times: 1}
	allocate(&o.Start)
	o.Start.Args, o.Start.Env, o.Start.Address = []string{os.Args[0]}, []string{listenEnv + "=" + address}, address
	f := must(finding.Load("testdata/e1dc8cd/stored/findings/crash-process-core.readsoptionsunchecked.mqr"))
	if r := must(campaign.Replay(t.Context(), f, o)); !r.Happened || !strings.Contains(r.About, "index out of range") {
		t.Errorf("got %+v", r)
	}
}
