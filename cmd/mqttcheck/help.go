package main

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
)

// The columns of the help. Texts are wrapped when they are printed, so they may have any width in the source.
const (
	helpWidth     = 80
	commandColumn = 14 // where the description of a command begins
	flagColumn    = 30 // where the description of a flag begins
)

// helpCommand makes "mqttcheck help run" the same as "mqttcheck run --help".
func helpCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "help [COMMAND]",
		Short: "Show the help of a command",
		RunE: func(help *cobra.Command, args []string) error {
			cmd, rest, err := help.Root().Find(args)
			if err != nil {
				return err
			}
			if !cmd.HasParent() && len(rest) > 0 {
				return noCommand(cmd, rest)
			}
			return cmd.Help()
		},
	}
}

// printHelp prints the help of a command.
func printHelp(cmd *cobra.Command, _ []string) {
	usage := "Usage:\n  " + usageOf(cmd) + " [flags]\n"
	if cmd.HasAvailableSubCommands() {
		usage += "  " + cmd.CommandPath() + " COMMAND [flags]\n"
	}
	parts := []string{reflow(cmp.Or(cmd.Long, cmd.Short)), usage}
	if cmd.HasExample() {
		parts = append(parts, "Examples:\n"+wrapCommands(cmd.Example))
	}
	parts = append(parts, commandLists(cmd)...)
	for _, group := range groupsOf(cmd) {
		text := group.title + ":\n"
		for _, flag := range group.flags {
			text += flagHelp(flag)
		}
		parts = append(parts, text)
	}
	if cmd.HasAvailableSubCommands() {
		parts = append(parts, fmt.Sprintf("Use \"%s COMMAND --help\" for the help of a command.\n", cmd.CommandPath()))
	}
	fmt.Fprint(cmd.OutOrStdout(), strings.Join(parts, "\n"))
}

// usageOf returns the path of a command with its arguments, such as "mqttcheck fuzz URL".
func usageOf(cmd *cobra.Command) string {
	return cmd.CommandPath() + strings.TrimPrefix(cmd.Use, cmd.Name())
}

// commandLists returns the subcommands under their headings.
func commandLists(cmd *cobra.Command) (lists []string) {
	for _, group := range append(slices.Clone(cmd.Groups()), &cobra.Group{Title: "Other commands"}) {
		var rows string
		for _, sub := range cmd.Commands() {
			if sub.GroupID == group.ID && sub.IsAvailableCommand() {
				rows += hanging("  "+sub.Name(), commandColumn, sub.Short)
			}
		}
		if rows != "" {
			lists = append(lists, group.Title+":\n"+rows)
		}
	}
	return lists
}

func flagHelp(flag *pflag.Flag) string {
	indent := "      "
	if flag.Shorthand != "" {
		indent = "  "
	}
	_, usage := pflag.UnquoteUsage(flag)
	const noBreakSpace = "\ue001" // for private use, so no text has it
	if value := defaultOf(flag); value != "" {
		usage += " (default" + noBreakSpace + value + ")"
	}
	return strings.ReplaceAll(hanging(indent+synopsisOf(flag), flagColumn, usage), noBreakSpace, " ")
}

// synopsisOf returns how a flag is written, such as "-h, --host HOST".
func synopsisOf(flag *pflag.Flag) string {
	placeholder, _ := pflag.UnquoteUsage(flag)
	synopsis := strings.TrimSpace("--" + flag.Name + " " + placeholder)
	if flag.Shorthand != "" {
		return "-" + flag.Shorthand + ", " + synopsis
	}
	return synopsis
}

// defaultOf returns the default of a flag, or "" if that is the zero value.
func defaultOf(flag *pflag.Flag) string {
	switch {
	case slices.Contains([]string{"", "false", "0", "0s", "[]"}, flag.DefValue):
		return ""
	case flag.Value.Type() == "string":
		return fmt.Sprintf("%q", flag.DefValue)
	}
	return flag.DefValue
}

// hanging returns a label and a text that is wrapped from a column on. A label that is too long
// gets a line of its own.
func hanging(label string, column int, text string) string {
	var lines string
	if label != "" && len(label)+2 > column {
		lines, label = label+"\n", ""
	}
	for _, line := range layout.Wrap(text, helpWidth-column) {
		lines += strings.TrimRight(layout.Pad(label, column)+line, " ") + "\n"
		label = ""
	}
	return lines
}

var (
	// softBreak is a line break inside a paragraph, or inside a row of a table.
	softBreak = regexp.MustCompile(`(\S)\n(?: {3,})?(\S)`)
	// rowLabel is the first column of a table, whose rows are indented by two spaces.
	rowLabel = regexp.MustCompile(`^  \S+  +`)
)

// reflow fits paragraphs and tables of two columns to the width of the help.
func reflow(text string) (lines string) {
	for line := range strings.SplitSeq(softBreak.ReplaceAllString(text, "$1 $2"), "\n") {
		label := rowLabel.FindString(line)
		lines += hanging(strings.TrimRight(label, " "), len(label), line[len(label):])
	}
	return lines
}

// shellWord is a word of a command line. A flag and its value count as one.
var shellWord = regexp.MustCompile(`(?:--?\w[\w-]* +)?(?:'[^']*'|"[^"]*"|[^\s-]\S*)|\S+`)

// wrapCommands continues command lines that are too long with a backslash, as a shell does.
func wrapCommands(commands string) (lines string) {
	const continued = " \\"
	for command := range strings.Lines(commands) {
		line := " "
		for _, word := range shellWord.FindAllString(command, -1) {
			if len(line+" "+word+continued) > helpWidth {
				lines, line = lines+line+continued+"\n", "   "
			}
			line += " " + word
		}
		lines += line + "\n"
	}
	return lines
}
