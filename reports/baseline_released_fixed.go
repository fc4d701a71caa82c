package reports

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/checkid"
)

// evidence tells which entries a run may remove from a baseline. It demands more than
// [Baseline.Fixed], which only advises: what has not been tested is never called fixed.
type evidence struct {
	Result
	statements map[string]Statement
	// clean has the id of each check and family that ran, and whether all of it conformed.
	clean map[string]bool
}

func evidenceOf(r Result) evidence {
	e := evidence{Result: r, statements: map[string]Statement{}, clean: map[string]bool{}}
	for _, s := range r.Statements {
		e.statements[s.ID] = s
		for _, c := range s.Checks {
			id := familyOrCheck(c.ID)
			before, seen := e.clean[id]
			e.clean[id] = c.conforms() && (before || !seen)
		}
	}
	return e
}

// familyOrCheck returns the family of a scenario, and any other id as it is.
func familyOrCheck(id string) string {
	if family, ok := checkid.FamilySpec(id); ok {
		return family
	}
	return id
}

// conforms tells whether the check reached a verdict and found nothing. A warning is a failure under --strict.
func (c Check) conforms() bool {
	return (c.Verdict == Pass || c.Verdict == Info || c.Verdict == Unsupported) && c.Confirmation != intermittent
}

// whole tells whether the run went through the whole suite of its versions.
func (r Result) whole() bool { return !r.Run.Partial && !r.Run.Safe && len(r.Run.Selectors) == 0 }

// fixed tells whether all that an entry could accept was tested, and conforms.
func (e evidence) fixed(k Known) bool {
	if e.Campaign != nil || k.ofCampaign() {
		return false
	}
	id, s := k.id(), e.statements[k.Statement]
	_, scenario := checkid.FamilySpec(id)
	// An entry does not say at which depth its scenario failed. A client has no scenarios.
	deepest := e.Run.Depth == "deep" || e.subject().IsClient()
	playedAll := e.whole() && deepest && e.Run.Scenarios.Unplayed+e.Run.Scenarios.Skipped == 0
	covered := k.covered(checksByKey(s))
	conforms := len(covered) > 0 && !slices.ContainsFunc(covered, func(c *Check) bool { return !c.conforms() })
	switch {
	case isAcceptable(k.Statement):
		return e.incidentFixed(k) && (!scenario || playedAll)
	case scenario:
		return playedAll && e.clean[familyOrCheck(id)]
	case isTrial(id):
		return slices.ContainsFunc(e.Broker.Features, func(f Feature) bool {
			return id == checkid.Profile(f.Version, f.Name) && f.State == "works"
		})
	case checkid.SumsUp(id), id == anyScenario:
		return playedAll && s.Verdict == Pass
	case id == "":
		return e.whole() && conforms
	case len(covered) == 0: // the check does not cite the statement
		return e.clean[id]
	}
	return conforms
}

// incidentFixed is fixed for an entry on a stall or another finding without a statement.
func (e evidence) incidentFixed(k Known) bool {
	recurred := slices.ContainsFunc(e.Findings, func(f Finding) bool { return f.Kind == k.Statement })
	if recurred || !e.whole() || e.subject().IsClient() != isBreakdown(k.Statement) {
		return false
	}
	if k.Check == "" {
		return len(e.Run.Versions) == len(protocolVersions)
	}
	return e.clean[familyOrCheck(k.Check)]
}
