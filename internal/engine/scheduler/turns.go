package scheduler

import (
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// turns lets second runs and the last checks have the broker one after the other. The
// next begins when one has ended and a control round trip has followed. Most end within
// their turn; one that does not is waiting, and goes on doing so beside the next, since
// the waits of a broken broker would add up to many minutes.
type turns struct {
	whose  string        // the last check whose turn it is
	ends   time.Time     // of the current turn
	alone  bool          // the current check shares the broker with nobody, however long it takes
	loaded bool          // the current check is a family, which keeps the broker busy
	since  time.Time     // when the first of the last checks began
	spent  time.Duration // expected of the second runs that were given the broker alone
}

const (
	// secondTurn is enough for the packets of a check on a broker nearby.
	secondTurn = 25 * time.Millisecond
	// secondWidth is how many second runs may wait at a time.
	secondWidth = 32
	// quietWidth is how many ordinary checks may still be waiting when they begin.
	quietWidth = 16
	// overdue is the lag of a control round trip at which no turn begins.
	overdue = 100 * time.Millisecond
)

// Budgets, in timeouts.
const (
	lastTurns  = 20 // for the turns of all last checks
	aloneLimit = 20 // for second runs of last checks that are strictly alone
)

// quiet tells whether the ordinary checks are done, but for a few in a long wait.
func (c *coordinator) quiet(now time.Time) bool {
	if d := c.queues; d.left(plain, timing, family, lone) > 0 || d.running[plain]+d.running[timing] > quietWidth {
		return false
	}
	for w := range c.workers {
		if w.busy && w.kind.ordinary() && (len(w.pending) > 1 || c.loads(w, now) || now.Sub(w.heard) < c.Target.Timeout/2) {
			return false
		}
	}
	return true
}

// nextTurn takes the check whose turn it is out of its queue.
func (c *coordinator) nextTurn(now time.Time) (k kind, batch []Check, ok bool) {
	d, t := c.queues, &c.turns
	idle := d.busy() == 0 && len(c.watch.held) == 0
	if !c.quiet(now) || c.lag(now) > overdue+c.Investigator.Idle || !idle && (t.alone || now.Before(t.ends)) {
		return 0, nil, false
	}
	if d.left(second) > 0 {
		if d.running[second] >= secondWidth || d.running[last] > 0 {
			return 0, nil, false
		}
		t.ends, t.alone = now.Add(secondTurn), false
		return second, d.take(second, 1), true
	}
	if d.left(last) == 0 || d.left(postponed) > 0 {
		return 0, nil, false
	}
	next := d.waiting[last][0]
	alone := c.needsAlone(next)
	if c.capacity.crowded && c.isolation.solitary(next.Name) {
		d.room = 1 // idle children and control round trips have clients on the broker too
	}
	if alone && !idle || c.leaving() || c.precedes(next, now) {
		return 0, nil, false
	}
	if r := c.results[next.Name]; alone && r != nil {
		t.spent += r.facts.Duration * 3 / 2
	}
	if t.since.IsZero() || d.busy() > d.running[last] { // their waits are not of this budget
		t.since = now
	}
	budget := lastTurns * c.Target.Timeout
	share := max(budget-now.Sub(t.since), 0) / time.Duration(d.left(last))
	if next.Timing { // it is known to be waiting by then
		share = 0
	}
	t.ends, t.alone = now.Add(min(max(share, 2*secondTurn), c.Target.Timeout/4)), alone
	t.whose, t.loaded = next.Name, next.Family
	return last, d.take(last, 1), true
}

// precedes tells whether an ordinary check or its second run has to end before a last
// check begins. One that disrupts nobody may begin beside those in a long wait, and any
// beside a long wait on which no verdict depends. So may one that waits for a timer: all that
// it can do is stall the broker, which the control round trips show.
func (c *coordinator) precedes(next Check, now time.Time) bool {
	for w := range c.workers {
		mayHarm := next.Disruptive && !next.Timing && !c.onlyWarns(w) || !next.Disruptive && !next.Serial
		if w.busy && w.kind != last && (mayHarm || w.plays > 0 || now.Sub(w.heard) < c.Target.Timeout/2) {
			return true
		}
	}
	return slices.ContainsFunc(c.watch.held, func(a attempt) bool { return a.kind != last })
}

// onlyWarns tells whether a worker has the second run of a warning, which stays one whether
// the packet is missing again, late or in time.
func (c *coordinator) onlyWarns(w *worker) bool {
	r := c.results[w.current]
	return w.kind == second && r != nil && r.verdict == record.Warn && !c.limited(r) &&
		!slices.ContainsFunc(r.facts.Violations(), func(o record.Outcome) bool { return o.Verdict == record.Fail })
}

// needsAlone tells whether a last check must not run beside one that waits.
func (c *coordinator) needsAlone(ch Check) bool {
	switch {
	case c.isolation.solitary(ch.Name), ch.KillsBrokers, ch.Disruptive && ch.Family:
		return true
	case ch.Serial && c.Investigator.CanRestart(): // it may restart the broker
		return true
	}
	// The second run of a failure: the check beside it may be what failed the first.
	r := c.results[ch.Name]
	return r != nil && (r.verdict == record.Fail || len(r.facts.Validation.Judged) > 0) && c.purpose == regular && c.turns.spent < aloneLimit*c.Target.Timeout
}
