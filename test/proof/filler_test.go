package proof

import (
	"bufio"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// The broker of this test reads past the end of a short CONNECT, and then skips each packet slowly.
func TestTheFillerDoesNotKeepABrokerBusy(t *testing.T) {
	const shortConnect, overrun = 12, 4096
	var fillers, skipped atomic.Int64
	skipSlowly := func(in *bufio.Reader) {
		if _, err := in.Discard(overrun); err != nil {
			return
		}
		for fillers.Add(1); ; skipped.Add(1) {
			if _, _, err := brokertest.NextFrame(in); err != nil {
				return
			}
			time.Sleep(time.Millisecond)
		}
	}
	start := func(t testing.TB) string {
		url := brokertest.Reference(t, reference.Options{}).URL()
		return brokertest.Listen(t, func(c net.Conn) {
			in := bufio.NewReader(c)
			if header, err := in.Peek(2); err == nil && header[1] < shortConnect {
				skipSlowly(in)
			} else {
				brokertest.Relay(t, url, in, c)
			}
		})
	}

	if _, err := onNull(t, start, runner.Config{Select: []string{"v311/3.1.3/missing-payload"}}); err != nil {
		t.Fatal(err)
	}

	if fillers.Load() == 0 || skipped.Load() > 200*fillers.Load() {
		t.Errorf("the broker skipped %d packets in %d fillers", skipped.Load(), fillers.Load())
	}
}
