package reports

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/findings"
	"github.com/mqttcheck/mqttcheck/internal/verdict/guarantee"
)

// Peer is the kind of client with which a broker's fault occurs, or the kind of server for a client's fault.
type Peer string

const (
	conforming = Peer(findings.Conforming)
	violating  = Peer(findings.Violating)
)

func (f *Finding) setImpact(impact findings.Impact) {
	f.Peer = Peer(impact.Peer)
	f.Guarantees = nil
	for _, id := range impact.Guarantees {
		f.Guarantees = append(f.Guarantees, string(id))
	}
}

// rankFindings completes the impact of the findings, and orders them by who is hurt.
func (r *Result) rankFindings() {
	var violationsOf func(Finding) []findings.Violation
	for i := range r.Findings {
		f := &r.Findings[i]
		switch {
		case f.Peer != "" || len(f.Guarantees) > 0:
		case f.Kind != Violation || r.Campaign != nil:
			f.setImpact(r.impactOfExchange(*f))
		default: // an earlier release has written it
			if violationsOf == nil {
				violationsOf = r.violationsByFinding()
			}
			if members := violationsOf(*f); len(members) > 0 {
				f.setImpact(findings.ImpactOf(members))
			}
		}
	}
	slices.SortStableFunc(r.Findings, compareHarm)
}

// violationsByFinding returns a look-up of the violations that a finding sums up. It returns each violation once.
func (r Result) violationsByFinding() func(Finding) []findings.Violation {
	_, all := r.failedChecks()
	byCheck := map[string][]findings.Violation{}
	for _, v := range all {
		byCheck[v.Check] = append(byCheck[v.Check], v)
	}
	return func(f Finding) (members []findings.Violation) {
		for _, id := range f.Checks {
			var others []findings.Violation
			for _, v := range byCheck[id] {
				if slices.Contains(f.Statements, v.Statement) {
					members = append(members, v)
				} else {
					others = append(others, v)
				}
			}
			byCheck[id] = others
		}
		return members
	}
}

// impactOfExchange returns the impact of a finding that no check accounts for.
func (r Result) impactOfExchange(f Finding) (impact findings.Impact) {
	switch {
	case f.Category == missingValidation:
		impact.Peer = findings.Violating
	case len(f.Trace) > 0:
		impact.Peer = findings.PeerOf(typedEvents(f.Trace), f.statement(), r.subject().IsClient())
	}
	switch {
	case r.Campaign != nil:
	case f.Kind == lateResume:
		impact = findings.Impact{Peer: findings.Conforming, Guarantees: []guarantee.ID{guarantee.Sessions}}
	case f.Kind == lateQoS0:
		impact = findings.Impact{Peer: findings.Conforming, Guarantees: []guarantee.ID{guarantee.Messages}}
	default:
		impact.Guarantees = []guarantee.ID{guarantee.Running}
	}
	return impact
}

// harmRank puts crashes first, then what conforming peers can meet, and missing validation last.
func (f Finding) harmRank() int {
	switch {
	case f.Category == crash || f.Severity == Critical:
		return 0
	case f.Peer != violating:
		return 1
	case f.Category != missingValidation:
		return 2
	}
	return 3
}

func compareHarm(a, b Finding) int {
	return cmp.Or(
		cmp.Compare(a.harmRank(), b.harmRank()),
		cmp.Compare(slices.Index(severities, a.Severity), slices.Index(severities, b.Severity)),
		cmp.Compare(slices.Index(categories, a.Category), slices.Index(categories, b.Category)))
}
