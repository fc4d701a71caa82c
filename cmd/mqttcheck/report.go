package main

import (
	"bufio"
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/spf13/cobra"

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
			outputs := []output{{html, reports.HTML}, {junit, reports.JUnit}, {markdown, reports.Markdown}, {baseline, reports.WriteBaseline}}
			if html == "" && junit == "" && markdown == "" && baseline == "" {
				text = true
			}
			if err := checkOutputs(cmd, outputs); err != nil {
				return err
			}
			result, err := readFile(cmd.InOrStdin(), args[0], reports.Read)
			if err != nil {
				return err
			}
			return render(cmd, result, outputs, text)
		},
	}
	cmd.Flags().StringVar(&html, "html", "", "write the HTML report to `FILE`")
	cmd.Flags().StringVar(&junit, "junit", "", "write the JUnit report to `FILE`")
	cmd.Flags().StringVar(&markdown, "markdown", "", "write the Markdown report to `FILE`")
	cmd.Flags().StringVar(&baseline, "write-baseline", "", "write the failures to `FILE` in place of all that it holds, for run --baseline")
	cmd.Flags().BoolVar(&text, "text", false, "print the text report")
	return cmd
}

// output is one report to write and how.
type output struct {
	path   string // "" for none, "-" for standard output
	render func(io.Writer, reports.Result) error
}

// checkOutputs finds a path that cannot be written, or an empty one, before
// anything is done.
func checkOutputs(cmd *cobra.Command, outputs []output) error {
	for _, name := range []string{"json", "html", "junit", "markdown", "write-baseline"} {
		if f := cmd.Flags().Lookup(name); f != nil && f.Changed && f.Value.String() == "" {
			return exitf(exitUsage, "--%s needs the path of a file", name)
		}
	}
	for _, o := range outputs {
		if o.path == "" || o.path == "-" {
			continue
		}
		if err := reports.CheckOutput(o.path); err != nil {
			return exitf(exitUsage, "%s", reasonOf(err))
		}
	}
	return nil
}

// readFile reads a result.json or a baseline from a file, or from standard input.
func readFile[T any](stdin io.Reader, path string, read func(io.Reader) (T, error)) (T, error) {
	var none T
	in := stdin
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			var fault *fs.PathError
			if errors.As(err, &fault) {
				err = fault.Err
			}
			return none, exitf(exitUsage, "%s: %w", path, err)
		}
		defer f.Close()
		in = f
	}
	content, err := read(in)
	if err != nil {
		return none, exitf(exitUsage, "%s: %s", path, reasonOf(err))
	}
	return content, nil
}

// render writes the outputs, and the text where that is asked for. One that
// cannot be written keeps none of the others back: what was measured is not
// lost to a full disk.
func render(cmd *cobra.Command, result reports.Result, outputs []output, text bool) error {
	stdout := cmd.OutOrStdout()
	var failed []string
	for _, o := range outputs {
		var err error
		switch o.path {
		case "":
		case "-":
			err = o.render(stdout, result)
		default:
			err = reports.WriteFile(o.path, func(w io.Writer) error { return o.render(w, result) })
		}
		if err != nil {
			failed = append(failed, reasonOf(err))
		}
	}
	if text {
		if err := printText(cmd, func(w io.Writer, o reports.TextOptions) error { return reports.Text(w, result, o) }); err != nil {
			failed = append(failed, err.Error())
		}
	}
	if len(failed) > 0 {
		return exitf(exitUsage, "%s", strings.Join(failed, "; "))
	}
	return nil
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
		return exitf(exitUsage, "%s", reasonOf(err))
	}
	return nil
}
