package outside

import (
	"bytes"
	"encoding/json"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// TestTheSuiteRunsUnderGinkgo runs the checks of one statement and makes a result of them.
func TestTheSuiteRunsUnderGinkgo(t *testing.T) {
	const key = "v5/MQTT-3.12.4-1"
	specs.Register(probe.Target{URL: start(t, reference.Options{}).URL(), RunID: "outside", Timeout: time.Minute}, wire.V5)
	var ran []ginkgo.SpecReport
	ginkgo.ReportAfterEach(func(r ginkgo.SpecReport) {
		if r.NumAttempts > 0 {
			ran = append(ran, r)
		}
	})
	suite, reporter := ginkgo.GinkgoConfiguration()
	suite.LabelFilter, reporter.Succinct, reporter.SilenceSkips = normative.Label(key), true, true
	ginkgo.RunSpecs(t, specs.Suite, suite, reporter)

	for _, s := range reports.Build(reports.RunInfo{Versions: []string{normative.V5}, Selectors: []string{key}}, ran).Statements {
		if s.ID == key && s.Verdict == reports.Pass && len(s.Checks) > 0 {
			return
		}
	}
	t.Errorf("%s does not pass in the result of %d specs", key, len(ran))
}

// missing returns the path of a value in old JSON that new JSON lacks or has otherwise.
func missing(old, now any) (path string, found bool) {
	switch old := old.(type) {
	case map[string]any:
		now, _ := now.(map[string]any)
		for key, value := range old {
			if path, found := missing(value, now[key]); found {
				return "." + key + path, true
			}
		}
	case []any:
		now, _ := now.([]any)
		if len(now) != len(old) {
			return "[]", true
		}
		for i, value := range old {
			if path, found := missing(value, now[i]); found {
				return "[]" + path, true
			}
		}
	default:
		return "", !reflect.DeepEqual(old, now)
	}
	return "", false
}

// holdsAll demands that JSON which was read and written again has lost nothing.
func holdsAll(t *testing.T, stored, written []byte) {
	t.Helper()
	var old, now any
	if json.Unmarshal(stored, &old) != nil || json.Unmarshal(written, &now) != nil {
		t.Fatal("no JSON")
	}
	if path, found := missing(old, now); found {
		t.Errorf("%s is lost or changed", path)
	}
}

func TestAStoredResultIsReadWhole(t *testing.T) {
	stored := must(os.ReadFile("stored/result.json"))
	r := must(reports.Read(bytes.NewReader(stored)))
	if r.Summary.ByVerdict.Fail != 4 || r.Run.ExitCode != 1 {
		t.Errorf("read %+v, %+v", r.Summary.ByVerdict, r.Run)
	}
	var written bytes.Buffer
	if err := reports.JSON(&written, r); err != nil {
		t.Fatal(err)
	}
	holdsAll(t, stored, written.Bytes())
}

func TestStoredBaselinesAreReadWhole(t *testing.T) {
	for _, path := range []string{"stored/baseline.txt", "stored/baseline-every-check.txt"} {
		text := string(must(os.ReadFile(path)))
		known := must(reports.ReadBaseline(strings.NewReader(text)))
		n := 0
		for line := range strings.Lines(text) {
			if strings.HasPrefix(line, "#") {
				continue
			}
			if n >= len(known) || known[n].String() != strings.TrimSpace(line) {
				t.Fatalf("%s: %q is not read as it stands", path, line)
			}
			n++
		}
		if n == 0 || n != len(known) {
			t.Errorf("%s: %d lines are read as %d", path, n, len(known))
		}
	}
}
