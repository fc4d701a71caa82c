package runner

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/reports"
)

// cleanupTime is how long before the deadline of `go test` a run is interrupted, so
// that it still cleans up and writes its reports.
const cleanupTime = 15 * time.Second

// Test is [Run] as a Go test. It fails exactly when `mqttcheck run` would not exit
// with 0, and returns the result.
//
// Each tested statement is a subtest named by its key, such as v5/MQTT-3.3.1-4. A
// warning is logged and passes. A failure that the baseline has, an unsupported
// feature and a missing variant skip. The -run flag of `go test` picks the subtests
// to report; Config.Select picks the checks to run.
func Test(t *testing.T, c Config) reports.Result {
	t.Helper()
	ctx := t.Context()
	if deadline, ok := t.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, deadline.Add(-min(cleanupTime, time.Until(deadline)/4)))
		defer cancel()
	}
	if c.Start != "" {
		// The broker has a process group of its own, and would outlive a Ctrl-C.
		var stop context.CancelFunc
		ctx, stop = signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
		defer stop()
	}
	if c.Progress == nil {
		c.Progress = t.Output()
	}
	result, err := Run(ctx, c)
	if err != nil {
		t.Errorf("mqttcheck: %v", err)
	}
	for _, s := range result.Statements {
		if s.Verdict != reports.Untested {
			t.Run(s.ID, func(t *testing.T) { report(t, s) })
		}
	}
	acceptedEnd := false
	for _, f := range result.Findings {
		if f.Kind == reports.Violation {
			continue // the subtests of its statements have said it
		}
		acceptedEnd = acceptedEnd || f.EndedRun && f.Known && result.Run.ExitCode == 0
		say := t.Errorf
		if f.Known || f.Severity == reports.Warning {
			say = t.Logf
		}
		say("mqttcheck: %s: %s", reports.Visible(f.Title), reports.Visible(f.Observed))
	}
	for _, left := range result.Leftovers {
		t.Logf("mqttcheck: left on the broker: %s %q", left.Kind, left.Name)
	}
	switch code := result.Run.ExitCode; {
	case result.Run.Interrupted:
		t.Error("mqttcheck: the run was interrupted, by a signal or by the -timeout of go test")
	case result.Run.Partial && !acceptedEnd:
		t.Errorf("mqttcheck: the run ended early: %s", result.Run.PartialReason)
	case code == exitNothingTested:
		t.Error("mqttcheck: nothing was tested: each selected check needs something that the run was not given")
	}
	return result
}

// exitNothingTested is the exit code of a result in which every check was skipped.
const exitNothingTested = 5

// report gives a subtest the verdict of its statement.
func report(t *testing.T, s reports.Statement) {
	known := false
	for _, c := range s.Checks {
		switch {
		case c.Elsewhere:
		case c.Verdict == reports.Inconclusive && s.Blocked > 0:
			fmt.Fprint(t.Output(), describeCheck(s, c))
		case c.Known:
			known = true
		case c.Verdict == reports.Fail, c.Verdict == reports.Error, c.Verdict == reports.Inconclusive:
			t.Fail()
			fmt.Fprint(t.Output(), describeCheck(s, c), describeTrace(c.Trace))
		case c.Verdict == reports.Warn:
			fmt.Fprint(t.Output(), describeCheck(s, c))
		}
	}
	switch {
	case t.Failed():
	case known:
		t.Skip("known: the baseline has it")
	case s.Verdict == reports.Unsupported, s.Verdict == reports.Skip, s.Verdict == reports.Inconclusive, s.Verdict == reports.Fail:
		t.Skipf("%s: %s", s.Verdict, reports.Visible(s.Reason))
	}
}

func describeCheck(s reports.Statement, c reports.Check) string {
	var text strings.Builder
	fmt.Fprintf(&text, "%s: %s\n", c.Verdict, c.ID)
	reason := c.Reason
	if strings.Contains(c.Expected, reason) {
		reason = ""
	}
	for _, field := range [][2]string{
		{"Requirement", s.Summary}, {"Check", c.Name}, {"Reason", reason}, {"Expected", c.Expected}, {"Observed", c.Observed},
		{"Seen in", c.SeenIn}, {"Blocked by", c.BlockedBy}, {"Second run", c.Confirmation},
	} {
		name := field[0]
		for line := range strings.Lines(field[1]) {
			fmt.Fprintf(&text, "  %-12s %s\n", name, reports.Visible(strings.TrimSuffix(line, "\n")))
			name = ""
		}
	}
	return text.String()
}

func describeTrace(trace []reports.Event) string {
	arrows := map[string]string{"send": "-> broker", "recv": "<- broker"}
	var text strings.Builder
	for _, e := range trace {
		role := ""
		if e.Role != "" {
			role = "[" + strings.ToUpper(string(e.Role)) + "] "
		}
		fmt.Fprintf(&text, "  %8.1f ms  %s %s  %s\n", e.Ms, reports.Visible(e.Client), arrows[e.Dir], reports.Visible(role+e.Text))
	}
	return text.String()
}
