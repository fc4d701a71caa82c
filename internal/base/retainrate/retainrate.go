// Package retainrate limits how many retained messages a run stores or deletes in a second. Beyond 1,000 a second,
// EMQX by default acknowledges them and drops them, which would look like a fault of some feature.
package retainrate

import (
	"slices"
	"sync"
	"time"
)

// PerSecond is the limit of a whole run. It leaves room under 500 for writes that begin late.
const PerSecond = 490

// Limit spaces out the retained writes of all processes of a run. It is safe for concurrent use.
type Limit struct {
	mu     sync.Mutex
	even   time.Time   // when the writes so far would be over if they were evenly spaced
	latest []time.Time // of the last PerSecond writes
}

// Reserve counts some writes, and returns how long the caller has to wait before it makes them all at once.
// Even spacing keeps each wait short.
func (l *Limit) Reserve(writes int) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	wait := max(0, l.even.Sub(now))
	if displaced := min(len(l.latest)+writes-PerSecond, len(l.latest)); displaced > 0 {
		wait = max(wait, l.latest[displaced-1].Add(time.Second).Sub(now))
		l.latest = l.latest[displaced:]
	}
	at := now.Add(wait)
	l.latest = append(l.latest, slices.Repeat([]time.Time{at}, min(writes, PerSecond))...)
	l.even = at.Add(time.Duration(writes) * time.Second / PerSecond)
	return wait
}

// A Pacer grants retained writes.
type Pacer interface {
	// Reserve is that of [Limit]. It may itself wait.
	Reserve(writes int) time.Duration
}

// A Setting holds a Pacer, or none. A public struct that embeds it under an unexported alias gains no exported
// field or method.
type Setting struct{ pacer Pacer }

func (s *Setting) retainRate() *Setting { return s }

// A Holder is a pointer to a struct that embeds a [Setting].
type Holder interface{ retainRate() *Setting }

// Set puts a Pacer into h and its later copies.
func Set(h Holder, p Pacer) { h.retainRate().pacer = p }

// Of returns the Pacer of h, or nil if there is no limit.
func Of(h Holder) Pacer { return h.retainRate().pacer }
