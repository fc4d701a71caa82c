//go:build unix

package main

import (
	"bufio"
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference"
)

// program returns the whole program as a command in a process of its own.
func program(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute) // ends a program that hangs
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, self)
	cmd.Args = append([]string{"mqttcheck"}, args...)
	return cmd
}

// awaitChecks returns when a check, and not the preflight, has retained a message.
func awaitChecks(t *testing.T, broker *reference.Broker) {
	t.Helper()
	ofCheck := func(topic string) bool { return !strings.Contains(topic, "/profile/") }
	for begun := time.Now(); !slices.ContainsFunc(broker.Holding().Retained, ofCheck); time.Sleep(5 * time.Millisecond) {
		if time.Since(begun) > time.Minute {
			t.Fatal("no check has retained a message")
		}
	}
}

func TestCtrlCLeavesAPartialReport_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	for _, sig := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM} {
		t.Run(sig.String(), func(t *testing.T) {
			broker := brokertest.Reference(t, reference.Options{})
			file := filepath.Join(t.TempDir(), "result.json")
			cmd := program(t, "run", broker.URL(), "v311/3.3.1", "--settle", "100ms", "--procs", "2", "--json", file)
			var out, talk bytes.Buffer
			cmd.Stdout, cmd.Stderr = &out, &talk
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			awaitChecks(t, broker)

			children := childrenOf(t, cmd.Process.Pid)

			if err := cmd.Process.Signal(sig); err != nil {
				t.Fatal(err)
			}
			_ = cmd.Wait()

			if got := cmd.ProcessState.ExitCode(); got != exitInterrupted {
				t.Errorf("exit %d, want %d\n%s%s", got, exitInterrupted, &out, &talk)
			}
			result := resultIn(t, file)
			if !result.Run.Partial || !result.Run.Interrupted || result.Run.ExitCode != exitInterrupted {
				t.Errorf("the result says partial %v, interrupted %v, exit %d", result.Run.Partial, result.Run.Interrupted, result.Run.ExitCode)
			}
			if !strings.Contains(out.String(), "interrupted") {
				t.Errorf("the text does not say that the run was interrupted:\n%s", &out)
			}
			for _, pid := range children {
				if syscall.Kill(pid, 0) == nil {
					t.Errorf("child %d has outlived the run", pid)
				}
			}
		})
	}
}

// This test kills the parent without warning.
func TestChildrenEndWithTheirParent_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	broker := brokertest.Reference(t, reference.Options{})
	cmd := program(t, "run", broker.URL(), "v311/3.3.1", "--settle", "100ms", "--procs", "2")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	awaitChecks(t, broker)
	children := childrenOf(t, cmd.Process.Pid)
	if len(children) == 0 {
		t.Skip("cannot see processes here")
	}

	_ = cmd.Process.Kill()
	_ = cmd.Wait()

	deadline := time.Now().Add(20 * time.Second)
	for _, pid := range children {
		for syscall.Kill(pid, 0) == nil {
			if time.Now().After(deadline) {
				t.Fatalf("child %d goes on without its parent", pid)
			}
			time.Sleep(50 * time.Millisecond)
		}
	}
}

// childrenOf returns the processes that a process has started, where /proc
// tells.
func childrenOf(t *testing.T, pid int) []int {
	t.Helper()
	stats, err := filepath.Glob("/proc/[0-9]*/stat")
	if err != nil {
		t.Fatal(err)
	}
	var out []int
	for _, path := range stats {
		raw, err := os.ReadFile(path)
		if err != nil {
			continue // it has ended
		}
		// pid (name) state ppid ...
		_, rest, _ := strings.Cut(string(raw), ") ")
		fields := strings.Fields(rest)
		if len(fields) > 1 && fields[1] == strconv.Itoa(pid) && fields[0] != "Z" {
			if child, err := strconv.Atoi(filepath.Base(filepath.Dir(path))); err == nil {
				out = append(out, child)
			}
		}
	}
	return out
}

func TestOnlyALaterSignalAborts(t *testing.T) {
	for after, want := range map[time.Duration]bool{doublePress / 2: false, doublePress: true} {
		signals := make(chan os.Signal, 2)
		signals <- os.Interrupt
		signals <- os.Interrupt
		close(signals)
		var clock time.Time
		cancelled, abort := false, make(chan struct{})

		escalate(signals, func() time.Time { clock = clock.Add(after); return clock }, func() { cancelled = true }, abort)

		aborted := false
		select {
		case <-abort:
			aborted = true
		default:
		}
		if !cancelled || aborted != want {
			t.Errorf("a second signal after %s: cancelled %v, aborted %v", after, cancelled, aborted)
		}
	}
}

func TestAHangUpIsIgnoredUnderNohup_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	cmd := exec.CommandContext(t.Context(), "nohup", "mqttcheck", "soak", "--duration", "2s", "--clients", "2", "--rate", "20")
	progress, err := cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(progress); lines.Scan(); {
		_ = cmd.Process.Signal(syscall.SIGHUP) // it may have ended
	}
	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}
}
