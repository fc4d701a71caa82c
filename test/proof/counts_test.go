package proof

import (
	"bytes"
	"fmt"
	"html"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// TestCountsAddUp reads the numbers of one run from every format. The run has a selection, failed
// scenarios, a failure that another statement restates, and a finding with failures and warnings.
func TestCountsAddUp(t *testing.T) {
	var progress bytes.Buffer
	c := quick([]string{"v5/4.8.2-no-retained", "v5/MQTT-1.5.4-2", "v5/journey/live"})
	c.Progress = &progress
	ran := withDefects(lookup(t, "share-gets-retained"), lookup(t, "topic-nul-accepted"), lookup(t, "dup-forwarded")).judge(t, c)
	r, err := reports.Read(strings.NewReader(rendered(t, ran, reports.JSON)))
	if err != nil {
		t.Fatal(err)
	}
	total, by := len(normative.All(r.Run.Versions...)), map[reports.Verdict][]string{}
	for _, st := range r.Statements {
		by[st.Verdict] = append(by[st.Verdict], st.ID)
	}
	failed := len(by[reports.Fail])
	if !slices.Contains(by[reports.Fail], "v5/4.8.2-no-retained") || !slices.Contains(by[reports.Warn], "v5/1.5.4-nul-malformed") {
		t.Fatalf("the run lacks its restatements: %q fail, %q warn", by[reports.Fail], by[reports.Warn])
	}
	if counts := r.Summary.ByVerdict; counts.Total() != total || counts.Fail != failed {
		t.Errorf("JSON has %+v, want %d failed of %d", counts, failed, total)
	}
	for _, key := range slices.Concat(by[reports.Fail], by[reports.Warn]) {
		if !slices.ContainsFunc(r.Findings, func(f reports.Finding) bool { return slices.Contains(f.Statements, key) }) {
			t.Errorf("%s is in no finding", key)
		}
	}
	if want := fmt.Sprintf("\n%d/%[1]d checks\n", r.Summary.Checks); !strings.HasSuffix(progress.String(), want) {
		t.Errorf("the progress is %q, want %q at its end", &progress, want)
	}

	wide := reports.TextOptions{Width: 1000}
	text := func(w io.Writer, r reports.Result) error { return reports.Text(w, r, wide) }
	var violated []string
	for _, line := range regexp.MustCompile(`Violates +(.*)`).FindAllStringSubmatch(rendered(t, r, text), -1) {
		violated = append(violated, strings.Split(line[1], ", ")...)
	}
	if slices.Sort(violated); !slices.Equal(slices.Compact(violated), slices.Sorted(slices.Values(by[reports.Fail]))) {
		t.Errorf("the findings violate %q, want %q", violated, by[reports.Fail])
	}

	// The numbers in the groups of each pattern have to add up to its value.
	verdict := map[string]int{
		`violates (\d+) of`: failed, `statements: (\d+) violated`: failed,
		`(\d+) statements: `: total, `\d statements: ([^.]*)`: total,
		`of (\d+) tested .*? warnings, (\d+ undecided, )?(\d+) not tested`: total,
	}
	const agreement = `The results differ on (.* the other \d+)`
	both := []reports.Named{{Name: "a", Result: r}, {Name: "b", Result: r}}
	for name, format := range map[string]struct {
		render rendering
		sums   map[string]int
	}{
		"text": {text, verdict}, "HTML": {reports.HTML, verdict}, "Markdown": {reports.Markdown, verdict},
		"JUnit": {reports.JUnit, verdict}, "annotations": {reports.Annotations, verdict},
		"compare": {
			func(w io.Writer, _ reports.Result) error { return reports.CompareText(w, both, wide) },
			map[string]int{` 1  a +(\d+)`: failed, ` 1  a (.*)`: total, agreement: total},
		},
		"compare as Markdown": {
			func(w io.Writer, _ reports.Result) error { return reports.CompareMarkdown(w, both) },
			map[string]int{`</code> \| (\d+)`: failed, `</code> ([\d |]+)`: total, agreement: total},
		},
		"compare as HTML": {
			func(w io.Writer, _ reports.Result) error { return reports.CompareHTML(w, both) },
			map[string]int{`class="violated">(\d+)`: failed, `</svg>\s*<p class="legend">(.*)`: total},
		},
	} {
		out := html.UnescapeString(rendered(t, r, format.render))
		for pattern, want := range format.sums {
			if match := regexp.MustCompile(pattern).FindStringSubmatch(out); match == nil || sumOf(match[1:]) != want {
				t.Errorf("%s: %s finds %q, want a sum of %d", name, pattern, match, want)
			}
		}
	}
}

type rendering func(io.Writer, reports.Result) error

func rendered(t *testing.T, r reports.Result, render rendering) string {
	t.Helper()
	var b strings.Builder
	if err := render(&b, r); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// sumOf adds all numbers in the texts.
func sumOf(texts []string) (sum int) {
	for _, digits := range regexp.MustCompile(`\d+`).FindAllString(strings.Join(texts, " "), -1) {
		n, _ := strconv.Atoi(digits)
		sum += n
	}
	return sum
}
