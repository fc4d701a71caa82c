package record

// Outage is a time in which the broker failed the control round trip.
type Outage struct {
	// Kind is that of the finding, such as "died".
	Kind     string `json:"kind"`
	Observed string `json:"observed"`
	// Checks are the ids of the checks that were running.
	Checks []string `json:"checks,omitempty"`
	// Excuse is given if the outage gets no finding.
	Excuse Excuse `json:"excuse,omitzero"`
}

// The kinds of outages that never get a finding.
const (
	OutageRefused     = "refused"     // the broker rejected a new client
	OutageInterrupted = "interrupted" // it closed an idle connection or refused a connection, and served at once
)

// The rules that excuse an outage. docs/contributing/grading.md describes them.
const (
	BriefOutage     Rule = "brief-outage"
	ConnectionLimit Rule = "connection-limit"
	UnprovedRestart Rule = "unproved-restart"
	MessageDiverted Rule = "message-diverted"
	NotExamined     Rule = "not-examined"
)

var outageReasons = map[Rule]string{
	BriefOutage:     "the broker served again by itself, and no check caused the same alone",
	ConnectionLimit: "a broker may limit or ban clients",
	UnprovedRestart: "the broker may have been restarted, but nothing proves that it died",
	MessageDiverted: "a check had subscribed to every topic, and may have received the control message",
	NotExamined:     "the run ended before the idle broker could be tested",
}

// OutageExcuse returns the excuse of one of these rules.
func OutageExcuse(rule Rule) Excuse { return Excuse{Rule: rule, Why: outageReasons[rule]} }
