package main

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	fuzzing "github.com/mqttcheck/mqttcheck/fuzz/campaign"
	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/engine/files"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/reports"
)

// fuzzFlags are the flags of fuzz.
type fuzzFlags struct {
	fuzzedFlags
	limits         fuzzLimits
	duration       time.Duration
	most           uint64
	seed, first    uint64
	workers        int
	rate           float64
	dir, corpus    string
	reports        fuzzReports
	versions       []string
	patience, slim time.Duration
}

const fuzzHelp = `Runs generated test cases against the broker at URL: valid ones, and ones in which a client
violates the protocol. It looks for crashes, hangs, leaks, reports of sanitizers, malformed
packets, and responses or deliveries that the specification does not allow. Each finding is
minimised, verified and saved as a script for mqttcheck replay.

With --baseline it fails only for new findings. A known finding is not minimised again, and test
cases that would cause a known crash are not sent.

With --start, mqttcheck starts the broker and restarts it after a crash, so the campaign
continues and the crashing input is minimised. Without it, a crash ends the campaign, and
leaks, busy loops and reports of sanitizers are not detected.

With --against, the same test cases run on a second broker, and differences in behaviour that
the specification defines are reported too. With --corpus, a later campaign with the same seed
continues where this one ends.

A user name and password, from the address or from -u and -P, are added to each CONNECT as it
is sent. They are never saved, so pass them to mqttcheck replay again. The broker of --against
uses the credentials in its own address.

Exit codes:
  0    nothing was found that is not in --baseline
  1    at least one new finding
  2    wrong usage, or a folder or file that cannot be read or written
  3    the broker never answered, or was lost without a new finding
  130  interrupted; all findings are saved, and no baseline is written`

func (a *app) fuzzCommand() *cobra.Command {
	var f fuzzFlags
	cmd := &cobra.Command{
		Use:     "fuzz URL",
		Short:   "Fuzz a broker for crashes, hangs and wrong responses",
		GroupID: "check",
		Long:    fuzzHelp,
		Example: "  mqttcheck fuzz mqtt://localhost:1883 --duration 5m --out found\n  mqttcheck fuzz mqtt://localhost:1899 --start 'mosquitto -p 1899' --baseline known.txt --junit fuzz.xml",
		Args:    arguments(0, 1, fuzzTakes),
		RunE:    func(cmd *cobra.Command, args []string) error { return a.fuzz(cmd, f, args) },
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	f.hooks.add(flags)
	flags.StringVar(&f.against, "against", "", "also run the test cases on the broker at `URL`, and report differences")
	settings.Declare(flags, settings.Address, "against")
	flags.DurationVar(&f.duration, "duration", time.Minute, "run for `D`")
	flags.Uint64Var(&f.most, "max-conversations", 0, "run at most `N` test cases (default: no limit)")
	flags.Uint64Var(&f.seed, "seed", 1, "generate the test cases from the seed `N`")
	flags.Uint64Var(&f.first, "first", 0, "start at test case `N`, to split a campaign between machines")
	flags.IntVar(&f.workers, "workers", 4, "run `N` test cases at a time")
	flags.Float64Var(&f.rate, "rate", 0, "run at most `N` test cases per second (default: no limit)")
	flags.StringVar(&f.dir, "out", "", "save the findings in `DIR`/findings, and the summary for fuzz merge")
	flags.StringVar(&f.corpus, "corpus", "", "save test cases with new behaviour in `DIR`, and resume from those already there")
	settings.Declare(flags, settings.Shown, "duration", "max-conversations", "seed", "first", "workers", "rate", "out", "corpus")
	f.reports.add(flags)
	flags.StringSliceVarP(&f.versions, "protocol-version", "V", nil, "MQTT `VERSIONS` to use: 3.1.1, 5 (default: those that the broker offers)")
	flags.DurationVar(&f.patience, "timeout", 2*time.Second, "wait `D` for a response")
	flags.DurationVar(&f.slim, "shrink", 20*time.Second, "spend at most `D` minimising each finding")
	f.conn.add(flags)
	f.setup.addMethods(flags)
	f.limits.add(cmd)
	flags.BoolVar(&f.allowRemote, "allow-remote", false, "fuzz a broker on another machine: only with its owner's permission")
	settings.Declare(flags, settings.Shown, "protocol-version", "shrink")
	settings.Declare(flags, settings.Repeated, "timeout", "allow-remote")
	cmd.AddCommand(a.fuzzMergeCommand())
	return neverSafe(cmd, "sends malformed packets")
}

const fuzzTakes = "fuzz takes one address, such as mqtt://localhost:1883"

// fuzz runs a campaign.
func (a *app) fuzz(cmd *cobra.Command, f fuzzFlags, urls []string) error {
	if err := f.vet(); err != nil {
		return err
	}
	to, other, login, err := f.brokers(urls, a.targetFile)
	if err != nil {
		return err
	}
	if !to.named {
		return exitf(exitUsage, fuzzTakes)
	}
	if to.Permits, err = f.limits.permits(cmd.Name()); err != nil {
		return err
	}
	address := to.address
	if err := cmp.Or(makeFolder("--out", f.dir, fuzzing.FindingsDir(f.dir)), makeFolder("--corpus", f.corpus, f.corpus)); err != nil {
		return err
	}
	if err := files.Check(f.conn.inputs(), files.JSON(summaryPath(f.dir))); err != nil {
		return err
	}
	known, err := f.reports.prepare(cmd, f.conn.inputs())
	if err != nil {
		return err
	}
	ctx, abort, release := interruptible(cmd.Context())
	defer release()
	o := fuzzing.Options{
		Address: to.Address(), Login: login, Broker: reports.MaskURL(address.URL()), Seed: f.seed, First: f.first, Most: f.most, Duration: f.duration, Workers: f.workers, Rate: f.rate,
		Dir: f.dir, Corpus: f.corpus, Patience: f.patience, Shrink: f.slim, Known: knownToFuzz(known), Warnings: true,
		Start: a.supervised(f.hooks, to.Target, abort),
	}
	if !f.reports.display.quiet {
		o.Found, o.Progress = a.tellFinding, a.fuzzProgress()
	}
	o.Against, o.AsOther = other.optional()
	if o.Versions, o.Measured, err = a.measureForFuzz(ctx, f, to.Target, abort); err != nil {
		return a.reportUnfuzzed(f, o.Broker, err)
	}
	if ctx, err = permit.WithBudget(ctx, to.Permits); err != nil {
		return exitWith(exitInterrupted)
	}
	info := reports.RunInfo{Tool: version(), Command: a.args, Rerun: a.rerun, Started: time.Now(), BaselineFile: f.reports.baseline, Known: known}
	s, err := fuzzing.Run(ctx, o)
	if errors.Is(err, fuzzing.ErrCorpus) {
		return exitf(exitUsage, "%s", message.Of(err))
	}
	if err != nil && ctx.Err() == nil {
		return a.reportUnfuzzed(f, o.Broker, exitf(exitBroker, "cannot fuzz %s: %s", o.Broker, message.Of(plainReason(err))))
	}
	info.Interrupted = ctx.Err() != nil
	result, err := f.reports.write(cmd, info, fuzzFile{SchemaVersion: 1, Broker: o.Broker, Seed: f.seed, Summary: s}, f.dir)
	return cmp.Or(err, exitWith(result.ExitCode()))
}

// vet checks the numbers among the flags.
func (f fuzzFlags) vet() error {
	switch {
	case f.workers < 1 || f.workers > 64:
		return exitf(exitUsage, "--workers %d: must be between 1 and 64", f.workers)
	case f.duration <= 0:
		return exitf(exitUsage, "--duration %s: give a positive duration, such as 5m", f.duration)
	case f.rate < 0:
		return exitf(exitUsage, "--rate %g: must be at least 0", f.rate)
	}
	return checkWaits(f.patience, 0)
}

// makeFolder makes a folder of a flag and what lies in it, within one that
// exists.
func makeFolder(flag, dir, inner string) error {
	if dir == "" {
		return nil
	}
	if info, err := os.Stat(filepath.Dir(filepath.Clean(dir))); err != nil || !info.IsDir() {
		return exitf(exitUsage, "%s %s: there is no folder %s", flag, dir, filepath.Dir(filepath.Clean(dir)))
	}
	if err := os.MkdirAll(inner, 0o755); err != nil {
		return exitf(exitUsage, "%s %s: %w", flag, dir, plainReason(err))
	}
	return nil
}

// plainReason is an error without the name of a package.
func plainReason(err error) error {
	if e := errors.Unwrap(err); e != nil {
		return e
	}
	return err
}
