package reports

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// graded returns the verdict on a violation of a statement, given the one that its
// observer proposes. Every failure and warning of a result has passed through here.
func graded(key string, proposed Verdict, strict bool) Verdict {
	s, _ := normative.Lookup(key)
	switch {
	case !proposed.accuses():
		return proposed
	case strict:
		return Fail
	case s.Level() == "SHOULD":
		return Warn
	}
	return proposed
}

// grade gives the judgements of a spec their final verdicts.
func (o *outcome) grade(strict bool) {
	final := func(f judgement) judgement {
		f = o.confirm(f)
		f.Verdict = graded(o.subject(f), f.Verdict, strict)
		return f
	}
	var blocker judgement // the first violation of the history that breaks a premise
	for i, proposed := range o.standing.Judged {
		f := final(proposed)
		if blocker.Statement == "" && proposed.Verdict == Fail && f.Verdict.accuses() {
			blocker = f
		}
		o.standing.Judged[i] = f
	}
	for i, f := range o.judgements {
		if f.Verdict == Inconclusive && f.BlockedBy == "" && blocker.Statement != "" {
			f.BlockedBy, f.Marks = blocker.Statement, blocker.Marks
		}
		o.judgements[i] = final(f)
	}
}

// confirm applies the second run to a judgement that rests on absence. Without a second
// run it stands.
func (o *outcome) confirm(f judgement) judgement {
	i := slices.IndexFunc(o.confirmations, func(c confirmation) bool {
		return o.subject(judgement{Statement: c.Statement}) == o.subject(f) && c.Cause == f.Cause
	})
	if i < 0 || !f.Absence || !f.Verdict.accuses() {
		return f
	}
	switch f.second = o.confirmations[i]; f.second.Result {
	case intermittent, late:
		f.Verdict = Warn
		if _, generated := checkid.FamilySpec(o.id); generated && f.second.Result == intermittent {
			f.Verdict, f.Reason = Inconclusive, "it passed alone, so the load of the other scenarios may explain this: "+f.Reason
		}
	case unconfirmed:
		f.Verdict = Inconclusive
		f.Reason = "not confirmed: " + visibleLines(cmp.Or(f.second.Reason, "the second run did not get as far as the first"))
	}
	return f
}

// decide returns the verdict of a statement with these checks, and its reason.
//
// A check that passed outweighs those that were inconclusive. Well-formed packets
// alone do not: a broker that does next to nothing sends those too.
func decide(checks []Check) (Verdict, string) {
	blocked := slices.ContainsFunc(checks, func(c Check) bool { return c.Verdict == Inconclusive })
	var decisive Check
	for _, c := range checks {
		if blocked && c.Verdict == Pass && c.sumsUp() {
			continue
		}
		if first(ofStatement, decisive.Verdict, c.Verdict) != decisive.Verdict {
			decisive = c
		}
	}
	if decisive.Verdict == Pass {
		return Pass, ""
	}
	reason := cmp.Or(decisive.Reason, decisive.Observed)
	if decisive.Elsewhere {
		return decisive.Verdict, reason
	}
	return decisive.Verdict, decisive.qualified(reason)
}

// blocked tells whether a check was inconclusive, and others decided its statement.
func (s Statement) blocked(c Check) bool {
	return c.Verdict == Inconclusive && !c.Elsewhere && (s.Verdict == Pass || s.Verdict.accuses())
}

// counts tells whether a check of the statement can make a run fail. One that failed
// or warned for another statement counts there.
func (s Statement) counts(c Check) bool {
	return !c.Elsewhere && !s.blocked(c) && (c.Verdict == Fail || c.Verdict == Error || c.Verdict == Inconclusive)
}
