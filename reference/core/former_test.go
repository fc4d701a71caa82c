package core

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// released returns the lines of a list that the release e1dc8cd wrote.
func released(t *testing.T, name string) []string {
	t.Helper()
	text, err := os.ReadFile("../../test/compat/testdata/e1dc8cd/surface/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSpace(string(text)), "\n")
}

func TestReleasedDefectNamesAreAccepted(t *testing.T) {
	for _, name := range released(t, "defects.txt") {
		if d, err := LookupDefect(name); err != nil || d.Name != name || !slices.ContainsFunc(Defects(), func(d Defect) bool { return d.Name == name }) {
			t.Errorf("%s: got %s, %v", name, d.Name, err)
		}
		if _, err := New(Config{Defects: []string{name}}); err != nil {
			t.Error(err)
		}
	}
	if d, err := LookupDefect(""); err == nil {
		t.Errorf("the empty name finds %s", d.Name)
	}
}

func TestReleasedPolicyNamesAreAccepted(t *testing.T) {
	for _, line := range released(t, "policies.txt") {
		name, value, _ := strings.Cut(strings.TrimSuffix(line, " is the default"), "=")
		if err := new(Policy).SetPolicy(name, value); err != nil {
			t.Error(err)
		}
	}
	named := Policy{}
	if err := named.SetPolicy("notices", "owed"); err != nil {
		t.Fatal(err)
	}
	for _, p := range []Policy{named, {statePolicy: statePolicy{Notices: "owed"}}} {
		if got := inForce(t, p)["unsolicited-publish"]; got != "qos2" {
			t.Errorf("notices=owed gives unsolicited-publish=%s, want qos2", got)
		}
	}
	if got := DefaultPolicy().Welcome; got != "behind-suback" {
		t.Errorf("the field Welcome reports %q, not its released value", got)
	}
}
