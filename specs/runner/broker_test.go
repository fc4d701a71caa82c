package runner_test

import (
	"net"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/shard"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// mortal starts a brokertest.Yes that dies with the nth connection: it closes all and
// listens no more.
func mortal(t testing.TB, n int) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		var mu sync.Mutex
		var conns []net.Conn
		for range n {
			c, err := l.Accept()
			if err != nil {
				return
			}
			mu.Lock()
			conns = append(conns, c)
			mu.Unlock()
			go brokertest.ServeYes(c)
		}
		l.Close()
		for _, c := range conns {
			c.Close()
		}
	}()
	return "mqtt://" + l.Addr().String()
}

func TestABrokerThatDiesEndsTheRun(t *testing.T) {
	t.Parallel()
	baseline := write(t, "# as it was\n")
	junit := filepath.Join(t.TempDir(), "junit.xml")

	result, talk := judge(t, runner.Config{URL: mortal(t, 5), Versions: []string{"3.1.1"}, Procs: 2, Reports: runner.Reports{Baseline: baseline, JUnit: junit}})

	if got := read(t, baseline); got != "# as it was\n" || !strings.Contains(talk, "is not written") {
		t.Errorf("the baseline is now %q, and the run says %q", got, talk)
	}
	if !strings.Contains(read(t, junit), "<error") {
		t.Error("the JUnit report has no error")
	}

	if code := result.ExitCode(); code != 3 || !result.Run.BrokerGone || !result.Run.Partial {
		t.Errorf("exit %d, broker gone %v, partial %v", code, result.Run.BrokerGone, result.Run.Partial)
	}
	if !strings.Contains(talk, shard.StopGone) {
		t.Errorf("nothing is said of it: %q", talk)
	}
	n := 0
	for _, s := range result.Statements {
		for _, c := range s.Checks {
			if c.Verdict == reports.Fail || c.Verdict == reports.Warn {
				t.Errorf("%s accuses the dead of %s: %s", c.Name, s.ID, c.Reason)
			}
			if c.Verdict == reports.Inconclusive && c.Reason == shard.StopGone {
				n++
			}
		}
	}
	if n == 0 {
		t.Error("no check is inconclusive because the broker is gone")
	}
}

// A broker that takes only so many clients is judged with fewer checks at a time: it
// has not died, and what it rejected is not held against it.
func TestABrokerWithLittleCapacityIsJudged(t *testing.T) {
	t.Parallel()
	broker := brokertest.Reference(t, reference.Options{Policies: map[string]string{"connections": "6"}})

	result, talk := judge(t, runner.Config{URL: broker.URL(), Select: []string{"v311/3.12", "v311/MQTT-3.1.2-8"}})

	if result.Run.Partial || !strings.Contains(talk, "turns clients away") {
		t.Errorf("the run ended early, or nothing is said of the limit: %q", talk)
	}
	// On a busy machine the connections of one check may still count when the next begins.
	var again []string
	for _, s := range result.Statements {
		for _, c := range s.Checks {
			switch c.Verdict {
			case reports.Fail, reports.Warn, reports.Error:
				t.Errorf("%s is %s: %s", c.ID, c.Verdict, c.Reason)
			case reports.Inconclusive:
				t.Logf("%s runs again, since it is inconclusive: %s", c.ID, c.Reason)
				again = append(again, c.ID)
			}
		}
	}
	if len(again) > 0 {
		if second, _ := judge(t, runner.Config{URL: broker.URL(), Select: again, Procs: 1, Strict: true}); second.ExitCode() != 0 {
			t.Errorf("exit %d in the second run, want 0", second.ExitCode())
		}
	}
	if ran := result.Summary.Checks; len(again) > ran/4 {
		t.Errorf("%d results of %d checks are inconclusive: the run has not adapted to the limit", len(again), ran)
	}
}
