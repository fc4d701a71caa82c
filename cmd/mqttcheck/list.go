package main

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/engine/catalog"
	"github.com/mqttcheck/mqttcheck/internal/engine/files"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// listed is one statement in the output of list.
type listed struct {
	ID          string   `json:"id"`
	Section     string   `json:"section"`
	Title       string   `json:"title"`
	Level       string   `json:"level"`
	Actor       string   `json:"actor"`
	Testability string   `json:"testability"`
	Summary     string   `json:"summary"`
	State       string   `json:"state"`    // "checked", "noted", "client only", "not observable" or "untested"
	Reason      string   `json:"reason"`   // why there is no check
	Checks      []string `json:"checks"`   // names
	CheckIDs    []string `json:"checkIds"` // in the same order
}

// The states of a statement in the catalogue.
const (
	stateChecked       = "checked"
	stateNoted         = "noted" // a Reason Code that a server may send: a run tells whether it did
	stateClientOnly    = "client only"
	stateNotObservable = "not observable"
	stateUntested      = "untested"
)

func (a *app) listCommand() *cobra.Command {
	var versionFlag []string
	var untested, forClient bool
	var path string
	cmd := &cobra.Command{
		Use:     "list [SELECTOR...] [WORD...]",
		Short:   "List or search the statements and their checks",
		GroupID: "understand",
		Long: "Lists the statements of the specification, or those that the selectors match: a version\n" +
			"(v5), a section (v5/3.3), a statement (v5/MQTT-3.3.1-4), or a check id for the statements\n" +
			"that it tests. A key that begins with a section is a requirement without an OASIS number.\n\n" +
			"A word or phrase, such as shared or 'keep alive', is searched for in the keys, section titles\n" +
			"and summaries of the statements. If few match, the names of their checks are searched too.\n" +
			"Case is ignored, and the beginning of a word is enough: retain finds \"retained\". Selectors\n" +
			"narrow the search.\n\n" +
			"The level is the specification's keyword: MUST, SHOULD or MAY. A numbered statement without\n" +
			"a keyword, and anything defined as an error, counts as MUST; other rules are STATED.\n\n" +
			"A statement without a check is followed by the reason. A Reason Code that is \"noted\" cannot\n" +
			"be provoked: a run only reports whether the broker sent it.",
		Example: "  mqttcheck list v5/3.3\n  mqttcheck list shared\n  mqttcheck list v5 'keep alive'\n" +
			"  mqttcheck list -V 3.1.1 --untested\n  mqttcheck list --json statements.json",
		RunE: func(cmd *cobra.Command, args []string) error {
			keys, err := protocol.Parse(versionFlag)
			if err != nil {
				return err
			}
			rows, err := catalogue(keys, args, untested, forClient)
			if err != nil {
				return err
			}
			return a.printList(cmd, rows, path)
		},
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringSliceVarP(&versionFlag, "protocol-version", "V", nil, "`VERSIONS` to list: 3.1.1, 5 (default: both)")
	flags.BoolVar(&forClient, "client", false, "list the statements that bind a client, with the checks of mqttcheck client")
	flags.BoolVar(&untested, "untested", false, "list only statements that are neither checked nor noted")
	flags.StringVar(&path, "json", "", "write the list as JSON to `FILE`, or - for stdout")
	return cmd
}

// catalogue returns the statements of versions (all, when there are none) that
// the selectors among the arguments name, and that match the words among them.
func catalogue(versionKeys, args []string, untested, forClient bool) ([]listed, error) {
	phrase, others := splitPhrase(args)
	selectors, err := target.ParseSelectors(others)
	if err != nil {
		return nil, err
	}
	suite, rowOf := scheduler.Checks, listedOf
	if forClient {
		suite, rowOf = scheduler.ClientChecks, listedForClient
	}
	checks, err := suite()
	if err != nil {
		return nil, exitOf(err)
	}
	wanted, err := catalog.Resolve(selectors, checks)
	if err != nil {
		return nil, err
	}
	for _, spec := range wanted.Scenarios {
		wanted.Checks[spec] = true
	}
	rows := []listed{}
	for _, st := range normative.All(versionKeys...) {
		if forClient && st.Actor == "server" {
			continue
		}
		row := rowOf(st, checks)
		named := len(selectors) == 0 || wanted.Statements[st.Key] || slices.ContainsFunc(row.CheckIDs, func(id string) bool { return wanted.Checks[id] })
		if named {
			rows = append(rows, row)
		}
	}
	if phrase != "" {
		rows, err = rowsWithPhrase(rows, phrase, checks)
		if err != nil {
			return nil, err
		}
	}
	if untested {
		rows = slices.DeleteFunc(rows, func(row listed) bool { return len(row.Checks) > 0 })
	}
	return rows, nil
}

// standingKeys are the statements that every packet of the broker is judged by.
var standingKeys = append(wire.StandingKeys(wire.V311), wire.StandingKeys(wire.V5)...)

// everywhere returns the id and name of what judges or records a statement beside all
// checks, given how many checks of its own it has; ok is false where nothing does.
func everywhere(st normative.Statement, own int) (id, name string, ok bool) {
	switch {
	case slices.Contains(standingKeys, st.Key):
		return checkid.Format(st.Version), reports.StandingCheck, true
	case own == 0 && st.IsReasonCode() && st.Observable():
		return checkid.ReasonCodes(st.Version), reports.SentCheck, true
	}
	return "", "", false
}

// withChecks returns the row of a statement without a state.
func withChecks(st normative.Statement, all []scheduler.Check) listed {
	row := listed{
		ID: st.Key, Section: st.Section, Title: st.Title, Level: st.Level(), Actor: st.Actor,
		Testability: st.Testable, Summary: st.Summary, Reason: st.Reason, Checks: []string{}, CheckIDs: []string{},
	}
	for _, c := range catalog.Citing(all, st.Key) {
		row.Checks, row.CheckIDs = append(row.Checks, c.Name), append(row.CheckIDs, c.ID)
	}
	return row
}

func listedForClient(st normative.Statement, all []scheduler.Check) listed {
	row := withChecks(st, all)
	if row.State, row.Reason = stateChecked, ""; len(row.Checks) == 0 {
		row.State = stateUntested
	}
	return row
}

func listedOf(st normative.Statement, all []scheduler.Check) listed {
	row := withChecks(st, all)
	if id, name, ok := everywhere(st, len(row.Checks)); ok {
		row.Checks, row.CheckIDs = append(row.Checks, name), append(row.CheckIDs, id)
	}
	switch {
	case slices.Contains(row.Checks, reports.SentCheck):
		row.State = stateNoted
	case len(row.Checks) > 0:
		row.State = stateChecked
	case st.Testable == "client":
		row.State = stateClientOnly
	case st.Testable == "none":
		row.State = stateNotObservable
	default:
		row.State = stateUntested
	}
	return row
}

// writeJSON writes a value to a file, or to stdout for "-".
func (a *app) writeJSON(path string, format files.Format, v any) error {
	encode := func(w io.Writer, _ reports.Result) error {
		enc := json.NewEncoder(w)
		enc.SetEscapeHTML(false)
		enc.SetIndent("", " ")
		return enc.Encode(v)
	}
	output := files.Output{Path: path, Format: format, Render: encode}
	if err := files.Check(nil, output); err != nil {
		return err
	}
	return files.Write(a.stdout, reports.Result{}, []files.Output{output})
}

func (a *app) printList(cmd *cobra.Command, rows []listed, path string) error {
	if err := needPaths(cmd); err != nil {
		return err
	}
	if path != "" {
		return a.writeJSON(path, files.List, rows)
	}
	if err := written(a.stdout, func(w io.Writer) { printRows(w, rows) }); err != nil {
		return err
	}
	counts := map[string]int{}
	for _, row := range rows {
		counts[row.State]++
	}
	line := fmt.Sprintf("%d statements", len(rows))
	for _, state := range []string{stateChecked, stateNoted, stateUntested, stateClientOnly, stateNotObservable} {
		if counts[state] > 0 {
			line += fmt.Sprintf(", %d %s", counts[state], state)
		}
	}
	fmt.Fprintln(a.stderr, line)
	return nil
}

// printRows prints a line for each statement, and below one without a check why it has none.
func printRows(w io.Writer, rows []listed) {
	wide := 0
	for _, row := range rows {
		wide = max(wide, len(row.ID))
	}
	for _, row := range rows {
		state := row.State
		if n := len(row.Checks); state == stateChecked {
			state = fmt.Sprintf("%d checks", n)
			if n == 1 {
				state = "1 check"
			}
		}
		fmt.Fprintf(w, "%-*s  %-10s  %-14s  %s\n", wide, row.ID, row.Level, state, row.Summary)
		if row.State != stateChecked && row.Reason != "" {
			fmt.Fprintf(w, "%-*s  %s\n", wide, "", row.Reason)
		}
	}
}
