package reduce

import (
	"context"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/permit"
)

// How many connections the plays may have open on the broker at a time. With those of the checks, they stay below the
// usual limit of 1,024 descriptors.
const (
	connectionsBesideChecks = 256
	connectionsAfterChecks  = 384
	connectionsIfCrowded    = 4
)

// turns lets plays use the broker in two periods: beside the checks, and after them.
type turns struct {
	beside, after period
	endBeside     context.CancelFunc
	resumed       chan struct{} // closed when after and survived are ready
	survived      bool          // the broker has served throughout the checks

	mu     sync.Mutex
	inside sync.WaitGroup // the plays beside the checks

	// jobs counts the reductions that share the broker, and is -1 while one has it alone.
	jobs    int
	changed *sync.Cond
}

type period struct {
	ctx   context.Context // it ends with the period, and has the limits on connections
	room  *room
	avoid hazard.Avoid
}

func newTurns(avoid hazard.Avoid) *turns {
	t := &turns{beside: period{room: newRoom(connectionsBesideChecks), avoid: avoid}, resumed: make(chan struct{})}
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

// survivesChecks waits for the last check, and tells whether the broker has served without an incident until then.
func (t *turns) survivesChecks(ctx context.Context) bool {
	select {
	case <-t.resumed:
		return t.survived
	case <-ctx.Done():
		return false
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
	t.after = period{ctx: context.Background(), room: newRoom(connectionsAfterChecks), avoid: end.Avoid}
	t.survived = end.FirstIncident.IsZero()
	if end.Crowded {
		t.after.room = newRoom(connectionsIfCrowded)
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

// enter waits until a play with some connections may begin. The play has to end with the context that it returns,
// and then call leave.
func (t *turns) enter(ctx context.Context, connections int) (_ context.Context, avoid hazard.Avoid, leave func()) {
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
	release := now.room.take(turn, connections)
	return turn, now.avoid, func() { release(); stop(); cancel(); done() }
}

// room has a place for each connection that plays may have open.
type room struct {
	places chan struct{}
	// door admits one play at a time, so that two plays never wait for each other's places.
	door chan struct{}
}

func newRoom(connections int) *room {
	return &room{places: make(chan struct{}, connections), door: make(chan struct{}, 1)}
}

// take waits for some places, or until the context ends. A play that needs more places than there are gets all.
func (r *room) take(ctx context.Context, connections int) (release func()) {
	taken := 0
	release = func() {
		for range taken {
			<-r.places
		}
	}
	select {
	case r.door <- struct{}{}:
		defer func() { <-r.door }()
	case <-ctx.Done():
		return release
	}
	for taken < min(connections, cap(r.places)) {
		select {
		case r.places <- struct{}{}:
			taken++
		case <-ctx.Done():
			return release
		}
	}
	return release
}
