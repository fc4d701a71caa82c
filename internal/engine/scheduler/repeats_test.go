package scheduler

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// confirmations returns the results of the confirmations of each check.
func confirmations(c *coordinator) (all []record.Recurrence) {
	for _, a := range grade.Run(c.ledger.recorded, grade.Options{}).Attempts {
		var result record.Recurrence
		for _, confirmation := range a.Confirmations {
			result += confirmation.Result
		}
		all = append(all, result)
	}
	return all
}

// secondRuns counts the checks that ran again.
func secondRuns(c *coordinator) (n int) {
	for _, r := range c.ledger.results {
		if r.repeated {
			n++
		}
	}
	return n
}

func TestAbsenceIsConfirmedAndAPacketIsNot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, disruptive := range []bool{false, true} {
			checks := actors("fails", "lacks:a", "flaky:b", "late:c", "blocked:d", "passes")
			for i := range checks {
				checks[i].Disruptive = disruptive
			}
			c := &coordinator{}

			conduct(t.Context(), t, c, 0, checks)

			want := []record.Recurrence{"", record.Confirmed, record.Intermittent, record.Late, record.Unconfirmed, ""}
			if got := confirmations(c); !slices.Equal(got, want) || secondRuns(c) != 4 {
				t.Errorf("disruptive %v: got %q in %d second runs, want %q in 4", disruptive, got, secondRuns(c), want)
			}
		}
	})
}

func TestOneConfirmationCoversItsCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		checks := actors("lacks:a", "lacks:a", "lacks:a", "lacks:b")
		c := &coordinator{}

		conduct(t.Context(), t, c, 0, checks)

		want := slices.Repeat([]record.Recurrence{record.Confirmed}, 4)
		if got := confirmations(c); !slices.Equal(got, want) || secondRuns(c) != 2 {
			t.Errorf("got %q in %d second runs, want %q in 2", got, secondRuns(c), want)
		}
	})
}

func TestACheckThatPassesAloneClearsNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		checks := actors("flaky:a", "lacks:a", "flaky:a")
		strictly(checks) // so the first is confirmed first
		c := &coordinator{}

		conduct(t.Context(), t, c, 0, checks)

		want := []record.Recurrence{record.Intermittent, record.Confirmed, record.Intermittent}
		if got := confirmations(c); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestASetUpThatWorksAloneGivesTheCheckItsVerdict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		checks := actors("unserved:a")
		c := &coordinator{}

		got := conduct(t.Context(), t, c, 0, checks)

		if want := []string{"unserved:a #0: pass"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		statements := grade.Run(c.ledger.recorded, grade.Options{}).Statements
		s := statements[slices.IndexFunc(statements, func(s grade.Statement) bool { return s.Key == "v311/MQTT-3.8.4-1" })]
		if len(s.Decisions) != 1 || s.Decisions[0].Confirmation.Result != record.Intermittent {
			t.Errorf("what the judge missed in the first run is lost: %+v", s.Decisions)
		}
	})
}

func TestAnInconclusiveCheckRunsAgainOnlyAfterLoad(t *testing.T) {
	for name, tc := range map[string]struct {
		attempt attempt
		want    bool
	}{
		"on a prompt broker":      {attempt{shared: true}, false},
		"alone on a slow one":     {attempt{strained: true}, false},
		"beside others":           {attempt{shared: true, strained: true}, true},
		"for a broken premise":    {attempt{shared: true, strained: true, facts: record.Attempt{Outcomes: []record.Outcome{{BlockedBy: "v5/MQTT-3.3.1-5"}}}}, false},
		"with a retained message": {attempt{shared: true, facts: record.Attempt{Waits: record.Waits{Retained: true}}}, true},
		"beside a disruptive one": {attempt{shared: true, kind: last}, true},
	} {
		if got := (&result{attempt: tc.attempt, verdict: record.Inconclusive}).unfair(); got != tc.want {
			t.Errorf("%s: it runs again: %v, want %v", name, got, tc.want)
		}
	}
}

func TestWhatAnyRunOfACheckLeavesIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		checks := actors("litters")
		c := &coordinator{}
		conduct(t.Context(), t, c, 0, checks)

		if left := c.ledger.recorded.Leftovers; len(left) != 2 {
			t.Errorf("the check has left %v, want a Session of each run", left)
		}
	})
}

func TestAFailureThatAPacketProvesInASecondRunStands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		checks := actors("wrong:a", "flaky:a")
		c := &coordinator{}

		conduct(t.Context(), t, c, 0, checks)

		got, want := confirmations(c), []record.Recurrence{"", record.Intermittent}
		if r := c.ledger.results[checks[0].Name]; !grade.ProvesFailure(r.facts) || !slices.Equal(got, want) {
			t.Errorf("the result is %+v, and the confirmations are %q, want %q", r.facts.Outcomes, got, want)
		}
	})
}

func TestASecondRunWaitsLongestForASubscription(t *testing.T) {
	target := probe.Target{Timeout: 2 * time.Second}
	for name, tc := range map[string]struct {
		first attempt
		want  time.Duration
	}{
		"a check misses PUBLISH":  {attempt{facts: record.Attempt{Waits: record.Waits{Expired: map[string]int{"PUBLISH": 1}}}}, 3 * time.Second},
		"a check misses UNSUBACK": {attempt{facts: record.Attempt{Waits: record.Waits{Expired: map[string]int{"UNSUBACK": 1}}}}, 8 * time.Second},
	} {
		if got := secondTimeout(target, tc.first); got != tc.want {
			t.Errorf("%s: %s, want %s", name, got, tc.want)
		}
	}
}
