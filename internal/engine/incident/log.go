package incident

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/verdict/gate"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Log has every outage of a run. An outage either has an excuse, or there is an incident of its kind.
type Log struct {
	outages   []record.Outage
	incidents []*incident
	first     time.Time
	ongoing   bool // the last outage may be the beginning of a restart, which the next one completes
}

// add records an outage, or the end of an ongoing outage.
func (l *Log) add(o record.Outage) {
	if l.ongoing {
		last := len(l.outages) - 1
		began := l.outages[last]
		l.outages = l.outages[:last]
		if !strings.Contains(began.Observed, o.Observed) {
			began.Observed += "; " + o.Observed
		}
		o.Observed = began.Observed
		o.Checks = slices.Compact(slices.Sorted(slices.Values(slices.Concat(began.Checks, o.Checks))))
	}
	l.ongoing = false
	l.outages = append(l.outages, o)
}

// incident is a broker that died, stalled or stopped routing.
type incident struct {
	reports.Incident // without its Checks
	at               time.Time
	suspects         []Suspect // only the culprit, if that is known
	// located tells that the Site is a place in the broker's code. Otherwise input tells incidents apart,
	// once the culprit is known: it is the type of the fatal packet, or for a stall the id of a check.
	located bool
	input   string
	// sideEffect tells that an experiment for another incident has caused this one.
	sideEffect bool
}

func newIncident(fault *supervisor.Fault, suspects []Suspect) *incident {
	in := &incident{at: time.Now(), suspects: withoutExchanges(suspects)}
	in.Incident = reports.Incident{Kind: kindOf(fault), Observed: fault.Seen, Site: "unknown"}
	if exit := fault.Exit; exit != nil {
		in.located = exit.Site != ""
		in.Site = cmp.Or(exit.Site, exit.Status, in.Site)
		in.Place = exit.Place
		in.Output = exit.Output
	}
	return in
}

// kindOf returns the kind of incident that a lasting fault amounts to.
func kindOf(fault *supervisor.Fault) reports.IncidentKind {
	switch fault.State {
	case supervisor.Stalled:
		return reports.Stalled
	case supervisor.NotRouting:
		return reports.StoppedRouting
	}
	return reports.Died
}

// deed says what the broker did.
func (in *incident) deed() string {
	switch in.Kind {
	case reports.Stalled:
		return "the broker stopped answering its clients"
	case reports.StoppedRouting:
		return "the broker stopped routing messages"
	}
	return "the broker died"
}

// resembles tells whether the broker has failed in the same way in both incidents, whatever the input.
func (in *incident) resembles(other *incident) bool {
	return in.Kind == other.Kind && in.Site == other.Site
}

// attach adds the trace of the check that has caused the incident.
func (in *incident) attach(check record.Check, trace *wire.Trace) {
	record.In(&in.Incident).Attempts = []record.Attempt{{Check: check, Trace: record.Events(trace)}}
}

// setFatalPacket tells a crash without a stack from other such crashes.
func (in *incident) setFatalPacket(packet wire.Type) {
	if in.Kind == reports.Died && !in.located && packet != 0 {
		in.input = packet.String()
	}
}

// learn takes in the exchange that has caused the incident. Stalls are grouped by what their exchanges share.
func (in *incident) learn(l *hazard.Learner, fatal hazard.Exchange) {
	if in.Kind == reports.Died {
		in.Avoided = l.Fatal(fatal, in.Site+in.input).Rule.String()
		return
	}
	cause := l.Fatal(fatal, string(in.Kind))
	in.input = cause.First
	in.Avoided = cause.Rule.String()
}

// open records an outage with an incident of its own.
func (l *Log) open(fault *supervisor.Fault, running []Suspect) *incident {
	in := newIncident(fault, running)
	l.add(record.Outage{Kind: string(in.Kind), Observed: fault.Seen, Checks: ids(running)})
	l.incidents = append(l.incidents, in)
	if l.first.IsZero() {
		l.first = in.at
	}
	return in
}

// provoked records an outage that an experiment has caused. It is a new incident only if it resembles no other.
func (l *Log) provoked(fault *supervisor.Fault, running []Suspect) {
	earlier := l.incidents
	in := l.open(fault, running)
	in.suspects = nil
	in.sideEffect = true
	in.Restarted = true
	if slices.ContainsFunc(earlier, in.resembles) {
		l.incidents = earlier
	}
}

// Excuse records an outage that gets no finding.
func (l *Log) Excuse(fault *supervisor.Fault, checks []string, rule record.Rule) {
	o := record.Outage{Kind: string(kindOf(fault)), Observed: fault.Seen, Checks: checks, Excuse: record.OutageExcuse(rule)}
	switch {
	case fault.Full(), fault.State == supervisor.Dead:
		o.Kind = record.OutageRefused
	case fault.State == supervisor.Interrupted:
		o.Kind = record.OutageInterrupted
	}
	l.add(o)
}

// Rejected records a broker that seems full.
func (l *Log) Rejected(fault *supervisor.Fault, checks []string) {
	rule := record.ConnectionLimit
	if fault.MayRestart {
		rule = record.UnprovedRestart
	}
	l.Excuse(fault, checks, rule)
	l.ongoing = fault.MayRestart
}

// excuse records an outage in which the broker has not failed.
func (l *Log) excuse(o *Outage) {
	rule := record.BriefOutage
	switch {
	case o.Course == Unknown:
		rule = record.NotExamined
	case o.interrupted && o.Fault.Full():
		rule = record.UnprovedRestart
	case o.Fault.Full():
		rule = record.ConnectionLimit
	}
	l.Excuse(o.Fault, ids(o.Void), rule)
}

// withdrawExcuses assigns the brief outages during a check to an incident, because they have recurred.
func (l *Log) withdrawExcuses(check string, in *incident) {
	for i, o := range l.outages {
		if o.Excuse.Rule == record.BriefOutage && slices.Contains(o.Checks, check) {
			l.outages[i].Kind = string(in.Kind)
			l.outages[i].Excuse = record.Excuse{}
		}
	}
}

// explain lets an incident with a culprit replace similar incidents in which the culprit was only a suspect.
func (l *Log) explain(in *incident) {
	l.incidents = slices.DeleteFunc(l.incidents, func(old *incident) bool {
		replayed := len(record.In(&old.Incident).Attempts) > 0
		suspected := old.sideEffect || among(old.suspects, in.suspects[0].Name)
		return old != in && old.resembles(in) && suspected && !replayed
	})
}

// Outages returns the outages in their order.
func (l *Log) Outages() []record.Outage { return slices.Clone(l.outages) }

// Incidents returns the incidents as a result has them.
func (l *Log) Incidents() (list []reports.Incident) {
	for _, in := range l.incidents {
		out := in.Incident
		out.Checks = ids(in.suspects)
		if in.input != "" {
			out.Site += gate.After + in.input
		}
		list = append(list, out)
	}
	return list
}

// Frail tells whether there has been an incident since the profile.
func (l *Log) Frail() bool { return !l.first.IsZero() }

// FirstIncident returns the time of the first incident since the profile, or zero.
func (l *Log) FirstIncident() time.Time { return l.first }

// Died tells whether the broker has died at any time.
func (l *Log) Died() bool {
	return slices.ContainsFunc(l.incidents, func(in *incident) bool { return in.Kind == reports.Died })
}

// DeathSites counts the different deaths of the broker.
func (l *Log) DeathSites() int {
	sites := map[string]bool{}
	for _, in := range l.incidents {
		if in.Kind == reports.Died {
			sites[in.Site+in.input] = true
		}
	}
	return len(sites)
}

// isExplained tells whether an earlier crash in the same place of the broker's code has its culprit.
func (l *Log) isExplained(in *incident) bool {
	return in.located && slices.ContainsFunc(l.incidents, func(old *incident) bool {
		return old.resembles(in) && len(record.In(&old.Incident).Attempts) > 0
	})
}

// Gone tells whether an incident has left the broker dead or stalled.
func (l *Log) Gone() bool {
	return slices.ContainsFunc(l.incidents, func(in *incident) bool { return in.EndedRun })
}
