package record

import "slices"

// Played counts the scenarios of a family. probe.Played describes the fields.
type Played struct {
	Played      int `json:"played"`
	Unsupported int `json:"unsupported,omitempty"`
	Blocked     int `json:"blocked,omitempty"`
	Unplayed    int `json:"unplayed,omitempty"`
	Skipped     int `json:"skipped,omitempty"`
}

// Case is how one scenario of a family came out. Only the smallest scenario of each fault is also recorded as
// an attempt, with its texts and its trace.
type Case struct {
	ID string `json:"id"`
	// Verdict is Untested if the scenario was not played.
	Verdict Verdict `json:"verdict"`
	// Violations are those of all its plays, without texts and marks.
	Violations []Outcome `json:"violations,omitempty"`
	// Traits are set if the scenario fails and none of its parts does. See judge.Traits.
	Traits []string `json:"traits,omitempty"`
}

// Selection tells whether the user has selected a statement for the scenario with an id.
// Nil selects everything.
type Selection func(id, key string) bool

// Split makes each scenario of a family a check of its own. A scenario cites the statements that it
// violates, and the family no longer does. A scenario without a violation cites those of its family.
func (a Attempt) Split(selected Selection) (family Attempt, scenarios []Attempt) {
	family = a
	family.Scenarios, family.Cites = nil, slices.Clone(a.Cites)
	family.Cases = selected.tag(a.Cases)
	for _, s := range a.Scenarios {
		s.Source, s.Position, s.Cites = a.Source, a.Position, a.Cites
		if violated := s.statements(); len(violated) > 0 {
			family.Cites = slices.DeleteFunc(family.Cites, func(key string) bool { return slices.Contains(violated, key) })
			s.Outcomes = selected.outcomesOf(s)
			if s.Cites = s.statements(); len(s.Cites) == 0 {
				continue
			}
		}
		scenarios = append(scenarios, s)
	}
	return family, scenarios
}

// statements returns those that the outcomes name.
func (a Attempt) statements() (keys []string) {
	for _, o := range a.Outcomes {
		if o.Statement != "" && !slices.Contains(keys, o.Statement) {
			keys = append(keys, o.Statement)
		}
	}
	return keys
}

// tag returns the cases with an excuse on each violation that is not selected.
func (selected Selection) tag(cases []Case) []Case {
	if selected == nil {
		return cases
	}
	cases = slices.Clone(cases)
	for i, c := range cases {
		cases[i].Violations = slices.Clone(c.Violations)
		for j, o := range c.Violations {
			wanted := selected(c.ID, o.Statement) || o.Broad != "" && selected(c.ID, o.Broad)
			if !wanted {
				cases[i].Violations[j].Excuse = Unselected
			}
		}
	}
	return cases
}

// outcomesOf returns the outcomes of a scenario without the statements that are not selected.
func (selected Selection) outcomesOf(s Attempt) (list []Outcome) {
	omits := func(key string) bool { return key != "" && selected != nil && !selected(s.ID, key) }
	for _, o := range s.Outcomes {
		if omits(o.Broad) {
			o.Broad = ""
		}
		if omits(o.Statement) {
			if o.Statement = o.Broad; o.Broad == "" {
				continue
			}
		}
		list = append(list, o)
	}
	return list
}
