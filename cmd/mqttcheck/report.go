package main

import (
	"bufio"
	"errors"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/mqttcheck/mqttcheck/internal/files"
	"github.com/mqttcheck/mqttcheck/internal/message"
	"github.com/mqttcheck/mqttcheck/reports"
)

// newReport returns the command that renders a result.json again.
func newReport() *cobra.Command {
	var html, junit, markdown, baseline string
	var text bool
	cmd := &cobra.Command{
		Use:   "report RESULT.json",
		Short: "Render a result.json as HTML, JUnit, Markdown or text",
		Long: "Renders the result of an earlier run again, as run --json has written it. RESULT.json may\n" +
			"be - for standard input, FILE may be - for standard output. Without a flag it prints the\n" +
			"text report.",
		Example: "  mqttcheck report --html report.html result.json\n  mqttcheck report --markdown - result.json >> \"$GITHUB_STEP_SUMMARY\"",
		GroupID: "reports",
		Args:    arguments(1, 1, "report takes one result.json; write it with mqttcheck run --json result.json"),
		RunE: func(cmd *cobra.Command, args []string) error {
			outputs := []files.Output{
				{Path: html, Render: reports.HTML}, {Path: junit, Render: reports.JUnit},
				{Path: markdown, Render: reports.Markdown}, {Path: baseline, Render: reports.WriteBaseline},
			}
			if err := needPaths(cmd); err != nil {
				return err
			}
			if err := files.Check(args, files.Paths(outputs)); err != nil {
				return err
			}
			result, err := files.Read(cmd.InOrStdin(), args[0], reports.Read)
			if err != nil {
				return err
			}
			err = files.Write(cmd.OutOrStdout(), result, outputs)
			if text || html+junit+markdown+baseline == "" {
				err = errors.Join(err, printResult(cmd, result))
			}
			return err
		},
	}
	cmd.Flags().StringVar(&html, "html", "", "write the HTML report to `FILE`")
	cmd.Flags().StringVar(&junit, "junit", "", "write the JUnit report to `FILE`")
	cmd.Flags().StringVar(&markdown, "markdown", "", "write the Markdown report to `FILE`")
	cmd.Flags().StringVar(&baseline, "write-baseline", "", "write the failures to `FILE` in place of all that it holds, for run --baseline")
	cmd.Flags().BoolVar(&text, "text", false, "print the text report")
	return cmd
}

// needPaths refuses a flag for a file that was given an empty path.
func needPaths(cmd *cobra.Command) error {
	for _, name := range []string{"json", "html", "junit", "markdown", "baseline", "write-baseline"} {
		if f := cmd.Flags().Lookup(name); f != nil && f.Changed && f.Value.String() == "" {
			return exitf(exitUsage, "--%s needs the path of a file", name)
		}
	}
	return nil
}

// printResult prints the text report.
func printResult(cmd *cobra.Command, result reports.Result) error {
	return printText(cmd, func(w io.Writer, o reports.TextOptions) error { return reports.Text(w, result, o) })
}

// written calls print with a buffer before w, and returns the error of writing: a
// list that a full disk has cut short is not the list.
func written(w io.Writer, print func(io.Writer)) error {
	b := bufio.NewWriter(w)
	print(b)
	if err := b.Flush(); err != nil {
		return exitf(exitUsage, "%w", err)
	}
	return nil
}

// printText prints a text for a terminal, in colour where that has any.
func printText(cmd *cobra.Command, text func(io.Writer, reports.TextOptions) error) error {
	stdout := cmd.OutOrStdout()
	color := os.Getenv("NO_COLOR") == "" && reports.IsTerminal(stdout)
	if err := text(stdout, reports.TextOptions{Color: color}); err != nil {
		return exitf(exitUsage, "%s", message.Of(err))
	}
	return nil
}
