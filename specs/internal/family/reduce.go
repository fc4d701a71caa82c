package family

import (
	"math/bits"
	"slices"
	"sync"

	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// reduce plays the parts of a scenario that did not pass, the smallest first, until they show all
// that it has shown. Those of one size are played side by side: each may cost a timeout.
func (e *explorer) reduce(r *result) {
	var stopped []scenario
	unshown := slices.Clone(r.violations)
	for size := 0; size < len(r.scenario) && (len(unshown) > 0 || r.stopped() && len(stopped) == 0); size++ {
		parts := slices.DeleteFunc(e.distinct(r.parts(size)), func(s scenario) bool { return slices.ContainsFunc(stopped, s.contains) })
		e.playAll(parts)
		for _, part := range parts {
			shown := e.resultOf(part)
			unshown = slices.DeleteFunc(unshown, shown.shows)
			if shown.stopped() {
				stopped = append(stopped, part)
			}
			if !shown.played {
				r.unfinished.Store(true)
			}
		}
	}
}

// shows tells whether a result has a violation with the cause of another, and as exact.
func (r *result) shows(other probe.Outcome) bool {
	return slices.ContainsFunc(r.violations, func(o probe.Outcome) bool {
		return causeOf(o) == causeOf(other) && (other.General || !o.General)
	})
}

// reduceWalks reduces the first walk that shows each cause. The others take a long time to show the same.
func (e *explorer) reduceWalks(list []scenario) {
	shown := map[string]bool{}
	var reductions sync.WaitGroup
	defer reductions.Wait()
	for _, s := range list {
		if !s.long() {
			continue
		}
		walk, first := e.resultOf(s), false
		for _, o := range walk.violations {
			first, shown[o.Cause] = first || !shown[o.Cause], true
		}
		if first {
			reductions.Go(func() {
				if r := e.resultOf(e.cut(walk)); !r.long() {
					e.reduce(r)
				}
			})
		}
	}
}

// cutsAtOnce is how many parts of a walk are played side by side.
const cutsAtOnce = 16

// cut leaves runs of steps out of a walk for as long as it comes out like the whole, the
// longest runs first.
func (e *explorer) cut(whole *result) scenario {
	alike := func(s scenario) bool {
		r := e.resultOf(s)
		return r.stopped() || !whole.stopped() && len(r.violations) > 0
	}
	s, untried := whole.scenario, e.distinct(whole.cuts())
	for s.long() && len(untried) > 0 && e.ctx.Err() == nil {
		some := untried[:min(len(untried), cutsAtOnce)]
		e.playAll(some)
		if i := slices.IndexFunc(some, alike); i >= 0 {
			s, untried = some[i], e.distinct(some[i].cuts())
		} else {
			untried = untried[len(some):]
		}
	}
	return s
}

// distinct returns the valid scenarios of a list once each, the simplest first.
func (e *explorer) distinct(list []scenario) []scenario {
	list = slices.DeleteFunc(list, func(s scenario) bool { return !e.valid(s) })
	slices.SortFunc(list, simpler)
	return slices.CompactFunc(list, slices.Equal)
}

// stopped tells whether a fault of the broker has kept a scenario from its end.
func (r *result) stopped() bool { return r.ending == violated || r.ending == blocked }

// faulty tells whether a scenario has stopped, or has a warning.
func (r *result) faulty() bool { return r.stopped() || len(r.violations) > 0 }

// long tells whether a scenario has too many tokens to play every subset of them.
func (s scenario) long() bool { return len(s) > journeyWidth+2 }

// parts returns what leaving out all but so many tokens makes of a scenario.
func (s scenario) parts(size int) []scenario {
	var list []scenario
	for kept := range uint(1) << len(s) {
		if bits.OnesCount(kept) != size {
			continue
		}
		part := scenario{}
		for i, t := range s {
			if kept>>i&1 == 1 {
				part = append(part, t)
			}
		}
		list = append(list, part)
	}
	return list
}

// cuts returns the parts that lack one run of tokens.
func (s scenario) cuts() []scenario {
	var list []scenario
	for from := range s {
		for to := from + 1; to <= len(s); to++ {
			list = append(list, slices.Concat(s[:from], s[to:]))
		}
	}
	return list
}
