package assess

import (
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/judge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func at(event wire.EventID) []wire.Mark { return []wire.Mark{{Event: event, Role: wire.RoleViolation}} }

func TestWhatTheJudgeAddsToACheck(t *testing.T) {
	proved, absent := judge.Violation{Marks: at(5)}, judge.Violation{Marks: at(5), Absence: true}
	lost := judge.Violation{Marks: at(5), Absence: true, General: true, Broad: "v5/MQTT-4.5.0-1"}
	failed := func(event wire.EventID) record.Outcome { return record.Outcome{Verdict: record.Fail, Marks: at(event)} }
	for _, k := range []struct {
		name      string
		violation judge.Violation
		own       record.Outcome
		malformed wire.EventID
		want      string
	}{
		{"in a set-up", proved, record.Outcome{Verdict: record.Inconclusive}, 9, "fail"},
		{"before the failed assertion", proved, failed(6), 9, "fail"},
		{"proved after the failed assertion", proved, failed(4), 9, "fail"},
		{"missing after the failed assertion", absent, failed(4), 9, ""},
		{"the event of the assertion", proved, record.Outcome{Verdict: record.Warn, Marks: at(5)}, 9, ""},
		{"an assertion without marks", proved, record.Outcome{Verdict: record.Fail}, 9, ""},
		{"a malformed packet", proved, record.Outcome{}, 5, ""},
		{"proved after a malformed packet", proved, record.Outcome{}, 4, "fail"},
		{"missing after a malformed packet", absent, record.Outcome{}, 4, ""},
		{"a loss in a set-up", lost, record.Outcome{Verdict: record.Inconclusive}, 9, "fail"},
		{"a loss that the assertion has seen", lost, failed(5), 9, "fail subject"},
		{"a loss that the check finds permitted", lost, record.Outcome{Verdict: record.Info}, 9, ""},
		{"a warning", judge.Violation{Marks: at(5), Warning: true}, record.Outcome{}, 9, "warn"},
	} {
		_, judged := Check(History{
			Subject: "subject", Asserted: []record.Outcome{k.own}, Judged: []judge.Violation{k.violation},
			Malformed: []wire.Violation{{Event: k.malformed}},
		})
		got := ""
		if o := judged[0]; o.Accuses() {
			got = strings.TrimSpace(string(o.Verdict) + " " + o.FollowsFrom)
		}
		if got != k.want {
			t.Errorf("%s: %q, want %q", k.name, got, k.want)
		}
	}
}

func TestAWrongQoSIsNoEvidenceAgainstTheSubjectOfAScenario(t *testing.T) {
	for cause, want := range map[string]string{"qos-too-low": "own", "delivery-after-unsubscribe": "subject"} {
		v := judge.Violation{Statement: "own", Cause: cause, General: true, Marks: at(1)}
		if got := Scenario(History{Subject: "subject", Judged: []judge.Violation{v}}); got[0].Statement != want {
			t.Errorf("%s points to %q, want %q", cause, got[0].Statement, want)
		}
	}
}

func TestAMisleadingDeliveryBlocksOnlyLaterAssertionsOnOtherStatements(t *testing.T) {
	const qos, quota = "v5/MQTT-3.8.4-8", "v5/MQTT-4.9.0-2"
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
		outcomes := []record.Outcome{{Verdict: "fail", Statement: k.statement, Marks: at(k.event)}}

		outcomes, _ = Check(History{Asserted: outcomes, Judged: []judge.Violation{k.violation}})

		if got := outcomes[0]; got.Excuse.BlockedBy != k.blockedBy || got.Accuses() != (k.blockedBy == "") {
			t.Errorf("%s: %s, blocked by %q; want %q", k.name, got.Verdict, got.Excuse.BlockedBy, k.blockedBy)
		}
	}
}
