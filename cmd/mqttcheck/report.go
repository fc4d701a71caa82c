package main

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/mqttcheck/mqttcheck/internal/engine/files"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/reports"
)

// reportFlags are the flags of report.
type reportFlags struct {
	reproducers string
	outputFlags
	text bool
}

// newReport returns the command that renders a result.json again.
func newReport() *cobra.Command {
	var f reportFlags
	cmd := &cobra.Command{
		Use:   "report RESULT.json",
		Short: "Render a result.json as HTML, JUnit, Markdown or text",
		Long: "Renders the result of an earlier run, from --json of run, client, soak, fuzz or replay.\n" +
			"RESULT.json may be - for standard input, FILE may be - for standard output. Without a FILE\n" +
			"to write it prints the text report.\n\n" +
			"It exits with 0 whatever the result. With --baseline it exits as the run would have, but it\n" +
			"cannot replay a change.",
		Example: "  mqttcheck report --verbose result.json\n  mqttcheck report --html report.html result.json\n  mqttcheck report --baseline known.txt --markdown - result.json >> \"$GITHUB_STEP_SUMMARY\"",
		GroupID: "reports",
		Args:    arguments(1, 1, "report takes one result.json; write it with mqttcheck run --json result.json"),
		RunE:    func(cmd *cobra.Command, args []string) error { return f.report(cmd, args[0]) },
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&f.baseline, "baseline", "", "compare the result with the baseline `FILE` instead of the run's baseline")
	flags.StringVar(&f.writeBaseline, "write-baseline", "", "record the behaviour in the baseline `FILE`, or update that file")
	flags.BoolVar(&f.text, "text", false, "print the text report as well")
	f.addRenderings(flags)
	addReproducers(flags, &f.reproducers)
	return cmd
}

// report is the command report.
func (f reportFlags) report(cmd *cobra.Command, path string) error {
	if err := cmp.Or(f.check(cmd, []string{path}), vetReproducers(cmd, f.reproducers), files.CheckReproducers(f.reproducers)); err != nil {
		return err
	}
	result, err := f.read(cmd.InOrStdin(), path)
	if err != nil {
		return err
	}
	outputs, paths := append(f.renderings(), files.Baseline(f.writeBaseline)), f.paths()
	text := f.text || f.display.verbose || f.display.quiet || cmp.Or(paths...)+f.reproducers == ""
	say := func(format string, args ...any) {
		fmt.Fprintln(cmd.ErrOrStderr(), "mqttcheck:", message.OneLine(fmt.Sprintf(format, args...)))
	}
	err = errors.Join(
		files.Write(cmd.OutOrStdout(), result, outputs), files.WriteReproducers(f.reproducers, result, say),
		f.display.show(cmd, result, text, slices.Contains(paths, "-")))
	if err != nil || f.baseline == "" {
		return err
	}
	return exitWith(result.ExitCode())
}

// read reads the result, and holds it against the baseline.
func (f reportFlags) read(stdin io.Reader, path string) (reports.Result, error) {
	if path == "-" && f.baseline == "-" {
		return reports.Result{}, exitf(exitUsage, "the result and --baseline cannot both be standard input: name a file for one")
	}
	result, err := files.Read(stdin, path, reports.Read)
	if isStored(result) {
		return result, exitf(exitUsage, "%s is a stored result, without the checks and packets that a report needs: "+
			"show it beside another result with mqttcheck compare, or read its findings in docs/findings", path)
	}
	if err != nil || f.baseline == "" {
		return result, err
	}
	known, err := files.Read(stdin, f.baseline, reports.ReadBaseline)
	return result.WithBaseline(f.baseline, known), err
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
