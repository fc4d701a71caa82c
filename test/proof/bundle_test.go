package proof

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
)

// One run of the whole suite for each of some eight hundred defects would take hours.
// So defects that have nothing to do with each other meet it together. That run gives
// no kills, since one defect may change what another does: it only clears the checks that
// it leaves undisturbed. A check that blames a statement of one defect is cleared for the others
// by a run without that defect. Where many are left, each half of the bundle clears more of them.
// Each defect then meets the rest alone. A failure that nothing explains is a false accusation.
// Of the families it meets only its recorded scenarios: see TestFamiliesBlameWhatIsViolated.
//
// What that misses: a check of an undeclared statement that fails under one defect and
// passes when another is added; and an undeclared violation that packet validation or the
// judge would see, if another defect of the bundle causes it in an earlier check, since a result
// names only the first.

const (
	bundleSize = 20 // the most defects in one run
	// serialBundleSize is the same where checks run one at a time, so that their waits add up.
	serialBundleSize = 4
	// worthHalving is the number of checks, summed over the defects of a bundle, from which
	// two more runs save time.
	worthHalving = 300
	// runCost is what a run costs besides its checks, in checks.
	runCost = 25
)

// claims returns what no other defect of a bundle may have: its statements, and the
// decisions of the server in which it would take another's place.
func claims(d core.Defect) []string {
	return slices.DeleteFunc(slices.Concat(d.Breaks, d.Replaces()), func(name string) bool { return name == "incoming" })
}

// bundles puts defects together that have no claim in common. Those that are not certain
// to show are alone. What takes longest comes first: they, and the bundles that have to meet
// one check at a time.
func bundles(defects []core.Defect) [][]core.Defect {
	contested := map[string]int{}
	own := map[string][]string{}
	for _, d := range defects {
		own[d.Name] = claims(d)
		for _, name := range own[d.Name] {
			contested[name]++
		}
	}
	// The hardest to place go first, and the others fill the gaps.
	hardness := func(d core.Defect) (most int) {
		if d.HarmsOthers {
			return len(defects) + 1
		}
		for _, name := range own[d.Name] {
			most = max(most, contested[name])
		}
		return most
	}
	defects = slices.Clone(defects)
	slices.SortStableFunc(defects, func(a, b core.Defect) int { return hardness(b) - hardness(a) })
	var alone, list [][]core.Defect
	var taken [][]string // by each bundle of the list
	for _, d := range defects {
		if !certain(d) || setUpFor(d) != (setUp{}) {
			alone = append(alone, []core.Defect{d})
			continue
		}
		shared := func(name string) bool { return slices.Contains(own[d.Name], name) }
		at := -1 // the smallest bundle that it fits
		for i, b := range list {
			full := len(b) == bundleSize || b[0].HarmsOthers && len(b) == serialBundleSize
			if !full && !d.HarmsOthers && !slices.ContainsFunc(taken[i], shared) && (at < 0 || len(b) < len(list[at])) {
				at = i
			}
		}
		if at < 0 {
			at, list, taken = len(list), append(list, nil), append(taken, nil)
		}
		list[at], taken[at] = append(list[at], d), append(taken[at], own[d.Name]...)
	}
	return append(alone, list...)
}

// tryAll tries defects on the whole suite, and hands over the trials of each bundle as soon
// as they are finished.
func (p prover) tryAll(defects []core.Defect, finished func([]trial)) {
	list := bundles(defects)
	inParallel(len(list), 2*int(largeRuns.most), func(i int) { finished(p.tryBundle(list[i])) })
}

// tryBundle runs the whole suite with all defects of a bundle, and with each alone the
// checks of its statements and those that this run has not cleared.
func (p prover) tryBundle(bundle []core.Defect) []trial {
	trials := make([]*trial, len(bundle))
	for i, d := range bundle {
		trials[i] = &trial{defect: d}
	}
	p.screen(trials, nil)
	inParallel(len(trials), len(trials), func(i int) { p.complete(trials[i]) })
	tried := make([]trial, len(trials))
	for i, tr := range trials {
		tried[i] = *tr
	}
	return tried
}

// screen tries defects on the checks of a scope, which is nil for the whole suite.
func (p prover) screen(trials []*trial, scope map[string]bool) {
	switch {
	case len(trials) == 0:
		return
	case len(trials) == 1 && scope == nil:
		p.try(trials[0], nil)
		return
	case scope != nil && (len(trials) <= 2 || len(trials)*len(p.selecting(scope)) < worthHalving):
		inParallel(len(trials), len(trials), func(i int) {
			p.try(trials[i], slices.Concat(p.own(trials[i].defect), trials[i].suspect, p.selecting(scope)))
		})
		return
	case scope != nil:
		p.halves(trials, func(half []*trial) { p.narrow(half, scope) })
		return
	}
	p.narrow(trials, nil)
}

func (p prover) halves(trials []*trial, do func([]*trial)) {
	halves := [][]*trial{trials[:len(trials)/2], trials[len(trials)/2:]}
	inParallel(2, 2, func(i int) { do(halves[i]) })
}

// narrow runs a bundle on a scope, and screens its defects on what that run has not cleared.
func (p prover) narrow(trials []*trial, scope map[string]bool) {
	if len(trials) == 1 {
		p.screen(trials, scope)
		return
	}
	bundle := defectsOf(trials)
	result, err := p.run(bundle, p.selecting(scope))
	if err != nil {
		p.screenApart(trials, scope)
		return
	}
	open := p.uncleared(result, scope)
	var together trial
	together.add(result, nil)
	trials[0].errors = append(trials[0].errors, together.errors...)
	p.screen(trials, p.clearOthers(trials, result, open))
	inParallel(len(trials), len(trials), func(i int) {
		tr := trials[i]
		// What lies outside the scope is left to the run that set it.
		hidden := func(k kill) bool {
			return !k.generated() && !open[k.target()] && !open[k.where()] && (scope == nil || scope[k.where()])
		}
		if at := slices.IndexFunc(tr.kills, hidden); at >= 0 && !tr.whole {
			p.t.Logf("%s is tried on more checks: its bundle hides %s", tr.defect.Name, tr.kills[at].target())
			p.try(tr, p.selecting(scope))
		}
	})
	// What no defect kills alone they may kill together.
	declared := func(k kill) bool {
		return slices.ContainsFunc(bundle, func(d core.Defect) bool { return violates(d, k.statement) })
	}
	left := unexplained(together.kills, trials)
	for _, checks := range []map[string]bool{left.places(), open} {
		if selectors := p.selecting(checks); len(left) > 0 && len(selectors) > 0 {
			var again trial
			again.add(p.run(bundle, selectors))
			left = unexplained(left, []*trial{&again})
		}
	}
	if len(left) == 0 {
		return
	}
	// So it suffers from what another check leaves behind under some defect.
	p.t.Logf("the bundle of %s is halved, since none of it alone kills %q", bundle[0].Name, sortedKeys(left.targets()))
	p.halves(trials, func(half []*trial) { p.narrow(half, scope) })
	for _, k := range unexplained(left, trials) {
		if !declared(k) {
			trials[0].errors = append(trials[0].errors, fmt.Sprintf("surplus in its bundle, and with no defect of it alone: %s is %s for %s: %s", k.where(), k.verdict, k.statement, together.evidence[k]))
		}
	}
}

func defectsOf(trials []*trial) (defects []core.Defect) {
	for _, tr := range trials {
		defects = append(defects, tr.defect)
	}
	return defects
}

// clearOthers runs the open checks that blame one defect with all the others. What is
// undisturbed there is left to that defect. It returns what stays open for all.
func (p prover) clearOthers(trials []*trial, result reports.Result, open map[string]bool) map[string]bool {
	blames := blamed(result)
	before := make([]int, len(trials))
	inParallel(len(trials), len(trials), func(i int) {
		tr, others := trials[i], slices.Delete(defectsOf(trials), i, i+1)
		before[i] = len(tr.suspect)
		its := maps.Clone(open)
		maps.DeleteFunc(its, func(id string, _ bool) bool { return !violates(tr.defect, blames[id]) })
		ids := p.selecting(its)
		if len(ids)*(len(others)-1) < runCost {
			return
		}
		if without, err := p.run(others, ids); err == nil {
			still := p.uncleared(without, its)
			tr.suspect = append(tr.suspect, slices.DeleteFunc(ids, func(id string) bool { return still[id] })...)
		}
	})
	rest := maps.Clone(open)
	for i, tr := range trials {
		for _, id := range tr.suspect[before[i]:] {
			delete(rest, id)
		}
	}
	return rest
}

// blamed returns, by check, a statement that it has found violated or was blocked by.
func blamed(result reports.Result) map[string]string {
	keys := map[string]string{}
	for _, st := range result.Statements {
		for _, c := range st.Checks {
			switch {
			case c.BlockedBy != "":
				keys[c.ID] = c.BlockedBy
			case !c.Elsewhere && (c.Verdict == reports.Fail || c.Verdict == reports.Warn):
				keys[c.ID], keys[cmp.Or(c.SeenIn, c.ID)] = st.ID, st.ID
			}
		}
	}
	return keys
}

// screenApart screens a bundle that the suite declines to test: without the defects under
// which it declines as well, or else in halves.
func (p prover) screenApart(trials []*trial, scope map[string]bool) {
	inParallel(len(trials), len(trials), func(i int) { p.try(trials[i], p.own(trials[i].defect)) })
	rest := slices.DeleteFunc(slices.Clone(trials), func(tr *trial) bool { return tr.declined })
	if len(rest) < len(trials) {
		p.screen(rest, scope)
		return
	}
	p.halves(trials, func(half []*trial) { p.narrow(half, scope) })
}

// unexplained returns the kills whose checks none of the trials has killed.
func unexplained(list kills, trials []*trial) kills {
	return slices.DeleteFunc(slices.Clone(list), func(k kill) bool {
		return slices.ContainsFunc(trials, func(tr *trial) bool { return tr.kills.targets()[k.target()] })
	})
}

// uncleared returns the checks, as targets of kills, on which a defect may have had an
// effect: those of the scope that did not come out as on a healthy broker, and those in which
// packet validation or the judge saw something.
func (p prover) uncleared(result reports.Result, scope map[string]bool) map[string]bool {
	open, ran := map[string]bool{}, map[string]bool{}
	for _, st := range result.Statements {
		for _, c := range st.Checks {
			ran[c.ID] = true
			if c.Verdict != reports.Pass && c.Verdict != reports.Info && c.Verdict != reports.Skip {
				open[killOf("", st.ID, c).target()] = true
				open[cmp.Or(c.SeenIn, c.ID)] = true
			}
		}
	}
	for _, f := range incidents(result) {
		for _, id := range f.Checks {
			open[id] = true
		}
	}
	due := p.selecting(scope)
	for _, c := range p.all {
		if scope == nil && !c.Deep && !c.Family {
			due = append(due, c.ID)
		}
	}
	for _, id := range due {
		if result.Run.Partial && !ran[id] {
			open[id] = true
		}
	}
	return open
}

// selecting returns the ids of the checks and scenarios that are open.
func (p prover) selecting(open map[string]bool) (ids []string) {
	for _, c := range p.all {
		if open[c.ID] {
			ids = append(ids, c.ID)
		}
	}
	for _, id := range sortedKeys(open) {
		if _, generated := checkid.FamilySpec(id); !generated {
			continue
		}
		if _, exists := specs.Scenario(id); exists {
			ids = append(ids, id)
		}
	}
	return ids
}
