package reports

import (
	"slices"
	"strings"
	"testing"

	"github.com/onsi/ginkgo/v2/types"
)

func judged(list ...judgement) entry { return entry{"standing", standing{Judged: list}} }

func TestHistoryIsSummedUp(t *testing.T) {
	seen := func(text string) entry {
		return judged(judgement{Verdict: Fail, Statement: keyC, Observed: text, Marks: []mark{{Event: 1, Role: RoleViolation}}})
	}
	r := build(t,
		spec(t, "long", "1", types.SpecStatePassed, []string{labelA}, seen("in the long one"), qos3()),
		spec(t, "short", "2", types.SpecStatePassed, []string{labelA}, seen("in the short one"), trace(Event{Text: "x"})),
		spec(t, "own", "3", types.SpecStatePassed, []string{labelC}))
	wantVerdict(t, r, keyA, Pass)
	c := wantVerdict(t, r, keyC, Fail).decisive()
	if c.ID != "v5/all/history" || c.SeenIn != "v5/3.3/short" || c.Observed != "in the short one" || !c.Trace[0].marked() || !strings.HasSuffix(c.Reason, "in 1 more") {
		t.Errorf("%+v", c)
	}
	if got := r.Again(keyC); got != "mqttcheck run v5/3.3/short" {
		t.Errorf("to run it again: %s", got)
	}
}

func TestHistoryAddsOnlyWhatIsWorse(t *testing.T) {
	for _, c := range []struct {
		own, judged Verdict
		added       bool
	}{
		{Fail, Fail, false}, {Fail, Warn, false}, {Warn, Warn, false},
		{Warn, Fail, true}, {Pass, Warn, true}, {Inconclusive, Warn, true}, {Error, Fail, true},
	} {
		r := build(t, spec(t, "one", "1", types.SpecStatePassed, []string{labelA},
			verdict(judgement{Verdict: c.own}), judged(judgement{Verdict: c.judged, Statement: keyA})))
		if added := slices.ContainsFunc(statement(t, r, keyA).Checks, Check.sumsUp); added != c.added {
			t.Errorf("own %s, judged %s: added %v", c.own, c.judged, added)
		}
	}
}

func TestHistoryOfTheOtherVersion(t *testing.T) {
	const key = "v311/MQTT-3.8.4-1"
	r := Build(RunInfo{}, []types.SpecReport{spec(t, "one", "1", types.SpecStatePassed, []string{labelA}, judged(judgement{Verdict: Fail, Statement: key}))})
	if c := wantVerdict(t, r, key, Fail).Checks[0]; c.ID != "v311/all/history" || c.SeenIn != "v5/3.3/one" {
		t.Errorf("%+v", c)
	}
}

func TestHistoryBlocksASetUp(t *testing.T) {
	r := build(t, spec(t, "one", "1", types.SpecStateFailed, []string{labelA},
		verdict(judgement{Verdict: Inconclusive, Reason: "no SUBACK"}),
		judged(judgement{Verdict: Warn, Statement: keyB}, judgement{Verdict: Fail, Statement: keyC})))
	if s := wantVerdict(t, r, keyA, Inconclusive); s.Checks[0].BlockedBy != keyC || s.Reason != "blocked by "+keyC+": no SUBACK" {
		t.Errorf("%+v", s)
	}
}

// The line that accepts what the judge finds is still needed, though its own check passes.
func TestABaselineKeepsTheLineThatAcceptsTheHistory(t *testing.T) {
	info := RunInfo{BaselineFile: "known.txt", Known: []Known{{Verdict: Fail, Statement: keyA, Check: "v5/3.3/one"}}}
	r := Build(info, []types.SpecReport{spec(t, "one", "1", types.SpecStatePassed, []string{labelA}, judged(judgement{Verdict: Fail, Statement: keyA}))})
	if r.ExitCode() != 0 || len(r.Baseline.Fixed) > 0 {
		t.Errorf("exit %d, fixed %q", r.ExitCode(), r.Baseline.Fixed)
	}
}
