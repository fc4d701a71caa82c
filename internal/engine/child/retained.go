package child

import (
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/playqueue"
	"github.com/mqttcheck/mqttcheck/internal/base/retainrate"
	"github.com/mqttcheck/mqttcheck/internal/base/waitlock"
)

const (
	// retainedAhead is how many retained writes a child with families asks for at a time.
	retainedAhead = 8
	// retainedTerm is how long unused writes stay valid.
	retainedTerm = 100 * time.Millisecond
)

// retainedShare is the part of the run's retained writes that the parent has granted to a child.
type retainedShare struct {
	ask    func(writes int)
	grants chan time.Duration // the wait before the writes may be made; closed when the parent sends no more

	mu    waitlock.Mutex
	left  int
	until time.Time
}

// take returns when some writes may be made. If it has to ask the parent, it asks for at least so many.
func (r *retainedShare) take(writes, atLeast int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Now().After(r.until) {
		r.left = 0
	}
	if r.left < writes {
		asked := max(writes-r.left, atLeast)
		r.ask(asked)
		wait, granted := <-r.grants
		if !granted { // the child is cleaning up, and keeps to the limit by itself
			wait = time.Duration(asked) * time.Second / retainrate.PerSecond
		}
		time.Sleep(wait)
		r.left += asked
		r.until = time.Now().Add(retainedTerm)
	}
	r.left -= writes
}

// retainedPacer is the retainrate.Pacer of one batch.
type retainedPacer struct {
	share *retainedShare
	lane  *playqueue.Lane // nil for checks
}

func (p retainedPacer) Reserve(writes int) time.Duration {
	if p.lane == nil {
		p.share.take(writes, writes)
		return 0
	}
	defer p.lane.Hold()()
	p.share.take(writes, retainedAhead)
	return 0
}
