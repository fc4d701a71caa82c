package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/internal/guard"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Guard returns what keeps one connection to the rules of the run, nil without any.
func (t Target) Guard(v wire.Version) wire.Guard {
	return guard.For(t.Rules, v, guard.Own{Topics: t.TopicRoot() + t.RunID + "/", ClientIDs: t.IDRoot() + t.RunID, Username: t.Username, Password: t.Password})
}

// refuse ends a check as skipped. It ends a scenario by a panic with the refusal.
func (b *Broker) refuse(r *guard.Refusal) {
	if b.stage != "" {
		panic(r)
	}
	b.spec.short.Store(r.Short)
	SkipFor("%s", r.Reason)
}

// vet ends the check or scenario before a write that the guard would refuse.
func (c *Client) vet(data []byte, frames []wire.WSFrame) {
	if r := (*guard.Refusal)(nil); c.guard != nil && errors.As(c.guard.Check(data, frames), &r) {
		c.b.refuse(r)
	}
	c.avoidCrash(data)
}

func labelled(labels ...string) bool {
	return slices.ContainsFunc(ginkgo.CurrentSpecReport().Labels(), func(l string) bool { return slices.Contains(labels, l) })
}

// beginLimits begins a spec under the limits of the run.
func (b *Broker) beginLimits() {
	// The scenarios of a family share out all permits.
	if most := b.Permits.Size().Connections; most == 0 || most > 2 && !labelled("family") {
		b.witness.attend(b)
	} else {
		b.witness.dismiss()
	}
	b.spec.heldUp = 0
	if b.Permits != nil || b.ReconnectGap > 0 {
		b.spec.timed.Store(labelled("timing", "slow"))
	}
	if b.Rules.Safe && labelled("disruptive") {
		b.refuse(guard.Unsafe("risk stalling, filling or crashing the broker"))
	}
}

// shortTimer is the longest interval, in seconds, that a wait for a permit might outlast.
const shortTimer = 60

// startsTimer tells whether a packet makes what follows depend on when it happens.
func startsTimer(p wire.Packet) bool {
	short := func(seconds uint32) bool { return seconds > 0 && seconds < shortTimer }
	ps := wire.PropertiesOf(p)
	if connect, ok := p.(wire.Connect); ok {
		if ps = connect.Properties; short(uint32(connect.KeepAlive)) {
			return true
		}
		if connect.Will != nil {
			ps = slices.Concat(ps, connect.Will.Properties)
		}
	}
	return slices.ContainsFunc(ps, func(q wire.Property) bool {
		return (q.ID == wire.SessionExpiryInterval || q.ID == wire.MessageExpiryInterval || q.ID == wire.WillDelayInterval) && short(q.Int)
	})
}

// longestHoldUp is how long a check that does not measure time waits for permits, in all.
const longestHoldUp = 30 * time.Second

// permit returns a context with the permits for one more connection. It does not wait for what
// only the check itself could give back, nor where a wait would change what is measured: then
// the check ends, and the engine runs it again with more permits if there are any.
func (b *Broker) permit(ctx context.Context) (_ context.Context, done func()) {
	if b.Permits == nil {
		return ctx, func() {}
	}
	if !b.Permits.Fits(1) && b.stage == "" {
		b.witness.dismiss()
	}
	if !b.Permits.Fits(1) {
		b.refuse(&guard.Refusal{Short: true, Reason: fmt.Sprintf(
			"left out by --max-connections: it needs more connections at a time than the %d that the limit leaves it; %s",
			b.Permits.Size().Connections, setup.Change("raise", "max-connections"))})
	}
	s, began, slack := b.spec, time.Now(), b.Seconds(0.2)
	bound, why := longestHoldUp-s.heldUp, "it opens too many connections"
	if s.timed.Load() {
		bound, why = slack, "it measures time, and would have to wait for a connection"
	}
	waiting, cancel := context.WithTimeout(ctx, bound)
	defer cancel()
	ctx, done, err := b.Permits.Await(waiting)
	if err != nil {
		flag := "max-connections"
		if b.Permits.Size().Rate > 0 {
			flag = "connect-rate"
		}
		b.refuse(&guard.Refusal{Short: true, Reason: "left out by --" + flag + ": " + why + "; " + setup.Change("raise", flag)})
	}
	if waited := time.Since(began); waited > slack {
		s.heldUp += waited
	}
	return context.WithoutCancel(ctx), done
}

// deadline is when the spec has used up its budget.
func (s *spec) deadline() time.Time {
	return s.started.Add(specBudget + s.heldUp + time.Duration(s.down.Load()))
}

// wantsPermits tells whether the check might come out differently with more permits.
func (s *spec) wantsPermits(outcomes []record.Outcome) bool {
	doubtful := func(o record.Outcome) bool {
		return o.Accuses() || cmp.Or(o.Excuse.Verdict, o.Verdict) == record.Inconclusive
	}
	return s.short.Load() || s.heldUp > 0 && slices.ContainsFunc(outcomes, doubtful)
}

// stagePermits is what a scenario begins with.
var stagePermits = permit.Size{Connections: 4, Rate: 4}

// Reserve waits for the permits of the scenario, before its first connection. Each further
// round, for a scenario that was short of them, takes more. It tells whether there could be more
// yet. The error is that of ctx.
func (s *Stage) Reserve(ctx context.Context, round int, timed bool) (more bool, err error) {
	s.b.spec.timed.Store(timed)
	if s.pool == nil {
		return false, nil
	}
	want := stagePermits.Times(1 << (2 * round))
	if s.b.Permits, err = s.pool.Split(ctx, want); err != nil {
		return false, err
	}
	if timed || round > 0 {
		s.b.Permits.Rest(ctx)
	}
	return round == 0 || s.b.Permits.Size() != s.pool.Size(), nil
}
