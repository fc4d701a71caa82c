package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// campaign runs checks in children and collects their reports. One goroutine
// owns all of it; workers and the watch over the broker send it events.
type campaign struct {
	target  probe.Target
	seed    int64
	shuffle bool
	strict  bool
	bound   time.Duration // of the whole campaign
	limit   time.Duration // of one check without a sign of life; 0 is specLimit
	alive   func(context.Context) error
	restart func(kill bool) error // nil: no hook
	show    *progress

	checks    map[string]check
	dealer    *dealer
	sightings *sightings
	watch     *watch
	workers   map[*worker]bool
	events    chan event
	batches   int
	crowded   bool            // the broker takes fewer clients than there were
	turns     map[string]int  // how often a check found no room
	died      map[string]bool // checks that run alone because a child died
	repeated  map[string]bool
	results   map[string]types.SpecReport
	stop      string // why it ends early
	stopAt    time.Time
}

// run runs all checks, or as many as it gets to, and returns their reports in
// the order of the suite. Signals interrupt it: the first makes the children
// clean up and end, a second at least half a second later kills them.
func (c *campaign) run(checks []check, procs int, signals <-chan os.Signal) []types.SpecReport {
	c.checks = make(map[string]check, len(checks))
	for _, ch := range checks {
		c.checks[ch.Name] = ch
	}
	c.dealer = newDealer(checks, procs, c.shuffle, c.seed)
	c.sightings = newSightings()
	c.watch = newWatch(c.alive)
	c.workers = map[*worker]bool{}
	c.events = make(chan event, maxChildren)
	c.died, c.repeated, c.turns = map[string]bool{}, map[string]bool{}, map[string]int{}
	c.results = map[string]types.SpecReport{}

	tick := time.NewTicker(silentAfter / 2)
	defer tick.Stop()
	bound := time.NewTimer(c.bound)
	defer bound.Stop()
	var lastSignal time.Time
	for c.deal(); len(c.workers) > 0 || c.watch.busy(); c.deal() {
		select {
		case ev := <-c.events:
			c.handle(ev)
		case err := <-c.watch.results:
			c.settle(err)
		case now := <-tick.C:
			c.supervise(now)
		case <-bound.C:
			c.end(fmt.Sprintf("the run reached its limit of %s", c.bound))
		case <-signals:
			now := time.Now()
			if lastSignal.IsZero() {
				c.end(stopInterrupted)
				lastSignal = now
			} else if now.Sub(lastSignal) >= 500*time.Millisecond {
				c.killAll()
				c.watch.abandon()
			}
		}
	}
	c.account()
	c.show.finish()
	var out []types.SpecReport
	for _, ch := range checks {
		if r, ok := c.results[ch.Name]; ok {
			out = append(out, r)
		}
	}
	return out
}

// deal gives work to workers, and lets those go for which there is none.
func (c *campaign) deal() {
	c.dealer.silent, c.dealer.resting = c.silent(time.Now()), c.resting()
	for c.stop == "" && !c.leaving() {
		k, checks, ok := c.dealer.next()
		if !ok {
			break
		}
		w, err := c.idle(k)
		if err != nil {
			c.dealer.again(k, checks...)
			c.end(err.Error())
			break
		}
		c.give(w, k, checks)
	}
	last := c.dealer.running[serial] > 0 || c.dealer.left() == 0 && c.dealer.busy() == 0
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
func (c *campaign) silent(now time.Time) int {
	after := starvedFor
	if c.sightings.inVain() >= unseenAfter || c.dealer.mean > starvedFor/2 {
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
func (c *campaign) resting() int {
	n := 0
	for w := range c.workers {
		if w.busy && w.kind != serial && c.restart == nil && time.Since(w.heard) > max(longestTimer, 3*c.target.Timeout) {
			n++
		}
	}
	return n
}

// idle returns a worker without work for a kind of batch: a new one for a lone check or
// where there is no other. Of the others it takes the one that has just had a batch of
// that kind, so that ordinary checks stay with a few whose memory has grown to fit them.
func (c *campaign) idle(k kind) (*worker, error) {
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
	c.batches++
	w, err := startWorker(c.batches, c.events)
	if err == nil {
		c.workers[w] = true
	}
	return w, err
}

func (c *campaign) give(w *worker, k kind, checks []check) {
	c.batches++
	w.kind, w.busy, w.current, w.heard = k, true, "", time.Now()
	w.began, w.asked = w.heard, false
	w.pending = map[string]bool{}
	for _, ch := range checks {
		w.pending[ch.Name] = true
	}
	c.dealer.running[k]++
	target := c.target
	// A number of its own for each batch: its topics and Client Identifiers
	// occur nowhere else in the run.
	target.Shard, w.shard = c.batches, c.batches
	w.unseen = c.sightings.unseen()
	target.Unseen = w.unseen
	w.send(order{Batch: &batch{
		Target: target, Names: names(checks), Versions: checks[0].Versions, Sections: sectionsOf(checks),
		Seed: c.seed, Shuffle: c.shuffle, Restart: c.restart != nil,
	}})
}

// handle takes in what a child sent.
func (c *campaign) handle(ev event) {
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
func (c *campaign) answer(l line) *answer {
	err := errors.New("unknown request " + l.Ask)
	switch l.Ask {
	case askRestart:
		if err = errors.New("there is no way to restart the broker"); c.restart != nil && c.stop == "" {
			err = c.restart(l.Kill)
		}
	case askAlive:
		ctx, cancel := context.WithTimeout(context.Background(), c.target.Timeout+probe.DefaultTimeout)
		defer cancel()
		if err = nil; c.alive != nil {
			err = c.alive(ctx)
		}
	}
	if err != nil {
		return &answer{Error: err.Error()}
	}
	return &answer{}
}

// reported takes in the report of a check. One that does not speak for the
// broker waits until the broker is known to be alive.
func (c *campaign) reported(w *worker, r types.SpecReport) {
	name := r.FullText()
	if !w.pending[name] {
		return
	}
	delete(w.pending, name)
	w.current = ""
	c.dealer.took(w.kind, r.RunTime)
	if c.stop != "" && (r.State.Is(types.SpecStateInterrupted|types.SpecStateAborted) || c.stop == stopGone) {
		if c.stop != stopInterrupted {
			c.commit(overrule(r, reports.Inconclusive, c.stop))
		}
		return
	}
	if w.cause != "" && r.State.Is(types.SpecStateInterrupted) {
		c.commit(overrule(r, reports.Error, w.cause))
		return
	}
	again := c.sightings.add(name, waitsOf(r), w.unseen)
	switch reports.Judge(r, c.strict) {
	case reports.Fail, reports.Warn, reports.Error, reports.Inconclusive:
		r, turned := c.noRoom(r)
		if turned {
			c.retract(name)
			again = slices.DeleteFunc(again, func(other string) bool { return other == name })
			c.sightings.forget(name)
		} else {
			c.watch.hold(r)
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
func (c *campaign) retract(name string) {
	c.watch.drop(name)
	if r, ok := c.results[name]; ok {
		delete(c.results, name)
		c.show.retract(r, c.strict)
	}
	c.again(plain, c.checks[name])
}

// again has a check run once more: a serial one stays serial.
func (c *campaign) again(k kind, ch check) {
	if ch.Serial {
		k = serial
	}
	c.dealer.again(k, ch)
}

// settle takes in whether the broker is alive.
func (c *campaign) settle(err error) {
	held := c.watch.release(err == nil)
	if err == nil {
		for _, r := range held {
			c.commit(r)
		}
		return
	}
	if errors.Is(err, errTurnedAway) && c.stop == "" && c.makeRoom() {
		for _, r := range held {
			c.retract(r.FullText())
		}
		return
	}
	if c.stop == "" {
		c.show.talk("%s: %v", stopGone, err)
		c.end(stopGone)
	}
	for _, r := range held {
		c.commit(overrule(r, reports.Inconclusive, stopGone))
	}
}

func (c *campaign) commit(r types.SpecReport) {
	c.results[r.FullText()] = r
	c.show.result(r, c.strict)
}

// release ends the batch of a worker. What it has not reported is run again,
// one by one, and what ends its child then as well is an error.
func (c *campaign) release(w *worker, how string) {
	if !w.busy {
		return
	}
	w.busy = false
	c.dealer.running[w.kind]--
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
			c.commit(invented(ch, reports.Error, how))
			continue
		}
		c.died[name] = true
		c.again(lone, ch)
	}
	w.current = ""
}

// takeBack puts what a worker has not begun into the queue again, all but the check
// that it may be running.
func (c *campaign) takeBack(w *worker, running string) {
	if c.stop != "" || w.cause != "" {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(w.pending)) {
		if name != running {
			c.dealer.again(w.kind, c.checks[name])
			delete(w.pending, name)
		}
	}
}

// exited takes in that a child has ended.
func (c *campaign) exited(w *worker, err error) {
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
