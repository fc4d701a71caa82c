package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/internal/base/nearest"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// execute runs a command line, and explains the common mistakes in one.
func execute(root *cobra.Command, args []string) error {
	if cmd, rest, err := root.Find(args); err == nil {
		if err := refuseFlagAsValue(cmd, rest); err != nil {
			return err
		}
	}
	root.SetFlagErrorFunc(rewordFlagError)
	root.SetArgs(args)
	return root.Execute()
}

// rewordFlagError adds the remedy to an error of pflag, and leaves out any value that could be a password.
func rewordFlagError(cmd *cobra.Command, err error) error {
	var unknown *pflag.NotExistError
	var invalid *pflag.InvalidValueError
	var valueless *pflag.ValueRequiredError
	switch {
	case errors.As(err, &valueless) && valueless.GetSpecifiedShortnames() == "h":
		// This remains an error: "run -h $HOST" must not succeed in a script that has not set HOST.
		printHelp(cmd, nil)
		return errors.New("-h needs a host, as in mosquitto_pub; the flag for this help is --help")
	case errors.As(err, &unknown) && unknown.GetSpecifiedShortnames() != "":
		return fmt.Errorf("unknown flag: -%s", unknown.GetSpecifiedName())
	case errors.As(err, &unknown):
		if similar := similarFlag(cmd, unknown.GetSpecifiedName()); similar != "" {
			return fmt.Errorf("%w; did you mean --%s?", err, similar)
		}
		return fmt.Errorf("%w; see %s --help", err, cmd.CommandPath())
	case errors.As(err, &invalid):
		switch flag := invalid.GetFlag(); {
		case flag.Name == "port":
			return errors.New("-p takes the number of a port; the flag for a password is -P")
		case flag.Value.Type() == "duration":
			return fmt.Errorf("--%s takes a time with a unit, such as 500ms, 30s or 5m", flag.Name)
		case strings.Contains(flag.Value.Type(), "int"):
			return fmt.Errorf("--%s takes a whole number, such as 10", flag.Name)
		}
	}
	return err
}

// similarFlag returns the flag of a command that a misspelt or shortened name may stand for, or "".
func similarFlag(cmd *cobra.Command, name string) string {
	var known []string
	for _, group := range groupsOf(cmd) {
		for _, flag := range group.flags {
			known = append(known, flag.Name)
		}
	}
	const mostTypos = 2
	name = strings.ToLower(name)
	for _, similar := range nearest.Names(name, known) {
		if normative.Distance(name, similar) <= mostTypos || strings.Contains(similar, name) {
			return similar
		}
	}
	return ""
}

// refuseFlagAsValue finds a flag whose value was left out, as in "--json --quiet". pflag would take
// the second flag for that value.
func refuseFlagAsValue(cmd *cobra.Command, args []string) error {
	for i := 0; i+1 < len(args) && args[i] != "--"; i++ {
		flag := flagWritten(cmd, args[i])
		if flag == nil || flag.NoOptDefVal != "" {
			continue
		}
		i++
		if next, _, _ := strings.Cut(args[i], "="); flagWritten(cmd, next) != nil {
			placeholder, _ := pflag.UnquoteUsage(flag)
			return fmt.Errorf("--%s is followed by another flag instead of its value: write --%[1]s=%s", flag.Name, placeholder)
		}
	}
	return nil
}

// flagWritten returns the flag that a word such as --json or -q names, or nil.
func flagWritten(cmd *cobra.Command, word string) *pflag.Flag {
	if name, long := strings.CutPrefix(word, "--"); long {
		return cmd.Flag(name)
	}
	if len(word) == 2 && word[0] == '-' {
		return cmd.Flags().ShorthandLookup(word[1:])
	}
	return nil
}

// refuseTargetFileAsAddress finds a target file that was given without --config.
func refuseTargetFileAsAddress(cmd *cobra.Command, args []string) error {
	for _, arg := range args[min(len(args), addressAt(cmd)):] {
		isYAML := slices.Contains([]string{".yaml", ".yml"}, filepath.Ext(arg))
		mayBeURL := strings.Contains(arg, "://") || strings.ContainsAny(arg, "@?")
		if isYAML && !mayBeURL {
			return exitf(exitUsage, "%s looks like a target file: write --config %[1]s", arg)
		}
	}
	return nil
}
