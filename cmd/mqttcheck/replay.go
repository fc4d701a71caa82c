package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/mqttcheck/mqttcheck/fuzz/model"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/scriptrun"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
)

// replayFlags are the flags of replay.
type replayFlags struct {
	fuzzedFlags
	limits            fuzzLimits
	times             int
	timeout           time.Duration
	defects, policies []string
	out               outputFlags
	strict            bool
}

const replayHelp = `Plays scripts against the broker at URL. Without a URL, -h or MQTTCHECK_URL it uses the
embedded reference broker. A PATH is a .mqr file or a folder of them: your own scripts,
reproducers of run, or findings of fuzz --out.

A script is judged by its assertions (must, never) and by the specification. The report says
what could not be judged. docs/scripts.md describes how to write a script.

A finding of the fuzzer is played often enough for the rate at which its file says it recurs.
It fails on any violation, crash or hang, also on another than the one that was found. A warning
fails only with --strict. A leak or a busy loop needs --start, and a difference needs a second broker (--against).

With --start each file meets a fresh broker. Findings and reproducers do not contain the user
name and password: pass them again, in the address or with -u and -P.

Exit codes:
  0    no file failed, apart from the failures in --baseline
  1    an assertion failed, or the broker violated the specification, crashed or hung
  2    wrong usage, or a file that cannot be read or replayed
  3    the broker did not answer before a script
  4    none failed, but a script was inconclusive, such as by a failed set-up
  5    nothing was tested: no script was found, or the broker supports none
  130  interrupted`

const replayExample = `  mqttcheck replay examples mqtt://localhost:1883 --junit scripts.xml
  mqttcheck replay found/findings/crash-process.mqr mqtt://localhost:1883
  mqttcheck replay regressions mqtt://localhost:1899 --start 'mosquitto -p 1899'`

func (a *app) replayCommand() *cobra.Command {
	var f replayFlags
	cmd := &cobra.Command{
		Use:     "replay PATH... [URL]",
		Short:   "Run your own scripts, reproducers and findings of the fuzzer",
		GroupID: "check",
		Long:    replayHelp,
		Example: replayExample,
		Args:    arguments(1, 0, "replay takes a file or folder of .mqr scripts, and optionally an address such as mqtt://localhost:1883"),
		RunE:    func(cmd *cobra.Command, args []string) error { return a.replay(cmd, f, args) },
	}
	flags := cmd.Flags()
	flags.IntVar(&f.times, "times", 3,
		"play a file up to `N` times; without this flag a script is played once, and a finding as its file needs")
	flags.DurationVar(&f.timeout, "timeout", time.Second, "wait `D` for a response")
	flags.StringArrayVar(&f.defects, "defect", nil, defectHelp)
	flags.StringArrayVar(&f.policies, "policy", nil, "set a policy of the embedded reference broker, as `NAME=VALUE` (can be repeated)")
	f.hooks.add(flags)
	flags.StringVar(&f.against, "against", "", "also replay against the broker at `URL`, for a finding that is a difference")
	f.conn.add(flags)
	f.setup.addMethods(flags)
	f.limits.add(cmd)
	f.addReports(flags)
	flags.BoolVar(&f.allowRemote, "allow-remote", false, "replay against a broker on another machine: only with its owner's permission")
	settings.Declare(flags, settings.Shown, "times")
	settings.Declare(flags, settings.Repeated, "timeout", "defect", "policy", "allow-remote")
	settings.Declare(flags, settings.Address, "against")
	return neverSafe(cmd, "sends malformed packets")
}

// replayer is the state of the command replay.
type replayer struct {
	*app
	replayFlags
	files     []replayedFile
	to, other connection
	login     *play.Login
	embedded  reference.Options
	abort     <-chan struct{}
	lines     io.Writer // gets a line for each finding of the fuzzer

	measured model.Measured    // for findings
	profile  preflight.Profile // for scripts
	results  []scriptrun.Result
	gone     bool // a script has ended the broker, and there is no --start
}

func (a *app) replay(cmd *cobra.Command, f replayFlags, args []string) error {
	r := &replayer{app: a, replayFlags: f, lines: a.stdout}
	if err := r.prepare(cmd, args); err != nil {
		return err
	}
	inputs := f.conn.inputs()
	for _, file := range r.files {
		inputs = append(inputs, file.path)
	}
	known, err := f.out.prepare(cmd, inputs)
	if err != nil {
		return err
	}
	info := reports.RunInfo{
		Tool: version(), Command: a.args, Rerun: a.rerun, Started: time.Now(), Strict: f.strict, BaselineFile: f.out.baseline, Known: known,
	}
	ctx, abort, release := interruptible(cmd.Context())
	defer release()
	r.abort = abort
	if err := r.measure(ctx); err != nil {
		return a.reportUntested(f.out, r.to.URL, info.Started, err, reports.JSON)
	}
	if ctx, err = permit.WithBudget(ctx, r.to.Permits); err != nil {
		return exitWith(exitInterrupted)
	}
	unplayed := r.playAll(ctx)
	info.Interrupted = ctx.Err() != nil
	return r.report(cmd, info, unplayed)
}

// prepare checks the files and the flags.
func (r *replayer) prepare(cmd *cobra.Command, args []string) error {
	paths, urls := args, []string(nil)
	if last := len(args) - 1; last > 0 && isAddress(args[last]) {
		paths, urls = args[:last], args[last:]
	}
	paths, err := findingPaths(paths)
	if err != nil {
		return exitf(exitUsage, "%w", err)
	}
	if r.files, err = checkFiles(paths); err != nil {
		return err
	}
	if r.times < 1 || r.times > 100 {
		return exitf(exitUsage, "--times %d: must be between 1 and 100", r.times)
	}
	if !cmd.Flags().Changed("times") {
		r.times = 0
	}
	if slices.Contains(r.out.paths(), "-") {
		r.lines = r.stderr
	}
	if r.to, r.other, r.login, err = r.brokers(urls, r.targetFile); err != nil {
		return err
	}
	if r.hasScripts() {
		err = checkWaits(r.timeout, 0)
	}
	if err := cmp.Or(err, r.vetEmbeddedFlags()); err != nil || !r.to.named {
		return err // the limits are not meant for the embedded broker
	}
	r.to.Permits, err = r.limits.permits(cmd.Name())
	return err
}

// vetEmbeddedFlags checks the flags that are only for the embedded broker, and reads them.
func (r *replayer) vetEmbeddedFlags() (err error) {
	switch {
	case r.to.named && len(r.defects) > 0:
		return exitf(exitUsage, "--defect is for the embedded reference broker: leave the address out")
	case r.to.named && len(r.policies) > 0:
		return exitf(exitUsage, "--policy is for the embedded reference broker: leave the address out")
	}
	r.embedded.Defects = r.defects
	r.embedded.Policies, err = parsePolicies(r.policies)
	return cmp.Or(err, vetDefects(r.defects))
}

func (r *replayer) hasScripts() bool {
	return slices.ContainsFunc(r.files, func(f replayedFile) bool { return f.isScript })
}

// measure measures what the files need to know of the broker.
func (r *replayer) measure(ctx context.Context) (err error) {
	if r.hasScripts() {
		err = r.measureForScripts(ctx)
	}
	if err == nil && slices.ContainsFunc(r.files, func(f replayedFile) bool { return f.isFinding }) {
		r.measured, err = r.measureForReplay(ctx, r.replayFlags, r.to.Target, r.abort)
	}
	return err
}

// playAll plays the files, and returns the error of the first that could not be played.
func (r *replayer) playAll(ctx context.Context) (unplayed error) {
	for _, file := range r.files {
		result, err := r.playFile(ctx, file)
		if ctx.Err() != nil {
			break
		}
		if code, text := exitCode(err); err != nil {
			result.Script = reports.Script{Path: file.path, Verdict: reports.Error, Reason: "not replayed: " + message.OneLine(text)}
			if len(r.files) > 1 {
				err = exitWith(code)
			}
			unplayed = cmp.Or(unplayed, err)
		}
		r.results = append(r.results, result)
		if file.isScript && r.out.display.quiet {
			line := fmt.Sprintf("%s: %s: %s", file.path, result.Verdict, result.Reason)
			fmt.Fprintln(r.lines, message.OneLine(strings.TrimSuffix(line, ": ")))
		}
	}
	return unplayed
}

func (r *replayer) playFile(ctx context.Context, f replayedFile) (result scriptrun.Result, err error) {
	file, err := f.load()
	if err == nil && f.isScript {
		result, err = r.playScript(ctx, file)
	}
	if err != nil || !f.isFinding || result.Verdict == reports.Fail {
		return result, err
	}
	found, err := r.playFinding(ctx, file)
	if !f.isScript || err == nil && grade.Outweighs(record.Verdict(found.Verdict), record.Verdict(result.Verdict)) {
		result = found
	}
	return result, err
}

// startEmbedded starts a reference broker for one file, or for the measurement.
func (r *replayer) startEmbedded(webSocket bool) (*reference.Broker, error) {
	o := r.embedded
	if webSocket {
		o.Listen = []string{"ws://127.0.0.1:0"}
	}
	b, err := reference.Start(o)
	if err != nil {
		return nil, exitf(exitUnsure, "the embedded reference broker does not start: %w", err)
	}
	return b, nil
}
