package runner_test

import (
	"regexp"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestAllProcessesOfARunShareTheLimitOnRetainedWrites_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	const perSecond = 500
	var writes atomic.Int64
	url := brokertest.Screened(t, brokertest.Reference(t, reference.Options{}).URL(), func(_ wire.Connect, _ wire.Version, p wire.Packet) bool {
		if message, is := p.(wire.Publish); is && message.Retain {
			writes.Add(1)
		}
		return true
	})
	began := time.Now()

	r, talk := judge(t, runner.Config{
		URL: url, Exclusive: true, Timeout: 10 * time.Second,
		Select: []string{"v311/sequence/retained", "v311/3.3.1/retained-many-topics", "v5/3.3.1/retained-many-topics"},
	})

	// A busy machine only lowers the rate.
	took := time.Since(began)
	if n := writes.Load(); r.ExitCode() != 0 || n < 4*perSecond || float64(n) > perSecond*took.Seconds() {
		t.Errorf("exit code %d after %d retained writes in %s\n%s", r.ExitCode(), n, took, talk)
	}
}

func TestAScenarioBeginsAgainIfItsPlainConnectGetsNoAnswer(t *testing.T) {
	ofScenario := regexp.MustCompile(`\ds\d+$`)
	for ignored, want := range map[int]reports.Verdict{1: reports.Pass, 1000: reports.Fail} {
		virtual.Suite(t, func(t *testing.T, n network.Network) {
			on, left := brokertest.On(t, n), ignored
			url := brokertest.Screened(on, brokertest.Reference(on, reference.Options{}).URL(), func(c wire.Connect, _ wire.Version, p wire.Packet) bool {
				if _, connects := p.(wire.Connect); connects && ofScenario.MatchString(c.ClientID) {
					left--
					return left < 0
				}
				return true
			})

			r, _ := judge(on, runner.Config{URL: url, NoReduce: true, Select: []string{"v311/sequence/qos2-in"}})

			if want == reports.Fail && r.ExitCode() != 1 {
				t.Errorf("a broker that answers no scenario gets exit code %d, with the findings %+v", r.ExitCode(), r.Findings)
			}
			if want == reports.Pass && (len(r.Findings) > 0 || r.Run.Scenarios.Blocked > 0 || len(r.Excused) == 0) {
				t.Errorf("after one unanswered CONNECT: findings %+v, scenarios %+v, excused %+v", r.Findings, r.Run.Scenarios, r.Excused)
			}
		})
	}
}
