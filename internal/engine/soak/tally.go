package soak

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/soak/ledger"
)

// tally is what the clients have found and counted apart from the ledgers.
type tally struct {
	mu         sync.Mutex
	violations []*ledger.Violation
	notes      []string

	faults       counts // by kind
	sessionsLost counts // by what preceded it
	refusals     counts // by Reason Code
	drops        counts // connections that ended unasked, by how

	firstDrop sync.Once
}

type counts map[string]int64

// maxKinds bounds the notes, and the keys of counts, which may hold what a broker sent.
const maxKinds = 20

func (t *tally) count(in *counts, key string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if *in == nil {
		*in = counts{}
	}
	if _, known := (*in)[key]; !known && len(*in) >= maxKinds {
		key = "other"
	}
	(*in)[key]++
}

func (c counts) total() (n int64) {
	for _, count := range c {
		n += count
	}
	return n
}

// note adds a sentence to the report, once.
func (t *tally) note(format string, args ...any) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if text := fmt.Sprintf(format, args...); len(t.notes) < maxKinds && !slices.Contains(t.notes, text) {
		t.notes = append(t.notes, text)
	}
}

// add records a violation. Of one statement and cause the clearest is kept, and all are counted.
func (t *tally) add(v *ledger.Violation) {
	t.mu.Lock()
	defer t.mu.Unlock()
	i := slices.IndexFunc(t.violations, func(old *ledger.Violation) bool { return old.Statement == v.Statement && old.Cause == v.Cause })
	if i < 0 {
		t.violations = append(t.violations, v)
		return
	}
	kept, other := t.violations[i], v
	if v.Clearer(kept) {
		kept, other = v, kept
	}
	kept.Times += other.Times
	for fault, n := range other.Around {
		kept.Around[fault] += n
	}
	t.violations[i] = kept
}

// dropped counts a connection that ended without a fault.
func (c *client) dropped(why error) {
	switch r := c.run; {
	case r.begun.Load() != c.restarts:
	case why == errSilent:
		r.count(&r.drops, "for an unanswered PINGREQ")
	default:
		r.count(&r.drops, "by the broker")
		r.firstDrop.Do(c.noteDrop)
	}
}

// noteDrop gives an example of a connection that the broker has closed. The specification permits that.
func (c *client) noteDrop() {
	last := map[ledger.Kind]string{}
	events := ledger.Trace(append(slices.Clone(c.latest[:]), c.left)...)
	for i, shown := range traceOf(events, c.run.privacy()) {
		last[events[i].Kind] = c.run.shortened(shown.Text)
	}
	c.run.note("The broker closed connections of valid clients, first that of %s after %s. Last sent: %s. Last received: %s.",
		c.link.conn.Name, c.left.At.Round(time.Millisecond), last[ledger.Sent], last[ledger.Received])
}

// survey is the state of all topics.
type survey struct {
	ledger.Counts
	steps         int64
	pending       bool          // a message is unacknowledged or undelivered
	oldest        time.Duration // when the oldest of those was published
	missing       bool          // an acknowledged message is undelivered
	oldestMissing time.Duration
	violations    int // instances so far
}

func (r *run) survey() (s survey) {
	for _, c := range r.cells {
		c.locked(func() {
			n := c.ledger.Counts
			s.Acknowledged += n.Acknowledged
			s.Indeterminate += n.Indeterminate
			s.Delivered += n.Delivered
			s.Repeated += n.Repeated
			s.Excused += n.Excused
			s.steps += c.steps
			if at, found := c.ledger.Oldest(); found && (!s.pending || at < s.oldest) {
				s.pending, s.oldest = true, at
			}
			if at, found := c.ledger.OldestMissing(); found && (!s.missing || at < s.oldestMissing) {
				s.missing, s.oldestMissing = true, at
			}
			for _, v := range c.ledger.Violations() {
				s.violations += v.Times
			}
		})
	}
	return s
}
