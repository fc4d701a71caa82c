package scheduler

import (
	"cmp"
	"context"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/incident"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/internal/verdict/evidence"
	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// coordinator runs checks in children and collects their reports. One goroutine
// owns all of it; workers and the control round trip send it events.
type coordinator struct {
	Options
	limit time.Duration // of one check without a sign of life; 0 is specLimit
	// startChild, if a test sets it, starts the children in place of the real ones.
	startChild func(stderr io.Writer) (_ handle, stdin io.WriteCloser, stdout io.Reader, _ error)

	recorded record.Run
	log      *grade.Log // of the recorded attempts

	checks    map[string]Check
	results   map[string]*result
	queues    *queues
	seenTypes *seenTypes
	workers   map[*worker]bool
	batches   int
	died      map[string]bool // checks that run in a child of their own because one died
	shared    time.Time       // when several checks last ran at a time
	stop      string          // why it ends early

	watch     watch
	capacity  capacity
	turns     turns
	doubts    doubts
	isolation isolation
	purpose   purpose
	timetable timetable
	interim   interim

	events           chan event
	tick             <-chan time.Time
	interrupt, abort <-chan struct{}
	whyInterrupted   func() string
	restartFor       func(check string, kill bool) error
}

// run runs all checks, or as many as it gets to.
func (c *coordinator) run(ctx context.Context, checks []Check) Outcome {
	c.checks = make(map[string]Check, len(checks))
	for _, ch := range checks {
		c.checks[ch.Name] = ch
	}
	c.queues = newQueues(checks, c.room(), c.Shuffle, c.Seed)
	if c.Investigator.Idle >= farAway {
		c.queues.overLongLink(c.Shuffle)
	}
	if c.FailFast {
		c.queues.move(family, postponed)
	}
	c.seenTypes, c.timetable = newSeenTypes(), newTimetable(time.Now(), c.Deadline)
	c.interim = interim{violating: map[string]bool{}, unsettled: map[string]bool{}, settled: map[string]bool{}}
	c.results, c.workers, c.died = map[string]*result{}, map[*worker]bool{}, map[string]bool{}
	c.watch.results = make(chan look, 1)
	c.capacity = capacity{rejections: map[string]int{}, needs: map[string]permit.Size{}, lastRoom: c.queues.room}
	c.isolation = newIsolation()
	c.recorded.Timeout, c.log = c.Target.Timeout, grade.NewLog(c.Target.Timeout)

	period := silentAfter / 2
	if c.virtual() {
		period = virtualTick
	}
	tick := time.NewTicker(period)
	defer tick.Stop()
	c.events, c.tick = make(chan event, MaxProcs), tick.C
	c.interrupt, c.abort = ctx.Done(), c.Abort
	c.whyInterrupted = func() string { return stopOf(ctx) }

	run := halted{c: c, kinds: map[string]kind{}}
	recovery := incident.NewRecovery(c.Investigator, run)
	c.restartFor = func(check string, kill bool) error { return recovery.RestartFor(ctx, check, kill) }
	for c.stop == "" {
		c.drive()
		if !c.LateDeaths.ruledOut {
			c.linger(c.Investigator.Aftermath())
		}
		outage := run.outage(ctx)
		if outage == nil {
			break
		}
		recovery.Resolve(ctx, outage)
		if c.FailFast && c.Investigator.Died() { // no baseline accepts a death
			c.end(StopFailFast)
		}
	}
	recovery.Hunt(ctx)
	c.account()

	return Outcome{Record: c.recorded, Stopped: c.stop, Crowded: c.capacity.crowded}
}

// drive runs what is queued until all of it has its verdict, the broker fails a control
// round trip, or the run is ended.
func (c *coordinator) drive() {
	for {
		c.dispatch(time.Now())
		waiting := c.proceeds() && c.queues.left(plain, timing, family, postponed, lone, second, last) > 0
		if !waiting && c.queues.busy() == 0 && !c.watch.looking {
			return
		}
		c.wait()
	}
}

// claim has other traffic leave the broker to the checks, for the rest of the run.
func (c *coordinator) claim() {
	if c.Claim != nil {
		c.Claim()
	}
}

// proceeds tells whether further checks are to begin.
func (c *coordinator) proceeds() bool { return c.stop == "" && c.watch.fault == nil }

// wait handles one event.
func (c *coordinator) wait() {
	select {
	case ev := <-c.events:
		c.handle(ev)
	case l := <-c.watch.results:
		c.looked(l)
	case now := <-c.tick:
		c.supervise(now)
		c.reportInterim(now)
	case <-c.interrupt:
		c.interrupt = nil
		c.end(c.whyInterrupted())
	case <-c.abort:
		c.abort = nil
		c.end(StopInterrupted)
		c.killAll()
		c.watch.abandon()
	}
}

// dispatch gives work to workers, and lets those go whose clients or memory are in the way.
func (c *coordinator) dispatch(now time.Time) {
	c.queues.silent = c.silent(now)
	if c.proceeds() && c.quiet(now) {
		if c.plan(); c.queues.left(second)+c.queues.busy()+len(c.watch.held) == 0 {
			c.reportInterim(now)
			c.queues.move(postponed, family)
		}
	}
	c.keepTime(now)
	for c.proceeds() && c.hasRoom(now) {
		k, checks, ok := c.queues.next()
		if !ok {
			k, checks, ok = c.nextTurn(now)
		}
		if !ok {
			break
		}
		permits, ok := c.allot(checks)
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
	if !c.proceeds() || c.capacity.crowded {
		c.claim()
	}
	c.shareScenarios()
	if c.queues.busy() > 1 {
		c.shared = now
	}
	c.look(now)
	leaving := c.leaving()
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

// idle returns a worker without work for a kind of batch: a new one for a lone check or
// where there is no other. Of the others it takes the one that has just had a batch of
// that kind, so that ordinary checks stay with a few whose memory has grown to fit them.
func (c *coordinator) idle(k kind, version string) (*worker, error) {
	fit := func(w *worker) (n int) {
		if w.kind == k {
			n += 2
		}
		if w.version == version { // its witness is connected
			n++
		}
		return n
	}
	var best *worker
	for w := range c.workers {
		switch {
		case w.busy || w.finished:
		case k == lone:
			w.finish()
		case best == nil || cmp.Or(fit(w)-fit(best), w.heard.Compare(best.heard)) > 0:
			best = w
		}
	}
	if best != nil {
		return best, nil
	}
	w, err := c.startWorker()
	if err == nil {
		c.workers[w] = true
	}
	return w, err
}

func (c *coordinator) give(w *worker, k kind, checks []Check, permits permit.Share) {
	c.batches++
	w.permits = permits.Size()
	w.kind, w.busy, w.current, w.heard = k, true, "", time.Now()
	w.began, w.asked, w.version = w.heard, false, checks[0].Version
	w.pending = map[string]bool{}
	for _, ch := range checks {
		w.pending[ch.Name] = true
	}
	c.queues.running[k]++
	target := c.Target
	// A number of its own for each batch: its topics and Client Identifiers
	// occur nowhere else in the run.
	target.Shard, w.shard = c.batches, c.batches
	w.unseen = c.seenTypes.unseen()
	if first := c.results[checks[0].Name]; first != nil { // a second run
		w.unseen, target.Timeout = nil, secondTimeout(target, first.attempt)
		if len(target.Nodes) > 0 && !checks[0].Timing {
			target.Settle *= 4 // the first may have met a delay between nodes
		}
	}
	w.scenario, w.plays = "", 0
	switch first := checks[0]; {
	case first.Family:
		w.quota, w.plays = c.quota(w), c.scenarioTime(k, w.began)
		target.ScenariosAtOnce, target.ScenarioTime = w.quota, w.plays
	case first.spec != "":
		w.scenario, target.Scenarios = first.ID, []string{first.ID}
	}
	target.Unseen = w.unseen
	w.send(order{Batch: &batch{
		Target: target, Names: names(checks), Version: checks[0].Version, Sections: sectionsOf(checks),
		Permits: permits, Rest: c.Target.Permits != nil && c.rests(checks),
		Seed: c.Seed, Shuffle: c.Shuffle, Restart: c.Investigator.CanRestart(),
		Avoid: c.Investigator.Hazards.Avoid(), Frail: c.Investigator.Frail(), KeepEvidence: evidence.Of(&c.Target) != nil,
	}})
}

// handle takes in what a child sent.
func (c *coordinator) handle(ev event) {
	w := ev.w
	w.heard = time.Now()
	switch {
	case ev.exited:
		c.exited(w, ev.err)
	case ev.line.Attempt != nil:
		evidence.Of(&c.Target).Add(ev.line.Evidence...)
		c.reported(w, w.checkOf(ev.line.End), *ev.line.Attempt, ev.line.Exchanges)
	case ev.line.Start != "":
		if w.stopped.IsZero() { // else it is left out
			w.current = w.checkOf(ev.line.Start)
		}
	case ev.line.Gave != 0:
		if ev.line.Gave == w.shard {
			c.takeBack(w, w.current)
		}
	case ev.line.Restart:
		w.send(order{Answer: c.restart(w, ev.line.Kill)})
		w.heard = time.Now() // a restart may have taken minutes
	case ev.line.Fault != "":
		w.cause = ev.line.Fault
	}
	if ev.line.Done {
		c.collect(w, ev.line.Permits)
		if w.asked && c.proceeds() {
			c.takeBack(w, "")
		}
		c.release(w, "the process ended without running it")
	}
}

// restart restarts the broker for a check, which runs alone. The restart must not hide an outage.
func (c *coordinator) restart(w *worker, kill bool) *answer {
	c.claim()
	if c.watch.looking {
		c.looked(<-c.watch.results)
	}
	if c.proceeds() {
		c.watch.fault = c.Investigator.Broker.Death()
	}
	if !c.proceeds() {
		c.interruptAll()
		return &answer{Error: "the checks are being stopped"}
	}
	if err := c.restartFor(c.checks[w.current].ID, kill); err != nil {
		return &answer{Error: err.Error()}
	}
	return &answer{}
}

// reported takes in the report of a check, which counts only after a control round trip.
func (c *coordinator) reported(w *worker, name string, r record.Attempt, exchanges []hazard.Exchange) {
	if !w.pending[name] {
		return
	}
	began := time.Now().Add(-r.Duration)
	c.recorded.Leftovers, r.Leftovers = append(c.recorded.Leftovers, r.Leftovers...), nil
	if w.scenario != "" {
		r = c.scenarioReport(c.checks[name], r)
	}
	delete(w.pending, name)
	w.current = ""
	if r.Played.Unplayed > 0 && w.plays > 0 && time.Since(w.began) >= w.plays {
		c.timetable.omitted = true
	}
	c.queues.took(w.kind, r.Duration)
	a := attemptOf(c.checks[name], r)
	a.kind, a.unseen, a.began, a.exchanges = w.kind, w.unseen, began, exchanges
	a.dealt = w.began
	a.shared = c.shared.After(a.began)
	switch cut := r.Interrupted; {
	case c.stop != "" && c.watch.fault != nil: // the outage is the true obstacle
		c.watch.held = append(c.watch.held, a)
	case c.stoppedOnRequest() && cut:
		c.setAside(a, record.RunEnded, c.stop)
	case c.stop != "" && cut:
		c.giveUp(a, record.RunEnded, c.stop)
	case w.cause != "" && cut:
		c.giveUp(a, record.ChildFailed, w.cause)
	default:
		if a.facts.Waits.TurnedAway && c.proceeds() && (a.shared || !c.capacity.crowded) {
			c.throttle(a.began)
		}
		c.watch.held = append(c.watch.held, a)
	}
}

// release ends the batch of a worker. What it has not reported is run again,
// one by one, and what ends its child then as well is an error.
func (c *coordinator) release(w *worker, how string) {
	if !w.busy {
		return
	}
	w.busy = false
	c.queues.running[w.kind]--
	for _, name := range slices.Sorted(maps.Keys(w.pending)) {
		a := unreported(c.checks[name])
		a.kind, a.began = w.kind, w.began
		switch {
		case c.stop != "" && name == w.current:
			c.setAside(a, record.RunEnded, c.stop)
		case c.stop != "": // accounted for at the end
		case w.cause != "" && name == w.current:
			c.giveUp(a, record.ChildFailed, w.cause)
		case c.watch.fault != nil && name == w.current:
			c.watch.held = append(c.watch.held, a)
		case c.watch.fault != nil:
			c.requeue(a)
		case c.died[name]:
			c.giveUp(a, record.ChildFailed, how)
		default:
			if name == w.current {
				c.setAside(a, record.ChildFailed, how)
			}
			c.died[name] = true
			if a.kind.ordinary() {
				a.kind = lone
			}
			c.requeue(a)
		}
	}
	w.pending, w.current = nil, ""
}

// requeue has a check whose run does not count run again, before the others of its kind.
func (c *coordinator) requeue(a attempt) { c.queues.first(a.kind, a.Check) }

// takeBack puts what a worker has not begun into the queue again, all but the check
// that it may be running.
func (c *coordinator) takeBack(w *worker, running string) {
	if c.stop != "" || w.cause != "" {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(w.pending)) {
		if name != running {
			c.queues.again(w.kind, c.checks[name])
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
	if w.permits != (permit.Size{}) {
		c.Target.Permits.Reclaim(w.permits)
	}
	delete(c.workers, w)
}
