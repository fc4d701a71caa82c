package shard

import (
	"slices"
	"testing"
	"time"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// confirmations returns the results of the confirmations of each check.
func confirmations(c *coordinator, checks []Check) (all []probe.ConfirmationResult) {
	for _, ch := range checks {
		var result probe.ConfirmationResult
		for _, e := range entriesNamed(c.results[ch.Name].report, "confirmation") {
			result += decoded[probe.Confirmation](e).Result
		}
		all = append(all, result)
	}
	return all
}

// secondRuns counts the checks that ran again.
func secondRuns(c *coordinator) (n int) {
	for _, r := range c.results {
		if r.repeated {
			n++
		}
	}
	return n
}

func TestAbsenceIsConfirmedAndAPacketIsNot(t *testing.T) {
	for _, disruptive := range []bool{false, true} {
		checks := actors("fails", "lacks:a", "flaky:b", "late:c", "blocked:d", "passes")
		for i := range checks {
			checks[i].Disruptive = disruptive
		}
		c := &coordinator{}

		conduct(t.Context(), t, c, 0, checks)

		want := []probe.ConfirmationResult{"", probe.Confirmed, probe.Intermittent, probe.Late, probe.Unconfirmed, ""}
		if got := confirmations(c, checks); !slices.Equal(got, want) || secondRuns(c) != 4 {
			t.Errorf("disruptive %v: got %q in %d second runs, want %q in 4", disruptive, got, secondRuns(c), want)
		}
	}
}

func TestOneConfirmationCoversItsCause(t *testing.T) {
	checks := actors("lacks:a", "lacks:a", "lacks:a", "lacks:b")
	c := &coordinator{}

	conduct(t.Context(), t, c, 0, checks)

	want := slices.Repeat([]probe.ConfirmationResult{probe.Confirmed}, 4)
	if got := confirmations(c, checks); !slices.Equal(got, want) || secondRuns(c) != 2 {
		t.Errorf("got %q in %d second runs, want %q in 2", got, secondRuns(c), want)
	}
}

func TestACheckThatPassesAloneClearsNoOther(t *testing.T) {
	checks := actors("flaky:a", "lacks:a", "flaky:a")
	for i := range checks {
		checks[i].Serial, checks[i].Disruptive = true, true // so the first is confirmed first
	}
	c := &coordinator{}

	conduct(t.Context(), t, c, 0, checks)

	want := []probe.ConfirmationResult{probe.Intermittent, probe.Confirmed, probe.Intermittent}
	if got := confirmations(c, checks); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestASetUpThatWorksAloneGivesTheCheckItsVerdict(t *testing.T) {
	checks := actors("unserved:a")
	c := &coordinator{}

	got := conduct(t.Context(), t, c, 0, checks)

	if want := []string{"unserved:a #0: pass"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	r := c.results[checks[0].Name]
	if got := confirmations(c, checks); got[0] != probe.Intermittent || len(attemptOf(r.Check, r.report).judged) != 1 {
		t.Errorf("what the judge missed in the first run is lost: %q", got)
	}
}

func TestAnInconclusiveCheckRunsAgainOnlyAfterLoad(t *testing.T) {
	for name, tc := range map[string]struct {
		attempt attempt
		want    bool
	}{
		"on a prompt broker":      {attempt{shared: true}, false},
		"alone on a slow one":     {attempt{strained: true}, false},
		"beside others":           {attempt{shared: true, strained: true}, true},
		"for a broken premise":    {attempt{shared: true, strained: true, outcomes: []probe.Outcome{{BlockedBy: "v5/MQTT-3.3.1-5"}}}, false},
		"with a retained message": {attempt{shared: true, waits: probe.Waits{Retained: true}}, true},
		"beside a disruptive one": {attempt{shared: true, kind: last}, true},
	} {
		tc.attempt.verdict = reports.Inconclusive
		if got := (&coordinator{}).unfair(&result{attempt: tc.attempt}); got != tc.want {
			t.Errorf("%s: it runs again: %v, want %v", name, got, tc.want)
		}
	}
}

func TestWhatAnyRunOfACheckLeavesIsReported(t *testing.T) {
	checks := actors("litters")
	c := &coordinator{}
	conduct(t.Context(), t, c, 0, checks)

	for _, ran := range []int{1, 0} {
		report, _ := c.finalReport(checks[0])
		if r := reports.Build(reports.RunInfo{}, []types.SpecReport{report}); len(r.Leftovers) != 2 || r.Summary.Checks != ran {
			t.Errorf("%d checks have left %v; want %d, and a Session of each run", r.Summary.Checks, r.Leftovers, ran)
		}
		clear(c.results) // as after an interruption
	}
}

func TestAFailureThatAPacketProvesInASecondRunStands(t *testing.T) {
	checks := actors("wrong:a", "flaky:a")
	c := &coordinator{}

	conduct(t.Context(), t, c, 0, checks)

	got, want := confirmations(c, checks), []probe.ConfirmationResult{"", probe.Intermittent}
	if r := c.results[checks[0].Name]; !r.provesFailure() || !slices.Equal(got, want) {
		t.Errorf("the result is %+v, and the confirmations are %q, want %q", r.outcomes, got, want)
	}
}

func TestASecondRunWaitsLongestForASubscription(t *testing.T) {
	target := probe.Target{Timeout: 2 * time.Second}
	for name, tc := range map[string]struct {
		first attempt
		want  time.Duration
	}{
		"a check misses PUBLISH":  {attempt{waits: probe.Waits{Expired: map[string]int{"PUBLISH": 1}}}, 3 * time.Second},
		"a check misses UNSUBACK": {attempt{waits: probe.Waits{Expired: map[string]int{"UNSUBACK": 1}}}, 8 * time.Second},
	} {
		if got := secondTimeout(target, tc.first); got != tc.want {
			t.Errorf("%s: %s, want %s", name, got, tc.want)
		}
	}
}
