package reports

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// deferGeneral keeps a general violation from accusing its statement where another failure of
// the run may explain it.
func deferGeneral(outcomes []outcome) {
	deferMissingWills(outcomes)
	isGeneral := func(f judgement) bool { return f.General && f.Verdict.accuses() }
	if !slices.ContainsFunc(outcomes, func(o outcome) bool { return slices.ContainsFunc(o.judgements, isGeneral) }) {
		return // no trace has to be decoded
	}
	var known []explanation
	for _, o := range outcomes {
		known = append(known, o.exactFailures()...)
	}
	for _, o := range outcomes {
		for i, f := range o.judgements {
			if !isGeneral(f) {
				continue
			}
			own := o.explanation(f)
			best, highest := "", unrelated
			for _, e := range known {
				if r := e.relation(own); r > highest {
					best, highest = e.statement, r
				}
			}
			if highest > unrelated {
				o.judgements[i] = f.explainedBy(best)
			} else if f.Verdict == Fail {
				known = append(known, own)
			}
		}
	}
}

// An explanation is a failure as the possible cause of a general violation.
type explanation struct {
	statement string
	cause     string   // the judge's, if the failure is general itself
	row       *cause   // of causes.tsv, or one of its own
	harm      harm     // that its trace shows
	traits    []string // of its history
	needs     []string // those without which it may not occur
}

// harm is what a violation does to a client.
type harm int

const (
	unknownHarm harm = iota // the trace has no marks
	lostMessage
	wrongMessage      // altered, or not due
	wrongSession      // Session Present
	wrongSubscription // a code in SUBACK or UNSUBACK
	wrongAnswer       // also none, or a close
)

// showsAsAny tells whether its fault can do any other harm too: a client and a server that
// disagree on a subscription disagree on its messages.
func (h harm) showsAsAny() bool { return h == unknownHarm || h == wrongSubscription }

// relation is how closely a failure fits a general violation.
type relation int

const (
	unrelated relation = iota
	possible
	sameHarm
	sameFault
	sameStatement
)

// The causes of the judge that a wrong DUP flag, or a wrong property, can look like.
var (
	likeDup      = []string{"dup-first", "retransmitted-", "too-many-copies", "qos2-again", "identifier-in-flight"}
	likeProperty = []string{"property-", "expired-message", "subscription-identifier-", "overlap-identifier"}
)

// confined has the rows of causes.tsv that are about one field of a delivery, with the prefixes
// of all causes that they can explain.
var confined = map[string][]string{
	"dup-on-first-delivery": likeDup, "dup-on-retransmission": likeDup,
	"properties-altered": likeProperty, "expiry-interval-wrong": likeProperty, "subscription-identifiers": likeProperty,
}

// relation compares the failure with a general violation. A fault in a feature that both use may
// have corrupted its state, and so can do any harm.
func (e explanation) relation(general explanation) relation {
	lacks := func(trait string) bool { // a delayed will shows the end of its Session as a reconnect does
		return !slices.Contains(general.traits, trait) && (trait != "reconnect" || !slices.Contains(general.traits, "will-delay"))
	}
	shares := func(trait string) bool { return trait != "v5" && trait != "v311" && !lacks(trait) }
	only := confined[e.row.id]
	switch {
	case e.cause != "" && e.cause == general.cause, slices.ContainsFunc(e.needs, lacks):
		return unrelated
	case e.statement == general.statement:
		return sameStatement
	case slices.ContainsFunc(only, func(prefix string) bool { return strings.HasPrefix(general.cause, prefix) }):
		return sameFault
	case only != nil:
		return unrelated
	case e.row == general.row:
		return sameFault
	case e.harm == general.harm:
		return sameHarm
	case e.harm.showsAsAny(), general.harm.showsAsAny(), slices.ContainsFunc(e.traits, shares),
		e.row.id == "out-of-order" && general.harm == lostMessage: // one that is overtaken looks lost
		return possible
	}
	return unrelated
}

// incidental has the traits that checks also use in passing, or to read a state. A failure needs
// one only if its statement is in one of these sections, by the numbers of either version.
var incidental = map[string][]string{
	"wildcard": {"4.7"}, "unusual-topic": {"4.7"}, "qos2": {"4.3.3"}, "replaced": {"3.8.4"}, "unsubscribe": {"3.10"},
	"several-filters": {"3.8.4"}, "overlap": {"3.3.4", "3.3.5"}, "both-directions": {"2.2.1", "2.3.1"},
	"reconnect": {"3.1.2.4", "3.1.2.5", "3.1.2.11.2", "3.1.3.2.2", "3.1.4", "3.2.2", "3.3.1.1", "4.1", "4.4", "4.6"},
}

func (o outcome) explanation(f judgement) explanation {
	key := o.subject(f)
	check := o.check(f, key)
	seen := newOffence(&Statement{ID: key}, &check, "")
	e := explanation{statement: key, row: cmp.Or(knownCause(seen), &cause{}), harm: seen.harm(), traits: o.traits}
	if f.General {
		e.cause = f.Cause
	}
	s, _ := normative.Lookup(key)
	within := func(section string) bool { return strings.HasPrefix(s.Section+".", section+".") }
	lookedUp := seen.circumstances["retained"] && !seen.circumstances["resumed"] // which no Session has a part in
	for _, trait := range o.traits {
		if sections, is := incidental[trait]; (!is || slices.ContainsFunc(sections, within)) && (trait != "reconnect" || !lookedUp) {
			e.needs = append(e.needs, trait)
		}
	}
	return e
}

func (s symptom) harm() harm {
	isMessage := func(packet string) bool { return packet == "PUBLISH" || packet == "PUBREL" }
	switch {
	case s.act == unmarked:
		return unknownHarm
	case s.act == omits && isMessage(s.missing) && !s.circumstances["overlap-qos"] && !s.circumstances["overlap-identifier"]:
		return lostMessage
	case s.act == omits && isMessage(s.missing), s.act == sends && isMessage(s.sent):
		return wrongMessage
	case s.act == sends && s.sent == "CONNACK":
		return wrongSession
	case s.act == sends && (s.sent == "SUBACK" || s.sent == "UNSUBACK"):
		return wrongSubscription
	}
	return wrongAnswer
}

// exactFailures returns the failures that can cause others. Accepting an invalid packet cannot:
// the judge demands nothing after one. Nor can an answer that only has the wrong format.
func (o outcome) exactFailures() (list []explanation) {
	failures := slices.Concat(o.judgements, o.standing.Judged)
	for _, v := range o.standing.Violations {
		failures = append(failures, judgement{Verdict: Fail, Statement: v.Key, Cause: packetFormat, Marks: []mark{{Event: v.Event, Role: RoleViolation}}})
	}
	for _, f := range failures {
		s, ok := normative.Lookup(o.subject(f))
		if !ok || f.Verdict != Fail || f.General || s.Actor == "client" && (s.Basis != "" || slices.Contains(o.traits, "invalid")) {
			continue
		}
		e := o.explanation(f)
		if e.row.category != missingValidation && (f.Cause != packetFormat || e.harm == wrongMessage || e.harm == unknownHarm) {
			list = append(list, e)
		}
	}
	return list
}

// packetFormat is the cause of what package wire finds.
const packetFormat = "packet-format"

// deferMissingWills keeps a scenario from failing for a will that has not arrived, where a check
// that waits longer has seen the broker publish wills late: that is only a warning.
func deferMissingWills(outcomes []outcome) {
	late := ""
	for _, o := range outcomes {
		for _, f := range o.judgements {
			if f.Verdict == Warn && strings.HasSuffix(o.subject(f), "/3.1.2.5-will-promptly") {
				late = o.subject(f)
			}
		}
	}
	for _, o := range outcomes {
		for i, f := range o.judgements {
			if late != "" && f.Cause == "will-missing" && f.Verdict.accuses() {
				o.judgements[i] = f.explainedBy(late)
			}
		}
	}
}

func (f judgement) explainedBy(statement string) judgement {
	f.Verdict, f.BlockedBy = Inconclusive, statement
	f.Reason = "the violation of " + statement + " may explain this: " + f.Reason
	return f
}
