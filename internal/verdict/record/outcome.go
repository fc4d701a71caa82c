package record

import "github.com/mqttcheck/mqttcheck/specs/wire"

// Verdict has the values of reports.Verdict. In a record it is only what the observer proposes.
type Verdict string

// The verdicts.
const (
	Pass         Verdict = "pass"
	Fail         Verdict = "fail"
	Warn         Verdict = "warn"
	Info         Verdict = "info"
	Unsupported  Verdict = "unsupported"
	Inconclusive Verdict = "inconclusive"
	Skip         Verdict = "skip"
	Error        Verdict = "error"
	Untested     Verdict = "untested"
)

// IsViolation tells whether the verdict is a failure or a warning.
func (v Verdict) IsViolation() bool { return v == Fail || v == Warn }

// Rule is the stable name of a rule that changes a verdict.
type Rule string

// PacketFormat is the cause of the violations that package wire finds.
const PacketFormat = "packet-format"

// ClientGone is the cause of an inconclusive check in which the client under test exited, hung or flooded the server.
const ClientGone = "client-gone"

// Outcome is a violation, or another result that a check reports.
type Outcome struct {
	Verdict Verdict `json:"verdict"`
	// Statement is empty for the first statement that the check cites.
	Statement string `json:"statement,omitempty"`
	// Cause names the rule of the judge, or the place of the assertion.
	Cause string      `json:"cause,omitempty"`
	Marks []wire.Mark `json:"marks,omitempty"`
	// Identity is set for every violation.
	Identity Identity `json:"identity,omitzero"`
	// Symptom is, for an assertion, the rule of the judge that the same behaviour violates, if any.
	Symptom string `json:"symptom,omitempty"`
	// Absence tells that something did not arrive in time. A second attempt has to confirm that.
	Absence bool `json:"absence,omitempty"`

	// General tells that several statements could explain the violation. Statement is then the one
	// that the history points to. Broad, if set, is violated whichever of them is the cause.
	General bool   `json:"general,omitempty"`
	Broad   string `json:"broad,omitempty"`
	// FollowsFrom is a failed statement whose cause is in the same history.
	FollowsFrom string `json:"followsFrom,omitempty"`
	// BlockedBy is the statement whose violation broke a premise of the check.
	BlockedBy string `json:"blockedBy,omitempty"`
	// Excuse is the reason why a violation may be no fault, if there is one.
	Excuse Excuse `json:"excuse,omitzero"`
	// Rules have changed the verdict or the statement, in this order.
	Rules []Rule `json:"rules,omitempty"`

	// These texts are for people. No rule reads them.
	Reason   string `json:"reason,omitempty"`
	Expected string `json:"expected,omitempty"`
	Observed string `json:"observed,omitempty"`
}

// Accuses tells whether the outcome is a violation without an excuse.
func (o Outcome) Accuses() bool { return o.Verdict.IsViolation() && !o.Excuse.Given() }

// Blocked returns the outcome of a check whose premise the violation of a statement has broken.
func Blocked(by, why string) Outcome {
	return Outcome{Verdict: Inconclusive, Reason: "blocked by " + by + ": " + why, BlockedBy: by}
}
