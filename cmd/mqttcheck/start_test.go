package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
)

// What outlives the reference broker is what it has on the disk.
func TestRunStartsAndRestartsItsBroker_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	for _, c := range []struct{ data, left string }{
		{"", "none of its state"},
		{" --data '" + t.TempDir() + "'", "a retained message at QoS 0, a retained message at QoS 1, the Session, a queued message at QoS 1, a queued message at QoS 2"},
	} {
		port, err := proc.FreePort()
		if err != nil {
			t.Fatal(err)
		}
		address := fmt.Sprintf("127.0.0.1:%d", port)
		code, result, talk := judge(t, "--start", "mqttcheck serve --listen "+address+c.data, "mqtt://"+address, "v311/4.1/state-after-restart")
		if code != exitOK {
			t.Fatalf("exit %d\n%s", code, talk)
		}
		seen := map[string]string{}
		for _, o := range result.Observations {
			seen[o.Key] = o.Value
		}
		for _, how := range []string{"stopped", "killed"} {
			want := fmt.Sprintf("a server that was %s and started again has %s", how, c.left)
			if got := seen["v311/4.1-"+how]; got != want {
				t.Errorf("serve%s: %q, want %q", c.data, got, want)
			}
		}
	}
}

func TestAStartThatFailsIsSaid(t *testing.T) {
	code, _, talk := judge(t, "--start", "echo no licence; exit 3", brokertest.Nobody(t))
	if code != exitBroker || !strings.Contains(talk, "no licence") {
		t.Errorf("exit %d, want %d, and what the broker said:\n%s", code, exitBroker, talk)
	}
	if code, _, talk = judge(t, "--start", "true"); code != exitUsage || !strings.Contains(talk, "address") {
		t.Errorf("exit %d without an address, want %d:\n%s", code, exitUsage, talk)
	}
}
