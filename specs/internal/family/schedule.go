package family

import (
	"context"
	"math"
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
	family *Family
	quota  func() int // how many plays may use the broker at a time

	mu       sync.Mutex
	changed  *sync.Cond
	capacity int // the same, as far as a full broker has shown
	active   int
	paused   int
	open     []*ticket  // the scenarios of the list that are being played
	failed   []scenario // those that rule out the scenarios that depend on them
}

// A ticket is a scenario that is being played.
type ticket struct {
	scenario
	s         *scheduler
	onRestart func(*play)
}

func (t *ticket) restart(p *play) { t.onRestart(p) }

func newScheduler(f *Family, quota func() int) *scheduler {
	s := &scheduler{family: f, quota: quota, capacity: math.MaxInt}
	s.changed = sync.NewCond(&s.mu)
	return s
}

func (s *scheduler) turns() int { return min(s.quota(), s.capacity) }

// update changes the state, and wakes who waits for that.
func (s *scheduler) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	s.changed.Broadcast()
}

func (s *scheduler) free() bool {
	turns := s.turns()
	most := max(mostPaused, turns/2)
	if s.family.Timed {
		most = pausedEachTimed * turns
	}
	return s.active < turns && s.active+s.paused < turns+most
}

func (s *scheduler) issue(sc scenario) *ticket {
	s.active++
	return &ticket{scenario: sc, s: s}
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

// next waits for a turn, and gives it to the first pending scenario that depends on no failed or open
// one. It returns those that remain, and no ticket if there are none. The caller has to decide the ticket.
func (s *scheduler) next(pending []scenario) (*ticket, []scenario) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		for i := 0; i < len(pending) && s.free(); {
			sc := pending[i]
			if slices.ContainsFunc(s.open, func(t *ticket) bool { return s.family.dependsOn(sc, t.scenario) }) {
				i++
				continue
			}
			copy(pending[1:], pending[:i])
			if pending = pending[1:]; !s.ruledOut(sc) {
				t := s.issue(sc)
				s.open = append(s.open, t)
				return t, pending
			}
		}
		if len(pending) == 0 {
			return nil, nil
		}
		s.changed.Wait()
	}
}

// decide lets the scenarios that depend on that of a ticket begin, or rules them out.
func (s *scheduler) decide(t *ticket, failed bool) {
	s.update(func() {
		s.open = slices.DeleteFunc(s.open, func(other *ticket) bool { return other == t })
		if failed {
			s.failed = append(s.failed, t.scenario)
		}
	})
}

func (s *scheduler) ruledOut(sc scenario) bool {
	return slices.ContainsFunc(s.failed, func(failed scenario) bool { return s.family.dependsOn(sc, failed) })
}

func (t *ticket) pause() (resume func()) {
	t.s.update(func() { t.s.active, t.s.paused = t.s.active-1, t.s.paused+1 })
	// It goes on at once: a wait for a turn would stretch the times of the scenario.
	return func() { t.s.update(func() { t.s.active, t.s.paused = t.s.active+1, t.s.paused-1 }) }
}

// leave ends a turn.
func (s *scheduler) leave() { s.update(func() { s.active-- }) }

func (s *scheduler) excluded(sc scenario) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ruledOut(sc)
}

// backOff plays fewer scenarios at a time for a broker that has refused a connection, and lets it notice
// the connections that have ended. The ticket then waits for one of the remaining turns.
func (t *ticket) backOff(ctx context.Context, try int) {
	t.s.update(func() { t.s.capacity = max(1, t.s.turns()-1) })
	select {
	case <-ctx.Done():
	case <-time.After(time.Duration(try*try) * 25 * time.Millisecond):
	}
	t.s.leave()
	t.s.admit(t.scenario)
}
