package soak

import (
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/soak/ledger"
)

// recess is a pause of the load that decides whether overdue messages are lost. Undecided, they
// would block their streams and put off all restarts. The rules are those of the final drain.
type recess struct {
	paused    bool
	pausedAt  time.Duration
	uncounted time.Duration      // the pauses that took the whole patience, which extend the test
	futile    bool               // a pause has left messages undecided
	losses    []ledger.Violation // that earlier pauses have found
}

// loaded returns how much of the duration has passed.
func (w *watch) loaded() time.Duration { return w.now() - w.began - w.uncounted }

func (w *watch) needsRecess(s survey, restartDue bool) bool {
	overdue := w.patience / 4
	if restartDue {
		overdue = w.Target.Timeout
	}
	return s.missing && !w.futile && w.now()-s.oldestMissing >= overdue
}

func (w *watch) pauseLoad() {
	w.loading.Store(false)
	w.paused, w.pausedAt = true, w.now()
}

func (w *watch) resumeLoad() {
	w.paused, w.nudged, w.steps = false, false, -1
	w.startLoad()
}

// decideRecess ends a pause in which nothing has happened for the whole patience.
func (w *watch) decideRecess(waited map[*client]bool) {
	w.giveUp(func(c *client) bool { return waited[c] })
	if w.futile = w.survey().missing; w.futile {
		w.note("The broker did not serve some subscribers that missed messages, so their topics may have been idle.")
	}
	took := w.now() - w.pausedAt
	w.uncounted += took
	w.restartAt += took
	w.note("The load paused until missing messages counted as lost. That wait is not part of --duration.")
	w.resumeLoad()
}

// repeatsLosses reports whether the broker is idle, and a longer wait could add no finding.
func (w *watch) repeatsLosses() bool {
	repeats := w.quiet >= w.Target.Timeout+w.Target.ResumeDelay && w.online.Load() == int64(len(w.clients))
	for _, c := range w.cells {
		c.locked(func() { repeats = repeats && c.ledger.MissesOnly(w.losses) })
	}
	return repeats
}

// giveUp reports the missing messages of the subscribers that have waited as lost.
func (w *watch) giveUp(waited func(*client) bool) {
	w.losses = nil
	for _, c := range w.cells {
		c.lock()
		for _, audience := range c.ledger.GiveUp(c.clock, c.everyMember(waited)) {
			for _, s := range c.audiences[audience] {
				s.subscribeAgain()
			}
		}
		for _, v := range c.ledger.Violations() {
			if v.Loss() {
				w.losses = append(w.losses, *v)
			}
		}
		c.unlock()
	}
}

// everyMember turns a condition on a client into one on an audience.
func (c *cell) everyMember(holds func(*client) bool) func(audience int) bool {
	return func(audience int) bool {
		return !slices.ContainsFunc(c.audiences[audience], func(s *subscriber) bool { return !holds(s.client) })
	}
}
