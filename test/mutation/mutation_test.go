package main

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reports"
)

func TestEachSwitchMakesItsChangeAlone_Integration(t *testing.T) {
	tier.Integration(t)
	const toy = "./testdata/toy"
	sources, err := load(toy)
	if err != nil {
		t.Fatal(err)
	}
	mutants := sources[0].mutants()
	if want := []string{"v5/MQTT-3.3.1-1"}; !slices.Equal(mutants[0].cites, want) {
		t.Errorf("a mutant cites %q, want %q", mutants[0].cites, want)
	}
	binary, err := build(t.TempDir(), toy, sources, mutants)
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for n, m := range append(mutants, mutant{id: "healthy"}) {
		cmd := exec.Command(binary)
		cmd.Env = []string{fmt.Sprint("MQTTCHECK_MUTANT=", n)}
		out, err := cmd.Output()
		if err != nil {
			t.Fatal(m.id, err)
		}
		got[strings.TrimPrefix(m.id, "toy/main.go main ")] = string(out)
	}
	want := map[string]string{
		"healthy":                     "5",
		"negate: n > two && n >= two": "more 5",
		"logic: n > two && n >= two":  "more 5",
		"boundary: n > two":           "more 5",
		"boundary: n >= two":          "5",
		`delete: fmt.Print("more ")`:  "5",
		"delete: n += 3":              "2",
		"increment: n += 3":           "6",
		"delete: fmt.Print(n)":        "",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestOnlyConfirmedComplaintsKill(t *testing.T) {
	r := reports.Result{Findings: []reports.Finding{{Kind: "late-qos0"}, {Kind: string(reports.Died)}}}
	for id, c := range []reports.Check{
		{Verdict: reports.Fail},
		{Verdict: reports.Warn, Confirmation: "confirmed"},
		{Verdict: reports.Warn, Confirmation: "intermittent"},
		{Verdict: reports.Warn, Confirmation: "late"},
		{Verdict: reports.Fail, Elsewhere: true},
		{Verdict: reports.Inconclusive},
	} {
		r.Statements = append(r.Statements, reports.Statement{ID: fmt.Sprint(id), Checks: []reports.Check{c}})
	}
	if diff := cmp.Diff([]string{"died", "fail 0", "warn 1"}, complaintsOf(r)); diff != "" {
		t.Error(diff)
	}
}

func TestARunWithoutResultKillsOnlyIfTheBrokerEndedIt(t *testing.T) {
	const stack = "\ngoroutine 7 [running]:\nmqttcheck/reference/topic.Match()\n"
	for said, want := range map[string]string{
		"panic: nil" + stack: "died",
		"exit status 3\n":    "stalled",
		"SIGQUIT: quit" + stack + "reference.(*Fleet).Close()": "stalled",
		"SIGQUIT: quit" + stack:                                "",
		"exit status 5\n":                                      "",
		"exit status 2\n":                                      "error",
	} {
		complaints, ok := complaintsWithoutResult(said)
		got, _, _ := strings.Cut(strings.Join(complaints, ""), ":")
		if !ok {
			got = "error"
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", said, got, want)
		}
	}
}

func TestFiguresNeedLabelsThatFit(t *testing.T) {
	if _, err := parseLabels(labelRows); err != nil {
		t.Error(err)
	}
	outcomes := []outcome{{same, false}, {permitted, false}, {violation, false}, {violation, true}, {"", true}}
	var out strings.Builder
	const want = "no change on the wire: 1\nchange on the wire: 2 of 4 killed\nviolations among them: 2 of 3 killed\n"
	if err := summarize(&out, outcomes); err != nil || out.String() != want {
		t.Errorf("got %q, %v; want %q", &out, err, want)
	}
	for _, o := range []outcome{{"", false}, {same, true}} {
		if summarize(&out, append(outcomes, o)) == nil {
			t.Errorf("there are figures in spite of %+v", o)
		}
	}
}
