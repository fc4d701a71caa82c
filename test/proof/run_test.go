package proof

import (
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/embedded"
	"github.com/mqttcheck/mqttcheck/internal/shard"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// judge runs the suite. It may be called from any goroutine.
func judge(t *testing.T, c runner.Config) reports.Result {
	t.Helper()
	result, err := attempt(t, c)
	if err != nil {
		t.Errorf("run %q: %v", c.Select, err)
	}
	return result
}

// What all runs so far have had.
var (
	flawsSeen           sync.Map
	runsMade, checksRun atomic.Int64

	scenariosPlayed, scenariosUnplayed atomic.Int64
)

// attempt is judge for a broker that the suite may decline to test.
func attempt(t *testing.T, c runner.Config) (reports.Result, error) {
	t.Helper()
	result, err := runner.Run(t.Context(), c)
	for _, flaw := range unclear(result) {
		head, _, _ := strings.Cut(flaw, "\n")
		if _, told := flawsSeen.LoadOrStore(head, true); !told {
			t.Error(flaw)
		}
	}
	checksRun.Add(int64(result.Summary.Checks))
	runsMade.Add(1)
	scenariosPlayed.Add(int64(result.Run.Scenarios.Played))
	scenariosUnplayed.Add(int64(result.Run.Scenarios.Unplayed))
	return result, err
}

// judgeEmbedded runs the suite on the reference broker with all its variants.
func judgeEmbedded(t *testing.T, c runner.Config, defects []string, policies map[string]string) reports.Result {
	t.Helper()
	fleet, err := embedded.Start(&c, defects, policies)
	if err != nil {
		t.Error(err)
		return reports.Result{}
	}
	defer fleet.Close()
	return judge(t, c)
}

// attemptWith runs the suite on the reference broker: in the set-up that a defect
// needs, and else with all variants.
func attemptWith(t *testing.T, c runner.Config, defects []core.Defect, policies map[string]string) (reports.Result, error) {
	t.Helper()
	var names []string
	for _, d := range defects {
		names = append(names, d.Name)
	}
	if s := setUpFor(defects...); s != (setUp{}) {
		return s.attempt(t, c, names, policies)
	}
	fleet, err := embedded.Start(&c, names, policies)
	if err != nil {
		return reports.Result{}, err
	}
	defer fleet.Close()
	return attempt(t, c)
}

func causesIncident(d core.Defect) bool { return d.Shows == core.Incident }
func harmsOthers(d core.Defect) bool    { return d.HarmsOthers }

// incidents returns the findings of deaths and stalls.
func incidents(result reports.Result) []reports.Finding {
	return slices.DeleteFunc(slices.Clone(result.Findings), func(f reports.Finding) bool {
		return f.Severity == reports.Warning || f.Kind == reports.Violation
	})
}

// late and intermittent tell the warnings that say nothing against the statement: what
// was missing came in a second run.
func late(c reports.Check) bool { return c.Verdict == reports.Warn && c.Confirmation == "late" }
func intermittent(c reports.Check) bool {
	return c.Verdict == reports.Warn && c.Confirmation == "intermittent"
}

func allChecks(t *testing.T) []shard.Check {
	t.Helper()
	all, err := shard.Checks()
	if err != nil {
		t.Error(err)
	}
	return all
}

// inconclusive returns the ids of the checks that did not get as far as a verdict.
func inconclusive(result reports.Result) []string {
	ids := map[string]bool{}
	for _, st := range result.Statements {
		for _, c := range st.Checks {
			if c.Verdict == reports.Inconclusive && !c.Elsewhere {
				ids[c.ID] = true
			}
		}
	}
	return sortedKeys(ids)
}

// shareOf reads "all" or "i/n", and tells whether a name is in that share. A name
// stays in its share whatever is added beside it.
func shareOf(t *testing.T, word string) func(name string) bool {
	t.Helper()
	var i, n uint64 = 1, 1
	if word != "all" {
		if _, err := fmt.Sscanf(word, "%d/%d", &i, &n); err != nil || i < 1 || i > n {
			t.Fatalf("%q is no share: write all, or i/n", word)
		}
	}
	return func(name string) bool { return hash(name)%n == i-1 }
}

func hash(words ...string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(strings.Join(words, "\x00")))
	return h.Sum64() >> 16 // the low bits mix badly
}

// inParallel calls do for 0 to n-1, some at a time.
func inParallel(n, most int, do func(i int)) {
	free := make(chan bool, most)
	var wg sync.WaitGroup
	for i := range n {
		free <- true
		wg.Go(func() {
			defer func() { <-free }()
			do(i)
		})
	}
	wg.Wait()
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
