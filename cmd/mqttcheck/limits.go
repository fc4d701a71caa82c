package main

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/engine/manners"
)

// addLimits adds the flags that spare a broker, for run and probe.
func (f *runFlags) addLimits(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.BoolVar(&f.Safe, "safe", false, "for a broker in use: send only valid packets, below the prefixes, and skip the other checks")
	flags.StringVar(&f.Preset, "preset", "", "keep to the documented limits of `SERVICE`: "+strings.Join(manners.Presets(), ", "))
	settings.Declare(flags, settings.Repeated, "safe", "preset")
	f.addConnectionLimits(flags)
	_ = cmd.RegisterFlagCompletionFunc("preset", cobra.FixedCompletions(manners.Presets(), cobra.ShellCompDirectiveNoFileComp))
}

// addConnectionLimits adds those that soak has too.
func (f *runFlags) addConnectionLimits(flags *pflag.FlagSet) {
	flags.IntVar(&f.MaxConnections, "max-connections", 0, "keep at most `N` connections open at a time (default: no limit)")
	flags.IntVar(&f.ConnectRate, "connect-rate", 0, "open at most `N` connections in any second (default: no limit)")
	flags.DurationVar(&f.ReconnectGap, "reconnect-gap", 0, "wait `D` before a Client Identifier connects again (default: as measured)")
	settings.Declare(flags, settings.Repeated, "max-connections", "connect-rate", "reconnect-gap")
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
