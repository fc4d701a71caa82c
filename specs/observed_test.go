package specs_test

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

func TestEveryObservationHasAChoice(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	steps, err := filepath.Glob("internal/scenario/*.go")
	if err != nil {
		t.Fatal(err)
	}
	files = append(files, steps...)
	sites := 0
	for _, file := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if bytes.Contains(source, []byte("probe.Observe(")) {
			t.Errorf("%s calls probe.Observe: use probe.ObserveChoice", file)
		}
		sites += bytes.Count(source, []byte("probe.ObserveChoice("))
	}
	if sites == 0 {
		t.Error("no file observes anything")
	}
}

func TestChoicesFollowThePolicies(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		for _, c := range []struct {
			policies map[string]string
			want     map[string]string // choices by check
		}{
			{nil, map[string]string{
				"v5/3.9.3/invalid-filter-code": "suback-0x8f",
				"v5/4.3.3/forwarding-moment":   "on-publish",
				"v5/4.5/offline-queue-limit":   "all",
			}},
			{map[string]string{"suback-refusal": "close", "qos2-onward": "pubrel", "share-dispatch": "sticky"}, map[string]string{
				"v5/3.9.3/invalid-filter-code":    "disconnect-0x8f",
				"v5/4.3.3/forwarding-moment":      "on-pubrel",
				"v5/4.8.2/server-choice/dispatch": "sticky",
			}},
		} {
			_, result := runChecks(t, runner.Config{URL: startReference(t, c.policies)}, slices.Collect(maps.Keys(c.want))...)
			for id, want := range c.want {
				got := slices.DeleteFunc(slices.Clone(result.Observations), func(o reports.Observation) bool { return o.CheckID != id })
				if len(got) != 1 || got[0].Choice != want {
					t.Errorf("%s under %v: got %+v, want the choice %s", id, c.policies, got, want)
				}
			}
		}
	})
}
