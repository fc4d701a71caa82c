package proof

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/reports"
)

// gomegaText matches how Gomega prints values and words its messages.
var gomegaText = regexp.MustCompile(`<[^<>\s]+( \| [^<>]*)?>: |(?m)^Expected$|Timed out after \d|(?m)^\s*(not )?to (equal|be|have|contain|match|satisfy|consist)\b[^\n]*\n\s+<`)

// unclear lists the failures of a result that a reader could not follow. Every run of
// this package is held to it.
func unclear(result reports.Result) (flaws []string) {
	for _, st := range result.Statements {
		for _, c := range st.Checks {
			if c.Verdict != reports.Fail || c.Elsewhere {
				continue
			}
			flaw := func(what string) {
				flaws = append(flaws, fmt.Sprintf("unclear: %s fails %s %s\n\texpected %.200s\n\tobserved %.200s", c.ID, st.ID, what, c.Expected, c.Observed))
			}
			if !slices.ContainsFunc(c.Trace, func(e reports.Event) bool { return e.Role != "" }) {
				flaw("without a marked event")
			}
			if strings.TrimSpace(c.Expected) == "" || strings.TrimSpace(c.Observed) == "" {
				flaw("without expected or observed")
			}
			if gomegaText.MatchString(c.Expected + "\n" + c.Observed + "\n" + c.Reason) {
				flaw("in the words of Gomega")
			}
		}
	}
	return flaws
}

func TestUnclearFailuresAreFound(t *testing.T) {
	marked := []reports.Event{{}, {Role: "violation"}}
	for want, c := range map[string]reports.Check{
		"":                 {Expected: "DUP 0", Observed: "DUP 1 in <- PUBLISH", Trace: marked},
		"a marked event":   {Expected: "DUP 0", Observed: "DUP 1", Trace: marked[:1]},
		"expected or":      {Expected: "DUP 0", Trace: marked},
		"words of Gomega":  {Expected: "DUP 0", Observed: "<bool>: true", Trace: marked},
		"in the words of ": {Expected: "none", Observed: "<[]string | len:1, cap:1>: [a]", Trace: marked},
	} {
		c.Verdict = reports.Fail

		got := unclear(reports.Result{Statements: []reports.Statement{{Checks: []reports.Check{c}}}})

		if len(got) != min(len(want), 1) || !strings.Contains(strings.Join(got, ""), want) {
			t.Errorf("%+v: got %q, want %q", c, got, want)
		}
	}
}
