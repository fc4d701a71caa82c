package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/mqttcheck/mqttcheck/internal/catalog"
	"github.com/mqttcheck/mqttcheck/internal/protocol"
	"github.com/mqttcheck/mqttcheck/internal/shard"
	"github.com/mqttcheck/mqttcheck/internal/target"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

func (a *app) explainCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "explain STATEMENT",
		Short:   "Show a statement, its checks and its defects",
		Long:    "Shows a statement, its checks and the defects that violate it. The id of a check stands\nfor the statement that it is about.",
		GroupID: "understand",
		Example: "  mqttcheck explain v5/MQTT-3.3.1-3",
		Args:    arguments(1, 1, "explain takes one statement, such as v5/MQTT-3.3.1-3"),
		RunE: func(_ *cobra.Command, args []string) error {
			all, err := shard.Checks()
			if err != nil {
				return exitOf(err)
			}
			st, err := statementOf(args[0], all)
			if err != nil {
				return err
			}
			return written(a.stdout, func(w io.Writer) { explain(w, st, catalog.Citing(all, st.Key)) })
		},
	}
}

// statementOf returns the statement with a key, or the one that a check is about.
func statementOf(name string, all []shard.Check) (normative.Statement, error) {
	if i := slices.IndexFunc(all, func(c shard.Check) bool { return c.ID == name }); i >= 0 {
		name = all[i].Keys[0]
	}
	st, ok := normative.Lookup(name)
	if ok {
		return st, nil
	}
	if s, err := target.ParseSelector(name); err == nil {
		if _, err := catalog.Resolve([]target.Selector{s}, all); err == nil {
			return st, fmt.Errorf("%s is more than one statement: mqttcheck list %s shows them", name, name)
		} else if s.NamesChecks() {
			return st, err
		}
	}
	return st, catalog.UnknownStatement(name)
}

// explain writes all that the catalogue knows of a statement.
func explain(w io.Writer, st normative.Statement, checks []shard.Check) {
	fmt.Fprintf(w, "%s  %s · section %s %s of MQTT %s\n\n", st.Key, st.Level(), st.Section, st.Title, protocol.Of(st.Version).Number)
	for _, line := range wrapText(st.Summary, 96) {
		fmt.Fprintf(w, "  %s\n", line)
	}
	fmt.Fprintln(w)
	field := func(name, text string) {
		for i, line := range wrapText(text, 80) {
			if i > 0 {
				name = ""
			}
			fmt.Fprintf(w, "  %-14s%s\n", name, line)
		}
	}
	field("Binds", st.Actor)
	field("Observable", observable(st))
	if st.Basis != "" {
		field("Basis", st.Basis+": what binds the server when a client breaks it")
	}
	if len(st.Counterparts) > 0 {
		field("Counterparts", strings.Join(st.Counterparts, ", "))
	}
	if len(st.DuplicateOf) > 0 {
		field("Same as", strings.Join(st.DuplicateOf, ", "))
	}
	name := "Checks"
	for _, c := range checks {
		field(name, c.ID)
		field("", c.Name+" ("+c.Source+")"+marks(c))
		if len(c.Needs) > 0 {
			field("", "needs "+titles(c.Needs))
		}
		name = ""
	}
	if id, check, ok := everywhere(st, len(checks)); ok {
		field(name, id)
		field("", check+" [beside the other checks of a run, not by itself]")
		name = ""
	}
	if name != "" {
		field(name, "none")
	}
	name = "Defects"
	for _, d := range core.Defects() {
		if slices.Contains(d.Breaks, st.Key) {
			field(name, d.Name+": "+d.About)
			name = ""
		}
	}
	if name != "" {
		field(name, "none")
	}
}

// observable says whether a client can see at a broker if the statement is
// kept, and what that takes.
func observable(st normative.Statement) string {
	switch st.Testable {
	case "broker":
		return "yes"
	case "timing":
		return "yes, by waiting"
	case "config":
		return "with a broker that is configured for it"
	case "restart":
		return "with a broker that can be restarted"
	case "client":
		return strings.TrimSuffix("no, it binds clients only: "+st.Reason, ": ")
	default:
		return strings.TrimSuffix("no: "+st.Reason, ": ")
	}
}

// marks says what is special about when a check runs.
func marks(c shard.Check) string {
	var out []string
	if c.Timing {
		out = append(out, "waits")
	}
	if c.Slow {
		out = append(out, "with --slow only")
	}
	if c.Serial {
		out = append(out, "alone")
	}
	if len(out) == 0 {
		return ""
	}
	return " [" + strings.Join(out, ", ") + "]"
}

// titles lists features in words.
func titles(features []probe.Feature) string {
	var list []string
	for _, f := range features {
		if !slices.Contains(list, f.Title()) {
			list = append(list, f.Title())
		}
	}
	return strings.Join(list, ", ")
}

// wrapText breaks a text into lines of at most width bytes, at spaces.
func wrapText(text string, width int) []string {
	var lines []string
	line := ""
	for word := range strings.FieldsSeq(text) {
		if line != "" && len(line)+1+len(word) > width {
			lines = append(lines, line)
			line = ""
		}
		if line != "" {
			line += " "
		}
		line += word
	}
	return append(lines, line)
}
