package reports

import (
	"bytes"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/verdict/guarantee"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// passing returns a whole run in which every statement has passed.
func passing() Result {
	r := Result{SchemaVersion: SchemaVersion, Run: Run{Versions: protocolVersions}}
	for _, n := range normative.All() {
		s := statementOf(n)
		s.Verdict, s.Checks = Pass, []Check{{Name: "own", Verdict: Pass}}
		r.Statements = append(r.Statements, s)
	}
	r.Summary = summarize(r, len(r.Statements))
	return r
}

func rowOf(t *testing.T, r Result, id guarantee.ID) guaranteeRow {
	t.Helper()
	rows := r.guarantees()
	i := slices.IndexFunc(rows, func(row guaranteeRow) bool { return row.ID == id })
	if i < 0 {
		t.Fatalf("there is no row %s", id)
	}
	return rows[i]
}

func findingIn(id guarantee.ID, severity Severity, peer Peer) Finding {
	return Finding{Kind: Violation, Title: "A fault", Severity: severity, Category: loss, Peer: peer, Guarantees: []string{string(id)}}
}

func TestARowSaysWhatIsKnown(t *testing.T) {
	setAll := func(v Verdict, checks ...Check) func(*Result) {
		return func(r *Result) {
			for i := range r.Statements {
				r.Statements[i].Verdict, r.Statements[i].Checks = v, checks
			}
		}
	}
	with := func(list ...Finding) func(*Result) { return func(r *Result) { r.Findings = list } }
	observes := func(key, choice string) func(*Result) {
		return func(r *Result) { r.Observations = []Observation{{Key: key, Choice: choice}} }
	}
	offers := func(v311, v5 string) func(*Result) {
		return func(r *Result) {
			r.Broker.Features = []Feature{{Version: "v311", Name: "retain", State: v311}, {Version: "v5", Name: "retain", State: v5}}
		}
	}
	for _, c := range []struct {
		name        string
		id          guarantee.ID
		change      func(*Result)
		words, sign string
	}{
		{"all passed", guarantee.Order, with(), "no fault found", "✓"},
		{"nothing ran", guarantee.Order, setAll(Untested), "not tested", "·"},
		{"all blocked", guarantee.Wills, setAll(Inconclusive), "not tested", "·"},
		{"only the packets of other checks were watched", guarantee.Retransmission,
			setAll(Pass, Check{Name: StandingCheck, Verdict: Pass}), "not tested", "·"},
		{"one statement ran", guarantee.Shared, func(r *Result) {
			setAll(Untested)(r)
			r.Statements[slices.IndexFunc(r.Statements, func(s Statement) bool { return s.ID == "v5/MQTT-4.8.2-3" })].Verdict = Pass
		}, "partly tested: 1 of 4 statements", "?"},
		{"the feature is absent", guarantee.Retained, offers("absent", "absent"), "not offered", "–"},
		{"the feature is absent in one version", guarantee.Retained, offers("works", "absent"), "no fault found", "✓"},
		{"the version is absent", guarantee.Shared, func(r *Result) { r.Broker.Offered = map[string]bool{"v5": false} }, "not offered", "–"},
		{"no restart", guarantee.Restarts, with(), "not tested", "·"},
		{"a restart keeps nothing", guarantee.Restarts, observes("v5/4.1-stopped", "none"), "not offered: a restart loses all state", "–"},
		{"a restart keeps only retained messages", guarantee.Restarts, observes("v5/4.1-stopped", "all-retained"),
			"not offered: a restart loses Sessions or their queued messages", "–"},
		{"a restart keeps all", guarantee.Restarts, observes("v5/4.1-stopped", "all-retained-all-queued"), "no fault found", "✓"},
		{"a selection cannot rule out a crash", guarantee.Running, func(r *Result) { r.Run.Selectors = []string{"v5"} },
			"partly tested: not all checks ran", "?"},
		{"a loss at the other QoS", guarantee.QoS2, with(findingIn(guarantee.QoS1, Failure, conforming)),
			"partly tested: the losses at QoS 1 may happen here too", "?"},
		{"a failure needs a violation, and a warning does not", guarantee.Wills,
			with(findingIn(guarantee.Wills, Failure, violating), findingIn(guarantee.Wills, Warning, conforming)),
			"1 warning, and 1 more after a violation", "! 1"},
		{"only after a violation", guarantee.Wills, with(findingIn(guarantee.Wills, Failure, violating)), "1 failure", "(✗ 1)"},
		{"a guarantee of a later release", guarantee.Protocol, with(findingIn("later", Failure, conforming)), "1 failure", "✗ 1"},
	} {
		r := passing()
		c.change(&r)
		if row := rowOf(t, r, c.id); row.Words() != c.words || row.Sign() != c.sign {
			t.Errorf("%s: got %q and %q, want %q and %q", c.name, row.Words(), row.Sign(), c.words, c.sign)
		}
	}
}

func TestFindingsAreRankedByWhoIsHurt(t *testing.T) {
	want := []Finding{
		{ID: "crash", Severity: Critical, Category: crash, Peer: violating},
		{ID: "loss", Severity: Failure, Category: loss, Peer: conforming},
		{ID: "response", Severity: Failure, Category: wrongResponse, Peer: conforming},
		{ID: "warning", Severity: Warning, Category: loss, Peer: conforming},
		{ID: "provoked", Severity: Failure, Category: loss, Peer: violating},
		{ID: "wrong code", Severity: Warning, Category: wrongResponse, Peer: violating},
		{ID: "validation", Severity: Failure, Category: missingValidation, Peer: violating},
	}
	r := Result{Findings: slices.Clone(want)}
	slices.Reverse(r.Findings)
	r.rankFindings()
	if !reflect.DeepEqual(r.Findings, want) {
		t.Errorf("the order is %+v", r.Findings)
	}
}

func TestAResultOfAnEarlierReleaseGetsTheSameGuarantees(t *testing.T) {
	current, earlier := sample(t), sample(t)
	for i := range earlier.Findings {
		earlier.Findings[i].Peer, earlier.Findings[i].Guarantees = "", nil
	}
	slices.Reverse(earlier.Findings)
	read, err := Read(bytes.NewReader(render(t, earlier, JSON)))
	if err != nil {
		t.Fatal(err)
	}
	impacts := func(r Result) map[string]string {
		byID := map[string]string{}
		for _, f := range r.Findings {
			byID[f.ID] = string(f.Peer) + " " + strings.Join(f.Guarantees, " ")
		}
		return byID
	}
	if !reflect.DeepEqual(impacts(read), impacts(current)) || read.Findings[0].ID != current.Findings[0].ID {
		t.Errorf("got %v, want %v", impacts(read), impacts(current))
	}
}

func TestAStoredResultHasGuarantees(t *testing.T) {
	early := mustReadStored(t, storedSample)
	if row := rowOf(t, early, guarantee.Protocol); len(row.Findings) != 2 || !strings.HasPrefix(row.Findings[0].Title, "v311/MQTT-3.12.4-1") {
		t.Errorf("without findings, the failed statements give %+v", row.Findings)
	}
	if got := rowOf(t, early, guarantee.Running).State; got != notPublished {
		t.Errorf("a file that omits crashes says %q about them", got)
	}

	lost := findingIn(guarantee.QoS1, Failure, conforming)
	lost.Statements = []string{"v311/MQTT-3.12.4-1", "v311/9.9-newer"}
	list, _ := json.Marshal([]Finding{lost})
	more := `"findings": ` + string(list) + `, "sentences": {"v311/3.3.5-overlap": ["one copy", "two copies"]}, "choices"`
	stored := mustReadStored(t, strings.Replace(storedSample, `"choices"`, more, 1))
	var page strings.Builder
	if err := CompareMarkdown(&page, []Named{{"Acme", stored}, {"other", passing()}}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"| QoS 1 messages arrive | [✗1](#qos1-1) | ✓ |",
		"<a name=\"qos1-1\"></a>**Acme**: 1 failure\n  - ✗ A fault\n",
	} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("the comparison lacks %q:\n%.2500s", want, &page)
		}
	}
	if got := stored.Observations[1].Value; got != "two copies" {
		t.Errorf("the second choice reads %q", got)
	}
}

func TestASelectionPrintsItsObservations(t *testing.T) {
	r := passing()
	r.Observations = []Observation{{Key: "v5/4.8.2-dispatch", Section: "4.8.2", Value: "the members take turns"}}
	for selector, want := range map[string]bool{"": false, "v5/4.8.2": true} {
		r.Run.Selectors = strings.Fields(selector)
		if out := textAt(t, r, TextOptions{}); strings.Contains(out, "the members take turns") != want {
			t.Errorf("with the selector %q:\n%s", selector, out)
		}
	}
}
