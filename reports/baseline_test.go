package reports

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/onsi/ginkgo/v2/types"
)

// against builds the sample with a baseline of these lines.
func against(t *testing.T, lines string, more ...types.SpecReport) Result {
	t.Helper()
	known, err := ReadBaseline(strings.NewReader(lines))
	if err != nil {
		t.Fatal(err)
	}
	info := sampleInfo()
	info.BaselineFile, info.Known = "known.txt", known
	specs := slices.DeleteFunc(sampleSpecs(t), func(s types.SpecReport) bool { return s.State == types.SpecStatePanicked })
	return Build(info, append(specs, more...))
}

// released returns a result as the releases up to 94d49c97 had it. Its baseline is a list of failures.
func released(r Result) Result {
	r.Recording = nil
	return r
}

// The baseline of a released result makes the next run pass, and a failure beyond it
// fails it; the broker is no more conformant for that.
func TestBaselineOfARunCoversIt(t *testing.T) {
	first := against(t, "")
	if first.ExitCode() != exitFail {
		t.Fatalf("exit %d without a line", first.ExitCode())
	}
	lines := string(render(t, released(first), WriteBaseline))
	if strings.Contains(lines, "\x1b") {
		t.Errorf("hostile text in the baseline: %q", lines)
	}
	second := against(t, lines)
	if second.Run.ExitCode != 0 || second.Summary.Conformant || len(second.Baseline.Fixed) > 0 {
		t.Errorf("exit %d, conformant %v, fixed %q", second.Run.ExitCode, second.Summary.Conformant, second.Baseline.Fixed)
	}
	out := string(render(t, second, text(false)))
	if !strings.Contains(out, "NOT CONFORMANT") || !strings.Contains(out, " 0 new, ") || strings.Contains(out, "✗ 1. ") {
		t.Errorf("text:\n%s", out)
	}
	if out := render(t, second, JUnit); bytes.Contains(out, []byte("<failure")) || !bytes.Contains(out, []byte("known failure: ")) {
		t.Errorf("JUnit:\n%s", out)
	}
	other := spec(t, "is another check", "1", types.SpecStateFailed, []string{"v5:MQTT-3.3.1-4"}, verdict(judgement{Verdict: Fail, Observed: "worse"}))
	third := against(t, lines, other)
	if third.Run.ExitCode != exitFail || third.since(statement(t, third, "v5/MQTT-3.3.1-4")) != "new" {
		t.Errorf("exit %d for a new failure of a statement with a known one", third.Run.ExitCode)
	}
	if out := string(render(t, third, text(false))); !strings.Contains(out, "1 new, ") || !strings.Contains(out, "✗ 1. ") || strings.Contains(out, "✗ 2. ") {
		t.Errorf("want the new failure alone:\n%s", out)
	}
}

func TestBaselineLines(t *testing.T) {
	const fails, open = "v5/MQTT-3.3.1-4", "v5/MQTT-3.3.2-1"
	for name, c := range map[string]struct {
		lines, fixed string
		known        []string
	}{
		"a statement with all its checks": {"fail " + fails, "", []string{fails}},
		"one check":                       {"# why\n\n fail\t" + fails + "  3.3 PUBLISH of 3 closes the connection and is not forwarded ", "", []string{fails}},
		"one check and a comment":         {"fail " + fails + " 3.3 PUBLISH of 3 closes the connection and is not forwarded # why", "", []string{fails}},
		"an id":                           {"fail " + fails + " v5/3.3/of-3-closes", "", []string{fails}},
		"an id and a comment":             {"fail " + fails + " v5/3.3/of-3-closes#12 # why", "", []string{fails}},
		"a statement and a comment":       {"fail " + fails + " # why", "", []string{fails}},
		"another id":                      {"fail " + fails + " v5/3.3/of-3 # 3.3 PUBLISH of 3 closes the connection and is not forwarded", "", nil},
		"another check":                   {"fail " + fails + " 3.3 PUBLISH does something else", "", nil},
		"a failure that stays open":       {"fail " + open, "", []string{open}},
		"what was open and fails":         {"inconclusive " + fails, "", nil},
		"what the judge found":            {"inconclusive v5/MQTT-3.2.0-1 a check of a release", "", []string{"v5/MQTT-3.2.0-1"}},
		"what the judge no longer finds":  {"fail v5/MQTT-3.8.4-1 v5/all/history", "fail v5/MQTT-3.8.4-1 v5/all/history", nil},
		"a finding that is gone":          {"fail stalled v5/3.3/other # why", "fail stalled v5/3.3/other", nil},
		"what is fixed":                   {"fail v5/MQTT-3.3.1-3", "fail v5/MQTT-3.3.1-3", nil},
		"what did not run":                {"fail v5/MQTT-3.8.3-1\nfail v5/MQTT-6.0.0-1", "", nil},
	} {
		t.Run(name, func(t *testing.T) {
			r := against(t, c.lines)
			var known []string
			for _, s := range r.Statements {
				if r.since(s) == "known" {
					known = append(known, s.ID)
				}
			}
			if !slices.Equal(known, c.known) || strings.Join(r.Baseline.Fixed, "\n") != c.fixed {
				t.Errorf("known %q, fixed %q", known, r.Baseline.Fixed)
			}
		})
	}
}

func TestReadBaselineRefuses(t *testing.T) {
	for in, want := range map[string]string{
		"v5/MQTT-3.3.1-4":                        "line 1: write fail or inconclusive, a statement",
		"\nfail":                                 "line 2: write",
		"pass v5/MQTT-3.3.1-4":                   "line 1: write",
		"fail v5/MQTT-3.3.1-99":                  `line 1: no statement is called "v5/MQTT-3.3.1-99"`,
		"fail \x1b[2J":                           `no statement is called "\\x1b[2J"`,
		` {"schemaVersion": "1.0"}`:              "report --write-baseline FILE makes one",
		strings.Repeat("#", 17<<20):              "larger than 16 MB",
		strings.Repeat("\r", maxBaselineLines+1): "more than 100000 lines",
		"fail MQTT-3.3.1-4 3.3 check":            "no statement is called",
	} {
		_, err := ReadBaseline(strings.NewReader(in))
		if err == nil || !strings.Contains(err.Error(), want) || strings.ContainsAny(err.Error(), "\n\x1b") {
			t.Errorf("%.40q: %v, want %q", in, err, want)
		}
	}
}

func TestWithBaselineIsAsIfTheRunHadIt(t *testing.T) {
	all := string(render(t, against(t, ""), WriteBaseline))
	for _, c := range [][2]string{{"", all}, {all, "fail v5/MQTT-3.3.1-4 # why\nfail " + keyA}} {
		known, err := ReadBaseline(strings.NewReader(c[1]))
		if err != nil {
			t.Fatal(err)
		}
		r := against(t, c[0])
		before := render(t, r, JSON)
		if !bytes.Equal(render(t, r.WithBaseline("known.txt", known), JSON), render(t, against(t, c[1]), JSON)) {
			t.Errorf("another result than that of a run with %q", c[1])
		}
		if !bytes.Equal(render(t, r, JSON), before) {
			t.Error("the original has changed")
		}
	}
}

func TestALineOnAnIncidentAcceptsItsCheckAlone(t *testing.T) {
	const culprit, other = "v5/4.8.2/invalid-shared-filter/no-filter", "v5/3.12.4/pingresp"
	for _, v := range []Verdict{Fail, Inconclusive} {
		r := Result{
			Findings:   []Finding{{Kind: string(StoppedRouting), Checks: []string{culprit}}},
			Statements: []Statement{{ID: "v5/MQTT-4.8.2-2", Checks: []Check{{ID: culprit, Verdict: v}, {ID: other, Verdict: v}}}},
		}

		r.compareWith("file", []Known{{Verdict: Fail, Statement: string(StoppedRouting), Check: culprit}})

		if checks := r.Statements[0].Checks; !checks[0].Known || checks[1].Known {
			t.Errorf("%s: the culprit is known: %t, another check: %t", v, checks[0].Known, checks[1].Known)
		}
	}
}
