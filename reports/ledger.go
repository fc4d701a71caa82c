package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// ledger collects the checks of every statement.
type ledger struct {
	own     map[string][]Check // what decides it
	foreign map[string][]Check // failed for another statement
	cited   map[string]bool    // some check cites it, whether it ran or not
	strict  bool
}

// add enters the outcome of one spec under all statements that it concerns.
//
// A failure or a warning belongs to one statement, and shows also under one that
// restates it. To the others that the check cites it adds nothing; it is kept apart
// for those that have no other check. Every other verdict counts for all that the
// check cites.
func (l ledger) add(o outcome) {
	overall, decisive := o.verdict()
	accused := map[string]judgement{}
	for _, f := range o.judgements {
		if key := o.subject(f); f.Verdict.accuses() {
			if old, ok := accused[key]; !ok || first(ofCheck, f.Verdict, old.Verdict) != old.Verdict {
				accused[key] = f
			}
		}
	}
	for key, f := range accused {
		if !overall.accuses() && first(ofCheck, overall, f.Verdict) == overall {
			f = decisive // in doubt about the whole check: nobody is accused
		}
		l.own[key] = append(l.own[key], o.check(f, key))
	}
	for _, key := range o.cites {
		if _, ok := accused[key]; ok {
			continue
		}
		if !overall.accuses() {
			l.own[key] = append(l.own[key], o.check(decisive, o.subject(judgement{})))
			continue
		}
		subject := o.subject(decisive)
		if v, ok := restated(key, subject, overall); ok {
			c := o.check(decisive, subject)
			c.Verdict, c.Elsewhere = graded(key, v, l.strict), true
			c.Reason = fmt.Sprintf("it restates %s, under which the check counts", subject)
			l.own[key] = append(l.own[key], c)
			continue
		}
		l.foreign[key] = append(l.foreign[key], Check{
			ID: o.id, Name: o.name, Verdict: Inconclusive, Source: o.source, DurationMs: o.ms, Subject: subject, Elsewhere: true, Trace: []Event{},
			Reason: fmt.Sprintf("the check %q says nothing about this statement: it ended in %s for %s", o.name, overall, subject),
		})
	}
}

// settle gives a statement its checks in a fixed order, its verdict and its reason.
// It leaves one without checks alone.
func (l ledger) settle(s *Statement, n normative.Statement) {
	checks := l.own[n.Key]
	if len(checks) == 0 {
		checks = l.foreign[n.Key]
	}
	if len(checks) == 0 {
		return
	}
	s.Checks = slices.SortedStableFunc(slices.Values(checks), func(a, b Check) int {
		return cmp.Or(compareSource(a.Source, b.Source), cmp.Compare(a.Name, b.Name))
	})
	s.Verdict, s.Reason = decide(s.Checks)
	if why := undecidable(n); why != "" && len(l.own[n.Key]) == 0 {
		s.Verdict, s.Reason = Untested, fmt.Sprintf("%s; what its check found stands under %s", why, s.Checks[0].Subject)
	}
	for _, c := range s.Checks {
		if s.blocked(c) {
			s.Blocked++
		}
	}
}

// compareSource orders "file:line" by file, then by line as a number.
func compareSource(a, b string) int {
	fileA, lineA, _ := strings.Cut(a, ":")
	fileB, lineB, _ := strings.Cut(b, ":")
	return cmp.Or(cmp.Compare(fileA, fileB), cmp.Compare(len(lineA), len(lineB)), cmp.Compare(lineA, lineB))
}
