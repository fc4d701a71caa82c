package grade

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/order"
	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// A fault is a failure as the possible cause of a general violation in another history.
type fault struct {
	*Decision
	// needs are the traits of its history that provoke it.
	needs []string
	// shows is the harm in its own history, and reach all the harm that it can do.
	shows, reach harm
	// asserted tells that a hand-written check was made to provoke it.
	asserted bool
}

// exactFaults returns the failures whose statement is certain. A broker that accepts an invalid packet
// causes nothing by that, since the judge demands nothing after one.
func (g grading) exactFaults() (list []fault) {
	for _, s := range g.sheets {
		for _, d := range s.decisions() {
			if d.Verdict != record.Fail || d.General || s.role == profileTrial {
				continue
			}
			n, _ := normative.Lookup(d.Statement)
			missedError := n.Actor == "client" && (n.Basis != "" || slices.Contains(s.Traits, "invalid"))
			onlyFormat := (d.Cause == record.PacketFormat || slices.Contains(s.format, d)) && d.harm()&wrongMessage == 0
			if !missedError && !onlyFormat && n.Level() != "SHOULD" {
				f := faultOf(d)
				f.asserted = !s.generated() && slices.Contains(s.own, d)
				list = append(list, f)
			}
		}
	}
	return list
}

// incidental has the traits that checks also use in passing, or to read a state. A fault needs one only
// if its statement is in one of these sections, by the numbers of either version.
var incidental = map[string][]string{
	"wildcard": {"4.7"}, "unusual-topic": {"4.7"}, "qos2": {"4.3.3"}, "replaced": {"3.8.4"}, "unsubscribe": {"3.10"},
	"dollar": {"4.7"}, "several-filters": {"3.8.4"}, "overlap": {"3.3.4", "3.3.5"}, "both-directions": {"2.2.1", "2.3.1"},
	"reconnect":      {"3.1.2.4", "3.1.2.5", "3.1.2.11.2", "3.1.3.2.2", "3.1.4", "3.2.2", "3.3.1.1", "4.1", "4.4", "4.5", "4.6"},
	"unacknowledged": {"2.2.1", "2.3.1", "3.3.1.1", "4.4"}, "take-over": {"3.1.4"},
}

const misrouted = lostMessage | notRetransmitted | undueMessage

// reaches says what a fault in each part of the specification can do, besides the harm that its own history
// shows. A part is a list of statements, or of sections by the numbers of either version. The first row
// that fits counts.
var reaches = []struct {
	parts string
	harm  harm
	only  bool // a wrong PUBLISH is wrong in this respect alone
}{
	{"v311/MQTT-3.8.4-6 v5/MQTT-3.8.4-8 v5/MQTT-4.8.2-3 v311/4.3-independent-receivers", wrongQoS, true},
	{"3.3.1.1 v311/MQTT-4.3.1-1 v5/MQTT-4.3.1-1", wrongDup, true},
	{"4.6", wrongOrder, true},
	{"v5/MQTT-3.3.2-6 3.3.2.3.2 3.3.2.3.5 3.3.2.3.6 3.3.2.3.7 3.3.2.3.9", wrongProperty, true},
	// Retain Handling and Retain As Published.
	{"v5/MQTT-3.3.1-10 v5/MQTT-3.3.1-11 v5/MQTT-3.3.1-12 v5/MQTT-3.3.1-13", wrongMessage &^ wrongProperty, true},
	// A client and a server that disagree on a subscription disagree on its messages.
	{"v311/MQTT-3.8.4-3 v311/MQTT-3.8.4-4 v5/MQTT-3.8.4-3 v5/MQTT-3.8.4-5 3.9 3.10 3.11", anyHarm, false},
	// The Session, routing, and the state of Topic Aliases and QoS flows.
	{"3.1.2.4 3.1.2.11.2 3.1.4 3.2.2.1 3.2.2.2 3.2.2.3.2 3.14.2.2.2 4.1", misrouted | wrongSession | wrongGrant, false},
	{"4.7 4.8.2 v311/MQTT-3.3.5-1 v5/MQTT-3.3.4-2", misrouted, false},
	{"2.2.1 2.3.1 3.3.2.3.4 4.3.2 4.3.3", misrouted | wrongAnswer, false},
}

func faultOf(d *Decision) fault {
	n, _ := normative.Lookup(d.Statement)
	within := func(part string) bool { return part == n.Key || strings.HasPrefix(n.Section+".", part+".") }
	f := fault{Decision: d, shows: d.harm()}
	for _, trait := range d.Evidence.Traits {
		if sections, is := incidental[trait]; !is || slices.ContainsFunc(sections, within) {
			f.needs = append(f.needs, trait)
		}
	}
	switch f.reach = f.shows; f.shows {
	case wrongDup, wrongProperty, wrongOrder:
		return f
	case wrongGrant:
		f.reach = anyHarm
	case lostMessage:
		f.reach |= notRetransmitted
	}
	if cmp.Or(d.Symptom, d.Cause) == causes.QoSTooLow { // at QoS 0 a Session need not keep the message
		f.reach |= notRetransmitted
	}
	for _, row := range reaches {
		if !slices.ContainsFunc(strings.Fields(row.parts), within) {
			continue
		}
		if row.only {
			f.reach &^= wrongMessage
		}
		f.reach |= row.harm
		break
	}
	return f
}

// causeOf returns the statement of the fault whose cause the history of a violation contains, or "".
// Of several it takes one with the same harm, and then the one that needs the most traits.
func causeOf(d *Decision, faults []fault) string {
	h := d.harm()
	for _, f := range faults {
		// A wrong property is a fault of its own, unless the check is about something that can change properties.
		if f.Evidence == d.Evidence && f.asserted && (h != wrongProperty || f.reach&h != 0) {
			return f.Statement
		}
	}
	var best *fault
	for i, f := range faults {
		// Of two narrower statements that one rule points to, neither is the cause of the other.
		sibling := f.General && f.Cause == d.Cause && f.Statement != f.Broad
		if f.reach&h == 0 || !f.provokedBy(d.Evidence.Traits) || sibling {
			continue
		}
		if f.Statement == d.Statement {
			return f.Statement
		}
		if best == nil || cmp.Or(order.FalseFirst(f.shows&h == 0, best.shows&h == 0), len(best.needs)-len(f.needs)) < 0 {
			best = &faults[i]
		}
	}
	if best == nil {
		return ""
	}
	return best.Statement
}

// commonplace are the traits that too many histories have to connect two of them. Many checks have a will
// only to see that a connection has ended.
var commonplace = []string{"v311", "v5", "invalid", "reconnect", "will"}

// likelyCauses returns the faults that something connects with a violation: the history, the harm that both show,
// or a feature that the fault needs. A broker with many faults always has one that could do some harm anywhere.
func likelyCauses(d *Decision, faults []fault) (likely []fault) {
	h := d.harm()
	if h&(misrouted|wrongAnswer) == 0 { // few faults can do any other harm
		return faults
	}
	isFeature := func(trait string) bool { return !slices.Contains(commonplace, trait) }
	for _, f := range faults {
		vague := f.shows&wrongMessage == wrongMessage
		sameHarm := f.shows == h || f.shows&h != 0 && !vague
		if f.Evidence == d.Evidence || sameHarm || slices.ContainsFunc(f.needs, isFeature) {
			likely = append(likely, f)
		}
	}
	return likely
}

// provokedBy tells whether a history with these traits has all that the fault needs.
func (f fault) provokedBy(traits []string) bool {
	return !slices.ContainsFunc(f.needs, func(need string) bool {
		// A delayed will shows the end of its Session as a reconnect does.
		return !slices.Contains(traits, need) && (need != "reconnect" || !slices.Contains(traits, "will-delay"))
	})
}

// otherCauses returns the statements of the other faults that could do the harm of a fault in its own history.
func otherCauses(of fault, faults []fault) (keys []string) {
	for _, f := range faults {
		if f.Statement != of.Statement && f.reach&of.shows != 0 && f.provokedBy(of.Evidence.Traits) {
			keys = append(keys, f.Statement)
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
