package proof

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
)

// hidden lists what a run has recorded and its result does not show. It is applied to every run of this
// package, and reads the record without the grader: a failure is established if a packet proves it, or
// if two attempts of one check have it.
func hidden(run record.Run, result reports.Result) (problems []string) {
	passes, inFinding := map[string]bool{}, map[string]bool{}
	for _, f := range result.Findings {
		for _, key := range f.Statements {
			inFinding[key] = true
		}
	}
	lateWills := false
	for _, st := range result.Statements {
		passes[st.ID] = st.Verdict == reports.Pass
		lateWills = lateWills || st.Verdict == reports.Warn && strings.HasSuffix(st.ID, "-will-promptly")
		if st.Verdict == reports.Fail && !inFinding[st.ID] {
			problems = append(problems, fmt.Sprintf("hidden: %s fails and is in no finding", st.ID))
		}
	}
	demand := func(key, seenIn string) {
		if passes[key] {
			problems = append(problems, fmt.Sprintf("hidden: %s passes, although %s has seen it violated", key, seenIn))
		}
	}
	for _, trial := range run.Trials {
		demand(trial.Statement, "the profile")
	}
	first := map[[3]string]int{}
	for i, a := range fairAttempts(run) {
		for _, v := range a.Validation.Malformed {
			demand(v.Key, a.ID)
		}
		for _, o := range a.Violations() {
			same := [3]string{a.ID, o.Statement, o.Cause}
			first[same] = cmp.Or(first[same], i+1)
			if o.Verdict != record.Fail || o.Absence && first[same] == i+1 || lateWills && o.Cause == "will-missing" {
				continue
			}
			if demand(o.Broad, a.ID); !o.General {
				demand(o.Statement, a.ID)
			}
		}
	}
	return problems
}

// fairAttempts leaves out the attempts that met a limit of the broker or another obstacle.
func fairAttempts(run record.Run) (list []record.Attempt) {
	for _, a := range run.Attempts {
		if a.AfterLimit {
			list = slices.DeleteFunc(list, func(earlier record.Attempt) bool { return earlier.ID == a.ID })
		}
		if a.Obstacle == "" {
			list = append(list, a)
		}
	}
	return list
}

func TestAHiddenViolationIsFound(t *testing.T) {
	const key = "v5/MQTT-4.5.0-1"
	lost := record.Attempt{Outcomes: []record.Outcome{{Verdict: record.Fail, General: true, Broad: key, Absence: true}}}
	passed := reports.Result{Statements: []reports.Statement{{ID: key, Verdict: reports.Pass}}}
	for attempts, want := range map[int]int{1: 0, 2: 1} {
		run := record.Run{Attempts: slices.Repeat([]record.Attempt{lost}, attempts)}
		if got := hidden(run, passed); len(got) != want {
			t.Errorf("a loss in %d attempts: %q, want %d problems", attempts, got, want)
		}
	}
}
