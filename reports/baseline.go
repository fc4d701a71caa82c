package reports

import (
	"fmt"
	"slices"
	"strings"
)

// Known is one line of a baseline: what a check may say of a statement without
// a run failing for it.
type Known struct {
	Verdict   Verdict // Fail, which covers Inconclusive, or Inconclusive alone
	Statement string
	Check     string // its id, or its name in a released version; "": every check of the statement
}

func (k Known) String() string {
	return strings.TrimSpace(fmt.Sprintf("%s %s %s", k.Verdict, k.Statement, k.Check))
}

// id returns the id of the check that the line is about, or "" when it is about
// every check of the statement.
func (k Known) id() string {
	if id, released := successor(versionOf(k.Statement), k.Check); released {
		return id
	}
	return k.Check
}

// covered returns the checks that the line is about, whatever came of them, of
// those of its statement as [checksByKey] has them.
func (k Known) covered(checks map[string][]*Check) []*Check {
	if list := checks[k.id()]; list != nil {
		return list
	}
	// A check without an id is known by its name, which a comment may follow.
	if _, released := successor(versionOf(k.Statement), k.Check); released || checks[k.Check] != nil {
		return checks[k.Check]
	}
	if name, _, _ := strings.Cut(k.Check, " #"); name != "" {
		return checks[name]
	}
	return nil
}

// checksByKey indexes the checks of a statement by id and by name; "" has all.
func checksByKey(s Statement) map[string][]*Check {
	index := map[string][]*Check{}
	for i, c := range s.Checks {
		if c.Elsewhere {
			continue
		}
		for _, key := range []string{"", c.ID, oneLine(c.Name)} {
			index[key] = append(index[key], &s.Checks[i])
		}
	}
	return index
}

// expects tells whether the line accepts what came of a check that it covers.
func (k Known) expects(v Verdict) bool {
	return v == k.Verdict || v == Inconclusive
}

// Baseline is how a result stands to the baseline that the run was given.
type Baseline struct {
	File  string   `json:"file"`
	Fixed []string `json:"fixed"` // lines of it whose checks came out well
}

// compareWith marks the checks whose outcome was known, and finds the lines
// that are of no use any more.
func (r *Result) compareWith(file string, list []Known) {
	r.Baseline = &Baseline{File: file, Fixed: []string{}}
	of := map[string][]Known{}
	seen := map[Known]bool{}
	for _, k := range list {
		if !seen[k] {
			seen[k] = true
			of[k.Statement] = append(of[k.Statement], k)
		}
	}
	whole := !r.Run.Partial && len(r.Run.Selectors) == 0
	for _, s := range r.Statements {
		checks := checksByKey(s)
		for _, k := range of[s.ID] {
			ran, well := false, true
			for _, c := range k.covered(checks) {
				bad := c.Verdict == Fail || c.Verdict == Inconclusive
				ran, well = true, well && !bad && c.Verdict != Error && c.Verdict != Skip
				if c.Name == StandingCheck && !whole {
					well = false // the packets that break it may not have been asked for
				}
				c.Known = c.Known || bad && k.expects(c.Verdict)
			}
			if ran && well {
				r.Baseline.Fixed = append(r.Baseline.Fixed, k.String())
			}
		}
	}
}

// counts tells whether the check can make a run fail. One that failed or warned
// for another statement is not inconclusive itself, though it leaves this one
// undecided.
func (c Check) counts() bool {
	return c.Verdict == Fail || c.Verdict == Error || c.Verdict == Inconclusive && !c.Elsewhere
}

// since tells how a statement stands to the baseline: "new", "known", or "" when
// nothing is held against it or there was no baseline.
func (r Result) since(s Statement) string {
	switch {
	case r.Baseline == nil || !slices.ContainsFunc(s.Checks, Check.counts):
		return ""
	case slices.ContainsFunc(s.Checks, func(c Check) bool { return c.counts() && !c.Known }):
		return "new"
	}
	return "known"
}

// sinceBaseline says in a sentence what has changed since the baseline.
func (r Result) sinceBaseline() string {
	if r.Baseline == nil {
		return ""
	}
	n := map[string]int{}
	for _, s := range r.Statements {
		n[r.since(s)]++
	}
	return fmt.Sprintf("Since the baseline: %d new, %d known, %d fixed.", n["new"], n["known"], len(r.Baseline.Fixed))
}
