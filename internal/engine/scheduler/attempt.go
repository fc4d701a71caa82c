package scheduler

import (
	"time"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// attempt is one execution of a check.
type attempt struct {
	Check
	facts record.Attempt
	// exchanges are kept until the broker is known to have survived them.
	exchanges []hazard.Exchange

	kind        kind
	dealt       time.Time // when its batch went to the child
	began       time.Time
	unseen      map[string]bool // what its batch was told
	shared      bool            // other checks ran meanwhile
	strained    bool            // the broker was slow or full meanwhile
	interrupted bool            // it may have been restarted meanwhile
}

// attemptOf returns the attempt that a child has reported.
func attemptOf(ch Check, facts record.Attempt) attempt {
	facts.Position = ch.listed.Position
	return attempt{Check: ch, facts: facts}
}

// unreported is the attempt of a check that has made no report.
func unreported(ch Check) attempt { return attemptOf(ch, record.Attempt{Check: ch.listed}) }

// verdict asks the grader what the attempt amounts to by itself, without --strict.
func (a attempt) verdict() record.Verdict { return grade.Alone(a.facts, false) }

// traceOnly returns the attempt without its results, which the record has as a void attempt.
func (a attempt) traceOnly() attempt {
	a.facts = record.Attempt{Check: a.facts.Check, Duration: a.facts.Duration, Trace: a.facts.Trace}
	return a
}
