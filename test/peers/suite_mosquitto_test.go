package peers

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/specs/runner"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// TestMosquittoIsJudgedAsArgued runs the whole suite on Debian's mosquitto, and the checks
// of MQTT 3.1.1 again over TLS and WebSocket, where the verdicts must be those of TCP.
func TestMosquittoIsJudgedAsArgued(t *testing.T) {
	needWholeRuns(t)
	argued := readArguments(t, "mosquitto")
	// It exits with 3 after its help, which begins with the version.
	help, _ := exec.CommandContext(t.Context(), proc.Need(t, "mosquitto"), "-h").CombinedOutput()
	if installed := versionIn.FindString(string(help)); installed != argued.version {
		t.Fatalf("mosquitto is %s and docs/findings/mosquitto.md is about %s: install that version, or argue this one", installed, argued.version)
	}
	plain, web, secure, trust := mosquittoOverAll(t)
	ca, err := os.ReadFile(trust)
	if err != nil {
		t.Fatal(err)
	}
	limited, small, err := proc.StartMosquitto(t.Context(), t.TempDir(), "max_packet_size 512")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = limited.Stop() })
	c := runner.Config{URL: plain, Variants: map[string]string{"small-packets": small}, Also: []string{web, secure}, TLS: wire.TLS{CA: ca}, Exclusive: true}

	tcp := judge(t, c)

	argued.hold(t, tcp, map[string]int{"v311": 121, "v5": 188})
	for _, c.URL = range []string{web, secure} {
		c.Versions = []string{"3.1.1"}
		other := judge(t, c)
		for _, key := range slices.Sorted(maps.Keys(other.statements)) {
			if got, want := other.statements[key], tcp.statements[key]; got.Verdict != want.Verdict {
				t.Errorf("%s: %s is %s (%s), over TCP %s (%s)", c.URL, key, got.Verdict, got.Reason, want.Verdict, want.Reason)
			}
		}
	}
}

// mosquittoOverAll starts mosquitto with a listener of each kind and returns
// their addresses, and the file with the authority of the one over TLS.
func mosquittoOverAll(t *testing.T) (plain, web, secure, trust string) {
	t.Helper()
	a := brokertest.NewAuthority(t)
	cert, key := a.Issue(t, "broker", time.Hour, "127.0.0.1")
	webPort, err := proc.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	securePort, err := proc.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	broker, plain, err := proc.StartMosquitto(t.Context(), t.TempDir(),
		// Without the family it listens on every address.
		fmt.Sprintf("listener %d 127.0.0.1", webPort), "protocol websockets", "socket_domain ipv4",
		fmt.Sprintf("listener %d 127.0.0.1", securePort), "certfile "+cert, "keyfile "+key)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := broker.Alive(); err != nil {
			t.Errorf("after the runs: %v", err)
		}
		_ = broker.Stop()
	})
	return plain, fmt.Sprintf("ws://127.0.0.1:%d/mqtt", webPort), fmt.Sprintf("mqtts://127.0.0.1:%d", securePort), a.File("ca.pem")
}
