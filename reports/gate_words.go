package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
	"github.com/mqttcheck/mqttcheck/internal/verdict/gate"
)

// gateView is what every format says of the gate. Its texts are visible.
type gateView struct {
	Heading string
	Changes []changeView
	// Answer is the decision. Its Rest says how much the baseline guards.
	Answer headline
	// Accept is the command that updates the baseline, or "" if there is nothing to update.
	Accept string
}

// changeView is a change as every format shows it.
type changeView struct {
	Verdict     Verdict // whose sign and colour it has
	Fails       bool
	Head, Cases string
	Story       string // "was …, now …"
	Packets     string // lines of the text report
	Command     string
}

const acceptLead = "To accept the changes, run:"

// changeWords has the name of each kind of change, for one and for several, and its sign.
var changeWords = map[gate.ChangeKind]struct {
	one, many string
	verdict   Verdict
}{
	gate.Regression: {"regression", "regressions", Fail},
	gate.Unplayed:   {"guarded, but not played", "guarded, but not played", Inconclusive},
	gate.Flaky:      {"new and flaky", "new and flaky", Warn},
	gate.Unknown:    {"not in the baseline", "not in the baseline", Info},
	gate.Fixed:      {"fixed", "fixed", Pass},
}

// gateView returns nil without a recorded baseline.
func (r Result) gateView(o TextOptions) *gateView {
	g := r.gate()
	if g == nil {
		return nil
	}
	file := oneLine(clip(r.Baseline.File, maxKeyBytes))
	v := &gateView{Heading: "Changes since " + file, Answer: r.gateAnswer(file)}
	for _, c := range g.Changes {
		v.Changes = append(v.Changes, r.changeView(c, o))
	}
	acceptable := func(c Change) bool {
		lackOfTime := c.is(gate.Unplayed) && strings.Contains(r.Run.PartialReason, maxTimeFlag)
		return !lackOfTime && (!c.is(gate.Flaky) || r.Run.Strict)
	}
	if slices.ContainsFunc(g.Changes, acceptable) {
		v.Accept = oneLine(clip(g.Accept, maxSentence))
	}
	return v
}

func (r Result) changeView(c Change, o TextOptions) changeView {
	words := changeWords[gate.ChangeKind(c.Kind)]
	name := cmp.Or(words.one, "change")
	v := changeView{
		Verdict: words.verdict, Fails: gate.ChangeKind(c.Kind).Fails(r.Run.Strict),
		Head: strings.ToUpper(name[:1]) + name[1:], Cases: some(c.Cases, 1),
		Story:   "was " + oneLine(clip(c.Was, maxSentence)) + ", now " + oneLine(clip(c.Now, maxSentence)),
		Command: oneLine(clip(c.Command, maxRerun+maxKeyBytes)),
	}
	if c.Title != "" {
		v.Head += ": " + oneLine(clip(c.Title, maxTitle))
	}
	switch {
	case c.is(gate.Regression) && c.Replays > 0:
		v.Story += "; the same in " + plural(c.Replays, "replay", "replays")
	case c.is(gate.Regression) && !c.Confirmed:
		v.Story += "; not replayed"
	case c.is(gate.Flaky):
		v.Story += ", but not in every replay"
	}
	if c.Evidence != nil {
		v.Packets = textOf(r, o, func(t *textReport) { t.evidence(*c.Evidence) })
	}
	return v
}

// line returns the change without its packets.
func (c changeView) line() string {
	if c.Cases == "" {
		return c.Head + ": " + c.Story
	}
	return c.Head + " (" + c.Cases + "): " + c.Story
}

// body returns the change with its packets and its command.
func (c changeView) body() string { return c.line() + "\n" + c.Packets + c.Command }

func (c changeView) item() item { return item{verdict: c.Verdict, text: c.line()} }

// gateAnswer returns the decision of the gate.
func (r Result) gateAnswer(file string) headline {
	g := r.gate()
	counts := map[gate.ChangeKind]int{}
	for _, c := range g.Changes {
		counts[gate.ChangeKind(c.Kind)]++
		if c.is(gate.Unplayed) {
			counts[gate.Unplayed] += len(c.Cases) - 1
		}
	}
	clauses := []string{"no regression since " + file}
	if n := counts[gate.Regression]; n > 0 {
		clauses[0] = plural(n, "regression", "regressions") + " since " + file
	}
	for _, kind := range gate.ChangeKinds[1:] {
		if n := counts[kind]; n > 0 {
			clauses = append(clauses, plural(n, changeWords[kind].one, changeWords[kind].many))
		}
	}
	h := headline{Mood: "bad", Head: "Gate failed", Detail: strings.Join(clauses, "; ") + ".", Rest: r.gateCoverage()}
	switch r.ExitCode() {
	case 0:
		h.Mood, h.Head = "good", "Gate passed"
	case exitUnsure, exitInterrupted:
		h.Mood, h.Head = "open", "Gate undecided"
	case exitNothing:
		h.Mood, h.Head = "open", "Gate undecided"
		h.Detail = file + " has none of the checks that ran: give the baseline of this " + r.subject().Noun() + ", or update it."
	case exitBroker:
		if counts[gate.Regression] == 0 {
			h.Detail = r.whyPartial() + "; " + h.Detail
		}
	}
	return h
}

// gateCoverage says how much the baseline guards, and what the decision lacks.
func (r Result) gateCoverage() string {
	g := r.gate()
	guarded := plural(g.Guarded, "check or scenario", "checks and scenarios")
	sentences := []string{fmt.Sprintf("The baseline guards %s, and this run played %d of them.", guarded, g.Compared)}
	if strings.Contains(r.Run.PartialReason, maxTimeFlag) {
		sentences = append(sentences, "Raise "+maxTimeFlag+" to play the others.")
	}
	if g.Unknown > 0 {
		sentences = append(sentences, plural(g.Unknown, "further case is", "further cases are")+" not guarded.")
	}
	if g.Flaky > 0 {
		sentences = append(sentences, plural(g.Flaky, "entry accepts", "entries accept")+" a flaky fault, and could hide a regression.")
	}
	has := func(is func(Change) bool) bool { return slices.ContainsFunc(g.Changes, is) }
	if has(func(c Change) bool { return c.is(gate.Regression) }) && !has(func(c Change) bool { return c.Confirmed }) {
		sentences = append(sentences, "A replay needs the "+r.subject().Noun()+" and time within --max-time. "+
			"The changes have not had all their replays, so they may be due to chance.")
	}
	return strings.Join(sentences, " ")
}

// changes prints what has changed since a recorded baseline.
func (t *textReport) changes(most int) {
	v := t.r.gateView(TextOptions{Color: t.color, Width: t.width, Verbose: t.verbose})
	if v == nil || len(v.Changes) == 0 {
		return
	}
	t.hang("", v.Heading, layout.Bold)
	for _, c := range v.Changes[:min(len(v.Changes), most)] {
		sign := t.verdict(c.Verdict, c.Verdict.glyph()+" ")
		if !c.Fails {
			t.hang(sign, c.line(), nil)
			continue
		}
		t.hang(sign, t.paint(layout.Bold, c.Head), nil)
		t.field("Case", c.Cases)
		t.field("Change", c.Story)
		t.printf("%s", c.Packets)
		t.verbatim("Run it", c.Command)
	}
	if len(v.Changes) > most {
		t.printf("  %s\n", t.paint(layout.Dim, fmt.Sprintf("and %d more; --verbose shows all", len(v.Changes)-most)))
	}
	t.printf("\n")
}

// gateConclusion prints the answer of the gate, after the verdict.
func (t *textReport) gateConclusion() {
	v := t.r.gateView(TextOptions{})
	if v == nil {
		return
	}
	t.printf("\n")
	t.hang("", v.Answer.Rest, layout.Dim)
	t.hang("", t.announcement(v.Answer), nil)
	if v.Accept != "" {
		t.printf("%s\n  %s\n", acceptLead, noCommand(v.Accept))
	}
}

// markdownChanges returns the changes within room bytes.
func (v *gateView) markdownChanges(room int) string {
	if v == nil || len(v.Changes) == 0 {
		return ""
	}
	var items []item
	for _, c := range v.Changes {
		items = append(items, c.item())
	}
	text := "### " + markdownText(v.Heading) + "\n\n" + markdownItems(items, room) + "\n"
	for _, c := range v.Changes {
		block := "**" + markdownText(c.Head) + "**\n\n" + fenced(c.Packets)
		if c.Packets != "" && len(text)+len(block) <= room {
			text += block
		}
	}
	return text
}

func (v *gateView) markdownAnswer() string {
	if v == nil {
		return ""
	}
	h := v.Answer
	text := fmt.Sprintf("%s **%s:** %s\n\n%s\n\n", h.verdict().glyph(), h.Head, markdownText(h.Detail), markdownText(h.Rest))
	if v.Accept != "" {
		text += acceptLead + "\n\n" + fenced(v.Accept)
	}
	return text
}
