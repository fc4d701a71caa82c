package scheduler

import (
	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// result is the attempt that counts for a check.
type result struct {
	attempt
	verdict   record.Verdict // of the attempt by itself
	shortened bool           // it waited only briefly for a kind of packet that came later
	pending   bool           // a second run is queued or under way
	repeated  bool           // it has had a second run, or is one
}

// ledger has the record of the run, and knows which attempt counts for each check.
type ledger struct {
	*Options
	capacity *capacity

	checks  map[string]Check // by name, with the scenarios that families have reported
	results map[string]*result
	// doubtful are the results that may ever need a second run, by name.
	doubtful map[string]*result
	recorded record.Run
	log      *grade.Log // of the recorded attempts
	purpose  purpose    // of the attempts that arrive now
	changed  bool       // a result has, since second attempts were last planned
	interim  interim
}

func newLedger(o *Options, capacity *capacity, checks []Check) *ledger {
	l := &ledger{
		Options: o, capacity: capacity, checks: make(map[string]Check, len(checks)),
		results: map[string]*result{}, doubtful: map[string]*result{},
		recorded: record.Run{Timeout: o.Target.Timeout}, log: grade.NewLog(o.Target.Timeout),
		interim: interim{violating: map[string]bool{}, unsettled: map[string]bool{}, settled: map[string]bool{}},
	}
	for _, ch := range checks {
		l.checks[ch.Name] = ch
	}
	return l
}

// purpose is why checks are running.
type purpose int

const (
	regular    purpose = iota
	retrial            // a suspect runs alone on a fresh broker, and gets its verdict if the broker survives
	experiment         // checks that have their verdicts run only to see whether the broker survives them
)

// enter appends an attempt to the record. The grader's log tells whether it is the one that counts.
func (l *ledger) enter(a attempt) {
	if a.Family && a.facts.Obstacle == "" {
		a = l.adopt(a)
	} else if a.Family {
		a.facts = l.setScenariosAside(a)
	}
	old := l.results[a.Name]
	a.facts.Repeat = old != nil
	l.recorded.Attempts = append(l.recorded.Attempts, a.facts)
	if old == nil {
		l.Progress.Done()
	}
	r := old
	if l.log.Add(a.facts) {
		r = &result{attempt: a, verdict: l.log.Verdict(a.ID)}
	}
	r.pending = false
	r.repeated = old != nil || a.facts.Obstacle != ""
	l.results[a.Name] = r
	if waits := r.facts.Waits; r.verdict == record.Inconclusive || len(r.facts.Violations()) > 0 || waits.NoRoom || waits.Unanswered {
		l.doubtful[a.Name] = r
		l.changed = true
	} else if l.doubtful[a.Name] != nil {
		delete(l.doubtful, a.Name)
		l.changed = true
	}
	if l.Interim != nil {
		l.interim.note(r)
	}
}

// giveUp ends the tries to run a check fairly, and records why.
func (l *ledger) giveUp(a attempt, obstacle record.Obstacle, why string) {
	if l.purpose == experiment {
		l.setAside(a, obstacle, why)
		return
	}
	first := l.results[a.Name]
	a.facts.Conditions = record.Conditions{Obstacle: obstacle, Why: why, AfterLimit: first != nil && l.capacity.limited(first)}
	l.enter(a)
}

// setAside records an attempt that does not give its check a verdict.
func (l *ledger) setAside(a attempt, obstacle record.Obstacle, why string) {
	a.facts.Conditions = record.Conditions{Void: true, Obstacle: obstacle, Why: why}
	a.facts = l.setScenariosAside(a)
	l.recorded.Attempts = append(l.recorded.Attempts, a.facts)
}

// setScenariosAside records the scenarios of an attempt that has an obstacle, and returns the rest of the attempt.
func (l *ledger) setScenariosAside(a attempt) record.Attempt {
	rest, scenarios := a.facts.Split(a.Wanted)
	rest.Cites = a.facts.Cites
	for _, s := range scenarios {
		s.Conditions = record.Conditions{Void: true, Obstacle: rest.Obstacle, Why: rest.Why}
		l.recorded.Attempts = append(l.recorded.Attempts, s)
	}
	return rest
}

// adopt makes each scenario that a family spec has reported a check with a result of its
// own, and returns the attempt without them.
func (l *ledger) adopt(a attempt) attempt {
	var own []record.Attempt
	a.facts, own = a.facts.Split(a.Wanted)
	for _, r := range own {
		id := r.ID
		s := attemptOf(a.Scenario(id), r)
		if _, known := l.checks[id]; known {
			l.setAside(s, record.Experiment, "the scenario was played again with its family")
			continue
		}
		s.kind = a.kind
		s.began = a.began
		s.shared = true
		s.strained = a.strained
		l.checks[id] = s.Check
		l.Progress.Found()
		l.enter(s)
	}
	return a
}

// scenarioReport returns the attempt of a scenario, given that of the spec that has played it alone.
func (l *ledger) scenarioReport(ch Check, r record.Attempt) record.Attempt {
	if l.results[ch.Name] != nil { // it was counted in its first run
		r.Played = record.Played{}
	}
	rest, own := r.Split(ch.Wanted)
	if len(own) == 0 || r.Interrupted || len(r.Faults) > 0 {
		for _, s := range own {
			l.setAside(attemptOf(ch, s), record.Experiment, "its process was interrupted")
		}
		rest.Check = ch.listed
		return rest
	}
	own[0].Played = r.Played
	own[0].Cases = rest.Cases
	return own[0]
}
