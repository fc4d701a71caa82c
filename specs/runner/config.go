package runner

import (
	"io"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/reduce"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Config describes a run. Only URL is required. A field that has a flag of
// `mqttcheck run` means what the flag does, and errors name it by the flag.
type Config struct {
	// URL is the address of the broker: mqtt://, mqtts://, ws://, wss:// or unix://.
	URL string
	// Also are further listeners of the same broker.
	Also []string
	// Nodes are the other nodes of the cluster that URL belongs to. The clients of each
	// check are spread over all of them.
	Nodes []string
	// Username and Password replace those of the URL.
	Username, Password string
	// TLS applies to all listeners over TLS.
	TLS wire.TLS
	// Headers are added to each WebSocket handshake, each as "Name: value".
	Headers []string
	// TopicPrefix and IDPrefix are what all topics and Client Identifiers begin with, for
	// a broker with access rules. Checks that need others are skipped.
	TopicPrefix, IDPrefix string
	// Name is the broker's name in the reports (default: what it publishes on
	// $SYS/broker/version).
	Name string
	// Exclusive says that no other client uses the broker, which allows the checks
	// that could disturb one. Start and Restart imply it.
	Exclusive bool

	// Safe is for a broker in use: only valid packets are sent, below the prefixes, and the
	// broker is not restarted. Other checks are skipped.
	Safe bool
	// Preset names a hosted broker whose documented limits the run keeps to, such as
	// "aws-iot-core". It gives the defaults of the next three fields and of Settle.
	Preset string
	// MaxConnections and ConnectRate bound the connections of the whole run: how many are open
	// at a time, and how many are opened in any second.
	MaxConnections, ConnectRate int
	// ReconnectGap is the least time between two CONNECT packets with one Client Identifier.
	ReconnectGap time.Duration

	// Start is a shell command that runs the broker in the foreground. The run
	// starts it, restarts it for the checks of stored state, and stops it. If the port of URL
	// is {port}, a free port replaces that word there and in Start, Stop and Kill.
	Start string
	// Stop and Kill are shell commands that end the broker in place of SIGTERM and SIGKILL,
	// such as docker stop and docker kill. With Stop, Start may return at once.
	Stop, Kill string
	// StartTimeout bounds the wait for a started broker to answer, and for Stop and Kill
	// (default: 2 minutes).
	StartTimeout time.Duration
	// Restart replaces Start for a broker that the caller runs: it stops it, without
	// warning if kill is set, and returns when it listens at URL again.
	Restart func(kill bool) error

	// Variants are the addresses of the same broker in other configurations, by the
	// names that skipped checks ask for, such as "no-retain" or "users". One that does not
	// work, or is not as its name says, gets a warning and its checks are skipped.
	Variants map[string]string
	// VariantHooks start and stop variants, by the same names.
	VariantHooks map[string]VariantHooks
	// ChecksPasswords says that the broker is set up to check the user's password, so
	// that accepting a wrong one is a failure.
	ChecksPasswords bool
	// Durable says that the broker stores its state. A Session or message that a restart or a kill loses is then a failure.
	// It needs Start or Restart.
	Durable bool
	// Users is what the variant "users" was set up with, or else the broker itself. Its
	// login is by default that of the broker.
	Users *probe.Users
	// AuthMethods are the Authentication Methods of the variant "auth", or else of the
	// broker itself. Their logins are by default that of Users.
	AuthMethods []probe.AuthMethod

	// Versions are the protocol versions to check: "3.1.1", "5" (default: both).
	Versions []string
	// Select leaves only the checks that one of its selectors names: a version (v5),
	// a section (v5/3.3), a statement (v5/MQTT-3.3.1-4), a family (v5/journey), or the id
	// of a check or scenario.
	Select []string
	// Skip leaves out what its selectors name.
	Skip []string
	// Depth is how much of the suite runs: probe.DepthQuick leaves out most scenarios and most
	// checks that wait for a timer, and probe.DepthDeep adds more scenarios and what Slow adds.
	Depth probe.Depth
	// Slow adds the checks that wait longer than three seconds.
	Slow bool
	// Strict counts warnings as failures.
	Strict bool
	// Baseline is a file that Reports.Baseline has recorded. Only a regression since then fails the run.
	Baseline string

	// MaxTime bounds the run, from the start of the broker to the last check or replay. A run that it cuts short is
	// partial. The default is 10 minutes; 90 with slow checks, and 12 hours under a limit on connections.
	MaxTime time.Duration
	// FailFast ends the run at the first confirmed failure that the baseline does not accept.
	FailFast bool
	// NoReduce leaves each failure with the exchange of its check. Otherwise the run reduces the exchange of each
	// new failure on the broker, unless the depth is quick.
	NoReduce bool

	// Procs is the most checks at a time (default: as suits the machine).
	Procs int
	// Timeout is the wait for a packet that must come (default: 2 s; 1 s in a quick run).
	Timeout time.Duration
	// Settle is waited before a packet counts as absent, for clusters.
	Settle time.Duration
	// Second is the length of a protocol second, for a broker whose clock runs faster.
	Second time.Duration
	// Shuffle runs the checks in the order that Seed decides.
	Shuffle bool
	Seed    int64

	// Record keeps the packets of checks that pass in the result, too.
	Record bool
	// Reports are the files to write.
	Reports Reports
	// Progress receives progress and warnings as lines of text (default: nobody).
	Progress io.Writer
	// Quiet leaves the progress out, and keeps the warnings.
	Quiet bool
	// Abort, once closed, ends an interrupted run without waiting for its clean-up.
	Abort <-chan struct{}
	// Origin is recorded in the result.
	Origin Origin

	//lint:ignore U1000 package network reads it through the promoted method
	onNetwork
	lateDeaths
	//lint:ignore U1000 package reduce reads it through the promoted method
	references
}

// These settings are for the embedded broker and for tests. Embedded in Config, they export nothing.
type (
	onNetwork  = network.Setting
	lateDeaths = scheduler.LateDeaths
	references = reduce.Setting
)

// Reports names the files that a run writes. An empty path writes none, and "-"
// writes to standard output.
type Reports struct {
	JSON, JUnit, HTML, Markdown string
	// Baseline receives the behaviour of the broker, for Config.Baseline. For that the run plays its checks at
	// least twice. The file keeps its comments and the entries of checks that did not run.
	Baseline string
	// Reproducers is a folder that receives an issue text for each failure, and a script and a
	// Python file for each one that was reduced. It is created if its parent exists.
	Reproducers string
}

// Origin tells where a result came from. It changes no verdict.
type Origin struct {
	// Version is that of mqttcheck (default: from the build information).
	Version string
	// Command is the command line that started the run; credentials in it are masked.
	Command []string
	// Rerun is the command that reports offer for running one check again, as in [reports.Run].
	// It must hold no secret. The default is derived from Command.
	Rerun []string
	// Embedded says that the broker is the reference broker inside the program.
	Embedded bool
}
