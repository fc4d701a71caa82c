// Package grade decides every verdict of a run. It is a pure function of the record, and reads no
// text that was written for people.
//
// Grading has three steps. The Log chooses which attempts of a check count. The rules, in order,
// then decide the statement and the verdict of each outcome. Last, the outcomes are filed under their
// statements, and each statement gets the gravest verdict of its checks.
package grade

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// Options say what the run was asked to do.
type Options struct {
	Versions   []string
	Strict     bool              // warnings count as failures
	NotOffered map[string]string // by version: what was seen when it was tried
	Cited      []string          // all statements that have a check in the suite; empty if that is not known
	Listed     []string          // further statements that are known to have one
	Selective  bool              // selectors left out some checks
	EndedEarly bool
	Client     bool // a client was tested, not a broker
}

// Result is a graded run.
type Result struct {
	// Statements are all of the versions, in the order of the catalogue. For a client, those that bind
	// only a server are left out.
	Statements []Statement
	// Attempts has the attempt that counts for each check, in the order of the suite.
	Attempts []record.Attempt
	// Excused is all that the run has seen and that no finding reports.
	Excused []Excused
}

// Statement is a statement of the specification with its verdict.
type Statement struct {
	normative.Statement
	Verdict   record.Verdict
	Decisions []Decision
	// Decisive is the index of the decision that explains the verdict. If it is -1, Why does.
	Decisive int
	Why      string
}

// Decision is the verdict of one check on one statement.
type Decision struct {
	Check record.Check
	// Outcome has the final verdict. Its Statement is the one that the verdict counts for.
	record.Outcome
	Confirmation record.Confirmation
	// Evidence is the attempt whose trace the marks refer to, or nil.
	Evidence *record.Attempt
	// Elsewhere tells that the check failed or warned for another statement.
	Elsewhere bool
	// MayFollowFrom are the other failed statements whose causes the history of a failure contains too.
	MayFollowFrom []string

	// seen is the outcome before any rule applied.
	seen record.Outcome
	// doubts are the statements that cannot pass, because this violation was neither confirmed nor refuted.
	doubts []string
}

// Run grades a run.
func Run(r record.Run, o Options) Result {
	log := NewLog(r.Timeout)
	for _, a := range r.Attempts {
		log.Add(a)
	}
	g := grading{strict: o.Strict, sheets: log.sheets()}
	for _, t := range r.Trials {
		g.sheets = append(g.sheets, trialSheet(t))
	}
	g.applyRules()

	var result Result
	for _, s := range g.sheets {
		if s.role == counting {
			result.Attempts = append(result.Attempts, s.Attempt)
		}
	}
	files := fileAll(g.sheets, o)
	for _, n := range normative.All(o.Versions...) {
		if s := files.statement(n); !o.Client || n.Actor != "server" || len(s.Decisions) > 0 {
			result.Statements = append(result.Statements, s)
		}
	}
	result.Excused = listExcused(r, g.sheets, result.Statements)
	return result
}

// Alone returns the verdict of a check from one attempt, before the rest of the run is known.
func Alone(a record.Attempt, strict bool) record.Verdict {
	s := newSheet(a, counting)
	grading{strict: strict, sheets: []*sheet{s}}.applyRules()
	return s.decisive().Verdict
}

// A sheet is an attempt that is being graded. The rules change its decisions, never the attempt.
type sheet struct {
	record.Attempt
	role role
	// own are the decisions on the check's outcomes. judged and format are those on what the judge
	// and the packet rules found beside them.
	own, judged, format []*Decision
	// unreported are the doubts about scenarios of a family that are recorded only as cases.
	unreported []*Decision
	// tagged are the violations that have an excuse.
	tagged []record.Outcome
}

// role is why an attempt is graded.
type role int

const (
	counting      role = iota // it gives its check the verdict
	supplementary             // it has a violation that the counting attempt lacks
	profileTrial
)

func newSheet(a record.Attempt, r role) *sheet {
	s := &sheet{Attempt: a, role: r}
	for _, o := range a.Outcomes {
		if !o.Excuse.Given() {
			s.own = append(s.own, s.decision(o))
			continue
		}
		s.tagged = append(s.tagged, o)
		if o.Excuse.Verdict != "" {
			s.own = append(s.own, s.decision(o.Excuse.Outcome()))
		}
	}
	for _, o := range a.Validation.Judged {
		if o.Excuse.Given() {
			s.tagged = append(s.tagged, o)
		} else {
			s.judged = append(s.judged, s.decision(o))
		}
	}
	for _, o := range formatOutcomes(a.Validation.Malformed) {
		s.format = append(s.format, s.decision(o))
	}
	return s
}

func (s *sheet) decision(o record.Outcome) *Decision {
	o.Statement, o.Rules = s.StatementOf(o), slices.Clip(o.Rules)
	return &Decision{Check: s.Check, Outcome: o, Evidence: &s.Attempt, seen: o}
}

func (s *sheet) decisions() []*Decision { return slices.Concat(s.own, s.judged, s.format) }

// decisive returns the decision that is the verdict of the check as a whole.
func (s *sheet) decisive() *Decision {
	best := s.decision(record.Outcome{Verdict: record.Pass})
	for _, d := range s.own {
		if withinCheck.before(d.Verdict, best.Verdict) {
			best = d
		}
	}
	return best
}

// A precedence lists verdicts, first the one that outweighs all others.
type precedence []record.Verdict

func (p precedence) before(a, b record.Verdict) bool { return slices.Index(p, a) < slices.Index(p, b) }

var (
	// A check that is unsupported or skipped half-way has not passed.
	withinCheck = precedence{
		record.Fail, record.Error, record.Warn, record.Inconclusive, record.Unsupported, record.Skip, record.Info, record.Pass,
	}
	// A check that passed outweighs those that did not get far enough.
	withinStatement = precedence{
		record.Fail, record.Error, record.Warn, record.Pass, record.Inconclusive, record.Info, record.Unsupported, record.Skip,
	}
)
