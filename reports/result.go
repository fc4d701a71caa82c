package reports

import (
	"strings"
	"time"
)

// SchemaVersion is the version of the form of result.json. Within a major
// version the form only grows: readers ignore what they do not know.
const SchemaVersion = "1.0"

// Result is the outcome of a run: the content of result.json.
type Result struct {
	SchemaVersion string        `json:"schemaVersion" jsonschema:"pattern=^1\\.[0-9]+$"`
	Tool          Tool          `json:"tool"`
	Run           Run           `json:"run"`
	Target        Target        `json:"target"`
	Broker        Broker        `json:"broker"`
	Summary       Summary       `json:"summary"`
	Findings      []Finding     `json:"findings,omitempty"` // the most serious first
	Statements    []Statement   `json:"statements"`
	Observations  []Observation `json:"observations"`
	Baseline      *Baseline     `json:"baseline,omitempty"` // of --baseline

	Leftovers        []Leftover `json:"leftovers,omitempty"`
	LeftoversOmitted int        `json:"leftoversOmitted,omitempty"` // how many more there are than Leftovers lists
}

// Leftover is something that a check created on the broker and that its
// clean-up could not remove.
type Leftover struct {
	Kind string `json:"kind"` // "retained" or "session"
	Name string `json:"name"` // the Topic Name or the Client Identifier
}

// Tool is the program that made the result.
type Tool struct {
	Name    string `json:"name"`
	Version string `json:"version"`
}

// Run is how and when the suite ran.
type Run struct {
	ID            string    `json:"id"`
	Seed          int64     `json:"seed"`
	Command       []string  `json:"command"` // as typed, without credentials
	Started       time.Time `json:"started"`
	DurationMs    float64   `json:"durationMs"`
	Versions      []string  `json:"versions"`  // "v311", "v5": those asked for
	Selectors     []string  `json:"selectors"` // empty: the whole suite
	Strict        bool      `json:"strict"`    // warnings count as failures
	Partial       bool      `json:"partial"`   // the run ended early
	PartialReason string    `json:"partialReason"`
	Interrupted   bool      `json:"interrupted"`
	BrokerGone    bool      `json:"brokerGone"`
	ExitCode      int       `json:"exitCode"`
	// Depth is "quick", "default" or "deep". A quick run has "--depth quick" among its
	// selectors, since it is a part of the suite.
	Depth string `json:"depth,omitempty"`
	// Scenarios counts the generated scenarios.
	Scenarios Scenarios `json:"scenarios,omitzero"`
}

// Scenarios is the number of generated scenarios, by what became of them.
type Scenarios struct {
	Played      int `json:"played"`      // judged, whatever the verdict
	Unsupported int `json:"unsupported"` // they need what the broker does not offer
	Blocked     int `json:"blocked"`     // they contain a smaller scenario that failed, or ended early
	Unplayed    int `json:"unplayed"`    // the time was up, or the broker was full
}

func (s *Scenarios) add(more Scenarios) {
	s.Played += more.Played
	s.Unsupported += more.Unsupported
	s.Blocked += more.Blocked
	s.Unplayed += more.Unplayed
}

// Target is where the broker was reached.
type Target struct {
	URL       string   `json:"url"`      // without credentials
	Embedded  bool     `json:"embedded"` // the reference broker inside the program
	Also      []string `json:"also"`     // further listeners
	TimeoutMs float64  `json:"timeoutMs"`
}

// Broker is what the broker said of itself, and what was measured before the suite.
type Broker struct {
	Name      string            `json:"name"`
	Version   string            `json:"version"`
	Announced map[string]string `json:"announced"` // property of CONNACK → value
	Offered   map[string]bool   `json:"offered"`   // "v311", "v5" → accepted
	Features  []Feature         `json:"features,omitempty"`
	// ResumeDelayMs is how long a resumed Session held back its queued messages, if
	// that was late.
	ResumeDelayMs float64 `json:"resumeDelayMs,omitempty"`
}

// Feature is what came of trying the plainest form of a feature once.
type Feature struct {
	Version   string `json:"version"`             // "v311" or "v5"
	Name      string `json:"name"`                // "retain"
	State     string `json:"state"`               // "works", "absent" as the specification permits, or "broken"
	Detail    string `json:"detail,omitempty"`    // what showed that it does not work
	Statement string `json:"statement,omitempty"` // the one that a broken feature violates
}

// Counts is the number of statements by verdict.
type Counts struct {
	Pass         int `json:"pass"`
	Fail         int `json:"fail"`
	Warn         int `json:"warn"`
	Info         int `json:"info"`
	Unsupported  int `json:"unsupported"`
	Inconclusive int `json:"inconclusive"`
	Skip         int `json:"skip"`
	Error        int `json:"error"`
	Untested     int `json:"untested"`
}

// Summary adds the statements up. Sections are chapters with their version:
// "v5/3.3".
type Summary struct {
	Conformant bool              `json:"conformant"`
	Checks     int               `json:"checks"`            // checks that ran
	Blocked    int               `json:"blocked,omitempty"` // inconclusive checks of statements that others decided
	ByVerdict  Counts            `json:"byVerdict"`
	ByLevel    map[string]Counts `json:"byLevel"`
	BySection  map[string]Counts `json:"bySection"`
}

// Statement is one normative statement and what the checks say of it.
type Statement struct {
	ID          string  `json:"id" jsonschema:"pattern=^v(311|5)/"` // "v5/MQTT-3.3.1-4"
	Section     string  `json:"section"`
	Title       string  `json:"title"` // of the section
	Level       string  `json:"level"`
	Actor       string  `json:"actor"`
	Testability string  `json:"testability"`
	Summary     string  `json:"summary"`
	Verdict     Verdict `json:"verdict"`
	Reason      string  `json:"reason"`
	Blocked     int     `json:"blocked,omitempty"` // its inconclusive checks, where others decided it
	Checks      []Check `json:"checks"`
}

// Version returns the version that the statement belongs to: "v311" or "v5".
func (s Statement) Version() string { return versionOf(s.ID) }

// Check is one spec, as far as it says something of the statement it stands
// under. Subject is the statement that the check is about; a failure belongs
// to that one only.
type Check struct {
	ID         string  `json:"id,omitempty"` // stable, unlike the name: "v5/3.3.1/dup-first-delivery"
	Name       string  `json:"name"`
	Verdict    Verdict `json:"verdict"`
	Reason     string  `json:"reason"`
	Expected   string  `json:"expected"`
	Observed   string  `json:"observed"`
	DurationMs float64 `json:"durationMs"`
	Subject    string  `json:"subject"`
	Elsewhere  bool    `json:"elsewhere"`       // it failed or warned for Subject, and counts only there
	Known      bool    `json:"known,omitempty"` // the baseline has it: no reason for a run to fail
	Trace      []Event `json:"trace"`           // of checks that did not pass
	Source     string  `json:"source"`

	KnownReason string `json:"knownReason,omitempty"` // the reason that the baseline gives
	Cause       string `json:"cause,omitempty"`       // names the rule or assertion that was violated

	SeenIn    string `json:"seenIn,omitempty"`    // of a check that sums up all others: the id of the one whose trace it has
	BlockedBy string `json:"blockedBy,omitempty"` // the statement whose violation kept it from a verdict
	// Confirmation is how a second run came out, where the verdict rests on something
	// that did not come: "confirmed", "intermittent", "late" or "unconfirmed".
	Confirmation string  `json:"confirmation,omitempty"`
	LateMs       float64 `json:"lateMs,omitempty"` // how long it took in that run, if it was late
}

// ownReason returns the reason unless it only repeats what was expected and
// observed.
func (c Check) ownReason() string {
	squeeze := func(s string) string { return strings.Join(strings.Fields(s), " ") }
	reason := squeeze(c.Reason)
	if c.Expected != "" && strings.Contains(squeeze(c.Expected), reason) ||
		c.Observed != "" && strings.Contains(reason, squeeze(c.Observed)) {
		return ""
	}
	return c.Reason
}

// Event is one thing that happened on a connection: a packet sent to the
// broker ("send"), one received ("recv"), or a remark ("note").
type Event struct {
	Ms     float64 `json:"ms"` // since the start of the check
	Client string  `json:"client"`
	Dir    string  `json:"dir"`
	Type   string  `json:"type"`
	Text   string  `json:"text"`
	Hex    string  `json:"hex"`  // credentials masked; of a long packet the beginning
	Size   int     `json:"size"` // bytes of the whole packet
	Role   Role    `json:"role,omitempty"`
}

// Observation is how the broker used a freedom that the text leaves it.
type Observation struct {
	Key     string `json:"key"`
	Value   string `json:"value"` // a sentence
	Section string `json:"section"`
	Check   string `json:"check,omitempty"`   // that has observed it
	CheckID string `json:"checkId,omitempty"` // the id of that check
	Choice  string `json:"choice,omitempty"`  // a stable token for what Value says
}

// versionOf returns the version in a key: what stands before the first slash.
func versionOf(key string) string {
	version, _, _ := strings.Cut(key, "/")
	return version
}

// bareID returns a key without its version.
func bareID(key string) string {
	_, id, _ := strings.Cut(key, "/")
	return id
}

// VersionName returns the name of "v311" or "v5" as people write it.
func VersionName(version string) string {
	switch version {
	case "v311":
		return "MQTT 3.1.1"
	case "v5":
		return "MQTT 5.0"
	}
	return Visible(version)
}
