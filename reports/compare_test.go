package reports

import (
	"io"
	"strings"
	"testing"

	"github.com/onsi/ginkgo/v2/types"
)

// brokers are the sample and a broker that keeps the one statement that it was
// asked about, with another value announced.
func brokers(t *testing.T) []Named {
	info := sampleInfo()
	info.Broker = Broker{Announced: map[string]string{"Maximum QoS": "1"}}
	good := Build(info, []types.SpecReport{
		spec(t, "of 3 closes the connection and is not forwarded", "12", types.SpecStatePassed, []string{"v5:MQTT-3.3.1-4"}),
	})
	return []Named{{"acme " + hostile, sample(t)}, {"brook", good}}
}

func TestGoldenComparison(t *testing.T) {
	results := brokers(t)
	golden(t, "compare.txt", render(t, Result{}, func(w io.Writer, _ Result) error { return CompareText(w, results, TextOptions{}) }))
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
		"not observed in one":            {nil, []Observation{saw("x", "all")}, false},
	} {
		facts := comparedFreedoms([]Named{{"a", Result{Observations: c.a}}, {"b", Result{Observations: c.b}}})
		if len(facts) != 1 || facts[0].Same != c.same {
			t.Errorf("%s: %+v", name, facts)
		}
	}
}

func TestComparisonPage(t *testing.T) {
	results := brokers(t)
	page := string(render(t, Result{}, func(w io.Writer, _ Result) error { return CompareHTML(w, results) }))
	for _, bad := range []string{"<script", "src=", "href=", " style=", "\x1b", "\u202e"} {
		if strings.Contains(page, bad) {
			t.Errorf("the page has %q", bad)
		}
	}
	row := func(text string) string {
		at := strings.Index(page, text)
		if at < 0 {
			t.Fatalf("the page has no %q", text)
		}
		begin := strings.LastIndex(page[:at], "<tr")
		line, _, _ := strings.Cut(page[begin:], "</tr>")
		return line
	}
	if r := row("v5/MQTT-3.3.1-4<"); strings.HasPrefix(r, `<tr class="same"`) || !strings.Contains(r, "✗ fail") || !strings.Contains(r, "✓ pass") {
		t.Errorf("a row that differs: %s", r)
	}
	if r := row("v5/MQTT-3.3.1-3<"); !strings.HasPrefix(r, `<tr class="same"`) {
		t.Errorf("what one of them was not asked about is no difference: %s", r)
	}
	if r := row(">Maximum QoS<"); strings.HasPrefix(r, `<tr class="same"`) || !strings.Contains(r, "<td>2</td><td>1</td>") {
		t.Errorf("what they announce: %s", r)
	}
}
