package reports

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/internal/verdict/findings"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// Campaign is what a fuzz campaign or a soak test did. Its result has findings, and of
// the statements only those that were violated.
type Campaign struct {
	Kind   string   `json:"kind"`             // the command: "fuzz", "soak" or "replay"
	Done   string   `json:"done"`             // how much it did, such as "12000 test cases"
	Facts  []Fact   `json:"facts,omitempty"`  // its figures
	Notes  []string `json:"notes,omitempty"`  // what was not checked, or not reported
	Tables []Table  `json:"tables,omitempty"` // further figures, which only the page shows
	Unseen []string `json:"unseen,omitempty"` // its entries in the baseline that it did not meet, with their reasons

	Suspected []string `json:"suspected,omitempty"` // keys of what it saw and could not confirm, for the baseline

	Timeline []Interval `json:"timeline,omitempty"` // of a soak test: its rate and its faults
	Scripts  []Script   `json:"scripts,omitempty"`  // of replay: what became of each file
}

// campaignKinds are the commands that have a [Campaign]. In a baseline they stand in
// the place of the statement.
var campaignKinds = []string{"fuzz", "soak", replayKind}

// Fact is a figure or remark with its name.
type Fact struct {
	Name  string `json:"name"`  // a word or two
	Value string `json:"value"` // one line
}

// Table is figures in rows and columns.
type Table struct {
	Title string     `json:"title"` // its heading
	Rows  [][]string `json:"rows"`  // the first has the names of the columns
}

// Fault is one thing that a campaign found.
type Fault struct {
	// Keys name it in a baseline, each with one word. The first is its id.
	Keys []string
	// Statement is the key of the statement that it violates, if there is one.
	Statement string
	// Cause is that of the judge. Violations with the same title become one finding, in soak only with the same cause.
	Cause string
	// Title says what the broker did. Without one, the statement and the marks of the trace decide.
	Title              string
	Expected, Observed string
	Warning            bool // it fails nothing
	Trace              []Event
	Command            string // shows it again
	Facts              []Fact
	Output             string // of the broker, such as a stack
}

// defect is the kind of a campaign's finding that violates no statement, such as a crash.
const defect = "defect"

// BuildCampaign makes the result of a fuzz campaign or a soak test.
func BuildCampaign(info RunInfo, c Campaign, faults []Fault) Result {
	r := newResult(info)
	r.Campaign = &c
	r.Campaign.Unseen = nil
	type group struct {
		id, cause string
		severity  Severity
		known     bool
	}
	index := map[group]int{}
	for _, fault := range faults {
		f, o := r.addFault(fault)
		f.accept(c.Kind, info.Known)
		if o == nil {
			r.Findings = append(r.Findings, f)
			continue
		}
		g := group{cmp.Or(fault.Title, o.ID), fault.Cause, f.Severity, f.Known}
		if c.Kind == "fuzz" { // as in run: a packet rule and a rule of the judge may see one fault
			g.cause = ""
		}
		if c.Kind == replayKind { // a key belongs to one script
			g.id, g.cause = f.ID, ""
		}
		i, grouped := index[g]
		if !grouped {
			index[g], r.Findings = len(r.Findings), append(r.Findings, f)
			continue
		}
		all := &r.Findings[i]
		all.Checks = slices.Compact(append(all.Checks, f.Checks...))
		all.Statements = appendNew(all.Statements, fault.Statement)
	}
	if info.BaselineFile != "" {
		r.compareCampaign(info.BaselineFile, info.Known)
	}
	fillLists(&r)
	r.completeScripts(faults)
	r.orderFindings()
	r.Summary = summarize(r, 0)
	r.Run.ExitCode = r.ExitCode()
	return r
}

// addFault adds the statement of a fault, and returns its finding. The description is nil if it
// has no statement.
func (r *Result) addFault(fault Fault) (Finding, *findings.Finding) {
	f := Finding{
		Kind: defect, Title: fault.Title, Severity: Failure, Category: crash, Expected: fault.Expected, Observed: fault.Observed,
		Checks: slices.Clone(fault.Keys), Command: fault.Command, Trace: fault.Trace, Facts: fault.Facts, Output: fault.Output,
	}
	if len(f.Checks) > 0 {
		f.ID = f.Checks[0]
	}
	if fault.Warning {
		f.Severity = Warning
	}
	n, ok := normative.Lookup(fault.Statement)
	if !ok {
		if f.Title == "" {
			f.Title, f.Category = "The broker responds wrongly ("+f.ID+")", wrongResponse
		}
		return f, nil
	}
	i := slices.IndexFunc(r.Statements, func(s Statement) bool { return s.ID == n.Key })
	if i < 0 {
		i, r.Statements = len(r.Statements), append(r.Statements, statementOf(n))
	}
	s := &r.Statements[i]
	if s.Verdict != Fail {
		s.Verdict = f.verdict()
	}
	o := findings.Describe(findings.Violation{
		Statement: s.ID, Identity: record.Identity{Rule: fault.Cause}, Trace: typedEvents(fault.Trace),
	})
	f.Title = cmp.Or(fault.Title, o.Title)
	f.Kind, f.Statements, f.Category, f.Hint = Violation, []string{n.Key}, Category(o.Category), o.Hint
	return f, &o
}

// soakLosses are the statements that a soak test fails for a lost message, by its key. A loss in a
// restart fails another statement, which released baselines do not name.
var soakLosses = map[string]string{causes.LostMessage: "MQTT-4.5.0-1", causes.SharedLost: "4.8.2-one-member-gets-it"}

// accept marks a finding of a campaign as known if the baseline has its id, or each of its
// statements as a whole.
func (f *Finding) accept(kind string, known []Known) {
	f.Known, f.KnownReason = false, ""
	covered := map[string]bool{}
	for _, k := range known {
		if k.Verdict != Fail {
			continue
		}
		if k.Statement == kind && slices.Contains(f.Checks, k.Check) {
			f.Known, f.KnownReason = true, cmp.Or(f.KnownReason, k.Reason)
		}
		for _, statement := range f.Statements {
			sameLoss := kind == "soak" && k.Statement == versionOf(statement)+"/"+soakLosses[f.ID]
			if k.Check == "" && (k.Statement == statement || sameLoss) {
				covered[statement] = true
				f.Known, f.KnownReason = f.Known || len(covered) == len(f.Statements), cmp.Or(f.KnownReason, k.Reason)
			}
		}
	}
	if !f.Known {
		f.KnownReason = ""
	}
}

// compareCampaign is compareWith for a campaign. That is a sample, so an entry that it
// has not met is not called fixed.
func (r *Result) compareCampaign(file string, known []Known) {
	c := *r.Campaign
	r.Campaign, r.Baseline, c.Unseen = &c, &Baseline{File: file, Fixed: []string{}}, nil
	met := map[string]bool{}
	for i := range r.Findings {
		f := &r.Findings[i]
		f.accept(c.Kind, known)
		for _, key := range f.Checks {
			met[key] = met[key] || f.Severity == Failure
		}
	}
	for _, k := range known {
		if k.Statement == c.Kind && !met[k.Check] {
			met[k.Check], c.Unseen = true, append(c.Unseen, k.withReason())
		}
	}
}

// campaignExitCode is exitCode for a campaign, which goes on after a death if it can.
func (r Result) campaignExitCode(baseline bool) int {
	soak := r.Campaign.Kind == "soak" // it cannot, and has the codes of a run
	switch failures, known, _ := r.triage(); {
	case r.Run.Interrupted:
		return exitInterrupted
	case soak && r.Run.BrokerGone:
		return exitBroker
	case len(failures) > 0 || !baseline && len(known) > 0:
		return exitFail
	case r.Run.BrokerGone:
		return exitBroker
	case soak && r.Run.Partial:
		return exitUnsure
	}
	return r.Campaign.scriptsExitCode()
}

func (r Result) campaignHeadline() headline {
	failures, known, warnings := r.triage()
	done := " in " + oneLine(clip(r.Campaign.Done, maxTitle))
	h := headline{Mood: "good", Head: "Nothing found", Detail: "no failure" + done}
	switch {
	case len(failures) > 0:
		h = headline{Mood: "bad", Head: "The broker failed", Detail: plural(len(failures), "finding", "findings") + done}
		if r.Baseline != nil {
			h.Detail = plural(len(failures), "new finding", "new findings") + done
		}
	case r.Run.Partial:
		h.Mood, h.Head = "open", "Partial run"
	case len(known) > 0:
		h.Head, h.Detail = "Nothing new", "no new failure"+done
	}
	h = r.withScripts(h)
	if len(known) > 0 {
		h.Detail += "; " + plural(len(known), "known failure", "known failures")
	}
	if len(warnings) > 0 {
		h.Detail += "; " + plural(len(warnings), "warning", "warnings")
	}
	if r.Run.Partial {
		h.Detail += "; it ended early (" + r.whyPartial() + ")"
	}
	h.Detail += "."
	return h
}

// maxFacts bounds the facts and the notes that are shown of a campaign or a finding.
const maxFacts = 40

// shownFacts returns facts as visible lines.
func shownFacts(facts []Fact) (list []pair) {
	for _, f := range facts[:min(len(facts), maxFacts)] {
		list = append(list, pair{oneLine(clip(f.Name, 40)), oneLine(clip(f.Value, 1000))})
	}
	return list
}

// campaignFacts returns the facts and notes of a campaign, and nothing for a run of the suite.
func (r Result) campaignFacts() []pair {
	if r.Campaign == nil {
		return nil
	}
	var notes []Fact
	for _, note := range r.Campaign.Notes {
		notes = append(notes, Fact{"Note", note})
	}
	if n := len(r.Campaign.Unseen); n > 0 {
		notes = append(notes, Fact{"Baseline", plural(n, "entry was", "entries were") + " not met this time"})
	}
	return slices.Concat(r.Campaign.scriptFacts(), shownFacts(r.Campaign.Facts), shownFacts(notes))
}

// campaign prints the facts and notes of a campaign.
func (t *textReport) campaign() {
	t.timeline()
	facts := t.r.campaignFacts()
	for _, p := range facts {
		t.field(p.Name, p.Value)
	}
	if len(facts) > 0 {
		t.printf("\n")
	}
}
