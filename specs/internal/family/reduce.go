package family

import (
	"slices"
	"time"
)

// reduce plays the parts of a scenario that did not pass, side by side: one after the other
// each would cost a timeout.
func (e *explorer) reduce(r *result) {
	if !e.startReducing(r.scenario) {
		return
	}
	defer e.stopReducing()
	s := r.scenario
	if news := e.news(r); s.long() && (news || r.stopped()) {
		s = e.cut(r)
	}
	var parts []scenario
	if !s.long() {
		parts = e.distinct(s.parts())
		e.playAll(parts)
	}
	for _, part := range append(parts, s) {
		if e.resultOf(part).stopped() {
			e.exclude(part)
		}
	}
}

// news notes the causes of a result's violations, and tells whether one is the first of its kind.
func (e *explorer) news(r *result) (first bool) {
	for _, o := range r.violations {
		first = first || !e.causes[causeOf(o)]
		e.causes[causeOf(o)] = true
	}
	return first
}

// cutTimeouts is for how many timeouts after the family's time a walk is still cut.
const cutTimeouts = 5

// cut leaves runs of steps out of a walk for as long as it comes out like the whole, the
// longest runs first.
func (e *explorer) cut(whole *result) scenario {
	alike := func(s scenario) bool {
		r := e.resultOf(s)
		return r.stopped() || !whole.stopped() && len(r.violations) > 0
	}
	s, untried := whole.scenario, e.distinct(whole.cuts())
	for s.long() && len(untried) > 0 && (e.inTime() || time.Since(e.until) < cutTimeouts*e.b.Timeout) {
		some := untried[:min(len(untried), mostPaused)]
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

// long tells whether a scenario has too many tokens to play every subset of them.
func (s scenario) long() bool { return len(s) > journeyWidth+2 }

// parts returns what leaving out tokens makes of a scenario, without itself.
func (s scenario) parts() []scenario {
	var list []scenario
	for kept := range 1<<len(s) - 1 {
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
