package reports

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/onsi/ginkgo/v2/types"
)

// familyRun builds the result of a family spec whose scenarios have these entries.
func familyRun(info RunInfo, scenarios ...string) Result {
	spec := types.SpecReport{
		ContainerHierarchyTexts: []string{"MQTT 5.0", "A journey"}, LeafNodeText: "live", State: types.SpecStatePassed,
		LeafNodeLabels: []string{"id:v5:journey:live", "v5:MQTT-4.5.0-1", "v5:MQTT-3.3.1-1"},
		ReportEntries:  []types.ReportEntry{{Name: "played", Value: types.WrapEntryValue(json.RawMessage(`{"played":90}`))}},
	}
	for _, s := range scenarios {
		spec.ReportEntries = append(spec.ReportEntries, types.ReportEntry{Name: "scenario", Value: types.WrapEntryValue(json.RawMessage(s))})
	}
	return Build(info, []types.SpecReport{spec})
}

const failedScenario = `{"id":"v5/journey/live/qos1","name":"A message at QoS 1","trace":[{"n":1,"dir":"recv","type":"PUBLISH"}],"outcomes":[
	{"verdict":"fail","statement":"v5/MQTT-3.3.1-1","marks":[{"event":1,"role":"violation"}]},{"verdict":"fail","statement":"v311/MQTT-3.3.1-3"}]}`

func TestAScenarioIsACheckOfItsOwn(t *testing.T) {
	r := familyRun(RunInfo{}, failedScenario)

	for key, want := range map[string]string{
		"v5/MQTT-4.5.0-1": "pass v5/journey/live", "v5/MQTT-3.3.1-1": "fail v5/journey/live/qos1", "v311/MQTT-3.3.1-3": "fail v5/journey/live/qos1",
	} {
		checks := r.Statements[slices.IndexFunc(r.Statements, func(s Statement) bool { return s.ID == key })].Checks
		if len(checks) != 1 || string(checks[0].Verdict)+" "+checks[0].ID != want || checks[0].Verdict == Fail && len(checks[0].Trace) == 0 {
			t.Errorf("%s has %+v, want only %s", key, checks, want)
		}
	}
	if again := r.Again("v5/MQTT-3.3.1-1"); !strings.Contains(again, " v5/journey/live/qos1") {
		t.Errorf("the command is %q", again)
	}
	if r.Run.Scenarios != (Scenarios{Played: 90}) {
		t.Errorf("the counts are %+v", r.Run.Scenarios)
	}
}

func TestABaselineAcceptsAnyScenarioOfAStatement(t *testing.T) {
	known, _ := ReadBaseline(strings.NewReader("fail v5/MQTT-3.3.1-1 v5/journey/live/qos2\nfail v311/MQTT-3.3.1-3 v311/3.3.1/dup-not-forwarded\n"))
	info := RunInfo{BaselineFile: "known", Known: known}

	if r := familyRun(info, failedScenario); r.ExitCode() != 0 || len(r.Baseline.Fixed) > 0 {
		t.Errorf("another scenario fails: exit code %d, fixed %q", r.ExitCode(), r.Baseline.Fixed)
	}
	if r := familyRun(info); len(r.Baseline.Fixed) != 1 {
		t.Errorf("no scenario fails: fixed %q", r.Baseline.Fixed)
	}
	info.Known[1].Verdict = Inconclusive
	if r := familyRun(info, failedScenario); r.ExitCode() != 1 {
		t.Errorf("a line for an inconclusive check accepts a failure: exit code %d", r.ExitCode())
	}
}
