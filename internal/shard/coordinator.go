package shard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/internal/preflight"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// coordinator runs checks in children and collects their reports. One goroutine
// owns all of it; workers and the liveness probe send it events.
type coordinator struct {
	Options
	limit    time.Duration // of one check without a sign of life; 0 is specLimit
	childArg string        // of a child; "" is runArg

	checks     map[string]Check
	scheduler  *scheduler
	seenTypes  *seenTypes
	liveness   *liveness
	workers    map[*worker]bool
	events     chan event
	batches    int
	crowded    bool            // the broker takes fewer clients than there were
	rejections map[string]int  // how often a check was rejected for want of capacity
	died       map[string]bool // checks that run alone because a child died
	repeated   map[string]bool
	results    map[string]types.SpecReport
	stop       string // why it ends early
	stopAt     time.Time
}

// run runs all checks, or as many as it gets to, and returns their reports.
func (c *coordinator) run(ctx context.Context, checks []Check) []types.SpecReport {
	c.checks = make(map[string]Check, len(checks))
	for _, ch := range checks {
		c.checks[ch.Name] = ch
	}
	c.scheduler = newScheduler(checks, c.Procs, c.Shuffle, c.Seed)
	c.seenTypes = newSeenTypes()
	c.liveness = newLiveness(c.Alive)
	c.workers = map[*worker]bool{}
	c.events = make(chan event, MaxProcs)
	c.died, c.repeated, c.rejections = map[string]bool{}, map[string]bool{}, map[string]int{}
	c.results = map[string]types.SpecReport{}

	tick := time.NewTicker(silentAfter / 2)
	defer tick.Stop()
	bound := time.NewTimer(c.Bound)
	defer bound.Stop()
	interrupt, abort := ctx.Done(), c.Abort
	for c.dispatch(); len(c.workers) > 0 || c.liveness.busy(); c.dispatch() {
		select {
		case ev := <-c.events:
			c.handle(ev)
		case err := <-c.liveness.results:
			c.settle(err)
		case now := <-tick.C:
			c.supervise(now)
		case <-bound.C:
			c.end(fmt.Sprintf("the run reached its limit of %s", c.Bound))
		case <-interrupt:
			interrupt = nil
			c.end(StopInterrupted)
		case <-abort:
			abort = nil
			c.end(StopInterrupted)
			c.killAll()
			c.liveness.abandon()
		}
	}
	c.confirmAlive(ctx)
	c.account()
	var out []types.SpecReport
	for _, ch := range checks {
		if r, ok := c.results[ch.Name]; ok {
			out = append(out, r)
		}
	}
	return out
}

// dispatch gives work to workers, and lets those go for which there is none.
func (c *coordinator) dispatch() {
	c.scheduler.silent, c.scheduler.resting = c.silent(time.Now()), c.resting()
	for c.stop == "" && !c.leaving() {
		k, checks, ok := c.scheduler.next()
		if !ok {
			break
		}
		w, err := c.idle(k)
		if err != nil {
			c.scheduler.again(k, checks...)
			c.end(err.Error())
			break
		}
		c.give(w, k, checks)
	}
	last := c.scheduler.running[serial] > 0 || c.scheduler.left() == 0 && c.scheduler.busy() == 0
	if c.stop != "" || last || c.leaving() {
		for w := range c.workers {
			if !w.busy {
				w.finish()
			}
		}
	}
}

// A check that has something to do is rarely silent for longer than silentAfter, and
// rarely for longer than starvedFor where it has to share the CPUs with all others.
const (
	silentAfter = 50 * time.Millisecond
	starvedFor  = 400 * time.Millisecond
)

// silent counts the children whose ordinary check waits for the broker, as far as can
// be told from outside: they leave the CPUs to others. On a broker that has kept
// nobody waiting so far, a check that is late more likely waits for a CPU, and each
// further child would make more of them late.
func (c *coordinator) silent(now time.Time) int {
	after := starvedFor
	if c.seenTypes.expiredWaits() >= unseenAfter || c.scheduler.mean > starvedFor/2 {
		after = silentAfter
	}
	n := 0
	for w := range c.workers {
		if w.busy && w.kind == plain && w.current != "" && now.Sub(w.heard) > after {
			n++
		}
	}
	return n
}

// longestTimer is the longest timer that an ordinary check sets.
const longestTimer = 3 * time.Second

// resting counts the children whose check waits for what does not come, such as the end
// of a connection: no timer takes so long, nor does a server that answers late. Beside
// them another has the broker nearly for itself. None may wait while the broker is restarted.
func (c *coordinator) resting() int {
	n := 0
	for w := range c.workers {
		if w.busy && w.kind != serial && c.Restart == nil && time.Since(w.heard) > max(longestTimer, 3*c.Target.Timeout) {
			n++
		}
	}
	return n
}

// idle returns a worker without work for a kind of batch: a new one for a lone check or
// where there is no other. Of the others it takes the one that has just had a batch of
// that kind, so that ordinary checks stay with a few whose memory has grown to fit them.
func (c *coordinator) idle(k kind) (*worker, error) {
	var best *worker
	for w := range c.workers {
		switch {
		case w.busy || w.finished:
		case k == lone:
			w.finish()
		case best == nil, w.kind == k && (best.kind != k || w.heard.After(best.heard)):
			best = w
		}
	}
	if best != nil {
		return best, nil
	}
	w, err := startWorker(cmp.Or(c.childArg, runArg), c.events)
	if err == nil {
		c.workers[w] = true
	}
	return w, err
}

func (c *coordinator) give(w *worker, k kind, checks []Check) {
	c.batches++
	w.kind, w.busy, w.current, w.heard = k, true, "", time.Now()
	w.began, w.asked = w.heard, false
	w.pending = map[string]bool{}
	for _, ch := range checks {
		w.pending[ch.Name] = true
	}
	c.scheduler.running[k]++
	target := c.Target
	// A number of its own for each batch: its topics and Client Identifiers
	// occur nowhere else in the run.
	target.Shard, w.shard = c.batches, c.batches
	w.unseen = c.seenTypes.unseen()
	target.Unseen = w.unseen
	w.send(order{Batch: &batch{
		Target: target, Names: names(checks), Version: checks[0].Version, Sections: sectionsOf(checks),
		Seed: c.Seed, Shuffle: c.Shuffle, Restart: c.Restart != nil,
	}})
}

// handle takes in what a child sent.
func (c *coordinator) handle(ev event) {
	w := ev.w
	w.heard = time.Now()
	switch {
	case ev.exited:
		c.exited(w, ev.err)
	case ev.line.Spec != nil:
		c.reported(w, ev.line.Spec.report())
	case ev.line.Start != "":
		w.current = ev.line.Start
	case ev.line.Gave != 0:
		if ev.line.Gave == w.shard {
			c.takeBack(w, w.current)
		}
	case ev.line.Ask != "":
		w.send(order{Answer: c.answer(ev.line)})
	case ev.line.Fault != "":
		w.cause = ev.line.Fault
	}
	if ev.line.Done {
		if w.asked {
			c.takeBack(w, "")
		}
		c.release(w, "the process ended without running it")
	}
}

// answer does what a child asks for. The broker is gone meanwhile by request,
// so nothing else goes on: the check is a serial one.
func (c *coordinator) answer(l line) *answer {
	err := errors.New("unknown request " + l.Ask)
	switch l.Ask {
	case askRestart:
		if err = errors.New("there is no way to restart the broker"); c.Restart != nil && c.stop == "" {
			if err = c.Restart(l.Kill); err != nil && !errors.Is(err, context.Canceled) && !errors.Is(err, context.DeadlineExceeded) {
				c.gone(fmt.Errorf("it did not start again: %w", err))
			}
		}
	case askAlive:
		ctx, cancel := context.WithTimeout(context.Background(), c.Target.Timeout+probe.DefaultTimeout)
		defer cancel()
		if err = nil; c.Alive != nil {
			err = c.Alive(ctx)
		}
	}
	if err != nil {
		return &answer{Error: err.Error()}
	}
	return &answer{}
}

// reported takes in the report of a check. One that does not speak for the
// broker waits until the broker is known to be alive.
func (c *coordinator) reported(w *worker, r types.SpecReport) {
	name := r.FullText()
	if !w.pending[name] {
		return
	}
	delete(w.pending, name)
	w.current = ""
	c.scheduler.took(w.kind, r.RunTime)
	if c.stop != "" && (r.State.Is(types.SpecStateInterrupted|types.SpecStateAborted) || c.stop == StopGone) {
		if c.stop != StopInterrupted {
			c.commit(overrule(r, reports.Inconclusive, c.stop))
		}
		return
	}
	if w.cause != "" && r.State.Is(types.SpecStateInterrupted) {
		c.commit(overrule(r, reports.Error, w.cause))
		return
	}
	again := c.seenTypes.add(name, waitsOf(r), w.unseen)
	switch reports.Judge(r, c.Strict) {
	case reports.Fail, reports.Warn, reports.Error, reports.Inconclusive:
		r, turned := c.overCapacity(r)
		if turned {
			c.retract(name)
			again = slices.DeleteFunc(again, func(other string) bool { return other == name })
			c.seenTypes.forget(name)
		} else {
			c.liveness.hold(r)
		}
	default:
		c.commit(r)
	}
	for _, name := range again {
		if !c.repeated[name] && c.stop == "" {
			c.repeated[name] = true
			c.retract(name)
		}
	}
}

// retract takes a result back and runs its check again.
func (c *coordinator) retract(name string) {
	c.liveness.drop(name)
	if r, ok := c.results[name]; ok {
		delete(c.results, name)
		c.Progress.Undone(c.checks[name], reports.Judge(r, c.Strict))
	}
	c.again(plain, c.checks[name])
}

// again has a check run once more: a serial one stays serial.
func (c *coordinator) again(k kind, ch Check) {
	if ch.Serial {
		k = serial
	}
	c.scheduler.again(k, ch)
}

// settle takes in whether the broker is alive.
func (c *coordinator) settle(err error) {
	held := c.liveness.release(err == nil)
	if err == nil {
		for _, r := range held {
			c.commit(r)
		}
		return
	}
	if errors.Is(err, preflight.ErrRejected) && c.stop == "" && c.throttle() {
		for _, r := range held {
			c.retract(r.FullText())
		}
		return
	}
	c.gone(err)
	for _, r := range held {
		c.commit(overrule(r, reports.Inconclusive, StopGone))
	}
}

func (c *coordinator) commit(r types.SpecReport) {
	c.results[r.FullText()] = r
	c.Progress.Done(c.checks[r.FullText()], reports.Judge(r, c.Strict))
}

// release ends the batch of a worker. What it has not reported is run again,
// one by one, and what ends its child then as well is an error.
func (c *coordinator) release(w *worker, how string) {
	if !w.busy {
		return
	}
	w.busy = false
	c.scheduler.running[w.kind]--
	left := slices.Sorted(maps.Keys(w.pending))
	w.pending = nil
	if c.stop != "" {
		return // accounted for at the end
	}
	for _, name := range left {
		ch := c.checks[name]
		hung := w.cause != "" && name == w.current
		if c.died[name] || hung {
			if hung {
				how = w.cause
			}
			c.commit(placeholder(ch, reports.Error, how))
			continue
		}
		c.died[name] = true
		c.again(lone, ch)
	}
	w.current = ""
}

// takeBack puts what a worker has not begun into the queue again, all but the check
// that it may be running.
func (c *coordinator) takeBack(w *worker, running string) {
	if c.stop != "" || w.cause != "" {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(w.pending)) {
		if name != running {
			c.scheduler.again(w.kind, c.checks[name])
			delete(w.pending, name)
		}
	}
}

// exited takes in that a child has ended.
func (c *coordinator) exited(w *worker, err error) {
	how := "the check ended its process"
	if err != nil {
		how += ": " + err.Error()
	}
	if log := strings.TrimSpace(w.log.String()); log != "" {
		how += "\n" + log
	}
	c.release(w, how)
	delete(c.workers, w)
}
