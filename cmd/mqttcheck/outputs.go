package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/engine/files"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// outputFlags say what a result is held against, where it is written and what is printed of it.
type outputFlags struct {
	baseline, writeBaseline     string
	json, junit, html, markdown string
	display                     displayFlags
}

// add adds the flags with which a suite reports.
func (o *outputFlags) add(flags *pflag.FlagSet) {
	flags.StringVar(&o.baseline, "baseline", "", "fail only on a regression since the baseline `FILE`")
	flags.StringVar(&o.writeBaseline, "write-baseline", "", "record the behaviour in the baseline `FILE`, or update that file")
	flags.StringVar(&o.json, "json", "", "write the result to `FILE` as JSON, or - for stdout")
	settings.Declare(flags, settings.Shown, "baseline", "write-baseline", "json")
	o.addRenderings(flags)
}

// files returns the reports that the runner is to write.
func (o outputFlags) files() runner.Reports {
	return runner.Reports{JSON: o.json, JUnit: o.junit, HTML: o.html, Markdown: o.markdown, Baseline: o.writeBaseline}
}

// conclude shows what the runner has returned, and gives it its exit code.
func (o outputFlags) conclude(cmd *cobra.Command, result reports.Result, err error) error {
	if err != nil && !errors.Is(err, runner.ErrReport) {
		return exitOf(err)
	}
	if err = errors.Join(err, o.show(cmd, result)); err != nil {
		return exitf(exitUsage, "%w", err)
	}
	return exitWith(result.ExitCode())
}

// addRenderings adds the flags that mean the same to every command.
func (o *outputFlags) addRenderings(flags *pflag.FlagSet) {
	flags.StringVar(&o.junit, "junit", "", "write a JUnit report to `FILE`")
	flags.StringVar(&o.html, "html", "", "write an HTML report to `FILE`")
	flags.StringVar(&o.markdown, "markdown", "", "write a Markdown report to `FILE`")
	settings.Declare(flags, settings.Shown, "junit", "html", "markdown")
	o.display.add(flags)
}

func (o outputFlags) renderings() []files.Output {
	return files.Renderings(o.junit, o.html, o.markdown)
}

func (o outputFlags) reportPaths() []string { return []string{o.json, o.junit, o.html, o.markdown} }

func (o outputFlags) paths() []string { return append(o.reportPaths(), o.writeBaseline) }

// check vets the flags before any work is done. The baseline may be read and then written
// anew; no report may replace it, nor one of the inputs.
func (o outputFlags) check(cmd *cobra.Command, inputs []string) error {
	outputs := slices.Concat([]files.Output{files.JSON(o.json)}, o.renderings(), []files.Output{files.Baseline(o.writeBaseline)})
	return cmp.Or(needPaths(cmd), o.display.check(),
		files.CheckDistinct([]string{o.baseline}, o.reportPaths()), files.Check(inputs, outputs...))
}

// prepare is check, and reads the baseline.
func (o outputFlags) prepare(cmd *cobra.Command, inputs []string) ([]reports.Known, error) {
	if err := o.check(cmd, inputs); err != nil || o.baseline == "" {
		return nil, err
	}
	return files.Read(cmd.InOrStdin(), o.baseline, reports.ReadBaseline)
}

// write writes the JSON of a campaign, its reports and its baseline, and shows the result.
func (o outputFlags) write(cmd *cobra.Command, result reports.Result, json ...files.Output) error {
	return errors.Join(files.Write(cmd.OutOrStdout(), result, o.outputs(cmd, result, json...)), o.show(cmd, result))
}

// outputs returns the files to write. It says so if the result is too incomplete for a baseline.
func (o outputFlags) outputs(cmd *cobra.Command, result reports.Result, json ...files.Output) []files.Output {
	outputs := append(json, o.renderings()...)
	if err := reports.WriteBaseline(io.Discard, result); !errors.Is(err, reports.ErrIncomplete) {
		outputs = append(outputs, files.Baseline(o.writeBaseline))
	} else if o.writeBaseline != "" {
		fmt.Fprintf(cmd.ErrOrStderr(), "mqttcheck: %s is not written: %s\n", message.OneLine(o.writeBaseline), message.Of(err))
	}
	return outputs
}

// show prints the result, but no text where a report has taken stdout.
func (o outputFlags) show(cmd *cobra.Command, result reports.Result) error {
	taken := slices.Contains(o.paths(), "-")
	return o.display.show(cmd, result, !taken, taken)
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
