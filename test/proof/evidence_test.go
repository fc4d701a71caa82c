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

// bareValue matches a text that is no more than Booleans, numbers or a matcher's word for them.
var bareValue = regexp.MustCompile(`^(\W|true|false|nil|0x[[:xdigit:]]+|\d|not|or|and|all|only|none|including|at most|at least|exactly|above|below)+$`)

// demandClarity is applied to every run of this package.
func demandClarity(t *testing.T, result reports.Result) {
	t.Helper()
	for _, flaw := range unclear(result) {
		t.Error(flaw)
	}
}

// unclear lists the failures and warnings of a result that a reader could not follow.
func unclear(result reports.Result) (flaws []string) {
	for _, st := range result.Statements {
		for _, c := range st.Checks {
			if c.Verdict != reports.Fail && c.Verdict != reports.Warn || c.Elsewhere {
				continue
			}
			flaw := func(what string) {
				flaws = append(flaws, fmt.Sprintf("unclear: %s fails %s %s\n\texpected %.200s\n\tobserved %.200s", c.ID, st.ID, what, c.Expected, c.Observed))
			}
			if bareValue.MatchString(c.Expected) || bareValue.MatchString(c.Observed) {
				flaw("with a bare value")
			}
			if gomegaText.MatchString(c.Expected + "\n" + c.Observed + "\n" + c.Reason) {
				flaw("in the words of Gomega")
			}
			if c.Verdict == reports.Warn {
				continue
			}
			if !slices.ContainsFunc(c.Trace, func(e reports.Event) bool { return e.Role != "" }) {
				flaw("without a marked event")
			}
			if strings.TrimSpace(c.Expected) == "" || strings.TrimSpace(c.Observed) == "" {
				flaw("without expected or observed")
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
		"a bare value":     {Expected: "at most 1", Observed: "QoS 2", Trace: marked},
		"with a bare":      {Expected: "DUP 0", Observed: "[true 0x80]", Trace: marked},
		"expected or":      {Expected: "DUP 0", Trace: marked},
		"words of Gomega":  {Expected: "DUP 0", Observed: "<bool>: true", Trace: marked},
		"in the words of ": {Expected: "no message", Observed: "<[]string | len:1, cap:1>: [a]", Trace: marked},
	} {
		c.Verdict = reports.Fail

		got := unclear(reports.Result{Statements: []reports.Statement{{Checks: []reports.Check{c}}}})

		if len(got) != min(len(want), 1) || !strings.Contains(strings.Join(got, ""), want) {
			t.Errorf("%+v: got %q, want %q", c, got, want)
		}
	}
}
