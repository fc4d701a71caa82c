package soak

import (
	"slices"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/soak/ledger"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
)

// The proof holds run to the statements that a defect declares. The keys are those of released baselines.
func TestAFaultHasTheStatementsThatRunNames(t *testing.T) {
	defects := core.CurrentDefects()
	for name, want := range map[string]struct {
		fault Fault
		key   string
	}{
		"restart-drops-subscriptions": {ledger.Restart, "lost-message"},
		"takeover-always-clean":       {ledger.TakeOver, "session-lost"},
		"receive-maximum-ignored":     {ledger.Stall, "packet/v5/MQTT-3.3.4-9"},
	} {
		declared := defects[slices.IndexFunc(defects, func(d core.Defect) bool { return d.Name == name })].Breaks
		run := func(t *testing.T, n network.Network) {
			o := reference.Options{Defects: []string{name}}
			if want.fault == ledger.Restart {
				o.Data = t.TempDir()
			}
			s := serve(t, n, o)
			c := config(s, 1500)
			c.Faults, c.FaultEvery, c.Broker = []Fault{want.fault}, 30, s
			var err error
			if c.Profile, err = preflight.Run(t.Context(), c.Target, c.Versions); err != nil {
				t.Fatal(err)
			}

			r := soak(t, c)

			foreign := slices.ContainsFunc(statements(r), func(key string) bool { return !slices.Contains(declared, key) })
			if r.ExitCode() != 1 || len(r.Findings) != 1 || r.Findings[0].ID != want.key || foreign {
				t.Errorf("got %q, want %q under the key %s:\n%s", statements(r), declared, want.key, text(r))
			}
		}
		t.Run(name, func(t *testing.T) { inMemory(t, run) })
	}
}

func TestATraceHasThePacketsInFlight(t *testing.T) {
	for defect, want := range map[string]struct {
		key                  string
		deliveries, triggers int
	}{
		"packet-id-for-each-share": {"packet/v5/MQTT-2.2.1-4", 2, 1},
		"receive-maximum-ignored":  {"packet/v5/MQTT-3.3.4-9", 11, 0},
	} {
		run := func(t *testing.T, n network.Network) {
			c := config(serve(t, n, reference.Options{Defects: []string{defect}}), 1000)
			c.Faults = nil

			r := soak(t, c)

			i := slices.IndexFunc(r.Findings, func(f reports.Finding) bool { return slices.Contains(f.Checks, want.key) })
			if i < 0 {
				t.Fatalf("%s is missing:\n%s", want.key, text(r))
			}
			deliveries, triggers := 0, 0
			for _, e := range r.Findings[i].Trace {
				if e.Type == "PUBLISH" {
					deliveries++
				}
				if e.Role == "trigger" {
					triggers++
				}
			}
			if wantText(t, r, "Times at least"); deliveries < want.deliveries || triggers < want.triggers {
				t.Errorf("%d deliveries and %d triggers:\n%s", deliveries, triggers, text(r))
			}
		}
		t.Run(defect, func(t *testing.T) { inMemory(t, run) })
	}
}
