package family

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/playqueue"
)

// A scheduler decides which scenario of a family is played next. The lane decides when.
type scheduler struct {
	family *Family
	lane   *playqueue.Lane

	mu      sync.Mutex
	decided *sync.Cond
	open    []*ticket  // the scenarios of the list that are being played
	failed  []scenario // those that rule out the scenarios that depend on them
}

// A ticket is a scenario that is being played.
type ticket struct {
	scenario
	lane      *playqueue.Lane
	onRestart func(*play)
}

func (t *ticket) restart(p *play) { t.onRestart(p) }

func (t *ticket) pause() (resume func()) { return t.lane.Pause() }

func newScheduler(f *Family, lane *playqueue.Lane) *scheduler {
	s := &scheduler{family: f, lane: lane}
	s.decided = sync.NewCond(&s.mu)
	return s
}

// admit waits for a turn.
func (s *scheduler) admit(sc scenario) *ticket {
	s.lane.Enter()
	return &ticket{scenario: sc, lane: s.lane}
}

// leave ends a turn.
func (s *scheduler) leave() { s.lane.Leave() }

// next waits for a pending scenario that depends on no failed or open one. It returns those that remain, and no
// ticket if there are none. The caller has to wait for a turn, and to decide the ticket.
func (s *scheduler) next(pending []scenario) (*ticket, []scenario) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		for i := 0; i < len(pending); {
			sc := pending[i]
			if slices.ContainsFunc(s.open, func(t *ticket) bool { return s.family.dependsOn(sc, t.scenario) }) {
				i++
				continue
			}
			copy(pending[1:], pending[:i])
			pending = pending[1:]
			if !s.ruledOut(sc) {
				t := &ticket{scenario: sc, lane: s.lane}
				s.open = append(s.open, t)
				return t, pending
			}
		}
		if len(pending) == 0 {
			return nil, nil
		}
		s.decided.Wait()
	}
}

// decide lets the scenarios that depend on that of a ticket begin, or rules them out.
func (s *scheduler) decide(t *ticket, failed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open = slices.DeleteFunc(s.open, func(other *ticket) bool { return other == t })
	if failed {
		s.failed = append(s.failed, t.scenario)
	}
	s.decided.Broadcast()
}

func (s *scheduler) ruledOut(sc scenario) bool {
	return slices.ContainsFunc(s.failed, func(failed scenario) bool { return s.family.dependsOn(sc, failed) })
}

func (s *scheduler) excluded(sc scenario) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ruledOut(sc)
}

// longestBackOff bounds the pause before a scenario begins again.
const longestBackOff = time.Second

// backOff plays fewer scenarios at a time after a client could not connect, and lets the broker notice
// the connections that have ended. The ticket then waits for one of the remaining turns.
func (t *ticket) backOff(ctx context.Context, try int) {
	t.lane.Narrow()
	select {
	case <-ctx.Done():
	case <-time.After(min(time.Duration(try*try)*25*time.Millisecond, longestBackOff)):
	}
	t.lane.Leave()
	t.lane.Enter()
}
