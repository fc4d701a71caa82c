// Package supervisor watches the broker under test for every command. It tells whether the broker serves and
// how it has died, and restarts it. Which input is to blame is the caller's question.
//
// The fuzzer imports this package, so it must not depend on Ginkgo.
package supervisor

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/proc"
)

// Broker is the broker under test, with the means to restart it if there are any.
// It is safe for concurrent use until Watch is called.
type Broker struct {
	Process Process               // nil unless mqttcheck has started the broker
	Hook    func(kill bool) error // restarts a broker without a Process; may be nil
	// Control makes a control round trip, in which one client may take as long as wait.
	Control func(ctx context.Context, wait time.Duration) *Fault
	// Redact removes the credentials from a text. A line of output with one of the Secrets is masked as a whole.
	Redact  func(string) string
	Secrets []string

	sentries    []*sentry
	generation  atomic.Int64
	awaitsPorts atomic.Bool
}

// Process is the part of a proc.Process that the supervisor uses.
type Process interface {
	Alive() error
	Done() <-chan struct{}
	Output() string
	LastOutput() string
	RestartWith(ctx context.Context, kill bool, ended func(forced bool)) error
	DiscardFiles() bool
}

// ProcessOf returns p as a Process, and nil for nil.
func ProcessOf(p *proc.Process) Process {
	if p == nil {
		return nil
	}
	return p
}

// Look makes a control round trip. It also reports a death or an interruption since the previous look.
func (b *Broker) Look(ctx context.Context, wait time.Duration) *Fault {
	fault := b.control(ctx, wait)
	if ctx.Err() == nil && b.collectSentries() && fault == nil {
		fault = b.control(ctx, wait) // the first may have passed before the broker went away
	}
	if ctx.Err() != nil {
		return cmp.Or(b.Death(), fault)
	}
	fault = b.askSentries(ctx, fault)
	if fault == nil {
		return nil
	}
	if fault.State == Dead {
		b.AwaitExit(ctx)
	}
	return cmp.Or(b.Death(), fault)
}

// control makes a control round trip as soon as this machine has a port for it. It returns the state Untested only
// if the context has ended, or the broker's process.
func (b *Broker) control(ctx context.Context, wait time.Duration) *Fault {
	for {
		fault := b.Control(ctx, wait)
		if fault == nil || fault.State != Untested || b.Death() != nil {
			return fault
		}
		b.awaitsPorts.Store(true)
		select {
		case <-time.After(firstPause):
		case <-ctx.Done():
			return fault
		}
	}
}

// AwaitsPorts tells whether a round trip has had to wait for a port or a file descriptor since the previous call.
func (b *Broker) AwaitsPorts() bool { return b.awaitsPorts.Swap(false) }

// RoundTrip is Look for a caller to whom an interruption does not matter.
func (b *Broker) RoundTrip(ctx context.Context, wait time.Duration) *Fault {
	fault := b.Look(ctx, wait)
	if fault != nil && fault.State == Interrupted {
		return nil
	}
	return fault
}

const (
	// firstPause is the first pause between two control round trips on the idle broker.
	firstPause = 200 * time.Millisecond
	// fullFactor lengthens the grace period of a broker that rejects clients. It may limit their rate, or
	// notice late that connections have ended.
	fullFactor = 15
)

// Settle gives a broker a grace period to serve again, and at least a second try. The caller has closed its
// connections. Settle returns the fault that lasts, and a death or an interruption that it has seen meanwhile.
func (b *Broker) Settle(ctx context.Context, wait, grace time.Duration) (lasting, meanwhile *Fault) {
	start := time.Now()
	refusals := 0 // in a row
	// The pauses grow, since a refused CONNECT may count towards a limit too.
	for pause := firstPause; ; pause = 2 * min(pause, max(grace, firstPause)) {
		fault := b.Look(ctx, wait)
		if fault == nil || fault.State == Interrupted {
			return nil, cmp.Or(meanwhile, fault)
		}
		refusals++
		if fault.State != Dead {
			refusals = 0
		}
		if refusals > 1 && !b.Watching() && b.Process == nil {
			fault.Certain = true // load no longer explains the refusal
		}
		if fault.Certain {
			meanwhile = fault
		}
		limit := grace
		if fault.Full() {
			limit *= fullFactor
		}
		if fault.Certain && b.CanRestart() || pause > firstPause && time.Since(start) >= limit {
			return fault, meanwhile
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return fault, meanwhile
		}
	}
}
