package ledger

import (
	"fmt"
	"math/bits"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/words"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Finish ends the history, and reports as lost what is still owed to an audience that has
// waited for it. It returns how many deliveries are missing at the others.
func (t *Topic) Finish(now time.Duration, waited func(audience int) bool) (undecided int) {
	for _, s := range t.streams {
		for _, m := range s.recent {
			t.Excused += m.excusedLosses()
		}
		for _, m := range s.open {
			t.Excused += m.excusedLosses()
			for i := range t.audiences {
				switch {
				case !m.acknowledged || m.owed&(1<<i) == 0:
				case waited(i):
					t.lost(i, m, now)
				default:
					undecided++
				}
			}
		}
	}
	return undecided
}

func (m *message) excusedLosses() int64 {
	if !m.acknowledged {
		return 0
	}
	return int64(bits.OnesCount64(uint64(m.excused &^ m.got)))
}

func (t *Topic) lost(audience int, m *message, now time.Duration) {
	to, qos := t.audiences[audience], t.streams[m.Stream].qos
	r, reaches, until := lostMessage, "the subscription ", now
	observed := fmt.Sprintf("it did not arrive in %s", rounded(now-m.at))
	var marks []Event
	if later := m.first[audience]; later.n > 0 {
		observed += fmt.Sprintf(", and message %d did, which was published after it", later.n)
		marks, until = append(marks, later.Event), later.At
	}
	if to.Shared {
		// What nobody has got was not lost by the group.
		if reaches = "one member of "; m.got != 0 {
			r = sharedLost
		}
	}
	conn := to.members[0].suback[0].Conn
	for _, e := range slices.Concat(m.events, marks) {
		if e.Conn != nil && e.At <= until && among(to.members, e.Conn) {
			conn = e.Conn
		}
	}
	ack, fault := m.acknowledgement(), m.circumstance(to.members, until)
	if to.silentSince.Kind != 0 && ack.At > to.silentSince.At {
		r, fault, marks = r.inRestart(), to.silentSince.Fault, append(marks, to.silentSince)
		observed += "; nothing that was published since the restart has arrived, although the Session was present"
	}
	missing := Event{At: max(until, ack.At), Conn: conn, Kind: Missing, Bytes: []byte("PUBLISH with " + t.named(m.ID)), Role: wire.RoleMissing}
	t.report(r, to.members[0].Version, func(v *Violation) {
		v.Expected = fmt.Sprintf("%s, published at QoS %d, reaches %s%s", t.named(m.ID), qos, reaches, words.Quote(to.Filter))
		v.Observed, v.Trace = observed, t.evidence(m, to.members, until, append(marks, ack, missing)...)
	}).note(fault)
}

func rounded(d time.Duration) time.Duration { return d.Round(100 * time.Millisecond) }
