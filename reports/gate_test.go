package reports

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

const (
	checkOne, checkTwo = "v5/3.3/one", "v5/3.3/two"
	knownOne           = "known " + checkOne + " fail " + keyA + " assertion sends PUBLISH"
)

// attemptWith returns the attempt of a check of keyA.
func attemptWith(id string, verdict record.Verdict) record.Attempt {
	o := record.Outcome{Verdict: verdict}
	if verdict.IsViolation() {
		o.Identity = record.Identity{Rule: record.Assertion, Act: record.Sends, Packet: "PUBLISH"}
		o.Expected, o.Observed = "the right thing", "the wrong thing "+hostile
	}
	return record.Attempt{Check: record.Check{ID: id, Name: id, Cites: []string{keyA}}, Outcomes: []record.Outcome{o}}
}

// gated builds the result of a run under a baseline, if there is one.
func gated(t *testing.T, baseline string, run record.Run) Result {
	t.Helper()
	info := RunInfo{Depth: "default", Rerun: []string{"mqttcheck", "run", "mqtt://localhost:1883"}}
	if baseline != "" {
		known, err := ReadBaseline(strings.NewReader(baseline))
		if err != nil {
			t.Fatal(err)
		}
		info.BaselineFile, info.Known = "known.txt", known
	}
	*record.In(&info) = run
	return Build(info, nil)
}

func runOf(one, two record.Verdict) record.Run {
	return record.Run{Attempts: []record.Attempt{attemptWith(checkOne, one), attemptWith(checkTwo, two)}}
}

func withReplays(run record.Run, again ...record.Verdict) record.Run {
	for _, verdict := range again {
		run.Replays = append(run.Replays, record.Run{Attempts: []record.Attempt{attemptWith(checkTwo, verdict)}})
	}
	return run
}

func TestEveryFormatGivesTheAnswerOfTheGate(t *testing.T) {
	baseline := rewritten(t, gated(t, "", runOf(record.Fail, record.Pass)), "")
	sixTimes := func(v record.Verdict) []record.Verdict { return slices.Repeat([]record.Verdict{v}, 6) }
	added := runOf(record.Fail, record.Pass)
	added.Attempts = append(added.Attempts, attemptWith("v5/3.3/later", record.Fail))
	for _, tc := range []struct {
		name  string
		run   record.Run
		code  int
		words []string
	}{
		{"unchanged", runOf(record.Fail, record.Pass), 0, []string{"gate passed", "no regression since known.txt", "guards 2 checks and scenarios"}},
		{"a warning", withReplays(runOf(record.Fail, record.Warn), sixTimes(record.Warn)...), 1,
			[]string{"gate failed", "was passing, now warning of " + keyA, "the same in 6 replays", "the wrong thing", "--write-baseline known.txt"}},
		{"a lost feature", withReplays(runOf(record.Fail, record.Unsupported), sixTimes(record.Unsupported)...), 1, []string{"now unsupported"}},
		{"no replay", runOf(record.Fail, record.Fail), 1, []string{"not replayed", "may be due to chance"}},
		{"a race", withReplays(runOf(record.Fail, record.Fail), record.Pass), 0, []string{"1 new and flaky"}},
		{"a fix", runOf(record.Pass, record.Pass), 0, []string{"1 fixed", "now passing", "--write-baseline known.txt"}},
		{"a later check", added, 0, []string{"1 not in the baseline", "1 further case is not guarded"}},
		{"a skipped check", runOf(record.Fail, record.Skip), 4, []string{"gate undecided", "1 guarded, but not played"}},
		{"other checks", record.Run{Attempts: added.Attempts[2:]}, 5, []string{"none of the checks that ran"}},
	} {
		r := gated(t, baseline, tc.run)
		stored, err := Read(bytes.NewReader(render(t, r, JSON)))
		if err != nil || r.ExitCode() != tc.code || stored.ExitCode() != tc.code {
			t.Errorf("%s: exit code %d, stored %d (%v); want %d", tc.name, r.ExitCode(), stored.ExitCode(), err, tc.code)
		}
		verbose := func(w io.Writer, r Result) error { return Text(w, r, TextOptions{Verbose: true}) }
		for name, format := range map[string]func(io.Writer, Result) error{"text": text(false), "verbose": verbose, "HTML": HTML} {
			out := strings.ToLower(strings.Join(strings.Fields(string(render(t, stored, format))), " "))
			for _, want := range tc.words {
				if !strings.Contains(out, strings.ToLower(want)) || strings.Contains(out, "\x1b") {
					t.Errorf("%s: %s lacks %q, or has hostile text", tc.name, name, want)
				}
			}
		}
		answer := r.gateView(TextOptions{}).Answer.Head
		if !bytes.Contains(render(t, r, Markdown), []byte(answer)) || !bytes.Contains(render(t, r, Annotations), []byte(answer)) {
			t.Errorf("%s: Markdown or the annotations lack %q", tc.name, answer)
		}
		junit := string(render(t, r, JUnit))
		if red := strings.Contains(junit, "<failure") || strings.Contains(junit, "<error"); red != (tc.code != 0) {
			t.Errorf("%s: exit code %d, and JUnit is\n%s", tc.name, tc.code, junit)
		}
	}
}

func TestAnUpdateConvertsAReleasedBaselineAndLosesNothing(t *testing.T) {
	run := runOf(record.Fail, record.Pass)
	r := gated(t, "", run)
	const old = "# Known failures of it: with --baseline, mqttcheck fails only for others.\n\n## Ask Zoë.\n" +
		"fail " + keyA + " only " + checkOne + " # by design\n" +
		"fail " + keyA + " " + checkTwo + " # it is fixed\n" +
		"fail " + keyB + " only v5/4.4/not-reached # later\n" +
		"fail v5/MQTT-3.12.4-1\nfail fuzz crash-a # ticket 1\n"
	for name, saved := range savedForms(old) {
		got := strings.ReplaceAll(rewritten(t, r, string(saved)), "\r\n", "\n")
		for _, want := range []string{
			"# ## Ask Zoë.\n", knownOne + "  # by design\n", "\npass v5/3.3 two\n",
			"\nfail " + keyB + " only v5/4.4/not-reached # later\nfail v5/MQTT-3.12.4-1\nfail fuzz crash-a # ticket 1\n",
		} {
			if !strings.Contains(got, want) {
				t.Errorf("%s: %q is missing from\n%s", name, want, got)
			}
		}
		if strings.Contains(got, "it is fixed") || strings.Contains(got, "Known failures of") || rewritten(t, r, got) != got {
			t.Errorf("%s: the file has leftovers, or changes again:\n%s", name, got)
		}
		selective := r
		selective.Run.Selectors = []string{"v5/3.3"}
		if list := rewritten(t, selective, string(saved)); strings.Contains(list, "mqttcheck-baseline") {
			t.Errorf("%s: a run with selectors converts the list:\n%s", name, list)
		}
		if held := gated(t, got, run); held.ExitCode() != 0 || held.Findings[0].KnownReason != "by design" {
			t.Errorf("%s: exit code %d with %+v", name, held.ExitCode(), held.Findings)
		}
	}
}

func TestARecordedBaselineIsSharedWithOtherEntries(t *testing.T) {
	baseline := rewritten(t, gated(t, "", runOf(record.Fail, record.Pass)), "")
	shared := rewritten(t, campaignOf(t, RunInfo{}, ""), baseline)
	if !strings.HasPrefix(shared, baseline) || campaignOf(t, RunInfo{}, shared).ExitCode() != 0 {
		t.Errorf("after a campaign the file is\n%s", shared)
	}
	if r := gated(t, shared+"fail "+keyA+"\n", runOf(record.Fail, record.Fail)); r.ExitCode() != 0 {
		t.Errorf("an entry for the whole statement gives exit code %d", r.ExitCode())
	}
	for name, saved := range savedForms(shared) {
		if r := gated(t, string(saved), runOf(record.Fail, record.Warn)); r.ExitCode() != exitFail || r.gate().Guarded != 2 {
			t.Errorf("%s: exit code %d with %+v", name, r.ExitCode(), r.gate())
		}
	}
}

func TestTheBaselineOfALaterReleaseIsNotOverwritten(t *testing.T) {
	err := RewriteBaseline(io.Discard, gated(t, "", runOf(record.Fail, record.Pass)), strings.NewReader("mqttcheck-baseline 3\n"))
	if err == nil || !strings.Contains(err.Error(), "upgrade mqttcheck") {
		t.Errorf("got %v", err)
	}
}

func TestAReleasedResultMeetsARecordedBaseline(t *testing.T) {
	known, err := ReadBaseline(strings.NewReader(rewritten(t, gated(t, "", runOf(record.Fail, record.Pass)), "")))
	if err != nil {
		t.Fatal(err)
	}
	for two, want := range map[record.Verdict]int{record.Pass: 0, record.Fail: exitFail, record.Unsupported: exitFail} {
		if got := released(gated(t, "", runOf(record.Fail, two))).WithBaseline("known.txt", known).ExitCode(); got != want {
			t.Errorf("%s: exit code %d, want %d", two, got, want)
		}
	}
}

func TestCompareAsksTheGate(t *testing.T) {
	before := gated(t, "", runOf(record.Fail, record.Pass))
	for two, want := range map[record.Verdict]int{record.Pass: 0, record.Warn: 1, record.Unsupported: 1} {
		after := gated(t, "", runOf(record.Fail, two))
		var out strings.Builder
		if err := CompareText(&out, []Named{{"before", before}, {"after", after}}, TextOptions{Width: 500}); err != nil {
			t.Fatal(err)
		}
		if got := Regressions(before, after); got != want || strings.Contains(out.String(), "nothing can be replayed") != (want > 0) {
			t.Errorf("%s: %d regressions, want %d:\n%s", two, got, want, &out)
		}
	}
}

func TestAReleasedBaselineAcceptsALaterCheckOfAListedFault(t *testing.T) {
	const key, listed = "v311/MQTT-3.3.5-1", "v311/3.3.5/overlap-highest-qos"
	const later, older = "v311/3.3.5/overlap-highest-filter/plus", "v311/3.3.5/overlap-copies"
	for _, tc := range []struct {
		entry, other string
		want         int
	}{
		{listed, later, 0},
		{listed, older, exitFail},
		{"only " + listed, later, exitFail}, // the release that wrote exact entries had that check
	} {
		var run record.Run
		for _, id := range []string{listed, tc.other} {
			a := attemptWith(id, record.Fail)
			a.Cites = []string{key}
			run.Attempts = append(run.Attempts, a)
		}
		if got := gated(t, "fail "+key+" "+tc.entry, run).ExitCode(); got != tc.want {
			t.Errorf("%s with %s: exit code %d, want %d", tc.entry, tc.other, got, tc.want)
		}
	}
}

func TestAResultCannotAddLinesToABaseline(t *testing.T) {
	const injected = "x\nfail v5/MQTT-3.12.4-1 # "
	r := gated(t, "", runOf(record.Fail, record.Pass))
	r.Findings = append(r.Findings, Finding{Kind: "died", Severity: Critical, Title: injected, Site: injected})
	r.Recording.Groups = append(r.Recording.Groups, CaseGroup{
		Cases: []string{"v5/3.3/three", "v5/3.3/" + injected},
		Plays: []Play{{Verdict: Pass, Faults: []string{"fail a " + injected}, Choices: []string{"key " + injected}}},
	})
	known, err := ReadBaseline(strings.NewReader(rewritten(t, r, "")))
	if err != nil || len(known) != 1 || r.WithBaseline("known.txt", known).ExitCode() != 0 {
		t.Errorf("got %v and %v", known, err)
	}
}
