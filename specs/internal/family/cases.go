package family

import (
	"maps"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// cases returns how each scenario came out, including those that were played to reduce another.
func (e *explorer) cases() []record.Case {
	spec := e.SpecID(e.b.Version)
	list := make([]record.Case, 0, len(e.results))
	failing := slices.DeleteFunc(slices.Collect(maps.Values(e.results)), func(r *result) bool { return r.ending != violated })
	for _, levels := range slices.Sorted(maps.Keys(e.results)) {
		r := e.results[levels]
		violations := slices.Concat(r.earlier, brief(r.violations, record.Excuse{}))
		c := record.Case{ID: spec + "/" + levels, Verdict: r.verdict(), Violations: violations}
		isPart := func(other *result) bool { return other != r && r.contains(other.scenario) }
		if r.ending == violated && !r.long() && !r.unfinished.Load() && !slices.ContainsFunc(failing, isPart) {
			c.Traits = r.report.Traits
		}
		list = append(list, c)
	}
	return list
}

func (r *result) verdict() record.Verdict {
	switch {
	case !r.played:
		return record.Untested
	case r.ending == violated:
		return record.Fail
	case len(r.violations) > 0:
		return record.Warn
	case r.ending == completed:
		return record.Pass
	case r.ending == unsupported:
		return record.Unsupported
	case r.ending == skipped:
		return record.Skip
	}
	return record.Inconclusive
}

// setAside takes some violations out of the report of a scenario, and keeps them for its case.
func (r *result) setAside(which func(probe.Outcome) bool, excuse record.Excuse) {
	chosen := slices.DeleteFunc(slices.Clone(r.violations), func(o probe.Outcome) bool { return !which(o) })
	r.earlier = append(r.earlier, brief(chosen, excuse)...)
	r.violations = slices.DeleteFunc(r.violations, which)
	r.report.Outcomes = slices.DeleteFunc(r.report.Outcomes, which)
}

func anyViolation(probe.Outcome) bool { return true }

// brief returns violations without their texts, which may hold credentials, and without their marks.
func brief(violations []probe.Outcome, excuse record.Excuse) (list []record.Outcome) {
	for _, o := range violations {
		list = append(list, record.Outcome{
			Verdict: record.Verdict(o.Verdict), Statement: o.Statement, Cause: o.Cause, Identity: o.Identity,
			Absence: o.Absence, General: o.General, Broad: o.Broad, Excuse: excuse,
		})
	}
	return list
}
