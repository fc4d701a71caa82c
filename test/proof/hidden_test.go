package proof

import (
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/hidden"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

func TestADroppedAttemptIsFound(t *testing.T) {
	run := readRecord(t, "aedes")
	if problems := hidden.In(run, resultOfRecord(run)); len(problems) > 0 {
		t.Fatal(problems)
	}
	planted := record.Attempt{
		Check:      record.Check{ID: "v311/3.12.4/planted", Cites: []string{"v311/MQTT-3.12.4-1"}},
		Conditions: record.Conditions{Void: true, Obstacle: record.BrokerFull, Why: "the broker was full"},
		Outcomes:   []record.Outcome{{Verdict: record.Fail, Cause: "planted", Absence: true}},
	}
	planted.Number = 1
	run.Received = 1
	whole := run
	whole.Attempts = append(slices.Clip(run.Attempts), planted)
	if problems := hidden.In(whole, resultOfRecord(whole)); len(problems) > 0 {
		t.Errorf("with the attempt: %q", problems)
	}
	if problems := hidden.In(whole, resultOfRecord(run)); len(problems) != 1 {
		t.Errorf("dropped by the grader: %q, want one problem", problems)
	}
	if problems := hidden.In(run, resultOfRecord(run)); len(problems) != 1 {
		t.Errorf("dropped by the scheduler: %q, want one problem", problems)
	}
}

func TestOneFaultMakesNoOtherStatementPass(t *testing.T) {
	for key, k := range map[string]struct{ defects, selectors string }{
		"v311/MQTT-3.1.2-8":                    {"will-lost-in-packet will-not-promptly", "v311/3.1.2.5-will-promptly"},
		"v5/3.1.3.2.5-will-content-type-twice": {"will-properties-close", ""},
	} {
		c := runner.Config{Select: append(strings.Fields(k.selectors), key)}
		result := broker{defects: strings.Fields(k.defects)}.judge(t, c)
		i := slices.IndexFunc(result.Statements, func(st reports.Statement) bool { return st.ID == key })
		if got := result.Statements[i].Verdict; got != reports.Inconclusive {
			t.Errorf("with %s, %s is %s", k.defects, key, got)
		}
	}
}

func TestASummaryThatHidesAFindingIsNoticed(t *testing.T) {
	result := withDefects(lookup(t, "dup-forwarded")).judge(t, runner.Config{Select: []string{"v5/3.3.1.1", "v5/4.4"}, Versions: []string{"v5"}})
	for i := range result.Findings {
		result.Findings[i].Guarantees = []string{"order"}
	}
	if problems := hidden.InSummary(result); len(problems) == 0 {
		t.Error("a wrong DUP flag under another guarantee goes unnoticed")
	}
}
