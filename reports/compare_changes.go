package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/gate"
)

// changes is what became of the failures of a broker between two runs.
type changes struct {
	New, Fixed []change
	Unverified []change // violated before, and not decided by the later run
	Unknown    []change // violated in cases that the earlier run did not decide
	Unplayed   []change // cases that passed before
	Unreplayed bool     // the gate has decided what is new, without the replays of a run
}

// change is one statement or incident. Its texts are visible.
type change struct {
	ID   string // of the statement; "" for an incident
	Rule string
	Note string // the earlier or later verdict, and what the broker did
}

// Regressions returns how many regressions the later of two results of a broker has, if the earlier is taken for
// its baseline. There is no broker to replay them on, so a race can count too.
//
// The results of earlier releases have too little for that. There it counts a statement that was not violated before,
// a violated one with a failed check that passed before, and a broker that dies, stalls or stops routing.
func Regressions(before, after Result) int { return len(changesBetween(before, after).New) }

func changesBetween(before, after Result) changes {
	c := changedVerdicts(before, after)
	if before.Recording == nil || after.Recording == nil {
		return c
	}
	baseline := gate.Record(&gate.Baseline{}, before.behaviour(), func(gate.Entry) (title, reason string) { return "", "" })
	held := after.WithBaseline("the first result", []Known{{recordedBehaviour: gate.Carrying(baseline)}})
	if held.gate().Compared == 0 { // the runs have no check in common
		return c
	}
	newlyViolated := c.New
	c.New, c.Unreplayed = nil, true
	for _, found := range held.gate().Changes {
		v := held.changeView(found, TextOptions{})
		line := change{Rule: v.Head, Note: clip(strings.TrimPrefix(v.Cases+": "+v.Story, ": "), 300)}
		if v.Fails {
			for _, line := range after.statementsOf(found, newlyViolated, line) {
				if !slices.Contains(c.New, line) {
					c.New = append(c.New, line)
				}
			}
		} else if found.is(gate.Unknown) {
			c.Unknown = append(c.Unknown, line)
		} else if found.is(gate.Unplayed) {
			c.Unplayed = append(c.Unplayed, line)
		}
	}
	return c
}

// statementsOf returns the lines of the newly violated statements that a regression has failed. Only those link to
// a statement. Without any, it returns the line of the regression itself.
func (r Result) statementsOf(regression Change, newlyViolated []change, itself change) (lines []change) {
	statement := statementsByID(r)
	failsThere := func(c Check) bool {
		return c.Verdict == Fail && slices.Contains(regression.Cases, cmp.Or(c.SeenIn, c.ID))
	}
	for _, line := range newlyViolated {
		if slices.ContainsFunc(statement(line.ID).Checks, failsThere) {
			lines = append(lines, line)
		}
	}
	if len(lines) == 0 {
		return []change{itself}
	}
	return lines
}

// changedVerdicts compares the statements and the incidents of two results.
func changedVerdicts(before, after Result) changes {
	var c changes
	for _, kind := range []IncidentKind{Died, Stalled, StoppedRouting} {
		was, had := before.incident(kind)
		is, has := after.incident(kind)
		switch old := (change{Rule: clip(oneLine(was.Title), 300)}); {
		case has && !had:
			c.New = append(c.New, change{Rule: clip(oneLine(is.Title), 300), Note: clip(oneLine(is.Observed), 300)})
		case had && !has && (after.Run.Partial || len(after.Run.Selectors) > 0 || after.stored()):
			c.Unverified = append(c.Unverified, old)
		case had && !has:
			c.Fixed = append(c.Fixed, old)
		}
	}
	if len(c.New) == 0 && after.Run.BrokerGone && !before.Run.BrokerGone {
		rule := after.subject().either("The broker stopped serving during the run", "The client did not connect")
		c.New = append(c.New, change{Rule: rule, Note: after.whyPartial()})
	}
	earlier, later := statementsByID(before), statementsByID(after)
	for _, s := range after.Statements {
		was := earlier(s.ID)
		// The same behaviour is a warning without --strict.
		regraded := was.Verdict == Warn && after.Run.Strict && !before.Run.Strict
		switch {
		case s.Verdict != Fail || regraded:
		case was.Verdict != Fail:
			c.New = append(c.New, changeOf(s, fmt.Sprintf("before: %s; now: %s", was.Verdict, after.whatHappened(s))))
		default:
			if check, ok := newlyFailed(was, s); ok {
				c.New = append(c.New, changeOf(s, fmt.Sprintf("violated before too; now also by %s: %s", check.ID, withoutRun(check.Observed, after.names()))))
			}
		}
	}
	for _, s := range before.Statements {
		now := later(s.ID).Verdict
		regraded := now == Warn && before.Run.Strict && !after.Run.Strict
		note := fmt.Sprintf("now: %s; before: %s", now, before.whatHappened(s))
		switch {
		case s.Verdict != Fail || now == Fail || regraded:
		case (now == Pass || now == Warn || now == Info) && !leftOut(s, later(s.ID), after.Run):
			c.Fixed = append(c.Fixed, changeOf(s, note))
		default:
			c.Unverified = append(c.Unverified, changeOf(s, note))
		}
	}
	return c
}

func changeOf(s Statement, note string) change {
	return change{ID: Visible(s.ID), Rule: oneLine(s.Summary), Note: clip(oneLine(note), 300)}
}

// statementsByID returns a look-up, to which a statement that the result lacks is untested.
func statementsByID(r Result) func(string) Statement {
	byID := map[string]Statement{}
	for _, s := range r.Statements {
		byID[s.ID] = s
	}
	return func(id string) Statement {
		if s, ok := byID[id]; ok {
			return s
		}
		return Statement{ID: id, Verdict: Untested}
	}
}

func verdictsByCheck(s Statement) map[string]Verdict {
	verdicts := map[string]Verdict{}
	for _, c := range s.Checks {
		if c.ID != "" && !c.sumsUp() {
			verdicts[c.ID] = c.Verdict
		}
	}
	return verdicts
}

// newlyFailed returns a check that fails for the statement now and passed before.
func newlyFailed(before, after Statement) (Check, bool) {
	was := verdictsByCheck(before)
	for _, c := range after.Checks {
		if c.Verdict == Fail && !c.Elsewhere && was[c.ID] == Pass {
			return c, true
		}
	}
	return Check{}, false
}

// leftOut tells whether a check that failed came to no verdict in the later run. One that
// a whole run lacks has been replaced by others.
func leftOut(before, after Statement, run Run) bool {
	now := verdictsByCheck(after)
	for _, c := range before.Checks {
		if c.Verdict != Fail || c.Elsewhere {
			continue
		}
		id := c.ID
		if c.SeenIn != "" {
			id = c.SeenIn
		}
		switch v, ran := now[id]; {
		case !ran && (run.Partial || len(run.Selectors) > 0), v == Inconclusive, v == Error, v == Skip:
			return true
		}
	}
	return false
}

// changeList is one kind of change under its heading.
type changeList struct {
	Heading string
	Verdict Verdict // whose sign and colour it has
	Changes []change
}

// Lists returns the kinds of changes that occur, the worst first.
func (c changes) Lists() []changeList {
	var lists []changeList
	for _, l := range []changeList{
		{"New", Fail, c.New}, {"Not tested before", Info, c.Unknown}, {"Fixed", Pass, c.Fixed},
		{"Violated before, not verified now", Inconclusive, c.Unverified}, {"Passed before, not played now", Inconclusive, c.Unplayed},
	} {
		if len(l.Changes) > 0 {
			lists = append(lists, l)
		}
	}
	return lists
}

// ChangeSentence counts the changes between two results.
func (c comparison) ChangeSentence() string {
	sentence := fmt.Sprintf("From %s to %s: %s, %d fixed", c.Results[0].Name, c.Results[1].Name,
		plural(len(c.Changes.New), "new failure", "new failures"), len(c.Changes.Fixed))
	if n := len(c.Changes.Unverified); n > 0 {
		sentence += fmt.Sprintf(", %d not verified", n)
	}
	if c.Changes.Unreplayed && len(c.Changes.New) > 0 {
		sentence += ". Without the " + c.Subject.Noun() + " nothing can be replayed, so a change may be due to chance"
	}
	return sentence + "."
}
