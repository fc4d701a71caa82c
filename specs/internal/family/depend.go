package family

import "github.com/mqttcheck/mqttcheck/specs/judge"

// dependsOn tells whether a scenario is played only after an earlier one of its list has passed. Otherwise
// it would wait for the same missing packet, and show nothing new. The relation is transitive.
func (f *Family) dependsOn(s, earlier scenario) bool {
	switch {
	case f.repeats != nil:
		return len(earlier) <= len(s) && f.repeats(s, earlier) // those on a further listener come last
	case f.Timed: // each step of a chain would take seconds
		return len(earlier) == 0
	case s.long(): // a walk is taken to run into any fault, in some form
		return !earlier.long()
	}
	return s.contains(earlier)
}

// rulesOutLater tells whether the scenarios that depend on one are left out.
func (f *Family) rulesOutLater(r *result) bool {
	if f.repeats == nil {
		return r.stopped()
	}
	return r.report.Waits.Expired[judge.Close.String()] > 0 // a broker that grants the packet costs no wait
}

// repeatedBreach orders the breaches of each statement and kind into rounds of 1, 4, 16 and so on, and
// tells whether one is in a later round than another. A lenient broker then costs a few waits for
// each statement, and a strict one a few round trips.
func repeatedBreach(breaches []breach) func(s, earlier scenario) bool {
	type group struct {
		keys
		kind string
	}
	groups, rounds, sizes := make([]group, len(breaches)), make([]int, len(breaches)), map[group]int{}
	for i, b := range breaches {
		groups[i] = group{b.violates, b.Kind}
		for n := sizes[groups[i]]; n > 0; n = (n - 1) / 4 {
			rounds[i]++
		}
		sizes[groups[i]]++
	}
	return func(s, earlier scenario) bool {
		return rounds[s[0]] > rounds[earlier[0]] && groups[s[0]] == groups[earlier[0]]
	}
}
