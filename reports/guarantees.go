package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/order"
	"github.com/mqttcheck/mqttcheck/internal/verdict/findings"
	"github.com/mqttcheck/mqttcheck/internal/verdict/guarantee"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// guaranteeRow is what a result says of one guarantee. Its fields are exported for the templates.
type guaranteeRow struct {
	guarantee.Guarantee
	State guaranteeState
	// Note qualifies a state other than hasFindings.
	Note string
	// Findings break the guarantee. Those that conforming peers can meet come first.
	Findings []Finding
}

// guaranteeState is how a guarantee came out, in the words of the reports.
type guaranteeState string

const (
	hasFindings  guaranteeState = "broken"
	noFaultFound guaranteeState = "no fault found"
	partlyTested guaranteeState = "partly tested"
	notOffered   guaranteeState = "not offered"
	notTested    guaranteeState = "not tested"
	notPublished guaranteeState = "not published" // see [Result.storesOnlyFailures]
)

// guarantees returns the summary of a result. A campaign has none.
func (r Result) guarantees() (rows []guaranteeRow) {
	if r.Campaign != nil {
		return nil
	}
	all := slices.Concat(r.Findings, r.findingsOfBareVerdicts())
	slices.SortStableFunc(all, func(a, b Finding) int { return order.FalseFirst(a.Peer == violating, b.Peer == violating) })
	evidence := r.statementsByGuarantee()
	for _, g := range guarantee.All {
		if r.subject().IsClient() && !g.OfClients {
			continue
		}
		row := guaranteeRow{Guarantee: g, State: hasFindings}
		for _, f := range all {
			if f.breaks(g.ID) {
				row.Findings = append(row.Findings, f)
			}
		}
		if len(row.Findings) == 0 {
			row.State, row.Note = r.stateWithoutFindings(g, evidence[g.ID])
		}
		rows = append(rows, row)
	}
	noteLossesAtOtherQoS(rows)
	return rows
}

// breaks tells whether a finding belongs to a row. One that names no guarantee of this release must not get lost.
func (f Finding) breaks(id guarantee.ID) bool {
	named := func(g guarantee.Guarantee) bool { return slices.Contains(f.Guarantees, string(g.ID)) }
	return slices.Contains(f.Guarantees, string(id)) || id == guarantee.Protocol && !slices.ContainsFunc(guarantee.All, named)
}

// findingsOfBareVerdicts returns a finding for each violated statement that has none, as in an early stored result.
func (r Result) findingsOfBareVerdicts() (list []Finding) {
	covered := map[string]bool{}
	for _, f := range r.Findings {
		for _, key := range f.Statements {
			covered[key] = covered[key] || f.Kind == Violation
		}
	}
	for _, s := range r.Statements {
		if !s.Verdict.accuses() || covered[s.ID] {
			continue
		}
		f := Finding{Kind: Violation, Severity: Warning, Statements: []string{s.ID}, Title: s.ID + " is violated: " + s.Summary}
		if s.Verdict == Fail {
			f.Severity = Failure
		}
		f.setImpact(findings.ImpactOfStatement(s.ID, r.subject().IsClient()))
		list = append(list, f)
	}
	return list
}

// statementsByGuarantee returns the statements by which to measure how well each guarantee was tested.
func (r Result) statementsByGuarantee() map[guarantee.ID][]Statement {
	guaranteesOf := testedOnBroker
	if r.subject().IsClient() {
		guaranteesOf = testedOnClient
	}
	byID := map[guarantee.ID][]Statement{}
	for _, s := range r.Statements {
		for _, id := range guaranteesOf(s) {
			byID[id] = append(byID[id], s)
		}
	}
	return byID
}

// testedOnBroker returns the guarantees for which a statement counts. Only numbered statements count.
func testedOnBroker(s Statement) []guarantee.ID {
	switch n, _ := normative.Lookup(s.ID); {
	case !n.Numbered || !n.Observable():
		return nil
	case guarantee.AboutInvalidInput(s.ID):
		return []guarantee.ID{guarantee.Validation}
	}
	return orProtocol(guarantee.Of(s.ID))
}

// testedOnClient is testedOnBroker for a client, which must not send invalid packets and must reject them too. That
// it leaves a message intact is no numbered statement, so other statements count if they were tried.
func testedOnClient(s Statement) []guarantee.ID {
	switch n, _ := normative.Lookup(s.ID); {
	case !n.Numbered && !s.wasTried():
		return nil
	case n.Actor == "both" && guarantee.AboutInvalidInput(s.ID):
		return append(guarantee.Of(s.ID), guarantee.Validation)
	}
	return orProtocol(guarantee.Of(s.ID))
}

func orProtocol(ids []guarantee.ID) []guarantee.ID {
	if len(ids) == 0 {
		return []guarantee.ID{guarantee.Protocol}
	}
	return ids
}

// stateWithoutFindings tells how well a guarantee was tested.
func (r Result) stateWithoutFindings(g guarantee.Guarantee, statements []Statement) (_ guaranteeState, note string) {
	switch {
	case r.lacksFeature(g.Feature):
		return notOffered, ""
	case r.storesOnlyFailures():
		return notPublished, ""
	case g.ID == guarantee.Running:
		return r.stateOfRunning()
	case g.ID == guarantee.Restarts:
		return r.stateOfRestarts()
	case g.ID == guarantee.Shared && r.lacks(normative.V5) && r.choice("v311/4.7.2-share-filter") == "shared":
		return notTested, "it works in MQTT 3.1.1, which has no rules for it"
	}
	var tested, unsupported int
	for _, s := range statements {
		switch {
		case s.Verdict == Unsupported || r.lacks(s.Version()):
			unsupported++
		case s.wasTried():
			tested++
		}
	}
	switch testable := len(statements) - unsupported; {
	case testable == 0 && unsupported > 0:
		return notOffered, ""
	case tested == 0:
		return notTested, ""
	case 2*tested < testable:
		return partlyTested, fmt.Sprintf("%d of %d statements", tested, testable)
	}
	return noFaultFound, ""
}

// wasTried tells whether a check has set out to test the statement, and has come to a verdict. The checks that only
// watch the packets of others do not count.
func (s Statement) wasTried() bool {
	decided := func(v Verdict) bool { return v == Pass || v == Info || v.accuses() }
	own := func(c Check) bool { return !c.sumsUp() && decided(c.Verdict) }
	return decided(s.Verdict) && (len(s.Checks) == 0 || slices.ContainsFunc(s.Checks, own))
}

// lacksFeature tells whether every version that has tried a feature lacks it.
func (r Result) lacksFeature(name string) (lacks bool) {
	for _, f := range r.Broker.Features {
		if f.Name == name && f.State != "absent" {
			return false
		}
		lacks = lacks || f.Name == name
	}
	return lacks
}

func (r Result) stateOfRunning() (_ guaranteeState, note string) {
	switch {
	case r.Summary.ByVerdict.Judged() == 0:
		return notTested, ""
	case r.Run.BrokerGone:
		return notTested, r.subject().gone()
	case r.stored() && r.Findings == nil:
		return notPublished, ""
	case r.Run.Partial || r.Run.Safe || len(r.Run.Selectors) > 0:
		return partlyTested, "not all checks ran"
	}
	return noFaultFound, ""
}

// stateOfRestarts goes by what the broker has kept, since the specification does not require it to keep anything.
func (r Result) stateOfRestarts() (_ guaranteeState, note string) {
	after := func(event string) string { return cmp.Or(r.choice("v5/4.1-"+event), r.choice("v311/4.1-"+event)) }
	switch stopped := after("stopped"); {
	case stopped == "":
		return notTested, ""
	case stopped == "none":
		return notOffered, "a restart loses all state"
	case !strings.Contains(stopped, "all-queued"):
		return notOffered, "a restart loses Sessions or their queued messages"
	case !strings.Contains(stopped, "all-retained") && !r.lacksFeature("retain"):
		return notOffered, "a restart loses retained messages"
	case after("killed") != "" && after("killed") != stopped:
		return noFaultFound, "state survives a clean stop, but a kill loses some or all of it"
	}
	return noFaultFound, ""
}

// choice returns the first choice that was observed for a key, or "".
func (r Result) choice(key string) string {
	for _, o := range r.Observations {
		if o.Key == key {
			return o.Choice
		}
	}
	return ""
}

// noteLossesAtOtherQoS qualifies a clean row for QoS 1 or 2. Most checks use only one QoS, so a loss that they have
// seen may happen at the other too.
func noteLossesAtOtherQoS(rows []guaranteeRow) {
	at := func(id guarantee.ID) *guaranteeRow {
		return &rows[slices.IndexFunc(rows, func(row guaranteeRow) bool { return row.ID == id })]
	}
	note := func(row, other *guaranteeRow, qos int) {
		if row.State == noFaultFound && slices.ContainsFunc(other.Findings, func(f Finding) bool { return f.Category == loss }) {
			row.State, row.Note = partlyTested, fmt.Sprintf("the losses at QoS %d may happen here too", qos)
		}
	}
	note(at(guarantee.QoS1), at(guarantee.QoS2), 2)
	note(at(guarantee.QoS2), at(guarantee.QoS1), 1)
}
