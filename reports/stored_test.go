package reports

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

const storedSample = `{
	"version": "1.2", "date": "2026-01-31", "mqttcheck": "v1.0.0",
	"broker": {"name": "Acme", "offered": {"v311": true, "v5": false}},
	"all": {"pass": 1, "fail": 2},
	"verdicts": {"v311/MQTT-3.12.4-1": "fail", "v311/MQTT-3.8.4-1": "pass", "v311/9.9-newer": "fail"},
	"choices": {"v311/3.3.5-overlap": "once each"}
}`

func mustReadStored(t *testing.T, text string) Result {
	t.Helper()
	r, err := Read(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestStoredResultKeepsItsVerdicts(t *testing.T) {
	r := mustReadStored(t, storedSample)
	statement := statementsByID(r)
	for id, want := range map[string]Verdict{
		"v311/MQTT-3.12.4-1": Fail, "v311/MQTT-3.8.4-1": Pass, "v311/9.9-newer": Fail, "v311/MQTT-3.10.4-4": Untested,
	} {
		if got := statement(id).Verdict; got != want {
			t.Errorf("%s is %s, want %s", id, got, want)
		}
	}
	if r.programName() != "Acme 1.2" || !slices.Equal(r.caveats(), []string{"does not support MQTT 5.0"}) {
		t.Errorf("the broker is %q, with the caveats %q", r.programName(), r.caveats())
	}
	withheld := mustReadStored(t, strings.Replace(storedSample, `"v311/MQTT-3.8.4-1": "pass",`, "", 1))
	if !slices.Contains(withheld.caveats(), "of its verdicts, only the failures are stored") {
		t.Errorf("without the passed statements the caveats are %q", withheld.caveats())
	}
}

func TestStoredChoicesAgreeWithThoseOfARun(t *testing.T) {
	var run Result
	for _, choice := range []string{"each", "once", "each"} {
		run.Observations = append(run.Observations, Observation{Key: "v311/3.3.5-overlap", Choice: choice, Value: "words"})
	}
	got := comparedBehaviours([]Named{{"run", run}, {"stored", mustReadStored(t, storedSample)}})
	if len(got) != 1 || !slices.Equal(got[0].Cells, []int{0, 0}) {
		t.Errorf("the behaviours are %+v", got)
	}
}

func TestStoredResultDoesNotShowThatACrashIsFixed(t *testing.T) {
	crashed := Result{Findings: []Finding{{Kind: string(Died), Title: "The broker died"}}}
	if c := changesBetween(crashed, mustReadStored(t, storedSample)); len(c.Fixed) != 0 || len(c.Unverified) != 1 {
		t.Errorf("the changes are %+v", c)
	}
}

func TestDamagedStoredResultIsRefused(t *testing.T) {
	var many strings.Builder
	for i := range maxObservations {
		fmt.Fprintf(&many, `"v5/%d": "pass",`, i)
	}
	for _, c := range []struct{ old, new, want string }{
		{`"fail", "v311/MQTT-3.8`, `"failed", "v311/MQTT-3.8`, `v311/MQTT-3.12.4-1 has the unknown verdict "failed"`},
		{`"v311/9.9-newer"`, `"v311/\u001b[2J"`, "has no valid id"},
		{`"2026-01-31"`, `"31.1.2026"`, `date is "31.1.2026"`},
		{`"1.2"`, `1.2`, "line 2: version cannot be a JSON number"},
		{`"offered"`, `"features": [{"name": "qos0", "state": "Works"}], "offered"`, `unknown state "Works"`},
		{`"all"`, `"none"`, `"all" or "verdicts" is missing`},
		{`"verdicts": {`, `"verdicts": {` + many.String(), "more than 5000 statements"},
		{`"choices": {`, `"choices": {` + many.String(), "more than 50000 observations"},
		{`once each`, strings.Repeat("a ", maxObservations+1), "more than 50000 choices"},
	} {
		_, err := Read(strings.NewReader(strings.Replace(storedSample, c.old, c.new, 1)))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %s", err, c.want)
		}
	}
}
