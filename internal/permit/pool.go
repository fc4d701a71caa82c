// Package permit bounds how many connections are open at a time, and how many are opened
// in a second.
//
// A connection needs two permits. One is returned when the broker has seen the connection
// end, and the other a second after the broker has seen it begin. Permits are only ever moved
// from one Pool to another, also across processes, so all pools together keep the bounds of
// the first. Whoever needs several connections takes them all at once: nobody holds some and
// waits for more, so there is no deadlock.
package permit

import (
	"context"
	"slices"
	"sync"
	"time"
)

// Size is a number of permits of each kind. Zero stands for no limit.
type Size struct {
	Connections int // open at a time
	Rate        int // opened in any one second
}

// Within returns the size, cut to a limit.
func (s Size) Within(limit Size) Size {
	return Size{min(s.Connections, limit.Connections), min(s.Rate, limit.Rate)}
}

// some returns the size with a permit of each kind at least: a pool without any would set no limit.
func (s Size) some() Size { return Size{max(1, s.Connections), max(1, s.Rate)} }

// Times returns a multiple of the size.
func (s Size) Times(n int) Size { return Size{n * s.Connections, n * s.Rate} }

// Share is permits on their way from one pool to another.
type Share struct {
	Connections int `json:"connections,omitempty"`
	// Waits has for each permit of the rate how long it is until it may be used.
	Waits []time.Duration `json:"waits,omitempty"`
}

// Size counts the permits.
func (s Share) Size() Size { return Size{s.Connections, len(s.Waits)} }

// window is the second of the rate, with a margin for a broker whose clock is coarse.
const window = time.Second + 20*time.Millisecond

// Pool holds permits. A nil Pool sets no limit.
type Pool struct {
	size Size

	mu      sync.Mutex
	changed chan struct{} // closed and replaced when permits are returned
	free    int
	ready   []time.Time // when each permit of the rate may be used, in order
	open    map[*conn]bool

	waiting int // for a permit, since
	since   time.Time
	waited  time.Duration
}

// New returns a pool of a size, or nil if that sets no limit.
func New(s Size) *Pool { return Of(Share{s.Connections, make([]time.Duration, s.Rate)}) }

// Of returns a pool of the permits that another has given away.
func Of(s Share) *Pool {
	if s.Size() == (Size{}) {
		return nil
	}
	p := &Pool{size: s.Size(), changed: make(chan struct{}), open: map[*conn]bool{}}
	p.Put(s)
	return p
}

// Size returns the bounds of the pool.
func (p *Pool) Size() Size {
	if p == nil {
		return Size{}
	}
	return p.size
}

// Put returns permits to the pool.
func (p *Pool) Put(s Share) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.free += s.Connections
	now := time.Now()
	for _, wait := range s.Waits {
		at := now.Add(wait)
		i, _ := slices.BinarySearchFunc(p.ready, at, time.Time.Compare)
		p.ready = slices.Insert(p.ready, i, at)
	}
	close(p.changed)
	p.changed = make(chan struct{})
}

// Reclaim returns the permits of a process that has ended without giving them back.
func (p *Pool) Reclaim(s Size) {
	time.AfterFunc(afterReset, func() { p.Put(Share{s.Connections, slices.Repeat([]time.Duration{window}, s.Rate)}) })
}

// TryTake takes permits out of the pool if they are all there. It cuts the size to that of the pool.
func (p *Pool) TryTake(want Size) (Share, bool) {
	s, changed := p.take(want.some())
	return s, changed == nil
}

// take returns the permits, or a channel that is closed when there may be enough.
func (p *Pool) take(want Size) (Share, <-chan struct{}) {
	want = want.Within(p.size)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.free < want.Connections || len(p.ready) < want.Rate {
		return Share{}, p.changed
	}
	s := Share{Connections: want.Connections}
	for _, at := range p.ready[:want.Rate] {
		s.Waits = append(s.Waits, max(0, time.Until(at)))
	}
	p.free, p.ready = p.free-want.Connections, p.ready[want.Rate:]
	return s, nil
}

func (p *Pool) await(ctx context.Context, want Size) (Share, error) {
	for {
		s, changed := p.take(want)
		if changed == nil {
			return s, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return Share{}, ctx.Err()
		}
	}
}

// awaitUsable is await for permits that may be used at once.
func (p *Pool) awaitUsable(ctx context.Context, want Size) (Share, error) {
	s, err := p.await(ctx, want)
	if err != nil || len(s.Waits) == 0 || slices.Max(s.Waits) == 0 {
		return s, err
	}
	select {
	case <-time.After(slices.Max(s.Waits)):
		clear(s.Waits)
		return s, nil
	case <-ctx.Done():
		p.Put(s)
		return Share{}, ctx.Err()
	}
}

// Split waits for permits, and returns a pool of them. Join gives them back.
func (p *Pool) Split(ctx context.Context, want Size) (*Pool, error) {
	if p == nil {
		return nil, nil
	}
	s, err := p.await(ctx, want.some())
	return Of(s), err
}

// Join gives back the permits of a pool that Split has returned, once its connections have ended.
func (p *Pool) Join(part *Pool) {
	if part != nil {
		s, _ := part.Close(context.Background())
		p.Put(s)
	}
}

// Close ends the connections that count against the pool, and returns all its permits.
func (p *Pool) Close(ctx context.Context) (Share, error) {
	if p.size.Connections > 0 {
		p.mu.Lock()
		var open []*conn
		for c := range p.open {
			open = append(open, c)
		}
		p.mu.Unlock()
		for _, c := range open {
			_ = c.Close()
		}
	}
	return p.await(ctx, p.size)
}

// Rest waits until every permit of the rate may be used at once.
func (p *Pool) Rest(ctx context.Context) {
	if p == nil {
		return
	}
	if s, err := p.awaitUsable(ctx, Size{Rate: p.size.Rate}); err == nil {
		p.Put(s)
	}
}

// Fits tells whether n further connections can be opened without closing another.
func (p *Pool) Fits(n int) bool {
	if p.Size().Connections == 0 {
		return true
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.open)+n <= p.size.Connections
}

// Waited returns for how long, so far, some connection has been waiting for its permits.
// That time is not the broker's.
func (p *Pool) Waited() time.Duration {
	if p == nil {
		return 0
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.waiting > 0 {
		return p.waited + time.Since(p.since)
	}
	return p.waited
}

func (p *Pool) countWaiting(change int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	if p.waiting > 0 {
		p.waited += now.Sub(p.since)
	}
	p.waiting, p.since = p.waiting+change, now
}
