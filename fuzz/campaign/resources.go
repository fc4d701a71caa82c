package campaign

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/fuzz/shrink"
	"github.com/mqttcheck/mqttcheck/internal/proc"
)

// How the resources of a broker of ours are watched. A sample is the least that it takes in
// several readings during the search, and must not rise from one to the next. Now and then
// the search stops for a moment, and the broker must become idle.
const (
	busyWindows = 8 // so many in a row are looked into
	busyShare   = 2 // one half
	soonBusy    = 2 // are enough while a script that leaves a busy broker is made small
	trend       = 5 // samples in a row that rise before a leak is looked for
	mostSamples = 64
	readings    = 4 // of one sample
	slowly      = 6 // samples between two of those in which a slow leak is seen
	mostTries   = 2 // to find a leak of one kind
	soarSamples = 2
	soarFactor  = 50
)

// metric is a resource that may leak.
type metric struct {
	key  string // of the finding
	what string
	of   func(proc.Usage) int64
	// least is the rise over a trend that is looked into, and each that of one
	// playing by which a conversation is to blame: of memory, for each connection.
	least, each int64
	// warm is how often a conversation is had with a new broker until the resource
	// has settled, as memory does once a garbage collector has been through, and
	// plays how often in each round then.
	warm, plays int
}

var metrics = []metric{
	{"descriptors", "descriptors", func(u proc.Usage) int64 { return int64(u.Descriptors) }, 10, 1, 4, 16},
	{"threads", "threads", func(u proc.Usage) int64 { return int64(u.Threads) }, 20, 1, 32, 16},
	{"memory", "bytes of memory", func(u proc.Usage) int64 { return u.Memory }, 8 << 20, 4 << 10, 160, 40},
}

// by is the rise of one playing of a script by which it is to blame. Some brokers keep
// a record of connections that have ended, nats-server of the latest 10000: that is no
// leak, and looks like one until the record is full.
func (m metric) by(s script.Script) int64 {
	if m.key != "memory" {
		return m.each
	}
	var connections int64
	for _, st := range s {
		if st.Op == script.Open {
			connections += 2 // another one clears away what it leaves
		}
	}
	return m.each * max(1, connections)
}

// resources are the samples of what the broker took.
type resources struct {
	mu      sync.Mutex
	samples []proc.Usage
	tried   map[string]int // by metric: how often a leak was looked for in vain
}

// forget begins anew: the broker was started again.
func (r *resources) forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.samples = nil
}

func (r *resources) add(u proc.Usage) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.samples = append(r.samples, u)
	if len(r.samples) > mostSamples {
		r.samples = r.samples[1:]
	}
}

// rising returns the metrics that have risen in every one of the last samples, or
// of those that are further apart. Under a sanitizer memory rises by design.
func (r *resources) rising() []metric {
	r.mu.Lock()
	defer r.mu.Unlock()
	var list []metric
	for _, m := range metrics {
		if n := len(r.samples); n > 0 && r.samples[n-1].Sanitized && m.key == "memory" {
			continue
		}
		if r.tried[m.key] < mostTries && (r.soars(m) || r.rises(m, 1) || r.rises(m, slowly)) {
			list = append(list, m)
		}
	}
	return list
}

// soars tells whether the broker may soon have no more of a resource: each of the last
// samples has a multiple of what is looked into.
func (r *resources) soars(m metric) bool {
	n := len(r.samples)
	for i := max(1, n-soarSamples); i < n; i++ {
		if m.of(r.samples[i])-m.of(r.samples[i-1]) <= soarFactor*m.least {
			return false
		}
	}
	return n > soarSamples
}

// rises tells whether a metric has risen from each sample to the next, of those
// that are so far apart.
func (r *resources) rises(m metric, stride int) bool {
	at := len(r.samples) - 1 - trend*stride
	if at < 0 {
		return false
	}
	first := m.of(r.samples[at])
	for before := first; at < len(r.samples)-1; {
		at += stride
		now := m.of(r.samples[at])
		if now <= before {
			return false
		}
		before = now
	}
	return m.of(r.samples[len(r.samples)-1])-first >= m.least
}

// growth is by how much a metric has risen over all samples.
func (r *resources) growth(m metric) int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.samples) == 0 {
		return 0
	}
	return m.of(r.samples[len(r.samples)-1]) - m.of(r.samples[0])
}

func (r *resources) inVain(m metric) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.tried == nil {
		r.tried = map[string]int{}
	}
	r.tried[m.key]++
}

// judged notes which oracles do not look on.
func (c *campaign) judged() {
	switch {
	case c.process == nil:
		c.note("not checked: leaks and busy loops (they need --start)")
	default:
		if u, err := c.process.Usage(); err != nil {
			c.note("not checked: leaks and busy loops (%v)", err)
		} else if u.Sanitized {
			c.note("not checked: growth of memory (the broker is built with a sanitizer, which holds freed memory back and reports leaks itself)")
		}
	}
	if c.o.Against == nil {
		c.note("not checked: differences from another broker (--against)")
	}
}

// watchResources samples now and then.
func (c *campaign) watchResources(ctx context.Context) {
	if _, err := c.process.Usage(); err != nil {
		return
	}
	var least proc.Usage
	n, rested := 0, time.Now()
	every(ctx, c.timing.sampleEvery/readings, func() {
		u, err := c.process.Usage()
		if err != nil {
			return
		}
		if n%readings > 0 {
			u.Memory, u.Descriptors, u.Threads = min(u.Memory, least.Memory), min(u.Descriptors, least.Descriptors), min(u.Threads, least.Threads)
		}
		if least, n = u, n+1; n%readings > 0 {
			return
		}
		c.usage.add(least)
		c.lookForLeaks(c.shrinks)
		if time.Since(rested) > c.timing.restEvery && !c.examining() {
			c.lookForBusyLoop(c.hunts)
			rested = time.Now()
		}
	})
}

// examining tells whether a finding is being confirmed, which a pause of the search would undo.
func (c *campaign) examining() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, f := range c.families {
		if f.busy {
			return true
		}
	}
	return false
}

// examineResources is the last look, when the search has ended.
func (c *campaign) examineResources(ctx context.Context) {
	if _, err := c.process.Usage(); err != nil {
		return
	}
	c.lookForBusyLoop(c.hunts)
	if c.o.Duration <= 0 || time.Since(c.begun) < c.o.Duration {
		c.lookForLeaks(ctx)
	}
}

// lookForBusyLoop stops the search until the broker is idle, or is seen not to become so.
func (c *campaign) lookForBusyLoop(ctx context.Context) {
	t := &turns{c: c, purpose: measuring}
	defer t.end()
	if c.budget(measuring) <= 0 || !t.take(ctx) {
		return
	}
	// One that hangs is seen to elsewhere.
	if c.busy(ctx) && ctx.Err() == nil && c.health(ctx, c.o.Patience) == nil {
		c.foundBusy(ctx, t)
	}
}

// busy tells whether the broker goes on working with nothing to do.
func (c *campaign) busy(ctx context.Context) bool {
	window := c.timing.idleWindow
	for range 1 + busyWindows {
		if busy, err := c.works(ctx, window); err != nil || !busy {
			return false
		}
		window = c.timing.busyWindow
	}
	return true
}

// settleTo waits until the broker has no more than so many descriptors, or the time is over.
func (c *campaign) settleTo(ctx context.Context, descriptors int, most time.Duration) {
	deadline := time.Now().Add(most)
	for time.Now().Before(deadline) && ctx.Err() == nil {
		if u, err := c.process.Usage(); err != nil || u.Descriptors <= descriptors {
			return
		}
		idle(ctx, settleStep)
	}
}

const settleStep = 20 * time.Millisecond

// works tells whether one thread of the broker has something to do for half of a while, or
// more: how long it had to wait for a processor is only known when it got one.
func (c *campaign) works(ctx context.Context, window time.Duration) (bool, error) {
	before, err := c.process.Usage()
	if err != nil {
		return false, err
	}
	idle(ctx, window)
	after, err := c.process.Usage()
	return after.Busiest(before) >= window/busyShare, err
}

// foundBusy makes sure that the broker stays busy, and looks for the test case that leaves it so.
func (c *campaign) foundBusy(ctx context.Context, t *turns) {
	f := oracle.Finding{
		Oracle: oracle.Hang, Key: Busy,
		Text: fmt.Sprintf("with no connection open, a thread of the broker stays busy for more than %s", c.timing.busyTime),
	}
	s, suspects := sighting{f: f, key: key{rule: f.Name()}}, c.suspects()
	if c.counted(s) {
		_ = c.restart(true)
		return
	}
	for begun := time.Now(); time.Since(begun) < c.timing.busyTime; {
		busy, err := c.works(ctx, c.timing.busyWindow)
		switch {
		case err != nil:
			return // it has ended: that is seen to elsewhere
		case ctx.Err() != nil:
			c.note("a thread of the idle broker was busy when the time ran out: this is not reported")
			return
		case !busy:
			c.note("a thread of the broker is sometimes busy for a few seconds and then idle again: this is not reported")
			return
		}
	}
	if c.restart(true) != nil {
		c.blameAll(s, suspects)
		return
	}
	// One that does not come to rest is busy with the connection alone by which it was
	// seen to listen. The search stays stopped: any test case could make it busy again.
	rests, windows, o := c.rests(ctx), busyWindows, c.looking(c.timing.quickPatience, "")
	shows := func(candidate script.Script) bool {
		if rests && !c.rests(ctx) {
			return false
		}
		log := play.Play(ctx, candidate, playing(o))
		defer oracle.Tidy(ctx, log, s.Prefix, o)
		for range windows {
			if busy, err := c.works(ctx, c.timing.busyWindow); err != nil || !busy {
				return false
			}
		}
		windows = soonBusy
		return c.restart(true) == nil
	}
	until := t.spent() + c.timing.searchTime
	for _, s.Case = range suspects {
		if ctx.Err() != nil || t.spent() > until {
			break
		}
		if shows(s.Script) {
			file := c.fileOf(s)
			take(&file, shrink.Script(ctx, s.Script, shrink.Limits{Time: c.o.Shrink, Fits: below(s.Script, s.Prefix)}, shows))
			file.Recurs = finding.Recurrence(1, 1, true) // each candidate met a restarted broker
			c.report(s, file)
			return
		}
	}
	c.blameAll(s, suspects)
}

// rests waits until a broker that was just started has nothing more to do, as to compile
// itself, and tells whether it comes to that.
func (c *campaign) rests(ctx context.Context) bool {
	for begun := time.Now(); time.Since(begun) < c.timing.restTime && ctx.Err() == nil; {
		if busy, err := c.works(ctx, c.timing.idleWindow); err != nil || !busy {
			return err == nil
		}
	}
	return false
}

// Busy is the key of a broker that works with nothing to do.
const Busy = "busy-loop"
