package record

// Excuse is a tag that says why something that was seen may be no fault. Whoever sees a violation records it, with
// such a tag if there is a reason for one. Only package grade acts on the tag.
type Excuse struct {
	Rule Rule   `json:"rule"`
	Why  string `json:"why"`
	// Verdict is what the check amounts to if its own violation is excused. Without one, the check may pass.
	Verdict Verdict `json:"verdict,omitempty"`
	// BlockedBy is the statement whose violation explains this one, if there is any.
	BlockedBy string `json:"blockedBy,omitempty"`
}

// The rules of the tags. docs/contributing/grading.md describes them.
const (
	Misled             Rule = "misled"
	MissingFeature     Rule = "missing-feature"
	MalformedPacket    Rule = "malformed-packet"
	SameBehaviour      Rule = "same-behaviour"
	Permitted          Rule = "permitted"
	MayStillArrive     Rule = "may-still-arrive"
	QueueLimit         Rule = "queue-limit"
	StoreLimit         Rule = "store-limit"
	ConnectUnderLoad   Rule = "connect-under-load"
	StateAfterKill     Rule = "state-after-kill"
	NotCausedByRestart Rule = "not-caused-by-restart"
	SmallerScenario    Rule = "smaller-scenario"
	NotSelected        Rule = "not-selected"
)

// Unselected is the excuse of a violation whose statement the user has left out.
var Unselected = Excuse{Rule: NotSelected, Why: "the statement is not among those that were selected"}

// Given tells whether there is an excuse.
func (e Excuse) Given() bool { return e.Rule != "" }

// Outcome returns what a check amounts to whose violation has this excuse.
func (e Excuse) Outcome() Outcome {
	o := Outcome{Verdict: e.Verdict, Reason: e.Why}
	if e.BlockedBy != "" {
		o = Blocked(e.BlockedBy, e.Why)
	}
	o.Rules = []Rule{e.Rule}
	return o
}
