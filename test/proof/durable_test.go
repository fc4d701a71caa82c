package proof

import (
	"slices"
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/runner"
)

func TestOnlyADurableBrokerHasToKeepItsSessions(t *testing.T) {
	stored, inMemory := setUp{restarts: true, stores: true}, setUp{restarts: true}
	for name, tc := range map[string]struct {
		broker   broker
		durable  bool
		scenario string
		want     []string
	}{
		"a store":               {broker{setUp: stored}, true, "v311/journey/restart/connected", nil},
		"no store":              {broker{setUp: inMemory}, false, "v311/journey/restart/connected", nil},
		"no store, but durable": {broker{setUp: inMemory}, true, "v311/journey/restart/connected", []string{"restart-loses-session"}},
		"lost by a kill":        {broker{setUp: inMemory}, true, "v5/journey/kill/connected", []string{"restart-loses-session"}},
		"a retained message":    {broker{setUp: inMemory}, true, "v5/journey/restart/retained", []string{"restart-changes-retained"}},
		"only lasting Sessions lost": {
			broker{setUp: stored, defects: []string{"restart-ends-lasting-sessions"}}, true, "v311/journey/restart/subscribed",
			[]string{"restart-loses-session"},
		},
	} {
		var got []string
		for _, f := range failedFindings(tc.broker.judge(t, runner.Config{Select: []string{tc.scenario}, Durable: tc.durable})) {
			got = append(got, f.ID)
		}

		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: the failures are %q, want %q", name, got, tc.want)
		}
	}
}
