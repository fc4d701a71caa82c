package grade

import (
	"cmp"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Log follows the attempts of a run as they end. The scheduler keeps one too, and asks it which
// checks still need a second attempt.
type Log struct {
	timeout time.Duration
	entries []*entry
	byID    map[string]*entry
	// first has the result of the first confirmation of each absence.
	first map[Absence]record.Recurrence
}

// entry has the attempts of one check.
type entry struct {
	counting record.Attempt
	// others did not give the check its verdict, and have only the violations that hold anyway.
	others []record.Attempt
}

// Absence is what one confirmation is for: the violations with a statement and a cause.
type Absence struct {
	statement, cause string
	check            string // set if there is no cause
}

// NewLog returns the log of a run whose first attempts have this timeout.
func NewLog(timeout time.Duration) *Log {
	return &Log{timeout: timeout, byID: map[string]*entry{}, first: map[Absence]record.Recurrence{}}
}

// Add enters an attempt, and tells whether it is now the one that counts for its check.
func (l *Log) Add(a record.Attempt) bool {
	if a.Void {
		return false
	}
	e := l.byID[a.ID]
	switch {
	case e == nil || !a.Repeat:
		e = &entry{}
		l.entries, l.byID[a.ID] = append(l.entries, e), e
	case a.AfterLimit:
	case a.Obstacle == record.LaterIncident:
		if Alone(e.counting, false) != record.Pass {
			return false
		}
		e.others = append(e.others, established(e.counting))
	case a.Obstacle != "":
		for _, absence := range l.Open(a.ID) {
			l.confirm(e, absence, record.Confirmation{Result: record.Unconfirmed, Reason: a.Why})
		}
		return false
	case !l.secondAttempt(e, a):
		return false
	}
	e.counting = obstructed(a)
	if a.Obstacle == record.BrokerStalled {
		for _, absence := range Absences(e.counting) {
			l.confirm(e, absence, record.Confirmation{Result: record.Confirmed}) // by the control round trip
		}
	}
	return true
}

// secondAttempt compares a fair repeat with the counting attempt, and tells whether it replaces that.
func (l *Log) secondAttempt(e *entry, again record.Attempt) (replaces bool) {
	if replaces = ProvesFailure(again) && !ProvesFailure(e.counting); !replaces {
		verdict := Alone(again, false)
		gotFurther := verdict != record.Inconclusive && verdict != record.Error
		replaces = gotFurther && Alone(e.counting, false) == record.Inconclusive
		for _, absence := range withoutConfirmation(e.counting) {
			c := l.confirmation(absence, e.counting, again)
			if c.Result != record.Unconfirmed || l.first[absence] != record.Confirmed {
				l.confirm(e, absence, c)
			}
		}
	}
	if replaces {
		e.others = append(e.others, established(e.counting))
	} else {
		e.others = append(e.others, established(again))
	}
	return replaces
}

// confirmation tells what a second attempt shows about an absence in the first.
func (l *Log) confirmation(absence Absence, first, again record.Attempt) record.Confirmation {
	if slices.ContainsFunc(again.Violations(), func(o record.Outcome) bool { return o.Statement == absence.statement }) {
		return record.Confirmation{Result: record.Confirmed}
	}
	for _, o := range again.Outcomes {
		same := func(f record.Outcome) bool { return f.Verdict == o.Verdict && f.Statement == o.Statement }
		if recurs := o.Verdict.IsViolation() && slices.ContainsFunc(first.Outcomes, same); !recurs && o.Verdict != record.Info {
			reason := "the second run did not get as far: " + cmp.Or(o.Reason, o.Observed)
			return record.Confirmation{Result: record.Unconfirmed, Reason: reason}
		}
	}
	if Alone(again, false) == record.Error {
		return record.Confirmation{Result: record.Unconfirmed, Reason: "the second run ended in an error"}
	}
	if took := again.Waits.Longest; took > l.timeout && took > first.Waits.Longest {
		return record.Confirmation{Result: record.Late, After: took}
	}
	return record.Confirmation{Result: record.Intermittent}
}

func (l *Log) confirm(e *entry, absence Absence, c record.Confirmation) {
	e.counting = withConfirmation(e.counting, absence, c)
	l.first[absence] = cmp.Or(l.first[absence], c.Result)
}

func withConfirmation(a record.Attempt, absence Absence, c record.Confirmation) record.Attempt {
	c.Statement, c.Cause = absence.statement, absence.cause
	a.Confirmations = append(slices.Clip(a.Confirmations), c)
	return a
}

// confirmationOf returns the confirmation of an outcome of the attempt, if it has one.
func confirmationOf(a *record.Attempt, statement, cause string) (record.Confirmation, bool) {
	for _, c := range a.Confirmations {
		if a.StatementOf(record.Outcome{Statement: c.Statement}) == statement && c.Cause == cause {
			return c, true
		}
	}
	return record.Confirmation{}, false
}

// Open returns the absences of a check that still need a second attempt. One that another check has
// confirmed at the first try needs none.
func (l *Log) Open(id string) []Absence {
	return slices.DeleteFunc(withoutConfirmation(l.byID[id].counting), func(a Absence) bool { return l.first[a] == record.Confirmed })
}

// Tried tells whether some check has had a second attempt for the absence.
func (l *Log) Tried(a Absence) bool { return l.first[a] != "" }

// Verdict returns the verdict of a check so far, without Options.Strict.
func (l *Log) Verdict(id string) record.Verdict { return Alone(l.byID[id].counting, false) }

// Absences returns what an attempt needs a confirmation for.
func Absences(a record.Attempt) (list []Absence) {
	for _, o := range a.Violations() {
		absence := Absence{statement: o.Statement, cause: o.Cause}
		if o.Cause == "" {
			absence.check = a.ID
		}
		if o.Absence && !slices.Contains(list, absence) {
			list = append(list, absence)
		}
	}
	return list
}

func withoutConfirmation(a record.Attempt) []Absence {
	return slices.DeleteFunc(Absences(a), func(absence Absence) bool {
		_, has := confirmationOf(&a, absence.statement, absence.cause)
		return has
	})
}

// ProvesFailure tells whether an attempt has a failure that needs no confirmation.
func ProvesFailure(a record.Attempt) bool {
	return slices.ContainsFunc(a.Violations(), func(o record.Outcome) bool { return !o.Absence && o.Verdict == record.Fail })
}

// established returns an attempt with only the violations that a packet proves, or that have had
// their second attempt.
func established(a record.Attempt) record.Attempt {
	return withViolations(a, func(o record.Outcome) bool {
		c, has := confirmationOf(&a, a.StatementOf(o), o.Cause)
		return !o.Absence || has && c.Result != record.Unconfirmed
	})
}

// withViolations returns an attempt whose only outcomes are some of its violations.
func withViolations(a record.Attempt, keep func(record.Outcome) bool) record.Attempt {
	drop := func(o record.Outcome) bool { return !o.Verdict.IsViolation() || !keep(o) }
	a.Outcomes = slices.DeleteFunc(slices.Clone(a.Outcomes), drop)
	a.Validation.Judged = slices.DeleteFunc(slices.Clone(a.Validation.Judged), drop)
	a.Faults, a.Interrupted = nil, false
	return a
}

// OthersUnharmed are the statements that a broker violates if one client makes it stop serving others.
var OthersUnharmed = []string{"v311/4.8-transient-error-others", "v5/4.13.1-other-sessions-unharmed"}

// obstructed applies the rule NoFairAttempt. A check that has stalled the broker keeps the violations
// that a packet proves or the stall confirms. Any other obstacle leaves only the trace.
func obstructed(a record.Attempt) record.Attempt {
	if a.Obstacle == "" {
		return a
	}
	rest := record.Attempt{Check: a.Check, Conditions: a.Conditions, Duration: a.Duration, Trace: a.Trace}
	if a.Obstacle == record.BrokerStalled {
		rest.Traits = a.Traits
		rest.Outcomes = withViolations(a, func(o record.Outcome) bool {
			return slices.Contains(OthersUnharmed, a.StatementOf(o)) || !o.Absence && violatingEvent(a.Trace, o.Marks).Dir == "recv"
		}).Outcomes
	}
	if len(rest.Outcomes) == 0 {
		rest.Outcomes = []record.Outcome{{Verdict: record.Inconclusive, Reason: a.Why, Rules: []record.Rule{NoFairAttempt}}}
		if a.Obstacle == record.ChildFailed {
			rest.Outcomes[0].Verdict = record.Error
		}
	}
	return rest
}

// violatingEvent returns the first event that is marked as the violation, or the zero value.
func violatingEvent(trace []record.Event, marks []wire.Mark) record.Event {
	for _, e := range trace {
		if slices.Contains(marks, wire.Mark{Event: e.N, Role: wire.RoleViolation}) {
			return e
		}
	}
	return record.Event{}
}

// sheets returns what is to be graded, in an order that does not depend on when the checks ended.
func (l *Log) sheets() (list []*sheet) {
	inSuite := func(a, b *entry) int {
		return cmp.Or(cmp.Compare(a.counting.Position, b.counting.Position), cmp.Compare(a.counting.ID, b.counting.ID))
	}
	for _, e := range slices.SortedStableFunc(slices.Values(l.entries), inSuite) {
		a := e.counting
		for _, absence := range withoutConfirmation(a) {
			if l.first[absence] == record.Confirmed {
				a = withConfirmation(a, absence, record.Confirmation{Result: record.Confirmed})
			}
		}
		list = append(list, newSheet(a, counting))
		for _, other := range e.others {
			list = append(list, newSheet(other, supplementary))
		}
	}
	return list
}
