//go:build unix

package main

import (
	"bytes"
	"strconv"
	"syscall"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference"
)

// This test ends a run by each of the ways in which that happens
// from outside, while checks have Sessions and retained messages on the broker. A parent
// that is killed leaves the clean-up to its children.
func TestInterruptedRunLeavesNothing_Integration(t *testing.T) {
	tier.Integration(t)
	for _, sig := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGKILL} {
		t.Run(sig.String(), func(t *testing.T) {
			broker := brokertest.Reference(t, reference.Options{})
			interrupt(t, broker, sig)
			brokertest.HoldsNothing(t, broker)
		})
	}
}

// interrupt starts a run and sends it the signal once its checks have stored something.
func interrupt(t *testing.T, broker *reference.Broker, sig syscall.Signal) {
	t.Helper()
	// --settle keeps each check at work for a while, so that the run cannot end first.
	cmd := program(t, "run", broker.URL(), "--shuffle", "--seed", strconv.Itoa(int(sig)), "--settle", "100ms", "--procs", "8", "v311/3.3.1", "v5/3.3.1", "v311/4.4", "v5/4.4")
	var talk bytes.Buffer
	cmd.Stderr = &talk
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	awaitChecks(t, broker)
	if err := cmd.Process.Signal(sig); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait()
	if got := cmd.ProcessState.ExitCode(); sig != syscall.SIGKILL && got != exitInterrupted {
		t.Errorf("exit %d, want %d\n%s", got, exitInterrupted, &talk)
	}
}
