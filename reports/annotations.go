package reports

import (
	"fmt"
	"io"
	"strings"
)

// maxAnnotations is how many errors GitHub shows of one step, less that of the verdict.
const maxAnnotations = 9

// Annotations writes workflow commands for GitHub Actions: an error for each failure
// that the baseline does not have, as many as GitHub shows, and then the verdict. That is
// an error if the exit code is not 0, and otherwise a notice.
func Annotations(w io.Writer, r Result) error {
	var b strings.Builder
	annotate := func(level, title, message string) {
		fmt.Fprintf(&b, "::%s title=%s::%s\n", level, escapeProperty.Replace(title), escapeMessage.Replace(strings.TrimRight(message, "\n")))
	}
	failures, _, _ := r.triage()
	for _, f := range failures[:min(len(failures), maxAnnotations)] {
		annotate("error", f.title(), textOf(r, TextOptions{}, func(t *textReport) { t.findingBody(f) }))
	}
	level, h := "notice", r.headline()
	if r.ExitCode() != 0 {
		level = "error"
	}
	message := strings.TrimSpace(h.Head + ": " + h.Detail + "\n" + h.Rest + "\n" + r.lastOutput())
	if more := len(failures) - maxAnnotations; more > 0 {
		message += fmt.Sprintf("\nThe log has %s.", plural(more, "more failure", "more failures"))
	}
	annotate(level, "mqttcheck on "+r.programName(), message)
	_, err := io.WriteString(w, b.String())
	return err
}

// The runner decodes these in the message and in the properties of a command.
var (
	escapeMessage  = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
	escapeProperty = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C")
)
