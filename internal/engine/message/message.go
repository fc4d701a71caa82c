// Package message prepares errors and texts from outside for a terminal.
package message

import (
	"fmt"
	"io"
	"strings"

	"github.com/mqttcheck/mqttcheck/reports"
)

// Of returns the text of an error without the names of packages, which say
// nothing to a user.
func Of(err error) string {
	text := err.Error()
	for _, prefix := range []string{"reports: ", "reference: ", "store: ", "core: ", "proc: "} {
		text = strings.TrimPrefix(text, prefix)
	}
	return text
}

// OneLine puts a text on one line, without characters that a terminal obeys.
func OneLine(s string) string {
	return reports.Visible(strings.Join(strings.Fields(s), " "))
}

// Lines writes a text indented, without characters that a terminal obeys.
func Lines(w io.Writer, text string) {
	for line := range strings.Lines(text) {
		fmt.Fprintln(w, " ", reports.Visible(strings.TrimSuffix(line, "\n")))
	}
}
