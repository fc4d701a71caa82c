package probe

import (
	"cmp"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/base/playqueue"
	"github.com/mqttcheck/mqttcheck/internal/base/retainrate"
	"github.com/mqttcheck/mqttcheck/internal/guard"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Target is all that a spec knows of the world outside: where the broker
// listens, what it was set up with, and the two hooks that act on it. It is
// plain data but for the hooks, so that it can be handed to a child process.
type Target struct {
	// URL is the address of the broker, such as mqtt://localhost:1883. The scheme
	// mqtts is TLS, ws and wss are WebSocket.
	URL string `json:"url"`
	// Also holds further listeners of the same broker.
	Also []string `json:"also,omitempty"`
	// Nodes are the addresses of all nodes of a cluster, URL first; nil for a single broker.
	Nodes []string `json:"nodes,omitempty"`
	// NodeLocal are the features whose state each node has for itself. Sessions also stands
	// for take-overs.
	NodeLocal []Feature `json:"nodeLocal,omitempty"`
	// TLS is for all listeners over TLS.
	TLS wire.TLS `json:"tls,omitzero"`
	// Headers are added to each WebSocket handshake, each as "Name: value".
	Headers []string `json:"headers,omitempty"`
	// TopicPrefix, which ends with a slash, and IDPrefix are what the user wants all topics
	// and Client Identifiers to begin with; see TopicRoot and IDRoot.
	TopicPrefix string `json:"topicPrefix,omitempty"`
	IDPrefix    string `json:"idPrefix,omitempty"`
	// Username and Password are sent in every ordinary CONNECT when not empty.
	// A password is Binary Data, which a string of JSON would not keep.
	Username string `json:"username,omitempty"`
	Password []byte `json:"password,omitempty"`
	// Timeout bounds the wait for one packet that must come (default 2 s).
	Timeout time.Duration `json:"timeout,omitempty"`
	// Second is the length of a second of the protocol: a real one, but on a
	// reference broker whose clock runs faster.
	Second time.Duration `json:"second,omitempty"`
	// Settle is waited behind SUBACK and UNSUBACK, and before an absence is read,
	// for several nodes behind one address. With Nodes it is waited between steps on different ones.
	Settle time.Duration `json:"settle,omitempty"`
	// RunID and Shard make topics and Client Identifiers of a run its own.
	RunID string `json:"runID,omitempty"`
	Shard int    `json:"shard,omitempty"`
	// Exclusive tells that nobody else uses the broker. Only then do checks run that
	// use a Client Identifier or topic that another client may have.
	Exclusive bool `json:"exclusive,omitempty"`
	// Variants are brokers of the same kind with another configuration, by name.
	Variants map[string]string `json:"variants,omitempty"`
	// Unfit says why something that was given cannot be used: a variant by "v5:no-retain" and
	// the like, in a text that continues "the variant NAME", and anything else by its flag.
	Unfit map[string]string `json:"unfit,omitempty"`
	// ChecksPasswords tells that the broker was set up to check the user's password.
	ChecksPasswords bool `json:"checksPasswords,omitempty"`
	// Durable tells that the broker has to keep its state when it is restarted or killed.
	Durable bool `json:"durable,omitempty"`
	// Users tells what the variant "users" was set up with, or else the broker itself.
	Users *Users `json:"users,omitempty"`
	// AuthMethods are the Authentication Methods of the variant "auth", or else of the broker itself.
	AuthMethods []AuthMethod `json:"authMethods,omitempty"`
	// Offered tells which versions the broker offers, by "v311" and "v5". All are
	// tried: one that is missing was not accepted, and was not asked for either.
	// Nil where none was tried: then each counts as offered.
	Offered map[string]bool `json:"offered,omitempty"`
	// Lacks names features that the broker evidently has not, with what was
	// seen: by "v311:retain", "v5:shared" and the like.
	Lacks map[string]string `json:"lacks,omitempty"`
	// Features is the measured profile: by "v311:retain", "v5:shared" and the like. What
	// was not measured counts as working.
	Features map[string]Support `json:"features,omitempty"`
	// QoS0Delay is how much longer than Timeout a message at QoS 0 may take on a broker that was
	// measured to send it late.
	QoS0Delay time.Duration `json:"qos0Delay,omitempty"`
	// ResumeDelay is the same for what is queued for a resumed Session.
	ResumeDelay time.Duration `json:"resumeDelay,omitempty"`
	// ReconnectPause is how long after a CONNECT the broker refuses another one with the
	// same Client Identifier.
	ReconnectPause time.Duration `json:"reconnectPause,omitempty"`
	// ReconnectGap is such a pause that the user has asked for.
	ReconnectGap time.Duration `json:"reconnectGap,omitempty"`
	// Rules say which packets the run must not send, and Permits bound the connections of this
	// process. Package runner sets them.
	Rules   guard.Rules  `json:"rules,omitzero"`
	Permits *permit.Pool `json:"-"`
	// LongestID is set where IDPrefix can make Client Identifiers too long for the broker:
	// it accepts those of up to so many bytes.
	LongestID int `json:"longestID,omitempty"`
	// LongestKeepAlive is set where the broker refuses the ordinary Keep Alive in MQTT 3.1.1,
	// and accepts this one, in seconds.
	LongestKeepAlive uint16 `json:"longestKeepAlive,omitempty"`
	// QueueLimit is set where the broker holds fewer messages for a Session than checks rely on.
	// Less than five is a fault, and not a limit.
	QueueLimit int `json:"queueLimit,omitempty"`
	// Unseen names the kinds of packet that a run has waited for in vain and
	// never seen: the wait for them is short, and what then expires is
	// inconclusive.
	Unseen map[string]bool `json:"unseen,omitempty"`
	// Depth says how many scenarios the families have.
	Depth Depth `json:"depth,omitempty"`
	// Scenarios are ids of scenarios. A family spec that has some of them plays only those.
	Scenarios []string `json:"scenarios,omitempty"`
	// ScenariosAtOnce is how many scenarios a family spec plays at a time (default 4). Some
	// more may be waiting for a timer, or for a packet that is overdue.
	ScenariosAtOnce int `json:"scenariosAtOnce,omitempty"`
	// ScenarioTime is for how long a family spec begins new scenarios (default a minute).
	ScenarioTime time.Duration `json:"scenarioTime,omitempty"`
	// Record has each spec attach its packets, without those of its clean-up, even if it passes.
	Record bool `json:"record,omitempty"`

	// Restart stops the broker, by signal or by kill, and starts it again.
	Restart func(kill bool) error `json:"-"`
	// NoKill tells that Restart cannot kill the broker, and stops it instead.
	NoKill bool `json:"noKill,omitempty"`
	// Alive returns an error when the broker process is no longer there.
	Alive func() error `json:"-"`

	//lint:ignore U1000 package network reads it through the promoted method
	onNetwork
	//lint:ignore U1000 package hazard reads it through the promoted method
	watched
	//lint:ignore U1000 package playqueue reads it through the promoted method
	queuedSpec
	//lint:ignore U1000 package retainrate reads it through the promoted method
	retainedWrites
	//lint:ignore U1000 package evidence reads it through the promoted method
	evidenceStore
}

// onNetwork is embedded where tests replace the network. It exports nothing.
type onNetwork = network.Setting

// queuedSpec lets a family play its scenarios beside those of others. It exports nothing.
type queuedSpec = playqueue.Setting

// retainedWrites limits the rate of retained messages in a run. It exports nothing.
type retainedWrites = retainrate.Setting

// OrdinaryKeepAlive returns the Keep Alive in seconds of a client that is not about it.
func (t Target) OrdinaryKeepAlive(v wire.Version) uint16 {
	if v == wire.V311 && t.LongestKeepAlive > 0 {
		return t.LongestKeepAlive
	}
	return 600
}

// The types of Target.Rules and Target.Permits, which only package runner has a use for.
type (
	Rules       = guard.Rules
	Service     = guard.Service
	Permits     = permit.Pool
	PermitSize  = permit.Size
	PermitShare = permit.Share
)

// Users is what a broker with users was set up with.
type Users struct {
	Username        string   `json:"username"`
	Password        string   `json:"password"`
	DeniedPublish   []string `json:"deniedPublish,omitempty"`   // Topic Names
	DeniedSubscribe []string `json:"deniedSubscribe,omitempty"` // Topic Filters
	Other           *Login   `json:"other,omitempty"`           // another user
}

// Login is how a user proves who it is.
type Login struct {
	Username string `json:"username"`
	Password string `json:"password"`
}

// DefaultTimeout is the wait for a packet that must come.
const DefaultTimeout = 2 * time.Second

// unseenTimeout replaces the timeout for packets that the run has never seen.
const unseenTimeout = 200 * time.Millisecond

// withDefaults fills what was left out.
func (t Target) withDefaults() Target {
	if t.Timeout == 0 {
		t.Timeout = DefaultTimeout
	}
	if t.Second == 0 {
		t.Second = time.Second
	}
	if t.RunID == "" {
		t.RunID = "run"
	}
	t.ReconnectPause = max(t.ReconnectPause, t.ReconnectGap)
	t.Depth = cmp.Or(t.Depth, DepthDefault)
	t.ScenariosAtOnce = cmp.Or(t.ScenariosAtOnce, defaultScenariosAtOnce)
	t.ScenarioTime = cmp.Or(t.ScenarioTime, defaultScenarioTime)
	return t
}

// Prefix returns the prefix of the keys of a version: "v311" or "v5".
func Prefix(v wire.Version) string {
	if v == wire.V5 {
		return "v5"
	}
	return "v311"
}
