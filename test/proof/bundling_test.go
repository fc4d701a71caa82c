package proof

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/shard"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
)

// TestBundlesHideNothing plays runs in which the defect "sly" fails a statement that it
// does not declare, and is bundled with another.
func TestBundlesHideNothing(t *testing.T) {
	const own, others, third = "v5/MQTT-3.3.2-7", "v5/MQTT-3.1.2-25", "v5/MQTT-3.3.2-8"
	type verdicts = map[string]reports.Verdict
	bundle := []core.Defect{{Name: "sly", Breaks: []string{own}}, {Name: "other", Breaks: []string{others}}}
	for _, tc := range []struct {
		name, hidden string
		together     verdicts // where the bundle differs from the sum of its defects
		wholeOnly    bool
	}{
		{name: "the other declares it", hidden: others},
		{name: "the other is in the way of the set-up", hidden: third, together: verdicts{third: reports.Inconclusive}},
		{name: "the other undoes the defect", hidden: third, together: verdicts{own: reports.Pass, third: reports.Pass}},
		{name: "it shows only after other checks", hidden: third, wholeOnly: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			run := func(defects []core.Defect, selectors []string) (reports.Result, error) {
				came := verdicts{own: reports.Pass, others: reports.Pass, third: reports.Pass}
				for _, d := range defects {
					came[d.Breaks[0]] = reports.Fail
					if d.Name == "sly" && (selectors == nil || !tc.wholeOnly) {
						came[tc.hidden] = reports.Fail
					}
				}
				if len(defects) > 1 {
					maps.Copy(came, tc.together)
				}
				maps.DeleteFunc(came, func(key string, _ reports.Verdict) bool {
					return selectors != nil && !slices.Contains(selectors, key) && !slices.Contains(selectors, idOf(key))
				})
				return resultOf(came), nil
			}

			trials := prover{t: t, all: checksOf(own, others, third), run: run}.tryBundle(bundle)

			if got := trials[0].problems(); len(got) != 1 || !strings.HasPrefix(got[0], "surplus: "+tc.hidden) {
				t.Errorf("%s is not found to be undeclared: %q", tc.hidden, got)
			}
			if got := trials[1].problems(); len(got) > 0 {
				t.Errorf("the other defect is blamed: %q", got)
			}
		})
	}
}

func TestAFailureThatShowsOnceInABundleStands(t *testing.T) {
	const one, two, innocent = "v5/MQTT-3.3.2-7", "v5/MQTT-3.1.2-25", "v5/MQTT-3.3.2-8"
	var mu sync.Mutex
	came := map[string]reports.Verdict{innocent: reports.Fail}
	run := func(defects []core.Defect, _ []string) (reports.Result, error) {
		mu.Lock()
		defer mu.Unlock()
		defer clear(came)
		for _, d := range defects {
			came[d.Breaks[0]] = reports.Fail
		}
		return resultOf(came), nil
	}

	trials := prover{t: t, all: checksOf(one, two, innocent), run: run}.tryBundle([]core.Defect{{Name: "a", Breaks: []string{one}}, {Name: "b", Breaks: []string{two}}})

	if got := trials[0].problems(); len(got) != 1 || !strings.Contains(got[0], innocent) {
		t.Errorf("problems: %q, want the failure of %s", got, innocent)
	}
}

// In a large bundle one defect keeps the suite from running, and another disturbs so many
// checks that the bundle is narrowed down. An undeclared failure is found all the same.
func TestALargeBundleIsNarrowedDown(t *testing.T) {
	var keys []string
	var bundle []core.Defect
	for i := range 200 {
		keys = append(keys, fmt.Sprintf("v5/%d", i))
	}
	for _, key := range keys[:bundleSize] {
		bundle = append(bundle, core.Defect{Name: key, Breaks: []string{key}})
	}
	const fatal, wide, sly, innocent = "v5/3", "v5/5", "v5/17", "v5/199"
	var ran atomic.Int64
	run := func(defects []core.Defect, selectors []string) (reports.Result, error) {
		came := map[string]reports.Verdict{}
		has := func(name string) bool {
			return slices.ContainsFunc(defects, func(d core.Defect) bool { return d.Name == name })
		}
		if has(fatal) {
			return reports.Result{}, errors.New("no round trip")
		}
		for i, key := range keys {
			switch {
			case selectors != nil && !slices.Contains(selectors, key) && !slices.Contains(selectors, idOf(key)):
			case i >= 50 && has(wide):
				came[key] = reports.Inconclusive
			case has(key), key == innocent && has(sly):
				came[key] = reports.Fail
			default:
				came[key] = reports.Pass
			}
		}
		ran.Add(int64(len(came)))
		return resultOf(came), nil
	}

	trials := prover{t: t, all: checksOf(keys...), run: run}.tryBundle(bundle)

	for _, tr := range trials {
		want := map[string]string{fatal: "the run has no result", sly: "surplus: " + innocent}[tr.defect.Name]
		if got := strings.Join(tr.problems(), ""); !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("%s: problems %q, want %q", tr.defect.Name, got, want)
		}
	}
	if each := int64(150 * len(bundle)); ran.Load() > each*2/3 {
		t.Errorf("%d checks ran; without narrowing it would be %d", ran.Load(), each)
	}
}

// The checks that blame one defect are not run with each of the others, unless another
// disturbs them too.
func TestChecksThatBlameADefectAreLeftToIt(t *testing.T) {
	const wide, sly, hidden = "v5/0", "v5/3", "v5/0/check-7"
	var bundle []core.Defect
	var keys []string
	for i := range 6 {
		keys = append(keys, fmt.Sprintf("v5/%d", i))
		bundle = append(bundle, core.Defect{Name: keys[i], Breaks: keys[i : i+1]})
	}
	all := checksOf(keys...)
	for i := range 30 {
		all = append(all, shard.Check{ID: fmt.Sprintf("%s/check-%d", wide, i), Keys: []string{wide}})
	}
	var wasted atomic.Int64
	run := func(defects []core.Defect, selectors []string) (r reports.Result, _ error) {
		has := func(name string) bool {
			return slices.ContainsFunc(defects, func(d core.Defect) bool { return d.Name == name })
		}
		for _, c := range all {
			if selectors != nil && !slices.Contains(selectors, c.ID) {
				continue
			}
			verdict := reports.Pass
			if has(c.Keys[0]) || c.ID == hidden && has(sly) {
				verdict = reports.Fail
			} else if len(defects) == 1 && c.Keys[0] == wide && c.ID != hidden {
				wasted.Add(1)
			}
			r.Statements = append(r.Statements, reports.Statement{ID: c.Keys[0], Checks: []reports.Check{{ID: c.ID, Verdict: verdict}}})
		}
		return r, nil
	}

	for _, tr := range (prover{t: t, all: all, run: run}).tryBundle(bundle) {
		if got := tr.problems(); (len(got) > 0) != (tr.defect.Name == sly) {
			t.Errorf("%s: problems %q", tr.defect.Name, got)
		}
	}
	if n := wasted.Load(); n > 0 {
		t.Errorf("other defects ran %d checks that only %s disturbs", n, wide)
	}
}

// TestBundlesAreDisjoint holds what bundles promises on the defects there are.
func TestBundlesAreDisjoint(t *testing.T) {
	total := 0
	for _, b := range bundles(core.CurrentDefects()) {
		if total += len(b); len(b) > bundleSize {
			t.Errorf("%d defects in a bundle", len(b))
		}
		owner := map[string]string{}
		for _, d := range b {
			for _, name := range claims(d) {
				if other, ok := owner[name]; ok {
					t.Errorf("%s and %s have %s in common", d.Name, other, name)
				}
				owner[name] = d.Name
			}
		}
	}
	if total != len(core.CurrentDefects()) {
		t.Errorf("%d defects of %d are in a bundle", total, len(core.CurrentDefects()))
	}
}
