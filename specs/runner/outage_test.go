package runner_test

import (
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// downtime is how a broker is away after its death.
type downtime struct {
	gap time.Duration
	// proxied keeps the listener open, and connections are closed without CONNACK meanwhile.
	proxied bool
}

// managed starts a broker under a service manager. The broker dies of the first packet that is fatal, and comes back.
func managed(t testing.TB, down downtime, fatal func(wire.Packet) bool) (url string) {
	n := brokertest.NetworkOf(t)
	url = brokertest.Nobody(t)
	var gap time.Duration
	inner, restartInner := restartable(t, func(address string) io.Closer {
		time.Sleep(gap)
		gap = down.gap
		return brokertest.Reference(t, reference.Options{Listen: []string{"mqtt://" + address}})
	})
	var once sync.Once
	var listen func()
	listen = func() {
		l, err := n.Listen(strings.TrimPrefix(url, "mqtt://"))
		if err != nil {
			t.Error(err)
			return
		}
		t.Cleanup(func() { l.Close() })
		die := func() {
			if !down.proxied {
				l.Close()
				defer listen()
			}
			_ = restartInner(true)
		}
		go brokertest.Screen(n, l, inner, func(_ wire.Connect, _ wire.Version, p wire.Packet) bool {
			if fatal(p) {
				once.Do(func() { go die() })
			}
			return true
		})
	}
	listen()
	return url
}

// recordedRun also returns the record of the run.
func recordedRun(t testing.TB, c runner.Config) (result reports.Result, recorded record.Run) {
	network.Set(&c, brokertest.NetworkOf(t))
	result, err := runner.Run(record.WithObserver(t.Context(), func(r record.Run) { recorded = r }), c)
	if err != nil {
		t.Fatal(err)
	}
	return result, recorded
}

var timerChecks = []string{"v5/3.1.2.10", "v5/3.1.3.2.2"}

func hasShortKeepAlive(p wire.Packet) bool {
	connect, ok := p.(wire.Connect)
	return ok && connect.KeepAlive > 0 && connect.KeepAlive < 5
}

func TestADeathIsReportedAlthoughSomethingElseRestartsTheBroker(t *testing.T) {
	for _, gap := range []time.Duration{5 * time.Millisecond, time.Second} {
		inVirtualTime(t, func(t testing.TB) {
			url := managed(t, downtime{gap: gap}, hasShortKeepAlive)

			result, recorded := recordedRun(t, runner.Config{URL: url, Select: timerChecks, Strict: true, NoReduce: true})

			if f := result.Findings; result.ExitCode() != 3 || result.Run.Partial || len(f) != 1 || f[0].Kind != string(reports.Died) {
				t.Errorf("gap %s: exit %d, partial %t, with %+v", gap, result.ExitCode(), result.Run.Partial, f)
			}
			voided := slices.ContainsFunc(recorded.Attempts, func(a record.Attempt) bool { return a.Obstacle == record.BrokerRestarted })
			if o := recorded.Outages; !voided || len(o) != 1 || o[0].Kind != string(reports.Died) || o[0].Excuse.Given() {
				t.Errorf("gap %s: void attempts: %t, outages %+v", gap, voided, o)
			}
		})
	}
}

// A control round trip may or may not fall into the gap. The restart is one outage either way.
func TestARestartThatNothingProvesFailsNothing(t *testing.T) {
	for _, gap := range []time.Duration{0, 50 * time.Millisecond, time.Second, 10 * time.Second} {
		inVirtualTime(t, func(t testing.TB) {
			url := managed(t, downtime{gap: gap, proxied: true}, hasShortKeepAlive)

			result, recorded := recordedRun(t, runner.Config{URL: url, Select: timerChecks, Strict: true, NoReduce: true})

			if o := recorded.Outages; len(result.Findings) > 0 || len(o) != 1 || o[0].Excuse.Rule != record.UnprovedRestart {
				t.Errorf("gap %s: outages %+v, findings %+v", gap, o, result.Findings)
			}
		})
	}
}

func TestADeathInTheProfileIsReportedAlthoughTheBrokerIsBack(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		url := managed(t, downtime{gap: 5 * time.Millisecond}, func(p wire.Packet) bool {
			connect, ok := p.(wire.Connect)
			return ok && connect.Will != nil
		})

		result, recorded := recordedRun(t, runner.Config{URL: url, Select: []string{"v311/3.12.4"}})

		if result.ExitCode() != 3 || len(result.Findings) != 1 || len(recorded.Outages) != 1 || verdictOf(result, harmless) != reports.Pass {
			t.Errorf("exit %d, outages %+v, findings %+v", result.ExitCode(), recorded.Outages, result.Findings)
		}
	})
}

func TestCrashesWithoutAStackAreToldApartByTheirFatalPacket(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		url, restart := screened(t, func(crash func()) brokertest.Sieve {
			onUnsubscribe := brokertest.OnUnknownUnsubscribe(crash)
			return func(client wire.Connect, v wire.Version, p wire.Packet) bool {
				if hasShortKeepAlive(p) {
					crash()
					return false
				}
				return onUnsubscribe(client, v, p)
			}
		})

		result, talk := judge(t, runner.Config{URL: url, Restart: restart, Select: []string{"v311/3.10", "v311/3.1.2.10"}, NoReduce: true})

		var fatal []string
		for _, f := range result.Findings {
			for _, e := range f.Trace {
				if e.Role == reports.RoleTrigger {
					fatal = append(fatal, f.Kind+" of "+e.Type)
				}
			}
		}
		slices.Sort(fatal)
		if len(result.Findings) != 2 || !slices.Equal(fatal, []string{"died of CONNECT", "died of UNSUBSCRIBE"}) {
			t.Errorf("%d findings: %q\n%s", len(result.Findings), fatal, talk)
		}
	})
}
