// Package playqueue lets the scenarios of many families share one process and one broker.
//
// A play is one execution of a scenario. The [Queue] gives turns to the plays of all families, by their ranks.
// A [Spec] lets the Ginkgo spec of a family wait for its plays without blocking other specs.
package playqueue

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// A play that waits for a timer or a late packet gives up its turn, but keeps its connections. These constants
// bound the number of such plays.
const (
	pausedForEachTurn = 4
	leastPaused       = 16
)

// Queue bounds how many plays use the broker at a time. It is safe for concurrent use.
type Queue struct {
	shortage atomic.Bool

	mu        sync.Mutex
	turns     int
	active    int
	paused    int
	waiting   []waiter
	throttled time.Time // when it last lost turns
}

type waiter struct {
	lane  *Lane
	rank  int
	ready chan struct{}
}

// New returns a queue with a number of turns.
func New(turns int) *Queue { return &Queue{turns: turns} }

// SetTurns changes the number of turns. Plays that have begun go on.
func (q *Queue) SetTurns(turns int) {
	q.update(func() {
		if turns < q.turns {
			q.throttled = time.Now()
		}
		q.turns = turns
	})
}

// update changes the state, and gives the free turns to waiting plays.
func (q *Queue) update(change func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	change()
	mostOpen := q.turns + max(leastPaused, pausedForEachTurn*q.turns)
	for i := 0; i < len(q.waiting) && q.active < q.turns && q.active+q.paused < mostOpen; {
		w := q.waiting[i]
		if w.lane.active >= w.lane.turns || w.lane.held > 0 {
			i++
			continue
		}
		q.waiting = slices.Delete(q.waiting, i, i+1)
		w.lane.count(1, 0)
		close(w.ready)
	}
}

// Lane is the access of one family to a queue.
type Lane struct {
	queue *Queue
	rank  int

	// The mutex of the queue guards these.
	turns   int
	active  int
	held    int
	entered int
}

// Lane returns a lane that uses at most some of the turns. Its plays go ahead of those with a higher rank.
func (q *Queue) Lane(turns, rank int) *Lane {
	return &Lane{queue: q, turns: turns, rank: rank}
}

func (l *Lane) count(active, paused int) {
	l.active += active
	l.queue.active += active
	l.queue.paused += paused
}

// firstPlays is how many plays of each lane have the rank 0. A family begins with its simplest scenarios, which find
// the most, and the waits for their missing packets should begin early.
const firstPlays = 32

// Enter waits for a turn. The play has to call Leave.
func (l *Lane) Enter() {
	q := l.queue
	w := waiter{lane: l, ready: make(chan struct{})}
	q.update(func() {
		l.entered++
		if l.entered > firstPlays {
			w.rank = l.rank
		}
		at := len(q.waiting)
		for at > 0 && q.waiting[at-1].rank > w.rank {
			at--
		}
		q.waiting = slices.Insert(q.waiting, at, w)
	})
	<-w.ready
}

// Leave ends a turn.
func (l *Lane) Leave() { l.queue.update(func() { l.count(-1, 0) }) }

// Pause gives the turn of a play to another. The play resumes at once, even if no turn is free, because
// a wait would distort the times that it measures.
func (l *Lane) Pause() (resume func()) {
	l.queue.update(func() { l.count(-1, 1) })
	return func() { l.queue.update(func() { l.count(1, -1) }) }
}

// Hold keeps further plays of the lane from beginning until release is called. Otherwise a family whose plays
// wait for a rate limit would come to occupy all turns.
func (l *Lane) Hold() (release func()) {
	l.queue.update(func() { l.held++ })
	return func() { l.queue.update(func() { l.held-- }) }
}

// Narrow takes one turn from the lane for good, unless that is its last.
func (l *Lane) Narrow() {
	l.queue.update(func() { l.turns = max(1, min(l.turns, l.queue.turns)-1) })
}

// ThrottledSince tells whether the queue has lost turns since a time. The broker was slow or full then.
func (l *Lane) ThrottledSince(t time.Time) bool {
	l.queue.mu.Lock()
	defer l.queue.mu.Unlock()
	return l.queue.throttled.After(t)
}

// shortagePause is how long a play waits before it tries again to get a port or a file descriptor.
const shortagePause = 500 * time.Millisecond

// Lacks makes a play wait, with its turn, after this machine had no port or file descriptor for it.
func (l *Lane) Lacks(ctx context.Context) {
	l.queue.shortage.Store(true)
	select {
	case <-ctx.Done():
	case <-time.After(shortagePause):
	}
}

// Shortage tells whether a play has called [Lane.Lacks] since the previous call.
func (q *Queue) Shortage() bool { return q.shortage.Swap(false) }
