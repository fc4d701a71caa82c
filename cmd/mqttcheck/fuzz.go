package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	fuzzing "github.com/mqttcheck/mqttcheck/fuzz/campaign"
	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/internal/files"
	"github.com/mqttcheck/mqttcheck/internal/message"
	"github.com/mqttcheck/mqttcheck/internal/preflight"
	"github.com/mqttcheck/mqttcheck/internal/protocol"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// fuzzFlags are the flags of fuzz.
type fuzzFlags struct {
	hooks          hookFlags
	against        string
	duration       time.Duration
	most           uint64
	seed, first    uint64
	workers        int
	rate           float64
	dir, corpus    string
	json, html     string
	allowRemote    bool
	versions       []string
	patience, slim time.Duration
	conn           connectionFlags
}

const fuzzHelp = "Runs generated test cases against the broker at URL: valid ones, and ones in which a client\nviolates the protocol. It looks for crashes, hangs, leaks, malformed packets, and responses or\ndeliveries that the specification does not allow. Each finding is minimised and saved as a\nscript for mqttcheck replay.\n\nWith --start, mqttcheck starts the broker and restarts it after a crash, so the campaign\ncontinues and the crashing input is minimised. Without it, a crash ends the campaign, and\nleaks and busy loops are not detected.\n\nWith --against, the same test cases run on a second broker, and differences in behaviour that\nthe specification defines are reported too. With --corpus, a later campaign with the same seed\ncontinues where this one ends.\n\nA user name and password, from the address or from -u and -P, are added to each CONNECT as it\nis sent. They are never saved, so pass them to mqttcheck replay again. The broker of --against\nuses the credentials in its own address.\n\nExit codes:\n  0    nothing was found\n  1    at least one finding\n  2    wrong usage, or a folder or file that cannot be written\n  3    the broker never answered\n  130  interrupted; all findings are saved"

func (a *app) fuzzCommand() *cobra.Command {
	var f fuzzFlags
	cmd := &cobra.Command{
		Use:     "fuzz URL",
		Short:   "Fuzz a broker for crashes, hangs and wrong responses",
		GroupID: "check",
		Long:    fuzzHelp,
		Example: "  mqttcheck fuzz mqtt://localhost:1883 --duration 5m --out found\n  mqttcheck fuzz mqtt://localhost:1899 --start 'mosquitto -p 1899' --out found",
		Args:    arguments(0, 1, fuzzTakes),
		RunE:    func(cmd *cobra.Command, args []string) error { return a.fuzz(cmd.Context(), f, args) },
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	f.hooks.add(flags)
	flags.StringVar(&f.against, "against", "", "also run the test cases on the broker at `URL`, and report differences")
	flags.DurationVar(&f.duration, "duration", time.Minute, "run for `D`")
	flags.Uint64Var(&f.most, "max-conversations", 0, "run at most `N` test cases (default: no limit)")
	flags.Uint64Var(&f.seed, "seed", 1, "generate the test cases from the seed `N`")
	flags.Uint64Var(&f.first, "first", 0, "start at test case `N`, to split a campaign between machines")
	flags.IntVar(&f.workers, "workers", 4, "run `N` test cases at a time")
	flags.Float64Var(&f.rate, "rate", 0, "run at most `N` test cases per second (default: no limit)")
	flags.StringVar(&f.dir, "out", "", "save the findings in `DIR`/findings")
	flags.StringVar(&f.corpus, "corpus", "", "save test cases with new behaviour in `DIR`, and resume from those already there")
	flags.StringVar(&f.json, "json", "", "write the summary to `FILE`")
	flags.StringVar(&f.html, "html", "", "write the summary to `FILE` as HTML")
	flags.StringSliceVarP(&f.versions, "protocol-version", "V", nil, "MQTT `VERSIONS` to use: 3.1.1, 5 (default: those that the broker offers)")
	flags.DurationVar(&f.patience, "timeout", 2*time.Second, "wait `D` for a response")
	flags.DurationVar(&f.slim, "shrink", 20*time.Second, "spend at most `D` minimising each finding")
	f.conn.add(flags)
	flags.BoolVar(&f.allowRemote, "allow-remote", false, "fuzz a broker on another machine: only with its owner's permission")
	cmd.AddCommand(a.fuzzMergeCommand())
	return cmd
}

const fuzzTakes = "fuzz takes one address, such as mqtt://localhost:1883"

// fuzz runs a campaign.
func (a *app) fuzz(ctx context.Context, f fuzzFlags, urls []string) error {
	if err := f.vet(); err != nil {
		return err
	}
	to, other, err := f.conn.fuzzed(urls, f.against, f.allowRemote)
	if err != nil {
		return err
	}
	if !to.named {
		return exitf(exitUsage, fuzzTakes)
	}
	address := to.address
	if err := f.outputs(); err != nil {
		return err
	}
	if err := f.hooks.check(true); err != nil {
		return err
	}
	ctx, abort, release := interruptible(ctx)
	defer release()
	o := fuzzing.Options{
		Address: to.Address(), Login: to.login(), Broker: reports.MaskURL(address.URL()), Seed: f.seed, First: f.first, Most: f.most, Duration: f.duration, Workers: f.workers, Rate: f.rate,
		Dir: f.dir, Corpus: f.corpus, Patience: f.patience, Shrink: f.slim, Found: a.tellFinding, Progress: a.tellProgress,
		Start: a.supervised(f.hooks, to.Target, abort),
	}
	o.Against, o.AsOther = other.optional()
	if o.Versions, err = f.spoken(ctx, to.Target); err != nil {
		return err
	}
	s, err := fuzzing.Run(ctx, o)
	if errors.Is(err, fuzzing.ErrCorpus) {
		return exitf(exitUsage, "%s", message.Of(err))
	}
	if err != nil && ctx.Err() == nil {
		return exitf(exitBroker, "cannot fuzz %s: %s", reports.MaskURL(address.URL()), message.Of(plainReason(err)))
	}
	a.tellSummary(s, address.URL(), f.hooks.Start != "")
	if err := f.write(s, address.URL()); err != nil {
		return exitf(exitUsage, "%w", err)
	}
	switch {
	case ctx.Err() != nil:
		return exitWith(exitInterrupted)
	case len(s.Findings) > 0:
		return exitWith(exitFail)
	}
	return nil
}

// write writes the summary to the files that were asked for.
func (f fuzzFlags) write(s fuzzing.Summary, url string) error {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetIndent("", "  ")
	if err := e.Encode(map[string]any{"schemaVersion": 1, "broker": reports.MaskURL(url), "seed": f.seed, "summary": s}); err != nil {
		return err
	}
	if f.json != "" {
		if err := reports.WriteFile(f.json, func(w io.Writer) error { _, err := w.Write(b.Bytes()); return err }); err != nil {
			return err
		}
	}
	if f.html == "" {
		return nil
	}
	return reports.WriteFile(f.html, func(w io.Writer) error { return reports.FuzzHTML(w, b.Bytes()) })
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
	case f.patience < 50*time.Millisecond || f.patience > time.Minute:
		return exitf(exitUsage, "--timeout %s: must be between 50ms and 1m", f.patience)
	}
	return nil
}

// outputs checks where the results go, and makes the folders of the findings and
// of the corpus.
func (f fuzzFlags) outputs() error {
	if err := files.Check(f.conn.inputs(), []string{f.json, f.html}); err != nil {
		return err
	}
	if err := makeFolder("--out", f.dir, fuzzing.FindingsDir(f.dir)); err != nil {
		return err
	}
	return makeFolder("--corpus", f.corpus, f.corpus)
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

// spoken returns the versions to speak: those that were asked for, and of a broker
// that runs already those that it offers. One that is yet to be started is asked
// by the campaign.
func (f fuzzFlags) spoken(ctx context.Context, t probe.Target) ([]wire.Version, error) {
	asked, err := protocol.Parse(f.versions)
	if err != nil {
		return nil, err
	}
	offered := map[string]bool{}
	for _, key := range asked {
		offered[key] = true
	}
	if f.hooks.Start == "" {
		t.Timeout = f.patience
		found, err := preflight.Reach(ctx, t, asked)
		switch {
		case ctx.Err() != nil:
			return nil, exitWith(exitInterrupted)
		case errors.Is(err, preflight.ErrNoVersion):
			return nil, exitf(exitNothing, "%w", err)
		case err != nil:
			return nil, exitf(exitBroker, "%w", err)
		}
		offered = found.Offered
	}
	var list []wire.Version
	for _, v := range protocol.All {
		if offered[v.Key] {
			list = append(list, v.Wire)
		}
	}
	return list, nil
}

// plainReason is an error without the name of a package.
func plainReason(err error) error {
	if e := errors.Unwrap(err); e != nil {
		return e
	}
	return err
}

func (a *app) tellFinding(f finding.File) {
	fmt.Fprintf(a.stderr, "found %s: %s (%d packets, %d bytes, %s)\n", f.Name(), message.OneLine(f.About), f.Script.Packets(), f.Script.Size(), f.Minimised)
}

func (a *app) tellProgress(s fuzzing.Summary) {
	fmt.Fprintf(a.stderr, "%5.0f s  %d test cases, %d packets, %d situations, %d findings\n", s.Seconds, s.Conversations, s.Packets, s.Cells, len(s.Findings))
}

// tellSummary prints what was done, as the data of the command.
func (a *app) tellSummary(s fuzzing.Summary, url string, started bool) {
	w, broker := a.stdout, reports.MaskURL(url)
	if started { // it is gone by then
		broker += " --start COMMAND"
	}
	fmt.Fprintf(w, "%s: %d test cases in %.1f s (%.0f per second), %d packets sent, %d received, %d situations\n",
		reports.MaskURL(url), s.Conversations, s.Seconds, float64(s.Conversations)/max(s.Seconds, 0.001), s.Packets, s.Received, s.Cells)
	fmt.Fprintf(w, "  %.1f %% of the time was spent in timeouts\n", 100*s.Idle)
	for _, line := range s.Profile {
		fmt.Fprintln(w, "  saw", line)
	}
	for _, note := range s.Notes {
		fmt.Fprintln(w, "  note:", message.OneLine(note))
	}
	if s.Restarts > 0 {
		fmt.Fprintf(w, "  the broker was restarted %d times\n", s.Restarts)
	}
	if s.Ended != "" {
		fmt.Fprintln(w, "  ended early:", message.OneLine(s.Ended))
	}
	for _, f := range s.Findings {
		fmt.Fprintf(w, "\n%s %s (test case %s, seen %d times)\n  %s\n", f.Oracle, message.OneLine(f.Key), f.Seed, s.Seen[f.Oracle+"-"+f.Key], message.OneLine(f.About))
		if f.File != "" {
			fmt.Fprintf(w, "  replay it: mqttcheck replay %s %s\n", f.File, broker)
		}
	}
	if len(s.Findings) == 0 {
		fmt.Fprintln(w, "nothing found")
	}
}

// fuzzMergeCommand puts the findings of several campaigns into one folder.
func (a *app) fuzzMergeCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "merge OUT DIR...",
		Short:   "Merge the findings of several campaigns into one folder",
		Example: "  mqttcheck fuzz merge all machine-1 machine-2",
		Args:    arguments(2, 0, "fuzz merge takes an output folder and at least one input folder"),
		RunE: func(_ *cobra.Command, args []string) error {
			if err := (fuzzFlags{dir: args[0]}).outputs(); err != nil {
				return err
			}
			n, err := fuzzing.Merge(args[0], args[1:])
			if err != nil {
				return exitf(exitUsage, "%w", err)
			}
			fmt.Fprintf(a.stdout, "%d findings in %s\n", n, fuzzing.FindingsDir(args[0]))
			return nil
		},
	}
}
