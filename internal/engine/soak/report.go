package soak

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/language"
	"golang.org/x/text/message"

	"github.com/mqttcheck/mqttcheck/internal/engine/soak/ledger"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Sprintf is that of fmt, with commas in large numbers.
func Sprintf(format string, args ...any) string {
	return message.NewPrinter(language.English).Sprintf(format, args...)
}

func versionName(v wire.Version) string { return "MQTT " + protocol.Of(probe.Prefix(v)).Number }

// privacy returns an empty trace that hides the credentials, and the messages of other clients.
func (r *run) privacy() *wire.Trace { return wire.NewPrivateTrace(r.Target.Privacy()) }

func (r *run) result(info reports.RunInfo, end ending, line timeline, leftovers []reports.Leftover) reports.Result {
	s, private := r.survey(), r.privacy()
	faults, excused := r.findings(info.Strict)
	info.Duration, info.Interrupted = time.Since(info.Started), end.interrupted
	switch {
	case end.interrupted:
	case end.incident != nil:
		faults = append(faults, r.incidentFinding(end))
		info.BrokerGone, info.PartialReason = true, "the broker stopped serving"
	case end.hookFailed != "":
		info.BrokerGone, info.PartialReason = true, "the broker could not be restarted: "+private.Redact(end.hookFailed)
	case end.undecided > 0:
		info.PartialReason = Sprintf("%d deliveries and acknowledgements are undecided: the broker did not serve their clients", end.undecided)
	case s.Acknowledged == 0 && len(faults) == 0:
		info.PartialReason = "the broker acknowledged no message"
	case !slices.ContainsFunc(r.cells, (*cell).owes) && len(faults) == 0:
		info.PartialReason = "no subscription was granted at QoS 1 or 2"
	case end.stuck:
		r.note("The load ended after %s, because every stream was waiting for the broker.", end.load.Round(time.Second))
	}
	c := reports.Campaign{Kind: "soak", Done: Sprintf("%d messages", s.Acknowledged), Facts: r.facts(s, end), Timeline: line.intervals}
	for _, note := range r.notes {
		c.Notes = append(c.Notes, private.Redact(note))
	}
	c.Notes = append(c.Notes, r.untried()...)
	result := reports.BuildCampaign(info, c, faults)
	result.Excused = excused
	for i, f := range result.Findings {
		if titles[f.ID] != "" { // the hint of a run goes by one trace, in which a resumed Session may be chance
			result.Findings[i].Hint = r.hint(f)
		}
	}
	result.Observations = r.observations(s, !result.Run.Partial)
	for _, o := range result.Observations {
		result.Campaign.Facts = append(result.Campaign.Facts, reports.Fact{Name: "Observed", Value: o.Value})
	}
	const maxLeftovers = 1000 // as in every result
	result.Leftovers, result.LeftoversOmitted = leftovers[:min(len(leftovers), maxLeftovers)], max(0, len(leftovers)-maxLeftovers)
	return result
}

// untried returns notes on the faults that the broker has not met, although the settings ask for them.
func (r *run) untried() (notes []string) {
	var omitted []string
	for _, f := range r.Faults {
		if r.faults[string(f)] == 0 {
			omitted = append(omitted, string(f))
		}
	}
	if len(omitted) > 0 {
		notes = append(notes, "These faults were not inflicted: "+strings.Join(omitted, ", ")+".")
	}
	if !r.Durable || len(r.restarts) > 0 {
		return notes
	}
	remedy := "raise --duration or --messages"
	if r.Broker == nil {
		remedy = "add --start COMMAND"
	} else if len(r.restartFaults()) == 0 {
		remedy = "add restart or kill to --faults"
	}
	return append(notes, "No restart was tried, so --expect durable has not tested whether Sessions and messages survive one: "+remedy+".")
}

func (r *run) facts(s survey, end ending) []reports.Fact {
	publishers, topics, groups := 0, 0, 0
	for _, c := range r.cells {
		publishers += len(c.publishers)
		topics += len(c.topics)
		for _, members := range c.audiences {
			if len(members) > 1 {
				groups++
			}
		}
	}
	seconds := max(end.load.Seconds(), 0.001)
	faults := "none"
	if len(r.faults) > 0 {
		faults = r.faults.list("%[2]s %[1]d")
	}
	facts := []reports.Fact{
		{Name: "Clients", Value: Sprintf("%d publishers and %d subscribers; topics %d, groups %d; seed %s",
			publishers, len(r.clients)-publishers, topics, groups, fmt.Sprint(r.Seed))},
		{Name: "Published", Value: Sprintf("%d acknowledged (%.0f/s), %d indeterminate", s.Acknowledged, float64(s.Acknowledged)/seconds, s.Indeterminate)},
		{Name: "Delivered", Value: Sprintf("%d (%.0f/s), and %d permitted duplicates", s.Delivered, float64(s.Delivered)/seconds, s.Repeated)},
		{Name: "Faults", Value: faults},
	}
	if len(r.refusals) > 0 {
		facts = append(facts, reports.Fact{Name: "Refused", Value: r.refusals.list("%d with %s")})
	}
	if len(r.drops) > 0 {
		facts = append(facts, reports.Fact{Name: "Closed", Value: "connections apart from the faults: " + r.drops.list("%d %s")})
	}
	return facts
}

// list formats each count with its key, the largest first.
func (c counts) list(format string) string {
	keys := slices.SortedFunc(maps.Keys(c), func(a, b string) int { return cmp.Or(cmp.Compare(c[b], c[a]), cmp.Compare(a, b)) })
	for i, key := range keys {
		keys[i] = Sprintf(format, c[key], key)
	}
	return strings.Join(keys, ", ")
}

// observations are the losses that the specification permits [section 4.1].
func (r *run) observations(s survey, drained bool) []reports.Observation {
	list := []reports.Observation{}
	version := probe.Prefix(r.clients[0].version)
	if len(r.sessionsLost) > 0 && !r.Durable {
		list = append(list, reports.Observation{
			Key: version + "/soak-sessions-lost", Section: "4.1", Choice: "lost",
			Value: "Sessions were lost (Session Present 0): " + r.sessionsLost.list("%d after %s") + ". With --expect durable that is a failure.",
		})
	}
	if s.Excused > 0 && drained {
		list = append(list, reports.Observation{
			Key: version + "/soak-messages-lost", Section: "4.1", Choice: "lost",
			Value: Sprintf("%d deliveries of acknowledged messages were lost with a Session or by a kill.", s.Excused),
		})
	}
	return list
}

// titles say what the broker did, where its marked packets alone would suggest something else.
var titles = map[string]string{
	causes.LostMessage:    "The broker loses acknowledged messages",
	causes.SharedLost:     "The broker delivers an acknowledged message to no member of a Shared Subscription",
	"late-message":        "The broker holds messages back although their subscriber is idle",
	causes.UnknownMessage: "The broker delivers a message that nobody has published",
	causes.StrayDelivery:  "The broker delivers a message to a client that has not subscribed to its topic",
	causes.WrongTopic:     "The broker delivers a message on another topic than its own",
	causes.SessionLost:    "The broker loses Sessions",
}

var hints = map[string]string{
	causes.LostMessage:    lossHint,
	causes.SharedLost:     lossHint,
	causes.UnknownMessage: "Look for a buffer that is reused before it is written.",
	"late-message":        "Look for a path that frees send quota, queues a message or resumes a Session, and does not start sending.",
}

const lossHint = "Check that the broker queues at least --backlog messages for a Session. If all losses met a fault, look at what " +
	"a Session keeps across it; --faults narrows that down."

func (r *run) hint(f reports.Finding) string {
	if slices.ContainsFunc(r.violations, func(v *ledger.Violation) bool { return v.Cause == f.ID && v.SessionStateLost() }) {
		return "Check that each subscription, plain or shared, is stored with its Session and restored after a restart."
	}
	return hints[f.ID]
}

// clearestFirst orders the violations of one cause, of which a finding shows the first.
func clearestFirst(a, b *ledger.Violation) int {
	switch {
	case a.SessionStateLost() != b.SessionStateLost():
		if a.SessionStateLost() { // it also explains the losses during the restart
			return -1
		}
		return 1
	case a.Clearer(b):
		return -1
	case b.Clearer(a):
		return 1
	}
	return cmp.Compare(a.Statement, b.Statement)
}

// outputAround returns what the broker wrote around the last restart in a trace, if it has one.
func (r *run) outputAround(trace []ledger.Event) (output string) {
	for _, e := range trace {
		for i, restart := range r.restarts {
			if e.Conn == nil && e.Fault != "" && restart.At <= e.At {
				output = r.outputs[i]
			}
		}
	}
	return output
}

func (r *run) findings(strict bool) (list []reports.Fault, excused []reports.Excused) {
	slices.SortFunc(r.violations, func(a, b *ledger.Violation) int {
		return cmp.Or(cmp.Compare(a.Cause, b.Cause), clearestFirst(a, b))
	})
	reorders := slices.ContainsFunc(r.violations, func(v *ledger.Violation) bool { return v.Cause == causes.OutOfOrder })
	for _, v := range r.violations {
		if reorders && v.Cause == causes.RetransmittedOutOfOrder {
			excused = append(excused, reports.Excused{
				Statement: v.Statement, Cause: v.Cause, Rule: string(grade.CommonCause), Times: 1,
				Reason: "the first attempts of the messages were probably out of order too",
			})
			continue
		}
		private := r.privacy()
		trace := traceOf(v.Trace, private)
		f := reports.Fault{
			Keys: []string{v.Cause}, Statement: v.Statement, Cause: v.Cause, Title: titles[v.Cause], Trace: trace,
			Expected: r.shortened(private.Redact(v.Expected)), Observed: r.shortened(private.Redact(v.Observed)),
		}
		if v.Cause == invalidPacket {
			f.Keys = []string{v.Cause + "/" + v.Statement}
		}
		seen := grade.Sighting{Statement: v.Statement, Tolerated: v.Warning, Explained: v.Loss() && r.mayOverflow()}
		f.Warning = !seen.Fails(strict)
		if v.Loss() || v.Cause == sessionLost {
			f.Output = r.outputAround(v.Trace)
		}
		f.Facts = r.frequency(v)
		list = append(list, f)
	}
	return list, excused
}

// frequency says how often a cause was seen in both versions, and beside which faults.
func (r *run) frequency(of *ledger.Violation) []reports.Fact {
	times, around := 0, counts{}
	for _, v := range r.violations {
		if v.Cause == of.Cause && (v.Cause != invalidPacket || v == of) {
			times += v.Times
			for fault, n := range v.Around {
				around[string(fault)] += int64(n)
			}
		}
	}
	switch {
	case of.Cause == invalidPacket: // a connection reports only its first violations of a rule
		return []reports.Fact{{Name: "Times", Value: Sprintf("at least %d", times)}}
	case len(around) > 0:
		return []reports.Fact{{Name: "Times", Value: Sprintf("%d, of which %d met a fault on their way (%s)", times, around.total(), around.list("%[2]s %[1]d"))}}
	}
	return []reports.Fact{{Name: "Times", Value: Sprintf("%d", times)}}
}

// shortened names the topics in a sentence as the reports do in a trace.
func (r *run) shortened(text string) string {
	return strings.ReplaceAll(text, r.Target.TopicRoot()+r.Target.RunID+"/0-", "t")
}

func traceOf(events []ledger.Event, private *wire.Trace) []reports.Event {
	trace := make([]reports.Event, len(events))
	for i, e := range events {
		shown := reports.Event{Ms: float64(e.At.Microseconds()) / 1000, Dir: "note", Role: reports.Role(e.Role)}
		if e.Conn != nil {
			shown.Client = e.Conn.Name
		}
		if e.Kind == ledger.Sent || e.Kind == ledger.Received {
			p := private.Show(shown.Client, e.Conn.Version, e.Kind == ledger.Received, e.Bytes)
			shown.Dir, shown.Type, shown.Text, shown.Hex, shown.Size = p.Dir, p.Type, p.Text, fmt.Sprintf("%x", p.Bytes), p.Size
		} else {
			shown.Text = private.Redact(string(e.Bytes))
			shown.Note = string(e.NoteKind())
			shown.Awaited = record.TypeName(e.Awaited)
		}
		trace[i] = shown
	}
	return trace
}

// incidentFinding returns the finding that the broker died or stalled.
func (r *run) incidentFinding(end ending) reports.Fault {
	f := reports.Fault{
		Keys: []string{string(reports.Stalled)}, Title: "The broker stopped answering its clients", Expected: "the broker serves throughout",
		Observed: fmt.Sprintf("after %s: %s", end.drained.Round(100*time.Millisecond), r.privacy().Redact(end.incident.Seen)),
	}
	switch end.incident.State {
	case supervisor.Dead:
		f.Keys, f.Title = []string{string(reports.Died)}, "The broker died"
	case supervisor.NotRouting:
		f.Keys, f.Title = []string{string(reports.StoppedRouting)}, "The broker stopped delivering messages"
	}
	f.Output = r.supervisor.LastLines(incidentLines)
	return f
}

// How many lines of the broker's output a finding has.
const (
	incidentLines = 40
	restartLines  = 20
)
