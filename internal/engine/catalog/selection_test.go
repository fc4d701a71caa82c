package catalog

import (
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

const dup, lost = "v5/MQTT-3.3.1-1", "v5/MQTT-4.5.0-1"

// selected returns what the selectors leave of a small suite.
func selected(t *testing.T, pick, skip string, depth probe.Depth) ([]scheduler.Check, error) {
	t.Helper()
	before := scenarioOf
	defer func() { scenarioOf = before }()
	scenarioOf = func(id string) (string, bool) { return "v5/journey/live", id == "v5/journey/live/qos1" }
	all := []scheduler.Check{
		{ID: "v5/3.3.1/dup/qos1", Keys: []string{dup}},
		{ID: "v5/3.3.1/dup/qos2", Keys: []string{dup}},
		{ID: "v5/4.5/expires", Keys: []string{lost}, Timing: true},
		{ID: "v5/journey/live", Keys: []string{lost, dup}, Family: true},
		{ID: "v5/endurance/flows", Keys: []string{lost}, Family: true, Deep: true},
	}
	for i := range all {
		all[i].Version = "v5"
	}
	s := Selection{Versions: []string{"v5"}, Depth: depth}
	var err error
	if s.Select, err = target.ParseSelectors(strings.Fields(pick)); err != nil {
		t.Fatal(err)
	}
	if s.Skip, err = target.ParseSelectors(strings.Fields(skip)); err != nil {
		t.Fatal(err)
	}
	return s.Checks(all)
}

func TestDepthsFamiliesAndScenariosAreSelected(t *testing.T) {
	for _, tc := range []struct {
		pick, skip string
		depth      probe.Depth
		want       string
	}{
		{"", "", probe.DepthQuick, "v5/3.3.1/dup/qos1 v5/3.3.1/dup/qos2 v5/4.5/expires v5/journey/live"},
		{lost, "", probe.DepthDefault, "v5/4.5/expires v5/journey/live"},
		{lost, "v5/journey", probe.DepthDeep, "v5/4.5/expires v5/endurance/flows"},
		{"v5/endurance", "", probe.DepthDefault, "no check matches without --depth deep"},
		{"v5/journey", lost, probe.DepthDefault, "v5/journey/live"},
		{"v5/journey/live/qos1", "", probe.DepthDefault, "v5/journey/live/qos1"},
		{"v5/journey/live/qos1", "v5/journey", probe.DepthDefault, "no check matches: --skip leaves none"},
		{"v5/journey/live/qos3", "", probe.DepthDefault, `no scenario is called "v5/journey/live/qos3": copy the whole id from a report, or write v5/journey/live for all of its kind`},
		{"v5/journy", "", probe.DepthDefault, `no check is called "v5/journy"; the nearest are v5/journey/live, v5/endurance/flows`},
	} {
		checks, err := selected(t, tc.pick, tc.skip, tc.depth)
		var got []string
		for _, c := range checks {
			got = append(got, c.ID)
		}
		if err != nil {
			got = append(got, err.Error())
		}
		if strings.Join(got, " ") != tc.want {
			t.Errorf("%s --skip %s --depth %s: got %q, want %q", tc.pick, tc.skip, tc.depth, got, tc.want)
		}
	}
}

func TestAFamilyReportsWhatIsSelected(t *testing.T) {
	for _, tc := range []struct {
		pick, skip, key string
		want            bool
	}{
		{"", "", dup, true},
		{"", "", "v311/MQTT-3.3.1-1", false},
		{"v5/journey", "", dup, true},
		{lost, "", lost, true},
		{lost, "", dup, false},
		{"", dup, dup, false},
		{"", "v5/journey/live/qos1", dup, false},
	} {
		checks, err := selected(t, tc.pick, tc.skip, probe.DepthDefault)
		if err != nil {
			t.Fatal(err)
		}
		if got := checks[len(checks)-1].Wanted("v5/journey/live/qos1", tc.key); got != tc.want {
			t.Errorf("%s --skip %s reports %s: %v", tc.pick, tc.skip, tc.key, got)
		}
	}
}
