package scriptrun

import (
	"fmt"
	"math"
	"slices"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// To package grade a script is several checks: one for the specification, one for its premises, and one for
// each assertion that has failed. Each play is an attempt of them, and has its index as its Position.

// ruleAttempts returns the attempts of the check of the specification.
func (t *test) ruleAttempts(plays []*played) (list []record.Attempt) {
	for i, p := range plays {
		a := newAttempt(i, len(list), p)
		for _, o := range p.violations {
			if l, lacks := t.lackBy(p.Line(o.Marks[len(o.Marks)-1].Event)); lacks && (o.Absence || o.General) {
				o.Excuse = l.excuse()
			}
			a.Outcomes = append(a.Outcomes, o)
		}
		if w, failed := p.Log.Failed(); failed && !t.isFailedAssertion(p, w) {
			a.Outcomes = append(a.Outcomes, t.failedSetUp(p, w))
		} else if p.Log.Refused() && len(p.read.Conns) == 0 {
			a.Outcomes = append(a.Outcomes, record.Outcome{Verdict: record.Inconclusive, Reason: "no connection could be made"})
		}
		list = append(list, a)
	}
	return list
}

func newAttempt(index, earlier int, p *played) record.Attempt {
	a := record.Attempt{
		Check:      record.Check{ID: "script", Position: index},
		Conditions: record.Conditions{Repeat: earlier > 0},
		Waits:      record.Waits{Longest: p.slowest},
	}
	if p.obstacle != "" { // the grader needs the packets to tell what the obstacle cannot explain
		a.Obstacle = p.obstacle
		a.Why = "the broker did not serve a new client after the script"
		a.Trace = record.Events(p.Trace)
		if slices.ContainsFunc(p.read.Conns, func(c *transcript.Conn) bool { return c.Will != nil }) {
			a.Traits = []string{"will"}
		}
	}
	return a
}

// isFailedAssertion tells whether a failed wait counts against the broker.
func (t *test) isFailedAssertion(p *played, w play.Wait) bool {
	st := p.Script[w.Step]
	_, lacks := t.lackBy(st.Line)
	return !p.isSetUp(w) && (!lacks || holdsAnyway(st))
}

// failedSetUp returns the outcome of a failed wait that does not count against the broker.
func (t *test) failedSetUp(p *played, w play.Wait) record.Outcome {
	st := t.file.Script[w.Step]
	if l, lacks := t.lackBy(math.MaxInt); lacks { // the script could not have got past that line anyway
		if p.isSetUp(w) {
			return l.excuse().Outcome()
		}
		o := t.assertionOutcome(p, w)
		o.Excuse = l.excuse()
		return o
	}
	reason := fmt.Sprintf("line %d: the set-up failed: %s waited for %s, but %s", st.Line, st.ClientName(), t.describe(st), p.instead(w))
	return record.Outcome{Verdict: record.Inconclusive, Reason: t.shown(p, reason)}
}

// failedAssertions returns the steps of the assertions that have failed in some play. All rounds of
// a repeated line are one assertion.
func (t *test) failedAssertions(plays []*played) (steps []int) {
	for _, p := range plays {
		w, failed := p.Log.Failed()
		sameLine := func(step int) bool { return p.Script[step].Line == p.Script[w.Step].Line }
		if failed && t.isFailedAssertion(p, w) && !slices.ContainsFunc(steps, sameLine) {
			steps = append(steps, w.Step)
		}
	}
	return steps
}

// assertionAttempts returns the attempts of the check of one assertion, from its first failure on.
func (t *test) assertionAttempts(plays []*played, step int) (list []record.Attempt) {
	for i, p := range plays {
		a := newAttempt(i, len(list), p)
		if hasDeadline(t.file.Script[step]) {
			a.Waits = record.Waits{} // a packet that meets its deadline is not late
		}
		switch w, failed := p.Log.Failed(); {
		case failed && p.Script[w.Step].Line == p.Script[step].Line && t.isFailedAssertion(p, w):
			a.Outcomes = []record.Outcome{t.assertionOutcome(p, w)}
		case len(list) == 0:
			continue
		case failed && w.Step <= step:
			reason := fmt.Sprintf("it ended in line %d", p.Script[w.Step].Line)
			a.Outcomes = []record.Outcome{{Verdict: record.Inconclusive, Reason: reason}}
		}
		list = append(list, a)
	}
	return list
}

func hasDeadline(st script.Step) bool { return st.Op == script.Must && st.Want.Within > 0 }

// assertionCause is the cause of a failed assertion.
const assertionCause = record.Assertion

func (t *test) assertionOutcome(p *played, w play.Wait) record.Outcome {
	st := t.file.Script[w.Step]
	o := record.Outcome{Verdict: record.Fail, Statement: t.file.Statement, Cause: assertionCause}
	if st.Op == script.Never {
		o.Expected, o.Observed = st.ClientName()+" never "+t.describe(st), "a matching packet arrived"
		if st.Want.Type == fields.Close {
			o.Observed = "the broker closed the connection"
		}
		o.Marks = []wire.Mark{{Event: w.Event, Role: wire.RoleViolation}}
		o.Identity = record.SignsAt(o.Marks, p.Trace.History().Steps).Identity(record.Assertion)
		return o
	}
	o.Expected = st.ClientName() + " must " + t.describe(st)
	o.Observed = p.instead(w)
	o.Absence = !p.arrivedWrong(w)
	o.Marks = []wire.Mark{{Event: w.Event, Role: wire.RoleMissing, Client: p.connAt(w.Step).Name, Text: t.describe(st)}}
	if st.Want.Type == fields.Close {
		o.Marks[0].AwaitsClose = true
	} else {
		o.Marks[0].Awaited = st.Want.Type
	}
	o.Identity = record.SignsAt(o.Marks, p.Trace.History().Steps).Identity(record.Assertion)
	return o
}

// needsAnotherPlay tells whether a verdict rests on an absence that is not confirmed yet.
func (t *test) needsAnotherPlay(plays []*played) bool {
	rules := t.ruleAttempts(plays)
	if len(plays) == 1 && len(t.lacks) == 0 && grade.Alone(rules[0], false) == record.Inconclusive {
		return true
	}
	return t.isOpen(rules) || slices.ContainsFunc(t.failedAssertions(plays), func(step int) bool {
		return t.isOpen(t.assertionAttempts(plays, step))
	})
}

func (t *test) isOpen(attempts []record.Attempt) bool {
	log := grade.NewLog(t.Target.Timeout)
	for _, a := range attempts {
		log.Add(a)
	}
	return len(log.Open(attempts[0].ID)) > 0
}

// grade grades the attempts of one check. An absence that is still open then counts as not confirmed.
func (t *test) grade(attempts []record.Attempt) grade.Result {
	last := record.Attempt{Check: attempts[0].Check}
	last.Conditions = record.Conditions{Repeat: true, Obstacle: record.RunEnded, Why: "each play had another result"}
	run := record.Run{Timeout: t.Target.Timeout, Attempts: append(attempts, last)}
	return grade.Run(run, grade.Options{Versions: []string{normative.V311, normative.V5}, Strict: t.Strict})
}
