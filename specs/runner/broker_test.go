package runner_test

import (
	"bytes"
	"io"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/engine/incident"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// Checks that a faulty broker does not survive, and one that harms nobody.
const (
	deepest  = "v5/4.7.3/deepest-topic-isolation"
	noFilter = "v5/4.8.2/invalid-shared-filter/no-filter"
	halfSent = "v5/4.13/partial-packet-isolation"
	harmless = "v311/3.12.4/pingresp"
)

// restartable starts a broker at a fixed address, and returns a hook that starts it anew.
func restartable(t testing.TB, start func(address string) io.Closer) (url string, restart func(bool) error) {
	address := strings.TrimPrefix(brokertest.Nobody(t), "mqtt://")
	broker := start(address)
	return "mqtt://" + address, func(bool) error {
		_ = broker.Close() // it may have died
		broker = start(address)
		return nil
	}
}

// mortal starts a broker that dies the moment that it reads a topic of many levels.
func mortal(t testing.TB) (url string, restart func(bool) error) {
	return restartable(t, func(address string) io.Closer {
		broker := brokertest.Reference(t, reference.Options{})
		l, err := brokertest.NetworkOf(t).Listen(address)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		serve := func(client net.Conn) {
			defer client.Close()
			back, err := brokertest.NetworkOf(t).Dial(t.Context(), strings.TrimPrefix(broker.URL(), "mqtt://"))
			if err != nil {
				return
			}
			defer back.Close()
			go func() { _, _ = io.Copy(client, back); client.Close() }()
			for buf := make([]byte, 1<<16); ; {
				n, err := client.Read(buf)
				if bytes.Count(buf[:n], []byte("/")) > 1000 {
					l.Close()
					_ = broker.Close()
				}
				if _, werr := back.Write(buf[:n]); err != nil || werr != nil {
					return
				}
			}
		}
		go func() {
			for client, err := l.Accept(); err == nil; client, err = l.Accept() {
				go serve(client)
			}
		}()
		return l
	})
}

// wantFinding demands that the only finding is of a kind, and names the check first.
func wantFinding(t testing.TB, result reports.Result, kind reports.IncidentKind, check string) {
	t.Helper()
	incidents := slices.DeleteFunc(slices.Clone(result.Findings), func(f reports.Finding) bool { return f.Kind == reports.Violation })
	if f := incidents; len(f) != 1 || f[0].Kind != string(kind) || len(f[0].Checks) == 0 || f[0].Checks[0] != check {
		t.Errorf("want the finding %s by %s, got %+v", kind, check, f)
	}
}

func verdictOf(result reports.Result, check string) reports.Verdict {
	for _, s := range result.Statements {
		for _, c := range s.Checks {
			if c.ID == check && !c.Elsewhere {
				return c.Verdict
			}
		}
	}
	return reports.Untested
}

func TestAPoisonedBrokerIsRestartedAndTheCulpritNamed(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		url, restart := restartable(t, func(address string) io.Closer {
			return brokertest.Reference(t, reference.Options{Listen: []string{"mqtt://" + address}, Defects: []string{"share-without-filter-poisons"}})
		})

		result, _ := judge(t, runner.Config{URL: url, Restart: restart, Select: []string{noFilter, harmless, ping}})

		wantFinding(t, result, reports.StoppedRouting, noFilter)
		if result.Run.Partial || result.ExitCode() != 1 || verdictOf(result, harmless) != reports.Pass {
			t.Errorf("partial %v, exit %d, %s is %s", result.Run.Partial, result.ExitCode(), harmless, verdictOf(result, harmless))
		}
	})
}

func TestABrokerThatStallsOnAHalfSentPacketHasNotDied(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		broker := brokertest.Reference(t, reference.Options{Defects: []string{"half-packet-stalls-all"}})

		result, _ := judge(t, runner.Config{URL: broker.URL(), Select: []string{halfSent, harmless}})

		wantFinding(t, result, reports.Stalled, halfSent)
		if result.Run.Partial || result.ExitCode() != 1 {
			t.Errorf("partial %v, exit %d", result.Run.Partial, result.ExitCode())
		}
	})
}

func TestADeathThatWasRestartedStillFailsTheRun(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		url, restart := mortal(t)

		result, _ := judge(t, runner.Config{URL: url, Restart: restart, Select: []string{deepest, harmless}})

		wantFinding(t, result, reports.Died, deepest)
		if result.Run.BrokerGone || result.ExitCode() == 0 || verdictOf(result, harmless) != reports.Pass {
			t.Errorf("broker gone %v, exit %d, %s is %s", result.Run.BrokerGone, result.ExitCode(), harmless, verdictOf(result, harmless))
		}
	})
}

func TestABrokerThatDiesEndsTheRun(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		baseline := write(t, "# as it was\n")
		junit := filepath.Join(t.TempDir(), "junit.xml")
		url, _ := mortal(t)

		result, talk := judge(t, runner.Config{URL: url, Select: []string{deepest, harmless}, Reports: runner.Reports{Baseline: baseline, JUnit: junit}})

		if got := read(t, baseline); !strings.Contains(got, "\n# as it was\n") || !strings.Contains(got, "\nknown crash died ") {
			t.Errorf("the baseline is now %q, and the run says %q", got, talk)
		}
		if !strings.Contains(read(t, junit), "<error") {
			t.Error("the JUnit report has no error")
		}

		if code := result.ExitCode(); code != 3 || !result.Run.BrokerGone || !result.Run.Partial {
			t.Errorf("exit %d, broker gone %v, partial %v", code, result.Run.BrokerGone, result.Run.Partial)
		}
		if !strings.Contains(talk, incident.StopGone) {
			t.Errorf("nothing is said of it: %q", talk)
		}
		wantFinding(t, result, reports.Died, deepest)
		if dead, before := verdictOf(result, deepest), verdictOf(result, harmless); dead != reports.Inconclusive || before != reports.Pass {
			t.Errorf("the check that it died in is %s, and the one before %s", dead, before)
		}
	})
}

// A broker that takes only so many clients is judged with fewer checks at a time: it
// has not died, and what it rejected is not held against it.
func TestABrokerWithLittleCapacityIsJudged_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	broker := brokertest.Reference(t, reference.Options{Policies: map[string]string{"connections": "6", "full-code": "5"}})

	result, talk := judge(t, runner.Config{URL: broker.URL(), Select: []string{"v311/3.12", "v311/MQTT-3.1.2-8"}})

	if result.Run.Partial || !strings.Contains(talk, "rejects clients") {
		t.Errorf("the run ended early, or nothing is said of the limit: %q", talk)
	}
	for _, s := range result.Statements {
		for _, c := range s.Checks {
			switch c.Verdict {
			case reports.Fail, reports.Warn, reports.Error, reports.Inconclusive:
				t.Errorf("%s is %s: %s", c.ID, c.Verdict, c.Reason)
			}
		}
	}
}

func TestABaselineAcceptsAStopOfRoutingThatEndsTheRun_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	poisonable := func() string {
		return brokertest.Reference(t, reference.Options{Defects: []string{"share-without-filter-poisons"}}).URL()
	}
	baseline, checks := write(t, ""), []string{noFilter, harmless}

	first, _ := judge(t, runner.Config{URL: poisonable(), Select: checks, Reports: runner.Reports{Baseline: baseline}})
	again := runner.Test(t, runner.Config{URL: poisonable(), Select: checks, Baseline: baseline})

	wantFinding(t, first, reports.StoppedRouting, noFilter)
	if !again.Run.Partial || first.ExitCode() != 1 || again.ExitCode() != 0 {
		t.Errorf("exit %d, and with its baseline %d, partial %v", first.ExitCode(), again.ExitCode(), again.Run.Partial)
	}
}
