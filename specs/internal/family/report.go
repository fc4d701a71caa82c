package family

import (
	"cmp"
	"maps"
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// A cause is what makes violations the same.
type cause struct {
	statement, rule string
}

func causeOf(o probe.Outcome) cause { return cause{o.Statement, o.Cause} }

// smallest returns for each cause the simplest scenario that shows it.
func (e *explorer) smallest() []probe.ScenarioReport {
	failing := slices.DeleteFunc(slices.Collect(maps.Values(e.results)), func(r *result) bool { return !r.played || len(r.violations) == 0 })
	slices.SortFunc(failing, func(a, b *result) int { return simpler(a.scenario, b.scenario) })
	var reports, larger []probe.ScenarioReport
	var minimal []*result
	seen := map[cause]bool{}
	for _, r := range failing {
		if r.unfinished.Load() || slices.ContainsFunc(minimal, func(m *result) bool { return r.contains(m.scenario) }) {
			larger = append(larger, e.unreduced(r))
			continue
		}
		first := func(o probe.Outcome) bool {
			return !seen[causeOf(o)] && !slices.ContainsFunc(minimal, func(m *result) bool { return m.explains(r.scenario, o) })
		}
		if slices.ContainsFunc(r.violations, first) {
			reports = append(reports, e.report(r, first))
		}
		if r.ending == violated {
			minimal = append(minimal, r)
		}
		for _, o := range r.violations {
			seen[causeOf(o)] = seen[causeOf(o)] || !o.General
		}
	}
	return withNewRules(withoutRepeatedGeneral(reports), larger)
}

// unreduced reports a scenario that may contain a failing one. It is no evidence for a narrower statement.
func (e *explorer) unreduced(r *result) probe.ScenarioReport {
	report := e.report(r, func(o probe.Outcome) bool { return !o.General || o.Broad != "" })
	for i, o := range report.Outcomes {
		if o.General {
			report.Outcomes[i].Statement = o.Broad
		}
	}
	return report
}

// withNewRules adds to some reports the violations in further ones that they do not show yet.
func withNewRules(reports, further []probe.ScenarioReport) []probe.ScenarioReport {
	shown := map[cause]bool{}
	repeats := func(o probe.Outcome) bool {
		c := cause{cmp.Or(o.Broad, o.Statement), o.Cause}
		before := shown[c]
		shown[c] = true
		return before
	}
	for _, r := range reports {
		for _, o := range r.Outcomes {
			repeats(o)
		}
	}
	for _, r := range further {
		if r.Outcomes = slices.DeleteFunc(r.Outcomes, repeats); len(r.Outcomes) > 0 {
			reports = append(reports, r)
		}
	}
	return reports
}

// explains tells whether a result is likely to have the same fault as a general violation in another
// scenario: it fails by the same rule, and both need one token. The other's statement is a guess
// from the tokens that they do not share.
func (r *result) explains(other scenario, o probe.Outcome) bool {
	return o.General && slices.ContainsFunc(other, func(t int) bool { return slices.Contains(r.scenario, t) }) &&
		slices.ContainsFunc(r.violations, func(own probe.Outcome) bool { return own.Cause == o.Cause && own.Verdict == "fail" })
}

// withoutRepeatedGeneral leaves of the general violations the first of each cause, if no exact
// one has that cause.
func withoutRepeatedGeneral(reports []probe.ScenarioReport) []probe.ScenarioReport {
	seen := map[cause]bool{}
	for _, r := range reports {
		for _, o := range r.Outcomes {
			seen[causeOf(o)] = seen[causeOf(o)] || !o.General
		}
	}
	for i, r := range reports {
		reports[i].Outcomes = slices.DeleteFunc(r.Outcomes, func(o probe.Outcome) bool {
			repeated := o.General && seen[causeOf(o)]
			seen[causeOf(o)] = true
			return repeated
		})
	}
	return slices.DeleteFunc(reports, func(r probe.ScenarioReport) bool { return len(r.Outcomes) == 0 })
}

// report returns a scenario with some of its violations.
func (e *explorer) report(r *result, wanted func(probe.Outcome) bool) probe.ScenarioReport {
	report := r.report
	report.ID, report.Name = e.SpecID(e.b.Version)+"/"+e.levels(r.scenario), e.name(r.scenario)
	report.Outcomes = slices.DeleteFunc(slices.Clone(report.Outcomes), func(o probe.Outcome) bool { return !wanted(o) })
	if len(r.violations) == 0 && (r.ending != completed || !r.played) {
		report.Outcomes = []probe.Outcome{{Verdict: "inconclusive", Reason: r.reason}}
		switch r.ending {
		case unsupported:
			report.Outcomes[0].Verdict = "unsupported"
		case skipped:
			report.Outcomes[0].Verdict = "skip"
		}
	}
	return report
}

func (e *explorer) summary(list []scenario, reports []probe.ScenarioReport) Result {
	sum, remedy := Result{Reports: reports, Survival: e.survival}, ""
	for _, s := range list {
		r := e.resultOf(s)
		switch {
		case r.played && r.ending == completed:
			sum.Completed++
			sum.Played.Played++
		case r.ending == violated:
			sum.Played.Played++
		case r.ending == unsupported:
			sum.Played.Unsupported++
		case r.ending == skipped:
			sum.Played.Skipped++
			remedy = cmp.Or(remedy, r.reason)
		case r.ending == blocked, !r.played && e.excluded(s):
			sum.Played.Blocked++
		default:
			sum.Played.Unplayed++
		}
		if sum.Reason == "" {
			sum.Reason = r.reason
		}
	}
	if sum.Played.Played+sum.Played.Blocked == 0 { // the spec is skipped if a scenario is
		sum.Reason = cmp.Or(remedy, sum.Reason)
	}
	sum.Cases = e.cases()
	return sum
}
