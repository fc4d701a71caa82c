package python_test

import (
	"errors"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports/internal/python"
)

// retransmission fails under the defect dup-never. It leaves a Session and a retained message for the clean-up.
const retransmission = `sub > CONNECT session-expiry-interval=3600
sub hold
sub < CONNACK code=0
sub > SUBSCRIBE filter={run}/t qos=1
sub < SUBACK code=1
pub > CONNECT v=3.1.1
pub < CONNACK code=0
pub > PUBLISH topic={run}/t qos=1 retain=1 payload=VALUE
sub < PUBLISH payload=VALUE without=content-type
sub rst
sub > CONNECT clean-start=0 session-expiry-interval=3600
sub hold
sub < CONNACK session-present=1
sub must PUBLISH topic={run}/t payload=VALUE dup=1
sub > PUBACK for=VALUE`

// write writes the program for the script with a payload, and returns its path.
func write(t *testing.T, payload, about string) string {
	t.Helper()
	s, err := script.ParseText(strings.ReplaceAll(retransmission, "VALUE", fields.Quote(payload)))
	if err != nil {
		t.Fatal(err)
	}
	program, err := python.File(s, about)
	path := filepath.Join(t.TempDir(), "fault.py")
	if err := errors.Join(err, os.WriteFile(path, []byte(program), 0o600)); err != nil {
		t.Fatal(err)
	}
	return path
}

// exits runs a program in its own folder, checks its exit code and returns its output.
func exits(t *testing.T, want int, path, broker string, env ...string) string {
	t.Helper()
	address, err := url.Parse(broker)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), proc.Need(t, "python3"), path, address.Hostname(), address.Port())
	cmd.Dir, cmd.Env = filepath.Dir(path), append(append(os.Environ(), "MQTTCHECK_USERNAME=", "MQTTCHECK_PASSWORD="), env...)
	out, err := cmd.CombinedOutput()
	if got := cmd.ProcessState.ExitCode(); got != want || strings.Contains(string(out), "Traceback") {
		t.Errorf("exit code %d, want %d: %v\n%s", got, want, err, out)
	}
	return string(out)
}

func TestTheExitCodeTellsWhetherTheFaultShows_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	path := write(t, "hello", "DUP stays 0")
	healthy := brokertest.Reference(t, reference.Options{})
	faulty := brokertest.Reference(t, reference.Options{Defects: []string{"dup-never"}})

	exits(t, 0, path, healthy.URL())
	if out := exits(t, 1, path, faulty.URL()); !strings.Contains(out, "DUP stays 0") {
		t.Errorf("the output does not name the fault:\n%s", out)
	}
	exits(t, 2, path, brokertest.Nobody(t))
	brokertest.HoldsNothing(t, healthy)
	brokertest.HoldsNothing(t, faulty)
}

func TestTheCleanUpDoesNotRelyOnTheBroker_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	path := write(t, "hello", "DUP stays 0")
	broker := brokertest.Reference(t, reference.Options{Defects: []string{"clean-session-kept-on-drop"}})
	if out := exits(t, 0, path, broker.URL()); strings.Contains(out, "may still have") {
		t.Errorf("the output names a leftover:\n%s", out)
	}
	brokertest.HoldsNothing(t, broker)

	for defect, want := range map[string]string{
		"clean-start-ignored": "may still have the Session",
		"retain-empty-stored": "may still have a retained message",
	} {
		broker := brokertest.Reference(t, reference.Options{Defects: []string{defect}})
		if out := exits(t, 0, path, broker.URL()); !strings.Contains(out, want) {
			t.Errorf("%s: the output lacks %q:\n%s", defect, want, out)
		}
	}
}

func TestTheLoginComesFromTheEnvironment_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	path := write(t, "hello", "DUP stays 0")
	broker := brokertest.Reference(t, reference.Options{Users: []core.User{{Name: "ann", Password: "hunter-two"}}})

	out := exits(t, 0, path, broker.URL(), "MQTTCHECK_USERNAME=ann", "MQTTCHECK_PASSWORD=hunter-two")
	if strings.Contains(out, "hunter-two") || strings.Contains(out, "68756e746572") {
		t.Errorf("the output has the password:\n%s", out)
	}
	brokertest.HoldsNothing(t, broker)
	exits(t, 2, path, broker.URL(), "MQTTCHECK_USERNAME=ann", "MQTTCHECK_PASSWORD=wrong")
}

func TestHostileTextStaysData_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	const code = `open("marker", "w")`
	hostile := `"); ` + code + " #\n" + code + "\r" + code + `"""` + "\n'''\\\x00\x1b[2J\u2028\xff%s{0}" + strings.Repeat(`"`, 40) + `\`
	path := write(t, hostile, hostile)

	exits(t, 0, path, brokertest.Reference(t, reference.Options{}).URL())
	out := exits(t, 1, path, brokertest.Reference(t, reference.Options{Defects: []string{"dup-never"}}).URL())
	if strings.ContainsFunc(out, func(r rune) bool { return r != '\n' && r != '\r' && (r < ' ' || r > '~') }) {
		t.Errorf("the output is not printable ASCII: %q", out)
	}
	if _, err := os.Stat(filepath.Join(filepath.Dir(path), "marker")); err == nil {
		t.Error("a text was run as code")
	}
}

func TestAScriptThatPythonCannotPlayIsRefused(t *testing.T) {
	for _, text := range []string{"c > CONNECT\nc < CONNACK", "c > CONNECT\nrestart\nc must close", "c >2 CONNECT\nc must CONNACK"} {
		s, err := script.ParseText(text)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := python.File(s, ""); err == nil {
			t.Errorf("%q has become a program", text)
		}
	}
}
