package runner_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// A test that is meant to fail runs in a process of its own. These variables tell it
// what to judge.
const (
	envURL      = "SUBJECT_URL"
	envSelect   = "SUBJECT_SELECT"
	envBaseline = "SUBJECT_BASELINE"
)

func subjectURL(t *testing.T) string {
	if os.Getenv(envURL) == "" {
		t.Skip("other tests start this one")
	}
	return os.Getenv(envURL)
}

func TestSubjectRunner(t *testing.T) {
	runner.Test(t, runner.Config{URL: subjectURL(t), Select: []string{os.Getenv(envSelect)}, Baseline: os.Getenv(envBaseline)})
}

func TestSubjectRegister(t *testing.T) {
	specs.Register(probe.Target{URL: subjectURL(t)})
	suite, reporter := ginkgo.GinkgoConfiguration()
	suite.LabelFilter = "v5:MQTT-3.12.4-1"
	ginkgo.RunSpecs(t, specs.Suite, suite, reporter)
}

func TestGoTestHasTheVerdictsOfTheCommand_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	const flags = "v5/MQTT-2.1.3-1" // the reserved flags of the fixed header
	for _, tc := range []struct {
		name, test, defect, selector, baseline string
		fails                                  bool
		says                                   string
	}{
		{"healthy", "Runner", "", ping, "", false, "--- PASS: TestSubjectRunner/" + ping},
		{"format", "Runner", "pingresp-flags", ping, "", true, "--- FAIL: TestSubjectRunner/" + flags},
		{"with its packets", "Runner", "dup-forwarded", "v5/MQTT-3.3.1-3", "", true, "> violation   sub ← broker  PUBLISH"},
		{"known", "Runner", "pingresp-flags", ping, "fail " + flags, false, "--- SKIP: TestSubjectRunner/" + flags},
		{"regression", "Runner", "shared-no-local-accepted", "v5/MQTT-3.8.3-4", "mqttcheck-baseline 2\npass v5/3.8.3 no-local-on-shared", true, "was passing, now warning"},
		{"nothing tested", "Runner", "", "v5/MQTT-4.12.0-2", "", true, "nothing was tested"},
		{"wrong selector", "Runner", "", "v5/9.9", "", true, "no statement is in section 9.9"},
		{"Ginkgo, healthy", "Register", "", "", "", false, "SUCCESS"},
		{"Ginkgo, format", "Register", "pingresp-flags", "", "", true, flags},
		{"Ginkgo, CONNACK", "Register", "connack-bits", "", "", true, "v5/MQTT-3.2.2-1"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			broker := brokertest.Reference(t, reference.Options{Defects: strings.Fields(tc.defect)})
			self, err := os.Executable()
			if err != nil {
				t.Fatal(err)
			}
			cmd := exec.CommandContext(t.Context(), self, "-test.v", "-test.run=^TestSubject"+tc.test+"$")
			cmd.Env = append(os.Environ(), envURL+"="+broker.URL(), envSelect+"="+tc.selector, envBaseline+"="+write(t, tc.baseline))

			out, err := cmd.CombinedOutput()

			if (err != nil) != tc.fails || !strings.Contains(string(out), tc.says) {
				t.Errorf("it ends with %v; want failure %v and %q in:\n%s", err, tc.fails, tc.says, out)
			}
		})
	}
}
