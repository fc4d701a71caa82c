package proof

import (
	"hash/fnv"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
)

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

// uncertain tells the warning that says itself that it may be about another statement.
func uncertain(c reports.Check) bool {
	return slices.Contains(c.Rules, string(grade.UncertainStatement))
}

func allChecks(t *testing.T) []scheduler.Check {
	t.Helper()
	all, err := scheduler.Checks()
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

// sample returns the names with -all, and otherwise about one in n of them. A name stays in the
// sample whatever is added beside it.
func sample(names []string, n uint64) []string {
	return slices.DeleteFunc(names, func(name string) bool { return !*all && hash(name)%n != 0 })
}

func hash(words ...string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(strings.Join(words, "\x00")))
	return h.Sum64() >> 16 // the low bits mix badly
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
