package specs_test

import (
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

func allChecks(t *testing.T) []scheduler.Check {
	t.Helper()
	all, err := scheduler.Checks()
	if err != nil || len(all) == 0 {
		t.Fatalf("%d checks: %v", len(all), err)
	}
	return all
}

// currentIDs counts the checks that have each id.
func currentIDs(t *testing.T) map[string]int {
	t.Helper()
	ids := map[string]int{}
	for _, check := range allChecks(t) {
		ids[check.ID]++
	}
	return ids
}

// idForm is version, section, name and the levels of parameters.
var idForm = regexp.MustCompile(`^(v311|v5)/([1-9][0-9]*(?:\.[1-9][0-9]*){0,2})(?:/[a-z0-9]+(?:-[a-z0-9]+)*)+$`)

// familyForm is version, kind and name of a family of generated scenarios.
var familyForm = regexp.MustCompile(`^(v311|v5)/(journey|sequence|sweep|endurance)/[a-z0-9]+(?:-[a-z0-9]+)*$`)

func TestEveryCheckHasAWellFormedID(t *testing.T) {
	// The sections with a statement in or below them, and Network Connections, which
	// has none in MQTT 3.1.1.
	sections := map[string]bool{"v311/4.2": true}
	for _, st := range normative.All(normative.V311, normative.V5) {
		version, _, _ := strings.Cut(st.Key, "/")
		numbers := strings.Split(st.Section, ".")
		for n := range numbers {
			sections[version+"/"+strings.Join(numbers[:n+1], ".")] = true
		}
	}
	for _, check := range allChecks(t) {
		switch m := idForm.FindStringSubmatch(check.ID); {
		case familyForm.MatchString(check.ID) && strings.HasPrefix(check.ID, check.Version+"/"):
		case m == nil:
			t.Errorf("%s: the id %q is missing or malformed", check.Source, check.ID)
		case m[1] != check.Version:
			t.Errorf("%s: %s is not of the version of its statements %q", check.Source, check.ID, check.Keys)
		case !sections[m[1]+"/"+m[2]]:
			t.Errorf("%s: %s names a section that the version does not have", check.Source, check.ID)
		}
	}
}

// A selector picks the id that it spells and all ids below it, so an id selects
// one check only if it is unique and no other id lies below it.
func TestEveryIDSelectsOneCheck(t *testing.T) {
	ids := currentIDs(t)
	for id, n := range ids {
		if n > 1 {
			t.Errorf("%d checks have the id %s", n, id)
		}
		for above := path.Dir(id); above != "."; above = path.Dir(above) {
			if ids[above] > 0 {
				t.Errorf("the id %s lies below the id %s", id, above)
			}
		}
	}
}

// This also freezes the released ids: one that changes is missing here.
func TestEveryFormerNameHasASuccessor(t *testing.T) {
	table, err := os.ReadFile("checkid/former-names.tsv")
	if err != nil {
		t.Fatal(err)
	}
	ids := currentIDs(t)
	for _, id := range []string{checkid.Format("v311"), checkid.Format("v5"), checkid.ReasonCodes("v5")} {
		ids[id]++
	}
	lines := 0
	for line := range strings.Lines(string(table)) {
		lines++
		f := strings.Split(strings.TrimRight(line, "\r\n"), "\t")
		if len(f) != 3 {
			t.Errorf("line %d has %d fields, want 3", lines, len(f))
			continue
		}
		version, name, successor := f[0], f[1], f[2]
		if got, _ := checkid.Successor(version, name); got != successor {
			t.Errorf("line %d: the successor of %q is %q, want %s", lines, name, got, successor)
		}
		_, isStatement := normative.Lookup(successor)
		if !strings.HasPrefix(successor, version+"/") || ids[successor] == 0 && !isStatement {
			t.Errorf("line %d: %s is neither a check nor a statement of %s", lines, successor, version)
		}
	}
	if released := 1793; lines < released {
		t.Errorf("the table has %d lines, fewer than the %d released names", lines, released)
	}
}
