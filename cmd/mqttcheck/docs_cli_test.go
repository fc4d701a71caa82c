package main

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

var update = flag.Bool("update", false, "write docs/cli.md and the schema of target files")

func TestCommandReferenceIsCurrent(t *testing.T) {
	commands := (&app{}).commands()
	generated := map[string][]byte{
		"cli.md":                  []byte(commandReference(withSubcommands(commands...))),
		"target-file.schema.json": keysOf(commands).Schema(),
	}
	for name, text := range generated {
		path := filepath.Join(repository, "docs", name)
		if *update {
			if err := os.WriteFile(path, text, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if stored, err := os.ReadFile(path); err != nil || !bytes.Equal(stored, text) {
			t.Errorf("docs/%s does not follow the flags (make docs writes it): %v", name, err)
		}
	}
}

// commandReference returns docs/cli.md. What several commands share appears once, after the commands.
func commandReference(commands []*cobra.Command) string {
	page := "# Commands\n\n<!-- make docs writes this page from the help. -->\n\n| command | purpose |\n|---|---|\n"
	for _, c := range commands {
		page += fmt.Sprintf("| [`%s`](#%s) | %s |\n", c.CommandPath(), anchorOf(c.CommandPath()), c.Short)
	}
	page += "\n`mqttcheck COMMAND --help` prints a command's description and all its flags.\n"
	page += textBlock((&app{}).root().Long)
	shared := sharedGroups(commands)
	for _, c := range commands {
		page += commandSection(c, shared)
	}
	page += "\n## Shared flags\n\nA flag applies to all commands that are named above its table, unless *only* names fewer.\n"
	for _, group := range shared {
		page += group.section()
	}
	return page
}

// sharedTexts are the parts of descriptions that the page has once, by the title of their flags.
var sharedTexts = map[string]string{"Connection": urlHelp, "Starting the broker": hookHelp}

func commandSection(c *cobra.Command, shared []sharedGroup) string {
	text := fmt.Sprintf("\n## %s\n\n`mqttcheck %s`\n", c.CommandPath(), usageOf(c))
	long := strings.TrimSuffix(c.Long, "\n\n"+exitHelp)
	for _, part := range sharedTexts {
		long = strings.Replace(long, "\n\n"+part, "", 1)
	}
	text += textBlock(long)
	if c.Example != "" {
		text += fmt.Sprintf("\n```sh\n%s\n```\n", regexp.MustCompile(`(?m)^ +`).ReplaceAllString(c.Example, ""))
	}
	var rows string
	var links []string
	for _, group := range groupsOf(c) {
		if slices.ContainsFunc(shared, func(s sharedGroup) bool { return s.title == group.title }) {
			links = append(links, fmt.Sprintf("[%s](#%s)", group.title, anchorOf(group.title)))
			continue
		}
		for _, f := range group.flags {
			rows += flagRow(f) + "\n"
		}
	}
	if rows != "" {
		text += "\n| flag | default | meaning |\n|---|---|---|\n" + rows
	}
	if len(links) > 0 {
		text += "\nShared flags: " + strings.Join(links, ", ") + ".\n"
	}
	return text
}

// sharedGroup is a group of flags that several commands have.
type sharedGroup struct {
	title    string
	commands []*cobra.Command
	flags    []string // their names
}

func sharedGroups(commands []*cobra.Command) (groups []sharedGroup) {
	for _, row := range flagGroups {
		if row.only != "" {
			continue
		}
		i := slices.IndexFunc(groups, func(g sharedGroup) bool { return g.title == row.title })
		if i < 0 {
			lacks := func(c *cobra.Command) bool { return flagsUnder(c, row.title) == nil }
			having := slices.DeleteFunc(slices.Clone(commands), lacks)
			i, groups = len(groups), append(groups, sharedGroup{title: row.title, commands: having})
		}
		groups[i].flags = append(groups[i].flags, strings.Fields(row.flags)...)
	}
	return slices.DeleteFunc(groups, func(g sharedGroup) bool { return len(g.commands) < 2 })
}

// flagsUnder returns the flags that the help of a command has under a heading.
func flagsUnder(c *cobra.Command, title string) []*pflag.Flag {
	for _, group := range groupsOf(c) {
		if group.title == title {
			return group.flags
		}
	}
	return nil
}

// section has one row for each meaning of a flag.
func (g sharedGroup) section() string {
	text := fmt.Sprintf("\n### %s\n\nFor %s.\n", g.title, namesOf(g.commands))
	if about := sharedTexts[g.title]; about != "" {
		text += textBlock(about)
	}
	text += "\n| flag | default | meaning | only |\n|---|---|---|---|\n"
	for _, name := range g.flags {
		var rows []string
		having := map[string][]*cobra.Command{}
		for _, c := range g.commands {
			if f := c.Flag(name); slices.Contains(flagsUnder(c, g.title), f) {
				row := flagRow(f)
				if having[row] = append(having[row], c); len(having[row]) == 1 {
					rows = append(rows, row)
				}
			}
		}
		for _, row := range rows {
			var only string
			if len(having[row]) < len(g.commands) {
				only = namesOf(having[row])
			}
			text += row + " " + only + " |\n"
		}
	}
	return text
}

func namesOf(commands []*cobra.Command) string {
	var names []string
	for _, c := range commands {
		names = append(names, "`"+c.CommandPath()+"`")
	}
	return strings.Join(names, ", ")
}

func textBlock(text string) string { return "\n```text\n" + reflow(text) + "```\n" }

func flagRow(f *pflag.Flag) string {
	byDefault := defaultOf(f)
	if byDefault != "" {
		byDefault = "`" + strings.Trim(byDefault, `[]"`) + "`"
	}
	_, usage := pflag.UnquoteUsage(f)
	usage = strings.NewReplacer("|", `\|`, "$", `\$`, "<", `\<`).Replace(usage)
	return fmt.Sprintf("| `%s` | %s | %s |", synopsisOf(f), byDefault, usage)
}
