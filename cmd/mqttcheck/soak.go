package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/engine/files"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/soak"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// soakFlags are the flags of soak: those that it shares with run, and its own.
type soakFlags struct {
	runFlags
	load        soak.Config
	faults      []string
	expect      string
	allowRemote bool
}

const soakExitHelp = `Exit codes:
  0    no guarantee was violated, apart from those in --baseline
  1    a guarantee was violated
  2    wrong usage, configuration, file or output path
  3    the broker cannot be reached, refuses the clients, died or stalled
  4    some messages are undecided, or none was acknowledged
  5    nothing was tested: the broker offers no requested version with QoS 1
  130  interrupted; the results so far are reported`

func (a *app) soakCommand() *cobra.Command {
	var f soakFlags
	cmd := &cobra.Command{
		Use:     "soak [URL]",
		Short:   "Test a broker's delivery guarantees under load and faults",
		GroupID: "check",
		Long: "Clients publish numbered messages at QoS 1 and 2 to plain and shared subscriptions, while\n" +
			"their connections are cut, taken over, stalled and moved between nodes, and while the broker\n" +
			"is restarted if there is --start. Then the faults stop, the queues drain, and the history is\n" +
			"checked: acknowledged messages arrive, those at QoS 2 once, in order, unaltered, and at each\n" +
			"group. Without a URL, -h or MQTTCHECK_URL it tests the embedded reference broker.\n\n" +
			hookHelp + "\n\n" + urlHelp + "\n\n" + soakExitHelp,
		Example: "  mqttcheck soak mqtt://localhost:1883\n  mqttcheck soak mqtt://localhost:1883 --duration 10m --clients 1000 --html soak.html\n" +
			"  mqttcheck soak mqtt://localhost:1899 --start 'my-broker --data $MQTTCHECK_DIR' --expect durable",
		Args: arguments(0, 1, "soak takes one address, such as mqtt://localhost:1883"),
		RunE: func(cmd *cobra.Command, args []string) error { return a.soak(cmd, f, args) },
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.DurationVar(&f.load.Duration, "duration", time.Minute, "keep up the load and the faults for `D`")
	flags.Int64Var(&f.load.Messages, "messages", 0, "end the load earlier, after `N` acknowledged messages")
	flags.Int64Var(&f.load.Seed, "seed", 1, "seed `N` for the choice of faults and their packets")
	flags.IntVar(&f.load.Clients, "clients", 48, "connect `N` clients, six to a pair of topics")
	flags.IntVar(&f.load.Rate, "rate", 0, "publish at most `N` messages per second in all (default: no limit)")
	flags.IntVar(&f.load.Backlog, "backlog", 100, "let at most `N` messages queue up for a Session: no more than the broker's limit")
	flags.StringSliceVar(&f.faults, "faults", nil, "inflict only these `KINDS`: "+faultNames()+", or none (default: all that are possible)")
	flags.StringVar(&f.expect, "expect", "", "with `GUARANTEE` durable, a lost Session and a loss by a kill are failures")
	flags.BoolVar(&f.Strict, "strict", false, "count warnings as failures")
	flags.BoolVar(&f.allowRemote, "allow-remote", false, "allow a broker on another machine; you need permission to put it under load")
	f.conn.add(flags)
	f.addNodes(flags)
	f.hooks.add(flags)
	f.addLoadLimits(cmd)
	flags.StringSliceVarP(&f.Versions, "protocol-version", "V", nil, "`VERSIONS` that clients use: 3.1.1, 5 (default: both)")
	flags.DurationVar(&f.Timeout, "timeout", probe.DefaultTimeout, "wait `D` for an expected packet, and 20 times as long before a message counts as lost")
	flags.DurationVar(&f.Settle, "settle", 0, "wait `D` after each SUBACK (default: --timeout with --node)")
	settings.Declare(flags, settings.Shown, "duration", "messages", "seed", "clients", "rate", "backlog", "faults",
		"expect", "strict", "allow-remote", "protocol-version", "timeout", "settle")
	f.addEmbedded(flags)
	f.addOutputs(flags)
	return neverSafe(cmd, "puts the broker under load")
}

func faultNames() string {
	names := make([]string, len(soak.Faults))
	for i, f := range soak.Faults {
		names[i] = string(f)
	}
	return strings.Join(names, ", ")
}

// soak is the command soak.
func (a *app) soak(cmd *cobra.Command, f soakFlags, args []string) error {
	urls, selectors, err := target.Split(args)
	if err != nil || len(selectors) > 0 {
		return exitf(exitUsage, "%w", cmp.Or(err, errors.New("soak takes no selectors, but an address such as mqtt://localhost:1883")))
	}
	known, err := f.out.prepare(cmd, f.conn.inputs())
	if err := cmp.Or(f.check(), checkWaits(f.Timeout, f.Settle), err); err != nil {
		return err
	}
	info := reports.RunInfo{Tool: version(), Seed: f.load.Seed, Command: a.args, Started: time.Now(), BaselineFile: f.out.baseline, Known: known}
	info.Strict = f.Strict
	stop, err := f.aim(urls)
	if err != nil {
		return err
	}
	defer stop()
	if err := f.readTarget(cmd.Flags().Changed("settle")); err != nil {
		return err
	}
	result, err := a.soakBroker(cmd.Context(), f, info)
	if err != nil {
		return a.reportUntested(f.out, f.URL, info.Started, err, reports.JSON)
	}
	return cmp.Or(f.out.write(cmd, result, files.JSON(f.out.json)), exitWith(result.ExitCode()))
}

// check vets the flags of the load, and completes its configuration.
func (f *soakFlags) check() (err error) {
	c := &f.load
	switch {
	case c.Duration <= 0:
		return fmt.Errorf("--duration %s: write a time above 0, such as 10m", c.Duration)
	case c.Messages < 0:
		return fmt.Errorf("--messages %d: write a number above 0", c.Messages)
	case c.Rate < 0:
		return fmt.Errorf("--rate %d: write a number above 0", c.Rate)
	case c.Clients < soak.MinClients || c.Clients > soak.MaxClients:
		return fmt.Errorf("--clients %d: must be between %d and %d", c.Clients, soak.MinClients, soak.MaxClients)
	case c.Backlog < soak.MinBacklog || c.Backlog > soak.MaxBacklog:
		return fmt.Errorf("--backlog %d: must be between %d and %d", c.Backlog, soak.MinBacklog, soak.MaxBacklog)
	}
	durable, err := expectsDurable(f.expect)
	if err != nil {
		return err
	}
	c.Durable = durable
	if c.Faults, err = f.chosenFaults(); err != nil {
		return err
	}
	c.Versions, err = protocol.Parse(f.Versions)
	return err
}

func (f *soakFlags) chosenFaults() (list []soak.Fault, err error) {
	cannotKill := f.hooks.Start != "" && !f.hooks.CanKill()
	if len(f.faults) == 0 {
		return slices.DeleteFunc(slices.Clone(soak.Faults), func(fault soak.Fault) bool { return fault == "kill" && cannotKill }), nil
	}
	for _, name := range f.faults {
		switch {
		case name == "none" && len(f.faults) == 1:
		case !slices.Contains(soak.Faults, soak.Fault(name)):
			return nil, fmt.Errorf("--faults %q: write some of %s, or none alone", name, faultNames())
		case name == "move" && len(f.Nodes) == 0:
			return nil, errors.New("--faults move needs a cluster: add --node URL")
		case (name == "restart" || name == "kill") && f.hooks.Start == "":
			return nil, fmt.Errorf("--faults %s needs a way to restart the broker: add --start COMMAND", name)
		case name == "kill" && cannotKill:
			return nil, errors.New("--faults kill needs --kill COMMAND beside --stop")
		default:
			list = append(list, soak.Fault(name))
		}
	}
	return list, nil
}

// readTarget makes the target of what aim has found.
func (f *soakFlags) readTarget(settles bool) (err error) {
	t := &f.load.Target
	if *t, err = f.target(); err != nil {
		return err
	}
	if most := f.MaxConnections; most > 0 && most < soak.MinConnections {
		return exitf(exitUsage, "--max-connections %d: a soak test needs at least %d", most, soak.MinConnections)
	}
	if len(t.Nodes) > 1 && !settles {
		t.Settle = t.Timeout
	}
	for _, url := range append([]string{t.URL}, t.Nodes...) {
		if address, _ := target.Parse(url); !f.allowRemote && !address.Local() {
			return exitf(exitUsage, "%s is not on this machine: add --allow-remote if you have permission to put it under load", address.Host)
		}
	}
	return nil
}

// soakBroker takes the broker from its start to its stop.
func (a *app) soakBroker(ctx context.Context, f soakFlags, info reports.RunInfo) (result reports.Result, err error) {
	ctx, abort, release := interruptible(ctx)
	defer release()
	c := f.load
	c.Abort = abort
	broker, err := a.startBroker(ctx, f.hooks, c.Target, abort)
	if err != nil {
		return result, err
	}
	defer broker.Close()
	if broker != nil {
		c.Broker = broker
	}
	show := soakProgress{out: a.stderr, duration: c.Duration}
	if !f.out.display.quiet {
		c.Progress = show.line
	}
	if c.Profile, err = preflight.Run(ctx, c.Target, c.Versions); err == nil {
		info.ID, info.Versions = c.Target.RunID, c.Versions
		info.Target = reports.Target{URL: c.Target.URL, Embedded: f.Origin.Embedded, TimeoutMs: float64(f.Timeout.Milliseconds())}
		info.Target.TopicPrefix, info.Target.IDPrefix = c.Target.TopicPrefix, c.Target.IDPrefix
		info.Broker = describeBroker(c.Profile, c.Versions, f.Name, f.Origin.Embedded)
		result, err = soak.Run(ctx, c, info)
		show.clear()
	}
	if errors.Is(err, soak.ErrPreset) {
		return result, exitf(exitUsage, "%w", err)
	}
	if err != nil {
		return result, exitOfPreflight(ctx, err)
	}
	return result, nil
}

// soakProgress shows how far a soak test is: on a terminal in a line that is written over,
// elsewhere with a line every ten seconds.
type soakProgress struct {
	out              io.Writer
	duration, logged time.Duration
	drawn            bool
}

func (s *soakProgress) line(p soak.Progress) {
	text := soak.Sprintf("%s of %s: %d messages, %.0f/s, %d faults", min(p.Elapsed.Round(time.Second), s.duration), s.duration, p.Acknowledged, p.Rate, p.Faults)
	if p.Violations > 0 {
		text += soak.Sprintf(", %d violations", p.Violations)
	}
	switch {
	case p.Restarting:
		text += "; the broker restarts"
	case p.Draining:
		text += "; draining"
	}
	if p.Overdue >= 5*time.Second {
		text += fmt.Sprintf("; a message is missing for %s", p.Overdue.Round(time.Second))
	}
	switch {
	case layout.IsTerminal(s.out):
		fmt.Fprint(s.out, layout.ClearLine, layout.Clip(text, layout.WidthOf(s.out)-1))
		s.drawn = true
	case s.logged == 0 || p.Elapsed/(10*time.Second) > s.logged/(10*time.Second):
		fmt.Fprintln(s.out, text)
		s.logged = p.Elapsed
	}
}

func (s *soakProgress) clear() {
	if s.drawn {
		fmt.Fprint(s.out, layout.ClearLine)
	}
}
