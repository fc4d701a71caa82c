package grade

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// A fault is a failure as the possible cause of a general violation in another history.
type fault struct {
	*Decision
	// needs are the traits of its history that provoke it.
	needs []string
	// reach is all the harm that it can do.
	reach harm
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
				list = append(list, faultOf(d))
			}
		}
	}
	return list
}

// incidental has the traits that checks also use in passing, or to read a state. A fault needs one only
// if its statement is in one of these sections, by the numbers of either version.
var incidental = map[string][]string{
	"wildcard": {"4.7"}, "unusual-topic": {"4.7"}, "qos2": {"4.3.3"}, "replaced": {"3.8.4"}, "unsubscribe": {"3.10"},
	"several-filters": {"3.8.4"}, "overlap": {"3.3.4", "3.3.5"}, "both-directions": {"2.2.1", "2.3.1"},
	"reconnect": {"3.1.2.4", "3.1.2.5", "3.1.2.11.2", "3.1.3.2.2", "3.1.4", "3.2.2", "3.3.1.1", "4.1", "4.4", "4.5", "4.6"},
}

// corrupts has the traits that make the server keep state, and the harm that a fault in that state can do.
var corrupts = map[string]harm{
	"replaced": anyHarm, "unsubscribe": anyHarm, "several-filters": anyHarm,
	"reconnect": misrouted | wrongSession, "shared": misrouted, "alias": misrouted, "will": misrouted,
	"retained": misrouted, "wildcard": misrouted, "unusual-topic": misrouted, "qos2": misrouted,
	"reused-identifier": misrouted, "both-directions": misrouted, "pipelined": misrouted,
}

const misrouted = lostMessage | undueMessage | wrongAnswer

// confined has the sections that are about one field of a delivery, and all that a wrong value there can
// look like.
var confined = map[string]harm{
	"3.3.1.1": wrongDup, "3.3.2.3.2": wrongProperty, "3.3.2.3.3": wrongProperty, "3.3.2.3.5": wrongProperty,
	"3.3.2.3.6": wrongProperty, "3.3.2.3.7": wrongProperty, "3.3.2.3.9": wrongProperty,
}

func faultOf(d *Decision) fault {
	n, _ := normative.Lookup(d.Statement)
	within := func(section string) bool { return strings.HasPrefix(n.Section+".", section+".") }
	f := fault{Decision: d, reach: d.harm()}
	for _, trait := range d.Evidence.Traits {
		if sections, is := incidental[trait]; !is || slices.ContainsFunc(sections, within) {
			f.needs = append(f.needs, trait)
		}
	}
	if only, is := confined[n.Section]; is && f.reach&(lostMessage|wrongAnswer) == 0 {
		f.reach = only
		return f
	}
	switch f.reach {
	case wrongGrant: // a client and a server that disagree on a subscription disagree on its messages
		f.reach = anyHarm
	case wrongOrder: // a message that is overtaken looks lost
		f.reach |= lostMessage
	case wrongQoS, wrongDup, wrongProperty, wrongIdentifier:
		return f
	}
	for _, trait := range f.needs {
		f.reach |= corrupts[trait]
	}
	return f
}

// causeOf returns the statement of the fault whose cause the history of a violation contains, or "".
func causeOf(d *Decision, faults []fault) string {
	if i := slices.IndexFunc(faults, func(f fault) bool { return f.Evidence == d.Evidence && !f.General }); i >= 0 {
		return faults[i].Statement
	}
	var best *fault
	h := d.harm()
	for i, f := range faults {
		if f.reach&h == 0 || !f.provokedBy(d.Evidence.Traits) || f.General && f.Cause == d.Cause {
			continue
		}
		if f.Statement == d.Statement {
			return f.Statement
		}
		if best == nil || len(f.needs) > len(best.needs) {
			best = &faults[i]
		}
	}
	if best == nil {
		return ""
	}
	return best.Statement
}

// provokedBy tells whether a history with these traits has all that the fault needs.
func (f fault) provokedBy(traits []string) bool {
	return !slices.ContainsFunc(f.needs, func(need string) bool {
		// A delayed will shows the end of its Session as a reconnect does.
		return !slices.Contains(traits, need) && (need != "reconnect" || !slices.Contains(traits, "will-delay"))
	})
}
