package reports

import (
	"cmp"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// The names of the checks that are no specs, but sum up all that ran.
const (
	// StandingCheck is the name of the check that judges every packet the broker
	// sent, in whatever spec, by the format rules of its version.
	StandingCheck = grade.FormatCheck
	// SentCheck is the name of what is noted, in whatever spec, of a Reason Code that
	// no check asks for.
	SentCheck = grade.ReasonCodesCheck

	historyCheck      = grade.HistoryCheck
	clientFormatCheck = grade.ClientFormatCheck
)

// The values of Check.Confirmation that reports explain.
const (
	confirmed    = string(record.Confirmed)
	intermittent = string(record.Intermittent)
	late         = string(record.Late)
	unconfirmed  = string(record.Unconfirmed)
)

// statements returns the graded statements as a result has them.
func statements(graded grade.Result) (list []Statement) {
	for _, g := range graded.Statements {
		s := statementOf(g.Statement)
		s.Verdict, s.Reason = Verdict(g.Verdict), g.Why
		for _, d := range g.Decisions {
			c := checkOf(d)
			if s.Checks = append(s.Checks, c); s.blocked(c) {
				s.Blocked++
			}
		}
		if g.Decisive >= 0 && s.Verdict != Pass {
			c := s.Checks[g.Decisive]
			if s.Reason = cmp.Or(c.Reason, c.Observed); !c.Elsewhere {
				s.Reason = c.qualified(s.Reason)
			}
		}
		list = append(list, s)
	}
	return list
}

// statementOf returns a statement that has no verdict yet.
func statementOf(n normative.Statement) Statement {
	return Statement{
		ID: n.Key, Section: n.Section, Title: n.Title, Level: n.Level(),
		Actor: n.Actor, Testability: n.Testable, Summary: n.Summary,
	}
}

// checkOf returns a decision with visible texts and its marked trace.
func checkOf(d grade.Decision) Check {
	c := Check{
		ID: d.Check.ID, Name: d.Check.Name, Source: d.Check.Source,
		Verdict: Verdict(d.Verdict), Subject: d.Statement, Elsewhere: d.Elsewhere,
		Reason: visibleLines(d.Reason), Expected: visibleLines(d.Expected), Observed: visibleLines(d.Observed),
		Cause: d.Cause, BlockedBy: d.BlockedBy, FollowsFrom: d.FollowsFrom, MayFollowFrom: d.MayFollowFrom,
		Confirmation: string(d.Confirmation.Result), LateMs: millis(d.Confirmation.After),
	}
	if c.Verdict.accuses() {
		c.Identity = Identity{Rule: d.Identity.Rule, Act: string(d.Identity.Act), Packet: d.Identity.Packet}
	}
	for _, rule := range d.Rules {
		c.Rules = append(c.Rules, string(rule))
	}
	a := d.Evidence
	switch {
	case a == nil:
		return c
	case c.sumsUp():
		c.SeenIn = a.ID
	default:
		c.DurationMs = millis(a.Duration)
	}
	if a.Exchange != nil && (c.Verdict == Pass || c.Verdict == Info) {
		c.Trace = applyMarks(a.Exchange, nil)
	} else if c.Verdict != Pass {
		c.Trace = applyMarks(a.Trace, d.Marks)
	}
	return c
}

func (c Check) sumsUp() bool {
	return c.Name == StandingCheck || c.Name == clientFormatCheck || c.Name == SentCheck || c.Name == historyCheck
}

// generated tells whether the check is a scenario of a family.
func (c Check) generated() bool {
	_, ok := checkid.FamilySpec(c.ID)
	return ok
}

// isTrial tells whether an id is that of a trial of the profile, which is no selector.
func isTrial(id string) bool { return strings.HasPrefix(id, checkid.Profile(versionOf(id), "")) }

// blocked tells whether a check was inconclusive, and others decided its statement.
func (s Statement) blocked(c Check) bool {
	return c.Verdict == Inconclusive && !c.Elsewhere && (s.Verdict == Pass || s.Verdict.accuses())
}

// counts tells whether a check of the statement can make a run fail. One that failed
// or warned for another statement counts there.
func (s Statement) counts(c Check) bool {
	return !c.Elsewhere && !s.blocked(c) && (c.Verdict == Fail || c.Verdict == Error || c.Verdict == Inconclusive)
}
