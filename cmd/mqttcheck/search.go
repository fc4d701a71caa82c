package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/engine/catalog"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
)

// splitPhrase joins the words among the arguments to one phrase, so that "keep alive" needs no quotes.
func splitPhrase(args []string) (phrase string, others []string) {
	var words []string
	for _, arg := range args {
		if catalog.IsPhrase(arg) {
			words = append(words, strings.Fields(arg)...)
		} else {
			others = append(others, arg)
		}
	}
	return strings.Join(words, " "), others
}

// rowsWithPhrase returns the rows whose statements match a phrase, or an error if none does.
func rowsWithPhrase(rows []listed, phrase string, checks []scheduler.Check) ([]listed, error) {
	found := map[string]bool{}
	for _, match := range catalog.Search(phrase, checks) {
		found[match.Key] = true
	}
	if len(found) == 0 {
		return nil, noMatch(phrase)
	}
	rows = slices.DeleteFunc(rows, func(row listed) bool { return !found[row.ID] })
	if len(rows) == 0 {
		return nil, fmt.Errorf("no selected statement mentions %q, but others do: see mqttcheck list %s",
			phrase, asArgument(phrase))
	}
	return rows, nil
}

func noMatch(phrase string) error {
	return fmt.Errorf("no statement mentions %q; try a shorter word or the specification's term, "+
		"or see all statements with mqttcheck list", phrase)
}

// withSearchHint points to the command list if the arguments of a run were refused for a word that it finds.
// A host name such as localhost gets no hint.
func withSearchHint(err error, args []string, list string) error {
	phrase, others := splitPhrase(args)
	_, _, otherMistake := target.Split(others)
	if phrase == "" || otherMistake != nil || len(catalog.Search(phrase, nil)) == 0 {
		return err
	}
	return fmt.Errorf("%w; to find the statements on this subject: mqttcheck %s %s", err, list, asArgument(phrase))
}

// asArgument returns a phrase as it is typed in a shell. A phrase contains no quotation mark.
func asArgument(phrase string) string {
	if strings.ContainsAny(phrase, " $") {
		return "'" + phrase + "'"
	}
	return phrase
}
