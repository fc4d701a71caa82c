// Package replay plays a script on a broker within the limits of a run, has the judge read what
// happened, and cleans up. The reducer and the replay command both use it.
package replay

import (
	"cmp"
	"context"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Broker is where scripts are played. Limits on connections come with the context, as a permit.Budget.
type Broker struct {
	// Target has the address, login, timeout, rules and profile.
	Target probe.Target
	// Avoid is the input that is known to crash the broker.
	Avoid hazard.Avoid
}

// Options of one play.
type Options struct {
	// Prefix puts the prefixes of the target before the script's topics and Client Identifiers.
	Prefix bool
	// Lenient is that of play.Options.
	Lenient time.Duration
	// Settle is that of judge.Profile.
	Settle time.Duration
	// Linger keeps the connections open after the last step while it returns true. The Log of the play
	// is still nil then.
	Linger func(p *Played, since time.Duration) bool
	// Abort resets the connections that are open at the end of the play, which frees their local ports at once.
	// The broker may then miss the last packets, unless the script or Linger has waited for it.
	Abort bool
	// Restart stops or kills the broker and starts it again. It may be nil.
	Restart func(ctx context.Context, kill bool) error
	// Enhanced has the data for Authentication Methods, or is nil.
	Enhanced play.Authenticator
	// Secrets are masked in the trace, like those of the target.
	Secrets []string
	// PlainTopics has the judge also read topics without fields.Run, where nothing points to another client.
	PlainTopics bool
}

// Played is one play of a script.
type Played struct {
	Script script.Script
	Log    *play.Log
	Trace  *wire.Trace
	// Run stands in place of fields.Run in the packets.
	Run string
	// Refusal tells why the limits of the run kept a packet back, or is nil.
	Refusal error
	// Leftovers are what the clean-up could not remove.
	Leftovers []record.Leftover

	target probe.Target
	settle time.Duration
	began  time.Time
	places map[wire.EventID]int // of the events among the steps, once Line needs them

	plainTopics bool
}

// longScript is the number of steps from which a connection may read more packets than a check ever does.
const longScript = 2000

// Play plays a script. It cleans up even if the context has ended.
func (b Broker) Play(ctx context.Context, s script.Script, o Options) *Played {
	p := &Played{Script: s, Run: fields.NewRun(), target: b.Target, settle: o.Settle, began: time.Now()}
	p.plainTopics = o.PlainTopics
	privacy := b.Target.Privacy()
	privacy.Own, privacy.Secrets = []string{p.Run}, append(privacy.Secrets, o.Secrets...)
	p.Trace = wire.NewPrivateTrace(privacy)
	if len(s) > longScript {
		p.Trace.Endure()
	}
	limits := newLimits(b, p.Run)
	options := play.Options{
		Address: b.Target.Address(), Patience: cmp.Or(b.Target.Timeout, probe.DefaultTimeout) + b.Target.ResumeDelay + b.Target.QoS0Delay,
		Run: p.Run, Guard: limits.guard,
	}
	options.Address.TopicPrefix, options.Address.IDPrefix = "", ""
	if t := b.Target; t.Username != "" || len(t.Password) > 0 || o.Enhanced != nil {
		options.Login = &play.Login{Username: t.Username, Password: string(t.Password), Enhanced: o.Enhanced}
	}
	forCleanUp := options
	if o.Prefix {
		options.Address = b.Target.Address()
	}
	options.Trace, options.Lenient = p.Trace, o.Lenient
	if o.Restart != nil {
		options.Restart = func(ctx context.Context) error { return o.Restart(ctx, false) }
		options.Kill = func(ctx context.Context) error { return o.Restart(ctx, true) }
	}
	options.Linger = func(since time.Duration) bool { return limits.refusal == nil && o.Linger != nil && o.Linger(p, since) }
	if o.Abort {
		p.Log = playAndAbort(ctx, s, options)
	} else {
		p.Log = play.Play(ctx, s, options)
	}
	p.Refusal = limits.refusal
	p.Leftovers = cleanUp(ctx, p.Log, forCleanUp)
	return p
}
