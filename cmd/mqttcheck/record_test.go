package main

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
)

func TestEveryFlagHasARole(t *testing.T) {
	commands := map[string]*cobra.Command{}
	for _, cmd := range new(app).commands() {
		commands[cmd.Name()] = cmd
	}
	for _, name := range settable {
		for _, cmd := range append([]*cobra.Command{commands[name]}, commands[name].Commands()...) {
			cmd.Flags().VisitAll(func(f *pflag.Flag) {
				role := settings.RoleOf(f)
				placeholder, _ := pflag.UnquoteUsage(f)
				again := commands[rerunBy[cmd.Name()]]
				switch {
				case role == "":
					t.Errorf("%s --%s has no role: call settings.Declare where the flag is added", cmd.Name(), f.Name)
				case strings.Contains(placeholder, "URL") && role != settings.Address,
					slices.Contains([]string{"PASSWORD", "COMMAND", "HEADER"}, placeholder) && role != settings.Secret:
					t.Errorf("%s --%s takes a %s, but its role is %s", cmd.Name(), f.Name, placeholder, role)
				case role != settings.Shown && again != nil && again.Flags().Lookup(f.Name) == nil:
					t.Errorf("%s --%s is repeated, but %s does not have it", cmd.Name(), f.Name, again.Name())
				}
			})
		}
	}
}

// recorded returns what a command would record, and stops it before it connects.
func recorded(t *testing.T, line string) (command, again string) {
	t.Helper()
	a := &app{stdout: new(bytes.Buffer), stderr: new(bytes.Buffer)}
	root := a.root()
	root.SetArgs(append(strings.Fields(line), "--json="))
	if _, text := exitCode(root.Execute()); !strings.Contains(text, "--json needs the path") {
		t.Fatalf("%s: %s", line, text)
	}
	return strings.TrimSuffix(strings.Join(a.args, " "), " --json "), strings.Join(a.rerun, " ")
}

func TestWhatACommandRecords(t *testing.T) {
	const login = " --username ${MQTTCHECK_USERNAME:?} --password ${MQTTCHECK_PASSWORD:?}"
	const plain, web = "mqtt://127.0.0.1:1", "ws://127.0.0.1:1/mqtt"
	file := targetFile(t, "url: mqtt://ann:hunter2@127.0.0.1:1\ntimeout: 3s\nfuzz:\n  topic-prefix: f/\n")
	for _, c := range []struct{ env, line, command, again string }{
		{"", "run " + plain + " -vu ann -qP hunter2 v5/3.3 -V5 --slow --strict=false",
			"run " + plain + " v5/3.3 --verbose --username *** --quiet --password *** --protocol-version 5 --slow --strict=false",
			"run " + plain + login + " --slow --strict=false"},
		{"", "run -h 127.0.0.1 -p1 -uann -qP=hunter2", "run --host 127.0.0.1 --port 1 --username *** --quiet --password ***",
			"run --host 127.0.0.1 --port 1" + login},
		{"", "run mqtt://ann:hunter2@127.0.0.1:1", "run mqtt://***@127.0.0.1:1", "run " + plain + login},
		{"", "run " + web + "?t=a@hunter2", "run ws://***", "run ${MQTTCHECK_URL:?}"},
		{"", "run " + plain + " --also " + web + "?t=hunter2 --variant users=mqtt://ann:hunter2@127.0.0.1:2",
			"run " + plain + " --also " + web + "?*** --variant users=mqtt://***@127.0.0.1:2",
			"run " + plain + " --also ${MQTTCHECK_ALSO:?} --variant ${MQTTCHECK_VARIANT:?}"},
		{"", "run " + web + " --ws-header A:hunter2 --ws-header B:hunter2", "run " + web + " --ws-header *** --ws-header ***",
			"run " + web + " --ws-header ${MQTTCHECK_WS_HEADER_1:?} --ws-header ${MQTTCHECK_WS_HEADER_2:?}"},
		{"WS_HEADER=A:hunter2\nB:hunter2", "run " + web, "run " + web, "run " + web},
		{"URL=mqtt://ann:hunter2@127.0.0.1:1", "run", "run", "run ${MQTTCHECK_URL:?}"},
		{"URL=" + plain, "run", "run", "run " + plain},
		{"CONFIG=" + file, "run", "run", "run --config " + file},
		{"", "fuzz --config " + file, "fuzz --config " + file, "replay --topic-prefix f/ --config " + file},
		{"FUZZ_START=hunter2", "fuzz " + plain + " --seed 3 --against mqtt://ann:hunter2@127.0.0.1:2",
			"fuzz " + plain + " --seed 3 --against mqtt://***@127.0.0.1:2",
			"replay " + plain + " --start ${MQTTCHECK_FUZZ_START:?} --against ${MQTTCHECK_AGAINST:?}"},
		{"", "soak " + plain + " -uann -qP hunter2 --clients 4", "soak " + plain + " --username *** --quiet --password *** --clients 4", ""},
	} {
		t.Run(c.line, func(t *testing.T) {
			if name, value, ok := strings.Cut(c.env, "="); ok {
				t.Setenv("MQTTCHECK_"+name, value)
			}
			command, again := recorded(t, c.line)
			if command != "mqttcheck "+c.command || strings.TrimPrefix(again, "mqttcheck ") != c.again {
				t.Errorf("recorded\n%s\n%s\nwant\n%s\n%s", command, again, c.command, c.again)
			}
		})
	}
}

// The reports of a run and of a campaign hold no secret, and a shell can run their command.
func TestRunItCanBePastedAfterALogin_Integration(t *testing.T) {
	tier.Integration(t)
	if runtime.GOOS == "windows" {
		t.Skip("the command is for a POSIX shell")
	}
	t.Parallel()
	const user, password = "alice-in-chains", "Tr0ub4dor $and 'horses"
	url := brokertest.Reference(t, reference.Options{
		Defects: []string{"pingresp-flags"}, Users: []core.User{{Name: user, Password: password}},
	}).URL()
	for _, args := range [][]string{
		{"run", "v5/3.12.4/pingresp"},
		{"fuzz", "--max-conversations", "5", "--shrink", "100ms", "--out", t.TempDir()},
	} {
		dir := t.TempDir()
		args = append(args, url, "-u", user, "-vP", password)
		formats := []string{"json", "junit", "html", "markdown"}
		for _, format := range formats {
			args = append(args, "--"+format, filepath.Join(dir, format))
		}
		var out bytes.Buffer
		if code := mqttcheck(args, nil, &out, new(bytes.Buffer)); code != exitFail {
			t.Fatalf("%s: exit %d: %s", args[0], code, &out)
		}
		_, line, _ := strings.Cut(out.String(), "Run it")
		line, _, _ = strings.Cut(line, "\n")
		for _, format := range formats {
			content, err := os.ReadFile(filepath.Join(dir, format))
			if err != nil {
				t.Fatal(err)
			}
			out.Write(content)
		}
		if strings.Contains(out.String(), "Tr0ub4dor") || strings.Contains(out.String(), user) {
			t.Errorf("%s: a report holds the login", args[0])
		}

		said, _ := exec.Command("sh", "-c", line).CombinedOutput()
		if !strings.Contains(string(said), "MQTTCHECK_USERNAME") {
			t.Errorf("%s without its variables: %s", line, said)
		}
		pasted := exec.Command("sh", "-c", line)
		pasted.Env = append(os.Environ(), "MQTTCHECK_USERNAME="+user, "MQTTCHECK_PASSWORD="+password)
		if said, _ = pasted.CombinedOutput(); pasted.ProcessState.ExitCode() != exitFail || !strings.Contains(string(said), "PINGRESP") {
			t.Errorf("%s: %v: %s", line, pasted.ProcessState, said)
		}
	}
}

func TestAStoredPasswordIsNotRenderedAgain(t *testing.T) {
	stored, err := json.Marshal(reports.Result{
		SchemaVersion: reports.SchemaVersion, Statements: []reports.Statement{},
		Run: reports.Run{Command: []string{"mqttcheck", "run", "-qP", "hunter2"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	code := mqttcheck([]string{"report", "-", "--html", "-"}, bytes.NewReader(stored), &out, &out)
	if code != exitOK || strings.Contains(out.String(), "hunter2") || !strings.Contains(out.String(), "-qP") {
		t.Errorf("exit %d: %.500s", code, &out)
	}
}
