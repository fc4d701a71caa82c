package reports

// This file has the meaning of the exact entries that 94d49c97 wrote.

import (
	"regexp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
)

// An exact entry of a baseline is "fail STATEMENT only CHECK [CAUSE]".
const (
	exactWord = "only"
	// anyScenario may replace the id of a scenario, or its choices.
	anyScenario = "*"
)

// orderCauses are the judge's rules on the order of packets. A broker that sends in a random order
// passes many scenarios by luck, so the scenario says nothing about such a fault.
var orderCauses = []string{causes.OutOfOrder, causes.RetransmittedOutOfOrder}

// foundByJudge tells whether an id is that of a scenario or of a sum over all checks. Many faults
// can fail those, so their entries have a cause. A hand-written check is known by its id alone.
func foundByJudge(id string) bool {
	_, scenario := checkid.FamilySpec(id)
	return scenario || checkid.SumsUp(id) || id == anyScenario
}

// exactEntry returns the entry for a check of a statement that has failed or was inconclusive.
func exactEntry(statement string, c Check) Known {
	k := Known{Verdict: c.Verdict, Statement: oneLine(statement), Check: oneLine(c.ID), Exact: true, Reason: c.KnownReason}
	switch {
	case c.Verdict == Inconclusive:
		k.Check = oneLine(c.inBaseline())
	case c.ID == checkid.Format(versionOf(c.ID)):
		k.Cause = record.PacketFormat
	case foundByJudge(c.ID) && slices.Contains(orderCauses, c.Cause):
		k.Check, k.Cause = anyScenario, c.Cause
	case foundByJudge(c.ID):
		k.Cause = anchorText(c.Cause)
	}
	return k
}

// acceptsExactly tells whether an exact entry accepts a check of its statement, given as its own entry.
func (k Known) acceptsExactly(seen Known) bool {
	switch {
	case !k.expects(seen.Verdict):
		return false
	case !foundByJudge(seen.Check):
		return k.id() == seen.Check
	case seen.Verdict == Inconclusive: // it shows no fault
		return true
	case !foundByJudge(k.Check) || k.Cause != seen.Cause:
		return false
	}
	// In which hand-written check the judge sees a violation, if in any, is a matter of chance.
	return checkid.SumsUp(seen.Check) || k.Check == anyScenario || similarScenarios(k.Check, seen.Check)
}

// similarScenarios tells whether two scenarios with the same violation are taken for one fault. If a fault
// does not show every time, the smallest failing scenario may have needless choices or larger numbers,
// and a family may miss it. A scenario that fails without one of the known choices shows a new fault.
func similarScenarios(known, seen string) bool {
	knownFamily, knownChoices := choicesOf(known)
	seenFamily, seenChoices := choicesOf(seen)
	if len(knownChoices) == 0 {
		return knownFamily == seenFamily
	}
	return isSubsequence(knownChoices, seenChoices)
}

// choiceNumber is the number in a choice such as count-7.
var choiceNumber = regexp.MustCompile(`-\d+$`)

// choicesOf splits the id of a scenario into its family and its choices or steps, without their numbers.
func choicesOf(id string) (family string, choices []string) {
	family, ok := checkid.FamilySpec(id)
	rest := strings.TrimPrefix(id, family+"/")
	if !ok || rest == "plain" || rest == anyScenario {
		return family, nil
	}
	for choice := range strings.SplitSeq(rest, "/") {
		choices = append(choices, choiceNumber.ReplaceAllString(choice, "-N"))
	}
	return family, choices
}

func isSubsequence(part, whole []string) bool {
	for _, word := range whole {
		if len(part) > 0 && part[0] == word {
			part = part[1:]
		}
	}
	return len(part) == 0
}

// leftOut tells whether the run has not selected the hand-written check of a known failure. The judge's
// view of that fault is reported only without the check, so the baseline has no entry for it.
func (e evidence) leftOut(k Known) bool {
	_, ran := e.clean[k.id()]
	return !ran && !e.whole() && k.Verdict == Fail && !foundByJudge(k.Check) && !isTrial(k.Check)
}

// compareExactly is compareWith for the exact entries of one statement.
func (r *Result) compareExactly(s Statement, entries []Known, e evidence) {
	for i, c := range s.Checks {
		if c.Elsewhere || c.Verdict != Fail && c.Verdict != Inconclusive {
			continue
		}
		seen := exactEntry(s.ID, c)
		seen.Check = c.ID
		for _, k := range entries {
			if k.acceptsExactly(seen) || c.ID == checkid.History(s.Version()) && e.leftOut(k) {
				s.Checks[i].acceptFor(k)
			}
		}
	}
	// The advice does not wait for a deep run, as the removal of an entry does.
	allPlayed := r.whole() && r.Run.Scenarios.Unplayed+r.Run.Scenarios.Skipped == 0
	for _, k := range entries {
		clean, ran := e.clean[familyOrCheck(k.Check)]
		mayHaveMoved := ran && !clean && !checkid.SumsUp(k.Check)
		if e.fixed(k) || foundByJudge(k.Check) && allPlayed && s.Verdict == Pass && s.Blocked == 0 && !mayHaveMoved {
			r.Baseline.Fixed = append(r.Baseline.Fixed, k.String())
		}
	}
}

// acceptReattributed accepts a scenario that fails with the cause of its exact entry under another
// statement. Which statement a lost message violates depends on the other failures of the run.
func (r *Result) acceptReattributed(list []Known) {
	type violation struct{ scenario, cause string }
	entries := map[violation]Known{}
	for _, k := range list {
		if k.Verdict == Fail && k.Cause != "" && k.Cause != record.PacketFormat {
			entries[violation{k.Check, k.Cause}] = k
		}
	}
	for _, s := range r.Statements {
		for i, c := range s.Checks {
			if k, listed := entries[violation{c.ID, c.Cause}]; listed && c.generated() && c.Verdict == Fail && !c.Known {
				s.Checks[i].acceptFor(k)
			}
		}
	}
}
