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
	// shows is the harm in its own history, and reach all the harm that it can do.
	shows, reach harm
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

func faultOf(d *Decision) fault {
	n, _ := normative.Lookup(d.Statement)
	within := func(section string) bool { return strings.HasPrefix(n.Section+".", section+".") }
	f := fault{Decision: d, shows: d.harm()}
	f.reach = f.shows
	for _, trait := range d.Evidence.Traits {
		if sections, is := incidental[trait]; !is || slices.ContainsFunc(sections, within) {
			f.needs = append(f.needs, trait)
		}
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
