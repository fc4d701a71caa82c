package scheduler

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// besideLoad returns a family that loads the broker and makes a file meanwhile, and then some actors. FILE in their
// parts stands for that file.
func besideLoad(t *testing.T, parts ...string) []Check {
	file := filepath.Join(t.TempDir(), "load")
	parts = append([]string{"loads:FILE"}, parts...)
	for i := range parts {
		parts[i] = strings.Replace(parts[i], "FILE", file, 1)
	}
	checks := actors(parts...)
	checks[0].Family = true
	return checks
}

// secondAttempts returns the phase of the second attempts.
func secondAttempts(c *coordinator) record.Phase {
	phases := c.ledger.recorded.Phases
	return phases[slices.IndexFunc(phases, func(p record.Phase) bool { return p.Name == record.PhaseSecondAttempts })]
}

func TestASecondRunOverlapsWithTheScenarios(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, began := &coordinator{}, time.Now()

		conduct(t.Context(), t, c, 0, besideLoad(t, "lacks:a"))

		if got := confirmations(c); got[1] != record.Confirmed || secondAttempts(c).Ended.Sub(began) >= loadTime {
			t.Errorf("got %q after %s, want a confirmation within the load", got, secondAttempts(c).Ended.Sub(began))
		}
	})
}

func TestLoadConfirmsNothingOnABrokerThatLosesPacketsAtRandom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &coordinator{}

		conduct(t.Context(), t, c, 0, besideLoad(t, "suffers:FILE", "flaky:a", "lacks:b"))

		want := []record.Recurrence{"", record.Intermittent, record.Intermittent, record.Confirmed}
		if got := confirmations(c); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestLoadConfirmsNothingOnABrokerThatItMakesSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, began := &coordinator{}, time.Now()
		c.Investigator = investigating(func() *supervisor.Fault {
			if since := time.Since(began); since > loadTime/2 && since < loadTime*3/4 {
				time.Sleep(actTimeout)
			}
			return nil
		})

		conduct(t.Context(), t, c, 0, besideLoad(t, "suffers:FILE"))

		if got := confirmations(c); got[1] != record.Intermittent || !said(c, "short of CPU time") {
			t.Errorf("got %q, with the remarks %q", got, c.Progress.(*recorder).said)
		}
	})
}

func TestAnUnansweredConnectIsRetriedAloneAndAcceptsNoOtherConfirmation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &coordinator{}

		got := conduct(t.Context(), t, c, 0, besideLoad(t, "unanswered:FILE", "lacks:load"))

		wantVerdicts(t, got, "pass", "pass", "fail")
	})
}

func said(c *coordinator, words string) bool {
	return slices.ContainsFunc(c.Progress.(*recorder).said, func(s string) bool { return strings.Contains(s, words) })
}

func TestAShortageOfPortsOnlyDelaysTheRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "shortage")
		touch(file)
		time.AfterFunc(time.Minute, func() { _ = os.Remove(file) })
		c := &coordinator{}
		c.Investigator = investigating(func() *supervisor.Fault {
			if exists(file) {
				return &supervisor.Fault{State: supervisor.Untested}
			}
			return nil
		})

		got := conduct(t.Context(), t, c, 0, actors("portless:"+file, "passes"))

		wantVerdicts(t, got, "pass", "pass")
		if len(c.Investigator.Incidents()) > 0 || c.stop != "" || !said(c, "out of local ports") || said(c, "CPU") {
			t.Errorf("incidents %+v, stopped by %q, remarks %q", c.Investigator.Incidents(), c.stop, c.Progress.(*recorder).said)
		}
	})
}

func TestALastingShortageAccusesNoBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "shortage")
		touch(file)
		for _, trip := range []*supervisor.Fault{nil, {State: supervisor.Untested}} {
			c := &coordinator{}
			c.Investigator = investigating(func() *supervisor.Fault { return trip })

			got := conduct(t.Context(), t, c, 0, actors("portless:"+file))

			wantVerdicts(t, got, "inconclusive")
			if incidents := c.Investigator.Incidents(); len(incidents) > 0 {
				t.Errorf("with the round trip %+v: incidents %+v", trip, incidents)
			}
		}
	})
}
