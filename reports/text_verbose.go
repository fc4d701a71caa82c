package reports

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
)

// everything prints the verbose report.
func (t *textReport) everything() {
	t.header()
	t.changes(maxEntries)
	if t.r.Campaign == nil {
		t.profile()
	}
	failures, known, warnings := t.r.triage()
	findings := slices.Concat(failures, known, warnings)
	printed := map[string]bool{} // ids of the checks whose trace is in the report
	for i, f := range findings {
		t.finding(fmt.Sprint(i+1, ". "), f)
		if f.Kind == Violation && len(f.Checks) > 0 {
			printed[f.Checks[0]] = true
		}
	}
	if t.r.Campaign != nil {
		t.list(excusedHeading, t.r.excusedItems(), maxEntries)
		t.leftovers()
		t.campaign()
		t.conclusion()
		return
	}
	for _, s := range attention(t.r) {
		t.statement(s, printed)
	}
	t.list(observedHeading, t.r.observationItems(), maxEntries)
	t.list("Undecided", t.r.undecided(), maxEntries)
	t.list(excusedHeading, t.r.excusedItems(), maxEntries)
	t.list("Skipped", t.r.reasons(Skip), maxEntries)
	t.list(t.r.subject().unsupported(), t.r.reasons(Unsupported), maxEntries)
	t.chapters()
	t.levels()
	t.fixed(maxEntries)
	t.leftovers()
	t.guarantees(findings)
	t.conclusion()
}

// profile prints what the broker announced, and which features work.
func (t *textReport) profile() {
	var announced []string
	for _, name := range slices.Sorted(maps.Keys(t.r.Broker.Announced)) {
		announced = append(announced, oneLine(clip(name+" "+t.r.Broker.Announced[name], maxTitle)))
	}
	if !t.r.subject().IsClient() { // nothing in the run of a client is random
		t.field("Seed", fmt.Sprint(t.r.Run.Seed))
	}
	t.field("Announced", strings.Join(announced, " · "))
	for _, p := range t.r.profile() {
		t.field(p.Name, p.Value)
	}
	t.printf("\n")
}

// statement prints a statement with each of its checks that did not pass, and the traces that are not yet printed.
func (t *textReport) statement(s Statement, printed map[string]bool) {
	head := t.verdict(s.Verdict, fmt.Sprintf("%s %s ", s.Verdict.glyph(), strings.ToUpper(string(s.Verdict))))
	t.hang(head, t.paint(layout.Bold, Visible(s.ID))+" "+t.paint(layout.Dim, Visible("("+s.Level+", section "+s.Section+")")), nil)
	t.field("Rule", visibleLines(s.Summary))
	for _, c := range s.Checks {
		if c.Verdict == Pass || c.Verdict == Info {
			continue
		}
		t.printf("\n")
		id := cmp.Or(c.SeenIn, c.ID)
		withTrace := !c.Elsewhere && c.Verdict != Skip && c.Verdict != Unsupported && (id == "" || !printed[id])
		t.checkBody(s, c, withTrace)
		printed[id] = printed[id] || withTrace
	}
	t.printf("\n")
}

// observationItems returns a line for each observation, with the versions in which it is the same.
func (r Result) observationItems() (items []item) {
	at := map[string]int{}
	for _, o := range r.Observations {
		version := VersionName(versionOf(o.Key))
		switch i, seen := at[o.Value]; {
		case !seen:
			at[o.Value] = len(items)
			items = append(items, item{verdict: Info, text: oneLine(o.Value), note: "section " + Visible(o.Section) + ", " + version})
		case len(items[i].note) < maxKeyBytes && !strings.Contains(items[i].note, version):
			items[i].note += ", " + version
		}
	}
	return items
}

// tableOrder is the order of the verdicts in the tables.
var tableOrder = []Verdict{Pass, Info, Fail, Error, Inconclusive, Warn, Unsupported, Skip, Untested}

// chapters prints the statements of each chapter by verdict. Chapters that the selectors
// leave out have no line.
func (t *textReport) chapters() {
	version := ""
	for _, g := range groups(t.r) {
		if len(t.r.Run.Selectors) > 0 && g.Counts.Untested == len(g.Statements) {
			continue
		}
		if g.Version != version {
			version = g.Version
			t.printf("%s\n", t.paint(layout.Bold, VersionName(version)))
		}
		var cells []string
		for _, v := range tableOrder {
			if n := g.Counts.Of(v); n > 0 {
				cells = append(cells, t.verdict(v, fmt.Sprintf("%s %d", v.glyph(), n)))
			}
		}
		t.hang(layout.Pad(layout.Clip(fmt.Sprintf("  %-5s %s", g.Number, g.Title), 32), 34), strings.Join(cells, "  "), nil)
	}
	t.printf("\n")
}

// levels prints the statements of each verdict by level, and with that what the signs mean.
func (t *textReport) levels() {
	names := levels(t.r.Summary)
	t.printf("%s", layout.Pad(t.paint(layout.Bold, "Statements"), 16))
	for _, level := range names {
		t.printf(" %6s", Visible(level))
	}
	t.printf(" %5s\n", "all")
	for _, v := range tableOrder {
		if t.r.Summary.ByVerdict.Of(v) == 0 {
			continue
		}
		t.printf("%s", layout.Pad("  "+t.verdict(v, v.glyph()+" "+string(v)), 16))
		for _, level := range names {
			t.printf(" %6d", t.r.Summary.ByLevel[level].Of(v))
		}
		t.printf(" %5d\n", t.r.Summary.ByVerdict.Of(v))
	}
	t.printf("\n")
}
