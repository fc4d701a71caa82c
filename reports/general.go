package reports

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// deferGeneral keeps a general violation from accusing its statement where another failure
// of the run may explain it. Without one, the general violations with the first cause stand.
func deferGeneral(outcomes []outcome) {
	explanation, cause := exactFailure(outcomes), ""
	for _, o := range outcomes {
		for i, f := range o.judgements {
			switch {
			case !f.General || !f.Verdict.accuses() || f.Cause == cause && cause != "":
			case explanation != "":
				f.Verdict, f.BlockedBy = Inconclusive, explanation
				f.Reason = "the violation of " + explanation + " may explain this: " + f.Reason
				o.judgements[i] = f
			case f.Verdict == Fail:
				explanation, cause = f.Statement, f.Cause
			}
		}
	}
}

// exactFailure returns the first statement on what a server does that has failed, or "".
func exactFailure(outcomes []outcome) string {
	for _, o := range outcomes {
		var failed []string
		for _, f := range slices.Concat(o.judgements, o.standing.Judged) {
			if f.Verdict == Fail && !f.General {
				failed = append(failed, o.subject(f))
			}
		}
		for _, v := range o.standing.Violations {
			failed = append(failed, v.Key)
		}
		for _, key := range failed {
			if s, ok := normative.Lookup(key); ok && s.Actor != "client" {
				return key
			}
		}
	}
	return ""
}
