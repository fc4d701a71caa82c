package reports

import (
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
)

// manyFindings returns a result with n failures and as many warnings, each with a long trace.
// The offending packet of failure i has the Packet Identifier 1000+i.
func manyFindings(t *testing.T, n int) Result {
	r := sample(t)
	r.Findings = nil
	sentence := strings.Repeat("the broker 漢字 does this ", 5)
	for i := range 2 * n {
		f := Finding{
			Kind: Violation, Severity: Failure, Category: loss, Title: fmt.Sprintf("Fault %d of the broker", i),
			Expected: sentence, Observed: sentence, Hint: sentence, Statements: []string{keyA, keyB, keyC}, Command: "mqttcheck run " + keyA,
		}
		if i >= n {
			f.Severity = Warning
		}
		for range 50 {
			f.Trace = append(f.Trace, ev(1, "a client with a long name", "send", "PUBLISH", "", "320a0003742f310001006869"))
		}
		f.Trace[20].Role = RoleTrigger
		f.Trace[40] = Event{Client: "sub", Dir: "recv", Type: "PUBACK", Hex: fmt.Sprintf("4002%04x", 1000+i), Role: RoleViolation}
		r.Findings = append(r.Findings, f)
	}
	return r
}

// offending counts the marked packets of manyFindings in a report.
func offending(report string) int {
	return len(regexp.MustCompile(`(?m)^> violation .*\sPUBACK\s+id\s+1\d\d\d$`).FindAllString(report, -1))
}

func textAt(t *testing.T, r Result, o TextOptions) string {
	return string(render(t, r, func(w io.Writer, r Result) error { return Text(w, r, o) }))
}

func TestTextFollowsTheWidth(t *testing.T) {
	for _, r := range []Result{sample(t), manyFindings(t, 14)} {
		for _, o := range []TextOptions{{Width: 60}, {Width: 80, Color: true}, {Width: 80, Verbose: true}, {Width: 140}} {
			widest := 0
			for line := range strings.Lines(textAt(t, r, o)) {
				if !strings.Contains(line, "mqttcheck run") && !strings.Contains(line, "https://") { // they are to be copied
					widest = max(widest, layout.Columns(line))
				}
			}
			if widest > o.Width || widest < o.Width-10 {
				t.Errorf("%+v: the widest line has %d columns", o, widest)
			}
		}
	}
}

func TestTextShowsFindingsWholeOrByTitle(t *testing.T) {
	for n, whole := range map[int]int{3: 3, 14: 14, 70: maxWholeFindings} {
		out := textAt(t, manyFindings(t, n), TextOptions{Width: 80})
		if published := strings.Count(out, "→ broker  PUBLISH"); offending(out) != whole || published != 40*whole {
			t.Errorf("%d failures: %d marked packets, and %d packets before them", n, offending(out), published)
		}
		if _, end, _ := strings.Cut(out, "\nGuarantees"); strings.Count(end, ". Fault ") != n {
			t.Errorf("%d failures: the end does not list all:\n%s", n, end)
		}
	}
}

func TestVerbosePrintsATraceOnce(t *testing.T) {
	failure := verdict(judgement{Verdict: Fail, Expected: "a close", Marks: []mark{{Event: 6, Role: RoleViolation}}})
	r := build(t, spec(t, "one", "1", types.SpecStateFailed, []string{labelA}, failure, qos3()))

	out := textAt(t, r, TextOptions{Verbose: true})

	if strings.Count(out, "> violation") != 1 || strings.Count(out, "50 02 00 01") != 1 {
		t.Error(out)
	}
}

func TestQuietIsTheVerdictAlone(t *testing.T) {
	r := Build(RunInfo{Broker: Broker{Offered: map[string]bool{"v311": true, "v5": false}}}, nil)
	r.Statements[0].Verdict, r.Statements[0].Checks = Pass, []Check{{Verdict: Pass}}
	r.Statements[1].Verdict, r.Statements[1].Checks = Warn, []Check{{Verdict: Warn}}
	r.Statements = r.Statements[:5]
	r.Summary = summarize(r, 2)
	want := "CONFORMANT: no violation in 2 tested statements of MQTT 3.1.1; it does not offer MQTT 5.0; 1 with warnings, 3 not tested.\n"
	if got := textAt(t, r, TextOptions{Quiet: true, Width: 60}); got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestMarkdownFitsAComment(t *testing.T) {
	for _, n := range []int{4, 70, 400} {
		r := manyFindings(t, n)
		r.Baseline, r.Findings[0].Known, r.Findings[0].KnownReason = &Baseline{}, true, "by design"
		out := string(render(t, r, Markdown))
		left := 0
		if m := regexp.MustCompile(`### (\d+) more failures`).FindStringSubmatch(out); m != nil {
			fmt.Sscan(m[1], &left)
		}
		if len(out) > maxMarkdown || offending(out)+left != n-1 || (left > 0) != (n > 4) || !strings.Contains(out, fmt.Sprintf("Fault %d ", n-1)) {
			t.Errorf("%d failures: %d bytes, %d marked packets, %d left out", n, len(out), offending(out), left)
		}
		if published := strings.Count(out, "→ broker  PUBLISH"); published != 40*offending(out) {
			t.Errorf("%d failures: %d exchanges have %d packets before their marks", n, offending(out), published)
		}
		if known := regexp.MustCompile(`(?m)^- ✗ Fault 0 .*by design`).FindStringIndex(out); known == nil || known[0] < strings.Index(out, "Fault 1 ") {
			t.Errorf("%d failures: the known one is not a line after the new ones", n)
		}
	}
}

func TestAnnotations(t *testing.T) {
	r := manyFindings(t, 12)
	r.Baseline, r.Findings[0].Known = &Baseline{}, true
	r.Findings[1].Title, r.Findings[1].Observed = "a, file=x::100%0A "+hostile, "100%0A ##[error]"+hostile
	lines := strings.Split(strings.TrimSuffix(string(render(t, r, Annotations)), "\n"), "\n")
	command := regexp.MustCompile(`^::error title=[^:,\pC]+::\PC+$`)
	for _, line := range lines {
		if !command.MatchString(line) || strings.Contains(line, "100%0A") || strings.Contains(line, "##[") {
			t.Errorf("not one command: %q", line)
		}
	}
	if len(lines) != 10 || !strings.HasPrefix(lines[0], "::error title=a%2C file=x%3A%3A100%250A ") || !strings.HasSuffix(lines[9], "2 more failures.") {
		t.Errorf("want the first nine new failures and the verdict:\n%s", strings.Join(lines, "\n"))
	}

	accepted := against(t, string(render(t, against(t, ""), WriteBaseline)))
	if out := string(render(t, accepted, Annotations)); !strings.HasPrefix(out, "::notice ") || strings.Count(out, "\n") != 1 {
		t.Errorf("with nothing new: %s", out)
	}
}

func TestJUnitCountsTheTimeOfACheckOnce(t *testing.T) {
	r := build(t, spec(t, "one", "1", types.SpecStatePassed, []string{labelA, labelB}))
	junit := string(render(t, r, JUnit))
	if cases := regexp.MustCompile(`<testcase name="[^"]* v5/3.3/one".* time="(.*)"`).FindAllStringSubmatch(junit, -1); len(cases) != 2 || cases[0][1] != "0.012" || cases[1][1] != "0.000" {
		t.Error(junit)
	}
}
