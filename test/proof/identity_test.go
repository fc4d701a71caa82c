package proof

import (
	"slices"
	"testing"

	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

func TestAViolationHasTheIdentityOfItsFault(t *testing.T) {
	for _, c := range []struct {
		defect, selector string
		want             reports.Identity
	}{
		// The same check sees these two faults.
		{"auth-refusal-stays-open", "v5/4.12", reports.Identity{Rule: "assertion", Act: "accepts", Packet: "AUTH"}},
		{"auth-failure-accepted", "v5/4.12", reports.Identity{Rule: "assertion", Act: "sends", Packet: "CONNACK"}},
		{"pingresp-flags", "v5/3.12", reports.Identity{Rule: "packet-format", Act: "sends", Packet: "PINGRESP"}},
		{"early-ping-unanswered", "v5/3.12", reports.Identity{Rule: "assertion", Act: "omits", Packet: "PINGRESP"}},
		{"dup-forwarded", "v5/journey/live/dup", reports.Identity{Rule: "dup-first", Act: "sends", Packet: "PUBLISH"}},
	} {
		t.Run(c.defect, func(t *testing.T) {
			result := broker{defects: []string{c.defect}}.judge(t, runner.Config{Select: []string{c.selector}})

			var got []reports.Identity
			for _, s := range result.Statements {
				for _, check := range s.Checks {
					if check.Verdict == reports.Fail && !check.Elsewhere {
						got = append(got, check.Identity)
					}
				}
			}
			if !slices.Contains(got, c.want) || slices.Contains(got, reports.Identity{}) {
				t.Errorf("the identities are %v, want %v and no empty one", got, c.want)
			}
		})
	}
}
