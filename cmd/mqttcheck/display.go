package main

import (
	"errors"
	"io"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/reports"
)

// displayFlags choose what run and report print of a result.
type displayFlags struct{ verbose, quiet, annotations bool }

func (d *displayFlags) add(flags *pflag.FlagSet) {
	flags.BoolVarP(&d.verbose, "verbose", "v", false, "print every finding, statement and observation in full, with the bytes of marked packets")
	flags.BoolVarP(&d.quiet, "quiet", "q", false, "print only the verdict, on one line")
	flags.BoolVar(&d.annotations, "annotations", false, "also print the new failures and the verdict as annotations for GitHub Actions")
	settings.Declare(flags, settings.Shown, "verbose", "quiet", "annotations")
}

func (d displayFlags) check() error {
	if d.verbose && d.quiet {
		return exitf(exitUsage, "--verbose and --quiet contradict each other: leave one out")
	}
	return nil
}

// show prints the annotations if they are asked for, and then the text if text is set.
// Where another report has taken stdout, annotations go to stderr, which GitHub reads too.
func (d displayFlags) show(cmd *cobra.Command, result reports.Result, text, stdoutTaken bool) (err error) {
	if d.annotations {
		out := cmd.OutOrStdout()
		if stdoutTaken {
			out = cmd.ErrOrStderr()
		}
		err = reports.Annotations(out, result)
	}
	if !text {
		return err
	}
	return errors.Join(err, printText(cmd, func(w io.Writer, o reports.TextOptions) error {
		o.Verbose, o.Quiet = d.verbose, d.quiet
		return reports.Text(w, result, o)
	}))
}

// printText prints a text as wide as the terminal, and in colour where that has any.
func printText(cmd *cobra.Command, text func(io.Writer, reports.TextOptions) error) error {
	stdout := cmd.OutOrStdout()
	color := os.Getenv("NO_COLOR") == "" && layout.IsTerminal(stdout)
	if err := text(stdout, reports.TextOptions{Color: color, Width: layout.WidthOf(stdout)}); err != nil {
		return exitf(exitUsage, "%s", message.Of(err))
	}
	return nil
}
