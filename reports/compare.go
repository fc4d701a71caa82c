package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Named is a result with the name that it has in a comparison.
type Named struct {
	Name string
	Result
}

// Violated returns how many statements the broker violates.
func (n Named) Violated() int { return n.Summary.ByVerdict.Fail }

// Of returns the name of the broker.
func (n Named) Of() string { return n.programName() }

// comparison is several results side by side: every list of cells has one for
// each result.
type comparison struct {
	Subject    subject // of all results
	Results    []comparedResult
	Guarantees []comparedGuarantee
	Changes    *changes // of exactly two results
	Sections   []comparedSection
	Features   []comparedFact
	Announced  []comparedFact
	Behaviours []comparedBehaviour

	total int // statements in any result, also those without a row
}

// comparedResult is the head of a column. Its texts are visible.
type comparedResult struct {
	Name, Broker string
	Counts       Counts
	Caveats      []string // why its numbers are not those of an ordinary whole run
	Partial      bool
	Only         string // the protocol version, if only one was tested
	Run          Run
	Tool         string
}

// comparedSection is the statements of one chapter of one version.
type comparedSection struct {
	Version, Number, Title string
	Counts                 []Counts
	Rows                   []comparedRow
	Differs                bool // in some row
}

// comparedRow is one statement.
type comparedRow struct {
	ID, Level, Summary string
	Cells              []comparedCell
	Agreement          agreement
}

type comparedCell struct {
	Verdict Verdict // Untested too where the result does not have the statement
	Line    string  // what happened, where it did not come out well
	tested  bool    // false too where the broker lacks the whole protocol version
}

// agreement is how the results that tested a statement stand to each other.
type agreement string

const (
	differ     agreement = "differ"
	agree      agreement = "agree"
	uncompared agreement = "uncompared" // fewer than two tested it
)

func compare(results []Named) (comparison, error) {
	s, err := commonSubject(results)
	if err := cmp.Or(err, checkRows(results)); err != nil {
		return comparison{}, err
	}
	c := comparison{
		Subject: s, Guarantees: comparedGuarantees(results),
		Sections: comparedSections(results), Features: comparedFeatures(results),
		Announced: comparedAnnounced(results), Behaviours: comparedBehaviours(results),
	}
	keys := map[string]bool{}
	for _, r := range results {
		for _, s := range r.Statements {
			keys[s.ID] = true
		}
		caveats := r.caveats()
		if r.Target.Embedded {
			caveats = append(caveats, "it tested "+s.Embedded())
		}
		c.Results = append(c.Results, comparedResult{
			Name: clip(oneLine(r.Name), 60), Broker: r.programName(), Counts: r.Summary.ByVerdict,
			Caveats: caveats, Partial: r.Run.Partial || len(r.Run.Selectors) > 0, Only: r.onlyVersion(),
			Run: r.Run, Tool: clip(oneLine(r.Tool.Version), 60),
		})
	}
	c.total = len(keys)
	if len(results) == 2 {
		changes := changesBetween(results[0].Result, results[1].Result)
		c.Changes = &changes
	}
	return c, nil
}

// commonSubject returns what all results are about. A client and a broker have no duties in common.
func commonSubject(results []Named) (subject, error) {
	if len(results) == 0 {
		return aBroker, nil
	}
	first := results[0]
	for _, other := range results {
		if other.subject() != first.subject() {
			return aBroker, fmt.Errorf("reports: %s is the result of a %s, and %s of a %s: "+
				"compare only brokers, or only clients",
				quote(first.Name), first.subject().Noun(), quote(other.Name), other.subject().Noun())
		}
	}
	return first.subject(), nil
}

var protocolVersions = []string{"v311", "v5"}

func (r Result) caveats() []string {
	var list []string
	if r.Run.Partial || r.Run.Interrupted || r.Run.BrokerGone {
		list = append(list, "partial run: "+clip(r.whyPartial(), 120))
	}
	if len(r.Run.Selectors) > 0 {
		list = append(list, "partial run, selected by "+clip(oneLine(strings.Join(r.Run.Selectors, " ")), 120))
	}
	for _, version := range protocolVersions {
		if r.lacks(version) {
			list = append(list, "does not support "+VersionName(version))
		} else if !slices.Contains(r.Run.Versions, version) {
			list = append(list, VersionName(version)+" was not tested")
		}
	}
	if r.storesOnlyFailures() {
		list = append(list, "of its verdicts, only the failures are stored")
	}
	if r.Run.Safe {
		list = append(list, safeRun)
	}
	if r.Run.Strict {
		list = append(list, "strict: warnings count as failures")
	}
	for _, kind := range []IncidentKind{Died, Stalled, StoppedRouting} {
		if f, ok := r.incident(kind); ok {
			list = append(list, clip(oneLine(f.Title), 160))
		}
	}
	return list
}

func (r Result) onlyVersion() string {
	tested := slices.DeleteFunc(slices.Clone(r.Run.Versions), r.lacks)
	if len(tested) != 1 {
		return ""
	}
	return strings.TrimPrefix(clip(VersionName(tested[0]), 20), "MQTT ")
}

// incident returns the first finding of a kind.
func (r Result) incident(kind IncidentKind) (Finding, bool) {
	if i := slices.IndexFunc(r.Findings, func(f Finding) bool { return f.Kind == string(kind) }); i >= 0 {
		return r.Findings[i], true
	}
	return Finding{}, false
}

func comparedSections(results []Named) []comparedSection {
	var all Result
	cells := map[string][]comparedCell{}
	for i, r := range results {
		for _, s := range r.Statements {
			noBrokerViolates := s.Testability == "client" || s.Testability == "none"
			if s.Verdict == Untested && noBrokerViolates && !r.subject().IsClient() {
				continue
			}
			if cells[s.ID] == nil {
				cells[s.ID] = slices.Repeat([]comparedCell{{Verdict: Untested}}, len(results))
				all.Statements = append(all.Statements, s)
			}
			cell := comparedCell{Verdict: s.Verdict, tested: s.Verdict != Skip && s.Verdict != Untested && !r.lacks(s.Version())}
			if cell.tested && s.Verdict != Pass {
				cell.Line = clip(r.whatHappened(s), 300)
			}
			cells[s.ID][i] = cell
		}
	}
	var list []comparedSection
	for _, g := range groups(all) {
		section := comparedSection{Version: g.Version, Number: g.Number, Title: g.Title, Counts: make([]Counts, len(results))}
		for _, s := range g.Statements {
			row := comparedRow{ID: s.ID, Level: s.Level, Summary: s.Summary, Cells: cells[s.ID], Agreement: agreementOf(cells[s.ID])}
			for i, cell := range row.Cells {
				section.Counts[i].add(cell.Verdict)
			}
			section.Rows = append(section.Rows, row)
			section.Differs = section.Differs || row.Agreement == differ
		}
		list = append(list, section)
	}
	return list
}

// whatHappened says in one line what the broker did about a statement.
func (r Result) whatHappened(s Statement) string {
	for _, c := range s.Checks {
		if c.Verdict == s.Verdict && c.Observed != "" {
			return oneLine(withoutRun(c.Observed, r.names()))
		}
	}
	return oneLine(s.Reason)
}

// lacks tells whether the broker refused a protocol version.
func (r Result) lacks(version string) bool {
	accepted, tried := r.Broker.Offered[version]
	return tried && !accepted
}

func agreementOf(cells []comparedCell) agreement {
	var said []Verdict
	for _, c := range cells {
		if c.tested {
			said = append(said, c.Verdict)
		}
	}
	switch {
	case len(said) < 2:
		return uncompared
	case len(slices.Compact(said)) > 1:
		return differ
	}
	return agree
}

// Name is the heading of the section.
func (s comparedSection) Name() string {
	return VersionName(s.Version) + " · " + s.Number + " " + s.Title
}

// Violated tells whether some result violates the statement.
func (r comparedRow) Violated() bool {
	return slices.ContainsFunc(r.Cells, func(c comparedCell) bool { return c.Verdict == Fail })
}

// Sentence counts the statements by agreement.
func (c comparison) Sentence() string {
	n := map[agreement]int{}
	for _, s := range c.Sections {
		for _, r := range s.Rows {
			n[r.Agreement]++
		}
	}
	sentence := fmt.Sprintf("The results differ on %s and agree on %d.", plural(n[differ], "statement", "statements"), n[agree])
	if rest := c.total - n[differ] - n[agree]; rest > 0 {
		sentence += fmt.Sprintf(" Fewer than two of them tested the other %d.", rest)
	}
	return sentence
}

// heat sums up the statements of one section of one result by the worst verdict that
// they have, as in "✗ 3". The count stands only beside a verdict that needs attention.
func heat(c Counts) (Verdict, string) {
	for _, v := range []Verdict{Fail, Error, Warn, Inconclusive} {
		if n := c.Of(v); n > 0 {
			return v, fmt.Sprint(v.glyph(), " ", n)
		}
	}
	for _, v := range []Verdict{Pass, Info, Unsupported} {
		if c.Of(v) > 0 {
			return v, v.glyph()
		}
	}
	return Untested, Untested.glyph()
}

// checkRows bounds a comparison. Results of one suite have the same rows; unrelated
// ones would make the table grow with the square of their number.
func checkRows(results []Named) error {
	rows := map[[3]string]bool{}
	for _, r := range results {
		for _, s := range r.Statements {
			rows[[3]string{"statement", s.ID}] = true
		}
		for _, o := range r.Observations {
			rows[[3]string{"observation", o.Key}] = true
		}
		for name := range r.Broker.Announced {
			rows[[3]string{"property", name}] = true
		}
		for _, f := range r.Broker.Features {
			rows[[3]string{"feature", f.Version, f.Name}] = true
		}
		if len(rows) > maxComparedRows {
			return fmt.Errorf("reports: the results have more than %d different statements, observations, features and properties: compare only results of mqttcheck run", maxComparedRows)
		}
	}
	return nil
}
