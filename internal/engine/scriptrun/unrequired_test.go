package scriptrun_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/scriptrun"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

func TestAFailedMustSaysWhyItsPacketWasNotRequired(t *testing.T) {
	const must, note = "sub must PUBLISH payload=hello\n", "does not require this packet"
	for name, tc := range map[string]struct {
		setting
		script, want string
	}{
		"no PUBREL": {
			setting{policy: "qos2-onward=pubrel"}, subscribed + "pub > PUBLISH topic=a/b qos=2 payload=hello\n" + must, `add "pub > PUBREL"`,
		},
		"no Session Expiry Interval": {
			setting{}, strings.Replace(queued, "session-expiry-interval=60", "clean-start=0", 1) + must, "add session-expiry-interval",
		},
		"a clean Session": {setting{}, strings.Replace(queued, " clean-start=0", "", 1) + must, "set clean-start=0"},
		"before the SUBACK": {
			setting{}, "pub > CONNECT\npub > PUBLISH topic=a qos=1 payload=hello\npub < PUBACK\nsub > CONNECT\nsub > SUBSCRIBE filter=a qos=1\n" + must,
			"line 3 publishes before the SUBACK for line 6",
		},
		"another topic":   {setting{}, subscribed + "pub > PUBLISH topic=a/c qos=1 payload=hello\n" + must, "no subscription that matches"},
		"another payload": {setting{}, delivered + "sub must PUBLISH payload=hallo\n", "no such message"},
		"no request":      {setting{}, delivered + "sub must PINGRESP\n", "no request"},
		"a deleted will": {
			setting{}, subscribed + "w > CONNECT will-topic=a/b will-qos=1 will-payload=hello\nw < CONNACK\nw > DISCONNECT\n" + must,
			"the DISCONNECT of line 8 deletes the will",
		},
		"a message that is due": {setting{defect: "offline-not-queued"}, queued + must, ""},
		"a wrong field":         {setting{}, delivered + "sub must PUBLISH payload=hello retain=1\n", ""},
	} {
		result := tc.test(t, parsed(t, tc.script))

		got := told(result)
		if result.Verdict != reports.Fail || strings.Contains(got, note) != (tc.want != "") || !strings.Contains(got, tc.want) {
			t.Errorf("%s: want a failure with %q, got %s", name, tc.want, got)
		}
	}
}

// The time for each round should be the same in both benchmarks.
func BenchmarkLongScript(b *testing.B) {
	target := probe.Target{URL: brokertest.Reference(b, reference.Options{}).URL(), Timeout: probe.DefaultTimeout / 10, RunID: "abcdef"}
	profile, err := preflight.Run(b.Context(), target, []string{"v5"})
	if err != nil {
		b.Fatal(err)
	}
	const round = "pub > PUBLISH topic=a/b qos=1 payload=m{n}\npub > PUBLISH topic=a/b\nsub must PUBLISH payload=m{n}\n"
	for _, rounds := range []int{3000, 30000} {
		text := fmt.Sprintf("mqttcheck-replay 3\n%srepeat %d\n%send\n", subscribed, rounds, round)
		file, err := finding.Read(strings.NewReader(text))
		if err != nil {
			b.Fatal(err)
		}
		b.Run(fmt.Sprint(rounds), func(b *testing.B) {
			for b.Loop() {
				o := scriptrun.Options{Target: profile.Apply(target), Broker: &supervisor.Broker{}}
				result, err := scriptrun.Test(b.Context(), scriptrun.File{File: file, Name: "long.mqr"}, o)
				if err != nil || result.Verdict != reports.Pass {
					b.Fatal(err, told(result))
				}
			}
			b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*rounds), "µs/round")
		})
	}
}
