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
