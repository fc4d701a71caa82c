package reports

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Incident is a broker that died or stopped serving during the run.
type Incident struct {
	Kind      IncidentKind
	Phase     IncidentPhase
	Checks    []string // ids of the checks that may have caused it
	Likely    bool     // there is evidence against the first of several checks
	Observed  string   // what the control round trip saw
	Restarted bool     // the broker was restarted, and the run went on
	EndedRun  bool     // the broker did not recover, and there was no way to restart it

	Site    string // incidents of one kind with the same site are one finding
	Place   string // the function or line in which the broker crashed
	Output  string // the broker's panic or stack, without credentials
	Avoided string // the input that the run left out from then on

	recorded // a replay of the first check, if there is one
}

// IncidentKind is how a broker stopped serving.
type IncidentKind string

// The kinds of incidents.
const (
	Died           IncidentKind = "died"
	Stalled        IncidentKind = "stalled"         // it served nobody for a time
	StoppedRouting IncidentKind = "stopped-routing" // it accepts clients and delivers nothing
)

// IncidentPhase is when a broker stopped serving. It is empty for the time of the checks.
type IncidentPhase string

// The phases of incidents.
const (
	Profiling IncidentPhase = "profiling"
	Starting  IncidentPhase = "starting"  // a second start succeeded
	Restoring IncidentPhase = "restoring" // only a start without its files succeeded
)

// bySite groups the incidents that are one finding.
func bySite(incidents []Incident) (groups [][]Incident) {
	for _, in := range incidents {
		same := func(group []Incident) bool {
			return in.Site != "" && group[0].Site == in.Site && group[0].Kind == in.Kind
		}
		if i := slices.IndexFunc(groups, same); i >= 0 {
			groups[i] = append(groups[i], in)
		} else {
			groups = append(groups, []Incident{in})
		}
	}
	return groups
}

// siteFinding returns the finding of a group. The incident with the shortest trace leads.
func siteFinding(group []Incident, attempts []record.Attempt) Finding {
	lead := slices.MinFunc(group, func(a, b Incident) int {
		return cmp.Or(b.strength()-a.strength(), len(a.evidence(attempts).Trace)-len(b.evidence(attempts).Trace))
	})
	f := Finding{
		Kind: string(lead.Kind), Category: crash, Severity: Failure, Checks: slices.Clone(lead.Checks),
		Observed: visibleLines(lead.Observed), Output: lead.Output, Site: lead.stableSite(),
	}
	for _, in := range group {
		f.EndedRun, lead.Restarted = f.EndedRun || in.EndedRun, lead.Restarted && in.Restarted
		if len(in.Checks) == 1 && !slices.Contains(f.Checks, in.Checks[0]) {
			f.Checks = append(f.Checks, in.Checks[0])
		}
		avoided := Fact{"Left out", "further checks and scenarios that send " + in.Avoided}
		if in.Avoided != "" && !slices.Contains(f.Facts, avoided) {
			f.Facts = append(f.Facts, avoided)
		}
	}
	if f.Title = lead.title(); lead.Kind == Died {
		f.Severity = Critical
	}
	if len(lead.Checks) > 1 && !lead.Restarted {
		f.Facts = append(f.Facts, Fact{"Next step", "with --start, mqttcheck restarts the broker and finds the input"})
	}
	if a := lead.evidence(attempts); a.ID != "" {
		trigger := wire.Mark{Event: lead.trigger(a.Trace), Role: wire.RoleTrigger}
		f.Statements, f.Trace = slices.Clone(a.Cites), applyMarks(a.Trace, []wire.Mark{trigger})
	}
	return f
}

// lineNumber ends a place in the source code.
var lineNumber = regexp.MustCompile(`:\d+$`)

// stableSite returns the site without a line number, which any edit of the broker may change.
func (in Incident) stableSite() string {
	return cmp.Or(lineNumber.ReplaceAllString(in.Place, ""), in.Site, "unknown")
}

// trigger returns the packet that has most likely caused the incident.
func (in Incident) trigger(trace []record.Event) wire.EventID {
	var last, firstUnanswered wire.EventID
	for _, e := range trace {
		if e.Dir == "recv" {
			firstUnanswered = 0
		} else if e.Dir == "send" && e.Type != "PINGREQ" {
			last, firstUnanswered = e.N, cmp.Or(firstUnanswered, e.N)
		}
	}
	switch {
	case in.Phase == Profiling: // a trial goes on sending
		return cmp.Or(firstUnanswered, last)
	case in.strength() == replayed: // a replay stops at the fatal packet
		return last
	}
	return lastStimulus(trace)
}

// replayed is the strength of an incident that one exchange has caused alone.
const replayed = 3

// strength rates how well the cause is known, from 0 for a mere list of suspects.
func (in Incident) strength() int {
	switch {
	case len(record.In(&in.recorded).Attempts) > 0:
		return replayed
	case len(in.Checks) == 1:
		return 2
	case len(in.Checks) > 1 && in.Likely:
		return 1
	}
	return 0
}

// evidence returns the attempt that shows the incident, or the zero value.
func (in Incident) evidence(attempts []record.Attempt) record.Attempt {
	if replays := record.In(&in.recorded).Attempts; len(replays) > 0 {
		return replays[0]
	}
	if in.strength() > 0 && in.Phase == "" {
		if i := slices.IndexFunc(attempts, func(a record.Attempt) bool { return a.ID == in.Checks[0] }); i >= 0 {
			return attempts[i]
		}
	}
	return record.Attempt{}
}

func (in Incident) title() string {
	title := "The broker stopped answering its clients"
	switch {
	case in.Phase == Restoring:
		return "The broker cannot restart from its own files"
	case in.Kind == Died && in.Place != "":
		title = "The broker died in " + Visible(clip(in.Place, 80))
	case in.Kind == Died:
		title = "The broker died"
	case in.Kind == StoppedRouting:
		title = "The broker stopped delivering messages"
	}
	switch n := len(in.Checks); {
	case in.Phase == Starting:
		title += " while it was starting"
	case in.Phase == Profiling && n == 1:
		title += " during the trial " + in.Checks[0]
	case in.Phase == Profiling:
		title += " while its profile was measured"
	case n == 1:
		title += " after the check " + in.Checks[0]
	case n > 1 && in.Likely:
		title += fmt.Sprintf(" after one of %d checks, most likely %s", n, in.Checks[0])
	case n > 1:
		title += fmt.Sprintf(" after one of %d checks", n)
	}
	if in.Restarted {
		title += ", and was restarted"
	}
	return title
}

// lastStimulus returns the number of the last packet that a check sent of its own accord, which is
// the likeliest cause of an incident; without one that of its last packet, or 0. What only shows
// that the broker has stopped serving does not count, nor does the clean-up.
func lastStimulus(trace []record.Event) wire.EventID {
	var stimulus, last wire.EventID
	unanswered := false
	for _, e := range trace {
		if e.Dir == "recv" {
			unanswered = false
		}
		if e.Dir != "send" {
			continue
		}
		switch last = e.N; {
		case e.Client == "bystander", e.Client == "cleaner", e.Type == "PINGREQ", e.Type == "DISCONNECT":
		case e.Type == "CONNECT" && unanswered, strings.Contains(e.Text, `payload "sentinel-`):
		default:
			stimulus, unanswered = e.N, true
		}
	}
	return cmp.Or(stimulus, last)
}
