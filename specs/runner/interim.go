package runner

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/reduce"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
)

// follower returns a function that prints the title of each new failure while the run goes on, begins to
// reduce it, and tells whether there is one. It is nil if nobody needs to know.
func (p plan) follower(profile preflight.Profile, reducer *reduce.Reducer, show *progress) func(scheduler.Interim) bool {
	silent := p.Progress == nil || p.Quiet
	if silent && !p.FailFast && reducer == nil {
		return nil
	}
	info, announced := p.info(profile), map[string]bool{}
	return func(found scheduler.Interim) bool {
		*record.In(&info), info.Incidents = found.Record, found.Incidents
		result := reports.Build(info, nil)
		if reducer != nil {
			reducer.Follow(result)
		}
		for _, f := range settledFailures(result, found.Settled) {
			if !announced[f.ID] && !silent && f.Kind == reports.Violation { // the scheduler announces incidents
				show.Say("found: %s", reports.Visible(f.Title))
			}
			announced[f.ID] = true
		}
		newDeath := func(f reports.Finding) bool { return f.Severity == reports.Critical && !f.Known }
		return len(announced) > 0 || slices.ContainsFunc(result.Findings, newDeath)
	}
}

// settledFailures returns the findings in which one of the settled checks fails beyond the baseline.
func settledFailures(r reports.Result, settled map[string]bool) []reports.Finding {
	failed := map[string][]string{} // the statements of each check
	for _, s := range r.Statements {
		for _, c := range s.Checks {
			if id := cmp.Or(c.SeenIn, c.ID); c.Verdict == reports.Fail && !c.Known {
				failed[id] = append(failed[id], s.ID)
			}
		}
	}
	return slices.DeleteFunc(r.Findings, func(f reports.Finding) bool {
		violates := func(key string) bool { return slices.Contains(f.Statements, key) }
		proves := func(id string) bool {
			return settled[id] && (f.Kind != reports.Violation || slices.ContainsFunc(failed[id], violates))
		}
		return f.Known || f.Severity == reports.Warning || !slices.ContainsFunc(f.Checks, proves)
	})
}
