package main

import (
	"io"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/mqttcheck/mqttcheck/internal/files"
	"github.com/mqttcheck/mqttcheck/reports"
)

// newCompare returns the command that shows several results side by side.
func newCompare() *cobra.Command {
	var html string
	cmd := &cobra.Command{
		Use:   "compare RESULT.json RESULT.json...",
		Short: "Show several results side by side",
		Long: "Shows the results of several brokers, or of one broker at several times, side by side, as\n" +
			"run --json has written them. Each has the name of its file. Without --html it prints the\n" +
			"statements on which they differ.",
		Example: "  mqttcheck compare --html brokers.html mosquitto.json nanomq.json\n  mqttcheck compare before.json after.json",
		GroupID: "reports",
		Args:    arguments(2, 0, "compare takes two results or more; write them with mqttcheck run --json RESULT.json"),
		RunE: func(cmd *cobra.Command, args []string) error {
			var results []reports.Named
			page := func(w io.Writer, _ reports.Result) error { return reports.CompareHTML(w, results) }
			if err := needPaths(cmd); err != nil {
				return err
			}
			if err := files.Check(args, []string{html}); err != nil {
				return err
			}
			for i, name := range columnNames(args) {
				r, err := files.Read(cmd.InOrStdin(), args[i], reports.Read)
				if err != nil {
					return err
				}
				results = append(results, reports.Named{Name: name, Result: r})
			}
			if html == "" {
				return printText(cmd, func(w io.Writer, o reports.TextOptions) error { return reports.CompareText(w, results, o) })
			}
			return files.Write(cmd.OutOrStdout(), reports.Result{}, []files.Output{{Path: html, Render: page}})
		},
	}
	cmd.Flags().StringVar(&html, "html", "", "write them to `FILE` as one page")
	return cmd
}

// columnNames returns the names of the files without folder and ending, or the
// paths where two would be called the same.
func columnNames(paths []string) []string {
	names := make([]string, len(paths))
	times := map[string]int{}
	for i, path := range paths {
		names[i] = strings.TrimSuffix(filepath.Base(path), ".json")
		times[names[i]]++
	}
	for i, path := range paths {
		if times[names[i]] > 1 {
			names[i] = path
		}
	}
	return names
}
