package family

import (
	"context"
	"slices"
	"sync"
	"time"
)

// How many plays may wait for a late packet or a timer, beside those that have a turn.
const (
	mostPaused      = 16
	pausedEachTimed = 4 // for each turn, in a family that waits for timers
)

// A scheduler decides which scenario is played next, and when.
type scheduler struct {
	mu      sync.Mutex
	changed *sync.Cond
	turns   int // how many plays may use the broker at a time
	timed   bool
	active  int
	paused  int
	tickets []*ticket  // not finished
	failed  []scenario // none contains another that was there before
}

// A ticket is a scenario that is being played or reduced.
type ticket struct {
	scenario
	s         *scheduler
	suspect   bool
	onRestart func(*play)
}

func (t *ticket) restart(p *play) { t.onRestart(p) }

func newScheduler(turns int, timed bool) *scheduler {
	s := &scheduler{turns: turns, timed: timed}
	s.changed = sync.NewCond(&s.mu)
	return s
}

// update changes the state, and wakes who waits for that.
func (s *scheduler) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	s.changed.Broadcast()
}

func (s *scheduler) free() bool {
	most := mostPaused
	if s.timed {
		most = pausedEachTimed * s.turns
	}
	return s.active < s.turns && s.active+s.paused < s.turns+most
}

func (s *scheduler) issue(sc scenario) *ticket {
	t := &ticket{scenario: sc, s: s}
	s.tickets = append(s.tickets, t)
	s.active++
	return t
}

// admit waits for a turn.
func (s *scheduler) admit(sc scenario) *ticket {
	s.mu.Lock()
	defer s.mu.Unlock()
	for !s.free() {
		s.changed.Wait()
	}
	return s.issue(sc)
}

// next waits for a turn, and gives it to the first pending scenario that contains no failed
// or suspect one. It returns those that remain, and no ticket if there are none. The plain
// scenario counts as suspect, since every other contains it, unless it takes seconds.
func (s *scheduler) next(pending []scenario) (*ticket, []scenario) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		for len(pending) > 0 && s.explained(pending[0]) {
			pending = pending[1:]
		}
		if len(pending) == 0 {
			return nil, nil
		}
		if s.free() {
			if i := slices.IndexFunc(pending, s.unsuspected); i >= 0 {
				t := s.issue(pending[i])
				copy(pending[1:], pending[:i])
				return t, pending[1:]
			}
		}
		s.changed.Wait()
	}
}

// explained tells whether a scenario contains a failed one. A walk is taken to run into any
// fault that is known, in some form.
func (s *scheduler) explained(sc scenario) bool {
	return slices.ContainsFunc(s.failed, sc.contains) || sc.long() && len(s.failed) > 0
}

func (s *scheduler) unsuspected(sc scenario) bool {
	return !s.explained(sc) &&
		!slices.ContainsFunc(s.tickets, func(t *ticket) bool {
			return (t.suspect || len(t.scenario) == 0 && !s.timed) && sc.contains(t.scenario)
		})
}

func (t *ticket) pause(suspect bool) (resume func()) {
	t.s.update(func() { t.s.active, t.s.paused, t.suspect = t.s.active-1, t.s.paused+1, t.suspect || suspect })
	// It goes on at once: a wait for a turn would stretch the times of the scenario.
	return func() { t.s.update(func() { t.s.active, t.s.paused = t.s.active+1, t.s.paused-1 }) }
}

// leave ends a turn.
func (s *scheduler) leave() { s.update(func() { s.active-- }) }

func (s *scheduler) finish(t *ticket) {
	s.update(func() { s.tickets = slices.DeleteFunc(s.tickets, func(other *ticket) bool { return other == t }) })
}

// exclude keeps the scenarios that contain one from being played.
func (s *scheduler) exclude(sc scenario) {
	s.update(func() {
		if !slices.ContainsFunc(s.failed, sc.contains) {
			s.failed = append(s.failed, sc)
		}
	})
}

func (s *scheduler) excluded(sc scenario) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.explained(sc)
}

// backOff plays fewer scenarios at a time for a broker that has refused a connection, and
// lets it notice those that have ended.
func (s *scheduler) backOff(ctx context.Context, try int) {
	s.update(func() { s.turns = max(1, s.turns-1) })
	select {
	case <-ctx.Done():
	case <-time.After(time.Duration(try*try) * 25 * time.Millisecond):
	}
}
