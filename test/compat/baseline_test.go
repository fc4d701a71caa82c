package compat_test

import (
	"bytes"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/internal/verdict/gate"
	"github.com/mqttcheck/mqttcheck/reports"
)

// recordedRun is the run that wrote result-recorded.json.gz and baseline-recorded.txt, without its defect.
var recordedRun = []string{
	"run", "v5/MQTT-3.3.1-3", "v5/3.12", "v5/3.2.2/announced-limits", "v311/sweep/websocket",
	"--timeout", "20s", "--no-reduce",
}

// recordedDefect is the defect that the broker had in recordedRun.
const recordedDefect = "--defect=dup-forwarded"

// loaded returns the lines that this checkout has in memory after it has read a baseline.
func loaded(known []reports.Known) (list []string) {
	if recorded := gate.Among(known); recorded != nil {
		return recorded.Lines()
	}
	for _, k := range known {
		list = append(list, k.String())
	}
	return list
}

// hasAll demands that each line of a stored baseline, apart from its comments, is among some lines.
func hasAll(t *testing.T, path string, got []string) {
	t.Helper()
	for _, line := range entries(t, path) {
		if !slices.Contains(got, line) {
			t.Errorf("this line is lost or changed: %.200s", line)
		}
	}
}

// This test covers the recorded baselines, and those of the whole suite on mosquitto in either format.
func TestBaselinesAreLoadedWhole(t *testing.T) {
	t.Parallel()
	cites := map[string][]string{}
	type statement struct {
		ID       string
		CheckIDs []string
	}
	for _, list := range [][]string{{"list", "--json", "-"}, {"list", "--client", "--json", "-"}} {
		for _, s := range decode[[]statement](t, []byte(exits(t, 0, list...).stdout)) {
			for _, id := range s.CheckIDs {
				cites[id] = append(cites[id], s.ID)
			}
		}
	}
	loadsWhole := func(t *testing.T, path string) {
		known, warnings, err := reports.LoadBaseline(bytes.NewReader(read(t, path)), cites)
		if err != nil || len(warnings) > 0 {
			t.Fatalf("error %v, warnings %q", err, warnings)
		}
		hasAll(t, path, loaded(known))
	}
	forEach(t, "mosquitto-baseline.txt.gz", loadsWhole)
	forEach(t, "*/baseline*.txt", func(t *testing.T, path string) {
		if !strings.HasPrefix(string(read(t, path)), "mqttcheck-baseline") {
			t.Skip("the tests in testdata/outside read the lists of failures")
		}
		loadsWhole(t, path)
	})
}

// Only the recording of a result has the scenarios that passed, so this test needs all of it to be read.
func TestAStoredRecordingGivesItsBaseline(t *testing.T) {
	t.Parallel()
	forEach(t, "stored/result-recorded.json.gz", func(t *testing.T, path string) {
		stored := filepath.Join(filepath.Dir(path), "baseline-recorded.txt")
		written := exits(t, 0, "report", unpacked(t, path), "--write-baseline=-").stdout
		hasAll(t, stored, lines(written))
	})
}

func TestASharedBaselineAcceptsRunAndSoak(t *testing.T) {
	t.Parallel()
	forEach(t, "stored/baseline-shared.txt", func(t *testing.T, path string) {
		result := func(name string) string { return unpacked(t, filepath.Join(filepath.Dir(path), name)) }
		exits(t, 0, "report", result("result.json.gz"), "--baseline", path)
		exits(t, 0, "report", result("result-soak.json.gz"), "--baseline", path)
	})
}

func TestAStoredBaselineAcceptsItsIncident(t *testing.T) {
	t.Parallel()
	forEach(t, "stored/baseline-incident.txt", func(t *testing.T, path string) {
		folder := filepath.Dir(path)
		result := unpacked(t, filepath.Join(folder, "result-incident.json.gz"))
		exits(t, 0, "report", result, "--baseline", path)
		exits(t, 1, "report", result, "--baseline", filepath.Join(folder, "baseline-recorded.txt"))
	})
}

// This test holds today's runs against a recorded baseline. The unchanged broker shows that the ids of the checks,
// the hashes of the scenarios, the identities of the faults and the tokens of the choices are still the same.
func TestARecordedBaselineGuardsTheBroker_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	forEach(t, "stored/baseline-recorded.txt", func(t *testing.T, path string) {
		for _, tc := range []struct {
			name   string
			broker []string
			code   int
			change string // the kind of change that the run has to report
			in     string // the beginning of the id of a case with that change
		}{
			{"unchanged", []string{recordedDefect}, 0, "", ""},
			{"fixed", nil, 0, "fixed", "v5/3.3.1/"},
			{"a check warns", []string{recordedDefect, "--defect=pingreq-body-accepted"}, 1, "regression", "v5/3.12/"},
			{"a scenario fails", []string{recordedDefect, "--defect=ws-text-sent"}, 1, "regression", "v311/sweep/websocket/"},
			{"a limit changes", []string{recordedDefect, "--policy=receive-maximum=20"}, 1, "regression", "v5/3.2.2/"},
		} {
			t.Run(tc.name, func(t *testing.T) {
				args := slices.Concat(recordedRun, tc.broker, []string{"--baseline", path, "--json", "-"})
				g := decode[reports.Result](t, []byte(exits(t, tc.code, args...).stdout)).Baseline.Gate
				if g == nil {
					t.Fatal("the file is not taken for a recorded baseline")
				}
				if tc.code == 0 && (g.Guarded == 0 || g.Compared != g.Guarded) {
					t.Errorf("the run has played %d of the %d cases of the baseline", g.Compared, g.Guarded)
				}
				var changed []string
				for _, c := range g.Changes {
					if c.Kind == tc.change {
						changed = append(changed, c.Cases...)
					} else if tc.code == 0 {
						t.Errorf("there is a change of the kind %q in %q", c.Kind, c.Cases)
					}
				}
				isWanted := func(id string) bool { return strings.HasPrefix(id, tc.in) }
				if tc.change != "" && !slices.ContainsFunc(changed, isWanted) {
					t.Errorf("the changes of the kind %q are in %q, want one in %s", tc.change, changed, tc.in)
				}
			})
		}
	})
}
