package scheduler

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/child"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
)

// familyOf returns a family spec that a child plays.
func familyOf(what string) Check {
	c := actors("plays:" + what)[0]
	c.Family = true
	return c
}

func TestAScenarioIsConfirmedLikeACheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for what, want := range map[string]string{"lacks": "a: fail", "flaky": "a: warn"} {
			c := &coordinator{}

			got := conduct(t.Context(), t, c, 0, []Check{familyOf(what)})

			if want := []string{"plays:" + what + " #0: pass", want, "b: fail"}; !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
			if a, b := c.ledger.results["v311/journey/x/a"], c.ledger.results["v311/journey/x/b"]; !a.repeated || b.repeated {
				t.Errorf("%s: second runs of the absence %v, and of what a packet proves %v", what, a.repeated, b.repeated)
			}
		}
	})
}

func TestAScenarioRunsAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for what, want := range map[string]string{"lacks": "a: fail", "flaky": "a: pass"} {
			got := conduct(t.Context(), t, &coordinator{}, 0, []Check{familyOf(what).Scenario("v311/journey/x/a")})

			if !slices.Equal(got, []string{want}) {
				t.Errorf("got %q, want %q", got, want)
			}
		}
	})
}

func TestAViolationThatIsNotWantedIsLeftOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spec := familyOf("lacks")
		spec.Wanted = func(_, key string) bool { return key == "v5/MQTT-3.3.1-1" }

		got := conduct(t.Context(), t, &coordinator{}, 0, []Check{spec})

		if want := []string{"plays:lacks #0: pass", "b: fail"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestWithFewChildrenFamiliesBeginWhenOnlyWaitsAreLeft(t *testing.T) {
	d := newQueues(append([]Check{familyOf("lacks")}, actors("passes")...), usualProcs/2, false, 1)
	if k, _, _ := d.next(); k != plain {
		t.Fatalf("the first batch is of kind %d", k)
	}
	d.running[plain]++
	if _, _, ok := d.next(); ok {
		t.Error("a family begins beside a check that is at work")
	}
	d.silent++
	if k, _, ok := d.next(); !ok || k != family {
		t.Error("no family begins beside a check that waits")
	}
}

func TestTheTurnsOfScenariosFollowTheBrokerAndTheUser(t *testing.T) {
	for _, tc := range []struct {
		procs     int
		full, far bool
		turns     int
	}{
		{turns: mostScenarios}, {far: true, turns: farScenarios}, {procs: 1, turns: 1},
		{procs: 16, far: true, turns: 16}, {procs: 16, full: true, turns: 8},
	} {
		c := prepared(tc.procs)
		if tc.far {
			c.Investigator.Idle = farAway
			c.prepare(nil)
		}
		c.capacity.crowded = tc.full

		for range 100 {
			c.capacity.adaptTurns(0)
		}

		if got := c.capacity.scenarioTurns(0); got != tc.turns {
			t.Errorf("%+v: %d scenarios at a time", tc, got)
		}
	}
}

func TestScenariosBeginFewAndYieldToALateRoundTrip(t *testing.T) {
	c := prepared(0).capacity
	got := []int{c.scenarioTurns(0), c.scenarioTurns(actTimeout / 2)}
	for _, lag := range []time.Duration{0, actTimeout / 6, actTimeout / 2} {
		c.adaptTurns(lag)
		got = append(got, c.scenarioTurns(0))
	}

	const grown = firstTurns + moreTurns
	if want := []int{firstTurns, 1, grown, grown, grown / 2}; !slices.Equal(got, want) {
		t.Errorf("the turns are %v, want %v", got, want)
	}
}

// asFamilies makes family specs of some actors.
func asFamilies(checks []Check) []Check {
	for i := range checks {
		checks[i].Family = true
	}
	return checks
}

func TestAllFamiliesShareOneChild(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, children := &coordinator{}, 0
		c.startChild = func() (*child.Child, error) {
			children++
			return asGoroutine()
		}
		began := time.Now()

		got := conduct(t.Context(), t, c, 0, asFamilies(actors(slices.Repeat([]string{"loads"}, 2*familyWidth)...)))

		wantVerdicts(t, got, slices.Repeat([]string{"pass"}, 2*familyWidth)...)
		if rounds := time.Since(began) / loadTime; children != 1 || rounds != 2 {
			t.Errorf("%d children have played the families in %d rounds, want 1 and 2", children, rounds)
		}
	})
}

func TestAHungFamilyCostsTheOthersOfItsChildNoVerdict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		checks := asFamilies(actors("hangs", "loads"))
		checks[0] = checks[0].Scenario("#0") // it has no time for scenarios beside the limit
		c := &coordinator{limit: 2 * time.Second}

		got := conduct(t.Context(), t, c, 0, checks)

		wantVerdicts(t, got, "error", "pass")
	})
}

func TestTheDeathOfTheChildWithTheFamiliesCostsOnlyTheCulprit_Integration(t *testing.T) {
	tier.Integration(t)

	got := conduct(t.Context(), t, &coordinator{startChild: asProcess}, 0, asFamilies(actors("dawdles", "dies", "dawdles")))

	wantVerdicts(t, got, "pass", "error", "pass")
}

func TestSecondRunsWaitForAFamilyThatKeepsTheBrokerBusy(t *testing.T) {
	now := time.Now()
	for _, tc := range []struct {
		kind  kind
		since time.Duration
		quiet bool
	}{{family, time.Minute, false}, {timing, actTimeout, false}, {timing, time.Minute, true}} {
		began := now.Add(-tc.since)
		c := withBatch(prepared(0), &batch{kind: tc.kind, plays: time.Hour, began: began, heard: began})

		if got := c.turns.quiet(now); got != tc.quiet {
			t.Errorf("%+v: second runs begin: %v", tc, got)
		}
		if !c.turns.precedes(Check{Serial: true}, now) {
			t.Errorf("%+v: a last check begins", tc)
		}
	}
}
