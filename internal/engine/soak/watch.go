package soak

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/internal/engine/soak/ledger"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
)

// ending is how a run ended.
type ending struct {
	load, drained time.Duration // how long the load lasted, and when the drain ended
	interrupted   bool
	stuck         bool              // the load ended early, for lack of progress
	incident      *supervisor.Fault // the broker died or stalled
	hookFailed    string            // it was not restarted
	waited        map[*client]bool  // the broker served them while nothing else happened
	undecided     int               // deliveries and acknowledgements that are missing at the others
}

// watch is the state of the loop that leads a run from its load through its drain.
type watch struct {
	*run
	ending
	tick time.Duration

	steps int64
	// quiet is for how long nothing has happened on a broker that serves, and sick for how long
	// on one that does not. They count ticks, so a machine that was suspended has not waited.
	quiet, sick time.Duration
	quietSince  time.Duration
	unasked     time.Duration // since the last control round trip or progress
	fault       *supervisor.Fault
	nudged      bool // and nothing was delivered since
	delivered   int64

	recess

	restartAt       time.Duration
	restartMessages int64
}

// watch returns when everything is delivered, or nothing more will be.
func (r *run) watch(ctx context.Context) ending {
	w := &watch{run: r, tick: min(r.Target.Timeout/10, 50*time.Millisecond)}
	w.scheduleRestart(0, 0)
	for pause(ctx, w.tick) && w.step(ctx) {
	}
	w.interrupted = ctx.Err() != nil
	w.stuck = w.loading.Load()
	w.endLoad()
	w.drained = r.now()
	return w.ending
}

func (w *watch) endLoad() {
	if w.loading.Swap(false) || w.paused {
		w.load = w.loaded()
	}
}

// step reports whether the run goes on.
func (w *watch) step(ctx context.Context) bool {
	s := w.survey()
	restartDue := len(w.restartFaults()) > 0 && (w.now() >= w.restartAt || s.Acknowledged >= w.restartMessages)
	restarts := restartDue && w.mayRestart(s)
	enough := w.Messages > 0 && s.Acknowledged >= w.Messages && !(restarts && len(w.restarts) == 0)
	if !w.paused && (w.loaded() >= w.Duration || enough) {
		if w.loading.Load() && restartDue && !restarts {
			w.note("A restart was left out, because it could have excused the loss of an overdue message.")
		}
		w.endLoad()
	}
	if s.steps != w.steps {
		w.steps, w.quiet, w.sick, w.unasked, w.quietSince, w.fault = s.steps, 0, 0, 0, w.now(), nil
		w.nudged = w.nudged && s.Delivered == w.delivered
	}
	if !w.serves(ctx) {
		return false
	}
	switch loading := w.loading.Load(); {
	case w.paused && !s.missing:
		w.resumeLoad()
	case !loading && s.missing && w.repeatsLosses():
		w.giveUp(func(*client) bool { return true })
	case !loading && !s.pending && w.online.Load() == int64(len(w.clients)):
		return w.quiet+w.sick < w.moment() // a duplicate may follow the last message
	case loading && restarts:
		return w.restartNow(ctx, s.Acknowledged)
	case loading && w.needsRecess(s, restartDue):
		w.pauseLoad()
	case w.quiet >= w.patience/2 && !w.nudged:
		w.nudged, w.delivered = true, s.Delivered
		w.nudge()
	case w.quiet >= w.patience:
		// A client that has only just connected has not waited yet.
		waited := map[*client]bool{}
		for _, c := range w.clients {
			if w.hasWaited(c) {
				waited[c] = true
			}
		}
		switch {
		case len(waited) < len(w.clients) && w.quiet < 2*w.patience:
		case w.paused:
			w.decideRecess(waited)
		default:
			w.waited = waited
			return false
		}
	}
	return true
}

// serves counts the time without progress, and reports false once the broker has died or stalled.
func (w *watch) serves(ctx context.Context) bool {
	w.incident = w.supervisor.Death()
	if w.incident != nil {
		return false
	}
	spent := w.tick
	if w.unasked += w.tick; w.unasked >= w.Target.Timeout || w.refused.Swap(false) {
		asked, wait := w.now(), max(w.Target.Timeout, w.patience/8)
		w.unasked = 0
		w.fault = w.supervisor.RoundTrip(ctx, wait)
		spent += min(w.now()-asked, wait)
	}
	if w.fault == nil || w.fault.Full() {
		w.quiet += spent
		return true
	}
	if w.sick += spent; ctx.Err() == nil && (w.fault.State == supervisor.Dead || w.sick >= w.patience) {
		w.incident = w.fault
	}
	return w.incident == nil
}

// hasWaited reports whether the broker has served a client since the last progress.
func (w *watch) hasWaited(c *client) bool { return time.Duration(c.served.Load()) > w.quietSince }

// nudge has the subscribers that miss a message resume their Sessions: a message that arrives
// then was late, and is not lost.
func (w *watch) nudge() {
	for _, c := range w.cells {
		c.locked(func() {
			for i, members := range c.audiences {
				unfit := func(s *subscriber) bool { return !s.persistent || !w.hasWaited(s.client) }
				if slices.ContainsFunc(members, unfit) || !c.ledger.Awaited(i) {
					continue
				}
				for _, s := range members {
					s.nudged.Store(true)
					s.poke()
				}
			}
		})
	}
}

// Restarts divide the load into restartParts, and follow each other after maxRestartInterval at most.
const (
	restartParts       = 3
	maxRestartInterval = 20 * time.Second
)

func (w *watch) scheduleRestart(took time.Duration, acknowledged int64) {
	w.restartAt, w.restartMessages = w.now()+max(min(w.Duration/restartParts, maxRestartInterval), took), math.MaxInt64
	if w.Messages > 0 {
		w.restartMessages = acknowledged + w.Messages/restartParts
	}
}

func (r *run) restartFaults() []Fault {
	return slices.DeleteFunc([]Fault{ledger.Restart, ledger.Kill}, func(f Fault) bool { return !slices.Contains(r.Faults, f) })
}

// mayRestart puts a restart off while a message is overdue: that may be lost, and the restart
// would excuse it.
func (w *watch) mayRestart(s survey) bool {
	return w.Durable || !s.pending || w.now()-s.oldest < w.Target.Timeout
}

func (w *watch) restartNow(ctx context.Context, acknowledged int64) bool {
	faults, began := w.restartFaults(), w.now()
	if err := w.restart(ctx, faults[len(w.restarts)%len(faults)]); err != nil {
		if ctx.Err() == nil {
			w.hookFailed = message.Of(err)
		}
		return false
	}
	w.steps = -1
	w.scheduleRestart(w.now()-began, acknowledged)
	return true
}

// judge ends the histories. Only a client that has waited can miss something.
func (r *run) judge(end *ending) {
	for _, c := range r.cells {
		if c.ledger.Acknowledged == 0 && !end.interrupted {
			r.note("On some topics no message was acknowledged.")
		}
		end.undecided += c.ledger.Finish(end.drained, c.everyMember(func(c *client) bool { return end.waited[c] }))
		for _, v := range c.ledger.Violations() {
			r.add(v)
		}
		for _, p := range c.publishers {
			if !end.waited[p.client] {
				end.undecided += len(p.flights)
			} else if v := p.unanswered(end.drained); v != nil {
				r.add(v)
			}
		}
	}
}
