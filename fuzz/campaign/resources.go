package campaign

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/fuzz/shrink"
	"github.com/mqttcheck/mqttcheck/internal/proc"
)

// How the resources of a broker of ours are watched. Every timing.sampleEvery the
// conversations stop for a moment, with every connection ended and everything
// that they left behind cleared away: what the broker takes then must not rise
// from sample to sample, and it must be idle.
const (
	busyWindows = 8 // so many in a row are looked into
	busyShare   = 2 // one half
	soonBusy    = 2 // are enough while a script that leaves a busy broker is made small
	trend       = 5 // samples in a row that rise before a leak is looked for
	mostSamples = 64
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
// of those that are further apart; soon, only those that cannot wait.
func (r *resources) rising(soon bool) []metric {
	r.mu.Lock()
	defer r.mu.Unlock()
	var list []metric
	for _, m := range metrics {
		if r.tried[m.key] < mostTries && (r.soars(m) || !soon && (r.rises(m, 1) || r.rises(m, slowly))) {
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
		if _, err := c.process.Usage(); err != nil {
			c.note("not checked: leaks and busy loops (%v)", err)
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
	every(ctx, c.timing.sampleEvery, func() {
		if time.Since(c.begun) < c.timing.headStart {
			c.sampleSoon(ctx)
			return
		}
		c.examineResources(ctx)
	})
}

// sampleSoon takes a sample, and looks into nothing that can wait.
func (c *campaign) sampleSoon(ctx context.Context) {
	c.talking.Lock()
	defer c.talking.Unlock()
	c.settle(ctx)
	u, err := c.process.Usage()
	if err != nil || ctx.Err() != nil {
		return
	}
	c.usage.add(u)
	for _, m := range c.usage.rising(true) {
		c.lookForLeak(ctx, m)
	}
}

// examineResources takes one sample, and looks into what it shows.
func (c *campaign) examineResources(ctx context.Context) {
	c.talking.Lock()
	defer c.talking.Unlock()
	u, busy, err := c.sample(ctx)
	if err != nil || ctx.Err() != nil {
		return
	}
	if busy && c.health(ctx, "busy", c.o.Patience) != nil {
		return // it hangs: that is seen to elsewhere
	}
	if busy {
		c.foundBusy(ctx)
		return
	}
	c.usage.add(u)
	for _, m := range c.usage.rising(false) {
		c.lookForLeak(ctx, m)
	}
}

// sample waits until the broker has settled and tells what it takes then, and
// whether it works with nothing to do.
func (c *campaign) sample(ctx context.Context) (u proc.Usage, busy bool, err error) {
	c.settle(ctx)
	if busy, err = c.works(ctx, c.timing.idleWindow); err != nil || !busy {
		u, err = c.process.Usage()
		return u, false, err
	}
	for range busyWindows {
		if busy, err = c.works(ctx, c.timing.busyWindow); err != nil || !busy {
			u, err = c.process.Usage()
			return u, false, err
		}
	}
	return u, true, nil
}

// settle waits until the broker has as few descriptors as at the last sample, or
// settleTime.
func (c *campaign) settle(ctx context.Context) {
	c.usage.mu.Lock()
	fewest := 0
	if n := len(c.usage.samples); n > 0 {
		fewest = c.usage.samples[n-1].Descriptors
	}
	c.usage.mu.Unlock()
	c.settleTo(ctx, fewest, c.timing.settleTime)
}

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

func idle(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}

// foundBusy looks for the conversation that leaves a busy broker behind.
func (c *campaign) foundBusy(ctx context.Context) {
	f := oracle.Finding{
		Oracle: oracle.Hang, Key: Busy,
		Text: fmt.Sprintf("with no connection open, a thread of the broker stays busy for more than %s", c.timing.busyTime),
	}
	for begun := time.Now(); time.Since(begun) < c.timing.busyTime; {
		busy, err := c.works(ctx, c.timing.busyWindow)
		switch {
		case err != nil:
			return // it has ended: that is seen to elsewhere
		case ctx.Err() != nil:
			c.once("a thread of the idle broker was busy when the time ran out: this is not reported")
			return
		case !busy:
			c.once("a thread of the broker is sometimes busy for a few seconds and then idle again: this is not reported")
			return
		}
	}
	suspects := c.suspects()
	fresh := c.isNew(f.Name())
	if err := c.restart(); err != nil {
		if fresh {
			c.blameAll(f, suspects)
		}
		return
	}
	defer c.usage.forget()
	if !fresh {
		return
	}
	// One that does not come to rest is busy with the connection alone by which it was
	// seen to listen.
	rests, windows := c.rests(c.shrinks), busyWindows
	c.culprit(f, suspects, func(s script.Script) bool {
		if rests && !c.rests(c.shrinks) {
			return false
		}
		play.Play(c.shrinks, s, play.Options{Address: c.o.Address, Login: c.o.Login, Patience: c.timing.quickPatience})
		for range windows {
			if busy, err := c.works(c.shrinks, c.timing.busyWindow); err != nil || !busy {
				return false
			}
		}
		windows = soonBusy
		return c.restart() == nil
	})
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

// culprit finds the conversation that is to blame, and makes it small.
func (c *campaign) culprit(f oracle.Finding, suspects []generate.Case, shows func(script.Script) bool) {
	until := time.Now().Add(c.timing.searchTime) // all conversations wait meanwhile
	for _, k := range suspects {
		if c.shrinks.Err() != nil || time.Now().After(until) {
			break
		}
		if !shows(k.Script) {
			continue
		}
		file := c.fileOf(f, k)
		take(&file, shrink.Script(c.shrinks, k.Script, shrink.Limits{Time: c.o.Shrink}, shows))
		c.save(file)
		return
	}
	c.blameAll(f, suspects)
}
