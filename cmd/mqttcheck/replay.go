package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	fuzzing "github.com/mqttcheck/mqttcheck/fuzz/campaign"
	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
)

// replayFlags are the flags of replay.
type replayFlags struct {
	fuzzedFlags
	limits  fuzzLimits
	times   int
	timeout time.Duration
	quiet   bool
	defects []string
}

const replayHelp = `Replays findings against the broker at URL, or the embedded reference broker. A PATH is a .mqr
file or a folder of them, such as that of fuzz --out. Each script is played often enough for the
rate at which its file says it recurs. It fails on any violation, crash or hang that it sees,
also on another than the one that was found.

With --start each file meets a fresh broker. A leak or a busy loop needs --start, and a
difference needs a second broker (--against). A finding does not contain the user name and
password: pass them again, in the address or with -u and -P.

Exit codes:
  0    none happens
  1    at least one still happens, or the broker fails in another way
  2    wrong usage, or a file that cannot be read or replayed
  3    the broker did not answer before a script
  130  interrupted`

func (a *app) replayCommand() *cobra.Command {
	var f replayFlags
	cmd := &cobra.Command{
		Use:     "replay PATH... [URL]",
		Short:   "Replay findings of the fuzzer",
		GroupID: "check",
		Long:    replayHelp,
		Example: "  mqttcheck replay found/findings/crash-process.mqr mqtt://localhost:1883\n  mqttcheck replay regressions mqtt://localhost:1899 --start 'mosquitto -p 1899'",
		Args:    arguments(1, 0, "replay takes a file or folder written by fuzz --out, and optionally an address such as mqtt://localhost:1883"),
		RunE:    func(cmd *cobra.Command, args []string) error { return a.replay(cmd, f, args) },
	}
	flags := cmd.Flags()
	flags.IntVar(&f.times, "times", 3, "play a script at most `N` times, however often its file says it recurs")
	flags.BoolVarP(&f.quiet, "quiet", "q", false, "print one line for each file, without the packets")
	flags.DurationVar(&f.timeout, "timeout", time.Second, "wait `D` for a response")
	flags.StringArrayVar(&f.defects, "defect", nil, defectHelp)
	f.hooks.add(flags)
	flags.StringVar(&f.against, "against", "", "also replay against the broker at `URL`, for a finding that is a difference")
	f.conn.add(flags)
	f.setup.addMethods(flags)
	f.limits.add(cmd)
	flags.BoolVar(&f.allowRemote, "allow-remote", false, "replay against a broker on another machine: only with its owner's permission")
	settings.Declare(flags, settings.Shown, "times", "quiet")
	settings.Declare(flags, settings.Repeated, "timeout", "defect", "allow-remote")
	settings.Declare(flags, settings.Address, "against")
	return neverSafe(cmd, "sends malformed packets")
}

// isAddress tells whether an argument of replay that follows the first is an address and no path.
func isAddress(arg string) bool {
	_, err := os.Stat(arg)
	return strings.Contains(arg, "://") || err != nil && !strings.HasSuffix(arg, finding.Extension) && !strings.ContainsAny(arg, `/\`)
}

func (a *app) replay(cmd *cobra.Command, f replayFlags, args []string) error {
	paths, urls := args, []string(nil)
	if last := len(args) - 1; last > 0 && isAddress(args[last]) {
		paths, urls = args[:last], args[last:]
	}
	paths, err := findingPaths(paths)
	if err != nil {
		return exitf(exitUsage, "%w", err)
	}
	for _, path := range paths { // all are checked before the first is played
		if _, err := finding.Load(path); err != nil {
			return exitf(exitUsage, "%s: %w", path, err)
		}
	}
	if f.times < 1 || f.times > 100 {
		return exitf(exitUsage, "--times %d: must be between 1 and 100", f.times)
	}
	to, other, login, err := f.brokers(urls, a.targetFile)
	if err := cmp.Or(err, f.vet(to)); err != nil {
		return err
	}
	if to.named { // the limits are not meant for the embedded broker
		if to.Permits, err = f.limits.permits(cmd.Name()); err != nil {
			return err
		}
	}
	ctx, abort, release := interruptible(cmd.Context())
	defer release()
	o := fuzzing.ReplayOptions{Address: to.Address(), Login: login, Patience: f.timeout, Start: a.supervised(f.hooks, to.Target, abort)}
	if o.Against, o.AsOther = other.optional(); cmd.Flags().Changed("times") {
		o.Times = f.times
	}
	if o.Measured, err = a.measureForReplay(ctx, f, to.Target, abort); err != nil {
		return err
	}
	if ctx, err = permit.WithBudget(ctx, to.Permits); err != nil {
		return exitWith(exitInterrupted)
	}
	happened, unplayed := 0, 0
	var failed error
	for _, path := range paths {
		if len(paths) > 1 {
			fmt.Fprintf(a.stdout, "%s: ", message.OneLine(path))
		}
		still, err := a.replayFile(ctx, f, o, path, len(paths) > 1)
		switch code, text := exitCode(err); {
		case ctx.Err() != nil:
			return exitWith(exitInterrupted)
		case err != nil && len(paths) == 1:
			return err
		case err != nil:
			fmt.Fprintln(a.stdout, "not replayed:", message.OneLine(text))
			failed, unplayed = cmp.Or(failed, exitWith(code)), unplayed+1
		case still:
			happened++
		}
	}
	if len(paths) != 1 {
		fmt.Fprintf(a.stdout, "%d files: %d failed, %d passed, %d not replayed\n", len(paths), happened, len(paths)-happened-unplayed, unplayed)
	}
	if happened > 0 {
		return exitWith(exitFail)
	}
	return failed
}

// findingPaths returns the files that the arguments name, and the findings in the folders among them.
func findingPaths(args []string) (paths []string, err error) {
	for _, arg := range args {
		info, err := os.Stat(arg)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil, fmt.Errorf("there is no file %s", arg)
		case err != nil || !info.IsDir():
			paths = append(paths, arg)
			continue
		}
		// With the separator a link to a folder is followed.
		err = filepath.WalkDir(arg+string(filepath.Separator), func(path string, d fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case d.IsDir() && d.Name() == "conversations" && filepath.Clean(path) != filepath.Clean(arg): // of a corpus
				return fs.SkipDir
			case !d.IsDir() && strings.HasSuffix(path, finding.Extension) && !strings.HasPrefix(d.Name(), "."):
				paths = append(paths, path)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return slices.Compact(paths), nil
}

// vet checks the flags that depend on whether there is an address.
func (f replayFlags) vet(to connection) error {
	if to.named && len(f.defects) > 0 {
		return exitf(exitUsage, "--defect is for the embedded reference broker: leave the address out")
	}
	return vetDefects(f.defects)
}

// replayFile replays one finding and says what came of it. Without an address it meets a
// reference broker of its own. Among others, its packets are shown only if it fails.
func (a *app) replayFile(ctx context.Context, f replayFlags, o fuzzing.ReplayOptions, path string, among bool) (happened bool, err error) {
	file, err := finding.Load(path)
	if err != nil {
		return false, exitf(exitUsage, "%s: %w", path, err)
	}
	var on string
	if o.Address.URL == "" {
		on = " (on " + embeddedName + ")"
		embedded := reference.Options{Defects: f.defects}
		if file.Script.Framed() {
			embedded.Listen = []string{"ws://127.0.0.1:0"}
		}
		b, err := reference.Start(embedded)
		if err != nil {
			return false, exitf(exitUnsure, "the embedded reference broker does not start: %w", err)
		}
		defer b.Close()
		o.Address.URL = b.URL()
	}
	again, err := fuzzing.Replay(ctx, file, o)
	switch {
	case errors.Is(err, fuzzing.ErrNeedsStart), errors.Is(err, fuzzing.ErrNeedsAgainst), errors.Is(err, fuzzing.ErrNoFinding),
		errors.Is(err, fuzzing.ErrNeedsRestart), errors.Is(err, fuzzing.ErrNeedsWebSocket), errors.Is(err, fuzzing.ErrNeedsConnections):
		return false, exitf(exitUsage, "%s: %w", path, err)
	case err != nil:
		return false, exitf(exitBroker, "%s: %s", reports.MaskURL(o.Address.URL), message.Of(err))
	}
	name := message.OneLine(file.Oracle + " " + file.Key)
	verdict := fmt.Sprintf("it does not happen: %s, replayed %d times", name, again.Times)
	if again.Other {
		verdict = fmt.Sprintf("the broker fails in another way: %s", message.OneLine(again.About))
	} else if again.Happened {
		verdict = fmt.Sprintf("it still happens: %s: %s", name, message.OneLine(again.About))
	}
	verdict += on + "\n"
	switch {
	case f.quiet || among && !again.Happened:
		fmt.Fprint(a.stdout, verdict)
	case among:
		fmt.Fprint(a.stdout, verdict, again.Observed, "\n")
	default:
		fmt.Fprint(a.stdout, again.Observed, verdict)
	}
	return again.Happened, nil
}
