package reports

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// An explanation is a failure, and the traits of the history in which it showed.
type explanation struct {
	statement string
	traits    []string
	cause     string // of a general violation: it does not explain another of its own kind
}

// deferGeneral keeps a general violation from accusing its statement where another failure of
// the run may explain it: one whose history has no trait that its own lacks.
func deferGeneral(outcomes []outcome) {
	deferMissingWills(outcomes)
	var known []explanation
	for _, o := range outcomes {
		known = append(known, o.exactFailures()...)
	}
	for _, o := range outcomes {
		for i, f := range o.judgements {
			if !f.General || !f.Verdict.accuses() {
				continue
			}
			at := slices.IndexFunc(known, func(e explanation) bool {
				return e.cause != f.Cause && !slices.ContainsFunc(e.traits, func(t string) bool { return !slices.Contains(o.traits, t) })
			})
			if at >= 0 {
				o.judgements[i] = f.explainedBy(known[at].statement)
			} else if f.Verdict == Fail {
				known = append(known, explanation{f.Statement, o.traits, f.Cause})
			}
		}
	}
}

// deferMissingWills keeps a scenario from failing for a will that has not arrived, where a check
// that waits longer has seen the broker publish wills late: that is only a warning.
func deferMissingWills(outcomes []outcome) {
	late := ""
	for _, o := range outcomes {
		for _, f := range o.judgements {
			if f.Verdict == Warn && strings.HasSuffix(o.subject(f), "/3.1.2.5-will-promptly") {
				late = o.subject(f)
			}
		}
	}
	for _, o := range outcomes {
		for i, f := range o.judgements {
			if late != "" && f.Cause == "will-missing" && f.Verdict.accuses() {
				o.judgements[i] = f.explainedBy(late)
			}
		}
	}
}

func (f judgement) explainedBy(statement string) judgement {
	f.Verdict, f.BlockedBy = Inconclusive, statement
	f.Reason = "the violation of " + statement + " may explain this: " + f.Reason
	return f
}

// exactFailures returns the failures of statements on what a server does or has to accept.
func (o outcome) exactFailures() (list []explanation) {
	add := func(key string) {
		if s, ok := normative.Lookup(key); ok && (s.Actor != "client" || s.Basis == "" && !slices.Contains(o.traits, "invalid")) {
			list = append(list, explanation{statement: key, traits: o.traits})
		}
	}
	for _, f := range slices.Concat(o.judgements, o.standing.Judged) {
		if f.Verdict == Fail && !f.General {
			add(o.subject(f))
		}
	}
	for _, v := range o.standing.Violations {
		add(v.Key)
	}
	return list
}
