package tier

import (
	"flag"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

// recorder notes how a test would have ended.
type recorder struct {
	testing.TB
	name            string
	failed, skipped bool
}

func (r *recorder) Name() string          { return r.name }
func (r *recorder) Fatalf(string, ...any) { r.failed = true }
func (r *recorder) Skip(...any)           { r.skipped = !r.failed }

func TestOnlyATestThatTheOtherTierRunsIsSkipped(t *testing.T) {
	run := flag.Lookup("test.run").Value
	defer run.Set(run.String())
	for _, tc := range []struct {
		name, run       string
		failed, skipped bool
	}{
		{name: "TestA_Integration", skipped: true},
		{name: "TestA_Integration", run: "TestA"},
		{name: "TestA", failed: true},
		{name: "TestA/b_Integration", failed: true},
	} {
		if err := run.Set(tc.run); err != nil {
			t.Fatal(err)
		}
		r := &recorder{TB: t, name: tc.name}

		Integration(r)

		if r.failed != tc.failed || r.skipped != tc.skipped {
			t.Errorf("failed %t, skipped %t; want %+v", r.failed, r.skipped, tc)
		}
	}
}

// A test with the name but without the call would run in both tiers.
func TestEveryIntegrationTestCallsThisPackage(t *testing.T) {
	declaration := regexp.MustCompile(`(?ms)^func (Test\w*` + suffix + `)\(.*?^}`)
	repository := os.DirFS("../../..")
	found := 0
	err := fs.WalkDir(repository, ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && path != "." && strings.HasPrefix(entry.Name(), "."):
			return fs.SkipDir
		case !strings.HasSuffix(path, "_test.go"):
			return nil
		}
		source, err := fs.ReadFile(repository, path)
		for _, test := range declaration.FindAllStringSubmatch(string(source), -1) {
			found++
			if !strings.Contains(test[0], "\n\ttier.Integration(t)") {
				t.Errorf("%s: begin %s with tier.Integration(t)", path, test[1])
			}
		}
		return err
	})
	if err != nil || found == 0 {
		t.Errorf("%d integration tests were found: %v", found, err)
	}
}
