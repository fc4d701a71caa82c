package grade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// The rules, in the order in which they apply. Results name them, and docs/contributing/grading.md describes them.
const (
	NoFairAttempt      record.Rule = "no-fair-attempt"
	BrokenFeature      record.Rule = "broken-feature"
	SuiteFault         record.Rule = "suite-fault"
	SecondRun          record.Rule = "second-run"
	LateWill           record.Rule = "late-will"
	BroadStatement     record.Rule = "broad-statement"
	CommonCause        record.Rule = "common-cause"
	UncertainStatement record.Rule = "uncertain-statement"
	Recommendation     record.Rule = "recommendation"
	Strict             record.Rule = "strict"
	Restated           record.Rule = "restated"
)

// grading is the state that the rules work on.
type grading struct {
	strict bool
	sheets []*sheet
}

func (g grading) applyRules() {
	for _, s := range g.sheets {
		s.suiteFaults()
		s.secondRun()
	}
	g.lateWill()
	g.attribute() // BroadStatement, CommonCause and UncertainStatement
	for _, s := range g.sheets {
		s.addBroad()
		s.nameBlocker()
		for _, d := range s.decisions() {
			d.level(g.strict) // Recommendation and Strict
		}
	}
}

// change is the only way in which a rule sets a verdict or a statement, so that a result can name the rule.
func (d *Decision) change(by record.Rule, verdict record.Verdict, statement string) {
	if d.Verdict != verdict || d.Statement != statement {
		d.Verdict, d.Statement, d.Rules = verdict, statement, append(slices.Clip(d.Rules), by)
	}
}

// doubt makes a violation inconclusive, and with it the statements that it could have failed.
func (s *sheet) doubt(d *Decision, by record.Rule) {
	d.change(by, record.Inconclusive, d.Statement)
	if d.Broad != "" {
		d.doubts = []string{d.Broad}
	}
	if d.Broad == "" || !d.General || s.generated() {
		d.doubts = append(d.doubts, d.Statement)
	}
}

// trialSheet applies the rule BrokenFeature: the trial of the profile fails its statement.
func trialSheet(t record.Trial) *sheet {
	return newSheet(record.Attempt{
		Check: record.Check{
			ID: checkid.Profile(t.Version, t.Feature), Name: "the profile's trial of " + t.Feature, Cites: []string{t.Statement},
		},
		Outcomes: []record.Outcome{{
			Verdict: record.Fail, Cause: record.BrokenFeature(t.Feature), Rules: []record.Rule{BrokenFeature},
			Expected: t.Expected, Observed: t.Observed, Marks: t.Marks, Identity: t.Identity, Excuse: t.Excuse,
		}},
		Traits: []string{t.Version}, Trace: t.Trace,
	}, profileTrial)
}

// suiteFaults makes an error of each fault of ours, and of each outcome that cannot be filed.
func (s *sheet) suiteFaults() {
	faults := slices.Clone(s.Faults)
	rejects := func(invalid bool, format string, args ...any) bool {
		if invalid {
			faults = append(faults, fmt.Sprintf(format, args...))
		}
		return invalid
	}
	s.own = slices.DeleteFunc(s.own, func(d *Decision) bool {
		return rejects(!slices.Contains(withinCheck, d.Verdict), "unknown verdict %q", d.Verdict) ||
			rejects(!s.mayName(d.Statement), "%s for %q, which is no statement of this version: %s", d.Verdict, d.Statement, d.Reason)
	})
	s.format = slices.DeleteFunc(s.format, func(d *Decision) bool {
		return rejects(!isStatement(d.Statement), "packet breaks %q, which is no statement: %s", d.Statement, d.Observed)
	})
	s.judged = slices.DeleteFunc(s.judged, func(d *Decision) bool {
		valid := isStatement(d.Statement) && d.Verdict.IsViolation()
		return rejects(!valid, "the judge gave %q for %q: %s", d.Verdict, d.Statement, d.Observed)
	})
	results := []record.Recurrence{record.Confirmed, record.Intermittent, record.Late, record.Unconfirmed}
	for _, c := range s.Confirmations {
		rejects(!slices.Contains(results, c.Result), "unknown result of a confirmation: %q", c.Result)
	}
	add := func(by record.Rule, v record.Verdict, reason string) {
		s.own = append(s.own, s.decision(record.Outcome{Verdict: v, Reason: reason, Rules: []record.Rule{by}}))
	}
	for _, fault := range faults {
		add(SuiteFault, record.Error, fault)
	}
	if v := s.decisive().Verdict; s.Interrupted && (v == record.Pass || v == record.Info) {
		add(NoFairAttempt, record.Inconclusive, "stopped before it ended")
	}
}

// mayName tells whether the check cites a statement, or is of the same version.
func (s *sheet) mayName(key string) bool {
	if len(s.Cites) == 0 {
		return key == "" || isStatement(key)
	}
	return slices.Contains(s.Cites, key) || isStatement(key) && versionOf(key) == versionOf(s.Cites[0])
}

func isStatement(key string) bool {
	_, ok := normative.Lookup(key)
	return ok
}

func versionOf(key string) string {
	version, _, _ := strings.Cut(key, "/")
	return version
}

// secondRun applies its confirmation to each violation that rests on absence. Without one it stands.
func (s *sheet) secondRun() {
	for _, d := range s.decisions() {
		c, has := confirmationOf(&s.Attempt, d.Statement, d.Cause)
		if !has || !d.Absence || !d.Verdict.IsViolation() {
			continue
		}
		switch d.Confirmation = c; c.Result {
		case record.Intermittent, record.Late:
			d.change(SecondRun, record.Warn, d.Statement)
		case record.Unconfirmed:
			s.doubt(d, SecondRun)
			d.Reason = "not confirmed: " + cmp.Or(c.Reason, "the second run did not get as far as the first")
		}
	}
}

// willPromptly are the recommendations to publish a will without delay.
var willPromptly = []string{"v311/3.1.2.5-will-promptly", "v5/3.1.2.5-will-promptly"}

// lateWill withdraws a missing will if a check that waits longer has seen the broker publish wills
// late. The judge has then not waited long enough.
func (g grading) lateWill() {
	late := ""
	for _, s := range g.sheets {
		for _, d := range s.own {
			if d.Verdict.IsViolation() && slices.Contains(willPromptly, d.Statement) {
				late = d.Statement
			}
		}
	}
	if late == "" {
		return
	}
	for _, s := range g.sheets {
		for _, d := range s.decisions() {
			if d.Cause == causes.WillMissing && d.Verdict.IsViolation() {
				s.doubt(d, LateWill)
				d.BlockedBy, d.Reason = late, "the broker publishes wills late, so the wait may have been too short: "+d.Reason
			}
		}
	}
}

// nameBlocker tells an inconclusive check which violation in its history kept it from going on.
func (s *sheet) nameBlocker() {
	i := slices.IndexFunc(s.judged, func(d *Decision) bool {
		return d.Verdict == record.Fail || d.Verdict == record.Warn && slices.Contains(d.Rules, SecondRun)
	})
	for _, d := range s.own {
		if i >= 0 && d.Verdict == record.Inconclusive && d.BlockedBy == "" && d.Confirmation.Result == "" {
			d.BlockedBy, d.Marks = s.judged[i].Statement, s.judged[i].Marks
		}
	}
}

// level makes the violation of a SHOULD a warning, and every violation a failure in a strict run.
func (d *Decision) level(strict bool) {
	switch s, _ := normative.Lookup(d.Statement); {
	case !d.Verdict.IsViolation():
	case strict:
		d.change(Strict, record.Fail, d.Statement)
	case s.Level() == "SHOULD":
		d.change(Recommendation, record.Warn, d.Statement)
	}
}
