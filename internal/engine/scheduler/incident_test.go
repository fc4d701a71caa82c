package scheduler

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/control"
	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
)

// frail returns the options of a broker that fails its control round trips from some
// time after an actor has made the file, until that is removed.
func frail(t *testing.T, state control.State, delay time.Duration, restarts bool) (o Options, file string) {
	file = filepath.Join(t.TempDir(), "harm")
	o.Control = func(context.Context, time.Duration) *control.Fault {
		if info, err := os.Stat(file); err == nil && time.Since(info.ModTime()) >= delay {
			return &control.Fault{State: state, Seen: "seen"}
		}
		return nil
	}
	if restarts {
		o.Restart = func(bool) error { return os.Remove(file) }
	}
	return o, file
}

// strictly has the checks run last and strictly one after the other.
func strictly(checks []Check) []Check {
	for i := range checks {
		checks[i].Serial, checks[i].Disruptive, checks[i].KillsBrokers = true, true, true
	}
	return checks
}

func wantVerdicts(t *testing.T, got []string, want ...string) {
	t.Helper()
	for i, line := range got {
		got[i] = line[strings.LastIndex(line, " ")+1:]
	}
	if !slices.Equal(got, want) {
		t.Errorf("the verdicts are %q, want %q", got, want)
	}
}

func wantIncident(t *testing.T, c *coordinator, kind reports.IncidentKind, restarted bool, checks ...string) {
	t.Helper()
	got := c.incidents.report()
	if len(got) != 1 || got[0].Kind != kind || got[0].Restarted != restarted || !slices.Equal(got[0].Checks, checks) {
		t.Errorf("the incidents are %+v, want one: %s, restarted %v, by %q", got, kind, restarted, checks)
	}
}

func TestNoVerdictOutlivesTheBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, file := frail(t, control.Dead, 0, false)
		c := &coordinator{Options: o}

		got := conduct(t.Context(), t, c, 0, strictly(actors("passes", "lacks:a", "harms:"+file, "passes")))

		wantVerdicts(t, got, "pass", "fail", "inconclusive", "inconclusive")
		wantIncident(t, c, reports.Died, false, "#2", "#1", "#0")
		if c.stop != StopGone {
			t.Errorf("stopped for %q", c.stop)
		}
	})
}

func TestPoisoningIsNoDeath(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, file := frail(t, control.NotRouting, 0, false)
		c := &coordinator{Options: o}

		got := conduct(t.Context(), t, c, 0, strictly(actors("passes", "harms:"+file, "passes")))

		wantVerdicts(t, got, "pass", "inconclusive", "inconclusive")
		wantIncident(t, c, reports.StoppedRouting, false, "#1")
		if c.stop != StopNotRouting || !c.incidents.report()[0].EndedRun {
			t.Errorf("stopped for %q, with %+v", c.stop, c.incidents.report())
		}
	})
}

func TestAfterARestartTheRunGoesOnAndNamesTheCulprit(t *testing.T) {
	for name, label := range map[string]func([]Check) []Check{"last": strictly, "ordinary": slices.Clone[[]Check]} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o, file := frail(t, control.Dead, 0, true)
				c := &coordinator{Options: o}

				got := conduct(t.Context(), t, c, 0, label(actors("passes", "harms:"+file, "fails", "passes")))

				wantVerdicts(t, got, "pass", "inconclusive", "fail", "pass")
				wantIncident(t, c, reports.Died, true, "#1")
				if c.stop != "" {
					t.Errorf("stopped for %q", c.stop)
				}
			})
		})
	}
}

func TestTheCulpritOfALateDeathIsFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, file := frail(t, control.Dead, 250*time.Millisecond, true)
		c := &coordinator{Options: o}

		got := conduct(t.Context(), t, c, 0, strictly(actors("harms:"+file, "dawdles")))

		wantVerdicts(t, got, "inconclusive", "pass")
		wantIncident(t, c, reports.Died, true, "#0")
	})
}

func TestADeathAfterTheLastCheckIsWaitedForWhereOneIsLikely(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, file := frail(t, control.Dead, 500*time.Millisecond, false)
		c := &coordinator{Options: o}

		conduct(t.Context(), t, c, 0, actors("dooms:"+file))

		wantIncident(t, c, reports.Died, false, "#0")
		if c.stop != StopGone {
			t.Errorf("stopped for %q", c.stop)
		}
	})
}

func TestAStallThatEndsWithItsCheckIsNoDeath(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, file := frail(t, control.Stalled, 0, false)
		c := &coordinator{Options: o}

		got := conduct(t.Context(), t, c, 0, actors("passes", "holds:"+file, "fails"))

		wantVerdicts(t, got, "pass", "inconclusive", "fail")
		wantIncident(t, c, reports.Stalled, false, "#1")
		if c.stop != "" {
			t.Errorf("stopped for %q", c.stop)
		}
	})
}

func TestAFaultThatDoesNotRecurIsNoIncident(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, state := range []control.State{control.Dead, control.Stalled, control.NotRouting, control.Refusing} {
			var asked atomic.Int32
			c := &coordinator{}
			c.Control = func(context.Context, time.Duration) *control.Fault {
				if asked.Add(1) == 2 {
					return &control.Fault{State: state}
				}
				return nil
			}

			got := conduct(t.Context(), t, c, 1, actors("fails", "dawdles", "passes"))

			wantVerdicts(t, got, "fail", "pass", "pass")
			if len(c.incidents.list) > 0 || c.stop != "" {
				t.Errorf("state %d: stopped for %q with %+v", state, c.stop, c.incidents.report())
			}
		}
	})
}

// idleCoordinator has not begun its checks.
func idleCoordinator(timeout time.Duration, roundTrip func() *control.Fault) *coordinator {
	c := &coordinator{Options: Options{Progress: &recorder{}}, results: map[string]*result{}, log: grade.NewLog(timeout)}
	c.Target.Timeout, c.queues = timeout, newQueues(nil, 1, false, 1)
	c.incidents = newIncidents()
	c.Control = func(context.Context, time.Duration) *control.Fault { return roundTrip() }
	return c
}

func TestABrokerGetsTimeToServeAgain(t *testing.T) {
	for _, tc := range []struct {
		state control.State
		lasts time.Duration
	}{{control.Refusing, 20 * time.Second}, {control.Closing, 20 * time.Second}, {control.NotRouting, time.Second}} {
		synctest.Test(t, func(t *testing.T) {
			until, asked := time.Now().Add(tc.lasts), 0
			c := idleCoordinator(actTimeout, func() *control.Fault {
				if asked++; time.Now().Before(until) {
					return &control.Fault{State: tc.state}
				}
				return nil
			})
			if fault := c.probe(t.Context()); fault != nil || asked > 12 {
				t.Errorf("%+v: the fault is %+v after %d round trips", tc, fault, asked)
			}
		})
	}
}

func TestABanIsNoIncident(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ban, a := &control.Fault{State: control.Refusing}, unreported(actors("passes")[0])
		c := idleCoordinator(actTimeout, func() *control.Fault { return ban })
		c.watch.fault, c.watch.held = ban, []attempt{a}

		c.recover(t.Context())

		if len(c.incidents.list) > 0 || c.stop != StopRefusing || c.results[a.Name].verdict != record.Inconclusive {
			t.Errorf("stopped for %q with %+v", c.stop, c.incidents.report())
		}
	})
}

func TestACheckThatIsAloneForLackOfRoomIsNoSuspect(t *testing.T) {
	a := unreported(actors("passes")[0])
	c := idleCoordinator(actTimeout, nil)
	c.incidents.isolation[a.Name] = solitary

	for want := range 2 {
		if c.recovered(&control.Fault{State: control.Stalled}, time.Now(), []attempt{a}); len(c.incidents.list) != want {
			t.Errorf("after %d stalls the incidents are %+v", want+1, c.incidents.report())
		}
	}
}
