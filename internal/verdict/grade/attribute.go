package grade

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// attribute decides which statements the general violations fail. It never withdraws one.
//
// The broad statement always fails. The narrower one that the history points to fails only on
// evidence: the history is reduced, and does not contain the cause of another failure. A violation
// without a broad statement that does contain such a cause is one more instance of that failure.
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
	if len(open) == 0 {
		return
	}
	// A reduced or simple history can hold the cause of a richer one, but not the reverse.
	slices.SortStableFunc(open, func(a, b general) int {
		return cmp.Or(trueFirst(a.generated(), b.generated()), cmp.Compare(len(a.Traits), len(b.Traits)))
	})
	faults := g.exactFaults()
	for _, v := range open {
		s, d := v.sheet, v.Decision
		if d.FollowsFrom == "" {
			d.FollowsFrom = causeOf(d, faults)
		}
		if d.FollowsFrom == d.Statement {
			d.FollowsFrom = ""
		}
		switch {
		case d.Broad == d.Statement:
		case d.Broad == "":
			d.change(CommonCause, d.Verdict, cmp.Or(d.FollowsFrom, d.Statement))
		case d.FollowsFrom != "" || !s.generated() || d.Verdict != record.Fail:
			d.change(BroadStatement, d.Verdict, d.Broad)
		}
		if d.FollowsFrom == "" && d.Verdict == record.Fail {
			faults = append(faults, faultOf(d))
		}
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

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
