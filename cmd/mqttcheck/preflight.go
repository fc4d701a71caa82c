package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"
	"unicode"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/engine/files"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/soak"
	"github.com/mqttcheck/mqttcheck/reports"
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
	also, _ := target.Also(f.Also) // aim has read these addresses
	for _, listener := range also {
		t.Also = append(t.Also, listener.URL())
	}
	own, _ := target.Parse(f.URL)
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

// describeBroker returns what the reports say of a broker. name is the user's name for it, or "".
func describeBroker(p preflight.Profile, versions []string, name string, embedded bool) reports.Broker {
	b := reports.Broker{Name: name, Announced: p.Announced, Offered: p.Offered, Features: p.Report(versions)}
	switch {
	case name != "" || embedded:
	case strings.IndexFunc(p.Name, unicode.IsDigit) == 0: // only the number of its version
		b.Version = p.Name
	default:
		b.Name = p.Name
	}
	return b
}

type renderer = func(io.Writer, reports.Result) error

// reportUntested writes the reports of a campaign that has found no broker to test. It returns
// failure, the error with which the command ends.
func (a *app) reportUntested(out outputFlags, url string, started time.Time, failure error, asJSON renderer) error {
	code, text := exitCode(failure)
	if code != exitBroker && code != exitNothing {
		return failure
	}
	info := reports.RunInfo{
		Tool: version(), Command: a.args, Started: started, Target: reports.Target{URL: url}, BrokerGone: code == exitBroker,
	}
	outputs := append(out.renderings(), files.Output{Path: out.json, Render: asJSON})
	if err := files.Write(a.stdout, files.Untested(info, errors.New(text)), outputs); err != nil {
		fmt.Fprintln(a.stderr, "mqttcheck: warning:", message.Of(err))
	}
	return failure
}

// reportUnfuzzed is reportUntested for fuzz, whose JSON has its own format.
func (a *app) reportUnfuzzed(f fuzzFlags, url string, failure error) error {
	return a.reportUntested(f.reports.outputFlags, url, time.Now(), failure, func(w io.Writer, r reports.Result) error {
		file := fuzzFile{SchemaVersion: 1, Broker: url, Seed: f.seed}
		file.Summary.Ended = r.Run.PartialReason
		return json.NewEncoder(w).Encode(file)
	})
}
