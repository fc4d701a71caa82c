package reports

import (
	"strings"
	"testing"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/specs/normative"
)

func failing(t *testing.T, subject, other string) types.SpecReport {
	return spec(t, "one", "1", types.SpecStateFailed, []string{normative.Label(subject), normative.Label(other)}, verdict(judgement{Verdict: Fail}))
}

func TestAFailureAndTheOtherStatementOfItsCheck(t *testing.T) {
	for _, c := range []struct {
		subject, other string
		want           Verdict
	}{
		{"v5/3.8.4-subscription-ids-removed", "v5/3.8.2.1.2-subscription-id-removed-by-resubscribe", Fail},
		{"v5/MQTT-1.5.4-2", "v5/1.5.4-nul-malformed", Warn},
		{"v5/MQTT-3.1.2-22", "v5/3.1.2.5-will-on-keep-alive-timeout", Inconclusive}, // they only share a check
		{"v5/MQTT-3.3.1-3", "v5/1.5.4-nul-malformed", Inconclusive},
		{"v5/MQTT-4.7.1-1", "v5/3.9.3-suback-code-8f", Untested},
		{"v5/MQTT-3.2.2-11", "v5/3.14.2.1-disconnect-code-9b", Untested},
		{"v311/MQTT-3.1.4-1", "v311/MQTT-3.1.2-22", Untested},
	} {
		s := wantVerdict(t, Build(RunInfo{}, []types.SpecReport{failing(t, c.subject, c.other)}), c.other, c.want)
		if !s.Checks[0].Elsewhere || !strings.Contains(s.Reason, c.subject) {
			t.Errorf("%s does not refer to %s: %+v", c.other, c.subject, s)
		}
	}
}

func TestARestatedFailureCountsOnce(t *testing.T) {
	restatements := map[string][]string{
		"v5/3.8.4-retained-for-new-subscription": {"v5/MQTT-3.3.1-9"},
		"v5/4.8.2-no-retained":                   {"v5/3.8.4-no-retained-for-shared-new", "v5/3.8.4-no-retained-for-shared-existing"},
	}
	for key, subjects := range restatements {
		for _, subject := range subjects {
			specs := []types.SpecReport{failing(t, subject, key)}
			r := Build(RunInfo{}, specs)
			wantVerdict(t, r, key, Fail)
			if n := strings.Count(string(render(t, r, JUnit)), "<failure"); n != 1 || strings.Contains(string(render(t, r, WriteBaseline)), key) {
				t.Errorf("%s: %d failures in JUnit, or a line in the baseline", key, n)
			}
			r = Build(RunInfo{BaselineFile: "known.txt", Known: []Known{{Verdict: Fail, Statement: subject}}}, specs)
			if since := r.since(statement(t, r, key)); r.ExitCode() != 0 || since != "known" {
				t.Errorf("%s with a baseline of %s: exit %d, %q", key, subject, r.ExitCode(), since)
			}
		}
	}
}
