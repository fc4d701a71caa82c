package reports

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
)

// brokers are the sample and a broker that keeps the one statement that it was
// asked about, with another value announced.
func brokers(t *testing.T) []Named {
	info := sampleInfo()
	info.Broker = Broker{Announced: map[string]string{"Maximum QoS": "1"}}
	good := Build(info, []types.SpecReport{
		spec(t, "of 3 closes the connection and is not forwarded", "12", types.SpecStatePassed, []string{"v5:MQTT-3.3.1-4"}),
	})
	// A change of the catalogue leaves the golden files alone.
	good.Statements = slices.DeleteFunc(good.Statements, func(s Statement) bool { return len(s.Checks) == 0 })
	return []Named{{"acme " + hostile, sample(t)}, {"brook", good}}
}

func TestGoldenComparison(t *testing.T) {
	results := brokers(t)
	golden(t, "compare.txt", render(t, Result{}, func(w io.Writer, _ Result) error { return CompareText(w, results, TextOptions{}) }))
	golden(t, "compare.md", render(t, Result{}, func(w io.Writer, _ Result) error { return CompareMarkdown(w, results) }))
}

func TestObservationsCompareByChoice(t *testing.T) {
	saw := func(value, choice string) Observation {
		return Observation{Key: "v5/4.5-k", Value: value, Choice: choice}
	}
	for name, c := range map[string]struct {
		a, b []Observation
		same bool
	}{
		"one choice in other words":      {[]Observation{saw("1199 came", "all")}, []Observation{saw("1200 came", "all")}, true},
		"two choices in the same words":  {[]Observation{saw("x", "all")}, []Observation{saw("x", "some")}, false},
		"a released result, same words":  {[]Observation{saw("x", "")}, []Observation{saw("x", "all")}, true},
		"a released result, other words": {[]Observation{saw("x", "")}, []Observation{saw("y", "all")}, false},
		"several in another order":       {[]Observation{saw("x", "a"), saw("y", "b")}, []Observation{saw("v", "b"), saw("w", "a"), saw("z", "a")}, true},
		"not observed in one":            {nil, []Observation{saw("x", "all")}, true},
	} {
		facts := comparedBehaviours([]Named{{"a", Result{Observations: c.a}}, {"b", Result{Observations: c.b}}})
		if len(facts) != 1 || facts[0].Differs() == c.same {
			t.Errorf("%s: %+v", name, facts)
		}
	}
}

// verdictOn is a result with one statement that has these checks, called a, b and so on.
func verdictOn(statement Verdict, checks ...Verdict) Result {
	s := Statement{ID: "v5/MQTT-3.3.1-4", Section: "3.3.1", Verdict: statement}
	for i, v := range checks {
		s.Checks = append(s.Checks, Check{ID: fmt.Sprintf("v5/3.3.1/%c", 'a'+i), Verdict: v})
	}
	return Result{Statements: []Statement{s}}
}

func TestOnlyWhatWasTestedAgreesOrDiffers(t *testing.T) {
	noVersion := verdictOn(Unsupported)
	noVersion.Broker.Offered = map[string]bool{"v5": false}
	for name, c := range map[string]struct {
		other Result
		want  agreement
	}{
		"the same":          {verdictOn(Pass), agree},
		"a failure":         {verdictOn(Fail), differ},
		"a missing feature": {verdictOn(Unsupported), differ},
		"a missing version": {noVersion, uncompared},
		"skipped":           {verdictOn(Skip), uncompared},
		"not in the result": {Result{}, uncompared},
	} {
		if got := comparedSections([]Named{{"a", verdictOn(Pass)}, {"b", c.other}})[0].Rows[0].Agreement; got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestChanges(t *testing.T) {
	with := func(r Result, run Run, findings ...Finding) Result {
		r.Run, r.Findings = run, findings
		return r
	}
	passes, fails := verdictOn(Pass, Pass, Pass), verdictOn(Fail, Pass, Fail)
	died := Finding{Kind: string(Died), Title: "The broker died"}
	for name, c := range map[string]struct {
		before, after          Result
		new, fixed, unverified int
	}{
		"unchanged":                      {fails, fails, 0, 0, 0},
		"a new failure":                  {passes, fails, 1, 0, 0},
		"a failure that was not tested":  {Result{}, fails, 1, 0, 0},
		"one more failed check":          {fails, verdictOn(Fail, Fail, Fail), 1, 0, 0},
		"a check that is new and fails":  {fails, verdictOn(Fail, Pass, Fail, Fail), 0, 0, 0},
		"a new warning":                  {passes, verdictOn(Warn, Warn), 0, 0, 0},
		"a warning under --strict":       {verdictOn(Warn, Warn), with(verdictOn(Fail, Fail), Run{Strict: true}), 0, 0, 0},
		"a warning without --strict":     {with(verdictOn(Fail, Fail), Run{Strict: true}), verdictOn(Warn, Warn), 0, 0, 0},
		"fixed":                          {fails, passes, 0, 1, 0},
		"no longer tested":               {fails, verdictOn(Skip), 0, 0, 1},
		"the failed check is blocked":    {fails, verdictOn(Pass, Pass, Inconclusive), 0, 0, 1},
		"the failed check is left out":   {fails, with(verdictOn(Pass, Pass), Run{Selectors: []string{"v5/3.3.1/a"}}), 0, 0, 1},
		"the broker dies":                {passes, with(passes, Run{BrokerGone: true}, died), 1, 0, 0},
		"the broker is gone, in 1.0":     {passes, with(passes, Run{BrokerGone: true}), 1, 0, 0},
		"the broker no longer dies":      {with(passes, Run{}, died), passes, 0, 1, 0},
		"the run ends before it can die": {with(passes, Run{}, died), with(passes, Run{Partial: true}), 0, 0, 1},
	} {
		got := changesBetween(c.before, c.after)
		if Regressions(c.before, c.after) != c.new || len(got.Fixed) != c.fixed || len(got.Unverified) != c.unverified {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// twenty are results that differ on every statement.
func twenty() []Named {
	results := make([]Named, 20)
	for i := range results {
		r := Build(RunInfo{Versions: protocolVersions}, nil)
		for j := range r.Statements {
			r.Statements[j].Verdict = []Verdict{Pass, Fail, Warn}[(i+j)%3]
		}
		results[i] = Named{fmt.Sprint("broker number ", i), r}
	}
	results[7].Run.Partial, results[7].Run.PartialReason = true, "interrupted"
	return results
}

func TestTwentyResultsFitATerminalAndAComment(t *testing.T) {
	results := twenty()
	var text, markdown strings.Builder
	if err := CompareText(&text, results, TextOptions{Width: 80}); err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(text.String()) {
		if layout.Columns(line) > 80 {
			t.Fatalf("a line is wider than 80 columns: %s", line)
		}
	}
	if err := CompareMarkdown(&markdown, results); err != nil {
		t.Fatal(err)
	}
	if markdown.Len() > 65_536 || !strings.Contains(markdown.String(), "rows are left out") {
		t.Errorf("Markdown has %d bytes, want what fits a comment and a note on the rest", markdown.Len())
	}
	for _, out := range []string{text.String(), markdown.String()} {
		if !strings.Contains(out, "broker number 19") || strings.Count(out, "partial run") != 1 {
			t.Errorf("want all results, and one marked as partial:\n%.2000s", out)
		}
	}
}
