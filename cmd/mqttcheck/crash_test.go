//go:build unix

package main

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reports"
)

const (
	anyPort  = "mqtt://127.0.0.1:{port}"
	pingresp = "v5/3.12.4/pingresp"
)

// worstOf runs checks on a broker that crashes, demands that the run finishes, and returns its findings.
func worstOf(t *testing.T, start string, selectors ...string) []reports.Finding {
	t.Helper()
	code, result, talk := judge(t, append(selectors, pingresp, anyPort, "--start", start)...)
	if code != exitBroker || result.Run.Partial || result.Summary.ByVerdict.Pass == 0 || strings.Contains(talk, "rejects clients") {
		t.Fatalf("exit %d, partial %v\n%s", code, result.Run.Partial, talk)
	}
	return result.Findings
}

func triggerOf(f reports.Finding) string {
	if i := slices.IndexFunc(f.Trace, func(e reports.Event) bool { return e.Role == reports.RoleTrigger }); i >= 0 {
		return f.Trace[i].Type
	}
	return ""
}

func TestABrokerThatIgnoresAnOldConnectIsStarted_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	config := filepath.Join(t.TempDir(), "target.yaml")
	if err := os.WriteFile(config, []byte("url: "+anyPort+"\nstart: frail {port} only-5\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if code, _, talk := judge(t, "--config", config, "-V", "5", pingresp); code != exitOK {
		t.Errorf("exit %d\n%s", code, talk)
	}
}

func TestAPanicIsOneFindingWithItsStack_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	found := worstOf(t, "frail {port} identifier", "v5/MQTT-3.3.4-3")
	f := found[0]
	if len(found) != 1 || !strings.HasPrefix(f.Output, "panic: assignment to entry in nil map") || !strings.Contains(f.Title, "writeToNilMap") {
		t.Errorf("the findings are %+v", found)
	}
	if triggerOf(f) != "PUBLISH" || !strings.Contains(f.Command, anyPort) {
		t.Errorf("the trigger is %q, and the command %s", triggerOf(f), f.Command)
	}
}

func TestADeathInTheProfileNamesTheTrial_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	const secondStartCrashes = `cd $MQTTCHECK_DIR; echo >>starts; [ $(wc -l <starts) -eq 2 ] && kill -SEGV $$; `
	// A second selector makes the run measure the whole profile.
	found := worstOf(t, secondStartCrashes+"frail {port} no-local", "v5/3.12")
	if len(found) != 2 || !strings.Contains(found[0].Title, "trial v5/profile/no-local") || triggerOf(found[0]) != "SUBSCRIBE" {
		t.Fatalf("the findings are %+v", found)
	}
	if f := found[1]; !strings.Contains(f.Title, "starting") || !strings.Contains(f.Observed, "segmentation fault") || f.Output != "" {
		t.Errorf("the failed start is %+v", f)
	}

	var out, talk bytes.Buffer
	code := mqttcheck([]string{"probe", anyPort, "--start", "frail {port} no-local"}, nil, &out, &talk)
	if code != exitBroker || !strings.Contains(out.String(), "trial v5/profile/no-local") || !strings.Contains(out.String(), "| panic:") {
		t.Errorf("probe: exit %d\n%s%s", code, &out, &talk)
	}
}

func TestABrokerThatCannotReadItsFilesGetsAnEmptyFolder_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	const check = "v5/4.1/state-after-restart/killed"
	found := worstOf(t, `cd $MQTTCHECK_DIR; [ -e db ] && echo bad record && exit 1; touch db; frail {port} none`, check)
	f := found[0]
	if len(found) != 1 || !strings.Contains(f.Title, "its own files") || f.Output != "bad record" || !slices.Equal(f.Checks, []string{check}) {
		t.Errorf("the findings are %+v", found)
	}
}

func TestReportsFollowAFailedPreflight(t *testing.T) {
	t.Parallel()
	for _, command := range [][]string{{"run"}, {"soak"}, {"fuzz", "--out", t.TempDir()}} {
		dir, args := t.TempDir(), append(command, brokertest.Nobody(t))
		wants := map[string]string{"json": "cannot reach", "junit": "<error", "html": "cannot reach", "markdown": "Nothing was tested"}
		for format := range wants {
			args = append(args, "--"+format, filepath.Join(dir, format))
		}
		var talk bytes.Buffer
		if code := mqttcheck(args, nil, &talk, &talk); code != exitBroker {
			t.Errorf("%s: exit %d\n%s", command[0], code, &talk)
		}
		for format, want := range wants {
			if text, err := os.ReadFile(filepath.Join(dir, format)); !bytes.Contains(text, []byte(want)) {
				t.Errorf("%s --%s lacks %q (%v)", command[0], format, want, err)
			}
		}
	}
}

func TestAnyPortNeedsAStartCommandAndStaysInATargetFile_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	if code, _, talk := judge(t, anyPort, "--start", "frail ${port} none"); code != exitUsage || !strings.Contains(talk, "needs a --start") {
		t.Errorf("exit %d\n%s", code, talk)
	}
	var out bytes.Buffer
	code := mqttcheck([]string{"init", anyPort, "--start", "frail {port} none", "-o", "-"}, nil, &out, &out)
	if code != exitOK || !strings.Contains(out.String(), anyPort) || !strings.Contains(out.String(), "frail {port}") {
		t.Errorf("init: exit %d\n%s", code, &out)
	}
}
