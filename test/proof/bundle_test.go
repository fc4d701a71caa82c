package proof

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
)

// One run of the whole suite for each of some eight hundred defects would take hours.
// So defects that have nothing to do with each other meet it together. That run gives
// no kills, since one defect may change what another does: it only clears the checks that
// it leaves undisturbed. Each defect then meets the other checks alone. A failure in the
// run that nothing explains is a false accusation.
//
// What that misses: a check of an undeclared statement that fails under one defect and
// passes when another is added; and an undeclared fault of packet format that another
// defect of the bundle causes in an earlier check, since a result names only the first.

// bundleSize is how many defects are tried in one run, and widest the most checks
// that one of them may kill: all of its bundle would have to meet them again.
const (
	bundleSize = 8
	widest     = 20
)

// bundles puts defects together that have no statement and no decision of the server in
// common. What is not in the kill matrix, or harms other clients, is alone; those come first,
// since they take longest.
func bundles(defects []core.Defect, recorded map[string]kills) [][]core.Defect {
	var alone, list [][]core.Defect
	var taken [][]string // by each bundle of the list
	for _, d := range defects {
		if width := len(recorded[d.Name]); width == 0 || width > widest || crossesClients.MatchString(d.Name) {
			alone = append(alone, []core.Defect{d})
			continue
		}
		own := slices.Concat(d.Breaks, d.Replaces())
		shared := func(name string) bool { return slices.Contains(own, name) }
		at := 0
		for at < len(list) && (len(list[at]) == bundleSize || slices.ContainsFunc(taken[at], shared)) {
			at++
		}
		if at == len(list) {
			list, taken = append(list, nil), append(taken, nil)
		}
		list[at], taken[at] = append(list[at], d), append(taken[at], own...)
	}
	return append(alone, list...)
}

// tryAll tries defects on the whole suite.
func (p prover) tryAll(defects []core.Defect) []trial {
	list := bundles(defects, p.recorded)
	tried := make([][]trial, len(list))
	inParallel(len(list), trialsAtATime, func(i int) { tried[i] = p.tryBundle(list[i]) })
	return slices.Concat(tried...)
}

// tryBundle runs the whole suite with all defects of a bundle, and with each alone the
// checks of its statements and those that this run has not cleared.
func (p prover) tryBundle(bundle []core.Defect) []trial {
	trials := make([]trial, len(bundle))
	for i, d := range bundle {
		trials[i].defect = d
	}
	p.screen(trials)
	return trials
}

func (p prover) screen(trials []trial) {
	if len(trials) == 1 {
		p.try(&trials[0], nil)
		return
	}
	var bundle []core.Defect
	for _, tr := range trials {
		bundle = append(bundle, tr.defect)
	}
	result := p.run(bundle, nil)
	open := uncleared(result)
	var together trial
	together.add(p.all, result)
	trials[0].errors = append(trials[0].errors, together.errors...)
	inParallel(len(trials), 3, func(i int) {
		tr := &trials[i]
		p.try(tr, append(p.own(tr.defect), p.selecting(open)...))
		if slices.ContainsFunc(tr.kills, func(k kill) bool { return !open[k.target()] }) {
			p.t.Logf("%s meets the whole suite alone: its bundle hides some of it", tr.defect.Name)
			p.try(tr, nil)
		}
	})
	// What no defect kills alone they may kill together.
	left := unexplained(together.kills, trials)
	if len(left) > 0 {
		var again trial
		again.add(p.all, p.run(bundle, p.selecting(open)))
		left = unexplained(left, []trial{again})
	}
	if len(left) == 0 {
		return
	}
	// So it suffers from what another check leaves behind under some defect.
	p.t.Logf("the bundle of %s is halved, since none of it alone kills %q", bundle[0].Name, sortedKeys(left.targets()))
	p.screen(trials[:len(trials)/2])
	p.screen(trials[len(trials)/2:])
	for _, k := range unexplained(left, trials) {
		if !slices.ContainsFunc(bundle, func(d core.Defect) bool { return slices.Contains(d.Breaks, k.statement) }) {
			trials[0].errors = append(trials[0].errors, fmt.Sprintf("surplus in its bundle, and with no defect of it alone: %s is %s for %s: %s", k.check, k.verdict, k.statement, together.evidence[k]))
		}
	}
}

// unexplained returns the kills whose checks none of the trials has killed.
func unexplained(list kills, trials []trial) kills {
	return slices.DeleteFunc(slices.Clone(list), func(k kill) bool {
		return slices.ContainsFunc(trials, func(tr trial) bool { return tr.kills.targets()[k.target()] })
	})
}

// uncleared returns the checks, as targets of kills, on which a defect may have had an
// effect. For packet validation it also has the source of the check that saw the packet.
func uncleared(result reports.Result) map[string]bool {
	open := map[string]bool{}
	for _, st := range result.Statements {
		for _, c := range st.Checks {
			if c.Verdict == reports.Pass || c.Verdict == reports.Info || c.Verdict == reports.Skip {
				continue
			}
			k := kill{statement: st.ID, check: c.ID}
			open[k.target()] = true
			if k.ofFormat() {
				open[c.Source] = true
			}
		}
	}
	return open
}

// selecting returns the ids of the checks that are open.
func (p prover) selecting(open map[string]bool) (ids []string) {
	for _, c := range p.all {
		if open[c.ID] || open[c.Source] {
			ids = append(ids, c.ID)
		}
	}
	return ids
}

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
			run := func(defects []core.Defect, selectors []string) reports.Result {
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
				return resultOf(came)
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
	run := func(defects []core.Defect, _ []string) reports.Result {
		mu.Lock()
		defer mu.Unlock()
		defer clear(came)
		for _, d := range defects {
			came[d.Breaks[0]] = reports.Fail
		}
		return resultOf(came)
	}

	trials := prover{t: t, all: checksOf(one, two, innocent), run: run}.tryBundle([]core.Defect{{Name: "a", Breaks: []string{one}}, {Name: "b", Breaks: []string{two}}})

	if got := trials[0].problems(); len(got) != 1 || !strings.Contains(got[0], innocent) {
		t.Errorf("problems: %q, want the failure of %s", got, innocent)
	}
}

// TestBundlesAreDisjoint holds what bundles promises on the defects there are.
func TestBundlesAreDisjoint(t *testing.T) {
	total := 0
	for _, b := range bundles(core.Defects(), readMatrix(t).byDefect()) {
		if total += len(b); len(b) > bundleSize {
			t.Errorf("%d defects in a bundle", len(b))
		}
		owner := map[string]string{}
		for _, d := range b {
			for _, name := range slices.Concat(d.Breaks, d.Replaces()) {
				if other, ok := owner[name]; ok {
					t.Errorf("%s and %s have %s in common", d.Name, other, name)
				}
				owner[name] = d.Name
			}
		}
	}
	if total != len(core.Defects()) {
		t.Errorf("%d defects of %d are in a bundle", total, len(core.Defects()))
	}
}
