package probe

import (
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/judge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestTheJudgeAddsOnlyWhatNothingElseExplains(t *testing.T) {
	at := func(event wire.EventID) []wire.Mark { return []wire.Mark{{Event: event, Role: wire.RoleViolation}} }
	proved, absent := judge.Violation{Marks: at(5)}, judge.Violation{Marks: at(5), Absence: true}
	for _, k := range []struct {
		name      string
		violation judge.Violation
		own       Outcome
		malformed wire.EventID
		want      string
	}{
		{"in a set-up", proved, Outcome{Verdict: "inconclusive"}, 9, "fail"},
		{"before the failed assertion", proved, Outcome{Verdict: "fail", Marks: ptr(at(6))}, 9, "fail"},
		{"the event of the assertion", proved, Outcome{Verdict: "warn", Marks: ptr(at(5))}, 9, ""},
		{"an assertion without marks", proved, Outcome{Verdict: "fail"}, 9, ""},
		{"a malformed packet", proved, Outcome{}, 5, ""},
		{"proved after a malformed packet", proved, Outcome{}, 4, "fail"},
		{"missing after a malformed packet", absent, Outcome{}, 4, ""},
		{"general", judge.Violation{Marks: at(5), General: true}, Outcome{}, 9, ""},
		{"a warning", judge.Violation{Marks: at(5), Warning: true}, Outcome{}, 9, "warn"},
	} {
		got := ""
		for _, o := range beyond([]judge.Violation{k.violation}, []Outcome{k.own}, []wire.Violation{{Event: k.malformed}}) {
			got += o.Verdict
		}
		if got != k.want {
			t.Errorf("%s: %q, want %q", k.name, got, k.want)
		}
	}
}

func ptr[T any](v T) *T { return &v }

func TestAMisleadingDeliveryBlocksOnlyLaterAssertionsOnOtherStatements(t *testing.T) {
	const qos, quota = "v5/MQTT-3.8.4-8", "v5/MQTT-4.9.0-2"
	at := func(event wire.EventID) []wire.Mark { return []wire.Mark{{Event: event, Role: wire.RoleViolation}} }
	tooLow := judge.Violation{Statement: qos, Cause: "qos-too-low", Marks: at(5)}
	tooHigh, general := tooLow, tooLow
	tooHigh.Cause, general.General = "qos-too-high", true
	for _, k := range []struct {
		name      string
		violation judge.Violation
		statement string
		event     wire.EventID
		blockedBy string
	}{
		{"at the delivery", tooLow, quota, 5, qos},
		{"after it", tooLow, quota, 6, qos},
		{"before it", tooLow, quota, 4, ""},
		{"on the same statement", tooLow, qos, 5, ""},
		{"on a related one", tooLow, "v5/MQTT-4.8.2-3", 5, ""},
		{"on one that does not rely on the QoS", tooLow, "v5/MQTT-3.3.2-17", 5, ""},
		{"after another fault", tooHigh, quota, 6, ""},
		{"after a general violation", general, quota, 6, ""},
	} {
		outcomes := []Outcome{{Verdict: "fail", Statement: k.statement, Marks: ptr(at(k.event))}}

		blockMisled(outcomes, []judge.Violation{k.violation})

		if got := outcomes[0]; got.BlockedBy != k.blockedBy || (got.Verdict == "fail") != (k.blockedBy == "") {
			t.Errorf("%s: %s, blocked by %q; want %q", k.name, got.Verdict, got.BlockedBy, k.blockedBy)
		}
	}
}
