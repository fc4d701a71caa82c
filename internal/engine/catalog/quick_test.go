package catalog

import (
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

func TestAQuickRunLeavesOutCostlyChecks(t *testing.T) {
	const unnumbered, advice = "v5/4.1-session-lifetime", "v5/4.8.2-qos1-redelivery-after-session-end"
	all := []scheduler.Check{
		{ID: "v5/1/plain/a", Keys: []string{dup}},
		{ID: "v5/1/plain/b", Keys: []string{dup}},
		{ID: "v5/1/plain/c", Keys: []string{dup}},
		{ID: "v5/1/plain/d", Keys: []string{dup}},
		{ID: "v5/1/plain/e", Keys: []string{dup}},
		{ID: "v5/1/patient/a", Keys: []string{dup}, Patient: true},
		{ID: "v5/1/patient/b", Keys: []string{dup}, Patient: true},
		{ID: "v5/1/advice/patient", Keys: []string{advice}, Patient: true},
		{ID: "v5/1/advice/a", Keys: []string{advice}},
		{ID: "v5/1/advice/b", Keys: []string{advice}},
		{ID: "v5/1/disruptive", Keys: []string{dup}, Disruptive: true},
		{ID: "v5/1/long-timer", Keys: []string{dup}, Timing: true, Patient: true},
		{ID: "v5/1/timer", Keys: []string{dup}, Timing: true},
		{ID: "v5/1/second-timer", Keys: []string{dup}, Timing: true},
		{ID: "v5/1/unnumbered-timer", Keys: []string{unnumbered}, Timing: true},
		{ID: "v5/journey/timed", Keys: []string{lost}, Family: true, Timing: true},
		{ID: "v5/journey/restart", Keys: []string{lost}, Family: true, Patient: true},
	}
	for i := range all {
		all[i].Version = "v5"
	}
	for _, tc := range []struct {
		ofClient   bool
		pick, want string
	}{
		{false, "", "v5/1/plain/a v5/1/plain/b v5/1/plain/c v5/1/plain/d v5/1/patient/a v5/1/advice/a v5/1/timer"},
		{false, "v5/1/disruptive v5/1/second-timer v5/journey/timed", "v5/1/disruptive v5/1/second-timer v5/journey/timed"},
		{true, "", "v5/1/plain/a v5/1/advice/a"},
		{true, "v5/1/patient", "v5/1/patient/a v5/1/patient/b"},
	} {
		selectors, err := target.ParseSelectors(strings.Fields(tc.pick))
		if err != nil {
			t.Fatal(err)
		}
		s := Selection{Versions: []string{"v5"}, Select: selectors, Depth: probe.DepthQuick, OfClient: tc.ofClient}

		checks, err := s.Checks(all)

		var ids []string
		for _, c := range checks {
			ids = append(ids, c.ID)
		}
		if got := strings.Join(ids, " "); err != nil || got != tc.want {
			t.Errorf("client %t, selectors %q: got %q, %v; want %q", tc.ofClient, tc.pick, got, err, tc.want)
		}
	}
}
