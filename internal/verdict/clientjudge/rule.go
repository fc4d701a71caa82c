package clientjudge

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Rule is one duty of a client, with the statements that impose it.
type Rule struct {
	// Cause names the fault. Violations with one cause make one finding, whose title is in
	// findings/client_causes.tsv.
	Cause    string
	v311, v5 string // ids of statements, separated by spaces
	warning  bool
	doubt    string // follows what was observed
}

// declared are the rules that Must and Should have returned.
var declared []Rule

// Must declares a rule whose violation is a failure. A version without statements does not have the rule.
// It is for the initialisation of package variables.
func Must(cause, v311, v5 string) Rule {
	declared = append(declared, Rule{Cause: cause, v311: v311, v5: v5})
	return declared[len(declared)-1]
}

// Should is Must for a rule whose violation is a warning: a recommendation, or something that the
// application may have asked its library for.
func Should(cause, v311, v5 string) Rule { return Must(cause, v311, v5).InDoubt() }

// Rules returns all rules that are declared.
func Rules() []Rule { return slices.Clone(declared) }

// InDoubt returns the rule with a warning in place of a failure.
func (r Rule) InDoubt() Rule {
	r.warning = true
	return r
}

// And returns the rule with the statements of another one too.
func (r Rule) And(other Rule) Rule {
	r.v311, r.v5 = r.v311+" "+other.v311, r.v5+" "+other.v5
	return r
}

// Keys returns the statements of the rule in a version.
func (r Rule) Keys(v wire.Version) (keys []string) {
	prefix, ids := normative.V311, r.v311
	if v == wire.V5 {
		prefix, ids = normative.V5, r.v5
	}
	for id := range strings.FieldsSeq(ids) {
		keys = append(keys, prefix+"/"+id)
	}
	return keys
}

// Violation is a breach of a rule. Its texts must not quote the client's strings or payloads.
type Violation struct {
	Rule               Rule
	Expected, Observed string
	Marks              []wire.Mark
	// Absence tells that something did not happen in time, which a second attempt has to confirm.
	Absence bool
}

// Outcomes returns a violation in a history once for each statement of its rule.
func (x Violation) Outcomes(h History) (list []record.Outcome) {
	verdict := record.Fail
	if x.Rule.warning {
		verdict = record.Warn
	}
	identity := h.signsAt(x.Marks).Identity(x.Rule.Cause)
	for _, key := range x.Rule.Keys(h.Version) {
		list = append(list, record.Outcome{
			Verdict: verdict, Statement: key, Cause: x.Rule.Cause, Marks: x.Marks, Absence: x.Absence,
			Expected: x.Expected, Observed: x.Observed + x.Rule.doubt, Identity: identity,
		})
	}
	return list
}
