package main

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
)

// The whole suite takes some eight seconds of two processors, and there are some
// eight hundred defects. So that the proof ends within the hour, those that have
// nothing to do with each other meet the whole suite in one run. That run only clears the
// checks that it leaves undisturbed. Each defect then meets the others alone: one may hide
// what another does to a check, so nothing is laid to a defect that a bundle has shown.
//
// What that leaves out: a check of an undeclared statement that fails under one defect
// and passes when another is added; and an undeclared standing check that another defect of
// the bundle breaks in an earlier spec, since a result names only the first.

// bundleSize is how many defects are tried in one run, and widest the most checks
// that one of them may move: all of its bundle would have to meet them again.
const (
	bundleSize = 8
	widest     = 20
)

// bundles puts defects together that have no statement and no decision of the server in
// common. What is not in the kill matrix is alone.
func bundles(defects []core.Defect, known []kill) [][]core.Defect {
	width := map[string]int{}
	for _, k := range known {
		width[k.defect]++
	}
	var alone, list [][]core.Defect
	var taken [][]string // by each bundle of the list
	for _, d := range defects {
		if width[d.Name] == 0 || width[d.Name] > widest {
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
	return append(list, alone...)
}

// tryAll tries defects on the whole suite.
func (p prover) tryAll(defects []core.Defect) []trial {
	list := bundles(defects, readMatrix(p.t))
	tried := make([][]trial, len(list))
	inParallel(len(list), trialsAtATime, func(i int) { tried[i] = p.tryBundle(list[i]) })
	return slices.Concat(tried...)
}

// tryBundle runs the whole suite with all defects of a bundle, and with each alone the
// checks of its statements and those that this run has not cleared.
func (p prover) tryBundle(bundle []core.Defect) []trial {
	if len(bundle) == 1 {
		return []trial{p.try(bundle[0], nil)}
	}
	result := p.run(p.t, bundle, nil, attempts[0].pace...)
	open := uncleared(result)
	again := selecting(allChecks(), open)
	var trials []trial
	for _, d := range bundle {
		tr := p.try(d, slices.Concat(d.Breaks, everyday, again))
		if slices.ContainsFunc(tr.kills, func(k kill) bool { return !open[k.target()] }) {
			p.t.Logf("%s: not all of it shows in its bundle, so it meets the whole suite alone", d.Name)
			tr = p.try(d, nil)
		}
		trials = append(trials, tr)
	}
	if left := p.unexplained(bundle, result, trials); len(left) > 0 {
		p.t.Logf("the bundle of %s is halved, since none of it alone moves %q", bundle[0].Name, left)
		half := len(bundle) / 2
		return slices.Concat(p.tryBundle(bundle[:half]), p.tryBundle(bundle[half:]))
	}
	return trials
}

// unexplained returns the checks that a bundle moves in the whole suite, twice, and that
// are moved neither by a defect of it alone nor by all of them without the rest of the suite:
// they suffer from what another check has left behind under some defect.
func (p prover) unexplained(bundle []core.Defect, result reports.Result, trials []trial) []string {
	moved := func(r reports.Result) map[string]bool { return trialOf(core.Defect{}, r).kills.targets() }
	left := moved(result)
	for _, tr := range trials {
		for _, k := range tr.kills {
			delete(left, k.target())
		}
	}
	if keys := selecting(allChecks(), left); len(keys) > 0 {
		for target := range moved(p.run(p.t, bundle, keys, attempts[1].pace...)) {
			delete(left, target)
		}
	}
	if len(left) == 0 {
		return nil
	}
	twice := moved(p.run(p.t, bundle, nil, attempts[0].pace...))
	return slices.DeleteFunc(sortedKeys(left), func(target string) bool { return !twice[target] })
}

// uncleared returns the checks, as targets of kills, on which a defect may have had an
// effect. For a standing check it has besides the source of the spec in which that was seen.
func uncleared(result reports.Result) map[string]bool {
	open := map[string]bool{}
	for _, st := range result.Statements {
		for _, c := range st.Checks {
			if c.Verdict == reports.Pass || c.Verdict == reports.Info || c.Verdict == reports.Skip {
				continue
			}
			open[kill{statement: st.ID, check: c.Name}.target()] = true
			if c.Name == reports.StandingCheck {
				open[c.Source] = true
			}
		}
	}
	return open
}

// selecting returns statements that select the open checks, and few others.
func selecting(all []check, open map[string]bool) []string {
	cited := map[string]int{}
	for _, c := range all {
		for _, key := range c.Keys {
			cited[key]++
		}
	}
	keys := map[string]bool{}
	for _, c := range all {
		if len(c.Keys) == 0 {
			continue
		}
		if open[kill{statement: c.Keys[0], check: reportedName(c)}.target()] || open[c.Source] {
			keys[slices.MinFunc(c.Keys, func(a, b string) int { return cmp.Compare(cited[a], cited[b]) })] = true
		}
	}
	return sortedKeys(keys)
}

// reportedName is the name that a check has in a result: without the version.
func reportedName(c check) string {
	return strings.TrimPrefix(c.Name, c.preview.ContainerHierarchyTexts[0]+" ")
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
		{name: "it shows only behind other checks", hidden: third, wholeOnly: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			run := func(_ *testing.T, defects []core.Defect, selectors []string, _ ...string) (r reports.Result) {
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
				for key, verdict := range came {
					if selectors == nil || slices.Contains(selectors, key) {
						c := reports.Check{Name: reportedName(checksOf(allChecks(), key)[0]), Verdict: verdict}
						r.Statements = append(r.Statements, reports.Statement{ID: key, Checks: []reports.Check{c}})
					}
				}
				return r
			}

			trials := prover{t, run}.tryBundle(bundle)

			if got := trials[0].problems(); len(got) != 1 || !strings.HasPrefix(got[0], "surplus: "+tc.hidden) {
				t.Errorf("%s is not found to be undeclared: %q", tc.hidden, got)
			}
			if got := trials[1].problems(); len(got) > 0 {
				t.Errorf("the other defect is blamed: %q", got)
			}
		})
	}
}

// TestBundlesAreDisjoint holds what bundles promises on the defects there are.
func TestBundlesAreDisjoint(t *testing.T) {
	total := 0
	for _, b := range bundles(core.Defects(), readMatrix(t)) {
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
