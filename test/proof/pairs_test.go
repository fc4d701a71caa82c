package proof

import (
	"cmp"
	"flag"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// pair is two of the policy values and defects.
type pair struct {
	names    []string
	policies map[string]string
	defects  []core.Defect
}

// drawPair returns the n-th pair of a seed: in turn two policy values, a value and a defect, and
// two defects.
func drawPair(seed uint64, n int) pair {
	random := rand.New(rand.NewPCG(seed, uint64(n)))
	values := slices.DeleteFunc(policyValues(), func(name string) bool { return allowances[name].declined != "" })
	defects := provable()
	p := pair{policies: map[string]string{}}
	for len(p.policies) < 2-n%3 {
		value := values[random.IntN(len(values))]
		if name, _, _ := strings.Cut(value, "="); p.policies[name] == "" {
			maps.Copy(p.policies, settingsOf(value))
			p.names = append(p.names, value)
		}
	}
	for _, i := range random.Perm(len(defects))[:n%3] {
		p.defects, p.names = append(p.defects, defects[i]), append(p.names, defects[i].Name)
	}
	return p
}

var (
	pairs = flag.Int("pairs", 60, "how many pairs TestPairsFailOnlyWhatTheyViolate draws with -all")
	seed  = flag.Uint64("seed", 1, "from which pairs and sets are drawn")
)

// TestPairsFailOnlyWhatTheyViolate runs the suite on brokers with two peculiarities: nothing
// fails but what their defects declare. Without -all one pair meets one section.
func TestPairsFailOnlyWhatTheyViolate(t *testing.T) {
	if !*all {
		p := pair{policies: settingsOf("maximum-qos=1"), defects: []core.Defect{lookup(t, "dup-forwarded")}}
		if result := tryPair(t, p, []string{"v5/3.3.1.1"}); result.Summary.ByVerdict.Fail == 0 {
			t.Error("dup-forwarded fails nothing")
		}
		return
	}
	drawn := map[string]pair{}
	for n := range *pairs {
		p := drawPair(*seed, n)
		drawn[strings.Join(p.names, ",")] = p
	}
	spread(t, sortedKeys(drawn), func(t *testing.T, name string) string {
		tryPair(t, drawn[name], nil)
		return ""
	})
}

func tryPair(t *testing.T, p pair, selectors []string) reports.Result {
	b := withDefects(p.defects...)
	b.policies = p.policies
	result, err := b.attempt(t, runner.Config{Select: selectors})
	if err != nil {
		t.Error(err)
	}
	demandOnlyViolated(t, result, p.defects)
	return result
}

// demandOnlyViolated fails the test for an error of the suite, and for a failure that none of the defects causes.
func demandOnlyViolated(t *testing.T, result reports.Result, defects []core.Defect) {
	t.Helper()
	for _, st := range result.Statements {
		for _, c := range st.Checks {
			declared := slices.ContainsFunc(defects, func(d core.Defect) bool { return violates(d, st.ID) || isConsequence(d, st.ID, c) })
			if !c.Elsewhere && (c.Verdict == reports.Error || c.Verdict == reports.Fail && !declared) {
				t.Errorf("%s %s: %s\n\texpected %s\n\tobserved %s", c.Verdict, st.ID, cmp.Or(c.SeenIn, c.ID), cmp.Or(c.Expected, c.Reason), c.Observed)
			}
		}
	}
	harms := slices.ContainsFunc(defects, harmsOthers)
	if found := incidents(result); len(found) > 0 && !harms && !slices.ContainsFunc(defects, causesIncident) {
		t.Errorf("finding: %s", found[0].Title)
	}
}
