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
	SchemaVersion string        `json:"schemaVersion" jsonschema:"pattern=^1\\.[0-9]+$"` // the version of this format
	Tool          Tool          `json:"tool"`                                            // the program that made the result
	Run           Run           `json:"run"`                                             // how and when the suite ran
	Target        Target        `json:"target"`                                          // where the broker was reached
	Broker        Broker        `json:"broker"`                                          // what the broker announced, and its profile
	Summary       Summary       `json:"summary"`                                         // the statements, counted
	Findings      []Finding     `json:"findings,omitempty"`                              // what the broker did wrong, one for each cause, the most harmful first
	Statements    []Statement   `json:"statements"`                                      // every statement of the versions that were asked for
	Observations  []Observation `json:"observations"`                                    // implementation-defined behaviour
	Excused       []Excused     `json:"excused,omitempty"`                               // what the run saw and did not count, with the reasons
	Baseline      *Baseline     `json:"baseline,omitempty"`                              // present if the run had --baseline
	Campaign      *Campaign     `json:"campaign,omitempty"`                              // present if it is the result of fuzz, soak or replay
	Recording     *Recording    `json:"recording,omitempty"`                             // the outcome of every case, for baselines

	Leftovers        []Leftover `json:"leftovers,omitempty"`        // what clean-up could not remove from the broker; at most 1,000
	LeftoversOmitted int        `json:"leftoversOmitted,omitempty"` // how many more leftovers there are
}

// Leftover is something that a check created on the broker and that its
// clean-up could not remove.
type Leftover struct {
	Kind string `json:"kind"` // "retained" or "session"
	Name string `json:"name"` // the Topic Name or the Client Identifier
}

// Tool is the program that made the result.
type Tool struct {
	Name    string `json:"name"`    // "mqttcheck"
	Version string `json:"version"` // its version
}

// Run is how and when the suite ran.
type Run struct {
	ID            string    `json:"id"`            // random; it is part of the topics and Client Identifiers of the run
	Seed          int64     `json:"seed"`          // of --seed
	Command       []string  `json:"command"`       // the command line, without credentials
	Started       time.Time `json:"started"`       // in UTC
	DurationMs    float64   `json:"durationMs"`    // of the whole run
	Versions      []string  `json:"versions"`      // "v311", "v5": those asked for
	Selectors     []string  `json:"selectors"`     // also those of --skip; empty: the whole suite
	Strict        bool      `json:"strict"`        // warnings count as failures
	Partial       bool      `json:"partial"`       // the run ended early
	PartialReason string    `json:"partialReason"` // why it ended early
	Interrupted   bool      `json:"interrupted"`   // by Ctrl-C or SIGTERM
	BrokerGone    bool      `json:"brokerGone"`    // the broker stopped serving, and was not restarted; or the client did not connect
	ExitCode      int       `json:"exitCode"`      // of the command
	// Rerun is the command that shows a finding again, without its selector or file. A word such as
	// ${MQTTCHECK_PASSWORD:?} stands for the value of that environment variable.
	Rerun []string `json:"rerun,omitempty"`
	// Depth is "quick", "default" or "deep". A quick run has "--depth quick" among its
	// selectors, since it is a part of the suite.
	Depth string `json:"depth,omitempty"`
	// Safe tells that only valid packets were sent, below the prefixes. The other checks are skipped.
	Safe bool `json:"safe,omitempty"`
	// Limits are the bounds on connections that the run kept to.
	Limits Limits `json:"limits,omitzero"`
	// Scenarios counts the generated scenarios.
	Scenarios Scenarios `json:"scenarios,omitzero"`
	// Role is "client" if mqttcheck client tested a client, and absent if a broker was tested. In the result of a
	// client, the fields that speak of the broker describe that client.
	Role string `json:"role,omitempty"`
	// Phases say where the time of a broker's run went, in the order in which they began. They may overlap.
	Phases []Phase `json:"phases,omitempty"`
}

// Phase is the time from the first work of one kind to the last.
type Phase struct {
	// Name is "profile" (with the start of the broker), "checks", "scenarios", "second-attempts", "last-checks",
	// "replays" (for a baseline) or "reduction" (the part after all checks).
	Name       string  `json:"name"`
	StartMs    float64 `json:"startMs"`    // since the run began
	DurationMs float64 `json:"durationMs"` // with any pauses between its work
}

// ClientRole is the [Run.Role] of a run that tested a client against a scripted server.
const ClientRole = "client"

// Scenarios is the number of generated scenarios, by what became of them.
type Scenarios struct {
	Played      int `json:"played"`            // judged, whatever the verdict
	Unsupported int `json:"unsupported"`       // they need what the broker does not offer
	Blocked     int `json:"blocked"`           // they contain a smaller scenario that failed, or ended early
	Unplayed    int `json:"unplayed"`          // the time was up, or the broker was full
	Skipped     int `json:"skipped,omitempty"` // they are not safe, or exceed the limits of the run
}

func (s *Scenarios) add(more Scenarios) {
	s.Played += more.Played
	s.Unsupported += more.Unsupported
	s.Blocked += more.Blocked
	s.Unplayed += more.Unplayed
	s.Skipped += more.Skipped
}

// Target is where the broker was reached.
type Target struct {
	URL       string   `json:"url"`       // without credentials
	Embedded  bool     `json:"embedded"`  // the reference broker inside the program
	Also      []string `json:"also"`      // further listeners
	TimeoutMs float64  `json:"timeoutMs"` // the wait for a packet that must come

	TopicPrefix string `json:"topicPrefix,omitempty"` // of --topic-prefix
	IDPrefix    string `json:"idPrefix,omitempty"`    // of --id-prefix

	// Nodes are the addresses of all nodes of a cluster, without credentials; url is the first.
	Nodes []string `json:"nodes,omitempty"`
	// SettleMs is the wait between steps on different nodes.
	SettleMs float64 `json:"settleMs,omitempty"`
}

// Broker is what the broker said of itself, and what was measured before the suite.
type Broker struct {
	Name      string            `json:"name"`               // of --name, or from $SYS/broker/version
	Version   string            `json:"version"`            // if that topic has only a version
	Announced map[string]string `json:"announced"`          // property of CONNACK, or of a client's CONNECT → value
	Offered   map[string]bool   `json:"offered"`            // "v311", "v5" → accepted
	Features  []Feature         `json:"features,omitempty"` // the profile, as mqttcheck probe shows it
	// ResumeDelayMs is how long a resumed Session held back its queued messages, if
	// that was late.
	ResumeDelayMs float64 `json:"resumeDelayMs,omitempty"`
	// QoS0DelayMs is how long a message at QoS 0 took, if that was late.
	QoS0DelayMs float64 `json:"qos0DelayMs,omitempty"`
}

// Feature is what came of trying the plainest form of a feature once.
type Feature struct {
	Version   string `json:"version"`             // "v311" or "v5"
	Name      string `json:"name"`                // such as "retain"
	State     string `json:"state"`               // "works", "absent" as the specification permits, "broken" or "unknown"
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

// Summary is the statements in numbers.
type Summary struct {
	Conformant bool              `json:"conformant"`        // the whole suite ran to its end, and would exit with 0 without a baseline
	Checks     int               `json:"checks"`            // checks that ran
	Blocked    int               `json:"blocked,omitempty"` // inconclusive checks of statements that others decided
	ByVerdict  Counts            `json:"byVerdict"`         // all statements
	ByLevel    map[string]Counts `json:"byLevel"`           // by "MUST", "SHOULD", "MAY" and "STATED"
	BySection  map[string]Counts `json:"bySection"`         // by chapter, such as "v5/3.3"
}

// Statement is one normative statement and what the checks say of it.
type Statement struct {
	ID          string  `json:"id" jsonschema:"pattern=^v(311|5)/"` // its key, such as "v5/MQTT-3.3.1-4"
	Section     string  `json:"section"`                            // of the specification, such as "3.3.1.2"
	Title       string  `json:"title"`                              // of the section
	Level       string  `json:"level"`                              // "MUST", "SHOULD", "MAY" or "STATED"
	Actor       string  `json:"actor"`                              // whom it binds
	Testability string  `json:"testability"`                        // whether and how a client can observe it
	Summary     string  `json:"summary"`                            // the statement in mqttcheck's own words
	Verdict     Verdict `json:"verdict"`                            // of all its checks together
	Reason      string  `json:"reason"`                             // why it has that verdict
	Blocked     int     `json:"blocked,omitempty"`                  // its inconclusive checks, where others decided it
	Checks      []Check `json:"checks"`                             // those that cite it and ran
}

// Version returns the version that the statement belongs to: "v311" or "v5".
func (s Statement) Version() string { return versionOf(s.ID) }

// Check is one test, as far as it says something of the statement it stands
// under. Subject is the statement that the check is about; a failure belongs
// to that one only.
type Check struct {
	ID         string  `json:"id,omitempty"`    // stable, unlike the name: "v5/3.3.1/dup-first-delivery"
	Name       string  `json:"name"`            // a sentence, which may be reworded
	Verdict    Verdict `json:"verdict"`         // as far as this statement is concerned
	Reason     string  `json:"reason"`          // why it did not pass
	Expected   string  `json:"expected"`        // what the specification asks for
	Observed   string  `json:"observed"`        // what the broker did
	DurationMs float64 `json:"durationMs"`      // of the whole check
	Subject    string  `json:"subject"`         // the statement that the check is about
	Elsewhere  bool    `json:"elsewhere"`       // it failed or warned for its subject, and counts only there
	Known      bool    `json:"known,omitempty"` // under the baseline it does not fail the run
	Trace      []Event `json:"trace"`           // its events, if it did not pass
	Source     string  `json:"source"`          // its file and line in mqttcheck

	KnownReason string `json:"knownReason,omitempty"` // the reason that the baseline gives
	Cause       string `json:"cause,omitempty"`       // names the rule or assertion that was violated

	// Identity is present for a failure or a warning.
	Identity Identity `json:"identity,omitzero"`

	SeenIn    string `json:"seenIn,omitempty"`    // of a check that sums up all others: the id of the one whose trace it has
	BlockedBy string `json:"blockedBy,omitempty"` // the statement whose violation kept it from a verdict
	// FollowsFrom is another failed statement whose cause the trace contains. Both are in one finding.
	FollowsFrom string `json:"followsFrom,omitempty"`
	// MayFollowFrom are other failed statements whose causes the trace contains too. A finding leads with a check
	// that has none, if it can.
	MayFollowFrom []string `json:"mayFollowFrom,omitempty"`
	// Rules are the grading rules that changed the verdict or its statement, in order.
	Rules []string `json:"rules,omitempty"`
	// Confirmation is how a second run came out, where the verdict rests on something
	// that did not come: "confirmed", "intermittent", "late" or "unconfirmed".
	Confirmation string  `json:"confirmation,omitempty"`
	LateMs       float64 `json:"lateMs,omitempty"` // how long it took in that run, if it was late
	// Reduction is present if the run tried to reduce the trace of this failure.
	Reduction *Reduction `json:"reduction,omitempty"`
}

// Identity is the kind of a violation, which is the same for one fault in every run and release.
type Identity struct {
	// Rule is a rule of the judge, "packet-format", "broken-FEATURE" for a trial of the profile, or for a
	// hand-written check "assertion", "assertion-on-value" or "assertion-on-list".
	Rule string `json:"rule"`
	// Act is what the broker did: it "sends" a wrong packet, "refuses" with a packet, "omits" a packet, "closes" the
	// connection after a packet, or "accepts" a packet and leaves the connection open.
	Act string `json:"act,omitempty"`
	// Packet is the type of that packet, such as "PUBLISH".
	Packet string `json:"packet,omitempty"`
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

// Event is one thing that happened on a connection: a packet from the client to the
// server ("send"), one from the server ("recv"), or a remark ("note").
type Event struct {
	Ms     float64 `json:"ms"`             // since the start of the check
	Client string  `json:"client"`         // the name of the connection
	Dir    string  `json:"dir"`            // "send" to the server, "recv" from it, or "note"
	Type   string  `json:"type"`           // of the packet, such as "PUBLISH"
	Text   string  `json:"text"`           // the packet or the note in one line
	Hex    string  `json:"hex"`            // the bytes, with credentials masked; of a long packet the beginning
	Size   int     `json:"size"`           // bytes of the whole packet
	Role   Role    `json:"role,omitempty"` // of a marked event: "trigger", "violation" or "missing"
	Node   int     `json:"node,omitempty"` // of the connection in a cluster: its place in target.nodes, from 1

	// Note is the kind of a note: "client-close", "client-reset", "server-close", "server-reset", "restart" or "remark".
	Note string `json:"note,omitempty"`
	// Awaited is what a missing event stands for: a packet type, or "close".
	Awaited string `json:"awaited,omitempty"`
}

// Observation is a choice of the broker where the specification leaves it one.
type Observation struct {
	Key     string `json:"key"`               // stable: what was observed
	Value   string `json:"value"`             // a sentence, which may be reworded and may hold measured numbers
	Section string `json:"section"`           // of the specification
	Check   string `json:"check,omitempty"`   // the name of the check that observed it
	CheckID string `json:"checkId,omitempty"` // the id of that check
	Choice  string `json:"choice,omitempty"`  // a stable token for the value: compare observations by it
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
