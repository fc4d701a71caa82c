package reduce

import (
	"context"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/permit"
)

// How many plays may use the broker at a time. Most of them only wait.
const (
	playsBesideChecks = 96
	playsAfterChecks  = 160
	playsIfCrowded    = 2
)

// turns lets plays use the broker in two periods: beside the checks, and after them.
type turns struct {
	beside, after period
	endBeside     context.CancelFunc
	resumed       chan struct{} // closed when after is ready

	mu     sync.Mutex
	inside sync.WaitGroup // the plays beside the checks

	// jobs counts the reductions that share the broker, and is -1 while one has it alone.
	jobs    int
	changed *sync.Cond
}

type period struct {
	ctx   context.Context // it ends with the period, and has the limits on connections
	slots chan struct{}
	avoid hazard.Avoid
}

func newTurns(avoid hazard.Avoid) *turns {
	t := &turns{beside: period{slots: make(chan struct{}, playsBesideChecks), avoid: avoid}, resumed: make(chan struct{})}
	t.beside.ctx, t.endBeside = context.WithCancel(context.Background())
	t.changed = sync.NewCond(&t.mu)
	return t
}

// admit waits until a reduction may begin. One that needs the broker alone waits for the last check, and until
// no other reduction is under way.
func (t *turns) admit(ctx context.Context, alone bool) (leave func()) {
	step := 1
	if alone {
		select {
		case <-t.resumed:
		case <-ctx.Done():
		}
		step = -1
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for ctx.Err() == nil && (t.jobs < 0 || alone && t.jobs > 0) {
		t.changed.Wait()
	}
	if ctx.Err() != nil {
		return func() {}
	}
	t.jobs += step
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.jobs -= step
		t.changed.Broadcast()
	}
}

// yield ends the first period, and returns when its plays have cleaned up.
func (t *turns) yield() {
	t.mu.Lock()
	t.endBeside()
	t.mu.Unlock()
	t.inside.Wait()
}

// resume begins the second period.
func (t *turns) resume(ctx context.Context, end End) (err error) {
	t.after = period{ctx: context.Background(), slots: make(chan struct{}, playsAfterChecks), avoid: end.Avoid}
	if end.Crowded {
		t.after.slots = make(chan struct{}, playsIfCrowded)
	}
	if size := end.Permits.Size(); end.Permits != nil {
		tooFew := size.Connections > 0 && size.Connections <= permit.HealthConnections || size.Rate == 1
		if tooFew {
			return errNoPermit
		}
		limited, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		budget, err := permit.WithBudget(limited, end.Permits)
		if err != nil {
			return errNoPermit
		}
		t.after.ctx = context.WithoutCancel(budget)
	}
	close(t.resumed)
	return nil
}

// enter waits until a play may begin. The play has to end with the context that it returns, and then call leave.
func (t *turns) enter(ctx context.Context) (_ context.Context, avoid hazard.Avoid, leave func()) {
	t.mu.Lock()
	now, done := &t.beside, t.inside.Done
	if t.beside.ctx.Err() == nil {
		t.inside.Add(1)
	} else {
		now, done = &t.after, func() {}
	}
	t.mu.Unlock()
	if now == &t.after {
		select {
		case <-t.resumed:
		case <-ctx.Done():
			return ctx, avoid, done
		}
	}
	turn, cancel := context.WithCancel(now.ctx)
	stop := context.AfterFunc(ctx, cancel)
	select {
	case now.slots <- struct{}{}:
		return turn, now.avoid, func() { <-now.slots; stop(); cancel(); done() }
	case <-turn.Done():
		return turn, now.avoid, func() { stop(); cancel(); done() }
	}
}
