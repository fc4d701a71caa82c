package reports

import (
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/words"
)

// Visible returns s with everything that does not print as itself written out:
// control characters of both ranges, what turns the direction of text, is
// invisible or breaks a line ("\u202e"), and bytes that are no UTF-8 ("\xff").
// What is left can neither move a cursor nor hide, nor command the log of a
// CI system ("##["). A line break becomes "\n".
func Visible(s string) string { return words.Visible(s) }

func clip(s string, n int) string { return words.Clip(s, n) }

// visibleLines is Visible for text that may have several lines: line breaks
// stay, a tab is four spaces.
func visibleLines(s string) string {
	lines := strings.Split(strings.TrimRight(s, "\n"), "\n")
	for i, line := range lines {
		lines[i] = noCommand(Visible(strings.ReplaceAll(line, "\t", "    ")))
	}
	return strings.Join(lines, "\n")
}

// noCommand keeps a line from being a workflow command of GitHub, which begins
// with "::" after any number of spaces.
func noCommand(line string) string {
	if rest := strings.TrimLeft(line, " "); strings.HasPrefix(rest, "::") {
		return line[:len(line)-len(rest)] + `\u003a` + rest[1:]
	}
	return line
}

// oneLine returns text of several lines as one.
func oneLine(s string) string {
	return Visible(strings.Join(strings.Fields(visibleLines(s)), " "))
}
