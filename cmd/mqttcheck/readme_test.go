package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The run is limited to one check here. TestBroker in package specs runs all checks on the same broker.
func TestTheReadmeBeginsWithTwoCommandsThatWorkInAClone(t *testing.T) {
	t.Parallel()
	block := fence.FindStringSubmatch(pages(t)[filepath.Join(repository, "README.md")])
	if block == nil {
		t.Fatal("the README has no block of commands")
	}
	var commands []string
	for line := range strings.Lines(block[2]) {
		command, _, _ := strings.Cut(line, "#")
		commands = append(commands, strings.TrimSpace(command))
	}
	const goRun = "go run ./cmd/mqttcheck "
	if want := []string{goRun + "run --html report.html", "make test"}; !slices.Equal(commands, want) {
		t.Fatalf("the README begins with %q, want %q", commands, want)
	}

	args := append(strings.Fields(strings.TrimPrefix(commands[0], goRun)), "v5/3.12.4/pingresp")
	dir := t.TempDir()
	for range 2 { // the second run replaces the report of the first
		cmd := exec.CommandContext(t.Context(), "mqttcheck", args...)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "PATH=") // the run needs no other program
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", commands[0], err, out)
		}
	}

	page, err := os.ReadFile(filepath.Join(dir, "report.html"))
	if err != nil || !strings.Contains(string(page), "MQTT-3.12.4-1") {
		t.Errorf("report.html lacks the statement that was tested: %v", err)
	}
}
