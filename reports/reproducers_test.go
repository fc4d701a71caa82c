package reports

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

func reducedResult(t *testing.T) Result {
	info := RunInfo{Tool: "1.2.3", Broker: Broker{Name: "acme", Version: "4.5"}}
	return withReductions(t, info, reducedPing("v5/3.3/one", "v5/MQTT-2.1.3-1", "a"),
		record.Reduction{Check: "v5/3.3/three", Statement: "v5/MQTT-3.1.2-3", Obstacle: "it needs TLS"})
}

func TestReproducers(t *testing.T) {
	r := reducedResult(t)

	files := Reproducers(r)

	want := []string{"accepts-connect-flags.md", "accepts-wrong-flags.md", "accepts-wrong-flags.mqr", "accepts-wrong-flags.py"}
	if got := slices.Sorted(maps.Keys(files)); !slices.Equal(got, want) {
		t.Fatalf("got %q, want %q", got, want)
	}
	golden(t, "issue.md", []byte(files["accepts-wrong-flags.md"]))
	if files["accepts-wrong-flags.mqr"] != r.Findings[0].Script || !strings.Contains(files["accepts-wrong-flags.py"], signature) {
		t.Errorf("the script or the Python file is wrong: %q", files)
	}
	if text := files["accepts-connect-flags.md"]; !strings.Contains(text, "it needs TLS") || !strings.Contains(text, "no script") {
		t.Errorf("no reason in\n%s", text)
	}
	page := string(render(t, r, HTML))
	for _, name := range want {
		if !strings.Contains(page, `download="`+name+`"`) {
			t.Errorf("the page does not offer %s", name)
		}
	}
}

func TestEveryFormatShowsTheReductionAndItsControl(t *testing.T) {
	r := reducedResult(t)
	for name, f := range renderings {
		out := string(render(t, r, f))
		if !strings.Contains(out, r.Findings[0].Control) || !strings.Contains(out, "PINGREQ") {
			t.Errorf("%s lacks the control or the reduced exchange", name)
		}
	}
}

func TestADamagedScriptIsNotWritten(t *testing.T) {
	for _, script := range []string{
		"rm -r x\n", scriptHeader + "x\n\nc > CONECT\n", scriptHeader + "\x1b[2J\n\n" + pingScript,
	} {
		files := Reproducers(Result{Findings: []Finding{{ID: "a", Severity: Failure, Script: script}}})

		if len(files) != 1 || !strings.Contains(files["a.md"], "damaged") {
			t.Errorf("%q gives %q", script, files)
		}
	}
}

func TestReproducersHaveSafeNames(t *testing.T) {
	var r Result
	ids := []string{"../up", "/abs", `a\b`, "..", "", "-rf", "NUL", "con.x", "same", "SAME", "same_2", strings.Repeat("é", 500), hostile}
	for _, id := range ids {
		r.Findings = append(r.Findings, Finding{ID: id, Severity: Failure})
	}

	safe, distinct := regexp.MustCompile(`^[a-zA-Z0-9][\w.-]{0,120}\.md$`), map[string]bool{}
	for name := range Reproducers(r) {
		if distinct[strings.ToLower(name)] = true; !safe.MatchString(name) || windowsDevice.MatchString(name) {
			t.Errorf("the name %q is not safe", name)
		}
	}
	if len(distinct) != len(ids) {
		t.Errorf("%d findings have the files %v", len(ids), distinct)
	}
}
