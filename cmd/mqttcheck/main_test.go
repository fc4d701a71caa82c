package main

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/mqttcheck/mqttcheck/internal/engine/files"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reports"
)

// TestMain makes the test binary the program itself where it is started as the
// command mqttcheck.
func TestMain(m *testing.M) {
	if strings.Contains(filepath.Base(os.Args[0]), ".test") {
		for _, name := range []string{"URL", "CONFIG", "HOST", "PORT", "USERNAME", "PASSWORD"} {
			os.Unsetenv("MQTTCHECK_" + name) // the developer's; a script may set its own
		}
		os.Unsetenv("COLUMNS")
	}
	testscript.Main(m, map[string]func(){"mqttcheck": main, "frail": frail})
}

// judge runs the command run, and returns its exit code, result and stderr.
func judge(t *testing.T, args ...string) (int, reports.Result, string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "result.json")
	var out, talk bytes.Buffer
	code := mqttcheck(slices.Concat([]string{"run"}, args, []string{"--json", file}), nil, &out, &talk)
	if _, err := os.Stat(file); err != nil {
		return code, reports.Result{}, talk.String()
	}
	return code, resultIn(t, file), talk.String()
}

// resultIn reads the result that a run has written.
func resultIn(t *testing.T, file string) reports.Result {
	t.Helper()
	result, err := files.Read(nil, file, reports.Read)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func TestScripts(t *testing.T) {
	runScripts(t, "testdata")
}

func TestScripts_Integration(t *testing.T) {
	tier.Integration(t)
	runScripts(t, filepath.Join("testdata", "integration"))
}

func runScripts(t *testing.T, dir string) {
	t.Parallel()
	testscript.Run(t, testscript.Params{
		Dir: dir,
		Setup: func(env *testscript.Env) error {
			for _, variables := range []map[string]string{strangers(t), transports(t)} {
				for name, value := range variables {
					env.Setenv(name, value)
				}
			}
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"exits": exits, "inside": inside, "oneline": oneLineOnly},
	})
}
