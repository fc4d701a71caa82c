// Package soak tests the delivery guarantees of a broker under load and faults. Clients
// publish numbered messages to plain and shared subscriptions while their connections are
// cut, taken over, stalled and moved. Package ledger judges what is delivered.
//
// A subscriber has a plain or shared subscription for each of its two topics, and each payload ends with a checksum.
// A connection is cut at a chosen packet: before the client reads it, or before, within or after the answer.
//
// A restart would excuse a message that was lost before it. Without --expect durable, a restart is therefore delayed
// while a message is older than the timeout. The load pauses when a missing message delays a restart or is five
// timeouts old, and the queues drain. When the message has arrived or counts as lost, the load goes on, and a
// subscriber that got no later message subscribes again. Further losses of the same kind count after one timeout.
package soak

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/waitlock"
	"github.com/mqttcheck/mqttcheck/internal/engine/control"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/soak/ledger"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// Config describes a soak test.
type Config struct {
	// Target is the broker. It needs a Timeout and a RunID.
	Target probe.Target
	// Profile is what the preflight has measured of it.
	Profile preflight.Profile
	// Versions are the keys of those that clients may use.
	Versions []string

	// The load ends after Duration, or when Messages are acknowledged if that is above 0.
	Duration time.Duration
	Messages int64
	Clients  int
	// Backlog is the most messages that the broker may have to queue for a Session.
	Backlog int
	// Rate is the most messages published per second; 0 sets no limit.
	Rate int
	Seed int64
	// Faults are those to inflict, as far as the broker allows. A client meets one after
	// FaultEvery packets on average (default 5000), or earlier if they arrive slowly.
	Faults     []Fault
	FaultEvery int
	// Durable makes a failure of what is lost with a Session or by a kill.
	Durable bool

	// Broker is nil if the broker cannot be restarted.
	Broker supervisor.Process
	// Progress is called about once a second. It may be nil.
	Progress func(Progress)
	// Abort, once closed, ends the clean-up.
	Abort <-chan struct{}
}

// Fault is something that is done to a connection or to the broker.
type Fault = ledger.Fault

// Faults are all of them.
var Faults = []Fault{ledger.Cut, ledger.TakeOver, ledger.Stall, ledger.Move, ledger.Restart, ledger.Kill}

// Limits of a Config.
const (
	MinClients     = 2
	MaxClients     = 5000
	MinConnections = MinClients + spare
	MinBacklog     = 30
	MaxBacklog     = 10_000
)

var (
	// ErrNothing is wrapped by the error about a broker that offers nothing to guarantee.
	ErrNothing = errors.New("nothing to test")
	// ErrFull is wrapped by the error about a broker that does not accept enough clients.
	ErrFull = errors.New("the broker does not accept enough clients")
	// ErrPreset is wrapped by the error about a test that cannot keep to the limits of the preset.
	ErrPreset = errors.New("the test cannot begin")
)

// run is one soak test.
type run struct {
	Config
	supervisor *supervisor.Broker
	started    time.Time
	began      time.Duration  // the load
	nodes      []probe.Target // the first is Target
	// patience is how long nothing has to happen before something counts as missing.
	patience time.Duration
	interval time.Duration // between two messages of a publisher, under Rate
	cells    []*cell
	clients  []*client

	loading    atomic.Bool   // messages are published and faults inflicted
	immobile   atomic.Bool   // a Session has not followed its client to another node
	refused    atomic.Bool   // a network connection was refused since the watch last looked
	online     atomic.Int64  // clients that are connected
	handshakes chan struct{} // has an element for each that is under way

	// restarting is held for a restart, and shared while a client connects.
	restarting waitlock.Mutex
	restarts   []ledger.Event
	outputs    []string     // the last that the broker had written after each restart
	kills      atomic.Int64 // that may have damaged Sessions
	begun      atomic.Int64 // restarts
	down       atomic.Bool  // a restart is under way

	tally
}

// Run tests the broker and returns the result, which info describes. When ctx ends, the
// clients clean up and nothing counts as missing. The error is that of ctx, or wraps
// ErrNothing, ErrFull or ErrPreset.
func Run(ctx context.Context, c Config, info reports.RunInfo) (reports.Result, error) {
	r := newRun(c)
	if err := r.plan(ctx); err != nil {
		return reports.Result{}, err
	}
	r.supervisor.Control = control.Calibrate(ctx, r.Target).RoundTrip
	r.started = time.Now()
	life, stop := context.WithCancel(ctx)
	var all sync.WaitGroup
	for _, c := range r.clients {
		all.Go(func() { c.live(life) })
	}
	r.begin(ctx)
	var line timeline
	all.Go(func() { line.follow(life, r) })
	end := r.watch(ctx)
	stop()
	all.Wait()
	r.judge(&end)
	r.judgeMissingSessions()
	leftovers := r.cleanUp()
	return r.result(info, end, line, leftovers), nil
}

// begin starts the load once the clients are connected, which takes much longer beside it.
func (r *run) begin(ctx context.Context) {
	for r.online.Load() < int64(len(r.clients)) && r.now() < r.patience/4 && pause(ctx, time.Millisecond) {
	}
	r.began = r.now()
	r.startLoad()
}

func (r *run) startLoad() {
	r.loading.Store(true)
	for _, c := range r.clients {
		c.poke()
	}
}

// patienceTimeouts is the patience in timeouts. It is spent only if something is missing,
// and outlasts the retransmission timers of common brokers.
const patienceTimeouts = 20

// maxHandshakes keeps the clients from overflowing the queue of the broker's listener.
const maxHandshakes = 64

func newRun(c Config) *run {
	c.Target = c.Profile.Apply(c.Target)
	c.Target.ReconnectPause = max(c.Target.ReconnectPause, c.Target.ReconnectGap)
	c.Faults = slices.Clone(c.Faults)
	r := &run{Config: c, nodes: []probe.Target{c.Target}, handshakes: make(chan struct{}, maxHandshakes), started: time.Now()}
	r.supervisor = preflight.Supervisor(c.Target, c.Broker)
	r.patience = patienceTimeouts*c.Target.Timeout + 4*(c.Target.ResumeDelay+c.Target.Settle)
	for _, url := range c.Target.Nodes[min(1, len(c.Target.Nodes)):] {
		node := c.Target
		node.URL = url
		r.nodes = append(r.nodes, node)
	}
	return r
}

func (r *run) now() time.Duration { return time.Since(r.started) }

// moment is the wait for what follows at once if at all.
func (r *run) moment() time.Duration { return min(r.Target.Timeout/4, 500*time.Millisecond) }

// pause waits, and reports false if ctx has ended.
func pause(ctx context.Context, d time.Duration) bool {
	if d > 0 {
		timer := time.NewTimer(d)
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-ctx.Done():
		}
	}
	return ctx.Err() == nil
}
