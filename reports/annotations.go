package reports

import (
	"fmt"
	"io"
	"slices"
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
	problems := r.problems()
	for _, p := range problems[:min(len(problems), maxAnnotations)] {
		annotate("error", p.Name, p.Value)
	}
	level, h := "notice", r.headline()
	if r.ExitCode() != 0 {
		level = "error"
	}
	message := strings.TrimSpace(h.Head + ": " + h.Detail + "\n" + h.Rest + "\n" + r.lastOutput())
	if more := len(problems) - maxAnnotations; more > 0 {
		message += fmt.Sprintf("\nThe log has %s.", plural(more, "more failure", "more failures"))
	}
	if v := r.gateView(TextOptions{}); v != nil {
		message = v.Answer.Head + ": " + v.Answer.Detail + "\n" + v.Answer.Rest + "\n" + message
	}
	annotate(level, "mqttcheck on "+r.programName(), message)
	_, err := io.WriteString(w, b.String())
	return err
}

// problems returns the title and the text of all that fails the run: the changes that no new failure shows,
// and those failures.
func (r Result) problems() (list []pair) {
	failures, _, _ := r.triage()
	for _, c := range r.failingChanges() {
		if !slices.ContainsFunc(failures, func(f Finding) bool { return f.Title == c.Title }) {
			v := r.changeView(c, TextOptions{})
			list = append(list, pair{v.Head, v.body()})
		}
	}
	for _, f := range failures {
		list = append(list, pair{f.title(), textOf(r, TextOptions{}, func(t *textReport) { t.findingBody(f) })})
	}
	return list
}

// The runner decodes these in the message and in the properties of a command.
var (
	escapeMessage  = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
	escapeProperty = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C")
)
