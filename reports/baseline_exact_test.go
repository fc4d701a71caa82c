package reports

import (
	"strings"
	"testing"
)

// failuresOf returns a whole run in which checks of keyA fail. Each is an id, which a cause may follow.
func failuresOf(checks ...string) Result {
	r := resultOf(nil)
	for _, text := range checks {
		id, cause, _ := strings.Cut(text, " ")
		s := &r.Statements[0]
		s.Verdict, s.Checks = Fail, append(s.Checks, Check{ID: id, Cause: cause, Verdict: Fail})
	}
	return r
}

func heldAgainst(t *testing.T, r Result, baseline string) Result {
	t.Helper()
	known, err := ReadBaseline(strings.NewReader(baseline))
	if err != nil {
		t.Fatal(err)
	}
	return r.WithBaseline("known.txt", known)
}

func TestAWrittenBaselineAcceptsOnlyItsFaults(t *testing.T) {
	const live, queued, history = "v5/journey/live/", "v5/journey/queued/", "v5/all/history"
	for _, tc := range []struct {
		saw, now string
		exit     int
	}{
		{"v5/3.3/one a.go:1", "v5/3.3/one a.go:2", 0},
		{"v5/3.3/one", "v5/3.3/two", 1},
		{"v5/3.3/one", history + " lost", 1},
		{"v5/3.3/one", live + "will lost", 1},
		{"v5/3.3/one", "v5/profile/retain", 1},
		{history + " lost", history + " doubled", 1},
		{history + " lost", live + "will lost", 1},
		{live + "will lost", history + " lost", 0},
		{live + "will packet-format", "v5/all/packet-format", 0},
		{live + "will lost", live + "will doubled", 1},
		{live + "will lost", live + "alias lost", 1},
		{live + "will lost", live + "plain lost", 1},
		{live + "will lost", queued + "will/qos2 lost", 0},
		{live + "will/qos2 lost", live + "will lost", 1},
		{live + "will/qos2 lost", live + "alias/qos2 lost", 1},
		{live + "count-2 lost", live + "count-3 lost", 0},
		{live + "count-2 out-of-order", "v5/sequence/qos-out/qos1/qos1 out-of-order", 0},
		{live + "qos1 lost", live + "qos2 lost", 1},
		{live + "plain lost", live + "will lost", 0},
		{live + "plain lost", queued + "will lost", 1},
	} {
		baseline := rewritten(t, failuresOf(tc.saw), "")

		if r := heldAgainst(t, failuresOf(tc.saw), baseline); r.ExitCode() != 0 || len(r.Baseline.Fixed) > 0 {
			t.Errorf("%s again: exit code %d, fixed %q", tc.saw, r.ExitCode(), r.Baseline.Fixed)
		}
		for _, r := range []Result{failuresOf(tc.now), failuresOf(tc.saw, tc.now)} {
			if got := heldAgainst(t, r, baseline).ExitCode(); got != tc.exit {
				t.Errorf("%s with the baseline of %s: exit code %d, want %d", tc.now, tc.saw, got, tc.exit)
			}
		}
	}
}

func TestWhatAnEntryAcceptsBesideItsCheck(t *testing.T) {
	const broad, exact = "fail " + keyA + " v5/3.3/one", "fail " + keyA + " only v5/3.3/one"
	sameFinding := Check{ID: "v5/all/history", SeenIn: "v5/3.3/one", Cause: "lost"}
	consequence := Check{ID: "v5/journey/live/will", Cause: "lost", FollowsFrom: keyA}
	for _, tc := range []struct {
		baseline string
		other    Check // fails keyB
		known    bool
	}{
		{broad, sameFinding, true},
		{exact, sameFinding, false},
		{broad, consequence, true},
		{exact, consequence, true},
		{"fail " + keyC + " only v5/journey/live/will lost", consequence, true},
		{"fail " + keyC + " only v5/all/history lost", sameFinding, false},
		{"", consequence, false},
		{"inconclusive " + keyB + " v5/3.3/two", Check{ID: "v5/profile/retain"}, true},
		{"inconclusive " + keyB + " only v5/all/history", sameFinding, false},
		{"fail " + keyB + " only * lost", consequence, true},
		{"fail " + keyB + " only * doubled", consequence, false},
		{"fail " + keyB + " only v5/journey/live/* lost", consequence, true},
	} {
		r := failuresOf("v5/3.3/one")
		tc.other.Verdict = Fail
		r.Statements = append(r.Statements, Statement{ID: keyB, Verdict: Fail, Checks: []Check{tc.other}})

		if got := heldAgainst(t, r, tc.baseline).Statements[1].Checks[0].Known; got != tc.known {
			t.Errorf("%q accepts %s: %t, want %t", tc.baseline, tc.other.ID, got, tc.known)
		}
	}
}

func TestTheHistoryStandsInForACheckThatIsNotSelected(t *testing.T) {
	r := failuresOf("v5/all/history lost")
	r.Run.Selectors = []string{"v5/3.3/passes"}
	for check, want := range map[string]int{"v5/3.3/other": 0, "v5/3.3/passes": 1} {
		if got := heldAgainst(t, r, "fail "+keyA+" only "+check).ExitCode(); got != want {
			t.Errorf("with an entry for %s: exit code %d, want %d", check, got, want)
		}
	}
}

func TestRewritingKeepsBothFormsOfEntries(t *testing.T) {
	const fail = "fail " + keyA
	const old = fail + " v5/3.3/one # a\n" + fail + " v5/journey/live/*\n" + fail + " only v5/all/history lost # b\n" + fail + " only * late\n"
	r := failuresOf("v5/3.3/one", "v5/journey/live/will lost", "v5/journey/queued/will late", "v5/all/history lost", "v5/all/history doubled")

	if got, want := rewritten(t, r, old), old+fail+" only v5/all/history doubled\n"; got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
}

func TestExactEntriesThatAreFixed(t *testing.T) {
	const only = "fail " + keyA + " only "
	const fixed = only + "v5/3.3/passes\n" + only + "v5/profile/retain\n" + only + "v5/journey/live/will lost"
	r := failuresOf()
	r.Broker.Features = []Feature{{Version: "v5", Name: "retain", State: "works"}}

	got := heldAgainst(t, r, fixed+"\n"+only+"v5/3.3/did-not-run\n"+only+"v5/profile/shared").Baseline.Fixed

	if strings.Join(got, "\n") != fixed {
		t.Errorf("fixed: %q", got)
	}
}

func TestAWrittenBaselineGetsNoWarning(t *testing.T) {
	r := failuresOf("v5/3.3/one", "v5/profile/retain", "v5/all/packet-format", "v5/all/history out-of-order", "v5/journey/live/will lost")
	cites := map[string][]string{"v5/3.3/one": {keyB}, "v5/journey/live": {keyB}}

	if _, warnings, err := LoadBaseline(strings.NewReader(rewritten(t, r, "")), cites); err != nil || len(warnings) > 0 {
		t.Errorf("error %v, warnings %q", err, warnings)
	}
}

func TestMistakesInAnExactEntry(t *testing.T) {
	for rest, want := range map[string]string{
		"# why":                      "line 1: write a check id",
		"v5/3.3/one why":             "write # before a comment",
		"v5/all/history lost see 12": "write # before a comment",
		"v5/all/history":             "line 1: a cause has to follow",
		"v5/3.3/typo":                "has no check",
	} {
		_, said, err := LoadBaseline(strings.NewReader("fail "+keyA+" only "+rest), map[string][]string{})
		if err != nil {
			said = append(said, err.Error())
		}
		if len(said) != 1 || !strings.Contains(said[0], want) {
			t.Errorf("%q: %q, want %q", rest, said, want)
		}
	}
}
