package campaign

import (
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/specs/judge"
)

func TestAFindingWithoutProofOrReplayIsAWarning(t *testing.T) {
	violation := &judge.Violation{Statement: "v5/MQTT-3.12.4-1", Absence: true}
	wrongPacket := &judge.Violation{Statement: "v5/MQTT-3.3.1-3"}
	never, once := finding.Recurrence(0, 20, true), finding.Recurrence(1, 20, true)
	for _, tc := range []struct {
		oracle    string
		violation *judge.Violation
		recurs    string
		warning   bool
	}{
		{oracle.Model, violation, once, false},
		{oracle.Model, violation, never, true},
		{oracle.Model, violation, finding.Unverified, true},
		{oracle.Model, wrongPacket, never, false},
		{oracle.Differ, nil, never, true},
		{oracle.Hang, violation, finding.Unverified, true},
		{oracle.Hang, nil, finding.Unverified, false},
		{oracle.Format, violation, never, false},
		{oracle.Crash, nil, never, false},
	} {
		s := sighting{f: oracle.Finding{Oracle: tc.oracle, Violation: tc.violation}}
		r := &record{keys: []key{{rule: s.f.Name()}}}

		new(campaign).save(r, s, finding.File{Oracle: tc.oracle, Recurs: tc.recurs})

		if r.found.Intermittent != tc.warning {
			t.Errorf("%s, %s: a warning: %t, want %t", tc.oracle, tc.recurs, r.found.Intermittent, tc.warning)
		}
	}
}
