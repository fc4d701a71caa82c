package shard

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// TestReportsLoseNothingOnTheirWay holds the result made of what a child sends against
// that made of Ginkgo's own report.
func TestReportsLoseNothingOnTheirWay(t *testing.T) {
	all, err := Checks()
	if err != nil {
		t.Fatal(err)
	}
	passed := *all[0].preview
	passed.State, passed.RunTime = types.SpecStatePassed, 1500*time.Microsecond

	trace := wire.NewTrace()
	trace.Note("sub", "<\x00\"\u2028")
	failed := entered(entered(passed, "verdict", probe.Outcome{Verdict: "fail", Expected: "this", Observed: "that"}), "trace", trace)
	failed.State = types.SpecStateFailed

	panicked := passed
	panicked.State = types.SpecStatePanicked
	panicked.Failure = types.Failure{Message: "Test Panicked", ForwardedPanic: "nil map", Location: types.NewCodeLocation(0)}

	for verdict, sent := range map[reports.Verdict]types.SpecReport{reports.Pass: passed, reports.Fail: failed, reports.Error: panicked} {
		raw, err := json.Marshal(lineOf(sent))
		if err != nil {
			t.Fatal(err)
		}
		var l line
		if err := json.Unmarshal(raw, &l); err != nil {
			t.Fatal(err)
		}
		came := l.Spec.report()

		if got := reports.Judge(came, false); got != verdict || came.FullText() != sent.FullText() {
			t.Errorf("%q is %s, want %q to be %s", came.FullText(), got, sent.FullText(), verdict)
		}
		if !reflect.DeepEqual(reports.Build(reports.RunInfo{}, []types.SpecReport{came}), reports.Build(reports.RunInfo{}, []types.SpecReport{sent})) {
			t.Errorf("%s: the result is another one; the line is %s", verdict, raw)
		}
	}
}

func TestAnEntryWithoutJSONIsAFault(t *testing.T) {
	l := lineOf(entered(types.SpecReport{LeafNodeText: "a check"}, "trace", func() {}))
	if l.Spec != nil || !strings.Contains(l.Fault, "a check") {
		t.Errorf("the line is %+v, want a fault that names the check", l)
	}
}
