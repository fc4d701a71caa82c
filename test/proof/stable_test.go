package proof

import (
	"flag"
	"fmt"
	"maps"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/cli/embedded"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// stableRuns is how many runs on one broker have to come to the same.
const stableRuns = 10

var stable = flag.String("stable", "", "for TestRunsAreStable: all, or an address followed by the selectors to skip")

// TestRunsAreStable judges a broker ten times on real sockets, each time in another order: no
// verdict and no observed choice may differ. Ten more runs, while other processes keep all
// processors busy, have to come to the same failures. The brokers of -stable=all are the reference
// broker and mosquitto.
func TestRunsAreStable(t *testing.T) {
	asked := strings.Fields(*stable)
	switch {
	case len(asked) == 0:
		t.Skip("it takes an hour: -stable=all")
	case asked[0] != "all":
		sameEachTime(t, runner.Config{URL: asked[0], Skip: asked[1:]})
		return
	}
	t.Run("reference", func(t *testing.T) {
		var c runner.Config
		fleet, err := embedded.Start(&c, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer fleet.Close()
		sameEachTime(t, c)
	})
	t.Run("mosquitto", func(t *testing.T) {
		proc.Need(t, "mosquitto")
		broker, url, err := proc.StartMosquitto(t.Context(), t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = broker.Stop() })
		sameEachTime(t, runner.Config{URL: url, Exclusive: true})
	})
}

// sameEachTime runs the suite again and again, on a quiet machine and on a busy one.
func sameEachTime(t *testing.T, c runner.Config) {
	t.Helper()
	t.Run("quiet", func(t *testing.T) { compareRuns(t, c, findingsOf, func(int) {}) })
	t.Run("busy", func(t *testing.T) {
		compareRuns(t, c, failuresOf, func(run int) {
			if run == 1 { // the first is quiet, for the others to be compared with
				keepProcessorsBusy(t)
			}
		})
	})
}

// keepProcessorsBusy has a process spin on each, until the test or its process ends.
func keepProcessorsBusy(t *testing.T) {
	t.Helper()
	for range runtime.NumCPU() {
		spinner := exec.CommandContext(t.Context(), "sh", "-c", "while kill -0 $PPID; do :; done")
		if err := spinner.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = spinner.Wait() }) // it is killed
	}
}

// failuresOf returns the statements that fail.
func failuresOf(result reports.Result) map[string]string {
	found := map[string]string{}
	for _, st := range result.Statements {
		if st.Verdict == reports.Fail {
			found["statement "+st.ID] = string(st.Verdict)
		}
	}
	return found
}

// compareRuns compares something of the results of shuffled runs.
func compareRuns(t *testing.T, c runner.Config, of func(reports.Result) map[string]string, before func(run int)) {
	t.Helper()
	seen := map[string]map[string][]string{} // what is compared, what it came to, in which runs
	for i := range stableRuns {
		run := strconv.Itoa(i + 1)
		c.Shuffle, c.Seed = true, int64(i+1)
		before(i)
		result, err := runner.Run(t.Context(), c)
		if err != nil {
			t.Fatalf("run %s: %v", run, err)
		}
		if code := result.ExitCode(); code > 1 {
			t.Fatalf("run %s: exit %d; inconclusive: %q", run, code, inconclusive(result))
		}
		for what, came := range of(result) {
			if seen[what] == nil {
				seen[what] = map[string][]string{}
			}
			seen[what][came] = append(seen[what][came], run)
		}
	}
	for _, difference := range differences(seen) {
		t.Error(difference)
	}
}

// findingsOf returns what a run says that another run on the same broker has to
// say as well: the verdicts of statements and checks, and each observation.
func findingsOf(result reports.Result) map[string]string {
	found := map[string]string{}
	for _, st := range result.Statements {
		found["statement "+st.ID] = string(st.Verdict)
		for _, c := range st.Checks {
			found["check "+st.ID+" "+c.ID] = string(c.Verdict)
		}
	}
	for _, o := range result.Observations {
		what := "observation " + o.Key
		found[what] = strings.TrimPrefix(found[what]+"; "+o.Choice, "; ")
	}
	return found
}

// differences names what did not come to the same in all runs. What a run does
// not mention at all it has not found.
func differences(seen map[string]map[string][]string) []string {
	var list []string
	for _, what := range slices.Sorted(maps.Keys(seen)) {
		runs := 0
		var ways []string
		for _, came := range slices.Sorted(maps.Keys(seen[what])) {
			runs += len(seen[what][came])
			ways = append(ways, fmt.Sprintf("%q in run %s", came, strings.Join(seen[what][came], ", ")))
		}
		if runs < stableRuns {
			ways = append(ways, fmt.Sprintf("nothing in %d", stableRuns-runs))
		}
		if len(ways) > 1 {
			list = append(list, what+": "+strings.Join(ways, "; "))
		}
	}
	return list
}

func TestDifferencesAreNamed(t *testing.T) {
	same := map[string][]string{"pass": {"1", "2", "3", "4", "5", "6", "7", "8", "9", "10"}}
	got := differences(map[string]map[string][]string{
		"statement a": same,
		"statement b": {"pass": same["pass"][1:], "warn": {"1"}},
		"check c":     {"info": same["pass"][2:]},
	})
	want := []string{
		`check c: "info" in run 3, 4, 5, 6, 7, 8, 9, 10; nothing in 2`,
		`statement b: "pass" in run 2, 3, 4, 5, 6, 7, 8, 9, 10; "warn" in run 1`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
