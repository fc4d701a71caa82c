package supervisor

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/stack"
	"github.com/mqttcheck/mqttcheck/internal/proc"
)

// exitTime is how long a process may take to end after it has stopped listening.
const exitTime = time.Second

// Exited tells whether the broker is a process of ours that has ended.
func (b *Broker) Exited() bool { return b.Process != nil && b.Process.Alive() != nil }

// AwaitExit gives a process the time to end. Its sockets are closed a little earlier.
func (b *Broker) AwaitExit(ctx context.Context) {
	if b.Process == nil || b.Exited() {
		return
	}
	select {
	case <-b.Process.Done():
	case <-ctx.Done():
	case <-time.After(exitTime):
	}
}

// Death says how the process of a started broker has ended, or returns nil.
func (b *Broker) Death() *Fault {
	if b.Process == nil {
		return nil
	}
	end := b.Process.Alive()
	if end == nil {
		return nil
	}
	crash := stack.Read(b.masked(b.Process.LastOutput()))
	exit := &Exit{
		Status: proc.Status(end), Crashed: errors.Is(end, proc.ErrCrashed),
		Site: crash.Site, Place: b.Redact(crash.Place), Output: b.Redact(strings.Join(crash.Lines, "\n")),
	}
	seen := b.describe(end)
	if exit.Status != "" { // the name of the shell tells nothing
		seen = "its process ended with " + exit.Status
	}
	if crash.Message != "" {
		seen += "; it said: " + b.Redact(crash.Message)
	}
	return &Fault{State: Dead, Seen: seen, Certain: true, Exit: exit}
}

// LastLines returns the end of the broker's output over all its starts, without credentials.
func (b *Broker) LastLines(most int) string {
	if b.Process == nil {
		return ""
	}
	lines := strings.Split(strings.TrimSpace(b.Process.Output()), "\n")
	lines = slices.DeleteFunc(lines[max(0, len(lines)-most):], b.hasSecret)
	return b.Redact(strings.Join(lines, "\n"))
}

// describe returns the text of an error for the user.
func (b *Broker) describe(err error) string {
	return b.Redact(strings.TrimPrefix(err.Error(), "proc: "))
}

func (b *Broker) hasSecret(line string) bool {
	return slices.ContainsFunc(b.Secrets, func(s string) bool { return s != "" && strings.Contains(line, s) })
}

// masked prepares the broker's output for the reports.
func (b *Broker) masked(output string) string {
	const longestLine = 500
	lines := strings.Split(stack.Plain(output), "\n")
	for i, line := range lines {
		if b.hasSecret(line) {
			lines[i] = "***"
		} else if len(line) > longestLine {
			line = b.Redact(line) // a part of a secret would not be recognised
			lines[i] = strings.ToValidUTF8(line[:min(len(line), longestLine)], "")
		}
	}
	return strings.Join(lines, "\n")
}
