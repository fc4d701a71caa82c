package scheduler

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/incident"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// frail returns the options of a broker that fails its control round trips from some
// time after an actor has made the file, until that is removed.
func frail(t *testing.T, state supervisor.State, delay time.Duration, restarts bool) (o Options, file string) {
	file = filepath.Join(t.TempDir(), "harm")
	o.Investigator = investigating(func() *supervisor.Fault {
		if info, err := os.Stat(file); err == nil && time.Since(info.ModTime()) >= delay {
			return &supervisor.Fault{State: state, Seen: "seen"}
		}
		return nil
	})
	if restarts {
		o.Investigator.Broker.Hook = func(bool) error { return os.RemoveAll(file) }
	}
	return o, file
}

// investigating returns the investigator of a broker that consists of its control round trip.
func investigating(roundTrip func() *supervisor.Fault) *incident.Investigator {
	broker := &supervisor.Broker{Control: func(context.Context, time.Duration) *supervisor.Fault { return roundTrip() }}
	return &incident.Investigator{Broker: broker, Target: probe.Target{Timeout: actTimeout}, Say: func(string, ...any) {}}
}

// obstacles returns those of the void attempts of a check.
func obstacles(c *coordinator, id string) (list []record.Obstacle) {
	for _, a := range c.ledger.recorded.Attempts {
		if a.ID == id && a.Void {
			list = append(list, a.Obstacle)
		}
	}
	return list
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
	got := c.Investigator.Incidents()
	if len(got) != 1 || got[0].Kind != kind || got[0].Restarted != restarted || !slices.Equal(got[0].Checks, checks) {
		t.Errorf("the incidents are %+v, want one: %s, restarted %v, by %q", got, kind, restarted, checks)
	}
}

func TestNoVerdictOutlivesTheBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, file := frail(t, supervisor.Dead, 0, false)
		c := &coordinator{Options: o}

		got := conduct(t.Context(), t, c, 0, strictly(actors("passes", "lacks:a", "harms:"+file, "passes")))

		wantVerdicts(t, got, "pass", "fail", "inconclusive", "inconclusive")
		wantIncident(t, c, reports.Died, false, "#2", "#1", "#0")
		if c.stop != incident.StopGone {
			t.Errorf("stopped for %q", c.stop)
		}
	})
}

func TestPoisoningIsNoDeath(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, file := frail(t, supervisor.NotRouting, 0, false)
		c := &coordinator{Options: o}

		got := conduct(t.Context(), t, c, 0, strictly(actors("passes", "harms:"+file, "passes")))

		wantVerdicts(t, got, "pass", "inconclusive", "inconclusive")
		wantIncident(t, c, reports.StoppedRouting, false, "#1")
		if c.stop != incident.StopNotRouting || !c.Investigator.Incidents()[0].EndedRun {
			t.Errorf("stopped for %q, with %+v", c.stop, c.Investigator.Incidents())
		}
	})
}

func TestAfterARestartTheRunGoesOnAndNamesTheCulprit(t *testing.T) {
	for name, label := range map[string]func([]Check) []Check{"last": strictly, "ordinary": slices.Clone[[]Check]} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o, file := frail(t, supervisor.Dead, 0, true)
				c := &coordinator{Options: o}

				got := conduct(t.Context(), t, c, 0, label(actors("passes", "harms:"+file, "fails", "passes")))

				wantVerdicts(t, got, "pass", "inconclusive", "fail", "pass")
				wantIncident(t, c, reports.Died, true, "#1")
				if got := obstacles(c, "#1"); !slices.Contains(got, record.BrokerDied) {
					t.Errorf("the void attempts of the culprit have %q", got)
				}
				if c.stop != "" {
					t.Errorf("stopped for %q", c.stop)
				}
			})
		})
	}
}

func TestTheCulpritOfALateDeathIsFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, file := frail(t, supervisor.Dead, 250*time.Millisecond, true)
		c := &coordinator{Options: o}

		got := conduct(t.Context(), t, c, 0, strictly(actors("harms:"+file, "dawdles")))

		wantVerdicts(t, got, "inconclusive", "pass")
		wantIncident(t, c, reports.Died, true, "#0")
	})
}

func TestADeathAfterTheLastCheckIsWaitedForWhereOneIsLikely(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, file := frail(t, supervisor.Dead, 500*time.Millisecond, false)
		c := &coordinator{Options: o}

		conduct(t.Context(), t, c, 0, actors("dooms:"+file))

		wantIncident(t, c, reports.Died, false, "#0")
		if c.stop != incident.StopGone {
			t.Errorf("stopped for %q", c.stop)
		}
	})
}

func TestAStallThatEndsWithItsCheckIsNoDeath(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, file := frail(t, supervisor.Stalled, 0, false)
		c := &coordinator{Options: o}

		got := conduct(t.Context(), t, c, 0, actors("passes", "holds:"+file, "fails"))

		wantVerdicts(t, got, "pass", "inconclusive", "fail")
		wantIncident(t, c, reports.Stalled, false, "#1")
		if c.stop != "" {
			t.Errorf("stopped for %q", c.stop)
		}
	})
}

func TestAFaultThatDoesNotRecurIsRecordedAndExcused(t *testing.T) {
	for state, want := range map[supervisor.State]record.Obstacle{
		supervisor.Dead:        record.BrokerRestarted,
		supervisor.Interrupted: record.BrokerRestarted,
		supervisor.Stalled:     record.BrokerSlow,
		supervisor.NotRouting:  record.BrokerSlow,
		supervisor.Refusing:    record.BrokerFull,
	} {
		synctest.Test(t, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "harm")
			struck := false
			c := &coordinator{}
			c.Investigator = investigating(func() *supervisor.Fault {
				if _, err := os.Stat(file); err != nil || struck {
					return nil
				}
				struck = true
				time.Sleep(time.Millisecond) // the batch has ended by then, so its clients do not explain a refusal
				return &supervisor.Fault{State: state}
			})

			got := conduct(t.Context(), t, c, 1, strictly(actors("fails", "harms:"+file, "passes")))

			wantVerdicts(t, got, "fail", "pass", "pass")
			outages := c.Investigator.Outages()
			if c.Investigator.Frail() || c.stop != "" || len(outages) != 1 || !outages[0].Excuse.Given() {
				t.Errorf("state %d: stopped for %q with %+v", state, c.stop, outages)
			}
			if got := obstacles(c, "#1"); !slices.Equal(got, []record.Obstacle{want}) {
				t.Errorf("state %d: the void attempts have %q, want %q", state, got, want)
			}
		})
	}
}

func TestABanIsNoIncident(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for restarts, stop := range map[bool]string{false: incident.StopRefusing, true: ""} {
			o, file := frail(t, supervisor.Refusing, 0, restarts)
			c := &coordinator{Options: o}

			got := conduct(t.Context(), t, c, 0, actors("harms:"+file))

			wantVerdicts(t, got, "inconclusive")
			if c.Investigator.Frail() || c.stop != stop {
				t.Errorf("stopped for %q with %+v", c.stop, c.Investigator.Incidents())
			}
		}
	})
}

func TestACheckThatIsAloneForLackOfRoomIsNoSuspect(t *testing.T) {
	a := unreported(actors("passes")[0])
	i := newIsolation()
	i.makeSolitary(a.Name)
	if i.suspect(a).Isolated {
		t.Error("its first outage counts as a recurrence")
	}
	i.raise(a.Name, last, incident.Suspected)
	if !i.suspect(a).Isolated {
		t.Error("its second outage does not count as a recurrence")
	}
}

// Once an earlier check has left its state, the broker fails a round trip after each of the other checks.
func TestStateFromEarlierChecksIsOneFindingAndBlamesNoCheck(t *testing.T) {
	for name, lasting := range map[string]bool{"brief": false, "lasting": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				state := filepath.Join(t.TempDir(), "state")
				traffic := filepath.Join(t.TempDir(), "traffic")
				stalled := false
				c := &coordinator{Options: Options{Deadline: time.Now().Add(time.Hour)}}
				c.Investigator = investigating(func() *supervisor.Fault {
					_, missing := os.Stat(state)
					used := os.Remove(traffic) == nil
					stalled = stalled && lasting || used && missing == nil
					if stalled {
						return &supervisor.Fault{State: supervisor.Stalled}
					}
					return nil
				})
				c.Investigator.Broker.Hook = func(bool) error {
					stalled = false
					return os.RemoveAll(state)
				}
				const pairs = 70 // more outages than a broker may have that cannot be restarted
				checks := strictly(actors(slices.Repeat([]string{"harms:" + state, "harms:" + traffic}, pairs)...))

				got := conduct(t.Context(), t, c, 0, checks)

				wantVerdicts(t, got, slices.Repeat([]string{"pass"}, len(checks))...)
				found := reports.Build(reports.RunInfo{Incidents: c.Investigator.Incidents()}, nil).Findings
				if len(found) != 1 || found[0].Kind != string(reports.Stalled) || len(found[0].Checks) > 0 || c.stop != "" {
					t.Errorf("stopped for %q with %+v", c.stop, found)
				}
			})
		})
	}
}

func TestAnAttemptThatAnAbortLeavesUnconfirmedIsRecorded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		abort := make(chan struct{})
		time.AfterFunc(time.Second, func() { close(abort) })
		c := &coordinator{Options: Options{Abort: abort}}
		c.Investigator = investigating(func() *supervisor.Fault {
			time.Sleep(time.Minute)
			return nil
		})

		conduct(t.Context(), t, c, 0, actors("passes"))

		if got := obstacles(c, "#0"); !slices.Equal(got, []record.Obstacle{record.RunEnded}) {
			t.Errorf("the void attempts have %q", got)
		}
	})
}
