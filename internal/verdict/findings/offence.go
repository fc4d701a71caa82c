package findings

import (
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// offence is a violation together with what its trace shows.
type offence struct {
	Violation
	index int    // among the violations of the run
	v5    string // the statement of MQTT 5.0 that the same behaviour violates, if that is known
	symptom
	cause *cause
	found map[*condition]instance // a cache of [offence.instance]
	// entangled tells that the check may go on failing when the fault of its finding is fixed.
	entangled bool
	// coarse tells that the offence is grouped for a broad baseline; see [Related].
	coarse bool
}

func offencesOf(violations []Violation) []*offence {
	all := make([]*offence, len(violations))
	for i, v := range violations {
		all[i] = newOffence(v)
		all[i].index = i
	}
	return all
}

// newOffence reads the trace of a violation, and finds its cause. No other violation has a part in that.
func newOffence(v Violation) *offence {
	if v.ByClient {
		return clientOffence(v)
	}
	_, rows := dissect.Trace(v.Trace, v.Statement)
	o := &offence{Violation: v, v5: statementInV5(v.Statement), symptom: symptomOf(v.Identity, rows)}
	o.found = map[*condition]instance{}
	o.circumstances["nodes"] = v.AcrossNodes
	if n, _ := normative.Lookup(v.Statement); o.act == unmarked && n.Basis != "" {
		o.act = record.Accepts
	}
	o.cause = causeOf(o)
	return o
}

// reduced returns the offence that the reduced exchange shows, or the receiver if there is no such exchange.
func (o *offence) reduced() *offence {
	if len(o.Reduced) == 0 {
		return o
	}
	v := o.Violation
	v.Trace = v.Reduced
	v.Identity = record.Identity{Rule: v.Identity.Rule}
	if o.aboutValue() { // a reduced exchange asserts on a packet
		v.Identity.Rule = record.Assertion
	}
	return newOffence(v)
}

// aboutValue tells whether a check has failed on a derived value, so that the marks do not tell what is wrong.
func (o *offence) aboutValue() bool {
	return o.Identity.Rule == record.ValueAssertion || o.Identity.Rule == record.ListAssertion
}

// unsteady tells whether the missing packet arrived in a second attempt.
func (o *offence) unsteady() bool { return o.Intermittent || o.LateBy != "" }

// statementInV5 returns the statement of MQTT 5.0 that has the same duty, or "".
func statementInV5(key string) string {
	if strings.HasPrefix(key, normative.V5+"/") {
		return key
	}
	if n, _ := normative.Lookup(key); len(n.Counterparts) == 1 {
		return n.Counterparts[0]
	}
	return ""
}

// bareID returns the key of a statement, or the id of a check, without its version.
func bareID(key string) string {
	_, id, _ := strings.Cut(key, "/")
	return id
}
