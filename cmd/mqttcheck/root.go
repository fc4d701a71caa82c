package main

import (
	"fmt"
	"io"
	"runtime"
	"strings"

	"github.com/spf13/cobra"

	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
)

// app is what every command has: the three streams of the process. Data goes
// to stdout, talk to stderr.
type app struct {
	args           []string // the command line as reports show it
	rerun          []string // the command that shows a finding again
	stdin          io.Reader
	stdout, stderr io.Writer
	targetFile     *settings.File // of --config, or nil
}

// mqttcheck is the whole program: it can run more than once in a process.
func mqttcheck(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	a := &app{stdin: stdin, stdout: stdout, stderr: stderr}
	root := a.root()
	if runtime.GOOS == "windows" {
		addPatternExpansion(root)
	}
	if len(args) > 0 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) {
		addCompletions(root)
	}
	code, text := exitCode(execute(root, args))
	if text != "" {
		fmt.Fprintln(stderr, "mqttcheck:", message.OneLine(text))
	}
	return code
}

// root returns the root command with all others beneath it.
func (a *app) root() *cobra.Command {
	root := &cobra.Command{
		Use:           "mqttcheck",
		Short:         "Test an MQTT broker or client against the specification, statement by statement",
		Long:          "mqttcheck reports which normative statements of MQTT 3.1.1 and 5.0 a broker or a client\nviolates, with the packets that prove it.\n\n" + exitHelp,
		Version:       version(),
		SilenceErrors: true,
		SilenceUsage:  true,
		Args:          noCommand,
		RunE:          func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	root.PersistentPreRun = func(cmd *cobra.Command, args []string) { a.args = commandLine(cmd, args) }
	root.SuggestionsMinimumDistance = 2
	root.SetIn(a.stdin)
	root.SetOut(a.stdout)
	root.SetErr(a.stderr)
	// -h is the host, as in mosquitto_pub: the help has no shorthand, also where
	// a command has no host.
	root.PersistentFlags().Bool("help", false, "show this help")
	root.SetVersionTemplate("mqttcheck {{.Version}}\n")
	root.Flags().Bool("version", false, "show the version")
	root.SetHelpCommand(helpCommand())
	root.SetHelpFunc(printHelp)
	root.AddGroup(
		&cobra.Group{ID: "check", Title: "Check a broker or a client"},
		&cobra.Group{ID: "understand", Title: "Understand"},
		&cobra.Group{ID: "reports", Title: "Reports"},
		&cobra.Group{ID: "serve", Title: "Serve"},
	)
	root.AddCommand(a.commands()...)
	return root
}

// commands returns the commands in the order of the help.
func (a *app) commands() []*cobra.Command {
	return a.withSettings([]*cobra.Command{
		a.runCommand(),
		a.clientCommand(),
		a.probeCommand(),
		a.initCommand(),
		a.fuzzCommand(),
		a.replayCommand(),
		a.soakCommand(),
		a.listCommand(),
		a.explainCommand(),
		newReport(),
		newCompare(),
		a.serveCommand(),
		a.completionCommand(),
		a.versionCommand(),
	})
}

// noCommand refuses arguments of the root: what stands there is a command that
// does not exist.
func noCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	if near := cmd.SuggestionsFor(args[0]); len(near) > 0 {
		return exitf(exitUsage, "there is no command %q; did you mean %q?", args[0], near[0])
	}
	return exitf(exitUsage, "there is no command %q; see mqttcheck --help", args[0])
}

// arguments bounds the number of arguments of a command; without any most there
// is no bound above. The message says what it takes.
func arguments(least, most int, message string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) < least || len(args) > most && (most > 0 || least == 0) {
			return exitf(exitUsage, "%s", message)
		}
		return nil
	}
}
