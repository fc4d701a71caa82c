package proof

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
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

// TestPairsFailOnlyWhatTheyViolate runs the suite on brokers with two peculiarities: nothing
// fails but what their defects declare. MQTTCHECK_PAIRS is the number of pairs and a seed, as
// in "60 1". Without it one pair meets one section.
func TestPairsFailOnlyWhatTheyViolate(t *testing.T) {
	t.Parallel()
	asked := os.Getenv("MQTTCHECK_PAIRS")
	if asked == "" {
		d, err := core.LookupDefect("dup-forwarded")
		if err != nil {
			t.Fatal(err)
		}
		result := tryPair(t, pair{policies: settingsOf("maximum-qos=1"), defects: []core.Defect{d}}, []string{"v5/3.3.1.1"})
		if result.Summary.ByVerdict.Fail == 0 {
			t.Errorf("%s fails nothing", d.Name)
		}
		return
	}
	var count int
	var seed uint64
	if _, err := fmt.Sscan(asked, &count, &seed); err != nil {
		t.Fatalf("MQTTCHECK_PAIRS is %q: write the number of pairs and a seed", asked)
	}
	inParallel(count, int(largeRuns.most), func(n int) {
		p := drawPair(seed, n)
		t.Run(strings.Join(p.names, ","), func(t *testing.T) { tryPair(t, p, nil) })
	})
}

func tryPair(t *testing.T, p pair, selectors []string) reports.Result {
	c := runner.Config{Select: selectors}
	harms := slices.ContainsFunc(p.defects, harmsOthers)
	if harms {
		c.Procs, c.Timeout, c.Second = 1, fast.Timeout, fast.Second
	}
	defer admit(c)()
	result, err := attemptWith(t, c, p.defects, p.policies)
	if err != nil {
		t.Error(err)
	}
	for _, st := range result.Statements {
		declared := slices.ContainsFunc(p.defects, func(d core.Defect) bool { return violates(d, st.ID) })
		for _, c := range st.Checks {
			if !c.Elsewhere && (c.Verdict == reports.Error || c.Verdict == reports.Fail && !declared) {
				t.Errorf("%s %s: %s\n\texpected %s\n\tobserved %s", c.Verdict, st.ID, cmp.Or(c.SeenIn, c.ID), cmp.Or(c.Expected, c.Reason), c.Observed)
			}
		}
	}
	if found := incidents(result); len(found) > 0 && !harms && !slices.ContainsFunc(p.defects, causesIncident) {
		t.Errorf("finding: %s", found[0].Title)
	}
	return result
}
