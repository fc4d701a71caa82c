package reports

import (
	"errors"
	"io"
	"strings"
	"testing"
)

func campaignOf(t *testing.T, info RunInfo, baseline string) Result {
	t.Helper()
	if baseline != "" {
		known, err := ReadBaseline(strings.NewReader(baseline))
		if err != nil {
			t.Fatal(err)
		}
		info.BaselineFile, info.Known = "known.txt", known
	}
	trace := []Event{{Client: "A", Dir: "recv", Type: "PUBLISH", Hex: "3a050001610001", Size: 7, Role: RoleViolation}}
	return BuildCampaign(info, Campaign{Kind: "fuzz", Done: "9 test cases", Notes: []string{"\x1b[2J"}}, []Fault{
		{Keys: []string{"crash-a"}, Title: "The broker crashes", Output: "panic: <b>\x1b[2J\nmain.f()"},
		{Keys: []string{"dup/v5"}, Statement: "v5/MQTT-3.3.1-3", Cause: "dup-first", Expected: "DUP 0", Observed: "DUP 1", Trace: trace},
		{Keys: []string{"dup/v311"}, Statement: "v311/MQTT-3.3.1-3", Cause: "dup-first", Expected: "DUP 0", Observed: "DUP 1", Trace: trace},
	})
}

func TestACampaignFailsOnlyBeyondItsBaseline(t *testing.T) {
	for baseline, want := range map[string]int{
		"":                                    1,
		"fail fuzz crash-a\nfail fuzz dup/v5": 1,
		"fail fuzz crash-a\nfail fuzz dup/v5\nfail soak dup/v311":                1,
		"fail fuzz crash-a\nfail fuzz dup/v5\nfail v311/MQTT-3.3.1-3 v311/3.3/x": 1,
		"fail fuzz crash-a\nfail fuzz dup/v5\nfail fuzz dup/v311":                0,
		"fail fuzz crash-a\nfail fuzz dup/v5\nfail v311/MQTT-3.3.1-3":            0,
	} {
		r := campaignOf(t, RunInfo{}, baseline)
		var junit strings.Builder
		if err := JUnit(&junit, r); err != nil {
			t.Fatal(err)
		}
		if r.ExitCode() != want || strings.Contains(junit.String(), "<failure") != (want == 1) {
			t.Errorf("with %q the exit code is %d, want %d\n%s", baseline, r.ExitCode(), want, &junit)
		}
	}
}

func TestAReleasedBaselineAcceptsALossInARestart(t *testing.T) {
	lost := []Fault{{Keys: []string{"shared-lost"}, Statement: "v5/MQTT-3.1.2-23", Cause: "shared-lost"}}
	for statement, want := range map[string]int{"v5/4.8.2-one-member-gets-it": 0, "v5/MQTT-3.1.2-23": 0, "v5/MQTT-4.5.0-1": 1} {
		info := RunInfo{BaselineFile: "known.txt", Known: []Known{{Verdict: Fail, Statement: statement}}}
		if got := BuildCampaign(info, Campaign{Kind: "soak"}, lost).ExitCode(); got != want {
			t.Errorf("with a line for %s the exit code is %d, want %d", statement, got, want)
		}
	}
}

func TestACampaignHasTheFormatsOfARun(t *testing.T) {
	var stored strings.Builder
	if err := JSON(&stored, campaignOf(t, RunInfo{}, "")); err != nil {
		t.Fatal(err)
	}
	r, err := Read(strings.NewReader(stored.String()))
	if err != nil || len(r.Findings) != 2 || len(r.Findings[1].Statements) != 2 {
		t.Fatalf("%v: %+v", err, r.Findings)
	}
	text := func(w io.Writer, r Result) error { return Text(w, r, TextOptions{}) }
	verbose := func(w io.Writer, r Result) error { return Text(w, r, TextOptions{Verbose: true}) }
	for i, render := range []func(io.Writer, Result) error{text, verbose, Markdown, JUnit, HTML} {
		var b strings.Builder
		if err := render(&b, r); err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{"The broker crashes", "main.f()", "v5/MQTT-3.3.1-3", "DUP 0", "violation", "dup/v311"} {
			if !strings.Contains(b.String(), want) || strings.Contains(b.String(), "\x1b") {
				t.Errorf("format %d lacks %q, or has an escape:\n%s", i, want, &b)
			}
		}
	}
}

func TestRewritingKeepsWhatACampaignHasNotMet(t *testing.T) {
	const old = "fail fuzz crash-b+x  # ticket 1\nfail fuzz dup/v5 # ticket 2\nfail v5/MQTT-3.12.4-1  # of run\n"
	var b strings.Builder
	if err := RewriteBaseline(&b, campaignOf(t, RunInfo{}, old), strings.NewReader(old)); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"fail fuzz crash-a\n", "fail fuzz crash-b+x  # ticket 1\n", "fail fuzz dup/v5 # ticket 2\n", "fail fuzz dup/v311\n", "fail v5/MQTT-3.12.4-1  # of run\n"} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("%q is missing:\n%s", want, &b)
		}
	}
	if err := WriteBaseline(io.Discard, campaignOf(t, RunInfo{Interrupted: true}, old)); !errors.Is(err, ErrIncomplete) {
		t.Errorf("an interrupted campaign: %v", err)
	}
}

func TestASymptomFailsOnlyIfStrict(t *testing.T) {
	const summary = `{"summary": {"suspected": ["model-shared-lost/v5+suspected"], "findings": [{"oracle": "model", "key": "no-local",
		"id": "model-no-local/v5+resubscribe", "statement": "v5/MQTT-3.8.3-3", "symptomOf": "model-lost-message/v5+resubscribe"}]}}`
	for strict, want := range map[bool]int{false: 0, true: 1} {
		r, err := FuzzResult(RunInfo{Strict: strict}, []byte(summary))
		if err != nil || r.ExitCode() != want {
			t.Errorf("strict %v: exit code %d, %v", strict, r.ExitCode(), err)
		}
		if written := string(render(t, r, WriteBaseline)); !strings.Contains(written, "\nfail fuzz model-shared-lost/v5+suspected\n") ||
			strings.Contains(written, "model-no-local") != strict {
			t.Errorf("strict %v:\n%s", strict, written)
		}
	}
}

func TestStrictFailsEveryWarningOfFuzz(t *testing.T) {
	for fields, lenient := range map[string]int{
		`"statement": "v5/MQTT-4.5.0-1"`:                       1,
		`"statement": "no such statement"`:                     1,
		`"statement": "v5/MQTT-4.5.0-1", "warning": true`:      0,
		`"statement": "v5/MQTT-4.5.0-1", "intermittent": true`: 0,
		`"statement": "v5/3.1.2.5-will-promptly"`:              0,
	} {
		summary := `{"summary": {"findings": [{"oracle": "model", "key": "k", ` + fields + `}]}}`
		for strict, want := range map[bool]int{false: lenient, true: 1} {
			r, err := FuzzResult(RunInfo{Strict: strict}, []byte(summary))
			if err != nil || len(r.Findings) != 1 || r.ExitCode() != want {
				t.Errorf("%s, strict %v: exit code %d (%v), want %d", fields, strict, r.ExitCode(), err, want)
			}
		}
	}
}
