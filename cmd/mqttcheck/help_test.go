package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
)

// withSubcommands returns commands, each followed by all commands beneath it.
func withSubcommands(commands ...*cobra.Command) (all []*cobra.Command) {
	for _, cmd := range commands {
		all = append(append(all, cmd), withSubcommands(cmd.Commands()...)...)
	}
	return all
}

func TestHelpOfEveryCommandHasAllFlagsAndFits(t *testing.T) {
	for _, cmd := range withSubcommands((&app{}).root()) {
		path := strings.Fields(cmd.CommandPath())[1:]
		code, help, talk := invoke(slices.Concat(path, []string{"--help"})...)
		if code != exitOK || talk != "" {
			t.Errorf("%s: exit %d: %s", cmd.CommandPath(), code, talk)
		}
		for line := range strings.Lines(help) {
			if layout.Columns(line) > 80 {
				t.Errorf("%s: a line is wider than 80 columns: %s", cmd.CommandPath(), line)
			}
		}
		words := func(text string) string { return strings.Join(strings.Fields(text), " ") }
		shown := words(strings.ReplaceAll(help, "\\\n", ""))
		if !strings.Contains(shown, words(cmd.Long)) || !strings.Contains(shown, words(cmd.Example)) {
			t.Errorf("%s: wrapping has changed the description or the examples:\n%s", cmd.CommandPath(), help)
		}
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if _, usage := pflag.UnquoteUsage(f); !f.Hidden && !strings.Contains(shown, words(synopsisOf(f)+" "+usage)) {
				t.Errorf("%s: the help lacks --%s: add it to flagGroups", cmd.CommandPath(), f.Name)
			}
		})
		if code, same, _ := invoke(slices.Concat([]string{"help"}, path)...); code != exitOK || same != help {
			t.Errorf("help %s: exit %d, and not the text of --help:\n%s", path, code, same)
		}
	}
}

func TestFlagGroupsNameOnlyFlagsThatExist(t *testing.T) {
	commands := withSubcommands((&app{}).root())
	for _, row := range flagGroups {
		for name := range strings.FieldsSeq(row.flags) {
			has := func(cmd *cobra.Command) bool {
				return cmd.Flag(name) != nil && (row.only == "" || row.only == cmd.Name())
			}
			if !slices.ContainsFunc(commands, has) {
				t.Errorf("%s: no command has --%s", row.title, name)
			}
		}
	}
}

func TestReflowKeepsParagraphsAndTables(t *testing.T) {
	long := strings.Repeat("word ", 14)
	got := reflow("One\nparagraph.\n\nCodes:\n  0    " + long + "\n       more words\n  130  last")
	want := "One paragraph.\n\nCodes:\n  0    " + strings.TrimSpace(long) + "\n       more words\n  130  last\n"
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
