package compat_test

import (
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/cli/embedded"
	"github.com/mqttcheck/mqttcheck/internal/engine/files/stamp"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// longFamilies are left out of the whole run. No released check name resolves to a family, and
// their ids are in check-ids.txt. The short v311/sweep/websocket runs, so the result counts scenarios.
var longFamilies = []string{
	"v311/journey", "v311/sequence", "v5/journey", "v5/sequence", "v5/sweep",
	"v311/sweep/invalid-fields", "v311/sweep/invalid-strings", "v311/sweep/matching", "v311/sweep/unusual-input",
}

// faultyRun is the run that wrote result.json.gz and baseline.txt.
var faultyRun = []string{
	"run", "--defect", "dup-forwarded", "--defect", "pingresp-flags", "v311/MQTT-3.3.1-3", "v5/MQTT-3.3.1-3", "v5/3.12",
}

// wholeRun returns the result.json of the suite on the healthy reference broker. This checkout
// runs it in virtual time. Another checkout can only be reached through its binary.
func wholeRun(t *testing.T, baseline string) []byte {
	if otherTree {
		args := []string{"run", "--baseline", baseline, "--json", "-"}
		for _, family := range longFamilies {
			args = append(args, "--skip", family)
		}
		return []byte(exits(t, 0, args...).stdout)
	}
	path := filepath.Join(t.TempDir(), "result.json")
	virtual.Suite(t, func(t *testing.T, n network.Network) {
		c := runner.Config{Baseline: baseline, Skip: longFamilies, Reports: runner.Reports{JSON: path}}
		network.Set(&c, n)
		fleet, err := embedded.Start(&c, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer fleet.Close()
		if r, err := runner.Run(t.Context(), c); err != nil || r.ExitCode() != 0 {
			t.Fatalf("exit code %d, error %v, verdicts %+v", r.ExitCode(), err, r.Summary.ByVerdict)
		}
	})
	return read(t, path)
}

// This test runs the suite once, with a baseline that lists every check of every release.
func TestAWholeRun_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	var everyCheck []string
	for _, path := range released(t, "stored/baseline-every-check.txt.gz") {
		everyCheck = append(everyCheck, entries(t, path)...)
	}
	baseline := filepath.Join(t.TempDir(), "baseline.txt")
	write(t, baseline, []byte(strings.Join(everyCheck, "\n")))
	healthy := wholeRun(t, baseline)
	whole := decode[reports.Result](t, healthy)

	t.Run("keeps the fields of result.json", func(t *testing.T) {
		documents := [][]byte{healthy}
		for _, path := range released(t, "stored/baseline.txt") {
			documents = append(documents, faultyRunWith(t, path))
		}
		validate(t, documents...)
		keeps(t, "fields-result.txt", fields(t, documents...))
	})

	t.Run("keeps the keys of observations", func(t *testing.T) {
		var keys []string
		for _, o := range whole.Observations {
			keys = append(keys, o.Key)
		}
		keeps(t, "observations.txt", keys)
	})

	t.Run("resolves every check name and id", func(t *testing.T) { resolvesAll(t, whole, everyCheck) })
}

// faultyRunWith demands that a baseline accepts all failures of faultyRun, and returns the result.
func faultyRunWith(t *testing.T, baseline string) []byte {
	t.Helper()
	data := []byte(exits(t, 0, slices.Concat(faultyRun, []string{"--baseline", baseline, "--json", "-"})...).stdout)
	r := decode[reports.Result](t, data)
	knownFailure := func(c reports.Check) bool { return c.Verdict == reports.Fail && c.Known }
	if !slices.ContainsFunc(r.Statements, func(s reports.Statement) bool { return slices.ContainsFunc(s.Checks, knownFailure) }) {
		t.Errorf("%s: no failure is known", baseline)
	}
	if len(r.Baseline.Fixed) > 0 {
		t.Errorf("%s: lines are taken for fixed: %q", baseline, r.Baseline.Fixed)
	}
	return data
}

// resolvesAll demands that a run has matched each line of its baseline to a check. Every check
// passes, so the run has to report each matched line as fixed.
func resolvesAll(t *testing.T, whole reports.Result, baseline []string) {
	checks := map[string][]reports.Check{}
	for _, s := range whole.Statements {
		checks[s.ID] = s.Checks
	}
	fixed := map[string]bool{}
	for _, line := range whole.Baseline.Fixed {
		fixed[line] = true
	}
	if len(fixed) == 0 {
		t.Fatal("the run matched no line of the baseline")
	}
	// Only a run without selectors can call the sum over all checks fixed.
	undecided := func(c reports.Check) bool { return c.Verdict == reports.Skip || checkid.SumsUp(c.ID) }
	for _, line := range baseline {
		words := strings.SplitN(line, " ", 3)
		key, name := words[1], words[2]
		if exact := strings.Fields(name); exact[0] == "only" && strings.Contains(exact[1], "/") {
			name = exact[1]
		}
		if slices.ContainsFunc(longFamilies, func(family string) bool { return strings.HasPrefix(name+"/", family+"/") }) {
			continue
		}
		covered := standingFor(key, name, checks[key])
		if len(covered) == 0 {
			t.Errorf("no check of today stands for %q", line)
		} else if want := !slices.ContainsFunc(covered, undecided); fixed[line] != want {
			t.Errorf("%q is reported as fixed: %v, want %v", line, fixed[line], want)
		}
	}
}

// standingFor returns those checks of a statement that stand for a released name or id.
func standingFor(key, name string, checks []reports.Check) []reports.Check {
	version, _, _ := strings.Cut(key, "/")
	id, renamed := checkid.Successor(version, name)
	if !renamed {
		id = name
	}
	if _, merged := normative.Lookup(id); merged {
		return checks // the line covers its own statement
	}
	return slices.DeleteFunc(slices.Clone(checks), func(c reports.Check) bool {
		return c.Name != name && c.ID != checkid.ForStatement(key, id)
	})
}

// TestStoredResultsAreRendered covers the results of run, soak, client and replay.
func TestStoredResultsAreRendered(t *testing.T) {
	t.Parallel()
	forEach(t, "stored/result*.json.gz", func(t *testing.T, path string) {
		r := decode[reports.Result](t, read(t, path))
		var wanted []string
		for _, s := range r.Statements {
			if _, id, _ := strings.Cut(s.ID, "/"); s.Verdict == reports.Fail {
				wanted = append(wanted, id)
			}
		}
		for _, f := range r.Findings {
			if f.Kind != reports.Violation {
				wanted = append(wanted, f.Checks[0])
			}
		}
		if len(wanted) == 0 {
			t.Fatal("nothing fails in the stored result")
		}
		result := unpacked(t, path)
		for _, format := range []string{"--verbose", "--html=-", "--junit=-", "--markdown=-"} {
			names(t, wanted, exits(t, 0, "report", result, format).stdout, "report "+format)
		}
		exits(t, 0, "compare", result, result)
	})
}

func names(t *testing.T, wanted []string, text, source string) {
	t.Helper()
	for _, name := range wanted {
		if !strings.Contains(text, name) {
			t.Errorf("%s does not name %s", source, name)
		}
	}
}

// This test also shows that a released result matches today's checks.
func TestAStoredResultGivesABaseline_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	exits(t, 1, faultyRun...)
	forEach(t, "stored/result.json.gz", func(t *testing.T, path string) {
		result, baseline := unpacked(t, path), filepath.Join(t.TempDir(), "baseline.txt")
		text := exits(t, 0, "report", result, "--text", "--write-baseline", baseline).stdout
		names(t, []string{"MQTT-3.3.1-3", "MQTT-2.1.3-1"}, text, "report --text")
		if printed := exits(t, 0, "report", result, "--write-baseline=-").stdout; printed != string(read(t, baseline)) {
			t.Errorf("the baseline on standard output differs from the file:\n%s", printed)
		}
		faultyRunWith(t, baseline)
	})
}

func TestStoredResultsMatchTheirBaselines(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"soak", "client", "replay"} {
		forEach(t, "stored/result-"+name+".json.gz", func(t *testing.T, path string) {
			result := unpacked(t, path)
			folder := filepath.Dir(path)
			exits(t, 0, "report", result, "--baseline", filepath.Join(folder, "baseline-"+name+".txt"))
			exits(t, 1, "report", result, "--baseline", filepath.Join(folder, "baseline-fuzz.txt"))
		})
	}
}

func TestStoredResultsAreCompared(t *testing.T) {
	t.Parallel()
	healthy := filepath.Join(t.TempDir(), "healthy.json")
	exits(t, 0, "run", "v5/3.12", "--json", healthy)
	forEach(t, "stored/result.json.gz", func(t *testing.T, path string) {
		faulty := unpacked(t, path)
		exits(t, 0, "compare", "--fail-on-regression", faulty, faulty)
		exits(t, 1, "compare", "--fail-on-regression", healthy, faulty)
	})
}

// TestAStoredCampaignIsMerged reads the folder of fuzz --out, and the baseline of that campaign.
func TestAStoredCampaignIsMerged(t *testing.T) {
	t.Parallel()
	forEach(t, "stored/summary.json.gz", func(t *testing.T, path string) {
		folder, job := filepath.Dir(path), filepath.Dir(unpacked(t, path))
		findings, err := filepath.Glob(filepath.Join(folder, "findings", "*.mqr"))
		if err != nil || len(findings) == 0 {
			t.Fatalf("no findings: %v", err)
		}
		for _, finding := range findings {
			write(t, filepath.Join(job, "findings", filepath.Base(finding)), read(t, finding))
		}

		merged := t.TempDir()
		summary := exits(t, 0, "fuzz", "merge", merged, job, "--json", "-").stdout
		exits(t, 1, "fuzz", "merge", t.TempDir(), job, "--baseline", filepath.Join(folder, "baseline-soak.txt"))
		exits(t, 0, "fuzz", "merge", t.TempDir(), job, "--baseline", filepath.Join(folder, "baseline-fuzz.txt"))

		type counts struct {
			Summary struct {
				Conversations, Packets, Received int
				Sent, Answers, Seen              map[string]int
				Findings                         []struct{ ID, Key, About, Script string }
			}
		}
		if got, want := decode[counts](t, []byte(summary)), decode[counts](t, read(t, path)); !reflect.DeepEqual(got, want) {
			t.Errorf("the merged summary has %+v, want %+v", got, want)
		}
		if copied, _ := filepath.Glob(filepath.Join(merged, "findings", "*.mqr")); len(copied) != len(findings) {
			t.Errorf("%d findings are merged into %q", len(findings), copied)
		}
	})
}

// TestStoredReportsAreReplaced writes over the reports of a release. A file's extension is the flag of its format.
func TestStoredReportsAreReplaced(t *testing.T) {
	t.Parallel()
	script := filepath.Join(t.TempDir(), "connect.mqr")
	write(t, script, []byte("mqttcheck-replay 3\nc > CONNECT\nc must CONNACK\n"))
	for _, pattern := range []string{"stored/reports/report.*.gz", "stored/result.json.gz", "stored/fuzz.json.gz"} {
		forEach(t, pattern, func(t *testing.T, path string) {
			report := unpacked(t, path)
			exits(t, 0, "replay", script, "--timeout", "20s", "--"+filepath.Ext(report)[1:], report)
			if slices.Equal(read(t, report), read(t, path)) {
				t.Error("the report is unchanged")
			}
		})
	}
}

// A script whose checksum is not recognised is taken for a user's edit, and is never replaced.
func TestTheChecksumsOfStoredScriptsHold(t *testing.T) {
	t.Parallel()
	for _, pattern := range []string{"stored/findings/*.mqr", "stored/reports/reproducers/*.mqr"} {
		for _, path := range released(t, pattern) {
			stamped := strings.Contains(string(read(t, path)), "\n# mqttcheck checksum ")
			if got := stamp.Unedited(path); got != stamped {
				t.Errorf("%s is taken for unedited: %v, want %v", path, got, stamped)
			}
		}
	}
}
