package proof

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// refusedQoS2 is a scenario of more than 200 packets that a broker with quotaDefect fails.
const (
	refusedQoS2 = "v5/sweep/unusual-input/cycle.refused-qos2"
	quotaDefect = "quota-lost-by-failing-pubrec"
)

// onlyFailure returns the one failure of a run that reduces.
func onlyFailure(t *testing.T, b broker, c runner.Config) reports.Finding {
	t.Helper()
	b.reduces = true
	failures := failedFindings(b.judge(t, c))
	if len(failures) != 1 {
		t.Fatalf("the failures are %+v", failures)
	}
	return failures[0]
}

func TestALongExchangeIsReducedToItsCause_Integration(t *testing.T) {
	tier.Integration(t)
	b := broker{defects: []string{quotaDefect}, policies: map[string]string{"window": "20"}, cleans: true}
	f := onlyFailure(t, b, runner.Config{Select: []string{refusedQoS2}})
	if sent := scriptOf(t, f).Packets(); sent > 8 || !strings.Contains(f.Script, "sub > PUBREC for=m1 code=0x80\n") {
		t.Errorf("the script sends %d packets:\n%s", sent, f.Script)
	}
	if want := "With PUBREC 0x00, the message arrives."; f.Control != want || !strings.Contains(f.Title, "PUBREC 0x80") {
		t.Errorf("the title is %q, and the control %q", f.Title, f.Control)
	}
}

func TestAnUndetectedViolationMustClose(t *testing.T) {
	b := broker{defects: []string{"second-connect-accepted"}, cleans: true}
	f := onlyFailure(t, b, runner.Config{Select: []string{"v5/MQTT-3.1.0-2"}})
	if s := scriptOf(t, f); s.Packets() != 2 || playOn(t, s, b.defects, nil) != fails {
		t.Errorf("the script is\n%s", f.Script)
	}
}

// The check sends each of about a hundred packets on a connection of its own, which is too long for a script.
func TestOneConnectionOfManyIsReducedByItself(t *testing.T) {
	b := broker{defects: []string{"empty-last-filter-ignored"}, cleans: true}
	f := onlyFailure(t, b, runner.Config{Select: []string{"v311/2.2.3/truncated-at-every-byte"}})
	s := scriptOf(t, f)
	if len(s.Clients()) != 1 || s.Packets() != 2 || playOn(t, s, b.defects, nil) != fails || playOn(t, s, nil, nil) != passes {
		t.Errorf("the script is\n%s", f.Script)
	}
}

func TestKnownQuickAndUnwantedReductionsAreSkipped(t *testing.T) {
	const check = "v5/3.3.1/dup-first-delivery/qos1"
	b := broker{defects: []string{"dup-forwarded"}, reduces: true}
	baseline := filepath.Join(t.TempDir(), "known.txt")
	reduced := b.judge(t, runner.Config{Select: []string{check}, Reports: runner.Reports{Baseline: baseline}})
	if f := failedFindings(reduced)[0]; !f.Reduced {
		t.Fatalf("a new failure is not reduced: %s", f.NotReduced)
	}
	for name, c := range map[string]runner.Config{"known": {Baseline: baseline}, "quick": {Depth: probe.DepthQuick}, "unwanted": {}} {
		c.Select, b.reduces = []string{check}, name != "unwanted"
		result := b.judge(t, c)
		if f := failedFindings(result)[0]; f.Reduced || f.NotReduced != "" || len(f.Trace) == 0 {
			t.Errorf("%s: reduced %t (%s), with %d events", name, f.Reduced, f.NotReduced, len(f.Trace))
		}
		if result.Summary.ByVerdict.Fail != reduced.Summary.ByVerdict.Fail {
			t.Errorf("%s: %d statements fail, and %d with reduction", name, result.Summary.ByVerdict.Fail, reduced.Summary.ByVerdict.Fail)
		}
	}
}

func TestAReductionKeepsToPrefixesAndLimits(t *testing.T) {
	const password = "s3cret-Of-alice"
	dir := t.TempDir()
	f := onlyFailure(t, broker{defects: []string{"share-gets-retained"}, setUp: setUp{plain: true}}, runner.Config{
		Select: []string{"v5/journey/retained/shared"}, Username: "alice9", Password: password,
		TopicPrefix: "site/", IDPrefix: "dev", Safe: true, MaxConnections: 8, ConnectRate: 20,
		Reports: runner.Reports{Reproducers: dir, JSON: filepath.Join(dir, "result.json")},
	})
	for _, want := range []string{"client-id=dev{run}", "topic=site/{run}/", "filter=$share/g/site/{run}/"} {
		if !strings.Contains(f.Script, want) {
			t.Errorf("%q is missing (%s):\n%s", want, f.NotReduced, f.Script)
		}
	}
	files, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil || len(files) != 4 {
		t.Fatalf("the files are %q: %v", files, err)
	}
	for _, path := range files {
		if text, err := os.ReadFile(path); err != nil || bytes.Contains(text, []byte(password)) || bytes.Contains(text, []byte("alice9")) {
			t.Errorf("%s has the login: %v", filepath.Base(path), err)
		}
	}
}

// Each broker differs from the reference broker in a further respect than the one that the check is about.
func TestAScriptAssertsItsOwnRule(t *testing.T) {
	for _, tc := range []struct {
		check     string
		broker    broker
		assertion string
	}{
		{
			"v5/3.1.2/keep-alive-silent-client",
			broker{defects: []string{"keep-alive-ignored"}, policies: map[string]string{"maximum-qos": "1"}}, " must close",
		},
		{"v5/3.3.4/subscription-id-at-qos/qos1", broker{defects: []string{"identifier-not-at-qos-1", "dup-always"}}, "without=subscription-identifier"},
	} {
		tc.broker.reduces = true
		failures := failedFindings(tc.broker.judge(t, runner.Config{Select: []string{tc.check}}))
		failures = slices.DeleteFunc(failures, func(f reports.Finding) bool { return strings.HasPrefix(f.ID, "dup-") })
		if len(failures) != 1 {
			t.Fatalf("%s has %d failures besides that of DUP", tc.check, len(failures))
		}
		f := failures[0]
		lines := strings.Split(strings.TrimSpace(f.Script), "\n")
		if !strings.Contains(lines[len(lines)-1], tc.assertion) || playOn(t, scriptOf(t, f), nil, tc.broker.policies) != passes {
			t.Errorf("%s: want %q at the end of\n%s", f.Title, tc.assertion, f.Script)
		}
	}
}
