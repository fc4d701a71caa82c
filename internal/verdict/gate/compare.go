package gate

import (
	"cmp"
	"maps"
	"slices"
)

// Decision is how the behaviour of a run differs from a baseline.
type Decision struct {
	// Changes are ordered by their kinds, and then with the simplest case first.
	Changes []Change
	// NewCrashes count at once. FixedCrashes are the entries of crashes that a whole run did not have.
	NewCrashes   []Crash
	FixedCrashes []Entry
	// Compared and Unknown count the checks and scenarios that were played: those that the baseline guards, and the others.
	Compared, Unknown int
}

// Change is how one case differs from the baseline.
type Change struct {
	Kind ChangeKind
	Case string
	// Passed tells that the case passed in the baseline. Known are its faults there, or of a fix those that are gone.
	Passed bool
	Known  []Entry
	// Now is the first play that differs, with only its new faults. Lost are the recorded choices that it lacks.
	Now  Play
	Lost []Choice
	// Plays is how often the case was played.
	Plays int
}

// ChangeKind is what a change means for the gate. The values are those of result.json.
type ChangeKind string

// The kinds of changes.
const (
	Regression ChangeKind = "regression" // every play is worse than the baseline, or has another choice
	Unplayed   ChangeKind = "unplayed"   // a case that passed was not played
	Flaky      ChangeKind = "flaky"      // some plays have a new fault
	Unknown    ChangeKind = "unknown"    // a case that the baseline does not guard has a fault
	Fixed      ChangeKind = "fixed"      // no play has a known fault
)

// ChangeKinds lists the kinds, the gravest first.
var ChangeKinds = []ChangeKind{Regression, Unplayed, Flaky, Unknown, Fixed}

// Fails tells whether a change of this kind fails a run.
func (k ChangeKind) Fails(strict bool) bool { return k == Regression || strict && k == Flaky }

// Compare holds the behaviour of a run against a baseline. A change that has had no replay counts as it is.
func Compare(b *Baseline, now Behaviour) Decision {
	var d Decision
	expect := b.expectations()
	knownInFamily := b.knownByGroup()
	for _, id := range simplestFirst(now.Plays) {
		x := expect(id)
		plays := filter(now.Plays[id], Play.played)
		if len(plays) == 0 {
			if hasScenarios := len(b.passes[id]) > 0; !x.exempt && (x.passed || hasScenarios) {
				d.Changes = append(d.Changes, Change{Kind: Unplayed, Case: id, Passed: true})
			}
			continue
		}
		switch {
		case InProfile(id):
		case x.guarded():
			d.Compared++
		case slices.ContainsFunc(plays, Play.conclusive):
			d.Unknown++
		}
		if !x.guarded() {
			x.flaky = slices.Concat(x.flaky, knownInFamily[groupOf(id)]) // a known fault may show in further scenarios
		}
		if change, changed := x.compare(plays); changed {
			change.Case = id
			d.Changes = append(d.Changes, change)
		}
	}
	slices.SortStableFunc(d.Changes, func(a, b Change) int {
		return slices.Index(ChangeKinds, a.Kind) - slices.Index(ChangeKinds, b.Kind)
	})
	d.NewCrashes = filter(now.Crashes, func(c Crash) bool {
		_, known := b.KnownCrash(c)
		return !known
	})
	d.FixedCrashes = filter(b.Entries, now.lacksCrash)
	return d
}

func (b *Baseline) knownByGroup() map[string][]Entry {
	known := map[string][]Entry{}
	for _, e := range b.Entries {
		if group := groupOf(e.Case); e.Kind == KnownFault {
			known[group] = append(known[group], e)
		}
	}
	return known
}

// lacksCrash tells whether an entry is that of a crash which the run has shown to be gone.
func (b Behaviour) lacksCrash(e Entry) bool {
	return e.Kind == KnownCrash && b.Whole && !slices.ContainsFunc(b.Crashes, e.Crash.accepts)
}

// compare returns the change of a case that was played.
func (x expectation) compare(plays []Play) (_ Change, changed bool) {
	c := Change{Passed: x.passed, Known: x.known, Plays: len(plays)}
	withNewFault := filter(plays, func(p Play) bool { return len(x.newFaults(p)) > 0 })
	switch {
	case x.guarded() && len(filter(plays, x.deviates)) == len(plays):
		c.Kind = Regression
		c.Now = append(withNewFault, plays...)[0]
		c.Lost = x.lostChoices(c.Now)
	case len(withNewFault) > 0 && x.guarded():
		c.Kind = Flaky
		c.Now = withNewFault[0]
	case len(withNewFault) > 0:
		c.Kind = Unknown
		c.Now = withNewFault[0]
	default:
		c.Kind = Fixed
		c.Now = plays[0]
		c.Known = x.gone(plays)
		return c, len(c.Known) > 0
	}
	c.Now.Faults = x.newFaults(c.Now)
	return c, true
}

// gone returns the known faults that no play has, although each got far enough. A flaky fault may just be absent.
func (x expectation) gone(plays []Play) []Entry {
	return filter(x.known, func(e Entry) bool {
		mayHaveIt := func(p Play) bool {
			return !p.conclusive() || slices.ContainsFunc(p.Faults, func(f Fault) bool {
				return e.Fault.sameAs(f) || f.Rule == "" || !accepting(x.known, f)
			})
		}
		return !accepting(x.flaky, e.Fault) && !slices.ContainsFunc(plays, mayHaveIt)
	})
}

// simplestFirst returns the ids of the cases. Hand-written checks come first, and then the shortest scenarios.
func simplestFirst(plays map[string][]Play) []string {
	size := make(map[string]int, len(plays))
	for id := range plays {
		if groupOf(id) != id {
			size[id] = len(id)
		}
	}
	return slices.SortedFunc(maps.Keys(plays), func(a, b string) int { return cmp.Or(size[a]-size[b], cmp.Compare(a, b)) })
}
