// Package packaging tests the scripts of the GitHub Action, and the list of shipped pages.
// installed.sh tests the packages.
package packaging

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
)

func TestActionScripts_Integration(t *testing.T) {
	tier.Integration(t)
	for _, program := range []string{"bash", "curl", "tar", "gzip", "sha256sum", "xargs"} {
		proc.Need(t, program)
	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, testscript.Params{Dir: "testdata", Setup: func(e *testscript.Env) error {
		e.Vars = append(e.Vars, "GITHUB_ACTION_PATH="+root, "RUNNER_TEMP="+e.WorkDir, "RUNNER_OS=Linux", "RUNNER_ARCH=X64")
		for _, file := range []string{"PATH", "OUTPUT", "STEP_SUMMARY"} {
			e.Setenv("GITHUB_"+file, filepath.Join(e.WorkDir, strings.ToLower(file)))
		}
		return nil
	}})
}

// GitHub substitutes an expression before the shell reads the command.
func TestNoExpressionIsPartOfACommand(t *testing.T) {
	action, err := os.ReadFile("../../action.yml")
	if err != nil {
		t.Fatal(err)
	}
	commands := 0
	for line := range strings.Lines(string(action)) {
		if command, ok := strings.CutPrefix(strings.TrimLeft(line, " -"), "run: "); ok {
			commands++
			if !strings.HasPrefix(command, "bash ") || strings.Contains(command, "${{") {
				t.Errorf("run a script, and pass values through env: %s", command)
			}
		}
	}
	if commands == 0 {
		t.Error("action.yml has no command")
	}
}
