package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// flagGroups are the headings of the help, in order, with the names of their flags. A flag is shown
// in the first row that names it and applies to its command. A test fails for a flag without a row.
var flagGroups = []struct {
	only  string // the one command that the row applies to; "" for all commands
	title string
	flags string
}{
	{"init", "Target file", "out config schema"},
	{"fuzz", "Campaign", "duration max-conversations seed first workers rate shrink against out corpus"},
	{"replay", "Scripts", "times against"},
	{"soak", "Load and faults", "duration messages clients rate backlog faults seed expect"},
	{"serve", "Listeners and storage", "listen data"},
	{"serve", "Authentication", "username password cert key key-passphrase-file cafile"},
	{"serve", "Behaviour", "defect policy list-defects list-policies"},
	{"client", "The client under test", "start start-timeout listen transport cert key"},
	{"client", "Reference client", "defect policy list-defects list-policies"},
	{"list", "Flags", "protocol-version client untested json"},
	{"compare", "Flags", "html markdown fail-on-regression"},
	{"completion", "Flags", "no-descriptions"},

	{"", "Connection", "config host port username password password-file ws-header also node"},
	{"", "Checks", "skip depth slow max-time fail-fast no-reduce procs shuffle seed"},
	{"", "Protocol and timing", "protocol-version timeout settle"},
	{"", "Reports", "html json junit markdown reproducers annotations name text verbose quiet"},
	{"", "Baseline", "baseline write-baseline strict"},
	{"", "TLS", "cafile capath cert key key-passphrase-file server-name insecure alpn"},
	{"", "Starting the broker", "start start-timeout stop kill expect"},
	{"", "Safety and limits", "safe exclusive allow-remote topic-prefix id-prefix"},
	{"", "Safety and limits", "preset max-connections connect-rate reconnect-gap"},
	{"", "Broker set-up", "variant auth-method checks-passwords second-username second-password"},
	{"", "Broker set-up", "denied-publish denied-subscribe"},
	{"", "Embedded reference broker", "defect policy"},
	{"", "Help", "help version"},
}

// flagGroup is a heading of one command's help.
type flagGroup struct {
	title string
	flags []*pflag.Flag
}

// groupsOf returns the visible flags of a command under their headings.
func groupsOf(cmd *cobra.Command) (groups []flagGroup) {
	shown := map[string]bool{}
	for _, row := range flagGroups {
		if row.only != "" && row.only != cmd.Name() {
			continue
		}
		for name := range strings.FieldsSeq(row.flags) {
			flag := cmd.Flag(name)
			if flag == nil || flag.Hidden || shown[name] {
				continue
			}
			shown[name] = true
			i := slices.IndexFunc(groups, func(g flagGroup) bool { return g.title == row.title })
			if i < 0 {
				i, groups = len(groups), append(groups, flagGroup{title: row.title})
			}
			groups[i].flags = append(groups[i].flags, flag)
		}
	}
	return groups
}
