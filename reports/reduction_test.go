package reports

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

const pingScript = "c > CONNECT\nc < CONNACK\nc > bytes c1 00\nc must close\n"

// reducedPing is a reduction to a PINGREQ with wrong flags.
func reducedPing(check, key, signature string) record.Reduction {
	return record.Reduction{
		Check: check, Statement: key, Signature: signature, Observed: "the connection stayed open",
		Control: "With the flags 0000 the broker answers.", Script: pingScript,
		Trace: []record.Event{{N: 1, Client: "c", Dir: "send", Type: "PINGREQ", Hex: "c100", Size: 2}},
		Marks: []wire.Mark{{Event: 1, Role: wire.RoleTrigger}, {Role: wire.RoleMissing, Client: "c", Text: "a close"}},
	}
}

// withReductions builds a result in which the checks one and two fail one statement, and three fails another.
func withReductions(t testing.TB, info RunInfo, list ...record.Reduction) Result {
	fails := func(name, label string) types.SpecReport {
		failure := verdict(judgement{Verdict: Fail, Expected: "a close", Observed: "no close", Cause: name})
		return spec(t, name, "1", types.SpecStateFailed, []string{label}, failure, qos3())
	}
	record.In(&info.recorded).Reductions = list
	return Build(info, []types.SpecReport{
		fails("two", "v5:MQTT-2.1.3-1"), fails("one", "v5:MQTT-2.1.3-1"), fails("three", "v5:MQTT-3.1.2-3"),
	})
}

func TestAFindingShowsItsReduction(t *testing.T) {
	plain := withReductions(t, RunInfo{})
	if got := plain.Findings[0].Checks; !slices.Equal(got, []string{"v5/3.3/one", "v5/3.3/two"}) {
		t.Fatalf("the checks are %q", got)
	}
	r := withReductions(t, RunInfo{},
		record.Reduction{Check: "v5/3.3/one", Statement: "v5/MQTT-2.1.3-1", Obstacle: "it needs a restart"},
		reducedPing("v5/3.3/two", "v5/MQTT-2.1.3-1", "a"),
		record.Reduction{Check: "v5/3.3/three", Statement: "v5/MQTT-3.1.2-3", Obstacle: "it needs TLS"})
	f := r.Findings[0]
	script := "mqttcheck-replay 3\nabout: " + f.Title + "\nstatement: v5/MQTT-2.1.3-1\n\n" + pingScript
	if !f.Reduced || f.Checks[0] != "v5/3.3/two" || f.Command != r.rerun().Of("v5/3.3/two") || f.Script != script ||
		len(f.Trace) != 2 || f.Expected != "a close" || f.Observed != "the connection stayed open" || f.Control == "" {
		t.Errorf("the reduced finding is %+v", f)
	}
	if f := r.Findings[1]; f.Reduced || f.NotReduced != "it needs TLS" || len(f.Trace) == 0 {
		t.Errorf("the other finding is %+v", f)
	}

	read, err := Read(bytes.NewReader(render(t, r, JSON)))
	if err != nil {
		t.Fatal(err)
	}
	if again := read.WithBaseline("empty.txt", nil); !reflect.DeepEqual(again.Findings, r.Findings) {
		t.Errorf("grouped again, the findings are %+v", again.Findings)
	}
	known := read.WithBaseline("known.txt", []Known{{Verdict: Fail, Statement: "v5/MQTT-2.1.3-1"}}).Findings[0]
	if !known.Known || known.Script != script {
		t.Errorf("the known finding is %+v", known)
	}
}

func TestFindingsWithOneSignatureAreOne(t *testing.T) {
	plain := withReductions(t, RunInfo{})
	for signature, want := range map[string]int{"a": 1, "b": 2} {
		r := withReductions(t, RunInfo{},
			reducedPing("v5/3.3/one", "v5/MQTT-2.1.3-1", "a"), reducedPing("v5/3.3/three", "v5/MQTT-3.1.2-3", signature))
		if len(r.Findings) != want || len(r.Findings[0].Checks) != 4-want {
			t.Errorf("signatures a and %s: %+v", signature, r.Findings)
		}
		sameBaseline := reflect.DeepEqual(r.Recording, plain.Recording) &&
			bytes.Equal(render(t, released(r), WriteBaseline), render(t, released(plain), WriteBaseline))
		if !sameBaseline || r.Summary.ByVerdict != plain.Summary.ByVerdict || r.Run.ExitCode != plain.Run.ExitCode {
			t.Errorf("signatures a and %s: the baseline, a verdict or the exit code has changed", signature)
		}
	}
}

func TestACrashShowsItsReduction(t *testing.T) {
	info := RunInfo{Incidents: []Incident{{Kind: Died, Checks: []string{"v5/3.3/x"}}, {Kind: Died, Checks: []string{"v5/3.3/y"}}}}
	r := withReductions(t, info, reducedPing("v5/3.3/x", "", "a"), reducedPing("v5/3.3/y", "", "a"))
	if got := r.incidents(); len(got) != 1 || !got[0].Reduced || got[0].Script == "" || len(got[0].Checks) != 2 {
		t.Errorf("the crashes are %+v", got)
	}
}

func TestObservedFitsTheReducedExchange(t *testing.T) {
	r := Result{Run: Run{ID: runID}}
	red := reducedPing("v5/3.3/one", keyA, "")
	red.Observed = ""
	for observed, want := range map[string]string{
		"the server has answered":              "",
		"the connection of c stays open":       "",
		"the connection of later stays open":   "the connection of c stays open",
		"it has forwarded " + ownTopic:         "the connection of c stays open",
		"c: no DISCONNECT arrived within 2.2s": "the connection of c stays open",
	} {
		c := Check{Observed: observed, Trace: []Event{{Client: "c"}, {Client: "later"}}}
		if got := r.reductionFor(Statement{ID: keyA}, c, red).Observed; got != want {
			t.Errorf("%q becomes %q, want %q", observed, got, want)
		}
	}
}
