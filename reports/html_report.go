package reports

import (
	"cmp"
	"fmt"
	"html/template"
	"io"
	"maps"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/base/order"
)

// maxPage is the size in bytes beyond which the page has packets only for failures.
const maxPage = 1_900_000

// HTML writes the result as one file that makes no request and runs no script but its own.
func HTML(w io.Writer, r Result) error {
	p := newReportPage(r)
	if err := p.addEvidence(); err != nil {
		return err
	}
	return writePage(w, "report.gohtml", p)
}

// reportPage is what the template sees.
type reportPage struct {
	Result
	Subject                 subject
	EndHeading, EndOutput   string // see [Result.lastOutput]
	Head                    headline
	Name, Versions, Command string
	Levels                  []string
	Guarantees              []guaranteeRow
	Cards                   []*findingCard
	Sections                []pageSection
	Unsettled               []*statementCard // inconclusive or in error
	Features                []comparedFact   // with a cell for each version
	Announced               []pair
	Behaviours              []behaviour
	NotCounted              []string
	Left                    *leftoverNote
	Gate                    *gateView
	Facts                   []pair // of a campaign

	anchors map[findingKey]string // of the cards
}

// findingCard is a finding with what the page shows beside its fields.
type findingCard struct {
	Finding
	Anchor, Harm string
	Occurs       string
	Verdict      Verdict
	Since        string // "new", "known" or ""
	Rules        []Statement
	Details      []pair
	MoreChecks   int
	OfCampaign   bool
	Evidence     template.HTML
	Downloads    []download
}

type pageSection struct {
	*group
	Cards []*statementCard
}

// statementCard is a statement with the checks that the page lists, the worst first.
type statementCard struct {
	Statement
	Since, Command string
	Findings       []*findingCard
	Listed         []checkCard
	More           int // checks
	Evidence       template.HTML
}

type checkCard struct {
	Check
	Why     string
	Details []pair
}

// behaviour is what the broker does where the specification lets it choose.
type behaviour struct {
	Key, Section string
	Values       []string
}

func newReportPage(r Result) *reportPage {
	p := &reportPage{
		Result: r, Head: r.headline(), Name: r.programName(), Versions: r.versions(" and "),
		Command: shellJoin(MaskCommand(r.Run.Command)),
		Levels:  levels(r.Summary), Features: r.featuresByVersion(), Behaviours: r.behaviours(), Left: r.leftoverNote(),
		NotCounted: r.excusedLines(), Gate: r.gateView(TextOptions{}),
		Facts: r.campaignFacts(), Subject: r.subject(), EndHeading: lastOutputHeading, EndOutput: r.lastOutput(),
		Guarantees: r.guarantees(), anchors: map[findingKey]string{},
	}
	lookUp, again := statementsByID(r), r.rerun()
	findingsOf, taken := map[string][]*findingCard{}, map[string]int{}
	ordered := r.Findings
	if r.Baseline != nil { // the new failures matter most
		ordered = slices.Concat(r.triage())
	}
	for _, f := range ordered {
		card := r.findingCard(f, lookUp)
		if taken[card.Anchor]++; taken[card.Anchor] > 1 {
			card.Anchor += fmt.Sprint("_", taken[card.Anchor])
		}
		for _, key := range f.Statements {
			findingsOf[key] = append(findingsOf[key], card)
		}
		p.Cards = append(p.Cards, card)
		p.anchors[f.key()] = card.Anchor
	}
	for _, g := range groups(r) {
		section := pageSection{group: g}
		for _, s := range g.Statements {
			card := r.statementCard(s, again)
			card.Findings = findingsOf[s.ID]
			if s.Verdict == Inconclusive || s.Verdict == Error {
				p.Unsettled = append(p.Unsettled, card)
			}
			section.Cards = append(section.Cards, card)
		}
		p.Sections = append(p.Sections, section)
	}
	for _, name := range slices.Sorted(maps.Keys(r.Broker.Announced)) {
		p.Announced = append(p.Announced, pair{name, r.Broker.Announced[name]})
	}
	return p
}

// maxListed is how many checks the page lists for a statement or a finding.
const maxListed = 8

func (r Result) findingCard(f Finding, lookUp func(string) Statement) *findingCard {
	card := &findingCard{Finding: f, Anchor: "f-" + anchorText(f.ID), Harm: f.Category.words(), Verdict: f.verdict(), Since: r.sinceFinding(f)}
	card.Occurs = r.subject().Occurs(f.Peer)
	for _, key := range f.Statements {
		card.Rules = append(card.Rules, lookUp(key))
	}
	card.MoreChecks = max(0, len(f.Checks)-maxListed)
	card.Checks = f.Checks[:len(f.Checks)-card.MoreChecks]
	if f.Confirmation != late { // the title says how late
		card.Details = Check{Confirmation: f.Confirmation}.details()
	}
	card.Details, card.OfCampaign = append(card.Details, shownFacts(f.Facts)...), r.Campaign != nil
	return card
}

func (r Result) statementCard(s Statement, again rerun) *statementCard {
	card := &statementCard{Statement: s, Since: r.since(s), More: max(0, len(s.Checks)-maxListed)}
	checks := slices.Clone(s.Checks)
	slices.SortStableFunc(checks, func(a, b Check) int {
		return cmp.Compare(slices.Index(ofCheck, a.Verdict), slices.Index(ofCheck, b.Verdict))
	})
	for _, c := range checks[:len(checks)-card.More] {
		c.Expected, c.Observed = r.inWords(c.Expected, c.Trace), r.inWords(c.Observed, c.Trace)
		card.Listed = append(card.Listed, checkCard{c, c.ownReason(), c.details()})
	}
	if len(checks) > 0 && slices.Contains([]Verdict{Fail, Error, Inconclusive, Warn}, s.Verdict) {
		card.Command = again.Of(s.selector())
	}
	return card
}

// addEvidence gives every failure its packets and files. Warnings, and then statements without a
// verdict, get theirs as long as the page has room.
func (p *reportPage) addEvidence() error {
	bare, err := execute("report.gohtml", p)
	if err != nil {
		return err
	}
	room, names := maxPage-len(bare), fileNames{}
	failuresFirst := slices.Clone(p.Cards)
	slices.SortStableFunc(failuresFirst, func(a, b *findingCard) int { return order.FalseFirst(a.Verdict != Fail, b.Verdict != Fail) })
	for _, card := range failuresFirst {
		if room <= 0 && card.Verdict != Fail {
			continue
		}
		if card.Downloads, err = p.downloads(card.Finding, names.add(card.ID)); err != nil {
			return err
		}
		for _, d := range card.Downloads {
			room -= len(d.URL)
		}
		if len(card.Trace) == 0 {
			continue
		}
		if card.Evidence, err = execute("diagram", newDiagram(p.view(card.Finding))); err != nil {
			return err
		}
		room -= len(card.Evidence)
	}
	for _, card := range p.Unsettled {
		i := slices.IndexFunc(card.Checks, func(c Check) bool { return c.Verdict == card.Verdict && len(c.Trace) > 0 })
		if i < 0 || room <= 0 {
			continue
		}
		if card.Evidence, err = execute("diagram", newDiagram(p.viewOfCheck(card.Statement, card.Checks[i]))); err != nil {
			return err
		}
		room -= len(card.Evidence)
	}
	return nil
}

// AnchorOf returns the id of the element that shows a finding. A finding without a card leads to its statement.
func (p *reportPage) AnchorOf(f Finding) string {
	return cmp.Or(p.anchors[f.key()], statementAnchor(f.statement()))
}

// Count returns how many findings have a verdict ("fail"), or stand so to the baseline ("new").
func (p *reportPage) Count(of string) (n int) {
	for _, card := range p.Cards {
		if string(card.Verdict) == of || card.Since == of {
			n++
		}
	}
	return n
}

// EndReason returns why the run ended early, without the output of a client.
func (p *reportPage) EndReason() string {
	reason, _ := p.splitPartialReason()
	return reason
}

func (r Result) featuresByVersion() []comparedFact {
	t := newFactTable(len(protocolVersions))
	for i, version := range protocolVersions {
		if accepted, tried := r.Broker.Offered[version]; tried {
			t.set(r.subject().either("Accepts connections", "Connects"), i, offeredFact(accepted))
		}
		for _, f := range r.Broker.Features {
			if f.Version == version {
				t.set(f.title(r.subject()), i, f.fact())
			}
		}
	}
	return t.rows
}

func (r Result) behaviours() []behaviour {
	var list []behaviour
	for _, o := range r.Observations {
		if len(list) == 0 || list[len(list)-1].Key != o.Key {
			list = append(list, behaviour{Key: o.Key, Section: o.Section})
		}
		last := &list[len(list)-1]
		last.Values = append(last.Values, o.Value)
	}
	return list
}

// Version is that of the key.
func (b behaviour) Version() string { return versionOf(b.Key) }
