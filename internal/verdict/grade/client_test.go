package grade_test

import (
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

func TestOnlyAClientThatIsGoneOutweighsAPass(t *testing.T) {
	const key = "v5/MQTT-4.3.2-4"
	for cause, want := range map[string]record.Verdict{"": record.Pass, record.ClientGone: record.Inconclusive} {
		run := record.Run{Attempts: []record.Attempt{
			{Check: record.Check{ID: "v5/4.3.2/one", Cites: []string{key}}},
			{
				Check:    record.Check{ID: "v5/4.3.2/other", Cites: []string{key}},
				Outcomes: []record.Outcome{{Verdict: record.Inconclusive, Cause: cause}},
			},
		}}
		got := record.Untested
		for _, s := range grade.Run(run, grade.Options{Client: true}).Statements {
			if s.Key == key {
				got = s.Verdict
			}
		}
		if got != want {
			t.Errorf("beside an inconclusive check with the cause %q, the statement is %s, want %s", cause, got, want)
		}
	}
}
