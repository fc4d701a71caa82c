package guard

import (
	"maps"
	"sync"
	"time"
)

// retained spaces the retained messages of all connections of this process. That covers a run,
// because a topic belongs to one check, which also cleans it up.
var retained = schedule{free: map[string]time.Time{}}

// jitter allows for a network that brings two packets closer together.
const jitter = 20 * time.Millisecond

// schedule has the time from which each topic may be used again.
type schedule struct {
	mu   sync.Mutex
	free map[string]time.Time
}

// await waits until all topics are free, and occupies them for a gap.
func (s *schedule) await(topics []string, gap time.Duration) {
	s.mu.Lock()
	at := time.Now()
	maps.DeleteFunc(s.free, func(_ string, free time.Time) bool { return free.Before(at) })
	for _, topic := range topics {
		if s.free[topic].After(at) {
			at = s.free[topic]
		}
	}
	for _, topic := range topics {
		s.free[topic] = at.Add(gap + jitter)
	}
	s.mu.Unlock()
	time.Sleep(time.Until(at))
}
