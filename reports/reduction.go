package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// Reduction is the smallest exchange that still shows the failure of a check. It changes no verdict.
type Reduction struct {
	Obstacle string  `json:"obstacle,omitempty"` // why the exchange could not be reduced; the other fields are empty then
	Expected string  `json:"expected,omitempty"` // what the specification asks for, if the check's text does not fit
	Observed string  `json:"observed,omitempty"` // what the broker did, if the check's text does not fit
	Trace    []Event `json:"trace,omitempty"`    // the whole exchange
	// Signature is equal for reductions that violate the same rule with the same packets.
	Signature string `json:"signature,omitempty"`
	Control   string `json:"control,omitempty"` // a change to the exchange after which the broker behaves correctly
	Script    string `json:"script,omitempty"`  // the steps of a .mqr file, without its header
	// Transport is the scheme of the listener on which the exchange was recorded, such as "ws".
	Transport string `json:"transport,omitempty"`
	// Facts say under which conditions the fault shows, such as a race or a transport.
	Facts []Fact `json:"facts,omitempty"`
}

func reductionOf(from record.Reduction) *Reduction {
	to := &Reduction{
		Obstacle: visibleLines(from.Obstacle), Expected: visibleLines(from.Expected), Observed: visibleLines(from.Observed),
		Signature: from.Signature, Control: visibleLines(from.Control), Script: from.Script, Transport: from.Transport,
	}
	if race := from.Race; race.Plays > 0 {
		note := fmt.Sprintf("The fault depends on timing: it showed in %d of %d replays.", race.Shown, race.Plays)
		to.Facts = append(to.Facts, Fact{"Race", note})
		if to.Script != "" {
			to.Script = "# " + note + "\n" + to.Script
		}
	}
	if from.NotOverTCP {
		to.Facts = append(to.Facts, Fact{"Plain TCP", "The fault does not show there."})
	}
	if len(from.Trace) > 0 {
		to.Trace = applyMarks(from.Trace, from.Marks)
	}
	return to
}

// succeeded tells whether there is a reduced exchange. The receiver may be nil.
func (red *Reduction) succeeded() bool { return red != nil && len(red.Trace) > 0 }

// signature returns "" if there is no reduced exchange.
func (red *Reduction) signature() string {
	if !red.succeeded() {
		return ""
	}
	return red.Signature
}

// reduced returns the check with the reduced exchange in place of its own, if it has one.
func (c Check) reduced() Check {
	if red := c.Reduction; red.succeeded() {
		c.Reason = c.ownReason()
		c.Trace, c.Expected, c.Observed = red.Trace, cmp.Or(red.Expected, c.Expected), cmp.Or(red.Observed, c.Observed)
	}
	return c
}

// reduceChecks stores each reduction with its check, from which the findings can be grouped again.
func (r *Result) reduceChecks(list []record.Reduction) {
	for _, red := range list {
		for _, s := range r.Statements {
			for i, c := range s.Checks {
				if s.ID == red.Statement && cmp.Or(c.SeenIn, c.ID) == red.Check && c.Verdict == Fail && !c.Elsewhere {
					s.Checks[i].Reduction = r.reductionFor(s, c, red)
				}
			}
		}
	}
}

// reductionFor returns the reduction of a check. If that has no text of what was observed, and the text of the
// check names a client, packet, topic or time of the longer exchange, it takes a text from its marks.
func (r Result) reductionFor(s Statement, c Check, from record.Reduction) *Reduction {
	red := reductionOf(from)
	namesOtherClient := quoteClients(c.Observed, c.Trace) != quoteClients(c.Observed, red.Trace)
	namesTopic := withoutRun(c.Observed, r.names()) != c.Observed
	namesOtherPacket := slices.ContainsFunc(strings.Fields(c.Observed), func(word string) bool {
		return isPacketType(word) && hasPacket(c.Trace, word) && !hasPacket(red.Trace, word)
	})
	if red.Observed != "" || !namesOtherClient && !namesOtherPacket && !namesTopic && waited(c.Observed) == "" {
		return red
	}
	switch m := dissect.MarksOf(newView(red.Trace, s.ID, r.names(), "").Rows); {
	case m.Violation.Dir == "recv":
		red.Observed = m.Violation.Client + " received " + m.Violation.Line()
	case m.Violation.Role != "":
		red.Observed = m.Violation.Client + ": " + m.Violation.Line()
	case isPacketType(m.Missing.Awaited):
		red.Observed = m.Missing.Client + " received no " + m.Missing.Line()
	case m.Missing.Role != "":
		red.Observed = "the connection of " + m.Missing.Client + " stays open"
	}
	return red
}

func hasPacket(trace []Event, packetType string) bool {
	_, rows := dissect.Trace(typedEvents(trace), "")
	return slices.ContainsFunc(rows, func(row dissect.Row) bool { return row.Type == packetType })
}

// reduceIncidents applies the reductions of crashes. Deaths with the same signature become one finding.
func (r Result) reduceIncidents(incidents []Finding, list []record.Reduction) (kept []Finding) {
	deaths := map[string]int{} // signature → index in kept
	for _, f := range incidents {
		var red *Reduction
		if i := slices.IndexFunc(list, f.isReducedBy); i >= 0 {
			red = reductionOf(list[i])
			r.apply(red, &f)
		}
		if signature := red.signature(); signature != "" && f.Kind == string(Died) {
			if i, seen := deaths[signature]; seen {
				kept[i].Checks = appendNew(kept[i].Checks, f.Checks...)
				kept[i].EndedRun = kept[i].EndedRun || f.EndedRun
				continue
			}
			deaths[signature] = len(kept)
		}
		kept = append(kept, f)
	}
	return kept
}

// isReducedBy tells whether a reduction is that of an incident.
func (f Finding) isReducedBy(red record.Reduction) bool {
	sameStatement := red.Statement == "" || red.Statement == f.statement()
	return len(f.Checks) > 0 && red.Check == f.Checks[0] && sameStatement
}

// apply gives a finding the reduction of its first check, if there is one. The finding has its title already.
func (r Result) apply(red *Reduction, f *Finding) {
	if red == nil {
		return
	}
	f.Reduced = red.succeeded()
	f.NotReduced = red.Obstacle
	if red.Transport != schemeOf(r.Target.URL) {
		f.Transport = red.Transport
	}
	transport := r.transportOf(*f)
	if !transport.isPlain() {
		f.Facts = append(f.Facts, Fact{"Seen over", transport.name()})
	}
	f.Facts = append(f.Facts, red.Facts...)
	if !f.Reduced {
		return
	}
	f.Trace, f.Control = red.Trace, r.inWords(red.Control, red.Trace)
	f.Expected = cmp.Or(r.inWords(red.Expected, red.Trace), f.Expected)
	f.Observed = cmp.Or(r.inWords(red.Observed, red.Trace), f.Observed)
	if red.Script == "" {
		return
	}
	f.Script = scriptHeader + f.title() + "\n"
	if f.statement() != "" {
		f.Script += "statement: " + oneLine(f.statement()) + "\n"
	}
	if !transport.isPlain() {
		f.Script += "transport: " + string(transport) + "\n"
	}
	f.Script += "\n" + red.Script
}

// appendNew appends the words that the list does not have.
func appendNew(list []string, words ...string) []string {
	for _, word := range words {
		if !slices.Contains(list, word) {
			list = append(list, word)
		}
	}
	return list
}
