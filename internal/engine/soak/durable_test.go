package soak

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/soak/ledger"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
)

func wantLostSessions(t *testing.T, r reports.Result) {
	t.Helper()
	i := slices.IndexFunc(r.Findings, func(f reports.Finding) bool { return f.ID == sessionLost })
	if r.ExitCode() != 1 || i < 0 || strings.Join(statements(r), " ") != "v311/MQTT-3.1.2-4 v5/MQTT-3.1.2-23" {
		t.Errorf("exit code %d:\n%s", r.ExitCode(), text(r))
	}
}

func TestSessionsLostInARestartFailOnlyIfExpectedDurable(t *testing.T) {
	for name, durable := range map[string]bool{"ordinary": false, "durable": true} {
		run := func(t *testing.T, n network.Network) {
			s := serve(t, n, reference.Options{})
			c := config(s, 300)
			c.Clients, c.Durable, c.Faults, c.Broker = 6, durable, []Fault{ledger.Restart}, s
			if r := soak(t, c); durable {
				wantLostSessions(t, r)
				wantText(t, r, s.Output())
			} else {
				wantClean(t, r)
				wantText(t, r, "Sessions were lost (Session Present 0)")
			}
		}
		t.Run(name, func(t *testing.T) { inMemory(t, run) })
	}
}

func TestABrokerWithoutSessionsIsNotDurable(t *testing.T) {
	for _, defect := range []string{"session-not-stored", "always-clean"} {
		for name, faults := range map[string][]Fault{"cuts": {ledger.Cut}, "restarts": {ledger.Restart}, "no faults": nil} {
			run := func(t *testing.T, n network.Network) {
				s := serve(t, n, reference.Options{Defects: []string{defect}})
				c := config(s, 300)
				c.Clients, c.Faults, c.FaultEvery, c.Broker = 6, faults, 30, s
				var err error
				if c.Profile, err = preflight.Run(t.Context(), c.Target, c.Versions); err != nil {
					t.Fatal(err)
				}
				wantClean(t, soak(t, c))
				c.Durable = true
				r := soak(t, c)
				if wantLostSessions(t, r); faults != nil {
					wantText(t, r, "CONNACK has Session Present 0")
				}
			}
			t.Run(defect+"/"+name, func(t *testing.T) { inMemory(t, run) })
		}
	}
}

func TestTheResultNamesWhatWasNotTried(t *testing.T) {
	inMemory(t, func(t *testing.T, n network.Network) {
		s := serve(t, n, reference.Options{Data: t.TempDir()})
		c := config(s, 100)
		c.Clients, c.Durable, c.Faults = 2, true, []Fault{ledger.Restart, ledger.Kill}
		wantText(t, soak(t, c), "No restart was tried", "add --start")

		c.Broker, c.Faults = s, nil
		wantText(t, soak(t, c), "No restart was tried", "add restart or kill to --faults")

		// The load ends during the first restart.
		c.Faults, c.Duration, s.slowStop = []Fault{ledger.Restart, ledger.Kill}, time.Second, time.Second
		r := soak(t, c)
		wantClean(t, r)
		if want := []string{"These faults were not inflicted: kill."}; !slices.Equal(r.Campaign.Notes, want) {
			t.Errorf("the notes are %q", r.Campaign.Notes)
		}
	})
}

// The broker loses the messages in flight at each stop, as one does that is killed before it has saved them.
func TestAForcedStopCountsAsAKill(t *testing.T) {
	for name, k := range map[string]struct {
		forced, durable bool
		exit            int
		says            []string
	}{
		"orderly": {exit: 1, says: []string{"loses acknowledged messages", "on their way (restart ", "the broker has stopped"}},
		"forced":  {forced: true, says: []string{"Faults kill ", "counts as a kill", "lost with a Session or by a kill"}},
		"forced and durable": {
			forced: true, durable: true, exit: 1,
			says: []string{"loses acknowledged messages", "on their way (kill ", "not stopped in an orderly way"},
		},
	} {
		run := func(t *testing.T, n network.Network) {
			s := serve(t, n, reference.Options{Defects: []string{"restart-loses-in-flight"}, Data: t.TempDir()})
			s.slowStop, s.forced = 10*time.Second, k.forced
			c := config(s, 300)
			c.Faults, c.Durable, c.Broker = []Fault{ledger.Restart}, k.durable, s
			r := soak(t, c)
			if wantText(t, r, k.says...); r.ExitCode() != k.exit {
				t.Errorf("exit code %d:\n%s", r.ExitCode(), text(r))
			}
		}
		t.Run(name, func(t *testing.T) { inMemory(t, run) })
	}
}

func TestTheLoadAndTheRestartsGoOnAfterALoss_Integration(t *testing.T) {
	tier.Integration(t)
	inMemory(t, func(t *testing.T, n network.Network) {
		s := serve(t, n, reference.Options{Defects: []string{"restart-drops-subscriptions"}, Data: t.TempDir()})
		c := config(s, 0)
		c.Clients, c.Rate, c.Duration = 6, 20, 24*time.Second
		c.Faults, c.Broker = []Fault{ledger.Restart, ledger.Kill}, s

		r := soak(t, c)

		wantText(t, r, "kill 1, restart 1", "since the restart", "restored after a restart", "The load paused", s.Output())
		if r.ExitCode() != 1 || len(r.Findings) != 1 || strings.Contains(text(r), "The load ended") {
			t.Errorf("exit code %d:\n%s", r.ExitCode(), text(r))
		}
	})
}

func TestADurableBrokerLosesNothing(t *testing.T) {
	d := long(t)
	inMemory(t, func(t *testing.T, n network.Network) {
		s := serve(t, n, reference.Options{Data: t.TempDir()})
		c := config(s, 0)
		c.Duration, c.Durable, c.FaultEvery, c.Broker = d/2, true, 0, s
		r := soak(t, c)
		wantClean(t, r)
		wantText(t, r, "restart ")
	})
}
