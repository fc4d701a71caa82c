package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/engine/catalog"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

func (a *app) explainCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "explain STATEMENT|WORD",
		Short: "Show a statement with an example exchange, its checks and its defects",
		Long: "Shows a statement, an example exchange, its checks with the features that they need, and\n" +
			"the defects that violate it. The example is recorded by running one of the checks against the\n" +
			"embedded reference broker. Given a check id, it explains that check's statement and uses the\n" +
			"check as the example.\n\n" +
			"Given a word or phrase, it searches as mqttcheck list does. If several statements match, it\n" +
			"shows the best matches by version and section.",
		GroupID: "understand",
		Example: "  mqttcheck explain v5/MQTT-3.3.1-3\n  mqttcheck explain shared\n  mqttcheck explain 'keep alive'",
		Args:    arguments(1, 0, explainTakes),
		RunE:    explain,
	}
}

const explainTakes = "explain takes one statement, such as v5/MQTT-3.3.1-3, or a word, such as retained"

// explain is the command explain.
func explain(cmd *cobra.Command, args []string) error {
	phrase, others := splitPhrase(args)
	if len(args) > 1 && len(others) > 0 {
		return exitf(exitUsage, explainTakes)
	}
	all, err := scheduler.Checks()
	if err != nil {
		return exitOf(err)
	}
	if phrase == "" {
		return explainStatement(cmd, args[0], all)
	}
	matches := catalog.Search(phrase, all)
	switch len(matches) {
	case 0:
		return noMatch(phrase)
	case 1:
		return explainStatement(cmd, matches[0].Key, all)
	}
	return printText(cmd, func(w io.Writer, o reports.TextOptions) error {
		page := explanation{options: o}
		page.subject(phrase, matches, all)
		_, err := io.WriteString(w, page.String())
		return err
	})
}

// explainStatement explains the statement that a key or the id of a check names.
func explainStatement(cmd *cobra.Command, name string, all []scheduler.Check) error {
	ofClients, err := scheduler.ClientChecks()
	if err != nil {
		return exitOf(err)
	}
	st, err := statementOf(name, slices.Concat(all, ofClients))
	if err != nil {
		return err
	}
	checks := catalog.Citing(all, st.Key)
	candidates := checks
	if i := slices.IndexFunc(checks, func(c scheduler.Check) bool { return c.ID == name }); i >= 0 {
		candidates = checks[i : i+1]
	}
	ctx, _, release := interruptible(cmd.Context())
	defer release()
	shown, err := recordExample(ctx, st.Key, simplest(st.Key, candidates))
	if err != nil {
		return exitOf(err)
	}
	return printText(cmd, func(w io.Writer, o reports.TextOptions) error {
		page := explanation{options: o}
		page.rule(st)
		page.example(shown)
		page.checks(st, checks)
		page.defects(st)
		page.clientChecks(catalog.Citing(ofClients, st.Key))
		_, err := io.WriteString(w, page.String())
		return err
	})
}

// statementOf returns the statement with a key, or the one that a check is about.
func statementOf(name string, all []scheduler.Check) (normative.Statement, error) {
	if i := slices.IndexFunc(all, func(c scheduler.Check) bool { return c.ID == name }); i >= 0 {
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

// explanation is the text of explain.
type explanation struct {
	strings.Builder
	options reports.TextOptions
}

// hang writes a text after a head, and indents its further lines as far.
func (e *explanation) hang(head, text string) {
	for _, line := range layout.Wrap(text, max(e.options.Width-len(head), 30)) {
		fmt.Fprintln(e, head+line)
		head = strings.Repeat(" ", len(head))
	}
}

func (e *explanation) field(name, text string) {
	if text != "" {
		e.hang(fmt.Sprintf("  %-14s", name), text)
	}
}

func (e *explanation) rule(st normative.Statement) {
	e.hang("", fmt.Sprintf("%s  %s · section %s %s of MQTT %s", st.Key, st.Level(), st.Section, st.Title, protocol.Of(st.Version).Number))
	fmt.Fprintln(e)
	e.hang("  ", st.Summary)
	fmt.Fprintln(e)
	e.field("Applies to", strings.Replace(st.Actor, "both", "client and server", 1))
	e.field("Observable", observable(st))
	if st.Basis != "" {
		e.field("Basis", st.Basis+" (why the server must react when a client violates it; see docs/grading.md)")
	}
	e.field("Counterparts", strings.Join(st.Counterparts, ", "))
	e.field("Same as", strings.Join(st.DuplicateOf, ", "))
	fmt.Fprintf(e, "  %-14s%s\n", "Text", reports.Link(st.Key))
}

func (e *explanation) example(x *example) {
	if x == nil {
		return
	}
	fmt.Fprintln(e)
	e.hang("", "Example: "+x.check.ID+" against the reference broker")
	e.hang("", x.check.Name)
	fmt.Fprintln(e)
	_ = reports.Exchange(e, x.result, x.statement, x.check, e.options) // a Builder does not fail
}

func (e *explanation) checks(st normative.Statement, checks []scheduler.Check) {
	fmt.Fprintln(e)
	name := "Checks"
	for _, c := range checks {
		e.field(name, c.ID)
		e.hang(detailIndent, strings.TrimPrefix(c.Name, "MQTT "+protocol.Of(st.Version).Number+" ")+" ("+c.Source+")"+marks(c))
		if len(c.Needs) > 0 {
			e.hang(detailIndent, "needs "+titles(c.Needs))
		}
		name = ""
	}
	if id, check, ok := everywhere(st, len(checks)); ok {
		e.field(name, id)
		e.hang(detailIndent, check+" [applied to the packets of all other checks]")
	} else if len(checks) == 0 {
		e.field(name, "none")
	}
}

// clientChecks lists the checks of mqttcheck client.
func (e *explanation) clientChecks(checks []scheduler.Check) {
	name := "On a client"
	for _, c := range checks {
		e.field(name, c.ID)
		e.hang(detailIndent, strings.TrimPrefix(c.Name, "A client of MQTT "+protocol.Of(c.Version).Number+" ")+" ("+c.Source+")")
		name = ""
	}
}

// detailIndent sets what is said of a check off from its id.
var detailIndent = strings.Repeat(" ", 18)

func (e *explanation) defects(st normative.Statement) {
	name := "Defects"
	for _, d := range core.CurrentDefects() {
		if slices.Contains(d.Breaks, st.Key) {
			e.field(name, d.Name+": "+d.About)
			name = ""
		}
	}
	if name != "" {
		e.field(name, "none")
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
		return strings.TrimSuffix("no, it applies only to clients: "+st.Reason, ": ")
	default:
		return strings.TrimSuffix("no: "+st.Reason, ": ")
	}
}

// marks says what is special about when a check runs.
func marks(c scheduler.Check) string {
	var out []string
	if c.Timing {
		out = append(out, "waits for a timer")
	}
	if c.Slow {
		out = append(out, "with --slow only")
	}
	if c.Serial {
		out = append(out, "runs alone")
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
