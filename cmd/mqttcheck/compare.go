package main

import (
	"bytes"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/mqttcheck/mqttcheck/internal/engine/files"
	"github.com/mqttcheck/mqttcheck/reports"
)

// newCompare returns the command that shows several results side by side.
func newCompare() *cobra.Command {
	var html, markdown string
	var failOnRegression bool
	cmd := &cobra.Command{
		Use:   "compare RESULT.json RESULT.json...",
		Short: "Show several results side by side",
		Long: "Compares results that run --json has written: of several brokers, or of one broker before\n" +
			"and after a change. Each has the name of its file. Of exactly two, it also lists the\n" +
			"failures that are new in the second and those that are fixed. Without --html or\n" +
			"--markdown it prints the comparison, which begins with the guarantees that each result\n" +
			"breaks. FILE may be - for standard output.\n\n" +
			"It also takes the stored results of other brokers, from the folder brokers/ of\n" +
			"mqttcheck's repository. Results of client --json are compared in the same way, but only\n" +
			"with each other.",
		Example: "  mqttcheck compare --html brokers.html mine.json brokers/*/*.json\n" +
			"  mqttcheck compare --fail-on-regression before.json after.json",
		GroupID: "reports",
		Args:    arguments(2, 0, "compare takes two results or more; write them with mqttcheck run --json RESULT.json"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if failOnRegression && len(args) != 2 {
				return exitf(exitUsage, "--fail-on-regression takes exactly two results, the earlier one first; got %d", len(args))
			}
			var results []reports.Named
			outputs := []files.Output{
				{Path: html, Format: files.HTML, Render: func(w io.Writer, _ reports.Result) error {
					return reports.CompareHTML(w, results)
				}},
				{Path: markdown, Format: files.Markdown, Render: func(w io.Writer, _ reports.Result) error {
					return reports.CompareMarkdown(w, results)
				}},
			}
			if err := needPaths(cmd); err != nil {
				return err
			}
			if err := files.Check(args, outputs...); err != nil {
				return err
			}
			for i, name := range columnNames(args) {
				r, err := files.Read(cmd.InOrStdin(), args[i], reports.Read)
				if err != nil {
					return err
				}
				results = append(results, reports.Named{Name: name, Result: r})
			}
			if err := sameRole(args, results); err != nil {
				return err
			}
			err := files.Write(cmd.OutOrStdout(), reports.Result{}, outputs)
			if html+markdown == "" {
				err = printText(cmd, func(w io.Writer, o reports.TextOptions) error { return reports.CompareText(w, results, o) })
			}
			if err != nil || !failOnRegression {
				return err
			}
			return regression(results[0], results[1])
		},
	}
	cmd.Flags().StringVar(&html, "html", "", "write the comparison to `FILE` as one page")
	cmd.Flags().StringVar(&markdown, "markdown", "", "write the comparison to `FILE` as Markdown that fits a pull-request comment")
	cmd.Flags().BoolVar(&failOnRegression, "fail-on-regression", false, "exit with 1 if the second of two results has a regression since the first")
	return cmd
}

// sameRole refuses to compare a client with a broker.
func sameRole(paths []string, results []reports.Named) error {
	isClient := func(r reports.Named) bool { return r.Run.Role == reports.ClientRole }
	client := slices.IndexFunc(results, isClient)
	broker := slices.IndexFunc(results, func(r reports.Named) bool { return !isClient(r) })
	if client < 0 || broker < 0 {
		return nil
	}
	return exitf(exitUsage, "%s is the result of a client, and %s of a broker: compare only clients, or only brokers",
		reports.Visible(paths[client]), reports.Visible(paths[broker]))
}

// isStored tells whether a result is one of brokers/, which has verdicts but no checks.
func isStored(r reports.Result) bool { return r.SchemaVersion == "stored" }

// regression returns the outcome of --fail-on-regression. A run that did not get to its end
// cannot show that there is none.
func regression(before, after reports.Named) error {
	was, is := reports.Visible(before.Name), reports.Visible(after.Name)
	switch n := reports.Regressions(before.Result, after.Result); {
	case n > 0:
		return exitf(exitFail, "regression: %s is worse than %s (%d); compare has no broker to replay that on", is, was, n)
	case isStored(after.Result):
		return exitf(exitUnsure, "%s is a stored result, which has no checks, so a regression cannot be ruled out; "+
			"give the result of run --json as the second file", is)
	case after.Run.Partial:
		return exitf(exitUnsure, "the run of %s ended early, so a regression cannot be ruled out; run it again", is)
	case leavesCasesUnplayed(before.Result, after.Result):
		return exitf(exitUnsure, "%s has not played all that passed in %s, so a regression cannot be ruled out; "+
			"run it with the same settings", is, was)
	case after.ExitCode() == exitNothing:
		return exitf(exitNothing, "the run of %s tested nothing, so a regression cannot be ruled out; its report says what the checks need", is)
	}
	return nil
}

// leavesCasesUnplayed tells whether the later result is undecided under the baseline of the earlier.
func leavesCasesUnplayed(before, after reports.Result) bool {
	var baseline bytes.Buffer
	if before.Recording == nil || after.Recording == nil || reports.WriteBaseline(&baseline, before) != nil {
		return false
	}
	known, err := reports.ReadBaseline(&baseline)
	return err == nil && after.WithBaseline("before", known).ExitCode() == exitUnsure
}

// columnNames returns the names of the files without folder and ending, or where two
// would be called the same, their paths without the folder that all have in common.
func columnNames(paths []string) []string {
	names := make([]string, len(paths))
	times := map[string]int{}
	for i, path := range paths {
		names[i] = strings.TrimSuffix(filepath.Base(path), ".json")
		times[names[i]]++
	}
	for i, path := range paths {
		if times[names[i]] > 1 {
			names[i] = strings.TrimSuffix(strings.TrimPrefix(path, commonFolder(paths)), ".json")
		}
	}
	return names
}

// commonFolder returns the beginning of all paths, up to a separator.
func commonFolder(paths []string) string {
	folder, _ := filepath.Split(paths[0])
	for _, path := range paths {
		for !strings.HasPrefix(path, folder) {
			folder, _ = filepath.Split(folder[:len(folder)-1])
		}
	}
	return folder
}
