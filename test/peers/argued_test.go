package peers

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// needWholeRuns skips a test that runs the whole suite on a broker of others, unless it is
// asked for: `make test` depends on no race of such a broker.
func needWholeRuns(t *testing.T) {
	if os.Getenv("MQTTCHECK_PEERS") == "" {
		t.Skip("a whole run on a real broker: make peers")
	}
}

// withFamilies tells whether a whole run has all generated scenarios. Otherwise it has those of
// invalid input, which take the place of hand-written checks.
func withFamilies() bool { return os.Getenv("MQTTCHECK_PEERS") == "families" }

var familiesOfValidInput = []string{"journey", "sequence", "sweep/unusual-input", "sweep/matching"}

// verdicts is what a run has found.
type verdicts struct {
	statements map[string]reports.Statement
	choices    map[string]string // by the key of an observation
}

// judge runs the suite. A check that is inconclusive gets a second run; what is held
// against the broker in either run stands.
func judge(t *testing.T, c runner.Config) verdicts {
	t.Helper()
	v := verdicts{map[string]reports.Statement{}, map[string]string{}}
	if !withFamilies() {
		for _, id := range familiesOfValidInput {
			c.Skip = append(slices.Clip(c.Skip), "v311/"+id, "v5/"+id)
		}
	}
	if c.Select = v.add(t, c); len(c.Select) > 0 {
		t.Logf("run again, since they were inconclusive: %q", c.Select)
		v.add(t, c)
	}
	return v
}

// add enters a run and returns the ids of its inconclusive checks.
func (v verdicts) add(t *testing.T, c runner.Config) (inconclusive []string) {
	t.Helper()
	result, err := runner.Run(t.Context(), c)
	if err != nil || result.Run.Partial {
		t.Fatalf("the run ended early: %v %s", err, result.Run.PartialReason)
	}
	for _, st := range result.Statements {
		for _, check := range st.Checks {
			if check.Verdict == reports.Inconclusive && !check.Elsewhere && !slices.Contains(inconclusive, check.ID) {
				inconclusive = append(inconclusive, check.ID)
			}
		}
		if first, ok := v.statements[st.ID]; ok {
			st = merged(first, st)
		}
		v.statements[st.ID] = st
	}
	choices := map[string][]string{}
	for _, o := range result.Observations {
		choices[o.Key] = append(choices[o.Key], o.Choice)
	}
	for key, list := range choices {
		if _, ok := v.choices[key]; !ok {
			v.choices[key] = strings.Join(list, " ")
		}
	}
	return inconclusive
}

// merged returns a statement with its checks of a second run in place of the
// inconclusive ones of the first.
func merged(first, second reports.Statement) reports.Statement {
	first.Checks = slices.DeleteFunc(slices.Clone(first.Checks), func(c reports.Check) bool {
		return c.Verdict == reports.Inconclusive && slices.ContainsFunc(second.Checks, func(again reports.Check) bool { return again.ID == c.ID })
	})
	first.Checks = append(first.Checks, second.Checks...)
	order := []reports.Verdict{reports.Fail, reports.Error, reports.Warn, reports.Pass, reports.Inconclusive, reports.Info, reports.Unsupported, reports.Skip}
	// A check that failed for another statement counts only where there is no other.
	rank := func(c reports.Check) int {
		if c.Elsewhere {
			return len(order)
		}
		return slices.Index(order, c.Verdict)
	}
	if len(first.Checks) > 0 {
		worst := slices.MinFunc(first.Checks, func(a, b reports.Check) int { return rank(a) - rank(b) })
		first.Verdict, first.Reason = worst.Verdict, worst.Reason
	}
	return first
}

// arguments is what is on record of a broker: its page in docs/findings, and in testdata
// the choices that its source or manual bears out.
type arguments struct {
	page, version string
	verdicts      map[string]reports.Verdict // fail or warn, by statement
	races         map[string]bool            // statements that fail only now and then
	choices       map[string]string
}

var (
	versionIn = regexp.MustCompile(`[0-9]+\.[0-9]+\.[0-9]+`)
	heading   = regexp.MustCompile(`^### (v\S+): `)
)

func readArguments(t *testing.T, broker string) arguments {
	t.Helper()
	read := func(path string) string {
		text, err := os.ReadFile(filepath.FromSlash(path))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	a := arguments{page: "docs/findings/" + broker + ".md", verdicts: map[string]reports.Verdict{}, races: map[string]bool{}, choices: map[string]string{}}
	page := read("../../" + a.page)
	a.version = versionIn.FindString(page)
	var verdict reports.Verdict
	for line := range strings.SplitSeq(page, "\n") {
		if title, ok := strings.CutPrefix(line, "## "); ok {
			verdict = map[string]reports.Verdict{"Failures": reports.Fail, "Warnings": reports.Warn}[title]
		}
		if m := heading.FindStringSubmatch(line); m != nil && verdict != "" {
			if a.verdicts[m[1]] != reports.Fail {
				a.verdicts[m[1]] = verdict
			}
			a.races[m[1]] = a.races[m[1]] || strings.HasSuffix(line, "now and then") ||
				strings.HasSuffix(line, "in a generated scenario") && !withFamilies()
		}
	}
	for line := range strings.Lines(read("testdata/" + broker + "-choices.tsv")) {
		if f := strings.Split(line, "\t"); len(f) == 3 {
			a.choices[f[0]] = f[1]
		} else if !strings.HasPrefix(line, "#") {
			t.Fatalf("not a key, a choice and its source: %q", line)
		}
	}
	return a
}

// hold demands that each failure and warning is argued, that each argued one still
// occurs, and that so many numbered statements of each version pass.
func (a arguments) hold(t *testing.T, v verdicts, passes map[string]int) {
	t.Helper()
	passed := map[string]int{}
	for _, key := range slices.Sorted(maps.Keys(v.statements)) {
		st := v.statements[key]
		known, _ := normative.Lookup(key)
		numbered := known.Numbered && known.Observable()
		if numbered && (st.Verdict == reports.Pass || a.races[key]) {
			passed[st.Version()]++
		}
		switch want, argued := a.verdicts[key]; {
		case st.Verdict == reports.Error, st.Verdict == reports.Untested && numbered && len(st.Checks) == 0:
			t.Errorf("%s is %s: %s%s", key, st.Verdict, st.Reason, evidence(st))
		case a.races[key]:
		case argued && st.Verdict != want:
			t.Errorf("%s is %s, and %s argues that it is %s: %s", key, st.Verdict, a.page, want, st.Reason)
		case !argued && slices.ContainsFunc(st.Checks, accuses):
			t.Errorf("%s is %s, which %s does not argue%s", key, st.Verdict, a.page, evidence(st))
		}
	}
	for version, want := range passes {
		if passed[version] < want {
			t.Errorf("%d numbered statements of %s pass, want %d", passed[version], version, want)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(a.choices)) {
		if got := v.choices[key]; got != a.choices[key] {
			t.Errorf("%s is observed as %q, want %q", key, got, a.choices[key])
		}
	}
}

// accuses tells whether a check fails or warns for the statement that it stands under.
func accuses(c reports.Check) bool {
	return !c.Elsewhere && (c.Verdict == reports.Fail || c.Verdict == reports.Warn)
}

// evidence shows the checks of a statement that did not hold, with their packets.
func evidence(st reports.Statement) string {
	var text strings.Builder
	for _, c := range st.Checks {
		if !slices.Contains([]reports.Verdict{reports.Fail, reports.Warn, reports.Error}, c.Verdict) {
			continue
		}
		fmt.Fprintf(&text, "\n%s: expected %s, observed %s", c.ID, c.Expected, c.Observed)
		for _, e := range c.Trace {
			fmt.Fprintf(&text, "\n%10.1f %s %s %s", e.Ms, e.Client, e.Dir, e.Text)
		}
	}
	return text.String()
}
