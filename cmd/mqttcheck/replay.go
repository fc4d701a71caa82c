package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	fuzzing "github.com/mqttcheck/mqttcheck/fuzz/campaign"
	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/internal/message"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
)

// replayFlags are the flags of replay.
type replayFlags struct {
	times       int
	timeout     time.Duration
	allowRemote bool
	defects     []string
	hooks       hookFlags
	against     string
	conn        connectionFlags
}

func (a *app) replayCommand() *cobra.Command {
	var f replayFlags
	cmd := &cobra.Command{
		Use:     "replay FILE [URL]",
		Short:   "Replay a finding of the fuzzer",
		GroupID: "check",
		Long: "Replays the script of a finding against the broker at URL, or the embedded reference broker,\n" +
			"and reports whether it still happens. A leak or a busy loop needs a broker started with\n" +
			"--start, and a difference needs a second broker (--against). A finding does not contain the\n" +
			"user name and password: pass them again, in the address or with -u and -P.\n\nExit codes:\n  0    it does not happen\n  1    it still happens\n  2    wrong usage, or no such file\n  3    the broker did not answer before the replay",
		Example: "  mqttcheck replay found/findings/crash-process.mqr mqtt://localhost:1883",
		Args:    arguments(1, 2, "replay takes a file written by fuzz --out, and optionally an address such as mqtt://localhost:1883"),
		RunE:    func(cmd *cobra.Command, args []string) error { return a.replay(cmd.Context(), f, args) },
	}
	flags := cmd.Flags()
	flags.IntVar(&f.times, "times", 3, "replay up to `N` times, until the finding happens")
	flags.DurationVar(&f.timeout, "timeout", time.Second, "wait `D` for a response")
	flags.StringArrayVar(&f.defects, "defect", nil, "give the embedded reference broker the defect `NAME` (can be repeated)")
	f.hooks.add(flags)
	flags.StringVar(&f.against, "against", "", "also replay against the broker at `URL`, for a finding that is a difference")
	f.conn.add(flags)
	flags.BoolVar(&f.allowRemote, "allow-remote", false, "replay against a broker on another machine: only with its owner's permission")
	return cmd
}

func (a *app) replay(ctx context.Context, f replayFlags, args []string) error {
	file, err := finding.Load(args[0])
	if err != nil {
		if errors.Is(err, os.ErrNotExist) {
			return exitf(exitUsage, "there is no file %s", args[0])
		}
		return exitf(exitUsage, "%s: %w", args[0], err)
	}
	if f.times < 1 || f.times > 100 {
		return exitf(exitUsage, "--times %d: must be between 1 and 100", f.times)
	}
	to, other, err := f.conn.fuzzed(args[1:], f.against, f.allowRemote)
	if err != nil {
		return err
	}
	if err := f.hooks.check(to.named); err != nil {
		return err
	}
	o, stop, err := f.options(to, other)
	if err != nil {
		return err
	}
	defer stop()
	ctx, abort, release := interruptible(ctx)
	defer release()
	o.Start = a.supervised(f.hooks, to.Target, abort)
	again, err := fuzzing.Replay(ctx, file, o)
	switch {
	case ctx.Err() != nil:
		return exitWith(exitInterrupted)
	case errors.Is(err, fuzzing.ErrNeedsStart), errors.Is(err, fuzzing.ErrNeedsAgainst), errors.Is(err, fuzzing.ErrNoFinding):
		return exitf(exitUsage, "%s: %w", args[0], err)
	case err != nil:
		return exitf(exitBroker, "%s: %s", reports.MaskURL(o.Address.URL), message.Of(err))
	}
	fmt.Fprint(a.stdout, again.Observed)
	if again.Happened {
		fmt.Fprintf(a.stdout, "it still happens: %s %s: %s\n", file.Oracle, message.OneLine(file.Key), message.OneLine(again.About))
		return exitWith(exitFail)
	}
	fmt.Fprintf(a.stdout, "it does not happen: %s %s, replayed %d times\n", file.Oracle, message.OneLine(file.Key), again.Times)
	return nil
}

// replayTime bounds all playings of one command.
const replayTime = 15 * time.Second

// options say on what it is played: on the broker at the address that was given,
// or on the reference broker, which is started here.
func (f replayFlags) options(to, other connection) (fuzzing.ReplayOptions, func(), error) {
	o := fuzzing.ReplayOptions{Patience: f.timeout, Times: f.times, Limit: replayTime}
	stop := func() {}
	o.Address, o.Login = to.Address(), to.login()
	o.Against, o.AsOther = other.optional()
	if to.named {
		if len(f.defects) > 0 {
			return o, stop, exitf(exitUsage, "--defect is for the embedded reference broker: leave the address out")
		}
		return o, stop, nil
	}
	if f.conn.hasLogin() {
		return o, stop, exitf(exitUsage, "-u and -P are for a broker at an address: add a URL")
	}
	if err := vetDefects(f.defects); err != nil {
		return o, stop, err
	}
	b, err := reference.Start(reference.Options{Defects: f.defects})
	if err != nil {
		return o, stop, exitf(exitUnsure, "the embedded reference broker does not start: %w", err)
	}
	o.Address.URL = b.URL()
	return o, func() { _ = b.Close() }, nil
}
