package ledger

import (
	"fmt"
	"iter"
	"math/bits"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/words"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Finish ends the history, and reports as lost what is still owed to an audience that has
// waited for it. It returns how many deliveries are missing at the others.
func (t *Topic) Finish(now time.Duration, waited func(audience int) bool) (undecided int) {
	t.GiveUp(now, waited)
	for range t.missing() {
		undecided++
	}
	for _, s := range t.streams {
		for _, m := range slices.Concat(s.recent, s.open) {
			t.Excused += m.excusedLosses()
		}
	}
	return undecided
}

// missing yields each acknowledged message with each audience that it is still owed to.
func (t *Topic) missing() iter.Seq2[*message, int] {
	return func(yield func(*message, int) bool) {
		for _, s := range t.streams {
			for _, m := range slices.Clone(s.open) {
				for i := range t.audiences {
					if m.acknowledged && m.owed&(1<<i) != 0 && !yield(m, i) {
						return
					}
				}
			}
		}
	}
}

// OldestMissing is Oldest for the messages that are acknowledged.
func (t *Topic) OldestMissing() (at time.Duration, found bool) {
	for m := range t.missing() {
		if !found || m.at < at {
			at, found = m.at, true
		}
	}
	return at, found
}

// MissesOnly reports whether the loss of each missing message would repeat one of some violations.
func (t *Topic) MissesOnly(known []Violation) bool {
	for m, i := range t.missing() {
		r := t.lossRule(i, m)
		statement := r.statement(t.audiences[i].members[0].Version)
		if !slices.ContainsFunc(known, func(v Violation) bool { return v.Cause == r.cause && v.Statement == statement }) {
			return false
		}
	}
	return true
}

// GiveUp reports as lost what is still owed to an audience that has waited for it, so that the
// streams can go on. It returns the audiences that got no later message either. They may have
// lost a subscription, and their members have to subscribe again.
func (t *Topic) GiveUp(now time.Duration, waited func(audience int) bool) (silent []int) {
	for m, i := range t.missing() {
		if !waited(i) {
			continue
		}
		t.lost(i, m, now)
		if m.first[i].n == 0 && !slices.Contains(silent, i) {
			silent = append(silent, i)
		}
		t.waive(i, m)
	}
	for _, i := range silent {
		for _, member := range t.audiences[i].members {
			member.subscribed = false
		}
	}
	return silent
}

// waive stops waiting for a message at an audience. It may still arrive there once, in any order.
func (t *Topic) waive(audience int, m *message) {
	s := t.streams[m.Stream]
	m.owed &^= 1 << audience
	m.unordered, s.unsettled = true, max(s.unsettled, m.N+1)
	t.retire(m)
}

// silencedBy returns a restart that preceded a message, if its subscription has got nothing since.
func (t *Topic) silencedBy(audience int, m *message) (restart Event, found bool) {
	restart = t.audiences[audience].silentSince[t.streams[m.Stream].topic]
	return restart, restart.Kind != 0 && m.acknowledgement().At > restart.At
}

func (t *Topic) lossRule(audience int, m *message) rule {
	r := lostMessage
	if Shared(t.filter(audience, m.ID)) && m.got != 0 { // a message that nobody has got was not lost by the group
		r = sharedLost
	}
	if _, silenced := t.silencedBy(audience, m); silenced {
		return r.inRestart()
	}
	return r
}

func (m *message) excusedLosses() int64 {
	if !m.acknowledged {
		return 0
	}
	return int64(bits.OnesCount64(uint64(m.excused &^ m.got)))
}

func (t *Topic) lost(audience int, m *message, now time.Duration) {
	to, qos := t.audiences[audience], t.streams[m.Stream].qos
	filter, reaches, until := t.filter(audience, m.ID), "the subscription ", now
	observed := fmt.Sprintf("it did not arrive in %s", rounded(now-m.at))
	var marks []Event
	if later := m.first[audience]; later.n > 0 {
		observed += fmt.Sprintf(", and message %d did, which was published after it", later.n)
		marks, until = append(marks, later.Event), later.At
	}
	if Shared(filter) {
		reaches = "one member of "
	}
	conn := to.members[0].suback[0].Conn
	for _, e := range slices.Concat(m.events, marks) {
		if e.Conn != nil && e.At <= until && among(to.members, e.Conn) {
			conn = e.Conn
		}
	}
	ack, fault := m.acknowledgement(), m.circumstance(to.members, until)
	if restart, silenced := t.silencedBy(audience, m); silenced {
		fault, marks = restart.Fault, append(marks, restart)
		observed += "; nothing that was published since the restart has arrived, although the Session was present"
	}
	missing := Event{At: max(until, ack.At), Conn: conn, Kind: Missing, Bytes: []byte("PUBLISH with " + t.named(m.ID)), Role: wire.RoleMissing}
	missing.Awaited = wire.PUBLISH
	t.report(t.lossRule(audience, m), to.members[0].Version, func(v *Violation) {
		v.Expected = fmt.Sprintf("%s, published at QoS %d, reaches %s%s", t.named(m.ID), qos, reaches, words.Quote(filter))
		v.Observed, v.Trace = observed, t.evidence(m, to.members, until, append(marks, ack, missing)...)
	}).note(fault)
}

func rounded(d time.Duration) time.Duration { return d.Round(100 * time.Millisecond) }
