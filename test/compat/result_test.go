package compat_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// result is what these tests read of a result.json.
type result struct {
	Statements []struct {
		ID, Verdict string
		Checks      []check
	}
	Observations []struct{ Key string }
	Baseline     struct{ Fixed []string }
}

type check struct {
	ID, Name, Verdict string
	Known             bool
}

// stored copies a file of testdata/stored into a new folder, decompressed.
func stored(t *testing.T, name string) string {
	path := filepath.Join(t.TempDir(), strings.TrimSuffix(filepath.Base(name), ".gz"))
	write(t, path, read(t, filepath.Join("testdata", "stored", name)))
	return path
}

// TestAWholeRun makes two results with released baselines: of the whole suite on the
// healthy reference broker, and of a few checks with a defect.
func TestAWholeRun(t *testing.T) {
	everyCheck := stored(t, "baseline-every-check.txt.gz")
	healthy := exits(t, 0, "run", "--baseline", everyCheck, "--json", "-", // no released check became a journey or a sequence
		"--skip", "v311/journey", "--skip", "v5/journey", "--skip", "v311/sequence", "--skip", "v5/sequence")
	faulty := exits(t, 0, slices.Concat(faultyRun, []string{"--baseline", stored(t, "baseline.txt"), "--json", "-"})...)
	whole := decode[result](t, []byte(healthy.stdout))

	t.Run("keeps the fields of result.json", func(t *testing.T) {
		validate(t, []byte(healthy.stdout))
		validate(t, []byte(faulty.stdout))
		keeps(t, "fields-result.txt", fields(t, []byte(healthy.stdout), []byte(faulty.stdout)))
	})

	t.Run("keeps the keys of observations", func(t *testing.T) {
		var keys []string
		for _, o := range whole.Observations {
			keys = append(keys, o.Key)
		}
		keeps(t, "observations.txt", keys)
	})

	t.Run("knows the failures in a baseline", func(t *testing.T) {
		exits(t, 1, faultyRun...)
		r, known := decode[result](t, []byte(faulty.stdout)), 0
		for _, s := range r.Statements {
			for _, c := range s.Checks {
				if c.Verdict == "fail" && c.Known {
					known++
				}
			}
		}
		if known == 0 || len(r.Baseline.Fixed) > 0 {
			t.Errorf("%d failures are known; lines taken for fixed: %q", known, r.Baseline.Fixed)
		}
	})

	t.Run("resolves every check name", func(t *testing.T) {
		checks := map[string][]check{}
		for _, s := range whole.Statements {
			checks[s.ID] = s.Checks
		}
		ran := 0
		for _, line := range lines(string(read(t, everyCheck))) {
			if strings.HasPrefix(line, "#") {
				continue
			}
			words := strings.SplitN(line, " ", 3)
			key, name := words[1], words[2]
			version, _, _ := strings.Cut(key, "/")
			successor, renamed := checkid.Successor(version, name)
			_, merged := normative.Lookup(successor) // the line then covers its own statement
			covered := slices.DeleteFunc(slices.Clone(checks[key]), func(c check) bool {
				return c.Name != name && !merged && !(renamed && c.ID == checkid.ForStatement(key, successor))
			})
			// Only a run without selectors can call the sum over all checks fixed.
			open := func(c check) bool { return c.Verdict == "skip" || checkid.SumsUp(c.ID) }
			if len(covered) == 0 {
				t.Errorf("no check of today stands for %q", line)
			} else if !slices.ContainsFunc(covered, open) {
				ran++
			}
		}
		// Every check passes, so the run has to report each line that it matched as fixed.
		if fixed := len(whole.Baseline.Fixed); ran == 0 || fixed != ran {
			t.Errorf("the run matched %d lines of the baseline, want %d\n%.4000s", fixed, ran, healthy.stderr)
		}
	})
}

// faultyRun is the run that wrote result.json.gz and baseline.txt.
var faultyRun = []string{"run", "--defect", "dup-forwarded", "--defect", "pingresp-flags", "v311/MQTT-3.3.1-3", "v5/MQTT-3.3.1-3", "v5/3.12"}

func TestAStoredResultIsRendered(t *testing.T) {
	t.Parallel()
	path := stored(t, "result.json.gz")
	var failed []string
	for _, s := range decode[result](t, read(t, path)).Statements {
		if _, id, _ := strings.Cut(s.ID, "/"); s.Verdict == "fail" {
			failed = append(failed, id)
		}
	}
	if len(failed) == 0 {
		t.Fatal("nothing fails in the stored result")
	}
	for _, format := range []string{"--text", "--html=-", "--junit=-", "--markdown=-", "--write-baseline=-"} {
		text := exits(t, 0, "report", path, format).stdout
		for _, id := range failed {
			if !strings.Contains(text, id) {
				t.Errorf("report %s does not name %s", format, id)
			}
		}
	}
	baseline := filepath.Join(t.TempDir(), "baseline.txt")
	exits(t, 0, "report", path, "--write-baseline", baseline)
	exits(t, 0, slices.Concat(faultyRun, []string{"--baseline", baseline})...)
}
