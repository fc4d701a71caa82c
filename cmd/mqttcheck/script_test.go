package main

import (
	"errors"
	"os/exec"
	"strconv"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"
)

// exits runs a program and demands its exit code: exits 2 mqttcheck run x.
func exits(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) < 2 {
		ts.Fatalf("usage: exits CODE PROGRAM [ARG...]")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	err = ts.Exec(args[1], args[2:]...)
	got := 0
	if e := (*exec.ExitError)(nil); errors.As(err, &e) {
		got = e.ExitCode()
	} else {
		ts.Check(err)
	}
	if got != want {
		ts.Fatalf("exit %d, want %d", got, want)
	}
}

// inside is exits in the process of the test. That has listed the checks once, which is
// most of the work of a short command. Files need $WORK, and of the script's environment
// only MQTTCHECK_TIMEOUT applies.
func inside(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) < 2 || args[1] != "mqttcheck" {
		ts.Fatalf("usage: inside CODE mqttcheck [ARG...]")
	}
	command := args[2:]
	if timeout := ts.Getenv("MQTTCHECK_TIMEOUT"); timeout != "" {
		command = append(command, "--timeout", timeout)
	}
	if got := mqttcheck(command, nil, ts.Stdout(), ts.Stderr()); strconv.Itoa(got) != args[0] {
		ts.Fatalf("exit %d, want %s", got, args[0])
	}
}

// oneLineOnly demands that stderr of the last program is one line that starts
// with its name.
func oneLineOnly(ts *testscript.TestScript, _ bool, _ []string) {
	text := ts.ReadFile("stderr")
	if !strings.HasPrefix(text, "mqttcheck: ") || strings.Count(text, "\n") != 1 || !strings.HasSuffix(text, "\n") {
		ts.Fatalf("not one clear line: %q", text)
	}
}
