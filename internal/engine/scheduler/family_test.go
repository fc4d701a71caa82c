package scheduler

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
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

func TestFamiliesBeginWhenOnlyWaitsAreLeft(t *testing.T) {
	d := newQueues(append([]Check{familyOf("lacks")}, actors("passes")...), MaxProcs, false, 1)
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

func TestFamiliesShareTheBroker(t *testing.T) {
	for _, tc := range []struct {
		procs     int
		full, far bool
		most      int
	}{{most: mostScenarios}, {far: true, most: farScenarios * mostScenarios}, {procs: 1, most: 1}, {procs: 16, far: true, most: 16}, {procs: 16, full: true, most: 8}} {
		c := prepared(tc.procs, slices.Repeat([]Check{familyOf("lacks")}, 20)...)
		c.capacity.crowded = tc.full
		c.queues.far, c.queues.running[family] = tc.far, 1

		first := c.capacity.quota(&worker{kind: family})
		c.queues.take(family, 20)
		last := c.capacity.quota(&worker{kind: family})

		if first*c.queues.familySlots() != tc.most || last != tc.most {
			t.Errorf("%+v: the first family plays %d scenarios at a time, and the last %d", tc, first, last)
		}
	}
}

func TestSecondRunsWaitForAFamilyThatKeepsTheBrokerBusy(t *testing.T) {
	now := time.Now()
	for _, tc := range []struct {
		kind  kind
		since time.Duration
		quiet bool
	}{{family, time.Minute, false}, {timing, actTimeout, false}, {timing, time.Minute, true}} {
		began := now.Add(-tc.since)
		c := prepared(0)
		c.workers[&worker{busy: true, kind: tc.kind, plays: time.Hour, began: began, heard: began}] = true

		if got := c.turns.quiet(now); got != tc.quiet {
			t.Errorf("%+v: second runs begin: %v", tc, got)
		}
		if !c.turns.precedes(Check{Serial: true}, now) {
			t.Errorf("%+v: a last check begins", tc)
		}
	}
}
