package campaign

import (
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/reference"
)

// TestASecondCampaignMeetsNothingOfTheFirst has the same campaign twice on one healthy
// broker: Sessions and retained messages that the first had left would be met by the
// second, and judged. A broker with faults would not do, since they need not show each time.
func TestASecondCampaignMeetsNothingOfTheFirst(t *testing.T) {
	inMemory(t, func(t *testing.T, nw network.Network) {
		o := Options{Address: start(t, nw, reference.Options{}), Seed: 21, Most: 60}
		for n := range 2 {
			s, err := run(t.Context(), o)
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range s.Findings {
				t.Errorf("campaign %d finds %s-%s (%s): %s\n%s", n+1, f.Oracle, f.Key, f.Seed, f.About, f.Script)
			}
		}
	})
}
