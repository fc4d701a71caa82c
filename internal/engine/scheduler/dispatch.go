package scheduler

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/child"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/internal/verdict/evidence"
)

// dispatch gives work to workers.
func (c *coordinator) dispatch(now time.Time) {
	c.queues.silent = c.silent(now)
	if c.proceeds() && c.turns.quiet(now) {
		c.repeats.plan()
		if c.queues.left(second)+c.queues.busy()+len(c.watch.held) == 0 {
			c.reportInterim(now)
			c.queues.move(postponed, family)
		}
	}
	c.timetable.apply(now, c.queues, c.repeats)
	for c.proceeds() && c.watch.hasRoom(now) {
		k, checks, ok := c.queues.next()
		if !ok {
			k, checks, ok = c.turns.next(now)
		}
		if !ok {
			break
		}
		permits, ok := c.permits.allot(checks)
		if !ok {
			c.queues.first(k, checks...)
			break
		}
		w, err := c.idle(k, checks[0].Version)
		if err != nil {
			c.notStarted(err, k, checks, permits)
			break
		}
		if k == last && (c.turns.alone || checks[0].Disruptive) {
			c.claim()
		}
		c.give(w, k, checks, permits)
	}
	if !c.proceeds() || c.capacity.crowded || !c.watch.interrupted.IsZero() {
		c.claim()
	}
	c.capacity.shareScenarios()
	if c.queues.busy() > 1 {
		c.shared = now
	}
	if c.watch.due(now) {
		c.watch.begin(now, c.queues.running[last] > 0 && !c.turns.loaded)
	}
	c.dismissIdle(now)
}

// dismissIdle ends the idle children whose clients or memory are in the way.
func (c *coordinator) dismissIdle(now time.Time) {
	leaving := c.capacity.leaving()
	if leaving {
		c.capacity.throttled = now
	}
	spare := 0
	for w := range c.workers {
		if w.busy || w.finished {
			continue
		}
		spare++
		surplus := spare > secondWidth/2 && c.queues.left(plain, timing) == 0 && w.kind != last
		// The witness of an idle child takes a connection that a full broker could give to a scenario.
		crowding := c.capacity.crowded && c.queues.running[family]+c.queues.running[timing] > 0 && c.queues.left(plain) == 0
		if leaving || surplus || crowding || c.queues.running[last] > 0 && w.kind != last {
			w.finish()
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
	if c.seenTypes.expiredWaits() >= unseenAfter || c.queues.mean > starvedFor/2 || c.queues.far {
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

// idle returns a worker without work for a kind of batch. It starts a child if necessary.
func (c *coordinator) idle(k kind, version string) (*worker, error) {
	w := c.workers.bestIdle(k, version)
	if w != nil {
		return w, nil
	}
	started, err := c.startChild()
	if err != nil {
		return nil, err
	}
	w = newWorker(started, c.events)
	c.workers[w] = true
	return w, nil
}

func (c *coordinator) give(w *worker, k kind, checks []Check, permits permit.Share) {
	c.Batches++
	w.permits = permits.Size()
	w.kind = k
	w.busy = true
	w.current = ""
	w.heard = time.Now()
	w.began = w.heard
	w.asked = false
	w.version = checks[0].Version
	w.pending = map[string]bool{}
	for _, ch := range checks {
		w.pending[ch.Name] = true
	}
	c.queues.running[k]++
	target := c.Target
	// A number of its own for each batch: its topics and Client Identifiers
	// occur nowhere else in the run.
	target.Shard = c.Batches
	w.shard = c.Batches
	w.unseen = c.seenTypes.unseen()
	if first := c.ledger.results[checks[0].Name]; first != nil { // a second run
		w.unseen = nil
		target.Timeout = secondTimeout(target, first.attempt)
		if len(target.Nodes) > 0 && !checks[0].Timing {
			target.Settle *= 4 // the first may have met a delay between nodes
		}
	}
	w.scenario = ""
	w.plays = 0
	switch first := checks[0]; {
	case first.Family:
		w.quota = c.capacity.quota(w)
		w.plays = c.timetable.scenarioTime(k, w.began)
		target.ScenariosAtOnce = w.quota
		target.ScenarioTime = w.plays
		target.Scenarios = first.only
	case first.spec != "":
		w.scenario = first.ID
		target.Scenarios = []string{first.ID}
	}
	target.Unseen = w.unseen
	w.Send(child.Order{Batch: &child.Batch{
		Target: target, Names: names(checks), Version: checks[0].Version, Sections: sectionsOf(checks),
		Permits: permits, Rest: c.Target.Permits != nil && c.permits.rests(checks),
		Seed: c.Seed, Shuffle: c.Shuffle, Restart: c.Investigator.CanRestart(),
		Avoid: c.Investigator.Hazards.Avoid(), Frail: c.Investigator.Frail(), KeepEvidence: evidence.Of(&c.Target) != nil,
	}})
}

// notStarted takes back a batch for which no child could be started.
func (c *coordinator) notStarted(err error, k kind, checks []Check, permits permit.Share) {
	c.queues.first(k, checks...)
	if c.Target.Permits != nil {
		c.Target.Permits.Put(permits)
	}
	if len(c.workers) == 0 {
		c.end(fmt.Sprintf("no process for the checks can be started (%v): %s", cmp.Or(errors.Unwrap(err), err), child.MoreProcesses))
		return
	}
	c.capacity.outOfProcesses()
}
