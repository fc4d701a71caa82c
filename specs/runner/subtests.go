package runner

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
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
	if c.Progress == nil {
		c.Progress = t.Output()
	}
	return test(t, c.Start != "", func(ctx context.Context) (reports.Result, error) { return Run(ctx, c) })
}

// TestClient is [RunClient] as a Go test, with the subtests that [Test] describes.
func TestClient(t *testing.T, c ClientConfig) reports.Result {
	t.Helper()
	if c.Progress == nil {
		c.Progress = t.Output()
	}
	return test(t, true, func(ctx context.Context) (reports.Result, error) { return RunClient(ctx, c) })
}

// test reports a run as subtests. A run that starts programs catches signals: they have process groups of their
// own, and would survive a Ctrl-C.
func test(t *testing.T, startsPrograms bool, run func(context.Context) (reports.Result, error)) reports.Result {
	t.Helper()
	ctx := t.Context()
	if deadline, ok := t.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, deadline.Add(-min(cleanupTime, time.Until(deadline)/4)))
		defer cancel()
	}
	if startsPrograms {
		var stop context.CancelFunc
		ctx, stop = signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
		defer stop()
	}
	result, err := run(ctx)
	if err != nil {
		t.Errorf("mqttcheck: %v", err)
	}
	printed := map[string]string{} // id of a finding → the statement whose subtest has it
	for _, s := range result.Statements {
		if s.Verdict != reports.Untested {
			t.Run(s.ID, func(t *testing.T) {
				printFindings(t, result, s, printed)
				report(t, result, s)
			})
		}
	}
	acceptedEnd := false
	for _, f := range result.Findings {
		if f.Kind == reports.Violation {
			continue // the subtests of its statements have said it
		}
		acceptedEnd = acceptedEnd || f.EndedRun && f.Known && result.Run.ExitCode == 0
		if !f.Known && f.Severity != reports.Warning {
			t.Fail()
		}
		_ = reports.FindingText(t.Output(), result, f, reports.TextOptions{}) // the output of a test does not fail
	}
	if b := result.Baseline; b != nil && b.Gate != nil {
		acceptedEnd = result.Run.ExitCode == 0
		reportGate(t, result)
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

// reportGate logs the changes since a recorded baseline. Not every regression is the failure of a statement.
func reportGate(t *testing.T, r reports.Result) {
	t.Helper()
	for _, c := range r.Baseline.Gate.Changes {
		cases := strings.Join(c.Cases[:min(len(c.Cases), 1)], "")
		t.Logf("mqttcheck: %s", reports.Visible(fmt.Sprintf("%s %s: was %s, now %s", c.Kind, cases, c.Was, c.Now)))
	}
	if r.Run.ExitCode != 0 {
		t.Errorf("mqttcheck: the run does not meet %s; to accept the changes, set Reports.Baseline to that file", r.Baseline.File)
	}
}

// exitNothingTested is the exit code of a result in which every check was skipped.
const exitNothingTested = 5

// printFindings prints the findings on a statement that the baseline does not have. Of a failure that another
// subtest has printed it prints only the title. Without -v only failing subtests are seen, so only those count.
func printFindings(t *testing.T, r reports.Result, s reports.Statement, printed map[string]string) {
	fails := slices.ContainsFunc(s.Checks, func(c reports.Check) bool {
		return c.Verdict == reports.Fail && !c.Known && !c.Elsewhere
	})
	for _, f := range r.Findings {
		switch {
		case f.Kind != reports.Violation || f.Known || !slices.Contains(f.Statements, s.ID):
		case printed[f.ID] != "":
			fmt.Fprintf(t.Output(), "%s: see %s\n", reports.Visible(f.Title), printed[f.ID])
		default:
			_ = reports.FindingText(t.Output(), r, f, reports.TextOptions{}) // the output of a test does not fail
			if fails {
				printed[f.ID] = s.ID
			}
		}
	}
}

// report gives a subtest the verdict of its statement.
func report(t *testing.T, r reports.Result, s reports.Statement) {
	known := false
	for _, c := range s.Checks {
		switch {
		case c.Elsewhere:
		case c.Verdict == reports.Inconclusive && s.Blocked > 0:
			fmt.Fprint(t.Output(), describeCheck(s, c))
		case c.Known:
			known = true
		case c.Verdict == reports.Fail:
			t.Fail()
		case c.Verdict == reports.Error, c.Verdict == reports.Inconclusive:
			t.Fail()
			fmt.Fprint(t.Output(), describeCheck(s, c))
			_ = reports.Exchange(t.Output(), r, s, c, reports.TextOptions{})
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

// describeCheck says why a check has no verdict.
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
