package main

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/engine/manners"
	"github.com/mqttcheck/mqttcheck/internal/guard"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// addLimits adds the flags that spare a broker, for run and probe.
func (f *runFlags) addLimits(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.BoolVar(&f.Safe, "safe", false, "for a broker in use: send only valid packets, below the prefixes, and skip the other checks")
	settings.Declare(flags, settings.Repeated, "safe")
	f.addLoadLimits(cmd)
}

// addLoadLimits adds the limits that soak has too.
func (f *runFlags) addLoadLimits(cmd *cobra.Command) {
	addLimitFlags(cmd, &f.Preset, &f.MaxConnections, &f.ConnectRate, &f.ReconnectGap)
}

func addLimitFlags(cmd *cobra.Command, preset *string, connections, rate *int, gap *time.Duration) {
	flags := cmd.Flags()
	flags.StringVar(preset, "preset", "", "keep to the documented limits of `SERVICE`: "+strings.Join(manners.Presets(), ", "))
	flags.IntVar(connections, "max-connections", 0, "keep at most `N` connections open at a time (default: no limit)")
	flags.IntVar(rate, "connect-rate", 0, "open at most `N` connections in any second (default: no limit)")
	flags.DurationVar(gap, "reconnect-gap", 0, "wait `D` before a Client Identifier connects again (default: as measured)")
	settings.Declare(flags, settings.Repeated, "preset", "max-connections", "connect-rate", "reconnect-gap")
	_ = cmd.RegisterFlagCompletionFunc("preset", cobra.FixedCompletions(manners.Presets(), cobra.ShellCompDirectiveNoFileComp))
}

// fuzzLimits are the limits of fuzz and replay.
type fuzzLimits struct{ manners.Settings }

func (l *fuzzLimits) add(cmd *cobra.Command) {
	addLimitFlags(cmd, &l.Preset, &l.MaxConnections, &l.ConnectRate, &l.ReconnectGap)
	cmd.Flags().Lookup("preset").Usage = "keep to the limits of `SERVICE` on connections, and refuse one that also limits packets"
	cmd.Flags().Lookup("reconnect-gap").Usage = "refuse to run if `D` is above 0, since scripts reconnect at once"
}

// permits returns the pool for all connections of a command, or says which limit it cannot keep to.
func (l fuzzLimits) permits(command string) (*permit.Pool, error) {
	const least = script.MaxClients + permit.HealthConnections
	const remedy = "use a broker without that limit, and give"
	t, err := l.Apply(probe.Target{})
	switch {
	case err != nil:
		return nil, exitf(exitUsage, "%w", err)
	case t.Rules.Service != guard.Service{Preset: l.Preset}:
		return nil, exitf(exitUsage, "%s sends packets that --preset %s rules out: %s --preset=", command, l.Preset, remedy)
	case t.ReconnectGap > 0:
		return nil, exitf(exitUsage, "%s reconnects at once, which --reconnect-gap rules out: %s --reconnect-gap 0", command, remedy)
	case l.MaxConnections > 0 && l.MaxConnections < least:
		return nil, exitf(exitUsage, "--max-connections %d: %s needs at least %d", l.MaxConnections, command, least)
	}
	return t.Permits, nil
}

func (f *runFlags) manners() manners.Settings {
	return manners.Settings{Safe: f.Safe, Preset: f.Preset, MaxConnections: f.MaxConnections, ConnectRate: f.ConnectRate, ReconnectGap: f.ReconnectGap}
}

// neverSafe makes a command refuse --safe. Without the flag it would pass over that key in a
// target file, and harm the broker that the file protects.
func neverSafe(cmd *cobra.Command, harm string) *cobra.Command {
	safe, run := cmd.Flags().Bool("safe", false, "refuse to run"), cmd.RunE
	_ = cmd.Flags().MarkHidden("safe")
	settings.Declare(cmd.Flags(), settings.Shown, "safe")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *safe {
			return exitf(exitUsage, "%s %s, which --safe rules out: use a broker that nobody depends on", cmd.Name(), harm)
		}
		return run(cmd, args)
	}
	return cmd
}
