package runner_test

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/cli/embedded"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/runner"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// screened starts the reference broker behind a sieve, which is made anew at each start.
func screened(t testing.TB, sieve func(crash func()) brokertest.Sieve) (url string, restart func(bool) error) {
	return restartable(t, func(address string) io.Closer {
		broker, n := brokertest.Reference(t, reference.Options{}), brokertest.NetworkOf(t)
		l, err := n.Listen(address)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		go brokertest.Screen(n, l, broker.URL(), sieve(func() {
			l.Close()
			go broker.Close()
		}))
		return l
	})
}

func TestARunAvoidsTheInputOfACrash(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		url, restart := screened(t, brokertest.OnUnknownUnsubscribe)
		restarts := 0

		result, talk := judge(t, runner.Config{
			URL: url, Select: []string{"v311/3.10", "v5/3.10", "v5/sequence/subscriptions"}, Depth: probe.DepthQuick,
			Restart: func(kill bool) error { restarts++; return restart(kill) },
		})

		played := result.Run.Scenarios
		if result.Run.Partial || len(result.Findings) != 1 || restarts > 8 || played.Played == 0 || played.Skipped == 0 {
			t.Fatalf("%d findings after %d restarts, with %+v\n%s", len(result.Findings), restarts, played, talk)
		}
		f := result.Findings[0]
		if !slices.ContainsFunc(f.Trace, func(e reports.Event) bool { return e.Role == reports.RoleTrigger && e.Type == "UNSUBSCRIBE" }) {
			t.Errorf("the trace is %+v", f.Trace)
		}
		if len(f.Facts) != 1 || !strings.HasSuffix(f.Facts[0].Value, "send UNSUBSCRIBE of an unknown filter") {
			t.Errorf("the facts are %+v", f.Facts)
		}
	})
}

func TestACrashIsRepeatedOnlyWithARestartHook(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		url, restart := screened(t, brokertest.OnUnknownUnsubscribe)
		c := runner.Config{URL: url, Select: []string{"v311/3.10"}, Restart: restart}
		embedded.CheckScripts(&c)

		result, talk := judge(t, c)

		f := result.Findings[0]
		if len(result.Findings) != 1 || strings.Count(f.Script, " > ") != 3 || !strings.Contains(f.Script, "> UNSUBSCRIBE") ||
			!strings.HasSuffix(f.Script, "visitor must CONNACK\n") {
			t.Errorf("%d findings; the first is not reduced (%s), or to\n%s\n%s", len(result.Findings), f.NotReduced, f.Script, talk)
		}

		c.Restart = nil
		result, _ = judge(t, c)

		if f = result.Findings[0]; f.Reduced || f.Script != "" || !strings.Contains(f.NotReduced, "--start") {
			t.Errorf("without a hook: reduced %t (%s)", f.Reduced, f.NotReduced)
		}
	})
}

func hangsOnAWill(func()) brokertest.Sieve {
	hung := false
	return func(client wire.Connect, _ wire.Version, _ wire.Packet) bool {
		hung = hung || client.Will != nil
		return !hung
	}
}

func TestAHangInTheProfileNamesTheTrial(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		url, restart := screened(t, hangsOnAWill)
		restarts := 0
		failsOnce := func(kill bool) error {
			if restarts++; restarts == 1 {
				return errors.New("the port is in use")
			}
			return restart(kill)
		}

		result, talk := judge(t, runner.Config{URL: url, Restart: failsOnce, Select: []string{harmless, "v5/3.1.2.5"}, Depth: probe.DepthQuick})

		if result.Run.Partial || len(result.Findings) != 1 || verdictOf(result, harmless) != reports.Pass {
			t.Fatalf("partial %v, with %d findings\n%s", result.Run.Partial, len(result.Findings), talk)
		}
		if f := result.Findings[0]; f.Kind != string(reports.Stalled) || !slices.Contains(f.Checks, "v5/profile/wills") {
			t.Errorf("the finding is %s, by %q", f.Kind, f.Checks)
		}
	})
}

func TestAHangInTheProfileIsBlamedOnNoCheck(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		url, _ := screened(t, hangsOnAWill)

		result, _ := judge(t, runner.Config{URL: url, Select: []string{"v311/3.12.4"}})

		if f := result.Findings; result.ExitCode() != 3 || len(f) != 1 || !strings.Contains(f[0].Title, "profile") || f[0].Command != "" {
			t.Errorf("exit %d, with %+v", result.ExitCode(), f)
		}
	})
}
