package campaign

import (
	"context"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/waitlock"
)

// purpose is what the broker is needed alone for.
type purpose int

const (
	minimising purpose = iota // a crash, a hang or a sanitizer's report: each play may need a restart
	measuring                 // its resources
	recovering                // from a death or a hang
	restarting                // as a step of a test case
	purposes
)

// budgets are the shares of a campaign for which each purpose may stop the search.
var budgets = [purposes]float64{minimising: 0.25, measuring: 0.1}

// gate shares the broker. Test cases and most minimising run side by side, each under its own
// prefix. Who needs the broker alone cancels them, so that nobody waits for a slow test case.
type gate struct {
	owner  waitlock.Mutex // of who has the broker alone, or is next to
	inside waitlock.Mutex
	open   context.Context // ends when somebody wants the broker alone
	shut   context.CancelFunc

	mu    sync.Mutex
	spent [purposes]time.Duration
	now   purpose
	since time.Time // zero while nobody has the broker alone
}

func newGate() *gate {
	g := &gate{}
	g.open, g.shut = context.WithCancel(context.Background())
	return g
}

// beside calls do while nobody has the broker alone. It is false if do was cancelled for
// somebody who needs that: what it saw then proves nothing.
func (g *gate) beside(ctx context.Context, do func(context.Context)) (undisturbed bool) {
	g.inside.RLock()
	defer g.inside.RUnlock()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(g.open, cancel)()
	do(ctx)
	return g.open.Err() == nil
}

// whole repeats beside until do is undisturbed, or the context has ended.
func (g *gate) whole(ctx context.Context, do func(context.Context)) {
	for !g.beside(ctx, do) && ctx.Err() == nil {
	}
}

// lock takes the broker from all others.
func (g *gate) lock(p purpose) {
	g.owner.Lock()
	g.mu.Lock()
	g.now, g.since = p, time.Now()
	g.mu.Unlock()
	g.shut()
	g.inside.Lock()
}

func (g *gate) unlock() {
	g.mu.Lock()
	g.spent[g.now] += time.Since(g.since)
	g.since = time.Time{}
	g.mu.Unlock()
	g.open, g.shut = context.WithCancel(context.Background())
	g.inside.Unlock()
	g.owner.Unlock()
}

// times returns for how long each purpose has had the broker alone.
func (g *gate) times() [purposes]time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	spent := g.spent
	if !g.since.IsZero() {
		spent[g.now] += time.Since(g.since)
	}
	return spent
}

// turns lets a long piece of work have the broker alone, in turns with the search.
type turns struct {
	c       *campaign
	purpose purpose
	since   time.Time     // zero between turns
	urgent  bool          // it has no budget to keep to
	used    time.Duration // by the turns before
}

// turnTime is how long a turn lasts, if the play that it ends with is short.
const turnTime = 500 * time.Millisecond

// take returns with the broker alone, or false if the context has ended. After a turn the
// search gets as much time. Once the budget is spent, take waits for the end of the search.
func (t *turns) take(ctx context.Context) bool {
	c := t.c
	if held := time.Since(t.since); !t.since.IsZero() && held > turnTime && c.searching.Err() == nil {
		t.end()
		idle(c.searching, held)
	}
	if t.since.IsZero() && ctx.Err() == nil {
		if !t.urgent && c.budget(t.purpose) <= 0 {
			<-c.searching.Done()
		}
		c.gate.lock(t.purpose)
		t.since = time.Now()
	}
	return ctx.Err() == nil && c.lost() == nil
}

// end gives the broker back.
func (t *turns) end() {
	if !t.since.IsZero() {
		t.used, t.since = t.spent(), time.Time{}
		t.c.gate.unlock()
	}
}

// spent is for how long the work has had the broker.
func (t *turns) spent() time.Duration {
	if t.since.IsZero() {
		return t.used
	}
	return t.used + time.Since(t.since)
}

// budget is for how much longer a purpose may stop the search. Minimising and measuring
// together keep to the larger of their budgets.
func (c *campaign) budget(p purpose) time.Duration {
	const unlimited = 24 * time.Hour
	if c.o.Duration <= 0 || c.searching.Err() != nil {
		return unlimited
	}
	share := func(p purpose) time.Duration { return time.Duration(budgets[p] * float64(c.o.Duration)) }
	spent := c.gate.times()
	return min(share(p)-spent[p], share(minimising)-spent[minimising]-spent[measuring])
}

func idle(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}
