package proof

import (
	"maps"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// A run of one check measures only the features that the check asks for. This test holds that the check gets the
// verdicts that it gets with the whole profile, on a broker that lacks many features without saying so.
func TestOneCheckGetsItsVerdictWithPartOfTheProfile_Integration(t *testing.T) {
	tier.Integration(t)
	b := broker{defects: []string{"features-missing", "will-never-published"}, setUp: setUp{plain: true}}
	scenarios := []string{"v5/journey/retained/shared", "v5/sequence/wills/disconnect", "v5/journey/live/aliases-1/fits-exactly"}
	spread(t, append(sample(newProver(t).ids(isExample), 60), scenarios...), func(t *testing.T, id string) string {
		verdicts := func(selectors ...string) map[string]reports.Verdict {
			found := map[string]reports.Verdict{}
			for _, s := range b.judge(t, runner.Config{Select: selectors}).Statements {
				for _, c := range s.Checks {
					if c.ID == id {
						found[s.ID] = c.Verdict
					}
				}
			}
			return found
		}
		if part, whole := verdicts(id), verdicts(id, id); !maps.Equal(part, whole) {
			t.Errorf("the verdicts are %v, and with the whole profile %v", part, whole)
		}
		return ""
	})
}
