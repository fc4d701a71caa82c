package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

func (a *app) completionCommand() *cobra.Command {
	const usage = "completion takes one shell: bash, zsh, fish or powershell"
	var plain bool
	cmd := &cobra.Command{
		Use:   "completion SHELL",
		Short: "Print the completion script for bash, zsh, fish or powershell",
		Long: "Prints a script with which the shell completes commands, flags, statement keys, check ids,\n" +
			"defects and policies. The Debian package installs those for bash, zsh and fish.",
		Example: "  mkdir -p ~/.local/share/bash-completion/completions ~/.config/fish/completions\n" +
			"  mqttcheck completion bash > ~/.local/share/bash-completion/completions/mqttcheck\n" +
			"  mqttcheck completion zsh > \"${fpath[1]}/_mqttcheck\"\n" +
			"  mqttcheck completion fish > ~/.config/fish/completions/mqttcheck.fish",
		Args:      arguments(1, 1, usage),
		ValidArgs: []string{"bash", "zsh", "fish", "powershell"},
		RunE: func(cmd *cobra.Command, args []string) error {
			switch root, shell := cmd.Root(), args[0]; {
			case shell == "bash":
				return root.GenBashCompletionV2(a.stdout, !plain)
			case shell == "fish":
				return root.GenFishCompletion(a.stdout, !plain)
			case shell == "zsh" && plain:
				return root.GenZshCompletionNoDesc(a.stdout)
			case shell == "zsh":
				return root.GenZshCompletion(a.stdout)
			case shell == "powershell" && plain:
				return root.GenPowerShellCompletion(a.stdout)
			case shell == "powershell":
				return root.GenPowerShellCompletionWithDesc(a.stdout)
			}
			return exitf(exitUsage, usage)
		},
	}
	cmd.Flags().BoolVar(&plain, "no-descriptions", false, "complete without descriptions")
	return cmd
}

// addCompletions tells cobra the arguments and flag values of a command and those beneath it.
func addCompletions(cmd *cobra.Command) {
	switch {
	case strings.Contains(cmd.Use, "SELECTOR"):
		cmd.ValidArgsFunction = completeSelectors(true)
	case strings.Contains(cmd.Use, "STATEMENT"):
		cmd.ValidArgsFunction = completeSelectors(false)
	}
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if complete := flagCompletion(f); complete != nil {
			_ = cmd.RegisterFlagCompletionFunc(f.Name, complete) // the flag exists, and is visited once
		}
	})
	for _, sub := range cmd.Commands() {
		addCompletions(sub)
	}
}

// flagCompletion goes by the name of a flag or the placeholder in its help. It returns
// nil where the shell's own completion of paths fits.
func flagCompletion(f *pflag.Flag) cobra.CompletionFunc {
	switch placeholder, _ := pflag.UnquoteUsage(f); {
	case f.Name == "defect":
		return completeDefects
	case f.Name == "policy":
		return completePolicies
	case placeholder == "SELECTOR":
		return completeSelectors(true)
	case placeholder == "VERSIONS":
		return cobra.FixedCompletions([]string{"3.1.1", "5"}, cobra.ShellCompDirectiveNoFileComp)
	case placeholder == "DEPTH":
		depths := []string{string(probe.DepthQuick), string(probe.DepthDefault), string(probe.DepthDeep)}
		return cobra.FixedCompletions(depths, cobra.ShellCompDirectiveNoFileComp)
	case placeholder == "DIR":
		return cobra.FixedCompletions(nil, cobra.ShellCompDirectiveFilterDirs)
	case placeholder == "FILE", placeholder == "COMMAND":
		return nil
	}
	return cobra.NoFileCompletions
}

// completeSelectors completes statement keys and check ids, and sections if asked to.
func completeSelectors(sections bool) cobra.CompletionFunc {
	return func(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
		words := map[string]string{}
		for _, st := range normative.All(normative.V311, normative.V5) {
			words[st.Key] = st.Summary
			if sections {
				words[st.Version+"/"+st.Section] = st.Title
			}
		}
		if strings.Contains(typed, "/") && !strings.Contains(typed, "/M") { // listing the checks takes a child process
			checks, err := scheduler.Checks()
			if err != nil {
				return nil, cobra.ShellCompDirectiveError
			}
			for _, c := range checks {
				words[c.ID] = c.Name
			}
		}
		return nextLevel(words, typed, "/")
	}
}

func completeDefects(cmd *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
	words := map[string]string{}
	for _, d := range core.CurrentDefects() {
		if d.Shows != core.Fuzz || cmd.Name() == "serve" { // see vetDefects
			words[d.Name] = d.About
		}
	}
	return nextLevel(words, typed, "/")
}

func completePolicies(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
	words := map[string]string{}
	for _, p := range core.CurrentPolicies() {
		for _, value := range p.Values {
			words[p.Name+"="+value] = ""
		}
	}
	return nextLevel(words, typed, "=")
}

// nextLevel returns the words that begin with what was typed, with their descriptions.
// Like a path, a word is completed only as far as its next separator.
func nextLevel(words map[string]string, typed, separator string) ([]string, cobra.ShellCompDirective) {
	var list []string
	directive := cobra.ShellCompDirectiveNoFileComp
	for word, description := range words {
		rest, ok := strings.CutPrefix(word, typed)
		if !ok {
			continue
		}
		if level, _, more := strings.Cut(rest, separator); more {
			list = append(list, typed+level+separator)
			directive |= cobra.ShellCompDirectiveNoSpace
		} else {
			list = append(list, strings.TrimSpace(cobra.CompletionWithDesc(word, description)))
		}
	}
	slices.Sort(list)
	return slices.Compact(list), directive
}
