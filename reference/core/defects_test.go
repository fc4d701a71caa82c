package core

import (
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

func TestDefectsNameWhatTheyReplace(t *testing.T) {
	for name, want := range map[string][]string{
		"pieces-keep-alive":    {"bytesKeepAlive"},
		"aliases-of-everybody": {"notesAlias", "unknownAlias"},
		"dup-never":            {"dup"},
		"quota-grows":          {"capsQuota"},
		"ws-text-accepted":     {"TakesText"},
		"auth-empty-ignored":   {"incoming"}, // and switches two rules of format off
	} {
		d, err := LookupDefect(name)
		if err != nil {
			t.Fatal(err)
		}
		if got := slices.Sorted(slices.Values(d.Replaces())); !slices.Equal(got, want) {
			t.Errorf("%s replaces %q, want %q", name, got, want)
		}
	}
}

// The list of validation=lenient is held against the defects that show as a warning only.
func TestLenientLeavesOutTheChecksOfTheOmissions(t *testing.T) {
	var names []string
	for _, d := range Omissions() {
		names = append(names, d.Name)
	}
	faulty, err := New(Config{Defects: names})
	if err != nil {
		t.Fatal(err)
	}
	var p Policy
	p.Rigor = "lenient"
	lenient, err := New(Config{Policy: p})
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range packet.Rules() {
		if byPolicy, byDefects := lenient.state.Tolerate(r.Rule), faulty.state.Tolerate(r.Rule); byPolicy != byDefects {
			t.Errorf("%s: tolerated by validation=lenient %t, by the omissions %t", r.Rule, byPolicy, byDefects)
		}
	}
}

// Defects that replace different decisions all take effect, also where they share a seam
// of the server.
func TestDefectsCompose(t *testing.T) {
	got := runScript(t, `defect dup-always
defect dots-escaped
defect delivered-at-granted-qos
defect ack-id-swapped
a connect clean
a subscribe x.y 2
a publish x.y m q1
`)
	for _, want := range []string{`PUBLISH x/.y "m" q2 id=1 dup`, "PUBACK 512"} {
		if !strings.Contains(got, want) {
			t.Errorf("%s is missing in\n%s", want, got)
		}
	}
}

func TestDefectsOfIncomingPacketsActInTurn(t *testing.T) {
	got := runScript(t, `defect qos2-answered-by-puback
defect retain-refused
a connect clean
a publish t m q2
b connect v5 clean
b publish t m retain
`)
	for _, want := range []string{"a < PUBACK 1", "b < DISCONNECT 0x9a"} {
		if !strings.Contains(got, want) {
			t.Errorf("%s is missing in\n%s", want, got)
		}
	}
}
