package reports

import (
	"strings"
	"testing"

	"github.com/onsi/ginkgo/v2/types"
)

func TestExitCode(t *testing.T) {
	check := func(v Verdict) types.SpecReport {
		// The set-up of every check has packets that are well formed.
		packets := entry{"standing", standing{Evidence: []string{"v5/MQTT-2.1.3-1"}, Sent: []string{"v5/3.2.2.2-connack-code-00"}}}
		return spec(t, string(v), "1", types.SpecStatePassed, []string{labelA, labelB}, verdict(judgement{Verdict: v}), packets)
	}
	known := func(v Verdict) RunInfo {
		return RunInfo{BaselineFile: "known.txt", Known: []Known{{Verdict: v, Statement: keyA}, {Verdict: v, Statement: keyB}}}
	}
	for _, c := range []struct {
		name       string
		info       RunInfo
		verdicts   []Verdict
		want       int
		conformant bool
	}{
		{"nothing ran", RunInfo{}, nil, 5, false},
		{"all pass", RunInfo{}, []Verdict{Pass}, 0, true},
		{"a selection", RunInfo{Selectors: []string{"v5/3.3"}}, []Verdict{Pass}, 0, false},
		{"a failure", RunInfo{}, []Verdict{Pass, Fail}, 1, false},
		{"failure before error", RunInfo{}, []Verdict{Error, Fail, Inconclusive}, 1, false},
		{"an error", RunInfo{}, []Verdict{Pass, Error}, 4, false},
		{"inconclusive", RunInfo{}, []Verdict{Info, Inconclusive}, 4, false},
		{"a blocked check beside one that passed", RunInfo{}, []Verdict{Pass, Inconclusive}, 0, true},
		{"a warning leaves another statement open, no check", RunInfo{}, []Verdict{Warn}, 0, true},
		{"a warning", RunInfo{}, []Verdict{Pass, Warn}, 0, true},
		{"a strict warning", RunInfo{Strict: true}, []Verdict{Pass, Warn}, 1, false},
		{"only skipped", RunInfo{}, []Verdict{Skip}, 5, false},
		{"only info", RunInfo{}, []Verdict{Info}, 0, false},
		{"skipped and unsupported", RunInfo{}, []Verdict{Skip, Unsupported}, 0, false},
		{"a known failure", known(Fail), []Verdict{Fail}, 0, false},
		{"known to be inconclusive", known(Inconclusive), []Verdict{Info, Inconclusive}, 0, false},
		{"nothing but known inconclusive", known(Inconclusive), []Verdict{Inconclusive}, 5, false},
		{"broker gone", RunInfo{BrokerGone: true}, []Verdict{Pass, Inconclusive}, 3, false},
		{"interrupted", RunInfo{Interrupted: true}, []Verdict{Pass}, 130, false},
		{"only unsupported", RunInfo{}, []Verdict{Unsupported}, 0, false},
		{"broker gone before failure", RunInfo{BrokerGone: true}, []Verdict{Fail}, 3, false},
		{"interrupted before all", RunInfo{BrokerGone: true, Interrupted: true}, []Verdict{Fail}, 130, false},
		{"partial, with a check not reached", RunInfo{PartialReason: "the run reached its limit"}, []Verdict{Pass, Inconclusive}, 4, false},
		{"partial", RunInfo{PartialReason: "a shard died"}, []Verdict{Pass}, 0, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.info.Versions = []string{"v5"}
			var specs []types.SpecReport
			for _, v := range c.verdicts {
				specs = append(specs, check(v))
			}
			r := Build(c.info, specs)
			if r.Run.ExitCode != c.want || r.ExitCode() != c.want {
				t.Errorf("exit code %d, want %d", r.Run.ExitCode, c.want)
			}
			if r.Summary.Conformant != c.conformant {
				t.Errorf("conformant %v, want %v", r.Summary.Conformant, c.conformant)
			}
			if partial := c.info.BrokerGone || c.info.Interrupted || c.info.PartialReason != ""; r.Run.Partial != partial || partial && r.Run.PartialReason == "" {
				t.Errorf("partial %v %q", r.Run.Partial, r.Run.PartialReason)
			}
			junit := string(render(t, r, JUnit))
			if red := strings.Contains(junit, "<failure") || strings.Contains(junit, "<error"); red != (c.want != 0) {
				t.Errorf("JUnit is red: %v\n%s", red, junit)
			}
			if finished := junitRun(r).Cases[0].Error == nil; finished != (c.want <= 1) {
				t.Errorf("JUnit says that the run finished: %v", finished)
			}
			closing := string(render(t, r, text(false)))
			if strings.Contains(closing, "NOTHING WAS TESTED") != (c.want == 5) || strings.Contains(closing, "\nCONFORMANT") != c.conformant {
				t.Errorf("the text disagrees: %+v", r.headline())
			}
		})
	}
}

func TestSummaryAddsUp(t *testing.T) {
	r := Build(sampleInfo(), sampleSpecs(t))
	if n := r.Summary.ByVerdict.Total(); n != len(r.Statements) {
		t.Errorf("verdicts of %d statements of %d", n, len(r.Statements))
	}
	for name, m := range map[string]map[string]Counts{"levels": r.Summary.ByLevel, "sections": r.Summary.BySection} {
		n := 0
		for _, c := range m {
			n += c.Total()
		}
		if n != len(r.Statements) {
			t.Errorf("%s add up to %d statements of %d", name, n, len(r.Statements))
		}
	}
	if r.Summary.Checks != 8 {
		t.Errorf("%d checks, want 8: the one that a filter left out does not count", r.Summary.Checks)
	}
}

func TestARunWithUnplayedScenariosIsNotConformant(t *testing.T) {
	r := Result{Statements: []Statement{{ID: "v5/MQTT-3.3.1-1", Verdict: Pass, Checks: []Check{{Verdict: Pass}}}}}
	r.Summary = summarize(r, 1)
	for unplayed, want := range []string{"Conformant", "Incomplete run"} {
		r.Run.Scenarios.Unplayed = unplayed
		if got := r.headline().Head; got != want || r.conformant() != (unplayed == 0) {
			t.Errorf("with %d unplayed scenarios the verdict is %q, and conformant is %t", unplayed, got, r.conformant())
		}
	}
}
