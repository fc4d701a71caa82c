package grade

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// OthersUnharmed are the statements that a broker violates if one client makes it stop serving others.
var OthersUnharmed = []string{"v311/4.8-transient-error-others", "v5/4.13.1-other-sessions-unharmed"}

// Obstructed applies the rule NoFairAttempt. An attempt with an obstacle cannot pass, but it keeps the violations
// that its packets prove. Any other violation is excused if the obstacle explains it, and else stays unconfirmed.
func Obstructed(a record.Attempt) record.Attempt {
	if a.Obstacle == "" {
		return a
	}
	rest := onlyViolations(a)
	rest.Played = record.Played{}
	rest.Observations = nil
	rest.Validation.Applied = nil
	rest.Validation.Sent = nil
	for _, list := range [][]record.Outcome{rest.Outcomes, rest.Validation.Judged} {
		for i, o := range list {
			switch {
			case o.Excuse.Given():
			case a.Obstacle == record.BrokerStalled && slices.Contains(OthersUnharmed, a.StatementOf(o)):
				rest = withConfirmation(rest, absenceOf(a, o), record.Confirmation{Result: record.Confirmed})
			case provedDespiteObstacle(&a, o):
			case a.Obstacle == record.RunEnded || a.Obstacle == record.ChildFailed:
				list[i].Absence = true
				rest = withConfirmation(rest, absenceOf(a, o), record.Confirmation{Result: record.Unconfirmed, Reason: a.Why})
			default:
				list[i].Excuse = record.Excuse{Rule: NoFairAttempt, Why: a.Why}
			}
		}
	}
	ending := record.Outcome{Verdict: record.Inconclusive, Reason: a.Why, Rules: []record.Rule{NoFairAttempt}}
	if a.Obstacle == record.ChildFailed {
		ending.Verdict = record.Error
	}
	rest.Outcomes = slices.Insert(rest.Outcomes, 0, ending)
	return rest
}

// onlyViolations returns a copy of an attempt without its other outcomes.
func onlyViolations(a record.Attempt) record.Attempt {
	a = without(a, func(o record.Outcome) bool { return !o.Verdict.IsViolation() })
	a.Faults = nil
	a.Interrupted = false
	return a
}

// without returns a copy of an attempt without some of its outcomes.
func without(a record.Attempt, drop func(record.Outcome) bool) record.Attempt {
	a.Outcomes = slices.DeleteFunc(slices.Clone(a.Outcomes), drop)
	a.Validation.Judged = slices.DeleteFunc(slices.Clone(a.Validation.Judged), drop)
	return a
}

// provedDespiteObstacle tells whether a packet shows a violation that the obstacle of its attempt cannot have caused.
func provedDespiteObstacle(a *record.Attempt, o record.Outcome) bool {
	proof := violatingEvent(a.Trace, o.Marks)
	if o.Absence || proof.N == 0 {
		return false
	}
	if o.Cause == record.PacketFormat || o.Cause == causes.StrayDelivery {
		return true
	}
	if proof.Dir == "note" { // such as a close
		return false
	}
	upToProof := a.Trace[:slices.Index(a.Trace, proof)+1]
	switch a.Obstacle {
	case record.BrokerStalled, record.ChildFailed:
		return true
	case record.TooFewPermits: // the waits have changed the times that the check relies on
		return false
	}
	// Behind a proxy, a restart looks like a broker that is full or slow. A lost Session explains these answers.
	mayBeLostState := harmOf(a, o)&(wrongSession|wrongGrant|wrongAnswer) != 0
	if (mayBeLostState || a.Obstacle == record.BrokerRestarted) && !sameProcess(upToProof) {
		return false
	}
	// A broker that is full or shuts down may refuse requests, and may end connections and publish their wills.
	mayBeWill := slices.Contains(a.Traits, "will") && harmOf(a, o)&undueMessage != 0
	return !mayBeWill && !record.HasRefusal(upToProof)
}

// sameProcess tells whether the broker cannot have been restarted during some events: at each moment, one of the
// connections was open and had yet to receive a packet.
func sameProcess(events []record.Event) bool {
	lastReceived := map[string]int{}
	for i, e := range events {
		if e.Dir == "recv" {
			lastReceived[e.Client] = i
		}
	}
	covered := 0
	for i, e := range events {
		if i > covered {
			return false
		}
		covered = max(covered, lastReceived[e.Client])
	}
	return true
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
