package main

import (
	"context"
	"crypto/rand"
	"errors"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/soak"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// checkWaits vets --timeout and --settle for the commands that do not go through package runner.
func checkWaits(timeout, settle time.Duration) error {
	switch {
	case timeout < 50*time.Millisecond || timeout > time.Minute:
		return exitf(exitUsage, "--timeout %s: must be between 50ms and 1m", timeout)
	case settle < 0 || settle > time.Minute:
		return exitf(exitUsage, "--settle %s: must be between 0 and 1m", settle)
	}
	return nil
}

func newRunID() string { return strings.ToLower(rand.Text()[:6]) }

// target returns what aim has found, for the same commands.
func (f *runFlags) target() (t probe.Target, err error) {
	t = probe.Target{
		URL: f.URL, TLS: f.TLS, Username: f.Username, Password: []byte(f.Password),
		Headers: f.Headers, TopicPrefix: f.TopicPrefix, IDPrefix: f.IDPrefix,
		Timeout: f.Timeout, Settle: f.Settle, RunID: newRunID(),
	}
	own, _ := target.Parse(f.URL) // aim has read it
	own.Username, own.Password = f.Username, f.Password
	if t.Nodes, err = target.Nodes(own, f.Nodes); err != nil {
		return t, err
	}
	return f.manners().Apply(t)
}

// exitOfPreflight gives an error of the preflight, or of what follows it, its exit code.
func exitOfPreflight(ctx context.Context, err error) error {
	switch {
	case ctx.Err() != nil:
		return exitWith(exitInterrupted)
	case errors.Is(err, preflight.ErrNoVersion), errors.Is(err, soak.ErrNothing):
		return exitf(exitNothing, "%w", err)
	case err != nil:
		return exitf(exitBroker, "%w", err)
	}
	return nil
}
