package runner_test

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// ping is a statement with a few quick checks.
const ping = "v5/MQTT-3.12.4-1"

// inVirtualTime is for the tests whose subject is not how the checks are spread over processes.
func inVirtualTime(t *testing.T, test func(testing.TB)) {
	virtual.Suite(t, func(t *testing.T, n network.Network) { test(brokertest.On(t, n)) })
}

// judge returns the result of a run that must have one, and what the run said.
func judge(t testing.TB, c runner.Config) (reports.Result, string) {
	t.Helper()
	var talk strings.Builder
	c.Progress = &talk
	network.Set(&c, brokertest.NetworkOf(t))
	result, err := runner.Run(t.Context(), c)
	if err != nil {
		t.Fatalf("%v\n%s", err, &talk)
	}
	return result, talk.String()
}

func write(t testing.TB, content string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func read(t testing.TB, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func statement(t testing.TB, r reports.Result, key string) reports.Statement {
	t.Helper()
	i := slices.IndexFunc(r.Statements, func(s reports.Statement) bool { return s.ID == key })
	if i < 0 {
		t.Fatalf("the result has no statement %s", key)
	}
	return r.Statements[i]
}

func TestErrorsHaveAKind(t *testing.T) {
	t.Parallel()
	url := brokertest.Reference(t, reference.Options{Policies: map[string]string{"versions": "3.1.1"}}).URL()
	file := write(t, "")
	for _, tc := range []struct {
		config runner.Config
		kind   error
		says   string
	}{
		{runner.Config{}, runner.ErrConfig, "no address"},
		{runner.Config{URL: url, Versions: []string{"6"}}, runner.ErrConfig, "the versions are"},
		{runner.Config{URL: url, Baseline: file + ".missing"}, runner.ErrConfig, "file.missing"},
		{runner.Config{URL: url, Baseline: file, Reports: runner.Reports{JSON: file}}, runner.ErrConfig, file},
		{runner.Config{URL: url, Start: "true", Restart: func(bool) error { return nil }}, runner.ErrConfig, "both"},
		{runner.Config{URL: url, Password: "p"}, runner.ErrConfig, "needs a user name"},
		{runner.Config{URL: url, Second: -1}, runner.ErrConfig, "above 0"},
		{runner.Config{URL: url, Variants: map[string]string{"no-retain": "junk"}}, runner.ErrConfig, "the variant no-retain"},
		{runner.Config{URL: strings.Replace(brokertest.Nobody(t), "//", "//ann:s3cret-word@", 1), Start: "echo bad option s3cret-word; exit 1"}, runner.ErrNoBroker, "bad option ***"},
		{runner.Config{URL: brokertest.Nobody(t)}, runner.ErrNoBroker, "connection refused"},
		{runner.Config{URL: url, Select: []string{"v311/3.99"}}, runner.ErrNoChecks, "no statement is in section"},
		{runner.Config{URL: url, Versions: []string{"5"}}, runner.ErrNoChecks, "offers none"},
	} {
		if _, err := runner.Run(t.Context(), tc.config); !errors.Is(err, tc.kind) || !strings.Contains(err.Error(), tc.says) {
			t.Errorf("got %v, want %q of the kind %q", err, tc.says, tc.kind)
		}
	}
}

func TestACancelledRunReturnsTheErrorOfItsContext(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := runner.Run(ctx, runner.Config{URL: brokertest.Listen(t, brokertest.Silence)}); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

func TestACheckIsSelectedByItsID(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		url := brokertest.Reference(t, reference.Options{}).URL()
		all, _ := judge(t, runner.Config{URL: url, Select: []string{ping}})
		id := statement(t, all, ping).Checks[0].ID

		one, _ := judge(t, runner.Config{URL: url, Select: []string{id}})

		if got := statement(t, one, ping).Checks; all.Summary.Checks < 2 || one.Summary.Checks != 1 || got[0].ID != id {
			t.Errorf("%s selects %d checks of %d: %+v", id, one.Summary.Checks, all.Summary.Checks, got)
		}
	})
}

func TestABaselineIsWrittenReadAndChecked(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		file := write(t, "")
		c := runner.Config{
			URL: brokertest.Reference(t, reference.Options{Defects: []string{"dup-forwarded"}}).URL(), Select: []string{"v5/MQTT-3.3.1-3"},
			Baseline: file, Reports: runner.Reports{Baseline: file},
		}
		if first, _ := judge(t, c); first.ExitCode() != 1 {
			t.Fatalf("exit %d with an empty baseline, want 1", first.ExitCode())
		}
		c.Baseline = write(t, read(t, file)+"fail v5/MQTT-3.3.1-3 v5/3.3.1/no-such-check\n")

		second, talk := judge(t, c)

		if second.ExitCode() != 0 || strings.Count(talk, ": line ") != 1 || !strings.Contains(talk, "no-such-check") {
			t.Errorf("exit %d, want 0 and a warning of the line:\n%s", second.ExitCode(), talk)
		}
	})
}

// A broker that lives in the caller's process is restarted through the hook.
func TestRestartHook(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		data := t.TempDir()
		url, restart := restartable(t, func(address string) io.Closer {
			return brokertest.Reference(t, reference.Options{Listen: []string{"mqtt://" + address}, Data: data})
		})

		result, _ := judge(t, runner.Config{URL: url, Restart: restart, Select: []string{"v311/MQTT-4.1.0-1"}})

		kept := func(o reports.Observation) bool {
			return o.Key == "v311/4.1-stopped" && strings.Contains(o.Value, "the Session")
		}
		if result.ExitCode() != 0 || !slices.ContainsFunc(result.Observations, kept) {
			t.Errorf("exit %d, observed %+v", result.ExitCode(), result.Observations)
		}
	})
}

func TestABrokerThatDoesNotRestartIsGone(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		url := brokertest.Reference(t, reference.Options{}).URL()

		result, talk := judge(t, runner.Config{URL: url, Restart: func(bool) error { return errors.New("no disk") }, Select: []string{"v5/4.1/state-after-restart/killed"}})

		if result.ExitCode() != 3 || !strings.Contains(talk, "could not be restarted: no disk") {
			t.Errorf("exit %d: %s", result.ExitCode(), talk)
		}
	})
}

func TestTheBrokerHasAName(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		for _, tc := range []struct{ says, given, name, version string }{
			{says: "acme 2.4.1", name: "acme 2.4.1"},
			{says: "2.4.1", version: "2.4.1"},
			{says: "2.4.1", given: "ours", name: "ours"},
		} {
			url := brokertest.Reference(t, reference.Options{Version: tc.says}).URL()
			if r, _ := judge(t, runner.Config{URL: url, Name: tc.given, Select: []string{ping}}); r.Broker.Name != tc.name || r.Broker.Version != tc.version {
				t.Errorf("%+v: called %q, version %q", tc, r.Broker.Name, r.Broker.Version)
			}
		}
	})
}
