package main

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/cli/embedded"
	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// runFlags are the flags of run. Most are fields of the configuration.
type runFlags struct {
	runner.Config
	conn     connectionFlags
	hooks    hookFlags
	defects  []string
	policies []string
	out      outputFlags
	setup    setupFlags
}

// urlHelp explains the addresses.
const urlHelp = `URL is one of, with the usual port where none is given:
  mqtt://[USER:PASSWORD@]HOST[:1883]        TCP
  mqtts://[USER:PASSWORD@]HOST[:8883]       TLS
  ws://[USER:PASSWORD@]HOST[:80][/mqtt]     WebSocket
  wss://[USER:PASSWORD@]HOST[:443][/mqtt]   WebSocket over TLS
  unix://[USER:PASSWORD@]/PATH              Unix socket`

func (a *app) runCommand() *cobra.Command {
	var f runFlags
	cmd := &cobra.Command{
		Use:     "run [URL] [SELECTOR...]",
		Short:   "Test a broker, statement by statement",
		GroupID: "check",
		Long: "Tests the broker at URL. Without a URL, -h or MQTTCHECK_URL it tests the embedded\n" +
			"reference broker, with all its variants. Selectors limit the run to the checks of a\n" +
			"version (v5), section (v5/3.3) or statement (v5/MQTT-3.3.1-4), to a family of generated\n" +
			"scenarios (v5/journey), or to one check or scenario by its id.\n\n" +
			hookHelp + "\n\n" + urlHelp + "\n\n" + exitHelp,
		Example: "  mqttcheck run\n  mqttcheck run mqtt://localhost:1883 -V 3.1.1 --html report.html\n  mqttcheck run mqtt://localhost v311/3.3 v311/MQTT-4.7.2-1\n  mqttcheck run mqtts://localhost --cafile ca.pem --also ws://localhost:8080/mqtt\n  mqttcheck run mqtt://localhost:1899 --start 'mosquitto -p 1899'",
		RunE:    func(cmd *cobra.Command, args []string) error { return a.run(cmd, f, args) },
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	f.conn.add(flags)
	f.addAlso(flags)
	f.addNodes(flags)
	f.hooks.add(flags)
	flags.BoolVar(&f.Exclusive, "exclusive", false, "no other client uses the broker: also run the checks that could disturb one (implied by --start)")
	settings.Declare(flags, settings.Repeated, "exclusive")
	f.addLimits(cmd)
	f.setup.add(flags)
	flags.StringSliceVarP(&f.Versions, "protocol-version", "V", nil, "`VERSIONS` to check: 3.1.1, 5 (default: both)")
	flags.StringArrayVar(&f.Skip, "skip", nil, "skip the checks that `SELECTOR` matches (can be repeated)")
	flags.StringVar((*string)(&f.Depth), "depth", string(probe.DepthDefault), "`DEPTH` of the run: quick skips most scenarios and timers, deep adds more scenarios and --slow")
	flags.DurationVar(&f.MaxTime, "max-time", 0, "end the run after `D` (default: 10m; 90m with --slow, 12h with a limit on connections)")
	flags.BoolVar(&f.FailFast, "fail-fast", false, "end the run at the first failure that the baseline does not accept")
	flags.BoolVar(&f.NoReduce, "no-reduce", false, "do not reduce the exchange of each new failure on the broker")
	flags.IntVar(&f.Procs, "procs", 0, "run at most `N` checks at a time (default: chosen for this machine)")
	flags.DurationVar(&f.Second, "second", 0, "make a protocol second last `D` on the embedded reference broker")
	_ = flags.MarkHidden("second")
	flags.DurationVar(&f.Timeout, "timeout", probe.DefaultTimeout, "wait `D` for an expected packet")
	flags.DurationVar(&f.Settle, "settle", 0, "wait `D` for the other nodes of a cluster to learn of a step (default with --node: measured)")
	flags.Int64Var(&f.Seed, "seed", 1, "seed `N` for the order of --shuffle")
	flags.BoolVar(&f.Shuffle, "shuffle", false, "run the checks in a random order, given by --seed")
	flags.BoolVar(&f.Slow, "slow", false, "also run checks that wait longer than three seconds")
	flags.BoolVar(&f.Strict, "strict", false, "count warnings as failures")
	settings.Declare(flags, settings.Shown, "protocol-version", "skip", "procs", "max-time", "fail-fast", "no-reduce")
	settings.Declare(flags, settings.Repeated, "depth", "second", "timeout", "settle", "seed", "shuffle", "slow", "strict")
	f.addEmbedded(flags)
	f.addOutputs(flags)
	addReproducers(flags, &f.Reports.Reproducers)
	return cmd
}

// addAlso adds the flag that names further listeners of the broker.
func (f *runFlags) addAlso(flags *pflag.FlagSet) {
	flags.StringArrayVar(&f.Also, "also", nil,
		"`URL` of another listener of the same broker, such as ws://HOST:PORT/mqtt (can be repeated)")
	settings.Declare(flags, settings.Address, "also")
}

const defectHelp = "give the embedded reference broker the defect `NAME` (can be repeated)"

// addEmbedded adds the flags that set up the embedded broker.
func (f *runFlags) addEmbedded(flags *pflag.FlagSet) {
	flags.StringArrayVar(&f.defects, "defect", nil, defectHelp)
	flags.StringArrayVar(&f.policies, "policy", nil, "set a policy of the embedded reference broker, as `NAME=VALUE` (can be repeated)")
	settings.Declare(flags, settings.Repeated, "defect", "policy")
}

// addOutputs adds the flags with which run and soak report.
func (f *runFlags) addOutputs(flags *pflag.FlagSet) {
	flags.StringVar(&f.Name, "name", "", "call the broker `NAME` in the reports (default: its $SYS/broker/version)")
	settings.Declare(flags, settings.Shown, "name")
	f.out.add(flags)
}

// run is the command run.
func (a *app) run(cmd *cobra.Command, f runFlags, args []string) error {
	urls, selectors, err := target.Split(args)
	if err != nil {
		return exitf(exitUsage, "%w", withSearchHint(err, args, "list"))
	}
	for _, s := range selectors {
		f.Select = append(f.Select, s.Text)
	}
	if err := cmp.Or(f.out.check(cmd, f.conn.inputs()), vetReproducers(cmd, f.Reports.Reproducers)); err != nil {
		return err
	}
	if f.Timeout == 0 { // for the runner that would be the default
		return exitf(exitUsage, "--timeout 0s: must be between 50ms and 1m")
	}
	if f.MaxTime == 0 && cmd.Flags().Changed("max-time") {
		return exitf(exitUsage, "--max-time 0s: write a time above 0, such as 10m")
	}
	if !cmd.Flags().Changed("timeout") { // the default depends on the depth
		f.Timeout = 0
	}
	f.Baseline = f.out.baseline
	reproducers := f.Reports.Reproducers
	f.Reports = f.out.files()
	f.Reports.Reproducers = reproducers
	if err := f.setup.into(&f.Config, a.targetFile); err != nil {
		return exitf(exitUsage, "%w", err)
	}
	stop, err := f.aim(urls)
	if err != nil {
		return err
	}
	defer stop()
	if f.Origin.Embedded && f.setup.given(a.targetFile) {
		return exitf(exitUsage, "variants, users and Authentication Methods are for a broker at an address: give its URL")
	}

	ctx, abort, release := interruptible(cmd.Context())
	defer release()
	f.Start, f.Stop, f.Kill, f.StartTimeout = f.hooks.Start, f.hooks.Stop, f.hooks.Kill, f.hooks.Timeout
	f.Abort, f.Progress, f.Quiet = abort, a.stderr, f.out.display.quiet
	f.Origin.Version, f.Origin.Command, f.Origin.Rerun = version(), a.args, a.rerun
	embedded.CheckScripts(&f.Config)
	result, err := runner.Run(ctx, f.Config)
	return f.out.conclude(cmd, result, err)
}

// exitOf gives an error of the runner its exit code.
func exitOf(err error) error {
	switch {
	case errors.Is(err, context.Canceled):
		return exitWith(exitInterrupted)
	case errors.Is(err, runner.ErrConfig):
		return exitf(exitUsage, "%w", err)
	case errors.Is(err, runner.ErrNoBroker):
		return exitf(exitBroker, "%w", err)
	case errors.Is(err, runner.ErrNoChecks):
		return exitf(exitNothing, "%w", err)
	}
	return exitf(exitUnsure, "%w", err)
}

// aim points the configuration at the broker at an address or, without one, at the
// embedded broker. The function that it returns stops the embedded one.
func (f *runFlags) aim(urls []string) (stop func(), err error) {
	further, err := target.Also(f.Also)
	if err != nil {
		return nil, exitf(exitUsage, "%w", err)
	}
	nodes, err := f.nodes()
	if err != nil {
		return nil, err
	}
	to, err := f.conn.resolve(f.orFirstNode(urls), "", slices.Concat(further, nodes, variantAddresses(f.Variants))...)
	if err != nil {
		return nil, err
	}
	if err := f.hooks.check(to.named); err != nil {
		return nil, err
	}
	f.URL, f.Username, f.Password, f.TLS, f.Headers = to.URL, to.Username, string(to.Password), to.TLS, to.Headers
	f.TopicPrefix, f.IDPrefix = to.TopicPrefix, to.IDPrefix
	if !to.named {
		return f.startEmbedded()
	}
	switch {
	case f.Second != 0:
		return nil, exitf(exitUsage, "--second is for the embedded reference broker: leave the address out")
	case len(f.defects) > 0:
		return nil, exitf(exitUsage, "--defect is for the embedded reference broker: leave the address out")
	case len(f.policies) > 0:
		return nil, exitf(exitUsage, "--policy is for the embedded reference broker: leave the address out")
	}
	return func() {}, nil
}

func (f *runFlags) startEmbedded() (stop func(), err error) {
	switch {
	case len(f.Also) > 0:
		return nil, exitf(exitUsage, "--also is for a broker at an address: the embedded one has all listeners")
	case f.Second < 0:
		return nil, exitf(exitUsage, "--second %s: write a time above 0", f.Second)
	}
	policies, err := parsePolicies(f.policies)
	if err != nil {
		return nil, err
	}
	if err := vetDefects(f.defects); err != nil {
		return nil, err
	}
	fleet, err := embedded.Start(&f.Config, f.defects, policies)
	if err != nil {
		return nil, exitf(exitUnsure, "the embedded reference broker does not start: %w", err)
	}
	return func() { _ = fleet.Close() }, nil
}
