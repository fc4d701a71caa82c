package grade

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/base/order"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
)

// attribute decides which statements the general violations fail. It never withdraws one.
func (g grading) attribute() {
	type general struct {
		*sheet
		*Decision
	}
	var open []general
	for _, s := range g.sheets {
		for _, d := range s.decisions() {
			if d.General && d.Verdict.IsViolation() {
				open = append(open, general{s, d})
			}
		}
	}
	// A reduced or simple history can hold the cause of a richer one, but not the reverse.
	slices.SortStableFunc(open, func(a, b general) int {
		return cmp.Or(order.FalseFirst(!a.generated(), !b.generated()), cmp.Compare(len(a.Traits), len(b.Traits)))
	})
	faults := g.exactFaults()
	for _, v := range open {
		d := v.Decision
		// The parts of a scenario that fails only sometimes may have passed by chance.
		reduced := v.generated() && d.Confirmation.Result != record.Intermittent
		cause := cmp.Or(d.FollowsFrom, causeOf(d, faults))
		// Without a broad statement, the violation would show nowhere but under its cause.
		if wouldMove := d.Broad == "" && cause != "" && cause != d.Statement; wouldMove && d.FollowsFrom == "" {
			cause = causeOf(d, likelyCauses(d, faults))
			reduced = false
		}
		d.attribute(cause, reduced)
		if d.FollowsFrom == "" && d.Verdict == record.Fail {
			faults = append(faults, faultOf(d))
		}
	}
	for _, v := range open {
		if slices.Contains(v.Rules, CommonCause) {
			g.doubtUnexplained(v.Decision, faults)
		}
	}
	for _, f := range faults {
		f.MayFollowFrom = otherCauses(f, faults)
	}
}

// doubtUnexplained is for a scenario that another failure explains. Its family reports no further scenario with the
// same violation. If that failure does not explain one of those, the statement cannot pass.
func (g grading) doubtUnexplained(d *Decision, faults []fault) {
	family, _ := checkid.FamilySpec(d.Check.ID)
	same := func(o record.Outcome) bool {
		return o.Accuses() && o.Statement == d.seen.Statement && o.Cause == d.Cause
	}
	for _, s := range g.sheets {
		if s.ID != family || s.role != counting {
			continue
		}
		for _, c := range s.Cases {
			if c.Traits == nil || !slices.ContainsFunc(c.Violations, same) {
				continue
			}
			history := &record.Attempt{Traits: c.Traits, Trace: d.Evidence.Trace}
			if causeOf(&Decision{Outcome: d.seen, Evidence: history}, faults) != "" {
				continue
			}
			doubt := s.decision(record.Outcome{
				Verdict: record.Inconclusive, Statement: d.seen.Statement, Cause: d.Cause, Rules: []record.Rule{SecondRun},
				Reason: "not confirmed: " + c.ID + " shows a violation; select that scenario to get a verdict",
			})
			doubt.doubts = []string{doubt.Statement}
			s.unreported = append(s.unreported, doubt)
			return
		}
	}
}

// attribute charges a general violation, given the failed statement whose cause its history contains,
// if any. The narrower statement that the history points to fails only on evidence: the history is
// reduced, and contains the cause of no other failure.
func (d *Decision) attribute(cause string, reduced bool) {
	otherCause := cause != "" && cause != d.Statement
	switch d.FollowsFrom = cause; {
	case !otherCause && (reduced || d.Broad == d.Statement):
		d.FollowsFrom = ""
	case d.Broad != "":
		d.change(BroadStatement, d.Verdict, d.Broad)
	case cause != "":
		d.change(CommonCause, d.Verdict, cause)
	default:
		d.change(UncertainStatement, record.Warn, d.Statement)
		d.Observed += "\nThe trace does not show whether this statement or a related one is violated."
	}
}

// addBroad has each failure of a narrower statement fail its broad one too.
func (s *sheet) addBroad() {
	for _, list := range []*[]*Decision{&s.own, &s.judged} {
		for _, d := range *list {
			if d.Verdict == record.Fail && d.Broad != "" && d.Broad != d.Statement {
				broad := *d
				broad.change(BroadStatement, d.Verdict, d.Broad)
				broad.FollowsFrom = d.Statement
				*list = append(*list, &broad)
			}
		}
	}
}
