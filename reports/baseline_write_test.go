package reports

import (
	"io"
	"strings"
	"testing"
)

func rewritten(t *testing.T, r Result, old string) string {
	t.Helper()
	return string(render(t, r, func(w io.Writer, r Result) error { return RewriteBaseline(w, r, strings.NewReader(old)) }))
}

// resultOf returns a whole run in which each check has a verdict on keyA.
func resultOf(verdicts map[string]Verdict) Result {
	s := Statement{ID: keyA, Verdict: Pass, Summary: "A summary."}
	for id, v := range verdicts {
		s.Checks = append(s.Checks, Check{ID: id, Verdict: v})
	}
	s.Checks = append(s.Checks, Check{ID: "v5/3.3/passes", Verdict: Pass})
	return Result{Run: Run{Versions: []string{"v311", "v5"}, Depth: "default"}, Statements: []Statement{s}}
}

func TestRewritingRemovesOnlyWhatIsShownToBeFixed(t *testing.T) {
	const check, family = "v5/3.3/one", "v5/journey/live"
	selected := func(r *Result) { r.Run.Selectors = []string{check} }
	deep := func(r *Result) { r.Run.Depth = "deep" }
	for _, c := range []struct {
		name, entry string
		ran         map[string]Verdict
		change      func(*Result)
		removed     bool
	}{
		{"a check that passes", keyA + " " + check, map[string]Verdict{check: Pass}, selected, true},
		{"a check that did not run", keyA + " " + check, nil, nil, false},
		{"a skipped check", keyA + " " + check, map[string]Verdict{check: Skip}, nil, false},
		{"an inconclusive check", keyA + " " + check, map[string]Verdict{check: Inconclusive}, nil, false},
		{"a check with an error", keyA + " " + check, map[string]Verdict{check: Error}, nil, false},
		{"a failure under --strict", keyA + " " + check, map[string]Verdict{check: Warn}, nil, false},
		{"a statement that the check does not cite", keyB + " " + check, map[string]Verdict{check: Pass}, nil, true},
		{"a whole statement", keyA, nil, nil, true},
		{"a part of a statement", keyA, nil, selected, false},
		{"a statement that did not run", keyB, nil, nil, false},
		{"scenarios at the default depth", keyA + " " + family + "/*", map[string]Verdict{family: Pass}, nil, false},
		{"scenarios of a deep run", keyA + " " + family + "/*", map[string]Verdict{family: Pass}, deep, true},
		{"a skipped family", keyA + " " + family + "/*", map[string]Verdict{family: Skip}, deep, false},
		{"unplayed scenarios", keyA + " " + family + "/*", map[string]Verdict{family: Pass},
			func(r *Result) { deep(r); r.Run.Scenarios.Unplayed = 1 }, false},
		{"the packets of some checks", keyA + " v5/all/packet-format", map[string]Verdict{"v5/all/packet-format": Pass}, selected, false},
		{"a stall that is gone", "stalled " + check, map[string]Verdict{check: Pass}, nil, true},
		{"a stall in a skipped check", "stalled " + check, map[string]Verdict{check: Skip}, nil, false},
		{"a stall in any version", "stalled", nil, func(r *Result) { r.Run.Versions = []string{"v5"} }, false},
		{"a finding of fuzz", "fuzz crash-a", nil, deep, false},
	} {
		r := resultOf(c.ran)
		if c.change != nil {
			c.change(&r)
		}
		old := "# mine\n  fail " + c.entry + "\t# why\n"
		want := map[bool]string{false: old, true: "# mine\n"}[c.removed]
		if got := rewritten(t, r, old); got != want {
			t.Errorf("%s:\n%s\nwant\n%s", c.name, got, want)
		}
	}
}

func TestRewritingEditsTheFileInPlace(t *testing.T) {
	r := resultOf(map[string]Verdict{"v5/3.3/worse": Fail, "v5/3.3/new": Fail})
	r.Run.Selectors = []string{"v5/3.3"}
	const rest = "\n# Ask Zoë.\nfail " + keyB + "\n"
	old := "# Ours\n" + selectionNote + "v5\ninconclusive " + keyA + " v5/3.3/worse # slow\nfail " + keyA + " v5/3.3/passes\n" + rest + "fial x\n"
	want := "# Ours\nfail " + keyA + " v5/3.3/worse  # slow\nfail " + keyA + " only v5/3.3/new\n" + rest + "# not a valid entry: fial x\n"
	for name, saved := range savedForms(old) {
		got := rewritten(t, r, string(saved))
		if strings.ReplaceAll(got, "\r\n", "\n") != want || name == "CRLF" && strings.Count(got, "\r\n") != strings.Count(want, "\n") {
			t.Errorf("%s:\n%q\nwant\n%q", name, got, want)
		}
	}
}

func TestRewritingIsStable(t *testing.T) {
	r := released(against(t, ""))
	first := rewritten(t, r, "")
	if again := rewritten(t, r, first); again != first {
		t.Errorf("the second time:\n%s", again)
	}
	withReason := strings.Replace(first, "v5/3.3/of-3-closes\n", "v5/3.3/of-3-closes  # by design\n", 1)
	if got := rewritten(t, released(against(t, withReason)), ""); got != withReason || got == first {
		t.Errorf("from a result that had a baseline with a reason:\n%s", got)
	}
}

func TestACampaignRemovesNothing(t *testing.T) {
	const old = "# mine\nfail fuzz crash-b+x # ticket 1\nfail soak lost-message\nfail stalled\nfail v5/MQTT-3.12.4-1\n"
	if got := rewritten(t, campaignOf(t, RunInfo{}, ""), old); !strings.HasPrefix(got, old) || !strings.Contains(got, "\nfail fuzz crash-a\n") {
		t.Errorf("rewritten:\n%s", got)
	}
}
