package judge

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
)

// LeastQueue is how many messages a server is taken to hold for a Session, unless the profile has
// a limit. Beyond that it may discard new ones or old ones [section 4.1.1].
const LeastQueue = 50

func (j *judge) queueRoom() int { return cmp.Or(j.QueueLimit, LeastQueue) }

// crowded tells whether the queue of a Session may have been full since a message was published.
// For a client that does not read, a server may have room for much less.
func (j *judge) crowded(to *session, m *message) bool {
	if to.Stalled {
		return true
	}
	if len(j.Messages)+len(j.Deliveries) <= j.queueRoom() {
		return false
	}
	if j.crowds == nil {
		j.crowds = j.measureQueues()
	}
	return m.At < j.crowds[to]
}

// measureQueues returns until when the queue of each Session may have been full. A queue is
// filled by what is delivered later, and by what may vanish from it. A message that had to come
// and never did does not count: that would let one loss excuse the next.
func (j *judge) measureQueues() map[*session]place {
	type change struct {
		at place
		by int
	}
	changes := map[*session][]change{}
	hold := func(to *session, m *message, until place) {
		changes[to] = append(changes[to], change{m.At, 1}, change{until, -1})
		for _, other := range j.sharers(m, to) {
			changes[other] = append(changes[other], change{m.At, 1}, change{until, -1})
		}
	}
	for _, d := range j.Deliveries {
		if until := d.At; !d.Repeat && len(d.Messages) > 0 {
			if d.Flight != nil {
				until = d.Flight.Over
			}
			hold(d.Conn.Session, d.Messages[0], until)
		}
	}
	for _, m := range j.Messages {
		for _, to := range m.Topic.Audience[:min(len(m.Topic.Audience), mostListeners)] {
			if to.Received(m.Content) == nil && j.mayVanish(m, to) {
				changes[to] = append(changes[to], change{m.At, 1}, change{never, -1})
			}
		}
	}
	until := map[*session]place{}
	for to, list := range changes {
		slices.SortStableFunc(list, func(a, b change) int { return cmp.Compare(a.at, b.at) })
		held := 0
		for _, c := range list {
			if held >= j.queueRoom() {
				until[to] = c.at
			}
			held += c.by
		}
	}
	return until
}

// sharers returns the other Sessions that may have one queue with a member of a group.
func (j *judge) sharers(m *message, member *session) (list []*session) {
	inGroup := func(s *session) bool {
		return slices.ContainsFunc(m.Topic.Filters(s), func(f *filter) bool { return f.Shared })
	}
	if len(m.Topic.Audience) > mostListeners || !inGroup(member) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(m.Topic.Audience), func(s *session) bool { return s == member || !inGroup(s) })
}

// mayVanish tells whether a message may be queued for a Session and then rightly never come.
func (j *judge) mayVanish(m *message, to *session) bool {
	subs, ok := transcript.During(m.Topic.Filters(to), m.At, never)
	return !ok || slices.ContainsFunc(subs, func(s *subscription) bool {
		return !j.hasToArrive(m) || m.Taken == never || m.Expires() || s.QoS == 0 || s.Until < never || !j.fits(m, s)
	})
}
