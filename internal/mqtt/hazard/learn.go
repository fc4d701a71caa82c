package hazard

import (
	"cmp"
	"slices"
)

// Learner finds out what a run has to avoid. The zero value is ready for use.
type Learner struct {
	ids      []string
	causes   []*Cause
	deaths   map[string]int // by site
	survived []Features
	counts   map[string]int // of each feature in survived
	unread   []Exchange     // survived too; they are described only once the broker has crashed
}

// Cause is a group of fatal exchanges that are alike.
type Cause struct {
	// First is the id of the first exchange.
	First string
	// Rule is what the run avoids. It is empty until there are two exchanges, because the
	// features of one exchange do not show which of them matter.
	Rule Features

	site   string
	shared Features
}

// Survived takes in exchanges after which the broker still served.
func (l *Learner) Survived(list ...Exchange) {
	if l.unread = append(l.unread, list...); len(l.ids) > 0 {
		l.read()
	}
}

func (l *Learner) read() {
	if l.counts == nil {
		l.counts, l.deaths = map[string]int{}, map[string]int{}
	}
	for _, e := range l.unread {
		features := e.Features()
		l.survived = append(l.survived, features)
		for _, f := range features {
			l.counts[f]++
		}
	}
	l.unread = nil
}

// Fatal takes in an exchange that crashed the broker at a site in its code, and returns its group.
func (l *Learner) Fatal(e Exchange, site string) *Cause {
	l.read()
	l.ids = append(l.ids, e.ID)
	l.deaths[site]++
	features := e.Features()
	var best *Cause
	fewest := l.tolerance(site) + 1
	for _, c := range l.causes {
		shared := c.shared.sharedWith(features)
		if n := l.survivors(shared); c.site == site && len(shared) > 0 && n < fewest {
			best, fewest = c, n
		}
	}
	if best == nil {
		best = &Cause{First: e.ID, site: site, shared: features}
		l.causes = append(l.causes, best)
		return best
	}
	best.shared = best.shared.sharedWith(features)
	best.Rule = l.essential(best.shared)
	return best
}

// tolerance is how many harmless exchanges a rule may match. At first there may be none. If deaths
// go on, the features are too coarse for their cause, and losing some checks is the lesser harm.
func (l *Learner) tolerance(site string) int {
	further := max(0, l.deaths[site]-2)
	return min(4*further*further, len(l.survived)/8)
}

func (l *Learner) survivors(rule Features) (n int) {
	for _, features := range l.survived {
		if features.includes(rule) {
			n++
		}
	}
	return n
}

// essential drops the features that the broker has survived, the commonest first, as long as
// the rule then matches no further harmless exchange.
func (l *Learner) essential(rule Features) Features {
	matched := l.survivors(rule)
	byCount := func(a, b string) int { return cmp.Compare(l.counts[b], l.counts[a]) }
	for _, feature := range slices.SortedStableFunc(slices.Values(rule), byCount) {
		rest := slices.DeleteFunc(slices.Clone(rule), func(f string) bool { return f == feature })
		if l.counts[feature] > 0 && len(rest) > 0 && l.survivors(rest) == matched {
			rule = rest
		}
	}
	return rule
}

// Suspicion rates how likely an exchange is to be fatal: 2 if it shares with a fatal exchange what no harmless
// exchange has, 1 if the broker has never survived one of its features, and otherwise 0.
func (l *Learner) Suspicion(e Exchange) int {
	l.read()
	features := e.Features()
	switch {
	case slices.ContainsFunc(l.causes, func(c *Cause) bool { return l.survivors(c.shared.sharedWith(features)) == 0 }):
		return 2
	case slices.ContainsFunc(features, func(f string) bool { return l.counts[f] == 0 }):
		return 1
	}
	return 0
}

// Avoid returns what is known to be fatal.
func (l *Learner) Avoid() Avoid {
	a := Avoid{IDs: l.ids}
	for _, c := range l.causes {
		if len(c.Rule) > 0 {
			a.Rules = append(a.Rules, c.Rule)
		}
	}
	return a
}
