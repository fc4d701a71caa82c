package runner_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/cli/embedded"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// threeCrashes dies of an unknown UNSUBSCRIBE, of DISCONNECT 0x04, and of a PUBLISH with a Content Type.
func threeCrashes(crash func()) brokertest.Sieve {
	onUnsubscribe := brokertest.OnUnknownUnsubscribe(crash)
	return func(client wire.Connect, v wire.Version, p wire.Packet) bool {
		disconnect, _ := p.(wire.Disconnect)
		publish, _ := p.(wire.Publish)
		if _, typed := publish.Properties.First(wire.ContentType); typed || disconnect.Code == 0x04 {
			crash()
			return false
		}
		return onUnsubscribe(client, v, p)
	}
}

func TestARunThatIsCutShortGivesAScriptForEachCrash(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		url, restart := screened(t, threeCrashes)
		slowRestart := func(kill bool) error {
			time.Sleep(2 * time.Second)
			return restart(kill)
		}
		const most = 45 * time.Second
		c := runner.Config{URL: url, Restart: slowRestart, MaxTime: most, Select: []string{
			"v5/3.10.4/unknown-filter-acknowledged", "v5/3.14.2/will-published/code-0x04", "v5/3.3.2/property-forwarded/content-type",
			"v5/4.7.3/deepest-topic-isolation",
		}}
		embedded.CheckScripts(&c)

		result, talk := judge(t, c)

		deaths := slices.DeleteFunc(result.Findings, func(f reports.Finding) bool { return f.Kind != string(reports.Died) })
		took := time.Duration(result.Run.DurationMs) * time.Millisecond
		if !strings.Contains(result.Run.PartialReason, "--max-time") || len(deaths) != 3 || took > most {
			t.Fatalf("%d deaths in %s, and the run ended with %q\n%s", len(deaths), took, result.Run.PartialReason, talk)
		}
		address := wire.Address{URL: url}
		network.Set(&address, brokertest.NetworkOf(t))
		for _, f := range deaths {
			file, err := finding.Read(strings.NewReader(f.Script))
			if err != nil {
				t.Fatalf("%s has no script: %s\n%s", f.Site, f.NotReduced, talk)
			}
			if err := restart(true); err != nil {
				t.Fatal(err)
			}
			w, failed := play.Play(t.Context(), file.Script, play.Options{Address: address}).Failed()
			if !failed || w.Step != len(file.Script)-1 {
				t.Errorf("the script does not show the crash:\n%s", f.Script)
			}
		}
	})
}

func TestARunOfOneCheckLeavesOutTheTrialsOfOtherFeatures(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		url, _ := screened(t, hangsOnAWill)

		result, talk := judge(t, runner.Config{URL: url, Select: []string{"v5/3.3.1/dup-first-delivery/qos1"}})

		measures := func(name string) bool {
			return slices.ContainsFunc(result.Broker.Features, func(f reports.Feature) bool { return f.Name == name })
		}
		if result.ExitCode() != 0 || measures("wills") || !measures("qos1") {
			t.Errorf("exit %d, with the features %v\n%s", result.ExitCode(), result.Broker.Features, talk)
		}
	})
}
