package main

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
)

// The whole suite takes some eight seconds of two processors, and there are some
// eight hundred defects. So that the proof ends within the hour, those that have
// nothing to do with each other meet the whole suite in one run. That run only clears the
// checks that pass in it. Each defect then meets all the others alone: one defect may hide
// what another does to a check, so nothing is laid to a defect that a bundle has shown.
//
// What that leaves out: a check of an undeclared statement that fails under one defect
// and passes when another is added.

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
func tryAll(t *testing.T, defects []core.Defect) []trial {
	list, all := bundles(defects, readMatrix(t)), allChecks()
	tried := make([][]trial, len(list))
	inParallel(len(list), trialsAtATime, func(i int) { tried[i] = tryBundle(t, all, list[i]) })
	return slices.Concat(tried...)
}

// tryBundle runs the whole suite with all defects of a bundle, and with each alone the
// checks of its statements and those that this run has not cleared.
func tryBundle(t *testing.T, all []check, bundle []core.Defect) []trial {
	if len(bundle) == 1 {
		return []trial{try(t, bundle[0], nil)}
	}
	open := uncleared(runWith(t, bundle, nil, attempts[0].pace...))
	again := selecting(all, open)
	var trials []trial
	for _, d := range bundle {
		tr := try(t, d, slices.Concat(d.Breaks, everyday, again))
		if slices.ContainsFunc(tr.kills, func(k kill) bool { return !open[k.target()] }) {
			t.Logf("%s: another defect of its bundle undoes it, so it meets the whole suite alone", d.Name)
			tr = try(t, d, nil)
		}
		trials = append(trials, tr)
	}
	return trials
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
		name := strings.TrimPrefix(c.Name, c.preview.ContainerHierarchyTexts[0]+" ")
		if open[kill{statement: c.Keys[0], check: name}.target()] || open[c.Source] {
			keys[slices.MinFunc(c.Keys, func(a, b string) int { return cmp.Compare(cited[a], cited[b]) })] = true
		}
	}
	return sortedKeys(keys)
}

// TestProofSeesBehindAnotherDefect takes a statement from what a defect declares, and
// bundles it with one that declares it and fails the same check.
func TestProofSeesBehindAnotherDefect(t *testing.T) {
	if testing.Short() {
		t.Skip("it runs the suite")
	}
	t.Setenv("MQTTCHECK_URL", "")
	const hidden = "v5/MQTT-4.5.0-1"
	var bundle []core.Defect
	for _, name := range []string{"short-payload-cut", "largest-packet-dropped"} {
		d, err := core.LookupDefect(name)
		if err != nil {
			t.Fatal(err)
		}
		bundle = append(bundle, d)
	}
	cut := bundle[0]
	cut.Breaks = slices.DeleteFunc(slices.Clone(cut.Breaks), func(key string) bool { return key == hidden })
	pace := attempts[1].pace

	open := uncleared(runWith(t, bundle, []string{"v5/MQTT-3.1.2-24"}, pace...))
	tr := tryOnce(t, cut, slices.Concat(cut.Breaks, selecting(allChecks(), open)), pace...)

	if !slices.ContainsFunc(tr.problems(), func(p string) bool { return strings.HasPrefix(p, "surplus: "+hidden) }) {
		t.Errorf("%s is not found to be undeclared: %q", hidden, tr.problems())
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
