// Package assess reconciles what the assertions, the packet rules and the judge have found in one
// history. It is pure, and runs in the child because a history holds credentials. It drops no violation:
// where the history may excuse one, it adds a tag for package grade.
package assess

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/judge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// StrayDelivery is the rule that a check cannot pass on a broker that ignores Topic Filters.
const StrayDelivery record.Rule = "stray-delivery"

// History is what was found in the history of a check or scenario.
type History struct {
	// Subject is the first statement that a check cites. For a scenario it is the statement about what
	// sets it apart from a plain one that has passed, or empty.
	Subject   string
	Asserted  []record.Outcome
	Judged    []judge.Violation
	Malformed []wire.Violation
	// MayStillArrive, if set, tells whether the check has ended too soon to show that a message is lost.
	MayStillArrive func(judge.Violation) bool
	// Lacks are the features that the check has used in passing and that the broker lacks.
	Lacks []Lack
	// SpansNodes tells that the clients were on several nodes of a cluster.
	SpansNodes bool
	// Stray is a topic that reached a client without a matching subscription meanwhile, or empty.
	Stray string
}

// Lack is a missing feature, as a cause of violations.
type Lack struct {
	Statement string // that the lack violates; empty if the specification permits it
	Why       string
	Explains  func(record.Outcome) bool
}

// Check returns the outcomes of a hand-written check, and the further violations that the judge found.
func Check(h History) (asserted, judged []record.Outcome) {
	h.Asserted = slices.Clone(h.Asserted)
	h.blockMisled()
	for _, v := range h.Judged {
		o := Outcome(v)
		o.Excuse = h.ExcuseOf(v)
		if !o.Excuse.Given() {
			h.noteSymptom(v)
			o = h.besideAssertions(o)
		}
		judged = append(judged, o)
	}
	h.excuseLacks(h.Asserted)
	h.excuseLacks(judged)
	if h.Stray != "" {
		h.Asserted = append(h.Asserted, record.Outcome{
			Verdict: record.Inconclusive, Rules: []record.Rule{StrayDelivery},
			Reason: "the broker delivers messages to a client that did not subscribe to them (such as " + h.Stray +
				"): what it delivers proves nothing",
		})
	}
	return h.doubtAcrossNodes(h.Asserted), h.doubtAcrossNodes(judged)
}

// Scenario returns the violations of a generated scenario, other than its malformed packets and
// the violations for which ExcuseOf has an excuse.
func Scenario(h History) (violations []record.Outcome) {
	for _, v := range h.Judged {
		if !h.ExcuseOf(v).Given() {
			violations = append(violations, h.pointToSubject(Outcome(v)))
		}
	}
	return h.doubtAcrossNodes(append(violations, h.Asserted...))
}

// Outcome restates a violation of the judge.
func Outcome(v judge.Violation) record.Outcome {
	o := record.Outcome{
		Verdict: record.Fail, Statement: v.Statement, Cause: v.Cause, Marks: v.Marks, Identity: v.Identity,
		Absence: v.Absence, General: v.General, Broad: v.Broad,
		Expected: v.Expected, Observed: v.Client + ": " + v.Observed, Reason: v.Client + ": " + v.Expected + ", but " + v.Observed,
	}
	if v.Warning {
		o.Verdict = record.Warn
	}
	return o
}

// Malformed restates a violation of the packet rules on the connection of a client.
func Malformed(client string, v wire.Violation) record.Outcome {
	return record.Outcome{
		Verdict: record.Fail, Statement: v.Key, Cause: record.PacketFormat, Reason: client + ": " + v.Text,
		Expected: v.Expected, Observed: client + ": " + v.Observed, Marks: []wire.Mark{{Event: v.Event, Role: wire.RoleViolation}},
		Identity: record.MalformedIdentity(v),
	}
}

// shownAt returns the event at which a violation showed.
func shownAt(marks []wire.Mark) wire.EventID { return marks[len(marks)-1].Event }

// ExcuseOf returns the reason why the judge may be wrong about a violation, if there is one.
func (h History) ExcuseOf(v judge.Violation) record.Excuse {
	at := shownAt(v.Marks)
	restsOn := func(m wire.Violation) bool { return m.Event == at || v.Absence && m.Event < at }
	switch {
	case slices.ContainsFunc(h.Malformed, restsOn):
		return record.Excuse{Rule: record.MalformedPacket, Why: "it depends on a packet that already fails as malformed"}
	case h.MayStillArrive != nil && h.MayStillArrive(v):
		return record.Excuse{Rule: record.MayStillArrive, Why: "the check ended before the message was overdue"}
	}
	return record.Excuse{}
}

// noteSymptom gives the cause of a violation to the assertions that failed for the same packet, or that
// miss a packet on the same connection.
func (h History) noteSymptom(v judge.Violation) {
	last := v.Marks[len(v.Marks)-1]
	same := func(m wire.Mark) bool { return m == last || m.Awaited != 0 && m.Client == last.Client }
	for i, a := range h.Asserted {
		if a.Symptom == "" && slices.ContainsFunc(a.Marks, same) {
			h.Asserted[i].Symptom = v.Cause
		}
	}
}

// besideAssertions relates a violation of the judge to the outcomes of the check.
//
// A check knows what it has provoked. So a violation that its failed assertion covers adds only its
// broad statement, and a general violation is excused where the check has found the behaviour permitted.
func (h History) besideAssertions(o record.Outcome) record.Outcome {
	for _, a := range h.Asserted {
		verdict := cmp.Or(a.Excuse.Verdict, a.Verdict)
		switch {
		case a.Accuses() && covers(a, o):
			o.General = true
			o.FollowsFrom = cmp.Or(a.Statement, h.Subject)
			if a.Verdict != record.Fail || o.Broad == "" || o.Broad == o.FollowsFrom {
				o.Excuse = record.Excuse{Rule: record.SameBehaviour, Why: "the check reports this under " + o.FollowsFrom}
			}
			return o
		case o.General && (verdict == record.Info || verdict == record.Unsupported):
			o.Excuse = record.Excuse{Rule: record.Permitted, Why: "the check has found a permitted limit or choice that explains it"}
			return o
		}
	}
	return o
}

// covers tells whether a failed assertion is about the same behaviour as a violation of the judge.
// An exact violation that another packet proves is a fault of its own.
func covers(assertion, o record.Outcome) bool {
	at := shownAt(o.Marks)
	return len(assertion.Marks) == 0 || slices.ContainsFunc(assertion.Marks, func(m wire.Mark) bool {
		return m.Event == at || m.Event < at && (o.General || o.Absence)
	})
}

// excuseLacks tags the violations that a missing feature may explain.
func (h History) excuseLacks(outcomes []record.Outcome) {
	for _, lack := range h.Lacks {
		for i, o := range outcomes {
			o.Statement = cmp.Or(o.Statement, h.Subject)
			if !o.Accuses() || o.Statement == lack.Statement || !lack.Explains(o) {
				continue
			}
			excuse := record.Excuse{Rule: record.MissingFeature, Why: lack.Why, Verdict: record.Unsupported}
			if lack.Statement != "" {
				excuse.Verdict = record.Inconclusive
				excuse.BlockedBy = lack.Statement
			}
			outcomes[i].Excuse = excuse
		}
	}
}

// doubtAcrossNodes asks for a confirmation of each violation in a history that spans nodes. A delay
// between them that is longer than the check waited can make any packet look wrong.
func (h History) doubtAcrossNodes(outcomes []record.Outcome) []record.Outcome {
	for i, o := range outcomes {
		outcomes[i].Absence = o.Absence || h.SpansNodes && o.Verdict.IsViolation()
	}
	return outcomes
}

// aboutDeliveryOptions are the causes that concern how a message is delivered. A scenario's subject is
// about whether packets are accepted and where messages go, so these are no evidence against it.
var aboutDeliveryOptions = []string{
	causes.QoSTooHigh, causes.QoSTooLow, causes.OverlapQoS, causes.OverlapIdentifier, causes.DupFirst,
	causes.RetransmittedWithoutDup, causes.OutOfOrder,
	causes.RetainFlag, causes.RetainFlagCleared, causes.RetainedWithoutFlag, causes.NoLocal,
	causes.SubscriptionIdentifierMissing, causes.SubscriptionIdentifierForeign, causes.SubscriptionIdentifierStale,
}

// pointToSubject proposes the subject of a scenario as the narrower statement of a violation. Package
// grade decides whether the evidence is enough.
func (h History) pointToSubject(o record.Outcome) record.Outcome {
	if h.Subject == "" || !o.General && !o.Absence || slices.Contains(aboutDeliveryOptions, o.Cause) {
		return o
	}
	if !o.General {
		o.Broad = o.Statement
	}
	o.Statement, o.General = h.Subject, true
	return o
}
