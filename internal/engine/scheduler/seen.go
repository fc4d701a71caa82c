package scheduler

import (
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// unseenAfter is the number of waits for a kind of packet that must have
// expired, without one such packet in the whole run, before the wait for it is
// shortened.
const unseenAfter = 5

// seenTypes counts over the whole run which kinds of packet came and which
// were waited for in vain.
type seenTypes struct {
	expired   map[string]int
	seen      map[string]bool
	shortened map[string][]string // kind → checks whose wait for it was short
}

func newSeenTypes() *seenTypes {
	// No run begins before the preflight has had a message delivered.
	seen := map[string]bool{wire.CONNACK.String(): true, wire.PUBLISH.String(): true}
	return &seenTypes{expired: map[string]int{}, seen: seen, shortened: map[string][]string{}}
}

// add counts what one check saw; told is what its batch had been told is
// unseen. It returns the checks that have to run again because they waited
// only briefly for a kind that has come now: the order of the checks must not
// change what is said of a broker that does send it.
func (s *seenTypes) add(name string, w record.Waits, told map[string]bool) (again []string) {
	for kind, n := range w.Expired {
		s.expired[kind] += n
		if told[kind] && !s.seen[kind] {
			s.shortened[kind] = append(s.shortened[kind], name)
		}
		if told[kind] && s.seen[kind] {
			again = append(again, name)
		}
	}
	for kind, came := range w.Seen {
		if came && !s.seen[kind] {
			s.seen[kind] = true
			again = append(again, s.shortened[kind]...)
			delete(s.shortened, kind)
		}
	}
	return again
}

// expiredWaits is the number of waits that have expired, of any kind.
func (s *seenTypes) expiredWaits() int {
	sum := 0
	for _, n := range s.expired {
		sum += n
	}
	return sum
}

// unseen returns the kinds that the next batch need not wait for at length.
func (s *seenTypes) unseen() map[string]bool {
	out := map[string]bool{}
	for kind, n := range s.expired {
		if n >= unseenAfter && !s.seen[kind] {
			out[kind] = true
		}
	}
	return out
}
