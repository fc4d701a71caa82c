package main

import (
	"cmp"
	"fmt"
	"runtime"

	"github.com/spf13/cobra"

	stamped "github.com/mqttcheck/mqttcheck/internal/base/version"
)

// A packager sets these with the linker: -X main.release=VERSION -X main.commit=HASH.
var release, commit string

// version returns the version that the packager or Go stamped on the program.
func version() string { return cmp.Or(release, stamped.Module()) }

func (a *app) versionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Show the version, commit, Go version and platform",
		Long: "Prints one line: the name, the version, and in parentheses the commit, the Go version and\n" +
			"the platform. mqttcheck --version prints only the name and the version.",
		Args: arguments(0, 0, "version takes no arguments"),
		Run: func(*cobra.Command, []string) {
			fmt.Fprintf(a.stdout, "mqttcheck %s (commit %s, %s, %s/%s)\n",
				version(), cmp.Or(commit, stamped.Commit(), "unknown"), runtime.Version(), runtime.GOOS, runtime.GOARCH)
		},
	}
}
