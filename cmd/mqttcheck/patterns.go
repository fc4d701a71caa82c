package main

import (
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
)

// addPatternExpansion makes the commands that take several files or folders expand * and ? in their
// arguments. The shells of Windows leave that to the program.
func addPatternExpansion(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		addPatternExpansion(sub)
	}
	takesPaths := strings.Contains(cmd.Use, "...") && !strings.Contains(cmd.Use, "SELECTOR")
	if !takesPaths {
		return
	}
	// The arguments are counted only after the expansion.
	count, run := cmd.Args, cmd.RunE
	cmd.Args = cobra.ArbitraryArgs
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		args, err := expandPatterns(args)
		if err != nil {
			return err
		}
		if err := count(cmd, args); err != nil {
			return err
		}
		return run(cmd, args)
	}
}

// expandPatterns replaces each pattern among the arguments with the paths that it matches, in sorted order.
func expandPatterns(args []string) (expanded []string, err error) {
	for _, arg := range args {
		if !isPattern(arg) {
			expanded = append(expanded, arg)
			continue
		}
		// On Windows a bracket is an ordinary character of a name.
		paths, err := filepath.Glob(strings.ReplaceAll(arg, "[", "[[]"))
		if err != nil || len(paths) == 0 {
			return nil, exitf(exitUsage, "no file matches %s", arg)
		}
		expanded = append(expanded, paths...)
	}
	return expanded, nil
}

// isPattern tells a pattern from a plain path such as \\?\C:\a.json, and from an address with a query.
func isPattern(arg string) bool {
	path := arg[len(filepath.VolumeName(arg)):]
	return strings.ContainsAny(path, "*?") && !strings.Contains(path, ":")
}
