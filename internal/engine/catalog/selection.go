package catalog

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// Selection says which checks a run has.
type Selection struct {
	Versions []string          // keys
	Select   []target.Selector // none: all
	Skip     []target.Selector
	Depth    probe.Depth
	Slow     bool
	OfClient bool // the checks are those of a client
}

// Checks returns the selected checks, or the reason why there are none. A statement
// selects every check that cites it, and skips those that are about it. A family is about
// many, so there a statement decides only which violations are reported.
func (s Selection) Checks(all []scheduler.Check) ([]scheduler.Check, error) {
	want, err := Resolve(s.Select, all)
	if err != nil {
		return nil, err
	}
	skip, err := Resolve(s.Skip, all)
	if err != nil {
		return nil, err
	}
	checks := slices.Concat(all, want.scenarios(all))
	for _, step := range []struct {
		drops func(scheduler.Check) bool
		why   string
	}{
		{func(c scheduler.Check) bool { return len(s.Select) > 0 && !want.selects(c) }, ": what is selected has none of its own; mqttcheck explain says why"},
		{func(c scheduler.Check) bool { return !slices.Contains(s.Versions, c.Version) }, ": -V leaves out the version of what is selected"},
		{skip.skips, ": --skip leaves none"},
		{func(c scheduler.Check) bool { return c.Deep && s.Depth != probe.DepthDeep }, " without --depth deep"},
		{func(c scheduler.Check) bool { return c.Slow && !s.Slow }, " without --slow"},
		{s.notQuick(want), " with --depth quick"},
	} {
		if checks = slices.DeleteFunc(checks, step.drops); len(checks) == 0 {
			return nil, errors.New("no check matches" + step.why)
		}
	}
	for i, c := range checks {
		if c.Family {
			checks[i].Wanted = func(scenario, key string) bool {
				version, _, _ := strings.Cut(key, "/")
				selected := len(s.Select) == 0 || want.Checks[c.ID] || want.Statements[key]
				return selected && slices.Contains(s.Versions, version) && !skip.Statements[key] && skip.Scenarios[scenario] == ""
			}
		}
	}
	return checks, nil
}

// scenarios returns a check for each scenario of the set.
func (s Set) scenarios(all []scheduler.Check) (checks []scheduler.Check) {
	for _, id := range slices.Sorted(maps.Keys(s.Scenarios)) {
		if i := slices.IndexFunc(all, func(c scheduler.Check) bool { return c.ID == s.Scenarios[id] }); i >= 0 {
			checks = append(checks, all[i].Scenario(id))
		}
	}
	return checks
}

func (s Set) names(c scheduler.Check) bool { return s.Checks[c.ID] || s.Scenarios[c.ID] != "" }

func (s Set) selects(c scheduler.Check) bool {
	return s.names(c) || slices.ContainsFunc(c.Keys, func(key string) bool { return s.Statements[key] })
}

func (s Set) skips(c scheduler.Check) bool {
	spec, isScenario := scenarioOf(c.ID)
	if c.Family || isScenario {
		return s.names(c) || isScenario && s.Checks[spec] || !slices.ContainsFunc(c.Keys, func(key string) bool { return !s.Statements[key] })
	}
	return s.names(c) || s.Statements[c.Keys[0]]
}
