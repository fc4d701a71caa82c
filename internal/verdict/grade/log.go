package grade

import (
	"cmp"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// Log follows the attempts of a run as they end. The scheduler keeps one too, and asks it which
// checks still need a second attempt.
type Log struct {
	timeout time.Duration
	entries []*entry
	void    []record.Attempt
	byID    map[string]*entry
	// first has the result of the first confirmation of each absence.
	first map[Absence]record.Recurrence
}

// entry has the attempts of one check.
type entry struct {
	counting record.Attempt
	// others did not give the check its verdict, and count only with their violations.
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
	a = Obstructed(a)
	e := l.byID[a.ID]
	switch {
	case a.Void:
		l.void = append(l.void, a)
		return false
	case e == nil || !a.Repeat:
		e = &entry{}
		l.entries = append(l.entries, e)
		l.byID[a.ID] = e
	case a.AfterLimit:
		e.counting.Conditions = record.Conditions{Obstacle: record.BrokerFull, Why: "the broker was at one of its limits"}
		if a.Obstacle == record.RunEnded || a.Obstacle == record.ChildFailed { // nothing has shown that the limit was the cause
			e.counting.Conditions = a.Conditions
		}
		e.others = append(e.others, Obstructed(e.counting))
	case a.Obstacle == record.LaterIncident: // it has the facts of the counting attempt once more
		if Alone(e.counting, false) != record.Pass {
			return false
		}
		l.leaveUnconfirmed(e, a.Why)
		e.others = append(e.others, e.counting)
		a = Obstructed(record.Attempt{Check: a.Check, Conditions: a.Conditions, Duration: a.Duration, Trace: a.Trace})
	case a.Obstacle != "":
		l.leaveUnconfirmed(e, a.Why)
		e.others = append(e.others, a)
		return false
	case !l.secondAttempt(e, a):
		return false
	}
	e.counting = a
	if a.Obstacle == record.BrokerStalled {
		for _, absence := range Absences(a) { // the control round trip has confirmed them
			l.first[absence] = cmp.Or(l.first[absence], record.Confirmed)
		}
	}
	return true
}

// leaveUnconfirmed notes that the open absences of a check get no second attempt.
func (l *Log) leaveUnconfirmed(e *entry, why string) {
	for _, absence := range l.Open(e.counting.ID) {
		l.confirm(e, absence, record.Confirmation{Result: record.Unconfirmed, Reason: why})
	}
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
		e.others = append(e.others, l.beside(again, e.counting))
	} else {
		e.others = append(e.others, l.beside(e.counting, again))
	}
	return replaces
}

// beside returns what another fair attempt adds to the counting one. The counting attempt serves as the second
// attempt of the absences that it does not have.
func (l *Log) beside(counting, other record.Attempt) record.Attempt {
	open := withoutConfirmation(other)
	repeated := func(absence Absence) bool {
		return slices.Contains(open, absence) && slices.Contains(Absences(counting), absence)
	}
	for _, absence := range open {
		if !repeated(absence) {
			other = withConfirmation(other, absence, l.confirmation(absence, other, counting))
		}
	}
	return without(other, func(o record.Outcome) bool { return o.Absence && o.Accuses() && repeated(absenceOf(other, o)) })
}

// recurs tells whether a second attempt violates the statement of an absence again, by the same rule or with the
// same harm.
func recurs(absence Absence, first, again record.Attempt) bool {
	var harmed harm
	for _, o := range first.Violations() {
		if absenceOf(first, o) == absence {
			harmed |= harmOf(&first, o)
		}
	}
	return slices.ContainsFunc(again.Violations(), func(o record.Outcome) bool {
		return o.Statement == absence.statement && (o.Cause == absence.cause || harmOf(&again, o)&harmed != 0)
	})
}

// confirmation tells what a second attempt shows about an absence in the first.
func (l *Log) confirmation(absence Absence, first, again record.Attempt) record.Confirmation {
	if recurs(absence, first, again) {
		return record.Confirmation{Result: record.Confirmed}
	}
	for _, o := range again.Outcomes {
		same := func(f record.Outcome) bool { return f.Verdict == o.Verdict && f.Statement == o.Statement }
		asBefore := o.Accuses() && again.StatementOf(o) != absence.statement && slices.ContainsFunc(first.Outcomes, same)
		if !asBefore && o.Verdict != record.Info {
			reason := "the second run did not get as far: " + cmp.Or(o.Excuse.Why, o.Reason, o.Observed)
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
		absence := absenceOf(a, o)
		if o.Absence && !slices.Contains(list, absence) {
			list = append(list, absence)
		}
	}
	return list
}

func absenceOf(a record.Attempt, o record.Outcome) Absence {
	absence := Absence{statement: a.StatementOf(o), cause: o.Cause}
	if o.Cause == "" {
		absence.check = a.ID
	}
	return absence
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

// sheets returns what is to be graded, in an order that does not depend on when the checks ended.
func (l *Log) sheets() (list []*sheet) {
	for _, e := range l.entries {
		list = append(list, newSheet(l.confirmedElsewhere(e.counting), counting))
		for _, other := range e.others {
			list = append(list, newSheet(l.confirmedElsewhere(onlyViolations(other)), supplementary))
		}
	}
	for _, a := range l.void {
		list = append(list, newSheet(onlyViolations(a), supplementary))
	}
	slices.SortStableFunc(list, func(a, b *sheet) int {
		return cmp.Or(cmp.Compare(a.Position, b.Position), cmp.Compare(a.ID, b.ID))
	})
	return list
}

// confirmedElsewhere adds the confirmations that the second attempts of other checks have brought.
func (l *Log) confirmedElsewhere(a record.Attempt) record.Attempt {
	for _, absence := range withoutConfirmation(a) {
		if l.first[absence] == record.Confirmed {
			a = withConfirmation(a, absence, record.Confirmation{Result: record.Confirmed})
		}
	}
	return a
}
