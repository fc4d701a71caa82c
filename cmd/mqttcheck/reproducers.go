package main

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
)

// addReproducers adds the flag --reproducers.
func addReproducers(flags *pflag.FlagSet, dir *string) {
	flags.StringVar(dir, "reproducers", "", "write a script, an issue text and a Python file for each failure to the folder `DIR`")
	settings.Declare(flags, settings.Shown, "reproducers")
}

// vetReproducers refuses --reproducers without a folder.
func vetReproducers(cmd *cobra.Command, dir string) error {
	if dir == "" && cmd.Flags().Changed("reproducers") {
		return exitf(exitUsage, "--reproducers needs the path of a folder")
	}
	return nil
}
